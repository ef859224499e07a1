import type { Http2Stream } from "node:http2";
import type { BulkWork } from "../../pace/bulk-work.ts";
import { holdInput } from "./held-input.ts";

/** A large request that waits. */
interface Upload {
  readonly stream: Http2Stream;
  readonly bytes: number;
}

/**
 * Reads the large requests of one connection's unary calls in turn. A client sends parts of all its
 * requests alternately, so none would be whole before the node holds all of them.
 */
export class CallUploads {
  readonly #bulk: BulkWork;
  /** Only the first waits for a slot, so that other connections come between two of them. */
  readonly #waiting: Upload[] = [];

  constructor(bulk: BulkWork) {
    this.#bulk = bulk;
  }

  /** Holds a stream, whose request has announced so many bytes, until its turn. */
  add(stream: Http2Stream, bytes: number): void {
    holdInput(stream, true);
    // Node closes a stream that the client has cancelled only when it is read to its end.
    stream.once("aborted", () => holdInput(stream, false));
    if (this.#waiting.push({ stream, bytes }) === 1) this.#queueFirst();
  }

  #queueFirst(): void {
    while (this.#waiting[0]?.stream.destroyed === true) this.#waiting.shift();
    const [first] = this.#waiting;
    if (first === undefined) return;
    const read = (): void => {
      this.#bulk.charge(first.bytes);
      holdInput(first.stream, false);
      this.#waiting.shift();
      this.#queueFirst();
      if (first.stream.destroyed) slot.release();
      else first.stream.once("close", () => slot.release());
    };
    const slot = this.#bulk.uploads.take({ begin: () => this.#bulk.add(read) });
  }
}
