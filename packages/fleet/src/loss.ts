export { brokenGoals, type Goals, lossText, pauseText } from "./plan/goals.ts";
export { platformOfFile, runningPlatform } from "./plan/placed-platform.ts";
export { loseRegion, type RegionLoss } from "./plan/region-loss.ts";
