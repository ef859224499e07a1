import { fencingToken, hasCode, MeridianError, type OperationOptions } from "@meridian/wire";
import {
  fenceOf,
  globalCluster,
  keepingFence,
  regionTemplate,
  settingsAt,
  type ZoneSettings,
  zonesPath,
  zonesWith,
} from "@meridian/zones";
import type { PlatformAccess } from "../access.ts";
import { attemptsMax, readZones, type ZoneFile } from "../zone-file.ts";
import { changedRanges } from "../zone-ranges.ts";

/** Covers the tokens that the table's own cluster issues until the new table is in its log. */
const tokenMargin = 2 ** 20;

const untilFinal = ": the upgrade is not finalized (`meridian fleet finalize`).";

/** A change to the entry of one prefix. */
export interface TableChange {
  readonly file: ZoneFile;
  readonly prefix: string;
  /** The new entry, or undefined to delete it. */
  readonly after: ZoneSettings | undefined;
  /** Throws if the zone's data forbids the change. */
  readonly check: () => Promise<unknown>;
  /** Throws if the servers would refuse the change now. */
  readonly approve: () => Promise<unknown>;
}

type Step = Pick<TableChange, "file" | "prefix" | "after">;
type Zones = readonly ZoneSettings[];

/** A path that a change takes from a cluster that writes it. An eventual zone has no owner. */
interface Handover {
  readonly path: string;
  readonly old: ZoneSettings;
  readonly writers: readonly string[];
  readonly owner: string | undefined;
  readonly heir: string | undefined;
}

/** The least offsets that fencing tokens need, by path. */
type Fences = readonly (readonly [string, number])[];

/**
 * Writes a change to the zone table, or fails with BAD_VERSION if the table has changed.
 *
 * Only an empty zone gets another owner without a move. The old owner learns of the new table late,
 * and would acknowledge writes until then. So the zone is first closed, as a move to its own home,
 * and checked again. If this client dies, the servers reopen it. The table's own cluster stays
 * open: its writes reach the new owner before the table does.
 *
 * Returns a sentence for each promise that the servers could not keep.
 */
export async function writeChange(
  context: PlatformAccess,
  change: TableChange,
  options: OperationOptions,
): Promise<readonly string[]> {
  const { file, prefix, after } = change;
  const { regions } = context.directory;
  const handovers = handoversOf(change, regions);
  const keeper = ownerOf(settingsAt(file.zones, zonesPath));
  const others = handovers.filter(({ owner }) => owner !== keeper);
  // Closing an eventual zone stops its writes everywhere, so a hopeless change must not begin.
  if (others.some(({ owner }) => owner === undefined)) await change.approve();
  const ids = await close(context, file, others, options);
  if (ids.length === 0) {
    const fences = await fencesFor(context, change, handovers, options);
    await write(context, file, tableAfter(file.zones, prefix, after, fences), options);
    const unpaused = others.map(({ path }) => {
      return `Writes to ${path} were not paused, so concurrent ones may be lost${untilFinal}`;
    });
    return [...unpaused, ...tokenWarnings(context, change)];
  }
  try {
    const writers = others.flatMap((handover) => handover.writers);
    await Promise.all([...new Set(writers)].map((it) => context.awaitTable(it, options)));
    await change.check();
    const fences = await fencesFor(context, change, handovers, options);
    await reopen(context, ids, (zones) => tableAfter(zones, prefix, after, fences), options);
    return tokenWarnings(context, change);
  } catch (error) {
    // The caller needs the first error. If reopening fails too, the servers do it.
    await reopen(context, ids, (zones) => zones, options).catch(() => undefined);
    throw error;
  }
}

/** A sentence for each path whose fencing tokens a change may lower. */
export function tokenWarnings(context: PlatformAccess, step: Step): readonly string[] {
  return handoversOf(step, context.directory.regions)
    .filter((it) => it.owner !== undefined && !isFenced(context, step, it))
    .map(({ path }) => `Later fencing tokens in ${path} may be below earlier ones${untilFinal}`);
}

function handoversOf(
  { file: { zones }, prefix, after }: Step,
  regions: readonly string[],
): readonly Handover[] {
  const next = zonesWith(zones, prefix, after);
  return changedRanges(zones, next, regions).flatMap((range) => {
    const { path, writers, releasing, condition } = range;
    const old = settingsAt(zones, path);
    const isClosed = condition === "unmoved" || releasing.length > 0;
    if (old === undefined || !isClosed || path.includes(regionTemplate)) return [];
    return { path, old, writers, owner: range.before.cluster, heir: range.after.cluster };
  });
}

/** Stops the writes below each path, and returns the ids of those attempts. */
async function close(
  context: PlatformAccess,
  file: ZoneFile,
  handovers: readonly Handover[],
  options: OperationOptions,
): Promise<readonly string[]> {
  let { zones } = file;
  const ids = handovers.map(({ path: prefix, old }) => {
    const id = Buffer.from(context.runtime.randomBytes(8)).toString("hex");
    const isNew = old.prefix !== prefix;
    const own = isNew ? { ...old, prefix, moved: undefined, stores: undefined } : old;
    const closed = { ...own, moving: { to: old.home ?? "", id, isNew } } as ZoneSettings;
    zones = tableAfter(zones, prefix, closed);
    return id;
  });
  if (ids.length === 0) return ids;
  return await write(context, file, zones, options).then(() => ids, ofEarlierRelease);
}

/** The table after a change. */
function tableAfter(
  zones: Zones,
  prefix: string,
  after: ZoneSettings | undefined,
  fences: Fences = [],
): Zones {
  const least = new Map<string, number | undefined>([[prefix, undefined], ...fences]);
  let next = zonesWith(zones, prefix, after);
  for (const [path, fence] of least) next = keepingFence(zones, next, path, fence);
  return next;
}

function ownerOf(zone: ZoneSettings | undefined): string | undefined {
  return zone === undefined || zone.consistency === "eventual"
    ? undefined
    : zone.home || globalCluster;
}

async function write(
  { client }: PlatformAccess,
  { version }: ZoneFile,
  zones: Zones,
  options: OperationOptions,
): Promise<void> {
  await client.set(zonesPath, JSON.stringify(zones), { ...options, version });
}

/** Servers of an earlier release cannot close a zone, nor can any until an upgrade is finalized. */
function ofEarlierRelease(error: unknown): readonly string[] {
  const isUnknown =
    error instanceof MeridianError &&
    /already the home|a named home|unknown key/.test(error.description);
  if (isUnknown || hasCode(error, "UNSUPPORTED")) return [];
  throw error;
}

/** The first SDK ignores offsets, so without groups a new or deleted zone gets none. */
function isFenced(
  { directory }: PlatformAccess,
  { prefix, after }: Step,
  { old, owner, heir }: Handover,
): boolean {
  const isKept = after !== undefined && old.prefix === prefix && heir !== undefined;
  return owner !== undefined && (isKept || directory.sites.groups.length > 1);
}

function fencesFor(
  context: PlatformAccess,
  step: Step,
  handovers: readonly Handover[],
  options: OperationOptions,
): Promise<Fences> {
  const fenced = handovers.filter((it) => isFenced(context, step, it));
  return Promise.all(
    fenced.map(async (it) => [it.path, await fenceFor(context, it, options)] as const),
  );
}

/** An offset that puts the tokens of a zone's next owner above those that its owner has issued. */
async function fenceFor(
  context: PlatformAccess,
  { path, old, heir }: Handover,
  options: OperationOptions,
): Promise<number> {
  const strict = { ...options, consistency: "strict" } as const;
  const { incarnation, index } = (await context.client.exists(path, strict)).receipt.position;
  const last = fencingToken(incarnation, index + tokenMargin, fenceOf(old));
  if (heir === undefined || last < fencingToken(2, 1)) return last;
  // If every change added an incarnation's range, a thousand changes would use up the tokens.
  return Math.max(0, last - fencingToken((await context.awaitTable(heir, options)) || 1, 1));
}

/** Reopens the closed zones and edits the table, whatever else has changed in it. */
async function reopen(
  context: PlatformAccess,
  ids: readonly string[],
  edit: (zones: Zones) => Zones,
  options: OperationOptions,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const file = await readZones(context.client, options);
    const zones = ids.reduce((table, id) => {
      const zone = table.find(({ moving }) => moving?.id === id);
      if (zone === undefined) throw new MeridianError("BAD_VERSION", "the zone has been reopened");
      const { moving, ...open } = zone;
      return tableAfter(table, zone.prefix, moving?.isNew === true ? undefined : open);
    }, file.zones);
    try {
      return await write(context, file, edit(zones), options);
    } catch (error) {
      if (attempt === attemptsMax || !hasCode(error, "BAD_VERSION")) throw error;
    }
  }
}
