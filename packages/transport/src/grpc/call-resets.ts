import { constants } from "node:http2";
import { clientInternals } from "./internals.ts";

/** A call that can be reset. */
export interface Resettable {
  cancel(): void;
}

/**
 * Number of resets that may be sent in a burst. An HTTP/2 server closes the connection of a client
 * that resets too many streams, because that resembles an attack. Node.js servers allow 1,000
 * resets, plus 33 per second.
 */
const burst = 500;
const perSecond = 20;

/**
 * Cancels abandoned calls at a rate that servers tolerate. A call keeps running until it is
 * cancelled, and its response is ignored.
 */
export class CallResets {
  readonly #waiting = new Set<Resettable>();
  #allowed = burst;
  /** Resets that have been sent, and that no refused call has been blamed on. */
  #unblamed = 0;
  #countedAtMs = performance.now();
  #timer: NodeJS.Timeout | undefined;

  /** Cancels a call now, or as soon as the server allows another reset. */
  cancel(call: Resettable): void {
    // An unsent call has no stream to reset, so it only needs to be kept from being sent.
    if (clientInternals(call) === undefined) {
      call.cancel();
      return;
    }
    this.#waiting.add(call);
    this.#work();
  }

  /** Records that a call has ended on its own. */
  ended(call: Resettable): void {
    this.#waiting.delete(call);
  }

  /**
   * Whether an earlier reset explains why a call has failed. A server on Node.js 26 counts a reset
   * stream against its limit until its next turn, and refuses a call that arrives with the reset.
   * Each reset explains one refusal, which bounds the repetitions.
   */
  hasDisplaced(call: Resettable): boolean {
    if (this.#unblamed === 0) return false;
    const code = clientInternals(call)?.http2Stream.rstCode;
    if (code !== constants.NGHTTP2_ENHANCE_YOUR_CALM) return false;
    this.#unblamed -= 1;
    return true;
  }

  #work(): void {
    const nowMs = performance.now();
    const earned = ((nowMs - this.#countedAtMs) * perSecond) / 1_000;
    this.#allowed = Math.min(burst, this.#allowed + earned);
    this.#countedAtMs = nowMs;
    for (const call of this.#waiting) {
      if (this.#allowed < 1) break;
      this.#allowed -= 1;
      this.#unblamed = Math.min(burst, this.#unblamed + 1);
      this.#waiting.delete(call);
      call.cancel();
    }
    if (this.#waiting.size === 0 || this.#timer !== undefined) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#work();
    }, 1_000 / perSecond);
    this.#timer.unref();
  }
}
