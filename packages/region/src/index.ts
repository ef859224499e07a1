export { defaultRetention, type Retention } from "./absence/attendance.ts";
export { PartitionMonitor, partitionThresholds } from "./partition-monitor.ts";
export { RegionalMember } from "./regional-member.ts";
