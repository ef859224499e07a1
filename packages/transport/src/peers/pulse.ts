import type { NodeId } from "@meridian/consensus";
import type { EntryPacker } from "./entry-packer.ts";
import { PeerLink, type PeerLinkOptions } from "./peer-link.ts";
import type { PeerFrame, PeerMessage } from "./peer.ts";

/** How long data may wait for the network before the link is considered slow. */
const lateMs = 100;
/** How long a link is still considered slow after such a delay. */
const slowMs = 5_000;
/**
 * The operating system may accept a megabyte at once and then spend seconds sending it, which this
 * process cannot observe. After a large frame, the stream is therefore considered busy for as long
 * as a link with this bandwidth would need to send it, up to a limit.
 */
const bytesPerMsMin = 100;
const busyMsMax = 60_000;

/**
 * A second stream to a peer, for urgent messages while the main stream is full. At 2 Mbit/s a value
 * of 1 MB takes four seconds. Heartbeats behind it would arrive too late, and the follower would
 * campaign against a healthy leader.
 *
 * Only messages that may overtake others use this stream. Until it is open, everything uses the
 * main stream.
 */
export class Pulse {
  readonly #link: PeerLink;
  readonly #nowMs: () => number;
  #freeAtMs: number;
  #slowUntilMs = -Infinity;

  constructor(to: NodeId, options: PeerLinkOptions, packer: EntryPacker) {
    const { identity, limits, clock, random, connector } = options;
    this.#nowMs = () => clock.nowMs();
    this.#freeAtMs = clock.nowMs();
    const own: PeerLinkOptions = {
      identity,
      limits,
      clock,
      random,
      connector: {
        connect: (hello, events) => connector.connect(hello, events, true),
        call: (peer, path, request, deadlineMs) => connector.call(peer, path, request, deadlineMs),
        openSnapshot: (hello) => connector.openSnapshot(hello),
      },
      birthOf: (peer) => options.birthOf?.(peer),
      platform: () => options.platform?.(),
      onPeerDown: () => undefined,
    };
    this.#link = new PeerLink(to, own, packer);
  }

  /**
   * Sends the urgent part of a frame if the main stream is slow, given its `bufferedBytes`. Returns
   * the remainder for the main stream, or undefined if nothing remains.
   */
  relieve(frame: PeerFrame, bufferedBytes: number): PeerFrame | undefined {
    if (!this.#isSlow(bufferedBytes)) return frame;
    const urgent = frame.messages.filter(mayOvertake);
    const { liveness, livenessAnswer, paceMs } = frame;
    if (urgent.length === 0 && (liveness ?? livenessAnswer ?? paceMs) === undefined) return frame;
    this.#link.send({
      messages: urgent,
      forwards: [],
      forwardAnswers: [],
      liveness,
      livenessAnswer,
      paceMs,
    });
    // Duplicate messages are harmless, but lost messages are not.
    if (!this.#link.isOpen) return frame;
    const messages = frame.messages.filter((message) => !mayOvertake(message));
    const isEmpty = messages.length + frame.forwards.length + frame.forwardAnswers.length === 0;
    return isEmpty
      ? undefined
      : { ...frame, messages, liveness: undefined, livenessAnswer: undefined, paceMs: undefined };
  }

  /** Records that the main stream is sending a large frame. */
  onLarge(bytes: number): void {
    const nowMs = this.#nowMs();
    const untilMs = Math.max(this.#slowUntilMs, nowMs) + bytes / bytesPerMsMin;
    this.#slowUntilMs = Math.min(untilMs, nowMs + busyMsMax);
    // Connect now, because the next heartbeat would be late if it had to wait for the connection.
    this.#link.open();
  }

  close(): void {
    this.#link.close();
  }

  #isSlow(bufferedBytes: number): boolean {
    const nowMs = this.#nowMs();
    if (bufferedBytes === 0) this.#freeAtMs = nowMs;
    else if (nowMs - this.#freeAtMs > lateMs)
      this.#slowUntilMs = Math.max(this.#slowUntilMs, nowMs + slowMs);
    return nowMs < this.#slowUntilMs;
  }
}

/**
 * Whether a message may overtake others. Entries and their responses keep their order. All other
 * messages are small and quickly become outdated.
 */
function mayOvertake({ type }: PeerMessage): boolean {
  return type !== "append" && type !== "append-answer" && type !== "snapshot";
}
