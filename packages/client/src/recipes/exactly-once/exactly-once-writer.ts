import { hasCode, MeridianError, unlessExists } from "@meridian/wire";
import { failUnsent } from "../../connection/request-error.ts";
import { MultiError } from "../../operations/result.ts";
import type { MultiOperation } from "../../options.ts";
import { Withdrawal } from "../../routing/submission.ts";
import type { RenewingSessions } from "../recipe-context.ts";
import { needsAcks } from "../waiting/acknowledged.ts";
import { Backoff } from "../waiting/backoff.ts";
import { beginAttempts, PendingWrite, unknownFate } from "./pending-write.ts";

/** A write that must be applied exactly once. */
export interface ExactlyOnceWrite {
  /** Approximate size in bytes. */
  readonly bytes: number;
  /**
   * Whether the write depends on data that `draft` reads. If so, it is sent on its own, and is
   * rebuilt if that data changes.
   */
  readonly isConditional: boolean;
  /** Returns the one or two operations that make up the write. Called for every attempt. */
  draft(): Promise<readonly MultiOperation[]>;
}

interface Job {
  readonly write: ExactlyOnceWrite;
  readonly pending: PendingWrite<void>;
}

/** Time after which an unused record expires. */
const recordTtlMs = 3_600_000;
/** Maximum number of writes in one multi. */
const jobsMax = 60;
const bytesMax = 256 << 10;
/** Limits on the number and total size of queued writes. */
const waitingMax = 16_384;
const waitingBytesMax = 64 << 20;

/**
 * Applies writes exactly once, even if their responses are lost. Each write is a multi that also
 * increments the version of a record, which only this writer uses. After a lost response, the
 * record's version shows whether the write was applied. A retry expects the old version, so the
 * original and the retry cannot both succeed, even if the original arrives late from an expired
 * session. Only one multi is in flight at a time, and writes that arrive in the meantime are
 * batched into the next.
 */
export class ExactlyOnceWriter {
  readonly #renewing: RenewingSessions;
  readonly #folder: string;
  #record = "";
  /** Version of the record, or -1 if it must be created. */
  #version = -1;
  #waiting: Job[] = [];
  #waitingBytes = 0;
  #isBusy = false;

  /** Records are stored below `folder`, which must be in the same cluster as the written nodes. */
  constructor(renewing: RenewingSessions, folder: string) {
    this.#renewing = renewing;
    this.#folder = folder;
  }

  /** Whether the writer is unused and can be dropped. */
  get isIdle(): boolean {
    return !this.#isBusy;
  }

  /**
   * Applies a write exactly once, in the order of the calls.
   * @throws {MeridianError} UNKNOWN if the write may have been applied. Any other error, including
   * the signal's abort reason, means that it was not.
   */
  write(write: ExactlyOnceWrite, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const isFull = this.#waitingBytes > 0 && this.#waitingBytes + write.bytes > waitingBytesMax;
      if (isFull || this.#waiting.length >= waitingMax) {
        throw new MeridianError("OVERLOADED", `${this.#waiting.length} writes are waiting`);
      }
      this.#waiting.push({ write, pending: new PendingWrite(signal, resolve, reject) });
      this.#waitingBytes += write.bytes;
      if (!this.#isBusy) void this.#work();
    });
  }

  /** The path of the record, or "" if there is none. */
  get record(): string {
    return this.#record;
  }

  /** Deletes the record in the background. If that fails, the record expires. */
  dropRecord(): void {
    if (this.#record !== "") this.#renewing.context.client.delete(this.#record).catch(() => {});
    this.#forget();
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    while (this.#waiting.length > 0) {
      const jobs = this.#nextJobs();
      if (jobs.length > 0 && !(await this.#isDoneTogether(jobs))) {
        for (const job of jobs) await this.#finish([job]);
      }
    }
    this.#isBusy = false;
  }

  /** Removes and returns the writes for the next multi. */
  #nextJobs(): readonly Job[] {
    let count = 0;
    let bytes = 0;
    for (const { write } of this.#waiting) {
      const fits = count < jobsMax && bytes + write.bytes <= bytesMax && !write.isConditional;
      if (count > 0 && !fits) break;
      count += 1;
      bytes += write.bytes;
      if (write.isConditional) break;
    }
    this.#waitingBytes -= bytes;
    return this.#waiting.splice(0, count).filter(isOpen);
  }

  /**
   * Applies several writes in one multi. Returns false if the multi was refused, in which case the
   * writes must be sent one by one.
   */
  async #isDoneTogether(jobs: readonly Job[]): Promise<boolean> {
    if (jobs.length === 1) return false;
    try {
      await this.#writeAll(jobs);
      for (const { pending } of jobs) pending.resolve();
      return true;
    } catch (error) {
      if (!hasCode(error, "UNKNOWN")) return false;
      for (const { pending } of jobs) pending.reject(error as Error);
      return true;
    }
  }

  async #finish(jobs: readonly Job[]): Promise<void> {
    try {
      await this.#writeAll(jobs);
      for (const { pending } of jobs) pending.resolve();
    } catch (error) {
      for (const { pending } of jobs) pending.reject(error as Error);
    }
  }

  async #writeAll(jobs: readonly Job[]): Promise<void> {
    const { runtime, pipelines } = this.#renewing.context;
    const backoff = new Backoff(runtime);
    let isUnknown = false;
    let failure: string | undefined;
    const obstacle = (): string | undefined => pipelines.whyPaused(this.#folder) ?? failure;
    while (jobs.some(isOpen)) {
      try {
        const fate = isUnknown ? await this.#fate() : "not done";
        if (fate === "done") return;
        if (fate === "untellable") break;
        await this.#attempt(jobs.filter(isOpen), isUnknown, obstacle);
        return;
      } catch (error) {
        if (hasCode(error, "UNKNOWN")) isUnknown = true;
        if (error instanceof MeridianError) failure = error.description;
        for (const { pending } of jobs) pending.endAttempt(isUnknown);
        if (error instanceof Withdrawal) continue;
        if (!this.#mayRepeat(error, isUnknown, jobs)) throw this.#giveUp(isUnknown, error);
        await backoff.wait(error);
      }
    }
    throw this.#giveUp(isUnknown, new MeridianError("DEADLINE", "all callers canceled the write"));
  }

  /**
   * Sends the multi once.
   * @throws {Withdrawal} if a caller has left, and this attempt has had no effect.
   */
  async #attempt(
    jobs: readonly Job[],
    isUnknown: boolean,
    obstacle: () => string | undefined,
  ): Promise<void> {
    if (this.#version < 0) await this.#createRecord(jobs, obstacle);
    const drafts: MultiOperation[] = [];
    for (const { write } of jobs) drafts.push(...(await write.draft()));
    if (jobs.length === 0 || !jobs.every(isOpen)) throw new Withdrawal();
    const signal = beginAttempts(jobs, isUnknown, obstacle);
    const count = { kind: "set", path: this.#record, data: "", version: this.#version } as const;
    await this.#renewing.context.client.multi([...drafts, count], { signal });
    this.#version += 1;
  }

  #mayRepeat(error: unknown, isUnknown: boolean, jobs: readonly Job[]): boolean {
    if (isUnknown && needsAcks(this.#renewing.context, this.#folder)) return false;
    if (this.#renewing.isPassing(error)) return true;
    if (isOfRecord(error, "BAD_VERSION")) return isUnknown;
    if (isOfRecord(error, "NO_NODE")) {
      // The record has expired, or an operator has deleted it.
      if (!isUnknown) this.#forget();
      return !isUnknown;
    }
    const isConditional = jobs.some(({ write }) => write.isConditional);
    return isConditional && hasCode(error, "BAD_VERSION", "NODE_EXISTS");
  }

  /**
   * The record exists before the first write. Otherwise its absence could mean that the write was
   * not applied, or that an operator has since deleted both.
   */
  async #createRecord(jobs: readonly Job[], obstacle: () => string | undefined): Promise<void> {
    const { client, runtime } = this.#renewing.context;
    for (const { pending } of jobs) pending.explainBy(obstacle);
    this.#record ||= `${this.#folder}/${Buffer.from(runtime.randomBytes(16)).toString("hex")}`;
    const options = { ttlMs: recordTtlMs, parents: true };
    await client.create(this.#record, "", options).catch(unlessExists).catch(failUnsent);
    this.#version = 0;
  }

  /** Determines whether a write was applied. The check is ordered after the write. */
  async #fate(): Promise<"done" | "not done" | "untellable"> {
    const { client } = this.#renewing.context;
    const { stat } = await client.exists(this.#record, { consistency: "strict" });
    const version = stat?.version;
    if (version === this.#version) return "not done";
    // Any other version means that another client has changed or deleted the record.
    if (version !== this.#version + 1) return "untellable";
    this.#version = version;
    return "done";
  }

  /** Abandons a write. It may still be applied later, so the next write uses a new record. */
  #giveUp(isUnknown: boolean, error: unknown): unknown {
    if (!isUnknown) return error;
    this.dropRecord();
    return hasCode(error, "UNKNOWN") ? error : unknownFate("its record cannot be read", error);
  }

  #forget(): void {
    this.#record = "";
    this.#version = -1;
  }
}

/**
 * Whether the multi failed with one of these codes at its last operation, which updates the record.
 */
function isOfRecord(error: unknown, ...codes: readonly MeridianError["code"][]): boolean {
  const last = error instanceof MultiError ? error.parts.at(-1) : undefined;
  return last !== undefined && last !== "" && codes.includes(last);
}

function isOpen({ pending }: Job): boolean {
  return !pending.isSettled;
}
