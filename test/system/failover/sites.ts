import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect, type Meridian } from "@meridian/client";
import { type Channel, openChannel } from "@meridian/transport";
import type { IStatusResponse } from "@meridian/wire";

import { LoggedProcess } from "../../programs/logged-process.ts";
import { Wan } from "../../wan/wan.ts";
import type { Entrances } from "../groups/callers.ts";
import { deadlineMs } from "../groups/grouped-platform.ts";
import { until } from "../support/condition.ts";
import { program } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

/** The root of the doors, which the global tier owns. */
export const zone = "/global/app";
/** The global tier's primary, secondary and third site, and a region without a global voter. */
export const regions = ["east", "europe", "central", "asia"] as const;

/** Round trips in milliseconds. The callers are beside the nodes of both europe and asia. */
const links = [
  ["east", "central", 20],
  ["east", "europe", 90],
  ["east", "asia", 200],
  ["east", "callers", 90],
  ["central", "europe", 100],
  ["central", "asia", 180],
  ["central", "callers", 100],
  ["europe", "asia", 160],
] as const;
const ports: Readonly<Record<string, number>> = { node: 7_400, zookeeper: 2_181, etcd: 2_379 };

/** The variants of the fleet. */
export interface Layout {
  readonly hasWitness?: boolean;
  /** The command with which the nodes first start, if it is not the one of this build. */
  readonly program?: string;
  readonly sessionTimeoutMs?: number;
  readonly failback?: { readonly dwellMs: number };
}

/** What ails a link. `addedMs` is added to its round trip. */
export interface Ailment {
  readonly lossPercent?: number;
  readonly addedMs?: number;
}

/**
 * One node with default timeouts in each region, on the network of packets. This process joins that
 * network, so it needs a namespace of its own. Methods take a region for its node.
 */
export class Sites implements Entrances, AsyncDisposable {
  readonly scratch = new Scratch("failover");
  readonly sessionTimeoutMs: number;
  readonly #wan: Wan<string>;
  readonly #layout: Layout;
  readonly #file = join(this.scratch.path, "fleet.yaml");
  readonly #processes = new Map<string, LoggedProcess>();

  private constructor(wan: Wan<string>, layout: Layout) {
    this.#wan = wan;
    this.#layout = layout;
    this.sessionTimeoutMs = layout.sessionTimeoutMs ?? 12_000;
  }

  /** Resolves when east leads. */
  static async start(layout: Layout = {}): Promise<Sites> {
    const wan = await Wan.start<string>([...regions, "callers"]);
    wan.join("callers");
    const sites = new Sites(wan, layout);
    await sites.shape({});
    writeFileSync(sites.#file, JSON.stringify(sites.#fleet()));
    for (const region of regions) sites.launch(region, layout.program);
    for (const region of regions) await sites.lead(region);
    await sites.leadFromEast();
    await using client = await sites.client("asia");
    if (!(await client.exists(zone, { consistency: "strict" }))) await client.create(zone);
    return sites;
  }

  address(region: string, listener = "node"): string {
    return `${this.#wan.addressOf(region)}:${ports[listener]}`;
  }

  client(region: string, sdk = { connect }): Promise<Meridian> {
    const deadlines = { deadlineMs, strictDeadlineMs: deadlineMs, connectDeadlineMs: deadlineMs };
    const { sessionTimeoutMs } = this;
    return sdk.connect({ endpoints: [this.address(region)], sessionTimeoutMs, ...deadlines });
  }

  status(region: string): Promise<IStatusResponse> {
    return this.#ask(region, (channel) => channel.status({ deadlineMs }));
  }

  /** Waits until a node knows a leader, and returns the leader's region and term. */
  lead(asked = "europe"): Promise<{ readonly region: string; readonly term: number }> {
    return until(`${asked} knows a leader`, 30_000, async () => {
      const { leader, term } = await this.status(asked);
      const region = regions.find((it) => this.#nodeOf(it) === leader);
      return region && { region, term };
    });
  }

  /** Transfers the lead to east, unless it is there. */
  async leadFromEast(): Promise<void> {
    await until("east leads", 30_000, async () => {
      const { region, term } = await this.lead();
      const east = await this.status("east");
      if (east.term !== term || east.leader === "") return undefined;
      if (region === "east") return true;
      await this.#ask(region, (it) => it.transferLeadership({ region: "east" }, { deadlineMs }));
      return undefined;
    });
  }

  /** Gives the links of one region, or else all links, an ailment in place of the last. */
  async shape({ lossPercent = 0, addedMs = 0 }: Ailment, region?: string): Promise<void> {
    for (const [from, to, roundTripMs] of linksOf(region))
      await this.#wan.shape(from, to, { lossPercent, delayMs: (roundTripMs + addedMs) / 2 });
  }

  /** Begins or ends a silent cut around a region. */
  async change(region: string, change: "cut" | "heal"): Promise<void> {
    await Promise.all(linksOf(region).map(([from, to]) => this.#wan[change](from, to)));
  }

  /** Starts a node, with the data that it had. */
  launch(region: string, release = program): void {
    const server = [release, "server", "--fleet", this.#file, "--node", this.#nodeOf(region)];
    const command = [...this.#wan.launcher(region), process.execPath, ...server];
    const log = join(this.scratch.path, `${region}.log`);
    this.#processes.set(region, new LoggedProcess(log, command));
  }

  /** Returns a node's process. @throws {Error} if it has ended. */
  process(region: string): LoggedProcess {
    const found = this.#processes.get(region);
    if (found?.isRunning === true) return found;
    throw new Error(`${region} ended with ${found?.end}: ${found?.lines().slice(-5).join("\n")}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.scratch[Symbol.asyncDispose]();
    await this.#wan[Symbol.asyncDispose]();
  }

  #ask<T>(region: string, call: (channel: Channel) => Promise<T>): Promise<T> {
    this.process(region);
    const channel = openChannel(this.address(region));
    return call(channel).finally(() => channel.close());
  }

  #nodeOf(region: string): string {
    if (region === "asia") return "asia-1";
    return `${region}-${region === "central" && this.#layout.hasWitness ? "witness" : "global"}-1`;
  }

  #fleet(): object {
    const { hasWitness, failback } = this.#layout;
    const [primary, secondary, tertiary] = regions.map((region) => ({ region, voters: 1 }));
    const third = hasWitness ? { witnesses: ["central"] } : { tertiary };
    const nodes = regions.map((region) => {
      const door = (kind: string) => ({ listen: this.address(region, kind), root: zone });
      const doors = { etcd: door("etcd"), zookeeper: door("zookeeper") };
      const settings = { address: this.address(region), ...(region !== "central" && { doors }) };
      return [this.#nodeOf(region), settings] as const;
    });
    return {
      platform: "shop",
      address: "{node}:7400",
      data: join(this.scratch.path, "{node}"),
      certificates: "off",
      limits: { reserveBytes: 0 },
      global: { primary, secondary, ...third, failback },
      regions: { asia: { voters: 1 } },
      nodes: Object.fromEntries(nodes),
    };
  }
}

function linksOf(region: string | undefined) {
  return links.filter(([from, to]) => [from, to, undefined].some((it) => it === region));
}
