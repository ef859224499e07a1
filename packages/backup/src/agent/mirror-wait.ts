import type { FleetStatus } from "@meridian/admin";
import { Directory } from "@meridian/client/rules";
import { isWithin } from "@meridian/tree";
import type { Part } from "./parts.ts";
import { type BackupWorld, pause } from "./world.ts";

/** Longest wait for a mirror. A failover of its origin takes less. */
const patienceMs = 10_000;
/** The pauses between two attempts. */
const pauseMsMin = 100;
const pauseMsMax = 1_000;

/** Ends an attempt whose snapshot would be too old, before it has written anything. */
class StaleSnapshotError extends Error {}

/**
 * Makes a single backup have every write that was acknowledged before it began.
 *
 * Suppose the backup begins at 12:00:00, and its node's mirror of us-west is 300 ms old. The
 * snapshot could lack a write of 11:59:59.9, so it is dropped. One that is opened at 12:00:00.4,
 * with the same age, has that write.
 */
export class MirrorWait {
  /** The clusters whose last writes the accepted snapshot may lack. */
  lagging: readonly string[] = [];
  readonly #world: BackupWorld;
  readonly #homes: ReadonlySet<string>;
  readonly #signal: AbortSignal;
  readonly #begunMs: number;
  /** How long after the beginning the present attempt began. */
  #waitedMs = 0;
  #pauseMs = 0;

  /** `homes` are the clusters that count, beside the one that serves the snapshot. */
  constructor(world: BackupWorld, homes: ReadonlySet<string>, signal: AbortSignal) {
    this.#world = world;
    this.#homes = homes;
    this.#signal = signal;
    this.#begunMs = world.runtime.nowMs();
  }

  /** Repeats `attempt`, which must pass its snapshot's ages to `judge`, until that accepts one. */
  async run<T>(attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      this.#waitedMs = this.#world.runtime.nowMs() - this.#begunMs;
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof StaleSnapshotError)) throw error;
      }
      await pause(this.#world, this.#pauseMs, this.#signal);
    }
  }

  /** Takes a snapshot's ages, its own cluster's first. Ends the attempt if waiting may help. */
  judge(ages: readonly { readonly origin: string; readonly ageMs: number }[]): void {
    const late = ages.filter(({ origin, ageMs }, at) => {
      return (at === 0 || this.#homes.has(origin)) && ageMs > this.#waitedMs;
    });
    this.lagging = late.map(({ origin }) => origin);
    const awaited = late.filter(({ ageMs }) => ageMs <= patienceMs);
    if (awaited.length === 0 || this.#signal.aborted) return;
    const missingMs = Math.max(...awaited.map(({ ageMs }) => ageMs)) - this.#waitedMs;
    this.#pauseMs = Math.min(pauseMsMin + missingMs, pauseMsMax);
    throw new StaleSnapshotError();
  }
}

/** The clusters that write what a part is meant to have. A cluster's part needs no mirror. */
export function writersOf(part: Part, path: string, fleet: FleetStatus): ReadonlySet<string> {
  if (part.cluster !== undefined) return new Set();
  if (fleet.zones === undefined) return new Set(Object.keys(fleet.clusters));
  const { zones, regions } = new Directory({ nodes: fleet.nodes, zones: fleet.zones }, "", () => 0);
  const roots = [path, ...zones.roots(regions).filter((root) => isWithin(root, path))];
  // Every region writes an eventual zone.
  return new Set(roots.flatMap((root) => zones.ownership(root).cluster ?? regions));
}
