import {
  type Configuration,
  membersOf,
  type NodeId,
  Quorum,
  transitionProblem,
  type VoterGroup,
  votersOf,
} from "@meridian/consensus";
import { noteOf, wasRemoved, withNote, withRemovals } from "./member-note.ts";
import { isGroupMember, type TopologyNode } from "@meridian/serving";
import { baseName } from "@meridian/wire/member-name";

/** Members to add, remove, promote or demote, all in one step. */
export interface MembershipChange {
  /** The members to add. They start as learners. An empty `role` or `group` selects the default. */
  readonly add: readonly NewMember[];
  readonly promote: readonly { readonly node: NodeId; readonly group: string }[];
  readonly demote: readonly NodeId[];
  readonly remove: readonly NodeId[];
}

/** A member to be added. */
export interface NewMember {
  readonly node: NodeId;
  readonly region: string;
  readonly role: string;
  readonly group: string;
  readonly address: string;
  readonly addressFrom: Readonly<Record<string, string>>;
}

/** The state against which a change is validated. */
export interface Surroundings {
  readonly cluster: string;
  /** The newest configuration, joint or not. */
  readonly configuration: Configuration;
  /** The nodes that the settings name, including former members. */
  readonly configured: readonly TopologyNode[];
  /** Every known node of the platform. */
  readonly topology: readonly TopologyNode[];
  /** Whether a member has responded within the last election timeout. */
  readonly isHeard: (node: NodeId) => boolean;
}

/** The reason a change is refused. It becomes the error's hint, so it is part of the API. */
type PlanRefusal =
  | "unknown-member"
  | "unknown-group"
  | "name-used"
  | "address-used"
  | "last-voter"
  | "loses-quorum"
  | "held"
  | "mixed-versions"
  | "witness"
  | "unsafe";

/** The result of planning a change. */
export type Plan =
  | { readonly kind: "nothing" }
  | { readonly kind: "change"; readonly to: Configuration }
  | { readonly kind: "refused"; readonly reason: PlanRefusal; readonly message: string };

/**
 * Turns a change into the configuration to propose. Parts that are already in effect are skipped.
 */
export function planChange(change: MembershipChange, surroundings: Surroundings): Plan {
  const draft = new MembershipDraft(surroundings);
  try {
    for (const member of change.add) draft.add(member);
    for (const { node, group } of change.promote) draft.promote(node, group);
    for (const node of change.demote) draft.demote(node);
    for (const node of change.remove) draft.remove(node);
    const to = draft.finish();
    if (to === undefined) return { kind: "nothing" };
    return { kind: "change", to: stepTo(to, surroundings) };
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    return { kind: "refused", reason: error.reason, message: error.message };
  }
}

/** Thrown to abort planning. It never escapes this module. */
class Refused extends Error {
  readonly reason: PlanRefusal;

  constructor(reason: PlanRefusal, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** A mutable copy of the membership, to which the parts of a change are applied. */
class MembershipDraft {
  readonly #surroundings: Surroundings;
  readonly #voters: Map<string, { readonly weight: number; voters: readonly NodeId[] }>;
  readonly #removed: NodeId[] = [];
  #configuration: Configuration;
  #learners: readonly NodeId[];
  #witnesses: readonly NodeId[];
  #isChanged = false;

  constructor(surroundings: Surroundings) {
    const { configuration } = surroundings;
    this.#surroundings = surroundings;
    this.#configuration = configuration;
    const groups = configuration.groups.map(({ name, ...group }) => [name, group] as const);
    this.#voters = new Map(groups);
    // A site without voters is in no configuration, so only the settings still name it.
    for (const { group } of this.#ofGroup(surroundings.configured)) {
      if (group !== "" && !this.#voters.has(group))
        this.#voters.set(group, { weight: 1, voters: [] });
    }
    this.#learners = configuration.learners;
    this.#witnesses = configuration.witnesses;
  }

  add(member: NewMember): void {
    const { topology } = this.#surroundings;
    const { node, address } = member;
    const known = topology.find((entry) => entry.node === node);
    if (this.#isMember(node)) {
      if (known?.address === address) return;
      const message = `${node} is already a member, at ${known?.address ?? "an unknown address"}`;
      throw new Refused("name-used", `${message}: choose another name`);
    }
    if (wasRemoved(this.#configuration, node)) {
      const message = `${node} is the name of a removed member`;
      throw new Refused("name-used", `${message}; names cannot be reused: choose another name`);
    }
    if (known !== undefined) {
      const message = `${node} is the name of a node of ${known.cluster} (${known.role})`;
      throw new Refused("name-used", `${message}: choose another name`);
    }
    // A machine that lost its data rejoins at the address of the member that it replaces.
    const neighbour = topology.find((entry) => {
      return entry.address === address && baseName(entry.node) !== baseName(node);
    });
    if (neighbour !== undefined) {
      const message = `${address} is already the address of ${neighbour.node}`;
      throw new Refused("address-used", `${message}: give ${node} a different address`);
    }
    const isWitness = member.role === "witness";
    const global = isWitness ? "witness" : "global-voter";
    const isGroup = this.#ofGroup(topology).length > 0;
    const role = isGroup ? global : "regional-observer";
    const group = isGroup ? this.#groupFor(member, isWitness) : "";
    this.#configuration = withNote(this.#configuration, node, { ...member, role, group });
    this.#learners = [...this.#learners, node];
    this.#isChanged = true;
  }

  promote(node: NodeId, wanted: string): void {
    const present = this.#groupOf(node);
    if (present !== undefined) {
      if (wanted === "" || wanted === present) return;
      const message = `${node} is a voter in site ${present}, not a learner`;
      throw new Refused("unknown-group", `${message}: demote it first to move it to ${wanted}`);
    }
    this.#mustBeMember(node);
    const group = wanted === "" ? this.#meantFor(node) : wanted;
    const into = this.#voters.get(group);
    if (into === undefined) throw this.#noGroup(node, group);
    into.voters = [...into.voters, node];
    this.#learners = this.#learners.filter((learner) => learner !== node);
    if (this.#entryOf(node)?.role === "witness") this.#witnesses = [...this.#witnesses, node];
    this.#isChanged = true;
  }

  demote(node: NodeId): void {
    if (this.#learners.includes(node)) return;
    this.#mustBeMember(node);
    if (this.#witnesses.includes(node)) {
      const message = `${node} is a witness and has no tree to serve as a learner`;
      throw new Refused("witness", `${message}: remove it instead`);
    }
    this.#dropVoter(node);
    this.#learners = [...this.#learners, node];
    this.#isChanged = true;
  }

  remove(node: NodeId): void {
    if (!this.#isMember(node) && wasRemoved(this.#configuration, node)) return;
    this.#mustBeMember(node);
    this.#dropVoter(node);
    this.#learners = this.#learners.filter((learner) => learner !== node);
    this.#witnesses = this.#witnesses.filter((witness) => witness !== node);
    this.#removed.push(node);
    this.#isChanged = true;
  }

  /** Returns the resulting non-joint configuration, or undefined if nothing has changed. */
  finish(): Configuration | undefined {
    if (!this.#isChanged) return undefined;
    const groups: VoterGroup[] = [...this.#voters]
      .filter(([, { voters }]) => voters.length > 0)
      .map(([name, { voters, weight }]) => ({ name, voters, weight }));
    const voters = groups.flatMap((group) => group.voters);
    if (voters.every((voter) => this.#witnesses.includes(voter))) {
      const left = voters.length === 0 ? "no voter" : `only witnesses (${voters.join(", ")})`;
      const message =
        `the change would leave ${left}: ` + "promote other members first, or in the same change";
      throw new Refused("last-voter", message);
    }
    const { heldBy } = this.#configuration;
    if (heldBy !== undefined && !groups.some(({ name }) => name === heldBy)) {
      const message = `leadership is held by site ${heldBy}, which would have no voter left`;
      const advice = "release it first (meridian global release, with the same --cluster)";
      throw new Refused("held", `${message}: ${advice}`);
    }
    const to = { ...this.#configuration, groups, learners: this.#learners };
    const all = { ...to, witnesses: this.#witnesses, outgoingGroups: [], autoLeave: false };
    return this.#removed.length === 0 ? all : withRemovals(all, this.#removed);
  }

  /** The nodes that belong to this cluster, if it is a group. */
  #ofGroup(nodes: readonly TopologyNode[]): readonly TopologyNode[] {
    return nodes.filter((it) => it.cluster === this.#surroundings.cluster && isGroupMember(it));
  }

  #isMember(node: NodeId): boolean {
    return this.#groupOf(node) !== undefined || this.#learners.includes(node);
  }

  #mustBeMember(node: NodeId): void {
    if (this.#isMember(node)) return;
    const { cluster, configuration } = this.#surroundings;
    const gone = wasRemoved(this.#configuration, node) ? ": it was removed" : "";
    const members = membersOf(configuration).join(", ");
    const message = `${node} is not a member of ${cluster}${gone}; expected one of ${members}`;
    throw new Refused("unknown-member", message);
  }

  #groupOf(node: NodeId): string | undefined {
    for (const [name, { voters }] of this.#voters) if (voters.includes(node)) return name;
    return undefined;
  }

  #dropVoter(node: NodeId): void {
    for (const group of this.#voters.values()) {
      group.voters = group.voters.filter((voter) => voter !== node);
    }
  }

  #entryOf(node: NodeId): Pick<TopologyNode, "role" | "group"> | undefined {
    const { topology } = this.#surroundings;
    return noteOf(this.#configuration, node) ?? topology.find((entry) => entry.node === node);
  }

  /** Returns the group that a promoted learner joins if the request does not specify one. */
  #meantFor(node: NodeId): string {
    const [only, ...others] = this.#voters.keys();
    if (only !== undefined && others.length === 0) return only;
    return this.#entryOf(node)?.group ?? "";
  }

  /** Group of a new global member: the requested one, or that of the voters in its region. */
  #groupFor({ node, region, group }: NewMember, isWitness: boolean): string {
    const { topology, configured } = this.#surroundings;
    const near = this.#ofGroup([...topology, ...configured])
      .filter((entry) => entry.region === region)
      .filter(({ role }) => (role === "witness") === isWitness);
    const wanted = group === "" ? (near[0]?.group ?? "") : group;
    if (!this.#voters.has(wanted)) throw this.#noGroup(node, wanted);
    return wanted;
  }

  #noGroup(node: NodeId, group: string): Refused {
    const names = [...this.#voters.keys()].join(", ");
    const found = group === "" ? "found none" : `found ${group}`;
    const message = `expected a site for ${node}, one of ${names}; ${found}`;
    return new Refused("unknown-group", message);
  }
}

/**
 * Returns the next configuration on the way to `to`. This is `to` itself if the old and new quorums
 * always intersect, and a joint configuration otherwise.
 */
function stepTo(to: Configuration, surroundings: Surroundings): Configuration {
  const { configuration: from } = surroundings;
  const isDirect = transitionProblem(from, to) === undefined;
  const step = isDirect ? to : jointOf(from, to);
  const problem = transitionProblem(from, step);
  if (problem !== undefined) throw new Refused("unsafe", `the change would be unsafe: ${problem}`);
  mustKeepQuorum(step, surroundings);
  return step;
}

/**
 * Builds the joint configuration. A departing witness remains a witness while it has a vote;
 * otherwise it would be eligible to lead.
 */
function jointOf(from: Configuration, to: Configuration): Configuration {
  const leaving = from.witnesses.filter((witness) => !to.witnesses.includes(witness));
  const witnesses = [...to.witnesses, ...leaving];
  return { ...to, witnesses, outgoingGroups: from.groups, autoLeave: true };
}

/** Refuses a step that could not be committed, since it would leave the group stuck. */
function mustKeepQuorum(step: Configuration, { isHeard }: Surroundings): void {
  if (new Quorum(step).reached(isHeard)) return;
  const silent = votersOf(step).filter((voter) => !isHeard(voter));
  const message =
    "the change would leave no quorum of reachable voters (not responding: " +
    `${silent.join(", ")})`;
  throw new Refused("loses-quorum", `${message}: restart or remove them first`);
}
