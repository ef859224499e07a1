import type { Meridian } from "@meridian/client";
import { electionTiming, GlobalMember } from "@meridian/global";
import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import { Group, type GroupOptions, type Part, randomOf, Scene } from "@meridian/replica/harness";
import { identityPath, type Tree } from "@meridian/tree";
import type { Draw } from "../groups/shape.ts";
import { ClientProcess } from "../platform/client-process.ts";
import { Counter } from "../platform/counter.ts";
import { between } from "../platform/shape.ts";
import type { Trace } from "../scenario.ts";
import { withDoors } from "../store-life/store-stage.ts";

/** The wall clock of every process at virtual time 0. */
const epochMs = 1_700_000_000_000;

/** The only node of the region that is added during a run. */
const newcomer = {
  node: "north-1",
  region: "north",
  cluster: "north",
  role: "regional-voter",
  group: "",
  address: "north-1:7400",
  addressFrom: {},
} as const;

/** The platform of a seed: a global tier and two regions, and later a third. Each has one node. */
export class World {
  readonly scene: Scene;
  readonly counter = new Counter();
  readonly draw: Draw;
  /** For the judge, so that a change of its checks leaves the run of a seed as it is. */
  readonly sideDraw: Draw;
  /** The one-way delay between clusters. */
  readonly distanceMs: number;
  readonly #trace: Trace;
  readonly #plans = ["global", "east", "west"].map((cluster) => ({ cluster, voters: 1 }));
  readonly #options: Partial<GroupOptions>;
  readonly #groups = new Map<string, Group>();
  readonly #errors: unknown[] = [];

  constructor(seed: number, trace: Trace) {
    this.draw = drawOf(seed ^ 0xbac0b5);
    this.sideDraw = drawOf(seed ^ 0x1d6e);
    this.#trace = trace;
    this.scene = new Scene(seed, this.#plans);
    this.distanceMs = this.draw([1, 10, 40]);
    // With a short history, every cut link ends in a resync.
    const isForgetful = this.draw([false, true]);
    this.#options = {
      make: this.#make,
      hooks: { fatal: (_, error) => this.fail(error) },
      ...(isForgetful && {
        limits: { snapshotEntries: 40, keptEntries: 10 },
        tree: { historyTransactionsMax: 8 },
        pageBytesMax: 0,
      }),
    };
    trace.setup(JSON.stringify({ distanceMs: this.distanceMs, isForgetful }));
  }

  get clusters(): readonly string[] {
    return [...this.#groups.keys()];
  }

  /** The trees of the running nodes. */
  get trees(): readonly Tree[] {
    return [...this.#groups.values()].flatMap(({ members }) => members.map(({ tree }) => tree));
  }

  /** The home of a path, by the first running node. */
  homeOf(path: string): string | undefined {
    return this.trees[0]?.ownership(path).cluster;
  }

  /** The wall clock, in whole milliseconds. */
  readonly nowMs = (): number => epochMs + Math.floor(this.scene.clock.nowMs());

  /** A time as the trace shows it. */
  timeText(atMs: number): string {
    return String(atMs - epochMs);
  }

  /** Records an event. Every failure report shows those that are `isMajor`. */
  tell(text: string, isMajor = false): void {
    this.#trace[isMajor ? "setup" : "event"](`${this.timeText(this.nowMs())} ${text}`);
  }

  /** Fails the run. */
  readonly fail = (error: unknown): void => void this.#errors.push(error);

  readonly pause = (forMs: number): Promise<void> =>
    new Promise((done) => void this.scene.clock.after(forMs, done));

  /** Advances time until some work is done. @throws the first failure of the run. */
  async done<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    work.then(() => (isDone = true), this.fail);
    await this.scene.until("a step ends", () => isDone || this.#errors.length > 0, 600_000);
    if (this.#errors.length > 0) throw this.#errors[0];
    return await work;
  }

  async start(): Promise<void> {
    for (const plan of this.#plans)
      this.#groups.set(plan.cluster, await this.scene.group(plan, this.#options));
    await this.mend();
    await this.#identify();
  }

  /** The address of a cluster's node. */
  addressOf(cluster: string): string {
    return cluster === newcomer.cluster ? newcomer.address : `${cluster}-1`;
  }

  /** Makes a process in a region, with a name of its own. */
  process(role: string, region: string): ClientProcess {
    this.counter.count("processes");
    const name = `${role}-${this.counter.of("processes")}`;
    this.scene.join(name);
    return new ClientProcess(this.scene, name, region, { ended: () => undefined });
  }

  /** Connects the SDK of a process. */
  async connect(process: ClientProcess): Promise<Meridian> {
    await process.connect(
      this.clusters.map((it) => this.addressOf(it)),
      20_000,
    );
    return process.client;
  }

  /** Waits for a check to pass. @throws its last error after `maxMs`. */
  async eventually(maxMs: number, check: () => unknown): Promise<void> {
    for (const untilMs = this.nowMs() + maxMs; ; await this.pause(500)) {
      try {
        await check();
        return;
      } catch (error) {
        if (this.nowMs() > untilMs) throw error;
      }
    }
  }

  /** Starts the node of the third region. Returns it, for `regions.add`. */
  async startRegion(): Promise<typeof newcomer> {
    const { clock, random, network, topology } = this.scene;
    const stage = {
      clock,
      random,
      network,
      topology,
      regions: [...this.scene.regions, newcomer.region].sort(),
      join: this.scene.join.bind(this.scene),
      until: this.scene.until.bind(this.scene),
    };
    const group = new Group(stage, { cluster: newcomer.cluster, voters: 1 }, this.#options);
    group.welcome(newcomer);
    this.scene.join(newcomer.node);
    await group.start();
    this.#groups.set(newcomer.cluster, group);
    await this.mend();
    return newcomer;
  }

  /** Cuts a cluster off from the other clusters. Clients still reach it. */
  partition(cluster: string): void {
    const others = this.clusters.filter((it) => it !== cluster);
    this.scene.link(this.#endsOf([cluster]), this.#endsOf(others), { cut: true });
  }

  /** Kills the node of a cluster. */
  crash(cluster: string): void {
    const group = this.#groups.get(cluster)!;
    for (const { place } of group.members) group.crash(place.node);
  }

  /** Ends all faults of nodes and links. */
  async mend(): Promise<void> {
    this.scene.heal();
    for (const [cluster, group] of this.#groups) {
      const far = this.#endsOf(this.clusters.filter((it) => it !== cluster));
      this.scene.link(this.#endsOf([cluster]), far, { delayMs: this.distanceMs });
      for (const name of group.names) if (!group.runs(name)) await group.boot(name);
    }
    for (const group of this.#groups.values()) await group.led();
  }

  /** Gives the platform an identity, as its first server does. Backups are compared by it. */
  async #identify(): Promise<void> {
    const { replica } = await this.#groups.get("global")!.led();
    const node = { path: identityPath, data: Buffer.from("simulated"), ttlMs: 0, parents: true };
    const caller = { session: 0, sequence: 0, acknowledged: 0, identities: ["super:node"] };
    const operation = { kind: "create", mode: "persistent", ...node } as const;
    replica.propose({ ...caller, timeMs: this.nowMs(), operation });
    const isKnown = () => this.trees.every((tree) => tree.stat(identityPath) !== undefined);
    await this.scene.until("all clusters know the platform", isKnown);
  }

  /** The newcomer calls under its name, and is called at its address. */
  #endsOf(clusters: readonly string[]): readonly string[] {
    return [...new Set(clusters.flatMap((it) => [`${it}-1`, this.addressOf(it)]))];
  }

  readonly #make = (given: GroupMemberOptions): Part => {
    const { node, tier } = given.place;
    const options = {
      ...given,
      operate: this.scene.operate(node),
      follow: this.scene.follow(node),
    };
    return withDoors(
      tier === "global"
        ? new GlobalMember({ ...options, timing: electionTiming(0) })
        : new RegionalMember({ ...options, timing }),
    );
  };
}

/** The timing of a real region, whose ticks are rarer than the harness's. */
const timing = {
  tickMs: 100,
  electionTicks: 10,
  electionJitterTicks: 6,
  heartbeatTicks: 2,
  leaseTicks: 10,
};

function drawOf(seed: number): Draw {
  const chance = randomOf(seed);
  return (options) => options[between(chance, 0, options.length)]!;
}
