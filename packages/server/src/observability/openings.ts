import type { Opening } from "@meridian/admin";
import type { Services } from "@meridian/transport";
import { isLoopback } from "@meridian/transport/address";
import { isWithin } from "@meridian/tree";

import { doorSystems } from "../config/door-roots.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { hasSeveralRegions } from "../config/safety/choices.ts";
import { exposedListeners } from "../config/safety/exposure.ts";

/** Extends a node's status to report what its configuration leaves open. */
export function withOpenings(services: Services, config: NodeConfig): Services {
  const { admin } = services;
  // A local platform, which holds a channel to its nodes, offers a door in each region to try out.
  const open = openingsOf(config).filter((kind) => kind !== "regional-door" || !process.connected);
  if (admin === undefined || open.length === 0) return services;
  const status: typeof admin.status = async (caller) => ({ ...(await admin.status(caller)), open });
  return { ...services, admin: { ...admin, status } };
}

/** Lists what a configuration leaves open. Plain text on loopback does not count. */
export function openingsOf(config: NodeConfig): readonly Opening[] {
  const { tls, metrics, doors, region } = config;
  const files = typeof tls === "object" ? tls : undefined;
  const takesPlainText = files === undefined || files.plain === "accept";
  const hasPlainMetrics = metrics?.certificates === "off" && !isLoopback(metrics.listen);
  const roots = doorSystems.flatMap((system) => doors[system]?.root ?? []);
  const hasOwnRoot = roots.some((root) => isWithin(root, `/regions/${region}`));
  const isOpen: Record<Opening, boolean> = {
    "plain-text": takesPlainText && exposedListeners(config).length > 0,
    "any-certificate": files?.allowAll === true,
    "revoked-certificates": files?.revocations === "ignore",
    "plain-metrics": files !== undefined && hasPlainMetrics,
    "regional-door": hasOwnRoot && hasSeveralRegions(config),
  };
  return (Object.keys(isOpen) as Opening[]).filter((kind) => isOpen[kind]);
}
