export { AccessRules, isAdministrator, isSuper, type Permit } from "./access/access-rules.ts";
export {
  type AccessBinding,
  type AccessRule,
  type AccessTable,
  parseAccess,
  systemPath,
  type Verb,
  verbFor,
  verbs,
} from "./access/access-table.ts";
export { refuseByRules } from "./access/access-check.ts";
export {
  type IdentityScope,
  unmatchedCallerRegion,
  unmatchedIdentity,
  unmatchedOrigin,
  unmatchedVerb,
} from "./access/names.ts";
export {
  parseRevocations,
  type Revocation,
  revocationsPath,
  serialTarget,
} from "./access/revocations.ts";
export {
  refuseUnconfirmed,
  unconfirmedPath,
  unconfirmedText,
} from "./access/unconfirmed-restore.ts";
export { tokensPath } from "./access/issued-tokens.ts";
export type { Decided } from "./authority/decided.ts";
export { batchesOf, type Difference, differences } from "./nodes/differ.ts";
export { limitsStores, refuseManager, StoreGuard } from "./access/store-guard.ts";
export {
  type Authentication,
  authenticationIn,
  closingRoot,
  withoutTokenKey,
} from "./access/etcd-roots.ts";
export {
  type ContentSource,
  hasChosenClients,
  passwordsMark,
  sourceMark,
  sourceOf,
  strictestRestrictions,
  unmatchedInStore,
} from "./stores/store-choice.ts";
export { admitsAll, isPrivate, isTenant, noRole, passedDoorOf } from "./access/tenants.ts";
export {
  isOpening,
  openedZones,
  ownersOfParted,
  unguardedZones,
} from "./access/unguarded-zones.ts";
export { isAsked, mayCopyToEdge } from "./remote/seed.ts";
export {
  formerBackendsPath,
  isMoveRecord,
  isZookeeperRecord,
  migrationRecordPath,
} from "./authority/move-records.ts";
export { type Gap, gapOf, isInGap, lastGap } from "./authority/gaps.ts";
export { indexUpTo, type Jumps, revisionMax, shownAt } from "./authority/jumps.ts";
export type { Rehearsed } from "./authority/rehearsal.ts";
export type { EntryRules } from "./earlier/entry-rules.ts";
export type { LastSync } from "./zones/last-sync.ts";
export { type Absence, absencesPath, parseAbsences } from "./zones/absences.ts";
export {
  heapBytesOf as accessBytesOf,
  type AccessEntry,
  type AccessList,
  isNullDataMark,
  isSameAccess,
  permission,
  permits,
  widens,
} from "./nodes/access-list.ts";
export { hasIpv6Address } from "./access/ip-networks.ts";
export { nullData, parseCounter, parseJson } from "@meridian/merge";
export { type Change, type Position, skipsWrites, type Stamp, type Transaction } from "./change.ts";
export { skippedPaths } from "./remote/skipped-writes.ts";
export type {
  Command,
  Founding,
  NodeOperation,
  Operation,
  ProvisionalOperation,
  RequestId,
} from "./command.ts";
export { failed, type Failure, type Refused } from "./failure.ts";
export { type Loss, lossId, type LossReason } from "./zones/journal.ts";
export { type HistoryRead, type LastMerge, isMerged } from "./history/history.ts";
export { ViewLostError } from "./nodes/node-view.ts";
export type { ArchivedPage, PageArchive } from "./history/page-archive.ts";
export { dataBytesMax, exceedsFirstBounds, hasLongPath, leaseSecondsMax } from "./bounds.ts";
export { formerStoresPath, parseFormerStores } from "./stores/former-stores.ts";
export { protectedStoreIn, protectionAgainst } from "./stores/deletion-protection.ts";
export { doorlessHome, homesWithoutDoor, unmetDoorNeed } from "./stores/door-needs.ts";
export { faultOfOrder } from "./stores/store-commands.ts";
export type { HeldNode, PlainNode } from "./nodes/plain-node.ts";
export { receiptOf } from "./provisional/provisional-commands.ts";
export {
  parentsMadeBy,
  partsOf,
  type ProvisionalWrite,
  type Settlement,
  settledMax,
} from "./provisional/provisional-writes.ts";
export { meetsRecipeRules } from "./recipes/recipe-rules.ts";
export { isLockout } from "./access/access-check.ts";
export { identityLengthMax, type WriteIdentity } from "./provisional/write-identities.ts";
export { isRefusalBy, type QuotaRecord, type QuotaUsage } from "./quotas/quota-meter.ts";
export { parseQuotas, type Quota, quotasInForce } from "./quotas/quota-table.ts";
export type {
  Applied,
  Attached,
  PartOutcome,
  PartResult,
  Result,
  TreeErrorCode,
} from "./result.ts";
export { type FormerHome, lostHistory } from "./requests/former-homes.ts";
export {
  pathsOf,
  requestKeptMs,
  requestWaitMs,
  requestWindowMs,
} from "./requests/request-table.ts";
export type { Session, SessionRecord } from "./sessions/session-table.ts";
export {
  checkpointIntervalMs,
  guestMarks,
  isGuest,
  isCopy,
  isLease,
  isPlainSession,
  isSameSecret,
  plainMark,
  secretAbroad,
} from "./sessions/guests.ts";
export type { SnapshotRecord, SnapshotSink, TreeSnapshot } from "./snapshot/snapshot.ts";
export { impliedSequence, sequenceGap, sequenceStartLimit } from "./nodes/sequence-numbers.ts";
export { blankRecord, nextIncarnation } from "./snapshot/next-incarnation.ts";
export type { TreeLimits } from "./state.ts";
export type { CreateMode, Stat } from "./nodes/stat.ts";
export type { HistoryEntry } from "./history/transaction-page.ts";
export { Tree, type TreeRestorer } from "./tree.ts";
export { type ValueChange, valueChangesOf } from "./values/value-change.ts";
export { type Key, keyAt, isDoorRecord, pathOf } from "./keys/key-path.ts";
export {
  coverOf,
  directoryOf,
  hasKey,
  isOneKey,
  type KeyRange,
  prefixOf,
} from "./keys/key-range.ts";
export { leasedIn, leaseIdOf } from "./values/lease-records.ts";
export type { Numbering } from "./authority/numbering.ts";
export { revisionsOf } from "./values/revisions.ts";
export {
  isAccountsPath,
  compactionIn,
  compactionAgeMark,
  compactionMark,
  compactionRecords,
  grantsName,
  storeMark,
  switchMark,
} from "./values/versioned-roots.ts";
export { SortedNodes } from "./nodes/siblings.ts";
export {
  order,
  type Span,
  testTargets,
  type ValueOperation,
  type ValueTest,
} from "./values/operation.ts";
export { isOfRevision, passes } from "./values/value-test.ts";
export { hasValueIn, type Value, withSecret } from "./values/value.ts";
export { zonesAdopted, zonesHandedOver } from "./zones/growth.ts";
export {
  parseRegions,
  type RegionEntry,
  type RegionMember,
  regionsPath,
  stateIn,
} from "./zones/region-list.ts";
export { fenceOfResult } from "./zones/fences.ts";
export { faultOfRegion } from "./zones/founding.ts";
export { writtenPaths } from "./zones/withheld-writes.ts";
export type { ZoneFit, ZoneViolation } from "./zones/zone-fit.ts";
export { addGrowth, type Growth, noGrowth } from "./costs/growth.ts";
export type { Touch } from "./costs/touches.ts";
export { type Cost, heapOfChanges } from "./costs/write-costs.ts";
export type { Footprint } from "./footprint.ts";
export { identityPath, platformOf } from "./zones/identity.ts";
export type { Lack } from "./ranges/lacks.ts";
export type { CopyProgress } from "./remote/copies.ts";
export { faultOfVoters, type GroupVoter } from "./groups/group-voters.ts";
export { Holding, selectedBy, type ZoneSelection } from "./groups/holding.ts";
export {
  accountsName,
  areNested,
  accessPath,
  covers,
  defaultReplicate,
  type EdgeConsumer,
  expandPrefix,
  faultOfAcks,
  effectOnZxids,
  fenceAfter,
  fenceOf,
  globalCluster,
  groupOf,
  groupsPath,
  isInGroup,
  isUncovered,
  comparePaths,
  isWithin,
  joinPath,
  layoutOf,
  mayHold,
  moveKeys,
  nameOf,
  otherHolders,
  type Ownership,
  type ZonePolicy,
  parentOf,
  ancestorsOf,
  parseZones,
  quotasPath,
  regionTemplate,
  restrictsMore,
  shell,
  strayTemplates,
  tablesPath,
  unmatchedHome,
  unmatchedPath,
  unmatchedRegion,
  validatePath,
  type Zone,
  zoneOf,
  zonesPath,
  ZoneTable,
} from "@meridian/zones";
export {
  faultOfStore,
  parseStores,
  type StoreDraft,
  storesMax,
  storesPath,
} from "./stores/store-table.ts";
export { isOfServer, type Writer } from "./records/record-write.ts";
export type { Surroundings } from "./records/unmatched-entries.ts";
export { markersOf, recordAt, systemRecords } from "./records/records.ts";
export {
  type AutoCompaction,
  contentIdOf,
  type Creation,
  type DoorSettings,
  hasDoors,
  isInTransition,
  type Restore,
  type StoreRecord,
} from "./stores/store-record.ts";
export type { WriteSearch } from "./versions/store-history.ts";
export { storesText } from "./stores/stored-record.ts";
export type { ContentPart, IncomingProgress } from "./stores/incoming.ts";
export { sealedEntriesMax } from "./stores/store-move.ts";
export {
  dataLengthOf,
  type StoredValue,
  UnreadableValueError,
  withStored,
} from "./nodes/stored-value.ts";
export { isSwitch } from "./versions/store-versions.ts";
export {
  backupAgeMsMax,
  backupCoverage,
  backupStates,
  type ZoneBackup,
} from "./backups/backup-coverage.ts";
export type { BackupReport, SavedZone } from "./backups/backup-records.ts";
export { writesZones } from "./zones/table-writes.ts";
