import { type FleetStatus, storeRecords } from "@meridian/admin";
import { zoneOf } from "@meridian/client/rules";
import { allowsPort, type NodeConfig, desiredStores } from "@meridian/server/config";
import { MeridianError } from "@meridian/wire";

import type { FleetAccess } from "../access.ts";
import { clientIn } from "../checks.ts";
import type { Fleet } from "../deployment/fleet.ts";
import { type PlacedPlatform, type PlacedZone, zonesOf } from "./platform-model.ts";

const deadlineMs = 2_000;

/** Adds the zones and the doors of the stores that a fleet file declares. */
export function withDeclaredStores(
  platform: PlacedPlatform,
  fleet: Fleet,
  configs: readonly NodeConfig[],
): PlacedPlatform {
  const allDesired = configs.flatMap(({ stores }) => desiredStores(stores));
  const declared = new Map(allDesired.map((desired) => [desired.name, desired]));
  const named = zonesOf(platform).map(({ zone }) => zone);
  const zones = new Map(platform.zones.map((zone) => [zone.prefix, zone]));
  const doors = new Map<string, readonly string[]>();
  for (const { root, home, port, strictReads } of declared.values()) {
    const above = zoneOf(named, root) ?? { prefix: "/", consistency: "strict", home: "", acks: 0 };
    const consistency = (home ?? "") in fleet.document.regions ? "regional" : "strict";
    // A zone with another home than its parent does not inherit the parent's mirrors.
    const mirrors = above.prefix !== root && { replicate: "none", strictReads: "owner" };
    const isInherited = home === undefined || home === (above.home || "global");
    const zone: PlacedZone = isInherited ? above : { ...above, ...mirrors, consistency, home };
    zones.set(root, { ...withReads(zone, strictReads), prefix: root });
    const hosts = configs.flatMap((it) => (allowsPort(it.doors, port) ? it.node : []));
    doors.set(root, hosts);
  }
  return { ...platform, zones: [...zones.values()], doors };
}

/** A store with local reads is mirrored in all regions, unless its zone names some. */
function withReads(zone: PlacedZone, strictReads: string | undefined): PlacedZone {
  if (strictReads === undefined) return zone;
  const lacksMirrors = strictReads === "local" && (zone.replicate ?? "none") === "none";
  return { ...zone, strictReads, ...(lacksMirrors && { replicate: "all" }) };
}

/** Asks which of the responding nodes have a door of each store, or describes why that fails. */
export async function runningDoors(
  access: FleetAccess,
  fleet: FleetStatus,
): Promise<PlacedPlatform["doors"] | string> {
  const nodes = fleet.nodes.filter(({ status, role }) => status && /voter|observer/.test(role));
  if (nodes[0] === undefined) return "no member responds";
  try {
    // Only the table lists a store whose doors are all down.
    const client = await clientIn(access, nodes[0].region, { nodes });
    const reading = storeRecords(client, deadlineMs);
    await Promise.allSettled([reading]);
    await client.close();
    const stores = await reading;
    if (stores.length === 0) return undefined;
    const asked = nodes.map(async ({ node, address }) => {
      const { doors } = await access.withChannel(address, (it) => it.doors({ deadlineMs }));
      return doors.map(({ store }) => ({ node, store }));
    });
    const open = (await Promise.all(asked)).flat();
    const hostsOf = (name: string) => open.flatMap((it) => (it.store === name ? it.node : []));
    return new Map(stores.map(({ name, root }) => [root, hostsOf(name)]));
  } catch (error) {
    if (!(error instanceof MeridianError)) throw error;
    return error.description;
  }
}
