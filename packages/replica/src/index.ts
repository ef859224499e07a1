export { GroupMember } from "./group-member.ts";
export type { GroupMemberOptions } from "./member-options.ts";
export { type MemberLimits, memberLimits } from "./member-limits.ts";
export { DivergedError } from "./comparison/comparison.ts";
export type { RecentLeader } from "./leadership/recent-leader.ts";
export { type Fork, forkOf, withFork } from "./membership/fork-note.ts";
export { configurationCodec } from "./raft-options.ts";
export { AdmissionError } from "./recovery/admission.ts";
export { raisePastFork } from "./revision-raise.ts";
export { writeFirstSnapshot } from "./recovery/first-snapshot.ts";
export {
  type MemberData,
  type MemberDisk,
  NoBetterCopyError,
  openMemberData,
} from "./recovery/member-data.ts";
export { Replica } from "./replica.ts";
export type { Arbiter, ReplicaTiming } from "./replica-options.ts";
export { viewOf } from "./cluster-view.ts";
export type { MemoryBudget } from "./health/capacity.ts";
export { readSurvivor, soleVoter, type Survivor } from "./recovery/survivor.ts";
export type { Puller } from "./mirrors/puller.ts";
export { agesOf, originsOf, type PullingOptions, startPuller } from "./mirrors/pulling.ts";
export { SessionCopies } from "./mirrors/session-keeper.ts";
export { absentRegions } from "./member-status.ts";
export type { MemberTier } from "./member-tier.ts";
export { type FailoverTimeouts, failoverTimeouts } from "./leadership/failover-timeouts.ts";
