import {
  type FleetHealth,
  fleetHealth,
  type FleetStatus,
  fleetStatus,
  memberLags,
  type NodeView,
  type StatusChannel,
} from "@meridian/admin";
import { backupsForTenants } from "@meridian/serving";
import type { OverviewHandlers } from "@meridian/transport";
import { isTenant } from "@meridian/tree";
import type { Encodable, IPlatformStatusResponse } from "@meridian/wire";
import type { AdminContext } from "./admin-context.ts";

/**
 * The handler of `PlatformStatus`. Calls that overlap share one poll of the nodes, so callers
 * cannot multiply their load by the size of the platform.
 */
export function platformStatus({
  self,
  topology,
  channelTo,
}: AdminContext): OverviewHandlers["status"] {
  const openChannel = (address: string): StatusChannel => ({
    status: (options) => channelTo(address).status(options),
    topology: (options) => channelTo(address).topology(options),
    close: () => undefined,
  });
  let poll: Promise<FleetStatus> | undefined;
  return async (_, { identities = [] }) => {
    poll ??= fleetStatus({ nodes: topology() }, { openChannel, region: self.region }).finally(
      () => {
        poll = undefined;
      },
    );
    const whole = await poll;
    const fleet = isTenant(identities) ? { ...whole, nodes: whole.nodes.map(forTenants) } : whole;
    return { toldBy: self.node, ...reportOf(fleet, fleetHealth(fleet)) };
  };
}

/** The nodes have answered another node, so their alarms may name other tenants' stores. */
function forTenants(view: NodeView): NodeView {
  const { node, status } = view;
  if (status === undefined) return view;
  const alarms = status.alarms.map(({ kind }) => {
    return { kind, text: `${node} has the alarm ${kind}: call its Status for the cause` };
  });
  const backups = status.backups && backupsForTenants(status.backups);
  return { ...view, status: { ...status, alarms, backups } };
}

function reportOf(fleet: FleetStatus, health: FleetHealth): Encodable<IPlatformStatusResponse> {
  const failovers = { global: health.failover, ...health.groupFailovers };
  const failoverOf = new Map(Object.entries(failovers));
  return {
    verdict: health.verdict,
    findings: health.findings.toSorted((a, b) => rankOf(a) - rankOf(b)),
    unreachable: fleet.unreachable,
    clusters: health.clusters.map((cluster) => {
      const { verdict, reason } = failoverOf.get(cluster.name) ?? {};
      return { ...cluster, failoverVerdict: verdict, failoverReason: reason };
    }),
    nodes: fleet.nodes.map((view, at) => {
      return { ...view, ...health.nodes[at], error: view.error?.description };
    }),
    mirrors: health.mirrors.map(({ ageMs = Infinity, behind = -1, ...mirror }) => {
      return { ...mirror, ageMs: Number.isFinite(ageMs) ? ageMs : -1, behind };
    }),
    members: memberLags(fleet.nodes),
    zones: health.zones,
    backups: health.backups,
  };
}

function rankOf({ verdict, isNotice }: FleetHealth["findings"][number]): number {
  if (isNotice === true) return 2;
  return verdict === "bad" ? 0 : 1;
}
