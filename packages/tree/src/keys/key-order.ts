import { joinPath, nameOf } from "@meridian/zones";
import { SortedNodes } from "../nodes/siblings.ts";
import type { Znode } from "../nodes/znode.ts";
import { partOfName } from "./key-path.ts";

/** A directory's position below its root, which determines how its names are decoded. */
export interface Depth {
  readonly isTop: boolean;
  readonly isRest: boolean;
}

/** A child, keyed by its key segment. The field is `path` because `SortedNodes` sorts by it. */
interface Segment {
  readonly path: string;
  readonly node: Znode;
}

/**
 * The key order of one directory. `segments` is undefined as long as every name equals its key
 * segment.
 */
interface Order extends Depth {
  readonly segments: SortedNodes<Segment> | undefined;
}

/**
 * Minimum number of children for which the order is cached. Smaller directories are sorted again
 * for each walk.
 */
const keptChildrenMin = 32;

/**
 * Orders the children of directories bytewise by key segment. For plain ASCII names, this is the
 * same as tree order. A directory with other names gets a second index when it is first walked, so
 * that reading a page of binary keys takes time proportional to the page size.
 */
export class KeyOrder {
  #orders: WeakMap<SortedNodes<Znode>, Order> | undefined;

  /**
   * Visits the children starting at a segment. If `visit` returns false, stops and returns false.
   */
  visit(
    { path, children }: Znode,
    depth: Depth,
    from: string,
    visit: (part: string, child: Znode) => boolean,
  ): boolean {
    if (children === undefined) return true;
    const { segments } = this.#orderOf(children, depth);
    if (segments !== undefined) return segments.visit(from, (each) => visit(each.path, each.node));
    return children.visit(joinPath(path, from), (child) => {
      const part = partOf(child, depth);
      return part === undefined || visit(part, child);
    });
  }

  /** Updates the order. Call this after adding a node to its parent. */
  add(children: SortedNodes<Znode>, node: Znode): void {
    const order = this.#orders?.get(children);
    const part = order && partOf(node, order);
    if (order === undefined || part === undefined) return;
    if (order.segments !== undefined) order.segments.add({ path: part, node });
    else if (part !== nameOf(node.path)) this.#orders?.delete(children);
  }

  /** Updates the order. Call this when removing a node from its parent. */
  remove(children: SortedNodes<Znode>, node: Znode): void {
    const order = this.#orders?.get(children);
    const part = order?.segments && partOf(node, order);
    const segment = part === undefined ? undefined : order?.segments?.get(part);
    if (segment !== undefined) order?.segments?.remove(segment);
  }

  #orderOf(children: SortedNodes<Znode>, depth: Depth): Order {
    const { isTop, isRest } = depth;
    const known = this.#orders?.get(children);
    if (known?.isTop === isTop && known.isRest === isRest) return known;
    const isPlain = children.visit(undefined, (child) => {
      const name = nameOf(child.path);
      return (partOfName(name, isTop, isRest) ?? name) === name;
    });
    const order = { isTop, isRest, segments: isPlain ? undefined : segmentsOf(children, depth) };
    if (children.size >= keptChildrenMin) (this.#orders ??= new WeakMap()).set(children, order);
    return order;
  }
}

function segmentsOf(children: SortedNodes<Znode>, depth: Depth): SortedNodes<Segment> {
  const segments = new SortedNodes<Segment>();
  children.visit(undefined, (node) => {
    const part = partOf(node, depth);
    if (part !== undefined) segments.add({ path: part, node });
    return true;
  });
  return segments;
}

function partOf({ path }: Znode, { isTop, isRest }: Depth): string | undefined {
  return partOfName(nameOf(path), isTop, isRest);
}
