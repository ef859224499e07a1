export {
  accessTable,
  type AccessQuestion,
  type AccessVerdict,
  judgeAccess,
  type AccessAnswer,
  type AccessCallOptions,
  type AccessClient,
  auditWrites,
  type Grant,
  grantAccess,
  ownRole,
  revokeAccess,
  testAccess,
  whoMay,
} from "./access-rules.ts";
export {
  type AuditChannel,
  type AuditCheck,
  AuditReader,
  type AuditRecord,
  verifyRecords,
} from "./audit-trail.ts";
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
export {
  ConsistencyChecker,
  type ConsistencyCheckerOptions,
} from "./checks/consistency-checker.ts";
export type { ClusterCoverage, Coverage } from "./checks/coverage.ts";
export type { CheckedPromise, ConsistencyScore, PromiseTally, Violation } from "./checks/tally.ts";
export {
  type CountedNode,
  fleetCost,
  type FleetCost,
  type FleetCostOptions,
  type LinkCost,
  type Prices,
  type ShareCost,
  type UsageChannel,
} from "./cost/fleet-cost.ts";
export { EventNews } from "./events/event-news.ts";
export { mergeEvents, type FleetEvent, type SeenEvent } from "./events/merge-events.ts";
export {
  type EventsChannel,
  type FleetEventList,
  FleetEvents,
  type FleetEventsOptions,
} from "./events/fleet-events.ts";
export { type ClusterHealth, isQuorum, votersOf } from "./health/cluster-health.ts";
export {
  faultKinds,
  type Finding,
  type FindingKind,
  healthLimits,
  type Judgement,
  type Verdict,
  worst,
} from "./health/finding.ts";
export { fleetHealth, type FleetHealth } from "./health/fleet-health.ts";
export type { MirrorHealth } from "./health/mirror-health.ts";
export type { NodeHealth } from "./health/node-health.ts";
export { ownHealth, type OwnHealth, ownMirrors } from "./health/own-health.ts";
export type { ZoneHealth } from "./health/zone-health.ts";
export { isInService, type Margin, marginOf, type Membership } from "./health/margin.ts";
export type { NodeView } from "./node-view.ts";
export {
  GroupOperator,
  type GroupOperatorOptions,
  type OperatorChannel,
  type Release,
} from "./group-operator.ts";
export {
  putQuota,
  type Quota,
  type QuotaCallOptions,
  type QuotaClient,
  quotas,
  quotasPath,
  removeQuota,
} from "./quota-table.ts";
export {
  notEnforcing,
  type QuotaChannel,
  type QuotaUsage,
  quotaUsages,
  type QuotaUsageOptions,
  type QuotaUsages,
} from "./quota-usage.ts";
export {
  listSessions,
  type SessionConnection,
  type SessionList,
  type SessionListOptions,
  type SessionsChannel,
  type SessionView,
} from "./session-list.ts";
export {
  reinstateCertificate,
  revocationOf,
  revocations,
  revokeCertificate,
} from "./revocations.ts";
export { editTable, readTable, type TableCallOptions, type TableClient } from "./table-node.ts";
export { lockoutByName, lockoutBySerial } from "./lockout.ts";
export { type MemberLag, memberLags } from "./member-lag.ts";
export {
  awaitEnforcement,
  enforcementMs,
  type QuotaChange,
  removeKnownQuota,
  replaceQuota,
  uncoveredZones,
} from "./quota-changes.ts";
export { storeRecords } from "./store-records.ts";
export {
  type ContentNode,
  sendContent,
  type SendingOptions,
  type StoreContent,
} from "./store-content.ts";
