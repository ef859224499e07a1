import { MemberBackends, type MemberBackendsOptions, rootPlans } from "@meridian/backends";
import {
  agesOf,
  GroupMember,
  type GroupMemberOptions,
  type MemberTier,
  originsOf,
  type Puller,
  type PullingOptions,
  SessionCopies,
  startPuller,
} from "@meridian/replica";
import { every, inStep, type Pipeline, RemoteTree } from "@meridian/serving";
import type { Services } from "@meridian/transport";
import { absencesPath, globalCluster, type Tree, zonesPath } from "@meridian/tree";
import {
  observePeriodMs,
  type PartitionEvent,
  PartitionMonitor,
  partitionStates,
  partitionThresholds,
} from "./partition-monitor.ts";
import { Settler } from "./provisional/settler.ts";
import {
  Attendance,
  defaultRetention,
  type Pulling,
  type Retention,
} from "./absence/attendance.ts";
import { seenByAll, seenOfRemoved } from "./absence/seen-positions.ts";
import { TableHandover } from "./table-handover.ts";
import { adoptionOfStrictZones } from "./migrations/strict-zones.ts";
import { TakenPositions } from "./taken-positions.ts";
import { WriteAcks } from "./write-acks.ts";

/** The options that a regional member adds to a group member. */
export interface RegionalMemberOptions
  extends
    GroupMemberOptions,
    Omit<PullingOptions, "random">,
    Pick<MemberBackendsOptions, "backends" | "failover"> {
  /** How long tombstones are retained for a region that is away. */
  readonly retention?: Retention;
}

/** Interval between checks for tombstones that all regions have seen. */
const forgetPeriodMs = 2_000;
/** How often the first voter checks whether it may campaign. */
const openingPollMs = 20;

/**
 * A voter or observer of a regional cluster. It owns the zones homed in the region and accepts
 * writes for eventual zones. While it leads, it pulls the changes of the groups and the other
 * regions into the region's log. It keeps working even if all other clusters are unreachable.
 */
export class RegionalMember {
  readonly member: GroupMember;
  readonly #options: RegionalMemberOptions;
  readonly #monitor: PartitionMonitor;
  readonly #acks: WriteAcks;
  readonly #backends: MemberBackends;
  readonly #cancel: () => void;
  #cancelOpening: () => void = () => {};
  #isStopped = false;
  #isPulling = false;
  #pullers = new Map<string, Puller>();
  /** How far the other regions have persisted this region's log. Tracked while this node leads. */
  #taken = new TakenPositions();
  #pulling = new Map<string, Pulling>();
  /** Tracks absent regions. Set only while this node is the leader. */
  #attendance: Attendance | undefined;
  #forgotAtMs = 0;
  /** The positions up to which tombstones were last dropped. */
  #forgotten = "";
  /** Settles provisional writes. Set only while this node is the leader. */
  #settler: Settler | undefined;
  #sessions: SessionCopies | undefined;
  #handover: TableHandover | undefined;
  #isAdopting = false;
  #isReturning = false;
  /** The cluster that owned the system tables when this node started pulling. */
  #keeper: string | undefined;
  /** The list of added and removed regions when this node started pulling. */
  #regionList: Tree["regionList"] = [];

  constructor(options: RegionalMemberOptions) {
    this.#options = options;
    const { clock } = options;
    this.#monitor = new PartitionMonitor(partitionThresholds, clock.nowMs());
    this.member = new GroupMember({ ...options, tier: this.#tier() });
    this.#backends = new MemberBackends(this.member, options);
    const { replica } = this.member;
    this.#acks = new WriteAcks(this.member, this.member.clock);
    replica.contact.onTaken = () => this.#acks.hear(replica.contact.taken);
    replica.contact.ages = () => agesOf(this.member);
    replica.listen({
      onSoftState: () => this.#stopPulling(),
      onStanding: () => this.#pullWhileLeading(),
      onTurnEnd: () => {
        for (const puller of this.#pullers.values()) puller.onTurnEnd();
        this.#settler?.onTurnEnd();
        this.#acks.onTurnEnd();
        this.#sessions?.look();
      },
    });
    // After a process pause, read pending input before treating other clusters as silent.
    this.#cancel = inStep(clock, observePeriodMs, () => clock.defer(() => this.#observe()));
  }

  #tier(): MemberTier {
    const hasBackends = rootPlans(this.#options.backends ?? []).length > 0;
    return {
      hasBackends,
      ...(hasBackends && { barrier: (...read) => this.#backends.reads?.barrier(...read) }),
      backendsIn: (path) => this.#backends.backendsIn(path),
      backendStatus: () => this.#backends.status,
      awaiting: (write) => this.#acks.await(write),
      isCutOff: (group) => this.#isCutOff(group),
      isReturning: () => this.#isReturning,
      partitionState: () => this.#monitor.state,
      trafficWith: (origin) => this.#pullers.get(origin)?.traffic,
      onZones: () => this.#pullers.forEach((puller) => puller.onZones()),
    };
  }

  #isCutOff(group: string): boolean {
    const { operate } = this.#options;
    // Provisional writes are settled by calls to their owner.
    if (operate === undefined) return false;
    if (group === globalCluster) return ["SUSPECT", "ISOLATED"].includes(this.#monitor.state);
    return (
      this.member.tree.cursors().has(group) &&
      this.member.ageMs(group) > partitionThresholds.suspectMs
    );
  }

  /** The partition state changes, oldest first. */
  get partitionEvents(): readonly PartitionEvent[] {
    return this.#monitor.events;
  }

  get ready(): boolean {
    return this.member.ready;
  }

  /** The pipeline that serves client requests. */
  get pipeline(): Pipeline {
    return this.member.sessions.pipeline;
  }

  services(): Services {
    const services = this.member.services();
    const { changeAuthority } = this.#backends;
    return { ...services, admin: { ...services.admin, changeAuthority } };
  }

  /**
   * See `GroupMember`. The first voter also campaigns as soon as it may, so that a starting region
   * has a leader without waiting for an election timeout. If a leader is alive, the other voters
   * reject the campaign.
   */
  greet(): void {
    this.member.greet();
    const { clock, configuration, place } = this.#options;
    if (configuration.groups[0]?.voters[0] !== place.node) return;
    this.#cancelOpening = every(clock, openingPollMs, () => {
      if (!this.member.takesPart) return;
      this.#cancelOpening();
      if (this.member.leader === undefined) this.member.replica.campaign({ byHand: false });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
    this.#cancelOpening();
    this.#stopPulling();
    this.#acks.stop();
    this.#backends.stop();
    this.member.stop();
  }

  /**
   * Runs the pullers for one term. They start once the proposals of earlier leaders are applied.
   */
  #pullWhileLeading(): void {
    const { replica, tree } = this.member;
    if (this.#isPulling || !replica.isSettled || tree.cluster === "") return;
    this.#isPulling = true;
    this.#backends.lead();
    this.#keeper = tree.ownership(zonesPath).cluster;
    this.#regionList = tree.regionList;
    this.#attendance = tree.isClosed ? undefined : this.#startAttendance();
    this.#adjustPullers();
    const owner = this.#treeOf(globalCluster);
    this.#settler = owner && this.#startSettler();
    const { clock, log } = this.#options;
    this.#sessions = new SessionCopies({ member: this.member, clock, log });
    const isKeeper = this.#keeper === this.#options.place.region;
    this.#handover =
      isKeeper && this.#hasGlobalTier ? owner && this.#startHandover(owner) : undefined;
  }

  #stopPulling(): void {
    for (const puller of this.#pullers.values()) puller.stop();
    this.#settler?.stop();
    this.#settler = undefined;
    this.#attendance = undefined;
    this.#isPulling = false;
    this.#sessions = undefined;
    this.#handover = undefined;
    this.#isAdopting = false;
    this.#pullers = new Map();
    this.#taken = new TakenPositions();
    this.#pulling = new Map();
  }

  /** Drops the tombstones in eventual zones that all regions have seen. */
  #forgetDeletions(nowMs: number): void {
    const { replica, tree } = this.member;
    if (tree.tombstoneCount === 0 || nowMs - this.#forgotAtMs < forgetPeriodMs) return;
    this.#forgotAtMs = nowMs;
    const without = this.#attendance?.absent ?? [];
    const { clock, retention = defaultRetention } = this.#options;
    const timeMs = Math.floor(clock.wallMs());
    const seen = seenByAll(tree, this.#pullers, without)?.concat(
      seenOfRemoved(tree, timeMs - retention.awayMs),
    );
    if (seen === undefined || String(seen.map(({ index }) => index)) === this.#forgotten) return;
    this.#forgotten = String(seen.map(({ index }) => index));
    const operation = { kind: "forget", seen, without } as const;
    replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs, operation });
  }

  /** See `adoptionOfStrictZones`. */
  #adoptStrictZones(): void {
    if (!this.#isPulling || this.#keeper !== globalCluster || this.#isAdopting) return;
    const { replica, tree } = this.member;
    const { place, topology, clock, log } = this.#options;
    if (topology.some(({ cluster }) => cluster !== place.cluster)) return;
    const command = adoptionOfStrictZones(tree, place.region, Math.floor(clock.wallMs()));
    this.#isAdopting = command !== undefined && replica.proposeBytes(command) !== undefined;
    if (this.#isAdopting)
      log.info({}, "no global tier is configured: this region owns the strict zones");
  }

  /**
   * Reports to all members how far other regions have persisted this region's log, if any zone
   * requires it.
   */
  #spreadTaken(): void {
    const { tree, replica } = this.member;
    const { taken: before } = replica.contact;
    if (!tree.asksAcks) {
      if (before.length > 0) replica.contact.taken = [];
      return;
    }
    const others = [...this.#pullers].filter(([cluster]) => !tree.isGroup(cluster));
    const nowMs = this.#options.clock.nowMs();
    const taken = this.#taken.look(tree, others, nowMs);
    const isSame = taken.every(({ index, zonesSeen, zonesCompared }, at) => {
      return (
        index === before[at]?.index &&
        zonesSeen === before[at].zonesSeen &&
        zonesCompared === before[at].zonesCompared
      );
    });
    if (isSame && taken.length === before.length) return;
    replica.spreadTaken(taken);
    this.#acks.hear(taken);
  }

  #startSettler(): Settler {
    const { place, clock, log } = this.#options;
    const { replica, others } = this.member;
    const treeOf = (group: string): RemoteTree => new RemoteTree(others, group);
    const isReachable = (group: string): boolean => !this.#isCutOff(group);
    return new Settler({ region: place.region, replica, treeOf, clock, log, isReachable });
  }

  #startHandover(owner: RemoteTree): TableHandover {
    const { place, clock, log } = this.#options;
    const { replica } = this.member;
    return new TableHandover({
      region: place.region,
      tree: () => this.member.tree,
      owner,
      propose: (command) => void replica.proposeBytes(command),
      clock,
      log,
    });
  }

  get #hasGlobalTier(): boolean {
    return this.#options.topology.some(({ cluster }) => cluster === globalCluster);
  }

  /** The tree of a cluster; undefined if this member calls no other cluster. */
  #treeOf(cluster: string = ""): RemoteTree | undefined {
    return this.#options.operate && new RemoteTree(this.member.others, cluster);
  }

  #startAttendance(): Attendance | undefined {
    const { place, log, retention = defaultRetention } = this.#options;
    const owner = this.#treeOf(this.member.tree.ownership(absencesPath).cluster);
    if (owner === undefined) return undefined;
    return new Attendance({
      region: place.region,
      member: this.member,
      retention,
      owner,
      log,
      pullers: () => this.#pullers,
    });
  }

  /** Updates the pull mode for each cluster, based on whether either region is marked as away. */
  #adjustPullers(): void {
    for (const origin of originsOf(this.member)) {
      const pulling = this.#attendance?.pullingOf(origin) ?? "follow";
      if (pulling === this.#pulling.get(origin)) continue;
      this.#pulling.set(origin, pulling);
      // After a full copy, the puller continues as an ordinary stream.
      if (pulling === "follow" && this.#pullers.get(origin)?.isCopied === true) continue;
      this.#pullers.get(origin)?.stop();
      this.#pullers.delete(origin);
      if (pulling === "no") continue;
      const resync = { replaces: pulling === "copy", lastSync: this.#attendance?.lastSync };
      const pulled = { origin, onSeen: () => this.#spreadTaken(), ...resync };
      this.#pullers.set(origin, startPuller(this.member, this.#options, pulled));
    }
  }

  #attend(): void {
    const { tree, place } = this.member;
    this.#isReturning = tree.absences.some(({ region, state }) => {
      return region === place.region && state === "returning";
    });
    if (this.#attendance === undefined) return;
    this.#attendance.observe();
    this.#adjustPullers();
  }

  /**
   * How long the global tier has been silent. While large changes cross slow links, a region may
   * lag without being partitioned.
   */
  #globalSilenceMs(nowMs: number): number {
    const contactAtMs = this.#pullers.get(globalCluster)?.contactAtMs ?? -Infinity;
    return Math.min(this.member.ageMs(globalCluster), nowMs - contactAtMs);
  }

  /** Age of the stalest connected mirror. A further group's outage does not isolate a region. */
  #othersAgeMs(): number {
    let ageMs = 0;
    for (const [origin, puller] of this.#pullers) {
      if (origin !== globalCluster && this.member.tree.isGroup(origin)) continue;
      if (puller.connected) ageMs = Math.max(ageMs, this.member.ageMs(origin));
    }
    return ageMs;
  }

  /** Restarts if the zone table has a new owner, or a region was added or removed. */
  #restartIfOutdated(): void {
    const { tree } = this.member;
    const isKept = tree.ownership(zonesPath).cluster === this.#keeper;
    if (!this.#isPulling || (isKept && tree.regionList === this.#regionList)) return;
    this.#stopPulling();
    this.#pullWhileLeading();
  }

  #observe(): void {
    if (this.#isStopped) return;
    const { clock, log } = this.#options;
    const { replica } = this.member;
    if (replica.isLeader) this.#spreadTaken();
    this.#restartIfOutdated();
    this.#attend();
    this.#sessions?.look();
    const nowMs = clock.nowMs();
    if (replica.isLeader) this.#forgetDeletions(nowMs);
    // Without a global tier, the region cannot be partitioned from it.
    if (!this.#hasGlobalTier) return this.#adoptStrictZones();
    if (!replica.isLeader) {
      this.#monitor.adopt(partitionStates[replica.contact.partitionState] ?? "CONNECTED", nowMs);
      return;
    }
    const othersAgeMs = this.#othersAgeMs();
    const silentMs = this.#globalSilenceMs(nowMs);
    const event = this.#monitor.observe(silentMs, othersAgeMs, nowMs, clock.wallMs());
    replica.contact.partitionState = partitionStates.indexOf(this.#monitor.state);
    if (event !== undefined) log.warn(event, "partition state changed");
    this.#settler?.wake();
    this.#handover?.look();
  }
}
