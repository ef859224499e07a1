import type { Verdict } from "@meridian/admin";
import { settlingMsMax } from "@meridian/client/rules";
import { Quorum, type VoterGroup } from "@meridian/consensus";
import type { FailoverTimeouts } from "@meridian/global";

import { failoverMs } from "./failover-time.ts";

/** A node in the region loss model. */
export interface PlacedNode {
  readonly node: string;
  readonly region: string;
  readonly role: string;
  readonly group?: string | undefined;
  /** The node's group, unless that is the global tier. */
  readonly memberOf?: string | undefined;
  /** Whether the node is already out of service, in which case it also counts as lost. */
  readonly isDown?: boolean;
  /** Undefined for the defaults. */
  readonly timeouts?: FailoverTimeouts | undefined;
}

/** A zone in the region loss model. */
export interface PlacedZone {
  readonly prefix: string;
  readonly consistency: string;
  /** A region or a group. `{region}` means that each region has a zone of its own. */
  readonly home: string;
  /** Regions that mirror the zone, `all` or `none`. */
  readonly replicate?: string | readonly string[];
  /** Regions that may hold the data, or undefined for all. */
  readonly residency?: readonly string[] | undefined;
  /** Number of other regions that must have a write before it is acknowledged; Infinity for all. */
  readonly acks: number;
  /** `local` if the regions in `replicate` serve strict reads. */
  readonly strictReads?: string | undefined;
  /** The etcd stores in the zone that a former home serves: their clusters, by root. */
  readonly stores?: Readonly<Record<string, string>>;
}

/** A platform in the region loss model. */
export interface PlacedPlatform {
  readonly nodes: readonly PlacedNode[];
  readonly zones: readonly PlacedZone[];
  /** The nodes that have a door of each store, by its root. */
  readonly doors?: ReadonlyMap<string, readonly string[]> | undefined;
  /** Region of the global leader. Defaults to the region of the first voters. */
  readonly leader?: string | undefined;
  /** Voter group that an operator has pinned leadership to. */
  readonly heldBy?: string | undefined;
  /** The same two facts for each further group. */
  readonly groups?: Readonly<Record<string, Pick<PlacedPlatform, "leader" | "heldBy">>>;
  /** Age of a region's copy of a cluster in milliseconds, or undefined if unknown. */
  copyAgeMs(cluster: string, region: string): number | undefined;
  /** Whether a zone accepts writes at present. Only a running platform has this. */
  verdictOn?(prefix: string): Verdict;
  /** Whether the link between two regions is broken in either direction, likewise. */
  isCut?(one: string, other: string): boolean;
}

/** A group, such as the global tier, in the region loss model. */
export type PlacedGroup = Pick<PlacedPlatform, "nodes" | "leader" | "heldBy">;

/** The effect of a region's loss on a zone. */
export interface ZoneLoss {
  readonly prefix: string;
  readonly consistency: string;
  /** The zone's home, if it has one. */
  readonly home: string;
  /**
   * Longest write downtime, or Infinity if it lasts until the region recovers or an operator acts.
   */
  readonly downtimeMs: number;
  /** Which acknowledged writes are lost if the region's disks are never recovered. */
  readonly loss: "none" | "last" | "all";
  /**
   * Time window of the lost writes in milliseconds, or Infinity if all are lost or it is unknown.
   */
  readonly lossMs: number;
  /** Command that restores writes, or "" if none is needed or none would help. */
  readonly remedy: string;
  /** What to do if writes stop or slow down, and no command restores them; otherwise "". */
  readonly advice: string;
  /** Whether the zone accepts writes before the loss; undefined for a fleet file. */
  readonly now: Verdict | undefined;
}

/** The effect of a region's loss on a platform. */
export interface RegionLoss {
  readonly region: string;
  /** Region of the global leader after the loss; undefined without a leader or a global tier. */
  readonly leader: string | undefined;
  /** Region of each further group's leader after the loss, or null; absent without groups. */
  readonly leaders?: Readonly<Record<string, string | null>>;
  readonly zones: readonly ZoneLoss[];
  /** Number of nodes that are up, before and after the loss, and the number of all nodes. */
  readonly nodes: { readonly before: number; readonly after: number; readonly all: number };
  /** Regions whose loss, after this one, would stop strict writes. */
  readonly critical: readonly string[];
}

type Pause = Pick<ZoneLoss, "downtimeMs" | "remedy" | "advice">;
type Loss = Pick<ZoneLoss, "loss" | "lossMs">;

const template = "{region}";
/** The node that holds the zone table. A zone can move only while this node can be written. */
const tablePath = "/meridian/zones";
const noLoss: Loss = { loss: "none", lossMs: 0 };
const noPause: Pause = { downtimeMs: 0, remedy: "", advice: "" };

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
  const elected = then.leader();
  const others = [...new Set(nodes.map((node) => node.region))].filter((name) => name !== region);
  const groups = groupNames(nodes);
  const led = [undefined, ...groups].filter((group) => then.in(group).leader() !== undefined);
  const critical = others.filter((name) => {
    return led.some((group) => !new Survivors(platform, [region, name], group).hasQuorum);
  });
  const leaders = Object.fromEntries(
    groups.map((it) => [it, then.in(it).leader()?.region ?? null]),
  );
  const zones = zonesOf(platform).flatMap(({ entry, of, zone }) => {
    if (prefixes?.some((prefix) => prefix === entry || prefix === zone.prefix) === false) return [];
    const loss = zoneLoss(zone, platform, now, then);
    // The zones of the other regions are listed only if they suffer too.
    const isListed = (of ?? region) === region || prefixes?.includes(zone.prefix) === true;
    return isListed || loss.downtimeMs > 0 ? [loss] : [];
  });
  const counts = { before: now.nodes.length, after: then.nodes.length, all: nodes.length };
  const loss = { region, leader: elected?.region, zones, nodes: counts, critical };
  return groups.length === 0 ? loss : { ...loss, leaders };
}

/** The groups of some nodes, other than the global tier. */
export function groupNames(nodes: readonly Pick<PlacedNode, "memberOf">[]): readonly string[] {
  return [...new Set(nodes.flatMap(({ memberOf }) => memberOf ?? []))];
}

/** The voters, the witnesses and the leadership of a group, or else of the global tier. */
export function groupIn(platform: PlacedPlatform, group: string | undefined): PlacedGroup {
  const { leader, heldBy } = group === undefined ? platform : (platform.groups?.[group] ?? {});
  const nodes = platform.nodes.filter(({ role, memberOf }) => {
    return memberOf === group && (role === "global-voter" || isWitness(role));
  });
  return { nodes, leader, heldBy };
}

/** A zone, the prefix of its entry in the zone table, and the region that `{region}` stands for. */
interface NamedZone {
  readonly zone: PlacedZone;
  readonly entry: string;
  readonly of?: string;
}

/** Lists a platform's zones. An entry with `{region}` has one for each region with a cluster. */
export function zonesOf({ nodes, zones }: PlacedPlatform): readonly NamedZone[] {
  return zones.flatMap((zone): readonly NamedZone[] => {
    const { prefix: entry, home, residency } = zone;
    // Without a regional cluster, an eventual zone has nothing to lose.
    if (zone.consistency === "eventual" && clustersOf(nodes).length === 0) return [];
    if (!entry.includes(template)) return [{ zone, entry }];
    return clustersOf(nodes).flatMap((of) => {
      const fill = (text: string): string => text.replaceAll(template, of);
      const named = { prefix: fill(entry), home: fill(home), residency: residency?.map(fill) };
      // A region's zone that was moved or changed has an entry of its own.
      const hasEntry = zones.some(({ prefix }) => prefix === named.prefix);
      return hasEntry ? [] : [{ zone: { ...zone, ...named }, entry, of }];
    });
  });
}

function zoneLoss(
  zone: PlacedZone,
  platform: PlacedPlatform,
  before: Survivors,
  then: Survivors,
): ZoneLoss {
  const { prefix, consistency, home } = zone;
  const group = home === "" || home === "global" ? undefined : home;
  const [own, loss] =
    consistency === "strict"
      ? [then.in(group).strictPause(before.in(group)), then.in(group).strictLoss(zone)]
      : consistency === "eventual"
        ? eventualLoss(zone, then)
        : regionalLoss(zone, platform, then);
  const served = withStores(withReaders(own, zone, then), zone, before, then);
  const pause = withDoors(served, platform.doors?.get(prefix), then);
  const now = platform.verdictOn?.(prefix);
  // No bound can be promised for a zone that is not known to accept writes even now.
  const downtimeMs = (now ?? "good") === "good" ? pause.downtimeMs : Infinity;
  return { prefix, consistency, home, ...pause, downtimeMs, ...loss, now };
}

/** Adds the wait of each write for the lost regions that served the zone's strict reads. */
function withReaders(own: Pause, zone: PlacedZone, then: Survivors): Pause {
  if (zone.strictReads !== "local") return own;
  const mirrors = [zone.replicate ?? "all"].flat();
  const lost = then
    .holdersOf(zone)
    .lost.filter((it) => mirrors.includes("all") || mirrors.includes(it));
  if (lost.length === 0) return own;
  const advice = `every write takes over 2 s until --replicate leaves out ${lost.join(", ")}`;
  return longer(own, settlingMsMax, advice);
}

/** Stops a store that has no door left, although the SDK may still write its zone. */
function withDoors(own: Pause, doors: readonly string[] | undefined, then: Survivors): Pause {
  if (doors === undefined || then.nodes.some(({ node }) => doors.includes(node))) return own;
  const advice = "the store has no door left: allow its port in `doors.ports` of another region";
  return longer(own, Infinity, advice);
}

function longer({ downtimeMs, remedy, advice }: Pause, byMs: number, more: string): Pause {
  return { downtimeMs: downtimeMs + byMs, remedy, advice: advice ? `${advice}; ${more}` : more };
}

/** Adds the pauses of the etcd stores that stayed at a zone's former homes. */
function withStores(own: Pause, zone: PlacedZone, before: Survivors, then: Survivors): Pause {
  return Object.entries(zone.stores ?? {}).reduce((pause, [root, cluster]) => {
    if (then.serves(cluster)) return pause;
    const group = cluster === "global" ? undefined : cluster;
    const { downtimeMs, remedy } = then.in(group).strictPause(before.in(group));
    if (downtimeMs === 0) return pause;
    const store = `the etcd store ${root} stays in ${cluster}, and stops until that has a leader`;
    return {
      downtimeMs: Math.max(pause.downtimeMs, downtimeMs),
      remedy: pause.remedy || remedy,
      advice: [pause.advice, store].filter(Boolean).join("; "),
    };
  }, own);
}

function regionalLoss(
  zone: PlacedZone,
  { zones }: PlacedPlatform,
  then: Survivors,
): readonly [Pause, Loss] {
  const { prefix, home } = zone;
  if (then.serves(home)) return [then.acksPause(zone), noLoss];
  const loss = then.lossOf(home, zone);
  const [keeper] = zones
    .filter((each) => each.prefix === "/" || `${tablePath}/`.startsWith(`${each.prefix}/`))
    .toSorted((a, b) => b.prefix.length - a.prefix.length);
  const restore = (cluster: string): string => `bring ${cluster} back, or restore a backup`;
  if (loss.loss === "all")
    return [stopped("", `no other region has a mirror: ${restore(home)}`), loss];
  const isRegional = keeper?.consistency === "regional";
  if (!(isRegional ? then.serves(keeper.home) : then.canLead)) {
    const owner = isRegional ? keeper.home : "the global tier";
    return [stopped("", `no zone can move without the zone table: ${restore(owner)}`), loss];
  }
  return [stopped(`meridian zone move ${prefix} --lost --yes`, acksAdvice(zone, then)), loss];
}

/** What a zone with `acks` needs besides its takeover; "" if nothing. */
function acksAdvice(zone: PlacedZone, then: Survivors): string {
  const silent = then.holdersOf(zone).lost.filter((region) => region !== zone.home);
  if (zone.acks > 0 && silent.length > 0) {
    return `the move is refused without ${silent.join(", ")}, unless the zone has --acks async`;
  }
  const { advice } = then.acksPause(zone);
  return advice === "" ? "" : `after the move, ${advice}`;
}

/** Each region that holds an eventual zone accepts its writes, and can take the last ones along. */
function eventualLoss(zone: PlacedZone, then: Survivors): readonly [Pause, Loss] {
  const { left, lost } = then.holdersOf(zone);
  const losses = lost.map((region) => then.lossOf(region, zone));
  const loss = losses.toSorted((a, b) => b.lossMs - a.lossMs)[0] ?? noLoss;
  const advice = "no region that may hold it is left: bring one back, or restore a backup";
  return [left.length === 0 ? stopped("", advice) : then.acksPause(zone), loss];
}

function stopped(remedy: string, advice: string = ""): Pause {
  return { downtimeMs: Infinity, remedy, advice };
}

/** The regions that have a cluster of their own. */
function clustersOf(nodes: readonly PlacedNode[]): readonly string[] {
  return [
    ...new Set(nodes.flatMap(({ role, region }) => (role === "regional-voter" ? region : []))),
  ];
}

/** The part of a platform that survives the loss of some regions, and one group's quorum in it. */
class Survivors {
  readonly nodes: readonly PlacedNode[];
  /** Whether the surviving voters can elect a leader and commit. */
  readonly hasQuorum: boolean;
  /**
   * Whether every acknowledged strict write survives, because the lost voters were not a quorum.
   */
  readonly hasAll: boolean;
  readonly #platform: PlacedPlatform;
  readonly #groups: readonly VoterGroup[];
  readonly #lost: readonly string[];
  /** The group's name; undefined for the global tier. */
  readonly #name: string | undefined;

  constructor(platform: PlacedPlatform, lost: readonly string[], group?: string) {
    this.#lost = lost;
    this.#name = group;
    this.#platform = platform;
    const isLeft = ({ region, isDown }: PlacedNode) => isDown !== true && !lost.includes(region);
    this.nodes = platform.nodes.filter(isLeft);
    this.#groups = groupsOf(groupIn(platform, group).nodes);
    const left = new Set(this.nodes.map(({ node }) => node));
    const rest = { learners: [], witnesses: [], outgoingGroups: [], autoLeave: false };
    const quorum = new Quorum({ groups: this.#groups, ...rest });
    this.hasQuorum = quorum.reached((voter) => left.has(voter));
    this.hasAll = !quorum.reached((voter) => !left.has(voter));
  }

  /** The same survivors, with the quorum of another group. */
  in(group: string | undefined): Survivors {
    return new Survivors(this.#platform, this.#lost, group);
  }

  /** Predicts the leader's region. Voter groups campaign in rank order. */
  leader(): { readonly region: string } | undefined {
    if (!this.hasQuorum) return undefined;
    const { leader, heldBy } = groupIn(this.#platform, this.#name);
    const candidates = this.#groups.flatMap(({ name, voters }) => {
      if (heldBy !== undefined && heldBy !== name) return [];
      const able = this.nodes.filter(({ node, role }) => voters.includes(node) && !isWitness(role));
      return able.map(({ region }) => ({ region }));
    });
    return candidates.find(({ region }) => region === leader) ?? candidates[0];
  }

  /** Whether the group has a leader, or a command can give it one. */
  get canLead(): boolean {
    return this.leader() !== undefined || this.#rescue() !== "";
  }

  /** Estimates how long strict writes are unavailable, given the platform before the loss. */
  strictPause(before: Survivors): Pause {
    const elected = this.leader();
    if (elected === undefined) {
      const remedy = this.#rescue();
      const advice = "no site with data is left: bring one back, or restore a backup";
      return stopped(remedy, remedy === "" ? advice : "");
    }
    if (elected.region === before.leader()?.region) return noPause;
    const sites = this.#groups.map(({ voters }) => {
      return before.nodes.filter(({ node }) => voters.includes(node));
    });
    return { ...noPause, downtimeMs: failoverMs(sites, elected.region) };
  }

  /** Estimates a strict zone's data loss. Only the regions in `replicate` copy a group's zone. */
  strictLoss(zone: PlacedZone): Loss {
    if (this.hasAll) return noLoss;
    const mirrors = [zone.replicate ?? []].flat();
    const residency =
      this.#name === undefined || mirrors.includes("all") ? zone.residency : mirrors;
    const loss = this.lossOf(this.#name ?? "global", { ...zone, residency });
    return this.canLead ? { ...loss, loss: "last" } : loss;
  }

  /** Whether a majority of the voters of a region's own cluster survives. */
  serves(region: string): boolean {
    const count = (nodes: readonly PlacedNode[]): number => {
      return nodes.filter((it) => it.region === region && it.role === "regional-voter").length;
    };
    return 2 * count(this.nodes) > count(this.#platform.nodes);
  }

  /** Divides the regions that may hold a zone into those that still serve, and the others. */
  holdersOf({ residency }: PlacedZone): Readonly<Record<"left" | "lost", readonly string[]>> {
    const all = clustersOf(this.#platform.nodes).filter((it) => residency?.includes(it) ?? true);
    const left = all.filter((region) => this.serves(region));
    return { left, lost: all.filter((region) => !left.includes(region)) };
  }

  /** Stops a zone whose surviving writer has too few other regions to acknowledge its writes. */
  acksPause(zone: PlacedZone): Pause {
    const { left, lost } = this.holdersOf(zone);
    const writers = left.includes(zone.home) ? [zone.home] : left;
    const acksFor = (writer: string): number =>
      left.filter((it) => it !== writer && this.#platform.isCut?.(writer, it) !== true).length;
    const wanted = zone.acks === Infinity ? left.length + lost.length - 1 : zone.acks;
    const isShort = wanted > Math.max(0, ...writers.map(acksFor));
    const advice = "too few regions are left to acknowledge its writes: lower its --acks";
    return isShort ? stopped("", advice) : noPause;
  }

  /** Estimates a zone's data loss from the freshest surviving mirror that may hold it. */
  lossOf(cluster: string, zone: PlacedZone): Loss {
    const { left, lost } = this.holdersOf(zone);
    if (left.length === 0) return { loss: "all", lossMs: Infinity };
    // The regions that acknowledged a write may be the ones that are lost too.
    const othersLost = lost.filter((region) => region !== cluster).length;
    if (zone.consistency !== "strict" && zone.acks > othersLost) return noLoss;
    const ages = left.map((region) => this.#platform.copyAgeMs(cluster, region) ?? Infinity);
    // However close the mirror is, an unreplicated write can be lost with its region.
    return { loss: "last", lossMs: Math.max(1, Math.ceil(Math.min(...ages))) };
  }

  /** Returns the command that restores strict writes when no leader can be elected. */
  #rescue(): string {
    const which = this.#name === undefined ? "" : ` --cluster ${this.#name}`;
    if (this.hasQuorum) return `meridian global release${which}`;
    const whole = this.#groups.find(({ voters }) => {
      const left = this.nodes.filter(({ node }) => voters.includes(node));
      return left.length * 2 > voters.length && !left.every(({ role }) => isWitness(role));
    });
    const region = this.nodes.find(({ node }) => whole?.voters.includes(node))?.region;
    const command = "meridian global force-promote --accept-loss --region";
    return region === undefined ? "" : `${command} ${region}${which}`;
  }
}

/** A group's voter groups, in the order in which they campaign. */
function groupsOf(voters: readonly PlacedNode[]): readonly VoterGroup[] {
  const names = [...new Set(voters.map(({ group = "" }) => group))];
  return names.map((name) => {
    const own = voters.filter(({ group = "" }) => group === name);
    return { name, voters: own.map(({ node }) => node), weight: 1 };
  });
}

function isWitness(role: string): boolean {
  return role === "witness";
}
