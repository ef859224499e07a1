import type { Core, Leader } from "../core.ts";
import { holdsLease } from "../election/lease-promises.ts";
import type { MessageOf } from "../messages/message-of.ts";
import type { ReadRound } from "./reads.ts";
import { sendHeartbeats } from "../replication/replication.ts";
import { refuseRead } from "../role.ts";

/**
 * Starts a read on this member. A leader handles the read, and a follower forwards it to the
 * leader. The read is refused if no leader is known. `timed` is true if the driver sampled the time
 * after the read arrived.
 */
export function requestRead(core: Core, context: number, timed: boolean): void {
  const { role, id, term } = core;
  if (role.kind === "leader") {
    requestAtLeader(core, role, { from: undefined, context }, timed);
  } else if (
    role.kind === "follower" &&
    role.leader !== undefined &&
    role.reads.add(context, core.now)
  ) {
    core.send({ type: "read-index", from: id, to: role.leader, term, context });
  } else {
    core.reads.push({ context, index: undefined });
  }
}

/** Handles a read that a follower forwarded. */
export function onReadIndex(core: Core, message: MessageOf<"read-index">, timed: boolean): void {
  const { role } = core;
  if (role.kind === "leader" && role.progress.has(message.from)) {
    requestAtLeader(core, role, { from: message.from, context: message.context }, timed);
  } else {
    refuseRead(core, message);
  }
}

/** Handles the leader's response to a forwarded read. */
export function onReadIndexAnswer(core: Core, message: MessageOf<"read-index-answer">): void {
  const { role } = core;
  if (role.kind !== "follower" || role.leader !== message.from) return;
  const { context, index, reject } = message;
  if (role.reads.take(context)) core.reads.push({ context, index: reject ? undefined : index });
}

/**
 * Starts a heartbeat round for the pending reads, once the leader's commit index is known to be
 * current.
 */
export function startReads(core: Core, leader: Leader): void {
  const { reads } = leader;
  if (!reads.startable || !leader.committedInTerm) return;
  reads.start(core.log.commitIndex);
  confirmReads(core, leader);
  if (reads.pending) sendHeartbeats(core, leader, true);
}

/** Completes the reads in all rounds that a quorum has confirmed. */
export function confirmReads(core: Core, leader: Leader): void {
  const number = core.quorum.committedIndex(leader.readRoundOf);
  for (const round of leader.reads.takeConfirmed(number)) answer(core, round);
}

/**
 * Records a follower's heartbeat response, which proves that it still recognized this leader after
 * the round started.
 */
export function onReadConfirmed(
  core: Core,
  leader: Leader,
  message: MessageOf<"heartbeat-answer">,
): void {
  const progress = leader.progress.get(message.from);
  const { context } = message;
  if (progress === undefined || context <= progress.readRound) return;
  if (context > leader.reads.newest) return;
  progress.readRound = context;
  confirmReads(core, leader);
}

/**
 * Fails forwarded reads that have been pending for an election timeout, on the assumption that the
 * request or response was lost.
 */
export function expireReads(core: Core): void {
  const { role, now, timing } = core;
  if (role.kind !== "follower") return;
  for (const context of role.reads.takeOlder(now - timing.electionTicks)) {
    core.reads.push({ context, index: undefined });
  }
}

function requestAtLeader(
  core: Core,
  leader: Leader,
  request: ReadRound["requests"][number],
  timed: boolean,
): void {
  if (timed && !core.isWitness && holdsLease(core, leader)) {
    answer(core, { index: core.log.commitIndex, requests: [request] });
  } else if (core.isWitness || !leader.reads.add(request)) refuseRead(core, request);
}

function answer(core: Core, round: Pick<ReadRound, "index" | "requests">): void {
  const { id, term } = core;
  const { index } = round;
  for (const { from, context } of round.requests) {
    if (from === undefined) core.reads.push({ context, index });
    else {
      core.send({
        type: "read-index-answer",
        from: id,
        to: from,
        term,
        context,
        index,
        reject: false,
      });
    }
  }
}
