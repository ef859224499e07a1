import type { Configuration } from "@meridian/consensus";
import {
  configurationCodec,
  GroupMember,
  type GroupMemberOptions,
  type MemberDisk,
  type MemberLimits,
  memberLimits,
  openMemberData,
} from "@meridian/replica";
import { silentLog, type TopologyNode } from "@meridian/serving";
import {
  type CrashOutcome,
  type Identity,
  MemoryDisk,
  openMemoryStorage,
  rebuildMemoryStorage,
  refoundMemoryStorage,
  retireMemoryStorage,
  type Storage,
  StorageError,
} from "@meridian/storage";
import type { PeerHandler, PeerTransport } from "@meridian/transport";
import type { TreeLimits } from "@meridian/tree";
import { type DiskTrouble, type Hooks, soundDisk } from "./hooks.ts";
import { NodeClock } from "@meridian/serving/harness";
import { configurationOf, type GroupPlan, membersOf } from "./plan.ts";
import { zones } from "@meridian/serving/harness";
import type { Life, Part } from "./life.ts";
import type { Stage } from "./stage.ts";

/** Restarts a stopped member in another incarnation. */
export type Restart = (
  incarnation: number,
  prepare: (storage: Storage, disk: MemberDisk) => Promise<void>,
) => void;

/** Options for creating a group's members. */
export interface GroupOptions {
  /**
   * Creates the tier-specific part of a member. The default is a bare group member. `restart`
   * restarts the member in another incarnation, after `prepare` has modified its data.
   */
  readonly make: (options: GroupMemberOptions, restart: Restart) => Part;
  readonly limits: Partial<MemberLimits>;
  /** The memory of each member. Unlimited by default. */
  readonly memoryBudget?: GroupMemberOptions["memoryBudget"];
  /** Limits on how much each tree keeps in memory. */
  readonly tree: Partial<TreeLimits>;
  /** Disk space for history that no longer fits in memory. */
  readonly pageBytesMax: number;
  /** How much of each log is in memory. */
  readonly storage?: { readonly cacheBytesMax: number };
  readonly timing: GroupMemberOptions["timing"];
  /** The members to start initially. Defaults to all members. */
  readonly starts: readonly string[];
  /** Hooks that intercept the members' interactions with their environment. */
  readonly hooks: Hooks;
}

/** Default group timing: followers detect a lost leader after 1 to 1.6 s. */
export const groupTiming: GroupMemberOptions["timing"] = {
  tickMs: 50,
  electionTicks: 20,
  electionJitterTicks: 12,
  heartbeatTicks: 2,
  leaseTicks: 20,
};

/** The members of a Raft group, which can crash, stop and restart on the same disks. */
export class Group {
  readonly plan: GroupPlan;
  readonly names: readonly string[];
  /** Fatal errors, by node. */
  readonly fatal: Map<string, Error> = new Map();
  readonly #scene: Stage;
  readonly #options: GroupOptions;
  readonly #disks = new Map<string, MemoryDisk>();
  readonly #troubles = new Map<string, DiskTrouble>();
  readonly #lives = new Map<string, Life>();
  readonly #newcomers = new Map<string, TopologyNode>();
  #births = 0;
  /** Current incarnation of each member that is no longer in its first. */
  readonly #incarnations = new Map<string, number>();
  /**
   * The lines of the divergence reports that members wrote on leaving an incarnation, by node and
   * file.
   */
  readonly divergences: Map<string, readonly string[]> = new Map();

  constructor(scene: Stage, plan: GroupPlan, options: Partial<GroupOptions>) {
    this.#scene = scene;
    this.plan = plan;
    this.names = membersOf(plan);
    this.#options = {
      make: (of) => plainPart(new GroupMember(of)),
      timing: groupTiming,
      hooks: {},
      limits: {},
      tree: {},
      pageBytesMax: 64 * 1024 * 1024,
      starts: this.names,
      ...options,
    };
  }

  /** Starts the members listed in the `starts` option, or all members by default. */
  async start(): Promise<void> {
    for (const name of this.#options.starts) await this.boot(name);
  }

  /**
   * Registers a member that is not in the plan, so that it can be started. The others learn its
   * address when it is added to the group.
   */
  welcome(node: TopologyNode): void {
    this.#newcomers.set(node.node, node);
    this.#scene.join(node.address);
  }

  /** Starts one member from the data on its disk. An empty one may join a later `incarnation`. */
  boot(name: string, incarnation?: number): Promise<void> {
    if (incarnation !== undefined) this.#incarnations.set(name, incarnation);
    return this.#scene.clock.settled(this.#begin(name));
  }

  /** Starts a member. The caller must advance the clock for startup to finish. */
  async #begin(name: string): Promise<void> {
    const { random, clock: time, network } = this.#scene;
    const disk = this.#disks.get(name) ?? this.#newDisk(name);
    this.#disks.set(name, disk);
    const originMs = Math.floor(random() * 1_000_000);
    const clock = new NodeClock(time, originMs, this.#options.hooks.clockRate?.(name));
    const { groups, witnesses } = configurationOf(this.plan);
    const voters = groups.flatMap((group) => group.voters);
    const newcomer = this.#newcomers.get(name);
    const witness = witnesses.includes(name) || newcomer?.role === "witness";
    const options = this.#storageOptions(name, disk, witness);
    const hooked = (opened: Storage): Storage =>
      this.#options.hooks.storage?.(name, opened) ?? opened;
    let isRebuilt = false;
    const opening = openMemberData({
      open: async () => hooked(await openMemoryStorage(options)),
      rebuild: async () => {
        isRebuilt = true;
        return hooked(await rebuildMemoryStorage(options));
      },
      witness,
      limits: this.#options.tree,
      otherVoters: voters.filter((voter) => voter !== name).length,
      findLeader: async () => {
        const { node = "" } = this.leader?.place ?? {};
        const isWitness = witnesses.includes(node) || this.#newcomers.get(node)?.role === "witness";
        return node === "" || isWitness ? undefined : node;
      },
      patienceMs: 0,
      clock,
      log: silentLog,
    });
    const { storage, tree } = await opening;
    const restart: Restart = (incarnation, prepare) =>
      void this.#restart(name, witness, incarnation, prepare);
    const part = this.#options.make(this.#memberOptions(name, clock, storage, tree), restart);
    const serving = network.serve(newcomer?.address ?? name, part.services());
    const life = { part, storage, clock, serving, isRebuilt };
    this.#lives.set(name, life);
    part.member.greet();
    this.#options.hooks.booted?.(name, life);
  }

  async #restart(
    name: string,
    witness: boolean,
    incarnation: number,
    prepare: (storage: Storage, disk: MemberDisk) => Promise<void>,
  ): Promise<void> {
    const { serving, storage } = this.life(name);
    const disk = this.#disks.get(name);
    if (disk === undefined) throw new Error(`${name} has no disk`);
    this.#lives.delete(name);
    serving.close();
    const options = this.#storageOptions(name, disk, witness);
    const of = (identity: Identity) => ({ ...options, identity });
    await prepare(storage, {
      make: (identity, birth) => openMemoryStorage({ ...of(identity), birth: () => birth }),
      refound: (from, identity, configuration) =>
        refoundMemoryStorage({ ...of(identity), from, configuration }),
      retire: (identity) => retireMemoryStorage(of(identity)),
      keep: async (file, lines) => {
        this.divergences.set(`${name}/${file}`, [...lines]);
      },
    });
    this.#incarnations.set(name, incarnation);
    await this.#begin(name);
  }

  #storageOptions(name: string, disk: MemoryDisk, witness: boolean) {
    const incarnation = this.#incarnations.get(name) ?? 1;
    return {
      disk,
      identity: { cluster: this.plan.cluster, node: name, incarnation },
      codec: configurationCodec,
      create: true,
      witness,
      pageBytesMax: this.#options.pageBytesMax,
      ...this.#options.storage,
      birth: () => this.#newBirth(name),
    };
  }

  /** Crashes a member. `keepUnsynced` is the fraction of its unsynced writes that survive. */
  crash(name: string, keepUnsynced: number = 0): CrashOutcome {
    const { serving, part, clock } = this.life(name);
    this.#lives.delete(name);
    clock.kill();
    serving.close();
    part.stop();
    const { random } = this.#scene;
    const nothing = { batchesLost: 0, torn: false, filesLost: [], filesTorn: [] };
    return this.#disks.get(name)?.crash({ keepUnsynced, random }) ?? nothing;
  }

  /** Stops a member gracefully. */
  async stop(name: string): Promise<void> {
    const { serving, part, storage } = this.life(name);
    this.#lives.delete(name);
    part.stop();
    serving.close();
    await this.#scene.clock.settled(storage.close());
  }

  /** Returns the current `Life` of a running member. */
  life(name: string): Life {
    const life = this.#lives.get(name);
    if (life === undefined) throw new Error(`${name} does not run`);
    return life;
  }

  /** Whether a member is running. */
  runs(name: string): boolean {
    return this.#lives.has(name);
  }

  /** Returns a running member by name. */
  member(name: string): GroupMember {
    return this.life(name).part.member;
  }

  /** The running members. */
  get members(): readonly GroupMember[] {
    return [...this.#lives.values()].map(({ part }) => part.member);
  }

  /** The leader of the latest term, if there is one. */
  get leader(): GroupMember | undefined {
    const leaders = this.members.filter(({ replica }) => replica.isLeader);
    leaders.sort((a, b) => b.replica.soft.term - a.replica.soft.term);
    return leaders[0];
  }

  /** The running members that are not leaders. */
  get followers(): readonly GroupMember[] {
    return this.members.filter(({ replica }) => !replica.isLeader);
  }

  /** Waits until the group is founded and has a leader that all running members recognize. */
  async led(): Promise<GroupMember> {
    const { cluster } = this.plan;
    const holds = (): boolean =>
      this.leader !== undefined &&
      this.members.every(({ ready, leader }) => ready && leader === this.leader?.place.node);
    await this.#scene.until(`${cluster} has a leader`, holds);
    const { leader } = this;
    if (leader === undefined) throw new Error("no leader");
    return leader;
  }

  /** Waits until all running members have applied the same entries. */
  async level(): Promise<void> {
    const holds = (): boolean => {
      const { members } = this;
      const indexes = members.map(({ tree }) => tree.appliedIndex);
      const commits = members.map(({ replica }) => replica.status().lastIndex);
      return Math.min(...indexes) === Math.max(...commits);
    };
    await this.#scene.until(`${this.plan.cluster} is level`, holds);
  }

  /** Breaks a member's disk, so that no further write becomes durable. */
  breakDisk(name: string): void {
    this.trouble(name, { broken: true });
  }

  /** Changes the faults injected into a member's disk. */
  trouble(name: string, change: Partial<DiskTrouble>): void {
    const trouble = { ...this.#troubleOf(name), ...change };
    this.#troubles.set(name, trouble);
    const disk = this.#disks.get(name);
    if (disk !== undefined) disk.full = trouble.full;
  }

  /** Whether a member's disk has an injected fault. */
  isTroubled(name: string): boolean {
    const { delayMs, broken, full } = this.#troubleOf(name);
    return delayMs !== soundDisk.delayMs || broken || full;
  }

  /** Returns a member's disk, or undefined before its first start. */
  disk(name: string): MemoryDisk | undefined {
    return this.#disks.get(name);
  }

  #newBirth(name: string): string {
    this.#births += 1;
    return `${name}/${this.#births}`;
  }

  #troubleOf(name: string): DiskTrouble {
    return this.#troubles.get(name) ?? soundDisk;
  }

  /** Creates a disk on which every durable operation takes time. */
  #newDisk(name: string): MemoryDisk {
    return new MemoryDisk((operation, complete) => {
      const { hooks } = this.#options;
      const delayMs = this.#troubleOf(name).delayMs;
      hooks.writing?.(name, operation);
      this.#scene.clock.after(delayMs, () => {
        const done = (): void => {
          if (this.#troubleOf(name).broken) complete(new StorageError("IO", "the disk is broken"));
          else complete();
        };
        const life = this.#lives.get(name);
        // A paused member sees the completion only after it resumes.
        if (life === undefined) done();
        else life.clock.enter(done);
      });
    });
  }

  #memberOptions(
    name: string,
    clock: NodeClock,
    storage: Storage,
    tree: GroupMemberOptions["tree"],
  ): GroupMemberOptions {
    const { topology, random, regions } = this.#scene;
    const { cluster, isGroup = false } = this.plan;
    const newcomer = this.#newcomers.get(name);
    const node = newcomer ?? topology.find((known) => known.node === name);
    if (node === undefined) throw new Error(`${name} is not in the plan`);
    const { region, role, group } = node;
    const tier = isGroup || cluster === "global" ? "global" : "regional";
    return {
      place: {
        node: name,
        region,
        tier,
        cluster,
      },
      incarnation: storage.identity.incarnation,
      role,
      group,
      storage,
      tree,
      topology: newcomer === undefined ? topology : [...topology, newcomer],
      clock,
      random,
      configuration: startOf(configurationOf(this.plan), newcomer),
      timing: this.#options.timing,
      connect: (handler, noted) => this.#connect(storage.identity, clock, handler, noted),
      log: silentLog,
      fatal: (error) => {
        this.fatal.set(name, error);
        this.#options.hooks.fatal?.(name, error);
      },
      version: "0.0.0",
      memoryBytes: () => 0,
      memoryBudget: this.#options.memoryBudget,
      limits: {
        ...memberLimits,
        ...this.#options.limits,
      },
      bootstrap: {
        kind: "bootstrap",
        cluster,
        isGroup,
        regions,
        zones,
      },
    };
  }

  #connect(
    identity: Identity,
    clock: NodeClock,
    handler: PeerHandler,
    noted: (node: string) => string | undefined,
  ): PeerTransport {
    const name = identity.node;
    const address = this.#newcomers.get(name)?.address ?? name;
    const peers = this.#scene.network.createPeerTransport({
      address,
      identity: { ...identity, address },
      // Newcomers have up-to-date settings, but an address recorded in the log takes precedence.
      resolve: (node) =>
        this.names.includes(node) ? node : (noted(node) ?? this.#newcomers.get(node)?.address),
      birthOf: (peer) => handler.birthOf?.(peer),
      platform: () => handler.platform?.(),
      onPeerDown: (peer, isGone) => clock.defer(() => handler.onPeerDown(peer, isGone)),
      onDismissed: (peer) => clock.defer(() => handler.onDismissed?.(peer)),
      onSuperseded: (peer) => clock.defer(() => handler.onSuperseded?.(peer)),
    });
    return this.#options.hooks.peers?.(name, peers) ?? peers;
  }
}

/** Returns a member's initial configuration. A newcomer's configuration also includes itself. */
function startOf(configuration: Configuration, newcomer: TopologyNode | undefined): Configuration {
  if (newcomer === undefined) return configuration;
  const { node, group, role } = newcomer;
  if (role === "regional-observer") {
    return { ...configuration, learners: [...configuration.learners, node] };
  }
  const groups = configuration.groups.map((known) =>
    known.name === group ? { ...known, voters: [...known.voters, node] } : known,
  );
  const isWitness = role === "witness";
  const witnesses = isWitness ? [...configuration.witnesses, node] : configuration.witnesses;
  return { ...configuration, groups, witnesses };
}

function plainPart(member: GroupMember): Part {
  return { member, services: () => member.services(), stop: () => member.stop() };
}
