import { setMaxListeners } from "node:events";
import { hasCode, invalidArgument, MeridianError } from "@meridian/wire";
import { dataBytes } from "../../operations/draft.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { MultiOperation, ReadOptions } from "../../options.ts";
import type { WriterContext } from "../exactly-once/shared-writers.ts";
import { Contender } from "../locks/contender.ts";
import type { RenewingSessions } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { untilDone } from "../waiting/retry.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";
import { ItemArrivals } from "./arrivals.ts";
import { type Grabbed, QueueClaims } from "./claims.ts";
import type { QueueItem } from "./queue-item.ts";
import { ServerClock } from "./server-clock.ts";

/** Options for a queue. */
export interface QueueOptions {
  /**
   * Maximum number of items, including claimed ones. Further offers fail with QUOTA_EXCEEDED.
   * Defaults to no limit. All producers should use the same value. Offers with a limit are sent one
   * at a time.
   */
  readonly max?: number | undefined;
}

/** Options for an offer to a priority queue. */
export interface PriorityOptions extends WaitOptions {
  /**
   * The item's priority, from -(2^31) to 2^31 - 1. The lowest number is delivered first. Defaults
   * to 0.
   */
  readonly priority?: number | undefined;
}

/** Options for an offer to a delay queue. Set at most one of `delayMs` and `dueAtMs`. */
export interface DelayOptions extends WaitOptions {
  /** Time until the item is due. Defaults to 0. */
  readonly delayMs?: number | undefined;
  /** When the item is due, in milliseconds since 1970. */
  readonly dueAtMs?: number | undefined;
}

/**
 * An offer may need a lookup and a retry, so its deadline is this multiple of the operation
 * deadline.
 */
const deadlineFactor = 3;
const takenMax = 1_000;

/**
 * Base class of all queues. An item is a sequential node. The client that creates its ephemeral
 * child owns the item, and the acknowledgement deletes both nodes. If the consumer exits without
 * acknowledging, the item is redelivered. Items are therefore processed at least once, and
 * acknowledged exactly once.
 *
 * Consumers that find no item wait in a fair queue. Only the first of them looks for items, so a
 * new item wakes one consumer. A new consumer takes an available item immediately.
 *
 * The queue's node has these children: `items`; `line`, for waiting consumers; and `writers`, for
 * the records of producers, which end with their clients, or after an hour without use.
 *
 * A consumer holds its items in a separate session, which is renewed automatically. When that
 * session ends, the `lost` signal of each of its items is aborted, and consuming continues.
 */
abstract class ItemQueue extends Recipe<WriterContext> {
  readonly #claims: QueueClaims;
  readonly #max: number;

  /**
   * Validates the path and options.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; BAD_ARGUMENTS.
   */
  constructor(context: WriterContext, path: string, options: QueueOptions) {
    super(context, path);
    checkOptions(options, optionNames.queue);
    this.require("queue");
    const { max = Infinity } = options;
    if (!(max >= 1)) throw new MeridianError("BAD_ARGUMENTS", "max must be at least 1");
    this.#max = max;
    this.#claims = new QueueClaims(this.renewing, this.folder, (name) => this.dueAtMs(name));
  }

  protected get renewing(): RenewingSessions {
    return this.context.renewing;
  }

  /** Path of the items' parent node. */
  protected get folder(): string {
    return `${this.path}/items`;
  }

  /**
   * Number of items, including those that are taken but not acknowledged. In a regional zone, only
   * a strict read is sure to count other clients' latest items.
   */
  async size(options: ReadOptions = {}): Promise<number> {
    const { stat } = await this.renewing.context.client.exists(this.folder, options);
    return stat?.numChildren ?? 0;
  }

  /**
   * Waits for an item and takes it.
   * @throws {MeridianError} DEADLINE after `deadlineMs`; the signal's abort reason.
   */
  async take(options: WaitOptions = {}): Promise<QueueItem> {
    const [item] = await this.takeMany(1, options);
    if (item === undefined) throw new Error("takeMany returned no item");
    return item;
  }

  /** Waits for an item, then takes up to `max` (1 to 1,000) available items. */
  async takeMany(max: number, options: WaitOptions = {}): Promise<readonly QueueItem[]> {
    checkOptions(options, optionNames.operation);
    assertCount(max);
    const { runtime } = this.renewing.context;
    using limit = new WaitLimit(runtime, this.path, options);
    const { signal } = limit;
    setMaxListeners(0, signal); // Each claim in progress adds a listener.
    const { items } = await this.untilDone(signal, () => this.#grab(max, signal));
    if (items.length > 0) return items;
    return await this.untilDone(signal, () => this.#takeInLine(max, signal));
  }

  /** Takes an item if one is available now. */
  async tryTake(options: WaitOptions = {}): Promise<QueueItem | undefined> {
    checkOptions(options, optionNames.operation);
    const { runtime, deadlineMs: usualMs } = this.renewing.context;
    const { signal: given, deadlineMs = deadlineFactor * usualMs } = options;
    using limit = new WaitLimit(runtime, this.path, { signal: given, deadlineMs });
    const { signal } = limit;
    const { items } = await this.untilDone(signal, () => this.#grab(1, signal));
    return items[0];
  }

  /**
   * Yields items as they arrive, until the signal is aborted. If an item has not been acknowledged
   * when the next one is requested, it is released.
   */
  async *consume(
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncGenerator<QueueItem, undefined> {
    checkOptions(options, optionNames.signal);
    const { signal } = options;
    for (;;) {
      const item = await this.take({ signal }).catch((error: unknown) => {
        if (signal?.aborted === true) return undefined;
        throw error;
      });
      if (item === undefined) return undefined;
      try {
        yield item;
      } finally {
        await item.release();
      }
    }
  }

  /** Returns the time at which the item with this name is due, according to the servers' clock. */
  protected dueAtMs(_name: string): number {
    return -Infinity;
  }

  /** The servers' time, for queues that need it. */
  protected nowMs(_signal: AbortSignal): Promise<number> {
    return Promise.resolve(0);
  }

  /** Adds exactly one item, even if connections, leaders and sessions change. */
  protected async add(
    data: string | Uint8Array,
    options: WaitOptions,
    nameOf: (signal: AbortSignal) => Promise<string> | string,
  ): Promise<void> {
    const { runtime, deadlineMs: usualMs } = this.renewing.context;
    const { signal: given, deadlineMs = deadlineFactor * usualMs } = options;
    using limit = new WaitLimit(runtime, this.path, { signal: given, deadlineMs });
    const bytes = dataBytes(data);
    const path = `${this.folder}/${await nameOf(limit.signal)}`;
    const mode = "persistent-sequential";
    const item: MultiOperation = { kind: "create", path, data: bytes, mode, parents: true };
    const isConditional = this.#max !== Infinity;
    const draft = async (): Promise<readonly MultiOperation[]> => {
      return isConditional ? [await this.#admit(), item] : [item];
    };
    const write = { bytes: bytes.byteLength + 2 * path.length, isConditional, draft };
    await this.context.writers.exactlyOnce(`${this.path}/writers`).write(write, limit.signal);
  }

  /** Returns the multi operation that makes an offer fail if the queue has become full. */
  async #admit(): Promise<MultiOperation> {
    const { client } = this.renewing.context;
    const { stat } = await client.exists(this.folder, { consistency: "strict" });
    if (stat === undefined) return { kind: "create", path: this.folder, parents: true };
    if (stat.numChildren < this.#max) {
      return { kind: "set", path: this.folder, data: "", version: stat.version, created: stat };
    }
    const message =
      `${this.path} is full: it contains ${stat.numChildren} items, ` +
      `and the limit is ${this.#max}`;
    throw new MeridianError("QUOTA_EXCEEDED", message);
  }

  async #grab(max: number, signal: AbortSignal): Promise<Grabbed> {
    return await this.#claims.grab(max, () => this.nowMs(signal), signal);
  }

  /** Waits in line, and takes items once this consumer is first. */
  async #takeInLine(max: number, signal: AbortSignal): Promise<readonly QueueItem[]> {
    const line = new Contender(this.renewing.context, "queue", `${this.path}/line`);
    const own = await line.contend({ signal }).catch((error: unknown) => {
      // A full quota has no room for a place, and only consumers can make room.
      if (hasCode(error, "QUOTA_EXCEEDED")) return undefined;
      throw error;
    });
    try {
      return await this.#takeAsFirst(max, own ? AbortSignal.any([signal, own.lost]) : signal);
    } finally {
      void own?.remove();
    }
  }

  async #takeAsFirst(max: number, stop: AbortSignal): Promise<readonly QueueItem[]> {
    await using arrivals = new ItemArrivals(this.renewing, this.folder, stop);
    await arrivals.ready;
    for (;;) {
      const { items, nextDueMs } = await this.#grab(max, stop);
      if (items.length > 0) return items;
      const waitMs = nextDueMs === Infinity ? Infinity : nextDueMs - (await this.nowMs(stop));
      await arrivals.next(waitMs);
    }
  }

  /** Retries an idempotent step until it succeeds. */
  protected untilDone<T>(signal: AbortSignal, step: () => Promise<T>): Promise<T> {
    const { renewing } = this;
    return untilDone(renewing.context, signal, step, (error) => renewing.isPassing(error));
  }
}

/** A queue that delivers items in the order in which they were offered. */
export class Queue extends ItemQueue {
  /** Use `Meridian.queue` instead of calling this constructor. */
  constructor(context: WriterContext, path: string, options: QueueOptions = {}) {
    super(context, path, options);
  }

  /**
   * Adds an item, exactly once.
   * @throws {MeridianError} QUOTA_EXCEEDED when the queue is full; UNKNOWN when the item may have
   * been added. Any other error, including the signal's abort reason, means that it was not.
   */
  async offer(data: string | Uint8Array, options: WaitOptions = {}): Promise<void> {
    checkOptions(options, optionNames.operation);
    return await this.add(data, options, () => "item-");
  }
}

/**
 * A queue that delivers the item with the lowest priority number first, and delivers items of equal
 * priority in the order in which they were offered.
 */
export class PriorityQueue extends ItemQueue {
  /** Use `Meridian.priorityQueue` instead of calling this constructor. */
  constructor(context: WriterContext, path: string, options: QueueOptions = {}) {
    super(context, path, options);
  }

  /** Adds an item, exactly once. See `Queue.offer`. */
  async offer(data: string | Uint8Array, options: PriorityOptions = {}): Promise<void> {
    checkOptions(options, optionNames.priority);
    const { priority = 0 } = options;
    if (!Number.isInteger(priority) || Math.abs(priority + 0.5) > priorityBias) {
      throw invalidArgument("priority must be an integer between -(2^31) and 2^31 - 1", priority);
    }
    const digits = String(priority + priorityBias).padStart(10, "0");
    await this.add(data, options, () => `item-${digits}-`);
  }
}

/**
 * A queue that delivers items when they are due, earliest first. Producers and consumers use the
 * servers' clock.
 */
export class DelayQueue extends ItemQueue {
  readonly #clock: ServerClock;

  /** Use `Meridian.delayQueue` instead of calling this constructor. */
  constructor(context: WriterContext, path: string, options: QueueOptions = {}) {
    super(context, path, options);
    // A znode of its own might find no room in a quota.
    this.#clock = new ServerClock(this.renewing, this.folder);
  }

  /** Adds an item, exactly once. See `Queue.offer`. */
  async offer(data: string | Uint8Array, options: DelayOptions = {}): Promise<void> {
    checkOptions(options, optionNames.delay);
    const { delayMs = 0, dueAtMs } = options;
    const isSound = delayMs >= 0 && (dueAtMs ?? 0) >= 0 && (dueAtMs ?? delayMs) <= timeMaxMs;
    if (!isSound) {
      const rule = `delayMs and dueAtMs must be between 0 and ${timeMaxMs}`;
      throw invalidArgument(rule, dueAtMs ?? delayMs);
    }
    await this.add(data, options, async (signal) => {
      const dueMs = dueAtMs ?? (await this.untilDone(signal, () => this.nowMs(signal))) + delayMs;
      return `item-${String(Math.ceil(dueMs)).padStart(dueDigits, "0")}-`;
    });
  }

  protected override dueAtMs(name: string): number {
    return Number(name.slice("item-".length, "item-".length + dueDigits));
  }

  protected override nowMs(signal: AbortSignal): Promise<number> {
    return this.#clock.nowMs(signal);
  }
}

const priorityBias = 2 ** 31;
/** Number of digits in an encoded due time, enough for times up to the year 5138. */
const dueDigits = 14;
const timeMaxMs = 90_000_000_000_000;

function assertCount(max: number): void {
  if (Number.isInteger(max) && max >= 1 && max <= takenMax) return;
  throw new MeridianError("BAD_ARGUMENTS", `takeMany requires a count between 1 and ${takenMax}`);
}
