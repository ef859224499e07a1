import { conflictPolicies, isConflictPolicy } from "@meridian/merge";
import { isWithin, parentOf, quote, validatePrefix } from "../nodes/path.ts";
import { accessPath } from "../access/access-table.ts";
import { quotasPath } from "../quotas/quota-table.ts";
import { parseResidency, residencyIn, residencyKeys } from "./residency.ts";
import { acksKeys, parseAcks } from "./acks.ts";
import { type EdgeCopies, edgeKeys, parseEdge } from "./edge-policy.ts";
import { moveKeys, parseMoves, fenceOf } from "./home-move.ts";
import { isInGroup, type Ownership, type Zone } from "./zone.ts";

/** Name of the first group, which stores the system tables and strict zones without a home. */
export const globalCluster = "global";
/** Path of the zone table, stored as JSON. */
export const zonesPath = "/meridian/zones";
/** A placeholder in a prefix or home that matches any region name. */
export const regionTemplate = "{region}";

const zonesMax = 1_000;
const slash = 0x2f;

/**
 * Ownership of the paths that no zone covers, if the table has no zone for "/" itself. The
 * ancestors of the zones exist everywhere, and clients cannot write there.
 */
const structure: Ownership = {
  zone: { prefix: "/", consistency: "strict", home: "", conflict: "lww", replicate: "all" },
  cluster: globalCluster,
};

/** Each group keeps its own records below this path, in a node with its name. */
export const groupsPath = "/meridian/groups";

/** The zone of those records. No table lists it. */
export const groupRecords: Zone = {
  ...structure.zone,
  prefix: `${groupsPath}/${regionTemplate}`,
  home: regionTemplate,
  replicate: "none",
};

/**
 * A node in the trie of zone prefixes: one path component and the components that may follow it.
 */
interface Branch {
  readonly named: Map<string, Branch>;
  any: Branch | undefined;
  zone: Zone | undefined;
  /**
   * The most recently returned ownership and its region, cached because most paths are in the same
   * few zones.
   */
  owned: Ownership | undefined;
  region: string;
}

/** The zones, and the owner that they assign to each path. */
export class ZoneTable {
  readonly zones: readonly Zone[];
  /** Whether any zone has a residency rule. */
  readonly isRestricted: boolean;
  /** Whether any zone requires writes to be acknowledged by other regions. */
  readonly asksAcks: boolean;
  /** Whether any zone has moved to another home. */
  readonly hasMoved: boolean;
  /** Whether any zone adds an offset to its fencing tokens. */
  readonly isFenced: boolean;
  /** Whether any zone is moving to another home. */
  readonly isMoving: boolean;
  /** Whether any zone is in a group, or is copied for a move to or from one. */
  readonly usesGroups: boolean;
  /** Zones that edges do not fully copy, each given as the components of its prefix. */
  readonly #spared: readonly (readonly string[])[];
  readonly #root: Branch = newBranch();
  /** Number of components in the longest prefix. */
  #depth = 0;
  /**
   * The directory of the last lookup, if it is deeper than every prefix, and the owner of its
   * children.
   */
  #directory: string | undefined;
  #owned: Ownership = structure;

  constructor(zones: readonly Zone[]) {
    this.zones = zones;
    this.isRestricted = zones.some(({ residency }) => residency !== undefined);
    this.asksAcks = zones.some(({ acks }) => acks !== undefined);
    this.hasMoved = zones.some(({ moved }) => moved !== undefined);
    this.isFenced = zones.some((zone) => fenceOf(zone) > 0);
    this.isMoving = zones.some(({ moving }) => moving !== undefined);
    const spared = zones.filter(({ edge }) => edge !== undefined);
    this.#spared = spared.map(({ prefix }) => prefix.split("/"));
    this.usesGroups = zones.some((zone) => isInGroup(zone) || zone.copiedBy !== undefined);
    for (const zone of zones) this.#add(zone);
    if (this.usesGroups) this.#add(groupRecords);
  }

  /** Whether some zone is not fully copied to edges. */
  get sparesEdges(): boolean {
    return this.#spared.length > 0;
  }

  /**
   * Returns how edges copy a path and its subtree. Also returns `none` if the subtree contains a
   * zone that edges do not fully copy.
   */
  copiesAtEdges(path: string): EdgeCopies {
    if (!this.sparesEdges) return "mirror";
    const isAbove = this.#isAboveSpared(path);
    return isAbove ? "none" : (this.ownership(path).zone.edge ?? "mirror");
  }

  /** Whether a zone that edges do not fully copy begins below a path. */
  #isAboveSpared(path: string): boolean {
    if (path === "/") return true;
    // Most reads are of deeper paths, and edges call this for each read.
    const count = componentsOf(path) + 1;
    if (!this.#spared.some((parts) => parts.length > count)) return false;
    const names = path.split("/");
    return this.#spared.some((parts) => {
      if (parts.length <= names.length) return false;
      return names.every((name, at) => parts[at] === regionTemplate || parts[at] === name);
    });
  }

  /**
   * Returns the owner of a path. The zone with the longest matching prefix applies. Among prefixes
   * of the same length, a literal name wins over a template at the first component where they
   * differ. A path in no zone belongs to the global cluster, in a zone named "/".
   */
  ownership(path: string): Ownership {
    // Callers usually look up many paths in the same directory in a row.
    const known = this.#directory;
    if (known !== undefined && path.charCodeAt(known.length) === slash && path.startsWith(known)) {
      return this.#owned;
    }
    const found = find(this.#root, path, 1, "") ?? structure;
    const directory = path.slice(0, path.lastIndexOf("/"));
    if (componentsOf(directory) >= this.#depth) {
      this.#directory = directory;
      this.#owned = found;
    }
    return found;
  }

  /** Whether no zone covers the path, so that clients cannot write there. */
  isStructure(path: string): boolean {
    return isUncovered(this.ownership(path));
  }

  /**
   * Nodes that the table implies, ancestors first: the roots of the zones and all nodes above them.
   */
  roots(regions: readonly string[]): readonly string[] {
    const roots = new Set<string>(["/", parentOf(zonesPath), zonesPath]);
    if (this.usesGroups) roots.add(groupsPath);
    for (const { prefix } of this.zones) {
      for (const root of expandPrefix(prefix, regions)) {
        for (let path = root; path !== "/"; path = parentOf(path)) roots.add(path);
      }
    }
    return [...roots].sort();
  }

  #add(zone: Zone): void {
    let branch = this.#root;
    this.#depth = Math.max(this.#depth, componentsOf(zone.prefix));
    const names = zone.prefix === "/" ? [] : zone.prefix.slice(1).split("/");
    for (const name of names) {
      const next = (name === regionTemplate ? branch.any : branch.named.get(name)) ?? newBranch();
      if (name === regionTemplate) branch.any = next;
      else branch.named.set(name, next);
      branch = next;
    }
    branch.zone = zone;
  }
}

/** Whether this is the ownership of the paths that no zone covers. */
export function isUncovered(ownership: Ownership): boolean {
  return ownership === structure;
}

/** The group that owns a strict zone. */
export function groupOf(zone: Partial<Zone>): string {
  return (isInGroup(zone) && zone.home) || globalCluster;
}

/** Whether two zones assign the same owners to their paths. */
export function sameOwners(a: Zone, b: Zone): boolean {
  return a.prefix === b.prefix && a.consistency === b.consistency && a.home === b.home;
}

/** Whether two zones resolve concurrent writes in the same way. */
export function sameConflict(a: Zone, b: Zone): boolean {
  return a.conflict === b.conflict && String(a.priority) === String(b.priority);
}

/** Parses a zone table from JSON text, or describes what is wrong with it. */
export function parseZones(text: string): ZoneTable | string {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return "the zone table must be JSON";
  }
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
  const table = new ZoneTable([...zones.values()]);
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

function componentsOf(path: string): number {
  let count = 0;
  for (let at = path.indexOf("/"); at !== -1; at = path.indexOf("/", at + 1)) count += 1;
  return count;
}

function newBranch(): Branch {
  return { named: new Map(), any: undefined, zone: undefined, owned: undefined, region: "" };
}

/**
 * Finds the ownership of the deepest matching zone at or below a branch. The path's next component
 * starts at offset `from`.
 */
function find(branch: Branch, path: string, from: number, region: string): Ownership | undefined {
  const { named: names, any } = branch;
  if (from >= path.length || (any === undefined && names.size === 0)) return owned(branch, region);
  const slash = path.indexOf("/", from);
  const name = slash === -1 ? path.slice(from) : path.slice(from, slash);
  const next = slash === -1 ? path.length : slash + 1;
  const named = names.get(name);
  const byName = named === undefined ? undefined : find(named, path, next, region);
  const byTemplate = any === undefined ? undefined : find(any, path, next, name);
  return deeper(byName, byTemplate) ?? owned(branch, region);
}

function owned(branch: Branch, region: string): Ownership | undefined {
  const { zone } = branch;
  if (zone === undefined) return undefined;
  if (branch.owned !== undefined && branch.region === region) return branch.owned;
  branch.owned = ownedBy(zone, region);
  branch.region = region;
  return branch.owned;
}

function ownedBy(zone: Zone, region: string): Ownership {
  const residency = residencyIn(zone.residency, region);
  return { ...ownerBy(zone, region), ...(residency && { residency }) };
}

function ownerBy(zone: Zone, region: string): Ownership {
  if (zone.consistency === "eventual") return { zone, cluster: undefined };
  return { zone, cluster: zone.home === regionTemplate ? region : zone.home || globalCluster };
}

/** The ownership with the longer prefix, or the first if both are equally long. */
function deeper(a: Ownership | undefined, b: Ownership | undefined): Ownership | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const lengthOf = ({ zone }: Ownership): number => zone.prefix.split("/").length;
  return lengthOf(b) > lengthOf(a) ? b : a;
}

/** The paths that a prefix matches, with `{region}` replaced by each region. */
export function expandPrefix(prefix: string, regions: readonly string[]): readonly string[] {
  const parts = prefix.split("/");
  if (!parts.includes(regionTemplate)) return [prefix];
  return regions.map((region) =>
    parts.map((part) => (part === regionTemplate ? region : part)).join("/"),
  );
}

const keys: readonly string[] = [
  "prefix",
  "consistency",
  "home",
  "conflict",
  "replicate",
  "priority",
  "degraded",
  ...residencyKeys,
  ...acksKeys,
  ...moveKeys,
  ...edgeKeys,
];

function parseZone(value: unknown): Zone | string {
  if (typeof value !== "object" || value === null) return "expected an object";
  const fields = new Map<string, unknown>(Object.entries(value));
  const unknown = [...fields.keys()].find((key) => !keys.includes(key));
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
  const options = parseOptions(fields, zone);
  return typeof options === "string" ? options : { ...zone, ...options };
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
    if (prefix === "/" || isWithin(prefix, parentOf(zonesPath))) {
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
