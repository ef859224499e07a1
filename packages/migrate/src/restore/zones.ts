import type { NodeRecord, RestoreResult, Surroundings } from "@meridian/backup";
import { type Meridian, MeridianError, type ZoneSettings } from "@meridian/client";
import {
  globalCluster,
  isWithin,
  type Ownership,
  parseZones,
  ZoneTable,
  zonesPath,
} from "@meridian/tree";

import { entriesOf } from "@meridian/zones";
import { inReadableLayouts } from "./layouts.ts";
import { acceptedZones } from "./refused-entries.ts";
import { restoreTable, type Unrestored } from "./table.ts";

type Refused = RestoreResult["refused"][number];

/** The outcome of restoring a zone table. */
interface RestoredZones extends RestoreResult, Unrestored {
  /** The remaining nodes that can be written now. */
  readonly nodes: readonly NodeRecord[];
  /** Those with an access control list that the zone table has created without one. */
  readonly roots: readonly string[];
}

const nothing: RestoreResult & Unrestored = {
  created: 0,
  changed: 0,
  unchanged: 0,
  skipped: 0,
  refused: [],
  unrestored: [],
};

/**
 * Prepares a running platform for the nodes of a backup: restores the zone table if it is among
 * them, and withholds nodes whose residency rule would be lost, or whose value would be hidden.
 * `table` is the backup's zone table, if it has one. That of a subtree has `surroundings` instead.
 */
export async function restoreZones(
  meridian: Meridian,
  chosen: readonly NodeRecord[],
  table: NodeRecord | undefined,
  surroundings: readonly Surroundings[],
): Promise<RestoredZones> {
  const zones = await restoreSavedZones(meridian, chosen, table);
  const restricted = surroundings.filter((it) => it.zones.length > 0);
  if (restricted.length === 0) return zones;
  const now = tableOf((await meridian.get(zonesPath, { consistency: "eventual" })).text);
  const former = restricted.map((it) => ({ root: it.path, saved: new ZoneTable(it.zones) }));
  const withheld = new Map<string, Refused>();
  const nodes = zones.nodes.filter(({ path }) =>
    former.every(({ root, saved }) => {
      const before = saved.ownership(path);
      const reason = isWithin(path, root) ? widening(before, now.ownership(path)) : undefined;
      if (reason !== undefined) withhold(withheld, path, before, reason);
      return reason === undefined;
    }),
  );
  return { ...zones, nodes, refused: [...zones.refused, ...withheld.values()] };
}

async function restoreSavedZones(
  meridian: Meridian,
  chosen: readonly NodeRecord[],
  table: NodeRecord | undefined,
): Promise<RestoredZones> {
  const others = chosen.filter((node) => node !== table);
  if (table === undefined)
    return { ...nothing, nodes: others, roots: await blankRoots(meridian, others) };
  const text = Buffer.from(table.data ?? "", "base64").toString();
  const then = tableOf(text);
  const saved = entriesOf<ZoneSettings>(text);
  const isChosen = others.length < chosen.length;
  const accepted = (present: string): readonly ZoneSettings[] => {
    const paths = others.map(({ path }) => path);
    return acceptedZones(saved, [then, tableOf(present)], paths, meridian.regions);
  };
  const result = { ...nothing, ...(isChosen && (await restoreTable(meridian, saved, accepted))) };
  if (then.isRestricted && result.changed > 0) await awaitHomes(meridian);
  // A restore into one region works even if the owner of the zone table is unreachable.
  const { text: present } = await meridian.get(zonesPath, { consistency: "eventual" });
  const now = tableOf(present);
  const clusters = [globalCluster, ...meridian.groups.names, ...meridian.regions.names];
  const withheld = new Map<string, Refused>();
  const placed = others.filter(({ path, data }) => {
    const { zone } = now.ownership(path);
    const isUnserved = zone.consistency === "eventual" && meridian.regions.names.length === 0;
    if (isUnserved && path === zone.prefix && data === "") return false;
    const reason = isUnserved
      ? "an eventual zone needs a regional cluster: add one, then restore again"
      : obstacleOf(then.ownership(path), now.ownership(path), clusters);
    if (reason !== undefined) withhold(withheld, path, then.ownership(path), reason);
    return reason === undefined;
  });
  const { nodes, refused, unrestored } = inReadableLayouts(
    placed,
    [then, now],
    meridian.regions.names,
  );
  return {
    ...result,
    nodes,
    roots: await blankRoots(meridian, nodes),
    refused: [...result.refused, ...withheld.values(), ...refused],
    unrestored: [...result.unrestored, ...unrestored],
  };
}

async function blankRoots(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<readonly string[]> {
  const guarded = new Set(nodes.flatMap(({ path, access }) => (access ? path : [])));
  if (guarded.size === 0) return [];
  const { text } = await meridian.get(zonesPath, { consistency: "eventual" });
  const blank: string[] = [];
  for (const path of tableOf(text).roots(meridian.regions.names)) {
    if (guarded.has(path) && !(await meridian.exists(path)).stat?.czxid) blank.push(path);
  }
  return blank;
}

/** Names only the first node of each zone that is withheld for a reason. */
function withhold(all: Map<string, Refused>, path: string, then: Ownership, reason: string): void {
  all.getOrInsert(`${then.zone.prefix} ${reason}`, {
    path,
    reason: `skipped with its zone: ${reason}`,
  });
}

/** The remedy for a node that could reach regions from which it was kept. */
function widening({ residency }: Ownership, now: Ownership): string | undefined {
  if (residency === undefined || now.residency?.every((it) => residency.includes(it)))
    return undefined;
  return `set the zone's residency to ${residency.join(",")}, then restore again`;
}

/** Explains why a node cannot be written under its current zone, with the remedy. */
function obstacleOf(
  then: Ownership,
  now: Ownership,
  clusters: readonly string[],
): string | undefined {
  const remedy = widening(then, now);
  if (remedy !== undefined) return remedy;
  if (now.cluster === undefined || clusters.includes(now.cluster)) return undefined;
  const kind = now.zone.consistency === "strict" ? "group" : "region";
  return `there is no ${kind} ${now.cluster}: give the zone a different home, then restore again`;
}

/** Waits until the homes of zones with residency rules have applied the table, as `put` ensures. */
async function awaitHomes(meridian: Meridian): Promise<void> {
  const restricted = (await meridian.zones.list()).filter(
    ({ residency }) => residency !== undefined,
  );
  const byRegions = new Map(restricted.map(({ residency, prefix }) => [String(residency), prefix]));
  for (const prefix of byRegions.values()) await meridian.zones.put(prefix, {});
}

/** Parses a zone table. @throws {MeridianError} UNSUPPORTED */
export function tableOf(text: string): ZoneTable {
  const table = parseZones(text);
  if (typeof table === "string") throw new MeridianError("UNSUPPORTED", `${zonesPath}: ${table}`);
  return table;
}
