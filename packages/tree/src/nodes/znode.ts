import { nullData, type ReplicatedValue } from "@meridian/merge";
import type { Change, Stamp } from "../change.ts";
import type { AccessList } from "./access-list.ts";
import type { Slab } from "./data-slabs.ts";
import { impliedSequence, sequenceIn, withSequence } from "./sequence-numbers.ts";
import type { SortedNodes } from "./siblings.ts";
import type { CreateMode, FormerZxids, Revisions, Stat } from "./stat.ts";
import { readStored, type StoredValue, withStored } from "./stored-value.ts";

/** Empty data, shared by all nodes without data. */
export const nothing: Uint8Array = new Uint8Array(0);

const noVector: ReadonlyMap<string, number> = new Map();

/** The maximum version. Clients send versions as signed 32-bit integers. */
const versionMax = 2 ** 31 - 1;

/** Rarely used node fields. Nodes that need none of them share one immutable object. */
export interface Traits {
  readonly mode: CreateMode;
  readonly ttlMs: number;
  readonly aversion: number;
  /** The access control list. If undefined, access is unrestricted. */
  readonly acl: AccessList | undefined;
  readonly owner: number | undefined;
  /** See `Stat`. */
  readonly fencingToken: number | undefined;
  /** See `Stat`. */
  readonly revisions: Revisions | undefined;
  readonly former: FormerZxids | undefined;
  readonly stamp: Stamp | undefined;
  readonly vector: ReadonlyMap<string, number> | undefined;
  readonly merged: ReplicatedValue | undefined;
}

const plain: Traits = {
  mode: "persistent",
  ttlMs: 0,
  aversion: 0,
  acl: undefined,
  owner: undefined,
  fencingToken: undefined,
  revisions: undefined,
  former: undefined,
  stamp: undefined,
  vector: undefined,
  merged: undefined,
};

/** Fields of nodes that have children, or once had them. */
interface Offspring {
  children: SortedNodes<Znode> | undefined;
  cversion: number;
  nextSequence: number;
  /** See `Znode.onRead`. */
  onRead: ((node: Znode) => void) | undefined;
}

/** The trees of this process that have an `onRead`. Without one, no read looks for its root. */
let lazyTrees = 0;

/** Bits of `#place` that hold the length of data in a slab. */
const lengthBits = 13;
const lengthMask = 2 ** lengthBits - 1;
/** Value of `#place` for data that has an array of its own. */
const nowhere = -1;
/** Value of `#place` for a `StoredValue`. */
const away = -2;
const dayMs = 86_400_000;

/**
 * A node in the tree. It is mutable and private to this package; external callers get a Stat built
 * on demand. There are millions of nodes, so every field matters: a small integer takes eight
 * bytes, and any other value needs its own heap object. Fields that most nodes do not need live in
 * separate objects.
 */
export class Znode {
  readonly path: string;
  czxid: number;
  mzxid: number;
  pzxid: number;
  version = 0;
  /** Parent of the node. Undefined for "/" and for a node that is not in a tree. */
  parent: Znode | undefined = undefined;
  /** The store's logical time when the node last changed; see `NodeStore`. */
  touched = 0;
  /** The node's contribution to the digest. Valid unless `checksum` is undefined. */
  hashLow = 0;
  hashHigh = 0;
  /** See `checksumOf`. Undefined while the node's hash is outdated. */
  checksum: number | undefined = 0;
  /**
   * The data, or the slab that holds it. For a slab, `#place` combines the offset and the length.
   */
  #held: Uint8Array | Slab | StoredValue = nothing;
  #place: number = nowhere;
  // A timestamp does not fit in a small integer, so it is split into days and milliseconds.
  #createdDay: number;
  #createdMs: number;
  #changedDay: number;
  #changedMs: number;
  #traits: Traits = plain;
  #offspring: Offspring | undefined = undefined;

  /**
   * Creates a node without data. Index and time 0 mark a node that no client wrote; see `blank`.
   */
  constructor(path: string, zxid: number, timeMs: number) {
    const day = Math.floor(timeMs / dayMs);
    this.path = path;
    this.czxid = zxid;
    this.mzxid = zxid;
    this.pzxid = zxid;
    this.#createdDay = day;
    this.#createdMs = timeMs - day * dayMs;
    this.#changedDay = day;
    this.#changedMs = this.#createdMs;
  }

  /**
   * Creates an implicit node, which no client wrote but which the zone table or its descendants
   * require. It is identical in every cluster, regardless of when it was created there, and its
   * parent does not count its creation.
   */
  static blank(path: string): Znode {
    return new Znode(path, 0, 0);
  }

  /**
   * The node's data, which the caller must not modify. For data in a slab, each call returns a new
   * view.
   * @throws {UnreadableValueError}
   */
  get data(): Uint8Array {
    const held = this.#held;
    if (held instanceof Uint8Array) return held;
    if (this.#place === away) return readStored(held as StoredValue);
    const at = this.#place >>> lengthBits;
    return (held as Slab).bytes.subarray(at, at + (this.#place & lengthMask));
  }

  /** Sets data that has its own buffer. */
  set data(data: Uint8Array) {
    this.#held = data;
    this.#place = nowhere;
  }

  /** The buffer that contains the data, which is the `dataLength` bytes starting at `dataAt`. */
  get bytes(): Uint8Array {
    return this.#place < 0 ? this.data : (this.#held as Slab).bytes;
  }

  get dataAt(): number {
    return this.#place < 0 ? 0 : this.#place >>> lengthBits;
  }

  get dataLength(): number {
    return this.#place < 0 ? (this.#held as Uint8Array).byteLength : this.#place & lengthMask;
  }

  /** The data, if it is outside of memory. */
  get stored(): StoredValue | undefined {
    return this.#place === away ? (this.#held as StoredValue) : undefined;
  }

  /** Sets data that was stored for this path; see `storeData`. */
  store(stored: StoredValue): void {
    this.#held = stored;
    this.#place = away;
  }

  /** Whether the node holds exactly this array, outside of any slab. */
  holds(data: Uint8Array): boolean {
    return this.#held === data;
  }

  /** The slab that contains the data, or undefined if the data is not in a slab. */
  get slab(): Slab | undefined {
    return this.#place < 0 ? undefined : (this.#held as Slab);
  }

  /** Points the data at a slab that already contains the same bytes. `at` is below 64 KiB. */
  lie(slab: Slab, at: number, length: number): void {
    this.#held = slab;
    this.#place = (at << lengthBits) | length;
  }

  /** Detaches the data from its slab. The bytes themselves are not moved. */
  stand(): void {
    const { data } = this;
    this.data = data;
  }

  get ctimeMs(): number {
    return this.#createdDay * dayMs + this.#createdMs;
  }

  set ctimeMs(timeMs: number) {
    this.#createdDay = Math.floor(timeMs / dayMs);
    this.#createdMs = timeMs - this.#createdDay * dayMs;
  }

  get mtimeMs(): number {
    return this.#changedDay * dayMs + this.#changedMs;
  }

  set mtimeMs(timeMs: number) {
    this.#changedDay = Math.floor(timeMs / dayMs);
    this.#changedMs = timeMs - this.#changedDay * dayMs;
  }

  /** Set on "/" while a renumbering is open; see `Renumberings`. `update` calls it. */
  set onRead(onRead: Offspring["onRead"]) {
    const offspring = Znode.#offspringOf(this);
    lazyTrees += Number(onRead !== undefined) - Number(offspring.onRead !== undefined);
    offspring.onRead = onRead;
  }

  /** Brings `former` and `revisions` up to date. Their getters and `stat` do so themselves. */
  update(): void {
    let top = this.parent;
    if (top === undefined) return;
    while (top.parent !== undefined) top = top.parent;
    top.#offspring?.onRead?.(this);
  }

  /** Whether the node meets the conditions of `PlainNode`, but for its path. It needs `update`. */
  get isPlain(): boolean {
    const { mode, ttlMs, owner, stamp, vector, acl, revisions, former } = this.#traits;
    const isOwned = owner !== undefined || stamp !== undefined || vector !== undefined;
    const isUsual = (acl ?? revisions ?? former) === undefined && this.#held !== nullData;
    return !isOwned && isUsual && mode === "persistent" && ttlMs === 0;
  }

  /** The node's rarely used fields, without those that need `update`. */
  get traits(): Omit<Traits, "former" | "revisions"> {
    return this.#traits;
  }

  get mode(): CreateMode {
    return this.#traits.mode;
  }

  set mode(mode: CreateMode) {
    if (mode !== this.#traits.mode) this.#traits = { ...this.#traits, mode };
  }

  get ttlMs(): number {
    return this.#traits.ttlMs;
  }

  set ttlMs(ttlMs: number) {
    if (ttlMs !== this.#traits.ttlMs) this.#traits = { ...this.#traits, ttlMs };
  }

  /** Number of changes to the access control list. */
  get aversion(): number {
    return this.#traits.aversion;
  }

  set aversion(aversion: number) {
    if (aversion !== this.#traits.aversion) this.#traits = { ...this.#traits, aversion };
  }

  get acl(): AccessList | undefined {
    return this.#traits.acl;
  }

  set acl(acl: AccessList | undefined) {
    if (acl !== this.#traits.acl) this.#traits = { ...this.#traits, acl };
  }

  /** Session that owns the node, if it is ephemeral. */
  get owner(): number | undefined {
    return this.#traits.owner;
  }

  set owner(owner: number | undefined) {
    if (owner === this.#traits.owner) return;
    const { fencingToken } = this.#traits;
    const kept = owner === undefined ? undefined : fencingToken;
    this.#traits = { ...this.#traits, owner, fencingToken: kept };
  }

  /** See `Stat`. */
  get fencingToken(): number | undefined {
    return this.#traits.fencingToken;
  }

  set fencingToken(fencingToken: number | undefined) {
    if (fencingToken !== this.#traits.fencingToken) {
      this.#traits = { ...this.#traits, fencingToken };
    }
  }

  /** See `Stat`. */
  get revisions(): Revisions | undefined {
    if (lazyTrees > 0) this.update();
    return this.#traits.revisions;
  }

  set revisions(revisions: Revisions | undefined) {
    if (revisions !== this.#traits.revisions) this.#traits = { ...this.#traits, revisions };
  }

  /** See `Stat`. */
  get former(): FormerZxids | undefined {
    if (lazyTrees > 0) this.update();
    return this.#traits.former;
  }

  set former(former: FormerZxids | undefined) {
    if (former !== this.#traits.former) this.#traits = { ...this.#traits, former };
  }

  /** Stamp of the value in an eventual zone. Undefined if the node exists only for its children. */
  get stamp(): Stamp | undefined {
    return this.#traits.stamp;
  }

  set stamp(stamp: Stamp | undefined) {
    if (stamp !== this.#traits.stamp) this.#traits = { ...this.#traits, stamp };
  }

  get vector(): ReadonlyMap<string, number> | undefined {
    return this.#traits.vector;
  }

  set vector(vector: ReadonlyMap<string, number> | undefined) {
    if (vector !== this.#traits.vector) this.#traits = { ...this.#traits, vector };
  }

  /**
   * The replicated state from which the data is derived, in eventual zones whose policy needs more
   * than the latest write.
   */
  get merged(): ReplicatedValue | undefined {
    return this.#traits.merged;
  }

  set merged(merged: ReplicatedValue | undefined) {
    if (merged !== this.#traits.merged) this.#traits = { ...this.#traits, merged };
  }

  /** Records the latest write's stamp and version vector, in last-writer-wins zones. */
  mark(stamp: Stamp, vector: ReadonlyMap<string, number>): void {
    // Update both fields in one step, because every write in such a zone calls this.
    const { mode, ttlMs, aversion, acl, owner, fencingToken } = this.#traits;
    const kept = { mode, ttlMs, aversion, acl, owner, fencingToken, revisions: undefined };
    this.#traits = { ...kept, former: undefined, stamp, vector, merged: undefined };
  }

  get children(): SortedNodes<Znode> | undefined {
    return this.#offspring?.children;
  }

  set children(children: SortedNodes<Znode> | undefined) {
    if (children !== this.children) Znode.#offspringOf(this).children = children;
  }

  get cversion(): number {
    return this.#offspring?.cversion ?? 0;
  }

  set cversion(cversion: number) {
    if (cversion !== this.cversion) Znode.#offspringOf(this).cversion = cversion;
  }

  /**
   * The sequence number for the next sequential child. It counts every child ever created, as in
   * ZooKeeper.
   */
  get nextSequence(): number {
    return this.#offspring?.nextSequence ?? 0;
  }

  set nextSequence(nextSequence: number) {
    if (nextSequence !== this.nextSequence) Znode.#offspringOf(this).nextSequence = nextSequence;
  }

  get numChildren(): number {
    return this.children?.size ?? 0;
  }

  /**
   * Whether the node is deleted automatically, when its session ends, its TTL expires or its last
   * child is deleted.
   */
  get isTransient(): boolean {
    return this.mode !== "persistent" && this.mode !== "persistent-sequential";
  }

  /** Updates the Stat for a data change at `zxid`. */
  count(zxid: number, timeMs: number): void {
    this.version = this.version === versionMax ? 0 : this.version + 1;
    this.mzxid = zxid;
    this.mtimeMs = timeMs;
    const { revisions, former } = this.#traits;
    if (former?.mzxid) this.former = { ...former, mzxid: 0 };
    if (revisions !== undefined) this.revisions = { created: revisions.created, modified: zxid };
  }

  /** Marks the node as created at `zxid`, even if it already has descendants. */
  begin(zxid: number, timeMs: number): void {
    this.fencingToken = undefined;
    this.revisions = undefined;
    this.former &&= { ...this.former, czxid: 0, mzxid: 0 };
    this.czxid = zxid;
    this.mzxid = zxid;
    this.ctimeMs = timeMs;
    this.mtimeMs = timeMs;
    this.version = 0;
  }

  /** Updates the Stat for a child that was added or removed at `zxid`. */
  countChild(zxid: number): void {
    this.cversion = (this.cversion + 1) >>> 0;
    this.pzxid = zxid;
    const { former } = this.#traits;
    if (former?.pzxid) this.former = { ...former, pzxid: 0 };
  }

  // Reads the fields directly, because this runs on every read and write.
  stat(mzxid: number = this.mzxid): Stat {
    if (lazyTrees > 0) this.update();
    const { stamp, aversion, owner, fencingToken, revisions, former } = this.#traits;
    if (stamp !== undefined) return eventualStatOf(this, mzxid, stamp);
    const place = this.#place;
    const stat = {
      czxid: this.czxid,
      mzxid,
      pzxid: this.pzxid,
      ctimeMs: this.#createdDay * dayMs + this.#createdMs,
      mtimeMs: this.#changedDay * dayMs + this.#changedMs,
      version: this.version,
      cversion: this.#offspring?.cversion ?? 0,
      aversion,
      ephemeralOwner: owner ?? 0,
      dataLength: place < 0 ? (this.#held as Uint8Array).byteLength : place & lengthMask,
      numChildren: this.#offspring?.children?.size ?? 0,
    };
    const fenced = fencingToken === undefined ? stat : { ...stat, fencingToken };
    if (former !== undefined) return { ...fenced, former, ...(revisions && { revisions }) };
    return revisions === undefined ? fenced : { ...fenced, revisions };
  }

  /**
   * Copies the counters from a change. The store sets the data and owner, and children are separate
   * nodes. Without `isExact` the sequence counter only grows, as in earlier releases.
   */
  take(change: Change, isExact: boolean): void {
    const { stat, mode, ttlMs, stamp, merged, acl } = change;
    const { aversion, vector, fencingToken, revisions, former } = stat;
    const { owner } = this.#traits;
    const isPlain = mode === "persistent" && ttlMs === 0 && aversion === 0 && owner === undefined;
    this.#traits =
      isPlain && (stamp ?? vector ?? acl ?? revisions ?? former) === undefined
        ? plain
        : {
            mode,
            ttlMs,
            aversion,
            acl,
            owner,
            fencingToken,
            revisions,
            former,
            stamp,
            vector,
            merged,
          };
    this.czxid = stat.czxid;
    this.mzxid = stat.mzxid;
    this.pzxid = stat.pzxid;
    this.ctimeMs = stat.ctimeMs;
    this.mtimeMs = stat.mtimeMs;
    this.version = stat.version;
    this.cversion = stat.cversion;
    this.nextSequence = isExact
      ? sequenceIn(change)
      : Math.max(this.nextSequence, impliedSequence(stat));
  }

  /** A change that carries the node's current state. */
  change(kind: "created" | "changed", data: Uint8Array = this.data): Change {
    const change = changeOf(this, kind, data, this.stat());
    return this.#offspring === undefined || change.stamp !== undefined
      ? change
      : withSequence(change, this.nextSequence);
  }

  /** Like `change`, but stored data is read only when it is used. */
  unread(kind: "created" | "changed"): Change {
    const { stored } = this;
    return stored ? withStored(this.change(kind, nothing), stored) : this.change(kind);
  }

  /**
   * Returns a change that deletes this node. It has no data, and carries the last Stat with `mzxid`
   * set to the deletion's index.
   */
  deletion(zxid: number): Change {
    return changeOf(this, "deleted", nothing, this.stat(zxid));
  }

  // A private instance method would cost eight bytes per node, so this one is static and the others
  // are functions below.
  static #offspringOf(node: Znode): Offspring {
    node.#offspring ??= { children: undefined, cversion: 0, nextSequence: 0, onRead: undefined };
    return node.#offspring;
  }
}

// List the fields explicitly, here and above, because an object spread would be several times
// slower.
function changeOf(node: Znode, kind: Change["kind"], data: Uint8Array, stat: Stat): Change {
  const { path } = node;
  const { mode, ttlMs, stamp, merged, acl } = node.traits;
  if (acl !== undefined) return { kind, path, data, stat, mode, ttlMs, acl };
  if (stamp === undefined) return { kind, path, data, stat, mode, ttlMs };
  if (merged === undefined) return { kind, path, data, stat, mode, ttlMs, stamp };
  return { kind, path, data, stat, mode, ttlMs, stamp, merged };
}

function eventualStatOf(node: Znode, mzxid: number, stamp: Stamp): Stat {
  return {
    czxid: node.czxid,
    mzxid,
    pzxid: node.pzxid,
    ctimeMs: node.ctimeMs,
    mtimeMs: node.mtimeMs,
    version: node.version,
    cversion: node.cversion,
    aversion: node.aversion,
    ephemeralOwner: 0,
    dataLength: node.dataLength,
    numChildren: node.numChildren,
    origin: stamp.region,
    vector: node.vector ?? noVector,
  };
}
