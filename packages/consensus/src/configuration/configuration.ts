import type { Configuration, NodeId, VoterGroup } from "../log/entry.ts";

/** Encodes and decodes the configurations stored in log entries. */
export interface ConfigurationCodec {
  encode(configuration: Configuration): Uint8Array;
  decode(data: Uint8Array): Configuration;
}

/** Creates a configuration with a single voter group and a simple majority quorum. */
export function majority(
  voters: readonly NodeId[],
  learners: readonly NodeId[] = [],
): Configuration {
  return {
    groups: [{ name: "voters", voters, weight: 1 }],
    learners,
    witnesses: [],
    outgoingGroups: [],
    autoLeave: false,
  };
}

/**
 * All voters, without duplicates. A joint configuration includes both the old and the new voters.
 */
export function votersOf(configuration: Configuration): NodeId[] {
  const voters = new Set<NodeId>();
  for (const group of configuration.groups) for (const id of group.voters) voters.add(id);
  for (const group of configuration.outgoingGroups) for (const id of group.voters) voters.add(id);
  return [...voters];
}

/** All voters and learners, without duplicates. The leader sends entries to them. */
export function membersOf(configuration: Configuration): NodeId[] {
  return [...new Set([...votersOf(configuration), ...configuration.learners])];
}

/**
 * Whether the configuration is joint, that is, in transition between two sets of voters. Raft
 * paper, section 6.
 */
export function isJoint(configuration: Configuration): boolean {
  return configuration.outgoingGroups.length > 0;
}

/**
 * Returns the configuration that follows a joint one. Witnesses that lose their vote are dropped
 * from the witness list.
 */
export function leaveJoint(configuration: Configuration): Configuration {
  const left = { ...configuration, outgoingGroups: [], autoLeave: false };
  const voters = votersOf(left);
  return { ...left, witnesses: left.witnesses.filter((id) => voters.includes(id)) };
}

/**
 * Whether leadership is pinned to another voter group, so that this member must not campaign or
 * accept a transfer.
 */
export function isHeldBack(configuration: Configuration, id: NodeId): boolean {
  const { groups, outgoingGroups, heldBy } = configuration;
  if (heldBy === undefined) return false;
  const holds = ({ name, voters }: VoterGroup): boolean => name === heldBy && voters.includes(id);
  return !groups.some(holds) && !outgoingGroups.some(holds);
}

/** Returns the reason a configuration is invalid, or undefined if it is valid. */
export function configurationProblem(configuration: Configuration): string | undefined {
  const { groups, outgoingGroups, learners, witnesses } = configuration;
  const problem = groupsProblem(groups) ?? groupsProblem(outgoingGroups);
  if (problem !== undefined) return problem;
  const incoming = new Set(groups.flatMap((group) => group.voters));
  const voters = new Set(votersOf(configuration));
  if (incoming.size === 0 && outgoingGroups.length > 0) return "the change would leave no voters";
  if (new Set(learners).size !== learners.length) return "a learner is listed twice";
  if (learners.some((id) => incoming.has(id))) return "a learner is also a voter";
  if (witnesses.some((id) => !voters.has(id))) return "a witness is not a voter";
  if (voters.size > 0 && [...incoming].every((id) => witnesses.includes(id))) {
    return "every voter is a witness";
  }
  const { heldBy } = configuration;
  if (heldBy === undefined) return undefined;
  // A change that removes the group that holds leadership must release or reassign the hold.
  const holder = groups.find(({ name }) => name === heldBy);
  if (holder === undefined) return "the site that holds leadership does not exist";
  if (holder.voters.every((id) => witnesses.includes(id))) {
    return "the site that holds leadership has no voter that is eligible to lead";
  }
  return undefined;
}

/**
 * Returns the reason a configuration change is unsafe, or undefined if it is safe. A change is safe
 * if the old and new quorums always intersect. This holds for entering or leaving a joint
 * configuration, adding or removing one voter in one group, and changing learners and witnesses.
 */
export function transitionProblem(from: Configuration, to: Configuration): string | undefined {
  const problem = configurationProblem(to);
  if (problem !== undefined) return problem;
  if (to.incarnation !== undefined && to.incarnation !== from.incarnation) {
    return "only a forced configuration can start a new incarnation";
  }
  if (isJoint(from)) {
    return !isJoint(to) && sameGroups(from.groups, to.groups)
      ? undefined
      : "a joint configuration must be left before the next change";
  }
  if (isJoint(to)) {
    return sameGroups(from.groups, to.outgoingGroups)
      ? undefined
      : "the outgoing sites differ from the current ones";
  }
  return changedVoters(from.groups, to.groups) <= 1
    ? undefined
    : "the change affects more than one voter: use a joint configuration";
}

function groupsProblem(groups: readonly VoterGroup[]): string | undefined {
  const names = new Set(groups.map((group) => group.name));
  if (names.size !== groups.length) return "two sites share a name";
  const voters = groups.flatMap((group) => group.voters);
  if (new Set(voters).size !== voters.length) return "a voter is listed twice";
  for (const { voters: members, weight } of groups) {
    if (members.length === 0) return "a site has no voters";
    if (!Number.isSafeInteger(weight) || weight <= 0) return "a weight is not a positive integer";
  }
  return undefined;
}

function sameGroups(one: readonly VoterGroup[], other: readonly VoterGroup[]): boolean {
  return one.length === other.length && changedVoters(one, other) === 0;
}

/**
 * Returns the total number of voters added and removed, or Infinity if the groups or weights
 * differ.
 */
function changedVoters(one: readonly VoterGroup[], other: readonly VoterGroup[]): number {
  if (one.length !== other.length) return Infinity;
  let changed = 0;
  for (const group of one) {
    const twin = other.find((candidate) => candidate.name === group.name);
    if (twin === undefined || twin.weight !== group.weight) return Infinity;
    changed += group.voters.filter((id) => !twin.voters.includes(id)).length;
    changed += twin.voters.filter((id) => !group.voters.includes(id)).length;
  }
  return changed;
}
