import type { Register } from "./register.ts";
import type { CheckTally } from "./tally.ts";

/** Maximum time by which a watch may lag behind a read in the same region. */
const lateMsMax = 10_000;

/** Compares the events of a watch on the register with the values that were written. */
export class WatchJudge {
  readonly #register: Register;
  readonly #tally: CheckTally;
  readonly #region: string;
  #last: number | undefined;
  /**
   * A value that a read in this region returned and that the watch must deliver, with the time of
   * the read.
   */
  #due: { readonly value: number; readonly sinceMs: number } | undefined;

  constructor(region: string, register: Register, tally: CheckTally) {
    this.#region = region;
    this.#register = register;
    this.#tally = tally;
  }

  /** Resets the state after the watch is reopened. */
  restart(): void {
    this.#last = undefined;
    this.#due = undefined;
  }

  /** Checks a watch event for duplicates, reordering and gaps. */
  onEvent(value: number): void {
    const last = this.#last;
    this.#last = value;
    if (last === undefined) return;
    if (value <= last) {
      const text = `a watch in ${this.#region} reported a change twice or out of order`;
      return this.#tell(text, { last, reported: value });
    }
    const missing = this.#register.between(last, value);
    if (missing.length === 0) return this.#tally.note("watches");
    this.#tell(`a watch in ${this.#region} skipped changes`, { last, reported: value, missing });
  }

  /** Checks that the watch catches up with a value that was read in the same region. */
  onRead(value: number, nowMs: number): void {
    const due = this.#due;
    if (this.#last === undefined || this.#last >= (due?.value ?? value)) {
      this.#due = undefined;
      return;
    }
    this.#due = due ?? { value, sinceMs: nowMs };
    if (nowMs - this.#due.sinceMs < lateMsMax) return;
    const text = `a watch in ${this.#region} disagrees with reads in that region`;
    this.#tell(text, { last: this.#last, read: this.#due.value });
    this.restart();
  }

  #tell(text: string, evidence: object): void {
    this.#tally.note("watches", { region: this.#region, text, evidence });
  }
}
