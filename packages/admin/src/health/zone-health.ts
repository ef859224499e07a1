import { shell } from "@meridian/tree";
import type { IZone } from "@meridian/wire";

import { isGroup } from "../cluster-status.ts";
import type { FleetStatus } from "../fleet-status.ts";
import { type ClusterHealth, isMajority, isQuorum, votersOf } from "./cluster-health.ts";
import { good, groupCommand, type Judgement, worst } from "./finding.ts";
import { type MirrorHealth, speakerOf } from "./mirror-health.ts";
import { awayText } from "./own-health.ts";

/** Whether a zone accepts writes. A zone with `{region}` appears once for each region. */
export interface ZoneHealth extends Judgement {
  readonly prefix: string;
  readonly consistency: string;
  /** The cluster that orders the zone's writes; "" for an eventual zone. */
  readonly owner: string;
  /** Whether the owner is lost, so that writes stop until it returns or an operator acts. */
  readonly isStranded: boolean;
  /** For a stranded zone, the command to run if the owner will not return; "" if none helps. */
  readonly remedy: string;
}

/** The judgements that a zone's health follows from. */
export interface ZoneGrounds {
  readonly fleet: FleetStatus;
  readonly clusters: readonly ClusterHealth[];
  readonly mirrors: readonly MirrorHealth[];
}

const template = "{region}";

/** Judges each zone of a zone table. */
export function zoneHealths(table: readonly IZone[], grounds: ZoneGrounds): readonly ZoneHealth[] {
  const regions = holdersOf({ residency: [] }, grounds).map(({ name }) => name);
  const zones = table.flatMap((zone) => {
    if (!zone.prefix.includes(template)) return [zone];
    // A region's zone that was moved or changed has an entry of its own.
    const each = regions.map((region) => named(zone, region));
    return each.filter(({ prefix }) => !table.some((other) => other.prefix === prefix));
  });
  return zones.map((zone) => zoneHealth(zone, zones, grounds));
}

function named(zone: IZone, region: string): IZone {
  const fill = (text: string): string => text.replaceAll(template, region);
  const { prefix, home, residency } = zone;
  return { ...zone, prefix: fill(prefix), home: fill(home), residency: residency.map(fill) };
}

function zoneHealth(zone: IZone, zones: readonly IZone[], grounds: ZoneGrounds): ZoneHealth {
  const { prefix, consistency } = zone;
  const owner = ownerOf(zone);
  const known = { prefix, consistency, owner, isStranded: false, remedy: "" };
  if (owner === "") return { ...known, ...eventualHealth(zone, grounds) };
  const cluster = grounds.clusters.find(({ name }) => name === owner);
  if (cluster === undefined) {
    return { ...known, verdict: "unknown", reason: `no node of ${owner} is known` };
  }
  if (cluster.isLost) {
    const remedy =
      consistency === "strict" ? promotion(owner, grounds) : takeover(zone, zones, grounds);
    const repair = remedy === "" ? "" : `; if ${owner} will not return, run \`${remedy}\``;
    const then = remedy === "" ? "" : acksRepair(zone, grounds);
    const reason = `the zone ${prefix} is stranded in ${owner}${repair}${then}`;
    return { ...known, verdict: "bad", reason, isStranded: true, remedy };
  }
  const reason = `the zone ${prefix} is moving to ${zone.moving?.to}: its writes wait`;
  const moving: Judgement = zone.moving === undefined ? good : { verdict: "bad", reason };
  const backends = awayAuthorities(zone, zones, cluster, grounds);
  return { ...known, ...worst([cluster, moving, ...backends, acksHealth(zone, owner, grounds)]) };
}

/** The backends that decide the writes of a part of a zone, and that its home cannot use. */
function awayAuthorities(
  zone: IZone,
  zones: readonly IZone[],
  home: ClusterHealth,
  { fleet }: ZoneGrounds,
): readonly Judgement[] {
  const deepestFirst = zones.toSorted((a, b) => b.prefix.length - a.prefix.length);
  const zoneOf = (path: string) => {
    return deepestFirst.find(({ prefix }) => prefix === "/" || `${path}/`.startsWith(`${prefix}/`));
  };
  return (speakerOf(home, fleet)?.backends ?? [])
    .filter((it) => it.state === "away" && it.authority === it.name && zoneOf(it.root) === zone)
    .map((backend) => ({ verdict: "bad", reason: awayText(home.name, backend) }));
}

function ownerOf({ consistency, home }: IZone): string {
  return consistency === "strict" ? home || "global" : consistency === "regional" ? home : "";
}

/** The regional clusters that may store a zone's data. */
function holdersOf(
  { residency }: Pick<IZone, "residency">,
  { clusters, fleet }: ZoneGrounds,
): readonly ClusterHealth[] {
  return clusters.filter(({ name }) => {
    return !isGroup(fleet.clusters[name]) && (residency.length === 0 || residency.includes(name));
  });
}

/** An eventual zone accepts writes while any of its regions does. */
function eventualHealth(zone: IZone, grounds: ZoneGrounds): Judgement {
  const holders = holdersOf(zone, grounds);
  // What stops the regions that still work says more about the zone than a lost region does.
  const working = holders.filter(({ verdict }) => verdict !== "bad");
  const each = (working.length > 0 ? working : holders).map((cluster) => {
    return worst([cluster, acksHealth(zone, cluster.name, grounds)]);
  });
  const first = (wanted: string) => each.find(({ verdict }) => verdict === wanted);
  return first("good") ?? first("unknown") ?? worst(each);
}

/** Whether enough regions can acknowledge a write. That needs both directions of a link. */
function acksHealth(zone: IZone, writer: string, grounds: ZoneGrounds): Judgement {
  const links = holdersOf(zone, grounds)
    .filter(({ name }) => name !== writer)
    .map(({ name }) => {
      const ends = [name, writer];
      const both = grounds.mirrors.filter(
        (it) => ends.includes(it.region) && ends.includes(it.origin),
      );
      return worst(both).verdict;
    });
  const wanted = zone.acks === "all" ? links.length : Number(zone.acks) || 0;
  if (links.filter((verdict) => verdict === "good").length >= wanted) return good;
  const subject = `writes in the zone ${zone.prefix}`;
  return links.filter((verdict) => verdict !== "bad").length >= wanted
    ? { verdict: "unknown", reason: `it is not known whether ${subject} are acknowledged` }
    : { verdict: "bad", reason: `too few regions can acknowledge ${subject} (acks: ${zone.acks})` };
}

/** What a zone with `acks` needs besides its takeover, as a clause; "" if nothing. */
function acksRepair(zone: IZone, grounds: ZoneGrounds): string {
  if (zone.acks !== "all" && !(Number(zone.acks) > 0)) return "";
  const others = holdersOf(zone, grounds).filter(({ name }) => name !== zone.home);
  const silent = others.filter(({ leader }) => leader === "").map(({ name }) => name);
  if (silent.length > 0) return ` once ${silent.join(", ")} responds or the zone has --acks async`;
  return zone.acks === "all" || Number(zone.acks) >= others.length ? ", and lower its --acks" : "";
}

/** A takeover needs a region with a copy, and the cluster that keeps the zone table. */
function takeover(zone: IZone, zones: readonly IZone[], grounds: ZoneGrounds): string {
  const { clusters } = grounds;
  const root = zones.find(({ prefix }) => prefix === "/");
  const keeper =
    clusters.find(({ name }) => name === "global") ??
    clusters.find(({ name }) => name === root?.home);
  const hasHeir = holdersOf(zone, grounds).some(({ isLost }) => !isLost);
  return hasHeir && keeper?.isLost === false
    ? shell`meridian zone move ${zone.prefix} --lost --yes`
    : "";
}

/**
 * A forced promotion needs a voter group with data, and is wrong while a quorum still runs. Such a
 * quorum may only need its hold released.
 */
function promotion(name: string, { fleet }: ZoneGrounds): string {
  const cluster = fleet.clusters[name];
  const voters = cluster === undefined ? [] : votersOf(cluster);
  if (isQuorum(voters, ({ isReachable }) => isReachable)) {
    const isHeld = fleet.nodes.some(
      ({ status }) => status?.cluster === name && status.heldBy !== "",
    );
    return isHeld ? groupCommand("release", name) : "";
  }
  const heir = voters.find(({ group, role, isReachable }) => {
    const peers = voters.filter((voter) => voter.group === group);
    return isReachable && role !== "witness" && isMajority(peers, (peer) => peer.isReachable);
  });
  if (heir === undefined) return "";
  return groupCommand("force-promote", name, "--accept-loss", "--region", heir.region);
}
