import type { ChannelCallOptions } from "@meridian/client";
import type { IUsageResponse } from "@meridian/wire";

/** A connection for reading one node's usage counters. */
interface UsageChannel {
  usage(options?: ChannelCallOptions): Promise<IUsageResponse>;
  close(): unknown;
}

/** A node whose usage is queried. */
export interface CountedNode {
  readonly node: string;
  readonly address: string;
  readonly region: string;
  readonly role: string;
}

/** Data transfer prices and their source. */
interface Prices {
  readonly source: string;
  /** Date on which the prices were collected. */
  readonly date: string;
  /** Price in US dollars per gigabyte sent from `region` to another region. */
  transferFrom(region: string): number;
}

/** Options for `fleetCost`. */
export interface FleetCostOptions {
  /** Opens a channel to `host:port`. It is closed after the query, even on failure. */
  openChannel(address: string): UsageChannel;
  readonly prices: Prices;
  /** Price of one node-hour in US dollars. Defaults to 0, so that only data transfer is priced. */
  readonly nodeHour?: number | undefined;
  readonly deadlineMs?: number | undefined;
}

/** Traffic from one region to another, and its price. */
interface LinkCost {
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
  readonly dollars: number;
}

/** The number of operations in a region or tier, and their cost. */
export interface ShareCost {
  readonly name: string;
  readonly operations: number;
  readonly dollars: number;
  /** Cost per million operations, or undefined if there were none. */
  readonly dollarsPerMillion: number | undefined;
}

/** The total cost of a fleet since its nodes started. */
export interface FleetCost {
  /** Links between regions, in descending order of bytes transferred. */
  readonly links: readonly LinkCost[];
  readonly regions: readonly ShareCost[];
  /** Cost per tier: global, regional and edge. */
  readonly tiers: readonly ShareCost[];
  readonly total: ShareCost;
  /** Source of the prices, which were collected on `date`. */
  readonly source: string;
  readonly date: string;
  /** Nodes that did not respond. */
  readonly unreachable: readonly string[];
}

const deadlineMs = 2_000;
const hourMs = 3_600_000;
const gigabyte = 1e9;

/** The usage and cost of one node. */
interface NodeCost {
  readonly region: string;
  readonly tier: string;
  readonly operations: number;
  readonly dollars: number;
  readonly links: IUsageResponse["links"];
}

/** Queries the usage of all nodes and computes the total cost. */
export async function fleetCost(
  nodes: readonly CountedNode[],
  options: FleetCostOptions,
): Promise<FleetCost> {
  const answers = await Promise.all(nodes.map((node) => costOf(node, options)));
  const costs = answers.filter((cost) => cost !== undefined);
  const { prices } = options;
  const { source, date } = prices;
  return {
    links: linksOf(costs, prices),
    regions: sharesBy(costs, ({ region }) => region),
    tiers: sharesBy(costs, ({ tier }) => tier),
    total: share("all", costs),
    source,
    date,
    unreachable: nodes.flatMap(({ node }, at) => (answers[at] === undefined ? [node] : [])),
  };
}

async function costOf(
  { address, region, role }: CountedNode,
  options: FleetCostOptions,
): Promise<NodeCost | undefined> {
  const channel = options.openChannel(address);
  try {
    const usage = await channel.usage({ deadlineMs: options.deadlineMs ?? deadlineMs });
    const operations = usage.operations.reduce((sum, { count }) => sum + count, 0);
    const transfer = usage.links.reduce(
      (sum, { from, bytes }) => sum + priceOf(from, bytes, options.prices),
      0,
    );
    const dollars = transfer + ((options.nodeHour ?? 0) * usage.uptimeMs) / hourMs;
    return { region, tier: tierOf(role), operations, dollars, links: usage.links };
  } catch {
    return undefined;
  } finally {
    channel.close();
  }
}

function tierOf(role: string): string {
  if (role === "edge") return role;
  return role.startsWith("regional") ? "regional" : "global";
}

function priceOf(from: string, bytes: number, prices: Prices): number {
  return (bytes / gigabyte) * prices.transferFrom(from);
}

function linksOf(costs: readonly NodeCost[], prices: Prices): readonly LinkCost[] {
  const links = new Map<string, LinkCost>();
  for (const { from, to, bytes } of costs.flatMap((cost) => cost.links)) {
    const key = `${from} ${to}`;
    const sum = (links.get(key)?.bytes ?? 0) + bytes;
    links.set(key, { from, to, bytes: sum, dollars: priceOf(from, sum, prices) });
  }
  return [...links.values()].toSorted((a, b) => b.bytes - a.bytes);
}

function sharesBy(
  costs: readonly NodeCost[],
  nameOf: (cost: NodeCost) => string,
): readonly ShareCost[] {
  const names = [...new Set(costs.map(nameOf))];
  return names.map((name) =>
    share(
      name,
      costs.filter((cost) => nameOf(cost) === name),
    ),
  );
}

function share(name: string, costs: readonly NodeCost[]): ShareCost {
  const operations = costs.reduce((sum, cost) => sum + cost.operations, 0);
  const dollars = costs.reduce((sum, cost) => sum + cost.dollars, 0);
  const dollarsPerMillion = operations === 0 ? undefined : (dollars / operations) * 1e6;
  return { name, operations, dollars, dollarsPerMillion };
}
