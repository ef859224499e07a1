import { errorCodeNumber } from "@meridian/wire";
import type { Clock } from "./clock.ts";
import { durationBoundsSeconds, OperationMeter, type OperationName } from "./operation-meter.ts";
import type { ServingNode } from "./serving-node.ts";

/** What a node has served to the clients of one store since it started. */
export interface StoreCounts {
  readonly reads: number;
  /** Requests that may change keys. Every transaction is one. */
  readonly writes: number;
  /** Writes that were refused for a quota, or for lack of memory or disk space. */
  readonly spaceRefusals: number;
  /** The timed reads and writes. See `OperationCounts`. */
  readonly buckets: readonly number[];
  readonly seconds: number;
}

type Member = Pick<ServingNode, "tree" | "growthRefusal">;

const overQuota = errorCodeNumber("QUOTA_EXCEEDED");
const reading: readonly OperationName[] = ["get", "exists", "children", "sync"];
const writing: readonly OperationName[] = ["create", "set", "delete", "multi"];

/** The meters of the roots whose doors' requests a node serves. */
export class StoreMeters {
  readonly #meters = new Map<string, StoreMeter>();
  readonly #member: Member;
  readonly #clock: Clock;

  constructor(member: Member, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  of(root: string): StoreMeter {
    let meter = this.#meters.get(root);
    if (meter === undefined) {
      meter = new StoreMeter(root, this.#member, this.#clock);
      this.#meters.set(root, meter);
    }
    return meter;
  }

  /** Drops the meters of the roots that fail a test. */
  keep(isKept: (root: string) => boolean): void {
    for (const root of this.#meters.keys()) if (!isKept(root)) this.#meters.delete(root);
  }
}

/** Counts the requests of one store's clients, and remembers whether its quota refuses them. */
export class StoreMeter extends OperationMeter {
  readonly root: string;
  readonly #member: Member;
  /** The quota and its use when it last refused a write through this node. */
  #refusedAt: string | undefined;

  constructor(root: string, member: Member, clock: Clock) {
    super(() => clock.nowMs());
    this.root = root;
    this.#member = member;
  }

  override refuse(code: number): void {
    super.refuse(code);
    // A full disk has the same code, and its end does not change the quota's use.
    if (code === overQuota && this.#member.growthRefusal === undefined)
      this.#refusedAt = this.#use();
  }

  /** Whether the quota has refused a write, and neither it nor its use has changed since. */
  get isRefusing(): boolean {
    if (this.#refusedAt !== undefined && this.#refusedAt !== this.#use())
      this.#refusedAt = undefined;
    return this.#refusedAt !== undefined;
  }

  /** Heartbeats, watches and calls about sessions, leases or users are left out. */
  totals(): StoreCounts {
    const totals = { reads: 0, writes: 0, seconds: 0 };
    const buckets = Array.from({ length: durationBoundsSeconds.length + 1 }, () => 0);
    for (const { operation, count, seconds, buckets: own } of this.counts()) {
      const isRead = reading.includes(operation);
      if (count === 0 || !(isRead || writing.includes(operation))) continue;
      totals[isRead ? "reads" : "writes"] += count;
      totals.seconds += seconds;
      for (const [at, timed] of own.entries()) buckets[at] = (buckets[at] ?? 0) + timed;
    }
    return { ...totals, buckets, spaceRefusals: this.refusals.get(overQuota) ?? 0 };
  }

  #use(): string | undefined {
    const quota = this.#member.tree.quotas().find(({ path }) => path === this.root);
    return quota && `${quota.bytes}/${quota.bytesMax} ${quota.nodes}/${quota.nodesMax}`;
  }
}
