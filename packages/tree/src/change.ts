import type { ReplicatedValue } from "@meridian/merge";
import type { AccessList } from "./nodes/access-list.ts";
import type { CreateMode, Stat } from "./nodes/stat.ts";
import type { StoredValue } from "./nodes/stored-value.ts";

/** When and where a value in an eventual zone was written: a hybrid logical time and a region. */
export interface Stamp {
  readonly ms: number;
  readonly counter: number;
  readonly region: string;
}

/**
 * A change to one node. It carries the node's complete new state, so a mirror needs nothing else.
 */
export interface Change {
  readonly kind: "created" | "changed" | "deleted";
  readonly path: string;
  /** Data after the change; empty for deletions. */
  readonly data: Uint8Array;
  /** Set if `data` is read from here at each use. It never is in the changes of a new command. */
  readonly stored?: StoredValue | undefined;
  /**
   * Stat after the change. A deletion carries the node's last Stat, with `mzxid` set to the index
   * of the deletion. If `czxid` of a created node or `mzxid` of a deleted one is 0, no client wrote
   * the change: it is implied by the zone table or by the node's descendants, and the parent does
   * not count it.
   */
  readonly stat: Stat;
  readonly mode: CreateMode;
  readonly ttlMs: number;
  /** When and where the value was written. Set in eventual zones only. */
  readonly stamp?: Stamp;
  /**
   * The replicated state from which `data` is derived. Set in eventual zones whose policy needs
   * more than the latest write.
   */
  readonly merged?: ReplicatedValue;
  /** Access control list of the node. If absent, access is unrestricted. */
  readonly acl?: AccessList;
  /** The node's next sequence number, less the one that its Stat implies. Defaults to 0. */
  readonly sequenceOffset?: number;
  /**
   * Set if a mirror may have skipped writes of the node, or children that came and went. Only live
   * watches see this flag; it is neither kept in the history nor sent to followers.
   */
  readonly skipsWrites?: true;
}

/** Whether a node was recreated, or written more than once, between two of its states. */
export function skipsWrites(before: Stat, after: Stat): boolean {
  return after.czxid !== before.czxid || after.version > before.version + 1;
}

/**
 * All changes made at one log index of one cluster, in order. They are applied and delivered
 * together.
 */
export interface Transaction {
  /**
   * Index in the origin's log. 0 marks a part of a snapshot, which has no position in the origin's
   * history.
   */
  readonly index: number;
  /** Cluster that made the changes. A region's log also holds transactions from other clusters. */
  readonly origin: string;
  readonly incarnation: number;
  readonly timeMs: number;
  readonly changes: readonly Change[];
  /**
   * If versions are kept, the previous state of the node for each change except creations, in
   * order. Lease records follow those. The list is local to a member and is not sent to followers.
   */
  readonly replaced?: readonly Change[];
}

/** A position in the history of a cluster. */
export interface Position {
  readonly cluster: string;
  /**
   * The cluster's incarnation, which a forced promotion increments. Positions of different
   * incarnations are not comparable.
   */
  readonly incarnation: number;
  readonly index: number;
}

/** Consecutive nodes of a range: the paths of one zone at and below a prefix. */
export interface RangePart {
  readonly prefix: string;
  /** The range's epoch at the producer. */
  readonly epoch: number;
  /** Exclusive start, in tree order; empty in the first part. */
  readonly afterPath: string;
  /** Inclusive end; empty in the last part. */
  readonly toPath: string;
  readonly nodes: readonly Change[];
  /** The lengths of the paths of the first nodes, which are above the start. See `readPart`. */
  readonly aboveLengths: readonly number[];
  /** In the consumer's log: how much the part may delete, or 0 for no bound; see `excessOf`. */
  readonly deletedBytesMax?: number;
}
