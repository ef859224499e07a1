import { Suspensions } from "@meridian/transport";
import type { Clock } from "../clock.ts";
import { invariant } from "../invariant.ts";

/** Proof that everything an origin had committed at local time `asOfMs` is at or below `index`. */
export interface Proof {
  readonly index: number;
  readonly asOfMs: number;
}

interface Known {
  /** Time of the newest proof whose index is applied. */
  asOfMs: number;
  /** Proofs whose index has not been applied yet, in ascending order of index and time. */
  waiting: Proof[];
  newest: Proof;
}

/**
 * Maximum number of proofs waiting for their index to be applied. More would not tighten the bound.
 */
const proofsMax = 64;

/**
 * Tracks an upper bound on the age of mirrored data, per origin, without comparing clocks across
 * machines. A consumer sends its own monotonic time, and the producer echoes it with a position.
 * Once that position is applied, the consumer has everything that was committed before the echoed
 * time.
 */
export class Freshness {
  /** Its times include the machine's suspensions, which the monotonic clock misses. */
  readonly #origins = new Map<string, Known>();
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #suspensions: Suspensions;

  constructor(clock: Pick<Clock, "nowMs"> & Partial<Clock>) {
    this.#clock = clock;
    this.#suspensions = new Suspensions(clock);
  }

  /**
   * Records a proof. Both times are on the local monotonic clock: `atMs` is the time that it
   * proves, and `stampMs` the reading of the clock from which that was derived.
   */
  note(origin: string, index: number, atMs: number, stampMs: number = atMs): void {
    if (atMs === -Infinity) return;
    const asOfMs = atMs + this.#suspendedMs() - this.#suspensions.sinceMs(stampMs);
    const proof = { index, asOfMs };
    const known = this.#origins.get(origin);
    if (known === undefined) {
      this.#origins.set(origin, { asOfMs: -Infinity, waiting: [proof], newest: proof });
      return;
    }
    if (asOfMs >= known.newest.asOfMs) known.newest = proof;
    if (asOfMs <= known.asOfMs) return;
    known.waiting = inserted(known.waiting, proof);
  }

  /** The age of an origin's data as applied up to `appliedIndex`; Infinity if unknown. */
  ageMs(origin: string, appliedIndex: number, nowMs: number): number {
    const known = this.#origins.get(origin);
    if (known === undefined) return Infinity;
    let done = 0;
    for (const proof of known.waiting) {
      if (proof.index > appliedIndex) break;
      known.asOfMs = Math.max(known.asOfMs, proof.asOfMs);
      done += 1;
    }
    if (done > 0) known.waiting.splice(0, done);
    return Math.max(0, nowMs + this.#suspensions.totalMs(nowMs) - known.asOfMs);
  }

  /** The latest proof, applied or not, for forwarding to other nodes. */
  newest(origin: string): Proof | undefined {
    const proof = this.#origins.get(origin)?.newest;
    return proof && { index: proof.index, asOfMs: proof.asOfMs - this.#suspendedMs() };
  }

  #suspendedMs(): number {
    return this.#suspensions.totalMs(this.#clock.nowMs());
  }
}

/**
 * Adds a proof to the list. A proof with a later time and no higher index supersedes another. If
 * the list is full, the second-to-last proof is dropped. Dropping the first would mean that none is
 * ever reached while proofs arrive faster than they are applied.
 */
function inserted(waiting: readonly Proof[], proof: Proof): Proof[] {
  const says = (one: Proof, other: Proof): boolean =>
    one.index <= other.index && one.asOfMs >= other.asOfMs;
  if (waiting.some((known) => says(known, proof))) return [...waiting];
  const proofs = waiting.filter((known) => !says(proof, known));
  const place = proofs.findIndex(({ index }) => index > proof.index);
  const at = place < 0 ? proofs.length : place;
  const isInOrder = precedes(proofs[at - 1], proof) && precedes(proof, proofs[at]);
  invariant(isInOrder, "pending freshness proofs increase in index and in time");
  proofs.splice(at, 0, proof);
  if (proofs.length > proofsMax) proofs.splice(proofsMax - 1, 1);
  return proofs;
}

/** Whether one proof precedes another in both index and time. True if either is undefined. */
function precedes(one: Proof | undefined, other: Proof | undefined): boolean {
  if (one === undefined || other === undefined) return true;
  return one.index < other.index && one.asOfMs < other.asOfMs;
}
