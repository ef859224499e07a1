import { type Configuration, membersOf, type NodeId, Quorum } from "@meridian/consensus";

/** A member that has not reported for this long counts as down. */
const reportMsMax = 3_000;

const fullMemory: readonly string[] = ["memory-full", "memory-exhausted"];
/** Alarms that indicate that a member's disk accepts no more data. */
export const fullDisk: readonly string[] = ["disk-full", "disk-exhausted", "disk-stalled"];

/** The effect of the members' alarms on their cluster. */
export interface Verdict {
  /** The reason the cluster rejects writes that add data, or undefined if it accepts them. */
  readonly refusal: string | undefined;
  /** Whether the cluster also has no room for changes from other clusters. */
  readonly isExhausted: boolean;
  /** Whether locks and elections may add data despite the refusal. */
  readonly hasReserve?: boolean;
}

/** The verdict on a cluster without alarms. */
export const healthy: Verdict = { refusal: undefined, isExhausted: false };

/**
 * Tracks the alarms of all members. Runs on the leader. Every member holds the whole tree, so a
 * single member that is out of memory blocks writes that add data. A full disk affects only its own
 * member, so such writes continue while a quorum has space.
 */
export class ClusterAlarms {
  readonly #cluster: string;
  readonly #reports = new Map<NodeId, { kinds: readonly string[]; atMs: number }>();
  /** When the last report with an alarm arrived. */
  #alarmedAtMs = -Infinity;

  constructor(cluster: string) {
    this.#cluster = cluster;
  }

  /** Records the alarms reported by a member, which may be the leader itself. */
  hear(node: NodeId, kinds: readonly string[], atMs: number): void {
    this.#reports.set(node, { kinds, atMs });
    if (kinds.length > 0) this.#alarmedAtMs = atMs;
  }

  /** Determines which writes the cluster still accepts. */
  verdict(configuration: Configuration, nowMs: number): Verdict {
    if (nowMs - this.#alarmedAtMs > reportMsMax) return healthy;
    const having = (kinds: readonly string[]) => this.having(kinds, configuration, nowMs);
    const blocking = (kinds: readonly string[]): readonly NodeId[] => {
      return this.hasQuorumWithout(kinds, configuration, nowMs) ? [] : having(kinds);
    };
    const stalled = blocking(["disk-stalled"]).join(", ");
    if (stalled !== "") {
      const refusal =
        `${this.#cluster} is rejecting writes: ` + `the disk of ${stalled} is full or stalled`;
      return { refusal, isExhausted: true };
    }
    const memory = having(fullMemory).join(", ");
    const disk = blocking(fullDisk).join(", ");
    if (memory === "" && disk === "") return healthy;
    const cause = memory === "" ? `the disk of ${disk}` : `the memory of ${memory}`;
    const exhausted = [...having(["memory-exhausted"]), ...blocking(["disk-exhausted"])];
    const refusal =
      `${this.#cluster} is rejecting writes that add data: ` +
      `${cause} is full; deletes still work`;
    return {
      refusal,
      isExhausted: exhausted.length > 0,
      hasReserve: disk === "" && exhausted.length === 0,
    };
  }

  /** The members that have recently reported an alarm of one of the given kinds. */
  having(kinds: readonly string[], configuration: Configuration, nowMs: number): readonly NodeId[] {
    return membersOf(configuration).filter((node) => {
      return this.#kindsOf(node, nowMs)?.some((kind) => kinds.includes(kind));
    });
  }

  /** Whether a quorum has recently reported having no alarm of the given kinds. */
  hasQuorumWithout(kinds: readonly string[], configuration: Configuration, nowMs: number): boolean {
    return new Quorum(configuration).reached((node) => {
      return this.#kindsOf(node, nowMs)?.every((kind) => !kinds.includes(kind)) ?? false;
    });
  }

  #kindsOf(node: NodeId, nowMs: number): readonly string[] | undefined {
    const report = this.#reports.get(node);
    return report !== undefined && nowMs - report.atMs <= reportMsMax ? report.kinds : undefined;
  }
}
