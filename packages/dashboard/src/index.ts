export { assetNames, findAsset } from "./server/assets.ts";
export {
  type Dashboard,
  type DashboardOptions,
  serveDashboard,
} from "./server/dashboard-server.ts";
export type { Action, JsonCall, Platform } from "./server/platform.ts";
export type { TokenAccess } from "./server/token-visits.ts";
export type { View } from "./server/view.ts";
export type { Change } from "./server/visit.ts";
