import type { ServingNode } from "./serving-node.ts";
import type { Refusal } from "./refusal.ts";

type Source = Pick<ServingNode, "place" | "leader" | "isStalled" | "isWithheld">;

/** Redirects a client to another member, because this one cannot reach or follow a leader. */
export function noLeader(member: Source): Refusal {
  const { node, cluster } = member.place;
  if (member.isWithheld === true) return notAdmitted(member);
  if (member.isStalled === true) return elsewhere(member, `${node} cannot write to its disk`);
  return elsewhere(member, `cluster ${cluster} has no leader that ${node} can reach`);
}

/** Redirects a client to another member, because this one lacks the state of its cluster. */
export function notAdmitted(member: Source): Refusal {
  const { node, cluster } = member.place;
  if (member.isWithheld === true) {
    const refusal = elsewhere(member, `the data of ${node} differs within cluster ${cluster}`);
    const remedy = "If all refuse, replace the faulty member: run `meridian status`";
    return { ...refusal, message: `${refusal.message}. ${remedy}` };
  }
  return elsewhere(member, `${node} has not joined cluster ${cluster} or copied its data yet`);
}

/** Whether a refusal is transient, and may clear once the cluster has a leader again. */
export function isPassing({ code }: Refusal): boolean {
  return code === "NOT_LEADER" || code === "GLOBAL_UNAVAILABLE";
}

function elsewhere({ place, leader = "" }: Source, why: string): Refusal {
  const code = place.tier === "global" ? "GLOBAL_UNAVAILABLE" : "NOT_LEADER";
  return { code, message: `${why}: try another member`, hint: leader };
}
