import { isWriter, type QueueChild } from "@meridian/zones";
import { listed } from "../../operations/child-list.ts";
import { dataBytes } from "../../operations/draft.ts";
import type { Listed } from "../../operations/result.ts";
import type { OperationOptions } from "../../routing/router.ts";
import type { RecipeClient, RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { Contender, type ContendOptions, type Contention } from "./contender.ts";
import { type Contestant, contestants } from "./contestants.ts";
import type { HeldNode } from "./held-node.ts";
import { HeldLock } from "./lock.ts";

/**
 * A fair read/write lock, held by many readers or one writer. A reader waits for the nearest writer
 * ahead of it, and a writer waits for the client directly ahead of it, so a release wakes only
 * clients that can proceed. The lock is not reentrant.
 *
 * ```ts
 * const lock = meridian.readWriteLock("/locks/prices");
 * await using reading = await lock.read();
 * ```
 */
export class ReadWriteLock extends Recipe {
  /** Use `Meridian.readWriteLock` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    super(context, path);
  }

  /**
   * Acquires a read lock once all earlier writers have released the lock. The fencing token is
   * higher than theirs.
   * @throws {MeridianError} the same errors as `Lock.acquire`.
   */
  async read(options: ContendOptions = {}): Promise<HeldLock> {
    return new HeldLock(await this.#contender("read").contend(options));
  }

  /** Like `Lock.tryAcquire`, for reading. */
  async tryRead(options: ContendOptions = {}): Promise<HeldLock | undefined> {
    const own = await this.#contender("read").tryContend(options);
    return own === undefined ? undefined : new HeldLock(own);
  }

  /**
   * Acquires the write lock once all earlier clients have released the lock. The fencing token is
   * higher than theirs.
   * @throws {MeridianError} the same errors as `Lock.acquire`.
   */
  async write(options: ContendOptions = {}): Promise<HeldWriteLock> {
    const data = dataBytes(options.data ?? "");
    return new HeldWriteLock(await this.#contender("write").contend(options), this.client, data);
  }

  /** Like `Lock.tryAcquire`, for writing. */
  async tryWrite(options: ContendOptions = {}): Promise<HeldWriteLock | undefined> {
    const data = dataBytes(options.data ?? "");
    const own = await this.#contender("write").tryContend(options);
    return own === undefined ? undefined : new HeldWriteLock(own, this.client, data);
  }

  /** The current holders: one writer, or any number of readers. */
  async holders(options: OperationOptions = {}): Promise<Listed<Contestant>> {
    const line = await contestants(this.client, this.path, options);
    return listed(line, line.slice(0, holderCount(line.map(({ place }) => place))));
  }

  /** The clients waiting for the lock, in order of arrival. */
  async waiters(options: OperationOptions = {}): Promise<Listed<Contestant>> {
    const line = await contestants(this.client, this.path, options);
    return listed(line, line.slice(holderCount(line.map(({ place }) => place))));
  }

  #contender(contention: Contention): Contender {
    this.require("lock");
    return new Contender(this.context, "lock", this.path, contention);
  }
}

/** A lock held for writing, which excludes all other readers and writers. */
export class HeldWriteLock extends HeldLock {
  readonly #client: RecipeClient;
  readonly #data: string | Uint8Array;

  /** Use `ReadWriteLock.write` instead of calling this constructor. */
  constructor(own: HeldNode, client: RecipeClient, data: string | Uint8Array = "") {
    super(own);
    this.#client = client;
    this.#data = data;
  }

  /**
   * Atomically downgrades the write lock to a read lock. Readers directly behind it in the queue
   * may proceed. The fencing token stays the same. To write again, the client must release the lock
   * and reacquire it.
   * @throws {MeridianError} the same errors as `Meridian.set`; UNKNOWN means that other readers may
   * have started.
   */
  async downgrade(): Promise<void> {
    await this.#client.set(this.path, this.#data);
  }
}

/** Number of clients at the head of the queue that hold the lock. */
function holderCount(places: readonly QueueChild[]): number {
  const firstWriter = places.findIndex(isWriter);
  if (firstWriter < 0) return places.length;
  return Math.max(1, firstWriter);
}
