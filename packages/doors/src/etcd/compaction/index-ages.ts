/** A moment at which a member had applied its log up to an index. */
interface Sample {
  readonly atMs: number;
  readonly index: number;
}

/** Ages are too low by at most this fraction, plus the interval between two samples. */
const errorMax = 1 / 20;
/** Thinning leaves less than this, even of ten years with a sample every half second. */
const samplesMax = 1_024;

/**
 * How old the entries of a log are at least, from what one member has seen on its monotonic clock.
 * An entry is committed before any member applies it. So a member that lags, was suspended or has
 * just started takes entries for younger than they are, and never for older.
 */
export class IndexAges {
  /** Oldest first. The indexes grow. */
  #samples: Sample[] = [];

  /** Number of samples that are kept. */
  get size(): number {
    return this.#samples.length;
  }

  /** Notes the applied index. A lower one than before belongs to another log. */
  sample(nowMs: number, index: number): void {
    const last = this.#samples.at(-1)?.index ?? -1;
    if (index === last) return;
    if (index < last) this.#samples = [];
    if (this.#samples.length >= samplesMax) this.#thin(nowMs);
    this.#samples.push({ atMs: nowMs, index });
  }

  /** The time since an index was first seen applied; 0 if it has not been. */
  ageOf(index: number, nowMs: number): number {
    return nowMs - (this.#samples.find((it) => it.index >= index)?.atMs ?? nowMs);
  }

  /** The last index that is at least `ageMs` old; undefined if the samples begin later. */
  indexOfAge(ageMs: number, nowMs: number): number | undefined {
    return this.#samples.findLast(({ atMs }) => nowMs - atMs >= ageMs)?.index;
  }

  /** Drops each sample whose neighbours are close together for their age. */
  #thin(nowMs: number): void {
    const kept: Sample[] = [];
    for (const [at, sample] of this.#samples.entries()) {
      const before = kept.at(-1);
      const after = this.#samples[at + 1];
      const isSpare =
        before && after && after.atMs - before.atMs <= (nowMs - after.atMs) * errorMax;
      if (!isSpare) kept.push(sample);
    }
    this.#samples = kept;
  }
}
