import { isDeepStrictEqual } from "node:util";

import type { KnownStore } from "@meridian/backup";
import { type Meridian, MeridianError } from "@meridian/client";
import { otherHolders, type Zone, type ZoneChange, zonesPath } from "@meridian/zones";
import { tableOf } from "./zones.ts";

/**
 * The home with which a saved store is created. That is none if it had the global tier by default,
 * and would get it again: a zone that names the tier as its group has no mirrors.
 */
export async function homeToName(meridian: Meridian, saved: KnownStore): Promise<string> {
  const { consistency, home } = await zoneAt(meridian, saved.root);
  return saved.zone.home === "" && consistency === "strict" && home === "" ? "" : saved.home;
}

/**
 * Gives a store that a restore is creating the mirrors, acknowledgements and edge policy that its
 * zone had. Without its mirrors, it would drop out of a region's backup.
 * Returns the refusal, such as for a region that is gone.
 */
export async function restoreStoreZone(
  meridian: Meridian,
  saved: KnownStore,
): Promise<MeridianError | undefined> {
  const { name, root } = saved;
  const present = new Map(Object.entries(policyOf(await zoneAt(meridian, root))));
  const { acks: _, acksShort: __, ...unacked } = saved.zone;
  // `all` waits for no region then, and would be refused with the other settings.
  const isAlone = otherHolders(saved.zone, saved.home, meridian.regions.names).length === 0;
  const zone = saved.zone.acks === "all" && isAlone ? unacked : saved.zone;
  const changes = Object.entries(policyOf(zone)).filter(([key, value]) => {
    return !isDeepStrictEqual(value, present.get(key));
  });
  if (changes.length === 0) return undefined;
  const policy: ZoneChange = Object.fromEntries(changes);
  try {
    await meridian.zones.put(root, policy);
    return undefined;
  } catch (cause) {
    if (!(cause instanceof MeridianError)) throw cause;
    const message =
      `store ${name} has its data, but not the settings of its zone (${cause.message}): give ` +
      `${root} ${JSON.stringify(policy)} with \`meridian zone put\``;
    return new MeridianError(cause.code, message, { cause });
  }
}

function policyOf({ replicate, acks, acksShort, edge }: Zone): ZoneChange {
  const defaults = { replicate, edge: edge ?? "mirror", acks: acks ?? "async" } as const;
  return { ...defaults, ...(acksShort !== undefined && { acksShort }) };
}

async function zoneAt(meridian: Meridian, root: string): Promise<Zone> {
  const { text } = await meridian.get(zonesPath, { consistency: "strict" });
  return tableOf(text).ownership(root).zone;
}
