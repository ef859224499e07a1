import type { TransportClock } from "../clock.ts";
import { checkInvariant } from "../invariant.ts";
import { helloTo, type Introduction } from "./hello.ts";
import type { EntryPacker } from "./entry-packer.ts";
import { peerFrameToWire } from "./peer-codec.ts";
import type { PeerConnection, PeerConnector } from "./peer-connector.ts";
import { peerFrameBytes, splitPeerFrame } from "./peer-frame-size.ts";
import type { PeerFrame } from "./peer.ts";
import { saysDeparted, saysSuperseded } from "./foreign-peer.ts";
import { Retry } from "../liveness/retry.ts";

/** Frames of at least this size may keep a slow link busy; see `Pulse`. */
const largeFrameBytes = 128 * 1024;

/** Limits on the traffic with one peer. */
export interface PeerLimits {
  /** Maximum bytes queued for the network. Beyond this, the stream is abandoned. */
  readonly bufferedBytesMax: number;
  /** Maximum message size. Larger frames are split. */
  readonly messageBytesMax: number;
  /** Minimum and maximum delay between connection attempts. */
  readonly backoffMsMin: number;
  readonly backoffMsMax: number;
  /** Time after which a snapshot transfer that makes no progress is abandoned. */
  readonly snapshotStallMs: number;
}

/** Options that all links of a member share. */
export interface PeerLinkOptions extends Introduction {
  /**
   * Called when frames to the peer were or may have been lost. `isGone` means that the connection
   * broke and the peer's address refuses new ones. Never called from within `send`.
   */
  onPeerDown(peer: string, isGone: boolean): void;
  /** Called when the peer reports that this member was removed from the group. */
  onDismissed?(peer: string): void;
  /** Called when the peer reports that the cluster has a later incarnation than this member's. */
  onSuperseded?(peer: string): void;
  /** Called when the peer is unreachable, refuses this member, or is lost. Intended for logging. */
  onFailure?(peer: string, error: Error): void;
  readonly limits: PeerLimits;
  readonly connector: PeerConnector;
  readonly clock: TransportClock;
  /** Returns random numbers in [0, 1), which add jitter to the reconnect delays. */
  readonly random: () => number;
}

/**
 * The stream of frames to one peer. Frames sent while it is connecting are queued, and frames sent
 * during the backoff between attempts are lost. It connects only when there are frames to send, so
 * links to removed members become idle.
 */
export class PeerLink {
  readonly #to: string;
  readonly #options: PeerLinkOptions;
  readonly #packer: EntryPacker;
  readonly #retry: Retry;
  #connection: PeerConnection | undefined;
  #open = false;
  #waiting: PeerFrame[] = [];
  #waitingBytes = 0;
  /** Whether frames were lost that `onPeerDown` has not reported yet. */
  #lost = false;
  /**
   * Whether a connection broke and it is not yet known whether the peer still accepts connections.
   */
  #broke = false;
  #closed = false;
  /** Called after a large frame has been handed to the network. */
  onLarge: (bytes: number) => void = () => undefined;

  /** `packer` is shared by all links of a member. */
  constructor(to: string, options: PeerLinkOptions, packer: EntryPacker) {
    this.#to = to;
    this.#options = options;
    this.#packer = packer;
    const { clock, random, limits } = options;
    const bounds = { minMs: limits.backoffMsMin, maxMs: limits.backoffMsMax };
    this.#retry = new Retry({ after: (ms, task) => clock.after(ms, task), random }, bounds);
  }

  /** Whether frames are sent without waiting for a connection. */
  get isOpen(): boolean {
    return this.#open;
  }

  /** Bytes that the operating system has not accepted yet. */
  get bufferedBytes(): number {
    return this.#connection?.bufferedBytes ?? 0;
  }

  send(frame: PeerFrame): void {
    if (this.#closed) return;
    if (this.#retry.isPending) {
      this.#lost = true;
      return;
    }
    this.#connection ??= this.#connect();
    if (this.#open) this.#write(this.#connection, frame);
    else this.#wait(frame);
  }

  /** Connects in advance, so that the first frame need not wait. */
  open(): void {
    if (!this.#closed && !this.#retry.isPending) this.#connection ??= this.#connect();
  }

  /** Skips the current backoff, because the peer is known to be up. */
  retry(): void {
    if (!this.#retry.isPending) return;
    this.#retry.cancel();
    this.#resume();
  }

  close(): void {
    this.#closed = true;
    this.#retry.cancel();
    this.#drop();
  }

  #connect(): PeerConnection {
    const hello = helloTo(this.#to, this.#options);
    const connection: PeerConnection = this.#options.connector.connect(hello, {
      opened: () => this.#opened(connection),
      failed: (error, isRefused) => this.#failed(connection, error, isRefused),
    });
    return connection;
  }

  #wait(frame: PeerFrame): void {
    const bytes = peerFrameBytes(frame);
    if (this.#waitingBytes + bytes > this.#options.limits.bufferedBytesMax) {
      this.#lost = true;
      return;
    }
    this.#waiting.push(frame);
    this.#waitingBytes += bytes;
  }

  #write(connection: PeerConnection, frame: PeerFrame): void {
    if (connection.hand !== undefined) return connection.hand(frame);
    const { limits, clock } = this.#options;
    if (connection.bufferedBytes > limits.bufferedBytesMax) {
      this.#lost = true;
      const error = new Error(`${connection.bufferedBytes} bytes are queued for sending`);
      clock.after(0, () => this.#failed(connection, error));
      return;
    }
    const bytes = peerFrameBytes(frame);
    const parts =
      bytes <= limits.messageBytesMax ? [frame] : splitPeerFrame(frame, limits.messageBytesMax);
    for (const part of parts) connection.send(peerFrameToWire(part, this.#packer));
    if (bytes >= largeFrameBytes) this.onLarge(bytes);
  }

  #opened(connection: PeerConnection): void {
    if (this.#connection !== connection) return;
    const { limits, clock } = this.#options;
    this.#open = true;
    this.#broke = false;
    // A connection counts as accepted by the peer only once it has stayed open for a while.
    clock.after(limits.backoffMsMax, () => {
      if (this.#connection === connection) this.#retry.reset();
    });
    const waiting = this.#takeWaiting();
    this.#reportLoss();
    for (const frame of waiting) this.#write(connection, frame);
  }

  #failed(connection: PeerConnection, error: Error, isRefused = false): void {
    if (this.#connection !== connection) return;
    checkInvariant(!this.#retry.isPending, "a link has no connection during its backoff");
    const isGone = isRefused && this.#broke;
    this.#broke = this.#open;
    if (this.#open || this.#takeWaiting().length > 0) this.#lost = true;
    this.#drop();
    this.#retry.later(() => this.#resume());
    this.#options.onFailure?.(this.#to, error);
    if (saysDeparted(error)) this.#options.onDismissed?.(this.#to);
    if (saysSuperseded(error)) this.#options.onSuperseded?.(this.#to);
    this.#reportLoss(isGone);
  }

  #resume(): void {
    // If frames were lost, the sender will resend them, and the connection should be ready by then.
    // If the connection broke, this attempt shows whether the peer is gone, which other components
    // need to know.
    if (this.#lost || this.#broke) this.#connection ??= this.#connect();
  }

  #drop(): void {
    const connection = this.#connection;
    this.#connection = undefined;
    this.#open = false;
    connection?.close();
  }

  #takeWaiting(): readonly PeerFrame[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    return waiting;
  }

  #reportLoss(isGone = false): void {
    if (!this.#lost && !isGone) return;
    this.#lost = false;
    this.#options.onPeerDown(this.#to, isGone);
  }
}
