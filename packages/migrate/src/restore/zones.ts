import type { NodeRecord, RestoreResult } from "@meridian/backup";
import { type Meridian, MeridianError, type ZoneSettings } from "@meridian/client";
import {
  globalCluster,
  type Ownership,
  parseZones,
  type ZoneTable,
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
 * `table` is the backup's zone table, if it has one.
 */
export async function restoreZones(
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
    if (reason === undefined) return true;
    const key = `${then.ownership(path).zone.prefix} ${reason}`;
    if (!withheld.has(key)) withheld.set(key, { path, reason: `skipped with its zone: ${reason}` });
    return false;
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

/** Explains why a node cannot be written under its current zone, with the remedy. */
function obstacleOf(
  then: Ownership,
  now: Ownership,
  clusters: readonly string[],
): string | undefined {
  const { residency } = then;
  if (residency !== undefined && now.residency?.every((it) => residency.includes(it)) !== true) {
    return `set the zone's residency to ${residency.join(",")}, then restore again`;
  }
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
