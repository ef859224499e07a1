import type { TransportClock } from "../clock.ts";

/**
 * The time during which this process could have heard a peer. It stands still while a tick is
 * overdue, so that a pause of this process is not taken for the silence of another.
 */
export class ListeningClock {
  readonly #clock: Pick<TransportClock, "nowMs">;
  readonly #tickMs: number;
  #tickedAtMs: number;
  #listenedMs = 0;

  /** The owner calls `tick` every `tickMs`, after it has read its input. */
  constructor(clock: Pick<TransportClock, "nowMs">, tickMs: number) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#tickedAtMs = clock.nowMs();
  }

  nowMs(): number {
    return this.#listenedMs + Math.min(this.#tickMs, this.#clock.nowMs() - this.#tickedAtMs);
  }

  /** Returns how late this tick is. */
  tick(): number {
    const dueAtMs = this.#tickedAtMs + this.#tickMs;
    this.#listenedMs = this.nowMs();
    this.#tickedAtMs = this.#clock.nowMs();
    return Math.max(0, this.#tickedAtMs - dueAtMs);
  }
}
