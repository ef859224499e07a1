import { MeridianError } from "./errors.ts";

/**
 * Number of log indexes per incarnation, 2^43. At a million writes per second an incarnation lasts
 * 278 years.
 */
const indexesPerIncarnation = 2 ** 43;
/** Incarnation limit, beyond which a token would not be a safe integer. */
const incarnationMax = 2 ** 10;

/**
 * Computes the fencing token of a znode. It increases with each znode that a cluster creates, even
 * across a leader change, a failover of the global tier, or a forced promotion, which starts a new
 * incarnation with lower indexes.
 *
 * The token is a positive safe integer. When a zone moves to another home, the receipt's `fence`
 * compensates for the lower indexes there. Apart from that, tokens of different clusters cannot be
 * compared, so a lock's path must stay in one zone.
 * @throws {MeridianError} CORRUPT for an impossible position.
 */
export function fencingToken(incarnation: number, czxid: number, fence: number = 0): number {
  if (!isWithin(incarnation, incarnationMax) || !isWithin(czxid, indexesPerIncarnation - 1)) {
    throw new MeridianError(
      "CORRUPT",
      `${incarnation}:${czxid} is not a valid creation position for a fencing token`,
    );
  }
  return fence + (incarnation - 1) * indexesPerIncarnation + czxid;
}

function isWithin(value: number, max: number): boolean {
  return Number.isSafeInteger(value) && value >= 1 && value <= max;
}

/** The fencing token of a node returned in a response. */
export function tokenOf(
  stat: { readonly fencingToken: number; readonly czxid: number },
  receipt: { readonly position: { readonly incarnation: number }; readonly fence?: number },
): number {
  // A node that moved here with its zone keeps the token that its old home assigned.
  if (stat.fencingToken > 0) return stat.fencingToken;
  return fencingToken(receipt.position.incarnation, stat.czxid, receipt.fence);
}
