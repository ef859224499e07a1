import { type Configuration, membersOf, votersOf } from "@meridian/consensus";
import { PlatformWork, TableWriter } from "@meridian/control";
import type { Caller, PeerMember, Services } from "@meridian/transport";
import { platformOf, type Position, type Tree } from "@meridian/tree";
import {
  type Encodable,
  type IBackendAge,
  type IMeetResponse,
  type IStatusResponse,
  MeetOutcome,
} from "@meridian/wire";
import { BirthCheck } from "./recovery/admission.ts";
import {
  ChangeFeed,
  type ForkPoint,
  loopFields,
  mayPass,
  notAdmitted,
  type OfferedWrite,
  OtherClusters,
  type Place,
  type Lacking,
  prepareDigest,
  type AttachedBackend,
  quotasResponse,
  ReaderBalance,
  type ReadLeases,
  type ServingNode,
  SessionRoster,
  SessionService,
  SteadyClock,
  type TopologyNode,
  shownBackends,
  topologyResponse,
  topologyWith,
  type TracedChange,
} from "@meridian/serving";
import { MemberHealth } from "./health/member-health.ts";
import { SitePace } from "./health/site-pace.ts";
import { forkOf } from "./membership/fork-note.ts";
import { RecentLeader } from "./leadership/recent-leader.ts";
import { LeadershipTransfer } from "./leadership/leadership-transfer.ts";
import { ClusterAbilities } from "./membership/cluster-abilities.ts";
import { RaftMembership } from "./membership/membership.ts";
import { Relays } from "./peers/relays.ts";
import { FileCare } from "./recovery/file-care.ts";
import { FirstCatchUp } from "./recovery/first-catch-up.ts";
import { Replica } from "./replica.ts";
import { backupHandlers, backupsFor } from "./backup-reports.ts";
import { raiseRevisions } from "./revision-raise.ts";
import { memberReport, memberStatus } from "./member-status.ts";
import { Comparison } from "./comparison/comparison.ts";
import type { MemberTier } from "./member-tier.ts";
import { joinSettlement } from "./mirrors/settling.ts";
import type { GroupMemberOptions } from "./member-options.ts";
import { Founder } from "./founder.ts";
import { PeerLocations } from "./peers/peer-locations.ts";

/** The services of a group member, which always include the peer and admin services. */
export type GroupServices = Services & Required<Pick<Services, "peers" | "admin">>;

/** Staleness above which a member is no longer a target for redirected reads. */
const behindMs = 2_000;

/**
 * A member of a Raft group with all its services: sessions, change streams, peers and
 * administration. Both global and regional members are built on it.
 */
export class GroupMember implements ServingNode {
  readonly place: Place;
  readonly incarnation: number;
  readonly replica: Replica;
  readonly sessions: SessionService;
  readonly others: OtherClusters;
  readonly feed: ChangeFeed;
  readonly leases: ReadLeases;
  readonly health: MemberHealth;
  readonly work: PlatformWork | undefined;
  readonly #balance: ReaderBalance | undefined;
  #platform = "";
  readonly #options: GroupMemberOptions;
  readonly #startedAtMs: number;
  /** The leader, if this member has heard from it recently. */
  readonly leaderHeard: RecentLeader;
  readonly #transfer: LeadershipTransfer;
  readonly #membership: RaftMembership;
  readonly #abilities: ClusterAbilities;
  readonly #locations: PeerLocations;
  /** The last configuration whose members were passed to `BirthCheck`. */
  #acquainted: Configuration | undefined;
  /** Whether this member's removal has been logged. */
  #isFarewellSaid = false;
  readonly #admission: BirthCheck;
  readonly #firstCatchUp: FirstCatchUp;
  readonly #files: FileCare;
  readonly #comparison: Comparison;
  /** Number of refused streams and calls from members of other clusters or incarnations. */
  #strangers = 0;
  readonly #founder: Founder;
  /** Last index at which data was evicted from this region; see `Tree.evictedIndex`. */
  #evictedIndex = 0;
  /** The member's clock. Its wall time never jumps. */
  readonly clock: SteadyClock;
  readonly tier: MemberTier;
  /** See `ServingNode`. */
  readonly barrier: ServingNode["barrier"];
  /** See `ServingNode`. */
  readonly tableWriter: TableWriter;
  /** See `ServingNode`. Every write looks at it, so a sweep keeps it current. */
  hasSoleValues = false;

  constructor(given: GroupMemberOptions) {
    const clock = new SteadyClock(given.clock, (notice) => {
      const what = `the clock of ${given.place.node} jumped or differs from its cluster`;
      given.log.warn(notice, `${what}; check its time source`);
    });
    const options = { ...given, clock };
    const { place, incarnation, random, limits, operate } = options;
    this.clock = clock;
    this.#options = options;
    this.#startedAtMs = clock.nowMs();
    this.place = place;
    this.tier = given.tier ?? {};
    this.barrier = this.tier.barrier ?? ((atMs, done) => this.replica.barrier(atMs, done));
    this.incarnation = incarnation;
    this.#locations = new PeerLocations(options, () => this.replica.status().configuration);
    this.replica = this.#makeReplica();
    this.#founder = new Founder(this.replica, options);
    this.#firstCatchUp = new FirstCatchUp(this.replica, clock);
    this.#comparison = this.#makeComparison();
    const { rewrite } = this.replica;
    this.#files = new FileCare({ ...options, rewrite, pauseMs: limits.verifyPauseMs });
    this.sessions = new SessionService(this, clock, random, limits, options);
    this.feed = new ChangeFeed(this, clock, this.sessions.pipeline);
    this.leases = joinSettlement(this, options.log);
    this.leaderHeard = new RecentLeader(this.replica, options);
    const topology = (): readonly TopologyNode[] => this.topology;
    const passes = (to: string, via: string) => !!options.hasDetours && mayPass(this.tree, to, via);
    const ways = { clock, random, topology, channelTo: operate, mayPass: passes };
    this.others = new OtherClusters({ ...place, ...ways });
    const parts = { ...options, member: this, topology, others: this.others };
    this.tableWriter = new TableWriter({ ...parts, writes: this.sessions.pipeline.writes });
    this.work = operate && new PlatformWork({ ...parts, pipeline: this.sessions.pipeline });
    const streams = () => this.sessions.streams();
    this.#balance = operate && new ReaderBalance({ ...parts, streams, operate });
    this.#abilities = new ClusterAbilities(this.replica, options.configuration, options.log);
    this.#membership = new RaftMembership(this.replica, {
      ...options,
      leader: this.leaderHeard,
      report: () => memberReport(this, this.leaderHeard.node !== undefined),
      finalization: (configuration) => this.#abilities.plan(configuration),
    });
    this.#transfer = new LeadershipTransfer(this.replica, this.#membership, options);
    const handOver = (unfit: readonly string[]): Promise<boolean> =>
      this.#transfer.handOver(unfit, this.health.poorLeaders);
    const watched = { ...options, handOver, comparison: this.#comparison };
    this.health = new MemberHealth(this.replica, watched, new SitePace(this));
    this.#admission = this.#makeAdmission();
    this.#listen();
    this.#admission.start();
  }

  #makeReplica(): Replica {
    const options = this.#options;
    const { place, timing, limits } = options;
    const regionOf = (node: string): string | undefined => this.#locations.regionOf(node);
    return new Replica({
      ...options,
      relays: new Relays({ node: place.node, regionOf, lagTicks: timing.heartbeatTicks + 1 }),
      fatal: (error) => this.#comparison.fail(error),
      isStrained: () => this.sessions.pipeline.admission.isStrained,
      isWatched: () => this.feed.size > 0 || this.sessions.pipeline.admission.ledger.has("watches"),
      connect: (handler) => {
        const reported = (node: string): string | undefined => this.#locations.reported(node);
        return options.connect(handler, (node) => this.#locations.noted(node), reported);
      },
      node: place.node,
      cluster: place.cluster,
      witness: options.role === "witness",
      dormant: !options.storage.member.admitted || options.storage.member.isStale === true,
      snapshotEntries: limits.snapshotEntries,
      keptEntries: limits.keptEntries,
    });
  }

  #makeAdmission(): BirthCheck {
    const options = this.#options;
    const { place, incarnation } = options;
    return new BirthCheck({
      ...options,
      node: place.node,
      cluster: place.cluster,
      voters: votersOf(options.storage.member.forced?.configuration ?? options.configuration),
      mustJoin: incarnation > 1 && this.replica.lastIndex === 0,
      meet: (to, birth) => this.#introduce(to, birth),
      onAdmitted: () => this.replica.admit(),
      onFailure: (error) => this.#fail(error),
    });
  }

  #makeComparison(): Comparison {
    return new Comparison(this.replica, {
      ...this.#options,
      witness: this.#options.role === "witness",
      onWithheld: () => this.#dismissReaders(),
      member: this,
      onFailure: (error) => this.#fail(error),
    });
  }

  #fail(error: Error): void {
    this.stop();
    this.#options.fatal(error);
  }

  #noteSoleValues(): void {
    const { tree, configuration } = this.replica;
    this.hasSoleValues = tree.hasStoredValues && votersOf(configuration).length === 1;
  }

  #listen(): void {
    this.#noteSoleValues();
    this.replica.platform = () => this.platform;
    this.replica.proposals.onRefused = (path) => this.sessions.pipeline.writes.countCostly(path);
    this.replica.isFounded = () => this.#founder.isFounded;
    this.replica.listen({
      onApplied: (_index, applied) => {
        // A turn that applies an entry ends with `onTurnEnd`, which sends the responses.
        this.sessions.scheduler.expectFlush();
        this.sessions.onApplied(applied);
      },
      onSweep: () => {
        this.#noteSoleValues();
        this.#files.sweep();
      },
      onStale: (leader) => this.#admission.onStale(leader),
      onRestored: () => {
        this.sessions.onRestored();
        this.feed.onRestored();
      },
      onTurnEnd: () => {
        this.#noteEviction();
        this.sessions.onTurnEnd();
        this.feed.onTurnEnd();
        this.#founder.onTurnEnd();
      },
      onStanding: () => {
        this.#rest();
        this.#acquaint();
      },
    });
  }

  /** Restarts clients and followers after a residency rule has evicted data from this region. */
  #noteEviction(): void {
    const { evictedIndex } = this.tree;
    if (evictedIndex === this.#evictedIndex) return;
    this.#evictedIndex = evictedIndex;
    if (evictedIndex === 0) return;
    this.sessions.onRestored();
    this.feed.onRestored();
  }

  get tree(): Tree {
    return this.replica.tree;
  }

  get tickets(): Replica["tickets"] {
    return this.replica.tickets;
  }

  get leader(): string | undefined {
    return this.replica.soft.leader;
  }

  get isOvertaken(): boolean {
    return this.replica.isOvertaken;
  }

  get lacking(): Lacking {
    return this.#abilities.lacking;
  }

  /** See `ClusterAbilities`. */
  get namedOnly(): AbortSignal {
    return this.#abilities.namedOnly;
  }

  /** The platform's ID, or "" until the tree contains it. */
  get platform(): string {
    return (this.#platform ||= platformOf(this.tree));
  }

  get growthRefusal(): string | undefined {
    return this.health.verdict.refusal;
  }

  get hasReserve(): boolean {
    return this.health.verdict.hasReserve === true;
  }

  get lowMemoryShare(): number | undefined {
    const { memory, memoryShare } = this.health.capacity;
    return memory === "ample" ? undefined : memoryShare;
  }

  get isStalled(): boolean {
    return this.health.isStalled;
  }

  get isWithheld(): boolean {
    return this.#comparison.isWithheld;
  }

  get forkPoint(): ForkPoint | undefined {
    const { incarnation, sharedIndex } = forkOf(this.replica.configuration) ?? {};
    if (incarnation === undefined || sharedIndex === undefined) return undefined;
    return { incarnation, index: sharedIndex };
  }

  get isBeforeFork(): boolean {
    const { firstTerm = 0 } = forkOf(this.replica.configuration) ?? {};
    return (this.#options.storage.log.term(this.tree.appliedIndex) ?? 0) < firstTerm;
  }

  /** Whether the other voters have admitted this member. */
  get isAdmitted(): boolean {
    return this.#admission.admitted;
  }

  /**
   * The nodes of the platform. This cluster's members come from its configuration, with the
   * addresses that they advertise.
   */
  get topology(): readonly TopologyNode[] {
    return this.#locations.advertised(
      topologyWith(this.#membership.topology, this.tree.regionList),
    );
  }

  get takesPart(): boolean {
    const { recovering, leader } = this.replica.soft;
    if (this.replica.isRemoved || this.isWithheld) return false;
    return this.#admission.admitted && (!recovering || leader !== undefined);
  }

  get holdsState(): boolean {
    return this.#firstCatchUp.isDone;
  }

  get serving(): boolean {
    return (
      this.#options.role !== "witness" &&
      !this.replica.isRemoved &&
      !this.isWithheld &&
      (!this.isStalled || this.replica.isLeader) &&
      this.replica.contact.silenceMs < this.#options.limits.leaderlessMaxMs
    );
  }

  /**
   * Whether clients can be served: the member has its cluster's state, knows the leader, and has a
   * healthy disk.
   */
  get ready(): boolean {
    if (this.leader === undefined || this.replica.isRemoved || this.isStalled) return false;
    return this.#options.role === "witness" || (this.holdsState && !this.isWithheld);
  }

  submit(write: OfferedWrite): boolean {
    return this.replica.submit(this.tier.awaiting?.(write) ?? write);
  }

  get readRate(): number | undefined {
    const isCurrent = this.ready && this.serving && this.ageMs(this.place.cluster) < behindMs;
    return isCurrent ? this.#balance?.rate : undefined;
  }

  get retryAfterMs(): number {
    return this.replica.retryAfterMs;
  }

  ageMs(cluster: string, path?: string): number {
    const { tree, contact } = this.replica;
    const own = cluster === this.place.cluster;
    const index = own ? tree.appliedIndex : (tree.cursors().get(cluster)?.index ?? 0);
    return contact.freshness.ageMs(cluster, index, this.#options.clock.nowMs(), path);
  }

  backendAges(cluster: string, index: number): readonly IBackendAge[] {
    return this.replica.contact.freshness.backends(cluster, this.#options.clock.nowMs(), index);
  }

  get quorumAgeMs(): number | undefined {
    return this.replica.contact.quorumAgeMs;
  }

  reach(cursor: Position): number {
    return this.replica.contact.coverage.reach(cursor);
  }

  isCutOff(group: string): boolean {
    return this.tier.isCutOff?.(group) ?? false;
  }

  isReturning(): boolean {
    return this.tier.isReturning?.() ?? false;
  }

  backendsIn(path: string): readonly AttachedBackend[] {
    return this.tier.backendsIn?.(path) ?? [];
  }

  onZones(): void {
    this.feed.onZones();
    this.tier.onZones?.();
  }

  get vouches(): boolean {
    const { contact } = this.replica;
    return contact.vouches && this.tree.appliedIndex >= contact.catchUpIndex;
  }

  tracedSince(from: number, ownOnly: boolean): readonly TracedChange[] {
    return this.replica.traced?.since(from, ownOnly) ?? [];
  }

  touch(session: number): void {
    this.replica.contact.liveness.touch(session, this.#options.clock.nowMs());
  }

  forgetSession(session: number): void {
    this.replica.contact.liveness.forget(session);
  }

  askSilence(...question: Parameters<Replica["askSilence"]>): void {
    this.replica.askSilence(...question);
  }

  silenceMs(session: number): number {
    return this.replica.contact.liveness.silenceMs(session, this.#options.clock.nowMs());
  }

  /** The services of this member. */
  services(): GroupServices {
    const { place, incarnation, replica } = this;
    const identity = { cluster: place.cluster, incarnation, node: place.node };
    const peer: PeerMember = {
      identity,
      handler: replica.input,
      birth: this.#options.storage.member.birth,
      onOtherBirth: (hello) => this.#admission.onOtherBirth(hello, this.platform),
      isNew: () => !this.#admission.admitted,
      onForeignPeer: () => (this.#strangers += 1),
      meet: (from, birth) => this.#meet(from, birth),
      hasLeft: (node) => replica.hasLeft(node),
      regionOf: (node) => this.#membership.topology.find((each) => each.node === node)?.region,
      onHello: (from, address) => this.#locations.hear(from, address),
    };
    const peers = new Map([[place.cluster, peer]]);
    const admin = {
      status: async (caller: Caller) => {
        await prepareDigest(this.tree, this.clock);
        const status = this.status();
        const backends = shownBackends(this.tree, caller.identities ?? [], status.backends ?? []);
        return { ...status, backends, backups: backupsFor(this, caller) };
      },
      topology: () => topologyResponse(this.topology, this.tree),
      transferLeadership: this.#transfer.transfer.bind(this.#transfer),
      membership: this.#membership,
    };
    if (this.#options.role === "witness") return { peers, admin };
    const roster = new SessionRoster(this, this.#options.log, this.clock);
    return {
      peers,
      admin: {
        ...admin,
        roster,
        ...(this.work && { stores: this.work.stores }),
        quotas: (caller) => quotasResponse(this.tree, caller),
        raiseRevisions: ({ above }) => raiseRevisions(this, this.sessions.pipeline, above),
        backups: backupHandlers(this, this.sessions.pipeline),
      },
      coordination: this.sessions.handlers(),
      changes: { follow: (stream, caller) => this.feed.accept(stream, caller) },
    };
  }

  /**
   * Notifies the other members that this member is online. Call this once the services are
   * reachable.
   */
  greet(): void {
    this.#admission.greet();
  }

  /** The status report of this member. */
  status(): Encodable<IStatusResponse> {
    const { version } = this.#options;
    const { role: current, group } = this.#membership.self ?? this.#options;
    // The topology calls every learner of a region an observer, also one that is meant to vote.
    const role = current === "regional-observer" ? this.#options.role : current;
    const uptimeMs = Math.floor(this.#options.clock.nowMs() - this.#startedAtMs);
    const memoryBytes = this.#options.memoryBytes();
    const loopDelay = this.#options.loopDelay?.();
    const admission = this.#admission.waitsFor;
    const strangers = this.#strangers;
    const process = { uptimeMs, memoryBytes, ...loopFields(loopDelay) };
    const lacking = [...this.lacking];
    const { laggingMembers } = this.#abilities;
    const told = { version, admission, strangers, lacking, laggingMembers };
    const clockAheadMs = Math.round(this.clock.ownMs() - this.clock.wallMs());
    const { damagesFound } = this.#files;
    const facts = { role, group, clockAheadMs, ...told, damagesFound, ...process };
    return memberStatus(this, facts);
  }

  /** Transfers leadership, if this member is the leader; see `LeadershipTransfer`. */
  async handOver(leaving: readonly string[] = []): Promise<void> {
    await this.#transfer.handOver(leaving, this.health.poorLeaders);
  }

  /** Passes the lead and the callers to other members, before `stop`. */
  async retire(leaving: readonly string[] = []): Promise<void> {
    await this.handOver(leaving);
    await this.#transfer.drain();
  }

  /** Stops the member. Its storage may be closed afterwards. */
  stop(): void {
    this.#admission.stop();
    this.#files.stop();
    this.#comparison.stop();
    this.work?.stop();
    this.others.close();
    this.#balance?.stop();
    this.#transfer.stop();
    this.#membership.stop();
    this.sessions.stop();
    this.feed.stop();
    this.replica.stop();
  }

  /** Refuses a removed member, even if it returns with an empty disk. */
  async #meet(from: string, birth: string): ReturnType<BirthCheck["answer"]> {
    if (this.replica.hasLeft(from)) return { outcome: MeetOutcome.OTHER_BIRTH };
    const leftOut = this.#membership.leftOut(from);
    const removed = [...new Set([...this.replica.departed, ...leftOut])];
    if (leftOut.includes(from)) return { outcome: MeetOutcome.LEFT_OUT };
    this.replica.input.onPeerBack(from);
    const answer = await this.#admission.answer(from, birth);
    return { ...answer, removed, isFounded: this.replica.status().commitIndex > 0 };
  }

  async #introduce(to: string, birth: string): Promise<IMeetResponse> {
    const answer = await this.replica.peers.meet(to, birth);
    this.#options.onMet?.(answer);
    return answer;
  }

  /** Passes the members that joined after the settings were written to `BirthCheck`. */
  #acquaint(): void {
    const { configuration } = this.replica;
    if (configuration === this.#acquainted || !this.#admission.admitted) return;
    this.#acquainted = configuration;
    this.#admission.know(membersOf(configuration));
  }

  /** Logs once that this member was removed and can be stopped. */
  #rest(): void {
    if (this.#isFarewellSaid || !this.replica.isRemoved) return;
    this.#isFarewellSaid = true;
    const { cluster, node } = this.place;
    const text = "this member was removed from its cluster and is idle; it can be shut down";
    this.#options.log.warn({ cluster, member: node }, text);
    if (this.replica.hasLeft(node)) return;
    // This member missed its removal, so its clients may be reading an abandoned history.
    this.#dismissReaders();
  }

  #dismissReaders(): void {
    this.sessions.drain(notAdmitted(this));
    this.feed.onRestored();
  }
}
