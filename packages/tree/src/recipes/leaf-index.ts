import { SortedNodes } from "../nodes/siblings.ts";
import type { Znode } from "../nodes/znode.ts";

/**
 * Finds the childless children of a znode without a walk past the others. A znode gets its index
 * when it is first asked for, and loses it with its last child, so indexes are no part of the
 * replicated state. A child takes one pointer.
 */
export class LeafIndex {
  /** Whether there has been an index. Until then, `added` and `removed` need not be called. */
  isUsed = false;
  readonly #indexes = new WeakMap<SortedNodes<Znode>, SortedNodes<Znode>>();

  /** The children of a znode that have none themselves, or undefined if it has no child. */
  below({ children }: Znode): SortedNodes<Znode> | undefined {
    if (children === undefined) return undefined;
    this.isUsed = true;
    return this.#indexes.getOrInsertComputed(children, () => {
      const leaves = new SortedNodes<Znode>();
      children.visit(undefined, (child) => {
        if (child.numChildren === 0) leaves.add(child);
        return true;
      });
      return leaves;
    });
  }

  /** Must be called after a childless node has joined the children of its parent. */
  added(node: Znode, parent: Znode): void {
    this.#of(parent)?.add(node);
    if (parent.numChildren === 1) this.#of(parent.parent)?.remove(parent);
  }

  /** Must be called after a childless node has left them. */
  removed(node: Znode, parent: Znode): void {
    this.#of(parent)?.remove(node);
    if (parent.numChildren === 0) this.#of(parent.parent)?.add(parent);
  }

  #of(node: Znode | undefined): SortedNodes<Znode> | undefined {
    return node?.children && this.#indexes.get(node.children);
  }
}
