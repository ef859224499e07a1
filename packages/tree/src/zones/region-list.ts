import { parseJson, utf8Text } from "@meridian/merge";
import type { GroupVoter } from "../groups/group-voters.ts";

/** Path of the node that lists, as JSON, the groups and the added or removed regions. */
export const regionsPath = "/meridian/regions";

/** A member of an added region's cluster. */
export interface RegionMember {
  readonly node: string;
  /** The member's host:port, and the addresses for callers in specific regions. */
  readonly address: string;
  readonly addressFrom: Readonly<Record<string, string>>;
  readonly isObserver: boolean;
}

/**
 * A group, or a region that was added or removed at runtime. A node's configuration that lists the
 * cluster's members takes precedence over `members` and `voters`, but a removal overrides it.
 *
 * - `added`: the other clusters follow it at the addresses of `members`.
 * - `leaving`: it accepts no writes, and the others replicate its remaining ones.
 * - `removed`: the others neither follow it nor wait for it. Its name is never reused.
 */
export interface RegionEntry {
  readonly region: string;
  readonly state: "added" | "leaving" | "removed";
  /**
   * Wall-clock time at which the region entered this state, in milliseconds since the Unix epoch.
   */
  readonly sinceMs: number;
  readonly members: readonly RegionMember[];
  /** Set if `region` names a group, which has these instead of `members`. */
  readonly voters?: readonly GroupVoter[];
  /**
   * Whether the region was lost. The other regions may then have received different subsets of its
   * last writes, so they resync from each other.
   */
  readonly isLost: boolean;
}

const states: readonly unknown[] = ["added", "leaving", "removed"];

/** Parses the region list. Invalid entries are skipped and have no effect. */
export function parseRegions(data: Uint8Array | undefined): readonly RegionEntry[] {
  const list = data && parseJson(utf8Text(data));
  return Array.isArray(list) ? list.flatMap(entryOf) : [];
}

/** Returns a region's state in a list, or undefined if it is not listed. */
export function stateIn(
  list: readonly RegionEntry[],
  region: string,
): RegionEntry["state"] | undefined {
  return list.find((entry) => entry.region === region)?.state;
}

function entryOf(entry: unknown): readonly RegionEntry[] {
  const { region, state, sinceMs, members, voters, isLost } = fieldsOf(entry);
  if (typeof region !== "string" || !states.includes(state)) return [];
  return [
    {
      region,
      state: state as RegionEntry["state"],
      sinceMs: typeof sinceMs === "number" ? sinceMs : 0,
      members: Array.isArray(members) ? members.flatMap(memberOf) : [],
      ...(Array.isArray(voters) && { voters: voters.flatMap(voterOf) }),
      isLost: isLost === true,
    },
  ];
}

function memberOf(member: unknown): readonly RegionMember[] {
  const { node, address, addressFrom: others, isObserver } = fieldsOf(member);
  if (typeof node !== "string" || typeof address !== "string") return [];
  const addressFrom = Object.fromEntries(
    Object.entries(fieldsOf(others)).map(([region, other]) => [region, String(other)]),
  );
  return [{ node, address, addressFrom, isObserver: isObserver === true }];
}

function voterOf(voter: unknown): readonly GroupVoter[] {
  const { region, group, isWitness } = fieldsOf(voter);
  if (typeof region !== "string" || typeof group !== "string") return [];
  return memberOf(voter).map(({ node, address, addressFrom }) => {
    return { node, region, group, isWitness: isWitness === true, address, addressFrom };
  });
}

function fieldsOf(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null ? { ...value } : {};
}
