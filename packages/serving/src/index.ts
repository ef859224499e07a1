export { abilities, type Lacking, releasedAbilities } from "./abilities.ts";
export type { AuditedAct, AuditedCaller, RecordAct } from "./access/call-audit.ts";
export { partOf, type PartReads, Popularity } from "./changes/popularity.ts";
export {
  type KnownRules,
  mayInspect,
  type OperatorAudit,
  withOperatorRules,
} from "./access/operator-rules.ts";
export { refuseOutdated } from "./access/outdated-rules.ts";
export {
  aclPermits,
  refuseByStores,
  refuseVerb,
  rulesShow,
  shownReports,
} from "./access/visibility.ts";
export { ChangeFeed } from "./changes/change-feed.ts";
export {
  ChangeFollower,
  type FollowedParts,
  type FollowOptions,
  type LinkTraffic,
  type OpenFollow,
} from "./changes/change-follower.ts";
export { silentMs } from "@meridian/transport";
export { isOnce } from "./watches/watch-events.ts";
export { SteadyClock } from "./steady-clock.ts";
export { type Clock, every, inStep, inTurn, sleep, systemClock } from "./clock.ts";
export { encodeResult, outcomeOf } from "./codec/answer-codec.ts";
export {
  decodeChange,
  decodeStat,
  decodeTransaction,
  encodeChange,
  modeOf,
} from "./codec/change-codec.ts";
export { decodeCommand, encodeCommand, operationOf } from "./codec/command-codec.ts";
export { decodeLoss } from "./codec/replicated-value-codec.ts";
export { type Log, silentLog } from "./log.ts";
export type { AttachedBackend, ServingNode, ForkPoint, Place } from "./serving-node.ts";
export { ageMaxMs, Freshness } from "./staleness/freshness.ts";
export { durationBoundsSeconds, OperationMeter, type OperationName } from "./operation-meter.ts";
export { encodeRefusal, type Refusal } from "./refusal.ts";
export { ReaderBalance } from "./sessions/reader-balance.ts";
export { RunningCharge, unchargedBytes } from "./streams/running-charge.ts";
export { SessionRoster } from "./sessions/session-roster.ts";
export { type SessionLimits, SessionService } from "./sessions/session-service.ts";
export {
  type LoopDelay,
  loopFields,
  mirrorsOf,
  ownAgeMs,
  prepareDigest,
  quotasResponse,
  tiers,
  topologyResponse,
} from "./status.ts";
export { addressFor, isGroupMember, type TopologyNode, topologyWith } from "./topology.ts";
export {
  isSampled,
  type TracedChange,
  type Traces,
  type TraceSpan,
  type TraceStep,
} from "./traces/traces.ts";
export { defaultDeadlineMs, type UnnumberedOutcome, Writes } from "./writes/writes.ts";
export type { AdmissionCounts } from "./admission/admission-controller.ts";
export { admissionLimits, type GivenAdmissionLimits } from "./admission/admission-limits.ts";
export { type Call, type Principal, type Protocol, type WayIn, waysIn } from "./pipeline/call.ts";
export type { ClusterView } from "./pipeline/cluster-view.ts";
export type { Pipeline } from "./pipeline/pipeline.ts";
export type { OfferedWrite, WriteOutcome } from "./writes/offered-write.ts";
export { isFinal, RemoteTree } from "./clusters/remote-tree.ts";
export {
  type Attempt,
  type ClusterCallOptions,
  type ClusterMember,
  keptAbroad,
  OtherClusters,
} from "./clusters/other-clusters.ts";
export type { CallerAccount, CallerStream, RequestCost } from "./callers/caller-account.ts";
export type { CallerLimitsTable } from "./callers/caller-accounts.ts";
export { refuseOutside } from "./residency.ts";
export { mayHaveLeft } from "./reads/sealed-zone.ts";
export { planRead } from "./reads/read-plan.ts";
export type { Route, Routed, UnaryOperation } from "./calls/unary-calls.ts";
export type { LoneWatch } from "./watches/standalone-watch.ts";
export { type Alarm, type AlarmKind, alarmKinds, alarmOf } from "./alarm.ts";
export { isPassing, noLeader, notAdmitted } from "./redirect.ts";
export {
  type SessionName,
  sessionNamed,
  sessionNonceBytes,
  sessionString,
} from "./calls/call-digests.ts";
export { notASession, refuseEventual } from "./calls/plain-sessions.ts";
export { refuseUnheard } from "./watches/unheard-watch.ts";
export { mayPass } from "./clusters/passage.ts";
export { identifierOf } from "./identifier.ts";
export { chosenSessionOf, type Lease, leaseOf, secretOf, sessionOf } from "./sessions/lease-id.ts";
export { Timings } from "./timings.ts";
export { HeldOutput } from "./settlement/held-output.ts";
export { type LeaseHolder, ReadLeases } from "./settlement/read-leases.ts";
export { type Settlement, settleMs } from "./settlement/settlement.ts";
export { depths } from "./settlement/unsettled-writes.ts";
export { type Fate, ticketBase } from "./clusters/write-tickets.ts";
export { weightOfChanges, WriteWindow } from "./admission/write-window.ts";
export { checkZones } from "./reads/zone-fit.ts";
export {
  type Propose,
  rebased,
  stamped,
  storedEntries,
  type TableWrite,
  withTable,
  zonesIn,
} from "./writes/table-write.ts";
export {
  faultOfGroupSites,
  faultOfSites,
  groupsOf,
  type Sites,
  sitesOf,
} from "./writes/zone-sites.ts";
export type { StoreCounts } from "./store-meter.ts";
export type { NodeFacilities } from "./node-facilities.ts";
export { backendWithoutNames, shownBackends } from "./access/backend-reports.ts";
export {
  backupsForTenants,
  backupStatus,
  storeReportsForTenants,
  zoneBackupForTenants,
} from "./backup-status.ts";
export { backupStates } from "@meridian/tree";
export { costTexts, isCostText } from "./writes/cost-texts.ts";
export { mayBeMulti, mayDeleteRange } from "./codec/command-peek.ts";
