import type { AdmissionControl, Flow, FlowOwner, Ticket } from "@meridian/transport";
import type { Clock } from "../clock.ts";
import { invariant } from "../invariant.ts";
import type { AdmissionLimits } from "./admission-limits.ts";
import { priorities, type QueueCounts, WorkQueues } from "./work-queues.ts";

/** While something waits, its flow hears so and tickets expire, with this period. */
const tickMs = 100;

/** The metrics of an admission controller. */
export interface AdmissionCounts {
  readonly queues: readonly QueueCounts[];
  /** Bytes of the large messages that count against `inFlightBytes`. */
  readonly inFlightBytes: number;
}

/**
 * Divides a node's event loop, and its memory for large messages, between the clients of all its
 * ports. Work starts at once while its resource is free, and otherwise waits in a fair queue.
 * `docs/decisions/0020-one-admission-controller.md` has the reasons.
 */
export class AdmissionController implements AdmissionControl {
  readonly #clock: Pick<Clock, "nowMs" | "after" | "defer">;
  readonly #limits: AdmissionLimits;
  readonly #queues: WorkQueues;
  /** What work has used of the current slice. */
  #spentMs = 0;
  #spentBytes = 0;
  #isRunning = false;
  #isScheduled = false;
  #isTicking = false;
  /** Granted tickets that count, with their bytes and the time until which they do. */
  readonly #held = new Map<Ticket, { readonly bytes: number; readonly untilMs: number }>();
  #heldBytes = 0;

  constructor(clock: Pick<Clock, "nowMs" | "after" | "defer">, limits: AdmissionLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#queues = new WorkQueues(clock);
  }

  flow(owner: FlowOwner): Flow {
    let tickets: Set<Ticket> | undefined;
    return {
      run: (cost, work, priority = "request") => this.#run(owner, cost, work, priority),
      reserve: (bytes, onGranted) =>
        this.#reserve(owner, bytes, onGranted, (tickets ??= new Set())),
      close() {
        for (const ticket of tickets ?? []) ticket.release();
      },
    };
  }

  /** The current metrics. */
  counts(): AdmissionCounts {
    this.#expire();
    return { queues: this.#queues.counts(), inFlightBytes: this.#heldBytes };
  }

  #run(owner: FlowOwner, cost: number, work: () => void, asked: "heartbeat" | "request"): boolean {
    if (this.#isRunning || this.#isSpent || this.#queues.hasWork) {
      this.#queues.add(owner.identities.includes("super:node") ? "peer" : asked, owner, cost, work);
      // Work that is added by other work follows it in the same slice, if there is time.
      if (!this.#isRunning) this.#schedule();
      return false;
    }
    this.#spend(cost, work);
    if (this.#queues.hasWork) this.#drain(false);
    return true;
  }

  get #isSpent(): boolean {
    return this.#spentMs >= this.#limits.sliceMs || this.#spentBytes >= this.#limits.sliceBytes;
  }

  #spend(cost: number, work: () => void): void {
    const beganMs = this.#clock.nowMs();
    this.#isRunning = true;
    try {
      work();
    } finally {
      this.#isRunning = false;
    }
    this.#spentMs += this.#clock.nowMs() - beganMs;
    this.#spentBytes += cost;
  }

  /**
   * Runs waiting work until the slice is spent. In a new slice each priority starts at least one
   * item, because a client could otherwise stop all requests by a flood of heartbeats.
   */
  #drain(isNewSlice: boolean): void {
    for (const priority of priorities) {
      for (let isOwed = isNewSlice; isOwed || !this.#isSpent; isOwed = false) {
        const waiting = this.#queues.take(priority);
        if (waiting === undefined) break;
        this.#spend(waiting.bytes, waiting.start);
      }
    }
    if (this.#queues.hasWork) this.#schedule();
  }

  /** Begins a new slice after the input that has arrived. Messages of peers are handled there. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#tickLater();
    this.#clock.defer(() => {
      this.#isScheduled = false;
      this.#spentMs = 0;
      this.#spentBytes = 0;
      while (this.#hasRoomFor(this.#queues.peek("memory")?.bytes)) {
        this.#queues.take("memory")?.start();
      }
      this.#drain(true);
    });
  }

  #tickLater(): void {
    if (this.#isTicking || this.#queues.isEmpty) return;
    this.#isTicking = true;
    this.#clock.after(tickMs, () => {
      this.#isTicking = false;
      for (const owner of this.#queues.owners()) owner.onDelayed?.();
      if (!this.#queues.isEmpty) this.#schedule();
      this.#tickLater();
    });
  }

  #reserve(owner: FlowOwner, bytes: number, onGranted: () => void, open: Set<Ticket>): Ticket {
    let forMs = this.#limits.uploadMs;
    const ticket = {
      isGranted: this.#queues.peek("memory") === undefined && this.#hasRoomFor(bytes),
      arrived: (): void => {
        forMs = this.#limits.answerMs;
        if (ticket.isGranted && open.has(ticket)) this.#hold(ticket, bytes, forMs);
      },
      release: (): void => {
        if (!open.delete(ticket)) return;
        if (place !== undefined) this.#queues.cancel("memory", place);
        this.#free(ticket);
        if (this.#queues.peek("memory") !== undefined) this.#schedule();
      },
    };
    const grant = (): void => {
      ticket.isGranted = true;
      this.#hold(ticket, bytes, forMs);
      onGranted();
    };
    const place = ticket.isGranted ? undefined : this.#queues.add("memory", owner, bytes, grant);
    open.add(ticket);
    if (ticket.isGranted) this.#hold(ticket, bytes, forMs);
    else this.#schedule();
    return ticket;
  }

  /** A message above the limit is read when it is alone. */
  #hasRoomFor(bytes: number | undefined): boolean {
    if (bytes === undefined) return false;
    const roomBytes = Math.max(0, this.#limits.inFlightBytes - bytes);
    if (this.#heldBytes > roomBytes) this.#expire();
    return this.#heldBytes <= roomBytes;
  }

  #hold(ticket: Ticket, bytes: number, forMs: number): void {
    this.#free(ticket);
    this.#held.set(ticket, { bytes, untilMs: this.#clock.nowMs() + forMs });
    this.#heldBytes += bytes;
  }

  #free(ticket: Ticket): void {
    this.#heldBytes -= this.#held.get(ticket)?.bytes ?? 0;
    this.#held.delete(ticket);
    invariant(this.#held.size > 0 || this.#heldBytes === 0, "only tickets hold memory");
  }

  #expire(): void {
    const nowMs = this.#clock.nowMs();
    for (const [ticket, { untilMs }] of this.#held) if (untilMs <= nowMs) this.#free(ticket);
  }
}
