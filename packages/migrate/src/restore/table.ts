import { isDeepStrictEqual } from "node:util";

import type { RestoreResult } from "@meridian/backup";
import { type Meridian, MeridianError, type ZoneSettings } from "@meridian/client";
import { isWithin, type StoreRecord, storesPath } from "@meridian/tree";
import { entriesOf, fenceOf, moveKeys, zoneOf, zonesPath, ZoneTable } from "@meridian/zones";

/** What differs from the backup and stays so, whatever path the operator names. */
export interface Unrestored {
  readonly unrestored: readonly { readonly path: string; readonly reason: string }[];
}

type Zones = readonly ZoneSettings[];

/**
 * Restores a backup's zones and their policies. Moves and fencing offsets refer to the running
 * platform's logs, so they stay. Only `zones.put`, which stops the old owner, changes an owner.
 * `accepted` turns the backup's zones into those that the present table can take.
 */
export async function restoreTable(
  meridian: Meridian,
  backup: Zones,
  accepted: (present: string) => Zones = () => backup,
): Promise<Pick<RestoreResult, "changed" | "unchanged" | "refused"> & Unrestored> {
  const found = await meridian.get(zonesPath, { consistency: "strict" });
  const before: Zones = entriesOf(found.text);
  // The first table of a new platform is no operator's choice.
  const wanted = accepted(found.text);
  const saved = found.stat.version === 0 ? wanted : wanted.map((it) => keepingOrder(it, before));
  const roots = await storeRoots(meridian);
  const isOfStore = ({ prefix }: ZoneSettings): boolean => roots.some((it) => isWithin(prefix, it));
  const refused = new Map<string, string>();
  const refuse = (path: string) => (error: unknown) => {
    if (!(error instanceof MeridianError) || error.code === "GLOBAL_UNAVAILABLE") throw error;
    refused.set(path, error.message);
  };
  const put = async (zone: ZoneSettings): Promise<void> => {
    refused.delete(zone.prefix);
    await meridian.zones
      .put(zone.prefix, { home: "", ...policyOf(zone) })
      .catch(refuse(zone.prefix));
  };
  const missing = saved.filter((zone) => !isOfStore(zone) && isMissing(zone, before, saved));
  for (const zone of missing.toSorted((a, b) => a.prefix.length - b.prefix.length)) await put(zone);
  // The data that was in an outer zone's way may belong to an inner zone now.
  for (const zone of missing.filter(({ prefix }) => refused.has(prefix))) await put(zone);

  const { text, stat } = await meridian.get(zonesPath, { consistency: "strict" });
  const present: Zones = entriesOf(text);
  const table = withPolicies(present, saved, isOfStore);
  if (!isDeepStrictEqual(table, present)) {
    const { version } = stat;
    await meridian.set(zonesPath, JSON.stringify(table), { version }).catch(refuse(zonesPath));
  }
  const isSame = isDeepStrictEqual(before, refused.has(zonesPath) ? present : table);
  return {
    changed: Number(!isSame),
    unchanged: Number(isSame && refused.size === 0),
    refused: [...refused].map(([path, reason]) => ({ path, reason })),
    unrestored: refused.has(zonesPath)
      ? []
      : differences(table, backup).filter(({ path }) => !refused.has(path)),
  };
}

/** Describes each zone whose policy is not that of the backup. */
function differences(table: Zones, backup: Zones): Unrestored["unrestored"] {
  const byPrefix = (zones: Zones) =>
    new Map(zones.map((it) => [it.prefix, new Map<string, unknown>(Object.entries(policyOf(it)))]));
  const present = byPrefix(table);
  const saved = byPrefix(backup);
  return [...new Set([...present.keys(), ...saved.keys()])].flatMap((path) => {
    const now = present.get(path);
    const then = saved.get(path);
    if (then === undefined) return { path, reason: "kept this zone, which the backup lacks" };
    if (now === undefined) return { path, reason: "kept the outer zone in place of the backup's" };
    const old = [...new Set([...now.keys(), ...then.keys()])]
      .filter((key) => !isDeepStrictEqual(now.get(key), then.get(key)))
      .map((key) => (then.has(key) ? `${key} ${JSON.stringify(then.get(key))}` : `no ${key}`));
    const reason = `kept the zone's present settings; the backup has ${old.join(", ")}`;
    return old.length === 0 ? [] : { path, reason };
  });
}

/** The roots of the present stores, each of which needs its zone. */
export async function storeRoots(meridian: Meridian): Promise<readonly string[]> {
  if (!(await meridian.exists(storesPath)).exists) return [];
  const stores = JSON.parse((await meridian.get(storesPath)).text) as readonly StoreRecord[];
  return stores.flatMap(({ root, state }) => (state === "deleted" ? [] : root));
}

/** Returns the present zone in place of a saved one that orders its writes less widely. */
function keepingOrder(saved: ZoneSettings, present: Zones): ZoneSettings {
  const merges = (it: ZoneSettings) =>
    it.consistency === "eventual" || it.degraded === "provisional";
  const own = present.find(({ prefix }) => prefix === saved.prefix);
  if (own?.consistency === "strict" && saved.consistency === "regional") return own;
  return own !== undefined && merges(saved) && !merges(own) ? own : saved;
}

/** Whether a saved zone is absent, or has another owner without having moved. */
function isMissing(saved: ZoneSettings, present: Zones, table: Zones): boolean {
  const own = present.find(({ prefix }) => prefix === saved.prefix);
  if (own !== undefined) return !hasMoves(own) && !weakens(own, saved) && !isOwnedAlike(own, saved);
  // A zone that moves back to its template's home loses its entry.
  const above = zoneAt(present, saved.prefix);
  // An exception from an outer zone's restriction comes back only if that restriction is as old.
  const outer = zoneAt(
    table.filter((zone) => zone !== saved),
    saved.prefix,
  );
  if (weakens(above, saved) && weakens(above, outer)) return false;
  const isTemplate = above.prefix.includes("{region}") && depthOf(above) === depthOf(saved);
  return !(isTemplate && hasHistory(above) && hasHistory(saved));
}

/** Returns the table closest to the saved one, with the present owners, moves and stores. */
function withPolicies(
  present: Zones,
  saved: Zones,
  isOfStore: (zone: ZoneSettings) => boolean,
): Zones {
  return present.flatMap((zone) => {
    if (isOfStore(zone)) return zone;
    const old = saved.find(({ prefix }) => prefix === zone.prefix);
    if (old === undefined) {
      const others = present.filter((other) => other !== zone);
      const above = zoneAt(others, zone.prefix);
      const isPlain = !hasMoves(zone) && fenceOf(zone) <= fenceOf(above) && !weakens(zone, above);
      return isPlain && isOwnedAlike(zone, above) ? [] : zone;
    }
    if (zone.moving !== undefined || !isOwnedAlike(zone, old) || weakens(zone, old)) return zone;
    const moves = Object.fromEntries(Object.entries(zone).filter(([key]) => isMoveKey(key)));
    const isLower = zone.moved === undefined && fenceOf(zone) < fenceOf(old);
    return { ...policyOf(old), ...moves, ...(isLower && { fence: fenceOf(old) }) };
  });
}

function policyOf(zone: ZoneSettings): ZoneSettings {
  const { prefix, consistency } = zone;
  const settings = Object.entries(zone).filter(([key]) => !isMoveKey(key));
  return { prefix, consistency, ...Object.fromEntries(settings) };
}

function isMoveKey(key: string): boolean {
  return moveKeys.some((other) => other === key);
}

function hasHistory(zone: ZoneSettings): boolean {
  return Object.keys(zone).some(isMoveKey);
}

function hasMoves(zone: ZoneSettings): boolean {
  return Object.keys(zone).some((key) => key !== "fence" && isMoveKey(key));
}

/** Whether other settings would let a zone's data reach more places, or wait for fewer regions. */
function weakens(now: ZoneSettings, other: ZoneSettings): boolean {
  if (acksOf(other) < acksOf(now)) return true;
  if (now.edge === "none" && other.edge !== "none") return true;
  if (now.outside === "refused" && other.outside !== "refused") return true;
  const { residency: permitted = "all" } = now;
  const { residency: wanted = "all" } = other;
  if (permitted === "all") return false;
  return wanted === "all" || wanted.some((region) => !permitted.includes(region));
}

function acksOf({ acks = "async" }: ZoneSettings): number {
  return acks === "all" ? Infinity : acks === "async" ? 0 : acks;
}

function isOwnedAlike(a: ZoneSettings, b: ZoneSettings): boolean {
  return a.consistency === b.consistency && (a.home ?? "") === (b.home ?? "");
}

/** The entry that covers a path, or the zone of the paths that none covers. */
function zoneAt(zones: Zones, path: string): ZoneSettings {
  return zoneOf(zones, path) ?? new ZoneTable([]).ownership(path).zone;
}

function depthOf({ prefix }: ZoneSettings): number {
  return prefix.split("/").length;
}
