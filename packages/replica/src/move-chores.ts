import type { Clock } from "@meridian/serving";
import type { Tree } from "@meridian/tree";

/** Nodes that one step visits, which takes a few milliseconds. */
const stepNodes = 1_000;
/** Time between two steps, in which the member serves its clients. */
const gapMs = 1;

/**
 * Does the work of a move that visits a whole zone, in steps beside the commands. It counts the
 * zones that are sealed, whose digest the next table compares, and renumbers the stores that have
 * moved. Neither changes what a reader sees, so each member goes at its own pace.
 */
export class MoveChores {
  readonly #clock: Pick<Clock, "after">;
  readonly #tree: () => Tree;
  /** The sealed zones that are yet to be counted. */
  #uncounted: string[] = [];
  #isRunning = false;
  #isStopped = false;

  constructor(clock: Pick<Clock, "after">, tree: () => Tree) {
    this.#clock = clock;
    this.#tree = tree;
  }

  /** Begins the work that the tree's zone table calls for. A small tree has none. */
  begin(): void {
    const { nodeCount, holding, stores } = this.#tree();
    if (nodeCount <= stepNodes && !stores.isRenumbering) return;
    this.#uncounted = holding.zones.zones.flatMap((it) => (it.moving ? it.prefix : []));
    if (!this.#isRunning) this.#goOn();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #goOn(): void {
    this.#isRunning = this.#uncounted.length > 0 || this.#tree().stores.isRenumbering;
    if (this.#isRunning) this.#clock.after(gapMs, () => this.#step());
  }

  #step(): void {
    if (this.#isStopped) return;
    const { ranges, stores } = this.#tree();
    const [prefix] = this.#uncounted;
    if (prefix === undefined) stores.renumber(stepNodes);
    else if (!ranges.prepareDigest(prefix, stepNodes)) this.#uncounted.shift();
    this.#goOn();
  }
}
