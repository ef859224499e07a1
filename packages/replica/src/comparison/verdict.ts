import { type Configuration, type NodeId, Quorum, votersOf } from "@meridian/consensus";

/**
 * What a round of comparison says of one member's state.
 *
 * - `agreed`: it is the majority's or, without a majority, the leader's.
 * - `outvoted`: a majority has another state, and is a quorum without this member.
 * - `disputed`: it differs from another member's, and no member may be given up.
 */
export type Verdict = "agreed" | "outvoted" | "disputed";

/** The reports of one round. */
export interface Poll {
  /** The digests so far, by member. That of a witness is empty. */
  readonly digests: ReadonlyMap<NodeId, string>;
  readonly configuration: Configuration;
  readonly leader: NodeId;
  /** Whether no further digest is awaited. */
  readonly isClosed: boolean;
}

/** Judges a member's digest. Returns undefined while the verdict depends on missing digests. */
export function verdictOn(member: NodeId, poll: Poll): Verdict | undefined {
  const { digests, configuration, leader, isClosed } = poll;
  const own = digests.get(member);
  if (own === undefined) return undefined;
  const majority = majorityOf(poll);
  if (own === "" || own === majority) return "agreed";
  const remains = (node: NodeId): boolean => [majority, ""].includes(digests.get(node));
  if (majority !== undefined && new Quorum(configuration).reached(remains)) return "outvoted";
  if (!isClosed || !digests.has(leader)) return undefined;
  if (majority !== undefined) return "disputed";
  const others = member === leader ? [...digests.values()] : [digests.get(leader)];
  return others.every((digest) => digest === "" || digest === own) ? "agreed" : "disputed";
}

/** The digest of most voters that hold the tree. A sole voter is no proof against an observer. */
function majorityOf({ digests, configuration }: Poll): string | undefined {
  const all = votersOf(configuration)
    .filter((voter) => !configuration.witnesses.includes(voter))
    .map((voter) => digests.get(voter));
  return all.find((one) => all.filter((it) => it === one).length > Math.max(1, all.length / 2));
}
