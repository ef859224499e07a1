export { defaultRetention, type Retention } from "./absence/attendance.ts";
export {
  type Backend,
  type BackendChange,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendPut,
  type BackendTransaction,
  type BackendWrite,
  type Committed,
  RefusedNodesError,
  type StoredNote,
  SupersededError,
} from "./backend/backend.ts";
export { PartitionMonitor, partitionStates, partitionThresholds } from "./partition-monitor.ts";
export {
  defaultFailover,
  type FailoverPolicy,
  type OwnBackend,
  ownStore,
} from "./backend/root-plan.ts";
export { RegionalMember } from "./regional-member.ts";
