import type { ClusterMember, ClusterStatus } from "../cluster-status.ts";
import { isQuorum, votersOf } from "./cluster-health.ts";
import type { NodeHealth } from "./node-health.ts";

/** The membership of a group, as one of its members reports it. */
export interface Membership {
  /** The voter group that holds leadership, or "". */
  readonly heldBy: string;
  readonly members: readonly { readonly node: string; readonly standing: string }[];
}

/** How many more failures a cluster can tolerate. */
export interface Margin {
  /** The largest single failure after which the cluster still accepts writes. */
  readonly survives: "any region" | "any node" | "no failure";
  /** Lists the failures that would stop writes, if an outage or a hold has reduced the margin. */
  readonly warning: string | undefined;
}

const namesMax = 4;

/**
 * Whether a member can be counted on in the next quorum: it responds, keeps up, has no alarm, and
 * its leader, if there is one, hears it.
 */
export function isInService(
  { node, presence, findings }: NodeHealth,
  cluster: ClusterStatus | undefined,
): boolean {
  if (presence !== "up") return false;
  if (findings.some(({ kind, isNotice }) => !isNotice && kind !== "clock")) return false;
  return cluster?.progress.find((each) => each.node === node)?.active !== false;
}

/**
 * Determines which single failures would stop a cluster's writes. A layout that never had
 * redundancy, such as a single node, gets no warning, because the warning would never clear.
 */
export function marginOf(
  cluster: ClusterStatus,
  nodes: readonly NodeHealth[],
  membership?: Membership,
): Margin {
  // A learner that does not respond is recognized only with `membership`.
  const voters = votersOf(cluster).filter(({ node }) => {
    return membership?.members.find((each) => each.node === node)?.standing !== "learner";
  });
  const working = inService(voters, cluster, nodes);
  const heldBy = membership?.heldBy ?? "";
  if (!takesWrites(voters, working, heldBy)) return { survives: "no failure", warning: undefined };
  const now = fatalLosses(voters, working, heldBy);
  const planned = fatalLosses(voters, voters, "");
  const survives =
    now.nodes.length > 0 ? "no failure" : now.regions.length > 0 ? "any node" : "any region";
  const isWorse = (kind: "nodes" | "regions") => now[kind].length > planned[kind].length;
  if (!isWorse("nodes") && !isWorse("regions")) return { survives, warning: undefined };
  const fatal = isWorse("nodes") ? now.nodes : now.regions.map((name) => `region ${name}`);
  const writes = cluster.name === "global" ? "strict writes" : `writes in ${cluster.name}`;
  const out = voters.filter((voter) => !working.includes(voter)).map(({ node }) => node);
  const causes = [
    ...(out.length === 0 ? [] : [`Out of service: ${listed(out, "and")}.`]),
    ...(heldBy === "" ? [] : [`Site ${heldBy} holds leadership.`]),
  ];
  const warning = `Losing ${listed(fatal, "or")} would stop ${writes}. ${causes.join(" ")}`;
  return { survives, warning };
}

/** Whether a cluster has the voters to accept writes now, but not without a region. */
export function stopsWithout(
  region: string,
  cluster: ClusterStatus,
  nodes: readonly NodeHealth[],
  heldBy: string,
): boolean {
  const voters = votersOf(cluster);
  const working = inService(voters, cluster, nodes);
  const rest = working.filter((voter) => voter.region !== region);
  return takesWrites(voters, working, heldBy) && !takesWrites(voters, rest, heldBy);
}

function inService(
  voters: readonly ClusterMember[],
  cluster: ClusterStatus,
  nodes: readonly NodeHealth[],
): readonly ClusterMember[] {
  return voters.filter(({ node }) => {
    return nodes.some((each) => each.node === node && isInService(each, cluster));
  });
}

function takesWrites(
  voters: readonly ClusterMember[],
  working: readonly ClusterMember[],
  heldBy: string,
): boolean {
  const canLead = ({ role, group }: ClusterMember): boolean =>
    role !== "witness" && (heldBy === "" || group === heldBy);
  return working.some(canLead) && isQuorum(voters, (voter) => working.includes(voter));
}

/** Returns the nodes and regions whose failure would stop the cluster's writes. */
function fatalLosses(
  voters: readonly ClusterMember[],
  working: readonly ClusterMember[],
  heldBy: string,
): Readonly<Record<"nodes" | "regions", readonly string[]>> {
  const fatal = (field: "node" | "region"): readonly string[] =>
    [...new Set(working.map((voter) => voter[field]))].filter((name) => {
      const rest = working.filter((voter) => voter[field] !== name);
      return !takesWrites(voters, rest, heldBy);
    });
  return { nodes: fatal("node"), regions: fatal("region") };
}

function listed(names: readonly string[], word: "and" | "or"): string {
  const more = names.length - namesMax;
  const shown = more > 1 ? [...names.slice(0, namesMax), `${more} others`] : names;
  return shown.length === 1
    ? shown.join("")
    : `${shown.slice(0, -1).join(", ")} ${word} ${shown.at(-1)}`;
}
