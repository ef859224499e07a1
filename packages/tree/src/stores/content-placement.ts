import { nullData } from "@meridian/merge";
import { comparePaths, isWithin, joinPath } from "@meridian/zones";
import { shownAt } from "../authority/jumps.ts";
import type { Change } from "../change.ts";
import { heapBytesOf, isSameAccess } from "../nodes/access-list.ts";
import type { Draft } from "../nodes/draft.ts";
import { impliedSequence, sequenceGap } from "../nodes/sequence-numbers.ts";
import type { FormerZxids } from "../nodes/stat.ts";
import { dataLengthOf } from "../nodes/stored-value.ts";
import { visitAfter } from "../nodes/subtree-walk.ts";
import { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import { compactionMark, storeMark, switchMark } from "../values/versioned-roots.ts";
import type { Incoming } from "./incoming.ts";
import type { StoreRecord } from "./store-record.ts";

/** Bounds of one command. It takes a few milliseconds, and its changes fit a mirror's log entry. */
const changedBytesMax = 256 * 1024;
const comparedBytesMax = 2 * 1024 * 1024;
/** What a node counts for besides its path, data and access control list. */
const nodeBytes = 256;
/** No margin takes a sequence counter beyond this, since clients read it as a 32-bit integer. */
const skippedMax = 2 ** 31 - sequenceGap;

/**
 * Walks a store and its next content in tree order, and makes the next nodes equal. Nodes that are
 * equal already stay as they are. Returns whether the walk has ended.
 */
export function placeNodes(
  state: State,
  draft: Draft,
  record: StoreRecord,
  incoming: Incoming,
): boolean {
  const placement = new Placement(state, draft, record);
  let isWhole = false;
  while (!isWhole && placement.hasRoom) {
    const wanted = incoming.next;
    const present = placement.after(incoming.progress.lastPath);
    if (present && (wanted === undefined || comparePaths(present.path, wanted.path) < 0)) {
      placement.removeLeafOf(present);
    } else if (wanted !== undefined) {
      // The copy reads stored data once.
      placement.put({ ...wanted });
      incoming.pass(wanted);
    } else isWhole = true;
  }
  placement.tellParents();
  return isWhole;
}

class Placement {
  readonly #state: State;
  readonly #draft: Draft;
  readonly #record: StoreRecord;
  /** The subtrees of the store's own records that outlast the switch. */
  readonly #kept: readonly string[];
  readonly #parents = new Set<Znode>();
  #changedBytes = 0;
  #comparedBytes = 0;

  constructor(state: State, draft: Draft, record: StoreRecord) {
    this.#state = state;
    this.#draft = draft;
    this.#record = record;
    const hasRecords = record.protocol === "etcd" && record.state !== "deleting";
    const names = hasRecords ? [switchMark, storeMark, compactionMark] : [switchMark];
    this.#kept = names.map((name) => joinPath(record.root, name));
  }

  get hasRoom(): boolean {
    return this.#changedBytes < changedBytesMax && this.#comparedBytes < comparedBytesMax;
  }

  /** The store's first node after a path; for "", its root. */
  after(path: string): Znode | undefined {
    const top = this.#state.nodes.get(this.#record.root);
    if (top === undefined || path === "") return top;
    let found: Znode | undefined;
    visitAfter(top, path, (node) => {
      if (!this.#kept.some((kept) => isWithin(node.path, kept))) found = node;
      return found === undefined;
    });
    return found;
  }

  removeLeafOf(top: Znode): void {
    let leaf = top;
    const descend = (child: Znode): boolean => ((leaf = child), false);
    while (leaf.children !== undefined) leaf.children.visit(undefined, descend);
    this.#changedBytes += nodeBytes + leaf.path.length + heapBytesOf(leaf.acl);
    this.#noteParentOf(leaf);
    this.#draft.takeOut(leaf, leaf.deletion(this.#draft.index));
  }

  put(wanted: Change): void {
    const node = this.#state.nodes.get(wanted.path);
    const nextSequence = this.#sequenceOf(wanted, node);
    this.#comparedBytes += bytesOf(wanted);
    if (node?.nextSequence === nextSequence && this.#isAlready(node, wanted)) return;
    this.#changedBytes += bytesOf(wanted);
    const { czxid, mzxid, pzxid, ephemeralOwner, ctimeMs } = wanted.stat;
    const { index } = this.#draft;
    // Doors show `former`. The log's own numbers must rise, since writes and caches compare them.
    const own = { czxid: czxid && index, mzxid: mzxid && index, pzxid: pzxid && index };
    const former = czxid + mzxid + pzxid > 0 ? { czxid, mzxid, pzxid } : undefined;
    const stat = { ...wanted.stat, ...own, former };
    const change = { ...wanted, stat, sequenceOffset: nextSequence - impliedSequence(stat) };
    if (node !== undefined) return this.#draft.take(node, change);
    const made = new Znode(wanted.path, index, ctimeMs);
    made.data = wanted.data;
    if (ephemeralOwner !== 0) made.owner = ephemeralOwner;
    made.take(change, true);
    this.#draft.place(made);
    this.#noteParentOf(made);
  }

  /** The content's parents count their children already, but mirrors have counted them again. */
  tellParents(): void {
    const { nodes } = this.#state;
    for (const parent of this.#parents)
      if (nodes.get(parent.path) === parent) this.#draft.tell(parent);
  }

  #noteParentOf({ parent }: Znode): void {
    if (parent === undefined || this.#parents.has(parent)) return;
    this.#parents.add(parent);
    this.#changedBytes += bytesOf(parent);
  }

  /** ZooKeeper's clients must never get a sequence number twice. A container begins anew. */
  #sequenceOf(wanted: Change, node: Znode | undefined): number {
    const saved = impliedSequence(wanted.stat) + (wanted.sequenceOffset ?? 0);
    const { restore, protocol, creation } = this.#record;
    if (restore === undefined) return saved;
    const isSame = !creation && node && this.#shown(node, "czxid") === wanted.stat.czxid;
    const isKnown = isSame === true || protocol === "etcd" || wanted.mode === "container";
    const skipped = Math.min(saved + (isKnown ? 0 : restore.gaps * sequenceGap), skippedMax);
    return Math.max(saved, skipped, node?.nextSequence ?? 0);
  }

  #shown(node: Znode, zxid: keyof FormerZxids): number {
    return node.former?.[zxid] || shownAt(this.#state.authorities.jumps, node[zxid]);
  }

  #isAlready(node: Znode, { stat, data, mode, ttlMs, acl }: Change): boolean {
    return (
      zxids.every((zxid) => this.#shown(node, zxid) === stat[zxid]) &&
      counts.every((count) => node[count] === stat[count]) &&
      (node.owner ?? 0) === stat.ephemeralOwner &&
      node.revisions === undefined &&
      node.mode === mode &&
      node.ttlMs === ttlMs &&
      isSameAccess(node.acl, acl) &&
      isSameData(node.data, data)
    );
  }
}

const zxids = ["czxid", "mzxid", "pzxid"] as const;
const counts = ["version", "cversion", "aversion", "ctimeMs", "mtimeMs"] as const;

function bytesOf(it: Change | Znode): number {
  return nodeBytes + it.path.length + dataLengthOf(it) + heapBytesOf(it.acl);
}

function isSameData(one: Uint8Array, other: Uint8Array): boolean {
  const { length } = one;
  if (length !== other.length || (one === nullData) !== (other === nullData)) return false;
  for (let place = 0; place < length; place += 1) if (one[place] !== other[place]) return false;
  return true;
}
