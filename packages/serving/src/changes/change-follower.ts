import {
  type Contact,
  type FrameHandler,
  type FrameStream,
  invariant,
  type Liveness,
  Picker,
  type Retry,
  silentMs,
  unpack,
  Watchdog,
  type Endpoint,
} from "@meridian/transport";
import type { Numbering, Position, ZoneSelection } from "@meridian/tree";
import {
  ChangeFrame,
  type Encodable,
  type IBookmark,
  type IChangeFrame,
  type IFollowFrame,
  type ILack,
  type IRangePart,
  type IRangeRequest,
  type ISeedRemote,
  type ISettleMark,
  type ITransaction,
  MeridianError,
  OpenOutcome,
  WireError,
} from "@meridian/wire";
import { type Clock, inTurn } from "../clock.ts";
import type { Log } from "../log.ts";
import type { PartReads } from "./popularity.ts";
import type { TracedChange } from "../traces/traces.ts";
import type { Settlement } from "../settlement/settlement.ts";

/** Opens a change stream to a producer. */
export type OpenFollow = (
  handler: FrameHandler<IChangeFrame>,
) => FrameStream<Encodable<IFollowFrame>>;

/** Metrics of a change stream. */
export interface LinkTraffic {
  /** Round-trip time in milliseconds; 0 if it has not been measured yet. */
  readonly roundTripMs: number;
  readonly receivedBytes: number;
}

/** Callbacks for a consumer that copies only part of the tree. */
export interface FollowedParts {
  /** Returns the prefixes to follow. Paths at or below any of them are copied. */
  readonly prefixes: () => readonly string[];
  /** Returns the paths read since the last report; often empty. */
  readonly report: () => readonly PartReads[];
  /** Called when the stream opens, with the paths that other consumers read most often. */
  readonly onPopular: (popular: readonly PartReads[]) => void;
}

/** The beginning of a snapshot that a producer keeps under the name `id`. */
interface CopiedParts {
  readonly id: string;
  readonly parts: number;
}

/** What to follow, and the callbacks that receive the data. */
export interface FollowOptions {
  /** The consumer's name, as shown on the producer's status page. */
  readonly consumer: string;
  readonly region: string;
  readonly ownOnly: boolean;
  /** The parts of the tree to follow, queried on every connect. Defaults to the whole tree. */
  readonly parts?: FollowedParts | undefined;
  /**
   * The parts of `on-demand` zones that an edge copies, queried on every connect. Absent unless the
   * consumer is an edge.
   */
  readonly onDemand?: (() => readonly string[]) | undefined;
  /** The zones that the consumer stores, queried on every connect. Defaults to all. */
  readonly selection?: () => ZoneSelection | undefined;
  /** See `OpenChanges.needs_whole`; queried on every connect. Defaults to false. */
  readonly needsWhole?: () => boolean;
  /** Members of one cluster. The first is tried first, and after that the view decides. */
  readonly producers: readonly Endpoint[];
  readonly follow: (address: string) => OpenFollow;
  readonly view: Liveness;
  /** Returns the position to resume from; index 0 requests a snapshot. Called on every connect. */
  readonly from: () => Position;
  /** Returns how much of a snapshot the owner has, if it has a part. Called after `from`. */
  readonly copied?: () => CopiedParts | undefined;
  /**
   * Receives one part of a snapshot. A part with an empty `afterPath` starts a new one. After
   * processing a part, pass its cost to `credit`.
   */
  readonly onSeed: (seed: ISeedRemote, costBytes: number) => void;
  /**
   * Receives transactions in order, up to index `to`. After processing them, pass their cost to
   * `credit`. `traces` identifies the transactions that belong to recorded traces.
   */
  readonly onTransactions: (
    transactions: readonly ITransaction[],
    costBytes: number,
    to: number,
    traces: readonly TracedChange[],
  ) => void;
  /**
   * Receives progress: all changes up to the bookmark's position have been delivered. `askedAtMs`
   * is the local time at which the producer was probed.
   */
  readonly onBookmark: (bookmark: IBookmark, askedAtMs: number) => void;
  /** Receives a requested part of a range as of index `at`. Pass its cost to `credit`. */
  readonly onRange?: (part: IRangePart, at: number, costBytes: number) => void;
  /** Receives the ranges that the producer lacks, ahead of the changes that come with them. */
  readonly onLacks?: (lacks: readonly ILack[]) => void;
  /** Receives the producer's numbering, ahead of the changes that depend on it. */
  readonly onNumbering?: (numbering: Numbering) => void;
  /** Receives each bookmark on arrival, ahead of the changes queued before it. */
  readonly onHeard?: (bookmark: IBookmark) => void;
  /** Hears how far the zones with local strict reads are settled. */
  readonly settlement?: Pick<Settlement, "hear"> | undefined;
  /** Returns false while the owner is busy with earlier changes. Call `resume` once it is ready. */
  readonly mayTake?: () => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Bytes that a producer may send without new credit: about 18,000 small changes per round trip, or
 * 70,000 per second over the longest distance between regions.
 */
const windowBytes = 8 * 1024 * 1024;
/** Smaller amounts of credit are sent with the next probe instead of in a separate frame. */
const creditBytesMin = windowBytes / 16;
/**
 * Maximum bytes of changes delivered before other input is read. Decoding them takes milliseconds.
 */
const handedBytesMax = 16 * 1024;
const askPeriodMs = 2_000;
/** A producer sends a bookmark at least this often. */
const paceMs = 250;
/** How long a producer may be silent before another is tried. It spans several missed bookmarks. */
const silenceMaxMs = 4_000;
/**
 * A producer that lags behind its own cluster by more than this is dropped, if there are others.
 */
const producerAgeMaxMs = 3_000;
/**
 * The lag limit for a producer that can reach its quorum. A large value takes seconds over a slow
 * link, and another producer would have to send it over that link again.
 */
const laggingAgeMaxMs = 10_000;
/** How long the producer that keeps an unfinished snapshot is retried before another one. */
const loyalMs = 20_000;
/** Maximum size of a decompressed frame, the same as for an uncompressed one. */
const unpackedBytesMax = 4 * 1024 * 1024;

/**
 * The consuming side of a change stream. It stays connected to one of several producers, switches
 * to another when that one is silent or outdated, and resumes from its owner's position.
 */
export class ChangeFollower {
  readonly #options: FollowOptions;
  readonly #cancel: () => void;
  readonly #picker: Picker;
  readonly #retry: Retry;
  readonly #openers = new Map<Contact, OpenFollow>();
  #stream: FrameStream<Encodable<IFollowFrame>> | undefined;
  /** Watches the present or the last producer. */
  #watchdog: Watchdog | undefined;
  /** The producer's leader: "" if that is in its region, undefined while its data is outdated. */
  #leader: string | undefined;
  #openedAtMs = 0;
  #heardAtMs = 0;
  #contactAtMs = -Infinity;
  #stopped = false;
  /** Processed bytes whose credit has not been returned yet. */
  #creditBytes = 0;
  #opened = false;
  /** Whether the owner's position belongs to an abandoned history, so that a snapshot is needed. */
  #forked = false;
  /** The snapshot that the producer keeps until this follower has caught up; empty if none. */
  #copy = "";
  /** When the producer of `#copy` last sent a part of it, or a change after it. */
  #copiedAtMs = -Infinity;
  #receivedBytes = 0;
  /** Received frames that are waiting to be delivered, still compressed. */
  #frames: IChangeFrame[] = [];
  #isScheduled = false;
  /** Bytes delivered since other input was last read. */
  #handedBytes = 0;

  constructor(options: FollowOptions) {
    this.#options = options;
    const { clock, view, producers } = options;
    this.#picker = new Picker(clock);
    this.#retry = view.retry();
    this.#cancel = view.every(askPeriodMs, () => this.#ask());
    this.#connect(producers[0] && view.contactOf(producers[0]));
  }

  /** Whether the stream has been opened successfully. */
  get connected(): boolean {
    return this.#opened;
  }

  /**
   * When the origin was last known to be reachable, even if the local copy of its data is stale.
   * Receiving part of a large frame or snapshot counts as contact, as does a quorum confirmation
   * reported by the producer.
   */
  get contactAtMs(): number {
    return this.#contactAtMs;
  }

  /** The round-trip time to the producer in milliseconds, and the bytes received from it. */
  get traffic(): LinkTraffic {
    const roundTripMs = Math.ceil(this.#watchdog?.contact.suspicion.roundTripMs ?? 0);
    return { roundTripMs, receivedBytes: this.#receivedBytes };
  }

  /** Returns credit for processed bytes. Small amounts are accumulated first. */
  credit(bytes: number): void {
    this.#creditBytes += bytes;
    if (this.#creditBytes >= creditBytesMin) {
      this.#stream?.send({ creditBytes: this.#takeCredit() });
    }
  }

  /** Asks for parts of ranges on the present stream. */
  request(ranges: readonly IRangeRequest[]): void {
    if (ranges.length > 0) this.#stream?.send({ ranges });
  }

  /** Tells the producer how far the owner has committed the stream. */
  confirm(committed: ISettleMark): void {
    this.#stream?.send({ committed });
  }

  /** Resumes delivery once the owner is ready for more. */
  resume(): void {
    if (this.#frames.length > 0) this.#handOverSoon();
  }

  /** Reconnects from `from`, for example because the received data could not be used. */
  restart(reason: string): void {
    this.#copiedAtMs = -Infinity;
    this.#drop(reason);
  }

  /** Reconnects to the same producer at once, because the consumer wants other zones. */
  reopen(): void {
    this.#switchTo(this.#watchdog?.contact, "the zones have changed");
  }

  #switchTo(producer: Contact | undefined, reason: string): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#copiedAtMs = -Infinity;
    this.#detach(reason);
    stream.close(new Error(reason));
    this.#connect(producer);
  }

  #best({ endpoint: { cluster } }: Contact): Contact | undefined {
    const { view, producers, region } = this.#options;
    const ways = new Set([
      ...producers.map((it) => view.contactOf(it)),
      ...view.contactsOf(cluster),
    ]);
    const named = this.#leader || view.leaderOf(cluster);
    const leader = [...ways].find(({ endpoint }) => endpoint.node === named)?.endpoint;
    // In this region, a follower serves as well as the leader, and spares it.
    const node = leader?.region === region ? undefined : leader?.node;
    return this.#picker.ranked([...ways], { region, node })[0];
  }

  /** A producer in this region has the changes first. Without one, the leader's region has. */
  #nearer(present: Contact): Contact | undefined {
    const { view, clock, region, producers } = this.#options;
    const isAtLeader = this.#leader === "" && producers.every((it) => it.region !== region);
    const isDirect = !present.isDetour && (isAtLeader || present.endpoint.region === region);
    const mayBeElecting = clock.nowMs() - this.#contactAtMs < silentMs;
    if (this.#leader === undefined ? mayBeElecting : isDirect) return undefined;
    const best = this.#best(present);
    view.doubt(present.endpoint.cluster, best);
    if (best?.isFit !== true || best === present) return undefined;
    const isNearer = best.endpoint.node === this.#leader || best.endpoint.region === region;
    return isNearer || present.isDetour || this.#leader === undefined ? best : undefined;
  }

  #drop(reason: string): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#lost(new Error(reason));
    stream.close(new Error(reason));
  }

  /** Ends the stream. */
  stop(): void {
    const stream = this.#stream;
    this.#stopped = true;
    this.#stream = undefined;
    this.#frames = [];
    this.#opened = false;
    this.#cancel();
    this.#retry.cancel();
    this.#watchdog?.stop();
    stream?.close(new Error("stopped"));
  }

  #connect(producer: Contact | undefined): void {
    if (this.#stopped) return;
    invariant(this.#stream === undefined, "a follower has one change stream at a time");
    const { clock, consumer, region, ownOnly, parts, onDemand, from } = this.#options;
    if (producer === undefined) return;
    const open = this.#openers.get(producer) ?? this.#options.follow(producer.endpoint.address);
    this.#openers.set(producer, open);
    this.#attend(producer);
    this.#heardAtMs = clock.nowMs();
    const handler: FrameHandler<IChangeFrame> = {
      onFrame: (frame, byteLength = 0) => {
        this.#receivedBytes += byteLength;
        if (this.#stream === stream) this.#onFrame(frame);
      },
      onPart: () => {
        if (this.#stream !== stream) return;
        this.#contactAtMs = clock.nowMs();
        this.#heardAtMs = this.#contactAtMs;
        this.#watchdog?.heard();
      },
      onClose: (error) => {
        if (this.#stream === stream) this.#lost(error);
      },
    };
    const stream = open(handler);
    this.#stream = stream;
    const position = from();
    const copied = this.#options.copied?.();
    // Credit is per stream, so the new stream starts with a full window.
    this.#creditBytes = 0;
    stream.send({
      open: {
        consumer,
        region,
        ownOnly,
        unpacks: true,
        resumesCopies: this.#options.copied !== undefined,
        copy: copied?.id ?? this.#copy,
        copiedParts: copied?.parts ?? 0,
        needsWhole: this.#options.needsWhole?.(),
        chooses: parts !== undefined,
        prefixes: parts?.prefixes() ?? [],
        selection: this.#options.selection?.(),
        edge: onDemand && { paths: onDemand() },
        from: this.#forked
          ? {
              ...position,
              index: 0,
            }
          : position,
      },
      creditBytes: windowBytes,
      sentAtMs: Math.max(1, Math.floor(clock.nowMs())),
    });
  }

  #attend(producer: Contact): void {
    this.#watchdog = new Watchdog(this.#options.view, producer, {
      paceMs,
      limitMs: () => silenceMaxMs,
      // Another producer would have to begin the copy again.
      isIdle: () => this.#opened && this.#copy !== "",
      onSilent: () => this.#drop("the producer stopped responding"),
    });
    this.#watchdog.expect();
  }

  #onFrame(frame: IChangeFrame): void {
    this.#watchdog?.heard();
    const { clock, onHeard } = this.#options;
    this.#heardAtMs = clock.nowMs();
    if (frame.opened !== undefined) this.#onOpened(frame.opened);
    if (frame.numbering !== undefined) this.#options.onNumbering?.(frame.numbering);
    if (frame.settled.length > 0) this.#options.settlement?.hear(frame.settled);
    this.#measure(frame.bookmark);
    this.#noteContact(frame);
    if (frame.bookmark !== undefined) onHeard?.(frame.bookmark);
    this.#frames.push(frame);
    if (!this.#isScheduled) this.#handOver();
  }

  #noteContact({ bookmark, costBytes }: IChangeFrame): void {
    const isSeed = bookmark === undefined && costBytes > 0;
    const ageMs = bookmark?.quorumAgeMs ?? 0;
    if (isSeed || ageMs > 0)
      this.#contactAtMs = Math.max(this.#contactAtMs, this.#heardAtMs - ageMs);
  }

  /** Delivers the next frame. Later frames wait until other input has been read. */
  #handOver(): void {
    if (this.#options.mayTake?.() === false) return;
    const frame = this.#frames.shift();
    if (frame === undefined) return;
    this.#handedBytes += frame.costBytes;
    this.#take(frame);
    if (this.#frames.length > 0 || this.#handedBytes >= handedBytesMax) this.#handOverSoon();
  }

  #handOverSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    inTurn(this.#options.clock, () => {
      this.#isScheduled = false;
      this.#handedBytes = 0;
      this.#handOver();
    });
  }

  #take(frame: IChangeFrame): void {
    const { onSeed, onTransactions, onBookmark } = this.#options;
    const stream = this.#stream;
    const { bookmark, costBytes } = frame;
    const content = this.#contentOf(frame);
    if (content === undefined) return;
    const { seed, range, transactions } = content;
    if (bookmark !== undefined) this.#takeRanges(bookmark, range, costBytes);
    this.#noteCopy(seed, frame);
    if (seed !== undefined) onSeed(seed, costBytes);
    if (transactions.length > 0) {
      const to = bookmark?.position?.index ?? transactions.at(-1)?.index ?? 0;
      onTransactions(transactions, costBytes, to, frame.traces);
    }
    // If the content made the owner restart the stream, the frame's bookmark is no longer valid.
    if (bookmark === undefined || this.#stream !== stream) return;
    // The producer rounds its hold time up, and the echo was rounded down, so subtract one more
    // millisecond.
    if (bookmark.echoMs > 0)
      onBookmark(bookmark, bookmark.echoMs + Math.max(0, bookmark.heldMs - 1));
    this.#leaveOutdated(bookmark);
  }

  #takeRanges(
    { lacks, position }: IBookmark,
    part: IRangePart | undefined,
    costBytes: number,
  ): void {
    if (lacks.length > 0) this.#options.onLacks?.(lacks);
    if (part && position) this.#options.onRange?.(part, position.index, costBytes);
  }

  /** Tracks the producer's kept snapshot. Ages arrive only once the stream has caught up. */
  #noteCopy(seed: ISeedRemote | undefined, { bookmark, costBytes }: IChangeFrame): void {
    if (seed !== undefined) this.#copy = seed.copy;
    if (this.#copy === "") return;
    if (costBytes > 0) this.#copiedAtMs = this.#heardAtMs;
    if (bookmark === undefined || bookmark.ages.length === 0) return;
    this.#copy = "";
    this.#stream?.send({ releasesCopy: true });
  }

  #measure(bookmark: IBookmark | undefined): void {
    const { echoMs = 0, heldMs = 0 } = bookmark ?? {};
    if (echoMs === 0) return;
    const ms = Math.max(0, this.#heardAtMs - echoMs - heldMs);
    this.#watchdog?.contact.suspicion.measured(ms);
  }

  /**
   * The content of a frame; undefined if it cannot be unpacked, in which case it is requested
   * again.
   */
  #contentOf(
    frame: IChangeFrame,
  ): Pick<IChangeFrame, "seed" | "range" | "transactions"> | undefined {
    if (frame.packed.byteLength === 0) return frame;
    try {
      return ChangeFrame.decode(unpack(frame.packed, unpackedBytesMax));
    } catch (error) {
      if (!(error instanceof MeridianError || error instanceof WireError)) throw error;
      this.restart(error.message);
      return undefined;
    }
  }

  #onOpened({ outcome, position, popular }: NonNullable<IChangeFrame["opened"]>): void {
    const { log, consumer, clock } = this.#options;
    this.#opened = outcome === OpenOutcome.CONTINUE || outcome === OpenOutcome.COMPACTED;
    this.#forked = outcome === OpenOutcome.FORKED;
    this.#openedAtMs = clock.nowMs();
    if (this.#opened) this.#retry.reset();
    if (this.#opened && this.#watchdog) this.#picker.served(this.#watchdog.contact);
    log.info({ consumer, outcome, position }, "change stream opened");
    if (this.#opened) this.#options.parts?.onPopular(popular);
  }

  /**
   * Abandons a producer that is cut off from its cluster. Such a producer still responds, but its
   * data grows stale.
   */
  #leaveOutdated({ position, ages, quorumAgeMs, echoMs, leader }: IBookmark): void {
    const { producers, clock } = this.#options;
    const ageMs = ages.find(({ origin }) => origin === position?.cluster)?.ageMs ?? 0;
    if (echoMs > 0) this.#leader = ageMs <= producerAgeMaxMs ? leader : undefined;
    const isNew = clock.nowMs() - this.#openedAtMs < producerAgeMaxMs;
    const isLagging = quorumAgeMs > 0 && quorumAgeMs <= producerAgeMaxMs;
    if (ageMs <= (isLagging ? laggingAgeMaxMs : producerAgeMaxMs) || isNew || producers.length < 2)
      return;
    this.restart("the producer is out of date");
  }

  #ask(): void {
    const nowMs = this.#options.clock.nowMs();
    if (this.#stream === undefined || this.#watchdog === undefined) return;
    // A copy or a backlog is not begun again for the sake of a shorter way.
    const isBusy = this.#opened && (this.#copy !== "" || this.#frames.length > 0);
    const better = isBusy ? undefined : this.#nearer(this.#watchdog.contact);
    if (better !== undefined) return this.#switchTo(better, "another producer is nearer");
    const sentAtMs = Math.max(1, Math.floor(nowMs));
    const reads = this.#options.parts?.report() ?? [];
    const counts = reads.map(({ path, reads: count }) => ({ path, reads: Math.ceil(count) }));
    this.#stream.send({ sentAtMs, creditBytes: this.#takeCredit(), reads: counts });
  }

  #takeCredit(): number {
    const bytes = this.#creditBytes;
    this.#creditBytes = 0;
    return bytes;
  }

  #detach(reason: string | undefined): void {
    const { log, consumer } = this.#options;
    if (this.#opened) log.info({ consumer, reason }, "change stream lost");
    this.#watchdog?.stop();
    this.#stream = this.#leader = undefined;
    this.#frames = [];
    this.#opened = false;
  }

  #lost(error: Error | undefined): void {
    const present = this.#watchdog?.contact;
    invariant(!!this.#stream && !!present, "a lost change stream starts one reconnect");
    const { clock, view } = this.#options;
    if (!this.#opened) view.doubt(present.endpoint.cluster);
    this.#detach(error?.message);
    this.#picker.failed(present);
    const isLoyal = this.#copy !== "" && clock.nowMs() - this.#copiedAtMs <= loyalMs;
    this.#retry.later(() => this.#connect(isLoyal ? present : this.#best(present)));
  }
}
