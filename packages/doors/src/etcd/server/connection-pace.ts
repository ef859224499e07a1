import type { HeldClient, LargeWrites, StreamWrites } from "@meridian/serving";
import { type BulkWork, ClientLoad, type UploadSlots } from "@meridian/transport";

/** How a node divides its time between the clients of all its ports. */
export interface NodePace {
  readonly bulk: BulkWork;
  readonly largeWrites: LargeWrites;
}

/** A large request whose first bytes have arrived. */
interface Upload {
  readonly bytes: number;
  readonly begin: () => void;
  releaseSlot?: () => void;
}

/** While a connection has no more calls open than this, they start as they arrive. */
const atOnceMax = 32;
/** Smaller requests need no slot: a stream's window lets half of them in anyway. */
const slotBytesMin = 128 * 1024;

/**
 * Decides when the work of one connection runs. etcd's clients open a stream for each call, so a
 * burst looks like thousands of independent requests.
 */
export class ConnectionPace implements HeldClient {
  readonly #bulk: BulkWork;
  readonly #slots: UploadSlots;
  readonly #load: ClientLoad;
  readonly #large: StreamWrites;
  /** Bulk work in order. The streams that may be open bound its length. */
  readonly #tasks: (() => void)[] = [];
  readonly #uploads = new Set<Upload>();
  readonly #step = (untilMs: number): void => this.#runTasks(untilMs);
  #isHeld = false;
  #isClosed = false;

  constructor({ bulk, largeWrites }: NodePace, slots: UploadSlots) {
    this.#slots = slots;
    this.#bulk = bulk;
    this.#load = new ClientLoad(bulk);
    this.#large = largeWrites.of(this);
  }

  /** Starts a call: at once, unless it is one of many `open` ones beside interactive clients. */
  start(open: number, call: () => void): void {
    this.#load.noteRequests(open);
    this.#large.noteSmall();
    const isAtOnce = open <= atOnceMax || !this.#bulk.isContended;
    if (isAtOnce && this.#tasks.length === 0) call();
    else this.later(call);
  }

  /** Runs a task as bulk work. `bytes` is what it moves over the network. */
  later(task: () => void, bytes = 0): void {
    this.#load.noteBulk();
    this.#tasks.push(() => {
      task();
      this.#bulk.charge(bytes);
    });
    this.#bulk.add(this.#step);
  }

  /**
   * Calls `begin` when the rest of a large request may be read. A client sends parts of all its
   * requests in turn, so none would be whole before the node holds all of them. Call the result
   * once, when the call is over.
   */
  upload(bytes: number, begin: () => void): () => void {
    const upload: Upload = { bytes, begin };
    this.#load.noteBulk();
    this.#uploads.add(upload);
    this.#admit();
    return () => {
      upload.releaseSlot?.();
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
    this.#tasks.length = 0;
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
      else upload.releaseSlot = this.#slots.take(begin);
    }
  }

  #runTasks(untilMs: number): void {
    do this.#tasks.shift()?.();
    while (this.#tasks.length > 0 && this.#bulk.mayGoOn(untilMs));
    if (this.#tasks.length > 0) this.#bulk.add(this.#step);
  }
}
