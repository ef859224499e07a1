import { EdgeObserver } from "@meridian/edge";
import { electionTiming, GlobalMember, type GroupRank, moveToIncarnation } from "@meridian/global";
import { RegionalMember } from "@meridian/region";
import { type GroupMemberOptions, memberLimits } from "@meridian/replica";
import {
  type Group,
  type GroupOptions,
  type Hooks,
  NodeClock,
  type Part,
  type Restart,
  Scene,
  standIn,
} from "@meridian/replica/harness";
import { silentLog, type TopologyNode } from "@meridian/serving";
import { StorageError } from "@meridian/storage";
import type { MemoryServing, PeerFrame, Services } from "@meridian/transport";
import { between, globalGroups, regions, type Shape, wayBetween } from "./shape.ts";
import { repairableParts } from "../repairable-parts.ts";

/** The timing that real servers use: the members of a region are close to each other. */
const regionalTiming = {
  tickMs: 100,
  electionTicks: 10,
  electionJitterTicks: 6,
  heartbeatTicks: 2,
  leaseTicks: 10,
  followsLink: true,
  appendsMax: 1,
};

/** One life of an edge, from its start until it stops. */
interface EdgeLife {
  readonly edge: EdgeObserver;
  readonly clock: NodeClock;
  readonly serving: MemoryServing;
}

/** A whole platform on virtual time: the global tier, five regions and the edges. */
export class Tiers {
  readonly scene: Scene;
  readonly shape: Shape;
  /** The groups by cluster name: "global" and the regions. */
  readonly groups: ReadonlyMap<string, Group>;
  /** Adds to the services of each member that starts from now on. */
  extend: (services: Services, member: Part["member"]) => Services = (services) => services;
  /** Called with a member's `Part` each time the member starts. */
  readonly #onLife: (options: GroupMemberOptions, part: Part) => void;
  /** Called with each frame that a member sends to a peer. */
  readonly #onPeerFrame: (node: string, frame: PeerFrame) => void;
  readonly #groups = new Map<string, Group>();
  readonly #edges = new Map<string, EdgeLife>();
  readonly #regionOf = new Map<string, string>();
  readonly #disturbedAtMs = new Map<string, number>();

  constructor(
    seed: number,
    shape: Shape,
    onLife: (options: GroupMemberOptions, part: Part) => void,
    onPeerFrame: (node: string, frame: PeerFrame) => void = () => undefined,
  ) {
    this.shape = shape;
    this.#onLife = onLife;
    this.#onPeerFrame = onPeerFrame;
    this.groups = this.#groups;
    const edges = shape.edges.map((region, place): TopologyNode => {
      const node = `edge-${place + 1}`;
      return {
        node,
        region,
        role: "edge",
        group: "",
        address: node,
        addressFrom: {},
        cluster: region,
      };
    });
    this.scene = new Scene(seed, [shape.global, ...shape.regional], edges);
    for (const { node, region } of this.scene.topology) this.#settle(node, region);
  }

  /** Starts everything, and waits until every cluster has a leader and every edge a mirror. */
  async start(): Promise<void> {
    const { global, regional, snapshotEntries, keptEntries } = this.shape;
    const limits = { snapshotEntries, keptEntries };
    // Keep most of the history on disk.
    // Values go into files, as large ones do.
    const tree = { historyTransactionsMax: 8, storedBytesMin: 1 };
    // Give every wall clock a different skew.
    const skews = new Map<string, number>();
    const hooks: Hooks = {
      booted: (name, { clock }) => {
        const skewMs = skews.get(name) ?? between(this.scene.random, -300, 300);
        skews.set(name, skewMs);
        clock.shiftWall(skewMs);
      },
      peers: (name, peers) =>
        standIn(peers, {
          send: (to, frame) => {
            this.#onPeerFrame(name, frame);
            peers.send(to, frame);
          },
        }),
    };
    for (const plan of [global, ...regional]) {
      const make: GroupOptions["make"] = (options, restart) => this.#make(options, restart);
      this.#groups.set(plan.cluster, await this.scene.group(plan, { make, limits, tree, hooks }));
    }
    for (const node of this.edgeNames) this.startEdge(node);
    await this.scene.until("all clusters are led and all edges ready", () => this.isUp);
  }

  /** Whether every cluster has a leader known to all its members, and every edge has a mirror. */
  get isUp(): boolean {
    for (const group of this.#groups.values()) {
      const { leader } = group;
      if (leader === undefined || !leader.replica.isSettled) return false;
      const { node } = leader.place;
      if (group.members.some((member) => !member.ready || member.leader !== node)) return false;
    }
    return [...this.#edges.values()].every(({ edge }) => edge.ready);
  }

  get edgeNames(): readonly string[] {
    return this.shape.edges.map((_, place) => `edge-${place + 1}`);
  }

  /** Returns a cluster's group. */
  group(cluster: string): Group {
    const group = this.#groups.get(cluster);
    if (group === undefined) throw new Error(`there is no cluster ${cluster}`);
    return group;
  }

  /** Returns an edge if it is running. */
  edge(node: string): EdgeObserver | undefined {
    return this.#edges.get(node)?.edge;
  }

  /** Returns the region of a node or client. */
  regionOf(address: string): string {
    return this.#regionOf.get(address) ?? "";
  }

  /** Addresses of servers and clients in a region. */
  within(region: string): readonly string[] {
    return [...this.#regionOf].filter(([, of]) => of === region).map(([address]) => address);
  }

  /** Adds a client to the network. */
  join(address: string, region: string): void {
    this.scene.join(address);
    this.#settle(address, region);
  }

  startEdge(node: string): void {
    const { scene } = this;
    const region = this.regionOf(node);
    const clock = new NodeClock(scene.clock, Math.floor(scene.random() * 1_000_000));
    const edge = new EdgeObserver({
      node,
      region,
      version: "0.0.0",
      log: silentLog,
      limits: memberLimits,
      upstreams: [region, ...regions.filter((other) => other !== region)].slice(0, 2),
      topology: scene.topology,
      operate: scene.operate(node),
      follow: scene.follow(node),
      clock,
      random: scene.random,
      memoryBytes: () => 0,
    });
    const serving = scene.network.serve(node, edge.services());
    this.#edges.set(node, { edge, clock, serving });
  }

  /** Kills an edge. */
  killEdge(node: string): void {
    const life = this.#edges.get(node);
    if (life === undefined) return;
    this.#edges.delete(node);
    life.clock.kill();
    life.serving.close();
    life.edge.stop();
  }

  /** Kills a server if it is up. Some of its unsynced writes may survive. */
  kill(node: string): void {
    this.#disturb(node);
    if (this.#edges.has(node)) return this.killEdge(node);
    const group = this.#groupOf(node);
    const { random } = this.scene;
    if (group?.runs(node) === true) group.crash(node, random() < 0.5 ? 0 : random() * 0.2);
  }

  /** Starts a server if it is down. */
  async revive(node: string): Promise<void> {
    this.#disturb(node);
    const group = this.#groupOf(node);
    if (group !== undefined && !group.runs(node)) await group.boot(node);
    if (this.edgeNames.includes(node) && !this.#edges.has(node)) this.startEdge(node);
  }

  /** Pauses a member's process, like SIGSTOP, or resumes it. */
  pause(node: string, isPaused: boolean): void {
    this.#disturb(node);
    this.cut([node], this.#others(node), isPaused);
    this.cut(this.#others(node), [node], isPaused);
    const group = this.#groupOf(node);
    if (group?.runs(node) !== true) return;
    const { clock } = group.life(node);
    if (isPaused) clock.pause();
    else clock.resume();
  }

  /** Isolates one server from all others, or reconnects it. */
  sever(node: string, isCut: boolean): void {
    this.#disturb(node);
    this.cut([node], this.#others(node), isCut);
    this.cut(this.#others(node), [node], isCut);
  }

  /** Makes each of a member's durable writes take `delayMs`. */
  slowDisk(node: string, delayMs: number): void {
    this.#disturb(node);
    this.#groupOf(node)?.trouble(node, { delayMs });
  }

  /** Shifts a member's wall clock. */
  shiftWall(node: string, byMs: number): void {
    const group = this.#groupOf(node);
    if (group?.runs(node) === true) group.life(node).clock.shiftWall(byMs);
  }

  /**
   * Flips a bit in a stopped member's data, then starts it. Unrepairable damage, which would stop
   * the member permanently, is undone. Returns true if the member is recovering from its peers.
   */
  async damage(node: string): Promise<boolean> {
    const group = this.#groupOf(node);
    const disk = group?.disk(node);
    if (group === undefined || disk === undefined || group.runs(node)) return false;
    const undo = disk.copy();
    disk.flipBit(() => this.scene.random(), repairableParts);
    try {
      await group.boot(node);
    } catch (error) {
      if (!(error instanceof StorageError) || error.repairable) throw error;
      undo();
      await group.boot(node);
    }
    return group.life(node).storage.member.recovering;
  }

  /** Restarts the members that exited on their own, and returns their number. */
  async tend(): Promise<number> {
    let count = 0;
    for (const group of this.#groups.values()) {
      // No fault here changes a member's memory, so a rebuild would hide a bug of the tree.
      for (const error of group.fatal.values()) if (error.name === "DivergedError") throw error;
      const ended = Array.from(group.fatal.keys());
      group.fatal.clear();
      for (const node of ended) {
        this.kill(node);
        await this.revive(node);
        count += 1;
      }
    }
    return count;
  }

  /** Whether a region's own servers have been free of faults for `forMs`. */
  isSound(region: string, forMs: number): boolean {
    const { clock } = this.scene;
    const isUp = this.group(region).names.every((node) => this.group(region).runs(node));
    return isUp && clock.nowMs() - (this.#disturbedAtMs.get(region) ?? 0) >= forMs;
  }

  /** Cuts or restores links in one direction. */
  cut(from: readonly string[], to: readonly string[], cut: boolean): void {
    const { network } = this.scene;
    for (const a of from) for (const b of to) if (a !== b) network.setLink(a, b, { cut });
  }

  /** Sets the delay of the links from one region to another. Undefined restores the default. */
  slow(from: string, to: string, delayMs: number | undefined): void {
    const ownMs = this.shape.delaysMs.get(wayBetween(from, to)) ?? 1;
    for (const a of this.within(from)) {
      for (const b of this.within(to)) {
        this.scene.network.setLink(a, b, { delayMs: delayMs ?? ownMs });
      }
    }
  }

  /** Restores all links and disks to their initial state, and resumes all paused nodes. */
  mend(): void {
    this.scene.heal();
    for (const group of this.#groups.values()) {
      for (const node of group.names) {
        group.trouble(node, { delayMs: 1 });
        if (group.runs(node)) group.life(node).clock.resume();
      }
    }
    for (const from of regions) for (const to of regions) this.slow(from, to, undefined);
  }

  #others(node: string): readonly string[] {
    return [...this.#regionOf.keys()].filter((address) => address !== node);
  }

  /** Records a fault on a server, after which its region may be slow for a while. */
  #disturb(node: string): void {
    this.#disturbedAtMs.set(this.regionOf(node), this.scene.clock.nowMs());
  }

  #groupOf(node: string): Group | undefined {
    return [...this.#groups.values()].find(({ names }) => names.includes(node));
  }

  /** Sets the delay of each link from the regions at its two ends. */
  #settle(address: string, region: string): void {
    for (const [other, otherRegion] of this.#regionOf) {
      const way = wayBetween(region, otherRegion);
      const delayMs = this.shape.delaysMs.get(way) ?? 1;
      this.scene.link([address], [other], { delayMs });
    }
    this.#regionOf.set(address, region);
  }

  #make(given: GroupMemberOptions, restart: Restart): Part {
    const { node, cluster } = given.place;
    const isCalling = this.shape.hasCallsBetweenClusters === true;
    const options = isCalling ? { ...given, operate: this.scene.operate(node) } : given;
    const isGlobal = cluster === "global";
    const tier = isGlobal ? globalPart(options, restart) : this.#regionalPart(options, node);
    const part = {
      member: tier.member,
      services: () => this.extend(tier.services(), tier.member),
      stop: () => tier.stop(),
    };
    this.#onLife(options, part);
    return part;
  }

  #regionalPart(options: GroupMemberOptions, node: string): RegionalMember {
    const follow = this.scene.follow(node);
    return new RegionalMember({ ...options, timing: regionalTiming, follow });
  }
}

/** Creates a global member that migrates its data when its incarnation changes. */
function globalPart(options: GroupMemberOptions, restart: Restart): GlobalMember {
  const rank = globalGroups.findIndex((name) => name === options.group) as GroupRank;
  return new GlobalMember({
    ...options,
    timing: electionTiming(rank),
    onIncarnation: (change) =>
      restart(change.incarnation, (storage, disk) =>
        moveToIncarnation(storage, change, disk, silentLog),
      ),
  });
}
