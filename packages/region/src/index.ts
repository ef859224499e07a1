export { defaultRetention, type Retention } from "./absence/attendance.ts";
export {
  type Backend,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendWrite,
  RefusedNodesError,
  type StoredNote,
  SupersededError,
} from "./backend/backend.ts";
export {
  type PartitionEvent,
  PartitionMonitor,
  type PartitionState,
  partitionStates,
  type PartitionThresholds,
  partitionThresholds,
} from "./partition-monitor.ts";
export type { OwnBackend } from "./backend/backends.ts";
export { RegionalMember, type RegionalMemberOptions } from "./regional-member.ts";
