import type { Place } from "@meridian/routing";
import { checkInvariant, type FrameStream, Watchdog } from "@meridian/transport";
import {
  type Encodable,
  type IBookmark,
  type IChangeFrame,
  type IFollowFrame,
  type IInventory,
  type IOpened,
  isBarring,
  type ISeedRemote,
  type ITransaction,
  MeridianError,
  OpenOutcome,
} from "@meridian/wire";
import type { Position } from "../causality/position.ts";
import { encodeToken } from "../causality/token.ts";
import type { ChannelPool, PooledChannel } from "../connection/channel.ts";
import { Attempts } from "../connection/attempts.ts";
import type { Runtime } from "../runtime.ts";

/** The refusals of a stream that a further attempt would only repeat. */
const finalCodes = new Set(["RESIDENCY_DENIED", "COMPACTED", "UNSUPPORTED", "BAD_PATH"]);

/**
 * The action to take once a stream has opened: read it, restart from the owner's new position, or
 * try another member after a delay.
 */
export type Opening = "read" | "restart" | "elsewhere";

/** Callbacks to the owner of a follower. None is called after `onRefused`. */
interface FollowerEvents {
  /**
   * Returns the position to resume from. Called on every connect. Index 0 starts with a snapshot;
   * undefined requests only the current position.
   */
  from(): Position | undefined;
  /** Called when the stream has started. `isSnapshot` is true if it begins with a snapshot. */
  onOpened(isSnapshot: boolean, position: Position): Opening;
  /** Delivers part of a snapshot. After processing it, the owner passes `costBytes` to `credit`. */
  onSeed(seed: ISeedRemote, costBytes: number): void;
  /**
   * Delivers transactions in order. After processing them, the owner passes `costBytes` to
   * `credit`.
   */
  onTransactions(transactions: readonly ITransaction[], costBytes: number): void;
  /**
   * Called when everything up to the bookmark's position has been delivered. `askedAtMs` is when
   * the bookmark was requested.
   */
  onBookmark(bookmark: IBookmark, askedAtMs: number): void;
  /** Receives the version of the member's zone table, ahead of the changes made under it. */
  readonly onZones?: (version: number) => void;
  /** Receives the member's inventory, which is requested only if this callback is set. */
  readonly onInventory?: ((inventory: IInventory) => void) | undefined;
  /** See `ChangesOptions.onSilence`. */
  readonly onSilence?: ((silentMs: number) => void) | undefined;
  /** Called when the stream is refused for a reason that applies to every member. */
  onRefused(error: MeridianError): void;
}

/** Options for a follower. */
export interface FollowerOptions {
  readonly runtime: Runtime;
  readonly pool: ChannelPool;
  /** Name of the consumer, as shown on status pages. */
  readonly consumer: string;
  readonly region: string;
  readonly cluster: string;
  readonly prefixes: readonly string[];
  readonly ownOnly: boolean;
  /** The positions that a snapshot must reflect. */
  readonly after?: readonly Position[];
  /** Whether to omit nodes that an ACL hides, instead of failing at the first one. */
  readonly skipsHidden: boolean;
  /** Maximum number of bytes in flight or unprocessed. */
  readonly windowBytes: number;
  /** Returns the currently known members of the cluster, in order of preference. */
  candidates(): readonly Place[];
  refreshTopology(): void;
  readonly events: FollowerEvents;
}

/** A stream to one member. */
interface Connection {
  readonly place: Place;
  readonly pooled: PooledChannel;
  readonly from: Position;
  readonly openedAtMs: number;
  readonly watchdog: Watchdog;
  heardAtMs: number;
  stream: FrameStream<Encodable<IFollowFrame>> | undefined;
}

const askPeriodMs = 1_000;
/** Idle timeout after which another member is tried. It spans several missed bookmarks. */
const silenceMaxMs = 4_000;
/** Maximum lag of a member behind its cluster before the follower switches to another. */
const outdatedMs = 5_000;
/** How long the members may be too far behind the client for a snapshot. */
const behindMaxMs = 10_000;

/**
 * Maintains a change stream of one cluster. It connects to the best member, switches when that
 * member is unresponsive or out of date, backs off with jitter, and applies credit-based flow
 * control. It stores no events: the owner supplies the resume position.
 */
export class Follower {
  /** See `Changes.omitted`. */
  omitted: readonly string[] = [];
  readonly #options: FollowerOptions;
  readonly #attempts: Attempts;
  #connection: Connection | undefined;
  /** Bytes that were delivered and not yet processed, on all connections. */
  #heldBytes = 0;
  /** The number of periods that have begun since a member last served the stream. */
  #quietPeriods = 0;
  #behindSinceMs: number | undefined;
  #isOver = false;
  #cancelAsk: () => void = () => undefined;

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#attempts = new Attempts(options.runtime, options.pool.view);
  }

  /** Connects to a member. Must be called only once. */
  start(): void {
    this.#cancelAsk = this.#options.pool.view.every(askPeriodMs, () => this.#ask());
    this.#connect();
  }

  /** Returns credit for processed bytes. */
  credit(bytes: number): void {
    if (bytes === 0) return;
    this.#heldBytes -= bytes;
    this.#connection?.stream?.send({ creditBytes: bytes });
  }

  /**
   * Starts a new stream from the position that the owner supplies, on the same member if it is
   * healthy.
   */
  restart(): void {
    this.#drop();
    if (!this.#isOver) this.#connect();
  }

  /** Closes the follower. */
  close(): void {
    this.#isOver = true;
    this.#attempts.retry.cancel();
    this.#cancelAsk();
    this.#drop();
  }

  #connect(): void {
    checkInvariant(this.#connection === undefined, "a follower has one change stream at a time");
    const { runtime, pool, cluster } = this.#options;
    const nowMs = runtime.nowMs();
    const place = this.#attempts.next(this.#options.candidates());
    if (place === undefined) {
      this.#options.refreshTopology();
      this.#retryLater(0);
      return;
    }
    const pooled = pool.to(place.address);
    const { consumer, region, prefixes, ownOnly, skipsHidden, windowBytes, events } = this.#options;
    const wanted = events.from();
    const from = wanted ?? { cluster, incarnation: 0, index: 0 };
    const times = { openedAtMs: nowMs, heardAtMs: nowMs };
    const watchdog = new Watchdog(pool.view, pool.view.contactOf(place), {
      paceMs: askPeriodMs,
      limitMs: () => silenceMaxMs,
      unhinderedMs: () =>
        runtime.nowMs() - pooled.transfers.heldUpUntilMs(connection.heardAtMs, pooled.heardAtMs),
      onSilent: () => this.#onSilent(connection),
    });
    watchdog.expect();
    const connection: Connection = { watchdog, place, pooled, from, ...times, stream: undefined };
    this.#connection = connection;
    const stream = pooled.channel.follow({
      onFrame: (frame) => {
        if (this.#connection === connection) this.#onFrame(connection, frame);
      },
      onPart: () => {
        connection.heardAtMs = runtime.nowMs();
        watchdog.heard();
        this.#quietPeriods = 0;
        // A large change delays the other streams on this connection.
        pooled.transfers.moved(connection.heardAtMs);
      },
      onClose: (error) => {
        if (this.#connection === connection) this.#onClose(connection, error);
      },
    });
    if (this.#connection !== connection) return;
    connection.stream = stream;
    const takesInventory = events.onInventory !== undefined;
    const after = wanted && this.#options.after;
    stream.send({
      open: { consumer, region, from, ownOnly, prefixes, skipsHidden, takesInventory, after },
      // Without credit the member sends only its position.
      creditBytes: wanted === undefined ? 0 : Math.max(0, windowBytes - this.#heldBytes),
      sentAtMs: stamp(nowMs),
    });
  }

  #onFrame(connection: Connection, frame: IChangeFrame): void {
    const nowMs = this.#options.runtime.nowMs();
    connection.heardAtMs = nowMs;
    connection.watchdog.heard();
    connection.pooled.heardAtMs = nowMs;
    if (frame.opened !== undefined) this.#onOpened(connection, frame.opened);
    if (this.#connection !== connection) return;
    this.#quietPeriods = 0;
    const { events } = this.#options;
    const { seed, transactions, bookmark, costBytes, inventory } = frame;
    if (inventory !== undefined) {
      this.omitted = inventory.withheld.map(({ path }) => path);
      events.onInventory?.(inventory);
    }
    if (frame.zonesVersion > 0) events.onZones?.(frame.zonesVersion);
    this.#heldBytes += costBytes;
    if (seed !== undefined) events.onSeed(seed, costBytes);
    else if (transactions.length > 0) events.onTransactions(transactions, costBytes);
    else this.credit(costBytes);
    if (bookmark === undefined || this.#connection !== connection) return;
    // Both sides round, so add a millisecond to avoid understating the age.
    events.onBookmark(bookmark, bookmark.echoMs + Math.max(0, bookmark.heldMs - 1));
    this.#leaveOutdated(connection, bookmark);
  }

  #onOpened(connection: Connection, { outcome, position, fork }: IOpened): void {
    const { cluster, events } = this.#options;
    const at = position ?? { cluster, incarnation: 0, index: 0 };
    switch (outcome) {
      case OpenOutcome.CONTINUE:
      case OpenOutcome.COMPACTED: {
        // A node that has switched to another cluster's view serves that cluster's history instead.
        if (at.cluster !== cluster) return this.#fail(connection, elsewhere(at.cluster));
        const opening = events.onOpened(outcome === OpenOutcome.COMPACTED, at);
        if (opening === "elsewhere") return this.#fail(connection, undefined);
        this.#attempts.succeeded(connection.place);
        this.#behindSinceMs = undefined;
        this.omitted = [];
        if (opening === "restart") this.restart();
        return;
      }
      case OpenOutcome.FORKED:
        // The member may not have learned of the newer incarnation yet.
        if (at.incarnation < connection.from.incarnation) return this.#fail(connection, undefined);
        return this.#refuse(forked(fork));
      case OpenOutcome.MOVED: {
        const owner = fork?.cluster ?? "";
        // Here MOVED means only that this member does not belong to the requested cluster.
        if (owner === cluster) return this.#fail(connection, elsewhere(at.cluster));
        this.#options.refreshTopology();
        return this.#refuse(moved(owner === "" ? "a region" : owner, owner));
      }
      case OpenOutcome.BEHIND:
        return this.#onBehind(connection, fork);
      case OpenOutcome.DENIED:
        return this.#refuse(denied(cluster));
      default:
        return this.#refuse(new MeridianError("UNSUPPORTED", `unknown outcome ${outcome}`));
    }
  }

  #onBehind(connection: Connection, unreached: Position | undefined): void {
    const { runtime, cluster } = this.#options;
    this.#behindSinceMs ??= runtime.nowMs();
    if (runtime.nowMs() - this.#behindSinceMs < behindMaxMs)
      return this.#fail(connection, undefined);
    const hint = unreached?.cluster ?? cluster;
    const message =
      `a snapshot of ${cluster} would be older than what this client has seen of ${hint}: ` +
      `try again later, or accept older data with forget("${hint}")`;
    this.#refuse(new MeridianError("STALE", message, { hint }));
  }

  #onClose(connection: Connection, error: Error | undefined): void {
    const known = error instanceof MeridianError ? error : undefined;
    if (known !== undefined && (isBarring(known.code) || finalCodes.has(known.code)))
      this.#refuse(known);
    else this.#fail(connection, known);
  }

  /**
   * Disconnects from a member that is cut off from its own cluster. Such a member still responds,
   * and only its staleness reveals the problem.
   */
  #leaveOutdated(connection: Connection, { ages }: IBookmark): void {
    const { runtime, cluster } = this.#options;
    const ageMs = ages.find(({ origin }) => origin === cluster)?.ageMs ?? 0;
    const isNew = runtime.nowMs() - connection.openedAtMs < outdatedMs;
    if (ageMs <= outdatedMs || isNew || this.#options.candidates().length < 2) return;
    this.#fail(connection, new MeridianError("STALE", "the member is out of date"));
  }

  #ask(): void {
    if (this.#quietPeriods > 0) this.#options.events.onSilence?.(this.#quietPeriods * askPeriodMs);
    this.#quietPeriods += 1;
    this.#connection?.stream?.send({ sentAtMs: stamp(this.#options.runtime.nowMs()) });
  }

  #onSilent(connection: Connection): void {
    const { pooled, heardAtMs } = connection;
    this.#drop();
    // Nothing else arrived on the channel either, so a new stream would hang on it as well.
    if (pooled.heardAtMs <= heardAtMs) this.#options.pool.discard(pooled);
    this.#fail(connection, new MeridianError("DEADLINE", "the member stopped responding"));
  }

  #fail(connection: Connection, error: MeridianError | undefined): void {
    if (this.#isOver) return;
    const { runtime } = this.#options;
    if (this.#connection === connection) this.#drop();
    this.#attempts.failed(connection.place, this.#options.candidates(), error);
    const { refusals } = this.#attempts;
    const refusal = refusals.verdict(this.#options.candidates(), runtime.nowMs());
    if (refusal !== undefined) return this.#refuse(refusal);
    if (this.#attempts.retry.attempts > 0) this.#options.refreshTopology();
    this.#retryLater(error?.retryAfterMs ?? 0);
  }

  #retryLater(atLeastMs: number): void {
    this.#attempts.retry.later(() => {
      if (!this.#isOver && this.#connection === undefined) this.#connect();
    }, atLeastMs);
  }

  #refuse(error: MeridianError): void {
    this.close();
    this.#options.events.onRefused(error);
  }

  #drop(): void {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.watchdog.stop();
    connection?.stream?.close(new MeridianError("DEADLINE", "the reader switched to another node"));
  }
}

/** Returns a nonzero timestamp, because 0 on the wire means that no time was sent. */
function stamp(nowMs: number): number {
  return Math.max(1, Math.floor(nowMs));
}

function elsewhere(cluster: string): MeridianError {
  return new MeridianError("MOVED", `the node follows ${cluster}`, { hint: cluster });
}

function forked(fork: Position | undefined): MeridianError {
  const shared = fork === undefined || fork.index === 0 ? "" : encodeToken([fork]);
  const message =
    "the resume token belongs to a history that was abandoned; " +
    (shared === ""
      ? 'restart the stream from "start"'
      : "the error's hint contains the last common position");
  return new MeridianError("FORKED", message, { hint: shared });
}

function moved(where: string, owner: string): MeridianError {
  const message = `the paths belong to ${where}, which has its own history`;
  return new MeridianError("MOVED", message, { hint: owner });
}

function denied(cluster: string): MeridianError {
  return new MeridianError(
    "RESIDENCY_DENIED",
    `${cluster} does not serve these paths on this node`,
  );
}
