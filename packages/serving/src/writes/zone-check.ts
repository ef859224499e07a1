import { utf8Text } from "@meridian/merge";
import {
  type Operation,
  type Position,
  stateIn,
  type ZoneFit,
  type ZoneViolation,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import {
  type ChangedRange,
  concernsData,
  parseZones,
  planChange,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import type { Clock } from "../clock.ts";
import { RegionsAsked, silentMs } from "../platform/regions-asked.ts";
import { tablePosition } from "../platform/table-position.ts";
import type { OtherClusters } from "../platform/other-clusters.ts";
import type { ServingNode } from "../serving-node.ts";
import type { TopologyNode } from "../topology.ts";
import { faultOfSites, groupsOf, type Sites, sitesOf } from "./zone-sites.ts";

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

/**
 * Judges the step to a new zone table, whichever client writes it. The planner names the ranges
 * that change, and the clusters that write them check their data. One that may lose data must
 * respond. Other clusters are not asked.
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
   * measures the ranges that only change where they are stored.
   */
  async fitOf(bytes: Uint8Array, isDryRun: boolean): Promise<ZoneFit> {
    const { member, topology } = this.#options;
    const table = parseZones(utf8Text(bytes));
    if (typeof table === "string") return { misfits: [], sizes: [] };
    const { holding, regions, regionList, cluster: own } = member.tree;
    const sites = sitesOf(topology(), regions);
    const ranges = planChange(holding.zones, table, regions);
    const refusals = ranges.flatMap((range) => refusalOf(range, holding.zones, sites) ?? []);
    if (refusals.length > 0) return { misfits: refusals.slice(0, 1), sizes: [] };
    const isOther = (name: string): boolean =>
      name !== own && (regions.includes(name) || sites.groups.has(name));
    // The removal of a region drains it by itself, or accepts its loss.
    const isStaying = (name: string): boolean => stateIn(regionList, name) !== "leaving";
    const drained = ranges.filter(
      (it) => it.after.cluster === undefined && it.releasing.some(isStaying),
    );
    const judged = ranges.filter((it) => it.condition !== undefined || drained.includes(it));
    const needed = new Set([
      ...judged.flatMap(({ writers }) => writers),
      ...ranges.flatMap((it) => groupsBound(it, sites)),
    ]);
    const widened = ranges.filter((it) => it.before.cluster === undefined && it.gaining.length > 0);
    const measured = (isDryRun ? ranges.filter(concernsData) : widened).flatMap((it) => it.writers);
    const asked = new Set([...needed, ...measured]);
    const verdicts = await Promise.all(
      [...asked].filter(isOther).map((it) => this.#ask(it, bytes)),
    );
    // This cluster comes last, since it has taken writes while the others were asked.
    if (asked.has(own)) verdicts.unshift(this.#ownVerdict(table));
    const misfits = verdicts
      .filter(({ cluster }) => needed.has(cluster))
      .sort((a, b) => Number(a.last === undefined) - Number(b.last === undefined))
      .flatMap((verdict) => verdict.misfits);
    misfits.push(...widened.flatMap((range) => this.#lackOfSource(range, verdicts) ?? []));
    const lags = misfits.length > 0 ? [] : drained.map((range) => this.#lagsIn(range, verdicts));
    misfits.push(...(await Promise.all(lags)).flat());
    return { misfits: misfits.slice(0, 1), sizes: verdicts.flatMap(({ sizes }) => sizes) };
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
      const { response } = await this.#options.others.execute(cluster, { fitZones: { table } });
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

  /** The regions that remain in an eventual range, and lack writes of those that will purge it. */
  async #lagsIn(
    { path, writers, releasing }: ChangedRange,
    verdicts: readonly Verdict[],
  ): Promise<readonly ZoneViolation[]> {
    const of = (names: readonly string[]) => verdicts.filter((it) => names.includes(it.cluster));
    const isEmpty = ({ sizes }: Verdict) => sizes.some((it) => it.path === path && it.nodes === 0);
    if (of(writers).every(isEmpty)) return [];
    const after = of(releasing).flatMap(({ last }) => last ?? []);
    const lags = writers
      .filter((region) => !releasing.includes(region))
      .map(async (region) => {
        try {
          await this.#asked.copy(region, zonesPath, this.#options.clock.nowMs() + silentMs, after);
          return [];
        } catch (error) {
          if (!(error instanceof MeridianError)) throw error;
          const leaving = releasing.join(", ");
          const lack = `${region} has not confirmed that it has all writes of ${leaving}`;
          return { path, reason: `${lack}: try again (${error.description})` };
        }
      });
    return (await Promise.all(lags)).flat();
  }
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

/** The zone table that a write installs, if any. */
export function zonesIn(operation: Operation): Uint8Array | undefined {
  if (operation.kind === "set") return operation.path === zonesPath ? operation.data : undefined;
  if (operation.kind !== "multi") return undefined;
  const { operations } = operation;
  // The last write to the table wins.
  for (let at = operations.length - 1; at >= 0; at -= 1) {
    const part = operations[at];
    if (part?.kind === "set" && part.path === zonesPath) return part.data;
  }
  return undefined;
}
