import type { BulkWork } from "../../bulk-work.ts";
import { machineClock, type TransportClock } from "../../clock.ts";
import type { UploadSlots } from "../../upload-slots.ts";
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
  readonly #uploads: UploadSlots;
  readonly #clock: TransportClock;
  /** Bytes that have arrived in this turn. */
  #bytes = 0;
  /** Undefined while the connection neither has a slot nor waits for one. */
  #releaseSlot: (() => void) | undefined;
  #awaitsSlot = false;
  readonly #step = (): void => {
    this.#bulk.charge(turnBytes);
    this.#resume();
  };

  constructor(
    reading: SocketReading,
    bulk: BulkWork,
    uploads: UploadSlots,
    clock: TransportClock = machineClock,
  ) {
    this.#reading = reading;
    this.#bulk = bulk;
    this.#uploads = uploads;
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
    if (this.#awaitsSlot) return;
    if (this.#releaseSlot !== undefined) return this.#queue();
    this.#awaitsSlot = true;
    this.#releaseSlot = this.#uploads.take(() => this.#queue());
  }

  #finish(): void {
    if (this.#releaseSlot === undefined) return;
    this.#releaseSlot();
    this.#releaseSlot = undefined;
    if (this.#awaitsSlot) this.#queue();
  }

  #queue(): void {
    this.#awaitsSlot = false;
    this.#bulk.add(this.#step);
  }

  /** Reads again, unless the client does not take its answers: then Node does not read either. */
  #resume(): void {
    if (this.#reading.isWriting) this.#clock.after(blockedMs, () => this.#resume());
    else this.#reading.start();
  }
}
