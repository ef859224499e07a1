import type { Position, Tree } from "@meridian/tree";
import type { RegisteredWatch } from "./registered-watch.ts";

/** The watches that wait for one cluster, and the cursor at which they were last looked at. */
interface Waiting {
  cursor: Position | undefined;
  readonly watches: Map<RegisteredWatch, Position>;
}

/** The live watches that resumed from a position that this node's mirror has yet to reach. */
export class EarlyWatches {
  readonly #byCluster = new Map<string, Waiting>();

  get isEmpty(): boolean {
    return this.#byCluster.size === 0;
  }

  add(watch: RegisteredWatch, position: Position): void {
    const waiting = this.#byCluster.get(position.cluster) ?? {
      cursor: undefined,
      watches: new Map(),
    };
    this.#byCluster.set(position.cluster, waiting);
    waiting.watches.set(watch, position);
  }

  delete(watch: RegisteredWatch): void {
    for (const [cluster, { watches }] of this.#byCluster) {
      if (watches.delete(watch) && watches.size === 0) this.#byCluster.delete(cluster);
    }
  }

  /** Removes and returns the positions that the tree has reached, each with its watch. */
  takeReached(tree: Tree): readonly (readonly [RegisteredWatch, Position])[] {
    const reached: [RegisteredWatch, Position][] = [];
    for (const [cluster, waiting] of this.#byCluster) {
      const cursor = tree.cursors().get(cluster);
      if (cursor === waiting.cursor) continue;
      waiting.cursor = cursor;
      for (const [watch, position] of waiting.watches) {
        if (!isAtOrPast(cursor, position)) continue;
        waiting.watches.delete(watch);
        reached.push([watch, position]);
      }
      if (waiting.watches.size === 0) this.#byCluster.delete(cluster);
    }
    return reached;
  }
}

/** Whether a position is at or past another of the same cluster. A missing one is at index 0. */
export function isAtOrPast(position: Position | undefined, other: Position): boolean {
  const { incarnation = other.incarnation, index = 0 } = position ?? {};
  return incarnation === other.incarnation ? index >= other.index : incarnation > other.incarnation;
}
