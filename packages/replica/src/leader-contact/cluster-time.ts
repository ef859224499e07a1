import type { NodeId } from "@meridian/consensus";
import type { SteadyClock } from "@meridian/serving";

/** Clocks that differ by no more than this count as equal. */
export const sameMs = 1_000;

/** Bounds on how far a clock is ahead of this member's trusted time; negative if it is behind. */
interface Lead {
  readonly leastMs: number;
  readonly mostMs: number;
}

/**
 * The wall time that a cluster agrees on, so that one bad clock has no effect. The leader compares
 * the clocks of all members, and the followers adopt its time.
 *
 * A reading of another clock is as old as its message. Suppose a follower asks at 12:00:00, and at
 * 12:00:04 receives the answer "12:00:01". The leader's clock now shows between 12:00:01 and
 * 12:00:05, so nothing is proved. A member moves its time only if it lies outside of such bounds,
 * and only as far as the nearer bound.
 */
export class ClusterTime {
  readonly #clock: SteadyClock;
  readonly #leads = new Map<NodeId, Lead>();
  /** Trusted time minus monotonic time, as last seen. It steps when the machine was suspended. */
  #offsetMs: number;
  /** Monotonic time at which the last such step was noticed. */
  #steppedAtMs = -Infinity;

  constructor(clock: SteadyClock) {
    this.#clock = clock;
    this.#offsetMs = clock.wallMs() - clock.nowMs();
  }

  /** This member's unfiltered clock reading, which the leader compares with the other clocks. */
  get ownMs(): number {
    return Math.floor(this.#clock.ownMs());
  }

  /** This member's trusted wall time. */
  get nowMs(): number {
    return Math.floor(this.#clock.wallMs());
  }

  /**
   * On the leader: records a member's clock, which was read after the local monotonic time
   * `sinceMs` (-Infinity if unknown). If a majority agrees on a different time, the leader adopts
   * it. Returns whether the reading differs from the leader's time, so that its age matters.
   */
  hear(member: NodeId, ownMs: number, sinceMs: number): boolean {
    const lead = this.#leadOf(ownMs, sinceMs);
    this.#leads.set(member, lead);
    if (Math.abs(lead.leastMs) <= sameMs) return false;
    this.#joinMajority();
    return true;
  }

  /** On a follower: adopts the leader's time, which it requested at monotonic time `sinceMs`. */
  follow(leaderMs: number, sinceMs: number): void {
    this.#shift(provedMs(this.#leadOf(leaderMs, sinceMs)));
  }

  #joinMajority(): void {
    const aheadMs = this.#clock.ownMs() - this.#clock.wallMs();
    const all = [{ leastMs: aheadMs, mostMs: aheadMs }, ...this.#leads.values()];
    const apart = all.filter((lead) => Math.abs(provedMs(lead)) > sameMs);
    const agreedMs = apart.map(provedMs).find((shiftMs) => {
      const { length } = apart.filter(({ leastMs, mostMs }) => {
        return shiftMs >= leastMs - sameMs && shiftMs <= mostMs + sameMs;
      });
      return length >= 2 && length * 2 > all.length;
    });
    if (agreedMs !== undefined) this.#shift(agreedMs);
  }

  #leadOf(toldMs: number, sinceMs: number): Lead {
    const wallMs = this.#clock.wallMs();
    const nowMs = this.#clock.nowMs();
    if (wallMs - nowMs - this.#offsetMs > sameMs) this.#steppedAtMs = nowMs;
    this.#offsetMs = wallMs - nowMs;
    const leastMs = toldMs - wallMs;
    // The monotonic clock misses a suspension. A reading of unknown age cannot prove that its clock
    // is behind.
    const isAgeKnown = sinceMs > this.#steppedAtMs;
    return { leastMs, mostMs: isAgeKnown ? leastMs + nowMs - sinceMs : Math.max(leastMs, 0) };
  }

  #shift(byMs: number): void {
    this.#leads.clear();
    if (Math.abs(byMs) <= sameMs) return;
    this.#clock.correct(this.#clock.wallMs() + byMs);
    this.#offsetMs = this.#clock.wallMs() - this.#clock.nowMs();
  }
}

/** The part of a lead that no delay explains: the value between its bounds that is nearest to 0. */
function provedMs({ leastMs, mostMs }: Lead): number {
  return Math.min(Math.max(0, leastMs), mostMs);
}
