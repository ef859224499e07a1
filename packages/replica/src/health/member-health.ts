import type { NodeId } from "@meridian/consensus";
import { type Alarm, type AlarmKind, alarmOf, type Clock, type Log } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import type { IGrowthBound } from "@meridian/wire";
import type { Replica } from "../replica.ts";
import {
  ampleCapacity,
  type Capacity,
  growthBounds,
  measure,
  type MemoryBudget,
} from "./capacity.ts";
import { ClusterAlarms, fullDisk, healthy, type Verdict } from "./cluster-alarms.ts";

/**
 * The capacity is measured on every sweep, and also after this many bytes of entries have been
 * applied.
 */
const measuredBytes = 256 * 1024;
const unlimited: MemoryBudget = { heapBytes: Infinity, totalBytes: Infinity };

/** The dependencies of `MemberHealth`. */
export interface HealthOptions {
  readonly place: { readonly node: NodeId; readonly cluster: string };
  readonly storage: Pick<Storage, "space" | "damage">;
  readonly memoryBudget?: MemoryBudget | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Transfers leadership to a voter that is not in `unfit`. */
  readonly handOver: (unfit: readonly NodeId[]) => Promise<void>;
}

/**
 * Monitors a member's disk and memory. Alarms are sent to the leader in the member's reports, and
 * the responses carry the leader's verdict. A leader that is, or soon will be, unable to write to
 * disk transfers leadership if the other voters can continue without it.
 */
export class MemberHealth {
  /** The member's own alarms. */
  alarms: readonly Alarm[] = [];
  capacity: Capacity = ampleCapacity;
  /** The cluster's write restrictions, as far as this member knows. */
  verdict: Verdict = healthy;
  readonly #replica: Replica;
  readonly #options: HealthOptions;
  readonly #members: ClusterAlarms;
  #kinds: readonly AlarmKind[] = [];
  #measuredAtBytes = 0;
  #isHandingOver = false;

  constructor(replica: Replica, options: HealthOptions) {
    this.#replica = replica;
    this.#options = options;
    this.#members = new ClusterAlarms(options.place.cluster);
    replica.contact.health = {
      alarms: () => this.#kinds,
      onAlarms: (from, kinds) => {
        this.#members.hear(from, kinds, options.clock.nowMs());
        if (kinds.length > 0) this.#decide();
        return this.verdict.refusal ?? "";
      },
      onVerdict: (refusal) => {
        this.verdict = refusal === "" ? healthy : { refusal, isExhausted: false };
      },
    };
    replica.listen({
      onSweep: () => this.#look(),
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
    const { disk, memory } = this.capacity;
    const kinds: AlarmKind[] = replica.isDiskFailing ? ["disk-stalled"] : [];
    if (disk !== "ample") kinds.push(`disk-${disk}`);
    if (memory !== "ample") kinds.push(`memory-${memory}`);
    if (storage.damage !== undefined) kinds.push("files-damaged");
    const hadAlarms = this.#kinds.length > 0;
    if (hadAlarms || kinds.length > 0) this.#raise(kinds);
    if (replica.isLeader) this.#decide();
    else if (hadAlarms || kinds.length > 0) replica.report();
  }

  #raise(kinds: readonly AlarmKind[]): void {
    const { place, log } = this.#options;
    const ended = this.#kinds.filter((kind) => !kinds.includes(kind));
    this.alarms = kinds.map((kind) => alarmOf(kind, place.node));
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
