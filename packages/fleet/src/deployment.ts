export { compareFleet, type Comparison } from "./deployment/comparison.ts";
export type { Difference } from "./deployment/differences.ts";
export { checkFleet } from "./deployment/fleet-check.ts";
export { scrapePlanOf } from "./deployment/monitoring/scrape.ts";
export { pendingStep, statusAs } from "./deployment/readiness.ts";
export { rendered, renderedMark, type Rendering, renderings } from "./deployment/rendering.ts";
export { runUpgrade, upgradeProgress } from "./deployment/resumable-upgrade.ts";
export {
  canHandOver,
  checkRollable,
  leadersOf,
  upgradeOrder,
} from "./deployment/rolling-upgrade.ts";
export { weaknesses } from "./deployment/survival.ts";
export { systemdUnit } from "./deployment/systemd.ts";
export { fleetTemplate } from "./deployment/template.ts";
