import { nullData } from "@meridian/merge";
import { type AccessList, heapBytesOf, permission, permits, restricts } from "./access-list.ts";
import type { Jumps } from "../authority/jumps.ts";
import type { Change } from "../change.ts";
import { DataSlabs } from "./data-slabs.ts";
import { FreshData } from "./fresh-data.ts";
import type { Hash } from "./hash.ts";
import { invariant } from "../invariant.ts";
import { KeyOrder } from "../keys/key-order.ts";
import { LockQueues } from "../recipes/lock-queues.ts";
import { type FrozenSum, NodeDigest } from "./node-digest.ts";
import { NodeMap } from "./node-map.ts";
import type { NodeTally } from "./node-tally.ts";
import { ZnodeView } from "./node-view.ts";
import type { PlainNode } from "./plain-node.ts";
import { QuotaMeter } from "../quotas/quota-meter.ts";
import { Renumberings } from "./renumberings.ts";
import { SortedNodes } from "./siblings.ts";
import { SlabFiller } from "./slab-filler.ts";
import {
  readStored,
  storeData,
  storedBytesDefault,
  type StoredValue,
  type ValueStore,
} from "./stored-value.ts";
import { StoreSizes } from "../stores/store-sizes.ts";
import { nearestTo, visitAfter, visitBelow } from "./subtree-walk.ts";
import { switchMark, VersionedRoots } from "../values/versioned-roots.ts";
import { LeafIndex } from "../recipes/leaf-index.ts";
import { ViewTable } from "./view-table.ts";
import { heapOfRegister, lightBytesMax, weightOf } from "./weight.ts";
import { nothing, type Znode } from "./znode.ts";

/**
 * Maximum number of old node copies that open views may hold, in excess of the node count. This is
 * about 200 MB.
 */
const viewKeptMax = 500_000;

/** Nodes that `renumber` visits itself, so that a small store leaves no work. */
const renumberedAtOnce = 1_000;

const slashCode = 0x2f;

const noNodes: SortedNodes<Znode> = new SortedNodes<Znode>();

/** Stores the nodes by path, along with all derived state: order, digest, owners and views. */
export class NodeStore {
  /** See `Decided.versions`. Set only while such a command is applied. */
  givenVersions: ReadonlyMap<string, number> | undefined;
  /** Tracks quota usage. */
  readonly quotas: QuotaMeter = new QuotaMeter();
  readonly sizes: StoreSizes = new StoreSizes();
  /** Orders children by their etcd keys. */
  readonly keyOrder: KeyOrder = new KeyOrder();
  readonly queues: LockQueues = new LockQueues(this);
  readonly leaves: LeafIndex = new LeafIndex();
  /** The store for replaced values. */
  readonly versioned: VersionedRoots = new VersionedRoots();
  /** The roots that have a `switchMark`. It is blank by birth, as no caller's node is. */
  readonly switching: Set<string> = new Set();
  /** Whether any node has had a restrictive access control list since this store was built. */
  isGuarded = false;
  /** Whether any node has been heavy since then; see `weightOf`. */
  hasHeavy = false;
  /** The sum of `heapOfRegister` over all nodes. */
  registerBytes = 0;
  readonly #registers = new Map<Znode, number>();
  /** Whether a mirror takes the owner's sequence numbers as they are. See `Znode.take`. */
  isExact = false;
  /** Whether `goOnRenumbering` has work. */
  isRenumbering = false;
  /** Takes the large values. Without it, they stay in memory. */
  valueStore: ValueStore | undefined;
  storedBytesMin: number = storedBytesDefault;
  /** Number of nodes that a session owns. */
  ownedCount = 0;
  /** The number of nodes whose data is outside of memory, and its size. */
  readonly stored: { count: number; bytes: number } = { count: 0, bytes: 0 };
  readonly #nodes = new NodeMap();
  readonly #digest = new NodeDigest();
  readonly digest: Pick<NodeDigest, "isIntact"> = this.#digest;
  readonly #slabs = new DataSlabs();
  readonly #fresh = new FreshData(this);
  /** Allocates slab space for the data of a snapshot's nodes while a tree is being restored. */
  #filler: SlabFiller | undefined;
  /**
   * Ephemeral nodes by session ID. Includes those of all clusters, since a path's owner may change.
   */
  readonly #owned = new Map<number, SortedNodes<Znode>>();
  /** The nodes whose access control list restricts some caller. */
  readonly #guarded = new SortedNodes<Znode>();
  /** Those of them that not every caller may read. */
  readonly #hidden = new SortedNodes<Znode>();
  readonly #views: ViewTable;
  readonly #renumberings: Renumberings;
  /**
   * Number of views and renumberings so far. A view reads a node directly if it was last modified
   * before the view was opened.
   */
  #moment = 0;
  #dataBytes = 0;
  /** Total length of all paths. */
  pathLength = 0;
  /** Estimated heap usage of all access control lists. */
  accessBytes = 0;
  /** Parent of the last path that was looked up. */
  #lastParent: Znode | undefined;
  /** The most recently added node, unless it has been removed. */
  #latest: Znode | undefined;
  /** The last path whose hash `freezeHash` has renewed in the current pass. */
  #renewedTo: string | undefined;

  constructor(keptMax: number = viewKeptMax) {
    this.#views = new ViewTable(keptMax);
    this.#renumberings = new Renumberings(this.#views);
  }

  get size(): number {
    return this.#nodes.size;
  }

  /** Total size of the data in all nodes, in bytes. */
  get dataBytes(): number {
    return this.#dataBytes;
  }

  get(path: string): Znode | undefined {
    const node = this.#nodes.get(path);
    return node === undefined && this.#nodes.isBehind ? this.#find(path) : node;
  }

  /** Whether `catchUp` still has snapshot nodes to process. */
  get isBehind(): boolean {
    return this.#nodes.isBehind;
  }

  /** Continues indexing and hashing a snapshot's nodes. Returns true if more remain. */
  catchUp(nodesMax: number): boolean {
    return this.#nodes.catchUp(nodesMax, (node) => this.#digest.catchUp(node));
  }

  /** All nodes, in no particular order. */
  values(): Generator<Znode, undefined> {
    this.catchUp(Infinity);
    return this.#nodes.values();
  }

  /** The parent of a path other than "/", or undefined if it does not exist. */
  parentOf(path: string): Znode | undefined {
    const last = this.#lastParent;
    // Siblings usually arrive consecutively, both in snapshots and when a client fills a directory.
    if (last !== undefined && isDirectlyBelow(path, last.path)) return last;
    const length = path.lastIndexOf("/");
    const near = this.#nodes.isBehind ? this.#parentNear(path) : undefined;
    const parent = near ?? this.get(length <= 0 ? "/" : path.slice(0, length));
    this.#lastParent = parent;
    return parent;
  }

  /**
   * Returns the node at a path, or its nearest existing ancestor. Returns undefined if the store is
   * empty.
   */
  nearest(path: string): Znode | undefined {
    const root = this.#nodes.get("/");
    return root && nearestTo(root, path);
  }

  /** Returns the paths of a path's missing ancestors, from the top down. */
  missingAbove(path: string): readonly string[] {
    if (this.parentOf(path) !== undefined) return [];
    const missing: string[] = [];
    let end = path.indexOf("/", (this.nearest(path)?.path.length ?? 0) + 1);
    for (; end !== -1; end = path.indexOf("/", end + 1)) missing.push(path.slice(0, end));
    return missing;
  }

  /** Adds a node below its parent, which must already exist, except for "/". */
  insert(node: Znode): void {
    this.#join(node);
    if (node.dataLength === 0) node.data = sharedEmpty(node.data);
    else if (node.stored === undefined) this.#fresh.add(node, node.data);
    this.#nodes.add(node);
    this.#digest.add(node);
    if (node.owner !== undefined) this.#own(node, node.owner);
    const { acl, stamp } = node;
    if ((acl ?? stamp) !== undefined) this.weigh(node);
    if (acl === undefined) return;
    this.#countAccess(node, heapBytesOf(acl));
    this.#setGuarded(node, acl);
  }

  /**
   * Adds a snapshot node below its parent, and copies its data from the snapshot's buffer. Until
   * `catchUp` reaches the node, a lookup finds it through its parent.
   */
  insertPlain(node: Znode, plain: PlainNode, stored: StoredValue | undefined): void {
    const { bytes, dataAt, dataLength } = plain;
    const isLarge = dataLength >= Math.min(this.storedBytesMin, storedBytesDefault);
    if (stored !== undefined) node.store(stored);
    // `slice` copies a Uint8Array, but returns only a view of a Buffer.
    else if (isLarge) node.data = new Uint8Array(bytes.subarray(dataAt, dataAt + dataLength));
    else (this.#filler ??= new SlabFiller()).put(node, plain);
    this.#join(node);
    if (isLarge) this.settleData(node);
    if (node.parent === undefined) {
      this.#nodes.add(node);
      this.#digest.add(node);
      return;
    }
    this.#nodes.defer(node);
    this.#digest.defer(node);
  }

  /** Removes a node without children. */
  remove(node: Znode): void {
    const { parent, owner } = node;
    invariant(node.numChildren === 0, "a node that is removed has no children");
    this.touch(node);
    if (!this.quotas.isEmpty) this.quotas.note(node, -1);
    if (!this.sizes.isEmpty) this.sizes.note(node.path, -1, -node.path.length - node.dataLength);
    this.#digest.remove(node);
    this.#nodes.delete(node);
    if (node === this.#lastParent) this.#lastParent = undefined;
    if (node === this.#latest) this.#latest = undefined;
    this.#dataBytes -= node.dataLength;
    this.pathLength -= node.path.length;
    if (node.acl !== undefined) {
      this.#countAccess(node, -heapBytesOf(node.acl));
      this.#setGuarded(node, undefined);
    }
    if (this.stored.count > 0) this.#countStored(node, -1);
    if (this.#registers.size > 0) this.#countRegister(node, 0);
    this.#slabs.leave(node);
    if (owner !== undefined) this.#disown(node, owner);
    if (parent === undefined) return;
    if (isSwitchMark(node)) this.switching.delete(parent.path);
    node.parent = undefined;
    parent.children?.remove(node);
    if (this.leaves.isUsed) this.leaves.removed(node, parent);
    if (parent.children !== undefined) this.keyOrder.remove(parent.children, node);
    if (parent.numChildren === 0) parent.children = undefined;
  }

  /** Preserves a node's state for open views. Must be called before any field of a node changes. */
  touch(node: Znode): void {
    if (this.isRenumbering) this.#renumberings.reach(node);
    if (node.touched < this.#moment) this.#views.keep(node, this.#nodes.size);
    node.touched = this.#moment;
    this.#digest.change(node);
    if (this.queues.bytes) this.queues.note(node);
  }

  /** Makes the nodes at and below a root keep the revisions that `jumps` give them now. */
  renumber(root: string, jumps: Jumps): void {
    const top = this.get(root);
    if (top === undefined) return;
    this.#moment += 1;
    this.#renumberings.add(top, jumps, this.#moment);
    this.goOnRenumbering(renumberedAtOnce);
  }

  /** Continues the work that `renumber` has deferred. Must not be called during a walk. */
  goOnRenumbering(nodesMax: number): void {
    const renumberings = this.#renumberings;
    renumberings.step(this, nodesMax);
    this.isRenumbering = !renumberings.isEmpty;
    const root = this.#nodes.get("/");
    if (root !== undefined) root.onRead = this.isRenumbering ? renumberings.reach : undefined;
  }

  /** Replaces the data of a node. The caller must call `touch` first. */
  setData(node: Znode, data: Uint8Array | StoredValue): void {
    const growth = data.byteLength - node.dataLength;
    this.#dataBytes += growth;
    if (!this.quotas.isEmpty) this.quotas.noteGrowth(node, growth);
    if (!this.sizes.isEmpty) this.sizes.note(node.path, 0, growth);
    if (this.stored.count > 0) this.#countStored(node, -1);
    this.#slabs.leave(node);
    if (!(data instanceof Uint8Array)) return this.#store(node, data);
    node.data = data.byteLength === 0 ? sharedEmpty(data) : data;
    this.#fresh.add(node, node.data);
  }

  /** Moves long-lived data out of memory, or to a buffer where it does not pin other memory. */
  settleData(node: Znode): void {
    if (node.dataLength < this.storedBytesMin || !this.#putAway(node)) this.#slabs.settle(node);
  }

  /** Stores the large data of final changes, if their nodes still have it. Returns where. */
  store(changes: readonly Change[]): readonly (StoredValue | undefined)[] {
    return changes.map((change) => {
      const node = change.data.byteLength < this.storedBytesMin ? undefined : this.get(change.path);
      if (node?.holds(change.data) === true) this.#putAway(node);
      return this.storedOf(change);
    });
  }

  /** Where `store` has just stored the data of a change, if it has. */
  storedOf({ path, data }: Change): StoredValue | undefined {
    const stored = data.byteLength < this.storedBytesMin ? undefined : this.get(path)?.stored;
    return stored !== undefined && readStored(stored) === data ? stored : undefined;
  }

  /** Replaces the owner of a node. The caller must call `touch` first. */
  setOwner(node: Znode, owner: number | undefined): void {
    if (node.owner === owner) return;
    if (node.owner !== undefined) this.#disown(node, node.owner);
    node.owner = owner;
    if (owner !== undefined) this.#own(node, owner);
  }

  /** Sets a node to the state that a change carries. The caller must call `touch` first. */
  take(node: Znode, change: Change): void {
    const { ephemeralOwner } = change.stat;
    this.setData(node, change.data);
    this.setOwner(node, ephemeralOwner === 0 ? undefined : ephemeralOwner);
    if (change.acl !== node.acl) this.setAccess(node, change.acl);
    node.take(change, this.isExact);
    if (change.stamp !== undefined || this.#registers.size > 0) this.weigh(node);
  }

  /** Call this after a node that is in the tree has got another stamp or merged value. */
  weigh(node: Znode): void {
    this.hasHeavy ||= weightOf(node) > lightBytesMax;
    this.#countRegister(node, heapOfRegister(node));
  }

  #countRegister(node: Znode, bytes: number): void {
    this.registerBytes += bytes - (this.#registers.get(node) ?? 0);
    if (bytes === 0) this.#registers.delete(node);
    else this.#registers.set(node, bytes);
  }

  /** Replaces the access control list of a node. The caller must call `touch` first. */
  setAccess(node: Znode, acl: AccessList | undefined): void {
    this.#countAccess(node, heapBytesOf(acl) - heapBytesOf(node.acl));
    node.acl = acl;
    this.weigh(node);
    this.#setGuarded(node, acl);
  }

  /** Whether a node at or below a path has a restrictive access control list now. */
  isGuardedAt(path: string): boolean {
    if (path === "/" || this.#guarded.size === 0) return this.#guarded.size > 0;
    // "0" is the character after the slash.
    const isBelow = this.#guarded.before(`${path}0`)?.path.startsWith(`${path}/`) === true;
    return isBelow || this.#guarded.get(path) !== undefined;
  }

  /**
   * Visits the nodes at or below a path that not every caller may read. If `visit` returns false,
   * the walk stops and returns false.
   */
  visitHidden(path: string, visit: (node: Znode) => boolean): boolean {
    const own = path === "/" ? undefined : this.#hidden.get(path);
    const below = path === "/" ? path : `${path}/`;
    let isWhole = own === undefined || visit(own);
    this.#hidden.visit(
      below,
      (it) => isWhole && it.path.startsWith(below) && (isWhole = visit(it)),
    );
    return isWhole;
  }

  #setGuarded(node: Znode, acl: AccessList | undefined): void {
    const known = this.#guarded.get(node.path);
    if (known !== undefined) this.#guarded.remove(known);
    if (known !== undefined && this.#hidden.get(node.path)) this.#hidden.remove(known);
    if (!restricts(acl)) return;
    this.#guarded.add(node);
    if (!permits(acl, permission.read, [])) this.#hidden.add(node);
    this.isGuarded = true;
  }

  /**
   * Returns a session's ephemeral nodes in path order, which is the same on every replica. The
   * result includes nodes mirrored from other clusters, where the same ID refers to a different
   * session.
   */
  ownedBy(owner: number): Pick<SortedNodes<Znode>, "size" | "visit"> {
    return this.#owned.get(owner) ?? noNodes;
  }

  /** All ephemeral nodes, in no particular order. */
  ephemerals(): Znode[] {
    const found: Znode[] = [];
    for (const nodes of this.#owned.values())
      nodes.visit(undefined, (node) => found.push(node) > 0);
    return found;
  }

  /**
   * Visits the nodes after a path, or all nodes if it is undefined, in tree order (parents first).
   * If `visit` returns false, the walk stops and returns false. The tree must not change during the
   * walk.
   */
  walk(after: string | undefined, visit: (node: Znode) => boolean): boolean {
    const root = this.#nodes.get("/");
    if (root === undefined) return true;
    if (after === undefined) return visit(root) && visitBelow(root, visit);
    return visitAfter(root, after, visit);
  }

  /**
   * Returns a point-in-time view of all nodes. It can be read in slices while the tree continues to
   * change.
   */
  view(): ZnodeView {
    this.#moment += 1;
    const view = new ZnodeView(this, this.#moment, (read) => this.#views.noteRead(read));
    this.#views.noteRead(view);
    return view;
  }

  /** Continues deferred work. Must be called between commands only. */
  settle(): void {
    this.#digest.settle();
  }

  /** Prepares `hash` in steps; see `NodeDigest.refresh`. */
  refreshHashes(nodesMax: number): boolean {
    return this.#digest.refresh(nodesMax);
  }

  /**
   * Sum of the hashes of all nodes, after all deferred work is done. Must be called between
   * commands only.
   */
  hash(): Hash {
    this.catchUp(Infinity);
    return this.#digest.sum();
  }

  /** Like `hash`, in steps. It checks the next `renewed` nodes; see `NodeDigest.freeze`. */
  freezeHash(renewed: number): () => FrozenSum | undefined {
    this.catchUp(Infinity);
    const nodes: Znode[] = [];
    const isPassOver = this.walk(this.#renewedTo, (node) => nodes.push(node) < renewed);
    this.#renewedTo = isPassOver ? undefined : nodes.at(-1)?.path;
    return this.#digest.freeze(nodes);
  }

  /** See `NodeDigest.tally`. */
  tally(name: string, make: () => NodeTally): NodeTally {
    return this.#digest.tally(name, make);
  }

  #join(node: Znode): void {
    const { path } = node;
    if (path !== "/") {
      const parent = this.parentOf(path);
      invariant(parent !== undefined, "a node that is inserted has a parent");
      node.parent = parent;
      if (isSwitchMark(node)) this.switching.add(parent.path);
      parent.children ??= new SortedNodes<Znode>();
      parent.children.add(node);
      if (this.leaves.isUsed) this.leaves.added(node, parent);
      this.keyOrder.add(parent.children, node);
      if (this.queues.bytes) this.queues.note(node);
    }
    this.#latest = node;
    this.versioned.notice(path);
    this.#dataBytes += node.dataLength;
    this.#countStored(node, 1);
    this.pathLength += path.length;
    node.touched = this.#moment;
    if (!this.quotas.isEmpty) this.quotas.note(node, 1);
    if (!this.sizes.isEmpty) this.sizes.note(path, 1, path.length + node.dataLength);
  }

  /** Returns whether the data is stored now. That of eventual zones is read by every merge. */
  #putAway(node: Znode): boolean {
    if (node.stored !== undefined) return true;
    const stored = node.stamp ? undefined : storeData(this, node.path, node.data);
    if (stored === undefined) return false;
    this.#slabs.leave(node);
    this.#store(node, stored);
    return true;
  }

  #store(node: Znode, stored: StoredValue): void {
    node.store(stored);
    this.#countStored(node, 1);
  }

  #countStored({ path, stored }: Znode, sign: 1 | -1): void {
    if (stored === undefined) return;
    this.stored.count += sign;
    this.stored.bytes += sign * stored.byteLength;
    if (!this.sizes.isEmpty) this.sizes.noteStored(path, sign, sign * stored.byteLength);
  }

  #countAccess({ path }: Znode, bytes: number): void {
    this.accessBytes += bytes;
    if (!this.sizes.isEmpty) this.sizes.note(path, 0, 0, bytes);
  }

  /** Looks up a path by descending from the root. */
  #find(path: string): Znode | undefined {
    const node = this.nearest(path);
    return node?.path === path ? node : undefined;
  }

  /**
   * Searches upwards from the most recently added node. In a snapshot, a node follows either its
   * parent or another descendant of that parent.
   */
  #parentNear(path: string): Znode | undefined {
    for (let at = this.#latest; at !== undefined; at = at.parent) {
      if (isDirectlyBelow(path, at.path)) return at;
    }
    return undefined;
  }

  #own(node: Znode, owner: number): void {
    const nodes = this.#owned.get(owner) ?? new SortedNodes<Znode>();
    nodes.add(node);
    this.ownedCount += 1;
    this.#owned.set(owner, nodes);
  }

  #disown(node: Znode, owner: number): void {
    const nodes = this.#owned.get(owner);
    nodes?.remove(node);
    this.ownedCount -= 1;
    if (nodes?.size === 0) this.#owned.delete(owner);
  }
}

/**
 * Replaces empty data with a shared array. Even an empty slice of a buffer takes a hundred bytes
 * and keeps the buffer alive.
 */
function sharedEmpty(data: Uint8Array): Uint8Array {
  return data === nullData ? nullData : nothing;
}

function isSwitchMark({ czxid, path }: Znode): boolean {
  return czxid === 0 && path.endsWith(`/${switchMark}`);
}

/** Whether `path` is a child of `parent`. */
function isDirectlyBelow(path: string, parent: string): boolean {
  const slash = parent === "/" ? 0 : parent.length;
  if (path.charCodeAt(slash) !== slashCode || path.length === slash + 1) return false;
  return path.startsWith(parent) && !path.includes("/", slash + 1);
}
