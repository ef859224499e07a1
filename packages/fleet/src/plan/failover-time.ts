import {
  electionTiming,
  type FailoverTimeouts,
  failoverTimeouts,
  type GroupRank,
} from "@meridian/global";

/** See `PlacedNode`. */
interface Voter {
  readonly region: string;
  readonly timeouts?: FailoverTimeouts | undefined;
}

/**
 * Eight round trips of 200 ms: a witness is elected and passes its log on, and then a voter is
 * elected and commits.
 */
const exchangesMs = 8 * 200;

/** Estimates a slow failover of an idle group to a region. `sites` has its voters, by rank. */
export function failoverMs(sites: readonly (readonly Voter[])[], to: string): number {
  const voters = sites.flatMap((site, rank) => {
    const usual = failoverTimeouts(electionTiming(Math.min(rank, 2) as GroupRank));
    return site.map(({ region, timeouts = usual }) => {
      return { region, ...timeouts, electionMs: timeouts.electionMs || usual.electionMs };
    });
  });
  const timeoutMs = Math.max(...voters.map((it) => (it.region === to ? it.electionMs : 0)));
  const patiencesMs = voters.map(({ patienceMs }) => patienceMs);
  // One voter with fixed timeouts can keep all waiting, and their votes may then split once.
  if (patiencesMs.includes(0)) return timeoutMs + Math.max(timeoutMs, exchangesMs);
  return Math.min(timeoutMs, Math.max(...patiencesMs)) + exchangesMs;
}
