import type { GroupPlan } from "@meridian/replica/harness";

/** Plans a group with its primary, its secondary and its witness in the given regions. */
export function groupIn(cluster: string, regions: readonly string[], voters = 1): GroupPlan {
  const groups = regions.map((region, rank) => {
    const name = ["primary", "secondary", "witness"][rank] ?? "";
    return { name, region, voters: rank === 2 ? 1 : voters, witness: rank === 2 };
  });
  return { cluster, isGroup: true, voters: 0, groups };
}
