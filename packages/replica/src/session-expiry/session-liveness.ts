import { invariant } from "@meridian/transport";
import { checkpointIntervalMs, type Session } from "@meridian/tree";

/** Maximum number of keep-alives queued for the next report to the leader. */
const touchedMax = 50_000;
/**
 * How long after its last contact with the leader a member keeps confirming its clients' sessions.
 * This allows for several reports and a round trip of more than a second.
 */
export const contactMaxMs = 1_500;
/**
 * The longest that contact with a leader counts after a quorum has confirmed that leader. Its
 * successor relies on this, so no setting lengthens it.
 */
export const mandateMaxMs = 1_000;
/**
 * Members report several times within this period. A member that has not reported for this long is
 * considered disconnected.
 */
const reportMaxMs = 600;

/** The tree's record of a session. */
interface Timed {
  readonly id: number;
  readonly timeoutMs: number;
  /** How long the session had been silent at its last checkpoint, if any. */
  readonly silentMs?: number;
}

/**
 * Tracks which sessions are alive. Every member records keep-alives from its own clients and
 * reports them to the leader. Only the leader proposes expiry, based on its monotonic clock. As in
 * ZooKeeper, a new leader restarts every session's timeout, but it subtracts the silence recorded
 * in the session's checkpoint.
 *
 * A client measures its session timeout from the last response it received from a member. The
 * leader may learn of that response late or never, because a member whose link has broken keeps
 * responding for up to `contactMaxMs`. The leader therefore adds the time during which each member
 * may have responded after its last report. This applies to every session, because its client may
 * just have moved to another member. Members may also be slow to learn of a new leader: a deposed
 * leader, and the members that can reach only that leader, keep responding for `mandateMaxMs` more.
 */
export class SessionLiveness {
  readonly #marginMs: number;
  /** When this leader last heard from each session. */
  readonly #heard = new Map<number, number>();
  /** When each member last reported to this leader. */
  readonly #reports = new Map<string, number>();
  /** Keep-alives that no leader has confirmed yet, with their times. */
  readonly #touched = new Map<number, number>();
  /** The checkpoints that this leader most recently proposed, which may not be applied yet. */
  readonly #proposed = new Map<number, number>();
  /** The timeouts of the sessions that were last found overdue, whose expiry may be in flight. */
  readonly #expiring = new Map<number, number>();
  #leadsSinceMs: number | undefined;

  /** `stepDownMs` is how long this member leads without responses from a quorum. */
  constructor(stepDownMs: number) {
    this.#marginMs = Math.max(stepDownMs, mandateMaxMs);
  }

  /** Number of tracked sessions. */
  get size(): number {
    return new Set([...this.#heard.keys(), ...this.#touched.keys()]).size;
  }

  /** Records a keep-alive from a client of this node. */
  touch(session: number, nowMs: number): void {
    if (this.#leadsSinceMs !== undefined) this.#heard.set(session, nowMs);
    else if (this.#touched.has(session) || this.#touched.size < touchedMax) {
      this.#touched.set(session, nowMs);
    }
  }

  /**
   * On the leader: records keep-alives that another member reports. Unknown sessions are ignored.
   */
  heard(
    by: string,
    sessions: readonly number[],
    nowMs: number,
    exists: (session: number) => boolean,
  ): void {
    this.#reports.set(by, nowMs);
    for (const session of sessions) {
      if (exists(session)) this.#heard.set(session, nowMs);
    }
  }

  /**
   * On the leader: time since a session was last renewed, or since this member became leader. An
   * in-flight checkpoint is included, so that a renewal also clears that checkpoint. A session
   * whose expiry is in flight stays silent, since no renewal can save it.
   */
  silenceMs(session: number, nowMs: number): number {
    const heardAtMs = this.#heard.get(session) ?? this.#leadsSinceMs ?? nowMs;
    const proposedMs = this.#expiring.get(session) ?? this.#proposed.get(session) ?? 0;
    return Math.max(nowMs - heardAtMs, proposedMs);
  }

  /**
   * On the leader: returns the checkpoints to propose now. Call this once the previous ones are
   * applied.
   */
  checkpoints(
    sessions: Iterable<Session>,
    nowMs: number,
    max: number,
  ): ReadonlyMap<number, number> {
    this.#proposed.clear();
    for (const session of sessions) {
      const intervalMs = checkpointIntervalMs(session);
      if (intervalMs === Infinity) continue;
      const silentMs = Math.floor(nowMs - (this.#heard.get(session.id) ?? nowMs));
      const isDue = silentMs - session.silentMs >= intervalMs && silentMs < session.timeoutMs;
      if (isDue && this.#proposed.set(session.id, silentMs).size >= max) break;
    }
    return this.#proposed;
  }

  /** On the leader: records that the tree has the proposed checkpoints. */
  checkpointsApplied(): void {
    this.#proposed.clear();
  }

  /** Sessions to report to the leader. */
  report(): readonly number[] {
    return [...this.#touched.keys()];
  }

  /** Records that the leader has confirmed the report sent at this time. */
  confirmed(reportedAtMs: number): void {
    for (const [session, atMs] of this.#touched) {
      if (atMs <= reportedAtMs) this.#touched.delete(session);
    }
  }

  /**
   * Compensates for a pause of the leader's process, during which it could not receive keep-alives.
   */
  paused(pauseMs: number, nowMs: number): void {
    if (this.#leadsSinceMs === undefined) return;
    this.#leadsSinceMs = Math.min(this.#leadsSinceMs + pauseMs, nowMs);
    for (const [session, atMs] of this.#heard) {
      this.#heard.set(session, Math.min(atMs + pauseMs, nowMs));
    }
  }

  /** Restarts all timeouts when this member becomes the leader. */
  lead(nowMs: number): void {
    this.#leadsSinceMs = nowMs;
    this.#heard.clear();
    this.#reports.clear();
    this.#touched.clear();
  }

  /** Called when this member is no longer the leader. */
  follow(): void {
    this.#leadsSinceMs = undefined;
    this.#expiring.clear();
    this.#proposed.clear();
    this.#heard.clear();
    this.#reports.clear();
  }

  /** Stops tracking a session that has ended. */
  forget(session: number): void {
    this.#heard.delete(session);
    this.#touched.delete(session);
  }

  /** On the leader: returns the sessions that have been silent for longer than their timeout. */
  overdue(sessions: Iterable<Timed>, nowMs: number, max: number): readonly number[] {
    invariant(this.#leadsSinceMs !== undefined, "only the leader expires sessions");
    const overdue = this.#expiring;
    overdue.clear();
    const vouchedUntilMs = this.#vouchedUntilMs(nowMs);
    const lagMs = this.#reports.size > 0 ? reportMaxMs : 0;
    for (const { id, timeoutMs, silentMs = 0 } of sessions) {
      const heardAtMs = this.#heard.get(id);
      // A member never confirms the renewal of a checkpointed session without the leader.
      const aliveAtMs = vouchedUntilMs - silentMs;
      if (heardAtMs === undefined) this.#heard.set(id, nowMs - silentMs);
      else if (nowMs - Math.max(heardAtMs + lagMs, aliveAtMs) > timeoutMs)
        overdue.set(id, timeoutMs);
      if (overdue.size >= max) break;
    }
    return [...overdue.keys()];
  }

  /**
   * Returns the time until which disconnected members may have confirmed sessions without the
   * leader's knowledge. This covers members that have reported to this leader, and members that
   * followed the previous one.
   */
  #vouchedUntilMs(nowMs: number): number {
    let contactAtMs = (this.#leadsSinceMs ?? -Infinity) + this.#marginMs;
    for (const reportedAtMs of this.#reports.values()) {
      const isSilent = nowMs - reportedAtMs > reportMaxMs;
      if (isSilent) contactAtMs = Math.max(contactAtMs, reportedAtMs);
    }
    return contactAtMs + contactMaxMs;
  }
}
