import type { IStatusResponse } from "@meridian/wire";

import type { FleetStatus } from "../fleet-status.ts";
import type { NodeView } from "../node-view.ts";
import { type ClusterHealth, refusesConnections } from "./cluster-health.ts";
import {
  fault,
  type Finding,
  type FindingKind,
  findingsOf,
  healthLimits,
  type Judgement,
  judgementOf,
  notice,
  worst,
} from "./finding.ts";
import { ownHealth } from "./own-health.ts";

/** The health of a member or an edge. A node is not blamed for its cluster or for its links. */
export interface NodeHealth extends Judgement {
  readonly node: string;
  /** "down" if its machine refuses connections and no leader hears it; otherwise "silent". */
  readonly presence: "up" | "down" | "silent";
  /** What `/readyz` answers; undefined if the node did not respond. */
  readonly isReady: boolean | undefined;
  readonly findings: readonly Finding[];
}

/** The kinds that say how well a node keeps up with its cluster. */
const standingKinds: readonly FindingKind[] = ["no-leader", "joining", "behind"];
/** The other kinds that concern the node rather than its region. */
const machineKinds: readonly FindingKind[] = ["alarm", "clock", "residue"];

/** Judges a node by its own status and by its leader's. */
export function nodeHealth(
  view: NodeView,
  cluster: ClusterHealth | undefined,
  fleet: FleetStatus,
): NodeHealth {
  const { node, role, status } = view;
  const leader = fleet.nodes.find((each) => each.node === cluster?.leader)?.status;
  if (status === undefined) return silentNode(view, cluster, leader);
  const { isReady, standing, findings: own } = ownHealth(status);
  const ofKinds = (kinds: readonly FindingKind[]) => own.filter(({ kind }) => kinds.includes(kind));
  const known = { node, presence: "up", isReady } as const;
  const machine = ofKinds(machineKinds);
  if (role === "removed" || role === "waiting") {
    const outside = role === "waiting" ? [notice("joining", node, standing.reason)] : [];
    return { ...known, findings: [...machine, ...outside], ...judgementOf(machine) };
  }
  // Without a leader, every member is behind. The cluster's finding says so once.
  const isExcused = role !== "edge" && leader === undefined;
  const [lag] = isExcused ? [] : [...seenBy(leader, status), ...ofKinds(standingKinds)];
  // A learner that keeps up takes nothing away from its cluster.
  if (lag?.kind === "joining" && status.state === "learner") {
    const findings = [...machine, notice(lag.kind, node, lag.text)];
    return { ...known, findings, ...judgementOf(machine) };
  }
  const findings = lag === undefined ? machine : [...machine, lag];
  const { reason } = standing;
  const isOpen = isExcused && standing.verdict === "bad";
  const judged = worst([judgementOf(findings), isOpen ? { verdict: "unknown", reason } : standing]);
  return { ...known, findings, ...judged };
}

/** Why a node did not respond. Omits the address, which differs from node to node. */
export function silenceOf({ error }: NodeView): string {
  return (error?.description ?? "reason unknown").replace(/^no connection to \S+: /, "");
}

function silentNode(
  view: NodeView,
  cluster: ClusterHealth | undefined,
  leader: IStatusResponse | undefined,
): NodeHealth {
  const { node, role } = view;
  const isHeard = leader?.members.find((member) => member.node === node)?.active;
  const isAlive = role !== "edge" && (cluster?.heardMs ?? Infinity) <= healthLimits.aliveMs;
  const isDown = refusesConnections(view) && !(isHeard ?? isAlive);
  const hearing = isHeard === true ? "still hears it" : "does not hear it either";
  const witness = isHeard === undefined || isDown ? "" : `; its leader ${hearing}`;
  const judged: Judgement = {
    verdict: isDown || isHeard === false ? "bad" : "unknown",
    reason: `${node} is not responding: ${silenceOf(view)}${witness}`,
  };
  const findings = findingsOf("node-silent", node, judged);
  return { node, presence: isDown ? "down" : "silent", isReady: undefined, findings, ...judged };
}

/** What the leader knows of a member that the member does not report itself. */
function seenBy(leader: IStatusResponse | undefined, status: IStatusResponse): readonly Finding[] {
  const { node, cluster, ageMs } = status;
  const progress = leader?.members.find((member) => member.node === node);
  if (leader === undefined || progress === undefined) return [];
  if (progress.state === "snapshot") {
    return [fault("copying", node, `${node} is behind ${cluster}, and is receiving a snapshot`)];
  }
  // Time is the better measure: under load, a healthy member trails by many entries.
  if (ageMs > 0) return [];
  const behind = leader.commitIndex - progress.matchIndex;
  if (behind > healthLimits.behindEntries) {
    return [fault("behind", node, `${node} is ${behind} entries behind ${cluster}`)];
  }
  return progress.active ? [] : [fault("behind", node, `${leader.node} does not hear ${node}`)];
}
