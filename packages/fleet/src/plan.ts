export type { Bounds, Measure, Trend } from "./plan/forecast.ts";
export { brokenGoals, type Goals, lossText, pauseText } from "./plan/goals.ts";
export { forecastFleet, type GrowingNode, leastMemory } from "./plan/growth.ts";
export { platformOfFile, runningPlatform } from "./plan/placed-platform.ts";
export { loseRegion, type RegionLoss } from "./plan/region-loss.ts";
export {
  bestPlacement,
  costOf,
  type Placement,
  type PlacementCost,
  strictWriteMs,
} from "./plan/strict-writes.ts";
export { type PlannedNode, writeLatency } from "./plan/write-latency.ts";
