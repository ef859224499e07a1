import { type Configuration, membersOf, votersOf } from "@meridian/consensus";
import { isGroupMember, type TopologyNode } from "@meridian/serving";
import { noteOf } from "./member-note.ts";

/**
 * Returns the platform's nodes, adjusted for membership changes. These are the configured nodes,
 * except that this cluster lists exactly its current members with their current roles. A member
 * whose address is neither configured nor recorded in a note is omitted.
 */
export function currentTopology(
  configured: readonly TopologyNode[],
  cluster: string,
  configuration: Configuration,
): readonly TopologyNode[] {
  const known = new Map(configured.map((entry) => [entry.node, entry]));
  const members = membersOf(configuration).flatMap((node): readonly TopologyNode[] => {
    const note = known.get(node) ?? noteOf(configuration, node);
    if (note === undefined) return [];
    const { region, address, addressFrom } = note;
    const role = roleOf(configuration, node, note.role);
    const group = isGroupMember(note) ? groupOf(configuration, node, note.group) : "";
    return [{ node, region, role, group, address, addressFrom, cluster }];
  });
  // Keep the configured order, since some callers prefer the first node.
  const current = new Map(members.map((entry) => [entry.node, entry]));
  const old = configured.flatMap((entry) => {
    if (entry.cluster !== cluster || entry.role === "edge") return [entry];
    const now = current.get(entry.node);
    return now === undefined ? [] : [now];
  });
  return [...old, ...members.filter(({ node }) => known.get(node)?.cluster !== cluster)];
}

/**
 * Returns the members whose vote does not yet stand in for another's: the learners, and those that
 * a joint configuration promotes. Suppose that a.2 replaces the lost a, beside b and c. Until the
 * change is complete, it needs a quorum of a, b and c, so the loss of b would end the cluster.
 */
export function learnersOf(configuration: Configuration): readonly string[] {
  const { learners, outgoingGroups } = configuration;
  if (outgoingGroups.length === 0) return learners;
  const former = outgoingGroups.flatMap(({ voters }) => voters);
  return membersOf(configuration).filter((node) => !former.includes(node));
}

/** The current role of a member. `meant` is its configured role. */
function roleOf(
  configuration: Configuration,
  node: string,
  meant: TopologyNode["role"],
): TopologyNode["role"] {
  if (configuration.witnesses.includes(node) || meant === "witness") return "witness";
  if (meant === "global-voter") return meant;
  return votersOf(configuration).includes(node) ? "regional-voter" : "regional-observer";
}

/** Voter group of a member. For a learner, the group that it is intended to join. */
function groupOf(configuration: Configuration, node: string, meant: string): string {
  const groups = [...configuration.groups, ...configuration.outgoingGroups];
  return groups.find(({ voters }) => voters.includes(node))?.name ?? meant;
}
