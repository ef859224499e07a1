export { GlobalMember } from "./global-member.ts";
export type { IncarnationChange } from "./incarnations/newer-incarnation.ts";
export { moveToIncarnation } from "./incarnations/next-incarnation.ts";
export { electionTiming, globalTickMs, type GroupRank } from "./leadership/election-timing.ts";
export { type FailoverTimeouts, failoverTimeouts } from "@meridian/replica";
