import type { ClientProcess } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import type { Committed } from "../recipes/commits.ts";
import type { Surroundings } from "../recipes/workload.ts";

/** A lock, a permit or the claim of an item. */
export interface Owned {
  readonly path: string;
  readonly fencingToken: number;
  readonly lost: AbortSignal;
}

/** Knows who holds which znode. Only its holder may release one, and it must learn of a loss. */
export class Owners {
  readonly #world: Surroundings;
  /** The holds that have not been given back, by path and token. */
  readonly #kept = new Set<string>();

  constructor(world: Surroundings) {
    this.#world = world;
    world.commits.judgeBy((committed) => this.#judge(committed));
  }

  /** Keeps a hold during `use`. Half of the holders that lose it wait to hear of that. */
  async keep(process: ClientProcess, hold: Owned, use: () => Promise<void>): Promise<void> {
    const key = `${hold.path} ${hold.fencingToken}`;
    this.#kept.add(key);
    await use();
    if (!this.has(hold) && process.chance() < 0.5) {
      while (!hold.lost.aborted) await process.runtime.pause(100);
      this.#world.counter.count("lossesHeard");
    }
    this.#kept.delete(key);
  }

  /** Whether the znode of a hold exists. No zone moves here, so its token is its index. */
  has({ path, fencingToken }: Owned): boolean {
    return this.#world.commits.at(path)?.stat.czxid === fencingToken;
  }

  #judge({ change: { kind, path, stat }, isExcused }: Committed): void {
    const isTaken = kind === "deleted" && this.#kept.has(`${path} ${stat.czxid}`);
    must(!isTaken || isExcused, () => `${path} was released by another than its holder`);
  }
}
