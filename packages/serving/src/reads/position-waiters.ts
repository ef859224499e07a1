import { invariant } from "@meridian/transport";
import type { IPosition } from "@meridian/wire";
import type { Refusal } from "../refusal.ts";
import type { Proof } from "../staleness/freshness.ts";

/** A read that is waiting for a cluster's history to be applied up to an index. */
interface Waiter {
  readonly index: number;
  readonly sinceMs: number;
  readonly deadlineAtMs: number;
  /** Whether the caller has left. The wait then ends as "late". */
  readonly isGone?: (() => boolean) | undefined;
  readonly done: (end: WaitEnd) => void;
}

/**
 * How a wait ended. "unheard" means that the cluster had not reached this index when the wait
 * began, so the position belongs to another history.
 */
export type WaitEnd = "reached" | "late" | "unheard";

/** Tracks the reads that are waiting for a position, by cluster. */
export class PositionWaiters {
  readonly #clusters = new Map<string, Waiter[]>();
  /** No read waits for a lower index of a cluster, so most turns need not look at any. */
  readonly #lowest = new Map<string, number>();
  #count = 0;

  /** Whether no reads are waiting. */
  get isEmpty(): boolean {
    return this.#count === 0;
  }

  /** Calls `done` when the wait ends. The caller charges the read in the ledger until then. */
  wait(cluster: string, waiter: Waiter): void {
    this.#lowest.set(cluster, Math.min(waiter.index, this.#lowest.get(cluster) ?? Infinity));
    const waiters = this.#clusters.get(cluster) ?? [];
    this.#clusters.set(cluster, waiters);
    waiters.push(waiter);
    this.#count += 1;
  }

  /** Wakes the reads that are waiting for a cluster to reach `index` or an earlier index. */
  settle(cluster: string, index: number): void {
    if (index < (this.#lowest.get(cluster) ?? Infinity)) return;
    this.#release(cluster, (waiter) => waiter.index <= index, "reached");
  }

  /**
   * Ends waits whose deadline has passed. Also ends a wait if the cluster had still not reached the
   * index after the wait began, because that index belongs to another history.
   */
  expire(nowMs: number, proofOf: (cluster: string) => Proof | undefined): void {
    for (const cluster of this.#clusters.keys()) {
      this.#release(cluster, (it) => it.deadlineAtMs <= nowMs || it.isGone?.() === true, "late");
      const { index, asOfMs } = proofOf(cluster) ?? { index: Infinity, asOfMs: 0 };
      const isVain = (waiter: Waiter): boolean => waiter.index > index && waiter.sinceMs < asOfMs;
      this.#release(cluster, isVain, "unheard");
    }
  }

  #release(cluster: string, due: (waiter: Waiter) => boolean, end: WaitEnd): void {
    const kept: Waiter[] = [];
    const ended: Waiter[] = [];
    let lowest = Infinity;
    for (const waiter of this.#clusters.get(cluster) ?? []) {
      if (due(waiter)) ended.push(waiter);
      else {
        kept.push(waiter);
        lowest = Math.min(lowest, waiter.index);
      }
    }
    if (kept.length === 0) {
      this.#clusters.delete(cluster);
      this.#lowest.delete(cluster);
    } else {
      this.#clusters.set(cluster, kept);
      this.#lowest.set(cluster, lowest);
    }
    this.#count -= ended.length;
    invariant(this.isEmpty === (this.#clusters.size === 0), "every waiting read is counted once");
    for (const waiter of ended) waiter.done(end);
  }
}

/** The refusal of a read whose node has not reached a position in time. */
export function behind(node: string, position: IPosition): Refusal {
  const { cluster, index } = position;
  return {
    code: "STALE",
    message: `${node} did not reach position ${index} of ${cluster} before the deadline`,
    hint: cluster,
  };
}

/** The refusal of a position that its cluster has never reached. */
export function unheardOf({ cluster, index }: IPosition, appliedIndex: number): Refusal {
  const message =
    `the causal token refers to position ${index} of ${cluster}, which has only reached ` +
    `${appliedIndex}: it comes from another platform or from a lost history`;
  return { code: "CAUSALITY_LOST", message };
}
