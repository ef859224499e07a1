export {
  brokenGoals,
  type Goals,
  lossText,
  pauseText,
  repairText,
  zoneLossJson,
  type ZoneLossJson,
} from "./plan/goals.ts";
export { type FoundPlatform, platformOfFile, runningPlatform } from "./plan/placed-platform.ts";
export { zonesOf } from "./plan/platform-model.ts";
export { loseRegion, type RegionLoss } from "./plan/region-loss.ts";
