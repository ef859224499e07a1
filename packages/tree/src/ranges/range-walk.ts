import { covers, isWithin, regionTemplate, type ZoneTable } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";
import { visitAfter } from "../nodes/subtree-walk.ts";
import type { Znode } from "../nodes/znode.ts";

/** Nodes, and the table that divides them into ranges. */
export interface RangedNodes {
  readonly nodes: NodeStore;
  readonly zones: ZoneTable;
}

/**
 * Visits the nodes of a range in tree order, until `visit` returns false. It begins after a path,
 * or with the root if that is "". It passes over inner zones without entering them.
 */
export function visitRange(
  { nodes, zones }: RangedNodes,
  prefix: string,
  after: string,
  visit: (node: Znode) => boolean,
): void {
  const parts = prefix.split("/");
  const place = parts.indexOf(regionTemplate);
  const top = nodes.get(place === -1 ? prefix : parts.slice(0, place).join("/") || "/");
  if (top === undefined || (after === "" && place === -1 && !visit(top))) return;
  const { zone } = zones.ownership(prefix);
  const leadsThere = (path: string): boolean => {
    const depth = path.split("/").length;
    return depth < parts.length && covers(parts.slice(0, depth).join("/"), path);
  };
  const starts = [after !== "" && isWithin(after, top.path) ? after : top.path];
  for (let start = starts.pop(); start !== undefined; start = starts.pop()) {
    visitAfter(top, start, (node) => {
      const { path } = node;
      if (zones.ownership(path).zone === zone && (place === -1 || covers(prefix, path)))
        return visit(node);
      if (node.numChildren === 0 || leadsThere(path)) return true;
      starts.push(`${path}/\uffff`);
      return false;
    });
  }
}
