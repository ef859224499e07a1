import { globalCluster, type Tree, validatePath } from "@meridian/tree";
import {
  type Encodable,
  ErrorCode,
  type IRequest,
  type IResponse,
  type ITopologyResponse,
  Tier,
} from "@meridian/wire";
import { pathOf } from "./reads/open-read.ts";
import { encodeRefusal, type Refusal } from "./refusal.ts";

/**
 * The topology for a client that knows no groups. It would count their members as regions.
 * Their zones appear to be in every region, so that even a quorum read reaches a node's refusal.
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
      return isKnown ? zone : { ...zone, replicate: ["all"], degraded: "" };
    }),
  };
}

/** Replaces a redirect to a group, which such a client would retry until its deadline. */
export function withoutGroups(tree: Tree, response: Encodable<IResponse>): Encodable<IResponse> {
  const { code, hint = "" } = response.error ?? {};
  const isUnreachable = code === ErrorCode.MOVED && isUnknown(tree, hint);
  return isUnreachable ? { error: encodeRefusal(unsupported(hint)) } : response;
}

/** Refuses such a client's read of a group's zone. A mirror could be behind its causal token. */
export function refuseGroupRead(tree: Tree, request: IRequest): Refusal | undefined {
  const path = request.watch?.path ?? pathOf(request);
  if (validatePath(path) !== undefined) return undefined;
  const { cluster = "" } = tree.ownership(path);
  return isUnknown(tree, cluster) ? unsupported(cluster) : undefined;
}

/**
 * Ends such a client's session once its ephemeral nodes begin to move to a group. The client would
 * keep renewing it here, while the group expires it and gives its locks to others. The end of the
 * move would be too late, because this cluster may be cut off by then.
 */
export function refuseStrandedSession(tree: Tree, session: number): Refusal | undefined {
  const { clusters, coming } = tree.branchesOf(session);
  const group = [...clusters, ...coming].find((cluster) => isUnknown(tree, cluster));
  if (group === undefined) return undefined;
  return { code: "SESSION_EXPIRED", message: `its znodes move to group ${group}, ${remedy}` };
}

const remedy = "which this client cannot reach: upgrade its SDK";

function unsupported(group: string): Refusal {
  return { code: "UNSUPPORTED", message: `the path belongs to group ${group}, ${remedy}` };
}

function isUnknown(tree: Tree, cluster: string): boolean {
  return cluster !== globalCluster && cluster !== tree.cluster && tree.isGroup(cluster);
}
