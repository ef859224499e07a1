import { isRefusalBy, isWithin, type QuotaUsage } from "@meridian/tree";
import { errorCodeNumber } from "@meridian/wire";
import type { Clock } from "./clock.ts";
import { durationBoundsSeconds, OperationMeter, type OperationName } from "./operation-meter.ts";
import type { Refusal } from "./refusal.ts";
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

type Member = Pick<ServingNode, "tree">;

/** A quota, and the size of a store, at the moment when the quota refused the store a write. */
interface QuotaRefusal {
  readonly quota: QuotaUsage;
  readonly nodes: number;
  readonly bytes: number;
}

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

/** Counts the requests of one store's clients, and remembers which quota refuses them. */
export class StoreMeter extends OperationMeter {
  readonly root: string;
  readonly #member: Member;
  /** The last refusal through this node by a quota that covers the whole store. */
  #refusal: QuotaRefusal | undefined;

  constructor(root: string, member: Member, clock: Clock) {
    super(() => clock.nowMs());
    this.root = root;
    this.#member = member;
  }

  /** Counts a refusal. A full disk has a quota's code, so only `limit` tells them apart. */
  override refuse(code: number, limit?: Pick<Refusal, "message" | "hint">): void {
    super.refuse(code);
    if (code !== overQuota || limit === undefined) return;
    const { tree } = this.#member;
    const quota = tree
      .quotas()
      .find((it) => isWithin(this.root, it.path) && isRefusalBy(it, limit));
    if (quota === undefined) return;
    const { nodes, bytes } = tree.stores.sizeOf(this.root);
    this.#refusal = { quota, nodes, bytes };
  }

  /** The path of the quota, at or above the root, that has refused a write and still would. */
  get refusingQuota(): string | undefined {
    if (this.#refusal !== undefined && !this.#stands(this.#refusal)) this.#refusal = undefined;
    return this.#refusal?.quota.path;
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

  /** A refusal ends when the store or the limits change, or a neighbour frees space. */
  #stands({ quota: then, nodes, bytes }: QuotaRefusal): boolean {
    const { tree } = this.#member;
    const now = tree.quotas().find(({ path }) => path === then.path);
    if (now === undefined || now.bytes < then.bytes || now.nodes < then.nodes) return false;
    if (now.bytesMax !== then.bytesMax || now.nodesMax !== then.nodesMax) return false;
    const size = tree.stores.sizeOf(this.root);
    return size.nodes === nodes && size.bytes === bytes;
  }
}
