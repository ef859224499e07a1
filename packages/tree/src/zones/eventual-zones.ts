import {
  choosesValue,
  compareStamps,
  compareTimes,
  type HybridTime,
  deleteValue,
  type Dot,
  hybridStart,
  isDeleted,
  lineageOf,
  mergeValues,
  mergeVectors,
  observe,
  type ReplicatedValue,
  shownValue,
  signed,
  tick,
  writeValue,
} from "@meridian/merge";
import { isWithin, parentOf, type Zone } from "@meridian/zones";
import type { Change, Stamp } from "../change.ts";
import {
  lossesBy,
  lossesIn,
  lossOf,
  type Register,
  registerOf,
  stateOf,
} from "./concurrent-value.ts";
import type { Draft } from "../nodes/draft.ts";
import {
  addHash,
  finishHash,
  type Hash,
  hashNumber,
  hashText,
  newHash,
  subtractHash,
} from "../nodes/hash.ts";
import { heapOfZnodes } from "../footprint.ts";
import { hashValue } from "../nodes/node-digest.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import type { Stat } from "../nodes/stat.ts";
import { heapOfRegister } from "../nodes/weight.ts";
import { nothing, Znode } from "../nodes/znode.ts";
import { lossId } from "./journal.ts";

type Vector = ReadonlyMap<string, number>;

/**
 * The state of the eventual zones, which every region may write to. Each path is a register. Under
 * `lww`, the later stamp wins. The other policies keep a state that includes all writes, and derive
 * the visible value from it. A deletion is a value too, kept as a tombstone.
 *
 * The visible tree is derived from the registers alone: it contains the live registers, plus blank
 * nodes as their ancestors. Regions that have seen the same changes, in any order and any number of
 * times, therefore have the same tree.
 */
export class EventualZones {
  readonly #nodes: NodeStore;
  readonly #tombstones = new Map<string, Change>();
  readonly #sum: Hash = { low: 0, high: 0 };
  /** Nodes that the zone table requires. They remain even if they have no children. */
  #fixed: ReadonlySet<string> = new Set();
  #region = "";
  #clock: HybridTime = hybridStart;
  /**
   * For each region, the last write covered by a dropped tombstone. A new node's vector includes
   * these writes; otherwise a region that still has the tombstone would treat the two as
   * concurrent.
   */
  #forgotten: Vector = new Map();
  /** Whether the command that is being applied has `hasEarlierMerges`. */
  hasEarlierMerges = false;
  /** The heap of all tombstones. */
  tombstoneBytes = 0;

  constructor(nodes: NodeStore) {
    this.#nodes = nodes;
  }

  /** Sets the name of this region and the nodes that always exist. */
  configure(region: string, fixed: ReadonlySet<string>): void {
    this.#region = region;
    this.#fixed = fixed;
  }

  /** Hybrid logical clock of this region. */
  get clock(): HybridTime {
    return this.#clock;
  }

  /** Deleted registers, in no particular order. */
  tombstones(): IterableIterator<Change> {
    return this.#tombstones.values();
  }

  get tombstoneCount(): number {
    return this.#tombstones.size;
  }

  /** For each region, the last write covered by a dropped tombstone. */
  get forgotten(): Vector {
    return this.#forgotten;
  }

  /** Restores the clock and `forgotten` from a snapshot. */
  restore(clock: HybridTime, forgotten: Vector = new Map()): void {
    this.#clock = clock;
    this.#forgotten = forgotten;
  }

  restoreTombstone(change: Change): void {
    this.#bury(change, undefined);
  }

  /**
   * Drops tombstones that all regions have seen, provided that no write that they replaced still
   * exists or is in flight anywhere. `seen` maps each region to the sequence number up to which
   * every region has replicated its writes.
   */
  forget(seen: ReadonlyMap<string, number>): void {
    for (const change of this.#tombstones.values()) {
      const { stamp, stat } = change;
      // A later value gets its stamp from the clock, and must win over the deletion everywhere.
      if (stamp === undefined || compareTimes(stamp, this.#clock) > 0) continue;
      const isSeen = [...(stat.vector ?? [])].every(([region, count]) => {
        return count <= (seen.get(region) ?? 0);
      });
      if (!isSeen) continue;
      this.#forget(change);
      if (this.hasEarlierMerges || stat.vector === undefined) continue;
      this.#forgotten = mergeVectors(this.#forgotten, stat.vector);
    }
  }

  /** Drops the tombstones of the matching paths. */
  evict(isAway: (path: string) => boolean): void {
    for (const change of this.#tombstones.values()) if (isAway(change.path)) this.#forget(change);
  }

  /** Stamps a node that a client of this region creates. */
  stampNew(node: Znode, draft: Draft, zone: Zone): void {
    const before = this.#tombstones.get(node.path);
    if (zone.conflict !== "lww") {
      const merged = this.write(node, node.data, draft, zone);
      node.data = shownValue(zone, merged);
      this.keep(node, merged, draft);
      return;
    }
    node.vector = this.#vector(before?.stat.vector, draft.index);
    node.stamp = this.#stamp(before?.stamp, draft);
    this.#removeTombstone(node.path, draft);
  }

  /** Stamps a node that a client of this region changes. */
  stampChange(node: Znode, draft: Draft): void {
    const before = this.#tombstones.get(node.path);
    const vector = this.#vector(node.vector ?? before?.stat.vector, draft.index);
    const stamp = this.#stamp(node.stamp ?? before?.stamp, draft);
    const isFirst = node.stamp === undefined || node.merged !== undefined;
    node.mark(stamp, vector);
    if (isFirst) this.#nodes.weigh(node);
    this.#removeTombstone(node.path, draft);
  }

  /**
   * Returns the replicated state after a client's write to a node, in zones whose policy needs more
   * than the latest write. `keep` stores it in the node.
   */
  write(node: Znode, data: Uint8Array, draft: Draft, zone: Zone): ReplicatedValue {
    const known = this.#stateAt(node.path, node, zone);
    const before =
      this.hasEarlierMerges || node.stamp !== undefined ? known : this.#initialValue(known);
    const after = writeValue(zone, before, this.#dot(known, draft), data);
    if (known !== undefined) draft.lose(lossesBy(node.path, zone, known, after));
    return after;
  }

  /**
   * Stores the result of `write` in a node. The caller must set the node's data and version first.
   */
  keep(node: Znode, written: ReplicatedValue, draft: Draft): void {
    const merged = this.#isTracked(written) ? signed(written, this.#region, node) : written;
    node.vector = merged.seen;
    node.stamp = merged.latest;
    node.merged = merged;
    // A new node is weighed when it enters the tree.
    if (this.#nodes.get(node.path) === node) this.#nodes.weigh(node);
    this.#removeTombstone(node.path, draft);
  }

  /**
   * Deletes a node for a client of this region, along with any blank ancestors that become
   * childless.
   */
  deleteLocal(node: Znode, draft: Draft, zone: Zone): void {
    const { path } = node;
    if (zone.conflict !== "lww") {
      this.#deleteMerged(node, draft, zone);
      return;
    }
    const vector = this.#vector(node.vector, draft.index);
    const stamp = this.#stamp(node.stamp ?? this.#tombstones.get(path)?.stamp, draft);
    const deletion = node.deletion(draft.index);
    const stat = { ...deletion.stat, origin: stamp.region, vector };
    const change = { ...deletion, stat, stamp };
    this.#bury(change, draft);
    draft.delete(node, change);
    this.#prune(parentOf(path), draft);
  }

  /**
   * Merges a change from another region. A change without a stamp only restates what other changes
   * imply.
   */
  merge(change: Change, draft: Draft, zone: Zone): void {
    const { stamp, path } = change;
    if (stamp === undefined) return;
    this.#clock = observe(this.#clock, stamp, draft.timeMs);
    const node = this.#nodes.get(path);
    if (zone.conflict !== "lww") {
      this.#mergeState(change, node, draft, zone);
      return;
    }
    const before = this.#tombstones.get(path);
    const known = node?.stamp ?? before?.stamp;
    if (known !== undefined) {
      const order = compareStamps(stamp, known);
      if (order !== 0) this.#noteLoss(change, registerAt(node, before), order > 0, draft);
      if (order <= 0) return;
    }
    if (change.kind === "deleted") this.#mergeDeletion(change, node, draft);
    else this.#mergeValue(change, node, draft);
  }

  /** Whether merging a change from another region would have no effect. */
  hasMerged(change: Change, zone: Zone): boolean {
    const incoming = registerOf(change);
    if (incoming === undefined || change.stamp === undefined) return true;
    if (zone.conflict !== "lww") {
      const before = this.stateOf(change.path, zone);
      return before !== undefined && mergeValues(before, stateOf(incoming, zone)) === before;
    }
    const known = this.#nodes.get(change.path)?.stamp ?? this.#tombstones.get(change.path)?.stamp;
    return known !== undefined && compareStamps(change.stamp, known) === 0;
  }

  /**
   * Prepares to receive a value while this region resyncs after a long partition. Suppose the other
   * regions have deleted a node, dropped the tombstone, and recreated the node. In a merge with the
   * new node, the old value could win, or its elements could reappear. So the old value is dropped,
   * unless both are known to belong to the same node.
   */
  replace(change: Change, draft: Draft, taken: number): void {
    const node = this.#nodes.get(change.path);
    if (node?.stamp === undefined || change.kind === "deleted" || change.stamp === undefined)
      return;
    const { czxid, ctimeMs, vector } = change.stat;
    const isSame = czxid === node.czxid && ctimeMs === node.ctimeMs;
    if (isSame || vector?.has(this.#region) === true) return;
    this.#noteUnsent(node, draft, taken, change.stamp);
    draft.change(node, nothing, makeBlank);
  }

  /**
   * Removes a value that is missing from `origin`'s copy during a resync. This region's writes
   * after the index `taken` never reached another region, so they are recorded in the journal.
   */
  drop(node: Znode, draft: Draft, taken: number, origin: string): void {
    this.#noteUnsent(node, draft, taken, { ms: draft.timeMs, counter: 0, region: origin });
    this.#remove(node, node.deletion(draft.index), draft);
  }

  /** Returns the mergeable state of a path's value or tombstone. */
  stateOf(path: string, zone: Zone): ReplicatedValue | undefined {
    return this.#stateAt(path, this.#nodes.get(path), zone);
  }

  /** Sum of the hashes of all tombstones, for the digest of a replica. */
  hash(): Hash {
    return this.#sum;
  }

  /**
   * Hashes all values at or below a prefix, by scanning all nodes. The hash is equal in regions
   * that have merged the same changes. Tombstones are excluded, because each region drops them at a
   * different time.
   */
  digest(prefix: string): Hash {
    const sum: Hash = { low: 0, high: 0 };
    for (const {
      path,
      stamp,
      merged,
      czxid,
      mzxid,
      ctimeMs,
      mtimeMs,
      version,
    } of this.#nodes.values()) {
      // Nodes without a stamp are implied by the other nodes.
      if (stamp === undefined || !isWithin(path, prefix)) continue;
      const state = hashOf(path, stamp, false);
      for (const field of [czxid, mzxid, ctimeMs, mtimeMs, version]) hashNumber(state, field);
      if (merged !== undefined) hashValue(state, merged);
      finishHash(state);
      addHash(sum, state);
    }
    return sum;
  }

  /**
   * Merges the state of a register from another region, in zones whose policy needs more than the
   * stamp.
   */
  #mergeState(change: Change, node: Znode | undefined, draft: Draft, zone: Zone): void {
    const { path, stat } = change;
    const incoming = registerOf(change);
    if (incoming === undefined) return;
    const before = this.#stateAt(path, node, zone);
    const brought = stateOf(incoming, zone);
    const merged = before === undefined ? brought : mergeValues(before, brought);
    if (merged === before) return;
    draft.lose(lossesIn(path, zone, merged));
    const common = { ...change, merged, stamp: merged.latest };
    const { seen: vector, latest } = merged;
    if (isDeleted(zone, merged)) {
      const deletion = { ...stat, origin: latest.region, vector };
      this.#mergeDeletion({ ...common, kind: "deleted", stat: deletion }, node, draft);
      return;
    }
    const value = statAfter(stat, merged, merged === brought, node);
    const data = shownValue(zone, merged);
    this.#mergeValue({ ...common, kind: "changed", data, stat: value }, node, draft);
  }

  /** The replicated value of a path, or undefined if no client has written it. */
  #stateAt(path: string, node: Znode | undefined, zone: Zone): ReplicatedValue | undefined {
    const register = registerAt(node, this.#tombstones.get(path));
    return register === undefined ? undefined : stateOf(register, zone);
  }

  /** Returns the initial state of a new node, which has its tombstone's vector and no authors. */
  #initialValue(deleted: ReplicatedValue | undefined): ReplicatedValue {
    const never = { ms: 0, counter: 0, region: "" };
    const none = { seen: this.#forgotten, latest: never, versions: [], tallies: [] };
    return { ...(deleted ?? none), authors: [] };
  }

  /**
   * Whether a local write records its author and, if it is a deletion, competes with concurrent
   * writes.
   */
  #isTracked(state: ReplicatedValue | undefined): boolean {
    return !this.hasEarlierMerges || state?.authors !== undefined;
  }

  #noteLoss(change: Change, known: Register | undefined, isWon: boolean, draft: Draft): void {
    const incoming = registerOf(change);
    if (incoming === undefined || known === undefined) return;
    const loss = isWon ? lossOf(known, incoming) : lossOf(incoming, known);
    if (loss !== undefined && !(loss.isDeletion && this.hasEarlierMerges)) draft.lose([loss]);
  }

  /**
   * Copies a register to a node. The child counters are local to each region and are not copied.
   */
  #take(node: Znode, change: Change): void {
    takeValue(node, change);
    if (node.cversion === 0 && !this.hasEarlierMerges) node.pzxid = node.czxid;
  }

  #deleteMerged(node: Znode, draft: Draft, zone: Zone): void {
    const before = this.#stateAt(node.path, node, zone);
    const isTracked = this.#isTracked(before);
    const deleted = deleteValue(before, this.#dot(before, draft), isTracked && choosesValue(zone));
    const lineage = { version: node.version + 1, czxid: node.czxid, ctimeMs: node.ctimeMs };
    const merged = isTracked ? signed(deleted, this.#region, lineage) : deleted;
    if (before !== undefined) draft.lose(lossesBy(node.path, zone, before, merged));
    const deletion = node.deletion(draft.index);
    const stat = { ...deletion.stat, origin: merged.latest.region, vector: merged.seen };
    const change = { ...deletion, stat, stamp: merged.latest, merged };
    this.#bury(change, draft);
    draft.delete(node, change);
    this.#prune(parentOf(node.path), draft);
  }

  /**
   * Identifies a local write. The index alone does not suffice, because a multi may write a path
   * twice.
   */
  #dot(before: ReplicatedValue | undefined, draft: Draft): Dot {
    const count = Math.max(draft.index, (before?.seen.get(this.#region) ?? 0) + 1);
    return { ...this.#stamp(before?.latest, draft), count };
  }

  #mergeValue(change: Change, node: Znode | undefined, draft: Draft): void {
    this.#removeTombstone(change.path, draft);
    if (node !== undefined) {
      draft.change(node, change.data, () => this.#take(node, change));
      return;
    }
    this.#imply(change.path, draft);
    const made = new Znode(change.path, change.stat.czxid, change.stat.ctimeMs);
    made.data = change.data;
    takeValue(made, change);
    draft.create(made);
  }

  #mergeDeletion(change: Change, node: Znode | undefined, draft: Draft): void {
    this.#bury(change, draft);
    if (node === undefined) {
      // A watcher that reconnects from a region that had the node must learn that the node is gone.
      draft.tellDeletion(change);
      return;
    }
    this.#remove(node, change, draft);
  }

  /** Removes a value, and its node if nothing else needs it. */
  #remove(node: Znode, deletion: Change, draft: Draft): void {
    if (node.numChildren > 0 || this.#fixed.has(node.path)) {
      draft.change(node, nothing, makeBlank);
      return;
    }
    draft.delete(node, deletion);
    this.#prune(parentOf(node.path), draft);
  }

  #noteUnsent(node: Znode, draft: Draft, taken: number, lostTo: Stamp): void {
    const { path, data, stamp, vector } = node;
    const count = vector?.get(this.#region) ?? 0;
    if (stamp === undefined || count <= taken) return;
    const id = lossId(path, this.#region, count);
    draft.lose([{ id, path, data, stamp, reason: "away for too long", lostTo }]);
  }

  /** Creates the blank ancestors that a live register implies. */
  #imply(path: string, draft: Draft): void {
    for (const above of this.#nodes.missingAbove(path)) draft.create(Znode.blank(above));
  }

  /**
   * Removes blank ancestors that no register implies any more. Their parents' counters are not
   * updated.
   */
  #prune(path: string, draft: Draft): void {
    let node = this.#nodes.get(path);
    while (node !== undefined && node.stamp === undefined) {
      if (node.numChildren > 0 || this.#fixed.has(node.path)) return;
      const { parent } = node;
      draft.delete(node, node.deletion(0));
      node = parent;
    }
  }

  #bury(change: Change, draft: Draft | undefined): void {
    const { path } = change;
    const before = this.#tombstones.get(path);
    this.#forget(before);
    this.#tombstones.set(path, change);
    this.tombstoneBytes += heapOfTombstone(change);
    addHash(this.#sum, hashOfTombstone(change));
    draft?.undo(() => {
      this.#forget(change);
      if (before !== undefined) this.#bury(before, undefined);
    });
  }

  #removeTombstone(path: string, draft: Draft): void {
    const before = this.#tombstones.get(path);
    if (before === undefined) return;
    this.#forget(before);
    draft.undo(() => this.#bury(before, undefined));
  }

  #forget(change: Change | undefined): void {
    if (change === undefined) return;
    this.#tombstones.delete(change.path);
    this.tombstoneBytes -= heapOfTombstone(change);
    subtractHash(this.#sum, hashOfTombstone(change));
  }

  /**
   * Returns a stamp for a local write. It is later than every timestamp that the clock has
   * observed, and later than the replaced value, even if that value's clock was too far ahead to be
   * adopted. Otherwise the write would be visible here but lose everywhere else.
   */
  #stamp(replaced: Stamp | undefined, draft: Draft): Stamp {
    const before = this.#clock;
    draft.undo(() => {
      this.#clock = before;
    });
    this.#clock = tick(before, draft.timeMs);
    const isLater = replaced === undefined || compareTimes(this.#clock, replaced) > 0;
    const time = isLater ? this.#clock : { ms: replaced.ms, counter: replaced.counter + 1 };
    return { ...time, region: this.#region };
  }

  #vector(before: Vector | undefined, index: number): Vector {
    const known = before ?? (this.hasEarlierMerges ? undefined : this.#forgotten);
    return new Map(known).set(this.#region, index);
  }
}

/**
 * The Stat of a node after a merge. A change that has seen all local writes supplies its own Stat.
 * After concurrent writes, the Stat is derived from the state, so that their arrival order does not
 * matter.
 */
function statAfter(stat: Stat, merged: ReplicatedValue, isReplaced: boolean, node?: Znode): Stat {
  const { seen: vector, latest } = merged;
  const lineage = lineageOf(merged);
  if (lineage === undefined) {
    const version = node === undefined ? stat.version : Math.max(node.version + 1, stat.version);
    return { ...stat, version, vector, mtimeMs: latest.ms };
  }
  if (isReplaced) return stat;
  return { ...stat, ...lineage, vector, mzxid: vector.get(latest.region) ?? 0, mtimeMs: latest.ms };
}

function heapOfTombstone(change: Change): number {
  return heapOfZnodes({ znodes: 1, pathLength: change.path.length }) + heapOfRegister(change);
}

/** Copies the register's fields to a node. */
function takeValue(node: Znode, change: Change): void {
  const { stat, mode, stamp, merged } = change;
  node.mode = mode;
  node.czxid = stat.czxid;
  node.mzxid = stat.mzxid;
  node.ctimeMs = stat.ctimeMs;
  node.mtimeMs = stat.mtimeMs;
  node.version = stat.version;
  node.aversion = stat.aversion;
  node.stamp = stamp;
  node.vector = stat.vector;
  node.merged = merged;
}

/** Returns the register for a path: its value or, if there is none, its tombstone. */
function registerAt(node: Znode | undefined, buried: Change | undefined): Register | undefined {
  if (node?.stamp === undefined) return buried === undefined ? undefined : registerOf(buried);
  const { path, data, stamp, vector, merged } = node;
  return { path, data, stamp, vector, merged, isDeleted: false };
}

/** Resets a node to the state after `Znode.blank`, except for its child count. */
function makeBlank(node: Znode): void {
  node.mode = "persistent";
  node.czxid = 0;
  node.mzxid = 0;
  node.ctimeMs = 0;
  node.mtimeMs = 0;
  node.version = 0;
  node.aversion = 0;
  node.stamp = undefined;
  node.vector = undefined;
  node.merged = undefined;
}

function hashOf(path: string, stamp: Stamp, isDeleted: boolean): Hash {
  const hash = newHash();
  hashText(hash, path);
  hashNumber(hash, stamp.ms);
  hashNumber(hash, stamp.counter);
  hashText(hash, stamp.region);
  hashNumber(hash, isDeleted ? 1 : 0);
  finishHash(hash);
  return hash;
}

function hashOfTombstone({ path, stamp, stat }: Change): Hash {
  const hash = stamp === undefined ? newHash() : hashOf(path, stamp, true);
  hashNumber(hash, stat.mzxid);
  finishHash(hash);
  return hash;
}
