import type { Channel } from "@meridian/transport";
import type { IUsageResponse } from "@meridian/wire";

import type { FleetAccess } from "../access.ts";
import { type Bounds, type Forecast, forecast } from "./forecast.ts";

/** A node and its forecast, which is undefined if the node did not respond. */
export interface GrowingNode {
  readonly node: string;
  readonly found: Forecast | undefined;
}

/** The memory that a server's tree may still take before the server refuses growth. */
export interface MemoryRoom {
  readonly node: string;
  readonly freeBytes: number;
}

const answerMsMax = 3_000;

/** Forecasts the growth of every member of a cluster. */
export async function forecastFleet(
  access: FleetAccess,
  bounds: Bounds,
): Promise<readonly GrowingNode[]> {
  return (await usagesOf(access)).map(({ node, usage }): GrowingNode => {
    if (usage === undefined) return { node, found: undefined };
    const limits = { memory: usage.memoryMaxBytes, processor: 1, ...bounds };
    const freeBytes = usage.vitals?.diskFreeBytes ?? -1;
    const found = forecast(
      usage.growth,
      limits,
      usage.bounds,
      freeBytes < 0 ? undefined : freeBytes,
    );
    return { node, found };
  });
}

/**
 * Finds the server with the least room for data that takes `heapShare` of its memory on the heap,
 * in the region `only` or in all regions. Returns undefined if no server reports its bounds.
 */
export async function leastMemory(
  access: FleetAccess,
  only: string | undefined,
  heapShare: number,
): Promise<MemoryRoom | undefined> {
  const rooms = (await usagesOf(access, only)).flatMap(({ node, usage }) => {
    return (usage?.bounds ?? []).flatMap(({ resource, usedBytes, maxBytes }): MemoryRoom[] => {
      const share = resource === "tree" ? 1 : resource === "heap" ? heapShare : 0;
      const freeBytes = Math.floor(Math.max(0, maxBytes - usedBytes) / share);
      return share > 0 ? [{ node, freeBytes }] : [];
    });
  });
  return rooms.toSorted((a, b) => a.freeBytes - b.freeBytes)[0];
}

/** Asks the members that the leaders know, which may be more than a topology file lists. */
async function usagesOf(
  access: FleetAccess,
  only?: string,
): Promise<readonly { readonly node: string; readonly usage: IUsageResponse | undefined }[]> {
  const [{ fleetStatus }, known, openChannel] = await Promise.all([
    import("@meridian/admin"),
    access.knownNodes(),
    access.channelOpener(),
  ]);
  const { nodes } = await fleetStatus(known, { openChannel, region: access.region });
  const members = nodes.filter(({ role, region }) => {
    return !["edge", "removed", "waiting"].includes(role) && region === (only ?? region);
  });
  return await Promise.all(
    members.map(async ({ node, address }) => {
      return { node, usage: await access.withChannel(address, usageOf).catch(() => undefined) };
    }),
  );
}

/** Fetches a node's usage, including its growth history. */
async function usageOf(channel: Channel): Promise<IUsageResponse> {
  const options = { deadlineMs: answerMsMax };
  return (await channel.admin("usage", { growth: true }, options)) as IUsageResponse;
}
