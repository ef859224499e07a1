import { covers, globalCluster, isWithin, parentOf, regionTemplate, zoneOf } from "@meridian/tree";
import type { Lack, Layout, Lifetime, Manifest } from "../archive/format.ts";

/** A time `[fromMs, untilMs)` in which, according to one backup, a path has one home. */
export interface Period {
  /** -Infinity if the period includes the snapshot. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** "" in an eventual zone. Undefined if the backup has no zone table. */
  readonly home: string | undefined;
  /** Set if the backup does not have the path in this period. */
  readonly lack?: Lack | undefined;
  /** Set if the backup lacks the path in the end: see `Lack.coveredMs`. */
  readonly coveredMs?: Lack["coveredMs"];
}

type Tenure = Layout["zones"][number];

/** Splits all time into the periods of a path, oldest first. */
export function periodsOf(manifest: Manifest, path: string): readonly Period[] {
  const { zones, lacks } = above(manifest, path);
  const changes = [
    ...zones.flatMap(({ fromMs, untilMs }) => [fromMs, untilMs]),
    ...lacks.map(({ sinceMs }) => (sinceMs === undefined ? undefined : sinceMs + 1)),
  ].filter((it) => it !== undefined);
  const periods: Period[] = [];
  for (const fromMs of [-Infinity, ...changes.sort((a, b) => a - b)]) {
    const zone = zones.find((it) => isAlive(it, fromMs));
    const home = zone && homeAt(zone, path);
    const own = lacks.filter((it) => isWithin(it.path, rootOf(manifest, zone, path)));
    const lack = own.find((it) => hasBegun(it, fromMs, zone));
    const last = periods.at(-1);
    if (last !== undefined && last.home === home && last.lack === lack) continue;
    if (last !== undefined) periods[periods.length - 1] = { ...last, untilMs: fromMs };
    periods.push({ fromMs, untilMs: Infinity, home, lack, coveredMs: own[0]?.coveredMs });
  }
  return periods;
}

/**
 * Whether a lack holds at a time. Suppose a zone moves at 10, while us is cut off until 15. The
 * backup of us lacks the zone from 15 on, and then gets the table of 10. It has nothing of the new
 * home, so the lack holds from 10 on.
 */
function hasBegun({ sinceMs, coveredMs }: Lack, atMs: number, zone: Tenure | undefined): boolean {
  if (sinceMs === undefined || sinceMs < atMs) return true;
  return coveredMs !== undefined && (zone?.fromMs ?? 0) > (coveredMs[globalCluster] ?? 0);
}

/** The times in which the zone of a path was closed, after which it may have had another home. */
export function sealsOf(manifest: Manifest, path: string): readonly Lifetime[] {
  return (manifest.layout?.seals ?? []).filter(({ path: prefix, fromMs = -Infinity }) => {
    if (!covers(prefix, path)) return false;
    return above(manifest, path).zones.find((it) => isAlive(it, fromMs))?.path === prefix;
  });
}

/** Whether an entry of a layout holds at a time. Infinity stands for the end of the backup. */
export function isAlive({ fromMs = -Infinity, untilMs }: Lifetime, atMs: number): boolean {
  return fromMs <= atMs && (untilMs === undefined || atMs < untilMs);
}

/** The home that a path had when the backup of a subtree began, if the manifest names it. */
export function firstHomeOf(
  { stores = [], homes = [] }: Manifest,
  path: string,
): string | undefined {
  const zones = homes.map((it) => ({ ...it, prefix: it.path }));
  const zone = zoneOf(zones, path);
  return stores.find(({ root }) => isWithin(path, root))?.home ?? (zone && homeAt(zone, path));
}

/** The home of a path in a zone, whose prefix may be a template. */
function homeAt({ path: prefix, home }: Tenure, path: string): string {
  if (home !== regionTemplate) return home;
  return path.split("/")[prefix.split("/").indexOf(regionTemplate)] ?? home;
}

/** The root of a path's zone. The backup of a subtree knows only the zones of its stores. */
function rootOf({ stores = [] }: Manifest, zone: Tenure | undefined, path: string): string {
  if (zone === undefined) return stores.find(({ root }) => isWithin(path, root))?.root ?? "/";
  return zone.path === "/" ? "/" : path.split("/", zone.path.split("/").length).join("/");
}

interface Index {
  readonly zones: ReadonlyMap<string, readonly Tenure[]>;
  readonly templates: readonly Tenure[];
  readonly lacks: ReadonlyMap<string, readonly Lack[]>;
}

/** A report asks each manifest about each of thousands of zones. */
const indexes = new WeakMap<Manifest, Index>();

/** The zones and lacks at and above a path, deepest first. A name wins over a template. */
function above(manifest: Manifest, path: string) {
  const index = indexes.get(manifest) ?? indexOf(manifest);
  indexes.set(manifest, index);
  const templates = index.templates.filter((it) => covers(it.path, path));
  const zones: Tenure[] = [];
  const lacks: Lack[] = [];
  for (let root = path; ; root = parentOf(root)) {
    const depth = root === "/" ? 0 : root.split("/").length;
    zones.push(...(index.zones.get(root) ?? []));
    zones.push(...templates.filter((it) => it.path.split("/").length === depth));
    lacks.push(...(index.lacks.get(root) ?? []));
    if (root === "/") return { zones, lacks };
  }
}

function indexOf({ layout, lacks = [] }: Manifest): Index {
  const zones = layout?.zones ?? [];
  const templates = zones.filter(({ path }) => path.includes(regionTemplate));
  return { zones: byPath(zones), templates, lacks: byPath(lacks) };
}

function byPath<Entry extends { readonly path: string }>(
  entries: readonly Entry[],
): ReadonlyMap<string, readonly Entry[]> {
  return Map.groupBy(entries, ({ path }) => path);
}
