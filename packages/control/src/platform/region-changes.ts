import { type AuditedCaller, topologyWith } from "@meridian/serving";
import { faultOfRegion, type RegionEntry, zonesPath } from "@meridian/tree";
import { type Encodable, type IChangeRegion, type IRegionChange, missing } from "@meridian/wire";
import { refused } from "./move-refusal.ts";
import type { PlatformContext } from "./platform-context.ts";
import { listWith, refuseObstacles, refuseSilent, RegionRemoval } from "./region-removal.ts";
import { silentMs } from "./regions-asked.ts";
import { storeObstacles } from "./store-handover.ts";
import { theNode } from "./tables.ts";

/**
 * How long the leader waits before taking over a removal from the member that received the request
 * and must respond to it.
 */
const askedMaxMs = 20_000;
/** Maximum number of members in an added region. */
const membersMax = 256;

/** Adds and removes the platform's regions. Its state is stored in the region list. */
export class RegionChanges {
  readonly #context: PlatformContext;
  /**
   * When the leader first saw a region leaving; Infinity while the leader is driving the removal.
   */
  #leavingSinceMs: number | undefined;

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  /** Runs periodically on the leader, and completes a removal if the member driving it has died. */
  look(): void {
    const { member, clock, log } = this.#context;
    const { region } = member.tree.regionList.find(({ state }) => state === "leaving") ?? {};
    this.#leavingSinceMs =
      region === undefined ? undefined : (this.#leavingSinceMs ?? clock.nowMs());
    if (region === undefined || clock.nowMs() - (this.#leavingSinceMs ?? 0) < askedMaxMs) return;
    this.#leavingSinceMs = Infinity;
    void new RegionRemoval(this.#context, region)
      .finish(theNode)
      .catch((error: unknown) => log.warn({ error: String(error) }, "failed to remove a region"))
      .finally(() => (this.#leavingSinceMs = undefined));
  }

  /** Handles a caller's request. This node must have the current tables. */
  async answer(request: IChangeRegion, caller: AuditedCaller): Promise<Encodable<IRegionChange>> {
    const { region, members, dryRun } = request;
    const entry = { region, state: "added", members, isLost: false } as const;
    const found = await (members.length > 0
      ? addCluster(this.#context, entry, caller, dryRun)
      : this.#remove(request, caller));
    const others = this.#context.member.tree.regions.filter((name) => name !== region);
    return {
      region,
      ...found,
      regions: [...others, ...(members.length > 0 ? [region] : [])].sort(),
    };
  }

  async #remove(
    { region, dryRun, force }: IChangeRegion,
    caller: AuditedCaller,
  ): Promise<Encodable<IRegionChange>> {
    const { tree } = this.#context.member;
    if (tree.isRemoved(region)) return {};
    if (!tree.regions.includes(region)) {
      throw missing(`there is no region ${region}; the regions are ${tree.regions.join(", ")}`);
    }
    const removal = new RegionRemoval(this.#context, region);
    const survey = await removal.survey();
    const other = tree.regionList.find(
      (entry) => entry.state === "leaving" && entry.region !== region,
    );
    const waits =
      other === undefined
        ? []
        : [`${other.region} is being removed: wait for the removal to finish`];
    const stores = force ? [] : storeObstacles(this.#context, region);
    const obstacles = [...survey.obstacles, ...waits, ...stores];
    if (dryRun) return { ...survey, obstacles };
    refuseObstacles(obstacles);
    if (!force) refuseSilent(survey.silent, region);
    await removal.begin(caller, force);
    await removal.finish(caller);
    return survey;
  }
}

/** Lists a running region or group. Returns the regions that have not confirmed it. */
export async function addCluster(
  context: PlatformContext,
  entry: Omit<RegionEntry, "sinceMs">,
  caller: AuditedCaller,
  dryRun: boolean,
): Promise<Encodable<IRegionChange>> {
  const { member, tables, clock, asking, log } = context;
  const { region } = entry;
  const refuse = (): void => {
    const fault =
      faultOfRegion(region) ?? faultOfName(context, entry) ?? faultOfMembers(context, entry);
    if (fault !== undefined) throw refused(fault);
  };
  refuse();
  const way = context.others.among(topologyWith([], [{ ...entry, sinceMs: 0 }]));
  // A response shows that the cluster is running and follows this platform.
  const request = { zoneDigest: { path: zonesPath }, after: [tables.position] };
  const { servedBy } = await asking(way)
    .ask(region, request, clock.nowMs() + 3 * silentMs)
    .finally(() => way.close());
  if (servedBy?.cluster !== region) {
    throw refused(`${servedBy?.node} belongs to ${servedBy?.cluster}, not to ${region}`);
  }
  if (dryRun) return {};
  await tables.edit(caller, () => {
    refuse();
    // A new version of the zone table makes all clients reload the topology.
    return { ...listWith(context, entry), [zonesPath]: tables.zones };
  });
  const others = member.tree.regions.filter((name) => name !== region);
  const all = asking();
  const copies = await Promise.all(others.map((name) => all.copyIfAny(name, zonesPath)));
  log.info({ region }, entry.voters ? "a group was added" : "a region was added");
  return { silent: others.filter((_, at) => copies[at] === undefined) };
}

function faultOfName(
  { member, topology }: PlatformContext,
  { region, voters }: Omit<RegionEntry, "sinceMs">,
): string | undefined {
  const { state = "added" } = member.tree.regionList.find((at) => at.region === region) ?? {};
  if (state === "leaving") return `${region} is being removed`;
  if (state === "removed")
    return `${region} was removed, and names cannot be reused: choose another`;
  const isTaken = voters
    ? [...topology(), ...voters].some((node) => node.region === region)
    : member.tree.isGroup(region);
  return isTaken
    ? `${region} would name both a region and a group: choose another name`
    : undefined;
}

function faultOfMembers(
  { topology }: PlatformContext,
  entry: Omit<RegionEntry, "sinceMs">,
): string | undefined {
  const { region, voters } = entry;
  const members = voters ?? entry.members;
  if (members.length > membersMax) return `a cluster may have at most ${membersMax} members`;
  if (!voters && entry.members.every(({ isObserver }) => isObserver))
    return `${region} needs a voter`;
  const taken = new Set(topology().flatMap((at) => (at.cluster === region ? [] : [at.node])));
  for (const { node, address } of members) {
    if (node === "" || !/^\S+:\d+$/.test(address)) return "a member needs a name and host:port";
    if (taken.has(node)) return `a node named ${node} already exists`;
    taken.add(node);
  }
  return undefined;
}
