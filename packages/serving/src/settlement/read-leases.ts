import { type Position, stateIn, type Tree } from "@meridian/tree";
import { type IExecuteResponse, type IZoneLease, MeridianError } from "@meridian/wire";
import { isReadIn } from "@meridian/zones";
import type { Log } from "../log.ts";
import type { OtherClusters } from "../clusters/other-clusters.ts";
import { type FollowedZone, readLeaseMs, type Settlement } from "./settlement.ts";

/** The member of a region that holds leases. */
export interface LeaseHolder {
  readonly tree: Tree;
  readonly others: Pick<OtherClusters, "execute">;
  reach(cursor: Position): number;
}

interface Lease {
  readonly askedAtMs: number;
  /** A position that includes all that the owner had committed at `askedAtMs`. */
  readonly incarnation: number;
  readonly index: number;
  /** See `noteLastWrites`; 0 if the owner keeps none. */
  readonly lastWrite: number;
}

/** Number of requests within the duration of a lease. */
const renewals = 5;

/** The leases that an owner grants. It must have passed a read index since the request arrived. */
export function grantLeases(tree: Tree, region: string): IZoneLease[] {
  if (!isStaying(tree, region) || !tree.regions.includes(region)) return [];
  return [...tree.holding.zones.local].flatMap(([prefix, { zone, owner, epoch, isClosed }]) => {
    if (owner !== tree.cluster || isClosed || !isReadIn(zone, region)) return [];
    return { prefix, epoch, lastWrite: tree.ranges.lastWriteIn(prefix) ?? 0 };
  });
}

/** Writes stop waiting for a region as soon as it is removed. */
function isStaying(tree: Tree, region: string): boolean {
  return (stateIn(tree.regionList, region) ?? "added") === "added";
}

/**
 * Tells whether a region's mirror has every settled write of a zone.
 *
 * The ages in bookmarks add up durations from several machines' clocks. A lease is measured on its
 * holder's clock alone, from before its request.
 */
export class ReadLeases {
  readonly #member: LeaseHolder;
  readonly #settlement: Settlement;
  readonly #clock: { nowMs(): number };
  readonly #log: Log;
  readonly #leases = new WeakMap<FollowedZone["run"], readonly Lease[]>();
  /** The owners whose last answer was a failure. */
  readonly #failing = new Set<string>();
  #askedAtMs = -Infinity;

  /** `clock` must go on while the machine is suspended. */
  constructor(member: LeaseHolder, settlement: Settlement, clock: { nowMs(): number }, log: Log) {
    this.#member = member;
    this.#settlement = settlement;
    this.#clock = clock;
    this.#log = log;
  }

  /** Whether the mirror may serve a strict read of a subtree, after the region's read index. */
  covers(path: string): boolean {
    const followed = this.#zoneOf(path);
    if (followed === undefined || followed.local.isClosed) return false;
    if (!isStaying(this.#member.tree, this.#member.tree.cluster)) return false;
    const nowMs = this.#clock.nowMs();
    return this.#reached(followed).some(({ askedAtMs }) => nowMs - askedAtMs < readLeaseMs);
  }

  /** The owner's `TreeRanges.lastWriteAt` as of the mirror; undefined if it is not known. */
  lastWriteAt(path: string): number | undefined {
    const followed = this.#zoneOf(path);
    if (followed === undefined) return undefined;
    const { run } = followed;
    for (const { lastWrite } of this.#reached(followed)) {
      run.isLastWriteKnown = lastWrite > 0;
      run.lastWrite = Math.max(run.lastWrite, lastWrite);
    }
    return run.isLastWriteKnown ? run.lastWrite : undefined;
  }

  /** Renews the leases when that is due. Call this several times a second. */
  renew(): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#askedAtMs < readLeaseMs / renewals) return;
    this.#askedAtMs = nowMs;
    const owners = new Set([...this.#settlement.zones.values()].map(({ local }) => local.owner));
    for (const owner of owners) {
      if (this.#settlement.owedTo(owner) !== undefined) void this.#ask(owner, nowMs);
    }
  }

  async #ask(owner: string, askedAtMs: number): Promise<void> {
    const { tree, others } = this.#member;
    const asked = new Map([...this.#settlement.zones].map(([prefix, it]) => [prefix, { ...it }]));
    try {
      const request = { leaseZones: { region: tree.cluster } };
      this.#take(await others.execute(owner, request, readLeaseMs), asked, askedAtMs);
      this.#failing.delete(owner);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (this.#failing.has(owner)) return;
      this.#failing.add(owner);
      this.#log.warn({ owner, error: error.message }, "a lease for strict reads was not renewed");
    }
  }

  /** Keeps the leases of the zones on which both tables agreed when they were asked for. */
  #take(
    { response, servedBy }: IExecuteResponse,
    asked: Settlement["zones"],
    askedAtMs: number,
  ): void {
    if (response?.zoneLeases === undefined || servedBy === undefined) return;
    const position = { incarnation: servedBy.incarnation, index: response.index };
    for (const { prefix, epoch, lastWrite } of response.zoneLeases.leases) {
      const zone = asked.get(prefix);
      if (zone?.local.epoch !== epoch || zone.local.owner !== servedBy.cluster) continue;
      const earlier = this.#leases.get(zone.run)?.slice(-renewals) ?? [];
      this.#leases.set(zone.run, [...earlier, { ...position, askedAtMs, lastWrite }]);
    }
  }

  #zoneOf(path: string): FollowedZone | undefined {
    if (!this.#settlement.isInUse) return undefined;
    const local = this.#member.tree.holding.zones.localZoneOf(path);
    return local && this.#settlement.zones.get(local.zone.prefix);
  }

  /** The leases whose position the mirror has reached. */
  #reached({ local, run }: FollowedZone): readonly Lease[] {
    const { tree } = this.#member;
    const cursor = tree.cursors().get(local.owner);
    if (cursor === undefined || tree.copies.tornAt(local.zone.prefix, false)) return [];
    const reach = this.#member.reach(cursor);
    return (this.#leases.get(run) ?? []).filter(({ incarnation, index }) => {
      return incarnation === cursor.incarnation && index <= reach;
    });
  }
}
