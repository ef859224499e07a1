/**
 * What a client can make a node hold, and the pool that each comes from. Pools are apart so that a
 * store which has leaked watches can still write, and one which floods can still be answered.
 */
export const poolOf = {
  /** File descriptors. */
  connections: "connections",
  /** The memory of a connection, or of a session that is attached to this node. */
  sessions: "memory",
  streams: "memory",
  watches: "memory",
  /** Calls that wait for another client or for a position, such as those for a lock. */
  waits: "memory",
  /** Messages that have arrived in part. */
  uploads: "uploads",
  /** Requests from their arrival until they are answered. */
  requests: "requests",
  /** Writes that wait for the log. */
  writes: "writes",
  /** Password hashes that wait for a thread. */
  logins: "logins",
  /** Large answers, from before they are built until they are read. */
  answers: "answers",
  /** Small answers and events that the client has not read. */
  output: "output",
  /** The tree's memory. It is replicated, so `Writes` divides it, and only counts refusals here. */
  data: "data",
  /** The event loop. It is not held: stores take turns. */
  time: "time",
} as const;

/** See `poolOf`. */
export type Resource = keyof typeof poolOf;

/** A capacity of a node. `connections` and `writes` are numbers, and the others are bytes. */
export type PoolName = (typeof poolOf)[Resource];

/** Whom the ledger charges. */
export interface Payer {
  /** The root of a store. It is "" for the native port, whose callers together count as one. */
  readonly store: string;
  /** The client's identity, or else its host. */
  readonly caller: string;
}

/** What an operator lets a store use of each node. */
export interface StoreCaps {
  /** The percentage of every pool. */
  readonly percentMax?: number | undefined;
  readonly connectionsMax?: number | undefined;
  readonly watchesMax?: number | undefined;
}

/** What one connection, stream or call holds of one resource. It is free while it is empty. */
export interface Holding {
  /** In the unit of the resource's pool. */
  readonly size: number;
  /** Charges `count` items of `size` in all. On false, nothing is charged and the port refuses. */
  take(size: number, count?: number): boolean;
  /** Returns what `take` has charged. */
  give(size: number, count?: number): void;
  /** Whether `take` would succeed, for a port that can pause. It counts as no refusal. */
  hasRoom(size: number): boolean;
  /**
   * Charges one item that exists already, such as a buffer, at its present size. If it does not
   * fit, the largest holdings are revoked until it does, and this may be one of them.
   */
  set(size: number): void;
  /** Returns everything for good. Later calls charge nothing, and `take` fails. */
  release(): void;
  /** The cause and remedy of a refusal or a revocation, for the client. */
  refusal(): string;
}

/** One store's use of one resource of a node. */
export interface ResourceUse {
  /** See `Payer.store`. */
  readonly store: string;
  readonly resource: Resource;
  readonly count: number;
  readonly size: number;
  /** The fraction of the pool that this takes. */
  readonly share: number;
  /** The store's caller that holds most of the pool, or else was just refused, or "". */
  readonly caller: string;
  /** Refusals and revocations since the node started. */
  readonly refused: number;
  /** Whether the store has been refused a moment ago, or has stayed near its limit since. */
  readonly isAtLimit: boolean;
}
