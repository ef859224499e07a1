import type { IStatusResponse } from "@meridian/wire";

import { type ClusterMember, type ClusterStatus, isGroupMember } from "../cluster-status.ts";
import type { FleetStatus } from "../fleet-status.ts";
import type { NodeView } from "../node-view.ts";
import { ageOf, durationText, good, healthLimits, type Judgement } from "./finding.ts";

/** Whether a cluster accepts writes. */
export interface ClusterHealth extends Judgement {
  readonly name: string;
  /** "leaderless" and "down" need proof. A cluster that is merely silent or slow is "unknown". */
  readonly state: "writable" | "refusing" | "leaderless" | "down" | "unknown";
  /** The leader, if it has confirmed that it leads; otherwise "". */
  readonly leader: string;
  /** How long ago a responding node knew the cluster to be current; undefined if none did. */
  readonly heardMs: number | undefined;
  /** Whether the cluster is down, or has no confirmed leader and no node hears it any more. */
  readonly isLost: boolean;
}

/** Judges a cluster by its members' responses, and by what the other nodes hear of it. */
export function clusterHealth(cluster: ClusterStatus, { nodes }: FleetStatus): ClusterHealth {
  const { name } = cluster;
  const ages = nodes.flatMap(({ status }) => (status === undefined ? [] : agesOf(name, status)));
  const newestMs = Math.min(...ages);
  const led = nodes.find(({ node }) => node === cluster.leader)?.status;
  const heardMs = newestMs === Infinity ? undefined : newestMs;
  if (led?.state === "leader") {
    return { name, leader: cluster.leader, heardMs, isLost: false, ...withLeader(name, led) };
  }
  // A firewall can refuse the caller while the cluster works.
  const refusing = newestMs <= healthLimits.aliveMs ? [] : nodes.filter(refusesConnections);
  const judged = withoutLeader(cluster, new Set(refusing.map(({ node }) => node)), heardMs);
  // The caller may be on the small side of a partition, where every other cluster falls silent.
  const isMissed = nodes.some(({ status }) => {
    if (status === undefined || hasJustStarted(status)) return false;
    const isCredible = judged.state === "leaderless" || isConnectedBeside(name, status);
    return isCredible && agesOf(name, status).length > 0;
  });
  const isLost = judged.state === "down" || (isMissed && newestMs > healthLimits.staleMs);
  return { name, leader: "", heardMs, isLost, ...judged };
}

/** Whether a node leads another cluster, and is in contact with the global tier if there is one. */
function isConnectedBeside(name: string, status: IStatusResponse): boolean {
  const { cluster, state, partitionState } = status;
  if (cluster === name || state !== "leader") return false;
  if (cluster === "global" || !isGroupMember(status))
    return ["", "CONNECTED"].includes(partitionState);
  // A group has no partition state, and one with a single site keeps its leader when cut off.
  return agesOf("global", status).some((ageMs) => ageMs <= healthLimits.aliveMs);
}

/** Whether a node's machine answered that no process listens. A timeout proves nothing. */
export function refusesConnections({ error }: NodeView): boolean {
  return error?.description.includes("connection refused") === true;
}

/** The members that vote. A learner that does not respond counts as a voter. */
export function votersOf({ members }: ClusterStatus): readonly ClusterMember[] {
  return members.filter(({ role, state }) => role !== "regional-observer" && state !== "learner");
}

/** Whether the matching voters form a majority within each of a majority of the voter groups. */
export function isQuorum<Voter extends { readonly group: string }>(
  voters: readonly Voter[],
  test: (voter: Voter) => boolean,
): boolean {
  const names = [...new Set(voters.map(({ group }) => group))];
  const groups = names.map((name) => voters.filter(({ group }) => group === name));
  return isMajority(groups, (group) => isMajority(group, test));
}

/** Whether more than half of the items match. */
export function isMajority<T>(items: readonly T[], test: (item: T) => boolean): boolean {
  return items.filter((item) => test(item)).length * 2 > items.length;
}

type Judged = Judgement & Pick<ClusterHealth, "state">;

function withLeader(name: string, leader: IStatusResponse): Judged {
  const refusing = (reason: string): Judged => ({ state: "refusing", verdict: "bad", reason });
  if (leader.role === "witness") return unknown(name, `the witness ${leader.node} is handing over`);
  if (leader.writeRefusal !== "") return refusing(leader.writeRefusal);
  if (leader.alarms.some(({ kind }) => kind === "data-differs"))
    return refusing(`${name} serves nothing until you replace the member with the wrong data`);
  // Before bootstrap, a cluster has applied only the no-op entries of its leaders.
  if (leader.znodes <= 1 && leader.appliedIndex > 0) {
    const remedy = `see the log of ${leader.node}`;
    return refusing(`${name} is not bootstrapped yet and cannot accept writes; ${remedy}`);
  }
  if (leader.ageMs > healthLimits.staleMs && !hasJustStarted(leader)) {
    return unknown(name, `no quorum has confirmed its leader ${leader.node} recently`);
  }
  return { state: "writable", ...good };
}

function withoutLeader(
  cluster: ClusterStatus,
  down: ReadonlySet<string>,
  heardMs: number | undefined,
): Judged {
  const { name, leader, members } = cluster;
  if (members.every(({ node }) => down.has(node))) {
    const reason = `${name} cannot accept writes: all of its members are unreachable`;
    return { state: "down", verdict: "bad", reason };
  }
  const heard = heardText(heardMs);
  if (!members.some(({ isReachable }) => isReachable)) {
    return unknown(name, `none of its members is responding${heard}`);
  }
  const voters = votersOf(cluster);
  const isSilent = ({ node, isReachable }: ClusterMember) => !isReachable && !down.has(node);
  const hasQuorum = isQuorum(voters, ({ node }) => !down.has(node));
  // Followers may still name a leader that has stepped down, or that is gone during a hold.
  if (hasQuorum && members.some((member) => member.node === leader && isSilent(member))) {
    return unknown(name, `its leader ${leader} is not responding${heard}`);
  }
  // The voters that did not respond may have elected one of their own.
  if (isQuorum(voters, isSilent)) {
    return unknown(name, `a majority of its voters is not responding${heard}`);
  }
  const reason = `${name} has no leader: it cannot accept writes`;
  return { state: "leaderless", verdict: "bad", reason };
}

function heardText(heardMs: number | undefined): string {
  if (heardMs === undefined) return "";
  if (heardMs < 1_000) return "; it was current a moment ago";
  return `; it was last current ${durationText(heardMs)} ago`;
}

function unknown(name: string, cause: string): Judged {
  const reason = `it is not known whether ${name} can accept writes: ${cause}`;
  return { state: "unknown", verdict: "unknown", reason };
}

/** The ages that a node reports for its data of a cluster. */
function agesOf(name: string, status: IStatusResponse): readonly number[] {
  const own = status.cluster === name && status.ageMs > 0 ? [status.ageMs] : [];
  const mirrors = status.mirrors.filter(({ origin }) => origin === name);
  return [...own, ...mirrors.map(({ stalenessMs }) => stalenessMs)].map(ageOf);
}

function hasJustStarted({ uptimeMs }: IStatusResponse): boolean {
  return uptimeMs <= healthLimits.staleMs;
}
