import type { ReadConsistency } from "@meridian/routing";
import { hasCode, MeridianError } from "@meridian/wire";
import { type Position, PositionMap } from "../../causality/position.ts";
import { decodeToken, encodeToken } from "../../causality/token.ts";
import { closed } from "../../connection/request-error.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import { EventQueue } from "../../watch/event-queue.ts";
import type { Watch, WatchEvent } from "../../watch/watch.ts";
import type { RecipeClient, RecipeContext } from "../recipe-context.ts";
import { Backoff } from "../waiting/backoff.ts";
import { SubtreeLookups } from "./subtree-lookups.ts";
import { SubtreeFreshness } from "./subtree-freshness.ts";
import { assertBounds, SubtreeLoader } from "./subtree-loader.ts";
import { type SubtreeChange, SubtreeMirror } from "./subtree-mirror.ts";
import type { CachedNode } from "./subtree-table.ts";

/** Options for a cached subtree. */
export interface CachedSubtreeOptions {
  /**
   * Consistency level of the reads and the watch. The default, "regional", uses the cluster of the
   * caller's region.
   */
  readonly consistency?: Exclude<ReadConsistency, "quorum"> | undefined;
  /** Maximum number of znodes. A larger subtree fails with TOO_LARGE. Defaults to 100,000. */
  readonly nodesMax?: number | undefined;
  /**
   * Maximum size in bytes, including names and overhead. A larger subtree fails with TOO_LARGE.
   * Defaults to 128 MiB.
   */
  readonly bytesMax?: number | undefined;
  /** Maximum number of unread changes per iteration. Defaults to 65,536. */
  readonly bufferMax?: number | undefined;
  /** Closes the cache when aborted. Iterations then end without an error. */
  readonly signal?: AbortSignal | undefined;
}

const nodesMax = 100_000;
const bytesMax = 128 << 20;
const bufferMax = 65_536;

/**
 * A local cache of a znode and everything below it, kept up to date by a watch and read
 * synchronously. It survives connection loss, node failures and leader changes. If the watch cannot
 * resume, the subtree is reloaded. The old cache stays available in the meantime, and the
 * differences are then reported after a `reset`. The cache is always complete: it fails if the
 * subtree is too large or contains a znode that the caller may not read.
 *
 * The cache always reflects a state that actually existed, and never goes back in time.
 * `stalenessMs` is its maximum age, which is verified every two seconds. In eventual zones, regions
 * have no common order, so a znode may briefly alternate between values until it is reread.
 */
export class CachedSubtree implements AsyncIterable<SubtreeChange>, AsyncDisposable {
  readonly path: string;
  /** Resolves when the cache is fully loaded. Rejects if it can never be loaded. */
  readonly ready: Promise<void>;
  readonly #client: RecipeClient;
  readonly #context: RecipeContext;
  readonly #consistency: Exclude<ReadConsistency, "quorum">;
  readonly #options: CachedSubtreeOptions;
  readonly #mirror: SubtreeMirror;
  readonly #freshness: SubtreeFreshness;
  readonly #lookups: SubtreeLookups;
  readonly #queues = new Set<EventQueue<SubtreeChange>>();
  readonly #stop = new AbortController();
  readonly #onAbort = (): void => this.close();
  /** Why the copy cannot be read: it is incomplete, failed or closed. */
  #refusal: MeridianError | undefined;
  /** The error that ended the copy. Undefined while it is open, and after `close`. */
  #failure: MeridianError | undefined;
  #isReady = false;
  #watch: Watch | undefined;
  /** Events of a transaction that is not complete yet. */
  #pending: WatchEvent[] = [];
  #isFlushing = false;

  /** Use `Meridian.cachedSubtree` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string, options: CachedSubtreeOptions = {}) {
    checkOptions(options, optionNames.cachedSubtree);
    context.assertOpen();
    const policy = context.router.policyOf(path);
    this.path = path;
    this.#client = context.client;
    this.#context = context;
    this.#options = options;
    this.#consistency = options.consistency ?? "regional";
    this.#mirror = new SubtreeMirror(policy.consistency !== "eventual");
    this.#freshness = new SubtreeFreshness(context, path, this.#consistency, {
      isCovered: (position) => this.#covers(position),
      onFailure: (error) => this.#end(error),
    });
    this.#lookups = new SubtreeLookups(context, {
      consistency: this.#consistency,
      signal: this.#stop.signal,
      observe: () => this.#client.observe(this.token),
      settle: (at, found) => this.#settle(at, found),
    });
    this.#refusal = new MeridianError("STALE", `${path} has not been read completely yet`);
    options.signal?.addEventListener("abort", this.#onAbort, { once: true });
    if (options.signal?.aborted === true) this.close();
    this.ready = this.#start();
    // A caller that does not use `ready` receives the error on its next read.
    this.ready.catch(() => undefined);
  }

  /** Whether the cache is complete and can be read. */
  get isReady(): boolean {
    return this.#isReady && this.#refusal === undefined;
  }

  /** Number of znodes in the cache. */
  get size(): number {
    return this.#mirror.table.size;
  }

  /** Approximate memory use in bytes. */
  get bytes(): number {
    return this.#mirror.table.bytes;
  }

  /** Maximum age of the cache. Infinity before it is complete. */
  get stalenessMs(): number {
    return this.isReady ? this.#freshness.stalenessMs : Infinity;
  }

  /**
   * The cache's causal token. The cache reflects at least the state that the token covers. The
   * token is "" until the cache is complete.
   */
  get token(): string {
    if (!this.isReady) return "";
    this.#flush();
    const token = this.#watch?.token ?? "";
    const { implied } = this.#freshness;
    if (implied.length === 0) return token;
    const reached = new PositionMap();
    reached.addAll([...decodeToken(token), ...implied]);
    return encodeToken(reached.list());
  }

  /**
   * Returns a znode, or undefined if it does not exist.
   * @throws {MeridianError} STALE before the copy is complete. After the copy has terminated,
   * throws the error that terminated it.
   */
  get(path: string): CachedNode | undefined {
    if (this.#refusal !== undefined) throw this.#refusal;
    return this.#mirror.table.get(path);
  }

  /** Names of the children in UTF-16 code unit order, or undefined if the znode does not exist. */
  children(path: string): readonly string[] | undefined {
    if (this.#refusal !== undefined) throw this.#refusal;
    return this.#mirror.table.children(path);
  }

  /** All current znodes, sorted by path. */
  entries(): readonly CachedNode[] {
    if (this.#refusal !== undefined) throw this.#refusal;
    return [...this.#mirror.table.entries()].sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /**
   * Yields every existing znode as `initial`, and then every change. Each iteration is independent.
   * An iteration that reads too slowly fails with OVERLOADED, and the others continue.
   */
  [Symbol.asyncIterator](): AsyncIterableIterator<SubtreeChange> {
    const queue = new EventQueue<SubtreeChange>(this.#options.bufferMax ?? bufferMax);
    this.#queues.add(queue);
    if (this.#stop.signal.aborted) queue.end(this.#failure);
    else if (this.isReady) for (const change of this.#mirror.initial()) queue.put(change);
    const leave = (): void => {
      this.#queues.delete(queue);
      queue.end(undefined);
      queue.clear();
    };
    return {
      async next() {
        const value = await queue.take();
        return value === undefined ? { done: true, value } : { done: false, value };
      },
      return() {
        leave();
        return Promise.resolve({ done: true, value: undefined });
      },
      [Symbol.asyncIterator]() {
        return this;
      },
    };
  }

  /** Closes the cache, which can then no longer be read. */
  close(): void {
    this.#end(undefined);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  #start(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#run(resolve).then(
        () => {
          this.#end(undefined);
          reject(this.#refusal ?? this.#closed());
        },
        (error: unknown) => {
          this.#end(error as MeridianError);
          reject(error as Error);
        },
      );
    });
  }

  /**
   * Keeps the subtree in sync until it is closed, opening a new watch whenever the previous one
   * ends.
   */
  async #run(onReady: () => void): Promise<void> {
    const { signal } = this.#stop;
    const backoff = new Backoff(this.#context.runtime);
    let from: string | undefined;
    while (!signal.aborted) {
      const { path } = this;
      const place = { consistency: this.#consistency, bufferMax, signal, complete: true };
      const watch = this.#client.watch(path, { ...place, kind: "persistent-recursive", from });
      try {
        if (from === undefined) {
          await this.#load(watch);
          onReady();
        } else this.#watch = watch;
        backoff.reset();
        await this.#follow(watch);
        return;
      } catch (error) {
        if (signal.aborted) return;
        const isOverrun = hasCode(error, "OVERLOADED");
        // Another region may hold a zone that was restricted while this watch ran.
        const isRestricted = hasCode(error, "RESIDENCY_DENIED") && this.#watch === watch;
        if (!isRestricted && !this.#isPassing(error)) throw error;
        from = isOverrun && this.#watch === watch ? watch.token : undefined;
        await backoff.wait(error, signal).catch(() => undefined);
      } finally {
        watch.close();
      }
    }
  }

  /**
   * Whether reloading the subtree may help. Errors that require the caller's intervention end the
   * copy.
   */
  #isPassing(error: unknown): boolean {
    if (hasCode(error, "COMPACTED", "FORKED", "OVERLOADED")) return true;
    return this.#isReady && hasCode(error, "CAUSALITY_LOST");
  }

  /** Reads the subtree as of the start of the watch, or later. */
  async #load(watch: Watch): Promise<void> {
    await watch.ready;
    // This ensures that later reads reflect at least the state from which the watch resumes.
    this.#client.observe(watch.token);
    const loader = new SubtreeLoader(this.#context, {
      path: this.path,
      consistency: this.#consistency,
      nodesMax: this.#options.nodesMax ?? nodesMax,
      bytesMax: this.#options.bytesMax ?? bytesMax,
      signal: this.#stop.signal,
    });
    const loaded = await loader.load();
    this.#stop.signal.throwIfAborted();
    this.#pending = [];
    this.#watch = watch;
    const changes = this.#mirror.replace(loaded.table, loaded.coverage, this.#isReady);
    if (!this.#isReady) this.#refusal = undefined;
    this.#isReady = true;
    this.#freshness.start(loaded.asOfMs);
    // Computing the differences requires a pass over all nodes.
    if (this.#queues.size > 0) this.#emit(changes());
  }

  async #follow(watch: Watch): Promise<void> {
    for (;;) {
      const { done, value } = await watch.next();
      if (done === true) return;
      this.#pending.push(value);
      if (isLastOfTransaction(value)) this.#flush();
      else this.#flushSoon();
    }
  }

  /**
   * Schedules a flush. The rest of the transaction normally follows immediately, unless the server
   * sent it in parts.
   */
  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#context.runtime.defer(() => {
      this.#isFlushing = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#pending.length === 0 || this.#refusal !== undefined) return;
    const events = this.#pending;
    this.#pending = [];
    const changes: SubtreeChange[] = [];
    for (const event of events) {
      if (this.#mirror.isCertain(event)) this.#lookups.note(event.path);
      else this.#lookups.raise(event.path);
      const change = this.#mirror.apply(event);
      if (change !== undefined) changes.push(change);
    }
    this.#emit(changes);
    const { nodesMax: nodes = nodesMax, bytesMax: bytes = bytesMax } = this.#options;
    try {
      assertBounds(this.path, this.#mirror.table, nodes, bytes);
    } catch (error) {
      this.#end(error as MeridianError);
    }
  }

  #settle(path: string, found: CachedNode | undefined): void {
    if (this.#refusal !== undefined) return;
    const change = this.#mirror.settle(path, found);
    if (change !== undefined) this.#emit([change]);
  }

  #covers(position: Position): boolean {
    this.#flush();
    const reached = new PositionMap();
    reached.addAll(decodeToken(this.#watch?.token ?? ""));
    return reached.covers(position);
  }

  #emit(changes: readonly SubtreeChange[]): void {
    for (const queue of this.#queues) {
      if (queue.hasRoomFor(changes.length)) for (const change of changes) queue.put(change);
      else {
        this.#queues.delete(queue);
        queue.end(
          new MeridianError("OVERLOADED", `changes to ${this.path} were not read fast enough`),
        );
      }
    }
  }

  #closed(): MeridianError {
    const what = `the cache of ${this.path}`;
    const why = this.#context.scope.isClosed
      ? `${closed().description}: ${what}`
      : `${what} was closed and`;
    return new MeridianError("STALE", `${why} is no longer kept up to date`);
  }

  #end(error: MeridianError | undefined): void {
    if (this.#stop.signal.aborted) return;
    this.#refusal = error ?? this.#closed();
    this.#failure = error;
    this.#options.signal?.removeEventListener("abort", this.#onAbort);
    this.#freshness.stop();
    this.#stop.abort(this.#refusal);
    this.#watch?.close();
    for (const queue of this.#queues) queue.end(error);
    this.#queues.clear();
  }
}

function isLastOfTransaction({ position, resumeFrom }: WatchEvent): boolean {
  if (position === undefined) return true;
  return resumeFrom.some(({ cluster, incarnation, index }) => {
    if (cluster !== position.cluster) return false;
    return incarnation === position.incarnation && index >= position.index;
  });
}
