/** The data of a node. Only the clients of ZooKeeper tell null from empty. */
export type Data = string | null;

/** The fields of a Stat that are checked. */
export interface Stat {
  readonly version: number;
  readonly mzxid: number;
  readonly pzxid: number;
}

/** The answer to a read of data. */
export interface Node {
  readonly data: Data;
  readonly stat: Stat;
}

/** The answer to a read of children. */
export interface Children {
  readonly names: readonly string[];
  readonly stat: Stat;
}

/** A part of a transaction. */
export type Part =
  | { readonly kind: "create" | "set"; readonly path: string; readonly data: string }
  | { readonly kind: "delete"; readonly path: string };

/**
 * A client that sees a tree of nodes below the root of the doors. Its methods reject with a
 * `MeridianError`, of which only UNKNOWN leaves the outcome open.
 */
export interface NodeClient {
  readonly name: string;
  readonly knowsNull: boolean;
  /** Reads whatever its node has. */
  get(path: string): Promise<Node>;
  /** Reads linearizably. */
  getLatest(path: string): Promise<Node>;
  children(path: string): Promise<Children>;
  create(path: string, data: Data, isEphemeral?: boolean): Promise<unknown>;
  /** A `version` of -1 matches any. */
  set(path: string, data: Data, version: number): Promise<Stat>;
  delete(path: string): Promise<unknown>;
  multi(parts: readonly Part[]): Promise<unknown>;
  /** A name of its session, which changes once the client has learned of an expiry. */
  session(): Promise<string>;
}
