import { type ChildProcess, spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { connect, type Meridian } from "@meridian/client";
import { Cluster } from "../../system/support/cluster.ts";
import { until } from "../../system/support/condition.ts";
import { processesNaming, residentBytes } from "../../system/support/process-table.ts";
import { claimPorts, releasePorts, Scratch } from "../../system/support/scratch.ts";
import { Latencies, type LatencySummary } from "../latencies.ts";
import { leaderOf } from "../servers.ts";
import {
  type FloodEnd,
  type FloodKind,
  type FloodOrder,
  floodSizes,
  largeBytes,
  largeKey,
  type Protocol,
  protocols,
  root,
  shortSession,
} from "./flood.ts";

/** Which floods to send. */
export interface FloodsOptions {
  /** Niceness of the flooding process, which shares cores with the servers. */
  readonly niceness: number;
  /** Send only floods whose `PROTOCOL/KIND` matches this pattern. Undefined means all. */
  readonly only: string | undefined;
  /** Whether floods go to a follower while the measured client stays on the leader. */
  readonly isAtFollower: boolean;
  /** Number of runs per flood. */
  readonly rounds: number;
  readonly say: (line: string) => void;
}

/** A flood's effect on another client and on server memory. */
interface FloodReport {
  readonly flood: string;
  readonly quiet: LatencySummary;
  readonly during: LatencySummary;
  /** Largest memory growth of any server. */
  readonly grownMB: number;
  readonly end: FloodEnd;
}

/** The medians over all rounds of a flood. */
export interface FloodMedians {
  readonly flood: string;
  readonly quietP99Ms: number;
  readonly p99Ms: number;
  readonly longestMs: number;
  readonly grownMB: number;
  readonly tookMs: number;
}

const kinds = Object.keys(floodSizes) as FloodKind[];
/** The door that serves each protocol. */
const doors: Partial<Record<Protocol, string>> = {
  zookeeper: "zookeeper",
  etcd: "etcd",
  gateway: "etcd",
};
const quietMs = 3_000;
const afterMs = 2_000;
const paceMs = 10;
const sampleMs = 100;
const program = fileURLToPath(new URL("flooder.ts", import.meta.url));

/**
 * Sends floods to one of three servers, and measures another client during each. Every flood gets
 * fresh servers, because memory left over from an earlier flood would hide their growth.
 * @throws {Error} if a server dies or a client loses its session.
 */
export async function measureFloods(options: FloodsOptions): Promise<readonly FloodMedians[]> {
  const only = new RegExp(options.only ?? "");
  const floods = protocols
    .flatMap((protocol) => kinds.map((kind) => [protocol, kind] as const))
    .filter(([protocol, kind]) => kind !== "short-sessions" || protocol === "meridian")
    .filter((flood) => only.test(flood.join("/")));
  const reports: FloodReport[] = [];
  // Interleave the floods, so that a slow minute on the machine does not skew just one.
  for (let round = 0; round < options.rounds; round += 1) {
    for (const [protocol, kind] of floods) {
      const report = await measureFlood(protocol, kind, options);
      await releasePorts();
      const { flood, quiet, during, grownMB, end } = report;
      options.say(
        `${flood}: p99 ${quiet.p99Ms} -> ${during.p99Ms} ms, longest ${during.maxMs} ms, ` +
          `memory +${grownMB} MB, ${JSON.stringify(end)}`,
      );
      reports.push(report);
    }
  }
  return floods.map((flood) => mediansOf(flood.join("/"), reports));
}

function mediansOf(flood: string, reports: readonly FloodReport[]): FloodMedians {
  const own = reports.filter((report) => report.flood === flood);
  const median = (figureOf: (report: FloodReport) => number): number =>
    own.map(figureOf).toSorted((a, b) => a - b)[Math.floor(own.length / 2)] ?? 0;
  return {
    flood,
    quietP99Ms: median(({ quiet }) => quiet.p99Ms),
    p99Ms: median(({ during }) => during.p99Ms),
    longestMs: median(({ during }) => during.maxMs),
    grownMB: median(({ grownMB }) => grownMB),
    tookMs: median(({ end }) => end.tookMs),
  };
}

async function measureFlood(
  protocol: Protocol,
  kind: FloodKind,
  { niceness, isAtFollower }: FloodsOptions,
): Promise<FloodReport> {
  await using scratch = new Scratch("flood");
  const base = await claimPorts("servers");
  const door = doors[protocol];
  const doorOf = (name: string): string => `127.0.0.1:${base + Number(name.slice(-1))}`;
  await using cluster = await Cluster.start(scratch, 3, (name: string) =>
    door === undefined ? {} : { doors: { [door]: { listen: doorOf(name), root } } },
  );
  const leader = await until("a server leads", 30_000, () => leaderOf(cluster));
  await using client = await connect({
    endpoints: [leader.address],
    region: "local",
    sessionTimeoutMs: shortSession.timeoutMs,
  });
  await client.create(root + largeKey, new Uint8Array(largeBytes), { parents: true });
  await client.create("/regions/local/other", "", { ephemeral: true });
  // Use `nice`, because `setPriority` would not affect V8's threads.
  const command = ["-n", String(niceness), process.execPath, program];
  const flooder = spawn("nice", command, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  // Warm up: compiled code, caches and process startup must not count against the flood.
  await latenciesUntil(client, Promise.all([messageOf(flooder), sleep(quietMs)]));
  using memory = watchMemory(cluster);
  const quiet = await latenciesUntil(client, sleep(quietMs));
  const end = messageOf<FloodEnd>(flooder);
  const target =
    cluster.nodes.find(({ name }) => (name !== leader.name) === isAtFollower) ?? leader;
  const address = door === undefined ? target.address : doorOf(target.name);
  flooder.send({ protocol, kind, address } satisfies FloodOrder);
  const over = end.then(() => sleep(afterMs));
  const during = await latenciesUntil(client, over);
  const grownMB = memory.grownMB();
  // Nothing restarts a server, so one that responds has not crashed.
  await Promise.all(cluster.nodes.map((node) => node.status()));
  const lost = (await end).failures["SESSION_EXPIRED"];
  if (lost !== undefined) throw new Error(`${protocol}/${kind}: ${lost} sessions were lost`);
  return { flood: `${protocol}/${kind}`, quiet, during, grownMB, end: await end };
}

function messageOf<T>(flooder: ChildProcess): Promise<T> {
  return new Promise((resolve, reject) => {
    flooder.once("message", (message) => resolve(message as T));
    flooder.once("close", (code) => reject(new Error(`the flood ended with ${code}`)));
  });
}

/**
 * Times a client's reads and writes until `end` settles. Latency is measured from the scheduled
 * time, so a stall also counts against the requests that would have been sent during it.
 */
async function latenciesUntil(client: Meridian, end: Promise<unknown>): Promise<LatencySummary> {
  const latencies = new Latencies();
  const timed: Promise<unknown>[] = [];
  let isOver = false;
  void end.finally(() => (isOver = true));
  for (let dueMs = performance.now(); !isOver; dueMs += paceMs) {
    await sleep(Math.max(0, dueMs - performance.now()));
    const both = [client.set("/regions/local/other", ""), client.get("/regions/local/other")];
    for (const one of both) timed.push(one.then(() => latencies.add(performance.now() - dueMs)));
  }
  await Promise.all(timed);
  return latencies.summary();
}

/** Samples the resident memory of the servers. */
function watchMemory(cluster: Cluster): Disposable & { grownMB(): number } {
  // Look these up once: scanning all processes would delay the client that is being timed.
  const servers = cluster.nodes.map(({ config }) => processesNaming(config));
  const before = servers.map(residentBytes);
  let grownBytes = 0;
  const timer = setInterval(() => {
    const grown = servers.map((server, at) => residentBytes(server) - (before[at] ?? 0));
    grownBytes = Math.max(grownBytes, ...grown);
  }, sampleMs);
  return {
    grownMB: () => Math.round(grownBytes / 1e6),
    [Symbol.dispose]: () => clearInterval(timer),
  };
}
