import { utf8Text } from "@meridian/merge";
import {
  type ZoneViolation,
  type Operation,
  parseZones,
  type Zone,
  type ZoneTable,
  zonesPath,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { OtherClusters } from "../platform/other-clusters.ts";
import type { ServingNode } from "../serving-node.ts";
import type { TopologyNode } from "../topology.ts";
import { faultOfSites, sitesOf } from "./zone-sites.ts";

/** The dependencies of `ZoneCheck`. */
export interface ZoneCheckOptions {
  readonly member: Pick<ServingNode, "place" | "tree">;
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
    return isRuledAnew ? await this.#violation(table, bytes) : undefined;
  }

  async #violation(table: ZoneTable, bytes: Uint8Array): Promise<ZoneViolation | undefined> {
    const { place, tree } = this.#options.member;
    const own = tree.zoneViolations(table);
    const others = tree.regions.filter((region) => region !== place.cluster);
    const asked = own.length > 0 ? [] : others.map((region) => this.#ask(region, bytes));
    return [own, ...(await Promise.all(asked))].flat()[0];
  }

  /** The conflicts in another region; empty if none of its nodes responds. */
  async #ask(region: string, table: Uint8Array): Promise<readonly ZoneViolation[]> {
    try {
      const request = { fitZones: { table, everywhere: false } };
      const { response } = await this.#options.others.execute(region, request, answerMaxMs);
      return response?.zoneFit?.misfits ?? [];
    } catch (error) {
      if (error instanceof MeridianError) return [];
      throw error;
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
  return { consistency, conflict, home: consistency === "regional" ? cluster : "" };
}

/** Whether data that is compatible with one zone is guaranteed to be compatible with the other. */
function isRuledAlike(before: Rules | undefined, after: Rules | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  const hasMoved = after.moved !== undefined && after.moved.from === before.home;
  const isOwnedAlike = before.home === after.home || hasMoved;
  return (
    before.consistency === after.consistency && isOwnedAlike && before.conflict === after.conflict
  );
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
