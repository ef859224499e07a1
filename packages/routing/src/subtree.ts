import { expandPrefix, isWithin, type Zone, type ZoneTable } from "@meridian/zones";

/** The root of a subtree, and the roots of the zones in it. A template has one for each region. */
export function rootsWithin(
  table: ZoneTable,
  root: string,
  regions: readonly string[],
): readonly string[] {
  const paths = table.zones.flatMap(({ prefix }) => expandPrefix(prefix, regions));
  return [...new Set([root, ...paths.filter((path) => isWithin(path, root))])];
}

/** The owner of a path, unless that is the cluster `own`, or every region writes the path. */
export function foreignOwnerOf(table: ZoneTable, path: string, own: string): string | undefined {
  const { cluster } = table.ownership(path);
  return cluster === own ? undefined : cluster;
}

/** Whether a zone at or below a root has ever moved; with `orWhole`, also as a store. */
export function hasMovedWithin(table: ZoneTable, root: string, orWhole: boolean): boolean {
  const hasMoved = ({ prefix }: Pick<Zone, "prefix">): boolean =>
    isWithin(prefix, root) &&
    table.hasMovedAt(prefix) &&
    (orWhole || table.ownership(prefix).zone.moved?.revision === undefined);
  return [{ prefix: root }, ...table.zones, ...table.placements.ranges].some(hasMoved);
}

/** Whether the store at a root has moved whole, so that its sessions are at its present home. */
export function hasMovedWhole(table: ZoneTable, root: string): boolean {
  if (!table.hasMoved) return false;
  const { prefix, moved } = table.ownership(root).zone;
  return prefix === root && moved?.revision !== undefined;
}
