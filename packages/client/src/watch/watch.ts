import {
  type Destination,
  type Directory,
  originsOf,
  ownerOf,
  type ReadConsistency,
  type Step,
  withChildOrigins,
} from "@meridian/routing";
import { retries, Retry } from "@meridian/transport";
import {
  copiedHint,
  EventKind,
  HiddenNodes,
  invalidArgument,
  type IResponse,
  type IWatchEvent,
  type IWatchEvents,
  MeridianError,
  templateHint,
  unreachableCodes,
  WatchKind,
} from "@meridian/wire";
import { type Position, PositionMap } from "../causality/position.ts";
import { encodeWatchToken, type Overhang } from "../causality/token.ts";
import { stepMsMax } from "../connection/lag.ts";
import type { NodeStream } from "../connection/node-stream.ts";
import type { ClientPipeline } from "../connection/pipeline.ts";
import { closed } from "../connection/request-error.ts";
import { existsDraft, watchDraft } from "../operations/draft.ts";
import { consistencyNumber, type Stat } from "../operations/receipt.ts";
import type { DraftRequest } from "../operations/request.ts";
import { textOf } from "../operations/text.ts";
import { refuseMissedMove } from "../routing/missed-move.ts";
import { errorAt } from "../routing/route-errors.ts";
import { submitUntil } from "../routing/submission.ts";
import type { Runtime } from "../runtime.ts";
import type { Scope } from "../scope.ts";
import { EventQueue } from "./event-queue.ts";
import type { OpenWatches, OrderedWatch } from "./open-watches.ts";
import { Repeats } from "./repeats.ts";
import type { Subscription } from "./subscription.ts";

/**
 * The kind of a watch. `data`, `child` and `exists` watches fire once, as in ZooKeeper; the others
 * fire until they are closed.
 */
export type WatchKindName = "data" | "child" | "exists" | "persistent" | "persistent-recursive";

/** Options for a watch. */
export interface WatchOptions {
  /** Watches the znode and everything below it. Shorthand for `kind: "persistent-recursive"`. */
  readonly recursive?: boolean | undefined;
  /**
   * The kind of watch. The default, "persistent", reports changes to the znode and to its set of
   * children until the watch is closed.
   */
  readonly kind?: WatchKindName | undefined;
  /**
   * Reports all changes after this resume or causal token. By default, the watch starts at the
   * current position.
   */
  readonly from?: string | undefined;
  /**
   * Consistency level of the watch. The default, "regional", uses the cluster of the caller's
   * region.
   */
  readonly consistency?: Exclude<ReadConsistency, "quorum"> | undefined;
  /** Whether events carry the data. Defaults to true. */
  readonly withData?: boolean | undefined;
  /**
   * Ends the watch with an error, instead of skipping the event, when a change affects a znode that
   * the caller may not read. The watch starts in a region that may hold every zone below its path,
   * and ends with RESIDENCY_DENIED instead of omitting one. Defaults to false.
   */
  readonly complete?: boolean | undefined;
  /** Called with each zone that joins `Watch.omitted`. */
  readonly onOmitted?: ((zone: string) => void) | undefined;
  /** Maximum number of unread events. Defaults to 16,384. */
  readonly bufferMax?: number | undefined;
  /** Closes the watch when aborted. The iteration then ends without an error. */
  readonly signal?: AbortSignal | undefined;
}

/** A change that a watch reports. */
export class WatchEvent {
  readonly kind: "created" | "changed" | "deleted" | "children";
  readonly path: string;
  /** The data after the change, if it was requested. */
  readonly data: Uint8Array | undefined;
  /** The Stat after the change. */
  readonly stat: Stat | undefined;
  /** Position of the change in the history of the owning cluster. */
  readonly position: Position | undefined;
  /**
   * Whether the caller may already have seen this change, or a later state of the znode. The event
   * may also be new, so apply it to a copy, but check before repeating a side effect.
   */
  readonly maybeSeen: boolean;
  readonly #resumeFrom: readonly Position[];
  readonly #overhang: Overhang | undefined;
  readonly #zonesVersion: number | undefined;

  constructor(
    event: IWatchEvent,
    resumeFrom: readonly Position[],
    overhang?: Overhang,
    zonesVersion?: number,
  ) {
    this.kind = kindName(event.kind);
    this.path = event.path;
    const hasData = this.kind === "created" || this.kind === "changed";
    this.data = hasData ? new Uint8Array(event.data) : undefined;
    this.stat = event.stat;
    this.position = event.position;
    this.#resumeFrom = resumeFrom;
    this.#overhang = overhang;
    this.#zonesVersion = zonesVersion;
    this.maybeSeen = event.maybeSeen;
  }

  /**
   * The resume token. A watch started from it misses nothing after this event. If more events of
   * the transaction follow, that watch reports the whole transaction with `maybeSeen`.
   */
  get token(): string {
    return encodeWatchToken(this.#resumeFrom, this.#overhang, this.#zonesVersion);
  }

  /**
   * The data as text, including any byte order mark, or undefined if there is no data.
   * @throws {MeridianError} UNSUPPORTED for data that is not UTF-8.
   */
  get text(): string | undefined {
    return this.data === undefined ? undefined : textOf(this.path, this.data);
  }

  /** The positions in the resume token. */
  get resumeFrom(): readonly Position[] {
    return this.#resumeFrom;
  }
}

/** The parts of the client that a watch depends on. */
export interface WatchContext {
  readonly scope: Pick<Scope, "isClosed">;
  readonly runtime: Runtime;
  /** Positions that the client has seen. Reading events advances them. */
  readonly token: PositionMap;
  /** The client's open watches. Each watch adds and removes itself. */
  readonly open: OpenWatches;
  /** Clusters whose positions matter for the watched path. */
  readonly origins: readonly string[];
  /** The present directory. It is replaced when the zones or regions change. */
  readonly directory: Directory;
  /** The newest version of the zone table that a node has announced. */
  readonly zonesVersion?: number;
  /** Waits for the zone tables that nodes have announced. Resolves also if none responds. */
  learnZones(): Promise<void>;
  /**
   * Destinations for the watch under the present directory, in order of preference.
   * @throws {MeridianError} if there is none.
   */
  steps(kind: number, isRunning: boolean): readonly Step[];
  pipeline(step: Step): ClientPipeline;
}

const kinds: Readonly<Record<WatchKindName, number>> = {
  data: WatchKind.DATA,
  child: WatchKind.CHILD,
  exists: WatchKind.EXISTS,
  persistent: WatchKind.PERSISTENT,
  "persistent-recursive": WatchKind.PERSISTENT_RECURSIVE,
};
/** Refusals that do not end the watch, because another node or a later attempt may succeed. */
const transient = new Set([...unreachableCodes, "STALE", "MOVED", "SESSION_EXPIRED"]);
const bufferMax = 16_384;

/**
 * An async iterator over the changes at a path. After a disconnect the watch resumes from its
 * position, on another node if necessary, so events are never lost. When that is impossible, it
 * ends with an error such as COMPACTED or FORKED. When events are not read fast enough, it ends
 * with OVERLOADED. A new watch can continue from `token`. When the caller's bearer token becomes
 * invalid or the caller loses access to the znode, the watch ends with PERMISSION_DENIED,
 * RESIDENCY_DENIED or UNAUTHENTICATED.
 */
export class Watch implements AsyncIterableIterator<WatchEvent>, AsyncDisposable, OrderedWatch {
  /**
   * Resolves when the watch has started. Every later change is reported. Rejects if it can never
   * start.
   */
  readonly ready: Promise<void>;
  readonly #context: WatchContext;
  readonly path: string;
  readonly #kind: WatchKindName;
  readonly #withData: boolean;
  readonly #hidden: HiddenNodes;
  readonly #queue: EventQueue<WatchEvent>;
  readonly #subscription: Subscription;
  readonly #signal: AbortSignal | undefined;
  readonly #onAbort: () => void;
  /**
   * For a watch that starts at the current position, the positions that the client had already
   * seen. A lagging node must not report those changes as new.
   */
  readonly #seen = new PositionMap();
  /** Positions up to which events have been queued. */
  readonly #reached = new PositionMap();
  /** Positions known only from a response. A new watch cannot resume from them. */
  readonly #shown = new PositionMap();
  /** The last event that the caller has read, while later ones are unread. */
  #read: WatchEvent | undefined;
  /** The positions and the overhang before the unread events, while `#read` is undefined. */
  #beforeUnread: [readonly Position[], Overhang | undefined] = [[], undefined];
  readonly #repeats: Repeats;
  readonly #onOmitted: WatchOptions["onOmitted"];
  #omitted: Set<string> | undefined;
  /** Number of events that were queued but not yet returned by `next`. */
  #unread = 0;
  #settleReady: (error?: Error) => void = () => undefined;
  #isRunning = false;
  /** Whether an event has come from a cluster that no longer owns its path. */
  #isBeforeMove = false;
  /** Whether events of a copy have arrived that `#reached` does not include yet. */
  #isInCopy = false;
  #steps: readonly Step[];
  /** The directory under which the steps were last checked. */
  #directory: Directory;
  #step = -1;
  #pipeline: ClientPipeline | undefined;
  /** The positions that the node must reach soon, or else the watch starts elsewhere. */
  #awaited: readonly Position[] = [];
  /** The destinations that have lacked the watch's history or zones since it last progressed. */
  #ruledOut: readonly (string | undefined)[] = [];
  /** The working fallback that the watch has left, until it progresses elsewhere. */
  #fallback: string | undefined;
  /** The next attempt after a refusal, and the return from a fallback. */
  #retry: Retry | undefined;
  #return: Retry | undefined;
  #isOver = false;

  constructor(context: WatchContext, path: string, from: readonly Position[], o: WatchOptions) {
    this.#context = context;
    this.path = path;
    this.#kind = o.recursive === true ? "persistent-recursive" : (o.kind ?? "persistent");
    if (!Object.hasOwn(kinds, this.#kind)) {
      throw invalidArgument(`kind must be one of ${Object.keys(kinds).join(", ")}`, this.#kind);
    }
    this.#directory = context.directory;
    this.#steps = context.steps(kinds[this.#kind], false);
    this.#withData = o.withData ?? true;
    this.#hidden = o.complete === true ? HiddenNodes.REFUSE : HiddenNodes.UNSPECIFIED;
    this.#reached.addAll(from);
    this.#repeats = new Repeats(o.from ?? "");
    this.#onOmitted = o.onOmitted;
    if (from.length === 0) {
      for (const cluster of context.origins) {
        const position = context.token.get(cluster);
        if (position !== undefined) this.#seen.addAll([position]);
      }
    }
    this.#queue = new EventQueue(o.bufferMax ?? bufferMax);
    this.ready = new Promise((resolve, reject) => {
      this.#settleReady = (error) => (error === undefined ? resolve() : reject(error));
    });
    // A caller that does not use `ready` receives the error from the iteration.
    this.ready.catch(() => undefined);
    this.#subscription = {
      draft: (stream) => this.#draft(stream),
      onStarted: (stream, response) => this.#onStarted(stream, response),
      onEvents: (_, events) => {
        this.#noteProgress(events);
        for (const zone of events.omitted) this.#noteOmitted(zone);
        this.#onEvents(events);
      },
      onRefused: (error) => this.#onRefused(error),
      onUnreachable: (error) => this.#onUnreachable(error),
    };
    this.#signal = o.signal;
    this.#onAbort = () => this.#end(undefined);
    this.#signal?.addEventListener("abort", this.#onAbort, { once: true });
    context.open.add(this);
    if (this.#signal?.aborted === true) this.#end(undefined);
    else this.#subscribe();
  }

  /**
   * Resume token after the last event that was read. A new watch started from it misses nothing.
   */
  get token(): string {
    const { zonesVersion } = this.#context;
    if (this.#unread > 0)
      return this.#read?.token ?? encodeWatchToken(...this.#beforeUnread, zonesVersion);
    const reached = this.#reached.list();
    return encodeWatchToken(reached, this.#repeats.beyond(reached), zonesVersion);
  }

  /**
   * The zones below the path that a residency has kept from this watch at any time. The watch may
   * lack their events: watch them separately, or use `complete`.
   */
  get omitted(): readonly string[] {
    return [...(this.#omitted ?? [])];
  }

  /** Returns the next event, or `done` after the end of the watch. */
  async next(): Promise<IteratorResult<WatchEvent, undefined>> {
    const event = await this.#queue.take();
    if (event === undefined) return { done: true, value: undefined };
    this.#unread -= 1;
    this.#read = this.#unread > 0 ? event : undefined;
    const { token } = this.#context;
    const { position: at } = event;
    token.addAll(event.resumeFrom);
    // Within a transaction, the positions to resume from are still those before it.
    if (at !== undefined && at.index > 0) token.add(at.cluster, at.incarnation, at.index);
    return { done: false, value: event };
  }

  /** Ends the watch. */
  return(): Promise<IteratorResult<WatchEvent, undefined>> {
    this.#end(undefined);
    this.#queue.clear();
    return Promise.resolve({ done: true, value: undefined });
  }

  /** Whether the watch also covers everything below its path. */
  get isRecursive(): boolean {
    return this.#kind === "persistent-recursive";
  }

  /** Whether all events up to this position have arrived. */
  hasShown(position: Position): boolean {
    return this.#reached.covers(position) || this.#shown.covers(position);
  }

  /**
   * Waits for the outstanding events of a path that was read, and returns whether they have come. A
   * response arrives after all events that were sent earlier on the same stream.
   */
  catchUp(read: string, withinMs: number, signal?: AbortSignal): Promise<boolean> {
    const { runtime, directory, token } = this.#context;
    const pipeline = this.#pipeline;
    // A watch without a position owes no events yet.
    if (pipeline === undefined || !this.#isRunning || withinMs <= 0)
      return Promise.resolve(this.#reached.size === 0);
    // The watch's node may be outside the zone's residency, so it hears only of the zone's name.
    const { prefix } = directory.zones.policyOf(read);
    const path = this.isRecursive && prefix.length > this.path.length ? prefix : this.path;
    const own = originsOf(directory.zones.policyOf(path), directory);
    const origins = withChildOrigins(own, path, directory);
    const seen = token.of(origins);
    const request = existsDraft(path);
    request.consistency = consistencyNumber("eventual");
    return new Promise((resolve) => {
      submitUntil(signal, pipeline, {
        request,
        isWrite: false,
        isFinal: false,
        isForThisNode: true,
        deadlineAtMs: runtime.nowMs() + withinMs,
        origins,
        settle: (error) => {
          if (error === undefined) this.#shown.addAll(seen);
          resolve(error === undefined);
        },
      });
    });
  }

  /** Closes the watch. Queued events can still be read. */
  close(): void {
    this.#end(undefined);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  #subscribe(): void {
    if (!this.#renewSteps()) return;
    const steps = this.#steps;
    this.#return?.cancel();
    this.#step = (this.#step + 1) % steps.length;
    const step = steps[this.#step];
    if (step === undefined) {
      this.#end(new MeridianError("REGION_UNAVAILABLE", `no region holds ${this.path}`));
      return;
    }
    const pipeline = this.#context.pipeline(step);
    if (this.#maySkip && pipeline.isBehind(this.#context.origins)) return this.#subscribe();
    this.#pipeline = pipeline;
    pipeline.subscribe(this.#subscription);
  }

  /** Whether the watch has yet to start, and has a further destination that is fresher. */
  get #maySkip(): boolean {
    return this.#reached.size === 0 && this.#step < this.#steps.length - 1;
  }

  #draft(stream: NodeStream): DraftRequest {
    const from = this.#reached.list();
    this.#repeats.resume(from);
    const request = watchDraft(this.path, kinds[this.#kind], from, this.#withData, this.#hidden);
    const step = this.#steps[this.#step];
    request.consistency = consistencyNumber(step?.consistency ?? "eventual");
    // A watch without a position starts now, so the node must have caught up with the caller.
    if (from.length === 0) {
      request.after = this.#context.token.missing(this.#context.origins, stream.shown);
    }
    this.#awaited = this.#maySkip ? request.after : [];
    if (this.#awaited.length > 0) request.deadlineMs = stepMsMax;
    return request;
  }

  #onStarted(stream: NodeStream, response: IResponse): void {
    if (this.#reached.size === 0) {
      const { zones, zonesVersion = 0 } = this.#context.directory;
      const known = { policy: zones.policyOf(this.path), zonesVersion, seen: this.#seen.list() };
      const refusal = refuseMissedMove(stream, known);
      if (refusal !== undefined) return this.#leave(refusal);
    }
    this.#retry?.reset();
    // A resumed watch still expects the events between its position and that of the response.
    if (this.#reached.size === 0 && stream.welcome !== undefined) {
      this.#reached.add(stream.welcome.cluster, stream.welcome.incarnation, response.index);
      this.#reached.addAll(response.positions);
    }
    this.#isRunning = true;
    this.#settleReady();
    this.#return?.cancel();
    if (this.#step === 0) return;
    // The watch is not at its preferred destination, so retry that destination periodically.
    (this.#return ??= new Retry(this.#context.runtime, retries.revisit)).later(() => {
      this.#pipeline?.unsubscribe(this.#subscription);
      this.#fallback = nameOf(this.#steps[this.#step]?.destination);
      this.#step = -1;
      this.#subscribe();
    });
  }

  #onEvents({ events: all, positions, error }: IWatchEvents): void {
    const isProgress = all.length === 0 && error === undefined;
    if (this.#isOver || (isProgress && this.#reroute(positions))) return;
    const events = all.filter((event) => !this.#wasSeen(event));
    const before = this.#reached.list();
    const isFull = !this.#queue.hasRoomFor(events.length);
    if (isFull) {
      this.#end(overloaded(this.path, encodeWatchToken(before, this.#repeats.beyond(before))));
      return;
    }
    // If no events are unread, the read position can advance to just before this batch.
    if (this.#unread === 0) this.#beforeUnread = [before, this.#repeats.beyond(before)];
    // Positions may move backward. A region that has not yet merged what the client saw elsewhere
    // may report a losing value, and must then report the winning value again.
    if (all.length > 0) this.#reached.moveTo(positions);
    else this.#reached.addAll(positions);
    if (isProgress) this.#repeats.progress(positions);
    this.#enqueue(events, before);
    const isOneShot = this.#kind !== "persistent" && this.#kind !== "persistent-recursive";
    if (isOneShot && events.length > 0) this.#end(undefined);
  }

  /** Queues the events of a transaction. Only the token of the last one passes it. */
  #enqueue(events: readonly IWatchEvent[], before: readonly Position[]): void {
    const maybeSeen = this.#repeats.report(events[0]?.position);
    const within = events.length > 1 ? this.#repeats.beyond(before) : undefined;
    const after = this.#reached.list();
    const { zonesVersion: version } = this.#context;
    for (const [place, given] of events.entries()) {
      const event = maybeSeen ? { ...given, maybeSeen } : given;
      this.#unread += 1;
      if (place < events.length - 1)
        this.#queue.put(new WatchEvent(event, before, within, version));
      else this.#queue.put(new WatchEvent(event, after, this.#repeats.beyond(after), version));
    }
  }

  #noteOmitted(zone: string): void {
    if (this.#omitted?.has(zone) === true) return;
    (this.#omitted ??= new Set()).add(zone);
    // The caller's code must not interrupt the frame that is being read.
    queueMicrotask(() => this.#onOmitted?.(zone));
  }

  /**
   * Resumes a watch elsewhere if new zones below it rule its destination out.
   * Returns whether it has left. Runs at each progress notification.
   */
  #reroute(progress: readonly Position[]): boolean {
    const { directory } = this.#context;
    if (directory === this.#directory) return false;
    const owner = ownerOf(directory.zones.policyOf(this.path), directory);
    const below = directory.zones.zonesWatched(this.path, kinds[this.#kind], directory.regions);
    if (!this.isRecursive && below.length === 0) return false;
    if (below.every((zone) => ownerOf(zone, directory) === owner)) {
      // After a move, the new home may no longer have the history of the old one.
      if (!progress.some(({ cluster }) => cluster === owner)) return false;
      this.#reached.addAll(progress);
    }
    if (!this.#renewSteps()) return true;
    if (this.#step !== -1) return false;
    this.#pipeline?.unsubscribe(this.#subscription);
    this.#subscribe();
    return true;
  }

  /** Chooses the steps by the current zones. Returns false if the watch has ended without any. */
  #renewSteps(): boolean {
    const { directory } = this.#context;
    if (directory === this.#directory) return true;
    this.#directory = directory;
    const here = nameOf(this.#steps[this.#step]?.destination);
    try {
      this.#steps = this.#context.steps(kinds[this.#kind], this.#isRunning);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.#end(error);
      return false;
    }
    this.#step = this.#steps.findIndex(({ destination }) => nameOf(destination) === here);
    return true;
  }

  /**
   * Whether the caller had seen an event before the watch began. A node with an old zone table may
   * begin with the writes of a former home. Leaving out later ones would then make a gap.
   */
  #wasSeen({ path, position }: IWatchEvents["events"][number]): boolean {
    if (position === undefined || this.#seen.size === 0 || this.#isBeforeMove) return false;
    // Parts of a snapshot have no position, and are always new.
    if (position.index === 0) return false;
    if (this.#seen.get(position.cluster) !== undefined) return this.#seen.covers(position);
    const { directory } = this.#context;
    const policy = directory.zones.policyOf(path);
    this.#isBeforeMove =
      policy.consistency !== "eventual" && ownerOf(policy, directory) !== position.cluster;
    return false;
  }

  #onRefused(error: MeridianError): void {
    if (this.#isOver) return;
    if (error.code === "STALE") this.#noteBehind(error);
    this.#pipeline = undefined;
    this.#return?.cancel();
    const step = this.#steps[this.#step];
    const here = nameOf(step?.destination);
    const isLacking = this.#isAboutDestination(error);
    if (isLacking && this.#fallBack()) return;
    if (isLacking && !this.#ruledOut.includes(here)) {
      this.#ruledOut = [...this.#ruledOut, here];
      void this.#context.learnZones().then(() => this.#resumeElsewhere(error));
    } else if (transient.has(errorAt(step, error).code) || (isLacking && here === "edges")) {
      this.#retry ??= new Retry(this.#context.runtime);
      this.#retry.later(() => this.#subscribe(), error.retryAfterMs);
    } else this.#end(error);
  }

  /** Lets the client's other calls pass over a node that could not start the watch in time. */
  #noteBehind(error: MeridianError): void {
    if (this.#isRunning || this.#awaited.length === 0) return;
    const request = { ...existsDraft(this.path), consistency: consistencyNumber("eventual") };
    this.#pipeline?.noteBehind({ request, awaited: this.#awaited }, error);
  }

  /**
   * Takes a return back, if the watch has just tried one. The preferred region may have made a new
   * copy while it was away, and then lacks the history that the fallback still has.
   */
  #fallBack(): boolean {
    const fallback = this.#fallback;
    this.#fallback = undefined;
    if (fallback === undefined || this.#isInCopy || !this.#renewSteps()) return this.#isOver;
    const step = this.#steps.findIndex(({ destination }) => nameOf(destination) === fallback);
    if (step === -1) return false;
    this.#step = step - 1;
    this.#subscribe();
    return true;
  }

  /** Whether a refusal says what one destination lacks, which another may have. */
  #isAboutDestination({ code, hint }: MeridianError): boolean {
    if (code === "RESIDENCY_DENIED") return this.#hidden === HiddenNodes.REFUSE && !this.#isRunning;
    return code === "COMPACTED" || hint === copiedHint || hint === templateHint;
  }

  /**
   * The rule for resuming: go to the first cluster that the present zones name, unless that is
   * ruled out, and then end. Only a copy that is too new leads on to the further clusters, because
   * it says nothing about their history.
   */
  #resumeElsewhere(error: MeridianError): void {
    // Part of a copy, which no other destination can complete, is as final as the best one's word.
    const isFinal = this.#isInCopy || this.#steps.findIndex(isCluster) === this.#step;
    if (this.#isOver || !this.#renewSteps()) return;
    const isTooNew = error.hint === copiedHint;
    if (!isTooNew && isFinal && this.#step !== -1) return this.#end(error);
    if (isTooNew) this.#steps = this.#steps.flatMap((step) => byRegion(step, this.#directory));
    const next = this.#steps
      .filter(isCluster)
      .slice(0, isTooNew ? Infinity : 1)
      .find(({ destination }) => !this.#ruledOut.includes(nameOf(destination)));
    if (next === undefined) return this.#end(isTooNew ? allCopied(this.path) : error);
    this.#step = this.#steps.indexOf(next) - 1;
    this.#subscribe();
  }

  #noteProgress({ events, positions, error }: IWatchEvents): void {
    if (events.length > 0) this.#isInCopy ||= positions.length === 0;
    else if (positions.length > 0) this.#isInCopy = false;
    if (positions.length === 0 || error) return;
    this.#fallback = undefined;
    if (this.#ruledOut.length > 0) this.#ruledOut = [];
  }

  /** Tries the next destination. After the last one, it starts over after a pause. */
  #onUnreachable(error: MeridianError): void {
    if (this.#isOver || !this.#renewSteps()) return;
    if (this.#steps.length >= 2 || this.#step === -1) this.#leave(error);
  }

  #leave(error: MeridianError): void {
    this.#pipeline?.unsubscribe(this.#subscription);
    this.#onRefused(error);
  }

  #end(error: Error | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#context.open.delete(this);
    this.#retry?.cancel();
    this.#return?.cancel();
    this.#signal?.removeEventListener("abort", this.#onAbort);
    this.#pipeline?.unsubscribe(this.#subscription);
    this.#queue.end(error);
    if (!this.#isRunning) {
      const why = this.#context.scope.isClosed ? closed().description : "the watch was closed";
      this.#settleReady(error ?? new MeridianError("DEADLINE", why));
    }
  }
}

/** Names each of the other regions, since the nearest cannot speak for the rest. */
function byRegion(step: Step, { regions, region }: Directory): readonly Step[] {
  if (step.destination.kind !== "elsewhere") return [step];
  const others = regions.filter((it) => it !== region);
  return others.map((cluster) => ({ ...step, destination: { kind: "cluster", cluster } }));
}

function isCluster({ destination }: Step): boolean {
  return destination.kind !== "edges";
}

function allCopied(path: string): MeridianError {
  const why = `every region has copied a zone of ${path} since the watch's position`;
  return new MeridianError("COMPACTED", `${why}: read the data again, then start a new watch`);
}

function nameOf(destination: Destination | undefined): string | undefined {
  return destination?.kind === "cluster" ? `cluster ${destination.cluster}` : destination?.kind;
}

function kindName(kind: number): WatchEvent["kind"] {
  switch (kind) {
    case EventKind.CREATED:
      return "created";
    case EventKind.DELETED:
      return "deleted";
    case EventKind.CHILDREN:
      return "children";
    default:
      return "changed";
  }
}

function overloaded(path: string, token: string): MeridianError {
  const message =
    `the events of ${path} were not read fast enough; ` +
    "continue the watch from the resume token";
  return new MeridianError("OVERLOADED", message, { hint: token });
}
