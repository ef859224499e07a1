import type { AccessList, TreeErrorCode } from "@meridian/tree";

/**
 * A lease or session that belongs to a native client, one that connects directly to the backend.
 */
export interface NativeOwner {
  /** The owner's ID, as the backend's tools print it. */
  readonly id: string;
  readonly timeoutMs: number;
  /** Whether the owner's nodes remain, unowned, after the lease or session ends. */
  readonly keepsNodes?: boolean;
}

/** A node in a backend, identified by its Meridian path. */
export interface BackendNode {
  readonly path: string;
  readonly data: Uint8Array;
  /** Backend revision of the node's last change. */
  readonly revision: number;
  /** Backend revision at which the node was created. */
  readonly created: number;
  /** Number of writes since the creation, if the backend counts them. */
  readonly version?: number;
  /**
   * The node's owner, or undefined if the node is persistent. "meridian" means a lease or session
   * of the region's leader.
   */
  readonly owner?: NativeOwner | "meridian" | undefined;
  /** The node's ACL. Absent if it is unrestricted. */
  readonly access?: AccessList | undefined;
  /** Whether the node is unrestricted because a client has changed its ACL. */
  readonly isOpened?: boolean;
  /** Whether only the ACL has changed since the node was delivered. */
  readonly isAccessOnly?: boolean;
  /**
   * Set if the backend does not enforce `access`: the cause and remedy, phrased to be appended to
   * the path in a message.
   */
  readonly refusal?: string | undefined;
  /**
   * The number that the backend assigns to the next sequential child, if it supports sequential
   * nodes.
   */
  readonly nextSequence?: number;
  /** The reason an existing node cannot be read. If set, the node's descendants are unknown. */
  readonly unreadable?: string;
}

/** Changes made by the backend's native clients. A node in both lists was deleted and recreated. */
export interface BackendChange {
  /** Revision up to which all changes have been delivered, including this change. */
  readonly revision: number;
  readonly gone: readonly string[];
  readonly nodes: readonly BackendNode[];
  /** `nextSequence` of the nodes that have gained sequential children. */
  readonly sequences?: readonly { readonly path: string; readonly next: number }[];
}

/** A write that sets the value of a node in a backend. */
export interface BackendPut {
  readonly kind: "put";
  readonly path: string;
  readonly data: Uint8Array;
  /**
   * The node's owner. With "native", the node keeps its owner and is not created. With a timeout,
   * the node belongs to a lease or session of the leader, so that it expires if the region fails.
   */
  readonly owner: "none" | "native" | { readonly timeoutMs: number };
  /** ACL of the node, if the write creates it. */
  readonly access?: AccessList | undefined;
  /**
   * Whether the write is conditional only on the node's existence and owner, not on its current
   * value.
   */
  readonly isBlind?: boolean;
  /** Whether the write replaces a node that the same command has deleted. */
  readonly isRecreated?: boolean;
  /** The path without its sequence number, if the backend is to assign the number. */
  readonly unnumbered?: string | undefined;
}

/** A write to a backend. Deleting a missing node does nothing. */
export type BackendWrite = BackendPut | { readonly kind: "delete"; readonly path: string };

/**
 * A set of writes and their conditions. The transaction commits only if the written and listed
 * nodes are unchanged since the connection delivered them.
 */
export interface BackendTransaction {
  /** The writes, at most one per path. */
  readonly writes: readonly BackendWrite[];
  /** Nodes that must be unchanged. A node that was missing must still be missing. */
  readonly unchanged?: readonly string[];
  /** Nodes that must not have been deleted. */
  readonly existing?: readonly string[];
  /** Nodes whose descendants must be unchanged. */
  readonly below?: readonly string[];
  /** Whether the writes' ACLs are also applied to existing nodes, just before the transaction. */
  readonly copiesAccess?: boolean;
}

/** The outcome of a transaction that has committed. */
export interface Committed {
  readonly revision: number;
  /** The changes by other clients that precede the transaction. */
  readonly before: readonly BackendChange[];
  /**
   * The paths that the backend assigned to sequential nodes, keyed by the paths of their writes.
   */
  readonly numbered?: ReadonlyMap<string, string>;
}

/**
 * A fencing record stored in the backend. Every transaction rewrites it, which fences off earlier
 * leaders.
 */
export interface BackendNote {
  readonly cluster: string;
  readonly incarnation: number;
  /** Term of the leader that is writing to the backend. */
  readonly term: number;
  /** Log index up to which the backend has all of the tree's changes; 0 before the first copy. */
  readonly index: number;
  /**
   * Revision up to which the tree has all of the backend's changes. Defaults to the note's own
   * revision.
   */
  readonly revision?: number;
  /** Revision of the last transaction with writes. Defaults to the note's own revision. */
  readonly written?: number;
  /** A random identifier for the backend's data. Absent in notes written by earlier releases. */
  readonly store?: string;
  /** The epoch in which the backend is the authority; absent while it is a standby. */
  readonly epoch?: number | undefined;
  /** Sequence number of the last transaction that the backend committed as the authority. */
  readonly number?: number;
  /** The session commands of the last transaction, in base64, in case they never reach the log. */
  readonly pending?: readonly string[];
  /** Fingerprints of the paths whose latest change the backend refused. */
  readonly refused?: readonly string[];
  /** Fingerprints of the leader's ephemeral nodes that the last transaction gave up. */
  readonly released?: readonly string[];
  /** Whether the region was restored from a backup, and has not compared the backend since. */
  readonly isInherited?: boolean;
}

/** A note read from the backend, with its revision. */
export interface StoredNote {
  readonly note: BackendNote;
  readonly revision: number;
}

/** Callbacks for the events of a backend connection. */
export interface BackendListener {
  /** Called when `take` may have changes to return. */
  readonly onChanged: () => void;
  /** Called when the connection is lost. */
  readonly onLost: (error: Error) => void;
}

/** An external system, such as etcd or ZooKeeper, that stores part of a region's tree. */
export interface Backend {
  /** The backend's kind and address, without credentials. */
  readonly name: string;
  /** The tree path that corresponds to the backend's own root. */
  readonly root: string;
  /** The lowest common ancestor of all nodes in the backend's scope. */
  readonly top: string;
  /** Where the backend stores the note, for messages: `key NAME` or `node PATH`. */
  readonly notePlace: string;
  /** Number of servers in the address. Each connection begins its search at the next one. */
  readonly servers?: number;
  /** Any transaction of half this many nodes, with up to `bytesMax` of data, fits. */
  readonly nodesMax: number;
  readonly bytesMax: number;
  /** Maximum data size of one node. */
  readonly dataBytesMax: number;
  /** Whether the backend is a tree, with empty nodes, sequence numbers and ACLs, like ZooKeeper. */
  readonly isTree: boolean;
  /** Whether a path is in the backend's scope. */
  holds(path: string): boolean;
  /** How long after a renewal the backend keeps a node owned by a session with this timeout. */
  leaseMs(timeoutMs: number): number;
  /**
   * Opens a connection. Nothing is written until `claim` is called.
   * @throws {Error} if no server is reachable or the server rejects the connection.
   */
  connect(listener: BackendListener): Promise<BackendConnection>;
}

/**
 * A connection to a backend. It delivers each change once, and remembers the resulting state. Calls
 * other than `renew` must not overlap, and they reject once the connection has ended.
 */
export interface BackendConnection {
  /** Revision up to which all changes have been delivered. */
  readonly position: number;
  /** Number of nodes in the state that has been delivered. */
  readonly size: number;
  /** Set if the backend may silently hide nodes. Describes the cause and the remedy. */
  readonly incomplete?: string | undefined;
  /** Whether the system admits only its own users, which a copy of its nodes does not have. */
  hasAuthentication?(): Promise<boolean>;
  /** The paths that the last `readAll` left out, because Meridian reserves their names. */
  readonly reserved?: readonly string[];
  /** The delivered nodes without an owner that have flags, which only this backend stores. */
  readonly flagged?: readonly string[];
  /** After `readAll`, a revision that no change in the backend's scope exceeds, if one is known. */
  readonly changedAt?: number;
  readNote(): Promise<StoredNote | undefined>;
  /**
   * Replaces the note that was read, and returns the revision of that write.
   * @throws {SupersededError} if another process has written the note.
   */
  claim(note: BackendNote): Promise<number>;
  /**
   * Returns the next changes after a revision, one per revision and including those of leaders, up
   * to the claim. The first `readAll` has the state at the claim. Resolves to none at the end, and
   * to undefined if the history is compacted. Absent if the backend has no history.
   */
  replay?(after: number): Promise<readonly BackendChange[] | undefined>;
  /**
   * Reads all nodes in batches, parents first. Subsequent changes are then delivered incrementally.
   */
  readAll(): AsyncIterable<readonly BackendNode[]>;
  /** Returns the changes received so far. */
  take(): Promise<readonly BackendChange[]>;
  /**
   * Returns all changes made before the call. It may write `note` to ensure that none are missing.
   */
  sync(note?: BackendNote): Promise<readonly BackendChange[]>;
  /**
   * Commits a transaction together with the note. Resolves to undefined if a condition does not
   * hold.
   * @throws {SupersededError} if another process has written the note.
   * @throws {RefusedNodesError} if the backend cannot store some of the nodes. Nothing is written.
   */
  commit(transaction: BackendTransaction, note: BackendNote): Promise<Committed | undefined>;
  /**
   * Verifies that the nodes omitted by `readAll` do not exist.
   * @throws {Error} if the backend hides one of them.
   */
  confirmGone?(paths: readonly string[]): Promise<void>;
  /**
   * Renews the leader's leases, and verifies that the backend has a quorum.
   * @throws {Error} if one of the leases has ended. A connection never replaces such a lease.
   */
  renew(): Promise<void>;
  /**
   * Raises the number of a node's next sequential child to at least `next`.
   * @throws {RefusedNodesError} if raising it takes too long.
   */
  raiseSequence?(path: string, next: number): Promise<void>;
  /**
   * Discards history, if that is due. `index` is the log index up to which a door's client has
   * compacted, or 0. Resolves to the backend's reason if it refuses.
   */
  compact?(index: number): Promise<string | undefined>;
  /** Closes the connection. The leader's leases remain for the next connection. */
  close(): void;
}

/** Thrown when another leader, from this cluster or a different one, has taken over the backend. */
export class SupersededError extends Error {
  override readonly name = "SupersededError";
}

/** Thrown when the backend rejects some nodes in a transaction but would accept the rest. */
export class RefusedNodesError extends Error {
  override readonly name = "RefusedNodesError";
  readonly paths: readonly string[];
  readonly code: TreeErrorCode;

  /** `reason` is phrased to be appended to a path in a message. */
  constructor(paths: readonly string[], reason: string, code: TreeErrorCode = "UNSUPPORTED") {
    super(reason);
    this.paths = paths;
    this.code = code;
  }
}
