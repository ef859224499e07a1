import { MeridianError } from "@meridian/wire";
import { fencingToken } from "../recipes/fencing/fencing-token.ts";
import type { RecipeContext } from "../recipes/recipe-context.ts";
import { hasCode } from "../recipes/waiting/retry.ts";
import { GLOBAL } from "../routing/route.ts";
import type { OperationOptions } from "../routing/router.ts";
import { fenceOf, keepingFence } from "./home-fence.ts";
import { awaitTable } from "./platform-request.ts";
import { settingsAt } from "./zone-at.ts";
import { template } from "./zone-choice.ts";
import { attemptsMax, readZones, type ZoneFile, zonesWith } from "./zone-file.ts";
import { holdersOf } from "./zone-residency.ts";
import type { ZoneSettings } from "./zone-settings.ts";
import { zonesPath } from "./zones-path.ts";

/** Covers the tokens that the table's own cluster issues until the new table is in its log. */
const tokenMargin = 2 ** 20;

/** A change to the entry of one prefix. */
export interface TableChange {
  readonly file: ZoneFile;
  readonly prefix: string;
  /** The new entry, or undefined to delete it. */
  readonly after: ZoneSettings | undefined;
  /** Throws if the zone's data forbids the change. */
  readonly check: () => Promise<unknown>;
}

/** A prefix's new entry, and the least offset that its fencing tokens need. */
interface Edit {
  readonly entry: ZoneSettings | undefined;
  readonly fence?: number;
}

/**
 * Writes a change to the zone table, or fails with BAD_VERSION if the table has changed.
 *
 * Only an empty zone gets another owner without a move. The old owner learns of the new table late,
 * and would acknowledge writes until then. So the zone is first closed, as a move to its own home,
 * and checked again. If this client dies, the servers reopen it.
 */
export async function writeChange(
  context: RecipeContext,
  change: TableChange,
  options: OperationOptions,
): Promise<void> {
  const { file, prefix, after } = change;
  const [old, now] = [file.zones, zonesWith(file.zones, prefix, after)].map((zones) => {
    return settingsAt(zones, prefix);
  });
  const [owner, heir] = [ownerOf(old), ownerOf(now)];
  if (old === undefined || owner === heir || prefix.includes(template)) {
    return await write(context, file, prefix, { entry: after }, options);
  }
  const { regions, sites } = context.router;
  // The first SDK ignores offsets, so without groups a new or deleted zone gets none.
  const isKept = after !== undefined && old.prefix === prefix && heir !== undefined;
  const isFenced = owner !== undefined && (isKept || sites.groups.length > 1);
  const edit = async (): Promise<Edit> => {
    if (!isFenced) return { entry: after };
    return { entry: after, fence: await fenceFor(context, { ...old, prefix }, heir, options) };
  };
  const isKeeper = owner === ownerOf(settingsAt(file.zones, zonesPath));
  const id = isKeeper ? undefined : await close(context, change, old, options);
  if (id === undefined) return await write(context, file, prefix, await edit(), options);
  try {
    const writers = owner === undefined ? holdersOf(old, regions) : [owner];
    await Promise.all(writers.map((cluster) => awaitTable(context, cluster, options)));
    await change.check();
    const fenced = await edit();
    await replaceClosed(context, id, () => fenced, options);
  } catch (error) {
    // The caller needs the first error. If reopening fails too, the servers do it.
    await replaceClosed(context, id, reopened, options).catch(() => undefined);
    throw error;
  }
}

/** Stops the writes below a prefix, and returns the id of that attempt. */
function close(
  context: RecipeContext,
  { file, prefix }: TableChange,
  old: ZoneSettings,
  options: OperationOptions,
): Promise<string | undefined> {
  const id = Buffer.from(context.runtime.randomBytes(8)).toString("hex");
  const isNew = old.prefix !== prefix;
  const own = isNew ? { ...old, prefix, moved: undefined, stores: undefined } : old;
  const closed = { ...own, moving: { to: old.home ?? "", id, isNew } } as ZoneSettings;
  return write(context, file, prefix, { entry: closed }, options).then(() => id, ofEarlierRelease);
}

/** The table after a change, as JSON. */
export function tableAfter(
  zones: readonly ZoneSettings[],
  prefix: string,
  after: ZoneSettings | undefined,
  fence?: number,
): string {
  return JSON.stringify(keepingFence(zones, zonesWith(zones, prefix, after), prefix, fence));
}

function ownerOf(zone: ZoneSettings | undefined): string | undefined {
  return zone === undefined || zone.consistency === "eventual" ? undefined : zone.home || GLOBAL;
}

async function write(
  { client }: RecipeContext,
  { zones, version }: ZoneFile,
  prefix: string,
  { entry, fence }: Edit,
  options: OperationOptions,
): Promise<void> {
  await client.set(zonesPath, tableAfter(zones, prefix, entry, fence), { ...options, version });
}

/** Servers of an earlier release cannot close a zone, nor can any until an upgrade is finalized. */
function ofEarlierRelease(error: unknown): undefined {
  const isUnknown =
    error instanceof MeridianError &&
    /already the home|a named home|unknown key/.test(error.description);
  if (isUnknown || hasCode(error, "UNSUPPORTED")) return undefined;
  throw error;
}

/** An offset that puts the tokens of a zone's next owner above those that its owner has issued. */
async function fenceFor(
  context: RecipeContext,
  zone: ZoneSettings,
  heir: string | undefined,
  options: OperationOptions,
): Promise<number> {
  const strict = { ...options, consistency: "strict" } as const;
  const { incarnation, index } = (await context.client.exists(zone.prefix, strict)).receipt
    .position;
  const last = fencingToken(incarnation, index + tokenMargin, fenceOf(zone));
  if (heir === undefined || last < fencingToken(2, 1)) return last;
  // If every change added an incarnation's range, a thousand changes would use up the tokens.
  const { welcome } = (await awaitTable(context, heir, options)).stream;
  return Math.max(0, last - fencingToken(welcome?.incarnation || 1, 1));
}

function reopened({ moving, ...open }: ZoneSettings): Edit {
  return { entry: moving?.isNew === true ? undefined : open };
}

/** Replaces the entry of a zone that is still closed, whatever else has changed in the table. */
async function replaceClosed(
  context: RecipeContext,
  id: string,
  editOf: (closed: ZoneSettings) => Edit,
  options: OperationOptions,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const file = await readZones(context.client, options);
    const zone = file.zones.find(({ moving }) => moving?.id === id);
    if (zone === undefined) throw new MeridianError("BAD_VERSION", "the zone has been reopened");
    try {
      return await write(context, file, zone.prefix, editOf(zone), options);
    } catch (error) {
      if (attempt === attemptsMax || !hasCode(error, "BAD_VERSION")) throw error;
    }
  }
}
