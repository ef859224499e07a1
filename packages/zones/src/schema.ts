import { conflictPolicies, isConflictPolicy, parseJson } from "@meridian/merge";
import { acksKeys, parseAcks } from "./acks.ts";
import { edgeKeys, parseEdge } from "./edge-policy.ts";
import { moveKeys, parseMoves } from "./home-move.ts";
import { regionTemplate } from "./matcher.ts";
import { globalCluster } from "./ownership.ts";
import { isWithin, quote, validatePrefix } from "./path.ts";
import { isPlacements, placementsKey } from "./placement/placement.ts";
import { parseResidency, residencyKeys } from "./residency.ts";
import { accessPath, quotasPath, tablesPath, zonesPath } from "./system-paths.ts";
import { isInGroup, type Zone } from "./zone.ts";
import { ZoneTable } from "./zone-table.ts";
import { parseStrictReads } from "./strict-reads.ts";

const zonesMax = 1_000;

/** Parses a zone table from JSON text, or describes what is wrong with it. */
export function parseZones(text: string): ZoneTable | string {
  const value = parseJson(text);
  if (value === undefined) return "the zone table must be JSON";
  if (!Array.isArray(value)) return "the zone table must be a JSON array of zones";
  if (value.length > zonesMax) return `the zone table may hold at most ${zonesMax} zones`;
  const zones = new Map<string, Zone>();
  for (const [place, candidate] of value.entries()) {
    const zone = parseZone(candidate);
    if (typeof zone === "string") return `zone ${place}: ${zone}`;
    if (zones.has(zone.prefix)) {
      return `zone ${place}: duplicate prefix ${quote(zone.prefix)}`;
    }
    zones.set(zone.prefix, zone);
  }
  const [{ placements } = {}] = value as readonly { readonly placements?: unknown }[];
  if (placements !== undefined && !isPlacements(placements))
    return `only the servers write ${placementsKey}: leave the key out`;
  const table = new ZoneTable([...zones.values()], placements);
  return faultOfRoot(table) ?? table;
}

/**
 * Checks that the system tables have a single owner: the global tier or, on a platform without one,
 * the home region of the `/` zone. If the global tier was added later, the home of `/` may still be
 * a region.
 */
function faultOfRoot(table: ZoneTable): string | undefined {
  const isHandedOver = table.ownership(zonesPath).cluster === globalCluster;
  const { cluster: root = globalCluster } = isHandedOver ? {} : table.ownership("/");
  const loose = [zonesPath, quotasPath, accessPath].find(
    (path) => table.ownership(path).cluster !== root,
  );
  const wanted = root === globalCluster ? "strict" : `regional with home ${root}, as / is`;
  if (loose !== undefined)
    return `the zone of ${loose}, which stores a system ` + `table, must be ${wanted}`;
  if (root === globalCluster) return undefined;
  const strict = table.zones.findIndex(({ consistency }) => consistency === "strict");
  if (strict === -1) return undefined;
  return `zone ${strict}: strict zones require a global tier, but the home of / is ${root}`;
}

const keys: readonly string[] = [
  "prefix",
  "consistency",
  "home",
  "conflict",
  "replicate",
  "priority",
  "degraded",
  "strictReads",
  ...residencyKeys,
  ...acksKeys,
  ...moveKeys,
  ...edgeKeys,
];

function parseZone(value: unknown): Zone | string {
  if (typeof value !== "object" || value === null) return "expected an object";
  const fields = new Map<string, unknown>(Object.entries(value));
  const unknown = [...fields.keys()].find((key) => !keys.includes(key) && key !== placementsKey);
  if (unknown !== undefined) return `unknown key ${quote(unknown)}; valid keys: ${keys.join(", ")}`;
  const prefix = fields.get("prefix");
  if (typeof prefix !== "string") return "prefix must be a path";
  const consistency = fields.get("consistency");
  if (!isConsistency(consistency)) return "consistency must be strict, regional or eventual";
  const home = fields.get("home") ?? "";
  if (typeof home !== "string")
    return `home must be the name of a region or group, or ${regionTemplate}`;
  const fault = faultOfPrefix(prefix, consistency) ?? faultOfHome(prefix, consistency, home);
  if (fault !== undefined) return fault;
  const conflict = fields.get("conflict") ?? "lww";
  if (!isConflictPolicy(conflict)) {
    const found = JSON.stringify(conflict);
    return `conflict must be one of ${conflictPolicies.join(", ")}, found ${found}`;
  }
  const replicate = parseReplicate(fields.get("replicate") ?? defaultReplicate(value));
  if (replicate === undefined) return "replicate must be all, none or an array of regions";
  const zone = { prefix, consistency, home, conflict, replicate };
  return withOptions(fields, zone);
}

function withOptions(fields: ReadonlyMap<string, unknown>, zone: Zone): Zone | string {
  const options = parseOptions(fields, zone);
  if (typeof options === "string") return options;
  const reads = parseStrictReads(fields, zone);
  return typeof reads === "string" ? reads : { ...zone, ...options, ...reads };
}

/** Parses the optional keys of a zone, or describes what is wrong with them. */
function parseOptions(
  fields: ReadonlyMap<string, unknown>,
  zone: Zone,
): Omit<Partial<Zone>, "prefix"> | string {
  const { conflict, consistency } = zone;
  const priority = fields.get("priority");
  const degraded = fields.get("degraded");
  if (priority !== undefined && (!isNames(priority) || conflict !== "region-priority")) {
    return "priority must be an array of regions, and requires the policy region-priority";
  }
  if (degraded !== undefined && degraded !== "refuse" && degraded !== "provisional") {
    return "degraded must be refuse or provisional";
  }
  if (degraded === "provisional" && consistency === "eventual") {
    return (
      "degraded must be refuse in an eventual zone, which " +
      "always accepts writes in every region"
    );
  }
  const residency = parseResidency(fields, zone);
  if (typeof residency === "string") return residency;
  const acks = parseAcks(fields, consistency);
  if (typeof acks === "string") return acks;
  const moves = parseMoves(fields, { ...zone, ...residency });
  if (typeof moves === "string") return moves;
  const edge = parseEdge(fields, zone);
  if (typeof edge === "string") return edge;
  const others = { ...residency, ...acks, ...moves, ...edge };
  return { ...(priority && { priority }), ...(degraded && { degraded }), ...others };
}

function isNames(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((name) => typeof name === "string");
}

function isConsistency(value: unknown): value is Zone["consistency"] {
  return value === "strict" || value === "regional" || value === "eventual";
}

function faultOfPrefix(prefix: string, consistency: Zone["consistency"]): string | undefined {
  const fault = validatePrefix(prefix);
  if (fault !== undefined) return fault;
  // The nodes above all zones are the same in every region, so they need a single owner.
  if (prefix === "/" && consistency === "eventual") {
    return "the zone of / must be strict, or regional with a home";
  }
  const templates = prefix.split("/").filter((part) => part === regionTemplate).length;
  return templates > 1 ? `prefix may have at most one ${regionTemplate} component` : undefined;
}

function faultOfHome(
  prefix: string,
  consistency: Zone["consistency"],
  home: string,
): string | undefined {
  if (consistency === (home === "" ? "regional" : "eventual")) {
    return "regional zones require a home, and eventual zones cannot have one";
  }
  if (isInGroup({ consistency, home })) {
    if (home === regionTemplate) return "the home of a strict zone must be the name of a group";
    if (prefix === "/" || isWithin(prefix, tablesPath)) {
      return `${prefix} stays in the global tier: give a home to other zones`;
    }
  }
  if (home === regionTemplate && !prefix.split("/").includes(regionTemplate)) {
    return `a home of ${regionTemplate} requires ${regionTemplate} as a component of the prefix`;
  }
  return undefined;
}

/** A group's zone is mirrored only where it asks to be. Provisional writes need a mirror. */
export function defaultReplicate(zone: Partial<Zone>): "all" | "none" {
  return isInGroup(zone) && zone.degraded !== "provisional" ? "none" : "all";
}

function parseReplicate(value: unknown): Zone["replicate"] | undefined {
  if (value === "all" || value === "none") return value;
  if (!Array.isArray(value)) return undefined;
  const regions = value.filter((region): region is string => typeof region === "string");
  return regions.length === value.length ? regions : undefined;
}
