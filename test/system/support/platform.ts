import { spawn, type ChildProcessByStdio } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Readable } from "node:stream";

import { fleetStatus } from "@meridian/admin";
import { connect, type ConnectOptions, type Meridian } from "@meridian/client";
import { type Channel, openChannel, type Tls } from "@meridian/transport";
import type { IStatusResponse, ITopologyResponse } from "@meridian/wire";

import { patienceMs, settlesWithin, until } from "./condition.ts";
import { EventLog } from "./event-log.ts";
import { processesNaming, type RunningProcess } from "./process-table.ts";
import { cleanEnvironment, meridian, meridianOk, program, root, type Ended } from "./program.ts";
import { claimPorts, type Scratch } from "./scratch.ts";

/** Options for starting a platform. */
export interface PlatformOptions {
  readonly profile?: "compact" | "full" | "backends" | "groups";
  /** The `PATH` on which the platform looks for backend programs. Default: the tests' `PATH`. */
  readonly searchPath?: string;
  /** The first port of the platform's block. Default: an unused block. */
  readonly basePort?: number;
  /** Whether to start with `npm start`, as a new user would. Default: the built command. */
  readonly byNpm?: boolean;
  /** The folder in which the processes cache their compiled code. Default: the user's. */
  readonly cache?: string;
  /** Whether to use TLS certificates. */
  readonly isSecure?: boolean;
}

/** How a process ended. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** The fleet as `meridian status` reports it. */
export interface FleetStatus {
  readonly nodes: readonly NodeStatus[];
  readonly clusters: Readonly<Record<string, ClusterStatus>>;
}

/** A cluster, as its nodes report it. */
export interface ClusterStatus {
  /** The leader of the highest term known to any node, or "" if there is none. */
  readonly leader: string;
  readonly leaderRegion: string;
}

/** A node, with its status if it responds. */
type NodeStatus = Partial<IStatusResponse> & {
  readonly node: string;
  readonly region: string;
  readonly role: string;
  readonly cluster: string;
  readonly reachable: boolean;
};

/** A link of the emulated network, in one direction. */
interface Link {
  readonly from: string;
  readonly to: string;
  readonly delayMs: number;
}

/** The host:port of each door in a region. */
interface Doors {
  readonly zookeeper: string;
  readonly etcd: string;
}

interface Ready {
  readonly endpoints: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
  /** The door addresses by region. */
  readonly doors: Readonly<Record<string, Doors>>;
  readonly strictDoors: Readonly<Record<string, Doors>>;
  readonly pids: Readonly<Record<string, number>>;
  readonly topology: string;
  /** The operator's certificate files. Set only with `isSecure`. */
  readonly tls?: Readonly<Record<keyof Tls, string>>;
}

/** Maximum time for a platform to start serving on a busy machine. */
const readyMsMax = 90_000;
/** Maximum time for a platform to exit on its own, well above the documented limit. */
const stopMsMax = 10_000;
/** Maximum time to wait for a client's first response. */
const connectMsMax = 10_000;
/** Deadline of a status request. */
const answerMsMax = 3_000;

/** A local platform that runs in its own processes, in a directory that the caller owns. */
export class Platform implements AsyncDisposable {
  readonly data: string;
  readonly events: EventLog;
  /** Time from starting the command until it reported that it was ready. */
  readyMs = Number.NaN;
  readonly exited: Promise<Exit>;
  readonly #child: ChildProcessByStdio<null, Readable, Readable>;
  readonly #clients: Meridian[] = [];
  #stderr = "";
  #ready: Ready | undefined;
  #topology: ITopologyResponse | undefined;
  #links: Promise<{ readonly links: readonly Link[] }> | undefined;

  private constructor(data: string, child: ChildProcessByStdio<null, Readable, Readable>) {
    this.data = data;
    this.#child = child;
    this.events = new EventLog(child.stdout);
    child.stderr.on("data", (chunk: Buffer) => (this.#stderr += chunk.toString()));
    this.exited = new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code, signal) => resolve({ code, signal }));
    });
  }

  /** Starts a platform in a directory, and resolves when it is serving. */
  static async start(scratch: Scratch, options: PlatformOptions = {}): Promise<Platform> {
    const { profile = "compact", byNpm = false, isSecure = false } = options;
    const basePort = options.basePort ?? (await claimPorts("platform"));
    const data = join(scratch.path, "platform");
    const flags = ["--headless", "--data", data, "--base-port", String(basePort)];
    const args = [...flags, "--profile", profile, ...(isSecure ? ["--secure"] : [])];
    const [command, ...words] = byNpm
      ? ["npm", "start", "--silent", "--", ...args]
      : [process.execPath, program, "dev", ...args];
    const startedMs = performance.now();
    const child = spawn(command ?? "", words, {
      cwd: root,
      env: {
        ...cleanEnvironment(),
        PATH: options.searchPath ?? process.env["PATH"],
        ...(options.cache !== undefined && { XDG_CACHE_HOME: options.cache }),
      },
      stdio: ["ignore", "pipe", "pipe"],
    });
    const platform = new Platform(data, child);
    try {
      await platform.#untilReady();
      platform.readyMs = performance.now() - startedMs;
      return platform;
    } catch (error) {
      await platform[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** PID of the command that was started. */
  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Addresses of the nodes by tier and region. */
  get endpoints(): Ready["endpoints"] {
    if (this.#ready === undefined) throw new Error("the platform does not serve yet");
    return this.#ready.endpoints;
  }

  /** Returns the addresses of a region's doors. */
  doorsOf(region: string): Doors {
    const doors = this.#ready?.doors[region];
    if (doors === undefined) throw new Error(`${region} has no doors`);
    return doors;
  }

  /** Addresses of the doors with a strict root, which share their data across regions. */
  get strictDoors(): Ready["strictDoors"] {
    if (this.#ready === undefined) throw new Error("the platform does not serve yet");
    return this.#ready.strictDoors;
  }

  /** Returns all of the platform's processes, including the command that was started. */
  processes(): readonly RunningProcess[] {
    return processesNaming(this.data);
  }

  /** Returns the PID of the process that currently hosts a node, or 0 if there is none. */
  pidOf(processName: string): number {
    const started = this.events
      .of("process-started")
      .findLast((event) => event["process"] === processName);
    return Number(started?.["pid"] ?? 0);
  }

  /** Stops the platform as an operator would, and resolves when its command has exited. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<Exit> {
    await this.#closeClients();
    this.#child.kill(signal);
    if (!(await settlesWithin(this.exited, stopMsMax))) this.#child.kill("SIGKILL");
    return await this.exited;
  }

  /** Runs `meridian` against this platform. */
  run(...args: readonly string[]): Promise<Ended> {
    return meridian(args, { environment: this.#environment() });
  }

  /** Runs `meridian` against this platform, expects success, and returns its output. */
  ok(...args: readonly string[]): Promise<string> {
    return meridianOk(args, { environment: this.#environment() });
  }

  /** Like `ok`, with `-o json`. */
  async json<T>(...args: readonly string[]): Promise<T> {
    return JSON.parse(await this.ok(...args, "-o", "json")) as T;
  }

  /** Connects a client in a region. It is closed with the platform. */
  async connect(region: string, options: Partial<ConnectOptions> = {}): Promise<Meridian> {
    const { global, regional } = this.endpoints;
    const endpoints = regional?.[region] ?? global?.[region] ?? [];
    const connectDeadlineMs = patienceMs(connectMsMax);
    const known = { endpoints, region, tls: this.#tls, connectDeadlineMs };
    const client = await connect({ ...known, ...options });
    this.#clients.push(client);
    return client;
  }

  /**
   * The fleet as seen from a region, including nodes that are down. It makes the same calls as
   * `meridian status`, without starting a process.
   */
  status(region = "us-west"): Promise<FleetStatus> {
    return this.#look(region, this.#known);
  }

  /** The status of a region's nodes, requested from within that region. No other node is asked. */
  async statusWithin(region: string): Promise<readonly NodeStatus[]> {
    const { nodes } = this.#known;
    const own = { ...this.#known, nodes: nodes.filter((node) => node.region === region) };
    return (await this.#look(region, own)).nodes;
  }

  /** The leader on which a cluster's members agree, and its region. */
  async leaderOf(cluster: string): Promise<ClusterStatus | undefined> {
    const { nodes, clusters } = await this.status();
    const found = clusters[cluster];
    const leader = nodes.find(({ node }) => node === found?.leader);
    return leader?.state === "leader" ? found : undefined;
  }

  /** Waits until every node is serving, follows a leader and its mirrors, and sees no partition. */
  async untilWhole(deadlineMs: number): Promise<FleetStatus> {
    return await until("all nodes serve and follow", deadlineMs, async () => {
      const status = await this.status();
      const broken = status.nodes.filter((node) => !isWhole(node)).map(({ node }) => node);
      if (broken.length > 0) throw new Error(`not whole: ${broken.join(", ")}`);
      return status;
    });
  }

  /** Delay of the emulated network from one region to another, from `meridian chaos show`. */
  async oneWayMs(from: string, to: string): Promise<number> {
    this.#links ??= this.json<{ links: readonly Link[] }>("chaos", "show");
    const { links } = await this.#links;
    return links.find((link) => link.from === from && link.to === to)?.delayMs ?? Number.NaN;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) await this.stop();
  }

  async #untilReady(): Promise<void> {
    const ended = this.exited.then(({ code, signal }) => {
      throw new Error(`it ended with ${signal ?? `exit code ${code}`}`);
    });
    const ready = this.events.next("ready", readyMsMax);
    try {
      this.#ready = (await Promise.race([ready, ended])) as unknown as Ready;
      this.#topology = await this.#askTopology();
    } catch (cause) {
      const message = `no platform; it said last:\n${this.#stderr}${this.events.tail()}`;
      throw new Error(message, { cause });
    }
  }

  /** The nodes, and the address of each from each region. */
  get #known(): ITopologyResponse {
    if (this.#topology === undefined) throw new Error("the platform does not serve yet");
    return this.#topology;
  }

  async #look(region: string, topology: ITopologyResponse): Promise<FleetStatus> {
    const tls = this.#tls;
    const open = (address: string): Channel => openChannel(address, { tls });
    const options = { openChannel: open, region, deadlineMs: answerMsMax };
    const { nodes, clusters } = await fleetStatus(topology, options);
    const told = nodes.map(({ status, node, region: at, role, cluster }) => {
      return { ...status, node, region: at, role, cluster, reachable: status !== undefined };
    });
    return { nodes: told, clusters };
  }

  /** The operator's certificate files, on a platform with certificates. */
  get tlsFiles(): Ready["tls"] {
    return this.#ready?.tls;
  }

  /** Client options for a platform with certificates. */
  get #tls(): Tls | undefined {
    const files = this.#ready?.tls;
    if (files === undefined) return undefined;
    const { authority, certificate, key } = files;
    return {
      authority: readFileSync(authority),
      certificate: readFileSync(certificate),
      key: readFileSync(key),
    };
  }

  /** Asks one of the nodes for the topology. */
  async #askTopology(): Promise<ITopologyResponse> {
    const { regional = {} } = this.endpoints;
    const [address = ""] = regional["us-west"] ?? Object.values(regional).flat();
    const channel = openChannel(address, { tls: this.#tls });
    try {
      return await channel.topology({ deadlineMs: readyMsMax });
    } finally {
      channel.close();
    }
  }

  #environment(): Readonly<Record<string, string>> {
    return { MERIDIAN_TOPOLOGY: join(this.data, "topology.yaml") };
  }

  async #closeClients(): Promise<void> {
    const open = this.#clients.splice(0);
    await settlesWithin(Promise.all(open.map((client) => client.close())), 5_000);
  }
}

function isWhole(node: NodeStatus): boolean {
  const { reachable, role, leader, partitionState = "", mirrors = [] } = node;
  if (!reachable || (role !== "edge" && leader === "")) return false;
  if (mirrors.some(({ connected }) => !connected)) return false;
  return partitionState === "" || partitionState === "CONNECTED";
}
