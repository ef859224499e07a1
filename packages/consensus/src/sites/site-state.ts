import type { NodeId } from "../log/entry.ts";

/** A forwarded read that the follower's site and the leader's may confirm by themselves. */
export interface SiteRead {
  /** The neighbours that had this term after the read began. */
  readonly confirmed: Set<NodeId>;
  /** The read index, once the leader's site has confirmed the term too. */
  index: number | undefined;
}

/**
 * What a member knows in one term for commits and reads by two sites. A site is a voter group, and
 * its voters are each other's neighbours. See docs/decisions/0028-one-round-trip.md.
 */
export class SiteState {
  /** The voters that want to hear of durable entries, with the tick of their last request. */
  readonly subscribers: Map<NodeId, number> = new Map();
  /** The highest index that this member has told its subscribers. */
  toldIndex = 0;
  /** On a follower: the tick of its own last request. */
  subscribedTick: number = -Infinity;
  /** On a follower: the highest index that is durable at a majority of the leader's site. */
  permittedIndex = 0;
  /** On a follower: the highest index of this term that is durable at each neighbour. */
  readonly stored: Map<NodeId, number> = new Map();
  /** On a follower: its reads, by context. */
  readonly reads: Map<number, SiteRead> = new Map();
  /** On the leader: the newest round of reads that its site has confirmed. */
  readRound = 0;
}
