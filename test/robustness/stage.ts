import { join } from "node:path";

import { connect, type ConnectOptions, type Meridian } from "@meridian/client";
import { WanNetwork } from "@meridian/devnet";

import { environmentOf, type SourceChange } from "../simulator/plant.ts";
import { nodeArguments } from "../simulator/run.ts";
import { Server } from "../system/support/cluster.ts";
import { patienceMs, settlesWithin, until } from "../system/support/condition.ts";
import { counted } from "../system/support/figures.ts";
import { leaderOf } from "../system/support/leader-killer.ts";
import { Proxies } from "../system/support/proxy.ts";
import { claimPorts, type Scratch } from "../system/support/scratch.ts";
import { JumpingClock } from "../system/surroundings/jumping-clock.ts";
import { configOf, type Place } from "../system/surroundings/slow-platform.ts";

/** The region with the doors. */
export const home = "local";
/** The region to which a zone moves. */
export const abroad = "far";
/** The root of doors whose data is in the global tier, which is abroad. */
export const strictRoot = "/global/app";

/** Three voters in one region. */
export const oneRegion: readonly Place[] = [1, 2, 3].map((number) => {
  return { node: `${home}-${number}`, region: home, role: "regional-voter" };
});

/** The smallest platform in which a leader can die and a zone can move. */
export const twoRegions: readonly Place[] = [
  ...oneRegion,
  { node: `${abroad}-1`, region: abroad, role: "regional-voter" },
  { node: "global-1", region: abroad, role: "global-voter", group: "primary" },
];

/** Like `twoRegions`, with a global tier whose leader can die too. */
export const farOwner: readonly Place[] = [
  ...twoRegions,
  { node: "global-2", region: abroad, role: "global-voter", group: "primary" },
  { node: "global-3", region: abroad, role: "global-voter", group: "primary" },
];

/** Like `farOwner`, with a third region. All three have etcd doors. */
export const threeReaders: readonly Place[] = [
  ...oneRegion,
  { node: "third-1", region: "third", role: "regional-voter" },
  ...farOwner.slice(oneRegion.length),
];

/** A global tier alone, with a full voter and both doors at each of three sites. */
export const threeSites: readonly Place[] = ["primary", "secondary", "tertiary"].map(
  (group, at) => {
    return { node: `global-${at + 1}`, region: `site-${at + 1}`, role: "global-voter", group };
  },
);

/** How far the wall clocks of the first servers are ahead: longer than any session timeout. */
const clocksAheadMs = [150_000, 0, -150_000];

/** A protocol for connecting to the home region. */
export type Door = "etcd" | "native" | "zookeeper";

/** The addresses of a server's other ports. */
type Listeners = Partial<Record<"etcd" | "zookeeper" | "metrics", string>>;

/** One process per server, with both doors on every node of the home region. */
export class Stage implements AsyncDisposable {
  readonly servers: readonly Server[];
  /** The servers with both doors. */
  readonly nodes: readonly Server[];
  /** The root of both doors, so an etcd key and the ZooKeeper node of one name are one node. */
  readonly root: string;
  /** The servers of the cluster that owns the root. */
  readonly owners: readonly Server[];
  /** The proxies of each client. */
  readonly ways: Proxies[] = [];
  readonly #listeners: readonly Listeners[];
  readonly #clients: Meridian[] = [];
  /** The links between distant sites, if there are any. */
  #network: WanNetwork | undefined;

  private constructor(servers: readonly Server[], listeners: readonly Listeners[], root: string) {
    this.root = root;
    this.servers = servers;
    this.nodes = servers.filter((_, at) => listeners[at]?.zookeeper !== undefined);
    this.owners = servers.filter(({ name }) =>
      name.startsWith(root === strictRoot ? "global" : home),
    );
    this.#listeners = listeners;
  }

  /** Starts the servers from the build or, if a bug is planted, from source. */
  static async start(
    scratch: Scratch,
    places: readonly Place[],
    plant?: SourceChange,
    root: string = `/regions/${home}/app`,
  ): Promise<Stage> {
    const base = await claimPorts("servers");
    const near = places.map((place, at) => ({ ...place, address: address(base + at) }));
    const { members, network } = places === threeSites ? await spread(near) : { members: near };
    const more = places === threeReaders ? await claimPorts("servers") : undefined;
    const listeners = places.map(({ region, role }, at): Listeners => ({
      ...((region === home || places === threeSites) && {
        zookeeper: address(base + 8 + at),
        etcd: address(base + 12 + at),
      }),
      ...(more !== undefined &&
        role === "regional-voter" && { etcd: address(more + at), metrics: address(more + 8 + at) }),
    }));
    const servers = members.map((own, at) => {
      const { zookeeper, etcd, metrics } = listeners[at] ?? {};
      const doors = {
        zookeeper: zookeeper && { listen: zookeeper, root },
        etcd: etcd && { listen: etcd, root },
      };
      const ports = { doors, metrics: metrics && { listen: metrics } };
      const config = { ...configOf(own, members), data: join(scratch.path, own.node), ...ports };
      const member = { name: own.node, address: own.address };
      const clock = new JumpingClock(scratch.path, own.node, 0);
      clock.set(clocksAheadMs[at] ?? 0);
      const { environment } = clock;
      const surroundings = plant
        ? planted(plant, environment)
        : { environmentOf: () => environment };
      return new Server(scratch, member, JSON.stringify(config), surroundings);
    });
    for (const server of servers) server.start();
    const stage = new Stage(servers, listeners, root);
    stage.#network = network;
    return stage;
  }

  /** Waits until the nodes with doors and the root's owners respond. Returns the root's leader. */
  leader(): Promise<Server> {
    return until("all members are there and one leads", 30_000, async () => {
      return (await leaderOf(this)) && (await leaderOf({ nodes: this.owners }));
    });
  }

  /** Waits until each node with metrics has served a strict read itself since its start. */
  async untilReadLocally(): Promise<void> {
    const served = /^meridian_strict_reads_total.*"(local|waited)"/;
    for (const [at, { metrics }] of this.#listeners.entries()) {
      if (metrics === undefined) continue;
      const what = `${this.servers[at]?.name} serves a strict read`;
      await until(what, 20_000, async () => (await counted(metrics, served)) || undefined);
    }
  }

  /** Returns a door's addresses for one client, routed through dedicated proxies. */
  async wayTo(door: Exclude<Door, "native">): Promise<string> {
    const targets = this.#listeners.flatMap((it) => it[door] ?? []);
    const proxies = await this.#proxies(targets);
    return targets.map((target) => proxies.addressOf(target)).join(",");
  }

  /** Connects an SDK client whose connections can be cut. It is closed with the stage. */
  async connectByProxy(options: Partial<ConnectOptions>): Promise<Meridian> {
    const { openChannel } = await this.#proxies(this.servers.map((server) => server.address));
    return await this.connect({ ...options, openChannel });
  }

  /** Connects an SDK client, which is closed with the stage. */
  async connect(options: Partial<ConnectOptions> = {}): Promise<Meridian> {
    const endpoints = this.nodes.map((node) => node.address);
    const connectDeadlineMs = patienceMs(30_000);
    // Without a home region, the clients take the sites in turn.
    const site = threeSites[this.#clients.length % threeSites.length]?.region ?? home;
    const region = this.#network === undefined ? home : site;
    const client = await connect({ endpoints, region, connectDeadlineMs, ...options });
    this.#clients.push(client);
    return client;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await settlesWithin(Promise.all(this.#clients.map((client) => client.close())), 5_000);
    await Promise.all(this.ways.map((proxies) => proxies[Symbol.asyncDispose]()));
    await Promise.all(this.servers.map((server) => server.stop("SIGKILL")));
    this.#network?.close();
  }

  async #proxies(targets: readonly string[]): Promise<Proxies> {
    const proxies = await Proxies.before(targets);
    this.ways.push(proxies);
    return proxies;
  }
}

/** Puts 20 ms between any two members, so that a follower commits well ahead of its leader. */
async function spread(near: readonly (Place & { address: string })[]) {
  const regions = near.map(({ region }) => region);
  const toEach = <T>(value: T) => Object.fromEntries(regions.map((region) => [region, value]));
  const network = new WanNetwork(regions, { source: "", roundTripMs: toEach(toEach(20)) });
  const members = near.map((it) => ({ ...it, addressFrom: {} as Record<string, string> }));
  let port = await claimPorts("servers");
  for (const { region, address: target, addressFrom } of members) {
    for (const from of regions.filter((it) => it !== region))
      await network.listen(from, region, target, (addressFrom[from] = address(port++)));
  }
  return { members, network };
}

function address(port: number): string {
  return `127.0.0.1:${port}`;
}

function planted(
  plant: SourceChange,
  clock: JumpingClock["environment"],
): ConstructorParameters<typeof Server>[3] {
  const words = nodeArguments.map((word) => JSON.stringify(word));
  const options = [...words, clock["NODE_OPTIONS"]].join(" ");
  return {
    programOf: () => join(import.meta.dirname, "source-program.ts"),
    environmentOf: () => ({ ...clock, ...environmentOf(plant), NODE_OPTIONS: options }),
  };
}
