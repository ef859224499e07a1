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
  const owner = ownerOf(old);
  if (
    old === undefined ||
    owner === undefined ||
    owner === ownerOf(now) ||
    prefix.includes(template)
  ) {
    return await write(context, file, prefix, after, options);
  }
  const entry = async (): Promise<ZoneSettings | undefined> => {
    if (after === undefined || old.prefix !== prefix || ownerOf(after) === undefined) return after;
    return { ...after, fence: await lastToken(context, old, options) };
  };
  const isKeeper = owner === ownerOf(settingsAt(file.zones, zonesPath));
  const id = isKeeper ? undefined : await close(context, change, old, options);
  if (id === undefined) return await write(context, file, prefix, await entry(), options);
  try {
    await awaitTable(context, owner, options);
    await change.check();
    const fenced = await entry();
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
  const closed = { ...own, moving: { to: old.home, id, isNew } } as ZoneSettings;
  return write(context, file, prefix, closed, options).then(() => id, ofEarlierRelease);
}

/** The table after a change, as JSON. */
export function tableAfter(
  zones: readonly ZoneSettings[],
  prefix: string,
  after: ZoneSettings | undefined,
): string {
  return JSON.stringify(keepingFence(zones, zonesWith(zones, prefix, after), prefix));
}

function ownerOf(zone: ZoneSettings | undefined): string | undefined {
  return zone === undefined || zone.consistency === "eventual" ? undefined : zone.home || GLOBAL;
}

async function write(
  { client }: RecipeContext,
  { zones, version }: ZoneFile,
  prefix: string,
  entry: ZoneSettings | undefined,
  options: OperationOptions,
): Promise<void> {
  await client.set(zonesPath, tableAfter(zones, prefix, entry), { ...options, version });
}

/** Servers of an earlier release cannot close a zone, nor can any until an upgrade is finalized. */
function ofEarlierRelease(error: unknown): undefined {
  const isUnknown =
    error instanceof MeridianError && /already the home|unknown key/.test(error.description);
  if (isUnknown || hasCode(error, "UNSUPPORTED")) return undefined;
  throw error;
}

/** A bound on the fencing tokens that a zone's owner has issued. */
async function lastToken(
  { client }: RecipeContext,
  zone: ZoneSettings,
  options: OperationOptions,
): Promise<number> {
  const { receipt } = await client.exists(zone.prefix, { ...options, consistency: "strict" });
  const { incarnation, index } = receipt.position;
  return fencingToken(incarnation, index + tokenMargin, fenceOf(zone));
}

function reopened({ moving, ...open }: ZoneSettings): ZoneSettings | undefined {
  return moving?.isNew === true ? undefined : open;
}

/** Replaces the entry of a zone that is still closed, whatever else has changed in the table. */
async function replaceClosed(
  context: RecipeContext,
  id: string,
  entryOf: (closed: ZoneSettings) => ZoneSettings | undefined,
  options: OperationOptions,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const file = await readZones(context.client, options);
    const zone = file.zones.find(({ moving }) => moving?.id === id);
    if (zone === undefined) throw new MeridianError("BAD_VERSION", "the zone has been reopened");
    try {
      return await write(context, file, zone.prefix, entryOf(zone), options);
    } catch (error) {
      if (attempt === attemptsMax || !hasCode(error, "BAD_VERSION")) throw error;
    }
  }
}
