import type { FlowOwner } from "@meridian/transport";
import { callerName } from "../callers/caller-accounts.ts";
import type { Clock } from "../clock.ts";
import { invariant } from "../invariant.ts";
import { FairQueue, type Place } from "./fair-queue.ts";

/** Work that needs a turn of the event loop, the most urgent first. */
export const priorities = ["peer", "heartbeat", "request"] as const;

/** A queue of work by its priority, or that of large messages which need memory. */
export type QueueName = (typeof priorities)[number] | "memory";

/** Something that waits in a queue. */
export interface Waiting {
  readonly owner: FlowOwner;
  readonly bytes: number;
  readonly sinceMs: number;
  readonly start: () => void;
}

/** The metrics of one queue. */
export interface QueueCounts {
  readonly queue: QueueName;
  /** Items that wait now. */
  readonly waiting: number;
  /** Items that have waited since the start, and for how long in all. */
  readonly delayed: number;
  readonly delayedSeconds: number;
}

class CountedQueue extends FairQueue<Waiting> {
  delayed = 0;
  delayedMs = 0;
}

/**
 * The queues of the admission controller. They are fair between callers: the work of a caller with
 * ten waiting flows costs ten times as much, so that more connections give it no larger share.
 */
export class WorkQueues {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #queues: Readonly<Record<QueueName, CountedQueue>> = {
    peer: new CountedQueue(),
    heartbeat: new CountedQueue(),
    request: new CountedQueue(),
    memory: new CountedQueue(),
  };
  /** Flows with waiting items. */
  readonly #flows = new Map<FlowOwner, { readonly caller: string; items: number }>();
  /** Number of these flows, by caller. */
  readonly #callers = new Map<string, number>();

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** Whether work waits for a turn of the event loop. */
  get hasWork(): boolean {
    const { peer, heartbeat, request } = this.#queues;
    return peer.size + heartbeat.size + request.size > 0;
  }

  /** Whether nothing waits in any queue. */
  get isEmpty(): boolean {
    return this.#flows.size === 0;
  }

  /** The owners of all flows with waiting items. */
  owners(): readonly FlowOwner[] {
    return [...this.#flows.keys()];
  }

  /** Adds an item behind the others of its flow. */
  add(name: QueueName, owner: FlowOwner, bytes: number, start: () => void): Place<Waiting> {
    let flow = this.#flows.get(owner);
    if (flow === undefined) {
      flow = { caller: callerName(owner.identities, owner.address), items: 0 };
      this.#flows.set(owner, flow);
      this.#callers.set(flow.caller, (this.#callers.get(flow.caller) ?? 0) + 1);
    }
    flow.items += 1;
    const cost = bytes * (this.#callers.get(flow.caller) ?? 1);
    const waiting = { owner, bytes, sinceMs: this.#clock.nowMs(), start };
    return this.#queues[name].add(owner, cost, waiting);
  }

  /** The item whose turn it is. */
  peek(name: QueueName): Waiting | undefined {
    return this.#queues[name].peek();
  }

  /** Removes and returns the item whose turn it is. */
  take(name: QueueName): Waiting | undefined {
    const queue = this.#queues[name];
    const waiting = queue.take();
    if (waiting === undefined) return undefined;
    queue.delayed += 1;
    queue.delayedMs += this.#clock.nowMs() - waiting.sinceMs;
    this.#leave(waiting);
    return waiting;
  }

  /** Removes an item, if it still waits. */
  cancel(name: QueueName, place: Place<Waiting>): void {
    if (place.item === undefined) return;
    this.#leave(place.item);
    this.#queues[name].cancel(place);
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
    if (flow.items > 0) return;
    this.#flows.delete(owner);
    const left = (this.#callers.get(flow.caller) ?? 0) - 1;
    if (left > 0) this.#callers.set(flow.caller, left);
    else this.#callers.delete(flow.caller);
  }
}
