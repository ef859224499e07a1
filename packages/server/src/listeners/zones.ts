import type { Meridian, ZoneChange, ZonePlan, ZoneSettings } from "@meridian/client";
import type { AdminHandlers, Caller, Channel, Services, ZoneHandlers } from "@meridian/transport";
import {
  type Encodable,
  type IMoveZoneRequest,
  type IZone,
  type IZoneMove,
  type IZonePlan,
  MeridianError,
} from "@meridian/wire";

/** Dependencies of a node's zone methods. */
export interface ZoneWays {
  readonly region: string;
  /** Returns the shared connection to an address. */
  readonly channelTo: (address: string) => Channel;
}

/**
 * Extends a node's services to list, change and move zones, and to add and remove regions.
 * The methods use a platform client that has
 * only the caller's permissions.
 */
export function withZones(services: Services, ways: ZoneWays): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const acting = <T>(caller: Caller, work: (client: Meridian) => Promise<T>): Promise<T> =>
    actingFor(admin, ways, caller, work);
  const zones: ZoneHandlers = {
    list: ({ path }, caller) =>
      acting(caller, async (client) => {
        const all = await client.zones.list();
        const found = path === "" ? all : [await client.zones.show(path)];
        return { zones: found.flatMap((zone) => (zone === undefined ? [] : [encodeZone(zone)])) };
      }),
    plan: ({ zone, remove }, caller) =>
      acting(caller, async (client) => {
        const { prefix, change } = changeOf(zone);
        return encodePlan(await client.zones.plan(prefix, remove ? undefined : change));
      }),
    put: ({ zone }, caller) =>
      acting(caller, async (client) => {
        const { prefix, change } = changeOf(zone);
        return encodePlan(await client.zones.put(prefix, change));
      }),
    remove: ({ prefix }, caller) =>
      acting(caller, async (client) => {
        return encodePlan(await client.zones.remove(changeOf({ prefix }).prefix));
      }),
    move: (request, caller) => acting(caller, (client) => move(client, request)),
    addGroup: ({ group, voters }, caller) =>
      acting(caller, (client) => client.groups.add(group, voters)),
    removeGroup: ({ group, ...options }, caller) =>
      acting(caller, (client) => client.groups.remove(group, options)),
    addRegion: ({ region, members }, caller) =>
      acting(caller, (client) => client.regions.add(region, members)),
    removeRegion: ({ region, ...options }, caller) =>
      acting(caller, (client) => client.regions.remove(region, options)),
  };
  return { ...services, admin: { ...admin, zones } };
}

/** Runs `work` with a client that acts on behalf of the caller. */
async function actingFor<T>(
  admin: AdminHandlers,
  { region, channelTo }: ZoneWays,
  caller: Caller,
  work: (client: Meridian) => Promise<T>,
): Promise<T> {
  // Load the client lazily to save memory: most nodes never receive a zone request.
  const { connect } = await import("@meridian/client");
  const { signal, deadlineMs, identities = [] } = caller;
  const client = await connect({
    topology: await admin.topology(caller),
    region,
    signal,
    deadlineMs,
    openChannel: (address) => visitorChannel(channelTo(address), identities),
  });
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

async function move(
  { zones }: Meridian,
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
    if (error !== left.signal.reason) throw error;
    return { prefix, to, step };
  }
}

/**
 * Wraps a shared channel so that its sessions have a caller's permissions. Closing the wrapper
 * leaves the channel open.
 */
function visitorChannel(
  channel: Channel,
  identities: readonly string[],
): Pick<Channel, "session" | "follow" | "topology" | "status" | "close"> {
  return {
    session(handler) {
      const stream = channel.session(handler);
      return {
        send({ hello, ...frame }) {
          const asVisitor = hello && { ...hello, visitor: { identities } };
          stream.send({ ...frame, hello: asVisitor });
        },
        get bufferedBytes() {
          return stream.bufferedBytes;
        },
        close: (error) => stream.close(error),
      };
    },
    follow: (handler) => channel.follow(handler),
    topology: (options) => channel.topology(options),
    status: (options) => channel.status(options),
    close: () => undefined,
  };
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
