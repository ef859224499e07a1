import type { FleetStatus } from "../fleet-status.ts";
import type { CheckTally } from "./tally.ts";

/** Compares the digests of members that have applied the same entries of the same history. */
export function noteReplicas({ nodes }: FleetStatus, tally: CheckTally): void {
  const groups = new Map<string, { readonly node: string; readonly digest: string }[]>();
  for (const { node, cluster, role, status } of nodes) {
    if (status === undefined || status.digest === "" || role === "edge") continue;
    const key = `${cluster} ${status.incarnation} ${status.appliedIndex}`;
    groups.getOrInsert(key, []).push({ node, digest: status.digest });
  }
  for (const [key, members] of groups) {
    if (members.length < 2) continue;
    const [cluster = "", incarnation, index] = key.split(" ");
    const differs = members.some(({ digest }) => digest !== members[0]?.digest);
    const text = `members of ${cluster} hold different data at the same index`;
    const evidence = { cluster, incarnation, index, members };
    tally.note("replicas", differs ? { region: "", text, evidence } : undefined);
  }
}
