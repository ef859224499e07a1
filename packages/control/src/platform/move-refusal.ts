import { faultOfGroupSites, type Sites } from "@meridian/serving";
import { groupOf, isWithin, tablesPath, type Tree, zonesPath } from "@meridian/tree";
import { blocked, MeridianError, missing } from "@meridian/wire";
import {
  regionTemplate as template,
  shell,
  unmatchedRegion,
  zoneAt,
  type ZoneEntry,
  zoneOf,
} from "@meridian/zones";

/** A zone that can move. */
export type HomedZone = ZoneEntry & { readonly home: string };

/**
 * Returns the zone at a prefix if it can move to a region or to one of `groups`. The prefix may be
 * an expansion of a template.
 * @throws {MeridianError} BAD_ARGUMENTS, or RESIDENCY_DENIED, with the reason.
 */
export function movableZone(
  zones: readonly ZoneEntry[],
  prefix: string,
  to: string,
  regions: readonly string[],
  groups: Sites["groups"] = new Map(),
): HomedZone {
  const zone = zoneAt(zones, prefix);
  if (zone === undefined) {
    throw missing(`there is no zone ${prefix}${hintOf(zones, prefix, regions)}`);
  }
  const { consistency, moving } = zone;
  const home = homeOf(zone);
  if (consistency === "eventual") {
    throw refused(
      `${prefix} is eventual: every region accepts its writes, so it has no home to move`,
    );
  }
  if (home.includes("{") || (prefix.includes("{") && (groups.has(home) || groups.has(to)))) {
    const one = oneOf(prefix, regions);
    throw refused(
      `the home of ${prefix} depends on the path: move one region's zone, such as ${one}`,
    );
  }
  const above = zoneOf(zones, prefix);
  if (above?.prefix !== prefix) checkExpansion(above, home, groups.has(home) ? [home] : regions);
  if (above === zoneOf(zones, zonesPath)) {
    throw blocked(`${prefix} contains the zone table, which must stay in ${home}`);
  }
  checkTarget(zone, to, regions, groups);
  if (to === home) throw blocked(`the home of ${prefix} is already ${to}`);
  if (moving !== undefined && moving.to !== to) {
    const back = `cancel it with a move to ${home}`;
    throw blocked(
      `${prefix} is already moving to ${moving.to}: wait for the move to finish, or ${back}`,
    );
  }
  return { ...zone, home };
}

/**
 * Checks a move to or from a group, which counts only its own zones.
 * @throws {MeridianError} BAD_ARGUMENTS if it would divide the nodes of a quota between two homes.
 */
export function checkQuotas(tree: Tree, { prefix, home }: HomedZone): void {
  const roots = tree.holding.zones.roots(tree.regions);
  const { zone } = tree.ownership(prefix);
  const moves = (path: string) => isWithin(path, prefix) && tree.ownership(path).zone === zone;
  const isHere = (path: string) => tree.ownership(path).cluster === home;
  for (const { path } of tree.quotas()) {
    const below = roots.filter((root) => isWithin(root, path) && isHere(root));
    const parted = below.find((root) => moves(root) !== moves(path));
    if (parted === undefined || !isHere(path)) continue;
    throw refused(
      `the quota on ${path} would not cover ${parted} in another home: ` +
        shell`run \`meridian quota rm ${path}\` first, ` +
        "and set a quota for each zone after the move",
    );
  }
}

/** The cluster that owns a zone; empty for an eventual zone, or if there is no zone. */
function homeOf(zone: ZoneEntry | undefined): string {
  return zone?.consistency === "strict" ? groupOf(zone) : (zone?.home ?? "");
}

function checkTarget(
  zone: ZoneEntry,
  to: string,
  regions: readonly string[],
  groups: Sites["groups"],
): void {
  const { prefix, consistency, residency, degraded } = zone;
  const isFixed = prefix === "/" || isWithin(prefix, tablesPath);
  if (isFixed && (consistency === "strict" || groups.has(to))) {
    throw refused(
      `${prefix} must stay in ${homeOf(zone)}: create a zone for the data, and move that`,
    );
  }
  if (zone.strictReads === "local" && regions.includes(to)) {
    throw refused(
      `a regional zone has no local strict reads: set ${prefix} to --strict-reads owner first`,
    );
  }
  if (groups.has(to)) {
    const fault = faultOfGroupSites(
      { ...zone, consistency: "strict", home: to, copiedBy: [] },
      groups,
    );
    if (fault !== undefined) throw new MeridianError("RESIDENCY_DENIED", `${prefix}: ${fault}`);
  } else if (!regions.includes(to)) {
    const others = groups.size > 1 ? `, and the groups are ${[...groups.keys()].join(", ")}` : "";
    throw missing(`${unmatchedRegion(to, regions)}${others}`);
  } else if (residency?.includes(to) === false) {
    const permitted = residency.join(", ");
    const message = `the data of ${prefix} may be stored only in ${permitted}, not in ${to}`;
    throw new MeridianError("RESIDENCY_DENIED", message);
  } else if (degraded === "provisional") {
    throw blocked(
      `a regional zone has no provisional writes: set ${prefix} to --degraded refuse first`,
    );
  }
}

/** Rejects a template's expansion if the template is being moved, or if `home` is not a region. */
function checkExpansion(
  { prefix = "", moving }: Partial<ZoneEntry> = {},
  home: string,
  regions: readonly string[],
): void {
  if (moving !== undefined)
    throw blocked(`${prefix} is moving to ${moving.to}: wait for the move to finish`);
  const fault = unmatchedRegion(home, regions);
  if (fault !== undefined) throw refused(`${prefix} has one zone per region, but ${fault}`);
}

/**
 * For a path that is not a zone root, returns a hint with the enclosing zone and what can be moved.
 */
function hintOf(zones: readonly ZoneEntry[], prefix: string, regions: readonly string[]): string {
  const below = zones.find((zone) => zone.prefix === `${prefix}/${template}`);
  if (below !== undefined) {
    return (
      `, only ${below.prefix}: move one region's zone, such ` + `as ${oneOf(below.prefix, regions)}`
    );
  }
  const above = zoneOf(zones, prefix);
  if (above === undefined) return "";
  if (above.consistency === "eventual") {
    return `: it belongs to ${above.prefix}, which is ${above.consistency} and has no home`;
  }
  const whole = prefix.split("/").slice(0, above.prefix.split("/").length).join("/");
  const rest = `or first create a zone for ${prefix} with the same home`;
  if (above.prefix === "/" && above.consistency === "strict")
    return ": first create it, with `meridian zone put`";
  return `: it belongs to ${above.prefix}; move ${above.prefix === "/" ? "/" : whole}, ${rest}`;
}

function oneOf(prefix: string, [region = ""]: readonly string[]): string {
  return prefix.replace(template, () => region);
}

/** The error for a move that is not allowed. */
export function refused(message: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", message);
}
