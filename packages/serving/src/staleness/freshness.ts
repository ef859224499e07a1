import { invariant, Suspensions } from "@meridian/transport";
import type { Clock } from "../clock.ts";
import { isWithin } from "@meridian/tree";
import type { IBackendAge } from "@meridian/wire";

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
/** The age that stands for an unknown one in a message. */
export const ageMaxMs: number = 2 ** 40;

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
  /** By origin, the subtrees that may lag behind it. Each has proofs under `origin + path`. */
  readonly #backends = new Map<string, readonly string[]>();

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

  /**
   * The age of an origin's data as applied up to `appliedIndex`; Infinity if unknown. With `path`,
   * it includes the lag behind the backends at or below that path.
   */
  ageMs(origin: string, appliedIndex: number, nowMs: number, path?: string): number {
    if (path !== undefined && this.#backends.size > 0) {
      const tops = this.#backends.get(origin) ?? [];
      const met = tops.filter((top) => isWithin(path, top) || isWithin(top, path));
      return Math.max(...["", ...met].map((top) => this.ageMs(origin + top, appliedIndex, nowMs)));
    }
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

  /** Records all subtrees of an origin that a backend decides, with their ages at `atMs`. */
  noteBackends(
    origin: string,
    backends: readonly IBackendAge[],
    atMs: number,
    stampMs: number = atMs,
  ): void {
    if (backends.length === 0) return void this.#backends.delete(origin);
    const paths = backends.map(({ path }) => path);
    this.#backends.set(origin, paths);
    for (const { path, index, ageMs } of backends) {
      if (ageMs < ageMaxMs) this.note(origin + path, index, atMs - ageMs, stampMs);
    }
  }

  /** The ages of those subtrees, for forwarding. By default, they follow the latest proofs. */
  backends(origin: string, nowMs: number, appliedIndex: number = Infinity): readonly IBackendAge[] {
    return (this.#backends.get(origin) ?? []).map((path) => {
      const { index = 0, asOfMs = -Infinity } = this.newest(origin + path) ?? {};
      const ageMs =
        index <= appliedIndex ? nowMs - asOfMs : this.ageMs(origin + path, appliedIndex, nowMs);
      const boundMs = Math.min(Math.max(0, Math.ceil(ageMs)), ageMaxMs);
      return { path, index: Math.min(index, appliedIndex), ageMs: boundMs };
    });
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
