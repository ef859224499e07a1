import { Delays } from "@meridian/transport";

/** The place that log lines go to, and the timing of retries. */
export interface LogOutlet {
  /** Writes without waiting, and returns the number of bytes taken: 0 if there is no room. */
  write(bytes: Uint8Array): number;
  /** Calls back later, without keeping the process alive. */
  after(delayMs: number, callback: () => void): void;
  /** Blocks the process. Used only at exit. */
  pause(ms: number): void;
}

/** Maximum size of the lines that wait for the reader. */
export const logBytesMax: number = 1 << 20;
/** The delay of a retry doubles between these bounds while the reader takes nothing. */
const retries = { minMs: 5, maxMs: 500, growth: 2 };
/** At exit, the reader is given up after this long without progress. */
const exitSilenceMs = 1_000;
/** At exit, the reader is given up after this long in all. */
const exitMsMax = 5_000;

/**
 * Passes lines to a reader without ever waiting for it. A line is written at once if the reader
 * has room. Otherwise it waits in a bounded queue, from which the oldest lines are dropped, so that
 * the last words of a process survive. A notice with their number takes the place of dropped lines.
 */
export class LogBuffer {
  /** Number of lines dropped so far. */
  dropped = 0;
  readonly #outlet: LogOutlet;
  readonly #noticeOf: (dropped: number) => string;
  readonly #lines: Buffer[] = [];
  #bytes = 0;
  /** The rest of a line that the reader has begun to take. It is never dropped. */
  #rest: Buffer = Buffer.alloc(0);
  /** Number of dropped lines that no notice has reported yet. */
  #untold = 0;
  readonly #delays = new Delays(retries);
  #isRetryDue = false;

  constructor(outlet: LogOutlet, noticeOf: (dropped: number) => string) {
    this.#outlet = outlet;
    this.#noticeOf = noticeOf;
  }

  /** Adds a line, which includes its line break. */
  write(line: string): void {
    const bytes = Buffer.from(line);
    this.#lines.push(bytes);
    this.#bytes += bytes.byteLength;
    this.#flush();
    while (this.#bytes > logBytesMax) {
      this.#shift();
      this.dropped += 1;
      this.#untold += 1;
    }
    this.#retryLater();
  }

  /** Blocks until the reader has taken all lines, or has proved to be stalled. */
  drain(): void {
    let silentMs = 0;
    for (let ms = 0; ms < exitMsMax && silentMs < exitSilenceMs; ms += retries.minMs) {
      silentMs = this.#flush() ? 0 : silentMs + retries.minMs;
      if (this.#isEmpty) return;
      this.#outlet.pause(retries.minMs);
    }
  }

  get #isEmpty(): boolean {
    return this.#rest.byteLength + this.#lines.length + this.#untold === 0;
  }

  /** Writes as much as the reader takes, and returns whether it took anything. */
  #flush(): boolean {
    let hasMoved = false;
    while (!this.#isEmpty) {
      const isRest = this.#rest.byteLength > 0;
      const notice = isRest || this.#untold === 0 ? undefined : this.#noticeOf(this.#untold);
      const line = notice === undefined ? this.#lines[0] : Buffer.from(notice);
      const bytes = isRest || line === undefined ? this.#rest : line;
      const taken = this.#outlet.write(bytes);
      if (taken === 0) break;
      hasMoved = true;
      this.#delays.attempts = 0;
      this.#rest = bytes.subarray(taken);
      if (notice !== undefined) this.#untold = 0;
      else if (!isRest) this.#shift();
    }
    return hasMoved;
  }

  #shift(): void {
    this.#bytes -= this.#lines.shift()?.byteLength ?? 0;
  }

  #retryLater(): void {
    if (this.#isRetryDue || this.#isEmpty) return;
    this.#isRetryDue = true;
    this.#outlet.after(this.#delays.ceilingMs, () => {
      this.#isRetryDue = false;
      this.#delays.attempts += 1;
      this.#flush();
      this.#retryLater();
    });
  }
}
