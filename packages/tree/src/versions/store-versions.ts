import { utf8Text } from "@meridian/merge";
import { isWithin, joinPath, nameOf, overlap } from "@meridian/zones";
import type { Change, Transaction } from "../change.ts";
import type { History } from "../history/history.ts";
import { PageCache } from "../history/page-cache.ts";
import type { HistoryPart } from "../history/transaction-page.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { withStored } from "../nodes/stored-value.ts";
import { RootMap } from "../stores/root-map.ts";
import { compactionMark, storeMark, switchMark } from "../values/versioned-roots.ts";
import {
  type HistoryGround,
  type HistorySize,
  StoreHistory,
  type WriteSearch,
} from "./store-history.ts";
import type { VersionPage } from "./version-page.ts";

/** The limit on each store's old revisions. */
export interface VersionLimits {
  readonly versionBytesMax: number;
}

/** A snapshot's record of a store's history. The first has no page, and each later one the next. */
export interface VersionsRecord extends Readonly<Pick<StoreHistory, "floor" | "cut">> {
  readonly kind: "versions";
  readonly root: string;
  readonly page: VersionPage | undefined;
}

/** The parts of a tree's state that `StoreVersions` reads. */
interface State {
  readonly nodes: NodeStore;
  readonly appliedIndex: number;
  readonly history: History;
  readonly limits: VersionLimits;
}

/**
 * The old revisions of every key-value store. They are part of snapshots, and end at the store's
 * own compaction. They are not part of the digest, since each member applies its own bounds.
 */
export class StoreVersions {
  /** The size of all stores' full pages. */
  readonly total: Readonly<HistorySize> = { bytes: 0, heapBytes: 0 };
  /** The stores that have lost revisions to a bound since their last compaction. */
  limited: readonly string[] = [];
  readonly #state: State;
  readonly #ground: HistoryGround;
  #stores = new RootMap<StoreHistory>();
  /** The number of versioned roots that have a history. */
  #begun = 0;
  #room: HistorySize;
  /** The roots that the transaction in `add` changes. */
  readonly #touched: string[] = [];
  /** Returning false goes on to the enclosing stores. */
  readonly #touch = (_: StoreHistory, root: string): boolean => {
    if (!this.#touched.includes(root)) this.#touched.push(root);
    return false;
  };

  /** `bytes` bounds all stores together, until `fit` is called. */
  constructor(state: State, bytes: number) {
    this.#state = state;
    this.#ground = { nodes: state.nodes, opened: new PageCache(), total: this.total };
    this.#room = { bytes, heapBytes: Infinity };
  }

  /** Gives each new root a history that begins after an index, or earlier if it never had keys. */
  begin(index: number): void {
    const { nodes, history } = this.#state;
    this.#begun = nodes.versioned.count;
    for (const root of nodes.versioned.roots.filter((it) => !this.#stores.get(it))) {
      const floor = this.#isUnused(root) ? Math.min(history.floor, index) : index;
      this.#stores.set(root, new StoreHistory(this.#ground, floor));
    }
  }

  /**
   * Adds a transaction to the history of each store that it changes. An imported one may be from a
   * mirrored store whose door has not opened yet.
   */
  add(index: number, transaction: Transaction, isImported = false): void {
    const { versioned } = this.#state.nodes;
    if (this.#begun !== versioned.count) this.begin(index - 1);
    this.#ground.opened.shed();
    const { changes } = transaction;
    for (let at = 0; at < changes.length; at += 1)
      this.#stores.find((changes[at] as Change).path, this.#touch);
    for (let root = this.#touched.pop(); root !== undefined; root = this.#touched.pop()) {
      const store = this.#stores.get(root) as StoreHistory;
      const isKept = isImported || versioned.covers(root);
      if (!isKept || isSwitch(transaction, root)) store.clear(index);
      else if (index > store.floor) {
        const { bytes } = store;
        store.add(index, this.#partOf(transaction, root));
        if (store.bytes > bytes) this.#trim(1);
      }
    }
  }

  /** The size of a store's old revisions. A full page counts whole, until it is dropped. */
  bytesOf(root: string): number {
    const store = this.#stores.get(root);
    if (store === undefined) return 0;
    // A mirrored mark has an index of the home's log.
    const compaction = this.#state.nodes.versioned.heeds(root) ? this.compactionOf(root) : 0;
    return store.bytes + store.openBytesAfter(compaction ?? 0, root);
  }

  /** 0 for a store without a compaction at its present home; undefined if there is no store. */
  compactionOf(root: string): number | undefined {
    const { nodes } = this.#state;
    if (nodes.get(joinPath(root, storeMark)) === undefined) return undefined;
    const mark = nodes.get(joinPath(root, compactionMark));
    return mark === undefined || mark.former?.mzxid ? 0 : Number(utf8Text(mark.data)) || 0;
  }

  /** See `ValueReader.floorAt`. */
  floorAt(root: string): number {
    const { floor = Infinity, cut } = this.#stores.get(root) ?? {};
    return cut === undefined ? Math.min(floor, this.#state.history.floor) : floor;
  }

  /**
   * See `ValueReader.since`. The cluster's history has the newest transactions as objects. It also
   * has those from before a store's versions were kept, which serve unless they replace a value.
   */
  since(index: number, path: string): HistoryPart | undefined {
    const { history, appliedIndex } = this.#state;
    const root = this.#stores.find(path, ({ floor }) => floor <= index) ?? this.#stores.find(path);
    const store = this.#stores.get(root ?? "");
    if (store !== undefined && index < store.floor)
      return store.cut === undefined ? history.partAt(path, index, store.floor) : undefined;
    const source = store === undefined || history.hasVersionsAfter(index) ? history : store;
    return source.partAt(path, index, appliedIndex);
  }

  /** See `StoreHistory.findWrite`. */
  *findWrite(root: string, search: WriteSearch): Generator<void, number | undefined> {
    const store = this.#stores.get(root);
    return store && (yield* store.findWrite(root, search));
  }

  /** Bounds all stores together. The largest loses its oldest revisions first. */
  fit(room: HistorySize): void {
    this.#room = room;
    if (this.total.bytes > room.bytes || this.total.heapBytes > room.heapBytes) this.#trim(0);
  }

  /**
   * Drops the revisions that were compacted at the time of the last call. Reads that began before
   * a compaction so have the time between two calls to end.
   */
  dropCompacted(): void {
    const { nodes, appliedIndex } = this.#state;
    for (const [root, store] of this.#stores.entries()) {
      const { compaction } = store;
      store.compaction = this.compactionOf(root);
      if (store.cut === "bound" && (store.compaction ?? 0) > store.floor) store.cut = "compaction";
      if (compaction === undefined) continue;
      const isLeft = store.bytes > 0 && !nodes.versioned.covers(root);
      if (isLeft || store.compaction === undefined) store.clear(appliedIndex);
      // A mirrored mark has an index of the home's log.
      const end = nodes.versioned.heeds(root) ? "lastIndex" : "originIndex";
      const first = Math.min(compaction, store.compaction ?? 0);
      while ((store.pages[0]?.[end] ?? Infinity) < first) store.dropFirst("compaction");
    }
    this.#noteLimited();
  }

  /** Drops the history of every store that has paths at or below one of these. */
  evict(paths: readonly string[]): void {
    for (const [root, store] of this.#stores.entries())
      if (paths.some((path) => overlap(path, root))) store.clear(this.#state.appliedIndex);
  }

  /** Drops all histories. */
  clear(): void {
    for (const [, store] of this.#stores.entries()) store.clear(0);
    this.#stores = new RootMap();
    this.#begun = 0;
    this.limited = [];
  }

  /** The present state. A tree without a `ValueStore` has no place for it in a snapshot. */
  records(): readonly VersionsRecord[] {
    if (this.#state.nodes.valueStore === undefined) return [];
    return [...this.#stores.entries()].flatMap(([root, store]) => {
      store.seal();
      const head = { kind: "versions", root, floor: store.floor, cut: store.cut } as const;
      return [undefined, ...store.pages].map((page) => ({ ...head, page }));
    });
  }

  restore({ root, floor, cut, page }: VersionsRecord): void {
    if (page !== undefined) this.#stores.get(root)?.append(page);
    else this.#stores.set(root, Object.assign(new StoreHistory(this.#ground, floor), { cut }));
  }

  /** Drops the histories that a snapshot has for unmarked roots, whose writes would go unseen. */
  finishRestore(): void {
    const restored = this.#stores;
    const { nodes, appliedIndex } = this.#state;
    this.#stores = new RootMap();
    for (const [root, store] of restored.entries()) {
      if (nodes.versioned.rootOf(root) === root) this.#stores.set(root, store);
      else store.clear(0);
    }
    this.begin(appliedIndex);
  }

  /** `keptPages` of each store stay, so that its watches can read the transaction just added. */
  #trim(keptPages: number): void {
    const stores = [...this.#stores.entries()].map(([, store]) => store);
    const hasMore = ({ pages }: StoreHistory): boolean => pages.length > keptPages;
    for (const store of stores) {
      while (store.bytes > this.#state.limits.versionBytesMax && store.pages.length > 1)
        store.dropFirst("bound");
    }
    for (const size of ["bytes", "heapBytes"] as const) {
      while (this.total[size] > this.#room[size]) {
        const largest = stores.reduce((one, other) => (other[size] > one[size] ? other : one));
        if (!hasMore(largest)) break;
        largest.dropFirst("bound");
      }
    }
  }

  #noteLimited(): void {
    const { heeds } = this.#state.nodes.versioned;
    const all = [...this.#stores.entries()];
    this.limited = all.flatMap(([root, { cut }]) => (cut === "bound" && heeds(root) ? root : []));
  }

  /** Whether a root of this cluster has never had a child, except for the records of doors. */
  #isUnused(root: string): boolean {
    const { nodes } = this.#state;
    const { cversion = 0, numChildren = 0, children } = nodes.get(root) ?? {};
    if (!nodes.versioned.heeds(root) || cversion !== numChildren) return false;
    return children?.visit(undefined, ({ path }) => nameOf(path).startsWith("%!")) ?? true;
  }

  /** Leaves out the changes of other stores, and refers to the stored data. */
  #partOf(transaction: Transaction, root: string): Transaction {
    const { changes: all } = transaction;
    const first = all[0] as Change;
    const isSmall = all.length === 1 && first.data.byteLength < this.#state.nodes.storedBytesMin;
    return isSmall ? transaction : this.#reduced(transaction, root);
  }

  #reduced(transaction: Transaction, root: string): Transaction {
    // Records of leases have no path.
    const isKept = ({ path }: Change): boolean => !path.startsWith("/") || isWithin(path, root);
    const { changes: all, replaced = [] } = transaction;
    const { storedBytesMin } = this.#state.nodes;
    if (all.every((it) => it.data.byteLength < storedBytesMin && isKept(it))) return transaction;
    const changes = all.filter(isKept).map((it) => withStored(it, this.#state.nodes.storedOf(it)));
    return { ...transaction, changes, replaced: replaced.filter(isKept) };
  }
}

/** Whether a transaction is a step of a store's restore or deletion. Each begins with its mark. */
export function isSwitch({ changes }: Transaction, root: string): boolean {
  const first = changes[0];
  return first?.stat.czxid === 0 && first.path === `${root}/${switchMark}`;
}
