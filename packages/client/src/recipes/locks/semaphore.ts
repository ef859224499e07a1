import { hasCode, MeridianError, unlessExists } from "@meridian/wire";
import { listed } from "../../operations/child-list.ts";
import type { Creation } from "../../operations/creation.ts";
import { dataBytes } from "../../operations/draft.ts";
import type { Listed } from "../../operations/result.ts";
import { withText } from "../../operations/text.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { MultiOperation } from "../../options.ts";
import { isUnavailable } from "../../routing/route-errors.ts";
import type { OperationOptions } from "../../routing/router.ts";
import type { RecipeClient, RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { mayPass, throughLosses, untilDone } from "../waiting/retry.ts";
import { WaitLimit } from "../waiting/wait-limit.ts";
import { Contender, type ContendOptions } from "./contender.ts";
import { type Contestant, contestants } from "./contestants.ts";
import { HeldNode, lastMadeBy, type MadeNode } from "./held-node.ts";
import { Held } from "./held.ts";
import { SlotTable } from "./slot-table.ts";

/** The holder of a permit, as other clients see it. */
export interface PermitHolder extends Contestant {
  /** The permit's slot number, in `[0, permits)`. */
  readonly slot: number;
}

/** Thrown when the semaphore already exists with a different number of permits. */
export class PermitsConflict extends MeridianError {
  /** The existing number of permits. */
  readonly agreed: number;

  constructor(path: string, asked: number, agreed: number) {
    super("BAD_ARGUMENTS", `${path} has ${agreed} permits, not ${asked}`);
    this.agreed = agreed;
  }
}

const permitsMax = 1_000;

/**
 * A fair semaphore. Each permit is a numbered slot, and a taken slot is a znode with that number.
 * There can never be too many holders, no matter how long a holder is paused. Only the first client
 * in the queue looks for a free slot.
 *
 * The first client to use the semaphore sets the number of permits, which is stored in the
 * semaphore's znode.
 *
 * ```ts
 * await using permit = await meridian.semaphore("/pools/license", 3).acquire();
 * await seats.use(permit.slot, { fencingToken: permit.fencingToken });
 * ```
 */
export class Semaphore extends Recipe {
  /** Total number of permits, whether held or free. */
  readonly permits: number;
  readonly #slots: SlotTable;
  readonly #queue: string;

  /**
   * Use `Meridian.semaphore` instead of calling this constructor.
   * @throws {MeridianError} BAD_ARGUMENTS if the number is out of range.
   */
  constructor(context: RecipeContext, path: string, permits: number) {
    super(context, path);
    if (!Number.isInteger(permits) || permits < 1 || permits > permitsMax) {
      throw new MeridianError("BAD_ARGUMENTS", `a semaphore must have 1 to ${permitsMax} permits`);
    }
    this.permits = permits;
    this.#slots = new SlotTable(context.client, `${path}/slots`, permits);
    this.#queue = `${path}/queue`;
  }

  /**
   * Acquires a permit, waiting if necessary.
   * @throws {PermitsConflict} when the semaphore has a different number of permits.
   * @throws {MeridianError} the same errors as `Lock.acquire`.
   */
  async acquire(options: ContendOptions = {}): Promise<Permit> {
    checkOptions(options, optionNames.contend);
    using limit = new WaitLimit(this.context.runtime, this.path, options);
    const { signal } = limit;
    const data = dataBytes(options.data ?? "");
    return await throughLosses(this.context, signal, () => this.#acquire(data, signal));
  }

  async #acquire(data: string | Uint8Array, signal: AbortSignal): Promise<Permit> {
    let check = await this.#agree(signal);
    const turn = await this.#contender().contend({ data, signal });
    const stop = AbortSignal.any([signal, turn.lost]);
    const attempt = new Attempt(this.context, this.#slots, turn);
    try {
      return await untilDone(this.context, stop, async () => {
        for (;;) {
          // The slot may have been taken by an earlier attempt whose response was lost.
          const earlier = await attempt.find(stop);
          if (earlier !== undefined) return earlier;
          const slot = await this.#slots.untilFree(stop);
          const permit = await attempt.take(slot, data, check, stop);
          if (permit !== undefined) return permit;
          check = await this.#agree(stop);
        }
      });
    } catch (error) {
      attempt.abandon();
      throw error;
    }
  }

  /**
   * Acquires a permit if one is free now, or becomes free within `deadlineMs`. Otherwise returns
   * undefined. This method does not overtake waiting clients.
   * @throws the same errors as `acquire`, except for DEADLINE after `deadlineMs`.
   */
  async tryAcquire(options: ContendOptions = {}): Promise<Permit | undefined> {
    checkOptions(options, optionNames.contend);
    const { deadlineMs = 0, signal } = options;
    const data = dataBytes(options.data ?? "");
    if (deadlineMs > 0) {
      using limit = new WaitLimit(this.context.runtime, this.path, { signal, deadlineMs });
      try {
        return await this.acquire({ data, signal: limit.signal });
      } catch (error) {
        if (limit.isOver && signal?.aborted !== true) return undefined;
        throw error;
      }
    }
    const check = await this.#agree(signal, (error) => mayPass(error) && !isUnavailable(error));
    const slot = await this.#slots.free(signal);
    if (slot === undefined) return undefined;
    const turn = await this.#contender().tryContend({ data, signal });
    if (turn === undefined) return undefined;
    const attempt = new Attempt(this.context, this.#slots, turn);
    try {
      const taken = await attempt.take(slot, data, check, signal);
      const permit = taken ?? (await attempt.find(signal));
      if (permit === undefined) await turn.remove();
      return permit;
    } catch (error) {
      attempt.abandon();
      throw error;
    }
  }

  /** The permit holders, sorted by slot. */
  async holders(options: OperationOptions = {}): Promise<Listed<PermitHolder>> {
    const taken = await this.#slots.taken(options);
    const owned = taken.filter(({ stat }) => stat.ephemeralOwner !== 0);
    const holders = owned.map(({ slot, path, stat, data, fencingToken }) => {
      return withText(path, {
        slot,
        path,
        data,
        fencingToken,
        session: stat.ephemeralOwner,
        sinceMs: stat.ctimeMs,
      });
    });
    return listed(taken, holders);
  }

  /** The clients waiting for a permit, in the order in which they will acquire one. */
  async waiters(options: OperationOptions = {}): Promise<Listed<Contestant>> {
    return await contestants(this.client, this.#queue, options);
  }

  #contender(): Contender {
    return new Contender(this.context, "semaphore", this.#queue);
  }

  /**
   * Stores the number of permits, or compares it with the stored one. Returns a multi operation
   * that verifies the stored number.
   */
  async #agree(
    signal: AbortSignal | undefined,
    isPassing: typeof mayPass = mayPass,
  ): Promise<MultiOperation> {
    this.require("semaphore");
    const { path, permits } = this;
    const agree = async (): Promise<MultiOperation> => {
      for (;;) {
        try {
          const { text, stat } = await this.client.get(path, { consistency: "strict", signal });
          const { version } = stat;
          if (text === `${permits}`) return { kind: "check", path, version, created: stat };
          if (text !== "") throw new PermitsConflict(path, permits, Number(text));
          // The node existed before it became a semaphore.
          await this.client.set(path, `${permits}`, { version, signal });
        } catch (error) {
          if (hasCode(error, "NO_NODE")) await this.#found(signal);
          else if (!hasCode(error, "BAD_VERSION")) throw error;
        }
      }
    };
    return await untilDone(this.context, signal, agree, isPassing);
  }

  async #found(signal: AbortSignal | undefined): Promise<void> {
    await this.client
      .create(this.path, `${this.permits}`, { parents: true, signal })
      .catch(unlessExists);
  }
}

/** A permit that is held until it is released, or until the session ends. */
export class Permit extends Held {
  /** The permit's slot number, in `[0, permits)`. No other client holds the same slot. */
  readonly slot: number;
  readonly #created: Creation;

  /** Use `Semaphore.acquire` instead of calling this constructor. */
  constructor(node: HeldNode, slot: number) {
    super(node);
    this.slot = slot;
    this.#created = node.created;
  }

  /** Like a lock's `check`. The slot's next holder has the same path, but does not meet it. */
  override get check(): MultiOperation {
    return { kind: "check", path: this.path, created: this.#created };
  }
}

/** Atomically exchanges the first entry in the queue for a slot. */
class Attempt {
  readonly #client: RecipeClient;
  readonly #context: RecipeContext;
  readonly #slots: SlotTable;
  readonly #turn: HeldNode;
  readonly #mark: string;
  /** Whether an attempt may have taken a slot although its response was lost. */
  #isOpen = false;

  constructor(context: RecipeContext, slots: SlotTable, turn: HeldNode) {
    this.#client = context.client;
    this.#context = context;
    this.#slots = slots;
    this.#turn = turn;
    this.#mark = slots.newMark(context.runtime);
  }

  /**
   * Returns the permit that an earlier attempt acquired, if that attempt succeeded but its response
   * was lost.
   */
  async find(signal: AbortSignal | undefined): Promise<Permit | undefined> {
    if (!this.#isOpen) return undefined;
    const found = await this.#slots.find(this.#mark, signal);
    this.#isOpen = false;
    return found === undefined ? undefined : this.#permit(found);
  }

  /**
   * Takes a slot. Returns undefined if another client holds it, the number of permits has changed,
   * or the response was lost. After a lost response, `find` determines the outcome.
   */
  async take(
    slot: number,
    data: string | Uint8Array,
    check: MultiOperation,
    signal: AbortSignal | undefined,
  ): Promise<Permit | undefined> {
    const taking = this.#slots.taking(slot, this.#mark, data);
    const leaving: MultiOperation = { kind: "delete", path: this.#turn.path };
    this.#isOpen = true;
    try {
      const done = await this.#client.multi([check, leaving, taking], { signal });
      return this.#permit(lastMadeBy(done));
    } catch (error) {
      signal?.throwIfAborted();
      if (hasCode(error, "UNKNOWN")) return undefined;
      this.#isOpen = false;
      if (hasCode(error, "NO_NODE")) throw this.#turn.gone();
      if (!hasCode(error, "NODE_EXISTS", "BAD_VERSION")) throw error;
      return undefined;
    }
  }

  /** Deletes the queue entry, and the slot if one was taken. */
  abandon(): void {
    void this.#sweep();
  }

  async #sweep(): Promise<void> {
    try {
      const found = this.#isOpen
        ? await untilDone(this.#context, this.#turn.lost, () => this.#slots.find(this.#mark))
        : undefined;
      if (found !== undefined) await new HeldNode(this.#context, found).remove();
    } catch {
      // If the delete fails, the nodes disappear when the session ends.
    }
    await this.#turn.remove();
  }

  #permit(made: MadeNode): Permit {
    this.#turn.leave();
    const own = new HeldNode(this.#context, made);
    if (!own.isAlive) {
      void own.remove();
      throw own.gone();
    }
    return new Permit(own, Number(made.path.slice(made.path.lastIndexOf("/") + 1)));
  }
}
