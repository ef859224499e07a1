import { Retry } from "@meridian/transport";
import { type MeridianError, orderHint } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { Outbox } from "./outbox.ts";
import type { PendingRequest } from "./pending-request.ts";
import { overloaded } from "./request-error.ts";
import { SendWindow } from "./send-window.ts";

/** Shortest pause after a refusal. */
export const holdMinMs: number = 20;
/** The pauses after refusals in a row. They double, so that an overloaded cluster recovers soon. */
const holds = { minMs: 2 * holdMinMs, maxMs: 500, growth: 2, spreadsAsked: true };
/** A request that would wait longer than this for an overloaded cluster is refused. */
export const heldMaxMs: number = 500;

/** Slows a pipeline down after its cluster has refused a request. */
export class Throttle {
  readonly #runtime: Runtime;
  readonly #outbox: Outbox;
  readonly #retry: Retry;
  readonly #onResume: (refusal: MeridianError) => void;
  /** Undefined until the cluster first reports an overload. */
  #window: SendWindow | undefined;
  /**
   * Number of requests in flight that were sent after a refused one. The overloaded cluster will
   * refuse them too.
   */
  #behind = 0;
  #refusedOrder = Infinity;
  #hold: MeridianError | undefined;
  /** Set after a refusal. Requests are then sent one at a time until one succeeds. */
  #isCautious = false;

  /** `onResume` is called when a pause ends, with the refusal that caused it. */
  constructor(runtime: Runtime, outbox: Outbox, onResume: (refusal: MeridianError) => void) {
    this.#runtime = runtime;
    this.#outbox = outbox;
    this.#retry = new Retry(runtime, holds);
    this.#onResume = onResume;
  }

  /** The refusal that caused the current pause, if any. */
  get hold(): MeridianError | undefined {
    return this.#hold;
  }

  /** See `SendWindow.isNarrow`. */
  get isNarrow(): boolean {
    return this.#window?.isNarrow === true;
  }

  /** Whether no request may be sent now. */
  get isBlocked(): boolean {
    if (this.#hold !== undefined || this.#behind > 0) return true;
    if (this.#window?.room(this.#outbox.inflight) === 0) return true;
    return this.#isCautious && !this.#outbox.isIdle;
  }

  /** Number of requests that may be sent, unless `isBlocked`. */
  get room(): number {
    return this.#isCautious ? 1 : (this.#window?.room(this.#outbox.inflight) ?? Infinity);
  }

  /** The error for a new request that would wait too long for the cluster `name`. */
  refusal(name: string, nowMs: number): MeridianError | undefined {
    if (this.#window === undefined) return undefined;
    const held = this.#outbox.count - this.#outbox.inflight;
    const isLate = this.#window.waitMs(held, nowMs) > heldMaxMs;
    return isLate
      ? overloaded(`${name}, with ${held} requests already queued,`, heldMaxMs)
      : undefined;
  }

  /** Records that the cluster has served a request. */
  succeeded(): void {
    this.#retry.reset();
    this.#isCautious = false;
    this.#window?.answered();
  }

  /** Records that no request is in flight any longer. */
  rewind(): void {
    this.#behind = 0;
  }

  /** Records that a request is no longer in flight. */
  leave({ order }: PendingRequest): void {
    if (this.#behind > 0 && order > this.#refusedOrder) this.#behind -= 1;
  }

  /** Pauses sending, so that refused requests are resent before later ones. */
  holdBack(error: MeridianError, pending: PendingRequest): void {
    if (this.#hold !== undefined) return;
    const runtime = this.#runtime;
    const isTooMuch = error.code === "OVERLOADED";
    if (isTooMuch) {
      this.#refusedOrder = pending.order;
      this.#behind = this.#outbox.countBehind(pending);
    }
    // The refusal of an earlier write has told whether the cluster is overloaded.
    if (isTooMuch && error.hint !== orderHint) {
      this.#window ??= new SendWindow();
      this.#window.refused(this.#outbox.inflight, this.#behind, pending.sentAtMs, runtime.nowMs());
    }
    this.#hold = error;
    this.#isCautious ||= !isTooMuch;
    this.#retry.later(() => {
      this.#hold = undefined;
      this.#outbox.retryRefused();
      this.#onResume(error);
    }, error.retryAfterMs);
  }

  /** Stops the timer. */
  close(): void {
    this.#retry.cancel();
  }
}
