import type { GroupMember } from "@meridian/replica";
import { durationBoundsSeconds, type OperationMeter } from "@meridian/serving";
import type { Services } from "@meridian/transport";
import { globalCluster } from "@meridian/tree";
import {
  type Encodable,
  errorCodeName,
  type ILinkUsage,
  type IUsageResponse,
} from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { memoryLimitBytes } from "../node/memory-budget.ts";
import type { GrowthWatch } from "./growth.ts";

/** Counts the bytes that a node sends to its peers. */
export class PeerTraffic {
  readonly #bytes = new Map<string, number>();

  /** Counts bytes sent to a peer. */
  add(peer: string, bytes: number): void {
    this.#bytes.set(peer, (this.#bytes.get(peer) ?? 0) + bytes);
  }

  /** Total bytes sent, by peer. */
  get sent(): ReadonlyMap<string, number> {
    return this.#bytes;
  }
}

/** The sources of a node's usage report. */
export interface CountedNode {
  readonly meter: OperationMeter;
  readonly traffic: PeerTraffic;
  readonly member: GroupMember | undefined;
  /** The node's growth history; undefined for an edge. */
  readonly growth: GrowthWatch | undefined;
}

/** Extends a node's services to report its usage. */
export function withUsage(services: Services, config: NodeConfig, counted: CountedNode): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const usage: NonNullable<typeof admin.usage> = async (caller, request): Promise<Usage> => {
    const { uptimeMs, mirrors = [] } = await admin.status(caller);
    const operations = counted.meter.counts().map(({ operation, count }) => ({ operation, count }));
    const links = [...sentLinks(config, counted), ...receivedLinks(config, counted, mirrors)];
    const { node, region } = config;
    const growth = request?.growth === true ? grownOf(counted) : {};
    return { node, region, uptimeMs, operations, links, vitals: vitalsOf(counted), ...growth };
  };
  return { ...services, admin: { ...admin, usage } };
}

function vitalsOf({ meter, growth }: CountedNode): Usage["vitals"] {
  const counts = meter.counts();
  return {
    errors: [...meter.refusals].map(([code, count]) => ({ code: errorCodeName(code), count })),
    latencies: [...durationBoundsSeconds, 0].map((seconds, index) => ({
      boundUs: Math.round(seconds * 1e6),
      count: counts.reduce((sum, { buckets }) => sum + (buckets[index] ?? 0), 0),
    })),
    diskFreeBytes: growth?.diskFreeBytes ?? -1,
  };
}

function grownOf({ growth, member }: CountedNode): Partial<Usage> {
  const bounds = member?.health.bounds;
  return { growth: growth?.history.samples, memoryMaxBytes: memoryLimitBytes(), bounds };
}

type Usage = Encodable<IUsageResponse>;

/** Bytes sent to members of the same cluster in other regions, by link. */
function sentLinks(
  { region }: NodeConfig,
  { traffic, member }: CountedNode,
): readonly Encodable<ILinkUsage>[] {
  const sums = new Map<string, number>();
  for (const [peer, bytes] of traffic.sent) {
    const to = member?.topology.find(({ node }) => node === peer)?.region ?? region;
    if (to !== region) sums.set(to, (sums.get(to) ?? 0) + bytes);
  }
  return [...sums].map(([to, bytes]) => ({ from: region, to, bytes }));
}

/** Bytes received from other clusters. A group's traffic is attributed to its nearest voter. */
function receivedLinks(
  { region: to, global }: NodeConfig,
  { member }: CountedNode,
  mirrors: NonNullable<Awaited<ReturnType<NonNullable<Services["admin"]>["status"]>>["mirrors"]>,
): readonly Encodable<ILinkUsage>[] {
  const nodes = member?.topology ?? global.map((node) => ({ ...node, cluster: globalCluster }));
  return mirrors.flatMap(({ origin = "", receivedBytes: bytes = 0 }) => {
    const voters = nodes.filter((it) => it.cluster === origin && it.role === "global-voter");
    const from = (voters.find(({ region }) => region === to) ?? voters[0])?.region ?? origin;
    return from === to || bytes === 0 ? [] : [{ from, to, bytes }];
  });
}
