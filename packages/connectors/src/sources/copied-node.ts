import type { IAccessEntry } from "@meridian/wire";

/** A node copied from another system. */
export interface CopiedNode {
  readonly path: string;
  readonly data: Uint8Array;
  /** Set if a session in the source owns the node. Its client must recreate it in Meridian. */
  readonly ephemeral?: true;
  /** The node's ACL. Absent if it is unrestricted. */
  readonly access?: readonly IAccessEntry[];
  /** Set if the node cannot be copied faithfully: the cause and the remedy, to follow its path. */
  readonly refusal?: string;
}

/** Progress callback, called with the number of nodes read so far. */
export type OnRead = (count: number) => void;
