import type { OpenFollow, TopologyNode } from "@meridian/serving";
import type { GroupMember } from "../group-member.ts";
import { Puller, type PullerOptions } from "./puller.ts";

/** What a member needs to pull from other clusters. */
export interface PullingOptions extends Pick<PullerOptions, "log"> {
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
  { follow, log, copyHeldBytesMax: heldBytesMax }: PullingOptions,
  pulled: Pick<PullerOptions, "origin" | "replaces" | "lastSync" | "onSeen">,
): Puller {
  const { replica, clock, others } = member;
  const { region } = member.place;
  const { settlement } = member.sessions;
  const nodes = others.endpointsOf(pulled.origin);
  const near = nodes.filter((node) => node.region === region).reverse();
  // A copy that an earlier leader began can be resumed only at the member that keeps it.
  const { id = "" } = replica.tree.copies.all.get(pulled.origin) ?? {};
  const keeps = (node: string): number => Number(id.startsWith(`${node} `));
  const producers = [...new Set([...near, ...nodes])].sort((a, b) => keeps(b.node) - keeps(a.node));
  const source = { producers, follow, view: others.view };
  const own = { replica, clock, log, region, heldBytesMax, settlement };
  const isExhausted = () => member.health.verdict.isExhausted;
  return new Puller({ ...pulled, ...own, source, isExhausted });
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
