import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import type { RoundTripTimes } from "@meridian/fleet/wan";
import { InputError, nearest } from "@meridian/input";
import { readCertificates } from "@meridian/security";
import type { TierName } from "@meridian/server/topology";
import type { IInspectResponse } from "@meridian/wire";

import { BackendProcess } from "./backends/backend-process.ts";
import { type BackendPlaces, describeBackend, placeBackends } from "./backends/placement.ts";
import { PlatformDirectory } from "./directory.ts";
import { doorsOf, placeRegionalDoors, placeStoreDoors, placeStrictDoors } from "./door-places.ts";
import type { DevEvent, Endpoints, WanDescription } from "./event.ts";
import { FleetWatch, waitingFor, type NodeState, type StatusSource } from "./fleet-watch.ts";
import { clearLeftovers } from "./hosts/leftover.ts";
import type { NodeHost, ProcessExit, ProcessObserver } from "./hosts/supervised-process.ts";
import { writeLayout, type PlacedNode } from "./layout.ts";
import { groupZonesOf, type Picture, type PlannedProcess, type Profile } from "./picture.ts";
import type { PlatformCertificates } from "./platform-certificates.ts";
import { holdersOf, isFree, PortBlock } from "./ports.ts";
import { WanNetwork } from "./wan/network.ts";

/** Options for `Platform`. */
export interface PlatformOptions {
  readonly data: string;
  readonly profile: Profile;
  readonly picture: Picture;
  readonly basePort: number;
  /** The value of `--wan`: real, none or a file. */
  readonly wanMode: string;
  readonly times: RoundTripTimes;
  /** Creates the host that runs a planned process's nodes. */
  readonly host: (files: HostFiles, observer: ProcessObserver) => NodeHost;
  /** Certificates of all nodes; undefined for plain text. */
  readonly certificates?: PlatformCertificates | undefined;
  /** Address of an OTLP receiver for the traces of all operations. */
  readonly traces?: string | undefined;
  /** Opens a connection to a node. */
  openChannel(address: string): StatusSource;
  /** Serves the dashboard. */
  openDashboard(listen: string): Promise<{ readonly url: string; close(): Promise<void> }>;
  /** Serves the control service of the platform. */
  serveControl(listen: string, platform: Platform): Promise<{ close(): Promise<void> }>;
  readonly onEvent: (event: DevEvent) => void;
  /** Called after each startup poll with the number of responding nodes. */
  readonly onProgress?: (answering: number, nodes: number) => void;
}

/** A planned process and its files. */
export interface HostFiles {
  readonly plan: PlannedProcess;
  /** Configuration files of the process's nodes. */
  readonly configs: readonly string[];
  /** One PID file per node, present while the process runs. */
  readonly pidFiles: readonly string[];
  /** File that the process's output is appended to. */
  readonly log: string;
}

const host = "127.0.0.1";
/** Offset of the metrics ports from the base port, above those of the emulated network. */
const metricsPortOffset = 350;
/** Offset of the ZooKeeper and etcd door ports from the base port. */
const doorPortOffset = 450;
/** Offset of the emulated network's ports from the base port, above those of the nodes. */
const wanPortOffset = 100;
const readinessPollMs = 200;
/** Interval between `waiting` events during startup. */
const waitingToldMs = 5_000;
/** Maximum wait for fresh mirrors once all nodes are serving. After it, the platform is ready. */
const settlingMsMax = 15_000;
/** Grace period for stopping nodes, chosen so that Ctrl-C completes within two seconds. */
const stopGraceMs = 900;

/** A local platform: its directory, processes and emulated network. It cannot be restarted. */
export class Platform implements ProcessObserver {
  readonly directory: PlatformDirectory;
  readonly wan: WanDescription;
  readonly #options: PlatformOptions;
  readonly #network: WanNetwork;
  readonly #processes: NodeHost[] = [];
  #nodes: readonly PlacedNode[] = [];
  #backends: BackendPlaces = { placed: [], missing: [] };
  #control: { close(): Promise<void> } | undefined;
  #dashboard: { readonly url: string; close(): Promise<void> } | undefined;
  #controlAddress = "";
  #watch: FleetWatch | undefined;
  #stopping = false;
  #stopped: Promise<void> | undefined;

  constructor(options: PlatformOptions) {
    this.#options = options;
    this.directory = new PlatformDirectory(options.data);
    this.#network = new WanNetwork(options.picture.regions, options.times);
    const { wanMode: mode, times, picture } = options;
    const emulated = mode !== "none" && picture.regions.length > 1;
    this.wan = { mode, emulated, source: times.source };
  }

  /** Nodes with their addresses, once started. */
  get nodes(): readonly PlacedNode[] {
    return this.#nodes;
  }

  /**
   * Starts the platform. Resolves to true once all nodes are serving, or false if stopped first.
   */
  async start(): Promise<boolean> {
    const startedAtMs = performance.now();
    const { profile, onEvent, picture } = this.#options;
    const { nodes: planned, processes } = picture;
    this.directory.claim();
    onEvent({
      event: "starting",
      data: this.directory.path,
      profile,
      nodes: planned.length,
      processes: processes.length,
      resumed: planned.some(({ name }) => existsSync(this.directory.data(name))),
      wan: this.wan,
    });
    await clearLeftovers(
      this.directory,
      planned.map(({ name }) => name),
    );
    await this.#place();
    await this.#startBackends();
    const failures = processes.map(async (plan) => {
      const names = plan.nodes.map(({ name }) => name);
      const configs = names.map((name) => this.directory.config(name));
      const pidFiles = names.map((name) => this.directory.pid(name));
      const log = this.directory.log(plan.name);
      const process = this.#options.host({ plan, configs, pidFiles, log }, this);
      this.#processes.push(process);
      if (!this.#stopping) await process.start();
      return await new Promise<never>(() => {});
    });
    const isServing = await Promise.race([this.#untilServing(), ...failures]);
    if (isServing) this.#tellReady(performance.now() - startedAtMs);
    return isServing;
  }

  /** Stops the platform within two seconds. May be called at any time, and more than once. */
  stop(reason: string): Promise<void> {
    this.#stopped ??= this.#stopOnce(reason);
    return this.#stopped;
  }

  /** Polls the current state of every node. */
  look(): Promise<readonly NodeState[]> {
    return this.#watch?.statuses() ?? Promise.resolve([]);
  }

  /** Returns the current state of the processes and WAN links. */
  inspect(): IInspectResponse {
    return {
      processes: this.#processes.map(({ plan, pid }) => ({
        name: plan.name,
        region: plan.region,
        nodes: plan.nodes.map(({ name }) => name),
        pid,
      })),
      links: this.#network.inspect().map((line) => ({ ...line })),
    };
  }

  /**
   * Kills a region's processes, a backend, or the process that hosts a node, without restarting
   * them. Killing a region also drops its clients' connections to other regions, as a real outage
   * would.
   */
  async kill(target: string): Promise<void> {
    if (this.#options.picture.regions.includes(target)) this.#network.darken(target);
    await Promise.all(this.#processesOf(target).map((process) => process.kill()));
    this.#tellFault("kill", target);
  }

  /** Restarts the target's stopped processes. Resolves when their nodes have started. */
  async restart(target: string): Promise<void> {
    this.#network.lighten(target);
    await Promise.all(this.#processesOf(target).map((process) => process.start()));
    this.#tellFault("restart", target);
  }

  /** Partitions a region from `from`, or from all others. `oneWay` blocks only outbound traffic. */
  partition(region: string, from: string | undefined, oneWay: boolean): void {
    this.#checkPair(region, from);
    this.#network.partition(region, from, oneWay);
    const rest = from === undefined ? "all other regions" : from;
    this.#tellFault("partition", `${region} ${oneWay ? "to" : "and"} ${rest}`);
  }

  /** Removes the partitions and extra delays of one region, or of all. */
  heal(region: string | undefined): void {
    if (region !== undefined) this.#checkPair(region, undefined);
    this.#network.heal(region);
    this.#tellFault("heal", region ?? "all regions");
  }

  /** Sets the extra one-way delay between a region and another, or all others. */
  delay(region: string, to: string | undefined, extraMs: number): void {
    this.#checkPair(region, to);
    if (!Number.isFinite(extraMs) || extraMs < 0 || extraMs > 60_000) {
      throw new InputError(`the extra delay must be between 0 and 60000 ms, found ${extraMs}`);
    }
    this.#network.delay(region, extraMs, to);
    this.#tellFault(
      "delay",
      `added ${extraMs} ms of latency between ${region} and ${to ?? "all other regions"}`,
    );
  }

  onSpawn({ plan }: NodeHost, pid: number): void {
    this.#options.onEvent({ event: "process-started", process: plan.name, pid });
  }

  onExit({ plan, log }: NodeHost, exit: ProcessExit): void {
    if (this.#stopping) return;
    const nodes = plan.nodes.map(({ name }) => name);
    this.#options.onEvent({ event: "process-exited", process: plan.name, nodes, ...exit, log });
  }

  /** Assigns ports, starts the emulated network and the control service, and writes the files. */
  async #place(): Promise<void> {
    const { basePort, times, picture, certificates, onEvent } = this.#options;
    const ports = new PortBlock(host, basePort);
    this.#controlAddress = `${host}:${await ports.take()}`;
    const placed: Omit<PlacedNode, "addressFrom">[] = [];
    for (const { name: process, nodes } of picture.processes) {
      for (const node of nodes) {
        placed.push({ ...node, process, address: `${host}:${await ports.take()}` });
      }
    }
    const searchPath = process.env["PATH"] ?? "";
    const at = { host, block: ports, directory: this.directory, searchPath };
    this.#backends = await placeBackends(picture.backends, at);
    const wanPorts = new PortBlock(host, Math.max(basePort + wanPortOffset, ports.next));
    const nodes: PlacedNode[] = [];
    for (const node of placed) {
      const backend = this.#backends.placed.find(({ region }) => {
        return node.tier === "regional" && region === node.region;
      });
      nodes.push({ ...node, backend, addressFrom: await this.#listenFor(node, wanPorts) });
    }
    const metricsPorts = new PortBlock(host, Math.max(basePort + metricsPortOffset, wanPorts.next));
    for (const [index, node] of nodes.entries()) {
      nodes[index] = { ...node, metrics: `${host}:${await metricsPorts.take()}` };
    }
    const doorPorts = new PortBlock(host, Math.max(basePort + doorPortOffset, metricsPorts.next));
    const takeDoor = async (): Promise<string> => `${host}:${await doorPorts.take()}`;
    await placeRegionalDoors(nodes, takeDoor);
    // The certificates name only 127.0.0.1, and macOS has no other loopback address.
    await placeStoreDoors(nodes, async (other) => !certificates && (await isFree(other, 0)));
    const dashboardAddress = await takeDoor();
    // Doors with a strict root bypass the backends.
    if (picture.backends.length === 0) await placeStrictDoors(nodes, takeDoor);
    const blocks = [ports, wanPorts, metricsPorts, doorPorts];
    const taken = blocks.flatMap((block) => block.taken);
    for (const { from, to, holder } of holdersOf(taken)) {
      onEvent({ event: "port-taken", port: from, lastPort: to, holder });
    }
    this.#nodes = nodes;
    const { traces } = this.#options;
    writeLayout(nodes, this.#controlAddress, times, this.directory, { certificates, traces });
    this.#control = await this.#options.serveControl(this.#controlAddress, this);
    this.#dashboard = await this.#options.openDashboard(dashboardAddress);
    const tls = certificates && readCertificates(certificates.operator);
    this.#watch = new FleetWatch(nodes, (address) => this.#options.openChannel(address), tls);
  }

  /** Starts the backends before the nodes, which would otherwise treat a slow backend as failed. */
  async #startBackends(): Promise<void> {
    if (this.#stopping) return;
    const servers = this.#backends.placed.map((backend) => {
      return new BackendProcess(backend, this.directory.log(backend.system), this);
    });
    this.#processes.push(...servers);
    await Promise.all(servers.map((server) => server.start()));
  }

  /** Opens a listener for callers from each other region, and returns the addresses by region. */
  async #listenFor(
    { region, address }: Omit<PlacedNode, "addressFrom">,
    ports: PortBlock,
  ): Promise<Readonly<Record<string, string>>> {
    const addressFrom: Record<string, string> = {};
    for (const from of this.#options.picture.regions.filter((each) => each !== region)) {
      const at = `${host}:${await ports.take()}`;
      await this.#network.listen(from, region, address, at);
      addressFrom[from] = at;
    }
    return addressFrom;
  }

  /** Resolves to true once all nodes are serving, or to false if the platform is stopped first. */
  async #untilServing(): Promise<boolean> {
    let servingSinceMs: number | undefined;
    let toldAtMs = performance.now();
    let states: readonly NodeState[] = [];
    while (!this.#stopping) {
      // Skip nodes that are already healthy, to reduce load while three dozen nodes start.
      states = (await this.#watch?.look(states)) ?? [];
      if (this.#stopping) break;
      const { serving, settling } = waitingFor(states);
      const answering = states.filter(({ status }) => status !== undefined).length;
      this.#options.onProgress?.(answering, states.length);
      const nowMs = performance.now();
      servingSinceMs = serving.length > 0 ? undefined : (servingSinceMs ?? nowMs);
      const settledMs = servingSinceMs === undefined ? 0 : nowMs - servingSinceMs;
      const waiting = [...serving, ...settling];
      if (servingSinceMs !== undefined && (waiting.length === 0 || settledMs > settlingMsMax)) {
        return true;
      }
      if (nowMs - toldAtMs > waitingToldMs) {
        toldAtMs = nowMs;
        this.#options.onEvent({
          event: "waiting",
          answering,
          nodes: states.length,
          count: waiting.length,
          for: waiting.slice(0, 5),
        });
      }
      await sleep(readinessPollMs);
    }
    return false;
  }

  #tellReady(elapsedMs: number): void {
    this.#options.onEvent({
      event: "ready",
      endpoints: endpointsOf(this.#nodes),
      ...(this.#options.profile === "groups" && { groups: groupZonesOf(this.#nodes) }),
      topology: this.directory.topology,
      control: this.#controlAddress,
      pids: Object.fromEntries(this.#processes.map(({ plan, pid }) => [plan.name, pid])),
      dashboard: this.#dashboard?.url ?? "",
      metrics: Object.fromEntries(
        this.#nodes.map(({ name, metrics = "" }) => [name, `http://${metrics}/metrics`]),
      ),
      doors: doorsOf(this.#nodes, false),
      strictDoors: doorsOf(this.#nodes, true),
      backends: this.#backends.placed.map(describeBackend),
      missingBackends: this.#backends.missing,
      wan: this.wan,
      elapsedMs: Math.round(elapsedMs),
      tls: this.#options.certificates?.operator,
    });
  }

  async #stopOnce(reason: string): Promise<void> {
    this.#stopping = true;
    if (!this.directory.claimed) return;
    this.#options.onEvent({ event: "stopping", reason });
    this.#watch?.close();
    const servers = this.#processes.filter((process) => process instanceof BackendProcess);
    const hosts = this.#processes.filter((process) => !(process instanceof BackendProcess));
    await Promise.all([
      this.#control?.close(),
      this.#dashboard?.close(),
      ...hosts.map((process) => process.stop(stopGraceMs)),
    ]);
    // Stop the backends last, because their regions would otherwise fail over.
    await Promise.all(servers.map((server) => server.stop(stopGraceMs / 2)));
    this.#network.close();
    this.directory.release();
    this.#options.onEvent({ event: "stopped" });
  }

  #processesOf(target: string): readonly NodeHost[] {
    const found = this.#processes.filter(
      ({ plan }) =>
        plan.region === target ||
        plan.name === target ||
        plan.nodes.some(({ name }) => name === target),
    );
    if (found.length > 0) return found;
    const absent = this.#backends.missing.find(({ system }) => system === target);
    if (absent !== undefined) {
      throw new InputError(`${target} is not installed: ${absent.installation}`);
    }
    const names = [
      ...this.#options.picture.regions,
      ...this.#nodes.map(({ name }) => name),
      ...this.#backends.placed.map(({ system }) => system),
    ];
    throw new InputError(`unknown region or node ${target}${didYouMean(target, names)}`);
  }

  #checkPair(region: string, other: string | undefined): void {
    const { regions } = this.#options.picture;
    for (const name of [region, other]) {
      if (name === undefined || regions.includes(name)) continue;
      throw new InputError(`unknown region ${name}${didYouMean(name, regions)}`);
    }
    if (region === other) throw new InputError(`${region} cannot be partitioned from itself`);
  }

  #tellFault(fault: string, detail: string): void {
    this.#options.onEvent({ event: "fault", fault, detail });
  }
}

function endpointsOf(nodes: readonly PlacedNode[]): Endpoints {
  const endpoints: Record<TierName, Record<string, string[]>> = {
    global: {},
    regional: {},
    edge: {},
  };
  for (const { tier, region, address, role, memberOf } of nodes) {
    if (role !== "witness" && !memberOf) (endpoints[tier][region] ??= []).push(address);
  }
  return endpoints;
}

function didYouMean(word: string, names: readonly string[]): string {
  const guess = nearest(word, names);
  return guess === undefined ? "" : `; did you mean ${guess}?`;
}
