import type { Verdict } from "@meridian/admin";
import { settlingMsMax } from "@meridian/client/rules";

import type { Pause } from "./pauses.ts";
import { groupNames, type PlacedPlatform, type PlacedZone, zonesOf } from "./platform-model.ts";
import { type Loss, Survivors } from "./survivors.ts";

/** The longest time without writes. Without a bound, it lasts until a repair or a recovery. */
type Downtime = { readonly kind: "bounded"; readonly ms: number } | { readonly kind: "unbounded" };

/** The effect of a region's loss on a zone. */
export interface ZoneLoss {
  readonly prefix: string;
  readonly consistency: string;
  /** The zone's home, if it has one. */
  readonly home: string;
  /** Why its writes stop or slow down. */
  readonly pauses: readonly Pause[];
  readonly downtime: Downtime;
  readonly loss: Loss;
  /** Whether the zone accepts writes before the loss; undefined for a fleet file. */
  readonly now: Verdict | undefined;
}

/** The effect of a region's loss on a platform. */
export interface RegionLoss {
  readonly region: string;
  /** The likeliest region of the global leader; undefined without a leader or a global tier. */
  readonly leader: string | undefined;
  /** The same for each further group. */
  readonly leaders: ReadonlyMap<string, string | undefined>;
  /** All regions that may lead after the loss, by group. The global tier is `global`. */
  readonly possibleLeaders: ReadonlyMap<string, readonly string[]>;
  readonly zones: readonly ZoneLoss[];
  /** Number of nodes that are up, before and after the loss, and the number of all nodes. */
  readonly nodes: { readonly before: number; readonly after: number; readonly all: number };
  /** Regions whose loss, after this one, would stop strict writes. */
  readonly critical: readonly string[];
}

type Outcome = Pick<ZoneLoss, "pauses" | "loss">;

/** The node that holds the zone table. A zone can move only while this node can be written. */
const tablePath = "/meridian/zones";
const unbounded: Downtime = { kind: "unbounded" };

/**
 * Predicts the effect of losing all nodes of a region at once, on top of what is already down. With
 * `prefixes`, only those zones are listed.
 */
export function loseRegion(
  platform: PlacedPlatform,
  region: string,
  prefixes?: readonly string[],
): RegionLoss {
  const { nodes } = platform;
  const now = new Survivors(platform, []);
  const then = new Survivors(platform, [region]);
  const others = [...new Set(nodes.map((node) => node.region))].filter((name) => name !== region);
  const groups = groupNames(nodes);
  const led = [undefined, ...groups].filter((group) => then.in(group).leader() !== undefined);
  const critical = others.filter((name) => {
    return led.some((group) => !new Survivors(platform, [region, name], group).hasQuorum);
  });
  const leaders = new Map(groups.map((it) => [it, then.in(it).leader()]));
  const possibleLeaders = new Map(led.map((it) => [it ?? "global", then.in(it).possibleLeaders()]));
  const zones = zonesOf(platform).flatMap(({ entry, of, zone }) => {
    if (prefixes?.some((prefix) => prefix === entry || prefix === zone.prefix) === false) return [];
    const loss = zoneLoss(zone, platform, now, then);
    // The zones of the other regions are listed only if they suffer too.
    const isListed = (of ?? region) === region || prefixes?.includes(zone.prefix) === true;
    return isListed || loss.pauses.length > 0 || loss.downtime.kind === "unbounded" ? [loss] : [];
  });
  const counts = { before: now.nodes.length, after: then.nodes.length, all: nodes.length };
  return {
    region,
    leader: then.leader(),
    leaders,
    possibleLeaders,
    zones,
    nodes: counts,
    critical,
  };
}

function zoneLoss(
  zone: PlacedZone,
  platform: PlacedPlatform,
  before: Survivors,
  then: Survivors,
): ZoneLoss {
  const { prefix, consistency, home } = zone;
  const { pauses: own, loss } =
    consistency === "strict"
      ? strictOutcome(zone, before, then)
      : consistency === "eventual"
        ? eventualOutcome(zone, then)
        : regionalOutcome(zone, platform, then);
  const pauses = [...own, ...readerPauses(zone, then), ...storePauses(zone, before, then)];
  // A store without a door stops, although the SDK may still write its zone.
  const doors = platform.doors?.get(prefix);
  if (doors !== undefined && !then.nodes.some(({ node }) => doors.includes(node)))
    pauses.push({ kind: "no-door" });
  const now = platform.verdictOn?.(prefix);
  // No bound can be promised for a zone that is not known to accept writes even now.
  const downtime = (now ?? "good") === "good" ? downtimeOf(pauses) : unbounded;
  return { prefix, consistency, home, pauses, downtime, loss, now };
}

/** Elections run side by side. The wait for lost readers comes after that of the zone's group. */
function downtimeOf(pauses: readonly Pause[]): Downtime {
  let ms = 0;
  for (const pause of pauses) {
    const cause = pause.kind === "store" ? pause.cause : pause;
    if (cause.kind === "election") ms = Math.max(ms, cause.ms);
    else if (cause.kind === "lost-readers") ms += settlingMsMax;
    else return unbounded;
  }
  return { kind: "bounded", ms };
}

/** Each write waits for the lost regions that served the zone's strict reads. */
function readerPauses(zone: PlacedZone, then: Survivors): readonly Pause[] {
  if (zone.strictReads !== "local") return [];
  const mirrors = [zone.replicate ?? "all"].flat();
  const { lost } = then.holdersOf(zone);
  const regions = lost.filter((it) => mirrors.includes("all") || mirrors.includes(it));
  return regions.length === 0 ? [] : [{ kind: "lost-readers", regions }];
}

/** The pauses of the etcd stores that stayed at a zone's former homes. */
function storePauses(zone: PlacedZone, before: Survivors, then: Survivors): readonly Pause[] {
  return Object.entries(zone.stores ?? {}).flatMap(([root, cluster]) => {
    if (then.serves(cluster)) return [];
    const group = cluster === "global" ? undefined : cluster;
    const cause = then.in(group).strictPause(before.in(group));
    return cause === undefined ? [] : { kind: "store", root, cluster, cause };
  });
}

function strictOutcome(zone: PlacedZone, before: Survivors, then: Survivors): Outcome {
  const group = zone.home === "" || zone.home === "global" ? undefined : zone.home;
  const pause = then.in(group).strictPause(before.in(group));
  return { pauses: pause === undefined ? [] : [pause], loss: then.in(group).strictLoss(zone) };
}

function regionalOutcome(zone: PlacedZone, { zones }: PlacedPlatform, then: Survivors): Outcome {
  const { prefix, home } = zone;
  if (then.serves(home)) return { pauses: acksPauses(zone, then), loss: { kind: "none" } };
  const loss = then.lossOf(home, zone);
  if (loss.kind === "all") return { pauses: [{ kind: "no-mirror", cluster: home }], loss };
  const [keeper] = zones
    .filter((each) => each.prefix === "/" || `${tablePath}/`.startsWith(`${each.prefix}/`))
    .toSorted((a, b) => b.prefix.length - a.prefix.length);
  const isRegional = keeper?.consistency === "regional";
  if (!(isRegional ? then.serves(keeper.home) : then.canLead))
    return { pauses: [{ kind: "no-table", cluster: isRegional ? keeper.home : "global" }], loss };
  const pauses: Pause[] = [{ kind: "home-lost", prefix }];
  const regions = then.holdersOf(zone).lost.filter((region) => region !== home);
  if (zone.acks !== 0 && regions.length > 0) pauses.push({ kind: "lost-ackers", regions });
  else if (then.lacksAcks(zone)) pauses.push({ kind: "too-few-acks-after-move" });
  return { pauses, loss };
}

/** Each region that holds an eventual zone accepts its writes, and can take the last ones along. */
function eventualOutcome(zone: PlacedZone, then: Survivors): Outcome {
  const { left, lost } = then.holdersOf(zone);
  const losses = lost.map((region) => then.lossOf(region, zone));
  const loss = losses.toSorted((a, b) => windowMs(b) - windowMs(a))[0] ?? { kind: "none" };
  return { pauses: left.length === 0 ? [{ kind: "no-holder" }] : acksPauses(zone, then), loss };
}

function acksPauses(zone: PlacedZone, then: Survivors): readonly Pause[] {
  return then.lacksAcks(zone) ? [{ kind: "too-few-acks" }] : [];
}

/** An upper bound on the age of the lost writes, by which losses are compared. */
export function windowMs(loss: Loss): number {
  if (loss.kind === "last") return loss.ms ?? Infinity;
  return loss.kind === "none" ? 0 : Infinity;
}
