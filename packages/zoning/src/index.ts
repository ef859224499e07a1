export { type GroupRemovalOptions, Groups, type GroupVoter } from "./groups.ts";
export {
  type RegionChange,
  type RegionMember,
  type RegionRemovalOptions,
  Regions,
} from "./regions.ts";
export type { HomeMove, HomeMoveOptions, HomeMovePlan, LostHome, MoveStep } from "./zone-move.ts";
export type { Misfit, ZonePlan } from "./zone-plan.ts";
export type { ZoneRange } from "./zone-ranges.ts";
export { Zones } from "./zones.ts";
export type { PlatformAccess, Reading } from "./access.ts";
