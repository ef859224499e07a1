import { listed } from "../../operations/child-list.ts";
import type { Listed } from "../../operations/result.ts";
import type { OperationOptions } from "../../routing/router.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { Contender, type ContendOptions } from "./contender.ts";
import { type Contestant, contestants } from "./contestants.ts";
import type { HeldNode } from "./held-node.ts";
import { Held } from "./held.ts";

/**
 * A fair lock with a fencing token. A release wakes only the next waiter, which avoids a thundering
 * herd.
 *
 * The lock is not reentrant: each acquisition has its own entry in the queue, even within one
 * client. Nothing distinguishes the task that holds the lock from other tasks of the program, so
 * pass the `HeldLock` to the code that runs under it.
 *
 * ```ts
 * await using lock = await meridian.lock("/locks/billing").acquire({ deadlineMs: 5_000 });
 * await database.write(record, { fencingToken: lock.fencingToken, signal: lock.lost });
 * ```
 */
export class Lock extends Recipe {
  /** Use `Meridian.lock` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    super(context, path);
  }

  /**
   * Acquires the lock, waiting if necessary. A waiter whose session ends joins the queue again. On
   * error, no znode is left in the queue.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; DEADLINE after `deadlineMs`; the
   * signal's abort reason.
   */
  async acquire(options: ContendOptions = {}): Promise<HeldLock> {
    return new HeldLock(await this.#contender().contend(options));
  }

  /**
   * Acquires the lock if it is free now, or becomes free within `deadlineMs`. Otherwise returns
   * undefined. This method does not overtake waiting clients.
   * @throws {MeridianError} the same errors as `acquire`, except for DEADLINE after `deadlineMs`.
   */
  async tryAcquire(options: ContendOptions = {}): Promise<HeldLock | undefined> {
    const own = await this.#contender().tryContend(options);
    return own === undefined ? undefined : new HeldLock(own);
  }

  /** The holder of the lock, if there is one. */
  async holders(options: OperationOptions = {}): Promise<Listed<Contestant>> {
    const line = await contestants(this.client, this.path, options);
    return listed(line, line.slice(0, 1));
  }

  /** The clients waiting for the lock, in the order in which they will acquire it. */
  async waiters(options: OperationOptions = {}): Promise<Listed<Contestant>> {
    const line = await contestants(this.client, this.path, options);
    return listed(line, line.slice(1));
  }

  #contender(): Contender {
    this.require("lock");
    return new Contender(this.context, "lock", this.path);
  }
}

/** A lock that is held until it is released, or until the session ends. */
export class HeldLock extends Held {
  /** Use `Lock.acquire` instead of calling this constructor. */
  constructor(node: HeldNode) {
    super(node);
  }
}
