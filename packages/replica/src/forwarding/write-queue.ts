import { isSampled, type OfferedWrite, type WriteOutcome } from "@meridian/serving";
import { invariant, OpenRequests } from "@meridian/transport";
import type { Applied, Command } from "@meridian/tree";
import { DrainRate } from "./drain-rate.ts";

/** A write that has been accepted but not yet applied. */
export class AcceptedWrite {
  readonly session: number;
  readonly sequence: number;
  readonly attachment: number;
  /** The encoded command; empty once the write is settled. */
  bytes: Uint8Array;
  readonly repeatable: boolean;
  /** The write's trace context, or "" if it is not traced. */
  readonly traceparent: string;
  deadlineAtMs: number;
  done: (outcome: WriteOutcome) => void;
  /** Whether a leader may have received the write, and may still commit it. */
  sent = false;
  /** The term for which the write was last sent. */
  term = 0;
  /** See `OfferedWrite`. */
  readonly ticket: OfferedWrite["ticket"];
  /** See `OfferedWrite`. */
  readonly isForwarded: boolean;
  /** See `OfferedWrite`. */
  isDropped: OfferedWrite["isDropped"];
  /** Since when the write is in doubt: it is not sent while the log has yet to show its fate. */
  doubtedAtMs: number | undefined = undefined;
  settled = false;
  /** When the queue accepted the write. */
  takenAtMs = 0;
  /** See `OfferedWrite`. */
  charge: OfferedWrite["charge"];
  /** What the ledger has charged for it. */
  holding: { release(): void } | undefined = undefined;

  // Copy the fields one by one, because spreading this many creates a 1,500-byte object.
  constructor(write: OfferedWrite) {
    this.session = write.session;
    this.sequence = write.sequence;
    this.attachment = write.attachment ?? 0;
    this.bytes = write.bytes;
    this.repeatable = write.repeatable;
    const { traceparent = "" } = write;
    this.traceparent = isSampled(traceparent) ? traceparent : "";
    this.deadlineAtMs = write.deadlineAtMs;
    this.done = write.done;
    this.ticket = write.ticket;
    this.isForwarded = write.isForwarded ?? false;
    this.isDropped = write.isDropped;
    this.charge = write.charge;
  }
}

/** Limits for a write queue. */
export interface WriteQueueLimits {
  readonly writesMax: number;
  readonly writeBytesMax: number;
  /**
   * Limits the queue to what the cluster can complete in this time, if its rate is known. Defaults
   * to 500.
   */
  readonly waitMaxMs?: number;
}

const defaultWaitMaxMs = 500;
/** Number of writes that are accepted regardless of the cluster's throughput. */
const writesMin = 1_024;
/** The ledger gives one caller 7/8 of a pool. */
const reserveFactor = 8 / 7;
/** The limits leave room for what the ledger lends. See `Pool.lends`. */
const overdraftFactor = 2.5;
/** Below this part of its capacity, the queue is no contested resource, and charges nothing. */
const unchargedShare = 1 / 32;
/** Retry delay while the cluster's throughput is unknown. */
const retryMs = 50;
const retryMaxMs = 1_000;

const nothing = new Uint8Array(0);
const ignore = (): void => undefined;

/** Maximum total size of pending writes while space is being reclaimed on a full disk. */
const deleteBytesMax = 64 * 1024;

/** Maximum number of empty request tables kept for reuse. */
const spareMax = 64;

/**
 * The pending writes of one session, keyed by sequence number. All of them arrived on the same
 * stream.
 */
interface Issued {
  readonly attachment: number;
  readonly writes: OpenRequests<AcceptedWrite>;
}

/** Writes that are not sent, because a caller has left. */
type Dropped = Set<AcceptedWrite>;

/**
 * Writes that this node has accepted from its clients but not yet applied, in arrival order. The
 * leader receives them in this order. When the leader changes, all of them are resent, and the
 * sessions' sequence numbers filter out duplicates. As in ZooKeeper, each member responds to its
 * own clients when it applies the entry itself.
 *
 * A write without a session has no such number, so the queue learns its fate from the log. Suppose
 * it was sent for term 7, whose leader has promised to append it in that term or never. The terms
 * of a log never decrease. So once this member has applied an entry of term 8 without meeting the
 * write, the write can never commit. It is sent again only if this node holds its client's
 * connection, and that client still waits. Otherwise it is reported as undone.
 */
export class WriteQueue {
  /** The latest term whose leader has made that promise. */
  boundTerm: number = -1;
  readonly #doubted = new Set<AcceptedWrite>();
  readonly #limits: Required<WriteQueueLimits>;
  readonly #nowMs: () => number;
  readonly #rate: DrainRate;
  #order: AcceptedWrite[] = [];
  /** Index in `#order` up to which writes have been sent to the current leader. */
  #sentUpTo = 0;
  #settledCount = 0;
  /** Whether a traced write has passed through the queue. */
  #hasRecorded = false;
  #bytes = 0;
  #narrowBytes = Infinity;
  #isReclaiming = false;
  readonly #sessions = new Map<number, Issued>();
  /**
   * Empty request tables kept for reuse, because a new table would have to grow with each burst of
   * writes.
   */
  readonly #spare: OpenRequests<AcceptedWrite>[] = [];

  /** `nowMs` is a monotonic clock. */
  constructor(limits: WriteQueueLimits, nowMs: () => number) {
    this.#limits = { waitMaxMs: defaultWaitMaxMs, ...limits };
    this.#nowMs = nowMs;
    this.#rate = new DrainRate(this.#limits.waitMaxMs / 2);
  }

  /** Trace contexts of the writes, in order; undefined if no write has ever been traced. */
  traceparentsOf(writes: readonly AcceptedWrite[]): readonly string[] | undefined {
    return this.#hasRecorded ? writes.map(({ traceparent }) => traceparent) : undefined;
  }

  /** The pending writes that their callers could not send again. */
  get unrepeatable(): readonly AcceptedWrite[] {
    return this.#order.filter(({ settled, repeatable }) => !settled && !repeatable);
  }

  get size(): number {
    return this.#order.length - this.#settledCount;
  }

  /**
   * Limits the total size of pending writes when disk or memory is scarce. A single larger write is
   * still accepted, unless `isReclaiming` is set because a snapshot needs the space on a full disk.
   */
  narrow(bytesMax: number, isReclaiming: boolean): void {
    this.#narrowBytes = isReclaiming ? deleteBytesMax : bytesMax;
    this.#isReclaiming = isReclaiming;
  }

  /**
   * Suggested delay before retrying a refused write. About half of the queue will have drained by
   * then.
   */
  get retryAfterMs(): number {
    const { perMs } = this.#rate;
    if (perMs === undefined) return retryMs;
    return Math.min(retryMaxMs, Math.max(retryMs, Math.ceil(this.size / perMs / 2)));
  }

  /** Whether any write has not been sent to the current leader yet. */
  get hasUnsent(): boolean {
    for (let place = this.#sentUpTo; place < this.#order.length; place += 1) {
      const write = this.#order[place];
      if (write?.settled === false && write.doubtedAtMs === undefined) return true;
      this.#sentUpTo = place + 1;
    }
    return false;
  }

  /**
   * Adds a write. Returns false if the queue is full. A retry of a pending write receives that
   * write's result, and the first attempt completes with an unknown outcome.
   */
  add(write: AcceptedWrite): boolean {
    const { attachment } = write;
    let issued = this.#sessions.get(write.session);
    if (issued !== undefined && issued.attachment > attachment) {
      write.done({ kind: "unavailable" });
      return true;
    }
    if (issued !== undefined && issued.attachment < attachment) {
      this.#leave(issued);
      issued = undefined;
    }
    const repeated = issued?.writes.get(write.sequence);
    if (repeated !== undefined) {
      const { done } = repeated;
      repeated.done = write.done;
      repeated.deadlineAtMs = Math.max(repeated.deadlineAtMs, write.deadlineAtMs);
      done({ kind: "unknown" });
      return true;
    }
    if (!this.#hasRoomFor(write, issued)) return false;
    if (issued === undefined) {
      issued = { attachment, writes: this.#spare.pop() ?? new OpenRequests() };
      this.#sessions.set(write.session, issued);
    }
    write.takenAtMs = this.#nowMs();
    if (write.traceparent !== "") this.#hasRecorded = true;
    issued.writes.set(write.sequence, write);
    this.#bytes += write.bytes.byteLength;
    this.#order.push(write);
    return true;
  }

  /**
   * Returns the next unsent writes and marks them as sent for `term`. Returns at most `bytesMax`
   * bytes, but at least one write. Ends those whose callers have left.
   */
  takeUnsent(bytesMax: number, term: number): readonly AcceptedWrite[] {
    const taken: AcceptedWrite[] = [];
    let dropped: Dropped | undefined;
    let bytes = 0;
    while (this.#sentUpTo < this.#order.length) {
      const write = this.#order[this.#sentUpTo];
      if (write === undefined) break;
      const isDue = !write.settled && write.doubtedAtMs === undefined;
      if (isDue && write.isDropped?.(write.sequence) === true) {
        dropped = this.#withDropped(write, dropped ?? new Set());
      } else if (isDue && dropped?.has(write) !== true) {
        bytes += write.bytes.byteLength;
        if (taken.length > 0 && bytes > bytesMax) break;
        if (write.ticket) invariant(write.ticket.term === term, "a ticket holds for one term");
        write.sent = true;
        write.term = term;
        taken.push(write);
      }
      this.#sentUpTo += 1;
    }
    if (dropped !== undefined) this.#drop(dropped);
    return taken;
  }

  /** Marks writes that the leader refused, and all later ones, for resending. */
  rewind(refused: readonly AcceptedWrite[]): void {
    const first = refused.find((write) => !write.settled);
    const sentUpTo = this.#sentUpTo;
    if (first !== undefined) this.#sentUpTo = this.#order.indexOf(first);
    invariant(this.#sentUpTo >= 0, "a write stays in the queue until it is answered");
    invariant(this.#sentUpTo <= sentUpTo, "a rewind skips no unsent write");
  }

  /** Ends the unsent writes whose tickets have lapsed with the start of `term`. */
  endTickets(term: number): void {
    for (const write of this.#order) {
      const hasLapsed = write.ticket !== undefined && write.ticket.term < term;
      if (hasLapsed && !write.sent && !write.settled) this.#settle(write, { kind: "unavailable" });
    }
  }

  /** Resends every retryable write after the leader changed or responses were lost. */
  resendAll(): void {
    this.#sentUpTo = 0;
    this.doubt(this.#order);
  }

  /**
   * Marks writes that a leader may have accepted. Those that must not be applied twice wait for
   * their fate, or complete with an unknown outcome if the log cannot show it.
   */
  doubt(writes: readonly AcceptedWrite[]): void {
    for (const write of writes) {
      if (write.settled || !write.sent || write.repeatable || this.#doubted.has(write)) continue;
      if (write.term === this.boundTerm) {
        write.doubtedAtMs = this.#nowMs();
        this.#doubted.add(write);
      } else this.#settle(write, { kind: "unknown" });
    }
  }

  /**
   * Queues or ends the doubted writes of terms before `appliedTerm`, and returns whether there were
   * any. `applied` must have seen every command since they were sent, with no snapshot between.
   */
  resendLost(appliedTerm: number): boolean {
    if (this.#doubted.size === 0) return false;
    const lost = new Set([...this.#doubted].filter(({ term }) => term < appliedTerm));
    if (lost.size === 0) return false;
    for (const write of lost) {
      this.#doubted.delete(write);
      write.sent = false;
      write.doubtedAtMs = undefined;
    }
    // They go to the end, because a rewind relies on the order in which writes were sent.
    const isKept = (write: AcceptedWrite): boolean => !lost.has(write);
    this.#sentUpTo = this.#order.slice(0, this.#sentUpTo).filter(isKept).length;
    this.#order = [...this.#order.filter(isKept), ...lost];
    const nowMs = this.#nowMs();
    this.#drop([...lost].filter((write) => write.isForwarded || write.deadlineAtMs <= nowMs));
    this.endTickets(appliedTerm);
    return true;
  }

  /**
   * Ends the doubts that the leader of `term` has outlived, with an unknown outcome. Only a
   * connection broke, so no later term is coming to decide them.
   */
  giveUpOutlived(term: number, heardAtMs: number): void {
    for (const write of this.#doubted) {
      const isOutlived = write.term === term && (write.doubtedAtMs ?? Infinity) < heardAtMs;
      if (isOutlived) this.#settle(write, { kind: "unknown" });
    }
  }

  /** Responds to the client of an applied command, if that client is waiting on this node. */
  applied(command: Command, applied: Applied, index: number = applied.index): void {
    const issued = this.#sessions.get(command.session);
    const write = issued?.writes.get(command.sequence);
    if (issued === undefined || write === undefined) return;
    // The write arrived too late on an earlier stream. The same write is in flight on the current
    // one.
    const isVoid = applied.result.kind === "failed" && applied.result.code === "SESSION_MOVED";
    if (isVoid && (command.attachment ?? 0) < issued.attachment) return;
    const nowMs = this.#nowMs();
    this.#rate.left(nowMs, nowMs - write.takenAtMs);
    // The result may be that of an earlier entry, or the entry that of an earlier stream.
    const isEarlier = applied.index < index || (command.attachment ?? 0) < write.attachment;
    const isRepeat = isEarlier && command.session !== 0;
    this.#settle(write, {
      kind: "applied",
      applied: isRepeat ? { ...applied, isRepeat } : applied,
    });
  }

  /**
   * Fails writes whose deadline has passed, along with all later writes from the same session. The
   * client will resend them all; sending a later write on its own would reorder them.
   */
  expire(nowMs: number): void {
    const late = new Set<number>();
    for (const write of this.#order) {
      if (write.settled) continue;
      if (write.deadlineAtMs > nowMs && !late.has(write.session)) continue;
      if (write.session !== 0) late.add(write.session);
      this.#settle(write, { kind: write.sent ? "unknown" : "unavailable" });
    }
  }

  /**
   * Whether the queue has room for a write. The ledger divides what the cluster completes in
   * `waitMaxMs` among the clients, so a flood is refused at once and the queue stays short. It
   * lends more to small users. The platform's own writes, which open and close sessions,
   * are admitted beyond that, so that idle clients do not lose their sessions under overload.
   */
  #hasRoomFor(write: AcceptedWrite, issued: Issued | undefined): boolean {
    const { writesMax, writeBytesMax, waitMaxMs } = this.#limits;
    const { size } = this;
    const { session, charge, bytes } = write;
    const allBytes = this.#bytes + bytes.byteLength;
    if (size >= writesMax || allBytes > writeBytesMax) return false;
    if (allBytes > this.#narrowBytes && this.#isTooWide(write)) return false;
    if (charge === undefined) return true;
    const wanted = Math.max(writesMin, (this.#rate.perMs ?? Infinity) * waitMaxMs);
    const capacity = Math.min(reserveFactor * wanted, writesMax / overdraftFactor);
    const capacityBytes = Math.min(writeBytesMax, this.#narrowBytes) / overdraftFactor;
    if (size < unchargedShare * capacity && this.#bytes < unchargedShare * capacityBytes)
      return true;
    const holding = charge(capacity);
    write.holding = holding;
    const isSmall =
      session !== 0 && (issued?.writes.size ?? 0) < wanted / (this.#sessions.size + 1);
    return holding.borrow(1 + Math.floor((bytes.byteLength * capacity) / capacityBytes), isSmall);
  }

  /** Whether a write beyond `narrow` is refused. The ledger judges a client's. */
  #isTooWide({ session, repeatable, charge }: AcceptedWrite): boolean {
    if (session === 0 && repeatable) return false;
    return this.#isReclaiming || (charge === undefined && this.size > 0);
  }

  /**
   * Drops a session's queued writes when the client resends them on another stream, starting from
   * the first unanswered one. All earlier copies are dropped together, since sending only some of
   * them would reorder the writes.
   */
  #leave({ writes }: Issued): void {
    for (const write of writes.values()) {
      // An earlier write's callback may have settled this write.
      if (write.settled) continue;
      this.#settle(write, { kind: write.sent ? "unknown" : "unavailable" });
    }
  }

  /** Adds a write and, as in `expire`, the later ones of its session. */
  #withDropped(write: AcceptedWrite, dropped: Dropped): Dropped {
    if (dropped.has(write)) return dropped;
    dropped.add(write);
    if (write.session === 0) return dropped;
    for (const other of this.#sessions.get(write.session)?.writes.values() ?? [])
      if (other.sequence > write.sequence) dropped.add(other);
    return dropped;
  }

  /** Ends writes that are not in doubt. Only a repeatable one may have a copy under way. */
  #drop(writes: Iterable<AcceptedWrite>): void {
    for (const write of writes) {
      // An earlier write's callback may have settled this write.
      if (write.settled) continue;
      this.#settle(write, { kind: write.sent && write.repeatable ? "unknown" : "unavailable" });
    }
  }

  #settle(write: AcceptedWrite, outcome: WriteOutcome): void {
    invariant(!write.settled, "a write is answered once");
    write.settled = true;
    if (write.doubtedAtMs !== undefined) this.#doubted.delete(write);
    this.#bytes -= write.bytes.byteLength;
    this.#settledCount += 1;
    invariant(this.size > 0 || this.#bytes === 0, "an empty write queue counts no bytes");
    const writes = this.#sessions.get(write.session)?.writes;
    writes?.delete(write.sequence);
    if (writes?.size === 0) {
      this.#sessions.delete(write.session);
      if (this.#spare.length < spareMax) this.#spare.push(writes);
    }
    this.#shrink();
    const { done } = write;
    // The queue keeps settled writes for a while, but releases their data.
    write.bytes = nothing;
    write.done = ignore;
    write.holding?.release();
    write.holding = write.charge = write.isDropped = undefined;
    done(outcome);
  }

  /** Removes settled writes from the array in bulk, for amortized constant time per write. */
  #shrink(): void {
    if (this.#settledCount < 1_024 && this.#settledCount < this.#order.length) return;
    if (this.#settledCount * 2 < this.#order.length) return;
    let before = 0;
    for (let place = 0; place < this.#sentUpTo; place += 1) {
      if (this.#order[place]?.settled === true) before += 1;
    }
    this.#order = this.#order.filter((write) => !write.settled);
    this.#sentUpTo -= before;
    this.#settledCount = 0;
  }
}
