import {
  addressFor,
  type OpenFollow,
  type ProducerChoice,
  type TopologyNode,
} from "@meridian/serving";
import type { GroupMember } from "../group-member.ts";
import { Puller, type PullerOptions } from "./puller.ts";

/** What a member needs to pull from other clusters. */
export interface PullingOptions extends Pick<PullerOptions, "random" | "log"> {
  /** Opens a change stream to an address. */
  readonly follow: (address: string) => OpenFollow;
  /**
   * How many bytes of differences a copy of another cluster may hold back, for its own zones and
   * for the eventual ones. Beyond that, these zones are unreadable until the copy ends.
   */
  readonly copyHeldBytesMax?: number | undefined;
}

/** Starts pulling from the members of a cluster that store its tree, those in this region first. */
export function startPuller(
  member: GroupMember,
  { follow, random, log, copyHeldBytesMax: heldBytesMax }: PullingOptions,
  pulled: Pick<PullerOptions, "origin" | "replaces" | "onSeen">,
): Puller {
  const { replica, clock, topology } = member;
  const { region } = member.place;
  const { settlement } = member.sessions;
  const nodes = topology.filter((it) => it.cluster === pulled.origin && keepsTree(it));
  const near = nodes.filter((node) => node.region === region).reverse();
  // A copy that an earlier leader began can be resumed only at the member that keeps it.
  const { id = "" } = replica.tree.copies.all.get(pulled.origin) ?? {};
  const keeps = ({ node }: TopologyNode): number => Number(id.startsWith(`${node} `));
  const { producerAt, better } = producersOf(member, pulled.origin, follow);
  const producers = [...new Set([...near, ...nodes])]
    .sort((one, other) => keeps(other) - keeps(one))
    .map((node) => producerAt(addressFor(node, region), node.region));
  const own = { replica, clock, random, log, region, heldBytesMax, settlement };
  const lacking = () => member.lacking;
  const isExhausted = () => member.health.verdict.isExhausted;
  return new Puller({ ...pulled, ...own, producers, better, lacking, isExhausted });
}

/**
 * Chooses among a cluster's members as calls do. A producer in this region or the leader's has the
 * changes as early as any, so while it serves, no member is probed.
 */
function producersOf(member: GroupMember, origin: string, follow: PullingOptions["follow"]) {
  const byAddress = new Map<string, OpenFollow>();
  /** The region of each member that the topology lists. Detours have none. */
  const regions = new Map<OpenFollow, string | undefined>();
  const producerAt = (address: string, region?: string): OpenFollow => {
    const producer = byAddress.get(address) ?? follow(address);
    byAddress.set(address, producer);
    if (region !== undefined) regions.set(producer, region);
    return producer;
  };
  const better: ProducerChoice = (present, leader) => {
    const region = regions.get(present);
    if (leader !== undefined && region !== undefined) {
      const led = member.topology.find(({ node }) => node === leader)?.region ?? region;
      if (region === member.place.region || region === led) return undefined;
    }
    const members = member.others.membersOf(origin);
    const [best] = members;
    if (best?.isFit !== true || producerAt(best.address) === present) return undefined;
    const isAsGood = members.some((it) => it.isFit && byAddress.get(it.address) === present);
    const isNearer = best.node === leader || best.region === member.place.region;
    return isAsGood && !isNearer ? undefined : producerAt(best.address);
  };
  return { producerAt, better };
}

/** The other clusters that a member can pull from. */
export function originsOf({ topology, place }: GroupMember): readonly string[] {
  const clusters = new Set(topology.filter(keepsTree).map(({ cluster }) => cluster));
  return [...clusters].filter((cluster) => cluster !== place.cluster);
}

/** The ages of a leader's mirrors, which it passes on to its followers. */
export function agesOf(member: GroupMember): ReturnType<GroupMember["replica"]["contact"]["ages"]> {
  return [...member.tree.cursors().values()].map((cursor) => ({
    origin: cursor.cluster,
    incarnation: cursor.incarnation,
    index: cursor.index,
    ageMs: Math.min(Math.ceil(member.ageMs(cursor.cluster)), 2 ** 40),
    covers: member.reach(cursor),
  }));
}

function keepsTree({ role }: TopologyNode): boolean {
  return role !== "witness" && role !== "edge";
}
