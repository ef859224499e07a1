/** Runs several topics in sequence on one shared platform. `-t partition` runs just one. */
import { beforeAll, describe } from "vitest";

import { platform } from "./shared/platform.ts";

const topics: Readonly<Record<string, () => Promise<unknown>>> = {
  "reads and writes": () => import("./shared/reads-and-writes.ts"),
  conflicts: () => import("./shared/conflicts.ts"),
  partition: () => import("./shared/partition.ts"),
  "partial cut": () => import("./shared/partial-cut.ts"),
  "region loss": () => import("./shared/region-loss.ts"),
  // A restriction makes all 38 nodes rewrite their data at once, so it comes while there is little.
  residency: () => import("./shared/residency.ts"),
  "home move": () => import("./shared/home-move.ts"),
  "doors of moved homes": () => import("./shared/home-move-doors.ts"),
  "strict doors": () => import("./shared/strict-doors.ts"),
  "any node": () => import("./shared/any-node.ts"),
  "edge policy": () => import("./shared/edge-policy.ts"),
};

describe.each(Object.entries(topics))("%s", async (_, load) => {
  beforeAll(() => platform().untilWhole(90_000));
  await load();
});
