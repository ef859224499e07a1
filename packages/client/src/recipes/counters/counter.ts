import { MeridianError } from "@meridian/wire";
import { readable } from "../../operations/child-list.ts";
import { textOf } from "../../operations/text.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { ReadOptions } from "../../options.ts";
import type { Pinned } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { WriterContext } from "../exactly-once/shared-writers.ts";
import { Recipe } from "../recipe.ts";
import { CachedSubtree, type CachedSubtreeOptions } from "../subtree/cached-subtree.ts";
import { readUnderFreshPolicy, underFreshPolicy } from "../waiting/fresh-policy.ts";
import { hasCode } from "../waiting/retry.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";
import { CounterState } from "./counter-state.ts";
import type { CounterStep, Stepped } from "./counter-writer.ts";

/**
 * An update may need a lookup and a retry, so its deadline is this multiple of the operation
 * deadline.
 */
const deadlineFactor = 3;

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
 * merges the regions' counts.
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
    try {
      const { text } = await this.client.get(this.path, options);
      return CounterState.decode(this.path, text).value;
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return 0;
      throw error;
    }
  }

  /** Adds 1. Returns the new value. */
  increment(options: WaitOptions = {}): Promise<number> {
    return this.add(1, options);
  }

  /** Subtracts 1. Returns the new value. */
  decrement(options: WaitOptions = {}): Promise<number> {
    return this.add(-1, options);
  }

  /**
   * Adds an integer and returns the new value. In an eventual zone, this is the value known to the
   * region that took the update.
   * @throws {MeridianError} UNKNOWN when the update may have been applied; any other code means
   * that it was not. DEADLINE after `deadlineMs`; TOO_LARGE when the number would overflow.
   */
  async add(amount: number, options: WaitOptions = {}): Promise<number> {
    checkOptions(options, optionNames.operation);
    if (!Number.isSafeInteger(amount)) {
      throw new MeridianError(
        "BAD_ARGUMENTS",
        `${amount} is not a safe integer (at most 2^53 - 1 in magnitude)`,
      );
    }
    const next = sharedDeadline(this.context.runtime, options);
    const { after } = await this.#take((value) => value + amount, options);
    if (!this.#isShared) return after ?? 0;
    try {
      return await this.#sumAfterUpdate(next);
    } catch (cause) {
      const message = `${amount} was added to ${this.path}, but the new value cannot be read`;
      throw new MeridianError("UNKNOWN", message, { cause });
    }
  }

  /**
   * Sets the value. Returns the previous one.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; otherwise the same errors as `add`.
   */
  async set(value: number, options: WaitOptions = {}): Promise<number> {
    checkOptions(options, optionNames.operation);
    this.#requireOrder();
    return (await this.#take(() => value, options)).before;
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
    this.#requireOrder();
    const step: CounterStep = (now) => (now === expected ? value : undefined);
    return (await this.#take(step, options)).after !== undefined;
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
    const { consistency, conflict } = this.context.router.policyOf(this.path);
    return consistency === "eventual" && conflict !== "counter";
  }

  #requireOrder(): void {
    if (this.context.router.policyOf(this.path).consistency !== "eventual") return;
    const message = `${this.path} is in an eventual zone, where a counter supports only additions`;
    throw new MeridianError("UNSUPPORTED", message);
  }

  #take(step: CounterStep, options: WaitOptions): Promise<Stepped> {
    return underFreshPolicy(this.context, this.path, () => this.#takeOnce(step, options));
  }

  async #takeOnce(step: CounterStep, options: WaitOptions): Promise<Stepped> {
    const { router, runtime, deadlineMs: usualMs } = this.context;
    const { path } = this;
    router.ownerOf(path);
    const line = this.context.writers.counter(path);
    const { signal, deadlineMs = deadlineFactor * usualMs } = options;
    using limit = new WaitLimit(runtime, path, { signal, deadlineMs });
    return await line.take(step, limit.signal);
  }

  async #sumAfterUpdate(bounds: () => ReadOptions): Promise<number> {
    try {
      const pinned = this.context.router.pinOf(this.path);
      return await this.#sum({ ...bounds(), consistency: "regional", pinned });
    } catch (error) {
      // The region has just gained or lost the zone. The token makes another show the update.
      if (!hasCode(error, "STALE", "MOVED")) throw error;
      return await this.#sum({ ...bounds(), consistency: "regional" });
    }
  }

  async #sum(options: ReadOptions & Pinned): Promise<number> {
    try {
      const list = await this.client.children(this.path, { ...options, withData: true });
      return readable(this.path, list).reduce((sum, { name, data }) => {
        const path = `${this.path}/${name}`;
        return sum + CounterState.decode(path, textOf(path, data ?? new Uint8Array(0))).value;
      }, 0);
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return 0;
      throw error;
    }
  }

  #valueIn(cached: {
    get(path: string): { readonly text: string } | undefined;
    children(path: string): readonly string[] | undefined;
  }): number {
    const paths = this.#isShared
      ? (cached.children(this.path) ?? []).map((name) => `${this.path}/${name}`)
      : [this.path];
    return paths.reduce((sum, path) => {
      return sum + CounterState.decode(path, cached.get(path)?.text ?? "").value;
    }, 0);
  }
}
