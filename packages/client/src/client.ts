import { Groups, Regions, Zones } from "@meridian/zoning";
import type { NearCache, NearCacheOptions } from "./cache/near-cache.ts";
import type { ClientContext } from "./client-context.ts";
import { ClientOperations } from "./client-operations.ts";
import type { SharedChannels } from "./connection/shared-channels.ts";
import { checkOptions } from "./option-check.ts";
import { optionNames } from "./option-names.ts";
import type { SiblingOptions } from "./options.ts";
import { accessOf } from "./platform-access.ts";
import { Barrier } from "./recipes/barriers/barrier.ts";
import { DoubleBarrier } from "./recipes/barriers/double-barrier.ts";
import { writingAtHome } from "./recipes/home-writes.ts";
import { Counter } from "./recipes/counters/counter.ts";
import { Discovery } from "./recipes/discovery/discovery.ts";
import { SharedWriters, type WriterContext } from "./recipes/exactly-once/shared-writers.ts";
import { Homes } from "./recipes/homes/homes.ts";
import { Election } from "./recipes/locks/election.ts";
import { Lock } from "./recipes/locks/lock.ts";
import { ReadWriteLock } from "./recipes/locks/read-write-lock.ts";
import { Semaphore } from "./recipes/locks/semaphore.ts";
import { Membership } from "./recipes/membership/membership.ts";
import {
  PersistentNode,
  type PersistentNodeOptions,
} from "./recipes/membership/persistent-node.ts";
import { DelayQueue, PriorityQueue, Queue, type QueueOptions } from "./recipes/queues/queue.ts";
import type { RecipeContext } from "./recipes/recipe-context.ts";
import type { RenewingClient } from "./recipes/renewing-client.ts";
import {
  type ConflictResolver,
  ConflictWatch,
  type ConflictWatchOptions,
} from "./recipes/shared-values/conflict-watch.ts";
import { DivergenceJournal } from "./recipes/shared-values/journal.ts";
import { ReplicatedMap } from "./recipes/shared-values/replicated-map.ts";
import { ReplicatedSet } from "./recipes/shared-values/replicated-set.ts";
import { Siblings } from "./recipes/shared-values/siblings.ts";
import { CachedSubtree, type CachedSubtreeOptions } from "./recipes/subtree/cached-subtree.ts";
import type { UnreleasedSession } from "./sessions/session.ts";

/**
 * A client of the platform. It sends each operation to the cluster that its path and consistency
 * require, and keeps one session for each cluster that it writes to. When a node fails, it retries
 * at another one until the operation's deadline. Reads that are not strict also try other regions.
 *
 * All methods reject with a `MeridianError`. The code UNKNOWN means that a write may have been
 * applied; any other code means that it was not. A write copies the data that it is given.
 */
export class Meridian extends ClientOperations {
  readonly #parts: ClientParts;
  readonly #recipes: WriterContext;
  /** The context of the recipes that hand out holds. */
  readonly #holding: RecipeContext;

  /** Use `connect` instead of calling this constructor. */
  constructor(context: ClientContext, parts: ClientParts) {
    super(context);
    this.#parts = parts;
    const { renewing } = parts;
    const writers = new SharedWriters(renewing);
    const assertOpen = (): void => this.assertOpen();
    this.#recipes = { ...context, client: writingAtHome(this), renewing, writers, assertOpen };
    this.#holding = { ...this.#recipes, client: writingAtHome(this, { isForHold: true }) };
  }

  /**
   * A fair lock: the client with the lowest-numbered znode under `path` holds it. Requires a strict
   * or regional zone.
   */
  lock(path: string): Lock {
    return new Lock(this.#holding, path);
  }

  /** A read/write lock, held by many readers or one writer. Requires a strict or regional zone. */
  readWriteLock(path: string): ReadWriteLock {
    return new ReadWriteLock(this.#holding, path);
  }

  /**
   * A semaphore with 1 to 1,000 permits. The first client to use it sets the number of permits.
   * Requires a strict or regional zone.
   * @throws {MeridianError} BAD_ARGUMENTS if the number is out of range.
   */
  semaphore(path: string, permits: number): Semaphore {
    return new Semaphore(this.#holding, path, permits);
  }

  /** A barrier that blocks clients while it is raised. Requires a strict or regional zone. */
  barrier(path: string): Barrier {
    return new Barrier(this.#recipes, path);
  }

  /**
   * A barrier that opens when `count` clients (1 to 1,000) have arrived, and lets them leave
   * together. Requires a strict or regional zone.
   * @throws {MeridianError} BAD_ARGUMENTS if the count is out of range.
   */
  doubleBarrier(path: string, count: number): DoubleBarrier {
    return new DoubleBarrier(this.#holding, path, count);
  }

  /**
   * A leader election: the client with the lowest-numbered znode under `path` is the leader.
   * Requires a strict or regional zone.
   */
  election(path: string): Election {
    return new Election(this.#holding, path);
  }

  /** Keeps a local cache of a znode and everything below it, which can be read synchronously. */
  cachedSubtree(path: string, options?: CachedSubtreeOptions): CachedSubtree {
    return new CachedSubtree(this.#recipes, path, options);
  }

  /**
   * Caches a znode and everything below it in this process. Reads from the cache, and this client's
   * eventual reads, then return immediately. Resolves when the cache is complete.
   * @throws {MeridianError} TOO_LARGE when the subtree exceeds the limits; DEADLINE on timeout; any
   * error that a read returns.
   */
  async nearCache(path: string, options: NearCacheOptions = {}): Promise<NearCache> {
    checkOptions(options, optionNames.nearCache);
    options.signal?.throwIfAborted();
    const { nodesMax, bytesMax, signal } = options;
    const subtree = this.cachedSubtree(path, { nodesMax, bytesMax, signal });
    return await this.openNearCache(subtree, options);
  }

  /**
   * Maintains a znode across sessions, recreating it as needed until it is closed. Requires a
   * strict or regional zone.
   */
  persistentNode(
    path: string,
    data: string | Uint8Array = "",
    options: PersistentNodeOptions = {},
  ): PersistentNode {
    checkOptions(options, optionNames.persistentNode);
    this.assertOpen();
    return new PersistentNode(this.#recipes, path, data, options);
  }

  /** A counter that many clients can update concurrently. Works in all zones. */
  counter(path: string): Counter {
    return new Counter(this.#recipes, path);
  }

  /** A set that all regions may change concurrently. Works in all zones. */
  replicatedSet(path: string): ReplicatedSet {
    return new ReplicatedSet(this.#recipes, path);
  }

  /** A map that all regions may change concurrently, field by field. Works in all zones. */
  replicatedMap(path: string): ReplicatedMap {
    return new ReplicatedMap(this.#recipes, path);
  }

  /**
   * Reads the values that regions wrote to a znode concurrently, and resolves them to one value.
   */
  siblings(path: string): Siblings {
    return new Siblings(this.#recipes, path);
  }

  /**
   * Passes every existing and future conflict at or below `prefix` to `resolver`, until the watch
   * is closed. Requires a zone with the `application` or `siblings` policy.
   */
  onConflict(
    prefix: string,
    resolver: ConflictResolver,
    options: ConflictWatchOptions = {},
  ): ConflictWatch {
    checkOptions(options, optionNames.conflictWatch);
    return new ConflictWatch(this.#recipes, prefix, resolver, options);
  }

  /** The journal of values that lost to concurrent writes. */
  get journal(): DivergenceJournal {
    return new DivergenceJournal(this.#recipes);
  }

  /** Manages zones, which determine the consistency of each path. */
  get zones(): Zones {
    return new Zones(accessOf(this.#recipes));
  }

  /** Adds groups to the platform, and removes them. */
  get groups(): Groups {
    return new Groups(accessOf(this.#recipes));
  }

  /** Adds regions to the platform, and removes them. */
  get regions(): Regions {
    return new Regions(accessOf(this.#recipes));
  }

  /**
   * A queue that delivers each item to one consumer, in the order offered. Requires a strict or
   * regional zone.
   */
  queue(path: string, options: QueueOptions = {}): Queue {
    return new Queue(this.#recipes, path, options);
  }

  /** A queue that delivers items by priority. Requires a strict or regional zone. */
  priorityQueue(path: string, options: QueueOptions = {}): PriorityQueue {
    return new PriorityQueue(this.#recipes, path, options);
  }

  /** A queue that delivers items when they are due. Requires a strict or regional zone. */
  delayQueue(path: string, options: QueueOptions = {}): DelayQueue {
    return new DelayQueue(this.#recipes, path, options);
  }

  /**
   * A directory of entities, such as users, that each have their own home region. `path` must be in
   * a strict zone.
   */
  homes(path: string): Homes {
    return new Homes(this.#recipes, path);
  }

  /** The members of a membership list. Joining requires a strict or regional zone. */
  membership(path: string): Membership {
    return new Membership(this.#recipes, path);
  }

  /** A registry of service instances. Registering requires a strict or regional zone. */
  discovery(path: string): Discovery {
    return new Discovery(this.#recipes, path);
  }

  /**
   * Creates another client over the same connections, with its own sessions, watches and causal
   * token, for parts of a program that must not share locks. Each client is closed separately;
   * closing the last one also closes the connections.
   */
  sibling(options: SiblingOptions = {}): Meridian {
    checkOptions(options, optionNames.sibling);
    this.assertOpen();
    return this.#parts.sibling(options);
  }

  protected override async release(): Promise<readonly UnreleasedSession[]> {
    const { renewing, sharedChannels } = this.#parts;
    const ends = [super.release(), renewing.close(this.#recipes.writers.records)];
    return (await sharedChannels.leave(Promise.all(ends))).flat();
  }
}

/** The components that an application's client has and an internal client does not. */
interface ClientParts {
  readonly sharedChannels: SharedChannels;
  readonly renewing: RenewingClient;
  /** Creates another client over the same connections. */
  sibling(options: SiblingOptions): Meridian;
}
