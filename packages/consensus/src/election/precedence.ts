import { isHeldBack } from "../configuration/configuration.ts";
import type { Core } from "../core.ts";
import type { NodeId } from "../log/entry.ts";
import type { MessageOf } from "../messages/message-of.ts";
import { becomeFollower } from "../role.ts";

/**
 * Yields to a member that was just granted a pre-vote, to avoid competing campaigns. This member
 * delays its own campaign by about one lease. If the other member has precedence, this member also
 * stops requesting pre-votes. Messages within a region arrive long before a cross-region quorum
 * responds, so most collisions are resolved before a new term starts.
 *
 * A member yields once per term, and again only after two election timeouts, which leaves it more
 * than one timeout to campaign undisturbed. A member that keeps losing pre-votes, through lost
 * responses or rejections, therefore cannot block the election of another. Pre-votes are granted
 * regardless of this rule. Only timers and pre-campaigns depend on it; votes and terms do not.
 */
export function giveWay(core: Core, message: MessageOf<"vote" | "pre-vote">): void {
  const { role, timing, now } = core;
  const { from } = message;
  if (!core.configuration.witnesses.includes(from)) core.fullVoterTick = now;
  if (core.summoned || (isHeldBack(core.configuration, from) && !core.heldBack)) return;
  const second = comesFirst(core, message);
  if (second) core.precededTick = now;
  if (role.kind === "pre-candidate" && !second) {
    // The other member may have ignored this member's request while its lease was valid.
    if (core.voters.has(from)) askBack(core, from);
    return;
  }
  const { electionTicks, electionJitterTicks, leaseTicks } = timing;
  if (now - core.gaveWayTick < 2 * (electionTicks + electionJitterTicks)) return;
  core.gaveWayTick = now;
  if (role.kind !== "pre-candidate") {
    core.electionElapsed = Math.max(0, core.electionElapsed - leaseTicks);
    return;
  }
  becomeFollower(core, core.term, undefined);
  core.electionElapsed = electionTicks - leaseTicks;
}

/**
 * Whether this member, which won the pre-vote at `wonTick`, should let a member with precedence
 * campaign first. The other member must have requested pre-votes recently. This applies only after
 * pre-votes have failed for a long time, when all members may win theirs at once, for example as
 * regions reconnect. The wait lasts at most one lease.
 */
export function isTurnOfOther(core: Core, wonTick: number): boolean {
  const { timing, now, askedInVain, precededTick, electionElapsed, electionTimeout } = core;
  if (!askedInVain || core.summoned || now - wonTick >= timing.leaseTicks) return false;
  // A new request would discard the responses received so far.
  if (electionElapsed >= electionTimeout) return false;
  return now - precededTick < timing.electionTicks + timing.electionJitterTicks;
}

/**
 * Whether a witness should yield to a campaigning full voter whose log is equally up to date. If
 * the witness won, it would only transfer leadership, at the cost of another election. The wait is
 * bounded, so that a voter whose requests go unanswered cannot block all other candidates.
 */
export function yieldsToFullVoter(core: Core): boolean {
  const { isWitness, summoned, now, timing, fullVoterTick } = core;
  const waitTicks = timing.electionTicks + timing.electionJitterTicks;
  if (!isWitness || summoned || now - fullVoterTick >= 2 * waitTicks) return false;
  core.yieldsSinceTick ??= now;
  return now - core.yieldsSinceTick < yieldsMax * waitTicks;
}

/** Maximum number of election timeouts that a witness waits for a full voter to win. */
const yieldsMax = 4;

function askBack(core: Core, to: NodeId): void {
  const { id: from, term, log } = core;
  const { lastIndex: index, lastTerm: logTerm } = log;
  core.send({ type: "pre-vote", from, to, term: term + 1, index, logTerm, transfer: false });
}

/**
 * Whether the sender has precedence over this member. The criteria are, in order: a longer log,
 * eligibility to remain leader, the order of groups in the configuration, and the name. Members
 * with the same configuration all reach the same result.
 */
export function comesFirst(
  core: Core,
  { from, index, logTerm }: MessageOf<"vote" | "pre-vote">,
): boolean {
  const { log } = core;
  if (index !== log.lastIndex || logTerm !== log.lastTerm) return log.isUpToDate(index, logTerm);
  const theirs = placeOf(core, from);
  const own = placeOf(core, core.id);
  return theirs === own ? from < core.id : theirs < own;
}

function placeOf({ configuration }: Core, id: NodeId): number {
  const { groups, witnesses } = configuration;
  const group = groups.findIndex(({ voters }) => voters.includes(id));
  const interim = witnesses.includes(id) || isHeldBack(configuration, id);
  return (interim ? groups.length : 0) + (group === -1 ? groups.length : group);
}
