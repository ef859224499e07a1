import { hasCode, unlessMissing } from "@meridian/wire";
import {
  behaviourOf,
  contenderPrefixes,
  kazooMark,
  LockQueue,
  nameOf,
  type Use,
} from "@meridian/zones";
import { dataBytes } from "../../operations/draft.ts";
import type { Child, ChildList } from "../../operations/result.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { RecipeClient, RecipeContext } from "../recipe-context.ts";
import { Backoff } from "../waiting/backoff.ts";
import { untilChanged } from "../waiting/node-change.ts";
import { mayPass, throughLosses } from "../waiting/retry.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";
import { readQueue } from "./contestants.ts";
import { HeldNode, type MadeNode } from "./held-node.ts";

/** Options for waiting in a queue of contenders. */
export interface ContendOptions extends WaitOptions {
  /** Data that other clients see in the queue, such as a name or an address. Empty by default. */
  readonly data?: string | Uint8Array | undefined;
}

/** A reader waits for the nearest writer ahead of it, and any other for its predecessor. */
export type Contention = keyof typeof contenderPrefixes;

/**
 * A contender in a fair queue. As in ZooKeeper's lock recipe, the contender creates an ephemeral
 * sequential node under a path, and proceeds when no earlier node blocks it. A random part of the
 * name identifies the node if the response to the create is lost.
 *
 * This lock is mutually exclusive with the locks of kazoo, Curator and etcd at the same path. Names
 * end in `__lock__-` and the sequence number, as in all releases. A contender that finds a
 * node of kazoo or Curator ahead of it requeues under another ending: see `LockQueue`.
 */
export class Contender {
  readonly #client: RecipeClient;
  readonly #context: RecipeContext;
  readonly #use: Use;
  readonly #queue: string;
  readonly #contention: Contention;
  /** This contender's nodes that were found to be missing from the queue. */
  readonly #isMissing = new WeakSet<HeldNode>();
  /** What precedes the number in this contender's next name. */
  #ending = "-";
  /** Whether the contender has had a place, and so waits through an outage. */
  #hasWaited = false;
  /** The list that was asked for together with the latest create. */
  #early: Promise<ChildList | undefined> | undefined;

  /** `use` is the recipe's row in the table of behaviours. */
  constructor(
    context: RecipeContext,
    use: Use,
    queue: string,
    contention: Contention = "exclusive",
  ) {
    this.#use = use;
    this.#client = context.client;
    this.#context = context;
    this.#queue = queue;
    this.#contention = contention;
  }

  /**
   * Joins the queue and waits for this contender's turn. It joins again if its place is lost. On
   * error, the contender leaves the queue.
   * @throws {MeridianError} DEADLINE after `deadlineMs`; the signal's abort reason.
   */
  async contend(options: ContendOptions): Promise<HeldNode> {
    checkOptions(options, optionNames.contend);
    using limit = new WaitLimit(this.#context.runtime, this.#queue, options);
    const { signal } = limit;
    const data = dataBytes(options.data ?? "");
    return await throughLosses(this.#context, signal, () => this.#contend(data, signal));
  }

  async #contend(data: string | Uint8Array, signal: AbortSignal): Promise<HeldNode> {
    for (;;) {
      const own = await this.#enterAndList(data, signal);
      this.#hasWaited = true;
      try {
        await this.#waitForTurn(own, signal);
        // After a jump in the client's clock, read again so that the response confirms the session.
        if (!own.isAlive && own.mayLive) await this.#waitForTurn(own, signal);
        if (!own.isAlive) throw own.gone();
        return own;
      } catch (error) {
        void own.remove();
        // When a zone moves to another home, the whole queue is dropped and rebuilt there.
        if (!this.#isMissing.has(own) || !own.isAlive || signal.aborted) throw error;
      }
    }
  }

  /**
   * Like `contend`, but returns undefined after `deadlineMs`. Without a deadline it returns
   * immediately if it is not this contender's turn. A failed attempt leaves no node in the queue.
   */
  async tryContend(options: ContendOptions): Promise<HeldNode | undefined> {
    checkOptions(options, optionNames.contend);
    const { deadlineMs = 0, signal } = options;
    if (deadlineMs > 0) {
      using limit = new WaitLimit(this.#context.runtime, this.#queue, { signal, deadlineMs });
      try {
        return await this.contend({ data: options.data, signal: limit.signal });
      } catch (error) {
        if (limit.isOver && signal?.aborted !== true) return undefined;
        throw error;
      }
    }
    const data = dataBytes(options.data ?? "");
    if (await this.#isTaken(signal)) return undefined;
    const own = await this.#enterAndList(data, signal);
    try {
      const blocker = await this.#blocker(own, signal);
      if (!own.isAlive) throw own.gone();
      if (blocker === undefined) return own;
    } catch (error) {
      void own.remove();
      if (this.#isMissing.has(own) && this.#ending !== "-" && own.isAlive) return undefined;
      throw error;
    }
    await own.remove();
    return undefined;
  }

  /** Joins the queue without waiting. Creates exactly one node, even if connections break. */
  async enter(
    data: string | Uint8Array,
    signal: AbortSignal | undefined,
    firstMark: string = this.#newMark(),
  ): Promise<HeldNode> {
    // A region that is cut off never takes this znode. Its refusal would end the wait early.
    const policy = this.#context.router.policyOf(this.#queue);
    const atHomeOnly = this.#hasWaited || behaviourOf(this.#use, policy, true).kind === "waits";
    const options = { ephemeral: true, sequential: true, parents: true, signal, atHomeOnly };
    // Use a new name for each attempt, because a node from an expired session may still appear.
    for (let mark = firstMark; ; mark = this.#newMark()) {
      signal?.throwIfAborted();
      try {
        const made = await this.#client.create(`${this.#queue}/${mark}`, data, options);
        return this.#own(made);
      } catch (error) {
        if (!hasCode(error, "UNKNOWN")) throw error;
        if (signal?.aborted === true) {
          void this.#sweep(mark);
          throw signal.reason;
        }
      }
      const found = await this.#find(mark, signal).catch((error: unknown) => {
        void this.#sweep(mark);
        throw error;
      });
      if (found !== undefined) return this.#own(found);
      // The early list is for this name. It may have the next one too, but not its blocker.
      this.#early = undefined;
      this.#context.pipelines.noteAbsent(`${this.#queue}/${mark}`);
    }
  }

  /** Lists the queue right behind the create, so that a free lock takes one round trip. */
  #enterAndList(data: string | Uint8Array, signal: AbortSignal | undefined): Promise<HeldNode> {
    const mark = this.#newMark();
    const entered = this.enter(data, signal, mark);
    // `#blocker` lists again after a failure, and reports its own.
    this.#early = this.#list(mark, signal).catch(() => undefined);
    return entered;
  }

  #list(namePrefix: string, signal: AbortSignal | undefined): Promise<ChildList> {
    return readQueue(this.#client, this.#queue, namePrefix, { signal });
  }

  #newMark(): string {
    const random = Buffer.from(this.#context.runtime.randomBytes(16)).toString("hex");
    // Ten zeros sort before every later sequence number.
    const id = random.slice(10).padStart(random.length, "0");
    return `${contenderPrefixes[this.#contention]}${id}${kazooMark}${this.#ending}`;
  }

  get #isReader(): boolean {
    return this.#contention === "read";
  }

  /**
   * Finds the node if it was created. A node from an earlier session disappears with that session.
   */
  async #find(mark: string, signal?: AbortSignal): Promise<MadeNode | undefined> {
    const options = { consistency: "strict", signal } as const;
    const backoff = new Backoff(this.#context.runtime);
    for (;;) {
      try {
        await this.#overtake(mark, signal);
        const { names } = await this.#list(mark, signal);
        const name = names.find((each) => each.startsWith(mark));
        if (name === undefined) return undefined;
        const path = `${this.#queue}/${name}`;
        const { stat, receipt } = await this.#client.exists(path, options);
        const { cluster } = receipt.position;
        const isOurs = this.#context.pipelines.holder(cluster, stat?.ephemeralOwner ?? 0);
        return stat !== undefined && isOurs ? { path, stat, receipt } : undefined;
      } catch (error) {
        signal?.throwIfAborted();
        if (hasCode(error, "NO_NODE")) return undefined;
        if (!mayPass(error)) throw error;
        await backoff.wait(error, signal);
      }
    }
  }

  /**
   * Ensures that a create with an unknown outcome is not applied later. The create may still be
   * pending at another server, but a write is discarded once a later write from the same session
   * has been applied. This method issues such a write by deleting a node that does not exist.
   */
  async #overtake(mark: string, signal: AbortSignal | undefined): Promise<void> {
    try {
      await this.#client.delete(`${this.#queue}/${mark}`, { signal });
    } catch (error) {
      if (mayPass(error)) throw error;
    }
  }

  /** Deletes the node if it was created, because it would block the queue. */
  async #sweep(mark: string): Promise<void> {
    try {
      const found = await this.#find(mark);
      if (found !== undefined) await this.#own(found).remove();
    } catch {
      // If the delete fails, the node disappears when the session ends.
    }
  }

  #own(made: MadeNode): HeldNode {
    return new HeldNode(this.#context, made);
  }

  async #waitForTurn(own: HeldNode, signal: AbortSignal): Promise<void> {
    const stop = AbortSignal.any([signal, own.lost]);
    const backoff = new Backoff(this.#context.runtime);
    for (;;) {
      try {
        const blocker = await this.#blocker(own, stop);
        if (blocker === undefined) return;
        backoff.reset();
        await untilChanged(this.#client, `${this.#queue}/${blocker.name}`, stop, blocker.stat);
      } catch (error) {
        signal.throwIfAborted();
        if (!own.mayLive) throw own.gone();
        if (!mayPass(error)) throw error;
        await backoff.wait(error, stop);
      }
    }
  }

  /** Returns the queue entry that this contender must currently wait for. */
  async #blocker(own: HeldNode, signal: AbortSignal | undefined): Promise<Child | undefined> {
    const name = nameOf(own.path);
    const early = await this.#early;
    this.#early = undefined;
    // A list that lacks the contender's node was read before the create. A mixed one may have
    // begun before it, and so lack an earlier contender.
    const isCurrent = early !== undefined && !early.isMixed && early.names.includes(name);
    const list = isCurrent ? early : await this.#list(name, signal).catch(unlessMissing);
    const queue = new LockQueue(list?.children ?? []);
    const place = queue.places(name).find((each) => each.name === name);
    if (place === undefined || queue.isMisnamed(place)) {
      this.#ending = place === undefined ? "-" : queue.endingFor(place, this.#isReader);
      this.#isMissing.add(own);
      throw own.gone();
    }
    return queue.blockerOf(place, this.#isReader);
  }

  /** Whether a new contender would have to wait. */
  async #isTaken(signal: AbortSignal | undefined): Promise<boolean> {
    try {
      const queue = new LockQueue((await this.#list("", signal)).children);
      this.#ending = queue.endingFor(undefined, this.#isReader);
      return queue.blockerOf(undefined, this.#isReader) !== undefined;
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return false;
      throw error;
    }
  }
}
