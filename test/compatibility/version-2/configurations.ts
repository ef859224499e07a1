/**
 * Node configurations and a fleet file written for version 2. Do not adapt them to later versions:
 * every key here must remain valid.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** The listener on each port of a block, in order. Nothing listens on `collector`. */
const listeners = [
  "us-west-global-1",
  "eu-west-global-1",
  "apac-witness-1",
  "us-west-1",
  "us-west-2",
  "us-west-3",
  "eu-west-1",
  "us-west-edge-1",
  "zookeeper",
  "etcd",
  "global-metrics",
  "regional-metrics",
  "edge-metrics",
  "collector",
] as const;

/** A node, a door or a metrics port. */
export type Listener = (typeof listeners)[number];

/** The `host:port` of a listener in the block of ports that begins at `basePort`. */
export function addressOf(listener: Listener, basePort: number): string {
  return `127.0.0.1:${basePort + listeners.indexOf(listener)}`;
}

/** The path that ZooKeeper clients see as `/`. */
export const zookeeperRoot = "/regions/us-west/zookeeper";

/** A zone restricted to us-west. No encrypted node has a copy, so its large values compress. */
export const westOnly = "/west-only";

/** The path under which etcd keys are stored. */
export const etcdRoot: string = `${westOnly}/etcd`;

const nodes = [
  { node: "us-west-global-1", region: "us-west", role: "global-voter", group: "primary" },
  { node: "eu-west-global-1", region: "eu-west", role: "global-voter", group: "secondary" },
  { node: "apac-witness-1", region: "apac", role: "witness", group: "witness" },
  { node: "us-west-1", region: "us-west", role: "regional-voter" },
  { node: "us-west-2", region: "us-west", role: "regional-voter" },
  { node: "us-west-3", region: "us-west", role: "regional-voter" },
  { node: "eu-west-1", region: "eu-west", role: "regional-voter" },
  { node: "us-west-edge-1", region: "us-west", role: "edge" },
] as const;

/** The zones that the platform is bootstrapped with. `contents.ts` adds more at run time. */
export const zones: readonly object[] = [
  { prefix: "/", consistency: "strict" },
  { prefix: "/global", consistency: "strict" },
  { prefix: "/meridian", consistency: "strict" },
  { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
  { prefix: "/shared", consistency: "eventual", conflict: "lww", replicate: "all" },
  { prefix: "/near", consistency: "regional", home: "us-west", replicate: ["us-west"] },
  { prefix: westOnly, consistency: "regional", home: "us-west", residency: ["us-west"] },
];

/** Every key of `limits` except `mirrorBytes`, which only an edge has. */
export const limits: object = {
  streamsMax: 1_000,
  writesMax: 10_000,
  writeBytesMax: 32 << 20,
  // Low limits, so that a few hundred writes produce a snapshot and later entries.
  snapshotEntries: 200,
  keptEntries: 20,
  deletionsMax: 100_000,
  reserveBytes: 0,
  historyBytes: 64 << 20,
  callers: {
    default: {
      operationsPerSecond: 100_000,
      bytesPerSecond: 100_000_000,
      watchesMax: 1_000,
      streamsMax: 100,
    },
    "user:ann": { watchesMax: 10 },
    "group:batch": { operationsPerSecond: 100 },
    "ip:192.0.2.1": { bytesPerSecond: 1_000 },
    "x509:CN=report": { streamsMax: 1 },
    "meridian://shop/any/client/app": { operationsPerSecond: 10 },
  },
};

/**
 * Writes every node's configuration into `folder`, with `data/NODE` as its data directory. Returns
 * the files.
 */
export function writeConfigurations(folder: string, basePort: number): readonly string[] {
  const at = (listener: Listener): string => addressOf(listener, basePort);
  const members = nodes.map((node) => ({ ...node, address: at(node.node) }));
  const global = members.filter((member) => "group" in member);
  const votersOf = (region: string) =>
    members.filter((member) => member.role === "regional-voter" && member.region === region);
  const ownKeys: Partial<Record<Listener, object>> = {
    "us-west-global-1": { metrics: { listen: at("global-metrics") } },
    "us-west-1": {
      metrics: { listen: at("regional-metrics") },
      traces: { endpoint: `http://${at("collector")}`, sample: 0 },
      doors: {
        zookeeper: { listen: at("zookeeper"), root: zookeeperRoot },
        etcd: { listen: at("etcd"), root: etcdRoot, advertise: at("etcd") },
      },
    },
    "eu-west-1": { encryption: { keys: "keys/eu-west.keys" }, reads: "lease" },
    "us-west-edge-1": {
      metrics: { listen: at("edge-metrics") },
      limits: { ...limits, mirrorBytes: 16_000_000 },
    },
  };
  return members.map(({ address, ...own }) => {
    const cluster = "group" in own ? global : votersOf(own.region);
    const stored = { data: `data/${own.node}`, cluster, reads: "quorum", dataLoss: "stop" };
    const configuration = {
      ...own,
      listen: address,
      advertise: address,
      ...(own.role === "edge" ? {} : stored),
      global,
      regions: { "us-west": votersOf("us-west"), "eu-west": votersOf("eu-west") },
      edges: members.filter(({ role }) => role === "edge"),
      zones,
      tls: "off",
      tokens: { secrets: "keys/tokens.json", admins: ["group:ops"] },
      timeouts: { sessionMinMs: 2_000, sessionMaxMs: 3_600_000, awayMs: 86_400_000 },
      limits,
      log: { level: "error" },
      ...ownKeys[own.node],
    };
    return writeJson(join(folder, `${own.node}.yaml`), configuration);
  });
}

/** Writes `fleet.yaml` into `folder`: the same nodes, with data directories in `restored`. */
export function writeFleetFile(folder: string, basePort: number): void {
  const addresses = nodes.map(({ node }) => [node, { address: addressOf(node, basePort) }]);
  writeJson(join(folder, "fleet.yaml"), {
    platform: "shop",
    address: "{node}.example.net:7400",
    data: join(folder, "restored/{node}"),
    certificates: "off",
    encryption: { keys: join(folder, "keys/{region}.keys") },
    tokens: { secrets: join(folder, "keys/tokens.json"), admins: ["group:ops"] },
    limits,
    global: {
      primary: { region: "us-west", voters: 1 },
      secondary: { region: "eu-west", voters: 1 },
      witnesses: ["apac"],
    },
    regions: { "us-west": { voters: 3, observers: 0, edges: 1 }, "eu-west": { voters: 1 } },
    zones,
    nodes: Object.fromEntries(addresses) as object,
  });
}

/** Writes a document, and returns the file. */
export function writeJson(file: string, document: object): string {
  writeFileSync(file, `${JSON.stringify(document, undefined, 2)}\n`);
  return file;
}
