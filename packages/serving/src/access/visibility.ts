import {
  isAccountsPath,
  isTenant,
  type AccessRules,
  type Change,
  type Loss,
  mayHold,
  parentOf,
  permission,
  permits,
  type ProvisionalWrite,
  refuseByRules,
  type StoreGuard,
  type Tree,
  type Verb,
  withoutTokenKey,
  zonesPath,
} from "@meridian/tree";
import type { IStoreReports } from "@meridian/wire";
import { storeReportsForTenants } from "../backup-status.ts";
import type { Refusal } from "../refusal.ts";
import { refuseOutside } from "../residency.ts";

/** The properties of a caller that determine what it may see. */
export interface Reader {
  /** The caller's authenticated identities, as `scheme:id`. */
  readonly identities: readonly string[];
  /** The region in the caller's certificate, or the one that the caller declares. */
  readonly region: string;
  /**
   * Whether the caller is exempt from ACLs, because it copies the tree for a backup or a replica.
   */
  readonly isExempt?: boolean;
  /** Whether the caller is a replica or a backup, which needs the key that signs etcd's tokens. */
  readonly isCopying?: boolean;
}

/** The requirements that a caller must meet to see a znode. */
interface Need {
  /** The verbs that the access rules must permit on the znode's path. All are required. */
  readonly verbs: readonly Verb[];
  /**
   * The znode's ACL must grant at least one of these permission bits; 0 if the ACL does not apply.
   */
  readonly permissions: number;
  /**
   * Set if the caller stores a record, in which case residency must allow the znode in its region.
   */
  readonly isKept?: true;
}

const { read, admin } = permission;

/**
 * The part of a znode that a caller requests. A `record` is a value that lost a conflict, or the
 * path in a receipt.
 */
export type Aspect =
  | "position"
  | "stat"
  | "data"
  | "acl"
  | "children"
  | "count"
  | "events"
  | "childEvents"
  | "changes"
  | "record";

/** As in ZooKeeper, an ACL guards a znode's data and its children's names, but not its Stat. */
const needs: Readonly<Record<Aspect, Need>> = {
  position: { verbs: [], permissions: 0 },
  stat: { verbs: ["read"], permissions: 0 },
  data: { verbs: ["read"], permissions: read },
  acl: { verbs: ["read"], permissions: read | admin },
  children: { verbs: ["list"], permissions: read },
  // The count includes znodes that a listing would omit.
  count: { verbs: ["list", "read"], permissions: read },
  events: { verbs: ["watch", "read"], permissions: read },
  childEvents: { verbs: ["watch", "list"], permissions: read },
  changes: { verbs: ["watch", "read"], permissions: read, isKept: true },
  record: { verbs: ["read"], permissions: read, isKept: true },
};

/** A znode identified by its path. A change also carries the ACL that the znode had at the time. */
export type Sighting = Pick<Change, "path" | "acl">;

/**
 * The single check for znode visibility: residency, access rules, stores and ACLs must all permit
 * access. Returns the first one that denies it.
 */
export function hiddenBy(
  tree: Tree,
  reader: Reader,
  aspect: Aspect,
  node: Sighting,
): "residency" | "rules" | "store" | "secret" | "acl" | undefined {
  const { identities, region, isExempt } = reader;
  const { permissions, isKept } = needs[aspect];
  const { path } = node;
  if (tree.isRestricted) {
    const ownership = tree.ownership(path);
    const isBound = isKept ?? ownership.zone.outside === "refused";
    if (isBound && !mayHold(ownership, region)) return "residency";
  }
  const { rules } = tree;
  if (rules !== undefined && !rulesShow(rules, identities, aspect, path)) return "rules";
  const { guard } = tree.stores;
  const ofStores = guard && hiddenByStores(guard, reader, aspect, path);
  if (ofStores !== undefined) return ofStores;
  if (permissions === 0 || isExempt === true) return undefined;
  return aclPermits(tree, identities, permissions, node) ? undefined : "acl";
}

function hiddenByStores(
  guard: StoreGuard,
  { identities, isCopying }: Reader,
  aspect: Aspect,
  path: string,
): "store" | "secret" | undefined {
  if (refuseByStores(guard, identities, aspect, path))
    return guard.refuseSecret(identities, path) ? "secret" : "store";
  if (!guard.hasAccounts || isCopying === true) return undefined;
  // A read leaves the key out of a root's accounts, but a change is shared by all its readers.
  const isShared = aspect === "events" || needs[aspect].isKept === true;
  return isShared && isAccountsPath(path) ? "secret" : undefined;
}

/** A znode's data as a read returns it. */
export function shownData(path: string, data: Uint8Array): Uint8Array {
  return isAccountsPath(path) ? withoutTokenKey(data) : data;
}

/** Like `hiddenBy`, for a lost value or a receipt, which keep the ACL of their time. */
export function recordHiddenBy(
  tree: Tree,
  reader: Reader,
  { path, access }: Loss | ProvisionalWrite,
): ReturnType<typeof hiddenBy> {
  return hiddenBy(tree, reader, "record", { path, ...(access && { acl: access.entries }) });
}

/** Whether the access rules let a caller see an aspect of a path. */
export function rulesShow(
  rules: AccessRules,
  identities: readonly string[],
  aspect: Aspect,
  path: string,
): boolean {
  const { verbs } = needs[aspect];
  // Every client reads the zone table to find the owner of a path.
  if (path === zonesPath && verbs[0] === "read") return true;
  for (const verb of verbs) if (!rules.permits(identities, verb, path)) return false;
  return true;
}

/** Returns a refusal if the stores hide an aspect of a path from a caller. */
export function refuseByStores(
  guard: StoreGuard,
  identities: readonly string[],
  aspect: Aspect,
  path: string,
): Refusal | undefined {
  const { verbs, permissions } = needs[aspect];
  for (const verb of verbs) {
    const refusal = guard.refuse(identities, verb, path);
    if (refusal !== undefined) return refusal;
  }
  if (aspect === "count") return guard.refuseBelow(identities, path);
  return permissions === 0 ? undefined : guard.refuseSecret(identities, path);
}

/**
 * Ends a watch or a stream that reaches the history of a deleted private store. Wall clocks bound
 * that history, so skipping it could also skip a write of the root's next user.
 */
export function refusePast(
  tree: Tree,
  { identities }: Reader,
  changes: readonly Change[],
  timeMs: number,
): Refusal | undefined {
  if (tree.stores.guard?.hidesPast(identities, changes, timeMs) !== true) return undefined;
  const message = "the history of a deleted store cannot be read: start from the present state";
  return { code: "COMPACTED", message };
}

/** Returns a refusal if the access rules or a private store deny a caller a verb on a path. */
export function refuseVerb(
  { rules, stores }: Tree,
  identities: readonly string[],
  verb: Verb,
  path: string,
): Refusal | undefined {
  return (
    (rules && refuseByRules(rules, identities, verb, path)) ??
    stores.guard?.refusePrivate(identities, verb, path)
  );
}

/** The reports on the stores that a caller may read. A tree that lacks a store cannot tell. */
export function shownReports(
  tree: Tree,
  identities: readonly string[],
  reports: IStoreReports,
): IStoreReports {
  const stores = reports.stores.filter(
    ({ id, root }) =>
      tree.stores.at(root)?.id === id && !refuseVerb(tree, identities, "read", root),
  );
  const shown = { ...reports, stores };
  return isTenant(identities) ? { ...storeReportsForTenants(shown), unclosedRoots: [] } : shown;
}

/**
 * Whether a znode's current ACL grants one of the permissions. For a change, its former ACL must
 * grant one too.
 */
export function aclPermits(
  tree: Tree,
  identities: readonly string[],
  permissions: number,
  { path, acl }: Sighting,
): boolean {
  if (acl !== undefined && !permits(acl, permissions, identities)) return false;
  return !tree.isGuarded || permits(tree.accessOf(path), permissions, identities);
}

/** Whether any existing znode could be hidden from any caller. If not, reads need no check. */
export function mayHide(tree: Tree): boolean {
  if (tree.stores.guard?.hides === true || tree.isUnconfirmed) return true;
  return tree.rules !== undefined || tree.isRestricted || tree.isGuarded;
}

/**
 * The refusal for a request that names a hidden znode, with the cause and remedy. Access rules
 * return the same refusal whether or not the znode exists.
 */
export function refuseHidden(
  tree: Tree,
  reader: Reader,
  aspect: Aspect,
  node: Sighting,
): Refusal | undefined {
  const cause = hiddenBy(tree, reader, aspect, node);
  if (cause === undefined) return undefined;
  const { path } = node;
  const { rules } = tree;
  const { identities, region } = reader;
  if (cause === "residency") return refuseOutside(tree, region, () => [path]) ?? notKept(path);
  const { guard } = tree.stores;
  if ((cause === "store" || cause === "secret") && guard)
    return refuseByStores(guard, identities, aspect, path) ?? keyWithheld(path);
  if (cause === "acl" || rules === undefined) {
    const remedy = "ask its owner for read permission";
    return denied(`the access control list of ${path} does not permit reading it; ${remedy}`);
  }
  const refusals = needs[aspect].verbs.map((verb) => refuseByRules(rules, identities, verb, path));
  const { message } = refusals.find((refusal) => refusal !== undefined) ?? {};
  return denied(`${message}; an admin can allow it with \`meridian access grant\``);
}

/**
 * Whether every caller that may watch an ancestor of these changes may see all of them. This is the
 * common case, in which callers need no individual check and share the encoded events.
 */
export function isOpenToAll(tree: Tree, changes: readonly Change[]): boolean {
  const { isRestricted, isGuarded } = tree;
  const { guard } = tree.stores;
  for (const change of changes) {
    if (guard?.hides === true && guard.covers(change.path)) return false;
    if (!isGuarded && !isRestricted && change.acl === undefined) continue;
    if (isRestricted && tree.ownership(change.path).residency !== undefined) return false;
    if (!aclPermits(tree, anonymous, read, change)) return false;
    // A change may also trigger an event on the parent.
    if (!aclPermits(tree, anonymous, read, { path: parentOf(change.path) })) return false;
  }
  return true;
}

/**
 * The refusal for a caller that requested every znode below `root` when one is hidden. It does not
 * reveal the hidden znode's name.
 */
export function refuseIncomplete(root: string, cause: ReturnType<typeof hiddenBy>): Refusal {
  const guard = cause === "store" || cause === "secret" ? "the store" : "the access control list";
  return denied(
    `${guard} of a znode below ${root} does not permit reading it, ` +
      "so the copy would be incomplete; choose a path without such znodes, " +
      "or make a backup with a certificate or bearer token that has the admin role",
  );
}

const anonymous: readonly string[] = [];

function denied(message: string): Refusal {
  return { code: "PERMISSION_DENIED", message };
}

function keyWithheld(path: string): Refusal {
  return denied(`${path} has the key that signs auth tokens, and cannot be watched`);
}

function notKept(path: string): Refusal {
  const message =
    `${path} may not be copied to the caller's region; ` +
    "send the request from a permitted region";
  return { code: "RESIDENCY_DENIED", message };
}
