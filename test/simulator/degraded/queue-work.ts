import type { Meridian, Queue, QueueItem, WaitOptions } from "@meridian/client";
import type { Ended } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import { between } from "../platform/shape.ts";
import { Holdings } from "../recipes/holdings.ts";
import type { Caller } from "./caller.ts";
import type { Trial } from "./trial.ts";
import type { Work, Workload } from "./work.ts";

/** A queue of any kind. `rank` is an item's priority, or its delay in seconds. */
interface AnyQueue {
  readonly queue: Pick<Queue, "take" | "tryTake" | "size">;
  offer(text: string, rank: number, options: WaitOptions): Promise<void>;
}

const queues = {
  queue: (client: Meridian, path: string): AnyQueue => {
    const queue = client.queue(path);
    return { queue, offer: (text, _, options) => queue.offer(text, options) };
  },
  "priority-queue": (client: Meridian, path: string): AnyQueue => {
    const queue = client.priorityQueue(path);
    return { queue, offer: (text, priority, o) => queue.offer(text, { ...o, priority }) };
  },
  "delay-queue": (client: Meridian, path: string): AnyQueue => {
    const queue = client.delayQueue(path);
    return { queue, offer: (text, rank, o) => queue.offer(text, { ...o, delayMs: rank * 1_000 }) };
  },
};

type Kind = keyof typeof queues;

/** Each offered item has one consumer at a time, and is acknowledged exactly once. */
export const queueWorkloads: readonly Workload[] = (Object.keys(queues) as Kind[]).map((kind) => {
  return { name: kind, uses: ["queue"], begin: (trial) => new QueueWork(trial, kind) };
});

/** How far the clocks of two homes, and a client's estimate of them, may differ. */
const skewMs = 800;

interface Item {
  readonly rank: number;
  readonly offeredAtMs: number;
  /** The outcome of the offer, once it has one. */
  offer: Ended<void>["kind"] | undefined;
  ack: "ok" | "unknown" | undefined;
  /** The znode in which it was delivered. */
  path: string | undefined;
}

class QueueWork implements Work {
  readonly #path: string;
  readonly #kind: Kind;
  readonly #items = new Map<string, Item>();
  readonly #holdings = new Holdings();

  constructor({ root }: Trial, kind: Kind) {
    this.#path = `${root}/queue`;
    this.#kind = kind;
  }

  async step(caller: Caller): Promise<void> {
    const { chance, process } = caller;
    if (chance() < 0.6) return await this.#offer(caller);
    const ended = await caller.call(
      "queue",
      "take",
      (options) => {
        const { queue } = this.#queueOf(caller);
        return chance() < 0.5 ? queue.take(options) : queue.tryTake(options);
      },
      ["DEADLINE"],
    );
    if (ended.kind !== "ok" || ended.value === undefined) return;
    const taken = ended.value;
    const item = this.#delivered(caller, taken);
    const isHeld = (): boolean => taken.isHeld;
    const holding = { holder: caller.name, token: taken.fencingToken, isShared: false, isHeld };
    this.#holdings.begin(taken.text, holding);
    await process.runtime.pause(between(chance, 10, 600));
    this.#holdings.end(taken.text, holding);
    if (chance() < 0.2) await taken.release();
    else await this.#ack(caller, taken, item);
  }

  /** Drains the queue, after which every item must have been acknowledged. */
  async audit([caller]: readonly Caller[]): Promise<void> {
    if (caller === undefined) return;
    const { queue } = this.#queueOf(caller);
    const drain = async (): Promise<readonly Item[]> => {
      const taken = await caller.surely((options) => queue.tryTake(options));
      if (taken === undefined) return [];
      const item = this.#delivered(caller, taken);
      await this.#ack(caller, taken, item);
      return [item, ...(await drain())];
    };
    await caller.eventually(async (options) => {
      await drain();
      const size = await queue.size({ ...options, consistency: "strict" });
      return size === 0 ? undefined : `${size} items cannot be taken`;
    });
    for (const [text, { offer, ack }] of this.#items) {
      must(offer !== "ok" || ack !== undefined, () => `${text} is lost`);
    }
    if (this.#kind === "delay-queue") return;
    const [from, byRank] = [this.#items.size, this.#kind === "priority-queue"];
    for (let count = 0; count < 4; count += 1) await this.#offer(caller);
    const offered = [...this.#items.values()].slice(from).filter(({ offer }) => offer === "ok");
    const due = offered.toSorted((a, b) => (byRank ? a.rank - b.rank : 0));
    const drained = (await drain()).filter((item) => due.includes(item));
    const isInOrder = due.every((item, place) => drained[place] === item);
    must(isInOrder, () => "items are delivered out of order");
  }

  async #offer(caller: Caller): Promise<void> {
    const text = caller.process.nextValue();
    const rank = between(caller.chance, 0, 4);
    const offeredAtMs = caller.process.nowMs();
    const item: Item = { rank, offeredAtMs, offer: undefined, ack: undefined, path: undefined };
    this.#items.set(text, item);
    const ended = await caller.call("queue", `offer ${text}`, (options) => {
      return this.#queueOf(caller).offer(text, rank, options);
    });
    item.offer = ended.kind;
    must(item.offer !== "failed" || item.path === undefined, () => `${text} was not refused`);
  }

  #delivered({ name, process }: Caller, { text, path }: QueueItem): Item {
    const item = this.#items.get(text);
    const told = `${name} has got ${text}`;
    must(item !== undefined && item.offer !== "failed", () => `${told}, which was refused`);
    must((item.path ?? path) === path, () => `${told}, which was added twice`);
    const dueMs = item.offeredAtMs + item.rank * 1_000 - skewMs;
    must(this.#kind !== "delay-queue" || process.nowMs() >= dueMs, () => `${told} too early`);
    item.path = path;
    return item;
  }

  async #ack(caller: Caller, taken: QueueItem, item: Item): Promise<void> {
    const { kind } = await caller.call(undefined, `ack ${taken.text}`, () => taken.ack());
    if (kind === "failed") return;
    must(kind !== "ok" || item.ack !== "ok", () => `${taken.text} was acknowledged twice`);
    if (item.ack !== "ok") item.ack = kind;
  }

  #queueOf({ client }: Caller): AnyQueue {
    return queues[this.#kind](client, this.#path);
  }
}
