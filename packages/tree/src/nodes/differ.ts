import { comparePaths } from "@meridian/zones";

/** A path at which a copy must follow its source. Without `node`, the source has deleted it. */
export interface Difference<Node> {
  readonly path: string;
  readonly node?: Node | undefined;
}

/** The limits of one write to a copy. */
export interface BatchLimits<Item> {
  readonly countMax: number;
  readonly bytesMax: number;
  /** How much an item adds to the count. Defaults to 1. */
  readonly countOf?: (item: Item) => number;
  readonly bytesOf: (item: Item) => number;
  /** Whether two neighbouring items must not share a write. */
  readonly isApart?: (earlier: Item, later: Item) => boolean;
}

/**
 * Returns the writes that make a copy follow a change of its source, in an order that a tree
 * accepts: deletions from the leaves up, then nodes by `rankOf`, and parents first within a rank.
 * `isSame` says whether the copy already has a node, or already lacks a deleted one.
 */
export function differences<Node extends { readonly path: string }>(
  { gone, nodes }: { readonly gone: readonly string[]; readonly nodes: readonly Node[] },
  isSame: (difference: Difference<Node>) => boolean,
  rankOf: (node: Node) => number = () => 0,
): readonly Difference<Node>[] {
  const ranked = nodes.map((node) => ({ path: node.path, node, rank: rankOf(node) }));
  return [
    ...gone.toSorted((a, b) => comparePaths(b, a)).map((path) => ({ path })),
    ...ranked.sort((a, b) => a.rank - b.rank || comparePaths(a.path, b.path)),
  ].filter((difference) => !isSame(difference));
}

/** Splits items into writes, in order. An item that exceeds the limits by itself is alone. */
export function batchesOf<Item>(items: readonly Item[], limits: BatchLimits<Item>): Item[][] {
  const batches: Item[][] = [];
  let batch: Item[] = [];
  let count: number = 0;
  let bytes: number = 0;
  for (const item of items) {
    const last = batch.at(-1);
    const parts = limits.countOf?.(item) ?? 1;
    const size = limits.bytesOf(item);
    const isFull = count + parts > limits.countMax || bytes + size > limits.bytesMax;
    if (last === undefined || isFull || limits.isApart?.(last, item) === true) {
      batch = [];
      count = 0;
      bytes = 0;
      batches.push(batch);
    }
    batch.push(item);
    count = count + parts;
    bytes = bytes + size;
  }
  return batches;
}
