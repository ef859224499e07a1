/** A node in a backend, identified by its Meridian path. */
export interface BackendNode {
  readonly path: string;
  readonly data: Uint8Array;
  /** Backend revision of the node's last change. */
  readonly revision: number;
  /** Set if the node exists but cannot be read, and why. Its descendants are unknown then. */
  readonly unreadable?: string;
}

/** A write to a backend: put a value, ensure that a folder exists, or delete a node. */
export type BackendWrite =
  | { readonly kind: "put"; readonly path: string; readonly data: Uint8Array }
  /** Creates the node if it is missing, and keeps any existing data. */
  | { readonly kind: "folder"; readonly path: string }
  | { readonly kind: "delete"; readonly path: string };

/** A checkpoint, stored in the backend, of how far it has caught up with a cluster's log. */
export interface BackendNote {
  readonly cluster: string;
  readonly incarnation: number;
  /** Term of the leader that writes to the backend. */
  readonly term: number;
  /** Log index that the backend has caught up to, or 0 before the first comparison. */
  readonly index: number;
  /** Backend revision that corresponds to `index`. Defaults to the note's own revision. */
  readonly revision?: number;
  /** Fingerprints of `SeenNodes`. Absent: none, as in notes of earlier releases. */
  readonly seen?: readonly string[];
  /** Fingerprints of the paths whose change up to `index` the backend has refused. */
  readonly refused?: readonly string[];
}

/** A note read from the backend, with its revision. */
export interface StoredNote {
  readonly note: BackendNote;
  readonly revision: number;
}

/** Callbacks for the events of a backend connection. */
export interface BackendListener {
  /** Called when a path changes in the backend, possibly by this connection's own write. */
  readonly onChanged: (path: string) => void;
  /** Called when the connection is lost. */
  readonly onLost: (error: Error) => void;
}

/** An external system, such as etcd or ZooKeeper, that stores part of a region's tree. */
export interface Backend {
  /** The backend's kind and address, without credentials. */
  readonly name: string;
  /** Root of the subtree that the backend may store. */
  readonly root: string;
  /** Where the backend stores the note, for messages: `key NAME` or `node PATH`. */
  readonly notePlace: string;
  /** Maximum nodes per write. `bytesMax` limits their size. */
  readonly nodesMax: number;
  readonly bytesMax: number;
  /** Maximum data size of one node. */
  readonly dataBytesMax: number;
  /** Whether the backend also stores nodes without a value. */
  readonly hasFolders: boolean;
  /** Whether a path is in the backend's scope. */
  holds(path: string): boolean;
  /**
   * Opens a connection that reports changes to `listener`.
   * @throws {Error} if no server is reachable or the server rejects the connection.
   */
  connect(listener: BackendListener): Promise<BackendConnection>;
}

/** A connection to a backend. Calls must not overlap, and reject once the connection has ended. */
export interface BackendConnection {
  /** Reads the note. Afterwards, `write` fails if another process has changed it. */
  readNote(): Promise<StoredNote | undefined>;
  /** Reads all nodes in batches, as of the call or later. The listener reports later changes. */
  readAll(): AsyncIterable<readonly BackendNode[]>;
  /** Reads the nodes at `paths`, in order, with undefined for each missing node. */
  read(paths: readonly string[]): Promise<readonly (BackendNode | undefined)[]>;
  /**
   * Atomically applies `writes` and stores the note. Returns false, with nothing written, if the
   * nodes were changed concurrently.
   * @throws {SupersededError} if another process has written the note.
   * @throws {RefusedNodesError} with nothing written, if the backend cannot hold some of the nodes.
   */
  write(writes: readonly BackendWrite[], note: BackendNote): Promise<boolean>;
  close(): void;
}

/** Another leader, of this cluster or a different one, has taken over the backend. */
export class SupersededError extends Error {
  override readonly name = "SupersededError";
}

/** The backend refuses some nodes of a write, and would take the others. */
export class RefusedNodesError extends Error {
  override readonly name = "RefusedNodesError";
  readonly paths: readonly string[];

  /** `reason` reads on after a path. */
  constructor(paths: readonly string[], reason: string) {
    super(reason);
    this.paths = paths;
  }
}
