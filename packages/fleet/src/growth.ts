export type { Bounds, Measure, Trend } from "./plan/forecast.ts";
export { forecastFleet, type GrowingNode, leastMemory } from "./plan/growth.ts";
