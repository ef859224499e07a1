import type { AdmissionControl, Caller, FrameHandler, FrameStream } from "@meridian/transport";
import { mayHold, type Position, validatePath } from "@meridian/tree";
import {
  type Encodable,
  type IChangeFrame,
  type IFollowFrame,
  type IOpenChanges,
  type ISettleMark,
  MeridianError,
  OpenOutcome,
} from "@meridian/wire";
import type { CallAudit } from "../access/call-audit.ts";
import { refuseOutdated } from "../access/outdated-rules.ts";
import { mayHide, refuseHidden } from "../access/visibility.ts";
import type { CallerAccount } from "../callers/caller-account.ts";
import type { CallerAccounts } from "../callers/caller-accounts.ts";
import type { ChangePacker } from "./change-packer.ts";
import { type Clock, inTurn } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import { Bookmarks } from "./bookmarks.ts";
import { ConsumerCharge } from "./consumer-charge.ts";
import { frameBytesMax } from "./frame-sizes.ts";
import { Inventory } from "./inventory.ts";
import type { OversizedChanges } from "./oversized-changes.ts";
import type { Popularity } from "./popularity.ts";
import type { OutgoingCopies, OutgoingCopy } from "./outgoing-copies.ts";
import { refuseUncopied } from "../reads/missing-copy.ts";
import { refuseTorn } from "../reads/torn-paths.ts";
import { RangeSender } from "./range-sender.ts";
import { StreamAccess } from "./stream-access.ts";
import {
  isCluster,
  lacks,
  outside,
  popularFor,
  readPrefixes,
  refuseGaps,
  sharedIndex,
  tearsFor,
  unreached,
  whereElse,
  wholeRoots,
} from "./stream-opening.ts";
import type { Refusal } from "../refusal.ts";
import { stuckMs } from "../streams/stuck.ts";
import { HeldStream } from "../settlement/held-output.ts";
import type { Settlement } from "../settlement/settlement.ts";
import { depths } from "../settlement/unsettled-writes.ts";
import { HistoryFrames } from "./history-frames.ts";

/**
 * How long a new stream to another region is paced. During this time, the node pauses after each
 * backlog frame for several times as long as the frame took. The other region cannot merge any
 * faster, and clients have priority in both regions.
 */
const gentleMs = 10_000;
const restsPerFrame = 12;
const restMsMax = 40;
/** Maximum unused credit that a consumer may accumulate. */
const creditBytesMax = 64 * 1024 * 1024;
/** Maximum number of history parts read in one turn if none of their changes match. */
const partsMax = 4;
/** Timeout for a consumer to send its request. */
const openMaxMs = 10_000;

/** What the consumers of a node share. See `ChangeFeed`. */
export interface Feed {
  readonly packer: ChangePacker;
  readonly copies: OutgoingCopies;
  readonly oversized: OversizedChanges;
  readonly popularity: Popularity;
  readonly audit: CallAudit | undefined;
  readonly accounts: CallerAccounts | undefined;
  readonly settlement: Settlement | undefined;
  readonly admission: AdmissionControl;
  readonly windowBytes: number;
  block(consumer: Consumer, isBlocked: boolean): void;
  forget(consumer: Consumer): void;
}

/**
 * One consumer's stream. The history is read only as far as the consumer's credit allows, so no
 * changes are buffered.
 */
export class Consumer implements FrameHandler<IFollowFrame> {
  readonly #feed: Feed;
  readonly #member: ServingNode;
  readonly #clock: Clock;
  #stream: FrameStream<Encodable<IChangeFrame>>;
  #held: HeldStream<Encodable<IChangeFrame>> | undefined;
  /** The marks that the consumer was last sent. */
  #settledTold = "[]";
  /** The version of the zone table that the consumer was last sent. */
  #zonesTold = 0;
  readonly #caller: Partial<Caller>;
  #account: CallerAccount | undefined;
  /** Undefined for the platform's own nodes, and before the request. */
  #charge: ConsumerCharge | undefined;
  /** This stream's entry in the caller's account. */
  readonly #use = { watchCount: 1 };
  #open: IOpenChanges | undefined;
  #access: StreamAccess | undefined;
  /** Undefined until the request is accepted. */
  #history: HistoryFrames | undefined;
  /** What the stream omits; undefined for clusters and edges, which follow the zone table. */
  #inventory: Inventory | undefined;
  /** The index up to which the local history has been sent or filtered out. */
  #cursor = 0;
  #credit = 0;
  readonly #bookmarks: Bookmarks;
  /** The snapshot that the consumer reads, or catches up from. */
  #copy: OutgoingCopy | undefined;
  #isSeeding = false;
  /** Created when another cluster first asks for a range. */
  #ranges: RangeSender | undefined;
  /** Whether more data is scheduled for a later turn. Until then, only bookmarks are sent. */
  #isScheduled = false;
  #ended = false;
  readonly #acceptedAtMs: number;
  /** The number of unsent bytes, and when it last changed. */
  #stuckBytes = 0;
  #stuckSinceMs = 0;

  constructor(
    feed: Feed,
    member: ServingNode,
    clock: Clock,
    stream: FrameStream<Encodable<IChangeFrame>>,
    caller: Partial<Caller>,
  ) {
    this.#feed = feed;
    this.#caller = caller;
    this.#member = member;
    this.#clock = clock;
    this.#stream = stream;
    this.#acceptedAtMs = clock.nowMs();
    this.#bookmarks = new Bookmarks(member, clock);
  }

  onFrame(frame: IFollowFrame, byteLength: number = 0): void {
    if (this.#ended) return;
    this.#credit = Math.min(this.#credit + frame.creditBytes, creditBytesMax);
    if (this.#open?.chooses === true) {
      for (const { path, reads } of frame.reads) this.#feed.popularity.add(path, reads);
    }
    if (frame.releasesCopy && !this.#isSeeding) this.#leaveCopy(true);
    if (frame.sentAtMs > 0) this.#bookmarks.echo(frame.sentAtMs);
    if (this.#open === undefined && frame.open !== undefined) this.#accept(frame.open, byteLength);
    if (this.#open === undefined) return this.cut();
    if (frame.ranges.length > 0) this.#askRanges(this.#open, frame);
    if (frame.committed !== undefined) this.#onCommitted(this.#open, frame.committed);
    // The next periodic bookmark carries the echo for this probe.
    this.wake(frame.open !== undefined);
  }

  #accept(open: IOpenChanges, byteLength: number): void {
    const access = (this.#access = new StreamAccess(this.#caller, open));
    this.#open = { ...open, region: access.region };
    if (!access.identities.includes("super:node")) {
      const flow = this.#feed.admission.flow(access);
      const pump = (isDue: boolean): number => (this.#pump(isDue), this.#stream.bufferedBytes);
      this.#charge = new ConsumerCharge(flow, pump, (error) => this.#end(error));
      if (!this.#charge.open(byteLength)) return;
    }
    this.#history = new HistoryFrames(this.#feed, this.#member, this.#open, this.#bookmarks);
    if (open.takesInventory || !open.unpacks)
      this.#inventory = new Inventory(this.#member, access, open);
    this.#begin(this.#open, access);
  }

  #onCommitted(open: IOpenChanges, mark: ISettleMark): void {
    const isOwn = mark.name === open.region && this.#member.tree.regions.includes(mark.name);
    if (isOwn && isCluster(open) && this.#access?.isExempt) this.#feed.settlement?.hear([mark]);
  }

  /** Tells a cluster or an edge how far the zones are settled. It holds back the rest by itself. */
  tellSettled(): void {
    if (this.#ended || this.#open?.unpacks !== true || this.#roomBytes <= 0) return;
    const settled = this.#feed.settlement?.marks(this.#open.ownOnly) ?? [];
    const told = JSON.stringify(settled);
    if (told !== this.#settledTold) this.#stream.send({ settled });
    this.#settledTold = told;
  }

  /** Keeps unsettled writes from an application. */
  #heed(settlement: Settlement, { roots }: StreamAccess, isPeriodic: boolean): void {
    if (isPeriodic) this.tellSettled();
    if (this.#open?.unpacks === true || !settlement.isPending) return;
    const wait = settlement.wait(roots.map((root) => [root, depths.subtree]));
    if (wait === undefined) return;
    const sizeOf = ({ costBytes = 0 }: Encodable<IChangeFrame>): number => costBytes;
    this.#stream = this.#held ??= new HeldStream(this.#stream, sizeOf, () => this.onDrain());
    this.#held.until(wait);
  }

  #askRanges(open: IOpenChanges, { ranges }: IFollowFrame): void {
    if (isCluster(open) && this.#access?.isExempt === true) {
      (this.#ranges ??= new RangeSender(open.region)).ask(ranges);
    } else this.#refuse({ code: "PERMISSION_DENIED", message: "only clusters may ask for ranges" });
  }

  onDrain(): void {
    this.wake(false);
  }

  onClose(): void {
    this.#ended = true;
    this.#charge?.release();
    this.#account?.leave(this.#use);
    this.#leaveCopy(false);
    this.#feed.forget(this);
  }

  /** Ends the stream if this node has ceased to store some of its paths. */
  onZones(): void {
    const open = this.#open;
    if (open && (whereElse(this.#member, open) ?? refuseGaps(this.#member, open)) !== undefined)
      this.cut();
  }

  /** Ends the stream. The consumer reconnects with its position. */
  cut(): void {
    this.#end(undefined);
  }

  /** Sends what is due: at once to a node, and to a client in its turn. */
  wake(bookmark: boolean): void {
    if (this.#charge === undefined) this.#pump(bookmark);
    else this.#charge.wake(bookmark);
  }

  /**
   * Sends one frame if there is credit, and more in later turns, so a consumer that reconnects
   * after a long time does not delay clients. With `bookmark`, sends at least the producer's
   * position.
   */
  #pump(bookmark: boolean): void {
    if (this.#ended) return;
    if (this.#isStuck()) return this.cut();
    const access = this.#access;
    if (this.#open === undefined || access === undefined) return this.#awaitOpen();
    if (!this.#isPermitted(access) || !this.#goesOn(this.#open)) return;
    const numbering = this.#bookmarks.newNumbering();
    if (numbering !== undefined) this.#stream.send({ numbering });
    const sent = !this.#isScheduled && this.#sendNext(access, bookmark);
    if (this.#ended) return;
    this.#feed.block(this, this.#roomBytes <= 0);
    // Bookmarks would only accumulate for a consumer that is not reading.
    const isOwed = this.#bookmarks.isAwaited && this.#cursor >= this.#member.tree.appliedIndex;
    if (((bookmark && !sent) || isOwed) && this.#roomBytes > 0) this.#tellPlace();
  }

  /**
   * Sends the position, or an empty frame if there is no position yet (during a snapshot, or before
   * the resume position is reached). The consumer would treat silence as an error.
   */
  #tellPlace(): void {
    const hasPosition = !this.#isSeeding && !this.#isAhead;
    this.#stream.send(hasPosition ? { bookmark: this.#bookmarks.at(this.#cursor, false) } : {});
  }

  /** Sends the next snapshot or change frame. Returns false if there was none. */
  #sendNext(access: StreamAccess, isPeriodic: boolean): boolean {
    const startedMs = this.#clock.nowMs();
    const { settlement } = this.#feed;
    if (settlement?.isInUse === true) this.#heed(settlement, access, isPeriodic);
    const sent =
      this.#sendInventory(isPeriodic) ||
      (this.#isSeeding ? this.#sendSeed() : this.#sendTransactions(access));
    const isCopying = this.#ranges !== undefined && this.#sendRange(this.#ranges);
    if (!this.#ended && this.#mayGoOn && (this.#hasMore || isCopying)) this.#goOnLater(startedMs);
    return sent;
  }

  /** Sends a part of a range, once the consumer has all changes before it. */
  #sendRange(ranges: RangeSender): boolean {
    const { tree } = this.#member;
    const isInStep = !this.#ended && !this.#isSeeding && this.#cursor === tree.appliedIndex;
    const range = isInStep && this.#mayGoOn ? ranges.next(tree) : undefined;
    if (range === undefined) return false;
    const content = this.#feed.packer.seed({ range }, this.#isFar);
    const valueBytes = range.nodes?.reduce((sum, { data }) => sum + (data?.byteLength ?? 0), 0);
    const costBytes = Math.max(frameBytesMax, valueBytes ?? 0);
    this.#credit -= costBytes;
    this.#stream.send({
      ...content,
      costBytes,
      bookmark: this.#bookmarks.placeAt(this.#cursor),
    });
    return true;
  }

  /** Sends inventory updates. Returns true if more must be sent before the next change. */
  #sendInventory(isPeriodic: boolean): boolean {
    if (!this.#mayGoOn || !(this.#inventory?.isDue === true || isPeriodic)) return false;
    const inventory = this.#inventory?.next(this.#cursor);
    if (inventory !== undefined) this.#stream.send({ inventory });
    return this.#inventory?.isDue === true;
  }

  #goOnLater(startedMs: number): void {
    const nowMs = this.#clock.nowMs();
    const isBacklog = this.#isFar && !this.#isSeeding;
    const isGentle = isBacklog && nowMs - this.#acceptedAtMs < gentleMs;
    const restMs = isGentle ? Math.min((nowMs - startedMs) * restsPerFrame, restMsMax) : 0;
    const goOn = (): void => {
      this.#isScheduled = false;
      this.wake(false);
    };
    this.#isScheduled = true;
    if (restMs < 1) inTurn(this.#clock, goOn);
    else this.#clock.after(restMs, goOn);
  }

  get #hasMore(): boolean {
    return this.#isSeeding || this.#cursor < this.#member.tree.appliedIndex;
  }

  #sendTransactions(access: StreamAccess): boolean {
    for (let part = 0; part < partsMax && this.#mayGoOn && this.#hasMore; part += 1) {
      const bytesMax = Math.min(this.#credit, this.#roomBytes, frameBytesMax);
      const next = this.#history?.next(access, this.#cursor, bytesMax);
      if (next === undefined || "code" in next) {
        if (next === undefined) this.cut();
        else this.#refuse(next);
        return false;
      }
      const { content, costBytes, traces } = next;
      this.#cursor = next.to;
      if (costBytes === 0) continue;
      this.#credit -= costBytes;
      this.#account?.received(costBytes);
      this.#stream.send({
        ...content,
        costBytes,
        traces,
        zonesVersion: this.#newZonesVersion(),
        bookmark: this.#bookmarks.at(this.#cursor, true),
      });
      return true;
    }
    return false;
  }

  /** The version of the zone table for a client's resume tokens; 0 if the client has it. */
  #newZonesVersion(): number {
    const version = this.#inventory ? this.#member.tree.zones().version : 0;
    if (version === this.#zonesTold) return 0;
    this.#zonesTold = version;
    return version;
  }

  /** Bytes that may still be sent to the consumer. */
  get #roomBytes(): number {
    return this.#feed.windowBytes - this.#stream.bufferedBytes;
  }

  get #mayGoOn(): boolean {
    return this.#credit > 0 && this.#roomBytes > 0 && this.#account?.mayReceive !== false;
  }

  #isStuck(): boolean {
    const nowMs = this.#clock.nowMs();
    const { bufferedBytes } = this.#stream;
    if (bufferedBytes === 0 || bufferedBytes !== this.#stuckBytes) this.#stuckSinceMs = nowMs;
    this.#stuckBytes = bufferedBytes;
    return nowMs - this.#stuckSinceMs > stuckMs(bufferedBytes);
  }

  #end(error: Error | undefined): void {
    this.#stream.close(error);
    this.onClose();
  }

  #begin(open: IOpenChanges, access: StreamAccess): void {
    const { tree, place, incarnation, takesPart, isBeforeFork = false } = this.#member;
    // This node's tree is empty or stale, and must not be mistaken for the cluster's state.
    if (!takesPart || isBeforeFork) return this.#end(outside(place));
    const fault = open.prefixes.map(validatePath).find((each) => each !== undefined);
    if (fault !== undefined) return this.#end(new MeridianError("BAD_PATH", fault));
    const position = { cluster: place.cluster, incarnation, index: tree.appliedIndex };
    if (this.#turnsAway(open, position) || !this.#mayEnter(access)) return;
    const refusal =
      refuseTorn(this.#member, wholeRoots(open), true, tearsFor(open)) ??
      refuseGaps(this.#member, open) ??
      refuseUncopied(this.#member, readPrefixes(open), true);
    if (refusal === undefined) this.#start(open, access, position);
    else this.#refuse(refusal);
  }

  /** Starts with the rest of a kept snapshot, with a new one, or at the consumer's position. */
  #start(open: IOpenChanges, access: StreamAccess, position: Position): void {
    const { tree, incarnation } = this.#member;
    const from = open.from?.index ?? 0;
    const kept = (this.#copy = this.#feed.copies.find(this, open, access));
    const resumes =
      kept?.rewind(open.copiedParts) === true && !lacks(this.#member, open, kept.index);
    if (!resumes && from > 0 && open.from?.incarnation !== incarnation) return this.#fork(open);
    const compacted = resumes || this.#needsSnapshot(open, access, from);
    if (compacted && this.#isBehind(open, position)) return;
    this.#cursor = compacted ? tree.appliedIndex : from;
    this.#isSeeding = compacted;
    if (resumes) this.#cursor = kept.index;
    else if (compacted) {
      this.#leaveCopy(true);
      this.#copy = this.#feed.copies.begin(this, open, access);
    }
    this.#tellOpened(open, position);
  }

  #tellOpened(open: IOpenChanges, position: Position): void {
    const outcome = this.#isSeeding ? OpenOutcome.COMPACTED : OpenOutcome.CONTINUE;
    this.#bookmarks.begin(open, this.#cursor, this.#isFar);
    const popular = this.#access?.isExempt
      ? popularFor(this.#member, this.#feed.popularity, open)
      : [];
    if (open.takesInventory) this.#inventory?.date(this.#bookmarks.at(this.#cursor, false));
    this.#stream.send({ opened: { outcome, position, popular }, ...this.#inventory?.opening() });
  }

  /** Whether a snapshot would be older than the consumer's token. If so, ends the stream. */
  #isBehind(open: IOpenChanges, position: Position): boolean {
    const fork = unreached(this.#member, open);
    if (fork === undefined) return false;
    this.#stream.send({ opened: { outcome: OpenOutcome.BEHIND, position, fork } });
    this.cut();
    return true;
  }

  #needsSnapshot(open: IOpenChanges, { identities }: StreamAccess, from: number): boolean {
    if (from === 0 || !this.#member.tree.reaches(from) || lacks(this.#member, open, from))
      return true;
    const { handovers } = this.#member.tree;
    if (readPrefixes(open).some((prefix) => handovers.wasDropped(prefix, from))) return true;
    return this.#feed.oversized.follows({ open, identities }, from);
  }

  /** Disconnects a consumer that sends no request. */
  #awaitOpen(): void {
    if (this.#clock.nowMs() - this.#acceptedAtMs > openMaxMs) this.cut();
  }

  /** Whether the caller may currently follow its paths. If not, ends the stream with the reason. */
  #isPermitted(access: StreamAccess): boolean {
    const { tree } = this.#member;
    if (!mayHide(tree)) return true;
    for (const root of access.roots) {
      const refusal =
        refuseOutdated(this.#member, access.identities) ??
        refuseHidden(tree, access, "changes", { path: root });
      if (refusal === undefined) continue;
      this.#refuse(refusal, root);
      return false;
    }
    return true;
  }

  #refuse({ code, message }: Refusal, path: string = this.#access?.roots[0] ?? "/"): void {
    const caller = {
      identities: this.#access?.identities ?? [],
      address: this.#caller.address ?? "",
    };
    if (code === "PERMISSION_DENIED") this.#feed.audit?.refuse(caller, "follow", path);
    this.#end(new MeridianError(code, message));
  }

  /** Whether the caller's permissions and limits allow this stream. If not, ends the stream. */
  #mayEnter(access: StreamAccess): boolean {
    if (!this.#isPermitted(access)) return false;
    this.#account = this.#feed.accounts?.of(access.identities, this.#caller.address ?? "");
    const refusal = this.#account?.refuseWatch() ?? this.#account?.enter(this.#use);
    if (refusal === undefined) return true;
    const { code, message, retryAfterMs = 0 } = refusal;
    this.#end(new MeridianError(code, message, { retryAfterMs }));
    return false;
  }

  /** Ends the stream if the consumer may not read its paths, or must use another cluster. */
  #turnsAway(open: IOpenChanges, position: Position): boolean {
    const { tree } = this.#member;
    const isDenied = open.prefixes.some((prefix) => !mayHold(tree.ownership(prefix), open.region));
    const elsewhere = whereElse(this.#member, open);
    if (isDenied) this.#stream.send({ opened: { outcome: OpenOutcome.DENIED, position } });
    else if (elsewhere === undefined) return false;
    else {
      const fork = { cluster: elsewhere, incarnation: 0, index: 0 };
      this.#stream.send({ opened: { outcome: OpenOutcome.MOVED, position, fork } });
    }
    this.cut();
    return true;
  }

  /** Whether an open stream may continue unchanged. If not, ends the stream. */
  #goesOn(open: IOpenChanges): boolean {
    if (this.#isUnheardOf) this.#fork(open);
    // The consumer may now store more zones, so its next stream begins with a snapshot.
    else if (lacks(this.#member, open, this.#cursor)) this.cut();
    else return true;
    return false;
  }

  /** Refuses a position that belongs to another history. */
  #fork(open: IOpenChanges): void {
    const { tree, place, incarnation } = this.#member;
    const position = { cluster: place.cluster, incarnation, index: tree.appliedIndex };
    const fork = { cluster: place.cluster, incarnation, index: sharedIndex(this.#member, open) };
    this.#stream.send({ opened: { outcome: OpenOutcome.FORKED, position, fork } });
    this.cut();
  }

  /**
   * Whether a reader resumes from an index that this node has not reached, or never will. Regions
   * that follow each other are exempt: they merge only positions that the cluster has reached.
   */
  get #isAhead(): boolean {
    return this.#open?.unpacks !== true && this.#cursor > this.#member.tree.appliedIndex;
  }

  /**
   * Whether the cluster had not reached the resume index when the reader connected. If so, the
   * position belongs to another platform, and silence would wrongly suggest that nothing changed.
   */
  get #isUnheardOf(): boolean {
    if (!this.#isAhead) return false;
    const ageMs = this.#member.ageMs(this.#member.place.cluster);
    return this.#clock.nowMs() - ageMs > this.#acceptedAtMs;
  }

  #sendSeed(): boolean {
    const copy = this.#copy;
    if (copy === undefined || !this.#mayGoOn) return false;
    const next = copy.next((content) => this.#feed.packer.seed(content, this.#isFar));
    this.#cursor = copy.index;
    if (next === "end") this.#isSeeding = false;
    else if (next === "lost") this.cut();
    else if ("code" in next) this.#refuse(next);
    else {
      this.#credit -= next.costBytes;
      this.#account?.received(next.costBytes);
      this.#stream.send({ ...next, zonesVersion: this.#newZonesVersion() });
      return true;
    }
    return false;
  }

  #leaveCopy(isDone: boolean): void {
    if (this.#copy !== undefined) this.#feed.copies.leave(this.#copy, isDone);
    this.#copy = undefined;
  }

  get #isFar(): boolean {
    return this.#history?.isFar === true;
  }
}
