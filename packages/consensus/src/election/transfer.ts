import { isHeldBack } from "../configuration/configuration.ts";
import type { Core, Leader } from "../core.ts";
import type { NodeId } from "../log/entry.ts";
import { canFeed } from "../replication/replication.ts";
import { becomeFollower } from "../role.ts";

/** Result of a request to transfer leadership: started, or the reason it was refused. */
export type TransferAnswer =
  | "started"
  | "not-leader"
  | "already-leader"
  | "not-a-voter"
  | "witness"
  | "recovering"
  | "held"
  | "in-progress";

/** Starts a transfer of leadership. The target is asked to campaign as soon as it has caught up. */
export function startTransfer(core: Core, to: NodeId): TransferAnswer {
  const { role } = core;
  if (role.kind !== "leader") return "not-leader";
  if (to === core.id) return "already-leader";
  if (!core.voters.has(to)) return "not-a-voter";
  if (core.configuration.witnesses.includes(to)) return "witness";
  if (isHeldBack(core.configuration, to)) return "held";
  if (role.progress.get(to)?.recovering === true) return "recovering";
  if (role.transfer?.to === to) return "started";
  if (role.transfer !== undefined) return "in-progress";
  begin(core, role, to);
  return "started";
}

/**
 * Advances a leader's transfer by one tick. A transfer that takes an election timeout is aborted; a
 * witness then looks for another target.
 */
export function tickTransfer(core: Core, leader: Leader): void {
  const { transfer, handOver } = leader;
  if (transfer !== undefined) {
    transfer.elapsed += 1;
    const { electionTicks, leaseTicks } = core.timing;
    // A witness has the longest election timeout, and all writes wait while it leads.
    if (transfer.elapsed < (core.isWitness && transfer.sent ? leaseTicks : electionTicks)) return;
    leader.transfer = undefined;
    handOver.tried.add(transfer.to);
  }
  if (!wantsOut(core, leader)) return;
  const target = mostUpToDate(core, leader);
  if (target !== undefined) {
    handOver.idle = 0;
    begin(core, leader, target);
    return;
  }
  handOver.idle += 1;
  if (handOver.idle < core.timing.electionTicks) return;
  handOver.idle = 0;
  handOver.tried.clear();
  // No transfer target is available. After this member steps down, another voter may still win an
  // election.
  if (core.isWitness) becomeFollower(core, core.term, undefined);
}

/** Handles a follower's response to an append. `advanced` is true if the follower's log grew. */
export function onTransferProgress(
  core: Core,
  leader: Leader,
  from: NodeId,
  advanced: boolean,
): void {
  const { transfer } = leader;
  const free = transfer === undefined || !transfer.sent;
  if (wantsOut(core, leader) && free && canTakeOver(leader, from)) {
    const complete = leader.matchOf(from) === core.log.lastIndex;
    if (complete && mayLead(core, leader, from)) begin(core, leader, from);
    // A voter that was offline may take a long time to catch up. It stays the target while it makes
    // progress.
    else if (transfer?.to === from && advanced) transfer.elapsed = 0;
  }
  urge(core, leader);
}

/**
 * Steps down because the configuration no longer allows this member to lead. A voter that is caught
 * up may campaign immediately.
 */
export function resign(core: Core, leader: Leader): void {
  const { id, term } = core;
  const to = mostUpToDate(core, leader);
  if (to !== undefined && leader.matchOf(to) === core.log.lastIndex) {
    core.send({ type: "timeout-now", from: id, to, term });
  }
  becomeFollower(core, term, undefined);
}

/**
 * Whether this leader should hand over leadership as soon as possible: it is a witness, or an
 * interim leader for the group that holds leadership.
 */
function wantsOut(core: Core, leader: Leader): boolean {
  return core.isWitness || (leader.interim && core.heldBack);
}

/** Asks the transfer target to campaign. The request is repeated in case it is lost. */
export function repeatUrge(core: Core, leader: Leader): void {
  if (leader.transfer === undefined) return;
  leader.transfer.sent = false;
  urge(core, leader);
}

function begin(core: Core, leader: Leader, to: NodeId): void {
  leader.transfer = { to, elapsed: 0, sent: false };
  leader.dirty = true;
  urge(core, leader);
}

function urge(core: Core, leader: Leader): void {
  const { transfer } = leader;
  if (transfer === undefined || transfer.sent) return;
  const { id, term } = core;
  if (leader.matchOf(transfer.to) !== core.log.lastIndex) return;
  transfer.sent = true;
  leader.urged = true;
  core.send({ type: "timeout-now", from: id, to: transfer.to, term });
}

/** The best target for a transfer: the voter with the most up-to-date log. */
function mostUpToDate(core: Core, leader: Leader): NodeId | undefined {
  let best: NodeId | undefined;
  for (const id of core.voters) {
    const progress = leader.progress.get(id);
    if (progress === undefined || !progress.answered || !mayLead(core, leader, id)) continue;
    if (!canTakeOver(leader, id) || !canFeed(core, id, progress)) continue;
    if (core.now - progress.activeTick >= core.timing.leaseTicks) continue;
    if (best === undefined || progress.match > leader.matchOf(best)) best = id;
  }
  return best;
}

function canTakeOver(leader: Leader, id: NodeId): boolean {
  return !leader.handOver.tried.has(id);
}

/**
 * Whether a member is eligible to lead: it is a full voter, has not lost its log, and is not
 * excluded by a leadership hold.
 */
function mayLead(core: Core, leader: Leader, id: NodeId): boolean {
  if (leader.progress.get(id)?.recovering === true || isHeldBack(core.configuration, id)) {
    return false;
  }
  return core.voters.has(id) && !core.configuration.witnesses.includes(id);
}
