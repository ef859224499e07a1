import { invariant } from "@meridian/transport";
import { type Applied, isWithin, type Transaction, type Tree } from "@meridian/tree";
import type { ISettleMark } from "@meridian/wire";
import { componentsOf, isReadIn, type LocalZone } from "@meridian/zones";
import type { Clock } from "../clock.ts";
import {
  depths,
  type QueuedWrite,
  sessionEnds,
  type Sight,
  type UnsettledWrite,
  UnsettledWrites,
} from "./unsettled-writes.ts";

/** How long a region may serve strict reads after it has asked the owner for a lease. */
export const readLeaseMs = 2_000;
/** A time that outlasts a lease, if each of the two clocks is off by at most 5 %. */
export const settleMs = 2_250;
/** How long a region counts as slow after it has caught up. */
const slowMs = 10_000;

/**
 * What a node withholds for a zone.
 * - `settled`: nothing.
 * - `known`: the answers that depend on the paths of unsettled writes.
 * - `unknown`: all answers about the zone, since the node may have missed a write in it.
 * - `restored`: all answers. The owner's snapshot may have a multi with parts in any zone.
 *
 * A new write only moves a zone down this list, and only the settling of writes moves it up.
 */
const states = ["settled", "known", "unknown", "restored"] as const;
type State = (typeof states)[number];

/** A zone with local strict reads, as this node follows it. */
export interface FollowedZone {
  local: LocalZone;
  readonly writes: UnsettledWrites;
  state: State;
  /** Replaced whenever the node may have missed a write. Leases belong to one run. */
  run: { lastWrite: number; isLastWriteKnown: boolean };
}

/**
 * Keeps a node from revealing a write that a region with local strict reads may lack.
 *
 * A write is settled once every reading region has committed it, or `settleMs` after this node
 * applied it. Regions send marks with their names to the owner, and the owner sends marks with its
 * zones' prefixes to the mirrors. A mark is a fact: a node that misses one only waits longer.
 */
export class Settlement {
  /** Whether any zone has local strict reads, and whether any write is unsettled. */
  isInUse = false;
  isPending = false;
  readonly zones: Map<string, FollowedZone> = new Map();
  /** Strict reads that this mirror served, served after a wait, or left to the owner. */
  readonly reads: Record<"local" | "waited" | "forwarded", number> = {
    local: 0,
    waited: 0,
    forwarded: 0,
  };
  /** Called when writes have settled. */
  onSettled: () => void = () => {};
  /** Passes marks on to the other members of the cluster. */
  spread: (marks: readonly ISettleMark[]) => void = () => {};
  readonly #member: { readonly tree: Tree };
  readonly #clock: Clock;
  readonly #marks = new Map<string, ISettleMark>();
  /** For a region, the last write that has waited for it in vain. */
  readonly #missed = new Map<string, Place & { dueAtMs: number }>();
  /** How many regions were removed by force, and until when one may still hold a lease. */
  #lost = { count: 0, untilMs: -Infinity };

  constructor(member: { readonly tree: Tree }, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Follows a new zone table or, with `isNewTree`, a tree whose last writes are unknown. */
  review(isNewTree: boolean): void {
    const { tree } = this.#member;
    const { local: all } = tree.holding.zones;
    this.#noteLostRegions();
    for (const [prefix, { local, writes }] of this.zones) {
      if (all.get(prefix)?.owner === local.owner) continue;
      // The handover has waited until no region serves the zone.
      writes.settle(() => true);
      this.zones.delete(prefix);
      this.#marks.delete(prefix);
    }
    for (const [prefix, local] of all) {
      const known = this.zones.get(prefix);
      const isNew = isNewTree || known?.local.epoch !== local.epoch;
      const followed: FollowedZone = known ?? {
        local,
        state: "settled",
        writes: new UnsettledWrites(),
        run: newRun(),
      };
      followed.local = local;
      this.zones.set(prefix, followed);
      if (isNew) followed.run = newRun();
      if (!isNew || !tree.holding.has(prefix)) continue;
      if (isNewTree && local.owner === tree.cluster) withhold(followed, "restored");
      const own = { incarnation: tree.incarnation, index: tree.appliedIndex };
      this.#add(followed, local.owner === tree.cluster ? own : tree.cursors().get(local.owner));
    }
    this.isInUse = all.size > 0;
    this.sweep();
  }

  /** Records the writes of an entry, before anything else learns of them. */
  onApplied({ transactions, result }: Applied): void {
    const { tree } = this.#member;
    for (const transaction of transactions) {
      // The writes of a multi reveal that its checks have passed.
      const changes =
        result.kind === "multi" ? [...transaction.changes, ...result.parts] : transaction.changes;
      const prefixes = new Set(changes.map(({ path }) => tree.ownership(path).zone.prefix));
      for (const prefix of prefixes) {
        const followed = this.zones.get(prefix);
        if (followed === undefined) continue;
        // The differences that a copy brings have no place in the owner's history.
        const isCopy = transaction.index === 0 || transaction.origin !== followed.local.owner;
        if (isCopy) this.#add(followed, undefined);
        else this.#add(followed, transaction, changes, prefixes.size > 1);
      }
    }
  }

  /** Resolves when an answer with these sights may leave; undefined if it may now. */
  wait(sights: readonly Sight[]): Promise<unknown> | undefined {
    const waits: Promise<void>[] = [];
    for (const [prefix, { writes, state }] of this.zones) {
      if (state === "settled") continue;
      invariant(this.isPending, "callers that skip the wait miss no unsettled write");
      const wait = writes.wait(sights, (it) => state === "restored" || sees(it, prefix));
      if (wait !== undefined) waits.push(wait);
    }
    return waits.length > 1 ? Promise.all(waits) : waits[0];
  }

  /** Takes marks from another cluster or, with `isSpread`, from a member of this one. */
  hear(marks: readonly ISettleMark[], isSpread: boolean = false): void {
    for (const mark of marks) {
      if (!this.#has(mark.name, mark.owner, mark)) this.#marks.set(mark.name, mark);
    }
    if (!isSpread) this.spread(marks);
    this.sweep();
  }

  /** How far each zone is settled. With `ownOnly`, leaves out those of other clusters. */
  marks(ownOnly: boolean): readonly ISettleMark[] {
    const { cluster, incarnation, appliedIndex } = this.#member.tree;
    return [...this.zones].flatMap(([name, { local, writes, state }]) => {
      if (local.owner !== cluster) return ownOnly ? [] : (this.#marks.get(name) ?? []);
      if (state === "unknown" || state === "restored") return [];
      const index = writes.first === undefined ? appliedIndex : writes.first.index - 1;
      invariant(index < Infinity, "a mark names a place in the owner's log");
      return { name, owner: cluster, incarnation, index };
    });
  }

  /** The last write of an owner that this region must confirm; undefined if it reads no zone. */
  owedTo(owner: string): number | undefined {
    const { cluster, holding } = this.#member.tree;
    let owed: number | undefined;
    for (const { local, run } of holding.isGroup ? [] : this.zones.values()) {
      if (local.owner === owner && isReadIn(local.zone, cluster))
        owed = Math.max(owed ?? 0, run.lastWrite);
    }
    return owed;
  }

  /** The regions for which writes of this cluster have lately waited the whole `settleMs`. */
  get slowRegions(): readonly string[] {
    const { cluster, regions } = this.#member.tree;
    return regions.filter((region) => {
      const write = this.#missed.get(region);
      if (write === undefined || !this.#isReader(region)) return false;
      return !this.#has(region, cluster, write) || this.#clock.nowMs() < write.dueAtMs + slowMs;
    });
  }

  /** Settles the writes that are confirmed or due. */
  sweep(): void {
    let hasNews = false;
    this.isPending = false;
    for (const followed of this.zones.values()) if (this.#settle(followed)) hasNews = true;
    if (hasNews) this.onSettled();
  }

  /** Settles what it can of one zone, and returns whether there was anything. */
  #settle(followed: FollowedZone): boolean {
    const { local, writes, state } = followed;
    invariant((state === "settled") === (writes.first === undefined), "a write is withheld");
    const isUnknown = state === "unknown" || state === "restored";
    invariant(isUnknown === writes.hasWholeZone, "an unknown write withholds its whole zone");
    const hasNews = writes.settle((write) => this.#isSettled(local, write));
    if (!writes.hasWholeZone) followed.state = writes.first === undefined ? "settled" : "known";
    this.isPending ||= followed.state !== "settled";
    return hasNews;
  }

  #isSettled({ zone, owner }: LocalZone, write: QueuedWrite): boolean {
    const { cluster, regions } = this.#member.tree;
    const { incarnation, index, dueAtMs } = write;
    const isDue = this.#clock.nowMs() >= dueAtMs;
    if (owner !== cluster) return isDue || this.#has(zone.prefix, owner, write);
    // A region may store only one part of a multi, which reveals the others.
    const reads = (it: string): boolean => (write.isWide ? this.#isReader(it) : isReadIn(zone, it));
    const lacking = regions.filter((it) => reads(it) && !this.#has(it, owner, write));
    if (isDue && !write.isWholeZone) {
      for (const region of lacking) this.#missed.set(region, { incarnation, index, dueAtMs });
    }
    this.#noteLostRegions();
    return isDue || (lacking.length === 0 && this.#clock.nowMs() >= this.#lost.untilMs);
  }

  /** A region that is removed by force has not heard of it, and serves until its lease ends. */
  #noteLostRegions(): void {
    const { regionList } = this.#member.tree;
    const count = regionList.filter(({ state, isLost }) => state === "removed" && isLost).length;
    if (count !== this.#lost.count) this.#lost = { count, untilMs: this.#clock.nowMs() + settleMs };
  }

  #isReader(region: string): boolean {
    const { holding, cluster } = this.#member.tree;
    return holding.zones.isReader(region, cluster);
  }

  #has(name: string, owner: string, { incarnation, index }: Place): boolean {
    const mark = this.#marks.get(name);
    return mark?.owner === owner && mark.incarnation === incarnation && mark.index >= index;
  }

  #add(
    followed: FollowedZone,
    at: Place | undefined,
    changes?: UnsettledWrite["changes"],
    isWide = true,
  ): void {
    const incarnation = at?.incarnation ?? 0;
    const index = at?.index || Infinity;
    if (changes === undefined) followed.run = newRun();
    else followed.run.lastWrite = index;
    const dueAtMs = this.#clock.nowMs() + settleMs;
    followed.writes.add({ incarnation, index, changes, isWide, dueAtMs });
    withhold(followed, changes === undefined ? "unknown" : "known");
    // A member that lags may have had the marks for a long time.
    this.#settle(followed);
  }
}

function withhold(followed: FollowedZone, state: State): void {
  if (states.indexOf(state) > states.indexOf(followed.state)) followed.state = state;
}

type Place = Pick<Transaction, "incarnation" | "index">;

function newRun(): FollowedZone["run"] {
  return { lastWrite: 0, isLastWriteKnown: false };
}

/** Whether any path at or below a prefix is in sight. */
function sees(sight: Sight, prefix: string): boolean {
  const [path, depth] = sight;
  if (sight === sessionEnds || isWithin(path, prefix)) return true;
  const levels = componentsOf(prefix) - (path === "/" ? 0 : componentsOf(path));
  return isWithin(prefix, path) && Math.min(levels, depths.subtree) <= depth;
}
