import { hasCode, MeridianError, tokenOf } from "@meridian/wire";
import type { Position } from "../../causality/position.ts";
import { encodeToken } from "../../causality/token.ts";
import type { ClientPipeline } from "../../connection/pipeline.ts";
import { closed } from "../../connection/request-error.ts";
import { type Creation, creationOf, isCreation } from "../../operations/creation.ts";
import type { Receipt, Stat } from "../../operations/receipt.ts";
import type { MultiDone } from "../../operations/result.ts";
import type { SessionEvent } from "../../options.ts";
import { pause } from "../../runtime.ts";
import type { Holds } from "../../sessions/holds.ts";
import type { RecipeClient, RecipeContext } from "../recipe-context.ts";
import { Release, type Removal } from "../release.ts";
import { Backoff } from "../waiting/backoff.ts";
import { boundedRelease } from "../waiting/bounded-release.ts";
import { mayPass } from "../waiting/retry.ts";

/** An ephemeral node that was created or found. */
export interface MadeNode {
  readonly path: string;
  readonly stat: Stat;
  readonly receipt: Receipt;
}

/** The node that the last part of a multi has created. */
export function lastMadeBy({ parts, receipt }: MultiDone): MadeNode {
  const { path = "", stat } = parts.at(-1) ?? {};
  if (stat === undefined) throw new MeridianError("CORRUPT", "the response is missing a Stat");
  return { path, stat, receipt };
}

/** Delay between attempts to delete a node. */
const retryMs = 500;
/** Errors that a server returns when it denies a watch. */
const denials = ["PERMISSION_DENIED", "UNAUTHENTICATED", "RESIDENCY_DENIED"] as const;
/** Delay before a held node is watched. A node that is released sooner needs no watch. */
const watchAfterMs = 1_000;

/**
 * An ephemeral node of this client, and the claim that it represents: a lock, a semaphore permit or
 * a queue item.
 */
export class HeldNode {
  readonly path: string;
  /** A token that increases with each new node; see `fencingToken`. */
  readonly fencingToken: number;
  /** Tells the node from those that other clients or tasks create at its path. */
  readonly created: Creation;
  readonly #client: RecipeClient;
  readonly #context: RecipeContext;
  /** The cluster that currently holds the node. */
  #cluster: string;
  readonly #session: number;
  readonly #position: Position;
  readonly #lost = new AbortController();
  readonly #unwatch = new AbortController();
  readonly #unlisten: () => void;
  readonly #release: Release;
  /** Has this node while the application holds it. */
  #holds: Holds | undefined;
  #cancelWatch: (() => void) | undefined;
  /** The end of the last `leaveBy`. */
  #leaving: Promise<unknown> | undefined;
  #isLeft = false;
  #isDeleted = false;

  constructor(context: RecipeContext, { path, stat, receipt }: MadeNode) {
    this.#client = context.client;
    this.#context = context;
    this.path = path;
    // The zone may have moved to a home that the client does not know of yet.
    this.#cluster = receipt.position.cluster;
    this.#session = stat.ephemeralOwner;
    this.created = creationOf(stat);
    this.#position = receipt.position;
    this.fencingToken = tokenOf(stat, receipt);
    this.#release = new Release(context, path, () => this.#deleteHold());
    const listeners = [
      context.client.onSession((event) => {
        if (this.#isEndOfOurs(event)) this.#lose(this.gone());
      }),
      context.topology.listen(() => {
        if (this.#isTakenOver) this.#lose(this.gone());
      }),
    ];
    this.#unlisten = () => listeners.forEach((unlisten) => unlisten());
    if (!this.#hasSession) this.#lose(this.gone());
  }

  /**
   * Aborted when the node disappears without being released. Another client may then hold the
   * claim.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Whether the claim is guaranteed to be held now, according to the client's own clock. */
  get isHeld(): boolean {
    return !this.#isLeft && this.isAlive;
  }

  /**
   * Whether the node's session may still be alive. If so, writes go through that session, and
   * servers refuse them if it has ended.
   */
  get mayLive(): boolean {
    return !this.#lost.signal.aborted && this.#hasSession;
  }

  /**
   * Whether the session is guaranteed to keep the node now, according to the client's own clock.
   */
  get isAlive(): boolean {
    return this.aliveForMs > 0;
  }

  /** How much longer the session is guaranteed to keep the node, or 0. */
  get aliveForMs(): number {
    if (!this.mayLive) return 0;
    return Math.max(0, (this.#holder?.leaseEndsAtMs ?? -Infinity) - this.#context.runtime.nowMs());
  }

  /** The error to report once the node is lost. */
  gone(): MeridianError {
    if (this.#context.scope.isClosed) return closed();
    const when = this.#isTakenOver ? "its zone was taken over" : "its session ended";
    return new MeridianError("SESSION_EXPIRED", `${this.path} was deleted when ${when}`);
  }

  /** Makes the node a hold of the application, whose loss stops its plain writes; see `Holds`. */
  hold(): void {
    this.#holds = this.#holder?.openSession?.holds;
    this.#holds?.handles.add(this);
    this.watchOver();
  }

  /**
   * Starts watching for the node's deletion by another client. The watch is delayed by one second,
   * because nodes that are held briefly need none.
   */
  watchOver(): void {
    this.#cancelWatch ??= this.#context.runtime.after(watchAfterMs, () => void this.#watch());
  }

  /** Runs a write that deletes the node together with others. That deletion is no loss. */
  async leaveBy(write: () => Promise<void>): Promise<void> {
    const left = write().then(() => this.leave());
    this.#leaving = Promise.allSettled([left]);
    await left;
  }

  /** Why the node may still exist after `remove` or `dispose`; see `Held.releaseError`. */
  get releaseError(): MeridianError | undefined {
    return this.#release.error;
  }

  /** Deletes the node. Resolves when it is gone or its session has ended. Never rejects. */
  remove(): Promise<void> {
    return this.#release.run();
  }

  /** Like `remove`, but waits at most two seconds, for use at the end of a scope. */
  dispose(): Promise<void> {
    return boundedRelease(this.#context.runtime, this.remove());
  }

  /** Records that the node was deleted deliberately. */
  leave(): void {
    this.#isDeleted = true;
    this.#letGo();
    this.#unlisten();
  }

  #letGo(): void {
    this.#isLeft = true;
    this.#cancelWatch?.();
    this.#unwatch.abort();
  }

  /** The hold lasts until the deletion, since earlier writes under it may still be unsent. */
  async #deleteHold(): Promise<Removal> {
    try {
      return await this.#delete();
    } finally {
      this.#holds?.handles.delete(this);
    }
  }

  async #delete(): Promise<Removal> {
    // Servers ignore `created` until their upgrade is finalized. So a repeat first looks whether
    // the path now belongs to another client, and none is sent in a later session.
    let isSure = !this.#isLeft;
    this.#letGo();
    // A holder that may not watch its node has lost the claim, but the node is still there.
    const isDenied = hasCode(this.lost.reason, ...denials);
    const mayExist = (): boolean => (isDenied ? this.#hasSession : this.mayLive);
    while (!this.#isDeleted && mayExist()) {
      try {
        const how = { created: this.created, signal: isDenied ? undefined : this.lost };
        if (isSure || (await this.isThere())) await this.#client.delete(this.path, how);
        this.leave();
      } catch (error) {
        isSure = false;
        if (hasCode(error, "NO_NODE")) this.leave();
        else if (hasCode(error, "SESSION_EXPIRED") || !mayExist()) break;
        else if (mayPass(error)) await pause(this.#context.runtime, retryMs);
        else throw error;
      }
    }
    this.#unlisten();
    return this.#isDeleted ? "deleted" : "left to its session";
  }

  /**
   * The pipeline that maintains the node's session at its current cluster. The node and the session
   * move with their zone.
   */
  get #holder(): ClientPipeline | undefined {
    const { pipelines } = this.#context;
    const home = pipelines.homeOf(this.path);
    const moved = home === this.#cluster ? undefined : pipelines.holder(home, this.#session);
    if (moved !== undefined) this.#cluster = home;
    return moved ?? pipelines.holder(this.#cluster, this.#session);
  }

  /** Whether a takeover has ended the node. Its session may live on for the sake of other nodes. */
  get #isTakenOver(): boolean {
    const { pipelines } = this.#context;
    const isElsewhere = pipelines.homeOf(this.path) !== this.#cluster;
    return isElsewhere && pipelines.isTakenOver(this.path, this.fencingToken);
  }

  get #hasSession(): boolean {
    return !this.#isTakenOver && this.#holder?.isUsable === true;
  }

  /**
   * Whether an event reports the end of this node's session. The session may also end at the node's
   * previous cluster, or at a cluster that holds its other nodes.
   */
  #isEndOfOurs({ state, sessionId }: SessionEvent): boolean {
    const isEnd = state === "expired" || state === "closed";
    return isEnd && sessionId === this.#session && !this.#hasSession;
  }

  async #watch(): Promise<void> {
    const { signal } = this.#unwatch;
    const backoff = new Backoff(this.#context.runtime, retryMs / 2);
    let from: string | undefined = encodeToken([this.#position]);
    while (!signal.aborted) {
      try {
        const options = { kind: "exists", consistency: "strict", withData: false } as const;
        await using watch = this.#client.watch(this.path, { ...options, from, signal });
        await watch.ready;
        // A watch that starts at the node's creation misses nothing. A later one may miss the
        // deletion.
        if (from === undefined && !(await this.isThere())) break;
        const { done, value } = await watch.next();
        if (done === true) return;
        if (value.kind === "deleted" || !(await this.isThere())) break;
        from = value.token;
      } catch (error) {
        if (signal.aborted) return;
        // Without its watch, the holder would not notice that another client has deleted the node.
        if (hasCode(error, ...denials)) return this.#lose(error as MeridianError);
        // Session expiry is reported separately. Other errors, e.g. during a move, do not imply it.
        if (!mayPass(error) && !this.#hasSession) return;
        from = undefined;
        await backoff.wait(error);
      }
    }
    await this.#leaving;
    if (!signal.aborted) this.noteDeleted();
  }

  /** Records that another client has deleted the node. */
  noteDeleted(): void {
    this.#lose(new MeridianError("NO_NODE", `another client has deleted ${this.path}`));
  }

  /**
   * Whether the node still exists and is the original one. The read is ordered after this client's
   * writes.
   */
  async isThere(signal?: AbortSignal): Promise<boolean> {
    try {
      const { stat } = await this.#client.exists(this.path, { consistency: "strict", signal });
      return isCreation(stat, this.created);
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return false;
      throw error;
    }
  }

  #lose(reason: MeridianError): void {
    this.#unlisten();
    this.#cancelWatch?.();
    this.#unwatch.abort();
    this.#lost.abort(reason);
  }
}
