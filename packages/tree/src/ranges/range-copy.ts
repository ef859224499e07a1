import { comparePaths, parentOf } from "@meridian/zones";
import type { Change, Position, RangePart, Transaction } from "../change.ts";
import { sizeOfValue } from "../history/archived-value.ts";
import { nothing, type Znode } from "../nodes/znode.ts";
import { excessOf, takeSeed } from "../remote/mirror.ts";
import type { State } from "../state.ts";
import { visitRange } from "./range-walk.ts";
import { heapBytesOf } from "../nodes/access-list.ts";

/** Approximate size of an encoded node without its path and data. */
const nodeBytes = 64;

/**
 * Reads the next part of a range, of about `bytesMax`, from the present state.
 *
 * A part travels in the change stream, after all earlier changes. The consumer applies later
 * changes only to the paths that it has, so with the last part it has the range exactly, and no
 * producer keeps a snapshot for it. Only the nodes above the first path also depend on paths that
 * have yet to arrive, since they count their children. Each part repeats their numbers.
 */
export function readPart(
  state: State,
  prefix: string,
  afterPath: string,
  bytesMax: number,
): RangePart {
  const { zones } = state;
  const isMerged = zones.ownership(prefix).cluster === undefined;
  const found: Change[] = [];
  let bytes = 0;
  visitRange(state, prefix, afterPath, (node) => {
    const change = node.change("created");
    found.push(change);
    return (bytes += sizeOf(change)) < bytesMax;
  });
  for (const change of isMerged ? state.eventual.tombstones() : []) {
    const { path } = change;
    if (comparePaths(path, afterPath) > 0 && zones.isInRange(prefix, path)) found.push(change);
  }
  if (isMerged) found.sort((a, b) => comparePaths(a.path, b.path));
  bytes = 0;
  const { path: toPath = "" } = found.find((it) => (bytes += sizeOf(it)) >= bytesMax) ?? {};
  const above = isMerged ? [] : nodesAbove(state, prefix, afterPath);
  const nodes = [
    ...above.map((node) => ({ ...node.change("created"), path: "/", data: nothing })),
    ...found.filter(({ path }) => isUpTo(path, toPath)),
  ];
  const aboveLengths = above.map(({ path }) => path.length);
  return { prefix, epoch: zones.epochOf(prefix), afterPath, toPath, nodes, aboveLengths };
}

/**
 * Applies a part that its origin read at a position, unless it does not continue a lacking range.
 * The transaction has no place in any history: its index and its incarnation are 0.
 */
export function takeRangePart(
  state: State,
  timeMs: number,
  at: Position,
  sent: RangePart,
): readonly Transaction[] {
  const part = { ...sent, nodes: nodesOf(state, sent) };
  const { lacks, appliedIndex } = state;
  const { prefix, epoch, afterPath, toPath, nodes } = part;
  const origin = at.cluster;
  const lack = lacks.all.find((it) => it.prefix === prefix && it.origin === origin);
  if (lack === undefined || epoch !== state.zones.epochOf(prefix)) return [];
  if (comparePaths(afterPath, lack.afterPath) > 0) return [];
  const isMerged = lacks.isMerged(lack);
  const draft = state.draft(appliedIndex, timeMs);
  const seed = { ...part, ...at, kind: "seed-remote", origin, last: false } as const;
  const source = { origin, incarnation: 0, index: 0, timeMs };
  const missing = isMerged ? [] : missingIn(state, part);
  const excess = excessOf(state, seed, missing);
  if (excess.length > 0) {
    // The range stays where it is, so the part is asked for again.
    takeSeed(state, draft, { ...seed, nodes: [] }, excess);
    draft.flagSkips(new Set(draft.changes.map(({ path }) => path)));
    return state.finish(draft, source, appliedIndex).transactions;
  }
  takeSeed(state, draft, seed, missing);
  // One of several parts may have half of a multi.
  if (!isMerged && (afterPath !== "" || toPath !== "")) {
    draft.flagSkips(new Set(draft.changes.map(({ path }) => path)));
  }
  const next = { ...lack, afterPath: toPath, nodes: lack.nodes + nodes.length };
  if (isMerged && draft.changes.length > 0)
    lacks.noteGap({ prefix, until: at, index: appliedIndex, timeMs });
  if (toPath === "") lacks.end([lack], at, timeMs);
  else lacks.set(lacks.all.map((it) => (it === lack ? next : it)));
  return state.finish(draft, source, appliedIndex).transactions;
}

/** A part's nodes, of which those above its start keep the values that they have here. */
function nodesOf(
  state: State,
  { prefix, afterPath, nodes, aboveLengths }: RangePart,
): readonly Change[] {
  return nodes.map((change, place) => {
    if (place >= aboveLengths.length) return change;
    const path = (afterPath || prefix).slice(0, aboveLengths[place]);
    return { ...change, path, data: state.nodes.get(path)?.data ?? nothing };
  });
}

/** The nodes that a part removes, in tree order. */
function missingIn(
  state: State,
  { prefix, afterPath, toPath, nodes }: RangePart,
): readonly Znode[] {
  const present = new Set(nodes.map(({ path }) => path));
  const known = nodesAbove(state, prefix, afterPath);
  visitRange(state, prefix, afterPath, (node) => isUpTo(node.path, toPath) && known.push(node) > 0);
  return known.filter(({ path }) => !present.has(path) && !state.fixed.has(path));
}

/** The nodes of a range's zone that lead to the start of a part, from the top down. */
function nodesAbove({ nodes, zones }: State, prefix: string, afterPath: string): Znode[] {
  const { zone } = zones.ownership(prefix);
  const above: Znode[] = [];
  if (afterPath === "" && prefix === "/") return above;
  for (let path = afterPath || parentOf(prefix); ; path = parentOf(path)) {
    const node = zones.ownership(path).zone === zone ? nodes.get(path) : undefined;
    if (node !== undefined) above.unshift(node);
    if (path === "/") return above;
  }
}

function isUpTo(path: string, toPath: string): boolean {
  return toPath === "" || comparePaths(path, toPath) <= 0;
}

function sizeOf({ path, data, merged, acl }: Change): number {
  const listBytes = heapBytesOf(acl);
  return nodeBytes + path.length + data.byteLength + listBytes + (merged ? sizeOfValue(merged) : 0);
}
