import type { Operation, Tree } from "@meridian/tree";
import type { Clock } from "../clock.ts";
import { FairQueue } from "./fair-queue.ts";

/** The weight that a store may always have in the log. A small write weighs 1. */
const sizeMin = 32;
/** The data that costs the log as much as one small write. */
const bytesPerWeight = 4 * 1024;
/** A delete of more keys has this weight, so that a store's large deletes go one at a time. */
const countedKeysMax = 1_024;
/** The time that writes may queue in the log, or half of the usual latency if that is more. */
const queuedMsMax = 25;
/** The usual latency is measured once in each period of the wall clock, so at all nodes at once. */
const periodMs = 10_000;

/** A write that asks for its turn. Exactly one of its callbacks is called. */
export interface WindowWrite {
  /** The flows of a store take equal turns. See `flowOf`. */
  readonly flow: string;
  readonly weight: number;
  /** A write that still waits after this time is refused. */
  readonly untilMs: number;
  /** Whether the caller has left. */
  readonly isDropped?: (() => boolean) | undefined;
  /** Submits the write. It must call `onEnd` once, when the write has its outcome. */
  readonly start: (onEnd: () => void) => void;
  readonly refuse: () => void;
}

/**
 * Keeps a store's backlog of writes out of the log, which all stores share in order of arrival.
 *
 * Suppose that a write usually takes 5 ms, and a store has 2,000 writers. With all their writes in
 * the log, a neighbour's would wait for a second. So the window shrinks while the store's writes
 * take more than 30 ms, and the rest wait here. It grows while they are quick, so a distant quorum
 * gets as many as it needs. This is congestion control by delay, as in TCP Vegas and BBR.
 */
export class WriteWindow {
  readonly #clock: Pick<Clock, "nowMs" | "wallMs" | "defer">;
  readonly #waiting = new FairQueue<WindowWrite>();
  #size = sizeMin;
  #inFlight = 0;
  #period = NaN;
  /** The least latency in this period. Until that is known, the window has its least size. */
  #usualMs = Infinity;
  /** When `admits` last said no. */
  #fullAtMs = -Infinity;
  #isScheduled = false;

  constructor(clock: Pick<Clock, "nowMs" | "wallMs" | "defer">) {
    this.#clock = clock;
  }

  get isIdle(): boolean {
    return this.#inFlight === 0 && this.#waiting.size === 0;
  }

  /** Starts a write now, or in its turn. */
  offer(write: WindowWrite): void {
    if (this.#waiting.size === 0 && this.#hasRoom()) this.#start(write);
    else this.#waiting.add(write.flow, write.weight, write);
  }

  /** Whether a write may `enter`, for a port that leaves its backlog in its clients' sockets. */
  admits(): boolean {
    if (this.#hasRoom()) return true;
    this.#fullAtMs = this.#clock.nowMs();
    return false;
  }

  /**
   * Counts a write until the result is called. A write that was refused or abandoned has not
   * passed the log, so its time says nothing about that.
   */
  enter(weight: number): (hasPassed: boolean) => void {
    this.#notePeriod();
    const period = this.#period;
    const sinceMs = this.#clock.nowMs();
    this.#inFlight += weight;
    return (hasPassed) => {
      this.#inFlight -= weight;
      if (hasPassed && period === this.#period) this.#adapt(weight, sinceMs);
      this.#schedule();
    };
  }

  #notePeriod(): void {
    const period = Math.floor(this.#clock.wallMs() / periodMs);
    if (period !== this.#period) {
      this.#period = period;
      this.#usualMs = Infinity;
    }
  }

  #hasRoom(): boolean {
    this.#notePeriod();
    return this.#inFlight < (this.#usualMs === Infinity ? sizeMin : this.#size);
  }

  #start({ weight, start }: WindowWrite): void {
    const end = this.enter(weight);
    let hasEntered = false;
    start(() => end(hasEntered));
    hasEntered = true;
  }

  /** Doubles or halves the window in one round trip. */
  #adapt(weight: number, sinceMs: number): void {
    const tookMs = this.#clock.nowMs() - sinceMs;
    this.#usualMs = Math.min(this.#usualMs, tookMs);
    if (tookMs > this.#usualMs + Math.max(queuedMsMax, this.#usualMs / 2))
      this.#size = Math.max(sizeMin, this.#size - weight / 2);
    else if (this.#waiting.size > 0 || this.#fullAtMs >= sinceMs) this.#size += weight;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    this.#clock.defer(() => {
      const nowMs = this.#clock.nowMs();
      for (let next = this.#waiting.peek(); next; next = this.#waiting.peek()) {
        const isOver = nowMs > next.untilMs || next.isDropped?.() === true;
        if (!isOver && !this.#hasRoom()) break;
        this.#waiting.take();
        if (isOver) next.refuse();
        else this.#start(next);
      }
      this.#isScheduled = false;
    });
  }
}

/**
 * The flow of a connection's write. Its deletes have their own, so that they pass its backlog: a
 * client that gives up on a lock deletes its key only once, and ignores a refusal.
 */
export function flowOf(operation: Operation, connection: string): string {
  const isDelete =
    operation.kind === "values"
      ? operation.operations.every(({ kind }) => kind !== "put")
      : operation.kind === "close-session";
  return isDelete ? `${connection} deletes` : connection;
}

/** A whole number that grows with an operation's changes and their data. */
export function weightOf(operation: Operation, { values }: Tree): number {
  if (values.mayDeleteMore(operation, countedKeysMax)) return countedKeysMax;
  if (operation.kind !== "values") return 1;
  let changes = 0;
  let bytes = 0;
  for (const step of operation.operations) {
    if (step.kind === "put") bytes += step.data?.byteLength ?? 0;
    if (step.kind === "put" || step.kind.startsWith("clear")) changes += 1;
  }
  return weightOfChanges(changes, bytes);
}

/** The weight of a write with so many changes, and so many bytes in all. */
export function weightOfChanges(changes: number, bytes: number): number {
  return Math.max(1, changes) + Math.floor(bytes / bytesPerWeight);
}
