import { RegionalMember, type Retention } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import {
  type Group,
  type GroupPlan,
  type Hooks,
  type Part,
  type Restart,
  Scene,
} from "@meridian/replica/harness";
import { GlobalMember, moveToIncarnation } from "@meridian/global";
import { silentLog, type TopologyNode } from "@meridian/serving";
import { ClientProcess } from "../platform/client-process.ts";
import { overheard } from "../residency/border.ts";

/** The regions of the stage. */
export const writerRegions: readonly string[] = ["apac", "eu-west", "us-west"];

/** The number of members on the stage. */
export interface StageShape {
  readonly globalVoters: number;
  readonly regionalVoters: number;
  /** Number of observers per region. Default: none. */
  readonly observers?: number;
  /** How long the other regions wait for an absent one. Default: longer than any run. */
  readonly retention?: Retention;
  /** Further groups. Their members share the fate of the regions that they are in. */
  readonly groups?: readonly GroupPlan[];
  readonly failbackMs?: number;
  /** Plans that replace those of the global tier or of regions. */
  readonly exceptions?: readonly GroupPlan[];
  /** Edges in the topology. The test starts them. */
  readonly edges?: readonly TopologyNode[];
  readonly hooks?: Hooks;
  /** Extends each member. */
  readonly wrap?: (part: Part) => Part;
}

const regionalTiming = {
  tickMs: 100,
  electionTicks: 10,
  electionJitterTicks: 6,
  heartbeatTicks: 2,
  leaseTicks: 10,
  appendsMax: 1,
};

/** A global tier and three regions with one client each, on virtual time. */
export class Stage {
  readonly scene: Scene;
  readonly clients: ClientProcess[] = [];
  readonly #groups = new Map<string, Group>();
  readonly #shape: StageShape;
  readonly #onArrived: ((region: string, bytes: Buffer) => void) | undefined;

  /** `onArrived` is called with every change that a region receives from the others. */
  constructor(
    seed: number,
    shape: StageShape,
    onArrived?: (region: string, bytes: Buffer) => void,
  ) {
    this.#onArrived = onArrived;
    this.#shape = shape;
    this.scene = new Scene(seed, this.#plans(), shape.edges);
  }

  /** Starts everything. `zones` are created before the regions' clients connect. */
  async start(zones: readonly object[] = []): Promise<void> {
    for (const plan of this.#plans()) {
      const isGlobal = plan.isGroup === true || plan.cluster === "global";
      const make = (options: GroupMemberOptions, restart: Restart): Part => {
        const part = isGlobal ? this.#global(options, restart) : this.#regional(options);
        return this.#shape.wrap?.(part) ?? part;
      };
      // Take snapshots often, so that restarts load one.
      const limits = { snapshotEntries: 60, keptEntries: 20 };
      const { hooks = {} } = this.#shape;
      this.#groups.set(plan.cluster, await this.scene.group(plan, { make, limits, hooks }));
    }
    for (const group of this.#groups.values()) await group.led();
    if (zones.length > 0) await this.#zone(zones);
    for (const region of writerRegions) this.clients.push(await this.connect(region, "client"));
  }

  async #zone(zones: readonly object[]): Promise<void> {
    const process = await this.connect("us-west", "operator");
    const { client } = process;
    const path = "/meridian/zones";
    const { text } = await this.done(client.get(path));
    const table = [...(JSON.parse(text) as readonly object[]), ...zones];
    await this.done(client.set(path, JSON.stringify(table)));
    await this.scene.until("all regions know the zones", () => {
      return writerRegions.every((region) => {
        return this.group(region).members.every(({ tree }) => tree.zones().version > 0);
      });
    });
    await this.done(client.close());
  }

  /** Kills a member, or restarts it if it is down. */
  async toggle(cluster: string, place: number): Promise<void> {
    const group = this.group(cluster);
    const name = group.names[place % group.names.length] ?? "";
    if (group.runs(name)) group.crash(name, this.scene.random() < 0.5 ? 0 : 0.2);
    else await group.boot(name);
  }

  /** Heals all partitions and restarts all members. */
  async mend(): Promise<void> {
    this.scene.heal();
    for (const group of this.#groups.values()) {
      for (const name of group.names) if (!group.runs(name)) await group.boot(name);
    }
    for (const group of this.#groups.values()) await group.led();
  }

  group(cluster: string): Group {
    const group = this.#groups.get(cluster);
    if (group === undefined) throw new Error(`there is no cluster ${cluster}`);
    return group;
  }

  client(region: string): ClientProcess {
    const client = this.clients.find((known) => known.region === region);
    if (client === undefined) throw new Error(`there is no client in ${region}`);
    return client;
  }

  /** Waits for a client operation. */
  done<T>(work: Promise<T>): Promise<T> {
    return this.scene.clock.settled(work);
  }

  /** Isolates a region together with its client, or reconnects it. */
  cut(region: string, isCut: boolean): void {
    const own = this.#within(region);
    const others = ["global", ...writerRegions].filter((other) => other !== region);
    this.scene.link(
      own,
      others.flatMap((other) => this.#within(other)),
      { cut: isCut },
    );
  }

  /** Whether all regions have merged all of each other's writes and agree. */
  isLevel(prefix: string): boolean {
    const leaders = writerRegions.map((region) => this.group(region).leader);
    const digests = new Set(leaders.map((leader) => leader?.tree.eventualDigest(prefix)));
    return digests.size === 1 && !digests.has(undefined);
  }

  #within(region: string): readonly string[] {
    if (region === "global") return this.group(region).names;
    const nodes = this.scene.topology.filter((node) => node.region === region);
    return [...nodes.map(({ node }) => node), `client-${region}`];
  }

  /** Connects another client in a region, under the name `role-region`. */
  async connect(region: string, role: string): Promise<ClientProcess> {
    const name = `${role}-${region}`;
    this.scene.join(name);
    const client = new ClientProcess(this.scene, name, region, { ended: () => undefined });
    await this.done(client.connect([this.group(region).names[0] ?? ""], 6_000));
    return client;
  }

  #plans(): readonly GroupPlan[] {
    const { globalVoters, regionalVoters, observers = 0, exceptions = [] } = this.#shape;
    return [
      { cluster: "global", voters: globalVoters },
      ...writerRegions.map((cluster) => ({ cluster, voters: regionalVoters, observers })),
      ...(this.#shape.groups ?? []),
    ].map((plan) => exceptions.find(({ cluster }) => cluster === plan.cluster) ?? plan);
  }

  #global(options: GroupMemberOptions, restart: Restart): Part {
    const operate = this.#operate(options.place.node);
    const follow = this.#follow(options);
    const part = new GlobalMember({
      ...options,
      operate,
      follow,
      failbackMs: this.#shape.failbackMs,
      onIncarnation: (change) =>
        restart(change.incarnation, (storage, disk) =>
          moveToIncarnation(storage, change, disk, silentLog),
        ),
    });
    return { member: part.member, services: () => part.services(), stop: () => part.stop() };
  }

  #follow({ place: { node, region } }: GroupMemberOptions) {
    const open = this.scene.follow(node);
    const onArrived = this.#onArrived;
    return onArrived ? overheard(open, (bytes) => onArrived(region, bytes)) : open;
  }

  #operate(node: string) {
    return (address: string) => this.scene.network.openChannel(node, address);
  }

  #regional(options: GroupMemberOptions): Part {
    const follow = this.#follow(options);
    const operate = this.#operate(options.place.node);
    const { retention } = this.#shape;
    const timing = regionalTiming;
    const part = new RegionalMember({
      ...options,
      timing,
      follow,
      operate,
      ...(retention && { retention }),
    });
    return { member: part.member, services: () => part.services(), stop: () => part.stop() };
  }
}
