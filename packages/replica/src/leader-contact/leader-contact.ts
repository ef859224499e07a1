import type { Random } from "@meridian/consensus";
import type { LivenessAnswer, LivenessReport, OriginAge, TakenPosition } from "@meridian/transport";
import { ageMaxMs, type Clock, Freshness, SteadyClock, type Timings } from "@meridian/serving";
import type { IMemoryBounds, IRoundDigest } from "@meridian/wire";
import { ClusterTime, sameMs } from "./cluster-time.ts";
import { LeaseClock } from "./lease-clock.ts";
import { MirrorCoverage } from "./mirror-coverage.ts";
import { SilenceQuestions } from "./silence-questions.ts";
import type { ReplicaTiming } from "../replica-options.ts";
import { contactMaxMs, mandateMaxMs, SessionLiveness } from "../session-expiry/session-liveness.ts";

/**
 * Minimum interval between exchanges with the leader. They are piggybacked on heartbeats, which
 * become more frequent with strict reads.
 */
export const contactMsMin = 125;
/** Maximum interval between exchanges with the leader when there are no heartbeats. */
export const contactMsMax = 350;
const noReports: readonly [] = [];

/** The disk and memory alarms in an exchange between the leader and a member. */
interface HealthExchange {
  /** Returns the kinds of this member's active alarms. */
  alarms(): readonly string[];
  /** Returns this member's bounds, unless it has none. */
  memory(): IMemoryBounds | undefined;
  /**
   * On the leader: records the alarms and bounds of a member. Returns the reason writes that add
   * data are refused, or "".
   */
  onReport(from: string, report: LivenessReport): string;
  /** On a follower: receives the leader's verdict and bounds. */
  onAnswer(answer: LivenessAnswer): void;
  /** On the leader: returns the bounds of the smallest member, unless there are none. */
  smallestMemory(): IMemoryBounds | undefined;
  /** On the leader: see `Verdict`. */
  hasReserve(): boolean;
}

/** The digests in an exchange between the leader and a member; see `Comparison`. */
interface DigestExchange {
  readonly unjudged: IRoundDigest | undefined;
  readonly isDisputed: boolean;
  onCopy(): void;
  judge(member: string, digest: IRoundDigest): IRoundDigest | undefined;
  hear(answer: LivenessAnswer): void;
}

/**
 * The state that the leader and the other members exchange several times a second: which sessions
 * are alive, and how old the data of each cluster may be. The responses also prove that the leader
 * is reachable.
 */
export class LeaderContact {
  /** Called with the durations from a report to the leader's answer. */
  onRoundTrip: (ms: number) => void = () => {};
  /** The latest of them or, on the leader, the latest time that a quorum took to confirm it. */
  roundMs = 0;
  readonly liveness: SessionLiveness;
  readonly questions: SilenceQuestions = new SilenceQuestions();
  /** Ages of the cluster's own state and of its mirrors, as far as this member knows. */
  readonly freshness: Freshness;
  /** How much of each origin's history the mirrors cover. */
  readonly coverage: MirrorCoverage = new MirrorCoverage();
  /** On the leader: ages of its mirrors, for the other members. Set by the regional tier. */
  ages: () => readonly OriginAge[] = () => [];
  /**
   * How far other regions have persisted this cluster's log, if zones require it. Set by the
   * regional tier on the leader, and sent to the other members.
   */
  taken: readonly TakenPosition[] = [];
  /** Called when a follower has learned new positions. */
  onTaken: () => void = () => {};
  /** Called with the marks that another member has passed on. */
  onMarks: (marks: NonNullable<LivenessAnswer["marks"]>) => void = () => {};
  /** Log formats that this member can read and the cluster does not use yet. */
  abilities: () => readonly string[] = () => [];
  /** On the leader: called when a member reports the formats that it can read. */
  onAbilities: (from: string, told: readonly string[]) => void = () => {};
  /** Exchanges alarms. Undefined until `MemberHealth` sets it. */
  health: HealthExchange | undefined;
  /** Exchanges digests. Undefined until `Comparison` sets it. */
  comparison: DigestExchange | undefined;
  /** The region's partition state as a number, as decided by the leader. */
  partitionState = 0;
  /** Index up to which witnesses may drop the log. */
  safeIndex = 0;
  /** The highest `Tree.residueIndex` that a leader has reported. */
  residueIndex = 0;
  /** The leader's commit index from the first append received since startup. */
  firstCommit: number | undefined;
  /**
   * The index to apply before vouching. Sessions may have ended while this member was out of
   * contact, and the leader's response can arrive long before the entries that say so.
   */
  catchUpIndex = 0;
  readonly #cluster: string;
  readonly #incarnation: number;
  readonly #clock: Clock;
  readonly #time: ClusterTime | undefined;
  /** The clock for leases. */
  readonly lease: LeaseClock;
  /**
   * An offset added to every timestamp sent. It prevents a response to an earlier run of this node,
   * which had a different clock origin, from being mistaken for a response to this run.
   */
  readonly #lifeMs: number;
  readonly #startedAtMs: number;
  /** Member reports to respond to at the end of the turn. */
  readonly #reports = new Map<string, LivenessReport>();
  /** Time of this member's last exchange with the leader or the followers. */
  #keptAtMs = -Infinity;
  #leads = false;
  /** Start of this member's latest campaign. */
  #campaignedAtMs: number | undefined;
  /** On the leader: until when it has run without a pause in which it could have been deposed. */
  #contactAtMs: number;
  /** How long a quorum's confirmation of this member as the leader lasts. */
  readonly #mandateMs: number;
  /** Until when the leader's mandate is known to last. Later contact with it renews no session. */
  #mandateUntilMs = -Infinity;
  /** Whether this process has been the leader, or has received a response from one. */
  #hadContact = false;
  /** The leader's timestamp in its last response, minus the local time at which that arrived. */
  #echoOffsetMs: number | undefined;

  constructor(
    {
      cluster,
      incarnation,
      timing,
    }: {
      readonly cluster: string;
      readonly incarnation: number;
      readonly timing: ReplicaTiming;
    },
    clock: Clock,
    random: Random,
  ) {
    const { tickMs, leaseTicks, stepDownTicks = leaseTicks } = timing;
    this.liveness = new SessionLiveness(stepDownTicks * tickMs);
    this.#mandateMs = Math.min(leaseTicks * tickMs, mandateMaxMs);
    this.#cluster = cluster;
    this.#incarnation = incarnation;
    this.#clock = clock;
    this.freshness = new Freshness(clock);
    this.lease = new LeaseClock(clock);
    this.#time = clock instanceof SteadyClock ? new ClusterTime(clock) : undefined;
    this.#lifeMs = Math.floor(random() * 2 ** 40);
    this.#startedAtMs = Math.floor(clock.nowMs());
    this.#contactAtMs = this.#startedAtMs;
  }

  /** Time since this member last confirmed that it can reach a leader, or 0 if it is the leader. */
  get silenceMs(): number {
    return this.#leads ? 0 : this.#clock.nowMs() - this.#contactAtMs;
  }

  /** Time since the newest read index was requested. Undefined until one has been confirmed. */
  get proofAgeMs(): number | undefined {
    const proof = this.freshness.newest(this.#cluster);
    return proof && this.#clock.nowMs() - proof.asOfMs;
  }

  /**
   * Time since a quorum last confirmed the leader. A read index may wait for a large entry to cross
   * a slow link, while the heartbeats that extend the mandate go on.
   */
  get quorumAgeMs(): number | undefined {
    const { proofAgeMs } = this;
    const mandateAgeMs = this.#clock.nowMs() - (this.#mandateUntilMs - this.#mandateMs);
    return proofAgeMs === undefined ? undefined : Math.min(proofAgeMs, mandateAgeMs);
  }

  /**
   * Whether clients may treat this member's responses as proof that their sessions are alive. False
   * until its first report after startup, because the leader does not extend session timeouts to
   * cover that period. False after a pause of the leader's process, or once its mandate has run
   * out, until a quorum confirms it.
   */
  get vouches(): boolean {
    return this.#isInContact && this.#clock.nowMs() - this.#mandateUntilMs <= contactMaxMs;
  }

  get #isInContact(): boolean {
    return this.#hadContact && this.#clock.nowMs() - this.#contactAtMs <= contactMaxMs;
  }

  /**
   * Records that the process is running. Call this several times a second. `confirmedMs` is
   * `Raft.confirmedMs`, a time on the clock for leases.
   */
  onSweep(nowMs: number, confirmedMs?: number): void {
    if (this.#leads && this.#isInContact) this.#contactAtMs = nowMs;
    if (confirmedMs !== undefined) {
      this.#extendMandate(nowMs - (this.lease.nowMs() - confirmedMs) + this.#mandateMs);
    }
    this.sweepQuestions(nowMs);
  }

  /** Whether the last contact was at least `againMs` ago. If so, records a contact now. */
  isDue(againMs: number): boolean {
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#keptAtMs < againMs) return false;
    this.#keptAtMs = nowMs;
    return true;
  }

  /** Called before this member requests votes. Even late votes confirm it only as of now. */
  onCampaign(): void {
    this.#campaignedAtMs = this.#clock.nowMs();
  }

  /** Called when this member gains or loses leadership. */
  lead(leads: boolean): void {
    if (this.#leads === leads) return;
    const nowMs = this.#clock.nowMs();
    if (leads || this.#isInContact) this.#contactAtMs = nowMs;
    this.#leads = leads;
    this.#hadContact = true;
    if (leads) this.#extendMandate((this.#campaignedAtMs ?? nowMs) + this.#mandateMs);
    if (leads) this.liveness.lead(nowMs);
    else this.liveness.follow();
  }

  /** On a follower: builds the report for the leader. */
  report(applied: number): LivenessReport {
    const sentAtMs = Math.floor(this.#clock.nowMs()) + this.#lifeMs;
    const wallMs = this.#time?.ownMs ?? 0;
    const abilities = this.abilities();
    const asked = this.questions.report();
    const alarms = this.health?.alarms() ?? [];
    const sessions = this.liveness.report();
    const offsetMs = this.#echoOffsetMs;
    const echoMs = offsetMs === undefined ? 0 : Math.floor(this.#clock.nowMs() + offsetMs);
    const digest = this.comparison?.unjudged;
    const memory = this.health?.memory();
    return {
      sessions,
      sentAtMs,
      applied,
      wallMs,
      echoMs,
      abilities,
      asked,
      alarms,
      digest,
      memory,
    };
  }

  /**
   * Fails the queries whose deadline is before `untilMs`, and settles all queries if this member is
   * the leader.
   */
  sweepQuestions(untilMs: number): void {
    this.questions.sweep(untilMs, (session) => {
      return this.#leads ? this.liveness.silenceMs(session, this.#clock.nowMs()) : undefined;
    });
  }

  /** Buffers a member's report until the end of the turn. */
  hear(from: string, report: LivenessReport): void {
    this.#reports.set(from, report);
  }

  /** Removes and returns the newest report of each member. */
  takeReports(): readonly (readonly [from: string, report: LivenessReport])[] {
    // Most turns have no reports.
    if (this.#reports.size === 0) return noReports;
    const reports = [...this.#reports];
    this.#reports.clear();
    return reports;
  }

  /** On the leader: processes a member's report and returns the response. */
  answerTo(
    member: string,
    report: LivenessReport,
    safeIndex: number,
    exists: (session: number) => boolean,
  ): LivenessAnswer {
    this.liveness.heard(member, report.sessions, this.#clock.nowMs(), exists);
    this.onAbilities(member, report.abilities ?? []);
    const { sentAtMs } = report;
    const answeredAtMs = this.#compareClock(member, report);
    const wallMs = this.#time?.nowMs ?? 0;
    const { partitionState } = this;
    const ages = [...this.#ownAge(), ...this.ages()].map((age) => {
      const backends = this.freshness.backends(age.origin, this.#clock.nowMs());
      return backends.length === 0 ? age : Object.assign({ backends }, age);
    });
    const silences = (report.asked ?? []).map((session) => {
      return { session, ms: Math.ceil(this.liveness.silenceMs(session, this.#clock.nowMs())) };
    });
    const growthRefusal = this.health?.onReport(member, report) ?? "";
    const answer = {
      sentAtMs,
      answeredAtMs,
      wallMs,
      ages,
      partitionState,
      safeIndex,
      silences,
      growthRefusal,
      memory: this.health?.smallestMemory(),
      digest: report.digest && this.comparison?.judge(member, report.digest),
      overdueMs: Math.max(0, Math.ceil(this.#clock.nowMs() - this.#mandateUntilMs)),
      hasReserve: growthRefusal !== "" && this.health?.hasReserve() === true,
    };
    return this.taken.length === 0 ? answer : { ...answer, taken: this.taken };
  }

  /** Handles what a member has sent as a response. Of any but the leader's, only marks count. */
  take(answer: LivenessAnswer, isOfLeader: boolean, sender?: { roundTrips: Timings }): void {
    if (answer.marks?.length) this.onMarks(answer.marks);
    if (!isOfLeader) return;
    this.comparison?.hear(answer);
    this.onAnswer(answer, sender?.roundTrips);
  }

  /** On a follower: handles the leader's response. */
  onAnswer(answer: LivenessAnswer, roundTrips?: Timings): void {
    if (answer.taken !== undefined && answer.taken.length > 0) {
      this.taken = answer.taken;
      this.onTaken();
    }
    const reportedAtMs = answer.sentAtMs - this.#lifeMs;
    if (reportedAtMs < this.#startedAtMs || reportedAtMs > this.#clock.nowMs()) return;
    this.roundMs = this.#clock.nowMs() - reportedAtMs;
    roundTrips?.add(this.roundMs);
    this.onRoundTrip(this.roundMs);
    this.#onContact(reportedAtMs, answer);
    const { wallMs = 0, answeredAtMs = 0 } = answer;
    if (wallMs > 0) this.#time?.follow(wallMs, reportedAtMs);
    this.#echoOffsetMs = answeredAtMs > 0 ? answeredAtMs - this.#clock.nowMs() : undefined;
    this.liveness.confirmed(reportedAtMs);
    this.questions.answer(reportedAtMs, answer);
    this.#noteAges(answer, reportedAtMs);
    this.partitionState = answer.partitionState;
    this.safeIndex = answer.safeIndex;
    this.residueIndex = Math.max(this.residueIndex, answer.residueIndex ?? 0);
    this.health?.onAnswer(answer);
  }

  #noteAges({ ages }: LivenessAnswer, reportedAtMs: number): void {
    for (const { origin, incarnation, index, ageMs, covers, backends = [] } of ages) {
      this.freshness.note(origin, index, reportedAtMs - ageMs, reportedAtMs);
      this.freshness.noteBackends(origin, backends, reportedAtMs);
      this.coverage.note({ cluster: origin, incarnation, index }, covers);
    }
  }

  /** Records a read index response: `index` covers everything that was committed at `askedAtMs`. */
  onProof(index: number, askedAtMs: number): void {
    this.freshness.note(this.#cluster, index, askedAtMs);
    if (!this.#leads) return;
    this.roundMs = this.#clock.nowMs() - askedAtMs;
    this.#contactAtMs = Math.max(this.#contactAtMs, askedAtMs);
    this.#extendMandate(askedAtMs + this.#mandateMs);
  }

  #extendMandate(untilMs: number): void {
    this.#mandateUntilMs = Math.max(this.#mandateUntilMs, untilMs);
  }

  #onContact(atMs: number, { ages, overdueMs = 0 }: LivenessAnswer): void {
    const committed = ages.find(({ origin }) => origin === this.#cluster)?.index ?? 0;
    if (!this.vouches) this.catchUpIndex = Math.max(this.catchUpIndex, committed);
    this.#contactAtMs = Math.max(this.#contactAtMs, atMs);
    this.#extendMandate(atMs - overdueMs);
    this.#hadContact = true;
  }

  /** Records a member's clock. Returns a timestamp for it to echo if the clock seems off, or 0. */
  #compareClock(member: string, { wallMs = 0, echoMs = 0 }: LivenessReport): number {
    if (wallMs === 0) return 0;
    const seemsOff = this.#time?.hear(
      member,
      wallMs,
      echoMs > 0 ? this.#echoed(echoMs) : -Infinity,
    );
    return seemsOff === true ? Math.floor(this.#clock.nowMs()) + this.#lifeMs : 0;
  }

  /**
   * The local time before which a report with this echo cannot have been made, or -Infinity if the
   * echo is not of this process. A faster clock on the follower may put it slightly in the future.
   */
  #echoed(echoMs: number): number {
    const atMs = echoMs - this.#lifeMs;
    const nowMs = this.#clock.nowMs();
    const isOwn = atMs >= this.#startedAtMs && atMs <= nowMs + sameMs;
    return isOwn ? Math.min(atMs, nowMs) : -Infinity;
  }

  /**
   * Returns how long ago the leader last confirmed that its state was current. The commit index
   * alone proves nothing: another member may already be the leader, and a new leader does not know
   * what its predecessor committed.
   */
  #ownAge(): readonly OriginAge[] {
    const proof = this.freshness.newest(this.#cluster);
    if (proof === undefined) return [];
    const ageMs = Math.min(Math.ceil(this.#clock.nowMs() - proof.asOfMs), ageMaxMs);
    const { index } = proof;
    return [{ origin: this.#cluster, incarnation: this.#incarnation, index, ageMs, covers: index }];
  }
}
