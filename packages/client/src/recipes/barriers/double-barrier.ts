import { hasCode, MeridianError, unlessMissing } from "@meridian/wire";
import { arrivalNumber, LockQueue } from "@meridian/zones";
import { closed } from "../../connection/request-error.ts";
import { type Creation, creationOf, isCreation } from "../../operations/creation.ts";
import { dataBytes } from "../../operations/draft.ts";
import type { Child } from "../../operations/result.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { MultiOperation } from "../../options.ts";
import { endingWith } from "../../runtime.ts";
import { Contender, type ContendOptions } from "../locks/contender.ts";
import type { HeldNode } from "../locks/held-node.ts";
import type { RecipeClient, RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { untilChanged } from "../waiting/node-change.ts";
import { throughLosses, untilDone } from "../waiting/retry.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";

const countMax = 1_000;

/**
 * A barrier that opens when `count` clients have arrived, and lets them leave together. It can be
 * used repeatedly.
 *
 * Each client creates a numbered ephemeral znode. A client that sees `count` znodes in a new round
 * stores the highest of their sequence numbers, and every client with that number or a lower one
 * may enter. The stored number has no effect on later rounds.
 *
 * ```ts
 * const visit = await meridian.doubleBarrier("/jobs/shuffle", 3).enter();
 * await work();
 * await visit.leave();
 * ```
 */
export class DoubleBarrier extends Recipe {
  /** Number of clients that must arrive before the barrier opens. */
  readonly count: number;
  /** Path of the node that stores the highest number allowed to enter. */
  readonly #opening: string;

  /**
   * Use `Meridian.doubleBarrier` instead of calling this constructor.
   * @throws {MeridianError} BAD_ARGUMENTS if the count is out of range.
   */
  constructor(context: RecipeContext, path: string, count: number) {
    super(context, path);
    if (!Number.isInteger(count) || count < 1 || count > countMax) {
      throw new MeridianError(
        "BAD_ARGUMENTS",
        `a double barrier must have 1 to ${countMax} participants`,
      );
    }
    this.count = count;
    this.#opening = `${path}/open`;
  }

  /**
   * Waits until `count` clients have arrived. A client that loses its place arrives again. On
   * error, this client is no longer counted.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; SESSION_EXPIRED when the place was
   * lost and its round has begun; DEADLINE after `deadlineMs`; the signal's abort reason.
   */
  async enter(options: ContendOptions = {}): Promise<Visit> {
    checkOptions(options, optionNames.contend);
    this.require("double-barrier");
    using limit = new WaitLimit(this.context.runtime, this.path, options);
    const { signal } = limit;
    const data = dataBytes(options.data ?? "");
    let former: Arrival | undefined;
    const outcome = await throughLosses(this.context, signal, async () => {
      // The others may have counted this client, and no further round may ever come.
      if (former !== undefined && (await this.#hasAdmitted(former, signal)))
        return former.own.gone();
      const comer = new Contender(this.context, "double-barrier", this.path);
      former = { own: await comer.enter(data, signal) };
      return await this.#visit(former, signal);
    });
    if (outcome instanceof Visit) return outcome;
    throw outcome;
  }

  async #visit(arrival: Arrival, signal: AbortSignal): Promise<Visit> {
    const { own } = arrival;
    const stop = AbortSignal.any([signal, own.lost]);
    own.watchOver();
    try {
      const upTo = await untilDone(this.context, stop, () => this.#untilOpen(arrival, stop));
      if (!own.isAlive) throw own.gone();
      return new Visit(this.context, arrival, upTo);
    } catch (error) {
      void own.remove();
      throw error === own.lost.reason && hasCode(error, "NO_NODE") ? own.gone() : error;
    }
  }

  /** Whether the barrier in which a place was lost has opened for its number. */
  async #hasAdmitted({ own, barrier }: Arrival, signal: AbortSignal): Promise<boolean> {
    const { stat } = await this.client.exists(this.path, { consistency: "strict", signal });
    if (stat === undefined || (barrier !== undefined && !isCreation(stat, barrier))) return false;
    return (await this.#opened(signal)).upTo >= arrivalNumber(own.path);
  }

  /**
   * Resolves with the highest sequence number that may enter, once this client is among those
   * admitted.
   */
  async #untilOpen(arrival: Arrival, signal: AbortSignal): Promise<number> {
    const { own } = arrival;
    const number = arrivalNumber(own.path);
    const options = { kind: "persistent", consistency: "strict", signal } as const;
    // Watch only the stored number, not the arrivals, because the client that completes a round
    // detects this on its own.
    await using watch = this.client.watch(this.#opening, options);
    await watch.ready;
    let upTo = await this.#openIfComplete(arrival, signal);
    while (upTo < number) {
      const { done, value } = await watch.next();
      signal.throwIfAborted();
      // Apart from the signal, only closing the client ends the watch without an error.
      if (done === true) throw closed();
      upTo = openedUpTo(value.text);
    }
    // If the barrier was deleted meanwhile, the number is that of another one.
    if (!(await own.isThere(signal))) throw own.gone();
    return upTo;
  }

  /** Opens the barrier if the round is complete. Returns the highest number that may enter. */
  async #openIfComplete(arrival: Arrival, signal: AbortSignal): Promise<number> {
    const { own } = arrival;
    const options = { consistency: "strict", withStats: true, signal } as const;
    for (;;) {
      const opened = await this.#opened(signal);
      const list = await this.client.children(this.path, options).catch(unlessMissing);
      if (list === undefined) throw own.gone();
      const { children, isMixed, stat } = list;
      arrival.barrier ??= creationOf(stat);
      // A mixed list may have gaps among the later arrivals, which count for themselves.
      const last = isMixed ? arrivalNumber(own.path) : Infinity;
      const waiting = visitorsIn(children).filter(
        ({ number }) => number > opened.upTo && number <= last,
      );
      const completing = waiting[this.count - 1];
      if (opened.upTo >= arrivalNumber(own.path) || completing === undefined) return opened.upTo;
      const data = `${completing.number}`;
      const path = this.#opening;
      const { version } = opened;
      const open: MultiOperation =
        version === undefined
          ? { kind: "create", path, data }
          : { kind: "set", path, data, version };
      try {
        // While this client's node exists, the parent and its counter cannot have been recreated.
        await this.client.multi([{ kind: "check", path: own.path }, open], { signal });
        return completing.number;
      } catch (error) {
        if (hasCode(error, "NO_NODE")) throw own.gone();
        if (!hasCode(error, "NODE_EXISTS", "BAD_VERSION")) throw error;
      }
    }
  }

  async #opened(signal: AbortSignal): Promise<Opened> {
    try {
      const { text, stat } = await this.client.get(this.#opening, {
        consistency: "strict",
        signal,
      });
      return { upTo: openedUpTo(text), version: stat.version };
    } catch (error) {
      if (!hasCode(error, "NO_NODE")) throw error;
      return { upTo: -1, version: undefined };
    }
  }
}

/**
 * A client's participation in one round of a double barrier, from when the barrier opens until all
 * participants have left.
 */
export class Visit {
  /** Path of the client's own znode. */
  readonly path: string;
  /**
   * Aborted when the session ends or the znode is deleted. The other participants may then leave.
   */
  readonly lost: AbortSignal;
  readonly #client: RecipeClient;
  readonly #context: RecipeContext;
  readonly #own: HeldNode;
  readonly #barrier: Creation | undefined;
  readonly #upTo: number;

  /** Use `DoubleBarrier.enter` instead of calling this constructor. */
  constructor(context: RecipeContext, { own, barrier }: Arrival, upTo: number) {
    this.#client = context.client;
    this.#context = context;
    this.#own = own;
    this.#barrier = barrier;
    this.#upTo = upTo;
    this.path = own.path;
    this.lost = own.lost;
    own.hold();
  }

  /**
   * Why the znode may still exist after `leave`, or undefined if it does not. See
   * `HeldLock.releaseError`.
   */
  get releaseError(): MeridianError | undefined {
    return this.#own.releaseError;
  }

  /**
   * Waits until all participants in the round have left or lost their sessions. This client is
   * considered to have left even if the call fails.
   * @throws {MeridianError} DEADLINE after `deadlineMs`; the signal's abort reason.
   */
  async leave(options: WaitOptions = {}): Promise<void> {
    checkOptions(options, optionNames.operation);
    using limit = new WaitLimit(this.#context.runtime, this.path, options);
    const { signal } = limit;
    try {
      await untilDone(this.#context, signal, () => this.#untilAlone(signal));
    } finally {
      // In a partition the removal lasts as long as the session, so it goes on in the background.
      await endingWith(signal, this.#own.remove());
    }
  }

  /**
   * Waits for the other participants to leave. The first participant waits for the last one, and
   * the others wait for the first. Each departure therefore wakes at most one client.
   */
  async #untilAlone(signal: AbortSignal): Promise<void> {
    const slash = this.path.lastIndexOf("/");
    const queue = this.path.slice(0, slash);
    const own = this.path.slice(slash + 1);
    for (;;) {
      const visitors = await this.#visitors(queue, signal);
      const [first] = visitors;
      if (first?.name === own) {
        const last = visitors.at(-1);
        if (last === first || last === undefined) return;
        await untilChanged(this.#client, `${queue}/${last.name}`, signal);
        continue;
      }
      await endingWith(signal, this.#own.remove());
      if (first === undefined) return;
      await untilChanged(this.#client, `${queue}/${first.name}`, signal);
    }
  }

  async #visitors(queue: string, signal: AbortSignal): Promise<readonly Visitor[]> {
    try {
      const options = { consistency: "strict", withStats: true, signal } as const;
      const { children, stat } = await this.#client.children(queue, options);
      // A barrier that was made again numbers its arrivals anew.
      if (this.#barrier !== undefined && !isCreation(stat, this.#barrier)) return [];
      return visitorsIn(children).filter(({ number }) => number <= this.#upTo);
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return [];
      throw error;
    }
  }
}

/** A client's znode in a barrier. */
interface Arrival {
  readonly own: HeldNode;
  /** The barrier's own znode, once the client has read it. */
  barrier?: Creation;
}

/** The highest number that may enter, and the version of the node that stores it. */
interface Opened {
  readonly upTo: number;
  readonly version: number | undefined;
}

function openedUpTo(text: string | undefined): number {
  return text === undefined || text === "" ? -1 : Number(text);
}

interface Visitor {
  readonly name: string;
  readonly number: number;
}

/** The participants among a barrier's children, in order of arrival. */
function visitorsIn(children: readonly Child[]): readonly Visitor[] {
  const owned = children.filter(({ stat }) => (stat?.ephemeralOwner ?? 0) !== 0);
  return new LockQueue(owned).places("").map(({ name }) => ({ name, number: arrivalNumber(name) }));
}
