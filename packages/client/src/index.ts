export type { ChannelCallOptions, ClientChannel, OpenChannel } from "./connection/channel.ts";
export {
  BookmarkEvent,
  NodeChange,
  SnapshotEndEvent,
  SnapshotEvent,
  SnapshotPartEvent,
  TransactionEvent,
  type ChangesEvent,
} from "./changes/change-event.ts";
export { Changes, type ChangesOptions, type Inventory } from "./changes/changes.ts";
export { Meridian } from "./client.ts";
export { connect } from "./connect.ts";
export { Barrier } from "./recipes/barriers/barrier.ts";
export { CachedSubtree, type CachedSubtreeOptions } from "./recipes/subtree/cached-subtree.ts";
export type { ContendOptions } from "./recipes/locks/contender.ts";
export { DoubleBarrier, Visit } from "./recipes/barriers/double-barrier.ts";
export { FencedNode, type FencedValue } from "./recipes/fencing/fenced-node.ts";
export {
  FencingGuard,
  MemoryTokenStore,
  StaleTokenError,
  type TokenStore,
} from "./recipes/fencing/fencing-guard.ts";
export {
  type SealedEvent,
  type SealedValue,
  SealedZone,
  type SealedZoneOptions,
} from "./recipes/sealing/sealed-zone.ts";
export { nullData } from "@meridian/merge";
export type { Contestant } from "./recipes/locks/contestants.ts";
export { HeldWriteLock, ReadWriteLock } from "./recipes/locks/read-write-lock.ts";
export {
  Permit,
  PermitsConflict,
  Semaphore,
  type PermitHolder,
} from "./recipes/locks/semaphore.ts";
export type { WaitOptions } from "./recipes/waiting/wait-limit.ts";
export { Counter, type CounterUpdate } from "./recipes/counters/counter.ts";
export {
  Discovery,
  type FindOptions,
  type RegisterOptions,
} from "./recipes/discovery/discovery.ts";
export {
  Membership,
  OwnMembership,
  type GroupMember,
  type JoinOptions,
  type MembershipChange,
} from "./recipes/membership/membership.ts";
export {
  PersistentNode,
  type PersistentNodeOptions,
} from "./recipes/membership/persistent-node.ts";
export { QueueItem } from "./recipes/queues/queue-item.ts";
export type {
  CreateHomeOptions,
  HomeRecord,
  ListHomesOptions,
} from "./recipes/homes/home-registry.ts";
export { Homes } from "./recipes/homes/homes.ts";
export { HomedEntity, type HomedWrite } from "./recipes/homes/homed-entity.ts";
export {
  DelayQueue,
  PriorityQueue,
  Queue,
  type DelayOptions,
  type PriorityOptions,
  type QueueOptions,
} from "./recipes/queues/queue.ts";
export type {
  Health,
  PickStrategy,
  ServiceInstance,
} from "./recipes/discovery/service-instance.ts";
export {
  ServiceRegistration,
  type InstanceUpdate,
} from "./recipes/discovery/service-registration.ts";
export {
  ServiceView,
  type PickOptions,
  type ServiceChange,
} from "./recipes/discovery/service-view.ts";
export { Directory, type Place, type TopologySnapshot } from "@meridian/routing";
export {
  ConflictWatch,
  type Conflict,
  type ConflictResolver,
  type ConflictWatchOptions,
} from "./recipes/shared-values/conflict-watch.ts";
export {
  DivergenceJournal,
  type JournalOptions,
  type LostValue,
} from "./recipes/shared-values/journal.ts";
export type { JsonValue } from "./recipes/shared-values/parts.ts";
export { ReplicatedMap } from "./recipes/shared-values/replicated-map.ts";
export { ReplicatedSet } from "./recipes/shared-values/replicated-set.ts";
export { Siblings } from "./recipes/shared-values/siblings.ts";
export { Election, Leadership, type ElectOptions, type Leader } from "./recipes/locks/election.ts";
export type { ConnectionLimits, SessionState } from "./connection/pipeline-context.ts";
export { HeldLock, Lock } from "./recipes/locks/lock.ts";
export { NearCache, type NearCacheOptions } from "./cache/near-cache.ts";
export type {
  AccessEntry,
  ClientCertificates,
  ChildrenOptions,
  ConnectOptions,
  CreateModeName,
  CreateOptions,
  CreateTraits,
  DeleteOptions,
  MultiOperation,
  NodeCondition,
  ReadOptions,
  SessionEvent,
  SiblingOptions,
  VersionOptions,
} from "./options.ts";
export type { CloseReport } from "./scope.ts";
export type { UnreleasedSession } from "./sessions/session.ts";
export type { Tracer, TracerSpan } from "./tracing.ts";
export type { OperationOptions } from "./routing/router.ts";
export type { Settle } from "./connection/pending-request.ts";
export type { SubtreeChange } from "./recipes/subtree/subtree-mirror.ts";
export type { CachedNode } from "./recipes/subtree/subtree-table.ts";
export type { Position } from "./causality/position.ts";
export type { Creation } from "./operations/creation.ts";
export { RawReader } from "./operations/raw-reader.ts";
export { RawSession } from "./operations/raw-session.ts";
export type { Receipt, ServedBy, SettledState, Stat } from "./operations/receipt.ts";
export type { ReceiptsOptions, WriteReceipt } from "./operations/write-receipts.ts";
export type { Gathered, GatherOptions } from "./routing/ask-regions.ts";
export { draftRequest, type DraftRequest } from "./operations/request.ts";
export {
  MultiError,
  NodeValue,
  type Child,
  type ChildList,
  type Done,
  type Existence,
  type Listed,
  type MultiDone,
  type MultiPart,
  type Sibling,
  type Written,
} from "./operations/result.ts";
export type { ReadConsistency } from "@meridian/routing";
export { systemRuntime, type Runtime } from "./runtime.ts";
export { decodeToken, encodeToken } from "./causality/token.ts";
export { Watch, WatchEvent, type WatchKindName, type WatchOptions } from "./watch/watch.ts";
export { fencingToken, MeridianError, type MeridianErrorCode } from "@meridian/wire";
export { countOf } from "./recipes/counters/counter-state.ts";
export type { Update, UpdateOptions, WithReceipt } from "./recipes/shared-values/update.ts";
export type { RecipeClient } from "./recipes/recipe-context.ts";
export type { MovedHome, ZoneChange, ZoneSettings } from "@meridian/zones";
export {
  type GroupRemovalOptions,
  Groups,
  type GroupVoter,
  type HomeMove,
  type HomeMoveOptions,
  type HomeMovePlan,
  type LostHome,
  type Misfit,
  type MoveStep,
  type RegionChange,
  type RegionMember,
  type RegionRemovalOptions,
  Regions,
  type ZonePlan,
  type ZoneRange,
  Zones,
} from "@meridian/zoning";
