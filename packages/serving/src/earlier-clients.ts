import { globalCluster, type Tree } from "@meridian/tree";
import {
  type Encodable,
  ErrorCode,
  type IResponse,
  type ITopologyResponse,
  Tier,
} from "@meridian/wire";
import { encodeRefusal } from "./refusal.ts";

/**
 * The topology for a client that knows no groups. It would count their members as regions, and
 * read their mirrors without waiting for its causal token. So it asks the global tier instead.
 */
export function topologyWithoutGroups(
  topology: Encodable<ITopologyResponse>,
): Encodable<ITopologyResponse> {
  const { nodes = [], zones = [] } = topology;
  return {
    ...topology,
    nodes: nodes.filter(({ tier, cluster }) => tier !== Tier.GLOBAL || cluster === globalCluster),
    zones: zones.map((zone) => {
      const isKnown =
        zone.consistency !== "strict" || ["", globalCluster].includes(zone.home ?? "");
      return isKnown ? zone : { ...zone, replicate: ["none"], degraded: "" };
    }),
  };
}

/** Replaces a redirect to a group, which such a client would retry until its deadline. */
export function withoutGroups(tree: Tree, response: Encodable<IResponse>): Encodable<IResponse> {
  const { code, hint = "" } = response.error ?? {};
  if (code !== ErrorCode.MOVED || hint === globalCluster || !tree.isGroup(hint)) return response;
  const message = `the path belongs to group ${hint}, which this client cannot reach: upgrade its SDK`;
  return { error: encodeRefusal({ code: "UNSUPPORTED", message }) };
}
