import {
  type AdmissionControl,
  type Flow,
  type FlowOwner,
  freeHolding,
  Ledger,
  type LedgerHost,
  type Payer,
  requestCost,
  SERVER_LIMITS,
  type Ticket,
} from "@meridian/transport";
import { callerName } from "../callers/caller-accounts.ts";
import type { Clock } from "../clock.ts";
import type { AdmissionLimits } from "./admission-limits.ts";
import { AnswerBudget } from "./answer-budget.ts";
import { type Grant, MemoryWindow } from "./memory-window.ts";
import { priorities, type QueueCounts, WorkQueues } from "./work-queues.ts";

/** Maximum interval at which waiting flows are notified and tickets expire. */
const tickMs = 100;
/** After a longer wait, a slice grows by half of the excess, and by at most this much. */
const starvedMs = 100;

/** The metrics of an admission controller. */
export interface AdmissionCounts {
  readonly queues: readonly (Omit<QueueCounts, "queue"> & { readonly queue: string })[];
  /** Bytes of the large messages that count against `inFlightBytes`. */
  readonly inFlightBytes: number;
  /** Bytes of the large answers that are being built or sent. */
  readonly answerBytes: number;
}

/**
 * Shares a node's event loop, and its memory for large messages and answers, among the clients of
 * all its ports. Work starts immediately if its resource is free, and otherwise waits in a fair
 * queue. See `docs/decisions/0020-one-admission-controller.md` for the rationale.
 */
export class AdmissionController implements AdmissionControl {
  /** What the clients hold. */
  readonly ledger: Ledger;
  /** The time that the work of each store has taken, by `Payer.store`. */
  readonly busyMs: Map<string, number> = new Map();
  readonly #clock: Pick<Clock, "nowMs" | "after" | "defer">;
  readonly #limits: AdmissionLimits;
  readonly #queues: WorkQueues;
  readonly #window: MemoryWindow;
  readonly #answers: AnswerBudget;
  /** Time used so far in the current slice. */
  #spentMs = 0;
  #spentBytes = 0;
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
    this.ledger.provide("memory", () => limits.heldBytes);
    this.ledger.provide("requests", () => limits.bufferBytes);
    this.ledger.provide("output", () => limits.bufferBytes);
    this.ledger.provide("uploads", () => SERVER_LIMITS.unfinishedBytesMax);
    this.#clock = clock;
    this.#limits = limits;
    this.#queues = new WorkQueues(clock);
    this.#answers = new AnswerBudget(clock, limits.answerBytes, {
      run: (owner, work) => void this.#run(owner, requestCost, work, "request"),
      delayed: () => this.#queues.owners(),
    });
    this.#window = new MemoryWindow(limits, () => clock.nowMs());
  }

  flow(owner: FlowOwner): Flow {
    let tickets: Set<Ticket> | undefined;
    let payer: Payer | undefined;
    const payerOf = (): Payer =>
      (payer ??= { store: owner.store ?? "", caller: callerName(owner.identities, owner.address) });
    return {
      hold: (resource, onRevoked) => {
        const isNode = owner.store === undefined && owner.identities.includes("super:node");
        return isNode ? freeHolding : this.ledger.hold(payerOf, resource, onRevoked);
      },
      run: (cost, work, priority = "request") => this.#run(owner, cost, work, priority),
      reserve: (bytes, onGranted) =>
        this.#reserve(owner, bytes, onGranted, (tickets ??= new Set())),
      answer: (cut) => this.#answers.open(owner, cut),
      close() {
        for (const ticket of tickets ?? []) ticket.release();
      },
    };
  }

  /** The current metrics. */
  counts(): AdmissionCounts {
    const answers = this.#answers.counts().map((counts) => ({ ...counts, queue: "answers" }));
    const queues = [...this.#queues.counts(), ...answers];
    return { queues, inFlightBytes: this.#window.bytes, answerBytes: this.#answers.bytes };
  }

  #run(owner: FlowOwner, cost: number, work: () => void, asked: "heartbeat" | "request"): boolean {
    if (this.#isRunning || this.#isSpent() || this.#queues.hasWork) {
      this.#queues.add(owner.identities.includes("super:node") ? "peer" : asked, owner, cost, work);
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

  #spend({ store = "" }: FlowOwner, cost: number, work: () => void): void {
    const beganMs = this.#clock.nowMs();
    this.#isRunning = true;
    try {
      work();
    } finally {
      this.#isRunning = false;
    }
    const tookMs = this.#clock.nowMs() - beganMs;
    this.busyMs.set(store, (this.busyMs.get(store) ?? 0) + tookMs);
    this.#spentMs += tookMs;
    this.#spentBytes += cost;
  }

  /**
   * Runs waiting work until the slice is used up. In a new slice, at least one item of each
   * priority starts; otherwise a client could starve all requests with a flood of heartbeats.
   */
  #drain(isNewSlice: boolean): void {
    for (const priority of priorities) {
      for (let isOwed = isNewSlice; isOwed || !this.#isSpent(); isOwed = false) {
        const waiting = this.#queues.take(priority);
        if (waiting === undefined) break;
        this.#spend(waiting.owner, waiting.bytes, waiting.start);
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

  #reserve(owner: FlowOwner, bytes: number, onGranted: () => void, open: Set<Ticket>): Ticket {
    const window = this.#window;
    let grant: Grant | undefined;
    let isWhole = false;
    const count = (): void => {
      if (grant !== undefined) window.release(grant);
      grant = window.grant(bytes, isWhole);
    };
    const ticket = {
      isGranted: this.#queues.peek("memory") === undefined && window.hasRoomFor(bytes),
      moved(): void {
        if (grant !== undefined && !isWhole) window.moved(grant);
      },
      arrived(): void {
        isWhole = true;
        if (ticket.isGranted && open.has(ticket)) count();
      },
      release: (): void => {
        if (!open.delete(ticket)) return;
        cancel?.();
        if (grant !== undefined) window.release(grant);
        if (this.#queues.peek("memory") !== undefined) this.#schedule();
      },
    };
    const start = (): void => {
      ticket.isGranted = true;
      count();
      onGranted();
    };
    const cancel = ticket.isGranted ? undefined : this.#queues.add("memory", owner, bytes, start);
    open.add(ticket);
    if (ticket.isGranted) count();
    else this.#schedule();
    return ticket;
  }
}
