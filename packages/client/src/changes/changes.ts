import type { Place } from "@meridian/routing";
import {
  type IBookmark,
  type IInventory,
  invalidArgument,
  type ISeedRemote,
  type ITransaction,
  MeridianError,
} from "@meridian/wire";
import { globalCluster } from "@meridian/zones";
import type { Position, PositionMap } from "../causality/position.ts";
import { decodeStreamToken, encodeStreamToken, type StreamPlace } from "../causality/token.ts";
import type { ChannelPool } from "../connection/channel.ts";
import { closed } from "../connection/request-error.ts";
import type { Runtime } from "../runtime.ts";
import type { Scope } from "../scope.ts";
import { EventQueue } from "../watch/event-queue.ts";
import {
  BookmarkEvent,
  type ChangesEvent,
  NodeChange,
  SnapshotEndEvent,
  SnapshotEvent,
  SnapshotPartEvent,
  TransactionEvent,
} from "./change-event.ts";
import { Follower, type Opening } from "./follower.ts";
import { StreamProgress } from "./progress.ts";

/**
 * The metadata that a backup needs in addition to the changes. See `ChangesOptions.onInventory`.
 */
export type Inventory = IInventory;

/** Options for a change stream. */
export interface ChangesOptions {
  /**
   * Where the stream starts. With an event's resume token, it starts directly after that event.
   * With a client's causal token, it starts after the last change that the client has seen in the
   * followed cluster. "start" begins with a snapshot. "now", the default, begins with the next
   * change.
   */
  readonly from?: string | undefined;
  /**
   * Reports only znodes at or below these paths. Defaults to everything in the followed cluster.
   */
  readonly prefix?: string | readonly string[] | undefined;
  /**
   * The cluster to follow: a group or a region. Defaults to the resume token's cluster. Without a
   * token, defaults to the caller's region, which mirrors the other clusters, or to the owning
   * cluster if the paths are not replicated to that region.
   */
  readonly cluster?: string | undefined;
  /** Reports only transactions that originated in the followed cluster. Defaults to false. */
  readonly ownOnly?: boolean | undefined;
  /**
   * Whether to continue with a snapshot when the history after the resume token is no longer
   * retained. Defaults to true. If false, the stream ends with COMPACTED.
   */
  readonly snapshots?: boolean | undefined;
  /**
   * Ends the stream with PERMISSION_DENIED when it reaches a znode that an ACL hides from the
   * caller, instead of omitting that znode. Admins, and all callers without TLS, receive such
   * znodes. Defaults to false.
   */
  readonly complete?: boolean | undefined;
  /**
   * Receives the zones that the stream omits and the conflict journal, for use in backups. It is
   * called before the first change event, and again whenever the zones or the journal change, ahead
   * of any unread events.
   */
  readonly onInventory?: ((inventory: Inventory) => void) | undefined;
  /**
   * Called every second while no member answers, with the length of the silence. The stream keeps
   * trying until it is closed.
   */
  readonly onSilence?: ((silentMs: number) => void) | undefined;
  /** Interval between bookmarks. Defaults to 1,000. */
  readonly bookmarkMs?: number | undefined;
  /** Approximate limit on unread bytes. The last transaction may exceed it. Defaults to 4 MiB. */
  readonly windowBytes?: number | undefined;
  /** Name of the consumer, as shown on the servers' status pages. */
  readonly consumer?: string | undefined;
  /** Closes the stream when aborted. The iteration then ends without an error. */
  readonly signal?: AbortSignal | undefined;
}

/** The parts of the client that a change stream depends on. */
export interface ChangesContext {
  readonly scope: Pick<Scope, "isClosed">;
  readonly runtime: Runtime;
  readonly pool: ChannelPool;
  readonly region: string;
  /** Positions that the client has seen. Reading events advances them. */
  readonly token: PositionMap;
  /** The cluster to follow if neither the caller nor the token names one. */
  readonly cluster: string;
  /** The clusters whose writes the followed paths may have. */
  readonly origins: readonly string[];
  candidates(cluster: string): readonly Place[];
  refreshTopology(): void;
  /** The newest version of the zone table that a node has announced. */
  zonesVersion(): number;
  /** Takes the version that the followed member announces. */
  onZones(version: number): void;
  /** The client's open streams. Each stream adds and removes itself. */
  readonly open: Set<{ close(): void }>;
}

/** A queued event, and the flow control credit to return once it has been consumed. */
interface Queued {
  readonly event: ChangesEvent;
  readonly costBytes: number;
}

const windowBytesDefault = 4 << 20;
/** A window that is effectively unlimited: no server has this much in flight for one consumer. */
const windowBytesMax = 2 ** 30;
const bookmarkMsDefault = 1_000;

/**
 * An async iterator over the committed changes of a cluster, one transaction at a time. After a
 * disconnect the stream resumes from the last transaction, on another member if necessary. No
 * transaction is missed or repeated. Unread changes remain on the servers. Once the servers no
 * longer retain them, the stream sends a snapshot instead and reports the reason.
 *
 * The stream ends with FORKED when its history was abandoned, with MOVED when another cluster now
 * owns the paths, with RESIDENCY_DENIED when the paths may not be served in this region, with
 * PERMISSION_DENIED or UNAUTHENTICATED when the caller loses permission or its bearer token becomes
 * invalid, and with COMPACTED if snapshots are disabled. A snapshot reflects what the client had
 * seen when it opened the stream, which ends with STALE if the cluster does not catch up with that.
 */
export class Changes implements AsyncIterableIterator<ChangesEvent>, AsyncDisposable {
  /** The followed cluster. */
  readonly cluster: string;
  /**
   * Resolves when the stream has started. Every later change is reported. Rejects if it can never
   * start.
   */
  readonly ready: Promise<void>;
  readonly #context: ChangesContext;
  readonly #options: ChangesOptions;
  readonly #follower: Follower;
  readonly #queue = new EventQueue<Queued>(Infinity);
  /** Positions up to which events have been queued. */
  readonly #progress: StreamProgress;
  readonly #onAbort: () => void;
  /** Positions that the client had seen when the stream was created. */
  readonly #seen: readonly Position[];
  /** Positions after the last event that was read. */
  #taken: readonly Position[];
  #dueBytes = 0;
  #isFromNow: boolean;
  /** The reason for the current snapshot, or undefined if none is in progress. */
  #snapshot: "start" | "compacted" | undefined;
  #isBookmarkQueued = false;
  #bookmarkedAtMs = -Infinity;
  #isRunning = false;
  #isOver = false;
  #settleReady: (error?: Error) => void = () => undefined;

  /** Use `Meridian.changes` instead of calling this constructor. */
  constructor(context: ChangesContext, prefixes: readonly string[], options: ChangesOptions) {
    const { from = "now" } = options;
    this.#context = context;
    this.#options = options;
    this.#isFromNow = from === "now";
    const place = decodeStreamToken(from === "now" || from === "start" ? "" : from);
    this.cluster = clusterOf(place, options.cluster, context.cluster);
    this.#progress = new StreamProgress(this.cluster);
    this.#seen = comparable(context.token.list(), this.cluster);
    const isStream = place.cluster !== undefined;
    const { positions } = place;
    this.#progress.takeUp(isStream ? positions : comparable(positions, this.cluster));
    this.#taken = this.#progress.list;
    this.ready = new Promise((resolve, reject) => {
      this.#settleReady = (error) => (error === undefined ? resolve() : reject(error));
    });
    // A caller that does not use `ready` receives the error from the iteration.
    this.ready.catch(() => undefined);
    this.#follower = this.#follow(prefixes);
    this.#onAbort = () => this.#end(undefined);
    options.signal?.addEventListener("abort", this.#onAbort, { once: true });
    context.open.add(this);
    if (options.signal?.aborted === true) this.#end(undefined);
    else this.#follower.start();
  }

  /**
   * Resume token after the last event that `next` returned, or "" if resuming requires a snapshot.
   * A consumer that must not lose events should save the event's token only after processing it.
   */
  get token(): string {
    return encodeStreamToken(this.#taken, this.#context.zonesVersion());
  }

  /**
   * The roots of the zones that the stream currently leaves out, because the cluster does not store
   * them or their residency excludes the caller. It is known once the stream is `ready`.
   */
  get omitted(): readonly string[] {
    return this.#follower.omitted;
  }

  /** Returns the next event, or `done` after the end of the stream. */
  async next(): Promise<IteratorResult<ChangesEvent, undefined>> {
    this.#settleDue();
    const item = await this.#queue.take();
    if (item === undefined) return { done: true, value: undefined };
    const { event, costBytes } = item;
    this.#dueBytes += costBytes;
    this.#taken = event.resumeFrom;
    this.#context.token.addAll(event.resumeFrom);
    if (event.kind === "bookmark") this.#isBookmarkQueued = false;
    return { done: false, value: event };
  }

  /** Closes the stream. */
  return(): Promise<IteratorResult<ChangesEvent, undefined>> {
    this.#end(undefined);
    this.#queue.clear();
    return Promise.resolve({ done: true, value: undefined });
  }

  /** Closes the stream. Queued events can still be read. */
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

  #follow(prefixes: readonly string[]): Follower {
    const { runtime, pool, region, token, origins } = this.#context;
    const { cluster } = this;
    const {
      consumer = "client",
      ownOnly = false,
      complete = false,
      windowBytes = windowBytesDefault,
    } = this.#options;
    if (!(windowBytes >= 1)) throw invalidArgument("windowBytes must be at least 1", windowBytes);
    const window = Math.min(Math.ceil(windowBytes), windowBytesMax);
    const bounds = { prefixes, ownOnly, skipsHidden: !complete, windowBytes: window };
    // A backup takes what a cluster has, even one that is cut off. Its inventory has the positions.
    const isBackup = this.#options.onInventory !== undefined;
    return new Follower({
      after: isBackup ? [] : token.of(ownOnly ? [cluster] : origins),
      runtime,
      pool,
      consumer,
      region,
      cluster,
      ...bounds,
      candidates: () => this.#context.candidates(cluster),
      refreshTopology: () => this.#context.refreshTopology(),
      events: {
        from: () => (this.#isFromNow ? undefined : this.#from()),
        onOpened: (isSnapshot, position) => this.#onOpened(isSnapshot, position),
        onSeed: (seed, costBytes) => this.#onSeed(seed, costBytes),
        onTransactions: (list, costBytes) => this.#onTransactions(list, costBytes),
        onBookmark: (bookmark) => this.#onBookmark(bookmark),
        onZones: (version) => this.#context.onZones(version),
        onInventory: this.#options.onInventory,
        onSilence: this.#options.onSilence,
        onRefused: (error) => this.#end(error),
      },
    });
  }

  #from(): Position {
    return this.#progress.followed ?? { cluster: this.cluster, incarnation: 0, index: 0 };
  }

  #onOpened(isSnapshot: boolean, position: Position): Opening {
    if (this.#isFromNow) {
      // A member without history cannot determine which changes are new.
      if (position.index === 0) return "elsewhere";
      // Skip changes that this client has seen, even if the member has not received them yet.
      this.#isFromNow = false;
      this.#progress.takeUp(this.#seen);
      this.#progress.add(position);
      this.#taken = this.#progress.list;
      return "restart";
    }
    if (isSnapshot && !this.#isRunning && (this.#options.from ?? "now") === "now") {
      // No position has been reported yet, so starting later misses nothing.
      this.#isFromNow = true;
      return "elsewhere";
    }
    if (isSnapshot) {
      const isKnown = this.#progress.followed !== undefined;
      // An interrupted snapshot restarts from the beginning.
      const reason = this.#snapshot ?? (isKnown ? "compacted" : "start");
      if (reason === "compacted" && this.#options.snapshots === false) {
        this.#end(compacted(this.cluster));
        return "read";
      }
      this.#progress.reset();
      this.#snapshot = reason;
      this.#put(new SnapshotEvent(reason), 0);
    }
    this.#isRunning = true;
    this.#settleReady();
    return "read";
  }

  #onSeed({ nodes, incarnation, index, last }: ISeedRemote, costBytes: number): void {
    // Tombstones in eventual zones are kept only for merging.
    const there = nodes
      .map((node) => new NodeChange(node))
      .filter(({ kind }) => kind !== "deleted");
    if (there.length > 0) this.#put(new SnapshotPartEvent(there), costBytes);
    if (last) {
      const { cluster } = this;
      this.#snapshot = undefined;
      this.#progress.add({ cluster, incarnation, index });
      this.#put(
        new SnapshotEndEvent({ cluster, incarnation, index }, this.#context.zonesVersion()),
        0,
      );
    }
    if (there.length === 0) this.#follower.credit(costBytes);
  }

  #onTransactions(transactions: readonly ITransaction[], costBytes: number): void {
    const events: TransactionEvent[] = [];
    const version = this.#context.zonesVersion();
    for (const { origin, incarnation, index, timeMs, changes } of transactions) {
      const position = { cluster: origin, incarnation, index };
      if (this.#progress.covers(position)) continue;
      if (index > 0) this.#progress.add(position);
      if (changes.length === 0 && index > 0) continue;
      const list = changes.map((change) => new NodeChange(change));
      events.push(new TransactionEvent(position, timeMs, list, this.#progress.list, version));
    }
    for (const [place, event] of events.entries()) {
      this.#put(event, place === events.length - 1 ? costBytes : 0);
    }
    if (events.length === 0) this.#follower.credit(costBytes);
  }

  #onBookmark({ position, ages, timeMs }: IBookmark): void {
    if (position === undefined || this.#snapshot !== undefined) return;
    this.#progress.add(position);
    const nowMs = this.#context.runtime.nowMs();
    const { bookmarkMs = bookmarkMsDefault } = this.#options;
    // Queue at most one bookmark, so that thousands do not pile up for a slow consumer.
    if (this.#isBookmarkQueued || nowMs - this.#bookmarkedAtMs < bookmarkMs) return;
    this.#bookmarkedAtMs = nowMs;
    this.#isBookmarkQueued = true;
    const byCluster = new Map(
      ages.map(({ origin, ageMs, backends }) => {
        return [origin, Math.max(ageMs, ...backends.map((backend) => backend.ageMs))];
      }),
    );
    const indexes = new Map(ages.map(({ origin, index }) => [origin, index]));
    const { list } = this.#progress;
    const version = this.#context.zonesVersion();
    this.#put(
      new BookmarkEvent(position, byCluster, list, timeMs || undefined, indexes, version),
      0,
    );
  }

  #put(event: ChangesEvent, costBytes: number): void {
    this.#queue.put({ event, costBytes });
  }

  /**
   * Returns credit for earlier events. By requesting the next event, the consumer signals that it
   * has processed them.
   */
  #settleDue(): void {
    const bytes = this.#dueBytes;
    this.#dueBytes = 0;
    if (!this.#isOver) this.#follower.credit(bytes);
  }

  #end(error: Error | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#options.signal?.removeEventListener("abort", this.#onAbort);
    this.#follower.close();
    this.#queue.end(error);
    this.#context.open.delete(this);
    if (this.#isRunning) return;
    const why = this.#context.scope.isClosed ? closed().description : "the stream was closed";
    this.#settleReady(error ?? new MeridianError("DEADLINE", why));
  }
}

/**
 * Chooses the cluster to follow. A stream token cannot be used with another cluster, which imports
 * transactions in a different order.
 * @throws {MeridianError} BAD_ARGUMENTS when the token does not belong to the cluster.
 */
function clusterOf(place: StreamPlace, wanted: string | undefined, usual: string): string {
  const followed = wanted ?? place.cluster ?? usual;
  if (place.positions.length === 0) return followed;
  const isItsOwn = place.cluster === undefined || place.cluster === followed;
  if (isItsOwn && place.positions.some(({ cluster }) => cluster === followed)) return followed;
  const message = `the resume token has no position for ${followed}, the cluster being followed`;
  throw new MeridianError("BAD_ARGUMENTS", message);
}

/**
 * Returns the positions up to which a new stream can skip changes. Positions of other regions are
 * excluded, because the client may have seen them in a region that merges in a different order. If
 * the stream reports such a change, it must also report the winning value.
 */
function comparable(seen: readonly Position[], followed: string): readonly Position[] {
  return seen.filter(({ cluster }) => cluster === followed || cluster === globalCluster);
}

function compacted(cluster: string): MeridianError {
  const message =
    `${cluster} has compacted the changes after the resume token; ` +
    `restart the stream from "start"`;
  return new MeridianError("COMPACTED", message);
}
