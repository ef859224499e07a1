export { faultOfAcks, otherHolders } from "./acks.ts";
export {
  type Behaviour,
  behaviourOf,
  kindOf,
  type Refused,
  type Use,
  uses,
  type ZoneKind,
  type ZoneRules,
} from "./behaviour.ts";
export { type Layout, layoutOf } from "./layout.ts";
export { edgeAfter, residencyOf, settingsOf } from "./changed-settings.ts";
export { type EdgeConsumer, type EdgeCopies, mayCopy } from "./edge-policy.ts";
export { conflictOf, effectOnZxids, effectsOf } from "./effects.ts";
export {
  keepingFence,
  settingsAt,
  zoneAt,
  type ZoneEntry,
  zonesRejoined,
  zonesWith,
} from "./entries.ts";
export { fenceAfter, fenceOf, type Moved, moveKeys, type Moving, tokenAt } from "./home-move.ts";
export {
  arrivalNumber,
  contenderPrefixes,
  isWriter,
  kazooMark,
  subqueuesOf,
  LockQueue,
  type QueueChild,
  type Subqueue,
  rankIn,
} from "./lock-queue.ts";
export {
  beginsBelow,
  componentsOf,
  covers,
  expandPrefix,
  overlap,
  regionTemplate,
  zoneOf,
} from "./matcher.ts";
export {
  holdsValue,
  isNamedAsPart,
  isPart,
  isUnset,
  markingOf,
  misplacedValue,
  misreadings,
  partsSampled,
  typeOfValue,
  type ValueType,
} from "./misreadings.ts";
export { misspeltRegion } from "./misspelt-region.ts";
export { unmatchedHome, unmatchedPath, unmatchedRegion } from "./names.ts";
export { globalCluster, type Ownership, type ZonePolicy } from "./ownership.ts";
export {
  areNested,
  comparePaths,
  firstPathBounds,
  isWithin,
  joinPath,
  nameOf,
  parentOf,
  ancestorsOf,
  type PathBounds,
  pathBounds,
  quote,
  validatePath,
  validatePathIn,
  validatePrefix,
} from "./path.ts";
export {
  adopting,
  closing,
  isConcerned,
  nextPlacements,
  type Release,
} from "./placement/next-placements.ts";
export {
  entriesOf,
  numbersOf,
  type Placement,
  type Placements,
  placementsKey,
  rootNumbers,
  type RootState,
  tableText,
} from "./placement/placement.ts";
export { changesBetween, type RecentChanges, recentChanges } from "./placement/recent-changes.ts";
export { type ChangedRange, concernsData, partedTemplates, planChange } from "./planner.ts";
export { type Confinement, lostConfinement, mayHold, restrictsMore } from "./residency.ts";
export { defaultReplicate, parseZones } from "./schema.ts";
export type { MovedHome, ResidencySettings, ZoneChange, ZoneSettings } from "./settings.ts";
export { shell } from "./shell.ts";
export { strayTemplates } from "./template-shapes.ts";
export { accessPath, accountsName, quotasPath, tablesPath, zonesPath } from "./system-paths.ts";
export {
  groupOf,
  groupRecords,
  groupsPath,
  isRuledAlike,
  isUncovered,
  sameConflict,
  sameOwners,
  ZoneTable,
} from "./zone-table.ts";
export { isInGroup, isSentTo, type Zone } from "./zone.ts";
export { endsLocalReads, isReadIn, type LocalZone, prefixesBelow } from "./strict-reads.ts";
