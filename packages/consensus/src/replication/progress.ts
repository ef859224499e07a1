import { Inflight } from "./inflight.ts";
import type { Limits } from "../options.ts";

/**
 * How the leader replicates to one follower. "probe" sends one append at a time until the logs are
 * known to match. "replicate" pipelines appends. "snapshot" sends nothing until the follower has
 * received a snapshot. Modeled on etcd's `tracker.Progress`.
 */
export type ProgressState = "probe" | "replicate" | "snapshot";

/** The leader's view of one follower. `next > match` always holds. */
export class Progress {
  readonly inflight: Inflight;
  state: ProgressState = "probe";
  /** Highest index that is known to match the leader's log and to be durable on the follower. */
  match = 0;
  /** Index of the first entry of the next append. */
  next: number;
  /** Whether the leader has stopped sending until the follower responds. */
  paused = false;
  /** In the "snapshot" state, the last index of the snapshot that is being sent. */
  pendingSnapshot = 0;
  /**
   * Tick of the follower's last message in this term. Initialized to the leader's first tick, as a
   * grace period.
   */
  activeTick: number;
  /** Whether the follower has responded at least once in this term. */
  answered = false;
  /**
   * Tick at which the follower last made progress. Set only during catch-up, which lasts from a
   * snapshot until the follower has all committed entries.
   */
  movedTick: number | undefined;
  /** Highest commit index sent to the follower, capped at the entries sent to it. */
  sentCommit = 0;
  /** Newest read round that the follower has confirmed. */
  readRound = 0;
  /** The latest send time that the follower has echoed from a heartbeat, or 0. */
  confirmedMs = 0;
  /** End of the follower's promise, on the leader's clock. Used only with leases. */
  promisedUntilMs = 0;
  /**
   * Present if the follower lost its log in this term: the nonce of its request, and the index it
   * must reach.
   */
  recovery: { readonly nonce: number; readonly target: number } | undefined;

  constructor(next: number, activeTick: number, limits: Limits) {
    this.next = next;
    this.activeTick = activeTick;
    this.inflight = new Inflight(limits.inflightMax, limits.inflightBytesMax);
  }

  /** Records that the follower is alive. */
  heard(tick: number): void {
    this.activeTick = tick;
    this.answered = true;
  }

  /**
   * Whether the follower lost its log and, as far as the leader knows, has not recovered it yet.
   */
  get recovering(): boolean {
    return this.recovery !== undefined && this.match < this.recovery.target;
  }

  /** Resets the progress of a follower that lost its log and must reach `target` again. */
  restart(target: number, nonce: number): void {
    this.recovery = { nonce, target };
    this.match = 0;
    this.movedTick = undefined;
    this.#enter("probe", target + 1);
    this.sentCommit = 0;
  }

  /** Whether an append may be sent now. */
  get ready(): boolean {
    return this.state !== "snapshot" && !this.paused;
  }

  /**
   * Starts probing for the index at which the logs match, or resumes after the snapshot that was
   * sent.
   */
  becomeProbe(): void {
    const after = this.state === "snapshot" ? this.pendingSnapshot : 0;
    this.#enter("probe", Math.max(this.match, after) + 1);
  }

  becomeReplicate(): void {
    this.#enter("replicate", this.match + 1);
  }

  becomeSnapshot(index: number): void {
    this.#enter("snapshot", this.next);
    this.pendingSnapshot = index;
    this.movedTick = this.activeTick;
  }

  /**
   * Index after which the follower needs the log to catch up from a snapshot. Undefined if it is
   * not catching up, or has made no progress for `restTicks`. The driver aborts stalled transfers.
   */
  neededIndex(now: number, restTicks: number): number | undefined {
    if (this.state === "snapshot") return this.pendingSnapshot;
    if (this.movedTick === undefined || now - this.movedTick >= restTicks) return undefined;
    return this.state === "probe" ? this.next - 1 : this.match;
  }

  /** Handles an acknowledgement. Returns true if `match` advanced. */
  advance(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    if (this.movedTick !== undefined) this.movedTick = this.activeTick;
    if (this.next <= index) this.next = index + 1;
    this.paused = false;
    return true;
  }

  /**
   * Handles a rejection. `rejected` is the rejected index, and `hint` is where the logs may match.
   * Returns false if the response is stale. `next` never drops below `match`, regardless of the
   * hint, unless the follower lost its log, in which case `match` may come from stale
   * acknowledgements.
   */
  retreat(rejected: number, hint: number): boolean {
    if (this.state === "replicate") {
      if (rejected <= this.match && this.recovery === undefined) return false;
      this.#believe(hint);
      this.becomeProbe();
      return true;
    }
    if (this.state === "snapshot" || this.next - 1 !== rejected) return false;
    this.#believe(hint);
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.paused = false;
    return true;
  }

  /** Records a sent append of `count` entries, starting at `next` and totaling `bytes`. */
  sent(count: number, bytes: number, commit: number): void {
    if (this.state === "replicate") {
      if (count > 0) {
        this.next += count;
        this.inflight.add(this.next - 1, bytes);
      }
      this.paused = this.inflight.full;
    } else {
      this.paused = true;
    }
    this.sentCommit = Math.max(this.sentCommit, commit);
  }

  #believe(hint: number): void {
    if (this.recovery !== undefined) this.match = Math.min(this.match, hint);
  }

  #enter(state: ProgressState, next: number): void {
    this.state = state;
    this.next = next;
    this.paused = false;
    this.pendingSnapshot = 0;
    this.inflight.clear();
    this.sentCommit = Math.min(this.sentCommit, next - 1);
  }
}
