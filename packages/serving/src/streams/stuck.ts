/** A reader that makes no progress for this long is considered dead. */
const stuckMaxMs = 15_000;
/** The assumed minimum read rate, 0.4 Mbit/s. A large frame counts only once it is fully read. */
const takenBytesPerMs = 50;

/**
 * Time after which a reader is considered dead if it reads none of its queued frames.
 * `bufferedBytes` is the size of those frames.
 */
export function stuckMs(bufferedBytes: number): number {
  return stuckMaxMs + bufferedBytes / takenBytesPerMs;
}

/** Most output is gone in a moment, and the ledger hears only of what stays longer than this. */
const slowMs = 1_000;

/** Observes a client that has output to read. */
export class ReaderProgress {
  /** Whether the client has been behind for so long that its unread bytes are charged. */
  isSlow = false;
  readonly #sinceMs: number;
  /** The last observed number of unsent bytes, and when that changed. */
  #bytes = 0;
  #movedAtMs: number;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
    this.#movedAtMs = nowMs;
  }

  /** Records the number of unsent bytes, and returns whether the client counts as dead. */
  isStuck(bufferedBytes: number, nowMs: number): boolean {
    this.isSlow = nowMs - this.#sinceMs >= slowMs;
    // A client that has read everything is not stuck: the next part is in flight.
    if (bufferedBytes !== this.#bytes || bufferedBytes === 0) this.#movedAtMs = nowMs;
    this.#bytes = bufferedBytes;
    return nowMs - this.#movedAtMs > stuckMs(bufferedBytes);
  }
}
