import type { ZnodeView } from "./node-view.ts";
import type { Znode } from "./znode.ts";

/** Tracks the open views. Under memory pressure, the least recently read views are invalidated. */
export class ViewTable {
  /** The views, ordered from least to most recently read. */
  readonly #views = new Set<ZnodeView>();
  readonly #keptMax: number;
  #keptSinceCount = 0;

  /**
   * Creates a table whose views may together hold as many copies as there are nodes, plus
   * `keptMax`.
   */
  constructor(keptMax: number) {
    this.#keptMax = keptMax;
  }

  /** Records that a view is still being read. */
  noteRead(view: ZnodeView): void {
    this.#views.delete(view);
    this.#views.add(view);
  }

  /** Gives each view that has not yet read a node the chance to copy it before it changes. */
  keep(node: Znode, nodeCount: number): void {
    for (const view of this.#views) {
      if (view.ended) this.#views.delete(view);
      else if (node.touched < view.moment) view.keep(node);
    }
    this.#keptSinceCount += this.#views.size;
    if (this.#keptSinceCount > this.#keptMax) this.#relieve(this.#keptMax + nodeCount);
  }

  /**
   * Like `keep`, for a change that dates back to `moment`. It invalidates no view, because it may
   * run while one is read.
   */
  keepBefore(node: Znode, moment: number): void {
    for (const view of this.#views) {
      if (view.ended || view.moment <= node.touched || view.moment >= moment) continue;
      view.keep(node);
      this.#keptSinceCount += 1;
    }
  }

  /** Invalidates the least recently read views until the rest hold at most `max` copies. */
  #relieve(max: number): void {
    let kept = 0;
    for (const view of this.#views) kept += view.keptCount;
    for (const view of this.#views) {
      if (kept <= max) break;
      kept -= view.keptCount;
      view.lose();
      this.#views.delete(view);
    }
    this.#keptSinceCount = 0;
  }
}
