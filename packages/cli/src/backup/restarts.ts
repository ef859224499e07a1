import { durationText } from "@meridian/input";

const pauseMsMin = 1_000;
const pauseMsMax = 60_000;
/** A backup that has lasted this long did not fail for the same reason as the one before. */
const steadyMs = 10 * pauseMsMax;

/** The clock and the output of `Restarts`. */
interface RestartOptions {
  readonly nowMs: () => number;
  readonly pause: (forMs: number) => Promise<unknown>;
  readonly note: (text: string) => void;
}

/** Reports and spaces the restarts of a backup, each of which costs its cluster a snapshot. */
export class Restarts {
  readonly #options: RestartOptions;
  #inRow = 0;
  #startedMs = -Infinity;

  constructor(options: RestartOptions) {
    this.#options = options;
  }

  /** Waits until the next backup may start. The pause doubles with each restart in a row. */
  async after(reason: string): Promise<void> {
    const { nowMs, pause, note } = this.#options;
    if (nowMs() - this.#startedMs >= steadyMs) this.#inRow = 0;
    const pauseMs = Math.min(pauseMsMin * 2 ** this.#inRow, pauseMsMax);
    this.#inRow += 1;
    const count = this.#inRow === 1 ? "" : ` (${this.#inRow} restarts in a row)`;
    note(`${reason}; starting a new backup in ${durationText(pauseMs)}${count}`);
    await pause(pauseMs);
    this.#startedMs = nowMs();
  }
}
