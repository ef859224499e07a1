/** Further topics that share one platform. `-t residency` runs just one. */
import { describeTopics } from "./shared/topics.ts";

describeTopics({
  conflicts: () => import("./shared/conflicts.ts"),
  "partial cut": () => import("./shared/partial-cut.ts"),
  // A restriction makes all 38 nodes rewrite their data at once, so it comes while there is little.
  residency: () => import("./shared/residency.ts"),
  "home move": () => import("./shared/home-move.ts"),
  "doors of moved homes": () => import("./shared/home-move-doors.ts"),
  "strict doors": () => import("./shared/strict-doors.ts"),
  "any node": () => import("./shared/any-node.ts"),
  "edge policy": () => import("./shared/edge-policy.ts"),
});
