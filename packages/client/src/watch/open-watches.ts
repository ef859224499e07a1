import { parentOf } from "@meridian/zones";
import type { Position } from "../causality/position.ts";

/** The part of an open watch that is needed to order reads and events. */
export interface OrderedWatch {
  readonly path: string;
  readonly isRecursive: boolean;
  close(): void;
  /** Whether all events up to this position have arrived. */
  hasShown(position: Position): boolean;
  /**
   * Resolves with true once the events for all that the client has seen of a path have arrived, and
   * with false if `withinMs` elapses or the signal is aborted.
   */
  catchUp(path: string, withinMs: number, signal?: AbortSignal): Promise<boolean>;
}

/**
 * The open watches of a client, by path. A read and a watch may be served by different nodes, so a
 * read could otherwise overtake an event. Recipes rely on ZooKeeper's ordering guarantee: a client
 * receives the watch event for a change before it can read that change.
 */
export class OpenWatches {
  readonly #byPath = new Map<string, Set<OrderedWatch>>();
  /** Lengths of all paths that have been watched. Only ancestors of these lengths are looked up. */
  readonly #lengths = new Set<number>();

  get isEmpty(): boolean {
    return this.#byPath.size === 0;
  }

  add(watch: OrderedWatch): void {
    this.#lengths.add(watch.path.length);
    const known = this.#byPath.get(watch.path);
    if (known === undefined) this.#byPath.set(watch.path, new Set([watch]));
    else known.add(watch);
  }

  delete(watch: OrderedWatch): void {
    const known = this.#byPath.get(watch.path);
    known?.delete(watch);
    if (known?.size === 0) this.#byPath.delete(watch.path);
  }

  /** Closes all watches. */
  close(): void {
    for (const watches of this.#byPath.values()) for (const watch of watches) watch.close();
  }

  /**
   * Returns the watches that cover a path and have not yet received the change that a read
   * reflects.
   */
  behind(path: string, shown: Position | undefined): readonly OrderedWatch[] {
    const found: OrderedWatch[] = [];
    for (let place = path, depth = 0; ; place = parentOf(place), depth += 1) {
      const watches = this.#lengths.has(place.length) ? this.#byPath.get(place) : undefined;
      for (const watch of watches ?? []) {
        // A watch on the parent reports the creation and deletion of children.
        const isTold = depth <= 1 || watch.isRecursive;
        if (isTold && (shown === undefined || !watch.hasShown(shown))) found.push(watch);
      }
      if (place === "/") return found;
    }
  }
}
