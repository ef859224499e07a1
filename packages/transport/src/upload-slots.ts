import type { TransportClock } from "./clock.ts";

/** Large messages that are read at the same time. */
const slotsMax = 4;
/** A message that is not whole by then has a slow sender. It goes on without a slot. */
const slotMsMax = 250;
/** The heartbeats of a client wait behind its message, so that is read after this time anyway. */
const waitMsMax = 5_000;

/**
 * Lets a node read a few large messages at a time. Suppose that fifty clients each send a megabyte.
 * If the node read parts of all in turn, it would reach its bound of unfinished input before one of
 * them is whole, and refuse half of the clients.
 */
export class UploadSlots {
  readonly #clock: TransportClock;
  /** Starts the waiting messages, oldest first. */
  readonly #waiting = new Set<() => void>();
  #taken = 0;

  constructor(clock: TransportClock) {
    this.#clock = clock;
  }

  /**
   * Calls `begin`, now or later, when the rest of a message may be read. Call the result when the
   * message is whole or given up; further calls do nothing.
   */
  take(begin: () => void): () => void {
    let hasSlot = false;
    let cancel: (() => void) | undefined;
    const start = (): void => {
      cancel?.();
      this.#waiting.delete(start);
      this.#taken += 1;
      hasSlot = true;
      cancel = this.#clock.after(slotMsMax, release);
      begin();
    };
    const release = (): void => {
      cancel?.();
      this.#waiting.delete(start);
      if (!hasSlot) return;
      hasSlot = false;
      this.#taken -= 1;
      if (this.#taken < slotsMax) this.#waiting.values().next().value?.();
    };
    if (this.#taken < slotsMax) start();
    else {
      this.#waiting.add(start);
      cancel = this.#clock.after(waitMsMax, start);
    }
    return release;
  }
}
