/** An hour of a cluster's traffic at one node, which must not grow. */
import { readdirSync } from "node:fs";

import type { Cluster, Member } from "./clusters.ts";
import { Store } from "./kubernetes.ts";
import { diskMiBOf, type Sheet, usageOf } from "./sheet.ts";

/** Each minute has new connections, a new watch, a new lease, a list and a compaction. */
export async function measureHour(cluster: Cluster, sheet: Sheet): Promise<void> {
  const member = cluster.members[0] as Member;
  const store = new Store("busy", await cluster.store("busy", "etcd"), 15_000, sheet);
  await store.fill();
  const peaks: number[][] = [];
  for (let quarter = 1; quarter <= 4; quarter += 1) {
    let peak = [0, 0, 0];
    for (const endMs = performance.now() + 15 * 60_000; performance.now() < endMs;) {
      await store.traffic(60, 120);
      await store.reconnect();
      const descriptors = readdirSync(`/proc/${member.pid}/fd`).length;
      const now = [usageOf(member).anonymousMiB, descriptors, diskMiBOf(member)];
      peak = peak.map((most, at) => Math.max(most, now[at] ?? 0));
    }
    sheet.note(`quarter ${quarter}, peaks: MiB / descriptors / MiB on disk`, ...peak);
    peaks.push(peak);
  }
  // The histories fill during the first quarter.
  const [, early = [], , late = []] = peaks;
  if (late.some((it, at) => it > 1.25 * (early[at] ?? 0))) sheet.faults.push("the node grows");
}
