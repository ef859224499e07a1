import type { BackupOptions } from "./world.ts";

/** What goes to one backup location. */
export interface Part {
  /** The cluster to back up from its own nodes; undefined for all that one region holds. */
  readonly cluster: string | undefined;
  /** The region as which the part is read, which must be allowed to hold its zones. */
  readonly region: string | undefined;
}

/** A node, as a topology or a status lists it. */
export interface ListedNode {
  readonly cluster: string;
  readonly region: string;
  readonly role: string;
}

/** Divides a backup into its parts. */
export function partsOf(
  nodes: readonly ListedNode[],
  { isOfAll, onlyRegion }: BackupOptions,
  asked: string | undefined,
): readonly Part[] {
  if (!isOfAll) return [{ cluster: undefined, region: asked }];
  const members = nodes.filter((node) => {
    if (onlyRegion === undefined) return node.role !== "edge";
    return node.region === onlyRegion && node.role.endsWith("-voter");
  });
  return [...new Set(members.map(({ cluster }) => cluster))].map((cluster) => {
    const voter = members.find((it) => it.cluster === cluster && it.role === "global-voter");
    return { cluster, region: voter?.region ?? cluster };
  });
}

/** The clusters whose zones a part may have. */
export function clustersOf({ cluster }: Part, nodes: readonly ListedNode[]): readonly string[] {
  if (cluster !== undefined) return [cluster];
  return [...new Set(nodes.filter(holdsData).map((node) => node.cluster))];
}

/** Whether a node stores its cluster's data. */
export function holdsData({ role }: Pick<ListedNode, "role">): boolean {
  return role !== "edge" && role !== "witness";
}
