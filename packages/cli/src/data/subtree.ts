import type { ChildList, ChildrenOptions, Meridian } from "@meridian/client";

import { failureOf } from "../failure/report.ts";
import { note } from "../output/print.ts";

/** Maximum number of concurrent `children` requests. */
const concurrency = 16;

/** A node's descendants, named by relative paths such as `a/b`. */
export interface Subtree {
  readonly list: ChildList;
  /** Whether part of the subtree could not be listed. The errors are reported on stderr. */
  readonly isPartial: boolean;
}

/**
 * Lists a node's descendants. Nodes are read separately, so the result is not a consistent
 * snapshot. Subtrees that the caller may not read, or that are unavailable, are omitted.
 * @throws {MeridianError} when the node itself cannot be listed.
 */
export async function subtreeOf(
  meridian: Pick<Meridian, "children">,
  path: string,
  options: ChildrenOptions,
): Promise<Subtree> {
  const asked = { ...options, withStats: true };
  const top = await meridian.children(path, asked);
  const base = path === "/" ? "" : path;
  const found = new Map(top.children.map((child) => [child.name, child]));
  let isPartial = false;
  const below = async (name: string): Promise<ChildList["children"]> => {
    try {
      const { children } = await meridian.children(`${base}/${name}`, asked);
      return children.map((child) => ({ ...child, name: `${name}/${child.name}` }));
    } catch (error) {
      const { code, message } = failureOf(error);
      if (code === "INTERNAL") throw error;
      // Another client has deleted the node.
      if (code === "NO_NODE") return [];
      note(`cannot list ${base}/${name}: ${message}`);
      isPartial = true;
      return [];
    }
  };
  for (let level = top.children; level.length > 0;) {
    const parents = level.filter(({ stat }) => stat?.numChildren !== 0);
    const next: ChildList["children"][number][] = [];
    for (let at = 0; at < parents.length; at += concurrency) {
      const some = parents.slice(at, at + concurrency);
      for (const children of await Promise.all(some.map(({ name }) => below(name)))) {
        for (const child of children) next.push(child);
      }
    }
    for (const child of next) found.set(child.name, child);
    level = next;
  }
  const children = [...found.values()].toSorted((a, b) =>
    sortKey(a.name) < sortKey(b.name) ? -1 : 1,
  );
  const names = children.map(({ name }) => name);
  return { list: { ...top, children, names }, isPartial };
}

/** Returns a key that sorts each node directly before its descendants. */
function sortKey(name: string): string {
  return name.replaceAll("/", "\0");
}
