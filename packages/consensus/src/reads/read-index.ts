import type { Core, Leader } from "../core.ts";
import { holdsLease } from "../election/lease-promises.ts";
import type { MessageOf } from "../messages/message-of.ts";
import type { ReadRound } from "./reads.ts";
import { sendHeartbeats } from "../replication/replication.ts";
import { invariant } from "../invariant.ts";
import { refuseRead } from "../role.ts";
import { askNeighbours, permitAtOnce } from "../sites/site-reads.ts";
import { acknowledgedIndex } from "../sites/sites.ts";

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
    if (core.site !== undefined) askNeighbours(core, core.site, context);
  } else {
    core.reads.push({ context, index: undefined });
  }
}

/** Handles a read that a follower forwarded. */
export function onReadIndex(core: Core, message: MessageOf<"read-index">, timed: boolean): void {
  const { role } = core;
  if (role.kind === "leader" && role.progress.has(message.from)) {
    if (core.site !== undefined && permitAtOnce(core, role, message)) return;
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
  reads.start(acknowledgedIndex(core));
  confirmReads(core, leader);
  if (reads.pending) sendHeartbeats(core, leader, true);
}

/** Completes the rounds of reads that a quorum has confirmed, once their index is committed. */
export function confirmReads(core: Core, leader: Leader): void {
  const number = core.quorum.committedIndex(leader.readRoundOf);
  for (const round of leader.reads.takeConfirmed(number, core.log.commitIndex)) answer(core, round);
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
    // A read with a permit only waits for the log. Its repetition would get a later index.
    const awaitsLog = (core.site?.reads.get(context)?.index ?? 0) > core.log.commitIndex;
    if (awaitsLog) role.reads.add(context, now);
    else core.reads.push({ context, index: undefined });
  }
}

function requestAtLeader(
  core: Core,
  leader: Leader,
  request: ReadRound["requests"][number],
  timed: boolean,
): void {
  if (timed && !core.isWitness && holdsLease(core, leader)) {
    answer(core, { index: acknowledgedIndex(core), requests: [request] });
  } else if (core.isWitness || !leader.reads.add(request)) refuseRead(core, request);
}

function answer(core: Core, round: Pick<ReadRound, "index" | "requests">): void {
  const { id, term } = core;
  const { index } = round;
  invariant(index <= core.log.commitIndex, "a read index is committed");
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
