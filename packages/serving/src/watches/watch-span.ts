import { isWithin, type Tree, type Zone } from "@meridian/tree";
import { WatchKind } from "@meridian/wire";
import { beginsBelow } from "@meridian/zones";
import { isRecursive, type WatchSubject } from "./watch-events.ts";

/** Whether a watch can receive events from a zone that begins below its path. */
export function spansZones({ path, kind }: WatchSubject, tree: Tree): boolean {
  if (kind === WatchKind.DATA || kind === WatchKind.EXISTS) return false;
  return hasZoneBelow(path, tree.zonesInForce);
}

/**
 * Whether a watch over several zones must not advance its position in a cluster.
 *
 * Suppose a zone has moved from A to B, and this node got the table before A's last writes. It
 * ignores them, and has them only once it has copied B anew. Until then, a watcher with A's
 * position would skip them on the next node.
 */
export function isHeldBack(subject: WatchSubject, cluster: string, tree: Tree): boolean {
  if (cluster === tree.cluster) return false;
  const { path } = subject;
  if (isLacking(subject, tree)) return true;
  for (const cursor of tree.cursors().values()) {
    if (!tree.handovers.awaitsCopy(cursor) || !spansZones(subject, tree)) continue;
    for (const { prefix, home, moved } of tree.zonesInForce) {
      if (home !== cursor.cluster || moved?.from !== cluster) continue;
      if (isWithin(prefix, path) || isWithin(path, prefix)) return true;
    }
  }
  return false;
}

/** Whether a watch covers a range whose changes this node passes over until it has a copy. */
export function isLacking({ path, kind }: WatchSubject, { ranges: { lacks } }: Tree): boolean {
  return lacks.all.length > 0 && lacks.at(path, isRecursive(kind)) !== undefined;
}

/**
 * Each zone table's prefixes, split into components. Cached because thousands of watches may need
 * them at once.
 */
const prefixParts = new WeakMap<readonly Zone[], readonly (readonly string[])[]>();

/** Whether a zone begins below a path. The zone's prefix may contain the region template. */
function hasZoneBelow(path: string, zones: readonly Zone[]): boolean {
  let prefixes = prefixParts.get(zones);
  if (prefixes === undefined) {
    prefixes = zones.map(({ prefix }) => prefix.slice(1).split("/"));
    prefixParts.set(zones, prefixes);
  }
  const above = path === "/" ? [] : path.slice(1).split("/");
  return prefixes.some((parts) => beginsBelow(parts, above));
}
