import type { SnapshotMark } from "@meridian/consensus";
import type { Clock } from "@meridian/serving";
import type { OpenSnapshot, Storage, ValueRun } from "@meridian/storage";
import { resumableMs } from "@meridian/transport";
import { restAfter } from "./pacing.ts";
import { sendRuns } from "./value-transfer.ts";

/** A leader counts as busy for this long after a write. */
const busyMs = 250;

/**
 * A snapshot with its values, kept for one member. An interrupted transfer goes on with the same
 * snapshot, even if the leader has taken a newer one.
 */
export class SnapshotOffer {
  readonly mark: SnapshotMark;
  readonly #storage: Storage;
  readonly #clock: Clock;
  readonly #file: OpenSnapshot;
  readonly #runs: AsyncIterable<ValueRun>;
  readonly #release: () => void;
  /** Whether an attempt has read all of it, or has failed to. */
  #isSpent = false;
  #cancelEnd: (() => void) | undefined;

  /** Offers the storage's current snapshot, which has this mark. */
  constructor(storage: Storage, clock: Clock, mark: SnapshotMark) {
    this.mark = mark;
    this.#storage = storage;
    this.#clock = clock;
    this.#file = storage.openSnapshot();
    this.#runs = storage.values.runsOf(storage.values.listed);
    this.#release = storage.values.hold(storage.values.listed);
  }

  /** Whether a rest is left to send, and the log still has the entries that follow it. */
  get isResumable(): boolean {
    return !this.#isSpent && this.#storage.log.firstIndex() <= this.mark.index + 1;
  }

  /** Begins an attempt. While clients write, the transfer leaves them most of the processor. */
  records(): AsyncIterable<readonly Uint8Array[]> {
    this.#cancelEnd?.();
    return this.#paced();
  }

  /** Calls `end` once the member has given up waiting for the rest, unless an attempt begins. */
  pause(end: () => void): void {
    this.#cancelEnd = this.#clock.after(resumableMs, end);
  }

  close(): void {
    this.#cancelEnd?.();
    this.#file.close();
    this.#release();
  }

  async *#paced(): AsyncGenerator<readonly Uint8Array[]> {
    const clock = this.#clock;
    const { log } = this.#storage;
    let written = { index: log.lastIndex(), atMs: -Infinity };
    let begunMs = clock.nowMs();
    for await (const batch of this.#batches()) {
      const atMs = clock.nowMs();
      yield batch;
      if (log.lastIndex() !== written.index) written = { index: log.lastIndex(), atMs };
      await restAfter(clock, atMs - written.atMs < busyMs ? atMs - begunMs : 0);
      begunMs = clock.nowMs();
    }
  }

  async *#batches(): AsyncGenerator<readonly Uint8Array[]> {
    try {
      for await (const records of this.#file.read()) yield [...records];
      yield* sendRuns(this.#runs);
      this.#isSpent = true;
    } catch (error) {
      this.#isSpent = true;
      throw error;
    }
  }
}
