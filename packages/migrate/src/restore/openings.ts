import { authenticationAt } from "@meridian/admin";
import {
  type KnownStore,
  type NodeRecord,
  presentTable,
  type Surroundings,
} from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { InputError } from "@meridian/input";
import {
  accessPath,
  accountsName,
  type Authentication,
  authenticationIn,
  isAccountsPath,
  isWithin,
  joinPath,
  parentOf,
  shell,
  type StoreRecord,
  tablesPath,
} from "@meridian/tree";

import { refuseOpenedKeys, type RestoredPart } from "../target-guards.ts";
import { presenceOf } from "./ancestors.ts";
import { isSameStore, visibleStores } from "./stores.ts";

/** A subtree of a backup, with what protected it. */
interface ProtectedPart extends RestoredPart {
  /** The znodes that are restored with plain writes. */
  readonly nodes: readonly NodeRecord[];
  readonly surroundings: readonly Surroundings[];
}

/**
 * Guards the plain writes of a restore, which the servers take for any others.
 * @throws {InputError} if callers could read what access rules, a private store, etcd's
 * authentication or the ACL of an ancestor have kept from them.
 */
export async function refuseOpening(
  meridian: Meridian,
  parts: readonly ProtectedPart[],
): Promise<void> {
  for (const part of parts) await refuseOpenedPart(meridian, part);
  await refuseMissingRules(meridian, parts);
}

/** Data that access rules have protected stays off a platform without any, unless they come too. */
async function refuseMissingRules(
  meridian: Meridian,
  parts: readonly ProtectedPart[],
): Promise<void> {
  if (parts.some(({ nodes }) => nodes.some(({ path }) => path === accessPath))) return;
  const ruled = parts.find(({ path, surroundings }) => {
    return !isWithin(path, tablesPath) && surroundings.some(({ hasRules }) => hasRules);
  });
  if (ruled === undefined || (await presenceOf(meridian, accessPath, "eventual")) !== "missing")
    return;
  throw new InputError(
    `access rules protected ${ruled.path}, but this platform has none: grant some, or restore ` +
      shell`them with --path ${accessPath} first, or add --accept-open`,
  );
}

async function refuseOpenedPart(meridian: Meridian, part: ProtectedPart): Promise<void> {
  const { surroundings, stores: named = [] } = part;
  const around = surroundings.flatMap(({ store }) => store ?? []);
  for (const stores of around.length === 0 ? [named] : around.map((it) => [it]))
    await refuseOpenedKeys(meridian, { ...part, stores });
  for (const { authentication, store } of surroundings) {
    const stores = store === undefined ? named : [store];
    for (const [root, saved] of Object.entries(authentication))
      await refuseOpenedRoot(meridian, { ...part, stores }, root, saved);
  }
  if (surroundings.some(({ isUnknown }) => isUnknown)) await refuseFormerKeys(meridian, part);
  await refuseOlderUsers(meridian, part);
  await refuseUnknownAncestors(meridian, part);
}

/** Keys that etcd's authentication has guarded come back only under the same. */
async function refuseOpenedRoot(
  meridian: Meridian,
  { path, nodes, stores = [] }: ProtectedPart,
  root: string,
  saved: Authentication,
): Promise<void> {
  const accounts = joinPath(root, accountsName);
  const keys = nodes.filter((it) => {
    return it.path !== root && it.path !== accounts && isClosedBy(root, it.path, stores);
  });
  if (keys.length === 0) return;
  const present = await authenticationAt(meridian, root);
  const visible = (await visibleStores(meridian)) ?? stores;
  const [then, now] = [stores, visible].map((all) => all.find((it) => it.root === root));
  const isSame = now === undefined || !isStoreGone(then, now);
  const returns = present === "absent" && nodes.some((it) => it.path === accounts);
  const isClosed = returns || present === "root" || present === saved;
  if (isSame && isClosed && keys.every((it) => isClosedBy(root, it.path, visible))) return;
  const remedy = isStoreGone(then, now)
    ? "bring the store back with `meridian store create NAME --from LOCATION`"
    : "run `etcdctl auth enable` at its door first";
  throw new InputError(
    `${isWithin(path, root) ? path : root} was closed by etcd's authentication, and would be ` +
      `open to other callers now: ${remedy}, or add --accept-open`,
  );
}

/** Keys of a deleted etcd store may have had its authentication, if their backup does not tell. */
async function refuseFormerKeys(meridian: Meridian, { nodes }: ProtectedPart): Promise<void> {
  const path = nodes[0]?.path;
  const isAround = ({ root }: StoreRecord): boolean => path !== root && isWithin(path ?? "", root);
  if ((await visibleStores(meridian))?.some(isAround) !== false) return;
  const former = (await presentTable(meridian, "eventual")).find(isAround);
  if (former?.protocol !== "etcd") return;
  throw new InputError(
    `${path} was in store ${former.name}, which is gone, and the backup does not tell whether ` +
      "that had etcd's authentication: create the store again, or add --accept-open",
  );
}

function isStoreGone(then: KnownStore | undefined, now: KnownStore | undefined): boolean {
  return then !== undefined && (now === undefined || !isSameStore(then, now));
}

/** The tables, and a store inside a root, are not closed with it. */
function isClosedBy(root: string, path: string, stores: readonly KnownStore[]): boolean {
  if (!isWithin(path, root) || isWithin(path, tablesPath)) return false;
  return !stores.some((it) => isWithin(path, it.root) && !isWithin(root, it.root));
}

/** Present users are replaced only if they are the path that the operator has named. */
async function refuseOlderUsers(meridian: Meridian, { path, nodes }: ProtectedPart): Promise<void> {
  const users = isAccountsPath(path) ? nodes.find((it) => it.path === path) : undefined;
  if (users === undefined) return;
  if (authenticationIn(Buffer.from(users.data ?? "", "base64")) !== "off") return;
  const present = await authenticationAt(meridian, parentOf(path));
  if (present !== "root" && present !== "doors") return;
  throw new InputError(
    `${parentOf(path)} has etcd's authentication, but the backup has none: ` +
      "run `etcdctl auth disable` first, or add --accept-open",
  );
}

async function refuseUnknownAncestors(meridian: Meridian, part: ProtectedPart): Promise<void> {
  const ancestors = part.nodes.length === 0 ? [] : part.surroundings.flatMap((it) => it.ancestors);
  for (const { path, access } of ancestors) {
    if (access !== undefined || (await presenceOf(meridian, path)) !== "missing") continue;
    throw new InputError(
      `${path} is missing, and the backup could not read its ACL: create it first, ` +
        "or add --accept-open",
    );
  }
}
