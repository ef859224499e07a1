import type { Position } from "../causality/position.ts";

/** An open watch, as far as the order of reads and events is concerned. */
export interface OrderedWatch {
  readonly path: string;
  readonly isRecursive: boolean;
  close(): void;
  /** All events up to this place in history have come. */
  hasShown(position: Position): boolean;
  /**
   * Resolves when the events of all that the client has seen have come, after `withinMs`, or when
   * the signal is aborted.
   */
  catchUp(withinMs: number, signal?: AbortSignal): Promise<void>;
}

/**
 * The open watches of a client, by path. A read may be answered by another node than the one that
 * serves a watch, and before it. Recipes rest on the opposite, as ZooKeeper promises it: who sees a
 * change by reading has been told of it by the watch before.
 */
export class OpenWatches {
  readonly #byPath = new Map<string, Set<OrderedWatch>>();
  /** Lengths of the paths that watches have had. No other ancestor is looked up. */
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

  /** Ends them all. */
  close(): void {
    for (const watches of this.#byPath.values()) for (const watch of watches) watch.close();
  }

  /** Those that are told of what happens at a path, and have yet to hear what it shows. */
  behind(path: string, shown: Position | undefined): readonly OrderedWatch[] {
    const found: OrderedWatch[] = [];
    for (let place = path, depth = 0; ; place = parentOf(place), depth += 1) {
      const watches = this.#lengths.has(place.length) ? this.#byPath.get(place) : undefined;
      for (const watch of watches ?? []) {
        // A watch of the parent hears of the children that come and go.
        const isTold = depth <= 1 || watch.isRecursive;
        if (isTold && (shown === undefined || !watch.hasShown(shown))) found.push(watch);
      }
      if (place === "/") return found;
    }
  }
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
