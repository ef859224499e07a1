import { mayPass, type ServingNode } from "@meridian/serving";
import type { Detours, Services } from "@meridian/transport";
import type { RouterLinks } from "./forwarder.ts";

/** Lets a node carry detours, and tells the SDK which regions it may use for them. */
export function withDetours(
  services: Services,
  node: ServingNode | undefined,
  { others, connectionTo, topology }: RouterLinks,
): Services {
  const { admin } = services;
  if (node === undefined || admin === undefined) return services;
  const detours: Detours = {
    cluster: node.place.tier === "edge" ? undefined : node.place.cluster,
    mayPass: (cluster) => mayPass(node.tree, cluster, node.place.region),
    through(cluster, signal, use) {
      const bounds = { deadlineAtMs: Infinity, signal, isRepeatable: false, isDirect: true };
      return others.call(
        cluster,
        ({ address }, limits) => {
          const connection = connectionTo(address);
          return use(connection.channel, limits.signal).finally(() => connection.release());
        },
        bounds,
      );
    },
  };
  const permitted = () => {
    const regions = [...new Set(topology().map(({ region }) => region))];
    return [...new Set(topology().map(({ cluster }) => cluster))].map((cluster) => {
      return { cluster, regions: regions.filter((it) => mayPass(node.tree, cluster, it)) };
    });
  };
  const withPermitted: typeof admin.topology = async (caller) => {
    const own = await admin.topology(caller);
    return { ...own, detours: permitted() };
  };
  return { ...services, detours, admin: { ...admin, topology: withPermitted } };
}
