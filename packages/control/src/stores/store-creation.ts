import {
  areNested,
  type AutoCompaction,
  faultOfStore,
  isPrivate,
  type Restore,
  type StoreRecord,
  type Tree,
} from "@meridian/tree";
import { type IStore, MeridianError, missing } from "@meridian/wire";
import { prefixesBelow, shell, unmatchedRegion, type ZoneChange } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";
import type { TableEdit } from "../platform/tables.ts";
import { formerStores, portHolders, unfinishedIn } from "./former-stores.ts";
import type { NodeDoors } from "./node-doors.ts";
import { recordsMax, withRecords, withZone } from "./store-edits.ts";
import { choosePort } from "./store-ports.ts";
import { firstCompaction, settingsOver } from "./store-settings.ts";

/** What a new store must fit. */
export interface Surroundings {
  readonly tree: Tree;
  readonly nodes: readonly NodeDoors[];
  readonly groups: readonly string[];
  /** The default for an etcd store. */
  readonly compaction: AutoCompaction;
}

/**
 * Records a new store together with its zone. With `restore`, it waits for content.
 * @throws {MeridianError} NODE_EXISTS for its name; BAD_ARGUMENTS with any other cause.
 */
export function creation(around: Surroundings, spec: IStore, restore?: Restore): TableEdit {
  const { tree, nodes } = around;
  const { table, records } = tree.stores;
  const { id, name, quotaBytes } = spec;
  const root = rootOf(spec);
  const protocol = spec.protocol as "etcd" | "zookeeper";
  const revives = revivedBy(records, { name, root, protocol }, restore === undefined);
  const others = records.filter((it) => it !== revives);
  refuseUnfinished(tree, { name, root });
  const ownPort = portToRegain(tree, { name, root, protocol }, revives);
  const port = choosePort(spec.port || ownPort, portHolders(tree), nodes);
  // A door of an earlier store of this name must not pass for one of the new store.
  const version = 1 + Math.max(0, ...table.map((it) => (it.name === name && it.version) || 0));
  const autoCompaction = firstCompaction(revives, spec, around.compaction);
  const settings = { ...settingsOver(revives, spec), autoCompaction, port, version };
  const store = { id, name, protocol, root, ...settings, state: "creating" } as const;
  const fault = faultOfStore(store, others) ?? faultOfPlace(around, store);
  if (fault !== undefined) throw refused(fault);
  const hadZone = tree.ownership(root).zone.prefix === root;
  const hasPast = tree.stat(root) !== undefined || table.some((it) => areNested(it.root, root));
  const begun = {
    quotaBytes,
    hadZone,
    hasPast,
    revives,
    isPortChosen: spec.port === 0 && ownPort === 0,
  };
  const [now, later] = hadZone ? ["", { strictReads: spec.strictReads }] : [spec.strictReads, {}];
  const record = {
    ...store,
    creation: { ...begun, ...later, needsEmptyRoot: needsEmptyRoot(store, spec, revives) },
    restore,
    restored: revives?.restored,
  };
  return {
    ...withRecords(tree, revives?.id ?? id, record),
    ...withZone(tree, root, zoneOf(around, root, { ...spec, strictReads: now })),
  };
}

/** The root of a new store. */
export function rootOf({ name, root }: Pick<IStore, "name" | "root">): string {
  return root || `/stores/${name}`;
}

/** Keeps a new store from the keys that an interrupted deletion has left. */
function refuseUnfinished(tree: Tree, { name, root }: Pick<StoreRecord, "name" | "root">): void {
  const old = unfinishedIn(tree).find((it) => it.name === name || areNested(it.root, root));
  if (old === undefined) return;
  const message = `store ${old.name} at ${old.root} is still being deleted: try again later`;
  throw old.name === name ? new MeridianError("NODE_EXISTS", message) : refused(message);
}

/** The port of a removed store that returns with its name and its data, if that is free; else 0. */
function portToRegain(
  tree: Tree,
  { name, root, protocol }: Pick<StoreRecord, "name" | "root" | "protocol">,
  revives: StoreRecord | undefined,
): number {
  const { table, records } = tree.stores;
  const isKept = (it: StoreRecord): boolean =>
    it.state === "removed" && it.root === root && it.protocol === protocol;
  const old = revives ?? formerStores(tree).find(isKept);
  const others = revives ? records.filter((it) => it !== revives) : table;
  return old?.name === name && others.every(({ port }) => port !== old.port) ? old.port : 0;
}

/** Any tenant may have written to a root before it became private, so an admin must name it. */
function needsEmptyRoot(store: StoreRecord, spec: IStore, revives?: StoreRecord): boolean {
  return isPrivate(store) && spec.root === "" && revives === undefined;
}

/** The removed store whose data a new one serves, because it has the same root. */
function revivedBy(
  records: readonly StoreRecord[],
  { name, root, protocol }: Pick<StoreRecord, "name" | "root" | "protocol">,
  mayRevive: boolean,
): StoreRecord | undefined {
  const { state = "removed" } = records.find((it) => it.name === name) ?? {};
  if (state !== "removed") {
    const now = state === "deleting" ? "is still being deleted: try again later" : "already exists";
    throw new MeridianError("NODE_EXISTS", `store ${name} ${now}`);
  }
  const met = records.filter(
    (it) => it.state === "removed" && (it.name === name || areNested(it.root, root)),
  );
  const other = met.find((it) => !mayRevive || it.root !== root || it.protocol !== protocol);
  if (other === undefined) return met[0];
  throw refused(
    `the removed ${other.protocol} store ${other.name} keeps its data at ${other.root}: ` +
      shell`run \`meridian store rm ${other.name} --delete-data\` first`,
  );
}

function faultOfPlace({ tree, nodes }: Surroundings, store: StoreRecord): string | undefined {
  const { root, protocol, port } = store;
  const { table } = tree.stores;
  if (table.length >= recordsMax && table.every((it) => it.port !== port))
    return `stores have used ${recordsMax} ports: name that of a deleted store with --port`;
  const [inner] = prefixesBelow(
    root,
    tree.zonesInForce.map(({ prefix }) => prefix),
  );
  if (inner !== undefined) return `${root} contains the zone ${inner}: choose another root`;
  if (tree.ownership(root).zone.moving !== undefined) return `${root} is moving: try again later`;
  for (const { node, doors } of nodes) {
    const door = doors?.doors.find((it) => {
      const isSame = it.root === root && it.system === protocol;
      return it.store === "" && !isSame && areNested(root, it.root);
    });
    if (door)
      return `${root} overlaps ${door.root}, the root of the ${door.system} door of ${node}`;
  }
  return undefined;
}

function zoneOf({ tree, groups }: Surroundings, root: string, spec: IStore): ZoneChange {
  const { home, strictReads } = spec;
  const reads = (strictReads === "" ? {} : { strictReads }) as ZoneChange;
  if (tree.regions.includes(home)) return { ...reads, consistency: "regional", home };
  if (groups.includes(home)) return { ...reads, consistency: "strict", home };
  if (home !== "") {
    const others = groups.length > 0 ? `; a store may also live in ${groups.join(", ")}` : "";
    throw missing(`${unmatchedRegion(home, tree.regions)}${others}`);
  }
  if (tree.ownership(root).cluster !== undefined) return reads;
  throw refused(`${root} is in an eventual zone, which has no home: name a home or another root`);
}
