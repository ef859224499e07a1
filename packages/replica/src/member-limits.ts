import type { SessionLimits } from "@meridian/serving";

/** Resource limits for a member. */
export interface MemberLimits extends SessionLimits {
  /** Maximum number and size of the writes that one member may queue for the leader. */
  readonly writesMax: number;
  readonly writeBytesMax: number;
  /** Minimum number of entries between snapshots. Very large trees use a longer interval. */
  readonly snapshotEntries: number;
  /** Number of entries retained behind a snapshot, for members that are slightly behind. */
  readonly keptEntries: number;
  /** Time without a leader after which clients are redirected to other members. */
  readonly leaderlessMaxMs: number;
  /** Pause between two verifications of the member's files. */
  readonly verifyPauseMs: number;
}

/** The default limits of a server. Most can be set in the node's configuration. */
export const memberLimits: MemberLimits = {
  timeoutMinMs: 2_000,
  timeoutMaxMs: 120_000,
  streamsMax: Infinity,
  writesMax: 65_536,
  writeBytesMax: 64 * 1024 * 1024,
  snapshotEntries: 50_000,
  keptEntries: 10_000,
  leaderlessMaxMs: 3_000,
  verifyPauseMs: 600_000,
};
