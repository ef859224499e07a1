import type { Clock } from "@meridian/serving";
import type { IMembersRequest } from "@meridian/wire";
import type { Replica } from "../replica.ts";
import type { RecentLeader } from "./recent-leader.ts";

/** A probe is held for at most this long. The port charges it to its sender meanwhile. */
const heldMsMax = 5_000;

/** Pushes a change of leader to other processes: it holds their probes until there is one. */
export class LeaderNews {
  readonly #replica: Replica;
  readonly #leader: RecentLeader;
  readonly #clock: Clock;
  readonly #held = new Set<() => void>();

  constructor(replica: Replica, leader: RecentLeader, clock: Clock) {
    this.#replica = replica;
    this.#leader = leader;
    this.#clock = clock;
    let wasLed = false;
    const onSoftState = (): void => {
      const isLed = replica.soft.leader !== undefined;
      // The steps of an election are no news: each would delay its result by a round trip.
      if (isLed || wasLed) this.release();
      wasLed = isLed;
    };
    replica.listen({ onSoftState });
  }

  /** Resolves with the time for which a probe was held, once its sender has something to learn. */
  hold(
    { term, hasLeader, waitMs = 0 }: Partial<IMembersRequest>,
    signal?: AbortSignal,
  ): Promise<number> {
    const sinceMs = this.#clock.nowMs();
    const isSameTerm = !hasLeader || term === this.#replica.soft.term;
    const isKnown = isSameTerm && hasLeader === (this.#leader.node !== undefined);
    if (!isKnown || waitMs === 0) return Promise.resolve(0);
    return new Promise((resolve) => {
      const release = (): void => {
        cancel();
        signal?.removeEventListener("abort", release);
        this.#held.delete(release);
        // If this process was late, the sender should see that as a delay.
        resolve(Math.min(waitMs, Math.floor(this.#clock.nowMs() - sinceMs)));
      };
      const cancel = this.#clock.after(Math.min(waitMs, heldMsMax), release);
      this.#held.add(release);
      signal?.addEventListener("abort", release);
    });
  }

  /** Whether any process probes this member now. */
  get isHolding(): boolean {
    return this.#held.size > 0;
  }

  /** Answers all probes. */
  release(): void {
    for (const release of this.#held) release();
  }
}
