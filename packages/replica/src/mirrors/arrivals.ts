import type { Clock, TracedChange } from "@meridian/serving";
import type { IBookmark, ITransaction } from "@meridian/wire";
import { EarlyTables, tableIn } from "./early-tables.ts";
import { EarlyWrites } from "./early-writes.ts";
import type { Replica } from "../replica.ts";

/** An item from the origin that is waiting to be processed. */
interface Arrival {
  readonly bytes: number;
  /** Proposes the item, or records its content. */
  readonly take: () => void;
  /** The origin's transactions, if the item carries any. */
  readonly transactions?: readonly ITransaction[];
}

/** A proposal that has not been applied yet. */
export interface Proposed {
  readonly bytes: number;
  readonly atMs: number;
  /** Index of the proposal in the region's log. */
  readonly logIndex: number;
  /**
   * The cursor position once the proposal takes effect, or 0 if the proposal does not advance the
   * cursor.
   */
  readonly to: number;
  /** Credit to return to the stream that delivered the proposal; 0 once that stream has ended. */
  costBytes: number;
}

/** What `Arrivals` needs of its `Puller`. */
export interface Intake {
  /** The proposals that have not been applied yet, oldest first. */
  readonly unapplied: readonly Proposed[];
  /** Whether items may be taken. They may not after a proposal has failed or had no effect. */
  isOpen(): boolean;
  /** Whether a snapshot is being applied. */
  isSeeding(): boolean;
  /** Proposes transactions, which move the cursor to index `to`. */
  take(
    to: number,
    transactions: readonly ITransaction[],
    costBytes: number,
    traces?: readonly TracedChange[],
  ): void;
  /** Called when no item is waiting. */
  onEmpty(): void;
}

/**
 * Maximum number of bytes in flight, and per proposal. Local client writes queue behind them for
 * only a few milliseconds per turn, so a backlog does not block those writes.
 */
const underWayBytesMax = 64 * 1024;
const portionBytes = 16 * 1024;
/**
 * Duration after a stream starts during which the origin's backlog is applied one batch at a time,
 * with pauses. This leaves CPU time for local clients; the backlog is already stale anyway.
 */
const gentleMs = 10_000;

/**
 * Queues what arrives from another cluster, and paces it into this cluster's log: in order, in
 * small portions, and only after what it depends on.
 */
export class Arrivals {
  readonly #clock: Clock;
  readonly #intake: Intake;
  readonly #early: EarlyWrites;
  readonly #tables: EarlyTables;
  #arrivals: Arrival[] = [];
  #isTaking = false;
  /** Time until which a backlog is applied with pauses. */
  #gentleUntilMs = -Infinity;
  /** Cancels the pause between backlog batches. Undefined if no pause is in progress. */
  #cancelPause: (() => void) | undefined;

  constructor(origin: string, replica: Replica, clock: Clock, intake: Intake) {
    this.#clock = clock;
    this.#intake = intake;
    this.#early = new EarlyWrites(origin, replica, clock);
    this.#tables = new EarlyTables(origin, replica, clock);
  }

  get isEmpty(): boolean {
    return this.#arrivals.length === 0;
  }

  /** Forgets what the previous stream delivered. The new stream's backlog is taken gently. */
  restart(): void {
    this.#arrivals = [];
    this.#early.reset();
    this.#gentleUntilMs = this.#clock.nowMs() + gentleMs;
  }

  stop(): void {
    this.#arrivals = [];
    this.#cancelPause?.();
  }

  /** Notes a bookmark as soon as it arrives, because it may release a write that waits. */
  onHeard(bookmark: IBookmark): void {
    this.#early.onHeard(bookmark);
    if (this.#early.isWaiting) this.#clock.defer(() => this.takeDue());
  }

  /** Queues an item from the stream. The item waits if the in-flight limit has been reached. */
  add(arrival: Arrival): void {
    this.#arrivals.push(arrival);
    this.takeDue();
  }

  /** Splits a frame before each transaction that may have to wait, so that no earlier one does. */
  addTransactions(
    to: number,
    transactions: readonly ITransaction[],
    costBytes: number,
    traces: readonly TracedChange[],
  ): void {
    const early = this.#early.onFrame(transactions, this.#arrivals.length === 0);
    if (early === undefined && !this.#tables.areSent)
      return this.#addInPortions(to, transactions, costBytes, traces);
    let start = 0;
    for (const [place, next] of transactions.entries()) {
      if (next !== early && (place === 0 || tableIn(next) === undefined)) continue;
      const run = transactions.slice(start, place);
      const end = next.index - 1;
      // The cursor may have to pass a release before the table for `next` is applied.
      this.#arrivals.push({
        bytes: 0,
        transactions: run,
        take: () => this.#intake.take(end, run, 0),
      });
      start = place;
    }
    this.#addInPortions(to, transactions.slice(start), costBytes, traces);
  }

  /** Splits the content of one frame, so that no proposal takes long to apply. */
  #addInPortions(
    to: number,
    transactions: readonly ITransaction[],
    costBytes: number,
    traces: readonly TracedChange[],
  ): void {
    const size = Math.max(1, Math.floor((transactions.length * portionBytes) / (costBytes || 1)));
    let leftBytes = costBytes;
    let start = 0;
    for (let from = 0; from < transactions.length; from += size) {
      const portion = transactions.slice(from, from + size);
      const isLast = from + size >= transactions.length;
      const bytes = isLast ? leftBytes : Math.min(leftBytes, portionBytes);
      const end = isLast ? to : (portion.at(-1)?.index ?? to);
      const after = start;
      const own = traces.filter(({ index }) => index > after && index <= end);
      leftBytes -= bytes;
      start = end;
      this.add({
        bytes,
        transactions: portion,
        take: () => this.#intake.take(end, portion, bytes, own),
      });
    }
  }

  /** Number of bytes proposed but not yet applied. */
  get #underWayBytes(): number {
    return this.#intake.unapplied.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get #isGentle(): boolean {
    return !this.#intake.isSeeding() && this.#clock.nowMs() < this.#gentleUntilMs;
  }

  /** Yields the CPU after a backlog batch, for twice as long as the batch took. */
  pauseAfter(last: Proposed | undefined): void {
    const clock = this.#clock;
    if (last === undefined || last.bytes < portionBytes / 2) return;
    if (!this.#isGentle || this.#cancelPause !== undefined) return;
    this.#cancelPause = clock.after(2 * (clock.nowMs() - last.atMs), () => {
      this.#cancelPause = undefined;
      this.takeDue();
    });
  }

  /** Processes received items in order, as long as the in-flight limit allows. */
  takeDue(): void {
    if (this.#isTaking || this.#cancelPause !== undefined) return;
    this.#isTaking = true;
    const bytesMax = this.#isGentle ? portionBytes : underWayBytesMax;
    while (this.#intake.isOpen()) {
      const [next] = this.#arrivals;
      if (next === undefined) break;
      const isWaited = this.#underWayBytes > 0 && next.bytes > 0;
      if (isWaited && this.#underWayBytes + next.bytes > bytesMax) break;
      if (this.#mustWait(next)) break;
      this.#arrivals.shift();
      next.take();
    }
    this.#isTaking = false;
    if (this.#arrivals.length === 0) this.#intake.onEmpty();
  }

  #mustWait({ transactions = [] }: Arrival): boolean {
    const table = transactions[0] && tableIn(transactions[0]);
    if (table === undefined) return this.#early.mustWait(transactions);
    return this.#intake.unapplied.length > 0 || this.#tables.mustWait(table);
  }
}
