/**
 * Node configurations, a fleet file and contexts written for version 3. Do not adapt them to later
 * versions: every key here must remain valid.
 */
import { join } from "node:path";

import { etcdRoot, limits, writeJson, zones, zookeeperRoot } from "../version-2/configurations.ts";
import type { Layout } from "../version-2/platform.ts";

/** The nodes. us-east was added to the running platform, and eu-central was removed from it. */
export const nodes = [
  { node: "us-west-global-1", region: "us-west", role: "global-voter", group: "primary" },
  { node: "eu-west-global-1", region: "eu-west", role: "global-voter", group: "secondary" },
  { node: "apac-witness-1", region: "apac", role: "witness", group: "witness" },
  { node: "us-west-1", region: "us-west", role: "regional-voter" },
  { node: "eu-west-1", region: "eu-west", role: "regional-voter" },
  { node: "us-east-1", region: "us-east", role: "regional-voter" },
  { node: "eu-central-1", region: "eu-central", role: "regional-voter" },
  { node: "us-west-edge-1", region: "us-west", role: "edge" },
] as const;

/** The listener on each port of a block, in order. */
const listeners: readonly string[] = [
  ...nodes.map(({ node }) => node),
  ..."zookeeper etcd backend global-metrics regional-metrics edge-metrics".split(" "),
];

/** The `host:port` of a listener in the block of ports that begins at `basePort`. */
export function addressOf(listener: string, basePort: number): string {
  const offset = listeners.indexOf(listener);
  if (offset < 0) throw new Error(`version 3 has no listener ${listener}`);
  return `127.0.0.1:${basePort + offset}`;
}

/** The subtree of us-west that has a backend. */
export const backendRoot = "/regions/us-west/kept";

/** The root of the etcd door in eu-west. That door is the backend, so the test needs no etcd. */
export const backendDoorRoot = "/regions/eu-west/backend";

/** The URL of the backend. */
function backendOf(basePort: number): string {
  return `etcd://${addressOf("backend", basePort)}/app/`;
}

/** The directory with `ca.pem`, `NAME.pem` and `NAME.key`. */
export const certificates = "keys/certificates";

/** The regions that have a context `backup-REGION`, with the certificate of that name. */
export const backupRegions = ["us-west", "eu-west", "us-east"] as const;

/**
 * The platform while the release fills it: eu-central runs, and only the configuration of us-east
 * names us-east.
 */
export const founding: Layout = layoutOf(true);

/** The platform afterwards: eu-central is stopped, although every configuration still names it. */
export const grown: Layout = layoutOf(false);

function layoutOf(isFounding: boolean): Layout {
  return {
    addressOf,
    writeFiles(folder, basePort) {
      writeContexts(folder, basePort);
      writeFleetFile(folder, basePort);
      return writeConfigurations(folder, basePort, isFounding);
    },
    authority: `${certificates}/ca.pem`,
    environment: {
      MERIDIAN_CONTEXTS: "contexts.json",
      MERIDIAN_ENDPOINTS: undefined,
      MERIDIAN_REGION: undefined,
      MERIDIAN_TOKEN_FILE: undefined,
    },
  };
}

const newLimits = {
  ...limits,
  treeBytes: 512 << 20,
  admission: {
    sliceMs: 2,
    sliceBytes: 1 << 20,
    inFlightBytes: 4 << 20,
    uploadMs: 250,
    answerMs: 1_000,
  },
};

const timeouts = { tickMs: 100, heartbeatMs: 300, leaderlessMs: 3_000, sessionMaxMs: 3_600_000 };

function tlsOf(folder: string, name: string) {
  const [authority, certificate, key] = ["ca.pem", `${name}.pem`, `${name}.key`].map((file) =>
    join(folder, certificates, file),
  );
  return { authority, certificate, key };
}

/** The keys that us-west and eu-west have in their configurations and in the fleet file alike. */
function regionKeysOf(folder: string, basePort: number) {
  const at = (listener: string): string => addressOf(listener, basePort);
  const tls = tlsOf(folder, "backend");
  return {
    west: {
      doors: {
        zookeeper: { listen: at("zookeeper"), root: zookeeperRoot },
        etcd: { listen: at("etcd"), root: etcdRoot, progressMs: 600_000 },
      },
      backend: [
        { address: backendOf(basePort), root: backendRoot, tls },
        { address: "meridian", root: backendRoot },
      ],
      backendPolicy: { latencyMs: 600_000, errors: 1_000, dwellMs: 30_000, dryRun: false },
    },
    east: { doors: { etcd: { listen: at("backend"), root: backendDoorRoot } } },
  };
}

function writeConfigurations(folder: string, basePort: number, isFounding: boolean): string[] {
  const at = (listener: string): string => addressOf(listener, basePort);
  const members = nodes.map((node) => ({ ...node, address: at(node.node) }));
  const global = members.filter((member) => "group" in member);
  const voters = members.filter(({ role }) => role === "regional-voter");
  const { west, east } = regionKeysOf(".", basePort);
  const identities = [
    { uri: "meridian://shop/{at}/node/{name}", identity: "meridian://shop/{at}/node/{name}" },
    { uri: "meridian://shop/{at}/admin/{name}", identity: "meridian://shop/{at}/admin/{name}" },
    { commonName: "{name}", identity: "meridian://shop/any/client/{name}" },
  ];
  const ownKeys: Record<string, object> = {
    "us-west-global-1": { metrics: { listen: at("global-metrics") } },
    "us-west-1": {
      ...west,
      metrics: { listen: at("regional-metrics") },
      // The clients of the doors use plain text.
      tls: { ...tlsOf(".", "us-west-1"), plain: "accept" },
    },
    "eu-west-1": {
      ...east,
      encryption: { keys: "keys/eu-west.keys" },
      tls: { ...tlsOf(".", "eu-west-1"), identities },
    },
    "us-west-edge-1": { metrics: { listen: at("edge-metrics") } },
  };
  const running = members.filter(({ region }) => isFounding || region !== "eu-central");
  return running.map(({ address, ...own }) => {
    const cluster = "group" in own ? global : voters.filter(({ region }) => region === own.region);
    const known = voters.filter(
      ({ region }) => !isFounding || region !== "us-east" || own.region === "us-east",
    );
    return writeJson(join(folder, `${own.node}.yaml`), {
      ...own,
      listen: address,
      ...(own.role !== "edge" && { data: `data/${own.node}`, cluster }),
      global,
      regions: Object.fromEntries(known.map((voter) => [voter.region, [voter]])),
      edges: members.filter(({ role }) => role === "edge"),
      zones,
      tls: tlsOf(".", own.node),
      tokens: { secrets: "keys/tokens.json", admins: ["group:ops"] },
      timeouts,
      limits: newLimits,
      log: { level: "error" },
      ...ownKeys[own.node],
    });
  });
}

/** Writes `fleet.yaml`: the nodes of `grown`, with data directories in `restored`. */
function writeFleetFile(folder: string, basePort: number): void {
  const { west, east } = regionKeysOf(folder, basePort);
  const addresses = nodes
    .filter(({ region }) => region !== "eu-central")
    .map(({ node }) => [node, { address: addressOf(node, basePort) }]);
  writeJson(join(folder, "fleet.yaml"), {
    platform: "shop",
    address: "{node}.{set}.{region}.example.net:7400",
    data: join(folder, "restored/{region}/{node}"),
    certificates: join(folder, certificates),
    tokens: { secrets: join(folder, "keys/tokens.json"), admins: ["group:ops"] },
    timeouts,
    limits: newLimits,
    log: { level: "error" },
    global: {
      primary: { region: "us-west", voters: 1 },
      secondary: { region: "eu-west", voters: 1 },
      witnesses: ["apac"],
    },
    regions: {
      "us-west": { voters: 1, edges: 1, ...west, plain: "accept" },
      "eu-west": { voters: 1, ...east, encryption: { keys: join(folder, "keys/{region}.keys") } },
      "us-east": { voters: 1 },
    },
    sets: { "us-west-edge": { limits: { mirrorBytes: 16_000_000 } } },
    zones,
    nodes: Object.fromEntries(addresses) as object,
  });
}

/** Writes `contexts.json`. The current context is `root`, which has a token and no certificate. */
function writeContexts(folder: string, basePort: number): void {
  const contextOf = (name: string, region = "us-west") => ({
    endpoints: addressOf(`${region}-1`, basePort),
    region,
    tls: tlsOf(folder, name),
  });
  const tls = { authority: join(folder, certificates, "ca.pem") };
  const contexts = Object.fromEntries([
    ["root", { ...contextOf("root"), tls, tokenFile: join(folder, "keys/root.token") }],
    ...["web", "retired", "leaked"].map((name) => [name, contextOf(name)]),
    ["mapped", contextOf("web", "eu-west")],
    ...backupRegions.map((region) => [`backup-${region}`, contextOf(`backup-${region}`, region)]),
  ]) as object;
  writeJson(join(folder, "contexts.json"), { current: "root", contexts });
}
