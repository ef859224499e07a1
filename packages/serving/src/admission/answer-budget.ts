import {
  type AnswerMemory,
  type Charge,
  type FlowOwner,
  largeAnswerBytes,
  type Ledger,
} from "@meridian/transport";
import type { Clock } from "../clock.ts";
import { payerOf } from "./payer.ts";
import { type QueueCounts, WorkQueues } from "./work-queues.ts";

/** An answer that has waited this long for memory is refused. */
const waitMaxMs = 10_000;
/** While others wait, a client has this long to read its answer, plus the time at 8 Mbit/s. */
const readMs = 5_000;
const readBytesPerMs = 1_000;
/** A store that has been granted nothing for this long takes memory from larger ones. */
const starvedMs = 2_000;
const sweepMs = 500;
/** The heap that one answer may take, in budgets. */
const answerBudgetsMax = 4;

/** The node's time, which building and sending an answer take. */
interface Turns {
  /** Runs work in its owner's turn. */
  run(owner: FlowOwner, work: () => void): void;
  /** The owners whose work is waiting. */
  delayed(): readonly FlowOwner[];
}

/** The memory of one call or stream. */
interface Claim {
  readonly owner: FlowOwner;
  readonly cut: () => void;
  readonly charge: Charge;
  bytes: number;
  changedAtMs: number;
  /** Whether the memory was granted for an answer that is not complete yet. */
  isBuilding: boolean;
  isReleased: boolean;
}

interface Wait {
  readonly bytes: number;
  readonly sinceMs: number;
  readonly cancel: () => void;
  readonly onTurn: (isGranted: boolean) => void;
}

/**
 * Counts the large answers that a node is building, or that its clients have not read yet.
 *
 * An answer that the ledger admits never waits. One answer at a time may overdraw, and grows
 * without waiting. So an answer larger than the budget gets its turn, and answers that each hold a
 * part of the budget and need more cannot block each other.
 */
export class AnswerBudget {
  readonly #clock: Pick<Clock, "nowMs" | "after" | "defer">;
  readonly #turns: Turns;
  readonly #budgetBytes: number;
  /** Apart from the queues of input, because a client's heartbeats pass a waiting answer. */
  readonly #queues: WorkQueues;
  readonly #waits = new Map<Claim, Wait>();
  readonly #holders = new Set<Claim>();
  #overdrawn: Claim | undefined;
  readonly #ledger: Ledger;
  /** When the queue last moved for each store. */
  readonly #grantedAtMs = new Map<string | undefined, number>();
  #isScheduled = false;
  #isSweeping = false;

  constructor(
    clock: Pick<Clock, "nowMs" | "after" | "defer">,
    ledger: Ledger,
    budgetBytes: number,
    turns: Turns,
  ) {
    ledger.provide("answers", () => budgetBytes + (this.#overdrawn?.charge.size ?? 0));
    this.#ledger = ledger;
    this.#turns = turns;
    this.#clock = clock;
    this.#budgetBytes = budgetBytes;
    this.#queues = new WorkQueues(clock);
  }

  /** Total size of the answers that count. */
  get bytes(): number {
    return this.#ledger.sizeOf("answers");
  }

  /** The metrics of the queue. */
  counts(): readonly QueueCounts[] {
    return this.#queues.counts().filter(({ queue }) => queue === "memory");
  }

  /** See `Flow.answer`. */
  open(owner: FlowOwner, cut: () => void): AnswerMemory {
    const charge = this.#ledger.hold(
      () => payerOf(owner),
      "answers",
      () => this.#cut(claim),
    );
    const claim: Claim = {
      owner,
      cut,
      charge,
      bytes: 0,
      changedAtMs: 0,
      isBuilding: false,
      isReleased: false,
    };
    return {
      heapBytesMax: answerBudgetsMax * this.#budgetBytes,
      bytes: () => claim.bytes,
      isWaiting: () => this.#waits.has(claim),
      ask: (bytes, onTurn) => this.#ask(claim, bytes, onTurn),
      hold: (bytes, isBuilding = false) => this.#set(claim, bytes, isBuilding),
      release: () => this.#release(claim),
    };
  }

  #ask(claim: Claim, bytes: number, onTurn: Wait["onTurn"] | undefined): boolean {
    if (this.#waits.has(claim)) return false;
    if (bytes < largeAnswerBytes || bytes <= claim.bytes || claim.isReleased) return true;
    const isOverdrawn = this.#overdrawn === claim;
    const mayOverdraw = this.#waits.size === 0 && (isOverdrawn || this.#overdrawn === undefined);
    if (mayOverdraw || (isOverdrawn ? claim.isBuilding : claim.charge.fits(bytes - claim.bytes))) {
      this.#set(claim, bytes, true);
      return true;
    }
    if (onTurn === undefined) return false;
    const start = (): void => this.#start(claim, wait);
    const cancel = this.#queues.add("memory", claim.owner, bytes, start);
    const wait = { bytes, sinceMs: this.#clock.nowMs(), cancel, onTurn };
    this.#waits.set(claim, wait);
    this.#grantLater();
    this.#sweepLater();
    return false;
  }

  #start(claim: Claim, { bytes, cancel, onTurn }: Wait): void {
    cancel();
    this.#waits.delete(claim);
    this.#set(claim, bytes, true);
    claim.charge.spare(true);
    this.#grantedAtMs.set(claim.owner.store, claim.changedAtMs);
    onTurn(true);
  }

  #set(claim: Claim, given: number, isBuilding: boolean): void {
    const bytes = given < largeAnswerBytes || claim.isReleased ? 0 : given;
    if (bytes === 0 && claim.bytes === 0) return;
    claim.charge.overdraw(bytes);
    Object.assign(claim, { bytes, isBuilding, changedAtMs: this.#clock.nowMs() });
    if (bytes > 0) this.#holders.add(claim);
    else this.#holders.delete(claim);
    const overdrawn = this.#overdrawn ?? claim;
    this.#overdrawn = undefined;
    if (overdrawn.bytes > 0 && !overdrawn.charge.fits(0)) this.#overdrawn = overdrawn;
    this.#grantLater();
  }

  #cut(claim: Claim): void {
    claim.cut();
    this.#release(claim);
  }

  #release(claim: Claim): void {
    claim.isReleased = true;
    this.#set(claim, 0, false);
    claim.charge.release();
    this.#refuse(claim);
  }

  #refuse(claim: Claim): void {
    const wait = this.#waits.get(claim);
    if (wait === undefined) return;
    this.#waits.delete(claim);
    wait.cancel();
    this.#grantLater();
    wait.onTurn(false);
  }

  /** Grants one answer in a turn of the event loop, because building it may take a whole slice. */
  #grantLater(): void {
    if (this.#isScheduled || this.#waits.size === 0) return;
    this.#isScheduled = true;
    this.#clock.defer(() => {
      const next = this.#queues.peek("memory");
      if (next === undefined) this.#isScheduled = false;
      else this.#turns.run(next.owner, () => this.#grant());
    });
  }

  #grant(): void {
    this.#isScheduled = false;
    if (this.#overdrawn === undefined) return this.#queues.take("memory")?.start();
    // The next in the queue may be beyond its share, and must not hold up those that are not.
    for (const [claim, wait] of this.#waits) {
      if (claim.charge.fits(wait.bytes - claim.bytes)) return this.#start(claim, wait);
    }
  }

  #sweepLater(): void {
    if (this.#isSweeping || this.#waits.size === 0) return;
    this.#isSweeping = true;
    this.#clock.after(sweepMs, () => {
      this.#isSweeping = false;
      if (this.#waits.size > 0) this.#sweep(this.#clock.nowMs());
      this.#sweepLater();
    });
  }

  /** A client is not cut while the queue moves, nor for time that it has waited for this node. */
  #sweep(nowMs: number): void {
    const delayed = new Set(this.#turns.delayed());
    const isMoving = nowMs - Math.max(...this.#grantedAtMs.values()) < readMs;
    for (const claim of this.#holders) {
      if (delayed.has(claim.owner)) claim.changedAtMs = nowMs;
      const isLate = nowMs - claim.changedAtMs > readMs + claim.bytes / readBytesPerMs;
      if (isMoving || !isLate || (claim.isBuilding && this.#waits.has(claim))) continue;
      claim.charge.countRefusal();
      this.#cut(claim);
    }
    this.#feedStarved(nowMs);
    for (const [claim, { sinceMs }] of this.#waits) {
      if (nowMs - sinceMs < waitMaxMs) return;
      claim.charge.countRefusal();
      this.#refuse(claim);
    }
  }

  /** Most answers are gone in a moment, so a larger store yields only to one that has waited. */
  #feedStarved(nowMs: number): void {
    const grantedAtMs = new Map(this.#grantedAtMs);
    // Only an answer that its client holds up yields. One in progress ends, or is refused.
    for (const it of this.#holders)
      it.charge.spare(nowMs - it.changedAtMs < starvedMs || (it.isBuilding && this.#waits.has(it)));
    for (const [claim, wait] of this.#waits) {
      const { store } = claim.owner;
      if (nowMs - Math.max(wait.sinceMs, grantedAtMs.get(store) ?? 0) < starvedMs) continue;
      if (claim.charge.hasRoom(wait.bytes - claim.bytes) || this.#takeOverdraft(claim, nowMs))
        this.#start(claim, wait);
    }
  }

  /** Cuts another store's unread answer beyond the budget, for a store that has none unread. */
  #takeOverdraft({ owner: { store } }: Claim, nowMs: number): boolean {
    const other = this.#overdrawn;
    if (other === undefined || other.isBuilding || other.owner.store === store) return false;
    if (nowMs - other.changedAtMs < starvedMs) return false;
    for (const it of this.#holders) if (it.owner.store === store && !it.isBuilding) return false;
    other.charge.countRefusal();
    this.#cut(other);
    return true;
  }
}
