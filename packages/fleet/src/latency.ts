export { groupNames } from "./plan/platform-model.ts";
export { bestPlacement, costOf, type Placement, strictWriteMs } from "./plan/strict-writes.ts";
export {
  type LocalReadCosts,
  localReadCosts,
  type PlannedNode,
  type WriteLatency,
  writeLatency,
} from "./plan/write-latency.ts";
