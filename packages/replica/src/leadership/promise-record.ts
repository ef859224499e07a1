import type { Message, RaftOptions } from "@meridian/consensus";
import type { ReplicaOptions, ReplicaTiming } from "../replica-options.ts";

/**
 * Fraction by which a member's clock may run slower than another's before a lease becomes unsafe.
 */
const clockMargin = 0.25;
/** The longest promise. It bounds how long a mistaken setting delays votes after its correction. */
const promiseMsMax = 2_000;

/**
 * Keeps on disk for how long this member promises not to vote, so that a promise outlasts a restart
 * with other settings.
 *
 * Suppose 1 leads, and 2 has just promised it 900 ms. Then 2 restarts with `reads: quorum`. Without
 * the record it would vote for 3 at once, while 1 still serves reads under its lease.
 */
export class PromiseRecord {
  readonly #storage: ReplicaOptions["storage"];
  readonly #promiseMs: number;
  /** Cancels an update of the record that is not due yet. */
  readonly stop: () => void = () => {};

  /** Records a longer promise at once, and a shorter one when the recorded one has run out. */
  constructor(
    { storage, timing, clock }: Pick<ReplicaOptions, "storage" | "timing" | "clock">,
    onFailure: (error: unknown) => void,
  ) {
    this.#storage = storage;
    this.#promiseMs = promiseMsOf(timing);
    const { promiseMs: owedMs = 0 } = storage.member;
    if (owedMs === this.#promiseMs) return;
    this.stop = clock.after(owedMs > this.#promiseMs ? owedMs : 0, () => {
      storage.recordPromise(this.#promiseMs).catch(onFailure);
    });
  }

  /** Returns the message, without its promise if the record does not cover that yet. */
  covered(message: Message): Message {
    if (message.type !== "heartbeat-answer" || message.leaseMs === undefined) return message;
    const isCovered = (this.#storage.member.promiseMs ?? 0) >= this.#promiseMs;
    return isCovered ? message : { ...message, leaseMs: undefined };
  }
}

/** The Raft core's options for the promises of this run, and for those that are still owed. */
export function promiseOptions(
  timing: ReplicaTiming,
  owedMs: number = 0,
): Pick<RaftOptions, "leaseMs" | "owedTicks"> {
  const leaseMs = Math.floor(promiseMsOf(timing) * (1 - clockMargin));
  return { leaseMs: leaseMs || undefined, owedTicks: Math.ceil(owedMs / timing.tickMs) };
}

/** A follower may count its first tick right after a heartbeat, so one tick is subtracted. */
function promiseMsOf({ reads, leaseTicks, tickMs }: ReplicaTiming): number {
  return reads === "lease" ? Math.min((leaseTicks - 1) * tickMs, promiseMsMax) : 0;
}
