import type { Clock, Log } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import { Delays } from "@meridian/transport";

/** The dependencies of `FileCare`. */
export interface FileCareOptions {
  readonly storage: Pick<Storage, "damage" | "verify">;
  /** Writes all files anew from memory. */
  readonly rewrite: () => Promise<void>;
  /** Pause between two passes over the files, and before the first. */
  readonly pauseMs: number;
  readonly clock: Pick<Clock, "nowMs">;
  readonly log: Log;
}

/** Bytes that are verified per sweep, which makes 4 MiB a second. */
const sweepBytes = 1024 * 1024;
/** Minimum and maximum pause after a rewrite, before a finding starts the next one. */
const repairs = { minMs: 1_000, maxMs: 300_000, growth: 2 };

/**
 * Keeps a running member's files fit for a restart. A file is otherwise read only by a restart or
 * for a lagging member, so damage could gather unseen on every member. This class reads the files
 * back slowly, and has them rewritten from memory when it or any other reader finds damage.
 */
export class FileCare {
  /** Number of times that damage was found since the member started. */
  damagesFound = 0;
  readonly #options: FileCareOptions;
  #pass: AsyncGenerator<number, void> | undefined;
  #passAtMs: number;
  /** Bytes that may still be read. A large file makes it negative, which delays the next. */
  #allowedBytes = 0;
  #isReading = false;
  /** Whether the storage's present damage has been counted and logged. */
  #isTold = false;
  #isRepairing = false;
  #repairAtMs = -Infinity;
  readonly #delays = new Delays(repairs);
  #isStopped = false;

  constructor(options: FileCareOptions) {
    this.#options = options;
    // The start of the member has just read everything.
    this.#passAtMs = options.clock.nowMs() + options.pauseMs;
  }

  /** Does the work that is due. Call this four times a second. */
  sweep(): void {
    const { storage, clock, log } = this.#options;
    const { damage } = storage;
    if (damage !== undefined && !this.#isTold) {
      this.damagesFound += 1;
      log.error(
        { error: damage },
        "found a damaged file: rewriting it from memory; check the disk",
      );
    }
    this.#isTold = damage !== undefined;
    if (this.#isRepairing || this.#isReading) return;
    if (damage !== undefined) {
      if (clock.nowMs() >= this.#repairAtMs) void this.#repair();
    } else if (clock.nowMs() >= this.#passAtMs) void this.#read();
  }

  /** Ends the current pass, which closes the file that it is reading. */
  stop(): void {
    this.#isStopped = true;
    this.#pass?.return().catch((error: unknown) => this.#tellUnchecked(error));
  }

  async #read(): Promise<void> {
    const { storage, clock, pauseMs } = this.#options;
    const pass = (this.#pass ??= storage.verify());
    let isOver = false;
    this.#isReading = true;
    this.#allowedBytes += sweepBytes;
    try {
      while (this.#allowedBytes > 0 && !isOver) {
        const step = await pass.next();
        if (step.done === true) isOver = true;
        else this.#allowedBytes -= step.value;
      }
    } catch (error) {
      isOver = true;
      this.#tellUnchecked(error);
    }
    this.#isReading = false;
    if (!isOver) return;
    this.#pass = undefined;
    this.#allowedBytes = 0;
    this.#passAtMs = clock.nowMs() + pauseMs;
  }

  async #repair(): Promise<void> {
    const { rewrite, clock, log } = this.#options;
    this.#isRepairing = true;
    try {
      await rewrite();
      log.info({}, "repaired the damaged files");
      this.#isTold = false;
      this.#delays.reset();
    } catch (error) {
      if (this.#isStopped) return;
      log.error({ error: String(error) }, "cannot repair the damaged files yet: avoid a restart");
      this.#delays.attempts += 1;
    }
    this.#repairAtMs = clock.nowMs() + this.#delays.ceilingMs;
    this.#isRepairing = false;
  }

  #tellUnchecked(error: unknown): void {
    this.#options.log.warn({ error: String(error) }, "could not verify the member's files");
  }
}
