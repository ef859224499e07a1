export { brokenGoals, type Goals, lossText, pauseText } from "./plan/goals.ts";
export { type FoundPlatform, platformOfFile, runningPlatform } from "./plan/placed-platform.ts";
export { loseRegion, type RegionLoss, zonesOf } from "./plan/region-loss.ts";
