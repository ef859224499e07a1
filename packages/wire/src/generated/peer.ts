/* oxlint-disable */
// Generated from protos/meridian/v1/peer.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readPackedUint64, readUint64 } from "../integers.ts";
import { readLogEntry, type ILogEntry, writeLogEntry } from "./log.ts";
import { readOriginAge, type IOriginAge, writeOriginAge } from "./changes.ts";
import {
  readSettleMark,
  readWriteTicket,
  type ISettleMark,
  type IWriteTicket,
  writeSettleMark,
  writeWriteTicket,
} from "./common.ts";
import {
  ExecuteResponse,
  WatchResponse,
  readCallOptions,
  readRequest,
  type ICallOptions,
  type IExecuteResponse,
  type IRequest,
  type IWatchResponse,
  writeCallOptions,
  writeRequest,
} from "./coordination.ts";

/** Type of a Raft message. */
export const RaftMessageType = {
  /** Never sent. */
  UNSPECIFIED: 0,
  /** Leader to follower: entries to append. */
  APPEND: 1,
  /** Response to an append. */
  APPEND_ANSWER: 2,
  /** Leader to follower: asserts leadership and carries the commit index. */
  HEARTBEAT: 3,
  /** Response to a heartbeat. */
  HEARTBEAT_ANSWER: 4,
  /** Asks whether the receiver would grant its vote. */
  PRE_VOTE: 5,
  /** Response to a pre-vote request. */
  PRE_VOTE_ANSWER: 6,
  /** Requests the receiver's vote. */
  VOTE: 7,
  /** Response to a vote request. */
  VOTE_ANSWER: 8,
  /** Follower to leader: requests a commit index that a quorum has confirmed. */
  READ_INDEX: 9,
  /** Response to a read index request. */
  READ_INDEX_ANSWER: 10,
  /** Leader to its successor: start an election immediately. */
  TIMEOUT_NOW: 11,
  /** Leader to follower: a snapshot is being sent on another stream. */
  SNAPSHOT: 12,
  /**
   * Follower to leader: asks which entries the follower needs before it may vote, after losing its
   * log.
   */
  RECOVER: 13,
  /** Response to a recovery request. */
  RECOVER_ANSWER: 14,
  /** A voter with clients asks its leader for PERMIT, and the other voters of its site for STORED. */
  SUBSCRIBE: 15,
  /** The log is durable up to `index` at a majority of the leader's site. */
  PERMIT: 16,
  /** The log is durable up to `index` at the sender, and that entry is of this term. */
  STORED: 17,
  /** Asks a voter of the same site whether it still has this term, for the read `context`. */
  CONFIRM: 18,
  /** The sender still has this term. */
  CONFIRM_ANSWER: 19,
  /** A read index that only the leader's site has confirmed. It may not be committed yet. */
  READ_PERMIT: 20,
} as const;
/** A value of RaftMessageType. Decoded fields may contain other values from newer senders. */
export type RaftMessageType = (typeof RaftMessageType)[keyof typeof RaftMessageType];

/** Outcome of an introduction. */
export const MeetOutcome = {
  /** Never sent. */
  UNSPECIFIED: 0,
  /**
   * This is the first birth ID that the receiver has seen for the name, and it is now stored
   * durably.
   */
  WELCOME: 1,
  /**
   * The receiver knows the name under a different birth ID. A member that has lost its data must
   * not rejoin under its old identity.
   */
  OTHER_BIRTH: 2,
  /** The requesting member belongs to an abandoned incarnation. */
  SUPERSEDED: 3,
  /** The settings name the requesting node, but this incarnation of the group does not include it. */
  LEFT_OUT: 4,
} as const;
/** A value of MeetOutcome. Decoded fields may contain other values from newer senders. */
export type MeetOutcome = (typeof MeetOutcome)[keyof typeof MeetOutcome];

/** The messages that one member sends to another in one iteration of its loop. */
export interface IPeerFrame {
  /** Identifies the sender. Set only in the first frame. */
  readonly hello: IPeerHello | undefined;
  /** Raft messages, in order. */
  readonly messages: readonly IRaftMessage[];
  /** Client commands that a non-leader member forwards to the leader. */
  readonly forwards: readonly IForward[];
  /** The leader's responses to forwarded commands. */
  readonly forwardAnswers: readonly IForwardAnswer[];
  /** Reports the sessions active since the last report, and requests the staleness of the mirrors. */
  readonly liveness: ILivenessReport | undefined;
  /** The response to a liveness report. */
  readonly livenessAnswer: ILivenessAnswer | undefined;
  /** Entries that belong to recorded traces. Sent by the leader. */
  readonly traces: readonly ITracedEntry[];
  /**
   * From the leader to a voter: the time within which it will send its next frame, in milliseconds.
   * 0 promises nothing.
   */
  readonly paceMs: number;
}
/** Codec of PeerFrame. */
export const PeerFrame: Codec<IPeerFrame> = codec("PeerFrame", writePeerFrame, readPeerFrame);

export function writePeerFrame(m: Encodable<IPeerFrame>, w: Writer): void {
  if (m.hello !== undefined) {
    const start = w.begin(10);
    writePeerHello(m.hello, w);
    w.end(start);
  }
  if (m.messages !== undefined)
    for (const item of m.messages) {
      const start = w.begin(18);
      writeRaftMessage(item, w);
      w.end(start);
    }
  if (m.forwards !== undefined)
    for (const item of m.forwards) {
      const start = w.begin(26);
      writeForward(item, w);
      w.end(start);
    }
  if (m.forwardAnswers !== undefined)
    for (const item of m.forwardAnswers) {
      const start = w.begin(34);
      writeForwardAnswer(item, w);
      w.end(start);
    }
  if (m.liveness !== undefined) {
    const start = w.begin(42);
    writeLivenessReport(m.liveness, w);
    w.end(start);
  }
  if (m.livenessAnswer !== undefined) {
    const start = w.begin(50);
    writeLivenessAnswer(m.livenessAnswer, w);
    w.end(start);
  }
  if (m.traces !== undefined)
    for (const item of m.traces) {
      const start = w.begin(58);
      writeTracedEntry(item, w);
      w.end(start);
    }
  if (m.paceMs !== undefined && m.paceMs !== 0) {
    w.uint32(64, m.paceMs);
  }
}

export function readPeerFrame(r: Reader): IPeerFrame {
  let helloValue: IPeerHello | undefined;
  const messagesValue: IRaftMessage[] = [];
  const forwardsValue: IForward[] = [];
  const forwardAnswersValue: IForwardAnswer[] = [];
  let livenessValue: ILivenessReport | undefined;
  let livenessAnswerValue: ILivenessAnswer | undefined;
  const tracesValue: ITracedEntry[] = [];
  let paceMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        helloValue = readNested(r, readPeerHello);
        break;
      case 18:
        messagesValue.push(readNested(r, readRaftMessage));
        break;
      case 26:
        forwardsValue.push(readNested(r, readForward));
        break;
      case 34:
        forwardAnswersValue.push(readNested(r, readForwardAnswer));
        break;
      case 42:
        livenessValue = readNested(r, readLivenessReport);
        break;
      case 50:
        livenessAnswerValue = readNested(r, readLivenessAnswer);
        break;
      case 58:
        tracesValue.push(readNested(r, readTracedEntry));
        break;
      case 64:
        paceMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    hello: helloValue,
    messages: messagesValue,
    forwards: forwardsValue,
    forwardAnswers: forwardAnswersValue,
    liveness: livenessValue,
    livenessAnswer: livenessAnswerValue,
    traces: tracesValue,
    paceMs: paceMsValue,
  };
}

/** An entry that belongs to a recorded trace. */
export interface ITracedEntry {
  /** Log index of the entry. */
  readonly index: number;
  /** W3C trace context, in the format of the `traceparent` header. */
  readonly traceparent: string;
  /** Whether the entry replicates a change from another cluster. */
  readonly arrived: boolean;
}
/** Codec of TracedEntry. */
export const TracedEntry: Codec<ITracedEntry> = codec(
  "TracedEntry",
  writeTracedEntry,
  readTracedEntry,
);

export function writeTracedEntry(m: Encodable<ITracedEntry>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.traceparent !== undefined && m.traceparent !== "") {
    w.string(18, m.traceparent);
  }
  if (m.arrived !== undefined && m.arrived !== false) {
    w.bool(24, m.arrived);
  }
}

export function readTracedEntry(r: Reader): ITracedEntry {
  let indexValue = 0;
  let traceparentValue = "";
  let arrivedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 18:
        traceparentValue = readString(r);
        break;
      case 24:
        arrivedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { index: indexValue, traceparent: traceparentValue, arrived: arrivedValue };
}

/**
 * Identifies the sender of a stream or call. A sender from another cluster or incarnation is
 * rejected.
 */
export interface IPeerHello {
  /** Name of the cluster. */
  readonly cluster: string;
  /** Incarnation of the cluster. */
  readonly incarnation: number;
  /** The sending node. */
  readonly from: string;
  /** The destination node. */
  readonly to: string;
  /** host:port of the sender, for a new member that does not know the address yet. May be empty. */
  readonly address: string;
  /**
   * The birth ID that the sender has recorded for the destination node, or empty if they have not
   * met. A node whose own birth ID differs has lost its data.
   */
  readonly birth: string;
  /** Whether the sender relays messages as `hand_to` requests. */
  readonly handsOn: boolean;
  /** Whether the sender supports `packed_entries`. */
  readonly unpacks: boolean;
  /** Identity of the sender's platform; empty while it is unknown. */
  readonly platform: string;
  /** The sender's own birth ID. A receiver that has recorded another one refuses the sender. */
  readonly fromBirth: string;
}
/** Codec of PeerHello. */
export const PeerHello: Codec<IPeerHello> = codec("PeerHello", writePeerHello, readPeerHello);

export function writePeerHello(m: Encodable<IPeerHello>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.from !== undefined && m.from !== "") {
    w.string(26, m.from);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(34, m.to);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(42, m.address);
  }
  if (m.birth !== undefined && m.birth !== "") {
    w.string(50, m.birth);
  }
  if (m.handsOn !== undefined && m.handsOn !== false) {
    w.bool(56, m.handsOn);
  }
  if (m.unpacks !== undefined && m.unpacks !== false) {
    w.bool(64, m.unpacks);
  }
  if (m.platform !== undefined && m.platform !== "") {
    w.string(74, m.platform);
  }
  if (m.fromBirth !== undefined && m.fromBirth !== "") {
    w.string(82, m.fromBirth);
  }
}

export function readPeerHello(r: Reader): IPeerHello {
  let clusterValue = "";
  let incarnationValue = 0;
  let fromValue = "";
  let toValue = "";
  let addressValue = "";
  let birthValue = "";
  let handsOnValue = false;
  let unpacksValue = false;
  let platformValue = "";
  let fromBirthValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 26:
        fromValue = readString(r);
        break;
      case 34:
        toValue = readString(r);
        break;
      case 42:
        addressValue = readString(r);
        break;
      case 50:
        birthValue = readString(r);
        break;
      case 56:
        handsOnValue = r.uint32() !== 0;
        break;
      case 64:
        unpacksValue = r.uint32() !== 0;
        break;
      case 74:
        platformValue = readString(r);
        break;
      case 82:
        fromBirthValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    cluster: clusterValue,
    incarnation: incarnationValue,
    from: fromValue,
    to: toValue,
    address: addressValue,
    birth: birthValue,
    handsOn: handsOnValue,
    unpacks: unpacksValue,
    platform: platformValue,
    fromBirth: fromBirthValue,
  };
}

/** End of a peer stream. */
export type IPeerGoodbye = Readonly<Record<never, never>>;
/** Codec of PeerGoodbye. */
export const PeerGoodbye: Codec<IPeerGoodbye> = codec(
  "PeerGoodbye",
  writePeerGoodbye,
  readPeerGoodbye,
);

export function writePeerGoodbye(_m: Encodable<IPeerGoodbye>, _w: Writer): void {}

export function readPeerGoodbye(r: Reader): IPeerGoodbye {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** A Raft message. The type determines which fields are used. */
export interface IRaftMessage {
  /** Type of the message. */
  readonly type: number;
  /** The sending node. */
  readonly from: string;
  /** The destination node. */
  readonly to: string;
  /** Term of the sender. */
  readonly term: number;
  /**
   * For appends, the index of the entry that precedes `entries`. For votes, the last log index. For
   * responses, the match index or the read index.
   */
  readonly index: number;
  /**
   * For appends, the term of the entry that precedes `entries`. For votes, the term of the last
   * entry. For rejected appends, the term at `hint`. For heartbeats, the term at `commit`, or 0.
   */
  readonly logTerm: number;
  /** For appends: consecutive entries, starting at `index` + 1. */
  readonly entries: readonly ILogEntry[];
  /** Commit index of the leader. */
  readonly commit: number;
  /** Whether the request was rejected. */
  readonly reject: boolean;
  /** For rejected appends: the index that the leader should try next. */
  readonly hint: number;
  /** For read index requests and heartbeats: matches responses to their round. */
  readonly context: number;
  /**
   * For votes: whether the election results from a leadership transfer, which overrides the
   * leader's lease.
   */
  readonly transfer: boolean;
  /** For snapshots: the encoded configuration. */
  readonly configuration: Uint8Array;
  /** For recovery: identifies the current start of the requesting follower. */
  readonly nonce: number;
  /**
   * For heartbeats and their responses: the time at which the heartbeat was sent, by the leader's
   * monotonic clock.
   */
  readonly sentMs: number;
  /**
   * For appends from another region: the members of its own region to which the receiver relays the
   * message unchanged. `to` may name a member other than the receiver.
   */
  readonly handTo: readonly string[];
  /** For appends: replaces `entries` with an encoded PackedEntries, compressed with deflate. */
  readonly packedEntries: Uint8Array;
  /**
   * For appends without entries: the message carries only the commit index, and needs no response
   * unless it is rejected.
   */
  readonly quiet: boolean;
  /**
   * For responses to heartbeats: how long after `sent_ms` the leader may rely on the sender not to
   * help a candidate. 0 promises nothing.
   */
  readonly leaseMs: number;
}
/** Codec of RaftMessage. */
export const RaftMessage: Codec<IRaftMessage> = codec(
  "RaftMessage",
  writeRaftMessage,
  readRaftMessage,
);

export function writeRaftMessage(m: Encodable<IRaftMessage>, w: Writer): void {
  if (m.type !== undefined && m.type !== 0) {
    w.uint32(8, m.type);
  }
  if (m.from !== undefined && m.from !== "") {
    w.string(18, m.from);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(26, m.to);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(32, m.term);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(40, m.index);
  }
  if (m.logTerm !== undefined && m.logTerm !== 0) {
    w.uint64(48, m.logTerm);
  }
  if (m.entries !== undefined)
    for (const item of m.entries) {
      const start = w.begin(58);
      writeLogEntry(item, w);
      w.end(start);
    }
  if (m.commit !== undefined && m.commit !== 0) {
    w.uint64(64, m.commit);
  }
  if (m.reject !== undefined && m.reject !== false) {
    w.bool(72, m.reject);
  }
  if (m.hint !== undefined && m.hint !== 0) {
    w.uint64(80, m.hint);
  }
  if (m.context !== undefined && m.context !== 0) {
    w.uint64(88, m.context);
  }
  if (m.transfer !== undefined && m.transfer !== false) {
    w.bool(96, m.transfer);
  }
  if (m.configuration !== undefined && m.configuration.length > 0) {
    w.bytes(106, m.configuration);
  }
  if (m.nonce !== undefined && m.nonce !== 0) {
    w.uint64(112, m.nonce);
  }
  if (m.sentMs !== undefined && m.sentMs !== 0) {
    w.uint64(120, m.sentMs);
  }
  if (m.handTo !== undefined)
    for (const item of m.handTo) {
      w.string(130, item);
    }
  if (m.packedEntries !== undefined && m.packedEntries.length > 0) {
    w.bytes(138, m.packedEntries);
  }
  if (m.quiet !== undefined && m.quiet !== false) {
    w.bool(144, m.quiet);
  }
  if (m.leaseMs !== undefined && m.leaseMs !== 0) {
    w.uint32(152, m.leaseMs);
  }
}

export function readRaftMessage(r: Reader): IRaftMessage {
  let typeValue = 0;
  let fromValue = "";
  let toValue = "";
  let termValue = 0;
  let indexValue = 0;
  let logTermValue = 0;
  const entriesValue: ILogEntry[] = [];
  let commitValue = 0;
  let rejectValue = false;
  let hintValue = 0;
  let contextValue = 0;
  let transferValue = false;
  let configurationValue: Uint8Array = EMPTY;
  let nonceValue = 0;
  let sentMsValue = 0;
  const handToValue: string[] = [];
  let packedEntriesValue: Uint8Array = EMPTY;
  let quietValue = false;
  let leaseMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        typeValue = r.uint32();
        break;
      case 18:
        fromValue = readString(r);
        break;
      case 26:
        toValue = readString(r);
        break;
      case 32:
        termValue = readUint64(r);
        break;
      case 40:
        indexValue = readUint64(r);
        break;
      case 48:
        logTermValue = readUint64(r);
        break;
      case 58:
        entriesValue.push(readNested(r, readLogEntry));
        break;
      case 64:
        commitValue = readUint64(r);
        break;
      case 72:
        rejectValue = r.uint32() !== 0;
        break;
      case 80:
        hintValue = readUint64(r);
        break;
      case 88:
        contextValue = readUint64(r);
        break;
      case 96:
        transferValue = r.uint32() !== 0;
        break;
      case 106:
        configurationValue = r.bytes();
        break;
      case 112:
        nonceValue = readUint64(r);
        break;
      case 120:
        sentMsValue = readUint64(r);
        break;
      case 130:
        handToValue.push(readString(r));
        break;
      case 138:
        packedEntriesValue = r.bytes();
        break;
      case 144:
        quietValue = r.uint32() !== 0;
        break;
      case 152:
        leaseMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    type: typeValue,
    from: fromValue,
    to: toValue,
    term: termValue,
    index: indexValue,
    logTerm: logTermValue,
    entries: entriesValue,
    commit: commitValue,
    reject: rejectValue,
    hint: hintValue,
    context: contextValue,
    transfer: transferValue,
    configuration: configurationValue,
    nonce: nonceValue,
    sentMs: sentMsValue,
    handTo: handToValue,
    packedEntries: packedEntriesValue,
    quiet: quietValue,
    leaseMs: leaseMsValue,
  };
}

/** The entries of one append, before compression. */
export interface IPackedEntries {
  /** The entries. */
  readonly entries: readonly ILogEntry[];
}
/** Codec of PackedEntries. */
export const PackedEntries: Codec<IPackedEntries> = codec(
  "PackedEntries",
  writePackedEntries,
  readPackedEntries,
);

export function writePackedEntries(m: Encodable<IPackedEntries>, w: Writer): void {
  if (m.entries !== undefined)
    for (const item of m.entries) {
      const start = w.begin(10);
      writeLogEntry(item, w);
      w.end(start);
    }
}

export function readPackedEntries(r: Reader): IPackedEntries {
  const entriesValue: ILogEntry[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        entriesValue.push(readNested(r, readLogEntry));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { entries: entriesValue };
}

/** Commands that a member forwards to the leader, in arrival order. */
export interface IForward {
  /** The forwarding epoch. A new one starts whenever the sender sees a different leader or term. */
  readonly epoch: number;
  /**
   * Sequence number within the epoch, consecutive from 1. The leader accepts forwards only in this
   * order.
   */
  readonly number: number;
  /** Encoded commands. */
  readonly commands: readonly Uint8Array[];
  /**
   * Trace context of each command, in the same order, or "" for an untraced command. The list is
   * empty if no command is traced.
   */
  readonly traceparents: readonly string[];
}
/** Codec of Forward. */
export const Forward: Codec<IForward> = codec("Forward", writeForward, readForward);

export function writeForward(m: Encodable<IForward>, w: Writer): void {
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(8, m.epoch);
  }
  if (m.number !== undefined && m.number !== 0) {
    w.uint64(16, m.number);
  }
  if (m.commands !== undefined)
    for (const item of m.commands) {
      w.bytes(26, item);
    }
  if (m.traceparents !== undefined)
    for (const item of m.traceparents) {
      w.string(34, item);
    }
}

export function readForward(r: Reader): IForward {
  let epochValue = 0;
  let numberValue = 0;
  const commandsValue: Uint8Array[] = [];
  const traceparentsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        epochValue = readUint64(r);
        break;
      case 16:
        numberValue = readUint64(r);
        break;
      case 26:
        commandsValue.push(r.bytes());
        break;
      case 34:
        traceparentsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    epoch: epochValue,
    number: numberValue,
    commands: commandsValue,
    traceparents: traceparentsValue,
  };
}

/** The leader's response to a forward. */
export interface IForwardAnswer {
  /** The forward's epoch. */
  readonly epoch: number;
  /** The forward's number. */
  readonly number: number;
  /**
   * Whether the commands were appended to the log. If not, the sender must resend starting with
   * this forward.
   */
  readonly accepted: boolean;
  /**
   * Whether the forward was rejected because too many entries are uncommitted. The sender should
   * wait before resending.
   */
  readonly overloaded: boolean;
}
/** Codec of ForwardAnswer. */
export const ForwardAnswer: Codec<IForwardAnswer> = codec(
  "ForwardAnswer",
  writeForwardAnswer,
  readForwardAnswer,
);

export function writeForwardAnswer(m: Encodable<IForwardAnswer>, w: Writer): void {
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(8, m.epoch);
  }
  if (m.number !== undefined && m.number !== 0) {
    w.uint64(16, m.number);
  }
  if (m.accepted !== undefined && m.accepted !== false) {
    w.bool(24, m.accepted);
  }
  if (m.overloaded !== undefined && m.overloaded !== false) {
    w.bool(32, m.overloaded);
  }
}

export function readForwardAnswer(r: Reader): IForwardAnswer {
  let epochValue = 0;
  let numberValue = 0;
  let acceptedValue = false;
  let overloadedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        epochValue = readUint64(r);
        break;
      case 16:
        numberValue = readUint64(r);
        break;
      case 24:
        acceptedValue = r.uint32() !== 0;
        break;
      case 32:
        overloadedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    epoch: epochValue,
    number: numberValue,
    accepted: acceptedValue,
    overloaded: overloadedValue,
  };
}

/** A report that a follower sends to the leader several times a second. */
export interface ILivenessReport {
  /** Sessions that have been active since the last report. */
  readonly sessions: readonly number[];
  /** The sender's monotonic clock in milliseconds. The leader echoes it. */
  readonly sentAtMs: number;
  /** Highest index applied by the sender. */
  readonly applied: number;
  /** The sender's uncorrected wall clock time, or 0 if it does not report one. */
  readonly wallMs: number;
  /** The abilities that the sender has and its cluster does not use yet. */
  readonly abilities: readonly string[];
  /** Sessions whose idle time the sender requests. */
  readonly asked: readonly number[];
  /** Kinds of the sender's active alarms. See Alarm. */
  readonly alarms: readonly string[];
  /**
   * `answered_at_ms` of the last response, plus the time since it arrived; 0 without one. The
   * leader learns from it how old `wall_ms` can be.
   */
  readonly echoMs: number;
  /** The sender's digest for a round of comparison. It is repeated until the leader has judged it. */
  readonly digest: IRoundDigest | undefined;
  /** What the sender can hold. Absent from a witness. */
  readonly memory: IMemoryBounds | undefined;
}
/** Codec of LivenessReport. */
export const LivenessReport: Codec<ILivenessReport> = codec(
  "LivenessReport",
  writeLivenessReport,
  readLivenessReport,
);

export function writeLivenessReport(m: Encodable<ILivenessReport>, w: Writer): void {
  if (m.sessions !== undefined && m.sessions.length > 0) {
    w.packed(10, m.sessions);
  }
  if (m.sentAtMs !== undefined && m.sentAtMs !== 0) {
    w.uint64(16, m.sentAtMs);
  }
  if (m.applied !== undefined && m.applied !== 0) {
    w.uint64(24, m.applied);
  }
  if (m.wallMs !== undefined && m.wallMs !== 0) {
    w.uint64(32, m.wallMs);
  }
  if (m.abilities !== undefined)
    for (const item of m.abilities) {
      w.string(482, item);
    }
  if (m.asked !== undefined && m.asked.length > 0) {
    w.packed(42, m.asked);
  }
  if (m.alarms !== undefined)
    for (const item of m.alarms) {
      w.string(50, item);
    }
  if (m.echoMs !== undefined && m.echoMs !== 0) {
    w.uint64(160, m.echoMs);
  }
  if (m.digest !== undefined) {
    const start = w.begin(170);
    writeRoundDigest(m.digest, w);
    w.end(start);
  }
  if (m.memory !== undefined) {
    const start = w.begin(178);
    writeMemoryBounds(m.memory, w);
    w.end(start);
  }
}

export function readLivenessReport(r: Reader): ILivenessReport {
  const sessionsValue: number[] = [];
  let sentAtMsValue = 0;
  let appliedValue = 0;
  let wallMsValue = 0;
  const abilitiesValue: string[] = [];
  const askedValue: number[] = [];
  const alarmsValue: string[] = [];
  let echoMsValue = 0;
  let digestValue: IRoundDigest | undefined;
  let memoryValue: IMemoryBounds | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionsValue.push(readUint64(r));
        break;
      case 10:
        readPackedUint64(r, sessionsValue);
        break;
      case 16:
        sentAtMsValue = readUint64(r);
        break;
      case 24:
        appliedValue = readUint64(r);
        break;
      case 32:
        wallMsValue = readUint64(r);
        break;
      case 482:
        abilitiesValue.push(readString(r));
        break;
      case 40:
        askedValue.push(readUint64(r));
        break;
      case 42:
        readPackedUint64(r, askedValue);
        break;
      case 50:
        alarmsValue.push(readString(r));
        break;
      case 160:
        echoMsValue = readUint64(r);
        break;
      case 170:
        digestValue = readNested(r, readRoundDigest);
        break;
      case 178:
        memoryValue = readNested(r, readMemoryBounds);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sessions: sessionsValue,
    sentAtMs: sentAtMsValue,
    applied: appliedValue,
    wallMs: wallMsValue,
    abilities: abilitiesValue,
    asked: askedValue,
    alarms: alarmsValue,
    echoMs: echoMsValue,
    digest: digestValue,
    memory: memoryValue,
  };
}

/** The memory by which a leader admits writes. Infinity means no bound. */
export interface IMemoryBounds {
  /** Bound on the heap of the tree. */
  readonly heapBytes: number;
  /** Bound on twice that heap, plus the data in memory. */
  readonly heldBytes: number;
  /** Bound on twice that heap, plus all data. */
  readonly treeBytes: number;
  /** Heap for the tree and for the changes of one command together. */
  readonly commandBytes: number;
}
/** Codec of MemoryBounds. */
export const MemoryBounds: Codec<IMemoryBounds> = codec(
  "MemoryBounds",
  writeMemoryBounds,
  readMemoryBounds,
);

export function writeMemoryBounds(m: Encodable<IMemoryBounds>, w: Writer): void {
  if (m.heapBytes !== undefined && m.heapBytes !== 0) {
    w.double(9, m.heapBytes);
  }
  if (m.heldBytes !== undefined && m.heldBytes !== 0) {
    w.double(17, m.heldBytes);
  }
  if (m.treeBytes !== undefined && m.treeBytes !== 0) {
    w.double(25, m.treeBytes);
  }
  if (m.commandBytes !== undefined && m.commandBytes !== 0) {
    w.double(33, m.commandBytes);
  }
}

export function readMemoryBounds(r: Reader): IMemoryBounds {
  let heapBytesValue = 0;
  let heldBytesValue = 0;
  let treeBytesValue = 0;
  let commandBytesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 9:
        heapBytesValue = r.double();
        break;
      case 17:
        heldBytesValue = r.double();
        break;
      case 25:
        treeBytesValue = r.double();
        break;
      case 33:
        commandBytesValue = r.double();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    heapBytes: heapBytesValue,
    heldBytes: heldBytesValue,
    treeBytes: treeBytesValue,
    commandBytes: commandBytesValue,
  };
}

/** The leader's request that all members take the digest of their state at one index. */
export interface IDigestRound {
  /** Counts the leader's rounds. Those of an idle cluster have the same index. */
  readonly number: number;
  /** The log index. */
  readonly index: number;
}
/** Codec of DigestRound. */
export const DigestRound: Codec<IDigestRound> = codec(
  "DigestRound",
  writeDigestRound,
  readDigestRound,
);

export function writeDigestRound(m: Encodable<IDigestRound>, w: Writer): void {
  if (m.number !== undefined && m.number !== 0) {
    w.uint64(8, m.number);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(16, m.index);
  }
}

export function readDigestRound(r: Reader): IDigestRound {
  let numberValue = 0;
  let indexValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        numberValue = readUint64(r);
        break;
      case 16:
        indexValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { number: numberValue, index: indexValue };
}

/** A member's digest in a round. */
export interface IRoundDigest {
  /** The round's number. */
  readonly number: number;
  /** The round's index. */
  readonly index: number;
  /** The digest, or empty from a witness. */
  readonly digest: string;
  /** From the leader: agreed, outvoted, wrong, disputed or unproven. */
  readonly verdict: string;
  /** Whether the member has seen its data change without a command. */
  readonly isDamaged: boolean;
}
/** Codec of RoundDigest. */
export const RoundDigest: Codec<IRoundDigest> = codec(
  "RoundDigest",
  writeRoundDigest,
  readRoundDigest,
);

export function writeRoundDigest(m: Encodable<IRoundDigest>, w: Writer): void {
  if (m.number !== undefined && m.number !== 0) {
    w.uint64(8, m.number);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(16, m.index);
  }
  if (m.digest !== undefined && m.digest !== "") {
    w.string(26, m.digest);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(34, m.verdict);
  }
  if (m.isDamaged !== undefined && m.isDamaged !== false) {
    w.bool(40, m.isDamaged);
  }
}

export function readRoundDigest(r: Reader): IRoundDigest {
  let numberValue = 0;
  let indexValue = 0;
  let digestValue = "";
  let verdictValue = "";
  let isDamagedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        numberValue = readUint64(r);
        break;
      case 16:
        indexValue = readUint64(r);
        break;
      case 26:
        digestValue = readString(r);
        break;
      case 34:
        verdictValue = readString(r);
        break;
      case 40:
        isDamagedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    number: numberValue,
    index: indexValue,
    digest: digestValue,
    verdict: verdictValue,
    isDamaged: isDamagedValue,
  };
}

/** The leader's response to a liveness report. */
export interface ILivenessAnswer {
  /** Echo of `sent_at_ms`. */
  readonly sentAtMs: number;
  /** Staleness of the mirrors when this response was sent. */
  readonly ages: readonly IOriginAge[];
  /** Partition state of the region, as the leader sees it. */
  readonly partitionState: number;
  /**
   * Index up to which witnesses may discard the log. A majority of every group that stores a tree
   * has persisted all entries up to it.
   */
  readonly safeIndex: number;
  /** Index up to which the log may have data that a residency bars. Witnesses purge up to it. */
  readonly residueIndex: number;
  /** The wall clock time that the leader uses, or 0 if it does not report one. */
  readonly wallMs: number;
  /**
   * How far each other region has persisted this cluster's log, if zones require acknowledgements.
   * Index 0 means that the region is unreachable.
   */
  readonly taken: readonly ITakenPosition[];
  /** The idle time of each session in `asked`. */
  readonly silences: readonly ISessionSilence[];
  /** Why the cluster refuses writes that add data. Empty if it accepts them. */
  readonly growthRefusal: string;
  /**
   * For how many milliseconds a quorum's confirmation of the leader is overdue. The member stops
   * renewing sessions that much sooner.
   */
  readonly overdueMs: number;
  /**
   * The leader's term, if writes forwarded for that term take effect only as entries of that term.
   * It is 0 from a leader that passes writes to a backend.
   */
  readonly boundTerm: number;
  /** Whether locks and elections may add data despite `growth_refusal`. */
  readonly hasReserve: boolean;
  /** The leader's monotonic clock in milliseconds if the member's clock seems off, otherwise 0. */
  readonly answeredAtMs: number;
  /** Marks that the sender has from another cluster. Any member may send these, unasked. */
  readonly marks: readonly ISettleMark[];
  /** Begins a round of comparison. The leader sends it unasked. */
  readonly digestRound: IDigestRound | undefined;
  /** The report's digest with its verdict, once there is one. */
  readonly digest: IRoundDigest | undefined;
  /** The lowest of each bound among the members. */
  readonly memory: IMemoryBounds | undefined;
}
/** Codec of LivenessAnswer. */
export const LivenessAnswer: Codec<ILivenessAnswer> = codec(
  "LivenessAnswer",
  writeLivenessAnswer,
  readLivenessAnswer,
);

export function writeLivenessAnswer(m: Encodable<ILivenessAnswer>, w: Writer): void {
  if (m.sentAtMs !== undefined && m.sentAtMs !== 0) {
    w.uint64(8, m.sentAtMs);
  }
  if (m.ages !== undefined)
    for (const item of m.ages) {
      const start = w.begin(18);
      writeOriginAge(item, w);
      w.end(start);
    }
  if (m.partitionState !== undefined && m.partitionState !== 0) {
    w.uint32(24, m.partitionState);
  }
  if (m.safeIndex !== undefined && m.safeIndex !== 0) {
    w.uint64(32, m.safeIndex);
  }
  if (m.residueIndex !== undefined && m.residueIndex !== 0) {
    w.uint64(240, m.residueIndex);
  }
  if (m.wallMs !== undefined && m.wallMs !== 0) {
    w.uint64(40, m.wallMs);
  }
  if (m.taken !== undefined)
    for (const item of m.taken) {
      const start = w.begin(482);
      writeTakenPosition(item, w);
      w.end(start);
    }
  if (m.silences !== undefined)
    for (const item of m.silences) {
      const start = w.begin(50);
      writeSessionSilence(item, w);
      w.end(start);
    }
  if (m.growthRefusal !== undefined && m.growthRefusal !== "") {
    w.string(58, m.growthRefusal);
  }
  if (m.overdueMs !== undefined && m.overdueMs !== 0) {
    w.uint64(64, m.overdueMs);
  }
  if (m.boundTerm !== undefined && m.boundTerm !== 0) {
    w.uint64(72, m.boundTerm);
  }
  if (m.hasReserve !== undefined && m.hasReserve !== false) {
    w.bool(168, m.hasReserve);
  }
  if (m.answeredAtMs !== undefined && m.answeredAtMs !== 0) {
    w.uint64(160, m.answeredAtMs);
  }
  if (m.marks !== undefined)
    for (const item of m.marks) {
      const start = w.begin(178);
      writeSettleMark(item, w);
      w.end(start);
    }
  if (m.digestRound !== undefined) {
    const start = w.begin(186);
    writeDigestRound(m.digestRound, w);
    w.end(start);
  }
  if (m.digest !== undefined) {
    const start = w.begin(194);
    writeRoundDigest(m.digest, w);
    w.end(start);
  }
  if (m.memory !== undefined) {
    const start = w.begin(202);
    writeMemoryBounds(m.memory, w);
    w.end(start);
  }
}

export function readLivenessAnswer(r: Reader): ILivenessAnswer {
  let sentAtMsValue = 0;
  const agesValue: IOriginAge[] = [];
  let partitionStateValue = 0;
  let safeIndexValue = 0;
  let residueIndexValue = 0;
  let wallMsValue = 0;
  const takenValue: ITakenPosition[] = [];
  const silencesValue: ISessionSilence[] = [];
  let growthRefusalValue = "";
  let overdueMsValue = 0;
  let boundTermValue = 0;
  let hasReserveValue = false;
  let answeredAtMsValue = 0;
  const marksValue: ISettleMark[] = [];
  let digestRoundValue: IDigestRound | undefined;
  let digestValue: IRoundDigest | undefined;
  let memoryValue: IMemoryBounds | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sentAtMsValue = readUint64(r);
        break;
      case 18:
        agesValue.push(readNested(r, readOriginAge));
        break;
      case 24:
        partitionStateValue = r.uint32();
        break;
      case 32:
        safeIndexValue = readUint64(r);
        break;
      case 240:
        residueIndexValue = readUint64(r);
        break;
      case 40:
        wallMsValue = readUint64(r);
        break;
      case 482:
        takenValue.push(readNested(r, readTakenPosition));
        break;
      case 50:
        silencesValue.push(readNested(r, readSessionSilence));
        break;
      case 58:
        growthRefusalValue = readString(r);
        break;
      case 64:
        overdueMsValue = readUint64(r);
        break;
      case 72:
        boundTermValue = readUint64(r);
        break;
      case 168:
        hasReserveValue = r.uint32() !== 0;
        break;
      case 160:
        answeredAtMsValue = readUint64(r);
        break;
      case 178:
        marksValue.push(readNested(r, readSettleMark));
        break;
      case 186:
        digestRoundValue = readNested(r, readDigestRound);
        break;
      case 194:
        digestValue = readNested(r, readRoundDigest);
        break;
      case 202:
        memoryValue = readNested(r, readMemoryBounds);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sentAtMs: sentAtMsValue,
    ages: agesValue,
    partitionState: partitionStateValue,
    safeIndex: safeIndexValue,
    residueIndex: residueIndexValue,
    wallMs: wallMsValue,
    taken: takenValue,
    silences: silencesValue,
    growthRefusal: growthRefusalValue,
    overdueMs: overdueMsValue,
    boundTerm: boundTermValue,
    hasReserve: hasReserveValue,
    answeredAtMs: answeredAtMsValue,
    marks: marksValue,
    digestRound: digestRoundValue,
    digest: digestValue,
    memory: memoryValue,
  };
}

/** The idle time of a session, as seen by the leader. */
export interface ISessionSilence {
  /** ID of the session. */
  readonly session: number;
  /** Milliseconds since the session's last activity, or since the leader was elected. */
  readonly ms: number;
}
/** Codec of SessionSilence. */
export const SessionSilence: Codec<ISessionSilence> = codec(
  "SessionSilence",
  writeSessionSilence,
  readSessionSilence,
);

export function writeSessionSilence(m: Encodable<ISessionSilence>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.ms !== undefined && m.ms !== 0) {
    w.uint64(16, m.ms);
  }
}

export function readSessionSilence(r: Reader): ISessionSilence {
  let sessionValue = 0;
  let msValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 16:
        msValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { session: sessionValue, ms: msValue };
}

/**
 * A frame of a relayed connection, in either direction. The member accepts the connection with an
 * empty first frame.
 */
export interface IRelayFrame {
  /** Describes the connection. Set only in the door's first frame. */
  readonly opening: IRelayOpening | undefined;
  /** Unused. */
  readonly data: Uint8Array;
  /** Number of additional bytes that the sender of this frame has consumed. */
  readonly takenBytes: number;
  /** From the door: the next parts of its calls. */
  readonly requests: readonly IRelayedRequest[];
  /** From the member: the next parts of its responses. */
  readonly responses: readonly IRelayedResponse[];
  /** In the member's first frame: whether it has understood `has_calls`. */
  readonly takesCalls: boolean;
  /** From the member: it is stopping, and the door closes the stream once its calls have ended. */
  readonly isLeaving: boolean;
  /**
   * From the member: its applied index, with jumps. From the door: the highest such number, which
   * the member reaches before it reads the requests.
   */
  readonly revision: number;
  /** From the member: its Raft term. */
  readonly term: number;
}
/** Codec of RelayFrame. */
export const RelayFrame: Codec<IRelayFrame> = codec("RelayFrame", writeRelayFrame, readRelayFrame);

export function writeRelayFrame(m: Encodable<IRelayFrame>, w: Writer): void {
  if (m.opening !== undefined) {
    const start = w.begin(10);
    writeRelayOpening(m.opening, w);
    w.end(start);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(18, m.data);
  }
  if (m.takenBytes !== undefined && m.takenBytes !== 0) {
    w.uint32(24, m.takenBytes);
  }
  if (m.requests !== undefined)
    for (const item of m.requests) {
      const start = w.begin(34);
      writeRelayedRequest(item, w);
      w.end(start);
    }
  if (m.responses !== undefined)
    for (const item of m.responses) {
      const start = w.begin(42);
      writeRelayedResponse(item, w);
      w.end(start);
    }
  if (m.takesCalls !== undefined && m.takesCalls !== false) {
    w.bool(48, m.takesCalls);
  }
  if (m.isLeaving !== undefined && m.isLeaving !== false) {
    w.bool(56, m.isLeaving);
  }
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(64, m.revision);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(72, m.term);
  }
}

export function readRelayFrame(r: Reader): IRelayFrame {
  let openingValue: IRelayOpening | undefined;
  let dataValue: Uint8Array = EMPTY;
  let takenBytesValue = 0;
  const requestsValue: IRelayedRequest[] = [];
  const responsesValue: IRelayedResponse[] = [];
  let takesCallsValue = false;
  let isLeavingValue = false;
  let revisionValue = 0;
  let termValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        openingValue = readNested(r, readRelayOpening);
        break;
      case 18:
        dataValue = r.bytes();
        break;
      case 24:
        takenBytesValue = r.uint32();
        break;
      case 34:
        requestsValue.push(readNested(r, readRelayedRequest));
        break;
      case 42:
        responsesValue.push(readNested(r, readRelayedResponse));
        break;
      case 48:
        takesCallsValue = r.uint32() !== 0;
        break;
      case 56:
        isLeavingValue = r.uint32() !== 0;
        break;
      case 64:
        revisionValue = readUint64(r);
        break;
      case 72:
        termValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    opening: openingValue,
    data: dataValue,
    takenBytes: takenBytesValue,
    requests: requestsValue,
    responses: responsesValue,
    takesCalls: takesCallsValue,
    isLeaving: isLeavingValue,
    revision: revisionValue,
    term: termValue,
  };
}

/** One step of an etcd client's call. */
export interface IRelayedRequest {
  /** Number of the call within the stream, from 1. */
  readonly call: number;
  /** Begins the call. For a unary method or a page, `message` is its request. */
  readonly caller: IRelayedCaller | undefined;
  /** An encoded request. */
  readonly message: Uint8Array;
  /** Whether `message` is the next request of a stream. */
  readonly hasMessage: boolean;
  /** Whether the client has sent its last request. */
  readonly isEnd: boolean;
  /** Whether the client has left, and the door wants no answer. */
  readonly isCancelled: boolean;
  /** Number of further bytes of a stream's responses that the client has read. */
  readonly takenBytes: number;
  /**
   * Whether the client has left, although the door still awaits the outcome in order to clean up.
   * The member sends the call's write to no leader from now on.
   */
  readonly hasLeft: boolean;
}
/** Codec of RelayedRequest. */
export const RelayedRequest: Codec<IRelayedRequest> = codec(
  "RelayedRequest",
  writeRelayedRequest,
  readRelayedRequest,
);

export function writeRelayedRequest(m: Encodable<IRelayedRequest>, w: Writer): void {
  if (m.call !== undefined && m.call !== 0) {
    w.uint64(8, m.call);
  }
  if (m.caller !== undefined) {
    const start = w.begin(18);
    writeRelayedCaller(m.caller, w);
    w.end(start);
  }
  if (m.message !== undefined && m.message.length > 0) {
    w.bytes(26, m.message);
  }
  if (m.hasMessage !== undefined && m.hasMessage !== false) {
    w.bool(32, m.hasMessage);
  }
  if (m.isEnd !== undefined && m.isEnd !== false) {
    w.bool(40, m.isEnd);
  }
  if (m.isCancelled !== undefined && m.isCancelled !== false) {
    w.bool(48, m.isCancelled);
  }
  if (m.takenBytes !== undefined && m.takenBytes !== 0) {
    w.uint32(56, m.takenBytes);
  }
  if (m.hasLeft !== undefined && m.hasLeft !== false) {
    w.bool(64, m.hasLeft);
  }
}

export function readRelayedRequest(r: Reader): IRelayedRequest {
  let callValue = 0;
  let callerValue: IRelayedCaller | undefined;
  let messageValue: Uint8Array = EMPTY;
  let hasMessageValue = false;
  let isEndValue = false;
  let isCancelledValue = false;
  let takenBytesValue = 0;
  let hasLeftValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        callValue = readUint64(r);
        break;
      case 18:
        callerValue = readNested(r, readRelayedCaller);
        break;
      case 26:
        messageValue = r.bytes();
        break;
      case 32:
        hasMessageValue = r.uint32() !== 0;
        break;
      case 40:
        isEndValue = r.uint32() !== 0;
        break;
      case 48:
        isCancelledValue = r.uint32() !== 0;
        break;
      case 56:
        takenBytesValue = r.uint32();
        break;
      case 64:
        hasLeftValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    call: callValue,
    caller: callerValue,
    message: messageValue,
    hasMessage: hasMessageValue,
    isEnd: isEndValue,
    isCancelled: isCancelledValue,
    takenBytes: takenBytesValue,
    hasLeft: hasLeftValue,
  };
}

/** An etcd client's call, as the door has received it. */
export interface IRelayedCaller {
  /** The gRPC path of the method, or the path of a page. */
  readonly path: string;
  /** The client's host:port. */
  readonly address: string;
  /** Common name in the client's certificate. */
  readonly certified: string;
  /** Identities that the client's certificate proves, each as `scheme:id`. */
  readonly identities: readonly string[];
  /** The token from etcd's `Authenticate`. */
  readonly token: string;
  /** Whether the client has sent `hasleader`. */
  readonly requiresLeader: boolean;
  /** The client's `traceparent` header. */
  readonly traceparent: string;
  /** Whether the call came through the JSON gateway. */
  readonly isJson: boolean;
  /** The ticket of the call's write, if it has one. */
  readonly ticket: IWriteTicket | undefined;
  /** Time until the client's deadline, or 0 if it has none. */
  readonly timeoutMs: number;
}
/** Codec of RelayedCaller. */
export const RelayedCaller: Codec<IRelayedCaller> = codec(
  "RelayedCaller",
  writeRelayedCaller,
  readRelayedCaller,
);

export function writeRelayedCaller(m: Encodable<IRelayedCaller>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(18, m.address);
  }
  if (m.certified !== undefined && m.certified !== "") {
    w.string(26, m.certified);
  }
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(34, item);
    }
  if (m.token !== undefined && m.token !== "") {
    w.string(42, m.token);
  }
  if (m.requiresLeader !== undefined && m.requiresLeader !== false) {
    w.bool(48, m.requiresLeader);
  }
  if (m.traceparent !== undefined && m.traceparent !== "") {
    w.string(58, m.traceparent);
  }
  if (m.isJson !== undefined && m.isJson !== false) {
    w.bool(64, m.isJson);
  }
  if (m.ticket !== undefined) {
    const start = w.begin(74);
    writeWriteTicket(m.ticket, w);
    w.end(start);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint64(80, m.timeoutMs);
  }
}

export function readRelayedCaller(r: Reader): IRelayedCaller {
  let pathValue = "";
  let addressValue = "";
  let certifiedValue = "";
  const identitiesValue: string[] = [];
  let tokenValue = "";
  let requiresLeaderValue = false;
  let traceparentValue = "";
  let isJsonValue = false;
  let ticketValue: IWriteTicket | undefined;
  let timeoutMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        addressValue = readString(r);
        break;
      case 26:
        certifiedValue = readString(r);
        break;
      case 34:
        identitiesValue.push(readString(r));
        break;
      case 42:
        tokenValue = readString(r);
        break;
      case 48:
        requiresLeaderValue = r.uint32() !== 0;
        break;
      case 58:
        traceparentValue = readString(r);
        break;
      case 64:
        isJsonValue = r.uint32() !== 0;
        break;
      case 74:
        ticketValue = readNested(r, readWriteTicket);
        break;
      case 80:
        timeoutMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    address: addressValue,
    certified: certifiedValue,
    identities: identitiesValue,
    token: tokenValue,
    requiresLeader: requiresLeaderValue,
    traceparent: traceparentValue,
    isJson: isJsonValue,
    ticket: ticketValue,
    timeoutMs: timeoutMsValue,
  };
}

/** One step of the response to an etcd client's call. */
export interface IRelayedResponse {
  /** Number of the call, or 0 for a message to `watches`. */
  readonly call: number;
  /** An encoded response, or a part of one. */
  readonly message: Uint8Array;
  /** Whether `message` is set. */
  readonly hasMessage: boolean;
  /** Whether further parts of the message follow. */
  readonly more: boolean;
  /**
   * The watch ids that get the message, in runs: the distance from the end of the previous run,
   * and then the run's length.
   */
  readonly watches: readonly number[];
  /** Whether the call has ended. */
  readonly isEnd: boolean;
  /** The gRPC status code with which it has ended. */
  readonly code: number;
  /** The message of that status. */
  readonly error: string;
  /** Whether the call had no effect, so that another member may serve it. */
  readonly isUndone: boolean;
}
/** Codec of RelayedResponse. */
export const RelayedResponse: Codec<IRelayedResponse> = codec(
  "RelayedResponse",
  writeRelayedResponse,
  readRelayedResponse,
);

export function writeRelayedResponse(m: Encodable<IRelayedResponse>, w: Writer): void {
  if (m.call !== undefined && m.call !== 0) {
    w.uint64(8, m.call);
  }
  if (m.message !== undefined && m.message.length > 0) {
    w.bytes(18, m.message);
  }
  if (m.hasMessage !== undefined && m.hasMessage !== false) {
    w.bool(24, m.hasMessage);
  }
  if (m.more !== undefined && m.more !== false) {
    w.bool(32, m.more);
  }
  if (m.watches !== undefined && m.watches.length > 0) {
    w.packed(42, m.watches);
  }
  if (m.isEnd !== undefined && m.isEnd !== false) {
    w.bool(48, m.isEnd);
  }
  if (m.code !== undefined && m.code !== 0) {
    w.uint32(56, m.code);
  }
  if (m.error !== undefined && m.error !== "") {
    w.string(66, m.error);
  }
  if (m.isUndone !== undefined && m.isUndone !== false) {
    w.bool(72, m.isUndone);
  }
}

export function readRelayedResponse(r: Reader): IRelayedResponse {
  let callValue = 0;
  let messageValue: Uint8Array = EMPTY;
  let hasMessageValue = false;
  let moreValue = false;
  const watchesValue: number[] = [];
  let isEndValue = false;
  let codeValue = 0;
  let errorValue = "";
  let isUndoneValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        callValue = readUint64(r);
        break;
      case 18:
        messageValue = r.bytes();
        break;
      case 24:
        hasMessageValue = r.uint32() !== 0;
        break;
      case 32:
        moreValue = r.uint32() !== 0;
        break;
      case 40:
        watchesValue.push(readUint64(r));
        break;
      case 42:
        readPackedUint64(r, watchesValue);
        break;
      case 48:
        isEndValue = r.uint32() !== 0;
        break;
      case 56:
        codeValue = r.uint32();
        break;
      case 66:
        errorValue = readString(r);
        break;
      case 72:
        isUndoneValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    call: callValue,
    message: messageValue,
    hasMessage: hasMessageValue,
    more: moreValue,
    watches: watchesValue,
    isEnd: isEndValue,
    code: codeValue,
    error: errorValue,
    isUndone: isUndoneValue,
  };
}

/** The door that relays a connection, and its client. */
export interface IRelayOpening {
  /** Root of the door. */
  readonly root: string;
  /** Interval between watch progress notifications. */
  readonly progressMs: number;
  /** Node that hosts the door. */
  readonly node: string;
  /** Region of the door's node. Residency rules treat the door's clients as being in this region. */
  readonly region: string;
  /** URL at which clients reach the door. */
  readonly url: string;
  /** Whether the connection uses HTTP/2 rather than HTTP/1.1. */
  readonly isHttp2: boolean;
  /** The client's host:port. */
  readonly address: string;
  /** Common name in the client's certificate. */
  readonly certified: string;
  /** Identities that the client's certificate proves, each as `scheme:id`. */
  readonly identities: readonly string[];
  /**
   * Members that were removed from the door's cluster. Their doors are dropped from the member
   * list.
   */
  readonly departed: readonly string[];
  /** Whether the stream carries the calls of all the door's clients, and no bytes. */
  readonly hasCalls: boolean;
  /** ID of the store whose door sends this, or empty. It is refused once that store is removed. */
  readonly storeId: string;
}
/** Codec of RelayOpening. */
export const RelayOpening: Codec<IRelayOpening> = codec(
  "RelayOpening",
  writeRelayOpening,
  readRelayOpening,
);

export function writeRelayOpening(m: Encodable<IRelayOpening>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.progressMs !== undefined && m.progressMs !== 0) {
    w.uint32(16, m.progressMs);
  }
  if (m.node !== undefined && m.node !== "") {
    w.string(26, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(34, m.region);
  }
  if (m.url !== undefined && m.url !== "") {
    w.string(42, m.url);
  }
  if (m.isHttp2 !== undefined && m.isHttp2 !== false) {
    w.bool(48, m.isHttp2);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(58, m.address);
  }
  if (m.certified !== undefined && m.certified !== "") {
    w.string(66, m.certified);
  }
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(74, item);
    }
  if (m.departed !== undefined)
    for (const item of m.departed) {
      w.string(82, item);
    }
  if (m.hasCalls !== undefined && m.hasCalls !== false) {
    w.bool(88, m.hasCalls);
  }
  if (m.storeId !== undefined && m.storeId !== "") {
    w.string(98, m.storeId);
  }
}

export function readRelayOpening(r: Reader): IRelayOpening {
  let rootValue = "";
  let progressMsValue = 0;
  let nodeValue = "";
  let regionValue = "";
  let urlValue = "";
  let isHttp2Value = false;
  let addressValue = "";
  let certifiedValue = "";
  const identitiesValue: string[] = [];
  const departedValue: string[] = [];
  let hasCallsValue = false;
  let storeIdValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 16:
        progressMsValue = r.uint32();
        break;
      case 26:
        nodeValue = readString(r);
        break;
      case 34:
        regionValue = readString(r);
        break;
      case 42:
        urlValue = readString(r);
        break;
      case 48:
        isHttp2Value = r.uint32() !== 0;
        break;
      case 58:
        addressValue = readString(r);
        break;
      case 66:
        certifiedValue = readString(r);
        break;
      case 74:
        identitiesValue.push(readString(r));
        break;
      case 82:
        departedValue.push(readString(r));
        break;
      case 88:
        hasCallsValue = r.uint32() !== 0;
        break;
      case 98:
        storeIdValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    root: rootValue,
    progressMs: progressMsValue,
    node: nodeValue,
    region: regionValue,
    url: urlValue,
    isHttp2: isHttp2Value,
    address: addressValue,
    certified: certifiedValue,
    identities: identitiesValue,
    departed: departedValue,
    hasCalls: hasCallsValue,
    storeId: storeIdValue,
  };
}

/** One chunk of a snapshot. */
export interface ISnapshotChunk {
  /** First chunk only: identifies the sender. */
  readonly hello: IPeerHello | undefined;
  /** First chunk only: term of the leader. */
  readonly leaderTerm: number;
  /** First chunk only: last index that the snapshot includes. */
  readonly index: number;
  /** First chunk only: term of the entry at `index`. */
  readonly term: number;
  /** First chunk only: the encoded configuration at `index`. */
  readonly configuration: Uint8Array;
  /** Encoded records. A record is never split across chunks. */
  readonly records: readonly Uint8Array[];
  /** Last chunk only: digest of all records in order. */
  readonly digest: Uint8Array;
  /** Whether this is the last chunk. */
  readonly last: boolean;
  /**
   * First chunk only: whether a retry would send the same records, so that an interrupted transfer
   * can resume.
   */
  readonly resumable: boolean;
  /**
   * First chunk only: number of leading records that are omitted because the receiver already has
   * them.
   */
  readonly skipped: number;
}
/** Codec of SnapshotChunk. */
export const SnapshotChunk: Codec<ISnapshotChunk> = codec(
  "SnapshotChunk",
  writeSnapshotChunk,
  readSnapshotChunk,
);

export function writeSnapshotChunk(m: Encodable<ISnapshotChunk>, w: Writer): void {
  if (m.hello !== undefined) {
    const start = w.begin(10);
    writePeerHello(m.hello, w);
    w.end(start);
  }
  if (m.leaderTerm !== undefined && m.leaderTerm !== 0) {
    w.uint64(16, m.leaderTerm);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(32, m.term);
  }
  if (m.configuration !== undefined && m.configuration.length > 0) {
    w.bytes(42, m.configuration);
  }
  if (m.records !== undefined)
    for (const item of m.records) {
      w.bytes(50, item);
    }
  if (m.digest !== undefined && m.digest.length > 0) {
    w.bytes(58, m.digest);
  }
  if (m.last !== undefined && m.last !== false) {
    w.bool(64, m.last);
  }
  if (m.resumable !== undefined && m.resumable !== false) {
    w.bool(72, m.resumable);
  }
  if (m.skipped !== undefined && m.skipped !== 0) {
    w.uint64(80, m.skipped);
  }
}

export function readSnapshotChunk(r: Reader): ISnapshotChunk {
  let helloValue: IPeerHello | undefined;
  let leaderTermValue = 0;
  let indexValue = 0;
  let termValue = 0;
  let configurationValue: Uint8Array = EMPTY;
  const recordsValue: Uint8Array[] = [];
  let digestValue: Uint8Array = EMPTY;
  let lastValue = false;
  let resumableValue = false;
  let skippedValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        helloValue = readNested(r, readPeerHello);
        break;
      case 16:
        leaderTermValue = readUint64(r);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      case 32:
        termValue = readUint64(r);
        break;
      case 42:
        configurationValue = r.bytes();
        break;
      case 50:
        recordsValue.push(r.bytes());
        break;
      case 58:
        digestValue = r.bytes();
        break;
      case 64:
        lastValue = r.uint32() !== 0;
        break;
      case 72:
        resumableValue = r.uint32() !== 0;
        break;
      case 80:
        skippedValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    hello: helloValue,
    leaderTerm: leaderTermValue,
    index: indexValue,
    term: termValue,
    configuration: configurationValue,
    records: recordsValue,
    digest: digestValue,
    last: lastValue,
    resumable: resumableValue,
    skipped: skippedValue,
  };
}

/** The result of a snapshot transfer. */
export interface ISnapshotInstalled {
  /** Whether the snapshot is durable and will be used. If false, the sender should retry. */
  readonly installed: boolean;
  /** Why the snapshot was not installed. */
  readonly reason: string;
  /** Number of records received before the transfer was interrupted. A retry omits them. */
  readonly received: number;
}
/** Codec of SnapshotInstalled. */
export const SnapshotInstalled: Codec<ISnapshotInstalled> = codec(
  "SnapshotInstalled",
  writeSnapshotInstalled,
  readSnapshotInstalled,
);

export function writeSnapshotInstalled(m: Encodable<ISnapshotInstalled>, w: Writer): void {
  if (m.installed !== undefined && m.installed !== false) {
    w.bool(8, m.installed);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(18, m.reason);
  }
  if (m.received !== undefined && m.received !== 0) {
    w.uint64(24, m.received);
  }
}

export function readSnapshotInstalled(r: Reader): ISnapshotInstalled {
  let installedValue = false;
  let reasonValue = "";
  let receivedValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        installedValue = r.uint32() !== 0;
        break;
      case 18:
        reasonValue = readString(r);
        break;
      case 24:
        receivedValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { installed: installedValue, reason: reasonValue, received: receivedValue };
}

/** Introduces a new member to a peer. */
export interface IMeetRequest {
  /** Identifies the sender. */
  readonly hello: IPeerHello | undefined;
  /** The sender's birth ID: a random value created together with its data. */
  readonly birth: string;
}
/** Codec of MeetRequest. */
export const MeetRequest: Codec<IMeetRequest> = codec(
  "MeetRequest",
  writeMeetRequest,
  readMeetRequest,
);

export function writeMeetRequest(m: Encodable<IMeetRequest>, w: Writer): void {
  if (m.hello !== undefined) {
    const start = w.begin(10);
    writePeerHello(m.hello, w);
    w.end(start);
  }
  if (m.birth !== undefined && m.birth !== "") {
    w.string(18, m.birth);
  }
}

export function readMeetRequest(r: Reader): IMeetRequest {
  let helloValue: IPeerHello | undefined;
  let birthValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        helloValue = readNested(r, readPeerHello);
        break;
      case 18:
        birthValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { hello: helloValue, birth: birthValue };
}

/** A member's response to an introduction. */
export interface IMeetResponse {
  /** The outcome. */
  readonly outcome: number;
  /** For SUPERSEDED: the current incarnation. */
  readonly incarnation: number;
  /**
   * For SUPERSEDED: the encoded current configuration. Empty until that configuration is final, in
   * which case the requester should retry.
   */
  readonly configuration: Uint8Array;
  /**
   * For WELCOME, if the responder is itself admitted: its own birth ID, for the requester to
   * record.
   */
  readonly birth: string;
  /** For WELCOME: nodes that have left the group. The requester need not wait for them. */
  readonly removed: readonly string[];
  /** For WELCOME: the group has committed entries, so a member with an empty log must not campaign. */
  readonly isFounded: boolean;
}
/** Codec of MeetResponse. */
export const MeetResponse: Codec<IMeetResponse> = codec(
  "MeetResponse",
  writeMeetResponse,
  readMeetResponse,
);

export function writeMeetResponse(m: Encodable<IMeetResponse>, w: Writer): void {
  if (m.outcome !== undefined && m.outcome !== 0) {
    w.uint32(8, m.outcome);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.configuration !== undefined && m.configuration.length > 0) {
    w.bytes(26, m.configuration);
  }
  if (m.birth !== undefined && m.birth !== "") {
    w.string(34, m.birth);
  }
  if (m.removed !== undefined)
    for (const item of m.removed) {
      w.string(42, item);
    }
  if (m.isFounded !== undefined && m.isFounded !== false) {
    w.bool(48, m.isFounded);
  }
}

export function readMeetResponse(r: Reader): IMeetResponse {
  let outcomeValue = 0;
  let incarnationValue = 0;
  let configurationValue: Uint8Array = EMPTY;
  let birthValue = "";
  const removedValue: string[] = [];
  let isFoundedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        outcomeValue = r.uint32();
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 26:
        configurationValue = r.bytes();
        break;
      case 34:
        birthValue = readString(r);
        break;
      case 42:
        removedValue.push(readString(r));
        break;
      case 48:
        isFoundedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    outcome: outcomeValue,
    incarnation: incarnationValue,
    configuration: configurationValue,
    birth: birthValue,
    removed: removedValue,
    isFounded: isFoundedValue,
  };
}

/** A position in a Raft log. */
export interface ILogPoint {
  /** Index of an entry. */
  readonly index: number;
  /** Term of the entry. */
  readonly term: number;
}
/** Codec of LogPoint. */
export const LogPoint: Codec<ILogPoint> = codec("LogPoint", writeLogPoint, readLogPoint);

export function writeLogPoint(m: Encodable<ILogPoint>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(16, m.term);
  }
}

export function readLogPoint(r: Reader): ILogPoint {
  let indexValue = 0;
  let termValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 16:
        termValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { index: indexValue, term: termValue };
}

/** Asks a voter to start the next incarnation, or to check whether it could. */
export interface IRefoundRequest {
  /** Identifies the sender. Its incarnation is the one being abandoned. */
  readonly hello: IPeerHello | undefined;
  /** Starts the incarnation. If false, the voter only checks whether it could. */
  readonly begin: boolean;
  /** With `begin`: the first term of the next incarnation, higher than any term used before. */
  readonly term: number;
  /** With `begin`: the encoded configuration to adopt. */
  readonly configuration: Uint8Array;
  /**
   * With `begin`: a position that the log of every participant reaches. A voter whose snapshot is
   * beyond it cannot participate.
   */
  readonly floor: ILogPoint | undefined;
  /**
   * With `begin`: a position that no participant's snapshot exceeds. A voter whose log ends before
   * it cannot participate.
   */
  readonly ceiling: ILogPoint | undefined;
}
/** Codec of RefoundRequest. */
export const RefoundRequest: Codec<IRefoundRequest> = codec(
  "RefoundRequest",
  writeRefoundRequest,
  readRefoundRequest,
);

export function writeRefoundRequest(m: Encodable<IRefoundRequest>, w: Writer): void {
  if (m.hello !== undefined) {
    const start = w.begin(10);
    writePeerHello(m.hello, w);
    w.end(start);
  }
  if (m.begin !== undefined && m.begin !== false) {
    w.bool(16, m.begin);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(24, m.term);
  }
  if (m.configuration !== undefined && m.configuration.length > 0) {
    w.bytes(34, m.configuration);
  }
  if (m.floor !== undefined) {
    const start = w.begin(42);
    writeLogPoint(m.floor, w);
    w.end(start);
  }
  if (m.ceiling !== undefined) {
    const start = w.begin(50);
    writeLogPoint(m.ceiling, w);
    w.end(start);
  }
}

export function readRefoundRequest(r: Reader): IRefoundRequest {
  let helloValue: IPeerHello | undefined;
  let beginValue = false;
  let termValue = 0;
  let configurationValue: Uint8Array = EMPTY;
  let floorValue: ILogPoint | undefined;
  let ceilingValue: ILogPoint | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        helloValue = readNested(r, readPeerHello);
        break;
      case 16:
        beginValue = r.uint32() !== 0;
        break;
      case 24:
        termValue = readUint64(r);
        break;
      case 34:
        configurationValue = r.bytes();
        break;
      case 42:
        floorValue = readNested(r, readLogPoint);
        break;
      case 50:
        ceilingValue = readNested(r, readLogPoint);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    hello: helloValue,
    begin: beginValue,
    term: termValue,
    configuration: configurationValue,
    floor: floorValue,
    ceiling: ceilingValue,
  };
}

/** A voter's response to a `RefoundRequest`. */
export interface IRefoundResponse {
  /** Why the voter refuses. Empty if it could start the incarnation, or has started it. */
  readonly refusal: string;
  /** Last position of the voter's log. */
  readonly last: ILogPoint | undefined;
  /** Last position of the voter's snapshot. Index 0 means that it has none. */
  readonly snapshot: ILogPoint | undefined;
  /** The voter's current term. */
  readonly term: number;
}
/** Codec of RefoundResponse. */
export const RefoundResponse: Codec<IRefoundResponse> = codec(
  "RefoundResponse",
  writeRefoundResponse,
  readRefoundResponse,
);

export function writeRefoundResponse(m: Encodable<IRefoundResponse>, w: Writer): void {
  if (m.refusal !== undefined && m.refusal !== "") {
    w.string(10, m.refusal);
  }
  if (m.last !== undefined) {
    const start = w.begin(18);
    writeLogPoint(m.last, w);
    w.end(start);
  }
  if (m.snapshot !== undefined) {
    const start = w.begin(26);
    writeLogPoint(m.snapshot, w);
    w.end(start);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(32, m.term);
  }
}

export function readRefoundResponse(r: Reader): IRefoundResponse {
  let refusalValue = "";
  let lastValue: ILogPoint | undefined;
  let snapshotValue: ILogPoint | undefined;
  let termValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        refusalValue = readString(r);
        break;
      case 18:
        lastValue = readNested(r, readLogPoint);
        break;
      case 26:
        snapshotValue = readNested(r, readLogPoint);
        break;
      case 32:
        termValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { refusal: refusalValue, last: lastValue, snapshot: snapshotValue, term: termValue };
}

/**
 * How far another region, or a backend, has replicated a cluster's log. The first fields match
 * those of Position.
 */
export interface ITakenPosition {
  /** The other region, or the backend. */
  readonly cluster: string;
  /** Incarnation of the cluster that the log belongs to. */
  readonly incarnation: number;
  /** Index in the cluster's log, or 0 while the other region or the backend is unreachable. */
  readonly index: number;
  /** See `Bookmark.zones_seen`. */
  readonly zonesSeen: number;
  /** The leader's own `zones_seen`, if it is another one and `differences` are known; otherwise 0. */
  readonly zonesCompared: number;
  /** The prefixes outside of which the two tables agree. */
  readonly differences: readonly string[];
}
/** Codec of TakenPosition. */
export const TakenPosition: Codec<ITakenPosition> = codec(
  "TakenPosition",
  writeTakenPosition,
  readTakenPosition,
);

export function writeTakenPosition(m: Encodable<ITakenPosition>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
  if (m.zonesSeen !== undefined && m.zonesSeen !== 0) {
    w.uint64(32, m.zonesSeen);
  }
  if (m.zonesCompared !== undefined && m.zonesCompared !== 0) {
    w.uint64(40, m.zonesCompared);
  }
  if (m.differences !== undefined)
    for (const item of m.differences) {
      w.string(50, item);
    }
}

export function readTakenPosition(r: Reader): ITakenPosition {
  let clusterValue = "";
  let incarnationValue = 0;
  let indexValue = 0;
  let zonesSeenValue = 0;
  let zonesComparedValue = 0;
  const differencesValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      case 32:
        zonesSeenValue = readUint64(r);
        break;
      case 40:
        zonesComparedValue = readUint64(r);
        break;
      case 50:
        differencesValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    cluster: clusterValue,
    incarnation: incarnationValue,
    index: indexValue,
    zonesSeen: zonesSeenValue,
    zonesCompared: zonesComparedValue,
    differences: differencesValue,
  };
}

/** A client's call, as the node that received it passes it on. */
export interface IForwardedCall {
  /** The operation, with the consistency and the positions to use. Its `region` is the client's. */
  readonly request: IRequest | undefined;
  /** The client's options. */
  readonly options: ICallOptions | undefined;
  /** The client's authenticated identities, each as `scheme:id`. */
  readonly identities: readonly string[];
  /** The client's host:port. */
  readonly address: string;
  /**
   * The ticket of the write, if it has one. Without `request`, the call asks for that write's fate:
   * the response has a count of 1 if it was applied, of 0 if it is lost, and otherwise none.
   */
  readonly ticket: IWriteTicket | undefined;
}
/** Codec of ForwardedCall. */
export const ForwardedCall: Codec<IForwardedCall> = codec(
  "ForwardedCall",
  writeForwardedCall,
  readForwardedCall,
);

export function writeForwardedCall(m: Encodable<IForwardedCall>, w: Writer): void {
  if (m.request !== undefined) {
    const start = w.begin(10);
    writeRequest(m.request, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(26, item);
    }
  if (m.address !== undefined && m.address !== "") {
    w.string(34, m.address);
  }
  if (m.ticket !== undefined) {
    const start = w.begin(42);
    writeWriteTicket(m.ticket, w);
    w.end(start);
  }
}

export function readForwardedCall(r: Reader): IForwardedCall {
  let requestValue: IRequest | undefined;
  let optionsValue: ICallOptions | undefined;
  const identitiesValue: string[] = [];
  let addressValue = "";
  let ticketValue: IWriteTicket | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        requestValue = readNested(r, readRequest);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      case 26:
        identitiesValue.push(readString(r));
        break;
      case 34:
        addressValue = readString(r);
        break;
      case 42:
        ticketValue = readNested(r, readWriteTicket);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    request: requestValue,
    options: optionsValue,
    identities: identitiesValue,
    address: addressValue,
    ticket: ticketValue,
  };
}

/** The internal API between the members of a Raft group. Not for clients. */
export const PeerService: {
  /**
   * Opens a one-way stream of frames to another member. The response only ends or rejects the
   * stream.
   */
  readonly connect: Method<IPeerFrame, IPeerGoodbye>;
  /** Opens a second stream, for messages that must not queue behind entries on a slow link. */
  readonly pulse: Method<IPeerFrame, IPeerGoodbye>;
  /** Sends a snapshot in chunks to a member that is far behind. */
  readonly installSnapshot: Method<ISnapshotChunk, ISnapshotInstalled>;
  /** Checks, before a new member participates, whether another member has used its name. */
  readonly meet: Method<IMeetRequest, IMeetResponse>;
  /**
   * Asks a voter to start the next incarnation of the cluster with only its voter group. See
   * Admin.ForcePromote.
   */
  readonly refound: Method<IRefoundRequest, IRefoundResponse>;
  /** Carries the calls of an etcd door with a strict root to a member of the root's group. */
  readonly relay: Method<IRelayFrame, IRelayFrame>;
  /**
   * Carries out a client's unary call that another node received, with the client's rights. The
   * call is never forwarded again. A refusal is an error in the response.
   */
  readonly forward: Method<IForwardedCall, IExecuteResponse>;
  /** Serves a client's watch that another node received. The only request opens it. */
  readonly forwardWatch: Method<IForwardedCall, IWatchResponse>;
} = {
  connect: {
    path: "/meridian.v1.Peer/Connect",
    request: PeerFrame,
    response: PeerGoodbye,
    requestStream: true,
    responseStream: false,
  },
  pulse: {
    path: "/meridian.v1.Peer/Pulse",
    request: PeerFrame,
    response: PeerGoodbye,
    requestStream: true,
    responseStream: false,
  },
  installSnapshot: {
    path: "/meridian.v1.Peer/InstallSnapshot",
    request: SnapshotChunk,
    response: SnapshotInstalled,
    requestStream: true,
    responseStream: false,
  },
  meet: {
    path: "/meridian.v1.Peer/Meet",
    request: MeetRequest,
    response: MeetResponse,
    requestStream: false,
    responseStream: false,
  },
  refound: {
    path: "/meridian.v1.Peer/Refound",
    request: RefoundRequest,
    response: RefoundResponse,
    requestStream: false,
    responseStream: false,
  },
  relay: {
    path: "/meridian.v1.Peer/Relay",
    request: RelayFrame,
    response: RelayFrame,
    requestStream: true,
    responseStream: true,
  },
  forward: {
    path: "/meridian.v1.Peer/Forward",
    request: ForwardedCall,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  forwardWatch: {
    path: "/meridian.v1.Peer/ForwardWatch",
    request: ForwardedCall,
    response: WatchResponse,
    requestStream: true,
    responseStream: true,
  },
};
