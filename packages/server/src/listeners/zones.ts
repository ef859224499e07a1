import type { Caller, Services, ZoneHandlers } from "@meridian/transport";
import {
  type Encodable,
  hasCode,
  type IMoveZoneRequest,
  type IZone,
  type IZoneMove,
  type IZonePlan,
  MeridianError,
} from "@meridian/wire";
import type { ZoneChange, ZoneSettings } from "@meridian/zones";
import { Groups, type PlatformAccess, Regions, type ZonePlan, Zones } from "@meridian/zoning";

/** Extends a node's services to list, change and move zones, and to add and remove regions. */
export function withZones(
  services: Services,
  accessFor: (caller: Caller) => Promise<PlatformAccess>,
): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const zonesFor = async (caller: Caller) => new Zones(await accessFor(caller));
  const handlers: ZoneHandlers = {
    async list({ path }, caller) {
      const zones = await zonesFor(caller);
      const found = path === "" ? await zones.list() : [await zones.show(path)];
      return { zones: found.flatMap((zone) => (zone === undefined ? [] : [encodeZone(zone)])) };
    },
    async plan({ zone, remove }, caller) {
      const { prefix, change } = changeOf(zone);
      return encodePlan(await (await zonesFor(caller)).plan(prefix, remove ? undefined : change));
    },
    async put({ zone }, caller) {
      const { prefix, change } = changeOf(zone);
      return encodePlan(await (await zonesFor(caller)).put(prefix, change));
    },
    remove: async ({ prefix }, caller) =>
      encodePlan(await (await zonesFor(caller)).remove(changeOf({ prefix }).prefix)),
    move: async (request, caller) => move(await zonesFor(caller), request),
    addGroup: async ({ group, voters }, caller) =>
      new Groups(await accessFor(caller)).add(group, voters),
    removeGroup: async ({ group, ...options }, caller) =>
      new Groups(await accessFor(caller)).remove(group, options),
    addRegion: async ({ region, members }, caller) =>
      new Regions(await accessFor(caller)).add(region, members),
    removeRegion: async ({ region, ...options }, caller) =>
      new Regions(await accessFor(caller)).remove(region, options),
  };
  return { ...services, admin: { ...admin, zones: handlers } };
}

async function move(
  zones: Zones,
  { prefix, to, lost, dryRun, detach }: IMoveZoneRequest,
): Promise<Encodable<IZoneMove>> {
  if (lost) {
    const { kept, ...moved } = await (dryRun
      ? zones.planLost(prefix, to || undefined)
      : zones.moveLost(prefix, to || undefined));
    const step = dryRun ? "" : "started";
    return { ...moved, step, kept: { ...kept, cluster: moved.from }, keptAgeMs: kept.ageMs };
  }
  if (dryRun) return await zones.planMove(prefix, to);
  const left = new AbortController();
  let step = "";
  const onStep = (done: string): void => {
    step = done;
    if (detach) left.abort();
  };
  try {
    return { ...(await zones.move(prefix, to, { onStep, signal: left.signal })), step };
  } catch (error) {
    // A caller that leaves gets UNKNOWN, while the servers go on.
    if (!left.signal.aborted || !hasCode(error, "UNKNOWN")) throw error;
    return { prefix, to, step };
  }
}

/** Extracts the zone change from a request. Empty fields are treated as unset. */
function changeOf(zone: (Partial<IZone> & Pick<IZone, "prefix">) | undefined): {
  readonly prefix: string;
  readonly change: ZoneChange;
} {
  if (zone === undefined || zone.prefix === "") {
    throw new MeridianError("BAD_ARGUMENTS", "prefix is required to identify the zone");
  }
  const { prefix, moving: _, moved: __, copiedBy: ___, stores: ____, ...settings } = zone;
  const { acks = "", residency = [], replicate = [], ...others } = settings;
  const isCount = /^\d+$/.test(acks);
  const given = {
    ...others,
    acks: isCount ? Number(acks) : acks,
    residency: wordOf(residency, "all"),
    replicate: wordOf(replicate, "all", "none"),
  };
  const said = Object.entries(given).filter(([, value]) => String(value) !== "");
  // The cluster that owns the zone table validates the values.
  return { prefix, change: Object.fromEntries(said) as ZoneChange };
}

/** Unwraps a list whose only element is one of `words`. Other lists are returned unchanged. */
function wordOf(list: readonly string[], ...words: readonly string[]): readonly string[] | string {
  const [first = ""] = list;
  return list.length === 1 && words.includes(first) ? first : list;
}

function encodePlan({ before, after, ...plan }: ZonePlan): Encodable<IZonePlan> {
  return { ...plan, before: before && encodeZone(before), after: after && encodeZone(after) };
}

function encodeZone(zone: ZoneSettings): Encodable<IZone> {
  const { acks = "", residency = [], replicate = [], ...others } = zone;
  return {
    ...others,
    acks: String(acks),
    residency: typeof residency === "string" ? [residency] : residency,
    replicate: typeof replicate === "string" ? [replicate] : replicate,
  };
}
