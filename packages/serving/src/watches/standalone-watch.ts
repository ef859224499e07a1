import {
  type AdmissionControl,
  type AnswerMemory,
  type Flow,
  type Holding,
  largeAnswerBytes,
  type WatchHandler,
  type WatchStream,
} from "@meridian/transport";
import {
  type Encodable,
  type IWatch,
  type IWatchResponse,
  MeridianError,
  WatchResponse,
} from "@meridian/wire";
import type { ScheduledStream } from "../streams/stream-scheduler.ts";
import { unchargedBytes } from "../streams/running-charge.ts";
import type { Principal } from "../pipeline/call.ts";
import { positionOf } from "../serving-node.ts";
import { encodeRefusal, overloaded, type Refusal } from "../refusal.ts";
import { refuseElsewhere } from "../residency.ts";
import type { RegisteredWatch, WatchSink } from "./registered-watch.ts";
import { tooSlow, type WatchSource } from "./session-watches.ts";
import { WatchAccess } from "./watch-access.ts";
import { isOnce } from "./watch-events.ts";
import type { Progress } from "./watch-origins.ts";
import { bytesOfWatch } from "./watch-registry.ts";
import type { WatchResume } from "./watch-resume.ts";
import type { WatchReport } from "./watch-report.ts";
import { spansZones } from "./watch-span.ts";
import { refuseOpening, refuseUnheard } from "./unheard-watch.ts";
import { HeldStream } from "../settlement/held-output.ts";
import { waitForReport } from "../settlement/sights.ts";
import { depths } from "../settlement/unsettled-writes.ts";

/** A client that is further behind than this resumes from the history, which all watches share. */
const backlogBytesMax = 1024 * 1024;
/** The heap of this class, and that of a message which waits in its stream. */
const ownBytes = 1_024;
const messageBytes = 384;
/** Catching up pauses while this many bytes are in flight. */
const windowBytes = 128 * 1024;
/** Maximum number of history parts read in one turn. */
const partsMax = 4;
/** Id of the only watch on its stream. */
const watchId = 1;

/** A watch without a session, as its node manages it. */
export interface LoneWatch extends WatchHandler {
  /** Opens the watch, or returns the reason why it cannot be opened. */
  open(request: IWatch): Refusal | undefined;
  /** Ends the watch if the current access rules or zones do not permit it. */
  revoke(): void;
  /** Offers a progress notification with the node's own positions. */
  progress(progress: Progress): void;
  close(refusal: Refusal): void;
}

/**
 * Returns a watch that another node serves, or undefined if this node serves it. `onEnd` must run
 * once, when the watch has ended.
 */
export type RouteWatch = (principal: Principal, onEnd: () => void) => LoneWatch | undefined;

type LoneSource = WatchSource & { readonly pipeline: { readonly admission: AdmissionControl } };

/** A watch on a dedicated stream, without a session. */
export class StandaloneWatch implements WatchSink, LoneWatch, ScheduledStream {
  readonly access: WatchAccess;
  readonly #source: LoneSource;
  readonly #flow: Flow;
  readonly #holding: Holding;
  #output: Holding | undefined;
  /** Number of messages sent since the client last had nothing to read. */
  #unread = 0;
  #stream: WatchStream;
  #held: HeldStream<Encodable<IWatchResponse>> | undefined;
  readonly #onEnd: () => void;
  #watch: RegisteredWatch | undefined;
  #catchUp: WatchResume | undefined;
  /** The memory of replayed events, until the client has read the last. */
  #memory: AnswerMemory | undefined;
  #isOver = false;

  /** `onEnd` runs once, when the stream has ended. */
  constructor(source: LoneSource, stream: WatchStream, principal: Principal, onEnd: () => void) {
    this.#source = source;
    this.#flow = source.pipeline.admission.flow(principal);
    this.#holding = this.#flow.hold("watches", () => this.close(overloaded(this.#holding)));
    this.#stream = stream;
    this.access = new WatchAccess(source, principal);
    this.#onEnd = onEnd;
  }

  open(request: IWatch): Refusal | undefined {
    const { watches, member, settlement } = this.#source;
    const refused =
      refuseElsewhere(member, request.path) ??
      refuseOpening(member, request) ??
      this.access.refuse(request);
    if (refused !== undefined) return refused;
    if (!this.#holding.take(ownBytes + bytesOfWatch(request))) {
      return { ...overloaded(this.#holding), hint: "watchesMax" };
    }
    if (settlement.isPending) this.#hold(settlement.wait([[request.path, depths.subtree]]));
    const own = positionOf(this.#source.member);
    const outcome = watches.open(watchId, request, member.tree, own, this);
    if (!outcome.ok) return outcome.refusal;
    this.#watch = outcome.watch;
    this.access.noteOmitted(outcome.watch);
    this.#catchUp = outcome.catchUp;
    this.flush();
    return undefined;
  }

  /** Ends the watch if the caller has lost permission for it, or the node its zone. */
  revoke(): void {
    const watch = this.#watch;
    const refused =
      watch && (this.access.revoke(watch) ?? refuseUnheard(this.#source.member, watch));
    if (refused !== undefined) this.close(refused);
  }

  fail(_: RegisteredWatch, refusal: Refusal): void {
    this.close(refusal);
  }

  /** Catches up as fast as the client reads the events. */
  flush(): void {
    if (this.#catchUp !== undefined) {
      this.#memory ??= this.#flow.answer(() => this.close(tooSlow()));
      const onTurn = (isGranted: boolean): void =>
        isGranted ? this.flush() : this.#source.scheduler.soon(this);
      if (this.#memory.ask(largeAnswerBytes, onTurn)) this.#replay();
    }
    this.#memory?.hold(this.#stream.bufferedBytes);
    if (this.#catchUp === undefined && this.#memory?.bytes() === 0) this.#memory = undefined;
  }

  #replay(): void {
    for (
      let part = 0;
      this.#catchUp !== undefined && this.#stream.bufferedBytes < windowBytes;
      part += 1
    ) {
      if (part === partsMax) return this.#source.scheduler.soon(this);
      const { member } = this.#source;
      const catchUp = this.#catchUp;
      const outcome = catchUp.run(member.tree, positionOf(this.#source.member), windowBytes);
      // A one-shot watch ends with its first event.
      if (this.#isOver) return this.#source.watches.remove(catchUp.watch);
      if (outcome === "more") continue;
      this.#catchUp = undefined;
      if (outcome !== "done") this.close(outcome);
    }
  }

  deliver(watch: RegisteredWatch, report: WatchReport): void {
    if (this.#isOver) return;
    // A single report may exceed the limit, so only earlier ones count. Catching up paces itself.
    const isSlow = this.#catchUp === undefined && this.#stream.bufferedBytes > backlogBytesMax;
    if (isSlow) return this.close(tooSlow());
    if (this.#catchUp === undefined) this.#chargeUnread();
    const { settlement } = this.#source;
    if (settlement.isPending) this.#hold(waitForReport(settlement, report));
    this.#stream.send({ events: { watch: watchId, ...this.access.marked(watch, report).content } });
    if (report.hasEvents && isOnce(watch.kind)) this.#finish(undefined);
  }

  #chargeUnread(): void {
    const { bufferedBytes } = this.#stream;
    // A message has at least 32 bytes.
    this.#unread = Math.min(this.#unread + 1, Math.ceil(bufferedBytes / 32));
    const bytes = bufferedBytes + this.#unread * messageBytes - (this.#memory?.bytes() ?? 0);
    if (bytes <= unchargedBytes) return this.#output?.set(0);
    const close = (): void => this.close(overloaded(output));
    const output: Holding = (this.#output ??= this.#flow.hold("output", close));
    output.set(bytes);
  }

  #hold(wait: Promise<unknown> | undefined): void {
    if (wait === undefined) return;
    const sizeOf = (frame: Encodable<IWatchResponse>) => WatchResponse.encode(frame).byteLength;
    this.#stream = this.#held ??= new HeldStream(
      this.#stream,
      sizeOf,
      () => this.#isOver || this.flush(),
    );
    this.#held.until(wait);
  }

  onBlocked(): void {
    // This stream is never blocked in the scheduler.
  }

  /** Sends a progress notification, unless the watch is still catching up. */
  progress(progress: Progress): void {
    if (this.#isOver || this.#catchUp !== undefined || this.#stream.bufferedBytes > 0) return;
    if (this.#watch === undefined) return;
    const report = progress(this.#watch);
    if (report === undefined) return;
    const stalenessMs = this.#stalenessMs(this.#watch.path);
    const { content } = this.access.marked(this.#watch, report);
    this.#stream.send({ events: { watch: watchId, ...content }, stalenessMs });
  }

  /** The age of the oldest data that may concern the watch. Every region writes eventual zones. */
  #stalenessMs(path: string): number {
    const { member } = this.#source;
    const { cluster } = member.tree.ownership(path);
    const isWide = cluster === undefined || (this.#watch && spansZones(this.#watch, member.tree));
    const origins = isWide ? [member.place.cluster, ...member.tree.cursors().keys()] : [cluster];
    const ageMs = Math.max(...origins.map((origin) => member.ageMs(origin, path)));
    return Math.min(Math.ceil(ageMs), 2 ** 32 - 1);
  }

  /** Ends the watch with a reason. */
  close(refusal: Refusal): void {
    this.#finish(MeridianError.fromWire(encodeRefusal(refusal)));
  }

  onDrain(): void {
    this.#output?.set(0);
    this.flush();
  }

  onClose(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#catchUp = undefined;
    this.#memory?.release();
    this.#holding.release();
    this.#output?.release();
    if (this.#watch !== undefined) this.#source.watches.remove(this.#watch);
    this.#onEnd();
  }

  #finish(error: MeridianError | undefined): void {
    this.onClose();
    this.#stream.close(error);
  }
}
