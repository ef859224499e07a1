import { joinPath, nameOf } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";
import { visitBelow } from "../nodes/subtree-walk.ts";
import type { Znode } from "../nodes/znode.ts";
import type { Census, Span } from "./operation.ts";
import { hasValue } from "./value.ts";

/** Visits the values in the given spans until `visit` returns false. */
export function visitValues(
  nodes: NodeStore,
  spans: readonly Span[],
  visit: (node: Znode) => boolean,
): void {
  for (const span of spans) if (!visitSpan(nodes, span, visit)) return;
}

/** Summarises the values in the given spans. */
export function takeCensus(nodes: NodeStore, spans: readonly Span[]): Census {
  let count = 0;
  let newest = 0;
  visitValues(nodes, spans, ({ mzxid }) => {
    count += 1;
    newest = Math.max(newest, mzxid);
    return true;
  });
  return { count, newest };
}

/** Latest change in the given spans; see `ValueReader.lastChange`. */
export function lastChange(nodes: NodeStore, spans: readonly Span[]): number {
  let newest = 0;
  for (const span of spans) {
    newest = Math.max(newest, nodes.nearest(span.parent)?.pzxid ?? 0);
    visitNodes(nodes, span, ({ mzxid, pzxid }) => {
      newest = Math.max(newest, mzxid, pzxid);
      return true;
    });
  }
  return newest;
}

function visitSpan(nodes: NodeStore, span: Span, visit: (node: Znode) => boolean): boolean {
  return visitNodes(nodes, span, (node) => !hasValue(node) || visit(node));
}

/** Visits all nodes in a span. Returns false if `visit` stopped the iteration. */
function visitNodes(nodes: NodeStore, span: Span, visit: (node: Znode) => boolean): boolean {
  const { parent, from, to, deep } = span;
  let isStopped = false;
  const look = (node: Znode): boolean => {
    if (!visit(node)) isStopped = true;
    return !isStopped;
  };
  nodes.get(parent)?.children?.visit(from === "" ? undefined : joinPath(parent, from), (child) => {
    if (to !== "" && nameOf(child.path) >= to) return false;
    return look(child) && (!deep || visitBelow(child, look));
  });
  return !isStopped;
}
