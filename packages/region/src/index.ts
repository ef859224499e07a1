export { defaultRetention, type Retention } from "./absence/attendance.ts";
export { PartitionMonitor, partitionStates, partitionThresholds } from "./partition-monitor.ts";
export { RegionalMember } from "./regional-member.ts";
