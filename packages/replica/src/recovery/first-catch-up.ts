import type { Clock } from "@meridian/serving";
import type { Replica } from "../replica.ts";

/**
 * Determines when a starting member's tree has first caught up with its cluster.
 *
 * A member with data needs the entries that its own disk marks as committed, so it can catch up
 * without a leader. A member without data needs the entries that the leader had committed when it
 * sent its first append. Until then, the member would report long-existing nodes as missing.
 */
export class FirstCatchUp {
  readonly #replica: Replica;
  readonly #clock: Clock;
  readonly #startedAtMs: number;
  /** The commit index on disk at startup; undefined for a member without data. */
  readonly #storedCommit: number | undefined;
  #isDone = false;

  /** `replica` must not have run a turn yet. */
  constructor(replica: Replica, clock: Clock) {
    const { commitIndex, recovering } = replica.status();
    this.#replica = replica;
    this.#clock = clock;
    this.#startedAtMs = clock.nowMs();
    this.#storedCommit = recovering || commitIndex === 0 ? undefined : commitIndex;
    replica.listen({ onStanding: () => this.#review() });
  }

  /**
   * Whether the tree has caught up at least once. Remains true if the member falls behind later.
   */
  get isDone(): boolean {
    this.#review();
    return this.#isDone;
  }

  #review(): void {
    this.#isDone ||= this.#hasCaughtUp();
  }

  #hasCaughtUp(): boolean {
    const { tree, contact, isSettled } = this.#replica;
    if (tree.cluster === "") return false;
    if (tree.appliedIndex >= (this.#storedCommit ?? contact.firstCommit ?? Infinity)) return true;
    // A leader receives no entries, and neither does a member that needs only a snapshot.
    const nowMs = this.#clock.nowMs();
    const ageMs = contact.freshness.ageMs(tree.cluster, tree.appliedIndex, nowMs);
    return isSettled || ageMs <= nowMs - this.#startedAtMs;
  }
}
