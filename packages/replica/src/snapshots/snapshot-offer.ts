import type { Configuration, SnapshotMark } from "@meridian/consensus";
import type { Clock } from "@meridian/serving";
import type { OpenSnapshot, Storage } from "@meridian/storage";
import { resumableMs } from "@meridian/transport";
import { notedIn } from "../membership/abilities-note.ts";
import { restAfter } from "./pacing.ts";
import { isInlineUnder } from "./value-balance.ts";
import { sendInOrder, sendRuns } from "./value-transfer.ts";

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
  readonly #sendValues: () => AsyncIterable<readonly Uint8Array[]>;
  readonly #release: () => void;
  /** Whether an attempt has read all of it, or has failed to. */
  #isSpent = false;
  #cancelEnd: (() => void) | undefined;

  /** Offers the storage's current snapshot, which has this mark, to a member of `group`. */
  constructor(storage: Storage, clock: Clock, mark: SnapshotMark, group: Configuration) {
    this.mark = mark;
    this.#storage = storage;
    this.#clock = clock;
    this.#file = storage.openSnapshot();
    const values = isInlineUnder(mark.configuration) ? [] : storage.values.listed;
    const runs = notedIn(group).includes("value-runs") ? storage.values.runsOf(values) : undefined;
    this.#sendValues = () => (runs ? sendRuns(runs) : sendInOrder(values));
    this.#release = storage.values.hold(values);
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
      yield* this.#sendValues();
      this.#isSpent = true;
    } catch (error) {
      this.#isSpent = true;
      throw error;
    }
  }
}
