import { type FlowOwner, invariant } from "@meridian/transport";
import type { Clock } from "../clock.ts";
import { FairQueue, type Place } from "./fair-queue.ts";
import { payerOf } from "./payer.ts";

/** The priorities of work that needs a turn of the event loop, most urgent first. */
export const priorities = ["peer", "heartbeat", "request"] as const;

/**
 * The name of a queue: a work priority, or `memory` for large messages that are waiting for memory.
 */
export type QueueName = (typeof priorities)[number] | "memory";

/** An item waiting in a queue. */
export interface Waiting {
  readonly owner: FlowOwner;
  readonly bytes: number;
  readonly sinceMs: number;
  readonly start: () => void;
}

/** The metrics of one queue. */
export interface QueueCounts {
  readonly queue: QueueName;
  /** Number of items currently waiting. */
  readonly waiting: number;
  /** Number of items that have waited since startup, and their total waiting time. */
  readonly delayed: number;
  readonly delayedSeconds: number;
}

/** Items that wait under names: their store's, and then their caller's. */
interface Named {
  add(names: readonly string[], waiting: Waiting): () => boolean;
  peek(): Waiting | undefined;
  take(): Waiting | undefined;
}

/** One caller's items, queued fairly across its flows. */
class FlowsQueue implements Named {
  readonly #items = new FairQueue<Waiting>();

  add(_names: readonly string[], waiting: Waiting): () => boolean {
    const place = this.#items.add(waiting.owner, waiting.bytes, waiting);
    return () => {
      if (place.item === undefined) return false;
      this.#items.cancel(place);
      return true;
    };
  }

  peek(): Waiting | undefined {
    return this.#items.peek();
  }

  take(): Waiting | undefined {
    return this.#items.take();
  }
}

/** The waiting items of a store or a caller, and its position in the queue. */
interface CallerQueue {
  readonly name: string;
  readonly items: Named;
  place: Place<CallerQueue> | undefined;
}

/**
 * Queues fairly across stores, then across each store's callers, and then across each
 * caller's flows. More connections do not increase a caller's share, nor more callers a store's.
 */
class CallersQueue implements Named {
  readonly #turns = new FairQueue<CallerQueue>();
  readonly #callers = new Map<string, CallerQueue>();
  size = 0;
  delayed = 0;
  delayedMs = 0;

  /**
   * Adds an item. Returns a function that removes the item and reports whether it was still
   * waiting.
   */
  add([name = "", ...inner]: readonly string[], waiting: Waiting): () => boolean {
    const caller = this.#callers.get(name) ?? {
      name,
      items: inner.length > 0 ? new CallersQueue() : new FlowsQueue(),
      place: undefined,
    };
    this.#callers.set(name, caller);
    const remove = caller.items.add(inner, waiting);
    this.size += 1;
    this.#update(caller);
    return () => {
      if (!remove()) return false;
      this.size -= 1;
      this.#update(caller);
      return true;
    };
  }

  peek(): Waiting | undefined {
    return this.#turns.peek()?.items.peek();
  }

  take(): Waiting | undefined {
    const caller = this.#turns.take();
    if (caller === undefined) return undefined;
    const waiting = caller.items.take();
    caller.place = undefined;
    this.size -= 1;
    this.#update(caller);
    return waiting;
  }

  /** Delays the next turn of a caller whose last item cost more than it was queued with. */
  debit(name: string, bytes: number): void {
    const caller = this.#callers.size > 1 ? this.#callers.get(name) : undefined;
    const before = caller?.place;
    if (caller === undefined || before === undefined) return;
    caller.place = this.#turns.add(caller, bytes, caller);
    this.#turns.cancel(before);
  }

  /**
   * Keeps a caller queued while it has items, using the cost of its next item as the caller's cost.
   */
  #update(caller: CallerQueue): void {
    const next = caller.items.peek();
    if (next !== undefined) caller.place ??= this.#turns.add(caller, next.bytes, caller);
    else {
      if (caller.place !== undefined) this.#turns.cancel(caller.place);
      this.#callers.delete(caller.name);
    }
  }
}

/** The queues of the admission controller. */
export class WorkQueues {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #queues: Readonly<Record<QueueName, CallersQueue>> = {
    peer: new CallersQueue(),
    heartbeat: new CallersQueue(),
    request: new CallersQueue(),
    memory: new CallersQueue(),
  };
  /** Flows with waiting items. */
  readonly #flows = new Map<FlowOwner, { readonly names: readonly string[]; items: number }>();

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** Whether any work is waiting for a turn of the event loop. */
  get hasWork(): boolean {
    const { peer, heartbeat, request } = this.#queues;
    return peer.size + heartbeat.size + request.size > 0;
  }

  /** Whether all queues are empty. */
  get isEmpty(): boolean {
    return this.#flows.size === 0;
  }

  /** The owners of all flows with waiting items. */
  owners(): readonly FlowOwner[] {
    return [...this.#flows.keys()];
  }

  /** Appends an item to its flow. Returns a function that cancels the item. */
  add(name: QueueName, owner: FlowOwner, bytes: number, start: () => void): () => void {
    let flow = this.#flows.get(owner);
    if (flow === undefined) {
      const { store, caller } = payerOf(owner);
      flow = { names: [store, caller], items: 0 };
      this.#flows.set(owner, flow);
    }
    flow.items += 1;
    const waiting = { owner, bytes, sinceMs: this.#clock.nowMs(), start };
    const remove = this.#queues[name].add(flow.names, waiting);
    return () => {
      if (remove()) this.#leave(waiting);
    };
  }

  /** The next item in a queue. */
  peek(name: QueueName): Waiting | undefined {
    return this.#queues[name].peek();
  }

  /** Removes and returns the next item in a queue. */
  take(name: QueueName): Waiting | undefined {
    const queue = this.#queues[name];
    const waiting = queue.take();
    if (waiting === undefined) return undefined;
    queue.delayed += 1;
    queue.delayedMs += this.#clock.nowMs() - waiting.sinceMs;
    this.#leave(waiting);
    return waiting;
  }

  /** Charges a store for an item that has run, so that slow items earn it no more time. */
  debit(name: QueueName, { store = "" }: FlowOwner, bytes: number): void {
    if (bytes > 0) this.#queues[name].debit(store, bytes);
  }

  /** The metrics of all queues. */
  counts(): readonly QueueCounts[] {
    return [...priorities, "memory" as const].map((queue) => {
      const { size: waiting, delayed, delayedMs } = this.#queues[queue];
      return { queue, waiting, delayed, delayedSeconds: delayedMs / 1000 };
    });
  }

  #leave({ owner }: Waiting): void {
    const flow = this.#flows.get(owner);
    invariant(flow !== undefined, "a flow is counted while an item of it waits");
    flow.items -= 1;
    if (flow.items === 0) this.#flows.delete(owner);
  }
}
