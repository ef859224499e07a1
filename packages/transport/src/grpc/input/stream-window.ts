import type { Http2Session, Http2Stream } from "node:http2";
import { machineClock, type TransportClock } from "../../clock.ts";
import { largeMessageBytes } from "../../flow.ts";
import { FAR_WINDOW_BYTES, WINDOW_BYTES } from "../client-options.ts";
import { onArrival } from "../internals.ts";

/** The flow-control window of a client's streams while the client is not sending in bulk. */
export const narrowWindowBytes: number = 64 * 1024;
/** The total window that bulk senders share. */
const sharedBytes = 8 * 1024 * 1024;
/**
 * A connection counts as a bulk sender once it sends this many bytes, and until it sends fewer in
 * one period.
 */
const much = { bytes: narrowWindowBytes, periodMs: 2_000 };

/** The part of an HTTP/2 session that announces windows. */
type Announcer = Pick<
  Http2Session,
  "destroyed" | "localSettings" | "pendingSettingsAck" | "settings"
>;

/**
 * The flow-control window of one connection's streams. A paused stream still receives a whole
 * window into memory, so windows start narrow. A distant client needs a wide window to use its
 * bandwidth fully, and is given a share of the total window while it sends in bulk.
 *
 * Node.js can only widen all streams of a connection at once, but a share is meant for one. The
 * window is therefore narrow while several streams are stalled, unless their requests fit the share
 * together. Until the client learns of that, it can send at most the window of the connection.
 */
export class StreamWindow {
  readonly #session: Announcer;
  readonly #senders: Set<StreamWindow>;
  readonly #clock: TransportClock;
  readonly #stalled = new Set<object>();
  /** The declared sizes of large requests that have had to wait. */
  #declared: WeakMap<object, number> | undefined;
  #windowBytes = narrowWindowBytes;
  /** Bytes that have arrived in this period. */
  #bytes = 0;
  /** Cancels the period's timer. Undefined between periods, so an idle connection has no timer. */
  #cancelPeriod: (() => void) | undefined;
  #isFixed = false;

  /**
   * The session must have announced the narrow window. `senders` is the set of bulk senders, shared
   * by all connections of the server.
   */
  constructor(
    session: Announcer,
    senders: Set<StreamWindow>,
    clock: TransportClock = machineClock,
  ) {
    this.#session = session;
    this.#senders = senders;
    this.#clock = clock;
  }

  /**
   * Maximum bytes that a paused stream can receive. A narrower window takes effect only once the
   * client acknowledges it.
   */
  get bytes(): number {
    return Math.max(this.#windowBytes, this.#session.localSettings.initialWindowSize ?? 0);
  }

  /** Counts bytes that have arrived. */
  arrived(bytes: number): void {
    if (this.#isFixed) return;
    this.#bytes += bytes;
    if (this.#bytes < much.bytes) return;
    const { size } = this.#senders;
    this.#senders.add(this);
    // When the number of senders exceeds a power of two, every sender's share is halved.
    const isHalved = this.#senders.size > size && Number.isInteger(Math.log2(size));
    for (const sender of isHalved ? this.#senders : [this]) sender.#adapt();
  }

  /** Records the size of the single request of a stream that has to wait. */
  expect(stream: object, bytes: number): void {
    (this.#declared ??= new WeakMap()).set(stream, bytes);
  }

  /** Follows the unread input of a stream that the node may make wait. */
  watchUnread(stream: Http2Stream, onChange?: (isWaiting: boolean) => void): void {
    const look = (): void => {
      const isWaiting = stream.readableFlowing !== true && !stream.destroyed;
      const bytes = this.#declared?.get(stream) ?? stream.readableLength;
      this.setStalled(stream, isWaiting && bytes >= largeMessageBytes);
      onChange?.(isWaiting);
    };
    onArrival(stream, look);
    stream.on("pause", look).on("resume", look).on("close", look);
    look();
  }

  /** Records whether a stream is stalled: it has much input that the node is not reading. */
  setStalled(stream: object, isStalled: boolean): void {
    if (isStalled) this.#stalled.add(stream);
    else this.#stalled.delete(stream);
    // This cannot wait for an acknowledgement. Widening does, so at most two are pending.
    if (isStalled && !this.#isFixed && this.#isCrowded()) this.#announce(narrowWindowBytes);
  }

  /** Widens the window permanently for a member's connection, whose messages are never paused. */
  widenForGood(): void {
    this.close();
    this.#announce(FAR_WINDOW_BYTES);
  }

  /** Stops adjusting the window. */
  close(): void {
    this.#isFixed = true;
    this.#cancelPeriod?.();
    this.#senders.delete(this);
  }

  #isCrowded(): boolean {
    if (this.#stalled.size <= 1) return false;
    let freeBytes = sharedBytes / Math.max(1, this.#senders.size);
    for (const stream of this.#stalled)
      if ((freeBytes -= this.#declared?.get(stream) ?? Infinity) < 0) return true;
    return false;
  }

  #adapt(): void {
    const isSender = this.#senders.has(this);
    // The window is a power of two, so that it changes rarely.
    const share = isSender ? 2 ** Math.floor(Math.log2(sharedBytes / this.#senders.size)) : 0;
    // Node.js ends a session that has too many unacknowledged settings.
    if (!this.#session.pendingSettingsAck && !this.#isCrowded()) {
      this.#announce(Math.min(WINDOW_BYTES, Math.max(narrowWindowBytes, share)));
    }
    if (!isSender && this.#windowBytes === narrowWindowBytes) return;
    this.#cancelPeriod ??= this.#clock.after(much.periodMs, () => this.#endPeriod());
  }

  #endPeriod(): void {
    this.#cancelPeriod = undefined;
    if (this.#bytes < much.bytes) this.#senders.delete(this);
    this.#bytes = 0;
    this.#adapt();
  }

  #announce(windowBytes: number): void {
    if (windowBytes === this.#windowBytes || this.#session.destroyed) return;
    this.#windowBytes = windowBytes;
    this.#session.settings({ initialWindowSize: windowBytes });
  }
}
