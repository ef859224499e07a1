import { utf8Text } from "@meridian/merge";
import {
  groupOf,
  type Operation,
  parseZones,
  type Zone,
  zonesPath,
  type ZoneTable,
  type ZoneViolation,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import { RegionsAsked } from "../platform/regions-asked.ts";
import { tablePosition } from "../platform/table-position.ts";
import type { OtherClusters } from "../platform/other-clusters.ts";
import type { ServingNode } from "../serving-node.ts";
import type { TopologyNode } from "../topology.ts";
import { type Departure, departuresIn, faultOfDeparture } from "./leaving-regions.ts";
import { faultOfSites, groupsOf, type Sites, sitesOf } from "./zone-sites.ts";

/** The dependencies of `ZoneCheck`. */
export interface ZoneCheckOptions {
  readonly member: Pick<ServingNode, "place" | "tree" | "incarnation">;
  readonly clock: Clock;
  readonly topology: () => readonly TopologyNode[];
  readonly others: OtherClusters;
}

/** Timeout for a region's response, after which a partitioned region is skipped. */
const answerMaxMs = 4_000;

/**
 * Runs the checks on a new zone table that no single cluster can run: that its regions exist, and
 * that every region's data is compatible with it. Unchanged zones were accepted before, and are not
 * rechecked.
 */
export class ZoneCheck {
  readonly #options: ZoneCheckOptions;

  constructor(options: ZoneCheckOptions) {
    this.#options = options;
  }

  /**
   * The first zone or znode that conflicts with a table, or undefined. Errors that the tree itself
   * reports are not checked here.
   */
  async faultOf(bytes: Uint8Array): Promise<ZoneViolation | undefined> {
    const { member, topology } = this.#options;
    const table = parseZones(utf8Text(bytes));
    if (typeof table === "string") return undefined;
    const known = new Map(member.tree.zonesInForce.map((zone) => [zone.prefix, zone]));
    const sites = sitesOf(topology(), member.tree.regions);
    let isRuledAnew = false;
    for (const zone of table.zones) {
      const before = known.get(zone.prefix);
      known.delete(zone.prefix);
      if (JSON.stringify(before) === JSON.stringify(zone)) continue;
      const reason = faultOfSites(zone, sites);
      if (reason !== undefined) return { path: zone.prefix, reason };
      isRuledAnew ||= !isRuledAlike(before ?? rulesAt(member.tree, zone), zone);
    }
    const ended = [...known.values()];
    isRuledAnew ||= ended.some((zone) => !isRuledAlike(zone, rulesAt(table, zone)));
    const asked = this.#groupsAffected(table, sites).map((group) => this.#ask(group, bytes));
    const departures = departuresIn(member.tree, table);
    asked.push(...departures.map((departure) => this.#confirm(departure, bytes)));
    const found = await Promise.all([isRuledAnew ? this.#violation(table, bytes) : [], ...asked]);
    return found.flat().find((violation) => violation !== undefined);
  }

  /** What a region would lose by purging an eventual zone. */
  async #confirm(departure: Departure, table: Uint8Array): Promise<readonly ZoneViolation[]> {
    const { member, others, clock } = this.#options;
    const asked = new RegionsAsked(others, () => tablePosition(member), clock);
    try {
      const fault = await faultOfDeparture(departure, asked);
      return fault ? [fault] : await this.#ask(departure.region, table, true);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      return [{ path: departure.path, reason: error.description }];
    }
  }

  /** The groups that would drop a zone without a move, or that a residency would newly bind. */
  #groupsAffected(table: ZoneTable, { groups }: Sites): readonly string[] {
    const { tree } = this.#options.member;
    const affected = [...tree.zonesInForce, ...table.zones].flatMap(({ prefix }) => {
      const [old, now] = [tree.ownership(prefix), table.ownership(prefix)];
      const isLeft = old.cluster !== now.cluster && now.zone.moved?.from !== old.cluster;
      const bound =
        String(old.residency) === String(now.residency) ? groupsOf(old.zone, groups) : [];
      const binds = now.residency === undefined ? [] : groupsOf(now.zone, groups);
      return [isLeft ? (old.cluster ?? "") : "", ...binds.filter((it) => !bound.includes(it))];
    });
    return [...new Set(affected)].filter((name) => groups.has(name) && name !== tree.cluster);
  }

  async #violation(table: ZoneTable, bytes: Uint8Array): Promise<ZoneViolation | undefined> {
    const { place, tree } = this.#options.member;
    const own = tree.zoneViolations(table);
    const others = tree.regions.filter((region) => region !== place.cluster);
    const asked = own.length > 0 ? [] : others.map((region) => this.#ask(region, bytes));
    // This cluster has taken writes while the others were asked.
    return [own, ...(await Promise.all(asked))].flat()[0] ?? tree.zoneViolations(table)[0];
  }

  /** The conflicts in another cluster. One that may have the only copy must respond. */
  async #ask(
    region: string,
    table: Uint8Array,
    isNeeded = false,
  ): Promise<readonly ZoneViolation[]> {
    try {
      const request = { fitZones: { table, everywhere: false } };
      const { response } = await this.#options.others.execute(region, request, answerMaxMs);
      return response?.zoneFit?.misfits ?? [];
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const isGroup = this.#options.member.tree.isGroup(region);
      const name = isGroup ? `group ${region}` : region;
      const reason = `${name} must confirm the change, but does not respond: try again`;
      return isGroup || isNeeded ? [{ path: zonesPath, reason }] : [];
    }
  }
}

/** The settings that determine whether data is compatible with a zone. */
type Rules = Pick<Zone, "consistency" | "home" | "conflict" | "moved">;

/**
 * The policy that would apply at a zone's prefix in a table without that zone. Undefined for a
 * template, which expands to many paths.
 */
function rulesAt(table: Pick<ZoneTable, "ownership">, { prefix }: Zone): Rules | undefined {
  if (prefix.includes("{region}")) return undefined;
  const { zone, cluster = "" } = table.ownership(prefix);
  const { consistency, conflict } = zone;
  return { consistency, conflict, home: cluster };
}

/** Whether data that is compatible with one zone is guaranteed to be compatible with the other. */
function isRuledAlike(before: Rules | undefined, after: Rules | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  const [old, now] = [before, after].map((it) =>
    it.consistency === "strict" ? groupOf(it) : it.home,
  );
  return (old === now || after.moved?.from === old) && before.conflict === after.conflict;
}

/** The zone table that a write installs, if any. */
export function zonesIn(operation: Operation): Uint8Array | undefined {
  if (operation.kind === "set") return operation.path === zonesPath ? operation.data : undefined;
  if (operation.kind !== "multi") return undefined;
  const { operations } = operation;
  // The last write to the table wins.
  for (let at = operations.length - 1; at >= 0; at -= 1) {
    const part = operations[at];
    if (part?.kind === "set" && part.path === zonesPath) return part.data;
  }
  return undefined;
}
