export { Directory, type Place, type Sites, type TopologySnapshot } from "./directory.ts";
export {
  type Allowance,
  type Attempt,
  mayResend,
  type MoveRefusal,
  type NextStep,
  nextStep,
  type Patience,
  type Trail,
} from "./next-step.ts";
export { ReportedZones } from "./reported-zones.ts";
export { checkCaller, type PolicyResidency } from "./residency.ts";
export {
  checkConsistency,
  defaultConsistency,
  type Destination,
  edgesHold,
  localSteps,
  needsRegion,
  originsOf,
  ownerOf,
  quorumOf,
  type ReadConsistency,
  readSteps,
  regionsFor,
  settlingMsMax,
  type Step,
  streamedBy,
  watchSteps,
  wholeSteps,
  withChildOrigins,
  writeClusters,
} from "./route.ts";
export { foreignOwnerOf, hasMovedWhole, hasMovedWithin, rootsWithin } from "./subtree.ts";
