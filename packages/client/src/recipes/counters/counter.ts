import { hasCode, MeridianError } from "@meridian/wire";
import { holdsValue, isPart, isUnset, layoutOf } from "@meridian/zones";
import { textOf } from "../../operations/text.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { ReadOptions } from "../../options.ts";
import type { Pinned } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { WriterContext } from "../exactly-once/shared-writers.ts";
import { Recipe } from "../recipe.ts";
import {
  misplaced,
  readSpread,
  readWhole,
  type SharedValue,
} from "../shared-values/stored-layout.ts";
import {
  type Update,
  UpdateLimit,
  updateOf,
  type UpdateOptions,
  type WithReceipt,
} from "../shared-values/update.ts";
import { CachedSubtree, type CachedSubtreeOptions } from "../subtree/cached-subtree.ts";
import { readUnderFreshPolicy, underFreshPolicy } from "../waiting/fresh-policy.ts";
import { ownHistoryOf } from "../waiting/own-node.ts";
import type { WaitOptions } from "../waiting/wait-limit.ts";
import { CounterState, countOf } from "./counter-state.ts";
import type { CounterStep, CounterUse, Stepped } from "./counter-writer.ts";

/** The result of an addition with `withReceipt`. */
export interface CounterUpdate extends Update {
  /** The new value. Unless `kind` is `exact`, another client can get the same one. */
  readonly value: number;
}

/**
 * An integer between -(2^53 - 1) and 2^53 - 1 that many clients can update concurrently. A missing
 * counter has the value 0, and the first update creates it.
 *
 * In strict and regional zones, the counter is a single znode that stores the number as text. Each
 * update is applied exactly once, even if connections, leaders and sessions change. If the outcome
 * cannot be determined, the update fails with UNKNOWN and is not retried. Concurrent updates from
 * one client are batched into one write.
 *
 * In eventual zones with the `counter` policy, the counter is also a single znode, and the zone
 * merges the regions' counts. So it does in a strict zone with that policy and provisional writes,
 * where a region that is cut off goes on counting.
 *
 * In other eventual zones, each region keeps its count in its own child znode, and the value is
 * their sum. Regions continue to count while they are cut off from each other, and later see the
 * exact sum. The value cannot be set in these zones, because no region knows the others' current
 * counts.
 */
export class Counter extends Recipe<WriterContext> {
  /** Use `Meridian.counter` instead of calling this constructor. */
  constructor(context: WriterContext, path: string) {
    super(context, path);
  }

  /**
   * Reads the value at the level of any other read. Outside of strict zones, the default level may
   * miss other clients' updates.
   */
  get(options: ReadOptions = {}): Promise<number> {
    return readUnderFreshPolicy(this.context, this.path, () => this.#get(options));
  }

  async #get(options: ReadOptions): Promise<number> {
    if (this.#isShared) return await this.#sum(options);
    const text = await readWhole(this.context, this.#value, options);
    return CounterState.decode(this.path, text).value;
  }

  get #value(): SharedValue {
    return { type: "counter", path: this.path };
  }

  /** With `withReceipt`, the result says how the update was applied. */
  increment(options: WithReceipt): Promise<CounterUpdate>;
  /** Adds 1. Returns the new value. */
  increment(options?: UpdateOptions): Promise<number>;
  increment(options: UpdateOptions = {}): Promise<CounterUpdate | number> {
    return this.add(1, options);
  }

  /** With `withReceipt`, the result says how the update was applied. */
  decrement(options: WithReceipt): Promise<CounterUpdate>;
  /** Subtracts 1. Returns the new value. */
  decrement(options?: UpdateOptions): Promise<number>;
  decrement(options: UpdateOptions = {}): Promise<CounterUpdate | number> {
    return this.add(-1, options);
  }

  /** With `withReceipt`, the result says how the update was applied. */
  add(amount: number, options: WithReceipt): Promise<CounterUpdate>;
  /**
   * Adds an integer and returns the new value. If a region has taken the update alone, this is the
   * value known there.
   * @throws {MeridianError} UNKNOWN when the update may have been applied; any other code means
   * that it was not. DEADLINE after `deadlineMs`; TOO_LARGE when the number would overflow.
   */
  add(amount: number, options?: UpdateOptions): Promise<number>;
  async add(amount: number, options: UpdateOptions = {}): Promise<CounterUpdate | number> {
    checkOptions(options, optionNames.update);
    if (!Number.isSafeInteger(amount)) {
      throw new MeridianError(
        "BAD_ARGUMENTS",
        `${amount} is not a safe integer (at most 2^53 - 1 in magnitude)`,
      );
    }
    const next = sharedDeadline(this.context.runtime, options);
    const step: CounterStep = (now) => now + amount;
    const { path, after = 0, write } = await this.#take("counter-add", step, options);
    const unread = (cause: unknown): never => {
      const message = `${amount} was added to ${this.path}, but the new value cannot be read`;
      const why = cause instanceof MeridianError ? cause.description : String(cause);
      throw new MeridianError("UNKNOWN", `${message}: ${why}`, { cause });
    };
    const others = path === this.path ? 0 : await this.#sumBeside(path, next).catch(unread);
    const value = after + others;
    if (options.withReceipt !== true) return value;
    return Object.assign(updateOf(this.context, this.path, write), { value });
  }

  /**
   * Sets the value. Returns the previous one.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; otherwise the same errors as `add`.
   */
  async set(value: number, options: WaitOptions = {}): Promise<number> {
    checkOptions(options, optionNames.operation);
    return (await this.#take("counter-set", () => value, options)).before;
  }

  /**
   * Sets the value if it equals `expected`. Returns whether it was set.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; otherwise the same errors as `add`.
   */
  async compareAndSet(
    expected: number,
    value: number,
    options: WaitOptions = {},
  ): Promise<boolean> {
    checkOptions(options, optionNames.operation);
    const step: CounterStep = (now) => (now === expected ? value : undefined);
    return (await this.#take("counter-set", step, options)).after !== undefined;
  }

  /**
   * Yields the current value, and then every new one. Rapid changes may be coalesced. The options
   * are those of `Meridian.cachedSubtree`.
   */
  async *watch(options: CachedSubtreeOptions = {}): AsyncGenerator<number, undefined> {
    await using cached = new CachedSubtree(this.context, this.path, options);
    const changes = cached[Symbol.asyncIterator]();
    try {
      await cached.ready;
    } catch (error) {
      if (options.signal?.aborted === true) return undefined;
      throw error;
    }
    let told = this.#valueIn(cached);
    yield told;
    for await (const _ of changes) {
      const value = cached.isReady ? this.#valueIn(cached) : told;
      if (value === told) continue;
      told = value;
      yield value;
    }
    return undefined;
  }

  /**
   * Whether each region needs its own node, because the zone would otherwise lose concurrent
   * updates.
   */
  get #isShared(): boolean {
    return layoutOf(this.context.router.policyOf(this.path)) === "spread";
  }

  #take(use: CounterUse, step: CounterStep, options: WaitOptions): Promise<Stepped> {
    return underFreshPolicy(this.context, this.path, () => this.#takeOnce(use, step, options));
  }

  async #takeOnce(use: CounterUse, step: CounterStep, options: WaitOptions): Promise<Stepped> {
    this.require(use);
    const { context, path } = this;
    context.router.ownerOf(path);
    const line = context.writers.counter(path);
    using limit = new UpdateLimit(context, path, options);
    return await line.take({ use, step, isPatient: limit.isPatient }, limit.signal);
  }

  /**
   * Sums the counts of all regions but the one at `own`. That one is known from the update, which
   * the region that takes the client's writes by now may not have received.
   */
  async #sumBeside(own: string, bounds: () => ReadOptions, isRetry = false): Promise<number> {
    const { router } = this.context;
    const pinned = router.pinOf(this.path);
    const options = { ...bounds(), consistency: "regional" } as const;
    try {
      return await this.#sum({ ...options, ...ownHistoryOf(pinned) }, own);
    } catch (error) {
      const isReplaced = hasCode(error, "REGION_UNAVAILABLE") && router.pinOf(this.path) !== pinned;
      if (isReplaced && !isRetry) return await this.#sumBeside(own, bounds, true);
      // The region has just gained or lost the zone.
      if (!hasCode(error, "STALE", "MOVED")) throw error;
      return await this.#sum({ ...bounds(), consistency: "regional" }, own);
    }
  }

  async #sum(options: ReadOptions & Pinned, omitted?: string): Promise<number> {
    return (await readSpread(this.context, this.#value, options)).reduce((sum, { name, data }) => {
      const path = `${this.path}/${name}`;
      if (path === omitted) return sum;
      return sum + CounterState.decode(path, textOf(path, data ?? new Uint8Array(0))).value;
    }, 0);
  }

  #valueIn(cached: CachedSubtree): number {
    const nodeAt = (path: string) => ({ path, text: cached.get(path)?.text ?? "" });
    const root = nodeAt(this.path);
    const children = () =>
      (cached.children(this.path) ?? []).map((it) => nodeAt(`${this.path}/${it}`));
    if (this.#isShared) {
      if (holdsValue("counter", root.text)) throw misplaced(this.#value, "whole");
      return children().reduce((sum, share) => sum + countOf(share), 0);
    }
    const { regions } = this.context.router;
    const isSpread =
      isUnset({ text: root.text, version: cached.get(this.path)?.stat.version ?? 0 }) &&
      children().some((child) => isPart("counter", child, regions));
    if (isSpread) throw misplaced(this.#value, "spread");
    return countOf(root);
  }
}
