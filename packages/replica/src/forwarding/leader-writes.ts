import type { Raft } from "@meridian/consensus";
import type { Intake } from "./forward-inbox.ts";
import type { WriteQueue } from "./write-queue.ts";

/** Maximum size of the commands proposed in one turn, which keeps turns short. */
const proposalBytesMax = 1024 * 1024;

/**
 * Proposes the writes of the leader's own clients. If only one append per follower may be in
 * flight, the next batch waits until the previous one is committed. The followers are busy until
 * then, and everything that arrives meanwhile shares one disk write and one round trip.
 */
export class LeaderWrites {
  readonly #queue: WriteQueue;
  readonly #isGathering: boolean;
  #term = 0;
  /** Index of the entry that must be committed before the next batch is proposed. */
  #awaitedIndex = 0;

  /** With `isGathering`, only one batch is in flight at a time. */
  constructor(queue: WriteQueue, isGathering: boolean) {
    this.#queue = queue;
    this.#isGathering = isGathering;
  }

  /**
   * Proposes the writes that are ready, in `term`. Returns true if more can follow in the next
   * turn.
   */
  propose(
    term: number,
    log: Pick<Raft, "commitIndex" | "lastIndex">,
    intake: (commands: readonly Uint8Array[], traceparents?: readonly string[]) => Intake,
  ): boolean {
    // Pending entries of an earlier term may have been replaced, so there is nothing to wait for.
    if (term !== this.#term) this.#awaitedIndex = 0;
    this.#term = term;
    if (log.commitIndex < this.#awaitedIndex) return false;
    const writes = this.#queue.takeUnsent(proposalBytesMax, term);
    if (writes.length === 0) return false;
    const commands = writes.map(({ bytes }) => bytes);
    if (intake(commands, this.#queue.traceparentsOf(writes)) !== "accepted") {
      this.#queue.rewind(writes);
      return false;
    }
    // Batching gains nothing if more than a full batch is already waiting.
    const hasMore = this.#queue.hasUnsent;
    this.#awaitedIndex = this.#isGathering && !hasMore ? log.lastIndex : 0;
    return hasMore;
  }
}
