import {
  type FleetHealth,
  fleetHealth,
  type FleetStatus,
  fleetStatus,
  memberLags,
  type NodeView,
  type StatusChannel,
} from "@meridian/admin";
import {
  backendWithoutNames,
  backupsForTenants,
  shownBackends,
  shownReports,
} from "@meridian/serving";
import type { OverviewHandlers } from "@meridian/transport";
import { isTenant } from "@meridian/tree";
import type { Encodable, IPlatformStatusResponse } from "@meridian/wire";
import type { AdminContext, TreeContext } from "./admin-context.ts";

/**
 * The handler of `PlatformStatus`. Calls that overlap share one poll of the nodes, so callers
 * cannot multiply their load by the size of the platform.
 */
export function platformStatus(
  context: AdminContext & Pick<TreeContext, "node">,
): OverviewHandlers["status"] {
  const { self, topology, channelTo } = context;
  const openChannel = (address: string): StatusChannel => ({
    status: (options, request) => channelTo(address).status(options, request),
    topology: (options) => channelTo(address).topology(options),
    close: () => undefined,
  });
  const options = { openChannel, region: self.region, withStores: true };
  let poll: Promise<FleetStatus> | undefined;
  return async (_, { identities = [] }) => {
    poll ??= fleetStatus({ nodes: topology() }, options).finally(() => {
      poll = undefined;
    });
    const whole = await poll;
    const { tree } = context.node;
    const nodes = whole.nodes.map((view): NodeView => {
      const { status } = view;
      const stores = status?.stores && shownReports(tree, identities, status.stores);
      const backends = shownBackends(tree, identities, status?.backends ?? []);
      return { ...view, status: status && { ...status, stores, backends } };
    });
    const fleet = { ...whole, nodes: isTenant(identities) ? nodes.map(forTenants) : nodes };
    return { toldBy: self.node, ...reportOf(fleet, fleetHealth(fleet)) };
  };
}

/** The nodes have answered another node, so their alarms may name other tenants' stores. */
function forTenants(view: NodeView): NodeView {
  const { node, status } = view;
  if (status === undefined) return view;
  const alarms = status.alarms.map(({ kind }) => {
    return {
      kind,
      store: "",
      text: `${node} has the alarm ${kind}: call its Status for the cause`,
    };
  });
  const backups = status.backups && backupsForTenants(status.backups);
  const backends = status.backends.map(backendWithoutNames);
  return { ...view, status: { ...status, alarms, backups, backends } };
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
      const status = view.status && { ...view.status, stores: undefined };
      return { ...view, ...health.nodes[at], status, error: view.error?.description };
    }),
    mirrors: health.mirrors.map(({ ageMs = Infinity, behind = -1, ...mirror }) => {
      return { ...mirror, ageMs: Number.isFinite(ageMs) ? ageMs : -1, behind };
    }),
    members: memberLags(fleet.nodes),
    zones: health.zones,
    backups: health.backups,
    stores: health.stores,
  };
}

function rankOf({ verdict, isNotice }: FleetHealth["findings"][number]): number {
  if (isNotice === true) return 2;
  return verdict === "bad" ? 0 : 1;
}
