export {
  type AccessQuestion,
  type AccessVerdict,
  judgeAccess,
  pathsAsked,
  testAccess,
  whoMay,
} from "./access-questions.ts";
export { authenticationAt } from "./etcd-authentication.ts";
export { unmatchedPermit, unmatchedPrefix } from "./unmatched-entries.ts";
export {
  accessTable,
  auditWrites,
  type Grant,
  grantAccess,
  ownRole,
  revokeAccess,
} from "./access-rules.ts";
export { type AuditCheck, AuditReader, type AuditRecord, verifyRecords } from "./audit-trail.ts";
export { addressFor, type TopologyNode } from "./address.ts";
export { type BackendRoot, backendRoots, type RootStore } from "./backend-roots.ts";
export {
  type ClusterMember,
  type ClusterStatus,
  isGroup,
  isGroupMember,
} from "./cluster-status.ts";
export {
  fleetStatus,
  type FleetStatus,
  type FleetStatusOptions,
  type StatusChannel,
} from "./fleet-status.ts";
export type { CheckedClient } from "./checks/checked-client.ts";
export { ConsistencyChecker } from "./checks/consistency-checker.ts";
export type { Coverage } from "./checks/coverage.ts";
export type { ConsistencyScore, Violation } from "./checks/tally.ts";
export { type CountedNode, fleetCost, type FleetCost, type ShareCost } from "./cost/fleet-cost.ts";
export { type BugReport, bugReport, type Unanswered } from "./debug/bug-report.ts";
export { withListedText } from "./debug/listed-text.ts";
export { EventNews } from "./events/event-news.ts";
export { mergeEvents, type FleetEvent, type SeenEvent } from "./events/merge-events.ts";
export { type EventsChannel, type FleetEventList, FleetEvents } from "./events/fleet-events.ts";
export { type ClusterHealth, isQuorum, votersOf } from "./health/cluster-health.ts";
export {
  faultKinds,
  type Finding,
  healthLimits,
  type Judgement,
  type Verdict,
  worst,
} from "./health/finding.ts";
export { fleetHealth, type FleetHealth } from "./health/fleet-health.ts";
export type { NodeHealth } from "./health/node-health.ts";
export type { Opening } from "./health/open-nodes.ts";
export { ownHealth, ownMirrors } from "./health/own-health.ts";
export { comparedToPrevious, previousRelease } from "./health/releases.ts";
export type { ZoneHealth } from "./health/zone-health.ts";
export { isInService, type Margin, marginOf, type Membership } from "./health/margin.ts";
export type { NodeView } from "./node-view.ts";
export { GroupOperator, type OperatorChannel, type Release } from "./group-operator.ts";
export {
  putQuota,
  type Quota,
  type QuotaClient,
  quotas,
  quotasPath,
  removeQuota,
} from "./quota-table.ts";
export {
  notEnforcing,
  type QuotaUsage,
  type QuotaUsageOptions,
  quotaUsages,
} from "./quota-usage.ts";
export {
  listSessions,
  type SessionList,
  type SessionsChannel,
  type SessionView,
} from "./session-list.ts";
export {
  reinstateCertificate,
  revocationOf,
  revocations,
  revokeCertificate,
} from "./revocations.ts";
export { editTable, readTable, type TableClient } from "./table-node.ts";
export { lockoutByName, lockoutBySerial } from "./lockout.ts";
export { type MemberLag, memberLags } from "./member-lag.ts";
export {
  awaitEnforcement,
  awaitEntry,
  changeQuota,
  enforcementMs,
  type EnforcementWait,
  type QuotaBounds,
  type QuotaChange,
  removeKnownQuota,
  uncoveredZones,
} from "./quota-changes.ts";
export { confirmationMs, mayWithdraw, unconfirmedRegions } from "./withdrawal.ts";
export { storeRecords } from "./store-records.ts";
export {
  type ContentNode,
  checkContent,
  sendContent,
  type SendingOptions,
  type StoreContent,
} from "./store-content.ts";
export { forgetBackup, reportBackup } from "./backup-reports.ts";
export {
  alarmText,
  type StoreAlarm,
  type StoreAlarmKind,
  storeAlarmKinds,
  type StoreHealth,
} from "@meridian/control/health";
