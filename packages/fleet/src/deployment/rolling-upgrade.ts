import {
  type ClusterStatus,
  comparedToPrevious,
  type FleetStatus,
  type NodeView,
  previousRelease,
} from "@meridian/admin";
import { baseName, clusterOf, tierOf } from "@meridian/server/topology";

import { FleetError } from "../fleet-error.ts";
import type { FleetNode } from "./fleet.ts";
import { hasCaughtUp } from "./readiness.ts";

/** The platform operations that a rolling upgrade needs. */
export interface UpgradeActions {
  look(): Promise<FleetStatus>;
  /** Transfers leadership to another member of the leader's cluster. */
  transfer(leader: NodeView, to: string): Promise<void>;
  /** Replaces a node with one of the new version. Resolves once its start has been requested. */
  replace(node: FleetNode): Promise<void>;
  /** Waits one poll interval. Rejects once the deadline has passed. */
  pause(waitingFor: string): Promise<void>;
  nowMs(): number;
  /** Called when a node has been upgraded, with the nodes that remain. */
  onDone(node: FleetNode, left: readonly FleetNode[]): void;
}

/** Thrown when a rolling upgrade cannot continue. */
class UpgradeStopped extends Error {
  override readonly name = "UpgradeStopped";
}

/**
 * Orders the nodes for replacement: groups and regions first, then the global tier, which their
 * clients depend on most, and edges last. Within a cluster, non-voters come first and the leader
 * last, so that leadership moves as rarely as possible.
 */
export function upgradeOrder(
  nodes: readonly FleetNode[],
  leaders: ReadonlySet<string>,
): readonly FleetNode[] {
  const tiers = ["regional", "global", "edge"];
  const rankOf = ({ role, name }: FleetNode): number => {
    const hasLittleToSay = role === "regional-observer" || role === "witness";
    return 10 * tiers.indexOf(tierOf(role)) + (hasLittleToSay ? 0 : leaders.has(name) ? 2 : 1);
  };
  const clusters = [...new Set(nodes.map((node) => clusterOf(node)))];
  const order = (node: FleetNode): number =>
    tierOf(node.role) === "regional" || node.memberOf !== undefined
      ? clusters.indexOf(clusterOf(node))
      : clusters.length;
  return nodes.toSorted((a, b) => order(a) - order(b) || rankOf(a) - rankOf(b));
}

/**
 * Replaces nodes one at a time. Each must restart and catch up before the next is replaced, so a
 * cluster is never missing more than one member.
 * @param earlier Nodes that an earlier attempt has replaced. They are replaced again if the first
 * node of this attempt comes back on another release than theirs, as when an operator goes back.
 * @throws {UpgradeStopped} if another member of the next node's cluster is not healthy.
 */
export async function upgradeFleet(
  nodes: readonly FleetNode[],
  actions: UpgradeActions,
  earlier: readonly FleetNode[] = [],
): Promise<void> {
  const left = new Map(nodes.map((node) => [node.name, node]));
  const unchecked = [...earlier];
  while (left.size > 0) {
    const fleet = await actions.look();
    checkRollable(fleet);
    const [next] = upgradeOrder([...left.values()], leadersOf(fleet));
    if (next === undefined) return;
    const trouble = troubleBeside(next, fleet);
    if (trouble !== undefined) throw new UpgradeStopped(`cannot upgrade ${next.name}: ${trouble}`);
    await moveLeadership(next, fleet, left, actions);
    const startedMs = actions.nowMs();
    await actions.replace(next);
    const after = await untilBack(next, startedMs, actions);
    left.delete(next.name);
    const release = statusOf(next, after)?.version;
    for (const node of unchecked.splice(0)) {
      if (statusOf(node, after)?.version !== release) left.set(node.name, node);
    }
    actions.onDone(next, [...left.values()]);
    if (leadersOf(fleet).has(next.name)) await returnLeadership(next, actions);
  }
}

/**
 * Checks that this release can take part in a running platform.
 * @throws {FleetError} CHANGE_REFUSED if a node runs an older release than the previous one, or the
 * upgrade to that is not finalized.
 */
export function checkRollable({ nodes }: FleetStatus): void {
  for (const { node, status } of nodes) {
    if (status === undefined) continue;
    const { version, lacking } = status;
    const order = comparedToPrevious(version);
    if (order > 0 || (order === 0 && lacking.length === 0)) continue;
    const [cause, remedy] =
      order < 0
        ? [`runs ${version}`, "stop all nodes, install this release, and start them again"]
        : [`runs ${version}, which is not finalized`, "run `meridian fleet finalize` first"];
    const rule = `a rolling upgrade starts from a finalized ${previousRelease} only`;
    throw new FleetError("CHANGE_REFUSED", `${node} ${cause}, and ${rule}: ${remedy}`);
  }
}

/** The leaders of all clusters. */
export function leadersOf({ clusters }: FleetStatus): ReadonlySet<string> {
  return new Set(Object.values(clusters).map(({ leader }) => baseName(leader)));
}

/** Whether a node's cluster has another member that can lead while the node is replaced. */
export function canHandOver(node: FleetNode, nodes: readonly FleetNode[]): boolean {
  return nodes.some((other) => {
    const isBeside = other.name !== node.name && clusterOf(other) === clusterOf(node);
    return isBeside && other.role.endsWith("-voter");
  });
}

/** Returns why it is unsafe to take a node down now, or undefined if it is safe. */
function troubleBeside(node: FleetNode, { nodes, clusters }: FleetStatus): string | undefined {
  if (!nodes.some((view) => baseName(view.node) === node.name)) {
    return "the node is not part of the platform; see `meridian fleet diff`";
  }
  const cluster = tierOf(node.role) === "edge" ? undefined : clusters[clusterOf(node)];
  if (cluster === undefined) return undefined;
  if (cluster.leader === "") return `${cluster.name} has no leader`;
  const sick = cluster.members.find((one) => {
    return baseName(one.node) !== node.name && !isLevel(one.node, cluster);
  });
  return sick === undefined ? undefined : `${sick.node} is not responding or is lagging`;
}

/** Whether a member is reachable and has caught up with its leader. */
function isLevel(node: string, { members, leader, progress, commitIndex }: ClusterStatus): boolean {
  const member = members.find((one) => one.node === node);
  if (member?.isReachable !== true) return false;
  return node === leader || hasCaughtUp(node, { members: progress, commitIndex });
}

async function moveLeadership(
  node: FleetNode,
  { nodes, clusters }: FleetStatus,
  left: ReadonlyMap<string, FleetNode>,
  actions: UpgradeActions,
): Promise<void> {
  const cluster = clusters[clusterOf(node)];
  const leader = nodes.find((view) => baseName(view.node) === node.name);
  if (cluster === undefined || leader === undefined || tierOf(node.role) === "edge") return;
  if (cluster.leader !== leader.node) return;
  // Prefer a successor that is already upgraded, which avoids another transfer.
  const rankOf = ({ node: name, region }: ClusterStatus["members"][number]): number =>
    (region === node.region ? 2 : 0) + (left.has(baseName(name)) ? 0 : 1);
  const [successor] = cluster.members
    .filter(({ node: name, role }) => baseName(name) !== node.name && role.endsWith("-voter"))
    .toSorted((a, b) => rankOf(b) - rankOf(a));
  // A sole voter has no successor.
  if (successor !== undefined) await actions.transfer(leader, successor.node);
}

/**
 * Returns leadership to a former leader if the upgrade moved it to another region, as happens when
 * the primary region has only one global voter. Leadership would otherwise never move back.
 */
async function returnLeadership(node: FleetNode, actions: UpgradeActions): Promise<void> {
  const { nodes, clusters } = await actions.look();
  const leader = nodes.find((view) => view.node === clusters[clusterOf(node)]?.leader);
  const former = nodes.find((view) => baseName(view.node) === node.name);
  if (leader === undefined || former === undefined || leader.region === node.region) return;
  await actions.transfer(leader, former.node);
}

function statusOf({ name }: FleetNode, { nodes }: FleetStatus): NodeView["status"] {
  return nodes.find((view) => baseName(view.node) === name)?.status;
}

/** Waits until a node has restarted, is serving and has caught up. Resolves with that status. */
async function untilBack(
  node: FleetNode,
  startedMs: number,
  actions: UpgradeActions,
): Promise<FleetStatus> {
  for (let reason = "to respond"; ;) {
    await actions.pause(`${node.name} ${reason}`);
    const fleet = await actions.look().catch(() => undefined);
    if (fleet === undefined) continue;
    const status = statusOf(node, fleet);
    const cluster = fleet.clusters[clusterOf(node)];
    if (status === undefined) reason = "to respond";
    else if (status.uptimeMs > actions.nowMs() - startedMs) reason = "to restart";
    else if (status.admission !== "" || status.recovering) reason = "to join its cluster";
    else if (status.leader === "" && status.role !== "edge") reason = "to find a leader";
    else if (status.role === "edge" || cluster === undefined || isLevel(status.node, cluster))
      return fleet;
    else reason = "to catch up";
  }
}
