import { utf8Text } from "@meridian/merge";
import { parentOf } from "@meridian/zones";
import { heapBytesPerNode, heapBytesPerSession } from "../footprint.ts";
import type { Znode } from "../nodes/znode.ts";
import type { Session } from "../sessions/session-table.ts";
import type { State } from "../state.ts";
import { compactionMark } from "../values/versioned-roots.ts";
import { RootMap } from "./root-map.ts";
import {
  digestStore,
  type Passage,
  passageOf,
  sealedEntriesMax,
  sessionsOf,
} from "./store-move.ts";
import type { StoreSize } from "./store-sizes.ts";
import { parseStores, type StoreRecord, storesPath } from "./store-table.ts";

const compactionEnds = [`/${compactionMark}`, `/${compactionMark}-at`];

/** The stores that a tree knows: those of the table, and those of doors in nodes' files. */
export class Stores {
  readonly #state: State;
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

  /** The table of stores. The array is replaced when the table changes. */
  get records(): readonly StoreRecord[] {
    const node = this.#state.nodes.get(storesPath);
    const version = node === undefined ? "" : `${node.mzxid} ${node.version}`;
    if (this.#read?.node === node && this.#read?.version === version) return this.#records;
    this.#read = { node, version };
    const table = node === undefined ? [] : parseStores(utf8Text(node.data));
    // An unreadable table comes from a newer release, so the old one stays in effect.
    if (typeof table === "string") return this.#records;
    this.#byRoot = new RootMap();
    for (const record of table) this.#byRoot.set(record.root, record);
    this.#records = table;
    return table;
  }

  /** The record of the store with a root. */
  at(root: string): StoreRecord | undefined {
    return this.records.length > 0 ? this.#byRoot.get(root) : undefined;
  }

  /** The roots at which etcd doors have served. */
  get etcdRoots(): readonly string[] {
    return this.#state.nodes.versioned.roots;
  }

  /** The root of the store that contains a path, unless that store has the cluster to itself. */
  sharingAt(path: string): string | undefined {
    const { versioned } = this.#state.nodes;
    const recorded = this.records.length > 0 ? this.#byRoot.find(path) : undefined;
    return recorded ?? (versioned.count > 1 ? versioned.rootOf(path) : undefined);
  }

  sizeOf(root: string): Readonly<StoreSize> {
    const { nodes } = this.#state;
    return nodes.sizes.of(root, nodes.get(root));
  }

  /** A store's part of the tree's memory, with its leases or sessions, from 0 to 1. */
  shareOf(root: string): number {
    const { size, pathLength, dataBytes } = this.#state.nodes;
    const { nodes, bytes } = this.sizeOf(root);
    const { sessions } = this.#state;
    const own = nodes * heapBytesPerNode + sessions.countIn(root) * heapBytesPerSession;
    const all = size * heapBytesPerNode + sessions.size * heapBytesPerSession;
    return (own + bytes) / (all + pathLength + dataBytes);
  }

  sessionsOf(root: string): readonly Session[] {
    return sessionsOf(this.#state, root);
  }

  /** See `digestStore`. */
  digestOf(root: string): ReturnType<typeof digestStore> {
    return digestStore(this.#state, root);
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
