import type { BulkWork } from "../../pace/bulk-work.ts";
import { machineClock, type TransportClock } from "../../clock.ts";
import type { Uploader, UploadSlot } from "../../pace/upload-slots.ts";
import type { SocketReading } from "../internals.ts";

/**
 * Bytes of large messages that a connection may deliver at once. Node would read up to two
 * megabytes from each, and the requests of others need several turns of the event loop.
 */
const turnBytes = 64 * 1024;
/** How often to check whether a client takes its answers again. */
const blockedMs = 20;
/** Longest wait of a new connection. It may be that of a member that asks for a vote. */
const firstTurnMsMax = 300;

/** Reads the large messages of one connection as bulk work. */
export class ReadTurns {
  readonly #reading: SocketReading;
  readonly #bulk: BulkWork;
  readonly #uploader: Uploader;
  readonly #clock: TransportClock;
  /** Bytes that have arrived in this turn. */
  #bytes = 0;
  /** Undefined while the connection neither has a slot nor waits for one. */
  #slot: UploadSlot | undefined;
  readonly #step = (): void => {
    this.#bulk.charge(turnBytes);
    this.#resume();
  };

  /** `reassure` tells the streams of the connection that the node is the one that waits. */
  constructor(
    reading: SocketReading,
    bulk: BulkWork,
    reassure: () => void,
    clock: TransportClock = machineClock,
  ) {
    this.#reading = reading;
    this.#bulk = bulk;
    this.#uploader = { begin: () => bulk.add(this.#step), reassure };
    this.#clock = clock;
  }

  /** Lets a new connection wait for its turn. */
  begin(): void {
    if (!this.#bulk.isContended) return;
    this.#reading.stop();
    this.#bulk.admit(firstTurnMsMax, () => this.#resume());
  }

  /** Counts a part that has arrived. With it, the connection has `unfinishedBytes` of input. */
  arrived(bytes: number, unfinishedBytes: number): void {
    if (unfinishedBytes <= turnBytes) return this.#finish();
    this.#bytes += bytes;
    if (this.#bytes < turnBytes) return;
    this.#bytes = 0;
    this.#reading.stop();
    if (this.#slot === undefined) this.#slot = this.#bulk.uploads.take(this.#uploader);
    else if (!this.#slot.isAwaited) this.#bulk.add(this.#step);
  }

  #finish(): void {
    if (this.#slot === undefined) return;
    if (this.#slot.isAwaited) this.#bulk.add(this.#step);
    this.#slot.release();
    this.#slot = undefined;
  }

  /** Reads again, unless the client does not take its answers: then Node does not read either. */
  #resume(): void {
    if (this.#reading.isWriting) this.#clock.after(blockedMs, () => this.#resume());
    else this.#reading.start();
  }
}
