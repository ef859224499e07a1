export {
  type ConfigurationCodec,
  configurationProblem,
  isJoint,
  leaveJoint,
  majority,
  membersOf,
  transitionProblem,
  votersOf,
} from "./configuration/configuration.ts";
export type {
  Configuration,
  Entry,
  EntryKind,
  HardState,
  NodeId,
  SnapshotMark,
  VoterGroup,
} from "./log/entry.ts";
export type { Message } from "./messages/message.ts";
export { defaultLimits, type Limits, type RaftOptions, type Timing } from "./options.ts";
export type { Proposal } from "./proposal.ts";
export { Quorum } from "./configuration/quorum.ts";
export { Raft } from "./raft.ts";
export type { Random } from "./random.ts";
export type { Log, Persist, PersistMark, ReadState, Ready, SoftState } from "./ready.ts";
export type { Status } from "./status.ts";
export type { Trace, TraceEvent, TraceMessage } from "./trace.ts";
export { invariant } from "./invariant.ts";
