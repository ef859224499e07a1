import type { TopologySnapshot } from "@meridian/client";
import type { IQuotasResponse, IQuotaUsage } from "@meridian/wire";
import { addressFor, type TopologyNode } from "./address.ts";
import type { Quota } from "./quota-table.ts";

/** A connection for reading quota usage from one node. */
interface QuotaChannel {
  quotas(options: { readonly deadlineMs: number }): Promise<IQuotasResponse>;
  close(): unknown;
}

/** Options for `quotaUsages`. */
export interface QuotaUsageOptions {
  /** Opens a channel to `host:port`. It is closed after the query, even on failure. */
  openChannel(address: string): QuotaChannel;
  /**
   * The caller's region, which selects the node addresses and the usage reported for eventual
   * zones.
   */
  readonly region?: string | undefined;
  /** Deadline per node. The members of a cluster are asked at once. Defaults to 2 s. */
  readonly deadlineMs?: number | undefined;
}

/** A quota and its current usage. */
export interface QuotaUsage {
  readonly path: string;
  /** Maximum number of nodes, or undefined if unlimited. */
  readonly nodesMax: number | undefined;
  readonly bytesMax: number | undefined;
  readonly nodes: number;
  readonly bytes: number;
  /**
   * Whether existing nodes are still being counted. The quota is not enforced until counting
   * finishes.
   */
  readonly isCounting: boolean;
  /** Cluster that owns the path and enforces the quota, or "" if each region enforces it. */
  readonly owner: string;
  /** Cluster that reported the usage. Differs from `owner` if the owner is unreachable. */
  readonly toldBy: string;
  /** Set if no cluster that stores the path has responded. The usage is then unknown, and 0. */
  readonly lacksData?: true;
}

/** The result of `quotaUsages`. */
export interface QuotaUsages {
  /** The usage of each quota, in table order. */
  readonly quotas: readonly QuotaUsage[];
  /** Clusters in which no member responded. */
  readonly unreachable: readonly string[];
}

const deadlineMs = 2_000;

/**
 * Queries quota usage from one member of each cluster. For each path, the owner's count takes
 * precedence.
 */
export async function quotaUsages(
  topology: TopologySnapshot,
  options: QuotaUsageOptions,
): Promise<QuotaUsages> {
  const told: IQuotasResponse[] = [];
  const unreachable: string[] = [];
  const asked = [...membersOf(topology)].map(async ([cluster, nodes]) => {
    const answer = await askAny(nodes, options);
    if (answer === undefined) unreachable.push(cluster);
    else told.push(answer);
  });
  await Promise.all(asked);
  // The cluster that owns the quota table knows its latest order, so sort that cluster first.
  told.sort((a, b) => rankOf(a, options) - rankOf(b, options));
  const quotas = new Map<string, QuotaUsage>();
  const worths = new Map<string, number>();
  for (const { cluster, quotas: usages } of told) {
    for (const usage of usages) {
      const worth = worthOf(usage, cluster, options);
      if (worth <= (worths.get(usage.path) ?? -1)) continue;
      worths.set(usage.path, worth);
      quotas.set(usage.path, usageOf(usage, cluster));
    }
  }
  // An owner that the topology lacks was not asked, and may be the only cluster with the data.
  const unasked = [...quotas.values()].filter(
    (it) => it.owner !== "" && !told.some(({ cluster }) => cluster === it.owner),
  );
  const lacking = new Set([...unreachable, ...unasked.map(({ owner }) => owner)]);
  return { quotas: [...quotas.values()], unreachable: [...lacking].sort() };
}

/**
 * Returns the clusters that must enforce a quota and are not known to yet: they lack its table,
 * still count the existing nodes, or do not respond. `owners` are the clusters that write its path.
 */
export async function notEnforcing(
  topology: TopologySnapshot,
  { path, nodesMax = 0, bytesMax = 0 }: Quota,
  owners: readonly string[],
  options: QuotaUsageOptions,
): Promise<readonly string[]> {
  const members = membersOf(topology);
  const late = owners.map(async (cluster) => {
    const answer = await askAny(members.get(cluster) ?? [], options);
    const known = answer?.quotas.find((it) => it.path === path);
    const isSame = known?.nodesMax === nodesMax && known.bytesMax === bytesMax;
    return isSame && !known.counting ? [] : [cluster];
  });
  return (await Promise.all(late)).flat();
}

/** Members that store a tree, grouped by cluster. */
function membersOf({ nodes = [] }: TopologySnapshot): Map<string, TopologyNode[]> {
  const clusters = new Map<string, TopologyNode[]>();
  for (const node of nodes) {
    const { cluster = "", role = "" } = node;
    if (role === "edge" || role === "witness") continue;
    const known = clusters.get(cluster);
    if (known === undefined) clusters.set(cluster, [node]);
    else known.push(node);
  }
  return clusters;
}

/** The first response of any member, so that members that hang cause no delay. */
async function askAny(
  nodes: readonly TopologyNode[],
  options: QuotaUsageOptions,
): Promise<IQuotasResponse | undefined> {
  const channels = nodes.map((node) => options.openChannel(addressFor(node, options.region)));
  const limits = { deadlineMs: options.deadlineMs ?? deadlineMs };
  try {
    return await Promise.any(channels.map((channel) => channel.quotas(limits)));
  } catch {
    // No member has responded, and the cluster is reported as unreachable.
    return undefined;
  } finally {
    await Promise.all(channels.map(async (channel) => await channel.close()));
  }
}

/** The best count is the owner's, or the local region's for a path that all regions write. */
function worthOf(usage: IQuotaUsage, cluster: string, { region }: QuotaUsageOptions): number {
  if (usage.lacksData) return 0;
  return cluster === (usage.owner || region) ? 2 : 1;
}

function rankOf({ cluster }: IQuotasResponse, { region }: QuotaUsageOptions): number {
  if (cluster === "global") return 0;
  return cluster === region ? 1 : 2;
}

function usageOf(usage: IQuotaUsage, toldBy: string): QuotaUsage {
  const { path, nodesMax, bytesMax, nodes, bytes, counting, owner } = usage;
  return {
    path,
    nodesMax: nodesMax === 0 ? undefined : nodesMax,
    bytesMax: bytesMax === 0 ? undefined : bytesMax,
    nodes,
    bytes,
    isCounting: counting,
    owner,
    toldBy,
    ...(usage.lacksData && { lacksData: true, nodes: 0, bytes: 0 }),
  };
}
