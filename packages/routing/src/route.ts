import { invalidArgument, MeridianError } from "@meridian/wire";
import {
  globalCluster,
  isInGroup,
  mayHold,
  type ZonePolicy,
  type ZoneTable,
} from "@meridian/zones";

/**
 * How fresh a read must be. Only `strict` is linearizable. `quorum` returns the newest value that
 * a majority of regions has together, which may lack a write that has not reached them.
 */
export type ReadConsistency = "strict" | "regional" | "eventual" | "quorum";

/** The destination of a routing step: a cluster, the edges, or the clusters of other regions. */
export type Destination =
  | { readonly kind: "cluster"; readonly cluster: string }
  | { readonly kind: "edges" }
  | { readonly kind: "elsewhere" };

/** One destination of a read, and the consistency to ask for. */
export interface Step {
  readonly destination: Destination;
  readonly consistency: Exclude<ReadConsistency, "quorum">;
  /** Whether a region is asked for a strict read, which it may leave to the owner. */
  readonly acceptsMirror?: boolean;
}

/** The caller's view of the platform: its nearest region and all regions. */
export interface Vantage {
  /** The nearest region with a cluster: the caller's own, if it has one. */
  readonly region: string;
  /** All regions with their own cluster. */
  readonly regions: readonly string[];
}

const levels: readonly string[] = ["strict", "regional", "eventual", "quorum"];

/**
 * The cluster that serves the writes and strict reads of a path. Eventual zones belong to the
 * caller's own region or, if that region may not hold them, to the first region that may.
 */
export function ownerOf(policy: ZonePolicy, vantage: Vantage): string {
  switch (policy.consistency) {
    case "strict":
      return policy.home || globalCluster;
    case "regional":
      return policy.home;
    case "eventual":
      if (mayHold(policy, vantage.region)) return vantage.region;
      return vantage.regions.find((region) => mayHold(policy, region)) ?? vantage.region;
  }
}

/**
 * The clusters that may take a write, in the order to try them: the owner and, in an eventual zone,
 * the other regions that may hold it. A write that one of them may have applied is not sent to the
 * next.
 */
export function writeClusters(policy: ZonePolicy, vantage: Vantage): readonly string[] {
  const owner = ownerOf(policy, vantage);
  return [owner, ...originsOf(policy, vantage).filter((cluster) => cluster !== owner)];
}

/**
 * The clusters whose histories determine the result of reading this path. The other positions in a
 * token are irrelevant to the read.
 */
export function originsOf(policy: ZonePolicy, vantage: Vantage): readonly string[] {
  if (policy.consistency !== "eventual") return [ownerOf(policy, vantage)];
  return vantage.regions.filter((region) => mayHold(policy, region));
}

/** The regions that may hold a zone, the caller's first. */
export function regionsFor(policy: ZonePolicy, { region, regions }: Vantage): readonly string[] {
  const nearestFirst = [...new Set([region, ...regions])];
  return nearestFirst.filter((it) => regions.includes(it) && mayHold(policy, it));
}

/** Adds to the origins of a path the homes of its children in templates, which a list reflects. */
export function withChildOrigins(
  origins: readonly string[],
  path: string,
  vantage: Vantage & { readonly zones: ZoneTable },
): readonly string[] {
  const templates = vantage.zones.templatesBelow(path, vantage.regions);
  if (templates.length === 0) return origins;
  return [...new Set([...origins, ...templates.flatMap((zone) => originsOf(zone, vantage))])];
}

/**
 * The destinations of a read, nearest first. A step is tried when the earlier ones are unavailable
 * or too stale, and the last one is final. `isBounded` indicates whether the read limits its
 * staleness. For `quorum` see `quorumOf`.
 * @throws {MeridianError} UNSUPPORTED for a strict read of an eventual zone; BAD_ARGUMENTS for an
 * unknown consistency level.
 */
export function readSteps(
  policy: ZonePolicy,
  consistency: Exclude<ReadConsistency, "quorum">,
  vantage: Vantage,
  isBounded: boolean = false,
): readonly Step[] {
  checkConsistency(consistency);
  const owner = ownerOf(policy, vantage);
  if (policy.consistency === "eventual" && consistency === "strict") {
    throw new MeridianError(
      "UNSUPPORTED",
      `${policy.prefix} is an eventual zone, ` +
        `which does not support strict reads; use "quorum" or "regional"`,
    );
  }
  const steps: Step[] = [];
  if (consistency !== "strict") {
    addNearSteps(steps, policy, consistency, vantage.region);
    // Home replicas lag by milliseconds, and remote mirrors by more. Only the leader is fresher.
    if (isBounded && policy.home === vantage.region) steps.push(inCluster(owner, "strict"));
    if (policy.replicate === "all" && vantage.regions.length > 1) {
      steps.push({ destination: { kind: "elsewhere" }, consistency });
    }
    steps.push(...otherCopies(policy, vantage).map((region) => inCluster(region, consistency)));
  }
  if (policy.consistency === "eventual") {
    if (steps.length > 0) return steps;
    // Whatever `replicate` says, the regions that write an eventual zone have it.
    return regionsFor(policy, vantage).map((region) => inCluster(region, consistency));
  }
  if (!steps.some((step) => isCluster(step, owner))) steps.push(inCluster(owner, "strict"));
  return steps;
}

/** Adds the edges and the region. Only the region has provisional writes, so then it is first. */
function addNearSteps(
  steps: Step[],
  policy: ZonePolicy,
  consistency: Step["consistency"],
  region: string,
): void {
  if (consistency === "eventual" && edgesHold(policy, region)) {
    steps.push({ destination: { kind: "edges" }, consistency: "eventual" });
  }
  if (holds(policy, region)) steps.push(inCluster(region, consistency));
  if (policy.isProvisional) steps.reverse();
}

/** Maximum wait for an answer that must settle. That takes 2.25 s while a reader is lost. */
export const settlingMsMax = 3_500;

/** The step that precedes `readSteps` for a strict read, if the caller's region may serve it. */
export function localSteps(policy: ZonePolicy, { region, regions }: Vantage): readonly Step[] {
  const isLocal = policy.isReadLocally && regions.includes(region) && holds(policy, region);
  return isLocal ? [{ ...inCluster(region, "strict"), acceptsMirror: true }] : [];
}

/**
 * Rejects an unknown consistency level. Undefined stands for the default.
 * @throws {MeridianError} BAD_ARGUMENTS, naming the levels.
 */
export function checkConsistency(consistency: ReadConsistency | undefined): void {
  if (consistency === undefined || levels.includes(consistency)) return;
  throw invalidArgument(`consistency must be one of ${levels.join(", ")}`, consistency);
}

/** The regions to query for a quorum read, and how many of them must respond. */
export function quorumOf(
  policy: ZonePolicy,
  vantage: Vantage,
): { readonly regions: readonly string[]; readonly majority: number } {
  const mirrors = vantage.regions.filter((region) => holds(policy, region));
  const regions = mirrors.length === 0 && isInGroup(policy) ? [policy.home] : mirrors;
  return { regions, majority: Math.floor(regions.length / 2) + 1 };
}

/** The consistency of a read if neither the call nor the client specifies one. */
export function defaultConsistency(policy: ZonePolicy): Exclude<ReadConsistency, "quorum"> {
  return policy.consistency;
}

/**
 * The destinations of a watch, in order of preference. The watch falls back to the next when one is
 * unreachable. `below` are the zones below the path that the watch reports.
 * @throws {MeridianError} UNSUPPORTED if no cluster has all its events; see also `readSteps`.
 */
export function watchSteps(
  policy: ZonePolicy,
  consistency: Exclude<ReadConsistency, "quorum">,
  vantage: Vantage,
  below: readonly ZonePolicy[] = [],
  path: string = policy.prefix,
): readonly Step[] {
  const all = needsRegion(policy, vantage, below)
    ? regionSteps(policy, consistency, vantage, below)
    : zoneSteps(policy, consistency, vantage);
  const steps = all.filter((step) => below.every((zone) => receives(step, zone, vantage)));
  if (steps.length > 0 || below.length === 0) return omittingNoMore(steps, below, vantage);
  const remedy = below.some(isInGroup) ? ", or mirror them with `replicate`" : "";
  const apart = below.filter((zone) => ownerOf(zone, vantage) !== ownerOf(policy, vantage));
  const names = (apart.length > 0 ? apart : below).map(({ prefix }) => prefix);
  const zones = [...new Set(names)].join(", ");
  const message = `no cluster holds both ${path} and the zones below it (${zones})`;
  throw new MeridianError("UNSUPPORTED", `${message}: watch each zone${remedy}`);
}

/** The regions that have a path and the zones below it, if a residency bars the first choice. */
export function wholeSteps(
  policy: ZonePolicy,
  vantage: Vantage,
  below: readonly ZonePolicy[],
): readonly Step[] {
  if (below.every(({ residency }) => residency === undefined)) return [];
  const steps = regionSteps(policy, "strict", vantage, below).filter((step) => {
    return below.every((zone) => receives(step, zone, vantage));
  });
  return steps.some((step) => isCluster(step, vantage.region)) ? [] : steps;
}

/** Leaves out the fallbacks that a residency bars from a zone which the first destination has. */
function omittingNoMore(
  steps: readonly Step[],
  below: readonly ZonePolicy[],
  vantage: Vantage,
): readonly Step[] {
  const [first, ...fallbacks] = steps;
  const has = (cluster: string, zone: ZonePolicy): boolean =>
    mayHold(zone, cluster) || ownerOf(zone, vantage) === cluster;
  const near = first?.destination.kind === "cluster" ? first.destination.cluster : vantage.region;
  const bound = below.filter((zone) => zone.residency !== undefined && has(near, zone));
  if (first === undefined || bound.length === 0) return steps;
  const whole = fallbacks.flatMap(({ destination, consistency }) => {
    const others = destination.kind === "edges" ? [] : vantage.regions.filter((it) => it !== near);
    const clusters = destination.kind === "cluster" ? [destination.cluster] : others;
    return clusters
      .filter((cluster) => bound.every((zone) => has(cluster, zone)))
      .map((cluster) => inCluster(cluster, consistency));
  });
  return [first, ...whole];
}

/** Whether a destination receives a zone. A group's zone reaches only regions that mirror it. */
function receives({ destination }: Step, zone: ZonePolicy, { region }: Vantage): boolean {
  if (!isInGroup(zone) || zone.replicate === "all") return true;
  if (destination.kind === "elsewhere") return false;
  return holds(zone, destination.kind === "cluster" ? destination.cluster : region);
}

function zoneSteps(
  policy: ZonePolicy,
  consistency: Step["consistency"],
  vantage: Vantage,
): readonly Step[] {
  const steps = readSteps(policy, consistency, vantage);
  if (consistency !== "regional") return steps;
  // A watch resumes from positions, so an edge can serve it without a gap, though with more delay.
  if (!edgesHold(policy, vantage.region)) return steps;
  const near = steps.slice(0, 1);
  return [...near, { destination: { kind: "edges" }, consistency: "eventual" }, ...steps.slice(1)];
}

/** Whether a group owns a watched path, but lacks zones below it: it mirrors nothing. */
export function needsRegion(
  policy: ZonePolicy,
  vantage: Vantage,
  below: readonly ZonePolicy[],
): boolean {
  if (policy.consistency !== "strict" || vantage.regions.length === 0) return false;
  return below.some((zone) => ownerOf(zone, vantage) !== ownerOf(policy, vantage));
}

/** The regions that stand in for the group. For a strict watch, they may lack no zone. */
function regionSteps(
  policy: ZonePolicy,
  consistency: Exclude<ReadConsistency, "quorum">,
  vantage: Vantage,
  below: readonly ZonePolicy[],
): readonly Step[] {
  const isStrict = consistency === "strict";
  // A zone that refuses outside callers is hidden from them wherever they watch.
  const visible = below.filter((zone) => !zone.isClosed || mayHold(zone, vantage.region));
  const isWhole = (region: string): boolean =>
    holds(policy, region) && visible.every((zone) => mayHold(zone, region));
  return isStrict
    ? [vantage.region, ...vantage.regions.filter((region) => region !== vantage.region)]
        .filter(isWhole)
        .map((region) => inCluster(region, "regional"))
    : zoneSteps(policy, consistency, vantage).filter(
        (step) => !isCluster(step, ownerOf(policy, vantage)),
      );
}

/**
 * The cluster whose change stream contains a path: the cluster in the caller's region, which
 * mirrors the others, or the owner if the zone is not replicated there.
 */
export function streamedBy(policy: ZonePolicy, vantage: Vantage): string {
  const { region, regions } = vantage;
  return regions.includes(region) && holds(policy, region) ? region : ownerOf(policy, vantage);
}

function inCluster(cluster: string, consistency: Step["consistency"]): Step {
  return { destination: { kind: "cluster", cluster }, consistency };
}

function isCluster(step: Step, cluster: string): boolean {
  return step.destination.kind === "cluster" && step.destination.cluster === cluster;
}

/**
 * Other regions that hold a copy of a restricted zone. Unrestricted zones have a copy in every
 * region.
 */
function otherCopies(policy: ZonePolicy, vantage: Vantage): readonly string[] {
  const { residency = [] } = policy;
  return residency.filter((region) => {
    return region !== vantage.region && vantage.regions.includes(region) && holds(policy, region);
  });
}

/**
 * Whether a region's edges hold a zone. Edges mirror their region, unless the zone is excluded from
 * edges or not replicated at all.
 */
export function edgesHold(policy: ZonePolicy, region: string): boolean {
  if (policy.isKeptFromEdges === true) return false;
  return policy.replicate === "all" || (policy.replicate.length > 0 && holds(policy, region));
}

/** Whether a region holds the data of a zone, at home or as a mirror. */
function holds(policy: ZonePolicy, region: string): boolean {
  if (policy.home === region) return true;
  return policy.replicate === "all" || policy.replicate.includes(region);
}
