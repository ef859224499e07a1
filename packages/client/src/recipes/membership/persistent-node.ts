import { hasCode, MeridianError } from "@meridian/wire";
import type { ClientPipeline } from "../../connection/pipeline.ts";
import { type Creation, creationOf, isCreation } from "../../operations/creation.ts";
import { dataBytes } from "../../operations/draft.ts";
import type { Stat } from "../../operations/receipt.ts";
import type { Written } from "../../operations/result.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { CreateModeName } from "../../options.ts";
import { endingWith } from "../../runtime.ts";
import type {
  RecipeClient,
  RecipeContext,
  RenewingContext,
  RenewingSessions,
} from "../recipe-context.ts";
import { Release, type Removal } from "../release.ts";
import { Backoff } from "../waiting/backoff.ts";
import { boundedRelease } from "../waiting/bounded-release.ts";
import { untilChanged } from "../waiting/node-change.ts";
import { requireUse } from "../waiting/zone-use.ts";
import { mayPass } from "../waiting/retry.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";

/** Options for a persistent znode. */
export interface PersistentNodeOptions {
  /**
   * The znode's type. Defaults to "ephemeral". For a sequential znode, the path is the prefix of
   * its name, and every new znode gets a new number.
   */
  readonly mode?: Exclude<CreateModeName, "ttl" | "ttl-sequential" | "container"> | undefined;
  /** Closes the znode when aborted. An ephemeral znode is then deleted. */
  readonly signal?: AbortSignal | undefined;
}

/** A node that exists and belongs to this client. */
interface Held {
  readonly path: string;
  readonly created: Creation;
  readonly session: number;
  version: number;
}

interface Waiter {
  /** Generation of the data that must be stored. */
  readonly generation: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/**
 * Ensures that a znode exists with the given data. The znode is recreated when its session ends or
 * another client deletes it. Use a lock if the end of a session matters.
 *
 * The znode belongs to a separate session, which is renewed automatically. If the path is occupied
 * by a znode of another session or another task, this one waits and never deletes it, even if that
 * session was an earlier one of its own. Data written by other clients is kept until the next
 * `setData` or until the znode is recreated.
 */
export class PersistentNode implements AsyncDisposable {
  /** Resolves when the znode is first created. Rejects if it can never be created. */
  readonly ready: Promise<void>;
  readonly #client: RecipeClient;
  readonly #context: RecipeContext;
  readonly #renewing: RenewingSessions;
  readonly #base: string;
  readonly #mode: NonNullable<PersistentNodeOptions["mode"]>;
  readonly #mark: string;
  readonly #signal: AbortSignal | undefined;
  readonly #stop = new AbortController();
  readonly #onAbort = (): void => void this.close();
  readonly #unlisten: () => void;
  readonly #release: Release;
  readonly #running: Promise<void>;
  #waiters: Waiter[] = [];
  #listeners = new Set<(isPresent: boolean) => void>();
  #data: Uint8Array;
  /** The data that the servers last took, and that of the last write. */
  #accepted: Uint8Array | undefined;
  #tried: { readonly data: Uint8Array; readonly generation: number } | undefined;
  /** Generations of the latest data and of the data stored in the node. */
  #generation = 1;
  #stored = 0;
  #held: Held | undefined;
  /** Aborted to wake the loop that maintains the node. */
  #rouse = new AbortController();
  #failure: Error | undefined;

  /**
   * Use `Meridian.persistentNode` instead of calling this constructor.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone.
   */
  constructor(
    context: RenewingContext,
    path: string,
    data: string | Uint8Array,
    options: PersistentNodeOptions = {},
  ) {
    requireUse(context, path, "persistent-node");
    this.#renewing = context.renewing;
    const own = context.renewing.context;
    this.#client = own.client;
    this.#context = own;
    this.#base = path;
    this.#mode = options.mode ?? "ephemeral";
    this.#data = dataBytes(data);
    const mark = Buffer.from(context.runtime.randomBytes(16)).toString("hex");
    this.#mark = this.#isSequential ? `${mark}-` : "";
    // Fail early if the caller named an unknown region.
    context.router.ownerOf(path);
    this.#unlisten = own.client.onSession(({ state, sessionId }) => {
      if (state !== "expired" || sessionId !== this.#held?.session) return;
      // The session may continue at the cluster to which the node has moved.
      const holder = own.pipelines.holder(own.pipelines.homeOf(path), sessionId);
      if (this.#isEphemeral && holder?.isUsable !== true) this.#lose();
    });
    this.#release = new Release(own, path, () => this.#delete());
    this.#signal = options.signal;
    this.#signal?.addEventListener("abort", this.#onAbort, { once: true });
    if (this.#signal?.aborted === true) this.#stop.abort();
    this.ready = this.#whenStored(1);
    // A caller that does not use `ready` receives the error from other calls.
    this.ready.catch(() => undefined);
    this.#running = this.#isEphemeral && !this.#isSequential ? this.#runInTurn() : this.#run();
  }

  /** Path of the znode, or its prefix if the znode is sequential and does not currently exist. */
  get path(): string {
    return this.#held?.path ?? this.#base;
  }

  /** Whether the znode exists, as far as this client knows. */
  get isPresent(): boolean {
    return this.#held !== undefined;
  }

  /** Whether the znode exists with the latest data, as far as this client knows. */
  get isStored(): boolean {
    return this.isPresent && this.#stored === this.#generation;
  }

  /** Id of the session that owns the znode; 0 while it does not exist. */
  get sessionId(): number {
    return this.#held?.session ?? 0;
  }

  /** The data that the znode should have. */
  get data(): Uint8Array {
    return dataBytes(this.#data);
  }

  /**
   * Why the znode may still exist after `close`, or undefined if it does not. See
   * `HeldLock.releaseError`.
   */
  get releaseError(): MeridianError | undefined {
    return this.#release.error;
  }

  /**
   * Changes the data. Resolves when it is stored. A later call supersedes data that has not been
   * stored yet.
   * @throws {MeridianError} DEADLINE after `deadlineMs`, with the hint "pending". Like `signal`, it
   * ends only the wait: the data is still stored as soon as possible. After a refusal, such as
   * QUOTA_EXCEEDED, the znode keeps its data.
   */
  async setData(data: string | Uint8Array, options: WaitOptions = {}): Promise<void> {
    checkOptions(options, optionNames.operation);
    this.#context.assertOpen();
    if (this.#stop.signal.aborted) throw this.#failure ?? closed(this.#base);
    using limit = new WaitLimit(this.#context.runtime, this.#base, options);
    this.#data = dataBytes(data);
    this.#generation += 1;
    const stored = this.#whenStored(this.#generation);
    stored.catch(() => undefined); // The caller may have canceled the wait.
    this.#rouse.abort();
    await endingWith(limit.signal, stored).catch((cause: unknown) => {
      if (!limit.isOver) throw cause;
      const message =
        `${this.#base}: timed out after ${options.deadlineMs} ms, but the data will still be ` +
        "stored: set other data to replace it";
      throw new MeridianError("DEADLINE", message, { cause, hint: "pending" });
    });
  }

  /**
   * Calls `listener` when the znode appears or disappears, until the returned function is called.
   */
  onPresence(listener: (isPresent: boolean) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Stops maintaining the znode, and deletes it if it is ephemeral and belongs to this client.
   * Resolves once the znode is deleted, or once its deletion at the end of the session is
   * guaranteed. Never rejects: see `releaseError`. Every call waits for the same end.
   */
  async close(): Promise<void> {
    this.#signal?.removeEventListener("abort", this.#onAbort);
    this.#stop.abort();
    this.#rouse.abort();
    await this.#running;
  }

  /**
   * Like `close`, but waits at most two seconds. If the servers are unreachable, closing continues
   * in the background.
   */
  [Symbol.asyncDispose](): Promise<void> {
    return boundedRelease(this.#context.runtime, this.close());
  }

  /** The session pipeline for the cluster that currently owns the path. */
  get #pipeline(): ClientPipeline {
    const { pipelines } = this.#context;
    return pipelines.session(pipelines.homeOf(this.#base));
  }

  get #isEphemeral(): boolean {
    return this.#mode.startsWith("ephemeral");
  }

  get #isSequential(): boolean {
    return this.#mode.endsWith("sequential");
  }

  /** Waits for the client's earlier nodes at this path, whose znode it would take for its own. */
  async #runInTurn(): Promise<void> {
    using turn = this.#renewing.turns.take(this.#base);
    const hasBegun = await endingWith(this.#stop.signal, turn.begun).then(
      () => true,
      () => false,
    );
    if (hasBegun) await this.#run();
    else this.#giveUp();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    const backoff = new Backoff(this.#context.runtime);
    while (!signal.aborted) {
      this.#rouse = new AbortController();
      try {
        const held = await this.#hold(signal);
        await this.#store(held, signal);
        await this.#untilGone(held);
        backoff.reset();
      } catch (error) {
        if (signal.aborted) break;
        if (this.#rouse.signal.aborted) {
          backoff.reset();
          continue;
        }
        if (!this.#isPassing(error) && !this.#outlasts(error as Error)) {
          this.#fail(error as Error);
          break;
        }
        await backoff.wait(error, this.#wake()).catch(() => undefined);
      }
    }
    await this.#letGo();
  }

  /** Whether an error is temporary, so that the loop should recheck the node and the session. */
  #isPassing(error: unknown): boolean {
    const isMet = hasCode(error, "NO_NODE", "NODE_EXISTS", "BAD_VERSION");
    return isMet || this.#renewing.isPassing(error);
  }

  /**
   * Whether a node that has existed goes on after a refusal. New data is then withdrawn, and the
   * former data waits for room in a quota, or for its permission to return.
   */
  #outlasts(refusal: Error): boolean {
    const accepted = this.#accepted;
    if (accepted === undefined) return false;
    const { data = this.#data, generation = this.#generation } = this.#tried ?? {};
    this.#tried = undefined;
    if (data === accepted) return hasCode(refusal, "QUOTA_EXCEEDED", "PERMISSION_DENIED");
    for (const { reject } of this.#takeWaiters(generation)) reject(refusal);
    if (generation === this.#generation) this.#data = accepted;
    return true;
  }

  /** Writes the latest data. */
  async #write(write: (data: Uint8Array) => Promise<Written>): Promise<Written> {
    const data = this.#data;
    this.#tried = { data, generation: this.#generation };
    const written = await write(data);
    this.#tried = undefined;
    this.#accepted = data;
    return written;
  }

  /** Removes and returns the waiters for a generation or an earlier one. */
  #takeWaiters(upTo: number): readonly Waiter[] {
    const taken = this.#waiters.filter(({ generation }) => generation <= upTo);
    this.#waiters = this.#waiters.filter(({ generation }) => generation > upTo);
    return taken;
  }

  /** Returns the node, finding or creating it if necessary. */
  async #hold(signal: AbortSignal): Promise<Held> {
    if (this.#held !== undefined) return this.#held;
    const generation = this.#generation;
    const found = await this.#find(signal);
    if (found !== undefined) return this.#take(found.path, found.stat, 0);
    const options = { mode: this.#mode, parents: true, signal };
    const path = this.#isSequential ? this.#base + this.#mark : this.#base;
    try {
      const made = await this.#write((data) => this.#client.create(path, data, options));
      return this.#take(made.path, made.stat, generation);
    } catch (error) {
      // If this client's own create succeeded but the response was lost, `#find` returns that node.
      const isOther = hasCode(error, "NODE_EXISTS") && (await this.#find(signal)) === undefined;
      if (isOther) await untilChanged(this.#client, path, this.#wake());
      throw error;
    }
  }

  #take(path: string, stat: Stat, stored: number): Held {
    const { ephemeralOwner: session, version } = stat;
    this.#held = { path, created: creationOf(stat), session, version };
    this.#stored = stored;
    for (const listener of this.#listeners) listener(true);
    return this.#held;
  }

  /** Finds the node if it belongs to this client. */
  async #find(signal: AbortSignal): Promise<{ path: string; stat: Stat } | undefined> {
    const path = this.#isSequential ? await this.#findMarked(signal) : this.#base;
    if (path === undefined) return undefined;
    const options = { consistency: "strict", signal } as const;
    const { stat, receipt } = await this.#client.exists(path, options);
    if (stat === undefined) return undefined;
    const { ephemeralOwner: owner } = stat;
    const { pipelines } = this.#context;
    // A new home may answer before this client has learned of the move, and resumed its session.
    const homes = [receipt.position.cluster, pipelines.homeOf(path)];
    const isOurs = this.#isEphemeral
      ? homes.some((home) => pipelines.holder(home, owner) !== undefined)
      : owner === 0;
    return isOurs ? { path, stat } : undefined;
  }

  async #findMarked(signal: AbortSignal): Promise<string | undefined> {
    const slash = this.#base.lastIndexOf("/");
    const above = this.#base.slice(0, slash);
    const wanted = this.#base.slice(slash + 1) + this.#mark;
    try {
      const parent = above === "" ? "/" : above;
      const { names } = await this.#client.children(parent, { consistency: "strict", signal });
      const name = names.find((each) => each.startsWith(wanted));
      return name === undefined ? undefined : `${above}/${name}`;
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return undefined;
      throw error;
    }
  }

  /** Stores the latest data in the node. */
  async #store(held: Held, signal: AbortSignal): Promise<void> {
    while (this.#stored < this.#generation) {
      const generation = this.#generation;
      try {
        const { path, created, version } = held;
        const { stat } = await this.#write((data) => {
          return this.#client.set(path, data, { version, created, signal });
        });
        held.version = stat.version;
        this.#stored = generation;
      } catch (error) {
        // The version or the outcome is unknown, so the node must be read again.
        if (hasCode(error, "NO_NODE")) this.#lose();
        if (this.#isPassing(error)) this.#held = undefined;
        throw error;
      }
    }
    for (const { resolve } of this.#takeWaiters(this.#stored)) resolve();
  }

  /** Resolves when the node has disappeared. Rejects if the loop is woken for other work. */
  async #untilGone(held: Held): Promise<void> {
    const wake = this.#wake();
    for (;;) {
      wake.throwIfAborted();
      const { stat } = await this.#client.exists(held.path, {
        consistency: "strict",
        signal: wake,
      });
      if (stat === undefined || !isCreation(stat, held.created)) break;
      held.version = stat.version;
      await untilChanged(this.#client, held.path, wake);
    }
    this.#lose();
  }

  #wake(): AbortSignal {
    return AbortSignal.any([this.#rouse.signal, this.#stop.signal]);
  }

  #lose(): void {
    if (this.#held === undefined) return;
    this.#held = undefined;
    for (const listener of this.#listeners) listener(false);
    this.#rouse.abort();
  }

  #giveUp(): void {
    this.#unlisten();
    const error = this.#failure ?? closed(this.#base);
    for (const waiter of this.#waiters) waiter.reject(error);
    this.#waiters = [];
  }

  async #letGo(): Promise<void> {
    this.#giveUp();
    if (this.#isEphemeral) await this.#release.run();
    this.#held = undefined;
  }

  /** A znode moves with its zone and keeps its session, so the deletion starts over there. */
  async #delete(): Promise<Removal> {
    for (;;) {
      const home = this.#pipeline;
      const removal = await this.#deleteAtHome();
      if (this.#pipeline === home) return removal;
    }
  }

  async #deleteAtHome(): Promise<Removal> {
    const session = this.#pipeline.sessionId;
    const backoff = new Backoff(this.#context.runtime);
    while (this.#pipeline.isUsable && this.#pipeline.sessionId === session) {
      try {
        const found = await this.#find(AbortSignal.any([]));
        // The session may have ended during the wait, and the path may belong to another client.
        if (this.#pipeline.sessionId !== session) break;
        if (found === undefined) return "deleted";
        const { path, stat } = found;
        await this.#client.delete(path, { version: stat.version, created: stat });
        return "deleted";
      } catch (error) {
        if (hasCode(error, "NO_NODE")) return "deleted";
        if (hasCode(error, "SESSION_EXPIRED")) break;
        if (!mayPass(error) && !hasCode(error, "BAD_VERSION")) throw error;
        await backoff.wait(error);
      }
    }
    return "left to its session";
  }

  #fail(error: Error): void {
    this.#failure = error;
    this.#stop.abort();
  }

  /** Resolves when this data, or later data, is stored. */
  #whenStored(generation: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ generation, resolve, reject });
    });
  }
}

function closed(path: string): MeridianError {
  return new MeridianError("SESSION_EXPIRED", `${path} is no longer maintained`);
}
