import type { Message, Persist, PersistMark } from "@meridian/consensus";
import { type Storage, StorageError, type Write } from "@meridian/storage";
import { invariant } from "@meridian/transport";
import type { DiskPace } from "./health/disk-pace.ts";

/**
 * Maximum size of the entries in one disk write. Checksumming and copying them blocks the event
 * loop for milliseconds.
 */
const writeBytesMax = 4 * 1024 * 1024;

/**
 * Number of consecutive checks for which a write may stay unfinished before the disk is considered
 * to be failing.
 */
const checksMax = 12;

/** Writes that become durable together. */
interface Batch {
  readonly write: Write;
  readonly bytes: number;
  readonly send: readonly Message[];
  readonly mark: PersistMark;
}

/** A completed durable write, as reported to the replica's loop. */
export interface DurableBatch {
  readonly mark: PersistMark;
  readonly send: readonly Message[];
  /** Whether the log was replaced by a snapshot. */
  readonly reset: boolean;
}

/**
 * Makes the core's writes durable, one disk write at a time. Everything requested while the disk is
 * busy goes into the next write, so one fsync serves all of it (group commit).
 */
export class Persister {
  readonly #pace: DiskPace | undefined;
  readonly #storage: Storage;
  readonly #onDurable: (batch: DurableBatch) => void;
  readonly #onFailure: (error: unknown) => void;
  readonly #later: (task: () => void) => void;
  readonly #queue: Batch[] = [];
  /** Sequence number of the newest queued write. */
  #sequence = 0;
  #busy = false;
  #stalled = false;
  /** Number of `check` calls since a write last became durable. */
  #checks = 0;
  #stopped = false;

  constructor(
    storage: Storage,
    onDurable: (batch: DurableBatch) => void,
    onFailure: (error: unknown) => void,
    later: (task: () => void) => void,
    pace?: DiskPace,
  ) {
    this.#pace = pace;
    this.#storage = storage;
    this.#onDurable = onDurable;
    this.#onFailure = onFailure;
    this.#later = later;
  }

  /** Whether the disk is full or failing. Queued writes are retried until they succeed. */
  get stalled(): boolean {
    return this.#stalled || this.isFailing;
  }

  /** Whether a write has been waiting for several seconds on a full or stalled disk. */
  get isFailing(): boolean {
    return this.#checks >= checksMax;
  }

  /**
   * Checks for a stalled write. Call this four times a second. It counts calls, so that a pause of
   * the process is not mistaken for a stall.
   */
  check(): void {
    if (this.#busy) this.#checks += 1;
  }

  /** Queues a write. Callbacks run in the order in which the writes were queued. */
  push(persist: Persist): void {
    const { hardState, entries, reset, send, mark } = persist;
    invariant(
      mark.sequence > this.#sequence,
      "writes reach the disk in the order in which the core issued them",
    );
    this.#sequence = mark.sequence;
    const last = this.#queue.at(-1);
    let bytes = 0;
    for (const { data } of entries) bytes += data.byteLength;
    const batch = { write: { hardState, entries, reset }, bytes, send, mark };
    const hasRoom = last !== undefined && last.bytes + bytes <= writeBytesMax;
    if (hasRoom && extendsWrite(last.write, persist)) {
      this.#queue[this.#queue.length - 1] = {
        write: {
          hardState: hardState ?? last.write.hardState,
          entries: entries.length === 0 ? last.write.entries : last.write.entries.concat(entries),
          reset: last.write.reset,
        },
        bytes: last.bytes + bytes,
        send: send.length === 0 ? last.send : last.send.concat(send),
        mark,
      };
    } else {
      this.#queue.push(batch);
    }
    if (!this.#busy) this.#next();
  }

  /** Stops all callbacks. */
  stop(): void {
    this.#stopped = true;
    this.#pace?.cancel();
  }

  /** Starts the next disk write. Batches before it that have nothing to write are durable now. */
  #next(): void {
    this.#busy = true;
    for (let batch = this.#queue.shift(); batch !== undefined; batch = this.#queue.shift()) {
      if (!isEmpty(batch.write)) return this.#write(batch);
      this.#report(batch);
    }
    this.#busy = false;
  }

  /** Performs a write. A write refused for lack of space has not started, so it can be retried. */
  #write(batch: Batch): void {
    if (this.#stopped) return;
    // A write without entries has no sync, or several for a vote.
    const pace = batch.write.entries.length > 0 ? this.#pace : undefined;
    pace?.begin();
    this.#storage.write(batch.write).then(
      () => {
        pace?.end(batch.bytes);
        this.#stalled = false;
        this.#report(batch);
        return this.#next();
      },
      (error: unknown) => {
        pace?.cancel();
        if (this.#stopped) return;
        if (!(error instanceof StorageError && error.retryable)) return this.#onFailure(error);
        this.#stalled = true;
        this.#later(() => this.#write(batch));
      },
    );
  }

  #report({ mark, send, write }: Batch): void {
    this.#checks = 0;
    if (!this.#stopped) this.#onDurable({ mark, send, reset: write.reset !== undefined });
  }
}

function isEmpty(write: Write): boolean {
  return write.hardState === undefined && write.entries.length === 0 && write.reset === undefined;
}

/**
 * Whether a `Persist` can be merged into the previous write. Consecutive entries can be merged;
 * replaced entries and snapshots start a new write.
 */
function extendsWrite(before: Write, persist: Persist): boolean {
  if (persist.reset !== undefined) return false;
  const [first] = persist.entries;
  if (first === undefined) return true;
  const last = before.entries.at(-1);
  return last === undefined ? before.reset === undefined : first.index === last.index + 1;
}
