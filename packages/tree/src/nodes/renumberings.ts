import { isWithin } from "@meridian/zones";
import { type Jumps, shownAt } from "../authority/jumps.ts";
import { visitAfter } from "./subtree-walk.ts";
import type { ViewTable } from "./view-table.ts";
import type { Znode } from "./znode.ts";

/** One move of a store, whose nodes keep the revisions that its former home has shown. */
interface Renumbering {
  readonly root: string;
  readonly jumps: Jumps;
  /** Its logical time. It has yet to reach the store's nodes that were touched earlier. */
  readonly moment: number;
  /** The last path that `step` has visited. */
  after: string;
}

/**
 * Renumbers the nodes of moved stores lazily. A node is renumbered when it is first read or
 * changed, or when `step` comes to it. No reader can tell that from a renumbering at the moment of
 * the move, so members need not agree on the progress, and a snapshot does not record it.
 */
export class Renumberings {
  readonly #views: ViewTable;
  /** Oldest first, since a store may move again before all its nodes are renumbered. */
  #open: readonly Renumbering[] = [];
  /** Whether `reach` is running. Its own reads of the node call it again. */
  #isReaching = false;

  constructor(views: ViewTable) {
    this.#views = views;
  }

  get isEmpty(): boolean {
    return this.#open.length === 0;
  }

  /** Begins a renumbering. `moment` exceeds that of every view and every node so far. */
  add(top: Znode, jumps: Jumps, moment: number): void {
    this.#open = [...this.#open, { root: top.path, jumps, moment, after: top.path }];
    this.reach(top);
  }

  /** Gives a node the numbers that are due to it. No hash covers them. */
  readonly reach = (node: Znode): void => {
    if (this.#isReaching) return;
    this.#isReaching = true;
    for (const { root, jumps, moment } of this.#open) {
      if (node.touched >= moment || !isWithin(node.path, root)) continue;
      this.#views.keepBefore(node, moment);
      const { czxid = 0, mzxid = 0, pzxid = 0 } = node.former ?? {};
      node.revisions = undefined;
      node.former = {
        czxid: czxid || shownAt(jumps, node.czxid),
        mzxid: mzxid || shownAt(jumps, node.mzxid),
        pzxid: pzxid || shownAt(jumps, node.pzxid),
      };
      node.touched = moment;
    }
    this.#isReaching = false;
  };

  /** Visits the next nodes of the oldest renumbering, and ends it after the last. */
  step(nodes: { get(path: string): Znode | undefined }, nodesMax: number): void {
    const [oldest, ...others] = this.#open;
    if (oldest === undefined) return;
    const top = nodes.get(oldest.root);
    let left = nodesMax;
    const visit = (node: Znode): boolean => {
      this.reach(node);
      oldest.after = node.path;
      return (left -= 1) > 0;
    };
    if (top === undefined || visitAfter(top, oldest.after, visit)) this.#open = others;
  }
}
