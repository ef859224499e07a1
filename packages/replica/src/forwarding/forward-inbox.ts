import type { Forward, ForwardAnswer } from "@meridian/transport";

/** The leader's verdict on forwarded commands. */
export type Intake = "accepted" | "overloaded" | "refused";

type Propose = (commands: readonly Uint8Array[], traceparents?: readonly string[]) => Intake;

/** Sentinel for the next expected number, used once an epoch accepts no more forwards. */
const closed = 0;

/**
 * The leader's side of write forwarding. It accepts each member's forwards strictly in order. After
 * a refusal, it accepts nothing more from the same epoch (go-back-N), so that a session's writes
 * are never reordered.
 *
 * An epoch is valid only in the term in which the member started it. Suppose a member forwards
 * "open session, write 1" to leader A over a stalled link. B becomes leader, accepts the same
 * commands, and the session is closed. Then A becomes leader again and the link recovers. Without
 * this rule, A would open the session again and apply write 1 a second time.
 */
export class ForwardInbox {
  readonly #members = new Map<string, { epoch: number; next: number }>();
  readonly #answers = new Map<string, ForwardAnswer>();

  /**
   * Returns the last response sent to a member. Resend it if frames to that member were lost; it is
   * idempotent and supersedes all earlier responses.
   */
  lastAnswer(to: string): ForwardAnswer | undefined {
    return this.#answers.get(to);
  }

  /**
   * Offers a forward. `propose` returns whether its commands were appended to the log in `term`.
   */
  offer(from: string, forward: Forward, term: number, propose: Propose): ForwardAnswer {
    const answer = this.#take(from, forward, term, propose);
    this.#answers.set(from, answer);
    return answer;
  }

  #take(from: string, forward: Forward, term: number, propose: Propose): ForwardAnswer {
    const known = this.#members.get(from) ?? { epoch: 0, next: 1 };
    this.#members.set(from, known);
    const isNewer = isOfTerm(known.epoch, term)
      ? isOfTerm(forward.epoch, term) && forward.epoch > known.epoch
      : forward.epoch !== known.epoch;
    if (isNewer) {
      known.epoch = forward.epoch;
      known.next = 1;
    }
    if (!isOfTerm(known.epoch, term)) known.next = closed;
    // The refusal includes the known epoch, so that a restarted member, which starts from the
    // term's first epoch, can skip past it.
    const refused = { epoch: known.epoch, number: forward.number, accepted: false };
    if (forward.epoch !== known.epoch) return { ...refused, overloaded: false };
    const { commands, traceparents } = forward;
    const intake = forward.number === known.next ? propose(commands, traceparents) : "refused";
    known.next = intake === "accepted" ? known.next + 1 : closed;
    if (intake !== "accepted") return { ...refused, overloaded: intake === "overloaded" };
    return { epoch: forward.epoch, number: forward.number, accepted: true, overloaded: false };
  }
}

/** Maximum number of epochs that one member may start in a term. */
const epochsPerTerm = 2 ** 20;
/** Higher terms, as after a restore, would give epochs beyond the safe integers. */
const wholeTermsMax = 2 ** 33;
/** Those terms count modulo this. It is a multiple of an era's terms, so no era wraps around. */
const termCycle = 8_000_000_000;

/**
 * Returns the first epoch of a term. An epoch names its term, so a leader can recognize stale
 * forwards. Only the epochs of one term are ordered: a later term may lie in the next cycle.
 */
export function firstEpochOf(term: number): number {
  return (term < wholeTermsMax ? term : term % termCycle) * epochsPerTerm;
}

/** Whether a member started an epoch in `term`. */
export function isOfTerm(epoch: number, term: number): boolean {
  return termOfEpoch(epoch, term) === term;
}

/** Term to which an epoch belongs. `nearTerm` tells in which cycle of terms that is. */
export function termOfEpoch(epoch: number, nearTerm: number): number {
  return nearTerm + Math.floor((epoch - firstEpochOf(nearTerm)) / epochsPerTerm);
}
