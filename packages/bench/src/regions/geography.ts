/** The emulated regions. */
export const sites = ["east", "central", "europe", "asia"] as const;

/** An emulated region. */
export type Site = (typeof sites)[number];

/** The sites of a cluster's three voters: the leader's, its successor's, and the third. */
export type Voters = readonly [Site, Site, Site];

/** The voters of a cluster that serves the whole world. */
export const worldVoters: Voters = ["east", "europe", "central"];

/** The voters of a group whose leader is beside the callers in asia. */
export const groupVoters: Voters = ["asia", "europe", "central"];

/** Each pair of sites, with its round trip in milliseconds. */
export const links: readonly (readonly [Site, Site, number])[] = [
  ["east", "central", 20],
  ["east", "europe", 90],
  ["east", "asia", 200],
  ["central", "europe", 100],
  ["central", "asia", 180],
  ["europe", "asia", 160],
];

/** Returns the round trip between two sites, which is 0 within a site. */
export function roundTripMs(from: Site, to: Site): number {
  return links.find(([a, b]) => (a === from && b === to) || (a === to && b === from))?.[2] ?? 0;
}

/** The round trip between a distant client and a cluster whose voters are side by side. */
export const farRoundTripMs = 100;

/** The round trip between any two sites, in the rows with equal distances. */
export const equalRoundTripMs = 80;

/**
 * Returns what distance adds to a write: round trips to the leader and to its nearest voter. The
 * second site has a full voter, which is a quorum with the leader.
 */
export function writeDistanceMs(from: Site, [leader, ...others]: Voters): number {
  if (from === others[0]) return roundTripMs(from, leader);
  return roundTripMs(from, leader) + Math.min(...others.map((site) => roundTripMs(leader, site)));
}
