import type { NodeId } from "@meridian/consensus";
import {
  type Alarm,
  type AlarmKind,
  alarmOf,
  type Clock,
  type Log,
  silentMs,
} from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import { Delays } from "@meridian/transport";
import type { IGrowthBound } from "@meridian/wire";
import {
  boundsOf,
  type MemoryBounds,
  SmallestMemory,
  unbounded,
} from "../proposals/memory-bounds.ts";
import type { Replica } from "../replica.ts";
import {
  ampleCapacity,
  type Capacity,
  growthBounds,
  measure,
  type MemoryBudget,
} from "./capacity.ts";
import { ClusterAlarms, fullDisk, healthy, type Verdict } from "./cluster-alarms.ts";
import type { SitePace } from "./site-pace.ts";

/**
 * The capacity is measured on every sweep, and also after this many bytes of entries have been
 * applied.
 */
const measuredBytes = 256 * 1024;
/** Alarms that make a member a poor choice as the leader. */
const poorLeader: readonly string[] = [
  ...fullDisk,
  "disk-slow",
  "site-slow",
  "data-differs",
  "value-lost",
];
/** What a successor should have, by the cause of a handover. */
const better = { disk: "a faster disk", site: "a faster site", value: "all its values" };
/** Bounds of the pause between a member's handovers for slowness, or for a lost value. */
const rests = { minMs: 60_000, maxMs: 3_600_000, growth: 2 };
/** The pause after a failed handover of a leader that has lost a value. */
const retryMs = 5_000;
/** The space of deleted files shows within this time. */
const crowdedMs = 2_000;
const unlimited: MemoryBudget = { heapBytes: Infinity, totalBytes: Infinity };

/** The dependencies of `MemberHealth`. */
export interface HealthOptions {
  readonly place: { readonly node: NodeId; readonly cluster: string };
  readonly role: string;
  readonly storage: Pick<Storage, "space" | "damage" | "member" | "recordSmallestMemory">;
  readonly comparison: { readonly alarm: AlarmKind | undefined; readonly isWrong: boolean };
  readonly memoryBudget?: MemoryBudget | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Transfers leadership to a voter that is not in `unfit`. Resolves with whether it tried. */
  readonly handOver: (unfit: readonly NodeId[]) => Promise<boolean>;
}

/**
 * Monitors a member's disk and memory. Alarms are sent to the leader in the member's reports, and
 * the responses carry the leader's verdict. A leader that is, or soon will be, unable to write to
 * disk transfers leadership if the other voters can continue without it. So does a leader whose
 * disk or site stays slow, or that has lost a value.
 */
export class MemberHealth {
  /** The member's own alarms. */
  alarms: readonly Alarm[] = [];
  capacity: Capacity = ampleCapacity;
  /** The cluster's write restrictions, as far as this member knows. */
  verdict: Verdict = healthy;
  readonly site: SitePace;
  readonly #replica: Replica;
  readonly #options: HealthOptions;
  readonly #members: ClusterAlarms;
  readonly #memory: SmallestMemory;
  #kinds: readonly AlarmKind[] = [];
  #measuredAtBytes = 0;
  #hadRoomAtMs = -Infinity;
  #isHandingOver = false;
  readonly #slowRest = { untilMs: -Infinity, delays: new Delays(rests) };
  readonly #valueRest = { untilMs: -Infinity, delays: new Delays(rests) };

  constructor(replica: Replica, options: HealthOptions, site: SitePace) {
    this.site = site;
    this.#replica = replica;
    this.#options = options;
    this.#members = new ClusterAlarms(options.place.cluster);
    const memory = new SmallestMemory(options.place.node, options.storage.member.smallestMemory);
    this.#memory = memory;
    replica.contact.health = {
      alarms: () => this.#kinds,
      memory: () => reported(memory.own),
      smallestMemory: () => reported(replica.proposals.bounds),
      onReport: (from, { alarms: kinds = [], memory: bounds }) => {
        if (memory.hear(from, bounds)) this.#fitProposals();
        this.#members.hear(from, kinds, options.clock.nowMs());
        if (kinds.length > 0) this.#decide();
        return this.verdict.refusal ?? "";
      },
      hasReserve: () => this.verdict.hasReserve === true,
      onAnswer: ({ growthRefusal: refusal = "", hasReserve = false, memory: bounds }) => {
        if (memory.follow(bounds)) this.#fitProposals();
        replica.proposals.isUnguarded = bounds === undefined && memory.own !== unbounded;
        this.verdict = refusal === "" ? healthy : { refusal, isExhausted: false, hasReserve };
      },
    };
    replica.listen({
      onSweep: () => {
        site.check();
        this.#look();
        this.#heedSite();
      },
      onTurnEnd: () => {
        if (replica.appliedBytes - this.#measuredAtBytes >= measuredBytes) this.#look();
      },
    });
    this.#look();
  }

  /** Whether the member's disk has not completed a write for several seconds. */
  get isStalled(): boolean {
    return this.#kinds.includes("disk-stalled");
  }

  /** On the leader: the members with a poor disk, a slow site, or data that differs. */
  get poorLeaders(): readonly NodeId[] {
    return this.#members.having(
      poorLeader,
      this.#replica.configuration,
      this.#options.clock.nowMs(),
    );
  }

  /** The bounds at which this member refuses growth. */
  get bounds(): readonly IGrowthBound[] {
    const { footprint, nodeCount } = this.#replica.tree;
    const { storage, memoryBudget = unlimited } = this.#options;
    return growthBounds(footprint, nodeCount, storage.space(), memoryBudget);
  }

  #look(): void {
    const replica = this.#replica;
    const { storage, memoryBudget = unlimited } = this.#options;
    this.#measuredAtBytes = replica.appliedBytes;
    this.capacity = measure(replica.tree.footprint, storage.space(), memoryBudget, this.capacity);
    replica.fit(this.capacity);
    this.#fitProposals();
    if (replica.tree.versions.total.bytes > 0) this.#fitHistory();
    const kinds = this.#present();
    const hadAlarms = this.#kinds.length > 0;
    if (hadAlarms || kinds.length > 0) this.#raise(kinds);
    if (replica.isLeader) this.#decide();
    else if (hadAlarms || kinds.length > 0) replica.report();
    if (replica.diskPace.state === "lasting" && replica.isLeader) this.#leaveSlowDisk();
    // Such a leader cannot rebuild a member, and is not rebuilt itself while that one is missing.
    if (kinds.includes("value-lost") && replica.isLeader) void this.#leave("value");
  }

  #fitProposals(): void {
    const { memoryBudget, role, storage, log } = this.#options;
    const { proposals, configuration } = this.#replica;
    // A witness has no tree.
    if (memoryBudget !== undefined && role !== "witness") this.#memory.own = boundsOf(memoryBudget);
    const least = this.#memory.among(configuration);
    proposals.fit(least);
    const news = role === "witness" ? undefined : this.#memory.toStore(least);
    if (news === undefined) return;
    storage.recordSmallestMemory(news.bounds).catch((error: unknown) => {
      log.warn({ error: String(error) }, "cannot store the memory of the smallest member");
    });
  }

  /** Dropped revisions never return, so the disk must have lacked room for a while. */
  #fitHistory(): void {
    const { versions } = this.#replica.tree;
    const { historyRoom } = this.capacity;
    const nowMs = this.#options.clock.nowMs();
    if (versions.total.bytes <= historyRoom.bytes) this.#hadRoomAtMs = nowMs;
    const isLasting = nowMs - this.#hadRoomAtMs >= crowdedMs;
    versions.fit(isLasting ? historyRoom : { ...historyRoom, bytes: Infinity });
  }

  /** The kinds of alarms whose conditions hold now. */
  #present(): readonly AlarmKind[] {
    const replica = this.#replica;
    const { storage, comparison } = this.#options;
    const { disk, memory } = this.capacity;
    const kinds: AlarmKind[] = replica.isDiskFailing ? ["disk-stalled"] : [];
    if (replica.diskPace.state !== "sound") kinds.push("disk-slow");
    if (disk !== "ample") kinds.push(`disk-${disk}`);
    if (memory !== "ample") kinds.push(`memory-${memory}`);
    if (this.site.finding !== undefined) kinds.push("site-slow");
    if (storage.damage !== undefined) kinds.push("files-damaged");
    if (replica.tree.versions.limited.length > 0) kinds.push("revisions-dropped");
    const { alarm } = comparison;
    return alarm === undefined ? kinds : [...kinds, alarm];
  }

  /** Hands over if a quorum has sound disks; otherwise writes would be as slow under any leader. */
  #leaveSlowDisk(): void {
    const { configuration } = this.#replica;
    const nowMs = this.#options.clock.nowMs();
    if (this.#members.hasQuorumWithout(poorLeader, configuration, nowMs)) void this.#leave("disk");
  }

  /** Keeps the lead away from a slow site, unless it is held there or no other site takes it. */
  #heedSite(): void {
    const { configuration, contact, isLeader } = this.#replica;
    const isUnfit = this.site.finding !== undefined && configuration.heldBy === undefined;
    const { isWrong } = this.#options.comparison;
    this.#replica.abstains = (isUnfit || isWrong) && contact.silenceMs < silentMs;
    if (isUnfit && isLeader) void this.#leave("site");
  }

  /** The pause between handovers doubles, as the load of leading may slow each leader in turn. */
  async #leave(cause: keyof typeof better): Promise<void> {
    const { clock, log, handOver } = this.#options;
    const nowMs = clock.nowMs();
    const rest = cause === "value" ? this.#valueRest : this.#slowRest;
    if (this.#isHandingOver || nowMs < rest.untilMs) return;
    this.#isHandingOver = true;
    const neighbours = cause === "site" ? this.site.neighbours : [];
    const hasTried = await handOver([...this.poorLeaders, ...neighbours]);
    this.#isHandingOver = false;
    if (!hasTried) return;
    // The chosen voter may be the one that has just died, and needs its rebuild.
    if (cause === "value" && this.#replica.isLeader) {
      rest.untilMs = nowMs + retryMs;
      return;
    }
    // The links may be too poor for a transfer. The other sites then elect among themselves.
    if (cause === "site" && this.site.finding !== undefined) this.#replica.stepDown();
    if (nowMs - rest.untilMs >= rests.maxMs) rest.delays.reset();
    const forMs = rest.delays.nextMs();
    rest.untilMs = nowMs + forMs;
    const { leader } = this.#replica.soft;
    log.info({ leader, pauseMs: forMs }, `offered leadership to a voter with ${better[cause]}`);
  }

  #raise(kinds: readonly AlarmKind[]): void {
    const { place, log } = this.#options;
    const ended = this.#kinds.filter((kind) => !kinds.includes(kind));
    const { versions, stores } = this.#replica.tree;
    const limited = versions.limited.map((root) => stores.at(root)?.name ?? root).join(", ");
    this.alarms = kinds.map((kind) => {
      return alarmOf(kind, place.node, kind === "revisions-dropped" ? limited : this.site.finding);
    });
    for (const { kind, text } of this.alarms) {
      if (!this.#kinds.includes(kind)) log.warn({ alarm: kind }, text);
    }
    for (const alarm of ended) log.info({ alarm }, "alarm cleared");
    this.#kinds = kinds;
  }

  #decide(): void {
    const { place, clock, handOver } = this.#options;
    const { configuration } = this.#replica;
    const nowMs = clock.nowMs();
    const members = this.#members;
    members.hear(place.node, this.#kinds, nowMs);
    this.verdict = members.verdict(configuration, nowMs);
    if (this.#isHandingOver || (!this.isStalled && this.capacity.disk !== "exhausted")) return;
    const kinds = this.isStalled ? ["disk-stalled"] : fullDisk;
    if (!members.hasQuorumWithout(kinds, configuration, nowMs)) return;
    this.#isHandingOver = true;
    const unfit = members.having(kinds, configuration, nowMs);
    void handOver(unfit).finally(() => (this.#isHandingOver = false));
  }
}

function reported(bounds: MemoryBounds): MemoryBounds | undefined {
  return bounds === unbounded ? undefined : bounds;
}
