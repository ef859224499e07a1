/**
 * Node configurations and a fleet file written for version 4. Do not adapt them to later versions:
 * every key here must remain valid.
 */
import { join } from "node:path";

import { writeJson } from "../version-2/configurations.ts";
import type { Layout } from "../version-2/platform.ts";

const regional = { role: "regional-voter" };
const primary = { role: "global-voter", group: "primary" };
const clusters = {
  global: [{ node: "us-west-global-1", region: "us-west", ...primary }],
  "us-west": [1, 2, 3].map((n) => ({ node: `us-west-${n}`, region: "us-west", ...regional })),
  "eu-west": [{ node: "eu-west-1", region: "eu-west", ...regional }],
  europe: [
    { node: "eu-west-europe-1", region: "eu-west", ...primary },
    { node: "us-west-europe-1", region: "us-west", ...primary, group: "secondary" },
    { node: "apac-europe-witness-1", region: "apac", role: "witness", group: "witness" },
  ],
  jobs: [{ node: "us-west-jobs-1", region: "us-west", ...primary }],
};

/** The names of all nodes. */
export const nodes: readonly string[] = Object.values(clusters).flatMap((members) =>
  members.map(({ node }) => node),
);

/** The root of each node's etcd door. us-west has three stores, and the zone of the third moves. */
export const etcdRoots: Readonly<Record<string, string>> = {
  "us-west-1": "/regions/us-west/one",
  "us-west-2": "/regions/us-west/two",
  "us-west-3": "/to-group/etcd",
  "eu-west-europe-1": "/europe/etcd",
};

const listeners = [
  ...nodes,
  ...Object.keys(etcdRoots).map((node) => `${node} etcd`),
  "us-west-1 metrics",
  "eu-west-1 hidden",
  "us-west-jobs-1 hidden",
];

/** The `host:port` of a listener in the block of ports that begins at `basePort`. */
export function addressOf(listener: string, basePort: number): string {
  const offset = listeners.indexOf(listener);
  if (offset < 0) throw new Error(`version 4 has no listener ${listener}`);
  return `127.0.0.1:${basePort + offset}`;
}

const inWest = { consistency: "regional", home: "us-west" };

/** The zones that have contents, with their first homes. Their names tell what happens to them. */
export const filledZones: readonly { readonly prefix: string; [key: string]: unknown }[] = [
  { prefix: "/europe", consistency: "strict", home: "europe", replicate: ["us-west"] },
  { prefix: "/to-region", ...inWest },
  { prefix: "/to-group", ...inWest },
  { prefix: "/to-global", consistency: "strict", home: "jobs", replicate: "none" },
  { prefix: "/returned", ...inWest },
  { prefix: "/moving-to-region", ...inWest },
  { prefix: "/moving-to-group", ...inWest },
  { prefix: "/taken", consistency: "regional", home: "eu-west" },
];

const failback = { dwellMs: 1_000 };
const sharedKeys = {
  zones: [
    { prefix: "/", consistency: "strict" },
    { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
    ...filledZones,
  ],
  timeouts: { sessionMaxMs: 3_600_000 },
  limits: { reserveBytes: 0 },
  log: { level: "error" },
};

/** The layout of the platform. `keysOf` returns keys that replace those of a node. */
export function layoutOf(keysOf: (node: string) => object = () => ({})): Layout {
  return {
    addressOf,
    writeFiles(folder, basePort) {
      writeFleetFile(folder, basePort);
      return configurationsOf(basePort).map((own) =>
        writeJson(join(folder, `${own.node}.yaml`), { ...own, ...keysOf(own.node) }),
      );
    },
    isAnonymous: true,
    environment: { MERIDIAN_TOKEN_FILE: undefined },
  };
}

function configurationsOf(basePort: number) {
  const at = (listener: string): string => addressOf(listener, basePort);
  const placed = Object.entries(clusters).map(([name, members]) => {
    return [name, members.map((member) => ({ ...member, address: at(member.node) }))] as const;
  });
  const { global, europe, jobs, ...regions } = Object.fromEntries(placed);
  const groups = { europe, jobs };
  return placed.flatMap(([name, cluster]) =>
    cluster.map(({ address, ...own }) => ({
      ...own,
      ...sharedKeys,
      listen: address,
      data: `data/${own.node}`,
      cluster,
      global,
      groups,
      regions,
      ...(name in groups && { memberOf: name }),
      ...(name === "europe" && { failback }),
      ...(own.node in etcdRoots && {
        doors: { etcd: { listen: at(`${own.node} etcd`), root: etcdRoots[own.node] } },
      }),
      ...(own.node === "us-west-1" && { metrics: { listen: at("us-west-1 metrics") } }),
    })),
  );
}

/** Writes `fleet.yaml`: the same nodes without doors, with data directories in `restored`. */
function writeFleetFile(folder: string, basePort: number): void {
  const west = { region: "us-west", voters: 1 };
  const east = { region: "eu-west", voters: 1 };
  const at = (listener: string) => ({ address: addressOf(listener, basePort) });
  writeJson(join(folder, "fleet.yaml"), {
    platform: "shop",
    address: "127.0.0.1:1",
    data: join(folder, "restored/{node}"),
    certificates: "off",
    ...sharedKeys,
    global: { primary: west, secondary: east, witnesses: ["apac"], failback },
    groups: {
      europe: { primary: east, secondary: west, witnesses: ["apac"], failback },
      jobs: { primary: west },
    },
    regions: { "us-west": { voters: 3 }, "eu-west": { voters: 1 } },
    nodes: {
      ...Object.fromEntries(nodes.map((node) => [node, at(node)])),
      // A fleet's global tier needs three sites. The further nodes take the ports of doors.
      "eu-west-global-1": at("us-west-1 etcd"),
      "apac-witness-1": at("us-west-2 etcd"),
    },
  });
}
