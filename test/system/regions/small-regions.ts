import { readFileSync } from "node:fs";
import { join } from "node:path";

import { connect, type Meridian } from "@meridian/client";

import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { type Ended, meridian } from "../support/program.ts";
import { claimPorts, type Scratch } from "../support/scratch.ts";

/** Ports per region: its node, its two doors and its metrics. */
const portsPerRegion = 4;

/**
 * Single-voter regions with both doors rooted at `/doors`. The first region is the home of that
 * root, and hosts a single-voter global tier. Each node runs in its own process.
 */
export class SmallRegions implements AsyncDisposable {
  readonly servers = new Map<string, Server>();
  readonly #scratch: Scratch;
  readonly #port: number;
  readonly #names: string[];
  readonly #clients: Meridian[] = [];
  /** Extra configuration by cluster. */
  #settings: Readonly<Record<string, object>> = {};

  private constructor(scratch: Scratch, port: number, names: readonly string[]) {
    this.#scratch = scratch;
    this.#port = port;
    this.#names = [...names];
  }

  static async start(
    scratch: Scratch,
    names: readonly string[],
    settings: Readonly<Record<string, object>> = {},
  ): Promise<SmallRegions> {
    const regions = new SmallRegions(scratch, await claimPorts("servers"), names);
    regions.#settings = settings;
    for (const name of ["global", ...names]) regions.#start(name);
    for (const name of names) {
      await until(`${name} follows the others`, 30_000, async () => {
        const { mirrors } = await regions.server(name).status();
        return mirrors.filter(({ connected }) => connected).length === names.length || undefined;
      });
    }
    return regions;
  }

  /** Starts another region that is not in the other regions' configurations. */
  join(name: string): Server {
    this.#names.push(name);
    return this.#start(name);
  }

  /** Starts a group of one voter in the first region. No other configuration names it. */
  async joinGroup(name: string): Promise<Server> {
    const address = `127.0.0.1:${await claimPorts("servers")}`;
    const own = {
      node: `${name}-1`,
      region: this.#names[0],
      role: "global-voter",
      group: "primary",
    };
    const config = {
      ...(JSON.parse(readFileSync(this.server("global").config, "utf8")) as object),
      ...own,
      memberOf: name,
      listen: address,
      data: join(this.#scratch.path, own.node),
      cluster: [{ ...own, address }],
    };
    const server = new Server(this.#scratch, { name: own.node, address }, JSON.stringify(config));
    this.servers.set(name, server);
    server.start();
    return server;
  }

  server(cluster: string): Server {
    const server = this.servers.get(cluster);
    if (server === undefined) throw new Error(`there is no cluster ${cluster}`);
    return server;
  }

  /** The host:port of a region's listener. */
  address(region: string, listener: "node" | "zookeeper" | "etcd" | "metrics" = "node"): string {
    const offset = ["node", "zookeeper", "etcd", "metrics"].indexOf(listener);
    const first = region === "global" ? 0 : 1 + portsPerRegion * this.#names.indexOf(region);
    return `127.0.0.1:${this.#port + first + offset}`;
  }

  async client(region: string): Promise<Meridian> {
    const client = await connect({ region, endpoints: [this.address(region)] });
    this.#clients.push(client);
    return client;
  }

  /** Environment that points `meridian` at the first region. */
  get environment(): Readonly<Record<string, string>> {
    return { MERIDIAN_ENDPOINTS: this.address(this.#names[0] ?? "") };
  }

  run(...args: readonly string[]): Promise<Ended> {
    return meridian(args, { environment: this.environment });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await Promise.all([...this.servers.values()].map((server) => server.stop()));
  }

  #start(cluster: string): Server {
    const memberOf = (name: string) => {
      const own = { node: `${name}-1`, address: this.address(name) };
      if (name !== "global") return { ...own, region: name, role: "regional-voter" };
      return { ...own, region: this.#names[0], role: "global-voter", group: "primary" };
    };
    const { address, ...own } = memberOf(cluster);
    const door = (kind: "zookeeper" | "etcd") => ({
      listen: this.address(cluster, kind),
      root: "/doors",
    });
    const listeners = {
      doors: { zookeeper: door("zookeeper"), etcd: door("etcd") },
      metrics: { listen: this.address(cluster, "metrics") },
    };
    const config = {
      ...own,
      listen: address,
      data: join(this.#scratch.path, own.node),
      cluster: [memberOf(cluster)],
      global: [memberOf("global")],
      regions: Object.fromEntries(this.#names.map((name) => [name, [memberOf(name)]])),
      zones: [
        { prefix: "/", consistency: "strict" },
        { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
        { prefix: "/shared", consistency: "eventual" },
        { prefix: "/doors", consistency: "regional", home: this.#names[0] },
      ],
      limits: { reserveBytes: 0 },
      ...(cluster !== "global" && listeners),
      ...this.#settings[cluster],
    };
    const server = new Server(this.#scratch, { name: own.node, address }, JSON.stringify(config));
    this.servers.set(cluster, server);
    server.start();
    return server;
  }
}
