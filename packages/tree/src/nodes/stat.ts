/** Metadata of a znode, as in ZooKeeper. All numbers are safe integers. */
export interface Stat {
  /** Log index of the node's creation, in the cluster that owns the node. */
  readonly czxid: number;
  /** Log index of the last change to the node's data, in the cluster that owns the node. */
  readonly mzxid: number;
  /**
   * Log index of the last change to the node's set of children, in the cluster that owns the node.
   */
  readonly pzxid: number;
  /**
   * Creation time in milliseconds since the Unix epoch, according to the server that accepted the
   * write.
   */
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  /** Session that owns an ephemeral node; 0 for other nodes. */
  readonly ephemeralOwner: number;
  readonly dataLength: number;
  readonly numChildren: number;
  /**
   * Fencing token of an ephemeral node that moved here with its zone. If absent, the token is
   * derived from `czxid`.
   */
  readonly fencingToken?: number;
  /**
   * Local revisions of a key that another cluster wrote. The key's zxids are indexes in that
   * cluster's log, and may repeat when its zone moves. This field is local to a cluster and is not
   * sent to followers.
   */
  readonly revisions?: Revisions | undefined;
  /** What doors report for the zxids that the former homes of a store gave. */
  readonly former?: FormerZxids | undefined;
  /** Region that wrote the current value. Eventual zones only. */
  readonly origin?: string;
  /**
   * Version vector: the sequence number of each region's last write included in the value. Eventual
   * zones only.
   */
  readonly vector?: ReadonlyMap<string, number>;
}

/** The numbers that stand for a node's zxids. Each is 0 once the present home has replaced it. */
export type FormerZxids = Pick<Stat, "czxid" | "mzxid" | "pzxid">;

/**
 * Local log indexes at which a node was created and last written, or at which those changes
 * arrived.
 */
export interface Revisions {
  readonly created: number;
  readonly modified: number;
}

/**
 * The lifetime of a node, chosen when it is created. The leader deletes `container` and `ttl` nodes
 * when they are due. A `value` node is like a persistent one, but counts as a value even without
 * data; see `ValueOperation`.
 */
export type CreateMode =
  | "persistent"
  | "ephemeral"
  | "persistent-sequential"
  | "ephemeral-sequential"
  | "container"
  | "ttl"
  | "ttl-sequential"
  | "value";
