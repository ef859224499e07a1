import type { ReplicatedValue } from "@meridian/merge";
import { checksumOf } from "./data-checksum.ts";
import {
  addHash,
  finishHash,
  type Hash,
  hashBytes,
  hashNumber,
  hashText,
  newHash,
} from "./hash.ts";
import type { NodeTally } from "./node-tally.ts";
import type { Znode } from "./znode.ts";

/**
 * Maximum number of nodes with outdated hashes. A node that changes several times while outdated is
 * hashed only once. Updating all of them takes up to a tenth of a second; see `refresh`.
 */
const unhashedMax = 16_384;
/**
 * Number of hashes updated together when too many are outdated; this takes a fraction of a
 * millisecond.
 */
const broughtUp = 1_024;
/** Maximum number of tallies, each of which sees every change. */
const talliesMax = 8;
/** Bytes of data that take as long to hash as the other fields of a node. */
const bytesPerNode = 1_024;

/** The sum at one moment, while the hashes that were outdated then are being added to it. */
interface Frozen {
  readonly sum: Hash;
  readonly lacking: Set<Znode>;
  /** Those among them that have not changed, and so must keep their hash. */
  readonly renewed: ReadonlySet<Znode>;
  /** Whether one has not. */
  isDamaged: boolean;
}

/** The result of `NodeDigest.freeze`. */
export type FrozenSum = Pick<Frozen, "sum" | "isDamaged">;

/**
 * Maintains the sum of all node hashes. The same nodes give the same sum, regardless of insertion
 * order. Hashes are updated in small batches, so that reading the sum never requires a scan of the
 * whole tree.
 */
export class NodeDigest {
  readonly #unhashed = new Set<Znode>();
  readonly #sum: Hash = { low: 0, high: 0 };
  readonly #tallies = new Map<string, NodeTally>();
  #frozen: Frozen | undefined;
  /** A node that has failed a read's check. One is enough to have the member rebuilt. */
  #suspect: Znode | undefined;

  /**
   * Whether a node's data is what it was when the node was last hashed. If not, the next `freeze`
   * checks the node, and so reports the damage.
   */
  isIntact(node: Znode): boolean {
    const { checksum } = node;
    if (checksum === undefined || checksum === checksumOf(node) || node.stored) return true;
    this.#suspect = node;
    return false;
  }

  /** Marks a node's hash as outdated. Must be called before a node changes. */
  change(node: Znode): void {
    if (this.#frozen?.lacking.has(node) === true) this.catchUp(node);
    if (node.checksum === undefined) return;
    if (this.#tallies.size > 0) for (const tally of this.#tallies.values()) tally.subtract(node);
    this.add(node);
  }

  /** Must be called after a node is added. */
  add(node: Znode): void {
    if (node.checksum === undefined) return;
    this.#sum.low = (this.#sum.low - node.hashLow) | 0;
    this.#sum.high = (this.#sum.high - node.hashHigh) | 0;
    node.checksum = undefined;
    this.#unhashed.add(node);
  }

  /** Adds a node during a bulk load. The sum excludes it until `catchUp` is called with it. */
  defer(node: Znode): void {
    node.checksum = undefined;
  }

  /** Hashes a deferred or outdated node, unless that has already happened. */
  catchUp(node: Znode): void {
    if (node.checksum !== undefined) return;
    this.#unhashed.delete(node);
    this.#hash(node);
  }

  /** Subtracts a node's hash. Must be called before the node is removed. */
  remove(node: Znode): void {
    this.change(node);
    this.#unhashed.delete(node);
    if (node === this.#suspect) this.#suspect = undefined;
    node.checksum = 0;
    node.hashLow = 0;
    node.hashHigh = 0;
  }

  /** Updates some hashes when many are outdated. Must be called between commands only. */
  settle(): void {
    if (this.#unhashed.size >= unhashedMax) this.#bringUp(broughtUp);
  }

  /**
   * Updates the hashes of some nodes. Returns true while enough remain that `sum` would block the
   * event loop.
   */
  refresh(nodesMax: number): boolean {
    if (this.#unhashed.size > broughtUp) this.#bringUp(nodesMax);
    return this.#unhashed.size > broughtUp;
  }

  sum(): Hash {
    this.#bringUp(Infinity);
    return { ...this.#sum };
  }

  /**
   * Begins the sum of this moment. Each call of the result does about a millisecond of work, and
   * the last returns the sum. Nodes may change in between: one that the sum lacks is hashed first.
   * The `checked` nodes are hashed again, since a cached hash hides damage to their memory.
   */
  freeze(checked: readonly Znode[]): () => FrozenSum | undefined {
    for (const node of this.#frozen?.lacking ?? []) this.catchUp(node);
    const suspects = this.#suspect === undefined ? [] : [this.#suspect];
    this.#suspect = undefined;
    const renewed = new Set([...suspects, ...checked].filter((it) => it.checksum !== undefined));
    for (const node of renewed) this.change(node);
    const lacking = new Set(this.#unhashed);
    const frozen = { sum: { ...this.#sum }, lacking, renewed, isDamaged: false };
    this.#frozen = frozen.lacking.size > 0 ? frozen : undefined;
    for (const node of suspects) this.catchUp(node);
    return () => {
      let left = broughtUp;
      for (const node of frozen.lacking) {
        if (left <= 0) return undefined;
        left -= 1 + node.dataLength / bytesPerNode;
        this.catchUp(node);
      }
      return frozen;
    };
  }

  /**
   * Returns a tally, which `make` begins unless it is kept. It is kept until that has cost more
   * than counting again.
   */
  tally(name: string, make: () => NodeTally): NodeTally {
    const tally = this.#tallies.get(name) ?? make();
    tally.unread = 0;
    this.#tallies.delete(name);
    // Two counts in progress must not keep displacing each other.
    const bySize = [...this.#tallies].sort(([, a], [, b]) => {
      return Number(b.isCounting) - Number(a.isCounting) || b.nodes - a.nodes;
    });
    for (const [smallest] of bySize.slice(talliesMax - 1)) this.#tallies.delete(smallest);
    this.#tallies.set(name, tally);
    return tally;
  }

  /** Updates the `count` oldest outdated hashes. */
  #bringUp(count: number): void {
    let left = count;
    for (const node of this.#unhashed) {
      this.#unhashed.delete(node);
      this.#hash(node);
      left -= 1;
      if (left === 0) break;
    }
  }

  /** Adds a hash to a frozen sum that lacks it. Returns whether it shows damage. */
  #complete(frozen: Frozen, node: Znode, hash: Hash): boolean {
    if (!frozen.lacking.delete(node)) return false;
    const isSame = hash.low === node.hashLow && hash.high === node.hashHigh;
    const isDamaged = !isSame && frozen.renewed.has(node);
    frozen.isDamaged ||= isDamaged;
    addHash(frozen.sum, hash);
    if (frozen.lacking.size === 0) this.#frozen = undefined;
    return isDamaged;
  }

  #hash(node: Znode): void {
    const hash = hashOf(node);
    const isDamaged = this.#frozen !== undefined && this.#complete(this.#frozen, node, hash);
    node.hashLow = hash.low;
    node.hashHigh = hash.high;
    // The hash must show the damage to the other members, and reads must go on failing.
    node.checksum = isDamaged ? ~checksumOf(node) : checksumOf(node);
    addHash(this.#sum, hash);
    if (this.#tallies.size === 0) return;
    for (const [name, tally] of this.#tallies) {
      tally.add(node);
      if ((tally.unread += 1) > Math.max(tally.nodes, tally.visited)) this.#tallies.delete(name);
    }
  }
}

/** Hashes a node's own state. Its children are hashed separately. */
export function hashOf(node: Znode, nextSequence: number = node.nextSequence): Hash {
  const { stored } = node;
  const hash = stored === undefined ? newHash() : { low: stored.low, high: stored.high };
  const { mode, owner, ttlMs, stamp, vector, merged, acl, fencingToken } = node.traits;
  if (stored === undefined) {
    hashText(hash, node.path);
    hashBytes(hash, node.bytes, node.dataAt, node.dataLength);
  }
  hashText(hash, mode);
  hashNumber(hash, node.czxid);
  hashNumber(hash, node.mzxid);
  hashNumber(hash, node.pzxid);
  hashNumber(hash, node.ctimeMs);
  hashNumber(hash, node.mtimeMs);
  hashNumber(hash, node.version);
  hashNumber(hash, node.cversion);
  hashNumber(hash, node.aversion);
  hashNumber(hash, nextSequence);
  hashNumber(hash, owner ?? 0);
  hashNumber(hash, ttlMs);
  if (fencingToken !== undefined) hashNumber(hash, fencingToken);
  if (stamp !== undefined) {
    hashNumber(hash, stamp.ms);
    hashNumber(hash, stamp.counter);
    hashText(hash, stamp.region);
  }
  if (vector !== undefined) hashVector(hash, vector);
  if (merged !== undefined) hashValue(hash, merged);
  for (const { permissions, scheme, id } of acl ?? []) {
    hashNumber(hash, permissions);
    hashText(hash, scheme);
    hashText(hash, id);
  }
  finishHash(hash);
  return hash;
}

/**
 * Mixes in the parts of a replicated value that neither its version vector nor its visible data
 * covers.
 */
export function hashValue(hash: Hash, value: ReplicatedValue): void {
  const { versions, tallies, deletions = [], authors = [] } = value;
  for (const { count, writes } of authors)
    for (const part of [count, writes]) hashNumber(hash, part);
  for (const { region, count, key, text, data } of [...versions, ...deletions]) {
    hashText(hash, region);
    hashNumber(hash, count);
    hashText(hash, key);
    hashText(hash, text);
    hashBytes(hash, data);
  }
  for (const { region, count, sum, deletedCount, deletedSum } of tallies) {
    hashText(hash, region);
    for (const part of [count, sum, deletedCount, deletedSum]) hashNumber(hash, part);
  }
}

/** Mixes a vector into a hash. The order of its entries does not matter. */
function hashVector(hash: Hash, vector: ReadonlyMap<string, number>): void {
  const sum: Hash = { low: 0, high: 0 };
  for (const [region, counter] of vector) {
    const entry = newHash();
    hashText(entry, region);
    hashNumber(entry, counter);
    finishHash(entry);
    addHash(sum, entry);
  }
  hashNumber(hash, sum.low);
  hashNumber(hash, sum.high);
}
