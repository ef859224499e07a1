import { type ConfigurationCodec, leaveJoint, votersOf } from "./configuration/configuration.ts";
import type { Configuration, Entry, NodeId } from "./log/entry.ts";
import type { Message } from "./messages/message.ts";

/**
 * A callback for every transition of one member: state changes, log changes, and messages sent or
 * received. The core calls it synchronously; it must not throw or call back into the core. The
 * events match etcd-io/raft's trace validation, so that a run can be checked against the public
 * TLA+ specification `Traceetcdraft.tla`. README.md explains how, and lists where the core goes
 * beyond the specification.
 */
export type Trace = (event: TraceEvent) => void;

/**
 * Names of transitions. Received messages are traced before they are processed; all other events
 * are traced afterwards.
 */
type TraceEventName =
  | "InitState"
  | "BecomeCandidate"
  | "BecomeFollower"
  | "BecomeLeader"
  | "Commit"
  | "Replicate"
  | "ChangeConf"
  | "ApplyConfChange"
  | "Ready"
  | "SendAppendEntriesRequest"
  | "ReceiveAppendEntriesRequest"
  | "SendAppendEntriesResponse"
  | "ReceiveAppendEntriesResponse"
  | "SendRequestVoteRequest"
  | "ReceiveRequestVoteRequest"
  | "SendRequestVoteResponse"
  | "ReceiveRequestVoteResponse";

/** One transition of one member. A trace file stores one per line, under the key `event`. */
export interface TraceEvent {
  readonly name: TraceEventName;
  readonly nid: NodeId;
  /** The member's term, vote and commit index. `vote` is "0" if the member has not voted. */
  readonly state: { readonly term: number; readonly vote: NodeId; readonly commit: number };
  /** The specification has no pre-votes, so a pre-candidate is still a follower. */
  readonly role: "StateFollower" | "StateCandidate" | "StateLeader";
  /** Index of the last log entry. */
  readonly log: number;
  /** The voters of the newest configuration and, during a joint change, of the previous one. */
  readonly conf: readonly [readonly NodeId[], readonly NodeId[]];
  readonly msg?: TraceMessage;
  /** Present for "ChangeConf" and "ApplyConfChange". */
  readonly prop?: { readonly cc: TraceChange };
}

/** A message as the specification represents it. Unused fields are 0 or "0". */
export interface TraceMessage {
  readonly type: TraceMessageType;
  readonly term: number;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Number of entries; for a snapshot, its last index. */
  readonly entries: number;
  readonly logTerm: number;
  readonly index: number;
  /** The commit index, capped at the last entry of the message. */
  readonly commit: number;
  readonly vote: NodeId;
  readonly reject: boolean;
  readonly rejectHint: number;
}

/** Names of the messages that are traced. */
type TraceMessageType =
  | "MsgApp"
  | "MsgAppResp"
  | "MsgHeartbeat"
  | "MsgHeartbeatResp"
  | "MsgSnap"
  | "MsgVote"
  | "MsgVoteResp";

/** The changes in a configuration (for "ChangeConf"), or its voters (for "ApplyConfChange"). */
interface TraceChange {
  readonly changes?: readonly {
    readonly nid: NodeId;
    readonly action: "AddNewServer" | "RemoveServer" | "AddLearner";
  }[];
  readonly newconf?: readonly NodeId[];
}

/** The member state that a trace records. The core provides all of it. */
export interface TracedMember {
  readonly id: NodeId;
  readonly term: number;
  readonly vote: NodeId | undefined;
  readonly role: { readonly kind: keyof typeof roles };
  readonly log: { readonly commitIndex: number; readonly lastIndex: number };
  readonly configuration: Configuration;
  readonly codec: ConfigurationCodec;
  readonly trace: Trace | undefined;
}

/** Traces a transition without a message. */
export function traceState(
  core: TracedMember,
  name: "InitState" | "BecomeCandidate" | "BecomeFollower" | "BecomeLeader" | "Commit" | "Ready",
): void {
  core.trace?.(eventOf(core, name));
}

/**
 * Traces an entry that a leader appended. A configuration entry has not taken effect yet at this
 * point.
 */
export function traceAppended(core: TracedMember, { kind, data }: Entry): void {
  if (core.trace === undefined) return;
  if (kind !== "configuration") {
    core.trace(eventOf(core, "Replicate"));
    return;
  }
  const cc = { changes: changesOf(core.configuration, core.codec.decode(data)) };
  core.trace({ ...eventOf(core, "ChangeConf"), prop: { cc } });
}

/** Traces the adoption of a new configuration. */
export function traceAdopted(core: TracedMember): void {
  if (core.trace === undefined) return;
  const cc = { newconf: votersOf(leaveJoint(core.configuration)) };
  core.trace({ ...eventOf(core, "ApplyConfChange"), prop: { cc } });
}

/** Traces a message that is queued for the next `Ready`. */
export function traceSent(core: TracedMember, message: Message): void {
  if (core.trace === undefined) return;
  traceMessage(core, "Send", message);
}

/** Traces a received message that is not ignored. */
export function traceReceived(core: TracedMember, message: Message): void {
  if (core.trace === undefined) return;
  traceMessage(core, "Receive", message);
}

/** Traces a candidate's own vote. In the specification, it is a message to itself. */
export function traceOwnVote(core: TracedMember, verb: "Send" | "Receive"): void {
  if (core.trace === undefined) return;
  const { id, term } = core;
  traceMessage(core, verb, { type: "vote-answer", from: id, to: id, term, reject: false });
}

/**
 * Traces a leader's acknowledgement of its own entries. In the specification, it is a message to
 * itself.
 */
export function traceOwnAppend(core: TracedMember, verb: "Send" | "Receive", index: number): void {
  if (core.trace === undefined) return;
  const { id, term } = core;
  const answer = { type: "append-answer", from: id, to: id, term, index } as const;
  traceMessage(core, verb, { ...answer, reject: false, hint: 0, logTerm: 0 });
}

function traceMessage(core: TracedMember, verb: "Send" | "Receive", message: Message): void {
  // Returns undefined if the specification has no such message.
  const kind = kinds[message.type];
  if (kind === undefined) return;
  const { from, to, term } = message;
  const blank = { entries: 0, logTerm: 0, index: 0, commit: 0, reject: false, rejectHint: 0 };
  const msg = { type: kind.type, term, from, to, vote: noVote, ...blank, ...contentOf(message) };
  core.trace?.({ ...eventOf(core, `${verb}${kind.call}`), msg });
}

const noVote = "0";

function eventOf(core: TracedMember, name: TraceEventName): TraceEvent {
  const { id: nid, term, vote = noVote, log, configuration } = core;
  const outgoing = { ...configuration, groups: configuration.outgoingGroups };
  return {
    name,
    nid,
    state: { term, vote, commit: log.commitIndex },
    role: roles[core.role.kind],
    log: log.lastIndex,
    conf: [votersOf(leaveJoint(configuration)), votersOf(leaveJoint(outgoing))],
  };
}

const roles = {
  follower: "StateFollower",
  "pre-candidate": "StateFollower",
  candidate: "StateCandidate",
  leader: "StateLeader",
} as const;

interface Kind {
  readonly call:
    | "AppendEntriesRequest"
    | "AppendEntriesResponse"
    | "RequestVoteRequest"
    | "RequestVoteResponse";
  readonly type: TraceMessageType;
}

const kinds: { readonly [T in Message["type"]]?: Kind } = {
  append: { call: "AppendEntriesRequest", type: "MsgApp" },
  heartbeat: { call: "AppendEntriesRequest", type: "MsgHeartbeat" },
  snapshot: { call: "AppendEntriesRequest", type: "MsgSnap" },
  "append-answer": { call: "AppendEntriesResponse", type: "MsgAppResp" },
  "heartbeat-answer": { call: "AppendEntriesResponse", type: "MsgHeartbeatResp" },
  vote: { call: "RequestVoteRequest", type: "MsgVote" },
  "vote-answer": { call: "RequestVoteResponse", type: "MsgVoteResp" },
};

function contentOf(message: Message): Partial<TraceMessage> {
  if (message.type === "append") {
    const { index, logTerm, entries, commit } = message;
    const last = index + entries.length;
    return { index, logTerm, entries: entries.length, commit: Math.min(commit, last) };
  }
  if (message.type === "append-answer") {
    const { index, reject, hint, logTerm } = message;
    return { index, reject, rejectHint: hint, logTerm };
  }
  if (message.type === "vote") {
    const { index, logTerm } = message;
    return { index, logTerm };
  }
  if (message.type === "heartbeat") return { commit: message.commit };
  if (message.type === "snapshot") return { entries: message.mark.index };
  return message.type === "vote-answer" ? { reject: message.reject } : {};
}

function changesOf(from: Configuration, to: Configuration): NonNullable<TraceChange["changes"]> {
  const before = votersOf(leaveJoint(from));
  const after = votersOf(leaveJoint(to));
  const gone = [...before, ...from.learners].filter(
    (nid) => !after.includes(nid) && !to.learners.includes(nid),
  );
  const added = after.filter((nid) => !before.includes(nid));
  const learners = to.learners.filter((nid) => !from.learners.includes(nid));
  return [
    ...added.map((nid) => ({ nid, action: "AddNewServer" as const })),
    ...learners.map((nid) => ({ nid, action: "AddLearner" as const })),
    ...gone.map((nid) => ({ nid, action: "RemoveServer" as const })),
  ];
}
