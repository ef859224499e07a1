import type { Http2Session } from "node:http2";
import type { Keepalive } from "./client-options.ts";
import { trafficOf } from "./internals.ts";

/** Number of received bytes after which the receiver signals progress to the sender. */
const signBytes = 16 * 1024;
/** Minimum interval between two progress signals. */
const signPauseMs = 500;
/**
 * How long a connection may be silent while the operating system's send buffer is full. Linux
 * accepts more data only once a third of that buffer is free. That is up to 1.3 MB, which takes 5
 * seconds at 2 Mbit/s.
 */
const fullMsMin = 15_000;

/**
 * Closes a connection that is making no progress. Every byte that the peer sends or accepts is a
 * sign of life: on a slow link, the response to a ping is queued behind megabytes, and a transfer
 * in progress must continue.
 *
 * A side that only sends has two signs that its peer is still reading. First, the peer's system
 * accepts bytes, so a full send queue shrinks. This is the only sign during a long write, because
 * Node.js HTTP/2 sessions do not read during one. Second, a side that receives a lot of data
 * periodically widens its window by one byte, which needs no response.
 */
export class SignsOfLife {
  readonly #session: Http2Session;
  readonly #keepalive: Keepalive;
  readonly #pauseMs: number;
  #timer: NodeJS.Timeout | undefined;
  #windowBytes: number;
  #bytesRead = 0;
  #bytesTaken = 0;
  /** Whether the operating system's send buffer was full at the last check. */
  #wasFull = false;
  #heardAtMs: number;
  #lookedAtMs: number;
  /** When the pending ping was sent, or undefined if there is none. */
  #askedAtMs: number | undefined;
  #signedAtMs: number;
  #unsignedBytes = 0;

  /** `windowBytes` is the window of the whole connection. */
  constructor(session: Http2Session, keepalive: Keepalive, windowBytes: number) {
    this.#session = session;
    this.#keepalive = keepalive;
    this.#windowBytes = windowBytes;
    const nowMs = performance.now();
    this.#heardAtMs = nowMs;
    this.#lookedAtMs = nowMs;
    this.#signedAtMs = nowMs;
    this.#pauseMs = Math.min(keepalive.keepaliveMs, keepalive.keepaliveTimeoutMs) / 2;
  }

  /** Monitors the connection until it closes. */
  begin(): this {
    this.#timer = setInterval(() => this.#look(), this.#pauseMs);
    this.#timer.unref();
    this.#session.once("close", () => clearInterval(this.#timer));
    return this;
  }

  /** Counts received bytes, and periodically signals their arrival to the sender. */
  arrived(bytes: number): void {
    this.#unsignedBytes += bytes;
    if (this.#unsignedBytes < signBytes) return;
    const nowMs = performance.now();
    if (nowMs - this.#signedAtMs < signPauseMs) return;
    this.#signedAtMs = nowMs;
    this.#unsignedBytes = 0;
    // The window update is sent with the response to the next bytes that arrive.
    this.widen(this.#windowBytes + 1);
  }

  /** Widens the window of the whole connection, unless it is that wide already. */
  widen(windowBytes: number): void {
    if (windowBytes <= this.#windowBytes || this.#session.destroyed) return;
    this.#windowBytes = windowBytes;
    this.#session.setLocalWindowSize(windowBytes);
  }

  #look(): void {
    if (this.#session.destroyed) return clearInterval(this.#timer);
    const nowMs = performance.now();
    const pausedMs = nowMs - this.#lookedAtMs;
    this.#lookedAtMs = nowMs;
    const { read, taken, waiting } = trafficOf(this.#session);
    const readBytes = read - this.#bytesRead;
    // The OS buffers the first megabytes regardless of the peer, so only later bytes are a sign of
    // life.
    const hasMoved = readBytes > 0 || (this.#wasFull && taken > this.#bytesTaken);
    this.arrived(readBytes);
    this.#bytesRead = read;
    this.#bytesTaken = taken;
    this.#wasFull = waiting > 0;
    if (hasMoved) return this.#heard(nowMs);
    // This process was suspended, and has not yet read the input that arrived in the meantime.
    if (pausedMs > 2 * this.#pauseMs) return this.#heard(nowMs);
    if (this.#askedAtMs === undefined) {
      if (nowMs - this.#heardAtMs >= this.#keepalive.keepaliveMs) this.#ask(nowMs);
    } else if (nowMs - this.#askedAtMs >= this.#keepalive.keepaliveTimeoutMs) {
      if (waiting === 0 || nowMs - this.#heardAtMs >= fullMsMin) this.#session.destroy();
    }
  }

  #heard(nowMs: number): void {
    this.#heardAtMs = nowMs;
    this.#askedAtMs = undefined;
  }

  #ask(nowMs: number): void {
    this.#askedAtMs = nowMs;
    this.#session.ping(() => undefined);
  }
}
