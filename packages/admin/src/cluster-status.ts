import type { IMemberProgress, IStatusResponse } from "@meridian/wire";
import type { NodeView } from "./node-view.ts";

/** The status of a cluster, aggregated from its members' responses. */
export interface ClusterStatus {
  readonly name: string;
  /** Leader of the highest reported term, or "" if unknown. */
  readonly leader: string;
  readonly leaderRegion: string;
  readonly term: number;
  readonly incarnation: number;
  /** Highest index that any member knows to be committed. */
  readonly commitIndex: number;
  /** The members and their reachability, excluding edges. */
  readonly members: readonly ClusterMember[];
  /** Replication progress as tracked by the leader. Empty if the leader did not respond. */
  readonly progress: readonly IMemberProgress[];
  readonly sessions: number;
  /**
   * Whether the leader reports that another region could take over without data loss. Always false
   * for regional clusters.
   */
  readonly failoverReady: boolean;
}

/** A member of a cluster. */
export interface ClusterMember {
  readonly node: string;
  readonly region: string;
  readonly role: string;
  readonly group: string;
  readonly isReachable: boolean;
  /** Raft state: leader, candidate, follower or learner, or "" if the member did not respond. */
  readonly state: string;
  readonly appliedIndex: number;
}

/** Roles of nodes that are not members of any Raft group. */
const outsiders: readonly string[] = ["edge", "removed", "waiting"];

/** Returns the status of each cluster in a fleet, keyed by name, with "global" first. */
export function clusterStatuses(
  nodes: readonly NodeView[],
): Readonly<Record<string, ClusterStatus>> {
  const names = [...new Set(nodes.map(({ cluster }) => cluster))].sort(byRank);
  return Object.fromEntries(
    names.map((name) => {
      const members = nodes.filter(({ cluster, role }) => {
        return cluster === name && !outsiders.includes(role);
      });
      return [name, clusterStatus(name, members, nodes)];
    }),
  );
}

/** Whether a node is a member of a group, such as the global tier. */
export function isGroupMember({ role }: { readonly role: string }): boolean {
  return role === "global-voter" || role === "witness";
}

/** Whether a cluster is a group, such as the global tier, and not a region. */
export function isGroup(cluster: ClusterStatus | undefined): boolean {
  return cluster?.name === "global" || cluster?.members.some(isGroupMember) === true;
}

function clusterStatus(
  name: string,
  members: readonly NodeView[],
  all: readonly NodeView[],
): ClusterStatus {
  const statuses = members.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const newest = statuses.reduce<IStatusResponse | undefined>(newer, undefined);
  const leader = newest?.leader ?? "";
  // Trust only the leader of the highest term: an earlier leader may not know that it was deposed.
  const leading = statuses.find(({ node, term }) => node === leader && term === newest?.term);
  return {
    name,
    leader,
    leaderRegion: all.find(({ node }) => node === leader)?.region ?? "",
    term: newest?.term ?? 0,
    incarnation: newest?.incarnation ?? 0,
    commitIndex: Math.max(0, ...statuses.map(({ commitIndex }) => commitIndex)),
    members: members.map(memberOf),
    progress: leading?.members ?? [],
    sessions: leading?.sessions ?? Math.max(0, ...statuses.map(({ sessions }) => sessions)),
    failoverReady: leading?.failoverReady ?? false,
  };
}

/** Picks the newer status by incarnation, then term. On a tie, prefers one that names a leader. */
function newer(best: IStatusResponse | undefined, status: IStatusResponse): IStatusResponse {
  if (best === undefined) return status;
  const order =
    status.incarnation - best.incarnation ||
    status.term - best.term ||
    Number(status.leader !== "") - Number(best.leader !== "");
  return order > 0 ? status : best;
}

function memberOf({ node, region, role, group, status }: NodeView): ClusterMember {
  return {
    node,
    region,
    role,
    group,
    isReachable: status !== undefined,
    state: status?.state ?? "",
    appliedIndex: status?.appliedIndex ?? 0,
  };
}

function byRank(a: string, b: string): number {
  if (a === "global" || b === "global") return a === "global" ? -1 : 1;
  return a < b ? -1 : 1;
}
