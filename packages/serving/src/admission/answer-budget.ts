import { type AnswerMemory, type FlowOwner, largeAnswerBytes } from "@meridian/transport";
import type { Clock } from "../clock.ts";
import { invariant } from "../invariant.ts";
import { type QueueCounts, WorkQueues } from "./work-queues.ts";

/** An answer that has waited this long for memory is refused. */
const waitMaxMs = 10_000;
/** While others wait, a client has this long to read its answer, plus the time at 8 Mbit/s. */
const readMs = 5_000;
const readBytesPerMs = 1_000;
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
  bytes: number;
  changedAtMs: number;
  /** Whether the memory was granted for an answer that is not complete yet. */
  isBuilding: boolean;
  isReleased: boolean;
}

interface Wait {
  readonly sinceMs: number;
  readonly cancel: () => void;
  readonly onTurn: (isGranted: boolean) => void;
}

/**
 * Counts the large answers that a node is building, or that its clients have not read yet.
 *
 * An answer that fits the budget never waits. One answer at a time may overdraw it, and grows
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
  #bytes = 0;
  /** When the queue last moved. */
  #grantedAtMs = -Infinity;
  #isScheduled = false;
  #isSweeping = false;

  constructor(clock: Pick<Clock, "nowMs" | "after" | "defer">, budgetBytes: number, turns: Turns) {
    this.#turns = turns;
    this.#clock = clock;
    this.#budgetBytes = budgetBytes;
    this.#queues = new WorkQueues(clock);
  }

  /** Total size of the answers that count. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The metrics of the queue. */
  counts(): readonly QueueCounts[] {
    return this.#queues.counts().filter(({ queue }) => queue === "memory");
  }

  /** See `Flow.answer`. */
  open(owner: FlowOwner, cut: () => void): AnswerMemory {
    const claim = { owner, cut, bytes: 0, changedAtMs: 0, isBuilding: false, isReleased: false };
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
    if (mayOverdraw || (isOverdrawn ? claim.isBuilding : this.#fits(bytes - claim.bytes))) {
      this.#set(claim, bytes, true);
      return true;
    }
    if (onTurn === undefined) return false;
    const cancel = this.#queues.add("memory", claim.owner, bytes, () => {
      this.#waits.delete(claim);
      this.#set(claim, bytes, true);
      this.#grantedAtMs = claim.changedAtMs;
      onTurn(true);
    });
    this.#waits.set(claim, { sinceMs: this.#clock.nowMs(), cancel, onTurn });
    this.#grantLater();
    this.#sweepLater();
    return false;
  }

  #fits(moreBytes: number): boolean {
    return this.#bytes - (this.#overdrawn?.bytes ?? 0) + moreBytes <= this.#budgetBytes;
  }

  #set(claim: Claim, given: number, isBuilding: boolean): void {
    const bytes = given < largeAnswerBytes || claim.isReleased ? 0 : given;
    if (bytes === 0 && claim.bytes === 0) return;
    this.#bytes += bytes - claim.bytes;
    Object.assign(claim, { bytes, isBuilding, changedAtMs: this.#clock.nowMs() });
    if (bytes > 0) this.#holders.add(claim);
    else this.#holders.delete(claim);
    invariant(this.#holders.size > 0 || this.#bytes === 0, "only answers hold memory");
    if (this.#bytes <= this.#budgetBytes || this.#overdrawn?.bytes === 0)
      this.#overdrawn = undefined;
    else if (bytes > 0) this.#overdrawn ??= claim;
    this.#grantLater();
  }

  #release(claim: Claim): void {
    claim.isReleased = true;
    this.#set(claim, 0, false);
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
    const { bytes = 0 } = this.#queues.peek("memory") ?? {};
    if (this.#overdrawn === undefined || this.#fits(bytes)) this.#queues.take("memory")?.start();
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
    const isMoving = nowMs - this.#grantedAtMs < readMs;
    for (const claim of this.#holders) {
      if (delayed.has(claim.owner)) claim.changedAtMs = nowMs;
      const isLate = nowMs - claim.changedAtMs > readMs + claim.bytes / readBytesPerMs;
      if (isMoving || !isLate || (claim.isBuilding && this.#waits.has(claim))) continue;
      claim.cut();
      this.#release(claim);
    }
    for (const [claim, { sinceMs }] of this.#waits) {
      if (nowMs - sinceMs < waitMaxMs) return;
      this.#refuse(claim);
    }
  }
}
