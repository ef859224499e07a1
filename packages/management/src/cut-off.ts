import { ageMaxMs, isGroupMember, silentMs, topologyResponse } from "@meridian/serving";
import type { Caller, Eventually, ZoneHandlers } from "@meridian/transport";
import { blocked, MeridianError } from "@meridian/wire";
import { zoneOf, zonesPath } from "@meridian/zones";
import type { TreeContext } from "./admin-context.ts";

type Standing = Pick<TreeContext, "node" | "clock" | "startedAtMs" | "topology">;

/**
 * The refusal of work that needs a cluster from which the node is cut off. Undefined while an
 * election may explain the silence, and for a cluster that the node does not follow.
 */
export function outageOf(standing: Standing, cluster: string): MeridianError | undefined {
  const { node, clock, startedAtMs, topology } = standing;
  const { place, tree } = node;
  const isOwn = place.cluster === cluster;
  if (isOwn ? node.leader !== undefined : !tree.cursors().has(cluster)) return undefined;
  const ageMs = node.ageMs(cluster);
  const silenceMs = Math.min(ageMs, clock.nowMs() - startedAtMs);
  // After a start, the first news of a healthy cluster can take several seconds to reach a mirror.
  const isKnown = ageMs === silenceMs || (isOwn && place.tier !== "edge");
  if (!(isKnown && silenceMs >= silentMs) && node.isCutOff?.(cluster) !== true) return undefined;
  const isGroup = topology().some((it) => it.cluster === cluster && isGroupMember(it));
  const cause = `${place.node} has had no news of a leader of ${cluster}`;
  const remedy = "try again later, or call a node in another region";
  const message = `${cause} for ${Math.ceil(silenceMs / 1_000)} s: ${remedy}`;
  return new MeridianError(isGroup ? "GLOBAL_UNAVAILABLE" : "REGION_UNAVAILABLE", message);
}

/**
 * Makes a node that is cut off from the zone table list the zones from its mirror, and refuse the
 * other methods at once. Also demands the confirmation for deleting the zone `/`.
 */
export function guardedZones(zones: ZoneHandlers, standing: Standing): ZoneHandlers {
  const { node } = standing;
  // A witness has no tree, and learns the zones from its own cluster.
  const hasMirror = (): boolean => node.tree.cluster !== "" && node.holdsState !== false;
  const owner = (): string =>
    (hasMirror() ? node.tree.ownership(zonesPath).cluster : undefined) ?? node.place.cluster;
  const connected =
    <Request, Response>(handle: (request: Request, caller: Caller) => Eventually<Response>) =>
    (request: Request, caller: Caller): Eventually<Response> => {
      const outage = outageOf(standing, owner());
      if (outage !== undefined) throw outage;
      return handle(request, caller);
    };
  return {
    list(request, caller) {
      const isPath = request.path === "" || request.path.startsWith("/");
      const outage = isPath ? outageOf(standing, owner()) : undefined;
      if (outage === undefined) return zones.list(request, caller);
      if (!hasMirror()) throw outage;
      const { zones: known = [] } = topologyResponse([], node.tree);
      const all = known.map((zone) => ({ ...zone, prefix: zone.prefix ?? "" }));
      const found = request.path === "" ? all : [zoneOf(all, request.path) ?? []].flat();
      const ageMs = Math.min(Math.ceil(node.ageMs(owner())), ageMaxMs);
      return { zones: found, mirrorAgeMs: Math.max(1, ageMs) };
    },
    plan: connected((request, caller) => zones.plan(request, caller)),
    put: connected((request, caller) => zones.put(request, caller)),
    remove: connected((request, caller) => {
      if (request.prefix !== "/" || request.confirmRoot) return zones.remove(request, caller);
      const effect = "without the zone /, paths outside the other zones refuse all writes";
      throw blocked(`${effect}: set confirm_root to delete it`);
    }),
    move: connected((request, caller) => zones.move(request, caller)),
    addRegion: connected((request, caller) => zones.addRegion(request, caller)),
    removeRegion: connected((request, caller) => zones.removeRegion(request, caller)),
    addGroup: connected((request, caller) => zones.addGroup(request, caller)),
    removeGroup: connected((request, caller) => zones.removeGroup(request, caller)),
  };
}
