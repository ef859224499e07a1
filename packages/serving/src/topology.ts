import type { RegionEntry } from "@meridian/tree";

/** A node of the platform, as described in the shared topology. */
export interface TopologyNode {
  readonly node: string;
  readonly region: string;
  readonly role: "global-voter" | "witness" | "regional-voter" | "regional-observer" | "edge";
  /** Voter group of a global voter or witness; empty for other roles. */
  readonly group: string;
  /** The host:port for callers without a more specific address. */
  readonly address: string;
  /** The host:port to use instead of `address`, by the caller's region. */
  readonly addressFrom: Readonly<Record<string, string>>;
  /** Cluster that the node belongs to or follows: a group or a region. */
  readonly cluster: string;
}

/** Whether a node is a member of a group, such as the global tier. */
export function isGroupMember({ role }: Pick<TopologyNode, "role">): boolean {
  return role === "global-voter" || role === "witness";
}

/** The address at which a caller in `region` reaches a node. */
export function addressFor(
  node: Pick<TopologyNode, "address" | "addressFrom">,
  region: string,
): string {
  return (
    (Object.hasOwn(node.addressFrom, region) ? node.addressFrom[region] : undefined) ?? node.address
  );
}

/** The configured nodes, plus the nodes of added clusters, minus those of removed ones. */
export function topologyWith(
  configured: readonly TopologyNode[],
  list: readonly RegionEntry[],
): readonly TopologyNode[] {
  if (list.length === 0) return configured;
  const added = list.flatMap(({ region, members, voters }) => {
    // A configuration that includes the region is at least as recent as the region list.
    if (configured.some(({ cluster, role }) => cluster === region && role !== "edge")) return [];
    if (voters !== undefined) {
      return voters.map(({ isWitness, ...voter }): TopologyNode => {
        return { ...voter, role: isWitness ? "witness" : "global-voter", cluster: region };
      });
    }
    return members.map(({ isObserver, ...member }): TopologyNode => {
      const role = isObserver ? "regional-observer" : "regional-voter";
      return { ...member, region, role, group: "", cluster: region };
    });
  });
  const removed = list.flatMap(({ region, state }) => (state === "removed" ? [region] : []));
  return [...configured, ...added].filter(({ cluster }) => !removed.includes(cluster));
}
