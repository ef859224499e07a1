import type { Http2Stream } from "node:http2";
import type { Flow } from "../flow.ts";

/**
 * Sends the large responses of one connection as its client reads them. Node.js counts unsent bytes
 * against the connection's memory limit, and refuses new calls once that is exhausted.
 */
export class LargeAnswers {
  readonly flow: Flow;
  /** The queued responses. The limit on open streams bounds their number. */
  readonly #waiting: (() => void)[] = [];
  #roomBytes: number;

  /** About `unsentBytesMax` bytes are in flight at a time. */
  constructor(flow: Flow, unsentBytesMax: number) {
    this.flow = flow;
    this.#roomBytes = unsentBytesMax;
  }

  /**
   * Calls `send` once it is admitted. `send` must write the given number of bytes and end the
   * stream.
   */
  add(stream: Http2Stream, bytes: number, send: () => void): void {
    const start = (): void => {
      stream.off("close", cancel).once("close", () => this.#free(bytes));
      this.#roomBytes -= bytes;
      this.flow.run(bytes, send);
    };
    const cancel = (): void => void this.#waiting.splice(this.#waiting.indexOf(start), 1);
    if (stream.destroyed) return;
    stream.once("close", cancel);
    this.#waiting.push(start);
    this.#free(0);
  }

  #free(bytes: number): void {
    this.#roomBytes += bytes;
    while (this.#roomBytes > 0 && this.#waiting.length > 0) this.#waiting.shift()?.();
  }
}
