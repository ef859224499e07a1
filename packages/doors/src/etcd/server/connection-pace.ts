import type { HeldClient, LargeWrites, StreamWrites } from "@meridian/serving";
import { type BulkWork, CallPace, type UploadSlot } from "@meridian/transport";

/** How a node divides its time between the clients of all its ports. */
export interface NodePace {
  readonly bulk: BulkWork;
  readonly largeWrites: LargeWrites;
}

/** A large request whose first bytes have arrived. */
interface Upload {
  readonly bytes: number;
  readonly begin: () => void;
  slot?: UploadSlot;
}

/** Smaller requests need no slot: a stream's window lets half of them in anyway. */
const slotBytesMin = 128 * 1024;

/** Decides when the calls of one connection run, and when its large requests are read. */
export class ConnectionPace implements HeldClient {
  readonly #bulk: BulkWork;
  readonly #calls: CallPace;
  readonly #large: StreamWrites;
  readonly #uploads = new Set<Upload>();
  #isHeld = false;
  #isClosed = false;

  constructor({ bulk, largeWrites }: NodePace) {
    this.#bulk = bulk;
    this.#calls = new CallPace(bulk);
    this.#large = largeWrites.of(this);
  }

  /** Starts a call: at once, unless it is one of many `open` ones beside interactive clients. */
  start(open: number, call: () => void, isLarge = false): void {
    if (isLarge) this.#calls.load.noteBulk();
    else this.#large.noteSmall();
    this.#calls.start(open, call);
  }

  /** Runs a task as bulk work. `bytes` is what it moves over the network. */
  later(task: () => void, bytes = 0): void {
    this.#calls.later(task, bytes);
  }

  /**
   * Calls `begin` when the rest of a large request may be read. A client sends parts of all its
   * requests in turn, so none would be whole before the node holds all of them. Call the result
   * once, when the call is over.
   */
  upload(bytes: number, begin: () => void): () => void {
    const upload: Upload = { bytes, begin };
    this.#calls.load.noteBulk();
    this.#uploads.add(upload);
    this.#admit();
    return () => {
      upload.slot?.release();
      if (!this.#uploads.delete(upload) && !this.#isClosed) this.#large.end(bytes);
    };
  }

  holdInput(isHeld: boolean): void {
    this.#isHeld = isHeld;
    this.#admit();
  }

  /** The connection has ended. */
  close(): void {
    this.#isClosed = true;
    this.#calls.clear();
    this.#uploads.clear();
    this.#large.close();
  }

  #admit(): void {
    for (const upload of this.#uploads) {
      if (this.#isHeld) return;
      this.#uploads.delete(upload);
      this.#large.begin(upload.bytes);
      const begin = (): void => this.later(upload.begin, upload.bytes);
      if (upload.bytes < slotBytesMin) begin();
      else upload.slot = this.#bulk.uploads.take({ begin });
    }
  }
}
