import { isHeldBack } from "../configuration/configuration.ts";
import type { Core } from "../core.ts";
import type { NodeId } from "../log/entry.ts";
import { isPromised } from "./lease-promises.ts";
import { lead } from "../replication/leading.ts";
import type { Message } from "../messages/message.ts";
import type { MessageOf } from "../messages/message-of.ts";
import { comesFirst, giveWay, isTurnOfOther, yieldsToFullVoter } from "./precedence.ts";
import {
  becomeCandidate,
  becomeFollower,
  becomePreCandidate,
  restartElectionTimer,
} from "../role.ts";
import { traceOwnVote } from "../trace.ts";
import type { Votes } from "./votes.ts";

/** Starts a pre-vote, which asks the voters whether this member could win an election. */
export function preCampaign(core: Core): void {
  if (!core.promotable) return;
  if (yieldsToFullVoter(core)) return restartElectionTimer(core);
  const votes = becomePreCandidate(core);
  if (votes.result(core.quorum) === "won") campaign(core, false);
  else askForVotes(core);
}

/**
 * Ends the wait of a member that has given its leader up. It campaigns, unless the wait ends with
 * the request of a `rival` that has precedence. Its own requests then go out ahead of its response,
 * so the rival gives way before it has won.
 */
export function takeTurn(core: Core, rival?: MessageOf<"vote" | "pre-vote">): void {
  const { role } = core;
  if (role.kind !== "follower" || role.awaitsTurn !== true) return;
  role.awaitsTurn = false;
  if (core.eager && (rival === undefined || !comesFirst(core, rival))) preCampaign(core);
}

/**
 * Starts a new term and requests votes. The candidate's own vote counts once it is durable; see
 * `countOwnVote`.
 */
export function campaign(core: Core, transfer: boolean): void {
  if (!core.promotable) return;
  becomeCandidate(core, transfer);
  traceOwnVote(core, "Send");
  askForVotes(core);
}

/** Repeats the vote request, unless the first one is still waiting for the disk. */
export function repeatQuestion(core: Core): void {
  const { role } = core;
  const asked = role.kind !== "candidate" || core.durability.settled(core.term, core.vote);
  if (asked) askForVotes(core);
}

/**
 * Requests votes from the voters that have not responded. A message may have been lost, or the
 * voter may still have been following the old leader.
 */
function askForVotes(core: Core): void {
  const { role, id, log } = core;
  if (role.kind !== "candidate" && role.kind !== "pre-candidate") return;
  const candidate = role.kind === "candidate";
  const type = candidate ? "vote" : "pre-vote";
  const term = candidate ? core.term : core.term + 1;
  const transfer = candidate && role.transfer;
  const { lastIndex: index, lastTerm: logTerm } = log;
  for (const to of core.voters) {
    if (to === id || role.votes.has(to)) continue;
    core.send({ type, from: id, to, term, index, logTerm, transfer });
  }
}

/** Counts a candidate's own vote once it is durable. */
export function countOwnVote(core: Core): void {
  const { role } = core;
  if (role.kind !== "candidate" || !core.durability.settled(core.term, core.vote)) return;
  if (!role.votes.has(core.id)) traceOwnVote(core, "Receive");
  count(core, role.votes, core.id, true);
}

/**
 * Whether a voter ignores vote requests because it recently heard from its leader. Raft thesis,
 * section 4.2.3.
 */
function inLease(core: Core): boolean {
  if (core.role.kind === "leader") return true;
  return core.leader !== undefined && core.now - core.heardTick < core.timing.leaseTicks;
}

/**
 * Whether to ignore a vote request as premature: it is for a later term while the leader is alive,
 * or for any term while a leader's lease may depend on this member. Requests caused by a leadership
 * transfer are never ignored.
 */
export function ignores(core: Core, message: Message): boolean {
  if (message.type !== "vote" && message.type !== "pre-vote") return false;
  if (message.type === "vote" && message.transfer) return false;
  // A leader that campaigns has lost its lead.
  if (message.from === core.leader) return isPromised(core);
  return isPromised(core) || (message.term > core.term && inLease(core));
}

/**
 * Responds to a vote or pre-vote request. Learners respond too, since they may have been promoted
 * without knowing it yet. A member that lost its log rejects every candidate, because it cannot
 * compare logs.
 */
export function onVoteRequest(core: Core, message: MessageOf<"vote" | "pre-vote">): void {
  const { id } = core;
  const { from: to } = message;
  const type = message.type === "vote" ? "vote-answer" : "pre-vote-answer";
  const ahead = message.type === "pre-vote" && message.term > core.term;
  const free = core.vote === undefined && core.leader === undefined;
  const may = core.recovery === undefined && (core.vote === to || free || ahead);
  const behind = !core.log.isUpToDate(message.index, message.logTerm);
  if (behind && core.heldBack && !isHeldBack(core.configuration, to)) core.reliefTick = core.now;
  if (!may || behind) {
    core.send({ type, from: id, to, term: core.term, reject: true });
    return;
  }
  if (message.type === "vote") {
    core.vote = to;
    restartElectionTimer(core);
  }
  core.send({ type, from: id, to, term: message.term, reject: false });
  if (message.type === "pre-vote" && ahead) giveWay(core, message);
}

/** Handles a response to a vote or pre-vote request. */
export function onVoteAnswer(
  core: Core,
  message: MessageOf<"vote-answer" | "pre-vote-answer">,
): void {
  const { role } = core;
  const { from, reject, term } = message;
  if (message.type === "vote-answer") {
    if (role.kind === "candidate") count(core, role.votes, from, !reject);
    return;
  }
  if (role.kind !== "pre-candidate") return;
  if (!reject && term !== core.term + 1) return;
  count(core, role.votes, from, !reject);
}

function count(core: Core, votes: Votes, voter: NodeId, granted: boolean): void {
  votes.record(voter, granted);
  const result = votes.result(core.quorum);
  if (result === "lost") {
    becomeFollower(core, core.term, undefined);
  } else if (result === "won") {
    if (core.role.kind === "candidate") lead(core);
    else campaignInTurn(core);
  }
}

/** Campaigns if a quorum would vote for this member, unless another member has precedence. */
export function campaignInTurn(core: Core): void {
  const { role } = core;
  if (role.kind !== "pre-candidate" || role.votes.result(core.quorum) !== "won") return;
  if (yieldsToFullVoter(core)) return becomeFollower(core, core.term, undefined);
  role.wonTick ??= core.now;
  if (!isTurnOfOther(core, role.wonTick)) campaign(core, false);
}
