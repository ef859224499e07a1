import { type Clock, every, Timings } from "@meridian/serving";

/** A write that waits this long for the disk is slow. A sound disk takes a tenth of it or less. */
const slowMs = 200;
/** A large write is allowed the time that its bytes take at 10 MB/s. */
const bytesPerMs = 10_000;
/** A slow write outlasts ten polls, which is more turns of the event loop than a write needs. */
const pollMs = slowMs / 10;
/**
 * Bounds of the time lost in slow writes. One write adds at most `write`, so a single hiccup raises
 * no `alarm`. At `lasting`, a member whose disk slowed down at the same time has raised its own.
 */
const lostMs = { write: 2_000, alarm: 4_000, lasting: 10_000 };
/** Writes that are polled after a long one: enough fast ones to make up for it. */
const suspectedWrites = lostMs.write / slowMs + 1;
/** Time without a slow write that clears a disk: if the last write was fast, and otherwise. */
const clearMs = { fast: 5_000, idle: 60_000 };

/**
 * Times the log's synced writes, and judges whether the disk is slow.
 *
 * A process that lacks processor time also sees long writes, because it notices their end late. So
 * a long write only raises a suspicion. Later ones are measured in polls of a timer, which fires
 * at most once in a turn of the event loop, however long that turn takes.
 */
export class DiskPace {
  /** Durations of the writes, each with its sync. */
  readonly timings: Timings = new Timings();
  /** The verdict. "lasting" is slow for long enough to compare the disk with those of others. */
  state: "sound" | "slow" | "lasting" = "sound";
  readonly #clock: Clock;
  #beganAtMs = 0;
  /** Number of writes that are still to be polled. */
  #suspected = 0;
  #slowAtMs: number | undefined;
  #wasSlow = false;
  #polledMs = 0;
  #stopPolls: (() => void) | undefined;
  /** Slow writes add their time, and each fast one takes `slowMs` off. */
  #lostMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts timing a write. `end` or `cancel` must follow before the next. */
  begin(): void {
    this.#beganAtMs = this.#clock.nowMs();
    if (this.#suspected === 0) return;
    this.#suspected -= 1;
    this.#polledMs = 0;
    this.#stopPolls = every(this.#clock, pollMs, () => (this.#polledMs += pollMs));
  }

  /** Records that the write, of this many bytes, is durable. */
  end(bytes: number): void {
    const nowMs = this.#clock.nowMs();
    const tookMs = nowMs - this.#beganAtMs;
    if (this.timings.isRead) this.timings.add(tookMs);
    if (this.#stopPolls !== undefined) this.#judge(this.#polledMs - bytes / bytesPerMs, nowMs);
    if (tookMs >= slowMs) this.#suspected = suspectedWrites;
  }

  /** Stops timing a write. */
  cancel(): void {
    this.#stopPolls?.();
    this.#stopPolls = undefined;
  }

  /** Clears the verdict once it is outdated. Call this several times a second. */
  check(nowMs: number): void {
    if (this.#slowAtMs === undefined) return;
    // The write in progress may be slow too.
    const sinceMs = (this.#stopPolls === undefined ? nowMs : this.#beganAtMs) - this.#slowAtMs;
    if (sinceMs < (this.#wasSlow ? clearMs.idle : clearMs.fast)) return;
    this.state = "sound";
    this.#lostMs = 0;
    this.#slowAtMs = undefined;
  }

  #judge(waitedMs: number, nowMs: number): void {
    this.cancel();
    this.#wasSlow = waitedMs >= slowMs;
    if (this.#wasSlow) this.#slowAtMs = nowMs;
    const change = this.#wasSlow ? Math.min(waitedMs, lostMs.write) : -slowMs;
    this.#lostMs = Math.max(0, Math.min(this.#lostMs + change, lostMs.lasting));
    if (this.#lostMs === lostMs.lasting) this.state = "lasting";
    else if (this.#lostMs >= lostMs.alarm) this.state = "slow";
  }
}
