import { randomBytes } from "node:crypto";

import { withAdminApi } from "@meridian/management";
import { systemClock } from "@meridian/serving";
import { crash, type Services } from "@meridian/transport";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import type { Tier, TierContext } from "../node/tier.ts";

/** Extends a node's services with the methods that manage and observe the whole platform. */
export function withPlatformMethods(
  services: Services,
  config: NodeConfig,
  tier: Tier,
  { channels, tls, tokens }: Pick<TierContext, "channels" | "tls" | "tokens">,
): Services {
  const { node, region, role } = config;
  const holder = tier.member ?? tier;
  const { member } = holder.sessions ?? crash("a node is a member or an edge");
  return withAdminApi(services, member, {
    self: { node, region, role, cluster: clusterOf(config) },
    topology: () => holder.topology ?? [],
    others: holder.others ?? crash("a node is a member or an edge"),
    channelTo: channels.to,
    connectionTo: (address) => channels.connectionTo(address, "admin"),
    clock: systemClock,
    randomBytes,
    issuingKey: tokens?.issuingKey,
    serialAt:
      tls &&
      (async (address) => (await import("@meridian/security")).serialAt(address, tls.current)),
  });
}
