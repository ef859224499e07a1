/**
 * Edges serve reads, regional data survives a partition, and strict data survives a region. The
 * topics share one platform. `-t partition` runs just one.
 */
import { describeTopics } from "./shared/topics.ts";

describeTopics({
  "reads and writes": () => import("./shared/reads-and-writes.ts"),
  partition: () => import("./shared/partition.ts"),
  "region loss": () => import("./shared/region-loss.ts"),
});
