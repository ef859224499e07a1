import { mirrorTest } from "@meridian/doors";
import type { GroupMemberOptions } from "@meridian/replica";
import { type Group, type GroupPlan, randomOf, Scene } from "@meridian/replica/harness";
import { Counter } from "../platform/counter.ts";
import { between, oneOf } from "../platform/shape.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { Client, type Setting, timeoutMs } from "./client.ts";
import { DoorNode, roots, sites } from "./door-node.ts";
import { etcdWork } from "./etcd-work.ts";
import { Ledger } from "./ledger.ts";
import { execute, plainWork, znode, zookeeperWork } from "./znode-work.ts";

const faults = ["killed", "silent", "paused", "transfer", "cut link", "detour", "stopped"] as const;
/** The faults that strike a single follower in a third of their seeds. */
const ofMember: readonly string[] = ["killed", "silent", "paused", "cut link", "stopped"];
const siteRegions = ["east", "europe", "central"];
/** The last region has no voter. */
const regions = [...siteRegions, "apac"];

/** Clients use both doors and the router, near and far, while the leader or a follower is lost. */
export const doors: Scenario = {
  name: "doors",
  description:
    "etcd, ZooKeeper and plain clients outlive the loss of the leader's site, or of a follower",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    ...Object.fromEntries(faults.map((fault) => [`fault: ${fault}`, 0.05])),
    "fate: applied": 0.2,
    "fate: lost": 0.2,
    "lost followers": 0.1,
    "new leaders": 0.4,
    detours: 0.03,
    witnesses: 0.2,
    "swaps won": 0.9,
    "swaps lost": 0.9,
    "etcd events": 0.9,
    "zookeeper events": 0.9,
  },
};

class Run implements Setting {
  readonly ledger = new Ledger();
  readonly counter = new Counter();
  readonly random: () => number;
  readonly #trace: Trace;
  readonly #scene: Scene;
  readonly #plans: readonly GroupPlan[];
  readonly #fault: (typeof faults)[number];
  readonly #strikesFollower: boolean;
  readonly #groups: Group[] = [];
  readonly #errors: unknown[] = [];
  /** The living clients, with their final checks. */
  readonly #clients = new Map<Client, readonly (() => Promise<void>)[]>();

  constructor(seed: number, trace: Trace) {
    const random = (this.random = randomOf(seed ^ 0xd0025));
    this.#trace = trace;
    this.#fault = faults[seed % faults.length]!;
    this.#strikesFollower =
      ofMember.includes(this.#fault) && Math.floor(seed / faults.length) % 3 === 2;
    const [hasWitness, drawn] = [random() < 0.4, oneOf(random, siteRegions)];
    // The follower that is lost must have a node beside it, whose callers use it.
    const near = this.#strikesFollower ? "europe" : drawn;
    const groups = sites.map((name, rank) => {
      return { name, region: regions[rank]!, voters: 1, witness: hasWitness && rank === 2 };
    });
    const regional = [near, "apac"].map((cluster) => ({ cluster, voters: 1 }));
    this.#plans = [{ cluster: "global", voters: 0, groups }, ...regional];
    // Such a follower keeps its connections, and forwards its old writes when the fault ends.
    const isHanging = this.#strikesFollower && ["paused", "cut link"].includes(this.#fault);
    this.#scene = new Scene(seed, this.#plans, [], isHanging ? 30_000 : undefined);
    // Each region has its share of the delay of its links.
    const delaysMs = regions.map(() => oneOf(random, [5, 20, 40]));
    for (const [a, one] of regions.entries()) {
      for (const [b, other] of regions.slice(0, a).entries())
        this.#scene.link(this.#within(one), this.#within(other), {
          delayMs: delaysMs[a]! + delaysMs[b]!,
        });
    }
    if (hasWitness) this.counter.count("witnesses");
    trace.setup(JSON.stringify({ hasWitness, near, regions, delaysMs }));
  }

  readonly tell = (text: string): void => {
    this.#trace.event(`${this.#scene.clock.nowMs().toFixed(0)} ${text}`);
  };

  readonly fail = (error: unknown): void => void this.#errors.push(error);

  async run(): Promise<Counts> {
    const scene = this.#scene;
    const tier = await this.#start();
    await this.#work(between(this.random, 500, 1_000), 150);
    const { node } = tier.leader!.place;
    const mend = this.#strike(tier);
    await this.#work(between(this.random, 200, 1_500), 150);
    await this.#work(oneOf(this.random, [0, 1_000, timeoutMs + 1_000]), 1_000);
    if (tier.leader?.place.node !== node) this.counter.count("new leaders");
    this.tell("the fault ends");
    scene.heal();
    await mend?.();
    await this.#work(1_000, 400);
    await this.#work(0, 0);
    await scene.until("all calls end", () => [...this.#clients.keys()].every((it) => !it.loops));
    await tier.led();
    await this.#work(1_500, 0);
    await scene.clock.settled(
      Promise.all([...this.#clients.values()].flat().map((check) => check())),
    );
    this.#check();
    return this.counter.all;
  }

  /** Starts the clusters, and connects a client at every node but the witness. */
  async #start(): Promise<Group> {
    const scene = this.#scene;
    const hooks = { fatal: (_: string, error: Error) => this.fail(error) };
    for (const plan of this.#plans)
      this.#groups.push(await scene.group(plan, { make: this.#make, hooks }));
    for (const group of this.#groups) await group.led();
    const nodes = scene.topology
      .filter(({ role }) => role !== "witness")
      .map(({ node }) => this.#groupOf(node).life(node).part as DoorNode);
    await scene.clock.settled(execute(nodes[0]!, { create: { path: znode } }));
    // A far ZooKeeper client that sets a watch before its door has a mirror must reconnect.
    const isReady = ({ member }: DoorNode) =>
      member.tree.stat(znode) &&
      (member.place.tier === "global" || mirrorTest(member, roots.zookeeper)("global"));
    await scene.until("all nodes have the znode and a mirror", () => nodes.every(isReady));
    const clients = nodes.map((node) => new Client(node, this));
    const connect = (client: Client) =>
      Promise.all([etcdWork, zookeeperWork, plainWork].map((work) => work(client)));
    const checks = await scene.clock.settled(Promise.all(clients.map(connect)));
    for (const [place, client] of clients.entries()) {
      this.#clients.set(client, checks[place]!);
      client.start();
    }
    return this.#groups[0]!;
  }

  readonly #make = (options: GroupMemberOptions): DoorNode => {
    const node = new DoorNode(this.#scene, options, (address) => {
      if (address.includes(">")) this.counter.count("detours");
    });
    node.member.replica.listen({
      onSoftState: (soft) => this.tell(`${options.place.node} is ${JSON.stringify(soft)}`),
    });
    if (options.role !== "global-voter") return node;
    this.ledger.follow(node.member);
    const { tickets } = node.member;
    const fateOf = tickets.fateOf.bind(tickets);
    tickets.fateOf = async (ticket) => {
      const fate = await fateOf(ticket);
      this.counter.count(`fate: ${fate}`);
      this.tell(`${options.place.node} finds a write of term ${ticket.term} ${fate}`);
      return fate;
    };
    return node;
  };

  /** Begins a fault. Returns what ends it, apart from healing the links. */
  #strike(tier: Group): (() => unknown) | undefined {
    const [scene, fault] = [this.#scene, this.#fault];
    const { nodes, peer } = this.#victims(tier);
    if (this.#strikesFollower) this.counter.count("lost followers");
    this.counter.count(`fault: ${fault}`);
    this.#trace.setup(
      `${scene.clock.nowMs().toFixed(0)} fault: ${fault}, ${nodes.join(" ")} ${peer}`,
    );
    for (const client of this.#clients.keys()) {
      const isHit = [...nodes, ...this.#within(peer)].includes(client.name);
      client.mayFail = isHit && fault !== "transfer";
      if (isHit && ["killed", "stopped"].includes(fault)) this.#clients.delete(client);
    }
    switch (fault) {
      case "transfer":
        tier.leader!.handOver().catch(this.fail);
        return undefined;
      case "cut link":
        scene.link(nodes, peer === "" ? tier.names : this.#within(peer), { cut: true });
        return undefined;
      case "detour":
        scene.link(nodes, tier.names, { cut: true });
        return undefined;
      case "silent":
        scene.isolate(...nodes);
        return undefined;
      case "paused": {
        const clocks = nodes.map((node) => this.#groupOf(node).life(node).clock);
        for (const node of nodes) scene.isolate(node);
        for (const clock of clocks) clock.pause();
        return () => clocks.forEach((clock) => clock.resume());
      }
      case "stopped":
      case "killed":
        for (const node of nodes) {
          const group = this.#groupOf(node);
          if (fault === "killed") group.crash(node);
          else {
            // Its callers hear that it has given their writes up, before their connections end.
            group.member(node).stop();
            scene.clock.after(150, () => group.crash(node));
          }
        }
        return async () => {
          for (const node of nodes) await this.#groupOf(node).boot(node);
        };
    }
  }

  /** The nodes that the fault strikes, and the region at the other end of a site's cut link. */
  #victims(tier: Group): { readonly nodes: readonly string[]; readonly peer: string } {
    if (this.#strikesFollower)
      return { nodes: this.#within("europe").filter((it) => tier.names.includes(it)), peer: "" };
    const region = this.#fault === "detour" ? "apac" : tier.leader!.place.region;
    const others = regions.filter((it) => it !== region);
    const peer = this.#fault === "cut link" ? oneOf(this.random, others) : "";
    return { nodes: this.#within(region), peer };
  }

  async #work(forMs: number, pauseMs: number): Promise<void> {
    for (const client of this.#clients.keys()) client.pauseMs = pauseMs;
    await this.#scene.run(forMs);
    this.#check();
  }

  #check(): void {
    this.ledger.check();
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  #within(region: string): readonly string[] {
    return this.#scene.topology.flatMap((it) => (it.region === region ? it.node : []));
  }

  #groupOf(node: string): Group {
    return this.#groups.find(({ names }) => names.includes(node))!;
  }
}
