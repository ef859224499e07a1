import { type Configuration, type NodeId, Quorum, votersOf } from "@meridian/consensus";

/**
 * What a round of comparison says of one member's state.
 *
 * - `agreed`: it is the majority's or, without a majority, that of all voters.
 * - `outvoted`: a majority has another state, and is a quorum without this member.
 * - `wrong`: it is known to be wrong, but the cluster may need this member's vote.
 * - `disputed`: the leader's differs from another member's, and this member is one of the two.
 * - `unproven`: it is the leader's, which is disputed.
 */
export const verdicts = ["agreed", "outvoted", "wrong", "disputed", "unproven"] as const;

/** One of `verdicts`. */
export type Verdict = (typeof verdicts)[number];

/** The reports of one round. */
export interface Poll {
  /** The digests so far, by member. That of a witness is empty. */
  readonly digests: ReadonlyMap<NodeId, string>;
  /** The members that have seen their own data change without a command. */
  readonly damaged: ReadonlySet<NodeId>;
  readonly configuration: Configuration;
  readonly leader: NodeId;
  /** Whether no further digest is awaited. */
  readonly isClosed: boolean;
  /** Whether a member may have copied the leader's state during the present dispute. */
  readonly isCopied: boolean;
}

/** Ends the digest of a member that cannot read one of its values, whose hash it still has. */
export const lossMark = " less a value";

/** Judges a member's digest. Returns undefined while the verdict depends on missing digests. */
export function verdictOn(member: NodeId, poll: Poll): Verdict | undefined {
  const digests = new Map([...poll.digests].map(([node, it]) => [node, it.replace(lossMark, "")]));
  const verdict = verdictOnState(member, { ...poll, digests });
  const own = digests.get(member) ?? "";
  return verdict === "agreed" && own !== poll.digests.get(member)
    ? verdictOnLoss(member, own, poll)
    : verdict;
}

/** A member that lacks a value gives no wrong answer. So it serves until it can be rebuilt. */
function verdictOnLoss(member: NodeId, whole: string, poll: Poll): Verdict | undefined {
  const { digests, configuration, leader, isClosed } = poll;
  const having = (digest: string) => [...digests.keys()].filter((it) => digests.get(it) === digest);
  const intact = having(whole);
  const lacking = having(whole + lossMark).sort();
  const isQuorum = (nodes: readonly NodeId[]): boolean =>
    new Quorum(configuration).reached((it) => nodes.includes(it) || digests.get(it) === "");
  if (intact.length > 0 && isQuorum(intact)) return "outvoted";
  if (!isClosed) return undefined;
  // The cluster needs the votes of some of them, so they copy the leader's data one at a time.
  const isNext = intact.includes(leader) && lacking[0] === member;
  return isNext && isQuorum([...intact, ...lacking.slice(1)]) ? "outvoted" : "agreed";
}

function verdictOnState(member: NodeId, poll: Poll): Verdict | undefined {
  const { digests, configuration, isClosed } = poll;
  const own = digests.get(member);
  if (own === undefined) return undefined;
  if (own === "") return "agreed";
  const majority = provenMajorityOf(poll);
  if (own === majority) return "agreed";
  if (majority === undefined) return isClosed ? withoutMajority(member, own, poll) : undefined;
  const remains = (node: NodeId): boolean => [majority, ""].some((it) => it === digests.get(node));
  if (new Quorum(configuration).reached(remains)) return "outvoted";
  return isClosed ? "wrong" : undefined;
}

function withoutMajority(member: NodeId, own: string, poll: Poll): Verdict | undefined {
  const { digests, damaged, leader } = poll;
  const differs = (node: NodeId): boolean => ![own, "", undefined].includes(digests.get(node));
  if (damaged.has(member) && trusted(poll).some(differs)) return "wrong";
  if (!digests.has(leader)) return undefined;
  // A member that has seen its own damage casts no doubt on a sound one.
  const rivals = [...digests.keys()].filter(
    (node) => differs(node) && (damaged.has(member) || !damaged.has(node)),
  );
  if (rivals.length > 0) return member === leader || differs(leader) ? "disputed" : "unproven";
  // A dispute does not end because the other side has gone away.
  return trusted(poll).every((node) => digests.has(node)) ? "agreed" : undefined;
}

/** Copies of the leader's state prove nothing against a sound member that has another state. */
function provenMajorityOf(poll: Poll): string | undefined {
  const { digests, damaged, leader, isClosed, isCopied } = poll;
  const majority = majorityOf(poll);
  if (!isCopied || (digests.get(leader) ?? majority) !== majority) return majority;
  const isOpposed = [...digests].some(
    ([node, it]) => ![majority, ""].includes(it) && !damaged.has(node),
  );
  return isClosed && !isOpposed ? majority : undefined;
}

/** The voters that hold the tree, and know of no damage to it. */
function trusted({ configuration, damaged }: Poll): readonly NodeId[] {
  const { witnesses } = configuration;
  return votersOf(configuration).filter((it) => !witnesses.includes(it) && !damaged.has(it));
}

/** The digest of most trusted voters. One alone counts only against a member that is damaged. */
function majorityOf(poll: Poll): string | undefined {
  const all = trusted(poll).map((voter) => poll.digests.get(voter));
  if (all.length === 1 && poll.damaged.size === 0) return undefined;
  return all.find((one) => all.filter((it) => it === one).length > all.length / 2);
}
