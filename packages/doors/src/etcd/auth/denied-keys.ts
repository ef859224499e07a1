import { EtcdError, refusal } from "../protocol/status.ts";
import type { Keys, KeyUse } from "./rule-guard.ts";

/** etcd's "permission denied", with the access that was refused. */
export class DeniedKeys extends EtcdError {
  readonly use: KeyUse;
  /** The key, or the first one of a range. */
  readonly key: Uint8Array;

  constructor(use: KeyUse, { key }: Keys) {
    const { code, message } = refusal("permissionDenied");
    super(code, message);
    this.use = use;
    this.key = key;
  }
}
