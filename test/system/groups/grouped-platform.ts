import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect, type ConnectOptions, type Meridian } from "@meridian/client";
import { WanNetwork } from "@meridian/devnet";
import { measuredRoundTripTimes } from "@meridian/fleet/wan";
import { openChannel } from "@meridian/transport";
import type { IStatusResponse } from "@meridian/wire";

import { LoggedProcess } from "../../programs/logged-process.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, type Release } from "../support/earlier-release.ts";
import { program } from "../support/program.ts";
import { claimPorts, type Scratch } from "../support/scratch.ts";

/** Timeout of the sessions that must outlast faults on a busy machine. */
export const sessionTimeoutMs = 60_000;
/** Deadline of the operations that must succeed on a busy machine. */
export const deadlineMs = 60_000;

const voterGroups = ["primary", "secondary", "witness"];

/** A platform with one node for each site of a cluster. */
export interface Plan {
  /** The regions of each group's nodes: `GROUP-primary`, `GROUP-secondary` and `GROUP-witness`. */
  readonly groups: Readonly<Record<string, readonly string[]>>;
  /** The regions that have a cluster. Its node has the region's name. */
  readonly regions: readonly string[];
  /** The zones besides `/`. */
  readonly zones: readonly object[];
  /** The roots of doors, by node. */
  readonly doors?: Readonly<Record<string, { zookeeper?: string; etcd?: string }>>;
  readonly failback?: { readonly dwellMs: number };
  /** Puts the measured latencies of `meridian dev` between the regions. */
  readonly hasLatency?: boolean;
  /** Whether a process hosts a region, which is the default, or a node. It takes that name. */
  readonly processPer?: "node" | "region";
  /** The release of the SDK, and of each process until it is upgraded. Defaults to this one. */
  readonly release?: Release;
}

interface Member {
  readonly node: string;
  readonly region: string;
  readonly role: string;
  readonly group?: string | undefined;
  readonly address: string;
  readonly addressFrom: Record<string, string>;
}

/** Real servers that form groups, started from node configurations. */
export class GroupedPlatform implements AsyncDisposable {
  /** Partitions and reconnects the regions of a plan with latency. */
  readonly network: WanNetwork;
  readonly processes = new Map<string, LoggedProcess>();
  readonly scratch: Scratch;
  readonly #plan: Plan;
  readonly #sites: readonly string[];
  readonly #clusters = new Map<string, readonly Member[]>();
  readonly #firstPort: number;
  readonly #listeners: string[] = [];
  readonly #clients: Meridian[] = [];
  readonly #upgraded = new Set<string>();

  private constructor(scratch: Scratch, plan: Plan, firstPort: number) {
    this.scratch = scratch;
    this.#plan = plan;
    this.#firstPort = firstPort;
    const sites = new Set([...plan.regions, ...Object.values(plan.groups).flat()]);
    this.#sites = plan.hasLatency === true ? [...sites] : [];
    this.network = new WanNetwork(this.#sites, measuredRoundTripTimes);
  }

  /** Resolves when every cluster serves, and every region follows all others. */
  static async start(scratch: Scratch, plan: Plan): Promise<GroupedPlatform> {
    const platform = new GroupedPlatform(scratch, plan, await claimPorts("platform"));
    await platform.#start();
    return platform;
  }

  /** The host:port of a node, or of one of its doors. */
  address(node: string, listener = "node"): string {
    const name = `${node} ${listener}`;
    if (!this.#listeners.includes(name)) this.#listeners.push(name);
    return `127.0.0.1:${this.#firstPort + this.#listeners.indexOf(name)}`;
  }

  /** Options for a patient client in the region of a node. */
  optionsAt(node: string): ConnectOptions {
    const deadlines = { deadlineMs, strictDeadlineMs: deadlineMs, connectDeadlineMs: deadlineMs };
    return { endpoints: [this.address(node)], sessionTimeoutMs, ...deadlines };
  }

  /** Connects a client, which closes with the platform. */
  async client(node: string): Promise<Meridian> {
    const entry = this.#released("packages/client/dist/index.js");
    const sdk =
      entry === undefined ? { connect } : ((await import(entry)) as { connect: typeof connect });
    const client = await sdk.connect(this.optionsAt(node));
    this.#clients.push(client);
    return client;
  }

  status(node: string): Promise<IStatusResponse> {
    const channel = openChannel(this.address(node));
    return channel.status({ deadlineMs }).finally(() => channel.close());
  }

  /** Waits until a group's primary leads, and its secondary knows that. */
  async untilLedFromHome(group: string): Promise<void> {
    await until(`the primary leads ${group}`, 60_000, async () => {
      const { leader } = await this.status(`${group}-secondary`);
      return leader === `${group}-primary` || undefined;
    });
  }

  /** Starts a process, with the data that it had. */
  launch(name: string): void {
    const configs = [...this.#clusters].flatMap(([cluster, members]) => {
      const own = members.filter((member) => this.#processOf(member) === name);
      return own.flatMap((member) => ["--config", this.#writeConfig(cluster, member)]);
    });
    const earlier = this.#upgraded.has(name)
      ? undefined
      : this.#released("packages/cli/bin/meridian.js");
    const command = [process.execPath, earlier ?? program, "server", ...configs];
    this.processes.set(name, new LoggedProcess(join(this.scratch.path, `${name}.log`), command));
  }

  /** Stops a process of the plan's release, and starts this release on its data. */
  async upgrade(name: string): Promise<void> {
    await this.#running(name).stop("SIGTERM");
    this.#upgraded.add(name);
    this.launch(name);
  }

  kill(name: string): Promise<void> {
    return this.#running(name).stop();
  }

  signal(name: string, signal: "SIGCONT" | "SIGSTOP"): void {
    process.kill(this.#running(name).pid, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await Promise.all([...this.processes.values()].map((each) => each.stop()));
    this.network.close();
  }

  async #start(): Promise<void> {
    const { groups, regions } = this.#plan;
    for (const [name, sites] of Object.entries(groups)) {
      const members = sites.map((region, rank) => {
        const group = voterGroups[rank];
        const role = group === "witness" ? group : "global-voter";
        return this.#place({ node: `${name}-${group}`, region, role, group });
      });
      this.#clusters.set(name, await Promise.all(members));
    }
    for (const region of regions) {
      const member = await this.#place({ node: region, region, role: "regional-voter" });
      this.#clusters.set(region, [member]);
    }
    const members = [...this.#clusters.values()].flat();
    for (const name of new Set(members.map((member) => this.#processOf(member)))) this.launch(name);
    for (const region of regions) {
      await until(`${region} follows the other clusters`, 30_000, async () => {
        for (const name of this.processes.keys()) this.#running(name);
        const { mirrors } = await this.status(region);
        const followed = mirrors.filter(({ connected, index }) => connected && index > 0);
        return followed.length === this.#clusters.size - 1 || undefined;
      });
    }
  }

  #released(file: string): string | undefined {
    const { release } = this.#plan;
    return release === undefined ? undefined : join(earlierRelease(release), file);
  }

  #running(name: string): LoggedProcess {
    const found = this.processes.get(name);
    if (found?.isRunning === true) return found;
    throw new Error(`${name} is not running: ${found?.lines().slice(-5).join("\n")}`);
  }

  #processOf(member: Member): string {
    return member[this.#plan.processPer ?? "region"];
  }

  async #place(place: Omit<Member, "address" | "addressFrom">): Promise<Member> {
    const member: Member = { ...place, address: this.address(place.node), addressFrom: {} };
    for (const from of this.#sites.filter((site) => site !== place.region)) {
      member.addressFrom[from] = this.address(place.node, `from ${from}`);
      await this.network.listen(from, place.region, member.address, member.addressFrom[from]);
    }
    return member;
  }

  #writeConfig(cluster: string, member: Member): string {
    const { address, addressFrom: _, ...own } = member;
    const plan = this.#plan;
    const listOf = (names: readonly string[]) => {
      return Object.fromEntries(names.map((name) => [name, this.#clusters.get(name)]));
    };
    const { global, ...groups } = listOf(Object.keys(plan.groups));
    const doors = Object.entries(plan.doors?.[own.node] ?? {}).map(([kind, root]) => {
      return [kind, { listen: this.address(own.node, kind), root }] as const;
    });
    const data = join(this.scratch.path, own.node);
    const config = {
      ...own,
      ...(cluster in groups && { memberOf: cluster, failback: plan.failback }),
      listen: address,
      data,
      cluster: this.#clusters.get(cluster),
      global,
      groups,
      regions: listOf(plan.regions),
      zones: [{ prefix: "/", consistency: "strict" }, ...plan.zones],
      limits: { reserveBytes: 0 },
      ...(doors.length > 0 && { doors: Object.fromEntries(doors) }),
    };
    writeFileSync(`${data}.yaml`, JSON.stringify(config));
    return `${data}.yaml`;
  }
}

/** A strict zone with the name of the group that is its home. */
export function zoneOf(group: string): object {
  return { prefix: `/${group}`, consistency: "strict", home: group };
}
