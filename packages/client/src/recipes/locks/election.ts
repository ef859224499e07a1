import { hasCode, tokenOf } from "@meridian/wire";
import { LockQueue } from "@meridian/zones";
import { listed } from "../../operations/child-list.ts";
import type { Listed } from "../../operations/result.ts";
import { withText } from "../../operations/text.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { RecipeClient, RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { untilDone } from "../waiting/retry.ts";
import { Contender, type ContendOptions } from "./contender.ts";
import { type Contestant, contestants, readQueue } from "./contestants.ts";
import type { HeldNode } from "./held-node.ts";
import { Held } from "./held.ts";

/**
 * Options for campaigning in an election. `data` is the information that other clients can read
 * about the leader.
 */
export type ElectOptions = ContendOptions;

/** The leader, as other clients see it. */
export interface Leader {
  readonly path: string;
  /** The data that the leader passed to `elect` or `announce`. */
  readonly data: Uint8Array;
  readonly text: string;
  /** The leader's fencing token, which increases with each new leader. */
  readonly fencingToken: number;
}

/**
 * A leader election. The candidate that arrived first wins.
 *
 * ```ts
 * await using leadership = await meridian.election("/services/mail").elect({ data: "host-7" });
 * while (leadership.isLeader) await deliver(leadership.fencingToken);
 * ```
 */
export class Election extends Recipe {
  /** Use `Meridian.election` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    super(context, path);
  }

  /**
   * Campaigns and waits until this client is elected, also through an outage. On error, the
   * candidacy is withdrawn.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; DEADLINE after `deadlineMs`; the
   * signal's abort reason.
   */
  async elect(options: ElectOptions = {}): Promise<Leadership> {
    this.require("election");
    const contender = new Contender(this.context, "election", this.path);
    return new Leadership(await contender.contend(options), this.client);
  }

  /** The current leader, if there is one. */
  async leader(options: OperationOptions = {}): Promise<Leader | undefined> {
    return (await this.#look(options))?.leader;
  }

  /** The candidates other than the leader, in the order in which they would take over. */
  async candidates(options: OperationOptions = {}): Promise<Listed<Contestant>> {
    const line = await contestants(this.client, this.path, options);
    return listed(line, line.slice(1));
  }

  /**
   * Yields the current leader and then every new one, with `undefined` while there is none. Rapid
   * changes may be coalesced, but the last one is always reported. Requires no session. Ends when
   * the signal aborts or the iteration stops.
   */
  async *observe(
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncGenerator<Leader | undefined, void, undefined> {
    checkOptions(options, optionNames.signal);
    const stop = new AbortController();
    const signal =
      options.signal === undefined ? stop.signal : AbortSignal.any([options.signal, stop.signal]);
    try {
      let seen = await this.#lookAgain(signal);
      yield seen?.leader;
      for (;;) {
        const next = await this.#change(seen, signal);
        const isNews = next?.identity !== seen?.identity;
        seen = next;
        if (isNews) yield next?.leader;
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      stop.abort();
    }
  }

  /** Rereads the leader when it may have changed. */
  #change(seen: Look | undefined, signal: AbortSignal): Promise<Look | undefined> {
    return untilDone(this.context, signal, async () => {
      // Watch only the leader's node, so that other candidates cause no traffic.
      const path = seen?.leader.path ?? this.path;
      const kind = seen === undefined ? "persistent" : "exists";
      const options = { kind, consistency: "strict", withData: false, signal } as const;
      await using watch = this.client.watch(path, options);
      await watch.ready;
      const look = await this.#look({ signal });
      if (look?.identity !== seen?.identity) return look;
      await watch.next();
      signal.throwIfAborted();
      return await this.#look({ signal });
    });
  }

  #lookAgain(signal: AbortSignal): Promise<Look | undefined> {
    return untilDone(this.context, signal, () => this.#look({ signal }));
  }

  async #look(options: OperationOptions): Promise<Look | undefined> {
    this.require("election");
    const strict = { ...options, consistency: "strict" } as const;
    const next = sharedDeadline(this.context.runtime, strict);
    for (;;) {
      try {
        const { children } = await readQueue(this.client, this.path, "", next());
        const first = new LockQueue(children).holder;
        if (first === undefined) return undefined;
        const { path, data, stat, receipt } = await this.client.get(
          `${this.path}/${first.name}`,
          next(),
        );
        const token = tokenOf(stat, receipt);
        const leader = withText(path, { path, data, fencingToken: token });
        return { leader, identity: `${path} ${stat.version}` };
      } catch (error) {
        if (!hasCode(error, "NO_NODE")) throw error;
        // Either there has been no candidate yet, or the leader left between the two reads.
        const { exists } = await this.client.exists(this.path, next());
        if (!exists) return undefined;
      }
    }
  }
}

/** The leader, and a string that changes whenever the leader does. */
interface Look {
  readonly leader: Leader;
  readonly identity: string;
}

/** Leadership that lasts until the leader resigns or its session ends. */
export class Leadership extends Held {
  readonly #client: RecipeClient;

  /** Use `Election.elect` instead of calling this constructor. */
  constructor(node: HeldNode, client: RecipeClient) {
    super(node);
    this.#client = client;
  }

  /**
   * Whether this client is guaranteed to be the leader now, according to its own clock. Same as
   * `isHeld`.
   */
  get isLeader(): boolean {
    return this.isHeld;
  }

  /**
   * Changes the leader's data, which other clients can read.
   * @throws {MeridianError} the same errors as `Meridian.set`; NO_NODE when this client no longer
   * leads.
   */
  async announce(data: string | Uint8Array): Promise<void> {
    await this.#client.set(this.path, data, { signal: this.lost });
  }

  /** Hands leadership to the next candidate. Same as `release`. */
  resign(): Promise<void> {
    return this.release();
  }
}
