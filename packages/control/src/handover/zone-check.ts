import { utf8Text } from "@meridian/merge";
import {
  type Clock,
  faultOfSites,
  groupsOf,
  type OtherClusters,
  type ServingNode,
  settleMs,
  type Sites,
  sitesOf,
  sleep,
  type TopologyNode,
} from "@meridian/serving";
import {
  isOpening,
  openedZones,
  ownersOfParted,
  type Position,
  stateIn,
  type ZoneFit,
  type ZoneViolation,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import {
  type ChangedRange,
  concernsData,
  endsLocalReads,
  isReadIn,
  mayHold,
  otherHolders,
  type Ownership,
  parseZones,
  partedTemplates,
  planChange,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import { answerMaxMs, RegionsAsked, silentMs } from "../platform/regions-asked.ts";
import { tablePosition } from "../platform/table-position.ts";
import { harmedStores } from "../stores/store-zones.ts";
import { newFaults } from "./new-faults.ts";

/** The dependencies of `ZoneCheck`. */
export interface ZoneCheckOptions {
  readonly member: Pick<ServingNode, "place" | "tree" | "incarnation">;
  readonly clock: Clock;
  readonly topology: () => readonly TopologyNode[];
  readonly others: OtherClusters;
}

/** What one cluster has found in its data. */
interface Verdict extends ZoneFit {
  readonly cluster: string;
  /** A position at or after the cluster's writes so far. Absent if it has not responded. */
  readonly last?: Position;
}

/** The outcome of a check. */
export interface Judgement extends ZoneFit {
  /** The ranges whose writers had to respond. The outcome holds only while they are not written. */
  readonly judged: readonly ChangedRange[];
  readonly verdicts: readonly Verdict[];
}

const nothing: Judgement = { misfits: [], sizes: [], judged: [], verdicts: [] };
const misfitsMax = 10;

/**
 * Judges the step to a new zone table, whichever client writes it. The planner names the ranges
 * that change, and the clusters that write them check their data. One that may lose data must
 * respond, and so must one whose etcd users may guard a zone that the step parts from them. Of the
 * other clusters, only the owners of new roots are asked.
 */
export class ZoneCheck {
  readonly #options: ZoneCheckOptions;
  readonly #asked: RegionsAsked;

  constructor(options: ZoneCheckOptions) {
    const { member, others, clock } = options;
    this.#options = options;
    this.#asked = new RegionsAsked(others, () => tablePosition(member), clock);
  }

  /**
   * What conflicts with a table, apart from the errors that the tree itself reports. A dry run also
   * measures the ranges that only change where they are stored. `isBrought` marks the table that a
   * region has had before the global tier.
   */
  async judge(bytes: Uint8Array, isDryRun: boolean, isBrought = false): Promise<Judgement> {
    const { member, topology } = this.#options;
    const table = parseZones(utf8Text(bytes));
    if (typeof table === "string") return nothing;
    const { holding, regions, regionList, cluster: own } = member.tree;
    const sites = sitesOf(topology(), regions);
    const ranges = planChange(holding.zones, table, regions);
    const refusals = ranges.flatMap((range) => refusalOf(range, holding.zones, sites) ?? []);
    refusals.push(...harmedStores(member.tree, table));
    refusals.push(...openedZones(holding.zones, table, member.tree.stores.guard?.closedRoots));
    const isJudged = !isBrought && !ranges.some((it) => isCommitted(it, isDryRun));
    if (isJudged) refusals.push(...newFaults(holding.zones, table, sites));
    if (refusals.length > 0) return { ...nothing, misfits: refusals.slice(0, 1) };
    const isOther = (name: string): boolean =>
      name !== own && (regions.includes(name) || sites.groups.has(name));
    // The removal of a region drains it by itself, or accepts its loss.
    const isStaying = (name: string): boolean => stateIn(regionList, name) !== "leaving";
    const drained = ranges.filter((it) => holdersOf(it, regions).leaving.some(isStaying));
    // A move has closed its zone already.
    const isLeased = (it: ChangedRange): boolean => !it.isMove && endsLocalReads(it, regions);
    // A group takes no member while a range is closed.
    const isBound = (it: ChangedRange): boolean => !it.isMove && groupsBound(it, sites).length > 0;
    const judged = ranges.filter(
      (it) => it.condition ?? (drained.includes(it) || isLeased(it) || isBound(it)),
    );
    const needed = new Set([
      ...judged.flatMap(({ writers }) => writers),
      ...judged.flatMap((it) => provisionalWriters(it, regions).filter(isStaying)),
      ...ranges.flatMap((it) => groupsBound(it, sites)),
    ]);
    const widened = ranges.filter((it) => it.before.cluster === undefined && it.gaining.length > 0);
    const measured = (isDryRun ? ranges.filter(concernsData) : widened).flatMap((it) => it.writers);
    const rooted = ownersOfNewRoots(holding.zones, table, regions);
    const parted = ownersOfParted(holding.zones, table, regions).filter(isOther);
    const guards = isJudged ? parted.filter(isStaying) : [];
    const concerned = new Set([...needed, ...measured, ...rooted]);
    const asked = concerned.union(new Set(parted));
    const verdicts = await Promise.all(
      [...asked].filter(isOther).map((it) => this.#ask(it, bytes)),
    );
    // This cluster comes last, since it has taken writes while the others were asked.
    if (asked.has(own)) verdicts.unshift(this.#ownVerdict(table));
    const misfits = verdicts
      .filter(({ cluster, last }) => needed.has(cluster) || (last && rooted.includes(cluster)))
      .sort((a, b) => Number(a.last === undefined) - Number(b.last === undefined))
      .flatMap((verdict) => verdict.misfits);
    for (const { cluster, last, misfits: found } of verdicts)
      misfits.push(...(last || !guards.includes(cluster) ? found.filter(isOpening) : found));
    misfits.push(...widened.flatMap((range) => this.#lackOfSource(range, verdicts) ?? []));
    const lags = misfits.length > 0 ? [] : drained.map((range) => this.#lagsIn(range, verdicts));
    const sizes = verdicts.flatMap((it) => (concerned.has(it.cluster) ? it.sizes : []));
    if (misfits.length === 0) lags.push(...judged.map((it) => this.#lostGuard(it, verdicts)));
    misfits.push(...(await Promise.all(lags)).flat());
    const distinct = [...new Map(misfits.map((it) => [`${it.path} ${it.reason}`, it])).values()];
    return { misfits: distinct.slice(0, misfitsMax), sizes, judged, verdicts };
  }

  /**
   * Waits until no region serves strict reads that a step ends: it knows that the range is closed,
   * or its lease has expired. The owners must have applied the table that closes the ranges.
   * A zone that moves may take part of a multi along, so its last writes must also have settled.
   */
  async endLeases(ranges: readonly ChangedRange[]): Promise<void> {
    const { member, clock } = this.#options;
    const { regions, holding } = member.tree;
    const ended = ranges.filter((range) => endsLocalReads(range, regions));
    const releases = ranges
      .flatMap(({ isMove, after }) => (isMove ? (after.zone.moved ?? []) : []))
      .map(({ from: cluster, incarnation, index }) => ({ cluster, incarnation, index }));
    const dueIn = (region: string) =>
      releases.filter((it) => holding.zones.isReader(region, it.cluster));
    const readers = regions.filter((region) => {
      return dueIn(region).length > 0 || ended.some(({ before }) => isReadIn(before.zone, region));
    });
    if (readers.length === 0) return;
    const expiry = sleep(clock, settleMs);
    const informed = readers.map(async (region) => {
      return (await this.#asked.copyIfAny(region, zonesPath, dueIn(region))) ?? (await expiry);
    });
    await Promise.race([expiry, Promise.all(informed)]);
  }

  /** Positions of the new owners of used ranges. Without one, tokens merely leap further. */
  async heirsOf({ judged, sizes }: Judgement): Promise<ReadonlyMap<string, Position>> {
    const { tree, incarnation } = this.#options.member;
    const { zones } = tree.holding;
    const isUsed = ({ path, before, after }: ChangedRange): boolean =>
      before.cluster !== after.cluster &&
      (zones.placementAt(path)?.released !== undefined ||
        zones.hasMovedAt(path) ||
        sizes.some((size) => size.path === path && size.usedIndex > 0));
    const heirs = new Set(judged.filter(isUsed).flatMap(({ after }) => after.cluster ?? []));
    const positions = [...heirs].map(async (cluster): Promise<readonly Position[]> => {
      if (cluster === tree.cluster) return [{ cluster, incarnation, index: tree.appliedIndex }];
      if (!tree.regions.includes(cluster) && !tree.isGroup(cluster)) return [];
      const copy = await this.#asked.copyIfAny(cluster, zonesPath);
      return copy ? [{ cluster, incarnation: copy.incarnation, index: copy.index }] : [];
    });
    return new Map((await Promise.all(positions)).flat().map((it) => [it.cluster, it]));
  }

  /** The table must not show an access control list, so a new owner needs it in its mirror. */
  async #lostGuard(
    { path, before, after, gaining }: ChangedRange,
    verdicts: readonly Verdict[],
  ): Promise<readonly ZoneViolation[]> {
    const { sizes = [], last } = verdicts.find(({ cluster }) => cluster === before.cluster) ?? {};
    const root = sizes.find((it) => it.path === path)?.roots.find(({ isGuarded }) => isGuarded);
    const { cluster: heir } = after;
    if (root === undefined || last === undefined || heir === before.cluster) return [];
    const isMirror = heir !== undefined && !gaining.includes(heir);
    const copy = isMirror ? await this.#asked.copyIfAny(heir, root.path, [last]) : undefined;
    const reason =
      "its access control list would be lost: move the zone instead, or clear the list";
    return copy?.isTorn === false ? [] : [{ path: root.path, reason }];
  }

  #ownVerdict(table: ZoneTable): Verdict {
    const { tree, incarnation } = this.#options.member;
    const { cluster, appliedIndex: index } = tree;
    return { ...tree.zoneFit(table), cluster, last: { cluster, incarnation, index } };
  }

  /** Has another cluster check its data, once it has the table from which the step begins. */
  async #ask(cluster: string, table: Uint8Array): Promise<Verdict> {
    const { member, clock } = this.#options;
    try {
      const { incarnation } = await this.#asked.copy(cluster, zonesPath, clock.nowMs() + silentMs);
      const request = { fitZones: { table } };
      const untilMs = clock.nowMs() + silentMs;
      const { response } = await this.#asked.ask(cluster, request, untilMs, answerMaxMs);
      const { misfits = [], sizes = [] } = response?.zoneFit ?? {};
      return {
        cluster,
        misfits,
        sizes,
        last: { cluster, incarnation, index: response?.index ?? 0 },
      };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const name = member.tree.isGroup(cluster) ? `group ${cluster}` : cluster;
      const reason =
        `${name} does not respond, and must confirm the change: ` +
        `try again (${error.description})`;
      return { cluster, misfits: [{ path: zonesPath, reason }], sizes: [] };
    }
  }

  /**
   * Refuses new regions in an eventual range that they cannot copy. A holder that returns after a
   * long absence would take their empty copy for the zone, and drop its own.
   */
  #lackOfSource(
    { path, writers }: ChangedRange,
    verdicts: readonly Verdict[],
  ): ZoneViolation | undefined {
    const { tree } = this.#options.member;
    const isSource = ({ cluster, last }: Verdict): boolean => {
      return writers.includes(cluster) && last !== undefined && !tree.excludes(cluster, last.index);
    };
    if (writers.length === 0 || verdicts.some(isSource)) return undefined;
    const remedy = "try again when it is back, or give it up with `meridian region remove`";
    return { path, reason: `the data cannot be copied from ${writers.join(" or ")}: ${remedy}` };
  }

  /** The regions that remain in a range, and may lack writes that the leaving ones have. */
  async #lagsIn(
    range: ChangedRange,
    verdicts: readonly Verdict[],
  ): Promise<readonly ZoneViolation[]> {
    const { path, writers } = range;
    const sources = range.after.cluster === undefined ? range.releasing : writers;
    const { remaining } = holdersOf(range, this.#options.member.tree.regions);
    const of = (names: readonly string[]) => verdicts.filter((it) => names.includes(it.cluster));
    const isEmpty = ({ sizes }: Verdict) => sizes.some((it) => it.path === path && it.nodes === 0);
    if (of(writers).every(isEmpty)) return [];
    const after = of(sources).flatMap(({ last }) => last ?? []);
    const lags = remaining.map(async (region) => {
      try {
        const untilMs = this.#options.clock.nowMs() + silentMs;
        const asked = range.after.cluster === undefined ? zonesPath : path;
        const { isTorn } = await this.#asked.copy(region, asked, untilMs, after);
        return isTorn ? { path, reason: `${region} is still copying it: try again` } : [];
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        const lack = `${region} has not confirmed that it has all writes of ${sources.join(", ")}`;
        return { path, reason: `${lack}: try again (${error.description})` };
      }
    });
    return (await Promise.all(lags)).flat();
  }
}

/** A move is refused in its rehearsal, or must end. A takeover may leave any shape. */
function isCommitted({ isMove, after }: ChangedRange, isDryRun: boolean): boolean {
  return isMove && (!isDryRun || after.zone.moved?.isLost === true);
}

/** The clusters that may have nodes which only the new table implies, or parts from a parent. */
function ownersOfNewRoots(
  old: ZoneTable,
  now: ZoneTable,
  regions: readonly string[],
): readonly string[] {
  const known = new Set(old.roots(regions));
  const roots = now.roots(regions).filter((path) => !known.has(path));
  return [...roots, ...partedTemplates(old, now)].flatMap((it) => old.ownership(it).cluster ?? []);
}

/** The regions that may have provisional writes for an owner that the range leaves. */
function provisionalWriters(
  { before, after }: ChangedRange,
  regions: readonly string[],
): readonly string[] {
  const isLeft = before.zone.degraded === "provisional" && before.cluster !== after.cluster;
  return isLeft ? regions.filter((it) => mayHold(before, it)) : [];
}

/**
 * Of the regions that may have the only lasting copy of a write, those that leave a range and those
 * that remain: the writers of an eventual one, or the mirrors that acknowledge for a home.
 */
function holdersOf(
  { before, after, writers, releasing }: ChangedRange,
  regions: readonly string[],
): Readonly<Record<"leaving" | "remaining", readonly string[]>> {
  if (after.cluster === undefined)
    return { leaving: releasing, remaining: writers.filter((it) => !releasing.includes(it)) };
  const isAcked =
    before.cluster === after.cluster && [before, after].every(({ zone }) => zone.acks);
  const mirrorsOf = ({ zone, residency, cluster = "" }: Ownership) =>
    isAcked ? otherHolders({ ...zone, residency }, cluster, regions) : [];
  const old = mirrorsOf(before);
  const now = mirrorsOf(after);
  return {
    leaving: old.filter((it) => !now.includes(it)),
    remaining: old.filter((it) => now.includes(it)),
  };
}

/** Refuses a range without a look at its data. An unchanged zone's sites were accepted before. */
function refusalOf(
  { path, after: { zone }, refusal }: ChangedRange,
  old: ZoneTable,
  sites: Sites,
): ZoneViolation | undefined {
  if (refusal !== undefined) return { path, reason: refusal };
  const isKnown = JSON.stringify(old.ownership(zone.prefix).zone) === JSON.stringify(zone);
  const reason = isKnown ? undefined : faultOfSites(zone, sites);
  return reason === undefined ? undefined : { path: zone.prefix, reason };
}

/** The groups that a residency newly binds. Only a group knows the members that it has gained. */
function groupsBound({ before, after }: ChangedRange, { groups }: Sites): readonly string[] {
  if (after.residency === undefined) return [];
  const isSame = String(before.residency) === String(after.residency);
  const bound = isSame ? groupsOf(before.zone, groups) : [];
  return groupsOf(after.zone, groups).filter((group) => !bound.includes(group));
}
