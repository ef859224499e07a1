import {
  type AdmissionControl,
  type Flow,
  type FlowOwner,
  freeHolding,
  Ledger,
  type LedgerHost,
  type Payer,
  requestCost,
  type ResourceUse,
  type Reservation,
} from "@meridian/transport";
import type { Clock } from "../clock.ts";
import type { AdmissionLimits } from "./admission-limits.ts";
import { AnswerBudget } from "./answer-budget.ts";
import { LoginQueue } from "./login-queue.ts";
import { type Grant, MemoryWindow } from "./memory-window.ts";
import { isOfNode, payerOf } from "./payer.ts";
import { TimeShares } from "./time-shares.ts";
import { priorities, type QueueCounts, WorkQueues } from "./work-queues.ts";

/** Maximum interval at which waiting flows are notified and reservations expire. */
const tickMs = 100;
/** After a longer wait, a slice grows by half of the excess, and by at most this much. */
const starvedMs = 100;
/** A node is strained for a while after work has waited this long for its turn. */
const strain = { waitedMs: 50, lastsMs: 3_000 };
/** The memory that is set aside for a socket, before a protocol has taken it over. */
const socketBytes = 8 * 1024;
/** Flow control lets one honest connection have 16 MiB of unfinished messages. */
const uploadBytesMin = 24 << 20;

/** The metrics of an admission controller. */
export interface AdmissionCounts {
  readonly queues: readonly (Omit<QueueCounts, "queue"> & { readonly queue: string })[];
  /** Bytes of the large messages that count against `inFlightBytes`. */
  readonly inFlightBytes: number;
  /** Bytes of the large answers that are being built or sent. */
  readonly answerBytes: number;
}

/**
 * Shares a node among the clients of all its ports. What they hold is charged in the ledger.
 * Work starts immediately if its resource is free, and otherwise waits in a fair
 * queue. See `docs/decisions/0020-one-admission-controller.md` for the rationale.
 */
export class AdmissionController implements AdmissionControl {
  /** What the clients hold. */
  readonly ledger: Ledger;
  readonly #time = new TimeShares();
  /** The time that the work of each store has taken, by `Payer.store`. */
  readonly busyMs: ReadonlyMap<string, number> = this.#time.busyMs;
  readonly #logins: LoginQueue;
  readonly #clock: Pick<Clock, "nowMs" | "after" | "defer">;
  readonly #limits: AdmissionLimits;
  readonly #queues: WorkQueues;
  readonly #window: MemoryWindow;
  readonly #answers: AnswerBudget;
  /** Time used so far in the current slice. */
  #spentMs = 0;
  #spentBytes = 0;
  #strainedAtMs = -Infinity;
  #isRunning = false;
  #isScheduled = false;
  #isTicking = false;

  constructor(
    clock: Pick<Clock, "nowMs" | "after" | "defer">,
    limits: AdmissionLimits,
    storeAt: LedgerHost["storeAt"] = () => undefined,
  ) {
    this.ledger = new Ledger({
      nowMs: () => clock.nowMs(),
      defer: (callback) => clock.defer(callback),
      storeAt,
    });
    const socketsMax = limits.heldBytes / socketBytes;
    this.ledger.provide("connections", () => Math.min(socketsMax, limits.connectionsMax()));
    this.ledger.provide("memory", () => limits.heldBytes);
    this.ledger.provide("requests", () => limits.bufferBytes);
    this.ledger.provide("output", () => limits.bufferBytes);
    this.ledger.provide("uploads", () => Math.max(limits.bufferBytes / 4, uploadBytesMin));
    this.ledger.provide("logins", () => limits.bufferBytes);
    this.#logins = new LoginQueue(clock, this.ledger);
    this.#clock = clock;
    this.#limits = limits;
    this.#queues = new WorkQueues(clock);
    this.#answers = new AnswerBudget(clock, this.ledger, limits.answerBytes, {
      run: (owner, work) => void this.#run(owner, requestCost, work, "request"),
      delayed: () => this.#queues.owners(),
    });
    this.#window = new MemoryWindow(limits, () => clock.nowMs());
  }

  flow(owner: FlowOwner): Flow {
    let reservations: Set<Reservation> | undefined;
    let payer: Payer | undefined;
    const own = (): Payer => (payer ??= payerOf(owner));
    return {
      hold: (resource, onRevoked) =>
        isOfNode(owner) ? freeHolding : this.ledger.hold(own, resource, onRevoked),
      hash: (signal, work) => this.#logins.run(own(), signal, work),
      run: (cost, work, priority = "request") => this.#run(owner, cost, work, priority),
      reserve: (bytes, onGranted) =>
        this.#reserve(owner, bytes, onGranted, (reservations ??= new Set())),
      answer: (cut) => this.#answers.open(owner, cut),
      close() {
        for (const reservation of reservations ?? []) reservation.release();
      },
    };
  }

  /** What each store holds, and how much of the event loop it takes. */
  uses(): readonly ResourceUse[] {
    return [...this.ledger.uses(), ...this.#time.uses(this.#clock.nowMs())];
  }

  /** Drops the counters of a store that is gone. */
  forget(root: string): void {
    this.ledger.forget(root);
    this.#time.busyMs.delete(root);
  }

  /** Whether the clients ask for more than the node can do. Its timers may then be late. */
  get isStrained(): boolean {
    return this.#clock.nowMs() - this.#strainedAtMs < strain.lastsMs;
  }

  /** The current metrics. */
  counts(): AdmissionCounts {
    const answers = this.#answers.counts().map((counts) => ({ ...counts, queue: "answers" }));
    const queues = [...this.#queues.counts(), ...answers];
    return { queues, inFlightBytes: this.#window.bytes, answerBytes: this.#answers.bytes };
  }

  #run(owner: FlowOwner, cost: number, work: () => void, asked: "heartbeat" | "request"): boolean {
    if (this.#isRunning || this.#isSpent() || this.#queues.hasWork) {
      this.#queues.add(isOfNode(owner) ? "peer" : asked, owner, cost, work);
      // Work added by other work runs in the same slice, if time remains.
      if (!this.#isRunning) this.#schedule();
      return false;
    }
    this.#spend(owner, cost, work);
    if (this.#queues.hasWork) this.#drain(false);
    // Renew a spent slice now, so that a request that comes after a pause does not have to wait.
    if (this.#isSpent()) this.#schedule();
    return true;
  }

  #isSpent(): boolean {
    return this.#spentMs >= this.#limits.sliceMs || this.#spentBytes >= this.#limits.sliceBytes;
  }

  /** Returns the time that the work took. */
  #spend(owner: FlowOwner, cost: number, work: () => void, sinceMs?: number): number {
    const beganMs = this.#clock.nowMs();
    this.#isRunning = true;
    try {
      work();
    } finally {
      this.#isRunning = false;
    }
    const tookMs = this.#clock.nowMs() - beganMs;
    const waitedMs = beganMs - (sinceMs ?? beganMs);
    if (waitedMs > strain.waitedMs) this.#strainedAtMs = beganMs;
    this.#time.record(owner, waitedMs, tookMs, beganMs + tookMs);
    this.#spentMs += tookMs;
    this.#spentBytes += cost;
    return tookMs;
  }

  /**
   * Runs waiting work until the slice is used up. In a new slice, each priority gets at least
   * half a slice; otherwise a client could starve all requests with a flood of heartbeats.
   */
  #drain(isNewSlice: boolean): void {
    const { sliceMs, sliceBytes } = this.#limits;
    for (const priority of priorities) {
      for (let owedBytes = isNewSlice ? sliceBytes / 2 : 0; owedBytes > 0 || !this.#isSpent();) {
        const waiting = this.#queues.take(priority);
        if (waiting === undefined) break;
        const { owner, bytes, start, sinceMs } = waiting;
        // A slice has both a time and a size, which gives time a price in bytes.
        const timeBytes = (this.#spend(owner, bytes, start, sinceMs) * sliceBytes) / sliceMs;
        this.#queues.debit(priority, owner, timeBytes);
        owedBytes -= Math.max(bytes, timeBytes, requestCost);
      }
    }
    if (this.#queues.hasWork) this.#schedule();
  }

  /** Starts a new slice after pending input, including peer messages, has been read. */
  #schedule(): void {
    this.#tickLater();
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const sinceMs = this.#clock.nowMs();
    this.#clock.defer(() => {
      this.#isScheduled = false;
      // Input that never waits, such as other nodes' answers, must not take all of the time.
      const owedMs = (this.#clock.nowMs() - sinceMs - starvedMs) / 2;
      this.#spentMs = -Math.min(Math.max(0, owedMs), starvedMs);
      this.#spentBytes = 0;
      this.#grantMemory();
      this.#drain(true);
      this.#spentMs = Math.max(0, this.#spentMs);
    });
  }

  #tickLater(): void {
    if (this.#isTicking || this.#queues.isEmpty) return;
    this.#isTicking = true;
    this.#clock.after(Math.min(tickMs, this.#window.uploadMs), () => {
      this.#isTicking = false;
      for (const owner of this.#queues.owners()) owner.onDelayed?.();
      if (!this.#queues.isEmpty) this.#schedule();
      this.#tickLater();
    });
  }

  #grantMemory(): void {
    for (let next = this.#queues.peek("memory"); next; next = this.#queues.peek("memory")) {
      if (!this.#window.hasRoomFor(next.bytes)) return;
      this.#queues.take("memory")?.start();
    }
    this.#window.restoreUploadTime();
  }

  #reserve(
    owner: FlowOwner,
    bytes: number,
    onGranted: () => void,
    open: Set<Reservation>,
  ): Reservation {
    const window = this.#window;
    let grant: Grant | undefined;
    let isWhole = false;
    const count = (): void => {
      if (grant !== undefined) window.release(grant);
      grant = window.grant(bytes, isWhole);
    };
    const reservation = {
      isGranted: this.#queues.peek("memory") === undefined && window.hasRoomFor(bytes),
      moved(): void {
        if (grant !== undefined && !isWhole) window.moved(grant);
      },
      arrived(): void {
        isWhole = true;
        if (reservation.isGranted && open.has(reservation)) count();
      },
      release: (): void => {
        if (!open.delete(reservation)) return;
        cancel?.();
        if (grant !== undefined) window.release(grant);
        if (this.#queues.peek("memory") !== undefined) this.#schedule();
      },
    };
    const start = (): void => {
      reservation.isGranted = true;
      count();
      onGranted();
    };
    const cancel = reservation.isGranted
      ? undefined
      : this.#queues.add("memory", owner, bytes, start);
    open.add(reservation);
    if (reservation.isGranted) count();
    else this.#schedule();
    return reservation;
  }
}
