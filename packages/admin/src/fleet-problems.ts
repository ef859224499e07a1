import type { ClusterStatus } from "./cluster-status.ts";
import type { FleetStatus } from "./fleet-status.ts";
import type { NodeView } from "./node-view.ts";

/**
 * Lists a fleet's problems, one sentence each, most severe first: regions that are down, leaderless
 * clusters, partitioned regions, unreachable nodes. Empty if the fleet is healthy.
 */
export function fleetProblems(fleet: FleetStatus): readonly string[] {
  const { nodes, clusters } = fleet;
  const regions = [...new Set(nodes.map(({ region }) => region))];
  const gone = regions.filter((region) => {
    const own = nodes.filter((node) => node.region === region);
    return own.length > 1 && own.every(isSilent);
  });
  const single = nodes.filter((node) => isSilent(node) && !gone.includes(node.region));
  return [
    ...gone.map((region) => goneRegion(region, nodes)),
    ...Object.values(clusters).flatMap((cluster) => problemsOf(cluster)),
    ...regions.flatMap((region) => partitionOf(region, nodes)),
    ...nodes.flatMap((node) => backendsOf(node)),
    ...upgradesOf(fleet),
    ...absent(nodes),
    ...nodes.filter(({ status }) => status?.residue === true).map(residueOf),
    ...single.map(({ node, error }) => `${node} does not answer: ${reasonOf(error)}`),
  ];
}

function isSilent({ status }: NodeView): boolean {
  return status === undefined;
}

function goneRegion(region: string, nodes: readonly NodeView[]): string {
  const own = nodes.filter((node) => node.region === region);
  const reasons = new Set(own.map(({ error }) => reasonOf(error)));
  const [reason] = reasons;
  const why = reasons.size === 1 ? `: ${reason}` : "";
  return `${region} is down: none of its ${own.length} nodes answers${why}`;
}

/** Why a node did not answer, without its address, which differs from node to node. */
function reasonOf(error: NodeView["error"]): string {
  return (error?.description ?? "no reason is known").replace(/^no connection to \S+: /, "");
}

function problemsOf({ name, leader, members }: ClusterStatus): readonly string[] {
  const answering = members.filter(({ isReachable }) => isReachable);
  if (answering.length === 0) return [];
  return leader === "" ? [`${name} has no leader: it takes no writes`] : [];
}

/** Problems with a region's external backends. */
function backendsOf({ region, status }: NodeView): readonly string[] {
  return (status?.backends ?? []).flatMap(({ name, root, state, reason, kept }) => {
    const away = `${region} cannot use ${name}, which has ${root}: ${reason}`;
    const [first] = kept;
    const others = kept.length > 1 ? `, and ${kept.length - 1} more` : "";
    const differing = `${first?.path} differs in ${name}: ${first?.reason}${others}`;
    return [...(state === "away" ? [away] : []), ...(first === undefined ? [] : [differing])];
  });
}

/** Features blocked by members on an older release. The leader reports which members these are. */
function upgradesOf({ nodes, clusters }: FleetStatus): readonly string[] {
  return Object.keys(clusters).flatMap((name) => {
    const members = nodes.flatMap(({ status }) => (status?.cluster === name ? [status] : []));
    const lacking = new Set(members.flatMap((member) => member.lacking));
    if (lacking.size === 0) return [];
    const late = members.flatMap(({ laggingMembers }) => laggingMembers).join(", ");
    const until = late === "" ? "all members are" : `${late} is`;
    const waiting = `${[...lacking].join(", ")} cannot be used until ${until} upgraded`;
    return [`${name} runs mixed versions: ${waiting}`];
  });
}

/** Describes a node that still has data on disk that a new residency rule forbids. */
function residueOf({ node, region }: NodeView): string {
  return `${node} is still removing data from its disk that may no longer be in ${region}`;
}

/** Describes a region's partition state, preferring its leader's report. */
function partitionOf(region: string, nodes: readonly NodeView[]): readonly string[] {
  const own = nodes.flatMap(({ cluster, status }) => {
    return cluster === region && status !== undefined ? [status] : [];
  });
  const told = own.find(({ state }) => state === "leader") ?? own[0];
  const sentence = partitions.get(told?.partitionState ?? "");
  return sentence === undefined ? [] : [`${region} ${sentence}`];
}

/** Regions that the others no longer wait for. */
function absent(nodes: readonly NodeView[]): readonly string[] {
  const regions = new Set(nodes.flatMap(({ status }) => status?.away ?? []));
  return [...regions].map((region) => {
    return `${region} was away for too long: when it returns, it copies the eventual zones anew`;
  });
}

/** Descriptions of the unhealthy partition states. */
const partitions: ReadonlyMap<string, string> = new Map([
  ["ISOLATED", "is cut off from the global tier: strict data cannot be written there"],
  ["SUSPECT", "hears nothing from the global tier"],
  ["HEALING", "is back, and catches up"],
]);
