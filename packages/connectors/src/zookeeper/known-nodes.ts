import type { ZookeeperStat } from "./records.ts";

/** The last delivered state of a node. */
export interface KnownNode extends Omit<ZookeeperStat, "pzxid" | "numChildren" | "nextSequence"> {
  /** The node's ACL as JSON: "" if it is unrestricted, undefined if ZooKeeper hides it. */
  readonly acl: string | undefined;
}

/** The last delivered state of each node, by ZooKeeper path. */
export class KnownNodes extends Map<string, KnownNode> {
  /** Id of the leader's session. */
  readonly owner: string;
  /** The sum of `loggedBytes` over the nodes of that session. */
  ownedBytes = 0;

  constructor(owner: string) {
    super();
    this.owner = owner;
  }

  override set(path: string, node: KnownNode): this {
    this.ownedBytes += (node.owner === this.owner ? loggedBytes(path) : 0) - this.ownedAt(path);
    return super.set(path, node);
  }

  override delete(path: string): boolean {
    this.ownedBytes -= this.ownedAt(path);
    return super.delete(path);
  }

  override clear(): void {
    this.ownedBytes = 0;
    super.clear();
  }

  /** A node's share of `ownedBytes`. */
  ownedAt(path: string): number {
    return this.get(path)?.owner === this.owner ? loggedBytes(path) : 0;
  }
}

/** The bytes that an ephemeral node adds to the log record of its session's end. */
export function loggedBytes(path: string): number {
  return 4 + Buffer.byteLength(path);
}
