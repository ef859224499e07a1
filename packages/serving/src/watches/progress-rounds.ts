import type { Progress } from "./watch-origins.ts";

/** A stream whose watches receive progress notifications. */
export interface ProgressStream {
  progress(progress: Progress): void;
}

/** Interval between progress notifications on a stream whose watched znodes have not changed. */
const roundMs = 5_000;

/**
 * Sends progress notifications to all streams, spread over a round, so that thousands of streams do
 * not send at the same moment.
 */
export class ProgressRounds {
  readonly #streams: () => Iterator<ProgressStream>;
  #round: Iterator<ProgressStream> = [].values();
  /**
   * Number of streams that are due. It is fractional because, with few streams, less than one
   * becomes due per call.
   */
  #due = 0;

  /** `streams` starts a new round over all streams. */
  constructor(streams: () => Iterator<ProgressStream>) {
    this.#streams = streams;
  }

  /**
   * Notifies the streams that became due in the last `elapsedMs`. `count` is the total number of
   * streams.
   */
  advance(count: number, elapsedMs: number, progress: Progress): void {
    this.#due += (count * elapsedMs) / roundMs;
    for (; this.#due >= 1; this.#due -= 1) {
      let next = this.#round.next();
      if (next.done === true) {
        this.#round = this.#streams();
        next = this.#round.next();
      }
      if (next.done !== true) next.value.progress(progress);
    }
  }
}
