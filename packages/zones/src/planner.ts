import { keepsSiblings, typedPolicies } from "@meridian/merge";
import { conflictOf } from "./effects.ts";
import { expandPrefix, regionTemplate } from "./matcher.ts";
import type { Ownership } from "./ownership.ts";
import { parentOf } from "./path.ts";
import { mayHold } from "./residency.ts";
import { shell } from "./shell.ts";
import { isSentTo, type Zone } from "./zone.ts";
import type { ZoneTable } from "./zone-table.ts";

/** Paths that a new table treats alike, and not as the old one did: a subtree less its zones. */
export interface ChangedRange {
  /** The root of the range. `{region}` stands for the names that are in no other range. */
  readonly path: string;
  readonly before: Ownership;
  readonly after: Ownership;
  /** The clusters that accept the range's writes under the old table, and so have its data. */
  readonly writers: readonly string[];
  /** Whether the step ends a move, which has carried the data to the new owner. */
  readonly isMove: boolean;
  /** The writers that stop, without a move that has carried their data. */
  readonly releasing: readonly string[];
  /** The clusters that start to store the range. */
  readonly gaining: readonly string[];
  /** The clusters that stop storing the range. */
  readonly losing: readonly string[];
  /**
   * What the data must be for the step to keep it.
   *
   * - `unmoved`: absent, since it would not follow to its new owner.
   * - `purged`: absent, since none of the regions that have it would keep it.
   * - `reread`: such that the new conflict policy reads it as the old one did.
   */
  readonly condition: "unmoved" | "purged" | "reread" | undefined;
  /** Why the step is refused whatever the data is, with the remedy. */
  readonly refusal: string | undefined;
}

/** Plans the step from one zone table to another, on a platform with the given regions. */
export function planChange(
  old: ZoneTable,
  now: ZoneTable,
  regions: readonly string[],
): readonly ChangedRange[] {
  return rootsOfChanges(old, now, regions).flatMap((path) => {
    const before = old.ownership(path);
    const after = now.ownership(path);
    if (isSame(before.zone, after.zone)) return [];
    const writers = writersOf(before, regions);
    const next = writersOf(after, regions);
    const held = storersOf(before, regions);
    const holds = storersOf(after, regions);
    const isMove = completesMove(old, before, after);
    const releasing = isMove ? [] : without(writers, next);
    return {
      path,
      before,
      after,
      writers,
      isMove,
      releasing,
      gaining: without(holds, held),
      losing: without(held, holds),
      condition: isMove ? undefined : conditionOf(before, after, without(writers, releasing)),
      refusal:
        refusalOf(old, now, [before.zone, after.zone]) ??
        orphanedStore(now, before.zone) ??
        liftedByTemplate(old, path, after),
    };
  });
}

/** Whether a step sets a condition on the data of a range, or changes where it is stored. */
export function concernsData({ condition, gaining, losing }: ChangedRange): boolean {
  return condition !== undefined || gaining.length + losing.length > 0;
}

/**
 * The templates that a step leaves with another owner than their parents. `{region}` stands for any
 * name, and a parent's home would not know of the children that no table implies.
 */
export function partedTemplates(old: ZoneTable, now: ZoneTable): readonly string[] {
  const templates = now.zones.map((it) => it.prefix).filter((it) => it.includes(regionTemplate));
  return templates.filter((prefix) => {
    const [before, after] = [old, now].map((table) => {
      return [prefix, parentOf(prefix)].map((path) => table.ownership(path).cluster);
    });
    return after?.[0] !== after?.[1] && String(before) !== String(after);
  });
}

/**
 * The paths at which ranges may begin. A template splits by the regions, and by the names that
 * other prefixes have in its place: `/a/{region}/x` meets the zone `/a/b` at `/a/b/x`.
 */
function rootsOfChanges(
  old: ZoneTable,
  now: ZoneTable,
  regions: readonly string[],
): readonly string[] {
  const zones = [...old.zones, ...now.zones];
  const changed = new Map<string, Zone>();
  for (const zone of zones) {
    if (isSame(changed.get(zone.prefix), zone)) changed.delete(zone.prefix);
    else changed.set(zone.prefix, zone);
  }
  const roots = [...changed.keys()].flatMap((prefix) => {
    const parts = prefix.split("/");
    const place = parts.indexOf(regionTemplate);
    if (place === -1) return prefix;
    const names = zones.flatMap((zone) => {
      const others = zone.prefix.split("/");
      const meets = others.every(
        (it, at) => [parts[at], regionTemplate].includes(it) || at === place,
      );
      return (meets && others[place]) || [];
    });
    return expandPrefix(prefix, [...regions, ...names]);
  });
  return [...new Set(roots)].sort();
}

/**
 * Whether a step records the end of a move that included the range. The record of an earlier move
 * proves nothing: an inner zone that stayed behind has the same former home.
 */
function completesMove(old: ZoneTable, before: Ownership, { zone }: Ownership): boolean {
  if (zone.moved === undefined || zone.moved.from !== before.cluster) return false;
  return old.ownership(zone.prefix).zone === before.zone && !isSame(zone.moved, before.zone.moved);
}

/** `staying` are the writers under both tables. */
function conditionOf(
  before: Ownership,
  after: Ownership,
  staying: readonly string[],
): ChangedRange["condition"] {
  if (before.cluster !== after.cluster) return "unmoved";
  if (after.cluster !== undefined) {
    const old = conflictOf(before.zone);
    const now = conflictOf(after.zone) ?? "lww";
    return old !== now && typedPolicies.has(now) ? "reread" : undefined;
  }
  if (staying.length === 0) return "purged";
  const old = before.zone.conflict;
  const now = after.zone.conflict;
  const isTyped = typedPolicies.has(old) || typedPolicies.has(now);
  const hidesSiblings = keepsSiblings(old) && !keepsSiblings(now);
  return (old !== now && isTyped) || hidesSiblings ? "reread" : undefined;
}

/** No path may join or leave a moving zone, whose two homes may have been compared already. */
function refusalOf(
  old: ZoneTable,
  now: ZoneTable,
  zones: readonly [Zone, Zone],
): string | undefined {
  if (zones[0].prefix === zones[1].prefix) return undefined;
  const zone = zones.find(({ prefix, home, moving }) => {
    if (moving === undefined || moving.to === home) return false;
    return [old, now].every((table) => table.ownership(prefix).zone.moving?.id === moving.id);
  });
  return zone && `${zone.prefix} is moving to ${zone.moving?.to}: wait for the move to finish`;
}

/** A new template inherits from one zone, but may also take paths from zones with names. */
function liftedByTemplate(old: ZoneTable, path: string, after: Ownership): string | undefined {
  const before = old.ownership(path);
  const { prefix, edge, acks } = after.zone;
  const { zone: above } = old.ownership(prefix);
  if (!prefix.includes(regionTemplate) || above.prefix === prefix || above === before.zone)
    return undefined;
  const isLifted =
    (before.residency !== undefined &&
      after.residency?.every((it) => mayHold(before, it)) !== true) ||
    (before.zone.edge === "none" && edge !== "none") ||
    (before.zone.acks !== undefined && acks === undefined);
  const remedy = shell`run \`meridian zone put ${path}\` first`;
  return isLifted ? `it would lose the protection of ${before.zone.prefix}: ${remedy}` : undefined;
}

/** Only a zone's entry says which cluster counts the revisions of its etcd stores. */
function orphanedStore(now: ZoneTable, { prefix, stores = {} }: Zone): string | undefined {
  const [[root, cluster] = []] = Object.entries(stores);
  if (root === undefined || now.ownership(prefix).zone.prefix === prefix) return undefined;
  return `${cluster} still serves the etcd store ${root}: keep the zone, or move it back first`;
}

/** The clusters that accept the writes of a path. */
export function writersOf(ownership: Ownership, regions: readonly string[]): readonly string[] {
  const { cluster } = ownership;
  return cluster === undefined ? regions.filter((it) => mayHold(ownership, it)) : [cluster];
}

function storersOf(ownership: Ownership, regions: readonly string[]): readonly string[] {
  const { cluster = [], zone } = ownership;
  const mirrors = regions.filter((it) => mayHold(ownership, it) && isSentTo(zone, it));
  return [...new Set([cluster, zone.copiedBy ?? [], mirrors].flat())];
}

function without(names: readonly string[], others: readonly string[]): readonly string[] {
  return names.filter((name) => !others.includes(name));
}

function isSame(a: object | undefined, b: object | undefined): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
