import type { ReplicaTiming } from "@meridian/replica";

/** Rank of a voter group. Voters with a lower rank campaign sooner. */
export type GroupRank = 0 | 1 | 2;

/** Length of a tick in the global tier, in milliseconds. */
export const globalTickMs = 100;

/** Election timeout for each rank, in ticks. */
const electionTicks = [12, 25, 40] as const;
const jitterTicks = [8, 12, 12] as const;

/**
 * Timing for the voters of a site. A failover does not wait for these timeouts; see `LeaderWatch`.
 * They apply where no link has been measured, as at a start, and after a failed election. The gaps
 * between the ranks exceed the longest round trip between regions, so the primary comes first.
 */
export function electionTiming(rank: GroupRank): ReplicaTiming {
  return {
    tickMs: globalTickMs,
    electionTicks: electionTicks[rank],
    electionJitterTicks: jitterTicks[rank],
    followsLink: true,
    heartbeatTicks: 3,
    leaseTicks: electionTicks[0],
  };
}
