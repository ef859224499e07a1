import type { ClientChannel, TopologySnapshot } from "@meridian/client";
import { hasReplaced } from "@meridian/wire/member-name";
import {
  type IStatusRequest,
  type IStatusResponse,
  type ITopologyResponse,
  type IZone,
  MeridianError,
  TopologyResponse,
} from "@meridian/wire";
import { addressFor } from "./address.ts";
import { clusterStatuses, type ClusterStatus, isGroupMember } from "./cluster-status.ts";
import type { NodeView } from "./node-view.ts";

/** A connection for reading one node's status and topology. */
export interface StatusChannel extends Pick<ClientChannel, "topology" | "close"> {
  status(
    options: { readonly deadlineMs: number },
    request?: IStatusRequest,
  ): Promise<IStatusResponse>;
}

/** Options for `fleetStatus`. */
export interface FleetStatusOptions {
  /** Opens a channel to `host:port`. It is closed after the query, even on failure. */
  openChannel(address: string): StatusChannel;
  /** The caller's region, which selects the address used for each node. */
  readonly region?: string | undefined;
  /** Deadline per node. Nodes are queried in parallel. Defaults to 2 s. */
  readonly deadlineMs?: number | undefined;
  /** Whether a node that misses the deadline is asked again if others show that it runs. */
  readonly isPatient?: boolean | undefined;
  /** Whether the nodes also report on the stores, for `FleetHealth.stores`. */
  readonly withStores?: boolean | undefined;
}

/** The status of all nodes and clusters at the time of a poll. */
export interface FleetStatus {
  readonly nodes: readonly NodeView[];
  /** The status of each cluster by name, "global" first. */
  readonly clusters: Readonly<Record<string, ClusterStatus>>;
  /** Names of the nodes that did not respond. */
  readonly unreachable: readonly string[];
  /** Whether the global leader reports that another region could take over without data loss. */
  readonly failoverReady: boolean;
  /** The newest zone table that a node supplied, or undefined if none did. */
  readonly zones?: readonly IZone[] | undefined;
}

const deadlineMs = 2_000;
/** Deadline for fetching the member list from a reachable leader. */
const membersMsMax = 700;

/** The state of a former member. */
const removed = "removed";
/** The state of a node that is waiting to join. */
const waiting = "waiting";

/**
 * Queries the status of every node in a topology, in parallel. Unreachable nodes are included in
 * the result. The leaders supply membership changes made since the topology was written;
 * non-members are listed only if they respond.
 */
export async function fleetStatus(
  topology: TopologySnapshot,
  options: FleetStatusOptions,
): Promise<FleetStatus> {
  const places = (topology.nodes ?? []).map((node) => placeOf(node, options.region));
  const first = await Promise.all(places.map((place) => look(place, options)));
  // A new connection takes up to four round trips, so a slow link would miss the same deadline.
  const patient = { ...options, deadlineMs: 2 * (options.deadlineMs ?? deadlineMs) };
  const seen = await Promise.all(
    first.map(async (it) =>
      options.isPatient && isBusy(it, first) ? await look(it, patient) : it,
    ),
  );
  const views = underPresentNames(seen.map((view) => unlessMisled(view, places)));
  const sources = membershipSources(views);
  // The sources have just responded, so use a short deadline and fall back to the topology.
  const limitMs = Math.min(options.deadlineMs ?? deadlineMs, membersMsMax);
  const answers = await Promise.all(sources.map((it) => topologyAt(it, limitMs, options)));
  const members = sources.flatMap(({ cluster }, at) => {
    return (answers[at]?.nodes ?? []).filter((it) => it.cluster === cluster && it.role !== "edge");
  });
  // A topology file lacks the groups that were added after it was written.
  const listing = answers[sources.findIndex(({ cluster }) => cluster === "global")];
  const added = ((listing ?? answers.find(Boolean))?.nodes ?? []).filter((it) => {
    return (
      isGroupMember(it) &&
      it.cluster !== "global" &&
      !places.some(({ cluster }) => cluster === it.cluster)
    );
  });
  const given = TopologyResponse.decode(TopologyResponse.encode(topology));
  const [found, zones] = await Promise.all([
    asLeadersSay(
      views,
      [...members, ...added].map((node) => placeOf(node, options.region)),
      options,
    ),
    newestZones([...answers, given]) ?? askZones(views, options),
  ]);
  const nodes = found.map((view) => unlessReplaced(view, found));
  const clusters = clusterStatuses(nodes);
  return {
    nodes,
    clusters,
    unreachable: nodes.filter(({ status }) => status === undefined).map(({ node }) => node),
    failoverReady: clusters["global"]?.failoverReady ?? false,
    zones,
  };
}

type Place = Omit<NodeView, "status" | "error">;

function placeOf(
  node: NonNullable<TopologySnapshot["nodes"]>[number],
  region: string | undefined,
): Place {
  return {
    node: node.node ?? "",
    region: node.region ?? "",
    role: node.role ?? "",
    group: node.group ?? "",
    cluster: node.cluster ?? "",
    address: addressFor(node, region),
  };
}

/**
 * Chooses the nodes that list each cluster's members: its leader or, if that was added after the
 * topology was written, the follower that has applied the most.
 */
function membershipSources(views: readonly NodeView[]): readonly NodeView[] {
  const appliedBy = ({ status }: NodeView): number => status?.appliedIndex ?? 0;
  return Object.values(clusterStatuses(views)).flatMap(({ name, leader }) => {
    if (leader === "") return [];
    const listed = views.find(({ node }) => node === leader);
    if (listed !== undefined) return listed.status?.state === "leader" ? [listed] : [];
    return views
      .filter(({ cluster, status }) => cluster === name && status?.leader === leader)
      .filter(({ role }) => role !== "edge" && role !== "witness")
      .toSorted((a, b) => appliedBy(b) - appliedBy(a))
      .slice(0, 1);
  });
}

/** Whether a node has timed out although its leader hears it, or others its silent leader. */
function isBusy({ node, cluster, error }: NodeView, views: readonly NodeView[]): boolean {
  if (error?.code !== "DEADLINE") return false;
  const leader = views.find((it) => it.cluster === cluster && it.status?.state === "leader");
  if (leader?.status) return leader.status.members.some((it) => it.node === node && it.active);
  const mirrors = views.flatMap(({ status }) => status?.mirrors ?? []);
  return mirrors.some(({ origin, stalenessMs }) => origin === cluster && stalenessMs < deadlineMs);
}

/** Discards the status of a node that has taken over the IP address behind another's name. */
function unlessMisled(view: NodeView, places: readonly Place[]): NodeView {
  const other = places.find(({ node }) => node === view.status?.node && node !== view.node);
  if (other === undefined || other.address === view.address) return view;
  const reason = `its address leads to ${other.node}: check its DNS record`;
  return { ...view, status: undefined, error: new MeridianError("REGION_UNAVAILABLE", reason) };
}

/** While `a.2` is rebuilt, `a` is still a member, and `a.2` responds for both. */
function unlessReplaced(view: NodeView, views: readonly NodeView[]): NodeView {
  const { node = "" } = view.status ?? {};
  if (!hasReplaced(node, view.node) || !views.some((it) => it.node === node)) return view;
  const reason = `it has lost its data, and ${node} is taking its place`;
  return { ...view, status: undefined, error: new MeridianError("REGION_UNAVAILABLE", reason) };
}

/** Other clusters go on listing `a` after `a.2` has replaced it at the same address. */
function underPresentNames(views: readonly NodeView[]): readonly NodeView[] {
  const listed = new Set(views.map(({ node }) => node));
  return views.map((view) => {
    const { node = "" } = view.status ?? {};
    return hasReplaced(node, view.node) && !listed.has(node) ? { ...view, node } : view;
  });
}

/** Updates the topology's view of each cluster with the membership that its leader reports. */
async function asLeadersSay(
  views: readonly NodeView[],
  told: readonly Place[],
  options: FleetStatusOptions,
): Promise<readonly NodeView[]> {
  const now = new Map(told.map((place) => [place.node, place]));
  const sure = new Set(told.map(({ cluster }) => cluster));
  const known = views.flatMap((view): readonly NodeView[] => {
    if (!sure.has(view.cluster) || view.role === "edge") return [view];
    const place = now.get(view.node);
    if (place !== undefined) return [{ ...view, role: place.role, group: place.group }];
    // A replacement node responds at the address of the member that it replaced.
    if (view.status === undefined || now.has(view.status.node)) return [];
    return [{ ...view, role: view.status.state === waiting ? waiting : removed }];
  });
  const listed = new Set(views.map(({ node }) => node));
  const added = [...now.values()].filter(({ node }) => !listed.has(node));
  return [...known, ...(await Promise.all(added.map((place) => look(place, options))))];
}

function newestZones(
  answers: readonly (ITopologyResponse | undefined)[],
): readonly IZone[] | undefined {
  const tables = answers.flatMap((it) => (it === undefined || it.zones.length === 0 ? [] : [it]));
  return tables.toSorted((a, b) => b.zonesVersion - a.zonesVersion)[0]?.zones;
}

/** Fetches the zone table from a node with data, for when no leader has supplied it. */
async function askZones(
  views: readonly NodeView[],
  options: FleetStatusOptions,
): Promise<readonly IZone[] | undefined> {
  const view = views.find(({ status }) => status !== undefined && status.znodes > 1);
  return view && newestZones([await topologyAt(view, options.deadlineMs ?? deadlineMs, options)]);
}

/** Fetches the topology that a node knows. Returns undefined if the node does not respond. */
async function topologyAt(
  { address }: NodeView,
  limitMs: number,
  options: FleetStatusOptions,
): Promise<ITopologyResponse | undefined> {
  const channel = options.openChannel(address);
  try {
    return await channel.topology({ deadlineMs: limitMs });
  } catch {
    return undefined;
  } finally {
    await channel.close();
  }
}

async function look(place: Place, options: FleetStatusOptions): Promise<NodeView> {
  const limitMs = options.deadlineMs ?? deadlineMs;
  const channel = options.openChannel(place.address);
  try {
    const status = await channel.status(
      { deadlineMs: limitMs },
      { withStores: options.withStores === true },
    );
    return { ...place, status, error: undefined };
  } catch (cause) {
    const error =
      cause instanceof MeridianError
        ? cause
        : new MeridianError("UNKNOWN", `cannot query ${place.node}`, { cause });
    return { ...place, status: undefined, error };
  } finally {
    await channel.close();
  }
}
