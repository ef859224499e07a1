import type { ReadConsistency } from "@meridian/routing";
import {
  Consistency,
  invalidArgument,
  type IResponse,
  type IStat,
  type IWelcome,
  Tier,
} from "@meridian/wire";
import type { Position } from "../causality/position.ts";

/** Metadata of a znode, as in ZooKeeper. */
export type Stat = IStat;

/** The node that served a request. */
export interface ServedBy {
  readonly region: string;
  readonly node: string;
  /**
   * The node's tier, or "cache" for a near cache in this process, in which case no node was
   * involved.
   */
  readonly tier: "global" | "regional" | "edge" | "cache";
}

/** The final outcome of a write. */
export type SettledState = "COMMITTED" | "MERGED" | "SUPERSEDED" | "REJECTED";

/** Metadata of a response: its consistency, source, position and staleness. */
export interface Receipt {
  /** The consistency level at which the request was served. */
  readonly consistency: ReadConsistency;
  readonly servedBy: ServedBy;
  /**
   * Position in the history of the cluster that owns the path, or of the cluster that served the
   * request.
   */
  readonly position: Position;
  /** Maximum age of the data in milliseconds; 0 for a read at the owner. */
  readonly stalenessMs: number;
  /** Whether the write is not yet final, the read reflects such a write, or the list lacks one. */
  readonly provisional: boolean;
  /** Set if a read may show a change whose event a watch of this client has not received yet. */
  readonly aheadOfWatch?: true;
  /** For a provisional write, its id in `Meridian.receipts`. */
  readonly id?: string;
  /**
   * For a write to a zone with `acks`, the number of other regions that have persisted the write.
   */
  readonly acks?: number;
  /**
   * For zones whose home has moved, the offset added to the current home's log indexes to form
   * fencing tokens.
   */
  readonly fence?: number;
}

/** Builds the receipt for a response, given the welcome message of its stream. */
export function receiptOf(
  response: IResponse,
  welcome: IWelcome,
  servedBy: ServedBy,
  owner: string,
): Receipt {
  return {
    consistency: consistencyName(response.consistency),
    servedBy,
    position: positionOf(response, welcome, owner),
    stalenessMs: response.stalenessMs,
    provisional: response.provisional,
    ...(response.receiptId === "" ? {} : { id: response.receiptId }),
    ...(response.acks === 0 ? {} : { acks: response.acks }),
    ...(response.fence === 0 ? {} : { fence: response.fence }),
  };
}

/**
 * Converts a wire consistency value to its name. An unknown value from a newer server maps to the
 * weakest level.
 */
function consistencyName(number: number): ReadConsistency {
  switch (number) {
    case Consistency.STRICT:
      return "strict";
    case Consistency.REGIONAL:
      return "regional";
    case Consistency.QUORUM:
      return "quorum";
    default:
      return "eventual";
  }
}

/** Converts a consistency name to its wire value. */
export function consistencyNumber(name: ReadConsistency): number {
  switch (name) {
    case "strict":
      return Consistency.STRICT;
    case "regional":
      return Consistency.REGIONAL;
    case "eventual":
      return Consistency.EVENTUAL;
    case "quorum":
      return Consistency.QUORUM;
  }
}

/**
 * Encodes a staleness bound for the wire, where 0 means unbounded. A bound of 0 therefore becomes 1
 * ms.
 */
export function stalenessBound(maxStalenessMs: number | undefined): number {
  if (maxStalenessMs === undefined || maxStalenessMs === Infinity) return 0;
  if (maxStalenessMs >= 0) return Math.min(Math.max(1, Math.ceil(maxStalenessMs)), 2 ** 32 - 1);
  throw invalidArgument("maxStalenessMs must be a non-negative number", maxStalenessMs);
}

/** The node at the other end of a stream. */
export function servedByOf(welcome: IWelcome): ServedBy {
  return Object.freeze({
    region: welcome.region,
    node: welcome.node,
    tier: tierName(welcome.tier),
  });
}

function tierName(tier: number): ServedBy["tier"] {
  if (tier === Tier.GLOBAL) return "global";
  return tier === Tier.EDGE ? "edge" : "regional";
}

function positionOf(response: IResponse, welcome: IWelcome, owner: string): Position {
  if (owner !== welcome.cluster) {
    for (const position of response.positions) if (position.cluster === owner) return position;
    // A mirror with a lease knows the owner better, and fencing tokens need its incarnation.
    const leased = response.consistency === Consistency.STRICT ? response.positions[0] : undefined;
    if (leased !== undefined) return leased;
  }
  const { cluster, incarnation } = welcome;
  return { cluster, incarnation, index: response.index };
}

/** The region that has taken a provisional write. The write's id begins with its name. */
export function regionOfReceipt(id: string): string {
  return id.replace(/-\d+$/, "");
}
