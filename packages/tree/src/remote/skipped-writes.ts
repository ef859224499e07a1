import { parentOf } from "@meridian/zones";
import type { Change } from "../change.ts";
import type { Draft } from "../nodes/draft.ts";
import type { Stat } from "../nodes/stat.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";

/**
 * Returns the paths at which the differences of a copy may stand for more writes than they show.
 * Only the paths in `before` are judged. It has their Stats before the copy, or undefined for a
 * node that did not exist.
 *
 * A version counts a node's writes, and `cversion` its children that came or went. A node that has
 * been deleted leaves no count, so its last writes are not known.
 */
export function skippedPaths(
  changes: readonly Change[],
  before: ReadonlyMap<string, Stat | undefined>,
): ReadonlySet<string> {
  const last = new Map<string, Change>();
  const shown = new Map<string, number>();
  for (const change of changes) {
    const { path, kind, stat } = change;
    if (before.has(path)) last.set(path, change);
    if (kind === "changed" || stat.czxid === 0) continue;
    shown.set(parentOf(path), (shown.get(parentOf(path)) ?? 0) + 1);
  }
  const skipped = [...last.values()].filter(({ path, kind, stat }) => {
    const old = before.get(path);
    const isSame = old?.czxid === stat.czxid;
    if (kind === "deleted" || (!isSame && (old?.czxid ?? 0) !== 0)) return old?.czxid !== 0;
    const [version, cversion] = isSame ? [old.version + 1, old.cversion] : [0, 0];
    return stat.version > version || stat.cversion > cversion + (shown.get(path) ?? 0);
  });
  return new Set(skipped.map(({ path }) => path));
}

/** Calls `apply`, which takes the differences of a copy, and flags those that skip writes. */
export function flaggingSkips(
  state: State,
  draft: Draft,
  differences: readonly Change[],
  apply: () => void,
): void {
  const before = new Map<string, Stat | undefined>();
  for (const change of differences) {
    const { path } = change;
    const node = state.nodes.get(path);
    const { cluster } = state.zones.ownership(path);
    // An eventual zone promises no intermediate values, and nor does the first copy of a node.
    if (cluster === undefined) continue;
    if (state.cursors.has(cluster) || (node !== undefined && continues(state, node, change))) {
      before.set(path, node?.stat());
    }
  }
  apply();
  if (before.size === 0) return;
  const forked = [...before].flatMap(([path, stat]) => (mayBeLost(state, path, stat) ? path : []));
  draft.flagSkips(new Set([...skippedPaths(draft.changes, before), ...forked]));
}

/**
 * Whether a node may have writes that a takeover has lost. Its counters then say nothing about how
 * many the new home has made.
 */
function mayBeLost({ zones }: State, path: string, stat: Stat | undefined): boolean {
  const { isLost = false, index = 0 } = zones.ownership(path).zone.moved ?? {};
  return isLost && stat !== undefined && Math.max(stat.mzxid, stat.pzxid) > index;
}

/**
 * Whether a change applies to this same node, rather than to a different node with the same path at
 * the zone's new owner.
 */
export function continues(state: State, node: Znode, { stat }: Change): boolean {
  if (node.mzxid === 0) return false;
  return node.czxid === stat.czxid || state.zones.ownership(node.path).zone.moved !== undefined;
}
