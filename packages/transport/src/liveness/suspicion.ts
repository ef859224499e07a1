/** The least silence that raises a suspicion. TCP needs 200 ms to resend one lost packet. */
export const patienceMsMin = 400;
/** The number of round trips, or of missed signs of life, that raises a suspicion. */
const missesMax = 4;
/** A longer delay was an outage, and says nothing about the link or the process. */
const delayMsMax = 2_000;
/** A failover takes about this long, so it does not pay to expect longer delays for minutes. */
const lastingMsMax = 1_000;

/**
 * Decides how long a peer may be silent. The patience follows the link: it starts at four round
 * trips, and grows with each delay that the peer has outlived.
 *
 * Suppose a leader stalls for 700 ms, and is replaced. Its next message proves that the election
 * was needless. For some seconds its followers expect worse, and for some minutes the same again.
 */
export class Suspicion {
  /** Smoothed round-trip time; undefined until one is measured. */
  roundTripMs: number | undefined;
  readonly #recent = new FadingPeak(2_000);
  readonly #lasting = new FadingPeak(600_000);

  /** Records a round trip. Delays only ever add to the distance, so a faster one counts at once. */
  measured(tookMs: number): void {
    const before = this.roundTripMs ?? tookMs;
    this.roundTripMs = Math.min(tookMs, before + (tookMs - before) / 8);
  }

  /** Records that a sign of life has arrived `lateMs` after it was due. */
  delayed(lateMs: number, nowMs: number): void {
    this.#recent.add(lateMs, nowMs);
    if (lateMs <= delayMsMax) this.#lasting.add(Math.min(lateMs, lastingMsMax), nowMs);
  }

  /** Records that this process stood still. Its peers often share the cause. */
  stalled(forMs: number, nowMs: number): void {
    this.#recent.add(forMs, nowMs);
  }

  /** The silence after which to suspect a peer that gives a sign of life every `paceMs`. */
  patienceMs(nowMs: number, paceMs: number = 0): number {
    const lastingMs = this.#lasting.at(nowMs);
    const marginMs = Math.min(lastingMs, patienceMsMin);
    const lateMs = Math.max(missesMax * this.#recent.at(nowMs), lastingMs + marginMs);
    const usualMs = missesMax * Math.max(paceMs, this.roundTripMs ?? 0);
    return Math.max(patienceMsMin, usualMs, paceMs + lateMs);
  }
}

/** The largest of some delays, each of which halves as it ages. */
class FadingPeak {
  readonly #halfLifeMs: number;
  #ms = 0;
  #atMs = -Infinity;

  constructor(halfLifeMs: number) {
    this.#halfLifeMs = halfLifeMs;
  }

  add(ms: number, nowMs: number): void {
    if (ms > 0 && ms <= delayMsMax && ms > this.at(nowMs)) {
      this.#ms = ms;
      this.#atMs = nowMs;
    }
  }

  at(nowMs: number): number {
    return this.#ms / 2 ** ((nowMs - this.#atMs) / this.#halfLifeMs);
  }
}
