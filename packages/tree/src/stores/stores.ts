import { utf8Text } from "@meridian/merge";
import { isWithin, joinPath, parentOf } from "@meridian/zones";
import { type EtcdRoots, etcdRootsIn, noEtcdRoots } from "../access/etcd-roots.ts";
import { StoreGuard } from "../access/store-guard.ts";
import {
  heapBytesPerIncoming,
  heapBytesPerNode,
  footprintOf,
  heapOfSessions,
} from "../footprint.ts";
import { heapBytesPerStored } from "../nodes/stored-value.ts";
import type { Znode } from "../nodes/znode.ts";
import type { Session } from "../sessions/session-table.ts";
import type { AccessRules } from "../access/access-rules.ts";
import { compactionRecords, storeMark } from "../values/versioned-roots.ts";
import { formerStoresPath, parseFormerStores, stillGuarded } from "./former-stores.ts";
import type { Incoming } from "./incoming.ts";
import { RootMap } from "./root-map.ts";
import {
  digestStore,
  type MoveState,
  type Passage,
  passageOf,
  sealedEntriesMax,
  sessionsOf,
} from "./store-move.ts";
import type { StoreSize } from "./store-sizes.ts";
import { contentIdOf, refusesWrites, type StoreRecord } from "./store-record.ts";
import { parseStores, storesPath } from "./store-table.ts";

/** The parts of a tree's state that `Stores` reads. */
type State = MoveState &
  Parameters<typeof footprintOf>[0] & {
    readonly rules: AccessRules | undefined;
    readonly strays: ReadonlySet<string>;
  };

const compactionEnds = compactionRecords.map((name) => `/${name}`);

/** The stores that a tree knows: those of the table, and those of doors in nodes' files. */
export class Stores {
  /** The stores whose doors are served, by id. The map is replaced when the table changes. */
  served: ReadonlyMap<string, StoreRecord> = new Map();
  /** The next content of this cluster's stores, by root. */
  readonly incoming: Map<string, Incoming> = new Map();
  /** The authentication at the roots of etcd doors, whether or not they are stores. */
  authentication: EtcdRoots = noEtcdRoots;
  /** Whether every transaction needs `reviewAccounts`, since a root waits to be opened. */
  isReopening = false;
  /** Undefined without stores and etcd users. It is replaced when they or the rules change. */
  guard: StoreGuard | undefined;
  /**
   * The guard of private stores, if it judges writes as they are applied. Earlier releases have no
   * guard, so this waits for a table that they cannot have written. It lacks the former stores,
   * and etcd's authentication.
   */
  writeGuard: StoreGuard | undefined;
  /** What the guards were made from. */
  #guarded: readonly unknown[] = [];
  #former: readonly StoreRecord[] = [];
  /** Whether the table was written after an upgrade from format 5 was finalized. */
  hasStates = false;
  readonly #state: State;
  /** The records that refuse writes. */
  #closed: readonly StoreRecord[] = [];
  #table: readonly StoreRecord[] = [];
  #read: { readonly node: Znode | undefined; readonly version: string } | undefined;
  #records: readonly StoreRecord[] = [];
  #byRoot = new RootMap<StoreRecord>();

  constructor(state: State) {
    this.#state = state;
    // A full store can still be compacted, which is the first step of etcd's own remedy.
    state.nodes.quotas.isSpared = (path) =>
      compactionEnds.some((end) => path.endsWith(end)) &&
      this.at(parentOf(path))?.protocol === "etcd";
  }

  /** Whether any store refuses writes. Every write asks this first. */
  get hasClosed(): boolean {
    return this.#closed.length > 0 || this.hasSwitching;
  }

  /** Whether the content of any store is being replaced. */
  get hasSwitching(): boolean {
    return this.#state.nodes.switching.size > 0;
  }

  /** The store at a path, if its content is being replaced. With `isDeep`, also one below it. */
  switchingAt(path: string, isDeep: boolean = false): StoreRecord | undefined {
    if (!this.hasSwitching) return undefined;
    const { switching } = this.#state.nodes;
    return this.records.find(({ root }) => {
      return switching.has(root) && (isWithin(path, root) || (isDeep && isWithin(root, path)));
    });
  }

  /** Whether a takeover may have left keys in a store whose leases this cluster cannot name. */
  isEndingLeases(root: string): boolean {
    const { strays, zones } = this.#state;
    if (strays.size === 0 || this.at(root) === undefined || !this.#state.owns(root)) return false;
    return zones.ownership(root).zone.moved?.isLost === true;
  }

  /** Why a caller's write to a path must wait. Doors may enter the member list meanwhile. */
  refuseWrite(path: string): string | undefined {
    const record = this.#closed.find(({ root }) => isWithin(path, root)) ?? this.switchingAt(path);
    if (record === undefined) return undefined;
    const { name, root, state, protocol } = record;
    const isMember = protocol === "etcd" && isWithin(path, joinPath(root, storeMark));
    if (isMember && state !== "deleting") return undefined;
    return `store ${name} is ${state === "serving" ? "restoring" : state}`;
  }

  /**
   * Why the door of the store with an id is not served. Its node may lag, and its root belong to a
   * later store. A door in a node's file has no id.
   */
  refuseDoor(id: string | undefined): string | undefined {
    if (!id || this.served.has(id)) return undefined;
    return "the door's store is removed, or not known here yet";
  }

  /** Puts a new table of stores, of zones or of access rules into effect. */
  review(): void {
    this.#renewGuard();
    this.#closed = this.records.filter(refusesWrites);
    const served = this.records.filter(({ state }) => state !== "removed" && state !== "deleting");
    this.served = new Map(served.map((it) => [it.id, it]));
    for (const [root, { progress }] of this.incoming) {
      const record = this.at(root);
      const isWanted = record !== undefined && contentIdOf(record) === progress.id;
      if (!isWanted || !this.#state.owns(root)) this.incoming.delete(root);
    }
  }

  /** Puts a change of etcd's users into effect. `timeMs` is that of its transaction. */
  reviewAccounts(timeMs: number): void {
    this.authentication = etcdRootsIn(this.#state.nodes, this.authentication, timeMs);
    this.isReopening = this.authentication.waiting.size > 0;
    this.#renewGuard();
  }

  #renewGuard(): void {
    const { table, records, authentication } = this;
    const { rules } = this.#state;
    const node = this.#state.nodes.get(formerStoresPath);
    const formerText = node === undefined ? "[]" : utf8Text(node.data);
    const sources = [table, rules, formerText, authentication];
    if (sources.every((it, at) => it === this.#guarded[at])) return;
    this.#guarded = sources;
    const former = parseFormerStores(formerText);
    // An unreadable list comes from a newer release, so the old one stays in effect.
    if (typeof former !== "string") this.#former = former;
    const kept = stillGuarded(this.#former, table);
    const ofTable = new StoreGuard(table, rules);
    const isAll = kept.length + authentication.present.size + authentication.past.size === 0;
    const guard = isAll ? ofTable : new StoreGuard([...kept, ...table], rules, authentication);
    this.guard = records.length > 0 || guard.hides ? guard : undefined;
    this.writeGuard = this.hasStates && ofTable.roots.length > 0 ? ofTable : undefined;
  }

  /** All of the table, with the deleted stores. */
  get table(): readonly StoreRecord[] {
    this.#refresh();
    return this.#table;
  }

  /** The stores that have a root. The array is replaced when the table changes. */
  get records(): readonly StoreRecord[] {
    this.#refresh();
    return this.#records;
  }

  #refresh(): void {
    const node = this.#state.nodes.get(storesPath);
    const version = node === undefined ? "" : `${node.mzxid} ${node.version}`;
    if (this.#read?.node === node && this.#read?.version === version) return;
    this.#read = { node, version };
    const text = node === undefined ? "[]" : utf8Text(node.data);
    const table = parseStores(text);
    // An unreadable table comes from a newer release, so the old one stays in effect.
    if (typeof table === "string") return;
    this.#byRoot = new RootMap();
    this.#table = table;
    this.hasStates = (JSON.parse(text) as readonly object[]).some((it) => "state" in it);
    this.#records = table.filter(({ state }) => state !== "deleted");
    for (const record of this.#records) this.#byRoot.set(record.root, record);
  }

  /** The record of the store with a root. */
  at(root: string): StoreRecord | undefined {
    return this.records.length > 0 ? this.#byRoot.get(root) : undefined;
  }

  /** Like `at`, as of the last `review`. It is one lookup, so every request may call it. */
  reviewedAt(root: string): StoreRecord | undefined {
    return this.#byRoot.get(root);
  }

  /** The roots at which etcd doors have served. */
  get etcdRoots(): readonly string[] {
    return this.#state.nodes.versioned.roots;
  }

  /**
   * The tenant whose memory a path takes: the root of its store, or "" outside of all stores.
   * Undefined if that tenant has the cluster to itself.
   */
  sharingAt(path: string): string | undefined {
    const { versioned } = this.#state.nodes;
    const recorded = this.records.length > 0 ? this.#byRoot.find(path) : undefined;
    const root = recorded ?? (versioned.count > 1 ? versioned.rootOf(path) : undefined);
    return root ?? (this.records.some((it) => this.#state.owns(it.root)) ? "" : undefined);
  }

  sizeOf(root: string): Readonly<StoreSize> {
    const { nodes } = this.#state;
    return nodes.sizes.of(root, nodes.get(root));
  }

  /**
   * A tenant's part of the tree's size, from 0 to 1, and the part that its sessions take. With
   * `isMemory`, stored data does not count.
   */
  shareOf(root: string, isMemory: boolean = false): Readonly<Record<"all" | "sessions", number>> {
    const { heapBytes, dataBytes, storedBytes } = footprintOf(this.#state);
    const { sessions, nodes } = this.#state;
    const wholeBytes = heapBytes + dataBytes - (isMemory ? storedBytes : 0);
    const roots = root === "" ? this.records.map((it) => it.root) : [root];
    let bytes = 0;
    let sessionBytes = 0;
    for (const each of roots) {
      const size = this.sizeOf(each);
      const next = this.incoming.get(each);
      sessionBytes += heapOfSessions(sessions.useOf(each));
      bytes += size.nodes * heapBytesPerNode + size.bytes + size.accessBytes;
      bytes += size.storedNodes * heapBytesPerStored;
      if (isMemory) bytes -= size.storedBytes + (next?.storedBytes ?? 0);
      if (next) bytes += next.bytes + (next.nodeCount + next.leases.size) * heapBytesPerIncoming;
    }
    // The footprint counts paths twice, and a store's size once.
    const allBytes = wholeBytes - nodes.pathLength;
    const all = (bytes + sessionBytes) / allBytes;
    const own = sessionBytes / allBytes;
    if (root !== "") return { all, sessions: own };
    return { all: 1 - all, sessions: heapOfSessions(sessions) / allBytes - own };
  }

  sessionsOf(root: string): readonly Session[] {
    return sessionsOf(this.#state, root);
  }

  /** The number of a store's sessions or, for "", of all others. */
  sessionCountOf(root: string): number {
    const { sessions } = this.#state;
    if (root !== "") return sessions.useOf(root).size;
    return this.records.reduce((rest, it) => rest - sessions.useOf(it.root).size, sessions.size);
  }

  /** See `digestStore`. */
  digestOf(root: string): ReturnType<typeof digestStore> {
    return digestStore(this.#state, root);
  }

  /** Whether `renumber` has work. */
  get isRenumbering(): boolean {
    return this.#state.nodes.isRenumbering;
  }

  /** Visits the next nodes of the stores that have moved; see `Renumberings`. */
  renumber(nodesMax: number): void {
    this.#state.nodes.goOnRenumbering(nodesMax);
  }

  /** Where a store stands in its moves, as this cluster sees it. */
  passageOf(root: string): Passage {
    const { isMoving, hasMoved } = this.#state.zones;
    return isMoving || hasMoved ? passageOf(this.#state, root) : "settled";
  }

  /** Whether the cluster's revisions may have passed those with which a store's new home began. */
  hasLeft(root: string): boolean {
    const passage = this.passageOf(root);
    if (passage !== "leaving") return passage !== "settled";
    const { appliedIndex, zonesChangedAt = -Infinity } = this.#state;
    return appliedIndex - zonesChangedAt > sealedEntriesMax;
  }
}
