import { Quorum, type VoterGroup } from "@meridian/consensus";

import { failoverMs } from "./failover-time.ts";
import type { GroupPause } from "./pauses.ts";
import {
  clustersOf,
  groupIn,
  type PlacedNode,
  type PlacedPlatform,
  type PlacedZone,
} from "./platform-model.ts";

/** Which acknowledged writes are lost if a region's disks are never recovered. */
export type Loss =
  | { readonly kind: "none" | "all" }
  /** Those of the last `ms`, which is undefined if the age of the mirrors is not known. */
  | { readonly kind: "last"; readonly ms: number | undefined };

/** The part of a platform that survives the loss of some regions, and one group's quorum in it. */
export class Survivors {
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

  /** The likeliest of `possibleLeaders`. */
  leader(): string | undefined {
    return this.possibleLeaders()[0];
  }

  /**
   * The regions that may lead, the likeliest first. Voter groups campaign in rank order, but one
   * that lacks the old leader's last entries loses to one that has them.
   */
  possibleLeaders(): readonly string[] {
    if (!this.hasQuorum) return [];
    const { leader, heldBy } = groupIn(this.#platform, this.#name);
    const candidates = this.#groups.flatMap(({ name, voters }) => {
      if (heldBy !== undefined && heldBy !== name) return [];
      return this.#candidatesAmong(voters).map(({ region }) => region);
    });
    const present = leader ?? this.#firstRegion(heldBy);
    return present !== undefined && candidates.includes(present)
      ? [present]
      : [...new Set(candidates)];
  }

  /** Whether the group has a leader, or a command can give it one. */
  get canLead(): boolean {
    return this.hasQuorum || this.#promotable() !== undefined;
  }

  /** Why strict writes pause, if they do, given the platform before the loss. */
  strictPause(before: Survivors): GroupPause | undefined {
    const elected = this.leader();
    if (elected === undefined) {
      const group = this.#name;
      if (this.hasQuorum) return { kind: "leadership-held", group };
      const region = this.#promotable();
      return region === undefined ? { kind: "no-site" } : { kind: "no-quorum", group, region };
    }
    if (elected === before.leader()) return undefined;
    const sites = this.#groups.map(({ voters }) => {
      return before.nodes.filter(({ node }) => voters.includes(node));
    });
    const times = this.possibleLeaders().map((region) => failoverMs(sites, region));
    return { kind: "election", ms: Math.max(...times) };
  }

  /** Estimates a strict zone's data loss. Only the regions in `replicate` copy a group's zone. */
  strictLoss(zone: PlacedZone): Loss {
    if (this.hasAll) return { kind: "none" };
    const mirrors = [zone.replicate ?? []].flat();
    const residency =
      this.#name === undefined || mirrors.includes("all") ? zone.residency : mirrors;
    const loss = this.lossOf(this.#name ?? "global", { ...zone, residency });
    return this.canLead && loss.kind === "all" ? { kind: "last", ms: undefined } : loss;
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

  /** Whether a zone's surviving writer has too few other regions to acknowledge its writes. */
  lacksAcks(zone: PlacedZone): boolean {
    const { left, lost } = this.holdersOf(zone);
    const writers = left.includes(zone.home) ? [zone.home] : left;
    const lacks = (writer: string): boolean => {
      const ackers = ackersAmong([...left, ...lost], zone).filter((it) => it !== writer);
      const reached = ackers.filter((it) => {
        return left.includes(it) && this.#platform.isCut?.(writer, it) !== true;
      });
      return reached.length < (zone.acks === "all" ? ackers.length : zone.acks);
    };
    const successors = ackersAmong(writers, zone);
    return zone.acks !== 0 && (successors.length > 0 ? successors : writers).every(lacks);
  }

  /** Estimates a zone's data loss from the freshest surviving mirror that may hold it. */
  lossOf(cluster: string, zone: PlacedZone): Loss {
    const { left, lost } = this.holdersOf(zone);
    if (left.length === 0) return { kind: "all" };
    // The regions that acknowledged a write may be the ones that are lost too.
    const othersLost = ackersAmong(lost, zone).filter((region) => region !== cluster).length;
    const isAcknowledged = zone.acks === "all" || zone.acks > othersLost;
    if (zone.consistency !== "strict" && isAcknowledged) return { kind: "none" };
    const ages = left.flatMap((region) => this.#platform.copyAgeMs(cluster, region) ?? []);
    if (ages.length === 0) return { kind: "last", ms: undefined };
    // However close the mirror is, an unreplicated write can be lost with its region.
    return { kind: "last", ms: Math.max(1, Math.ceil(Math.min(...ages))) };
  }

  /** The region that leads while all is well. */
  #firstRegion(heldBy: string | undefined): string | undefined {
    const { voters = [] } = this.#groups.find(({ name }) => name === (heldBy ?? name)) ?? {};
    return this.#platform.nodes.find(({ node }) => voters.includes(node))?.region;
  }

  /** The region of the first voter group that could be promoted to lead alone. */
  #promotable(): string | undefined {
    const whole = this.#groups.find(({ voters }) => {
      const left = this.nodes.filter(({ node }) => voters.includes(node));
      return left.length * 2 > voters.length && this.#candidatesAmong(voters).length > 0;
    });
    return this.nodes.find(({ node }) => whole?.voters.includes(node))?.region;
  }

  /** The survivors among some voters that can lead. */
  #candidatesAmong(voters: readonly string[]): readonly PlacedNode[] {
    return this.nodes.filter(({ node, role }) => voters.includes(node) && role !== "witness");
  }
}

/** Only the regions in `replicate` acknowledge a zone's writes. So does a home that is replaced. */
function ackersAmong(regions: readonly string[], zone: PlacedZone): readonly string[] {
  const mirrors = [zone.replicate ?? "all"].flat();
  return regions.filter(
    (it) => it === zone.home || mirrors.includes("all") || mirrors.includes(it),
  );
}

/** A group's voter groups, in the order in which they campaign. */
function groupsOf(voters: readonly PlacedNode[]): readonly VoterGroup[] {
  const names = [...new Set(voters.map(({ group = "" }) => group))];
  return names.map((name) => {
    const own = voters.filter(({ group = "" }) => group === name);
    return { name, voters: own.map(({ node }) => node), weight: 1 };
  });
}
