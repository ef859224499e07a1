import { utf8Text } from "@meridian/merge";
import { storedEntries } from "@meridian/serving";
import {
  faultOfStore,
  isPrivate,
  parseQuotas,
  type StoreRecord,
  storesPath,
  type Tree,
} from "@meridian/tree";
import { blocked, type IStore, MeridianError } from "@meridian/wire";
import {
  keepingFence,
  quotasPath,
  settingsAt,
  settingsOf,
  shell,
  type ZoneChange,
  type ZoneEntry,
  type ZoneSettings,
  zonesPath,
  zonesWith,
} from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";
import type { TableEdit } from "../platform/tables.ts";
import { portHolders } from "./former-stores.ts";

/** Keeps the table well below the size of a node, so that no later step fails for lack of room. */
export const recordsMax = 3_000;

/** The store of a name, unless it is deleted. @throws {MeridianError} NO_NODE */
export function named(records: readonly StoreRecord[], name: string): StoreRecord {
  const record = records.find((it) => it.name === name && it.state !== "deleted");
  if (record !== undefined) return record;
  throw new MeridianError("NO_NODE", `there is no store ${name}; see \`meridian store ls\``);
}

/** Replaces the record with an id. A store that serves takes its port over from a deleted one. */
export function withRecords(tree: Tree, id: string, ...records: readonly StoreRecord[]): TableEdit {
  const isFull = tree.stores.table.length >= recordsMax;
  const isSpent = (old: StoreRecord): boolean =>
    old.state === "deleted" &&
    records.some(({ state, port, root, privateUntilMs }) => {
      if (state !== "serving" && state !== "deleted") return false;
      // The record hides the history of a private store, also from the next one.
      const isReplaced = isFull || (root === old.root && privateUntilMs !== undefined);
      if (old.privateUntilMs !== undefined && (state === "serving" || !isReplaced)) return false;
      return old.port === 0 ? old.root === root : old.port === port;
    });
  const others = tree.stores.table.filter((it) => it.id !== id && !isSpent(it));
  return { [storesPath]: [...others, ...records] };
}

/** Records the port of a store that this platform never had. @throws {MeridianError} */
export function withRetiredPort(tree: Tree, store: IStore): TableEdit | undefined {
  const { table } = tree.stores;
  const { name, root, port } = store;
  const given = { name, protocol: store.protocol as StoreRecord["protocol"], root, port };
  const fault = faultOfStore(given, []);
  if (fault !== undefined) throw refused(fault);
  if (portHolders(tree).some((it) => it.port === port)) return undefined;
  if (table.length >= recordsMax) throw blocked(`stores have used ${recordsMax} ports`);
  const id = `port ${port}`;
  return withRecords(tree, id, { ...given, id, state: "deleted" });
}

/** What remains of a store that is deleted. */
export function remainsOf(record: StoreRecord, deletedAtMs?: number): StoreRecord {
  const { id, name, protocol, root, port, version, creation, fault } = record;
  const privateUntilMs = isPrivate(record) ? deletedAtMs : undefined;
  // No program was given the port of a store that never served.
  return {
    id,
    name,
    protocol,
    root,
    port: creation ? 0 : port,
    state: "deleted",
    version,
    fault,
    privateUntilMs,
  };
}

/** Undoes the creation of a store. Only a root that was empty is erased. */
export function undone(record: StoreRecord, fault: string): StoreRecord {
  const { id, version, creation: { revives, found } = {} } = record;
  if (revives !== undefined) return { ...revives, id, version, fault };
  return { ...record, state: "deleting", restore: undefined, isErased: found !== "nothing", fault };
}

/** Why a new store cannot have a root. Only a store without content may serve what is there. */
export function hasDataAlready(root: string, hasContent: boolean): string {
  const remedy = hasContent
    ? "choose another root"
    : shell`delete it, or serve it with --root ${root}`;
  return `${root} has data already: ${remedy}`;
}

/** Ends a restore that has not replaced the store's content. */
export function unrestored(record: StoreRecord, cause: string): StoreRecord {
  if (record.state === "creating") return undone(record, cause);
  return { ...record, state: "serving", restore: undefined };
}

/** Sets the limit on a root's size, or lifts it with 0. Undefined removes the whole quota. */
export function withQuota(tree: Tree, path: string, bytes: number | undefined): TableEdit {
  const quotas = parseQuotas(utf8Text(tree.get(quotasPath)?.data ?? new Uint8Array()));
  if (typeof quotas === "string") throw refused(quotas);
  const known = quotas.find((it) => it.path === path);
  if (known === undefined && !bytes) return {};
  const isLeft = bytes !== undefined && (bytes > 0 || known?.nodesMax !== undefined);
  const own = isLeft ? [{ ...known, path, bytesMax: bytes || undefined }] : [];
  return { [quotasPath]: [...quotas.filter((it) => it !== known), ...own] };
}

/** Creates or changes the zone at a root, or removes it. */
export function withZone(tree: Tree, root: string, change: ZoneChange | undefined): TableEdit {
  const zones = storedEntries(tree);
  const known = [zones.find(({ prefix }) => prefix === root), settingsAt(zones, root)];
  const [own, above] = known as readonly (ZoneSettings | undefined)[];
  const plain = change && (settingsOf(root, own, above, change) as ZoneEntry);
  const zone = plain?.strictReads === "local" ? withMirrors(plain) : plain;
  if (JSON.stringify(zone) === JSON.stringify(own)) return {};
  return { [zonesPath]: keepingFence(zones, zonesWith(zones, root, zone), root) };
}

/** Local reads need mirrors, and a zone that names its group has none by default. */
function withMirrors(zone: ZoneEntry): ZoneEntry {
  return (zone.replicate ?? "none") === "none" ? { ...zone, replicate: "all" } : zone;
}
