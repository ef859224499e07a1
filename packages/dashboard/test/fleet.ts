import type { FleetStatus } from "@meridian/admin";
import { type IStoreReport, StatusResponse } from "@meridian/wire";

const regions = ["us-east", "eu-central", "us-west", "eu-west", "apac", "sa-east", "us-central"];

interface FleetOptions {
  readonly names?: readonly string[];
  /** The region whose machines refuse connections, and that the others last heard a minute ago. */
  readonly down?: string;
  /** The region that does not respond in time, and that the others last heard `silentMs` ago. */
  readonly silent?: string;
  readonly silentMs?: number;
  /** The region whose nodes stand in for the global tier. */
  readonly leader?: string;
  readonly cut?: string;
  readonly ageMs?: number;
  /** The region whose etcd is unreachable, so that Meridian has taken over as the authority. */
  readonly failedOver?: string;
  /** The node whose disk is full. */
  readonly full?: string;
  /** The region whose backup location is full. If it is set, all regions have backups. */
  readonly unsaved?: string;
  /** Returns what a node reports on the stores. */
  readonly storesAt?: (node: string) => readonly IStoreReport[];
}

const zone = { residency: [], acks: "" };
const zones = [
  { ...zone, prefix: "/", consistency: "strict", home: "" },
  { ...zone, prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
];

/** Builds a fleet with three voters per region. */
export function fleetOf(options: FleetOptions = {}): FleetStatus {
  const { names = regions, down, silent, leader = "us-east" } = options;
  const nodes = names.flatMap((region) =>
    [1, 2, 3].map((number) => {
      const place = { region, role: "regional-voter", group: "", cluster: region };
      const description = region === down ? "connection refused" : "no response within 2 s";
      const answer =
        region === down || region === silent
          ? { error: { description }, status: undefined }
          : { error: undefined, status: statusOf(region, number, options) };
      return { node: `${region}-${number}`, ...place, address: "127.0.0.1:1", ...answer };
    }),
  );
  const clusters = ["global", ...names].map((name) => {
    const region = name === "global" ? leader : name;
    const isReachable = region !== down && region !== silent;
    const members = nodes
      .filter((node) => node.region === region)
      .map(({ node, role, group }) => {
        return { node, region, role, group, isReachable, state: "", appliedIndex: 1 };
      });
    return {
      name,
      leader: isReachable ? `${region}-1` : "",
      leaderRegion: isReachable ? region : "",
      term: leader === "us-east" ? 3 : 4,
      incarnation: 1,
      commitIndex: 123_456,
      members,
      progress: [],
      sessions: 7,
      failoverReady: name === "global",
    };
  });
  return {
    nodes,
    clusters: Object.fromEntries(clusters.map((cluster) => [cluster.name, cluster])),
    unreachable: nodes.filter(({ status }) => status === undefined).map(({ node }) => node),
    failoverReady: true,
    zones,
  } as unknown as FleetStatus;
}

function statusOf(region: string, number: number, options: FleetOptions): object {
  const { names = regions, down, silent, silentMs = 300, cut, ageMs = 120 } = options;
  const node = `${region}-${number}`;
  const mirrors = ["global", ...names.filter((name) => name !== region)].map((origin, at) => {
    const roundTripMs = number === 1 && origin !== "global" ? 20 + 13 * at : 0;
    const stalenessMs = origin === down ? 60_000 : origin === silent ? silentMs : ageMs;
    const copy = { origin, incarnation: 1, index: 123_400, stalenessMs, roundTripMs };
    return { ...copy, connected: region !== cut && origin !== down, receivedBytes: 1_000_000 };
  });
  return {
    ...StatusResponse.decode(new Uint8Array()),
    node,
    region,
    cluster: region,
    role: "regional-voter",
    state: number === 1 ? "leader" : "follower",
    partitionState: region === cut ? "ISOLATED" : "CONNECTED",
    mirrors,
    connections: number,
    watches: 2,
    alarms: node === options.full ? [diskFull(node)] : [],
    version: "0.2.0",
    uptimeMs: 7_200_000,
    ageMs: 50,
    leader: `${region}-1`,
    term: 3,
    appliedIndex: 123_456,
    backends: region === options.failedOver && number === 1 ? [awayIn(region)] : [],
    backups: options.unsaved && backupsOf(region, region === options.unsaved),
    stores: options.storesAt && { tableVersion: 1, stores: options.storesAt(node) },
    znodes: 100,
    memoryBytes: 90 * 2 ** 20,
    loopDelayP99Us: 3000,
  };
}

function backupsOf(cluster: string, isFull: boolean): object {
  const place = { cluster, location: `/mnt/backups/${cluster}` };
  const fault = isFull ? "no space left on device" : "";
  const ageMs = isFull ? 420_000 : 12_000;
  const moment = { untilMs: Date.UTC(2030, 0, 31, 12) - ageMs, ageMs };
  const saved = { ...place, ...moment, state: isFull ? "old" : "current", cause: fault };
  return {
    reports: [{ ...place, path: "/", silentMs: 10_000, ageMsMax: 130_000, fault }],
    zones: [
      { ...saved, prefix: `/regions/${cluster}`, store: "" },
      ...(isFull ? [{ ...saved, prefix: "/stores/payments", store: "payments" }] : []),
    ],
  };
}

function diskFull(node: string): object {
  return { kind: "disk-full", text: `${node} has no disk space for <b>writes</b>` };
}

function awayIn(region: string): object {
  const name = "etcd://10.0.0.8:2379,10.0.0.9:2379,10.0.0.10:2379/app/";
  const reason = "no etcd server answers there";
  const backend = { name, root: `/regions/${region}/etcd`, state: "away", reason, waiting: 12 };
  const change = { successor: name, obstacle: `${name} is away: ${reason}` };
  return {
    ...backend,
    kept: [],
    flagged: [],
    flaggedCount: 0,
    authority: "meridian",
    epoch: 2,
    held: false,
    ...change,
  };
}
