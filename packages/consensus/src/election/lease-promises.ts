import type { Core, Leader } from "../core.ts";
import type { MessageOf } from "../messages/message-of.ts";
import { acknowledgedIndex } from "../sites/sites.ts";

/** Updates the lease clock with the driver's time. The clock never goes backwards. */
export function tellTime(core: Core, nowMs: number | undefined): void {
  if (nowMs !== undefined) core.nowMs = Math.max(core.nowMs, nowMs);
}

/**
 * The send time for heartbeats to carry, if any. Leases need it, and so does a leader that cannot
 * have a quorum confirm it through a read.
 */
export function heartbeatTime(core: Core, leader: Leader): number | undefined {
  const isOvertaken = core.site !== undefined && acknowledgedIndex(core) > core.log.commitIndex;
  const awaitsCommit = !leader.committedInTerm || isOvertaken;
  const isNeeded = core.lease !== undefined || core.isWitness || awaitsCommit;
  return isNeeded && core.nowMs > 0 ? Math.floor(core.nowMs) : undefined;
}

/** See `Raft.confirmedMs`. */
export function confirmedMs({ id, role, quorum, nowMs }: Core): number | undefined {
  if (role.kind !== "leader") return undefined;
  const sentMs = quorum.committedIndex((member) =>
    member === id ? nowMs : (role.progress.get(member)?.confirmedMs ?? 0),
  );
  return sentMs > 0 ? sentMs : undefined;
}

/**
 * Whether this member is still bound by its promise to the leader not to vote for another member.
 */
export function isPromised({ lease, now, timing, owedTicks }: Core): boolean {
  if (now < owedTicks) return true;
  return lease !== undefined && now - lease.promisedTick < timing.leaseTicks;
}

/** Renews this member's promise to the leader when it responds to a heartbeat. */
export function promise({ lease, now }: Core): void {
  if (lease !== undefined) lease.promisedTick = now;
}

/**
 * Records the promise in a voter's response to a heartbeat. A response that states no duration
 * promises nothing: the voter does not use leases, or runs a release that states none.
 */
export function onPromise(
  core: Core,
  leader: Leader,
  { from, sentMs, leaseMs }: MessageOf<"heartbeat-answer">,
): void {
  const progress = leader.progress.get(from);
  if (progress === undefined || sentMs === undefined || sentMs > core.nowMs) return;
  progress.confirmedMs = Math.max(progress.confirmedMs, sentMs);
  if (leaseMs === undefined) return;
  progress.promisedUntilMs = Math.max(progress.promisedUntilMs, sentMs + leaseMs);
}

/**
 * Whether the leader's lease is valid at the last known time. There is no lease before the first
 * commit of the term, since the commit index may be behind an earlier leader's. There is also none
 * during a transfer, or for the rest of a term in which the leader asked a voter to campaign: that
 * request may arrive late, and it overrides the voters' promises.
 */
export function holdsLease(core: Core, leader: Leader): boolean {
  if (core.lease === undefined || !leader.committedInTerm) return false;
  if (leader.transfer !== undefined || leader.urged) return false;
  const untilMs = core.quorum.committedIndex((member) =>
    member === core.id ? Infinity : (leader.progress.get(member)?.promisedUntilMs ?? 0),
  );
  return core.nowMs < untilMs;
}
