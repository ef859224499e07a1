import type { Znode } from "./znode.ts";

/**
 * Visits the nodes below `top` in tree order (parents first). If `visit` returns false, the walk
 * stops and returns false. The tree must not change during the walk. The walk uses no stack, so a
 * subtree may have any depth.
 */
export function visitBelow(top: Znode, visit: (node: Znode) => boolean): boolean {
  return visitFrom(top, top, undefined, visit);
}

/** Like `visitBelow`, for the nodes that come after a path. The path need not exist. */
export function visitAfter(top: Znode, path: string, visit: (node: Znode) => boolean): boolean {
  const parent = nearestTo(top, path);
  return visitFrom(top, parent, parent.path === path ? undefined : stepTo(parent, path), visit);
}

/** Counts a node's descendants. */
export function countBelow(top: Znode): number {
  let count = 0;
  visitBelow(top, () => (count += 1) > 0);
  return count;
}

/** Counts the nodes of a subtree that have an access control list, a TTL or a session. */
export function countBound(top: Znode): number {
  let count = 0;
  const visit = ({ acl, ttlMs, owner }: Znode): boolean => {
    if ((acl ?? owner) !== undefined || ttlMs > 0) count += 1;
    return true;
  };
  visit(top);
  visitBelow(top, visit);
  return count;
}

/** Returns the node at a path within `top`'s subtree, or its nearest existing ancestor. */
export function nearestTo(top: Znode, path: string): Znode {
  let node = top;
  while (node.path.length < path.length) {
    const child = node.children?.get(stepTo(node, path));
    if (child === undefined) break;
    node = child;
  }
  return node;
}

/** Returns the path of the node's child that leads to the given descendant path. */
function stepTo(node: Znode, path: string): string {
  const slash = path.indexOf("/", node.path.length + 1);
  return slash === -1 ? path : path.slice(0, slash);
}

/**
 * Continues the walk below `top`, beginning with the children of `first` that follow the path
 * `start`.
 */
function visitFrom(
  top: Znode,
  first: Znode,
  start: string | undefined,
  visit: (node: Znode) => boolean,
): boolean {
  let parent: Znode | undefined = first;
  let after = start;
  /** The child to descend into. */
  let inner: Znode | undefined;
  const look = (child: Znode): boolean => {
    if (child.path === after) return true;
    if (!visit(child)) return false;
    if (child.children !== undefined) inner = child;
    return inner === undefined;
  };
  while (parent !== undefined) {
    const isAll: boolean = parent.children?.visit(after, look) ?? true;
    if (!isAll && inner === undefined) return false;
    after = isAll ? parent.path : undefined;
    parent = inner ?? (parent === top ? undefined : parent.parent);
    inner = undefined;
  }
  return true;
}
