import { authenticationAt } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import type { Snapshot, SourceNode } from "@meridian/connectors";
import { admitsAll, isWithin, permission, permits } from "@meridian/tree";

import { MigrationError } from "./migration-error.ts";
import { named } from "./omissions.ts";
import { visibleStores } from "./restore/stores.ts";

/** The target of a copy, and whether it may admit every client. */
interface Target {
  readonly to: string;
  readonly acceptOpen?: boolean | undefined;
}

/**
 * Describes how a source keeps clients out as a whole, if it does. A source does not say whether it
 * needs the client certificate `cert`, so it counts as closed by it.
 */
export function loginOf(snapshot: Snapshot, cert: string | undefined): string | undefined {
  if (snapshot.hasAuthentication === true)
    return "the source has authentication, which a copy lacks";
  return cert === undefined ? undefined : "the source is read with a client certificate";
}

/**
 * Describes the znodes that not every client may read, if there are any. A copy has them without
 * their ACLs for a while. An ACL that cannot be copied is unknown, so it counts too.
 */
export function secretsAmong(nodes: readonly SourceNode[]): string | undefined {
  const paths = nodes.flatMap(({ path, access, refusal, ephemeral }) => {
    const isSecret = refusal !== undefined || !permits(access, permission.read, []);
    return isSecret && ephemeral !== true ? path : [];
  });
  if (paths.length === 0) return undefined;
  return `ACLs are set only at the end of a copy, and protect ${named(paths)}`;
}

/**
 * Guards data that has a `protection` in its source. Only the command can, because the servers get
 * ordinary writes.
 * @throws {MigrationError} CONFLICT unless the target is known to admit only some clients too.
 */
export async function refuseOpenTarget(
  meridian: Meridian,
  { to, acceptOpen }: Target,
  protection: string | undefined,
): Promise<void> {
  if (protection === undefined || acceptOpen === true) return;
  const store = (await visibleStores(meridian))?.find(({ root }) => isWithin(to, root));
  if (store !== undefined && !admitsAll(store)) return;
  const guarded = await authenticationAt(meridian, store?.root ?? to);
  if (guarded === "root") return;
  const state = guarded === "hidden" ? "may be open (you may not read its users)" : "would be open";
  throw new MigrationError(
    "CONFLICT",
    `${protection}; ${to} ${state}: copy to a private store, ` +
      "run `etcdctl auth enable` at its etcd door first, or add --accept-open",
  );
}
