import type { ICountResult } from "@meridian/wire";
import type { PlainTree } from "../../operations/plain-tree.ts";
import type { OperationOptions, Router } from "../../routing/router.ts";
import type { Runtime } from "../../runtime.ts";

/** What the operations on a directory of homes need. None of it is a connection or a session. */
export interface HomesContext {
  readonly client: PlainTree;
  readonly router: Pick<Router, "policyOf" | "region" | "regions">;
  readonly runtime: Pick<Runtime, "nowMs" | "randomBytes">;
  /** Strictly counts the znodes at and below a path that have an ACL, a TTL or a session. */
  readonly countBound: (
    path: string,
    options: OperationOptions,
  ) => Promise<ICountResult | undefined>;
}
