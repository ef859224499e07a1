import { durationText } from "@meridian/input";
import { Delays } from "@meridian/transport";

const pauses = { minMs: 1_000, maxMs: 60_000, growth: 2 };
/** A backup that has lasted this long did not fail for the same reason as the one before. */
const steadyMs = 10 * pauses.maxMs;

/** The clock and the output of `Restarts`. */
interface RestartOptions {
  readonly nowMs: () => number;
  readonly pause: (forMs: number) => Promise<unknown>;
  readonly note: (text: string) => void;
}

/** Reports and spaces the restarts of a backup, each of which costs its cluster a snapshot. */
export class Restarts {
  readonly #options: RestartOptions;
  readonly #delays = new Delays(pauses);
  #startedMs = -Infinity;

  constructor(options: RestartOptions) {
    this.#options = options;
  }

  /** Waits until the next backup may start. The pause doubles with each restart in a row. */
  async after(reason: string): Promise<void> {
    const { nowMs, pause, note } = this.#options;
    if (nowMs() - this.#startedMs >= steadyMs) this.#delays.reset();
    const pauseMs = this.#delays.nextMs();
    const inRow = this.#delays.attempts;
    const count = inRow === 1 ? "" : ` (${inRow} restarts in a row)`;
    note(`${reason}; starting a new backup in ${durationText(pauseMs)}${count}`);
    await pause(pauseMs);
    this.#startedMs = nowMs();
  }
}
