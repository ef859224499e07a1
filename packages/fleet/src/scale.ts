export { commandActions, type ScaleCommands } from "./scale/command-actions.ts";
export type { ScalePolicy } from "./scale/policy.ts";
export { regionLoads, usagesOf } from "./scale/region-loads.ts";
export { type RegionScale, Scaler } from "./scale/scaler.ts";
