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

import { entriesOf, lostConfinement } from "@meridian/zones";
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
  const others = chosen.filter((node) => node !== table);
  const text = table && Buffer.from(table.data ?? "", "base64").toString();
  const then = text === undefined ? undefined : tableOf(text);
  const isChosen = text !== undefined && others.length < chosen.length;
  const result = { ...nothing, ...(isChosen && (await restoreSaved(meridian, text, others))) };
  if (then?.isRestricted === true && result.changed > 0) await awaitHomes(meridian);
  // A restore into one region works even if the owner of the zone table is unreachable.
  const now = tableOf((await meridian.get(zonesPath, { consistency: "eventual" })).text);
  const withheld = new Map<string, Refused>();
  const placed = then ? placeable(meridian, others, [then, now], withheld) : others;
  const permitted = withinResidencies(placed, surroundings, now, withheld);
  const { names } = meridian.regions;
  const { nodes, refused, unrestored } = inReadableLayouts(permitted, [then, now], names);
  return {
    ...result,
    nodes,
    roots: await blankRoots(meridian, nodes, now),
    refused: [...result.refused, ...withheld.values(), ...refused],
    unrestored: [...result.unrestored, ...unrestored],
  };
}

/** Restores the zone table with this text, as far as the platform accepts its zones. */
function restoreSaved(
  meridian: Meridian,
  text: string,
  nodes: readonly NodeRecord[],
): ReturnType<typeof restoreTable> {
  const saved = entriesOf<ZoneSettings>(text);
  const paths = nodes.map(({ path }) => path);
  return restoreTable(meridian, saved, (present) => {
    return acceptedZones(saved, [tableOf(text), tableOf(present)], paths, meridian.regions);
  });
}

/** The nodes that their present zones can take. Adds the others to `withheld`. */
function placeable(
  { groups, regions }: Meridian,
  nodes: readonly NodeRecord[],
  [then, now]: readonly [ZoneTable, ZoneTable],
  withheld: Map<string, Refused>,
): readonly NodeRecord[] {
  const clusters = [globalCluster, ...groups.names, ...regions.names];
  return nodes.filter(({ path, data }) => {
    const { zone } = now.ownership(path);
    const isUnserved = zone.consistency === "eventual" && regions.names.length === 0;
    if (isUnserved && path === zone.prefix && data === "") return false;
    const reason = isUnserved
      ? "an eventual zone needs a regional cluster: add one, then restore again"
      : obstacleOf(then.ownership(path), now.ownership(path), clusters);
    if (reason !== undefined) withhold(withheld, path, then.ownership(path), reason);
    return reason === undefined;
  });
}

/** The nodes of subtrees that stay within their former residency. Adds the others to `withheld`. */
function withinResidencies(
  nodes: readonly NodeRecord[],
  surroundings: readonly Surroundings[],
  now: ZoneTable,
  withheld: Map<string, Refused>,
): readonly NodeRecord[] {
  const restricted = surroundings.filter((it) => it.zones.length > 0);
  const former = restricted.map((it) => ({ root: it.path, saved: new ZoneTable(it.zones) }));
  return nodes.filter(({ path }) =>
    former.every(({ root, saved }) => {
      const before = saved.ownership(path);
      const reason = isWithin(path, root) ? widening(before, now.ownership(path)) : undefined;
      if (reason !== undefined) withhold(withheld, path, before, reason);
      return reason === undefined;
    }),
  );
}

async function blankRoots(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
  zones: ZoneTable,
): Promise<readonly string[]> {
  const guarded = new Set(nodes.flatMap(({ path, access }) => (access ? path : [])));
  const blank: string[] = [];
  for (const path of zones.roots(meridian.regions.names)) {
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

/** The remedy for a node that could reach places from which it was kept. */
function widening(then: Ownership, now: Ownership): string | undefined {
  const { residency } = then;
  if (residency !== undefined && !now.residency?.every((it) => residency.includes(it)))
    return `set the zone's residency to ${residency.join(",")}, then restore again`;
  const flags = lostConfinement(then, now);
  return flags && `give the zone ${flags}, then restore again`;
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
