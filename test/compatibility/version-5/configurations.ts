/**
 * Fleet files written for version 5. Do not adapt them to later versions: every key here must
 * remain valid.
 */
import { join } from "node:path";

import { writeJson } from "../version-2/configurations.ts";
import type { Layout } from "../version-2/platform.ts";

/** What distinguishes the platforms of this version. */
export interface Shape {
  /** Whether us-west has a regional cluster beside the three nodes of the small layout. */
  readonly hasRegion: boolean;
  readonly limits?: object;
}

/** The voters of the small layout, the primary first. */
export const globalNodes = ["eu-west-global-1", "us-east-global-1", "us-west-global-1"] as const;
/** The only voter of the regional cluster. */
export const regionalNode = "us-west-1";
const allNodes: readonly string[] = [...globalNodes, regionalNode];

/** The port of the store that the fleet file lists. The other stores take the next ones. */
export const firstStorePort = 23_390;

/** The names of a platform's nodes. */
export function nodesOf({ hasRegion }: Shape): readonly string[] {
  return hasRegion ? allNodes : globalNodes;
}

/**
 * The loopback address of a node. A store's port is part of the data, so concurrent platforms
 * differ in their hosts, which derive from the port that each has claimed.
 */
export function hostOf(node: string, basePort: number): string {
  const place = allNodes.indexOf(node);
  if (place < 0) throw new Error(`version 5 has no node ${node}`);
  return `127.${basePort >> 8}.${basePort & 255}.${place + 1}`;
}

/** The layout of a platform. Callers use a region's own cluster, or else its global voter. */
export function layoutOf(shape: Shape): Layout {
  return {
    addressOf(listener, basePort) {
      const isPresent = nodesOf(shape).includes(listener);
      const node = isPresent ? listener : listener.replace(/1$/, "global-1");
      return `${hostOf(node, basePort)}:${basePort}`;
    },
    writeFiles(folder, basePort) {
      writeJson(join(folder, "fleet.yaml"), fleetOf(shape, folder, basePort));
      return nodesOf(shape).map((node) => join(folder, `rendered/config/${node}.yaml`));
    },
    isAnonymous: true,
    environment: { MERIDIAN_TOKEN_FILE: undefined },
  };
}

/** The fleet file of a platform. */
export function fleetOf(shape: Shape, folder: string, basePort: number) {
  const doors = { ports: `${firstStorePort}-${firstStorePort + 9}` };
  const nodes = nodesOf(shape).map((node) => {
    const host = hostOf(node, basePort);
    return [node, { address: `${host}:${basePort}`, metrics: `${host}:${basePort + 1}` }] as const;
  });
  return {
    platform: "shop",
    address: "127.0.0.1:1",
    data: join(folder, "data/{node}"),
    certificates: "off",
    timeouts: { sessionMaxMs: 3_600_000 },
    limits: { reserveBytes: 0, ...shape.limits },
    log: { level: "error" },
    global: {
      primary: { region: "eu-west", voters: 1 },
      secondary: { region: "us-east", voters: 1 },
      tertiary: { region: "us-west", voters: 1 },
      doors,
    },
    stores: {
      keys: { protocol: "etcd", port: firstStorePort, home: "global", quota: "1GiB", root: "/kv" },
    },
    nodes: Object.fromEntries(nodes),
    ...(shape.hasRegion && {
      regions: { "us-west": { voters: 1, doors } },
      zones: [
        { prefix: "/", consistency: "strict" },
        { prefix: "/global", consistency: "strict" },
        { prefix: "/switches", consistency: "strict", strictReads: "local" },
        { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
        { prefix: "/shared", consistency: "eventual" },
      ],
    }),
  };
}
