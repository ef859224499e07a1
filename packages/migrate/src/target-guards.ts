import type { KnownStore } from "@meridian/backup";
import { type Meridian, MeridianError } from "@meridian/client";
import { InputError } from "@meridian/input";
import {
  isPrivate,
  isWithin,
  joinPath,
  protectedStoreIn,
  protectionAgainst,
  type StoreRecord,
  storesPath,
  zonesPath,
} from "@meridian/tree";

import { MigrationError } from "./migration-error.ts";
import { isSameStore, visibleStores } from "./restore/stores.ts";
import { tableOf } from "./restore/zones.ts";

/** What a step overwrites or deletes: single znodes, and anything in whole subtrees. */
interface Reach {
  readonly znodes?: readonly string[];
  readonly subtrees?: readonly string[];
}

/**
 * Guards a step that overwrites or deletes what a target has. The servers cannot tell its writes
 * from those of any other client.
 * @throws {MigrationError} CONFLICT if the step reaches a protected store.
 */
export async function refuseProtectedTarget(
  meridian: Meridian,
  { znodes = [], subtrees = [] }: Reach,
): Promise<void> {
  if (znodes.length + subtrees.length === 0) return;
  const isReached = (root: string): boolean =>
    znodes.some((it) => isWithin(it, root)) ||
    subtrees.some((it) => isWithin(it, root) || isWithin(root, it));
  const stores =
    (await visibleStores(meridian))?.filter(({ root }) => isReached(root)) ??
    (await protectedAmong(meridian, (await possibleRoots(meridian)).filter(isReached)));
  for (const store of stores) {
    const cause = protectionAgainst("be overwritten", store);
    if (cause !== undefined) throw new MigrationError("CONFLICT", cause);
  }
}

/**
 * Finds the first protected store at some roots, without the table of stores. The servers refuse a
 * batch of a recursive delete there. This one deletes a znode twice, so it fails elsewhere too.
 */
async function protectedAmong(
  meridian: Meridian,
  roots: readonly string[],
): Promise<readonly Pick<StoreRecord, "name" | "deletionProtection">[]> {
  for (const root of roots) {
    const deletion = { kind: "delete", path: joinPath(root, "protection-probe") } as const;
    try {
      // oxlint-disable-next-line no-await-in-loop -- the first protected store ends the search
      await meridian.multi([{ kind: "check", path: root }, deletion, deletion]);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const name = protectedStoreIn(error.description);
      if (name !== undefined) return [{ name, deletionProtection: true }];
      if (error.code !== "NO_NODE" && error.code !== "PERMISSION_DENIED") throw error;
    }
  }
  return [];
}

/** Every caller may read the zone table, and each store has a zone of its own with one home. */
async function possibleRoots(meridian: Meridian): Promise<readonly string[]> {
  const { text } = await meridian.get(zonesPath, { consistency: "eventual" });
  return tableOf(text).zones.flatMap(({ prefix, consistency }) => {
    const isOther = consistency === "eventual" || prefix.includes("{");
    return isOther || isWithin(storesPath, prefix) ? [] : prefix;
  });
}

/** A subtree of a backup, which is restored with plain writes. */
export interface RestoredPart {
  readonly path: string;
  /** The moment that is restored, in Unix milliseconds. */
  readonly atMs: number;
  /** The backup's stores, if it names them. */
  readonly stores: readonly KnownStore[] | undefined;
  /** Whether the restore would write a znode of the backup below a path. */
  readonly writesBelow: (path: string) => boolean;
}

/**
 * Guards a restore of some keys of a private store. The servers take its writes for any others.
 * @throws {InputError} if callers that the store did not admit could read them.
 */
export async function refuseOpenedKeys(meridian: Meridian, part: RestoredPart): Promise<void> {
  const { path, atMs, stores = [], writesBelow } = part;
  // A caller that may not list stores can write only to its own.
  const visible = await visibleStores(meridian);
  if (visible === undefined) return;
  const { presentTable } = await import("@meridian/backup");
  const table = await presentTable(meridian, "eventual");
  const deleted = table.filter(({ privateUntilMs = 0 }) => privateUntilMs >= atMs);
  // The backup of a subtree may have the keys of a store that it does not name.
  const unnamed = deleted.filter(({ root }) => {
    return isWithin(root, path) && !stores.some((it) => it.root === root) && writesBelow(root);
  });
  const closed = unnamed[0] ?? closedAround(path, { stores, visible, deleted });
  if (closed === undefined) return;
  const where = isWithin(path, closed.root) ? path : closed.root;
  const others = where === path ? "" : ", and restore the paths beside it with --path";
  throw new InputError(
    `${where} was in the private store ${closed.name}, and would be open to other callers now: ` +
      `bring the store back with \`meridian store create NAME --from LOCATION\`${others}, ` +
      "or add --accept-open",
  );
}

/** The stores of the backup, those of the platform, and the private ones deleted in between. */
interface StoresThenAndNow {
  readonly stores: readonly KnownStore[];
  readonly visible: readonly KnownStore[];
  readonly deleted: readonly StoreRecord[];
}

/** The private store that a path was in, unless the store that it is in now keeps it private. */
function closedAround(
  path: string,
  { stores, visible, deleted }: StoresThenAndNow,
): StoreRecord | undefined {
  const isAround = ({ root }: StoreRecord): boolean => isWithin(path, root);
  const saved = stores.find(isAround);
  const present = visible.find(isAround);
  // A root is restored as a store.
  if (saved && (saved.root === path || (present && isSameStore(saved, present)))) return undefined;
  const closed = saved && isPrivate(saved) ? saved : deleted.find(isAround);
  return closed && present && admitsNoMore(present, closed) ? undefined : closed;
}

/** The record of a deleted store does not tell whom it admitted, so then no store qualifies. */
function admitsNoMore(present: StoreRecord, old: StoreRecord): boolean {
  if (!isPrivate(present) || !isPrivate(old)) return false;
  if (present.ownTls === true) return old.ownTls === true && present.name === old.name;
  return old.ownTls !== true && (present.allow ?? []).every((it) => old.allow?.includes(it));
}
