import type { Core, Leader } from "../core.ts";
import { heartbeatTime } from "../election/lease-promises.ts";
import type { Entry, NodeId } from "../log/entry.ts";
import type { MessageOf } from "../messages/message-of.ts";
import type { Progress } from "./progress.ts";

/**
 * Number of leases without progress after which a follower's catch-up counts as stalled. On a slow
 * link, one large entry may take half that time.
 */
const restLeases = 60;

/** Sends every follower what it is missing: new entries, a newer commit index, or a snapshot. */
export function replicate(core: Core, leader: Leader): void {
  if (!leader.dirty) return;
  leader.dirty = false;
  const slices = new Slices(core);
  for (const [id, progress] of leader.progress) {
    while (progress.ready && hasNews(core, progress)) {
      if (!sendAppend(core, id, progress, slices, progress.state === "replicate")) break;
    }
  }
}

/**
 * Sends heartbeats. Those that only confirm reads go to voters alone. Each heartbeat carries the
 * newest read round, so the next one makes up for a lost one.
 */
export function sendHeartbeats(core: Core, leader: Leader, votersOnly: boolean): void {
  const { id, term, voters } = core;
  const context = leader.reads.newest;
  const sentMs = heartbeatTime(core, leader);
  for (const [to, progress] of leader.progress) {
    if (votersOnly && !voters.has(to)) continue;
    const commit = Math.min(progress.match, core.log.commitIndex);
    progress.sentCommit = Math.max(progress.sentCommit, commit);
    const heartbeat = { type: "heartbeat", from: id, to, term, commit, context } as const;
    core.send(sentMs === undefined ? heartbeat : { ...heartbeat, sentMs });
  }
}

/**
 * Handles a follower's response to an append. Returns true if the commit index may have advanced.
 */
export function onAppendAnswer(
  core: Core,
  leader: Leader,
  message: MessageOf<"append-answer">,
): boolean {
  const progress = leader.progress.get(message.from);
  if (progress === undefined || message.index > core.log.lastIndex) return false;
  progress.heard(core.now);
  leader.dirty = true;
  if (message.reject) {
    progress.retreat(message.index, agreement(core, progress, message));
    return false;
  }
  const advanced = progress.advance(message.index);
  if (progress.match >= core.log.commitIndex) progress.movedTick = undefined;
  if (!advanced && !(progress.state === "probe" && progress.match === message.index)) return false;
  if (progress.state === "probe") {
    progress.becomeReplicate();
  } else if (progress.state === "replicate") {
    progress.inflight.freeTo(message.index);
  } else if (progress.match + 1 >= core.log.firstIndex) {
    // The follower has the snapshot or something newer, so replication resumes from here.
    progress.becomeProbe();
    progress.becomeReplicate();
  }
  return advanced;
}

/**
 * Handles a follower's heartbeat response. A follower that is behind is sent an append even while
 * paused, since the previous append may have been lost. On a slow link it may also still be in
 * flight, so the probe is repeated without entries.
 */
export function onHeartbeatAnswer(
  core: Core,
  leader: Leader,
  message: MessageOf<"heartbeat-answer">,
): void {
  const progress = leader.progress.get(message.from);
  if (progress === undefined) return;
  progress.heard(core.now);
  const isAsked = progress.state === "probe" && progress.paused;
  progress.paused = false;
  if (progress.state === "snapshot") return;
  if (progress.match < core.log.lastIndex || progress.state === "probe") {
    sendAppend(core, message.from, progress, isAsked ? undefined : new Slices(core), false);
    leader.dirty = true;
  }
}

/**
 * Followers that are catching up from a snapshot, each with the index after which it still needs
 * the log. If the leader compacts beyond it, the follower needs another snapshot.
 */
export function catchingUp(core: Core): ReadonlyMap<NodeId, number> {
  const needed = new Map<NodeId, number>();
  if (core.role.kind !== "leader") return needed;
  const restTicks = restLeases * core.timing.leaseTicks;
  for (const [id, progress] of core.role.progress) {
    const index = progress.neededIndex(core.now, restTicks);
    if (index !== undefined) needed.set(id, index);
  }
  return needed;
}

/** Whether this member has the entries or snapshot needed to bring a follower up to date. */
export function canFeed(core: Core, to: NodeId, progress: Progress): boolean {
  return core.log.term(progress.next - 1) !== undefined || snapshotFor(core, to) !== undefined;
}

/** Whether the leader has anything new to send to the follower. */
function hasNews(core: Core, progress: Progress): boolean {
  if (progress.state === "probe" || progress.next <= core.log.lastIndex) return true;
  // The follower can commit only the entries that it has received.
  const { sentCommit, next } = progress;
  return core.log.commitIndex > sentCommit && sentCommit < next - 1;
}

/**
 * Sends one append, possibly empty, or a snapshot. Returns false if neither could be sent. With
 * `mayBeQuiet`, an empty append needs no response; otherwise it probes the follower's log. If
 * `slices` is omitted, the append has no entries.
 */
function sendAppend(
  core: Core,
  to: NodeId,
  progress: Progress,
  slices: Slices | undefined,
  mayBeQuiet: boolean,
): boolean {
  const { log, id, term } = core;
  const index = progress.next - 1;
  const logTerm = log.term(index);
  if (logTerm === undefined) return sendSnapshot(core, to, progress);
  const full = progress.state === "replicate" && progress.inflight.full;
  const entries = full || slices === undefined ? [] : slices.from(progress.next);
  if (entries === undefined) {
    progress.paused = true;
    return false;
  }
  const commit = log.commitIndex;
  const quiet = mayBeQuiet && index === log.lastIndex ? true : undefined;
  core.send({ type: "append", from: id, to, term, index, logTerm, entries, commit, quiet });
  progress.sent(entries.length, slices?.bytes ?? 0, commit);
  return true;
}

/**
 * Sends a snapshot, but only to a live follower, since nothing else is sent until the driver
 * reports the result.
 */
function sendSnapshot(core: Core, to: NodeId, progress: Progress): boolean {
  const mark = snapshotFor(core, to);
  const silent = core.now - progress.activeTick >= core.timing.leaseTicks;
  if (mark === undefined || silent) {
    progress.paused = true;
    return false;
  }
  const { id, term } = core;
  progress.becomeSnapshot(mark.index);
  core.send({ type: "snapshot", from: id, to, term, mark });
  return true;
}

/**
 * Returns the snapshot to send to a member. A witness has no state machine, so it can send
 * snapshots only to other witnesses.
 */
function snapshotFor(core: Core, to: NodeId): ReturnType<Core["log"]["snapshot"]> {
  const useful = !core.isWitness || core.configuration.witnesses.includes(to);
  return useful ? core.log.snapshot() : undefined;
}

/**
 * Returns the index at which the logs may match, based on the hint in a follower's rejection. The
 * follower's term at that index cannot be lower than the leader's, so the leader also skips its own
 * later terms in one step.
 */
function agreement(core: Core, progress: Progress, message: MessageOf<"append-answer">): number {
  const { log } = core;
  const to = Math.min(message.hint, log.lastIndex);
  const from = Math.max(progress.match, log.firstIndex - 1);
  if (message.logTerm === 0 || to < from) return to;
  return log.lastIndexWithTermAtMost(message.logTerm, from, to);
}

/**
 * Caches the entries for one round of appends. Followers at the same index share one array, which
 * then needs to be encoded only once.
 */
class Slices {
  readonly #core: Core;
  #start = 0;
  #entries: readonly Entry[] | undefined = [];
  /** Sum of `data.byteLength` over the most recent slice. */
  bytes = 0;

  constructor(core: Core) {
    this.#core = core;
  }

  /** Returns the entries from `start` on, or undefined if they are damaged. */
  from(start: number): readonly Entry[] | undefined {
    const { log, limits } = this.#core;
    if (start === this.#start) return this.#entries;
    this.#start = start;
    this.bytes = 0;
    this.#entries =
      start > log.lastIndex
        ? []
        : log.intactEntries(start, log.lastIndex + 1, limits.appendBytesMax);
    for (const entry of this.#entries ?? []) this.bytes += entry.data.byteLength;
    return this.#entries;
  }
}
