import type { Storage } from "@meridian/storage";
import type { Services } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "../observability/log.ts";
import { cipherOf } from "./data-keys.ts";
import { sealDivergence } from "./divergence-file.ts";
import { setAsideIn } from "./set-aside.ts";

/** The parts of a member that retire a key. */
export interface KeyHolder {
  readonly config: NodeConfig;
  readonly storage: Pick<Storage, "keys">;
  /** Writes all files anew under the current key. */
  readonly rewrite: () => Promise<void>;
  readonly log: Log;
}

/** Extends a member's services with `RetireKey`. */
export function withKeyRetirement(services: Services, holder: KeyHolder): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const retireKey: typeof admin.retireKey = async ({ key }) => {
    if (!/^[0-9a-f]{16}$/.test(key)) {
      throw new MeridianError("BAD_ARGUMENTS", "expected a key's id: 16 hexadecimal digits");
    }
    const { keys } = holder.storage;
    const [currentKey = ""] = keys;
    const standing = key === currentKey ? "current" : keys.includes(key) ? "retired" : "absent";
    if (standing === "retired") await retire(holder, key);
    const setAside = await setAsideIn(holder.config.data ?? "");
    return { standing, currentKey, setAside };
  };
  return { ...services, admin: { ...admin, retireKey } };
}

async function retire({ config, rewrite, log }: KeyHolder, key: string): Promise<void> {
  try {
    await rewrite();
    await sealDivergence(config.data ?? "", await cipherOf(config));
  } catch (cause) {
    const message = `cannot rewrite the files now: ${(cause as Error).message}`;
    throw new MeridianError("CHANGE_EARLY", message, { cause });
  }
  log.info({ key }, "rewrote all files: no data is encrypted with this old key any more");
}
