import { isInTransition, type StoreRecord, type Tree, type ZoneViolation } from "@meridian/tree";
import { prefixesBelow, type ZoneTable } from "@meridian/zones";

/** What a new zone table would do to stores that only their own commands may do. */
export function harmedStores(
  { stores, holding }: Tree,
  table: ZoneTable,
): readonly ZoneViolation[] {
  const known = new Set(holding.zones.zones.map(({ prefix }) => prefix));
  const added = table.zones.map(({ prefix }) => prefix).filter((prefix) => !known.has(prefix));
  return stores.records.flatMap((record) => {
    const { name, root, state, isErased } = record;
    if (state === "removed" || isErased === true) return [];
    const [inner] = prefixesBelow(root, added);
    if (inner) return { path: inner, reason: `store ${name} is one zone: change ${root} instead` };
    const harm = harmTo(record, holding.zones, table);
    return harm === undefined ? [] : { path: root, reason: `store ${name} ${harm}` };
  });
}

/** A store's zone holds the record of its moves, so it lasts as long as the store. */
function harmTo(record: StoreRecord, old: ZoneTable, now: ZoneTable): string | undefined {
  const { root, state } = record;
  const before = old.ownership(root);
  const after = now.ownership(root);
  if (before.zone.prefix !== root || before.cluster === undefined) return undefined;
  if (after.zone.prefix !== root || after.cluster === undefined)
    return "needs this zone: run `meridian store rm` first";
  const last = before.zone.moved;
  const next = after.zone.moved;
  const isMove = next?.from === before.cluster && JSON.stringify(last) !== JSON.stringify(next);
  if (before.cluster !== after.cluster && !isMove)
    return "would leave its leases, sessions and revisions behind: use `meridian store move`";
  const isSealed = after.zone.moving !== undefined && before.zone.moving === undefined;
  return isSealed && isInTransition(record) ? `is ${state}: try again later` : undefined;
}
