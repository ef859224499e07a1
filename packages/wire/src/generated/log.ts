/* oxlint-disable */
// Generated from protos/meridian/v1/log.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readMapEntry, readNested, readString } from "../codec.ts";
import type { Codec, Encodable } from "../codec.ts";
import { readPackedUint64, readSint64, readUint64 } from "../integers.ts";
import {
  readCreate,
  readDelete,
  readMulti,
  readMultiOperation,
  readResponse,
  readSetAccess,
  readSetData,
  readWriteIdentity,
  type ICreate,
  type IDelete,
  type IMulti,
  type IMultiOperation,
  type IResponse,
  type ISetAccess,
  type ISetData,
  type IWriteIdentity,
  writeCreate,
  writeDelete,
  writeMulti,
  writeMultiOperation,
  writeResponse,
  writeSetAccess,
  writeSetData,
  writeWriteIdentity,
} from "./coordination.ts";
import {
  readAccessList,
  readJump,
  readNumbering,
  readPosition,
  readStat,
  readVectorEntry,
  type IAccessList,
  type IJump,
  type INumbering,
  type IPosition,
  type IStat,
  type IVectorEntry,
  writeAccessList,
  writeJump,
  writeNumbering,
  writePosition,
  writeStat,
  writeVectorEntry,
} from "./common.ts";
import { readBackupReport, type IBackupReport, writeBackupReport } from "./management.ts";

/** Kind of a log entry. */
export const EntryKind = {
  /** A command for the tree. */
  UNSPECIFIED: 0,
  /** An empty entry, which begins a term. */
  EMPTY: 1,
  /** A configuration of the Raft group. */
  CONFIGURATION: 2,
} as const;
/** A value of EntryKind. Decoded fields may contain other values from newer senders. */
export type EntryKind = (typeof EntryKind)[keyof typeof EntryKind];

/** Kind of a change. */
export const ChangeKind = {
  /** Never written. */
  UNSPECIFIED: 0,
  /** The node was created. */
  CREATED: 1,
  /** The node's data changed. */
  CHANGED: 2,
  /** The node was deleted. */
  DELETED: 3,
} as const;
/** A value of ChangeKind. Decoded fields may contain other values from newer senders. */
export type ChangeKind = (typeof ChangeKind)[keyof typeof ChangeKind];

/** One entry of a Raft log. */
export interface ILogEntry {
  /** Term in which the entry was proposed. */
  readonly term: number;
  /** Kind of entry. */
  readonly kind: number;
  /** The encoded command or configuration. */
  readonly data: Uint8Array;
}
/** Codec of LogEntry. */
export const LogEntry: Codec<ILogEntry> = codec("LogEntry", writeLogEntry, readLogEntry);

export function writeLogEntry(m: Encodable<ILogEntry>, w: Writer): void {
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(8, m.term);
  }
  if (m.kind !== undefined && m.kind !== 0) {
    w.uint32(16, m.kind);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(26, m.data);
  }
}

export function readLogEntry(r: Reader): ILogEntry {
  let termValue = 0;
  let kindValue = 0;
  let dataValue: Uint8Array = EMPTY;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        termValue = readUint64(r);
        break;
      case 16:
        kindValue = r.uint32();
        break;
      case 26:
        dataValue = r.bytes();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { term: termValue, kind: kindValue, data: dataValue };
}

/** Configuration of a Raft group. */
export interface IConfiguration {
  /** The voter groups. */
  readonly groups: readonly IVoterGroup[];
  /** Members that receive the log but do not vote. */
  readonly learners: readonly string[];
  /** Voters that store the log but not the tree. */
  readonly witnesses: readonly string[];
  /** During a joint change: the voter groups of the previous configuration. */
  readonly outgoingGroups: readonly IVoterGroup[];
  /** Leaves the joint configuration as soon as it is committed. */
  readonly autoLeave: boolean;
  /** Voter group that holds leadership; others do not campaign on their own. Empty if none. */
  readonly heldBy: string;
  /** Information, by node, that servers need about members missing from their own configuration. */
  readonly notes: Readonly<Record<string, string>>;
  /** Number of configurations that an operator has forced. */
  readonly incarnation: number;
}
/** Codec of Configuration. */
export const Configuration: Codec<IConfiguration> = codec(
  "Configuration",
  writeConfiguration,
  readConfiguration,
);

export function writeConfiguration(m: Encodable<IConfiguration>, w: Writer): void {
  if (m.groups !== undefined)
    for (const item of m.groups) {
      const start = w.begin(10);
      writeVoterGroup(item, w);
      w.end(start);
    }
  if (m.learners !== undefined)
    for (const item of m.learners) {
      w.string(18, item);
    }
  if (m.witnesses !== undefined)
    for (const item of m.witnesses) {
      w.string(26, item);
    }
  if (m.outgoingGroups !== undefined)
    for (const item of m.outgoingGroups) {
      const start = w.begin(34);
      writeVoterGroup(item, w);
      w.end(start);
    }
  if (m.autoLeave !== undefined && m.autoLeave !== false) {
    w.bool(40, m.autoLeave);
  }
  if (m.heldBy !== undefined && m.heldBy !== "") {
    w.string(50, m.heldBy);
  }
  if (m.notes !== undefined)
    for (const [key, value] of Object.entries(m.notes)) {
      const start = w.begin(58);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(64, m.incarnation);
  }
}

export function readConfiguration(r: Reader): IConfiguration {
  const groupsValue: IVoterGroup[] = [];
  const learnersValue: string[] = [];
  const witnessesValue: string[] = [];
  const outgoingGroupsValue: IVoterGroup[] = [];
  let autoLeaveValue = false;
  let heldByValue = "";
  const notesValue: Record<string, string> = Object.create(null);
  let incarnationValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        groupsValue.push(readNested(r, readVoterGroup));
        break;
      case 18:
        learnersValue.push(readString(r));
        break;
      case 26:
        witnessesValue.push(readString(r));
        break;
      case 34:
        outgoingGroupsValue.push(readNested(r, readVoterGroup));
        break;
      case 40:
        autoLeaveValue = r.uint32() !== 0;
        break;
      case 50:
        heldByValue = readString(r);
        break;
      case 58:
        readNested(r, (r) => readMapEntry(r, notesValue));
        break;
      case 64:
        incarnationValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    groups: groupsValue,
    learners: learnersValue,
    witnesses: witnessesValue,
    outgoingGroups: outgoingGroupsValue,
    autoLeave: autoLeaveValue,
    heldBy: heldByValue,
    notes: notesValue,
    incarnation: incarnationValue,
  };
}

/** A group of voters that decides by its own majority. */
export interface IVoterGroup {
  /** Name of the group. */
  readonly name: string;
  /** Names of the voters. */
  readonly voters: readonly string[];
  /** Weight of the group relative to the other groups. */
  readonly weight: number;
}
/** Codec of VoterGroup. */
export const VoterGroup: Codec<IVoterGroup> = codec("VoterGroup", writeVoterGroup, readVoterGroup);

export function writeVoterGroup(m: Encodable<IVoterGroup>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.voters !== undefined)
    for (const item of m.voters) {
      w.string(18, item);
    }
  if (m.weight !== undefined && m.weight !== 0) {
    w.uint32(24, m.weight);
  }
}

export function readVoterGroup(r: Reader): IVoterGroup {
  let nameValue = "";
  const votersValue: string[] = [];
  let weightValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        votersValue.push(readString(r));
        break;
      case 24:
        weightValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, voters: votersValue, weight: weightValue };
}

/** A command for the tree. */
export interface ICommand {
  /** Session that issued the command, or 0 if none. */
  readonly session: number;
  /** Sequence number of the write within its session, or 0 if none. */
  readonly sequence: number;
  /** Sequence number up to which the client has received all responses. */
  readonly acknowledged: number;
  /** Wall clock time of the server that accepted the command, in Unix milliseconds. */
  readonly timeMs: number;
  /**
   * The session attachment that the command arrived on, or 0 if attachments are not counted. The
   * command has no effect if the session has had a higher attachment.
   */
  readonly attachment: number;
  /** The issuer's identities, each as `scheme:id`. They are checked against access control lists. */
  readonly identities: readonly string[];
  /** For a multi: quotas apply to the combined result of all operations, not to each one. */
  readonly asWhole: boolean;
  /**
   * Resolves conflicts as in releases that have the `conflicts` ability. If false, a deletion loses
   * to every concurrent write under policies other than lww, and provisional writes do not record
   * their conditions.
   */
  readonly tracksConflicts: boolean;
  /**
   * Refuses a multi whose difference would take a counter out of its range, as in releases that
   * have the `bounded-sums` ability.
   */
  readonly boundsSums: boolean;
  /** Set if the command exceeds the size limits of releases without `sizes`, which otherwise apply. */
  readonly large: boolean;
  /** Set if a backend committed the command's changes before the command reached the log. */
  readonly decided: IDecided | undefined;
  /** Set for a plain call that has a request ID or a session, or that adds to a counter. */
  readonly call: IPlainCall | undefined;
  /** Set for a write that its client may also offer to its region, and for that copy. */
  readonly identity: IWriteIdentity | undefined;
  /** For a provisional write: pending writes count as children, and their new ancestors as znodes. */
  readonly tracksParents: boolean;
  /** For a zone table: the nodes of a moved store may be left for `Reap` commands to drop. */
  readonly dropsInSteps: boolean;
  /** Access control lists match the issuer's IPv6 address as a number, and not only as text. */
  readonly parsesIpv6: boolean;
  /** For a copy of another cluster or of a range: a node is taken if only its sequence counter lags. */
  readonly copiesCounters: boolean;
  /** A create with `parents` needs the permission to create below its nearest existing ancestor. */
  readonly guardsAncestors: boolean;
  /**
   * The record of a migration from ZooKeeper takes no sequence number of its target, and a delete
   * takes a znode's records along. Needs the ability `safe-defaults`.
   */
  readonly hidesRecords: boolean;
  /**
   * A `Creation` is a condition, and no quota refuses the claim of a queue's item. Needs the ability
   * `recipe-rules`.
   */
  readonly hasRecipeRules: boolean;
  /** The write has no effect if its zone has another layout. */
  readonly layout: number;
  /** Creates a node. */
  readonly create: ICreate | undefined;
  /** Replaces the data of a node. */
  readonly set: ISetData | undefined;
  /** Deletes a node. */
  readonly delete: IDelete | undefined;
  /** Applies several writes atomically. */
  readonly multi: IMulti | undefined;
  /** Opens a session. */
  readonly openSession: IOpenSession | undefined;
  /** Ends a session at its client's request. */
  readonly closeSession: ICloseSession | undefined;
  /** Expires sessions that have timed out. */
  readonly expireSessions: IExpireSessions | undefined;
  /** Bootstraps the cluster. */
  readonly bootstrap: IBootstrap | undefined;
  /** Applies changes from another cluster. */
  readonly applyRemote: IApplyRemote | undefined;
  /** Applies part of another cluster's snapshot. */
  readonly seedRemote: ISeedRemote | undefined;
  /** Deletes container or TTL nodes that have expired. */
  readonly reap: IReap | undefined;
  /** Attaches a session to another stream. */
  readonly attachSession: IAttachSession | undefined;
  /** Applies a key-value write. */
  readonly writeValues: IWriteValues | undefined;
  /** Records the time since each lease was last renewed. */
  readonly checkpointLeases: ICheckpointLeases | undefined;
  /** Replaces a retried write that cannot be accepted for lack of space. */
  readonly refuseGrowth: IRefuseGrowth | undefined;
  /** Provisionally accepts a write to a path whose owning cluster is unreachable. */
  readonly provisional: IMultiOperation | undefined;
  /** Records the outcomes of provisional writes. */
  readonly settle: ISettleWrites | undefined;
  /** Replaces an access control list. */
  readonly setAccess: ISetAccess | undefined;
  /** Discards deletions in eventual zones that all regions have seen. */
  readonly forget: IForgetDeletions | undefined;
  /** Like `provisional`, but for several writes that are applied atomically. */
  readonly provisionalMulti: IMulti | undefined;
  /** Registers regions that joined the platform after bootstrap. */
  readonly grow: IGrowth | undefined;
  /** Records which store orders the writes under a root. */
  readonly govern: IRootAuthority | undefined;
  /** Raises the revisions and zxids that doors report. */
  readonly raiseRevisions: IRevisionRaise | undefined;
  /** Records how a mirrored cluster numbers its later changes. */
  readonly numbering: INumbering | undefined;
  /** Takes a step on the content of a store. */
  readonly store: IStoreContent | undefined;
  /** Decides whether a region may settle its copy of a write. */
  readonly claimWrite: IWriteIdentity | undefined;
  /** Records how far a continuous backup can be restored. */
  readonly reportBackup: IBackupReport | undefined;
  /** Deletes the records of continuous backups. */
  readonly forgetBackup: IForgetBackup | undefined;
}
/** Codec of Command. */
export const Command: Codec<ICommand> = codec("Command", writeCommand, readCommand);

export function writeCommand(m: Encodable<ICommand>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.sequence !== undefined && m.sequence !== 0) {
    w.uint64(16, m.sequence);
  }
  if (m.acknowledged !== undefined && m.acknowledged !== 0) {
    w.uint64(24, m.acknowledged);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(32, m.timeMs);
  }
  if (m.attachment !== undefined && m.attachment !== 0) {
    w.uint64(40, m.attachment);
  }
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(50, item);
    }
  if (m.asWhole !== undefined && m.asWhole !== false) {
    w.bool(56, m.asWhole);
  }
  if (m.tracksConflicts !== undefined && m.tracksConflicts !== false) {
    w.bool(64, m.tracksConflicts);
  }
  if (m.boundsSums !== undefined && m.boundsSums !== false) {
    w.bool(1128, m.boundsSums);
  }
  if (m.large !== undefined && m.large !== false) {
    w.bool(72, m.large);
  }
  if (m.decided !== undefined) {
    const start = w.begin(482);
    writeDecided(m.decided, w);
    w.end(start);
  }
  if (m.call !== undefined) {
    const start = w.begin(506);
    writePlainCall(m.call, w);
    w.end(start);
  }
  if (m.identity !== undefined) {
    const start = w.begin(530);
    writeWriteIdentity(m.identity, w);
    w.end(start);
  }
  if (m.tracksParents !== undefined && m.tracksParents !== false) {
    w.bool(544, m.tracksParents);
  }
  if (m.dropsInSteps !== undefined && m.dropsInSteps !== false) {
    w.bool(568, m.dropsInSteps);
  }
  if (m.parsesIpv6 !== undefined && m.parsesIpv6 !== false) {
    w.bool(608, m.parsesIpv6);
  }
  if (m.copiesCounters !== undefined && m.copiesCounters !== false) {
    w.bool(1216, m.copiesCounters);
  }
  if (m.guardsAncestors !== undefined && m.guardsAncestors !== false) {
    w.bool(1208, m.guardsAncestors);
  }
  if (m.hidesRecords !== undefined && m.hidesRecords !== false) {
    w.bool(1360, m.hidesRecords);
  }
  if (m.hasRecipeRules !== undefined && m.hasRecipeRules !== false) {
    w.bool(1368, m.hasRecipeRules);
  }
  if (m.layout !== undefined && m.layout !== 0) {
    w.uint32(1224, m.layout);
  }
  if (m.create !== undefined) {
    const start = w.begin(82);
    writeCreate(m.create, w);
    w.end(start);
  }
  if (m.set !== undefined) {
    const start = w.begin(90);
    writeSetData(m.set, w);
    w.end(start);
  }
  if (m.delete !== undefined) {
    const start = w.begin(98);
    writeDelete(m.delete, w);
    w.end(start);
  }
  if (m.multi !== undefined) {
    const start = w.begin(106);
    writeMulti(m.multi, w);
    w.end(start);
  }
  if (m.openSession !== undefined) {
    const start = w.begin(114);
    writeOpenSession(m.openSession, w);
    w.end(start);
  }
  if (m.closeSession !== undefined) {
    const start = w.begin(122);
    writeCloseSession(m.closeSession, w);
    w.end(start);
  }
  if (m.expireSessions !== undefined) {
    const start = w.begin(130);
    writeExpireSessions(m.expireSessions, w);
    w.end(start);
  }
  if (m.bootstrap !== undefined) {
    const start = w.begin(138);
    writeBootstrap(m.bootstrap, w);
    w.end(start);
  }
  if (m.applyRemote !== undefined) {
    const start = w.begin(146);
    writeApplyRemote(m.applyRemote, w);
    w.end(start);
  }
  if (m.seedRemote !== undefined) {
    const start = w.begin(154);
    writeSeedRemote(m.seedRemote, w);
    w.end(start);
  }
  if (m.reap !== undefined) {
    const start = w.begin(162);
    writeReap(m.reap, w);
    w.end(start);
  }
  if (m.attachSession !== undefined) {
    const start = w.begin(170);
    writeAttachSession(m.attachSession, w);
    w.end(start);
  }
  if (m.writeValues !== undefined) {
    const start = w.begin(178);
    writeWriteValues(m.writeValues, w);
    w.end(start);
  }
  if (m.checkpointLeases !== undefined) {
    const start = w.begin(186);
    writeCheckpointLeases(m.checkpointLeases, w);
    w.end(start);
  }
  if (m.refuseGrowth !== undefined) {
    const start = w.begin(194);
    writeRefuseGrowth(m.refuseGrowth, w);
    w.end(start);
  }
  if (m.provisional !== undefined) {
    const start = w.begin(322);
    writeMultiOperation(m.provisional, w);
    w.end(start);
  }
  if (m.settle !== undefined) {
    const start = w.begin(330);
    writeSettleWrites(m.settle, w);
    w.end(start);
  }
  if (m.setAccess !== undefined) {
    const start = w.begin(402);
    writeSetAccess(m.setAccess, w);
    w.end(start);
  }
  if (m.forget !== undefined) {
    const start = w.begin(338);
    writeForgetDeletions(m.forget, w);
    w.end(start);
  }
  if (m.provisionalMulti !== undefined) {
    const start = w.begin(346);
    writeMulti(m.provisionalMulti, w);
    w.end(start);
  }
  if (m.grow !== undefined) {
    const start = w.begin(354);
    writeGrowth(m.grow, w);
    w.end(start);
  }
  if (m.govern !== undefined) {
    const start = w.begin(490);
    writeRootAuthority(m.govern, w);
    w.end(start);
  }
  if (m.raiseRevisions !== undefined) {
    const start = w.begin(498);
    writeRevisionRaise(m.raiseRevisions, w);
    w.end(start);
  }
  if (m.numbering !== undefined) {
    const start = w.begin(514);
    writeNumbering(m.numbering, w);
    w.end(start);
  }
  if (m.store !== undefined) {
    const start = w.begin(522);
    writeStoreContent(m.store, w);
    w.end(start);
  }
  if (m.claimWrite !== undefined) {
    const start = w.begin(538);
    writeWriteIdentity(m.claimWrite, w);
    w.end(start);
  }
  if (m.reportBackup !== undefined) {
    const start = w.begin(554);
    writeBackupReport(m.reportBackup, w);
    w.end(start);
  }
  if (m.forgetBackup !== undefined) {
    const start = w.begin(562);
    writeForgetBackup(m.forgetBackup, w);
    w.end(start);
  }
}

export function readCommand(r: Reader): ICommand {
  let operationIs = 0;
  let operation: unknown;
  let sessionValue = 0;
  let sequenceValue = 0;
  let acknowledgedValue = 0;
  let timeMsValue = 0;
  let attachmentValue = 0;
  const identitiesValue: string[] = [];
  let asWholeValue = false;
  let tracksConflictsValue = false;
  let boundsSumsValue = false;
  let largeValue = false;
  let decidedValue: IDecided | undefined;
  let callValue: IPlainCall | undefined;
  let identityValue: IWriteIdentity | undefined;
  let tracksParentsValue = false;
  let dropsInStepsValue = false;
  let parsesIpv6Value = false;
  let copiesCountersValue = false;
  let guardsAncestorsValue = false;
  let hidesRecordsValue = false;
  let hasRecipeRulesValue = false;
  let layoutValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 16:
        sequenceValue = readUint64(r);
        break;
      case 24:
        acknowledgedValue = readUint64(r);
        break;
      case 32:
        timeMsValue = readUint64(r);
        break;
      case 40:
        attachmentValue = readUint64(r);
        break;
      case 50:
        identitiesValue.push(readString(r));
        break;
      case 56:
        asWholeValue = r.uint32() !== 0;
        break;
      case 64:
        tracksConflictsValue = r.uint32() !== 0;
        break;
      case 1128:
        boundsSumsValue = r.uint32() !== 0;
        break;
      case 72:
        largeValue = r.uint32() !== 0;
        break;
      case 482:
        decidedValue = readNested(r, readDecided);
        break;
      case 506:
        callValue = readNested(r, readPlainCall);
        break;
      case 530:
        identityValue = readNested(r, readWriteIdentity);
        break;
      case 544:
        tracksParentsValue = r.uint32() !== 0;
        break;
      case 568:
        dropsInStepsValue = r.uint32() !== 0;
        break;
      case 608:
        parsesIpv6Value = r.uint32() !== 0;
        break;
      case 1216:
        copiesCountersValue = r.uint32() !== 0;
        break;
      case 1208:
        guardsAncestorsValue = r.uint32() !== 0;
        break;
      case 1360:
        hidesRecordsValue = r.uint32() !== 0;
        break;
      case 1368:
        hasRecipeRulesValue = r.uint32() !== 0;
        break;
      case 1224:
        layoutValue = r.uint32();
        break;
      case 82:
        operation = readNested(r, readCreate);
        operationIs = 10;
        break;
      case 90:
        operation = readNested(r, readSetData);
        operationIs = 11;
        break;
      case 98:
        operation = readNested(r, readDelete);
        operationIs = 12;
        break;
      case 106:
        operation = readNested(r, readMulti);
        operationIs = 13;
        break;
      case 114:
        operation = readNested(r, readOpenSession);
        operationIs = 14;
        break;
      case 122:
        operation = readNested(r, readCloseSession);
        operationIs = 15;
        break;
      case 130:
        operation = readNested(r, readExpireSessions);
        operationIs = 16;
        break;
      case 138:
        operation = readNested(r, readBootstrap);
        operationIs = 17;
        break;
      case 146:
        operation = readNested(r, readApplyRemote);
        operationIs = 18;
        break;
      case 154:
        operation = readNested(r, readSeedRemote);
        operationIs = 19;
        break;
      case 162:
        operation = readNested(r, readReap);
        operationIs = 20;
        break;
      case 170:
        operation = readNested(r, readAttachSession);
        operationIs = 21;
        break;
      case 178:
        operation = readNested(r, readWriteValues);
        operationIs = 22;
        break;
      case 186:
        operation = readNested(r, readCheckpointLeases);
        operationIs = 23;
        break;
      case 194:
        operation = readNested(r, readRefuseGrowth);
        operationIs = 24;
        break;
      case 322:
        operation = readNested(r, readMultiOperation);
        operationIs = 40;
        break;
      case 330:
        operation = readNested(r, readSettleWrites);
        operationIs = 41;
        break;
      case 402:
        operation = readNested(r, readSetAccess);
        operationIs = 50;
        break;
      case 338:
        operation = readNested(r, readForgetDeletions);
        operationIs = 42;
        break;
      case 346:
        operation = readNested(r, readMulti);
        operationIs = 43;
        break;
      case 354:
        operation = readNested(r, readGrowth);
        operationIs = 44;
        break;
      case 490:
        operation = readNested(r, readRootAuthority);
        operationIs = 61;
        break;
      case 498:
        operation = readNested(r, readRevisionRaise);
        operationIs = 62;
        break;
      case 514:
        operation = readNested(r, readNumbering);
        operationIs = 64;
        break;
      case 522:
        operation = readNested(r, readStoreContent);
        operationIs = 65;
        break;
      case 538:
        operation = readNested(r, readWriteIdentity);
        operationIs = 67;
        break;
      case 554:
        operation = readNested(r, readBackupReport);
        operationIs = 69;
        break;
      case 562:
        operation = readNested(r, readForgetBackup);
        operationIs = 70;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (operationIs === 11)
    return {
      session: sessionValue,
      sequence: sequenceValue,
      acknowledged: acknowledgedValue,
      timeMs: timeMsValue,
      attachment: attachmentValue,
      identities: identitiesValue,
      asWhole: asWholeValue,
      tracksConflicts: tracksConflictsValue,
      boundsSums: boundsSumsValue,
      large: largeValue,
      decided: decidedValue,
      call: callValue,
      identity: identityValue,
      tracksParents: tracksParentsValue,
      dropsInSteps: dropsInStepsValue,
      parsesIpv6: parsesIpv6Value,
      copiesCounters: copiesCountersValue,
      guardsAncestors: guardsAncestorsValue,
      hidesRecords: hidesRecordsValue,
      hasRecipeRules: hasRecipeRulesValue,
      layout: layoutValue,
      set: operation as ISetData,
    } as Partial<ICommand> as ICommand;
  if (operationIs < 40)
    return {
      session: sessionValue,
      sequence: sequenceValue,
      acknowledged: acknowledgedValue,
      timeMs: timeMsValue,
      attachment: attachmentValue,
      identities: identitiesValue,
      asWhole: asWholeValue,
      tracksConflicts: tracksConflictsValue,
      boundsSums: boundsSumsValue,
      large: largeValue,
      decided: decidedValue,
      call: callValue,
      identity: identityValue,
      tracksParents: tracksParentsValue,
      dropsInSteps: dropsInStepsValue,
      parsesIpv6: parsesIpv6Value,
      copiesCounters: copiesCountersValue,
      guardsAncestors: guardsAncestorsValue,
      hidesRecords: hidesRecordsValue,
      hasRecipeRules: hasRecipeRulesValue,
      layout: layoutValue,
      create: operationIs === 10 ? (operation as ICreate) : undefined,
      set: operationIs === 11 ? (operation as ISetData) : undefined,
      delete: operationIs === 12 ? (operation as IDelete) : undefined,
      multi: operationIs === 13 ? (operation as IMulti) : undefined,
      openSession: operationIs === 14 ? (operation as IOpenSession) : undefined,
      closeSession: operationIs === 15 ? (operation as ICloseSession) : undefined,
      expireSessions: operationIs === 16 ? (operation as IExpireSessions) : undefined,
      bootstrap: operationIs === 17 ? (operation as IBootstrap) : undefined,
      applyRemote: operationIs === 18 ? (operation as IApplyRemote) : undefined,
      seedRemote: operationIs === 19 ? (operation as ISeedRemote) : undefined,
      reap: operationIs === 20 ? (operation as IReap) : undefined,
      attachSession: operationIs === 21 ? (operation as IAttachSession) : undefined,
      writeValues: operationIs === 22 ? (operation as IWriteValues) : undefined,
      checkpointLeases: operationIs === 23 ? (operation as ICheckpointLeases) : undefined,
      refuseGrowth: operationIs === 24 ? (operation as IRefuseGrowth) : undefined,
    } as Partial<ICommand> as ICommand;
  return {
    session: sessionValue,
    sequence: sequenceValue,
    acknowledged: acknowledgedValue,
    timeMs: timeMsValue,
    attachment: attachmentValue,
    identities: identitiesValue,
    asWhole: asWholeValue,
    tracksConflicts: tracksConflictsValue,
    boundsSums: boundsSumsValue,
    large: largeValue,
    decided: decidedValue,
    call: callValue,
    identity: identityValue,
    tracksParents: tracksParentsValue,
    dropsInSteps: dropsInStepsValue,
    parsesIpv6: parsesIpv6Value,
    copiesCounters: copiesCountersValue,
    guardsAncestors: guardsAncestorsValue,
    hidesRecords: hidesRecordsValue,
    hasRecipeRules: hasRecipeRulesValue,
    layout: layoutValue,
    create: operationIs === 10 ? (operation as ICreate) : undefined,
    set: operationIs === 11 ? (operation as ISetData) : undefined,
    delete: operationIs === 12 ? (operation as IDelete) : undefined,
    multi: operationIs === 13 ? (operation as IMulti) : undefined,
    openSession: operationIs === 14 ? (operation as IOpenSession) : undefined,
    closeSession: operationIs === 15 ? (operation as ICloseSession) : undefined,
    expireSessions: operationIs === 16 ? (operation as IExpireSessions) : undefined,
    bootstrap: operationIs === 17 ? (operation as IBootstrap) : undefined,
    applyRemote: operationIs === 18 ? (operation as IApplyRemote) : undefined,
    seedRemote: operationIs === 19 ? (operation as ISeedRemote) : undefined,
    reap: operationIs === 20 ? (operation as IReap) : undefined,
    attachSession: operationIs === 21 ? (operation as IAttachSession) : undefined,
    writeValues: operationIs === 22 ? (operation as IWriteValues) : undefined,
    checkpointLeases: operationIs === 23 ? (operation as ICheckpointLeases) : undefined,
    refuseGrowth: operationIs === 24 ? (operation as IRefuseGrowth) : undefined,
    provisional: operationIs === 40 ? (operation as IMultiOperation) : undefined,
    settle: operationIs === 41 ? (operation as ISettleWrites) : undefined,
    setAccess: operationIs === 50 ? (operation as ISetAccess) : undefined,
    forget: operationIs === 42 ? (operation as IForgetDeletions) : undefined,
    provisionalMulti: operationIs === 43 ? (operation as IMulti) : undefined,
    grow: operationIs === 44 ? (operation as IGrowth) : undefined,
    govern: operationIs === 61 ? (operation as IRootAuthority) : undefined,
    raiseRevisions: operationIs === 62 ? (operation as IRevisionRaise) : undefined,
    numbering: operationIs === 64 ? (operation as INumbering) : undefined,
    store: operationIs === 65 ? (operation as IStoreContent) : undefined,
    claimWrite: operationIs === 67 ? (operation as IWriteIdentity) : undefined,
    reportBackup: operationIs === 69 ? (operation as IBackupReport) : undefined,
    forgetBackup: operationIs === 70 ? (operation as IForgetBackup) : undefined,
  };
}

/** What a command of a plain call carries besides its operation. */
export interface IPlainCall {
  /** Digest of the caller's identities and its request ID; empty without a request ID. */
  readonly key: string;
  /** Digest of the operation. */
  readonly fingerprint: string;
  /** Version of the zone table under which the write was accepted. */
  readonly zonesVersion: number;
  /** Asks only for the remembered result. */
  readonly isRecall: boolean;
  /** Session that owns the ephemeral nodes that the write creates, or 0 if none. */
  readonly owner: number;
  /** For `create`: its data is a number that is added to the node, if the node exists. */
  readonly isAddition: boolean;
}
/** Codec of PlainCall. */
export const PlainCall: Codec<IPlainCall> = codec("PlainCall", writePlainCall, readPlainCall);

export function writePlainCall(m: Encodable<IPlainCall>, w: Writer): void {
  if (m.key !== undefined && m.key !== "") {
    w.string(10, m.key);
  }
  if (m.fingerprint !== undefined && m.fingerprint !== "") {
    w.string(18, m.fingerprint);
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    w.uint32(24, m.zonesVersion);
  }
  if (m.isRecall !== undefined && m.isRecall !== false) {
    w.bool(32, m.isRecall);
  }
  if (m.owner !== undefined && m.owner !== 0) {
    w.uint64(40, m.owner);
  }
  if (m.isAddition !== undefined && m.isAddition !== false) {
    w.bool(48, m.isAddition);
  }
}

export function readPlainCall(r: Reader): IPlainCall {
  let keyValue = "";
  let fingerprintValue = "";
  let zonesVersionValue = 0;
  let isRecallValue = false;
  let ownerValue = 0;
  let isAdditionValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        keyValue = readString(r);
        break;
      case 18:
        fingerprintValue = readString(r);
        break;
      case 24:
        zonesVersionValue = r.uint32();
        break;
      case 32:
        isRecallValue = r.uint32() !== 0;
        break;
      case 40:
        ownerValue = readUint64(r);
        break;
      case 48:
        isAdditionValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    key: keyValue,
    fingerprint: fingerprintValue,
    zonesVersion: zonesVersionValue,
    isRecall: isRecallValue,
    owner: ownerValue,
    isAddition: isAdditionValue,
  };
}

/** Deletes the records of continuous backups. */
export interface IForgetBackup {
  /** The backup location, or empty for all. */
  readonly location: string;
}
/** Codec of ForgetBackup. */
export const ForgetBackup: Codec<IForgetBackup> = codec(
  "ForgetBackup",
  writeForgetBackup,
  readForgetBackup,
);

export function writeForgetBackup(m: Encodable<IForgetBackup>, w: Writer): void {
  if (m.location !== undefined && m.location !== "") {
    w.string(10, m.location);
  }
}

export function readForgetBackup(r: Reader): IForgetBackup {
  let locationValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        locationValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { location: locationValue };
}

/** The last report of a continuous backup. */
export interface IBackupRecord {
  /** The report. */
  readonly report: IBackupReport | undefined;
  /** Time of its command, in Unix milliseconds. */
  readonly reportedMs: number;
}
/** Codec of BackupRecord. */
export const BackupRecord: Codec<IBackupRecord> = codec(
  "BackupRecord",
  writeBackupRecord,
  readBackupRecord,
);

export function writeBackupRecord(m: Encodable<IBackupRecord>, w: Writer): void {
  if (m.report !== undefined) {
    const start = w.begin(10);
    writeBackupReport(m.report, w);
    w.end(start);
  }
  if (m.reportedMs !== undefined && m.reportedMs !== 0) {
    w.uint64(16, m.reportedMs);
  }
}

export function readBackupRecord(r: Reader): IBackupRecord {
  let reportValue: IBackupReport | undefined;
  let reportedMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        reportValue = readNested(r, readBackupReport);
        break;
      case 16:
        reportedMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { report: reportValue, reportedMs: reportedMsValue };
}

/** Makes doors report revisions and zxids above another system's, from this entry on. */
export interface IRevisionRaise {
  /** The other system's last revision or zxid. */
  readonly above: number;
}
/** Codec of RevisionRaise. */
export const RevisionRaise: Codec<IRevisionRaise> = codec(
  "RevisionRaise",
  writeRevisionRaise,
  readRevisionRaise,
);

export function writeRevisionRaise(m: Encodable<IRevisionRaise>, w: Writer): void {
  if (m.above !== undefined && m.above !== 0) {
    w.uint64(8, m.above);
  }
}

export function readRevisionRaise(r: Reader): IRevisionRaise {
  let aboveValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        aboveValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { above: aboveValue };
}

/** The position in a root's backend that the tree has reached after a command. */
export interface IDecided {
  /** Name of the root. */
  readonly root: string;
  /** Sequence number of the region's last transaction in the backend. */
  readonly number: number;
  /** Revision of the backend up to which the tree has all changes. */
  readonly revision: number;
  /** Sequence counters of the nodes for which the backend has numbered sequential children. */
  readonly sequences: readonly INextSequence[];
  /** The versions that the backend gave to the nodes that the command writes. */
  readonly versions: readonly INodeVersion[];
}
/** Codec of Decided. */
export const Decided: Codec<IDecided> = codec("Decided", writeDecided, readDecided);

export function writeDecided(m: Encodable<IDecided>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.number !== undefined && m.number !== 0) {
    w.uint64(16, m.number);
  }
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(24, m.revision);
  }
  if (m.sequences !== undefined)
    for (const item of m.sequences) {
      const start = w.begin(34);
      writeNextSequence(item, w);
      w.end(start);
    }
  if (m.versions !== undefined)
    for (const item of m.versions) {
      const start = w.begin(42);
      writeNodeVersion(item, w);
      w.end(start);
    }
}

export function readDecided(r: Reader): IDecided {
  let rootValue = "";
  let numberValue = 0;
  let revisionValue = 0;
  const sequencesValue: INextSequence[] = [];
  const versionsValue: INodeVersion[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 16:
        numberValue = readUint64(r);
        break;
      case 24:
        revisionValue = readUint64(r);
        break;
      case 34:
        sequencesValue.push(readNested(r, readNextSequence));
        break;
      case 42:
        versionsValue.push(readNested(r, readNodeVersion));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    root: rootValue,
    number: numberValue,
    revision: revisionValue,
    sequences: sequencesValue,
    versions: versionsValue,
  };
}

/** The lowest version that a node may have after a write. */
export interface INodeVersion {
  /** Path of the node. */
  readonly path: string;
  /** The version, which is 0 after a creation. */
  readonly version: number;
}
/** Codec of NodeVersion. */
export const NodeVersion: Codec<INodeVersion> = codec(
  "NodeVersion",
  writeNodeVersion,
  readNodeVersion,
);

export function writeNodeVersion(m: Encodable<INodeVersion>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.uint32(16, m.version);
  }
}

export function readNodeVersion(r: Reader): INodeVersion {
  let pathValue = "";
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        versionValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, version: versionValue };
}

/** The lowest sequence number that a node may assign to its next sequential child. */
export interface INextSequence {
  /** Path of the node. */
  readonly path: string;
  /** The lowest assignable sequence number. */
  readonly next: number;
}
/** Codec of NextSequence. */
export const NextSequence: Codec<INextSequence> = codec(
  "NextSequence",
  writeNextSequence,
  readNextSequence,
);

export function writeNextSequence(m: Encodable<INextSequence>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.next !== undefined && m.next !== 0) {
    w.uint64(16, m.next);
  }
}

export function readNextSequence(r: Reader): INextSequence {
  let pathValue = "";
  let nextValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        nextValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, next: nextValue };
}

/** Identifies the store that orders the writes under a root. */
export interface IRootAuthority {
  /** Name of the root. */
  readonly root: string;
  /** The store, its epoch and any operator requests, as JSON. */
  readonly record: string;
  /** See `Decided.number`. Not set in commands. */
  readonly number: number;
  /** See `Decided.revision`. Not set in commands. */
  readonly revision: number;
  /** Commands only: whether another store becomes the authority, which restarts the revisions. */
  readonly isNewEpoch: boolean;
}
/** Codec of RootAuthority. */
export const RootAuthority: Codec<IRootAuthority> = codec(
  "RootAuthority",
  writeRootAuthority,
  readRootAuthority,
);

export function writeRootAuthority(m: Encodable<IRootAuthority>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.record !== undefined && m.record !== "") {
    w.string(18, m.record);
  }
  if (m.number !== undefined && m.number !== 0) {
    w.uint64(24, m.number);
  }
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(32, m.revision);
  }
  if (m.isNewEpoch !== undefined && m.isNewEpoch !== false) {
    w.bool(40, m.isNewEpoch);
  }
}

export function readRootAuthority(r: Reader): IRootAuthority {
  let rootValue = "";
  let recordValue = "";
  let numberValue = 0;
  let revisionValue = 0;
  let isNewEpochValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 18:
        recordValue = readString(r);
        break;
      case 24:
        numberValue = readUint64(r);
        break;
      case 32:
        revisionValue = readUint64(r);
        break;
      case 40:
        isNewEpochValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    root: rootValue,
    record: recordValue,
    number: numberValue,
    revision: revisionValue,
    isNewEpoch: isNewEpochValue,
  };
}

/** Registers regions that joined the platform after bootstrap. */
export interface IGrowth {
  /** Regions that have a regional cluster. Previously registered regions are kept. */
  readonly regions: readonly string[];
  /**
   * The final content of this cluster's zone table, as JSON, when the table is handed over to the
   * global tier. If empty, this cluster keeps the table.
   */
  readonly zones: Uint8Array;
  /** Version of the table that `zones` replaces. The command has no effect if the version differs. */
  readonly version: number;
}
/** Codec of Growth. */
export const Growth: Codec<IGrowth> = codec("Growth", writeGrowth, readGrowth);

export function writeGrowth(m: Encodable<IGrowth>, w: Writer): void {
  if (m.regions !== undefined)
    for (const item of m.regions) {
      w.string(10, item);
    }
  if (m.zones !== undefined && m.zones.length > 0) {
    w.bytes(18, m.zones);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.sint32(24, m.version);
  }
}

export function readGrowth(r: Reader): IGrowth {
  const regionsValue: string[] = [];
  let zonesValue: Uint8Array = EMPTY;
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionsValue.push(readString(r));
        break;
      case 18:
        zonesValue = r.bytes();
        break;
      case 24:
        versionValue = r.sint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { regions: regionsValue, zones: zonesValue, version: versionValue };
}

/** Discards deletions in eventual zones that all regions have seen. */
export interface IForgetDeletions {
  /** For each region, the position up to which every other region has replicated its writes. */
  readonly seen: readonly IPosition[];
  /**
   * Regions that were not consulted because they were unreachable for too long. The command has no
   * effect unless they still are.
   */
  readonly without: readonly string[];
}
/** Codec of ForgetDeletions. */
export const ForgetDeletions: Codec<IForgetDeletions> = codec(
  "ForgetDeletions",
  writeForgetDeletions,
  readForgetDeletions,
);

export function writeForgetDeletions(m: Encodable<IForgetDeletions>, w: Writer): void {
  if (m.seen !== undefined)
    for (const item of m.seen) {
      const start = w.begin(10);
      writePosition(item, w);
      w.end(start);
    }
  if (m.without !== undefined)
    for (const item of m.without) {
      w.string(18, item);
    }
}

export function readForgetDeletions(r: Reader): IForgetDeletions {
  const seenValue: IPosition[] = [];
  const withoutValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        seenValue.push(readNested(r, readPosition));
        break;
      case 18:
        withoutValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { seen: seenValue, without: withoutValue };
}

/** The outcomes of provisional writes. */
export interface ISettleWrites {
  /** One outcome per write. */
  readonly settlements: readonly ISettlement[];
  /** Values that are discarded when the writes are settled, for the conflict journal. */
  readonly losses: readonly ILoss[];
}
/** Codec of SettleWrites. */
export const SettleWrites: Codec<ISettleWrites> = codec(
  "SettleWrites",
  writeSettleWrites,
  readSettleWrites,
);

export function writeSettleWrites(m: Encodable<ISettleWrites>, w: Writer): void {
  if (m.settlements !== undefined)
    for (const item of m.settlements) {
      const start = w.begin(10);
      writeSettlement(item, w);
      w.end(start);
    }
  if (m.losses !== undefined)
    for (const item of m.losses) {
      const start = w.begin(18);
      writeLoss(item, w);
      w.end(start);
    }
}

export function readSettleWrites(r: Reader): ISettleWrites {
  const settlementsValue: ISettlement[] = [];
  const lossesValue: ILoss[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        settlementsValue.push(readNested(r, readSettlement));
        break;
      case 18:
        lossesValue.push(readNested(r, readLoss));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { settlements: settlementsValue, losses: lossesValue };
}

/** The outcome of one provisional write. */
export interface ISettlement {
  /** Index of the write in the region's log. */
  readonly index: number;
  /** The outcome: COMMITTED, MERGED, SUPERSEDED, REJECTED or UNKNOWN. */
  readonly state: string;
  /** Why the write did not take effect as requested. */
  readonly detail: string;
  /** Time of the write that superseded this one, in Unix milliseconds. */
  readonly lostToMs: number;
}
/** Codec of Settlement. */
export const Settlement: Codec<ISettlement> = codec("Settlement", writeSettlement, readSettlement);

export function writeSettlement(m: Encodable<ISettlement>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(18, m.state);
  }
  if (m.detail !== undefined && m.detail !== "") {
    w.string(26, m.detail);
  }
  if (m.lostToMs !== undefined && m.lostToMs !== 0) {
    w.uint64(32, m.lostToMs);
  }
}

export function readSettlement(r: Reader): ISettlement {
  let indexValue = 0;
  let stateValue = "";
  let detailValue = "";
  let lostToMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 18:
        stateValue = readString(r);
        break;
      case 26:
        detailValue = readString(r);
        break;
      case 32:
        lostToMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { index: indexValue, state: stateValue, detail: detailValue, lostToMs: lostToMsValue };
}

/** A write that a region accepted while it was partitioned from the cluster that owns the path. */
export interface IProvisionalWrite {
  /** Index of the write in the region's log. */
  readonly index: number;
  /** Path of the target node. */
  readonly path: string;
  /** Kind of write: create, set or delete. */
  readonly kind: string;
  /** The data to write. */
  readonly data: Uint8Array;
  /** Also creates missing ancestors. */
  readonly parents: boolean;
  /** Version of the node that the write was based on, or -1 if the node did not exist. */
  readonly baseVersion: number;
  /** Data of the node that the write was based on. */
  readonly base: Uint8Array;
  /** Time of the write, in Unix milliseconds. */
  readonly timeMs: number;
  /** PENDING, or the outcome of the write. */
  readonly state: string;
  /** Why the write did not take effect as requested. */
  readonly detail: string;
  /** The remaining operations, if the write is a multi. */
  readonly others: readonly IProvisionalWrite[];
  /** Whether the client specified an expected version. */
  readonly isConditional: boolean;
  /** The ACL of the node at the time of the write. Absent if it had none. */
  readonly access: IAccessList | undefined;
  /** Set if the client has also sent the write to the owner. */
  readonly identity: IWriteIdentity | undefined;
  /** Number of ancestors that the write creates. */
  readonly parentsMade: number;
}
/** Codec of ProvisionalWrite. */
export const ProvisionalWrite: Codec<IProvisionalWrite> = codec(
  "ProvisionalWrite",
  writeProvisionalWrite,
  readProvisionalWrite,
);

export function writeProvisionalWrite(m: Encodable<IProvisionalWrite>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(18, m.path);
  }
  if (m.kind !== undefined && m.kind !== "") {
    w.string(26, m.kind);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(34, m.data);
  }
  if (m.parents !== undefined && m.parents !== false) {
    w.bool(40, m.parents);
  }
  if (m.baseVersion !== undefined && m.baseVersion !== 0) {
    w.sint32(48, m.baseVersion);
  }
  if (m.base !== undefined && m.base.length > 0) {
    w.bytes(58, m.base);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(64, m.timeMs);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(74, m.state);
  }
  if (m.detail !== undefined && m.detail !== "") {
    w.string(82, m.detail);
  }
  if (m.others !== undefined)
    for (const item of m.others) {
      const start = w.begin(90);
      writeProvisionalWrite(item, w);
      w.end(start);
    }
  if (m.isConditional !== undefined && m.isConditional !== false) {
    w.bool(96, m.isConditional);
  }
  if (m.access !== undefined) {
    const start = w.begin(106);
    writeAccessList(m.access, w);
    w.end(start);
  }
  if (m.identity !== undefined) {
    const start = w.begin(114);
    writeWriteIdentity(m.identity, w);
    w.end(start);
  }
  if (m.parentsMade !== undefined && m.parentsMade !== 0) {
    w.uint32(120, m.parentsMade);
  }
}

export function readProvisionalWrite(r: Reader): IProvisionalWrite {
  let indexValue = 0;
  let pathValue = "";
  let kindValue = "";
  let dataValue: Uint8Array = EMPTY;
  let parentsValue = false;
  let baseVersionValue = 0;
  let baseValue: Uint8Array = EMPTY;
  let timeMsValue = 0;
  let stateValue = "";
  let detailValue = "";
  const othersValue: IProvisionalWrite[] = [];
  let isConditionalValue = false;
  let accessValue: IAccessList | undefined;
  let identityValue: IWriteIdentity | undefined;
  let parentsMadeValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 18:
        pathValue = readString(r);
        break;
      case 26:
        kindValue = readString(r);
        break;
      case 34:
        dataValue = r.bytes();
        break;
      case 40:
        parentsValue = r.uint32() !== 0;
        break;
      case 48:
        baseVersionValue = r.sint32();
        break;
      case 58:
        baseValue = r.bytes();
        break;
      case 64:
        timeMsValue = readUint64(r);
        break;
      case 74:
        stateValue = readString(r);
        break;
      case 82:
        detailValue = readString(r);
        break;
      case 90:
        othersValue.push(readNested(r, readProvisionalWrite));
        break;
      case 96:
        isConditionalValue = r.uint32() !== 0;
        break;
      case 106:
        accessValue = readNested(r, readAccessList);
        break;
      case 114:
        identityValue = readNested(r, readWriteIdentity);
        break;
      case 120:
        parentsMadeValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    index: indexValue,
    path: pathValue,
    kind: kindValue,
    data: dataValue,
    parents: parentsValue,
    baseVersion: baseVersionValue,
    base: baseValue,
    timeMs: timeMsValue,
    state: stateValue,
    detail: detailValue,
    others: othersValue,
    isConditional: isConditionalValue,
    access: accessValue,
    identity: identityValue,
    parentsMade: parentsMadeValue,
  };
}

/** An atomic key-value write. Nodes that exist only as parents have no value, and count as absent. */
export interface IWriteValues {
  /** The operations, in order. */
  readonly operations: readonly IValueOperation[];
  /** Applies access rules and access control lists to the command's identities. */
  readonly isForCaller: boolean;
  /** ID of the store whose door sends this, or empty. It is refused once that store is removed. */
  readonly storeId: string;
  /** Prefix of a zone with inner zones, whose last write is recorded from this entry on. */
  readonly notedZone: string;
}
/** Codec of WriteValues. */
export const WriteValues: Codec<IWriteValues> = codec(
  "WriteValues",
  writeWriteValues,
  readWriteValues,
);

export function writeWriteValues(m: Encodable<IWriteValues>, w: Writer): void {
  if (m.operations !== undefined)
    for (const item of m.operations) {
      const start = w.begin(10);
      writeValueOperation(item, w);
      w.end(start);
    }
  if (m.isForCaller !== undefined && m.isForCaller !== false) {
    w.bool(16, m.isForCaller);
  }
  if (m.storeId !== undefined && m.storeId !== "") {
    w.string(26, m.storeId);
  }
  if (m.notedZone !== undefined && m.notedZone !== "") {
    w.string(34, m.notedZone);
  }
}

export function readWriteValues(r: Reader): IWriteValues {
  const operationsValue: IValueOperation[] = [];
  let isForCallerValue = false;
  let storeIdValue = "";
  let notedZoneValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        operationsValue.push(readNested(r, readValueOperation));
        break;
      case 16:
        isForCallerValue = r.uint32() !== 0;
        break;
      case 26:
        storeIdValue = readString(r);
        break;
      case 34:
        notedZoneValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    operations: operationsValue,
    isForCaller: isForCallerValue,
    storeId: storeIdValue,
    notedZone: notedZoneValue,
  };
}

/** One operation of a key-value write. */
export interface IValueOperation {
  /** Writes a value. */
  readonly put: IPutValue | undefined;
  /** Deletes a value, if it exists. */
  readonly clear: IClearValue | undefined;
  /** Deletes the values in the given spans. */
  readonly clearSpans: ISpans | undefined;
  /** Fails if a value has changed. */
  readonly expect: IExpectValue | undefined;
  /** Fails if any value in the given spans has changed. */
  readonly expectSpans: IExpectSpans | undefined;
  /** Deletes all keys in a range. */
  readonly clearKeys: IKeyRange | undefined;
  /** Tests values for the next branch. */
  readonly compare: ICompareValues | undefined;
  /** Chooses which of the following operations apply. */
  readonly branch: IBranchValues | undefined;
  /** Fails the write. */
  readonly abort: IAbortValues | undefined;
}
/** Codec of ValueOperation. */
export const ValueOperation: Codec<IValueOperation> = codec(
  "ValueOperation",
  writeValueOperation,
  readValueOperation,
);

export function writeValueOperation(m: Encodable<IValueOperation>, w: Writer): void {
  if (m.put !== undefined) {
    const start = w.begin(10);
    writePutValue(m.put, w);
    w.end(start);
  }
  if (m.clear !== undefined) {
    const start = w.begin(18);
    writeClearValue(m.clear, w);
    w.end(start);
  }
  if (m.clearSpans !== undefined) {
    const start = w.begin(26);
    writeSpans(m.clearSpans, w);
    w.end(start);
  }
  if (m.expect !== undefined) {
    const start = w.begin(34);
    writeExpectValue(m.expect, w);
    w.end(start);
  }
  if (m.expectSpans !== undefined) {
    const start = w.begin(42);
    writeExpectSpans(m.expectSpans, w);
    w.end(start);
  }
  if (m.clearKeys !== undefined) {
    const start = w.begin(50);
    writeKeyRange(m.clearKeys, w);
    w.end(start);
  }
  if (m.compare !== undefined) {
    const start = w.begin(58);
    writeCompareValues(m.compare, w);
    w.end(start);
  }
  if (m.branch !== undefined) {
    const start = w.begin(66);
    writeBranchValues(m.branch, w);
    w.end(start);
  }
  if (m.abort !== undefined) {
    const start = w.begin(74);
    writeAbortValues(m.abort, w);
    w.end(start);
  }
}

export function readValueOperation(r: Reader): IValueOperation {
  let operationIs = 0;
  let operation: unknown;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        operation = readNested(r, readPutValue);
        operationIs = 1;
        break;
      case 18:
        operation = readNested(r, readClearValue);
        operationIs = 2;
        break;
      case 26:
        operation = readNested(r, readSpans);
        operationIs = 3;
        break;
      case 34:
        operation = readNested(r, readExpectValue);
        operationIs = 4;
        break;
      case 42:
        operation = readNested(r, readExpectSpans);
        operationIs = 5;
        break;
      case 50:
        operation = readNested(r, readKeyRange);
        operationIs = 6;
        break;
      case 58:
        operation = readNested(r, readCompareValues);
        operationIs = 7;
        break;
      case 66:
        operation = readNested(r, readBranchValues);
        operationIs = 8;
        break;
      case 74:
        operation = readNested(r, readAbortValues);
        operationIs = 9;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    put: operationIs === 1 ? (operation as IPutValue) : undefined,
    clear: operationIs === 2 ? (operation as IClearValue) : undefined,
    clearSpans: operationIs === 3 ? (operation as ISpans) : undefined,
    expect: operationIs === 4 ? (operation as IExpectValue) : undefined,
    expectSpans: operationIs === 5 ? (operation as IExpectSpans) : undefined,
    clearKeys: operationIs === 6 ? (operation as IKeyRange) : undefined,
    compare: operationIs === 7 ? (operation as ICompareValues) : undefined,
    branch: operationIs === 8 ? (operation as IBranchValues) : undefined,
    abort: operationIs === 9 ? (operation as IAbortValues) : undefined,
  };
}

/** Fails a key-value write. It stands for a branch that is not valid. */
export type IAbortValues = Readonly<Record<never, never>>;
/** Codec of AbortValues. */
export const AbortValues: Codec<IAbortValues> = codec(
  "AbortValues",
  writeAbortValues,
  readAbortValues,
);

export function writeAbortValues(_m: Encodable<IAbortValues>, _w: Writer): void {}

export function readAbortValues(r: Reader): IAbortValues {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** Tests one value, or all values in a range of keys, before any operation of the write applies. */
export interface ICompareValues {
  /** Absolute path of the value. Empty if `keys` is set. */
  readonly path: string;
  /** The range of keys. */
  readonly keys: IKeyRange | undefined;
  /** What is compared: 0 version, 1 create revision, 2 mod revision, 3 data, 4 lease. */
  readonly target: number;
  /** Sum of the orders that pass: 1 less than the operand, 2 equal, 4 greater. */
  readonly orders: number;
  /** The data, or a signed big-endian integer of 8 bytes. */
  readonly operand: Uint8Array;
}
/** Codec of CompareValues. */
export const CompareValues: Codec<ICompareValues> = codec(
  "CompareValues",
  writeCompareValues,
  readCompareValues,
);

export function writeCompareValues(m: Encodable<ICompareValues>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.keys !== undefined) {
    const start = w.begin(18);
    writeKeyRange(m.keys, w);
    w.end(start);
  }
  if (m.target !== undefined && m.target !== 0) {
    w.uint32(24, m.target);
  }
  if (m.orders !== undefined && m.orders !== 0) {
    w.uint32(32, m.orders);
  }
  if (m.operand !== undefined && m.operand.length > 0) {
    w.bytes(42, m.operand);
  }
}

export function readCompareValues(r: Reader): ICompareValues {
  let pathValue = "";
  let keysValue: IKeyRange | undefined;
  let targetValue = 0;
  let ordersValue = 0;
  let operandValue: Uint8Array = EMPTY;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        keysValue = readNested(r, readKeyRange);
        break;
      case 24:
        targetValue = r.uint32();
        break;
      case 32:
        ordersValue = r.uint32();
        break;
      case 42:
        operandValue = r.bytes();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    keys: keysValue,
    target: targetValue,
    orders: ordersValue,
    operand: operandValue,
  };
}

/**
 * Applies the first group of following operations if all compares since the last branch passed,
 * and the second group otherwise.
 */
export interface IBranchValues {
  /** Number of operations in the first group. */
  readonly successSteps: number;
  /** Number of operations in the second group. */
  readonly failureSteps: number;
}
/** Codec of BranchValues. */
export const BranchValues: Codec<IBranchValues> = codec(
  "BranchValues",
  writeBranchValues,
  readBranchValues,
);

export function writeBranchValues(m: Encodable<IBranchValues>, w: Writer): void {
  if (m.successSteps !== undefined && m.successSteps !== 0) {
    w.uint32(8, m.successSteps);
  }
  if (m.failureSteps !== undefined && m.failureSteps !== 0) {
    w.uint32(16, m.failureSteps);
  }
}

export function readBranchValues(r: Reader): IBranchValues {
  let successStepsValue = 0;
  let failureStepsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        successStepsValue = r.uint32();
        break;
      case 16:
        failureStepsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { successSteps: successStepsValue, failureSteps: failureStepsValue };
}

/** Writes a value, and creates missing ancestors as containers. */
export interface IPutValue {
  /** Absolute path. */
  readonly path: string;
  /** New data. */
  readonly data: Uint8Array;
  /** Keeps the current data. */
  readonly keepData: boolean;
  /** Session that owns the value, or 0 if none. */
  readonly owner: number;
  /** Keeps the current owner. */
  readonly keepOwner: boolean;
}
/** Codec of PutValue. */
export const PutValue: Codec<IPutValue> = codec("PutValue", writePutValue, readPutValue);

export function writePutValue(m: Encodable<IPutValue>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(18, m.data);
  }
  if (m.keepData !== undefined && m.keepData !== false) {
    w.bool(24, m.keepData);
  }
  if (m.owner !== undefined && m.owner !== 0) {
    w.uint64(32, m.owner);
  }
  if (m.keepOwner !== undefined && m.keepOwner !== false) {
    w.bool(40, m.keepOwner);
  }
}

export function readPutValue(r: Reader): IPutValue {
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let keepDataValue = false;
  let ownerValue = 0;
  let keepOwnerValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        dataValue = r.bytes();
        break;
      case 24:
        keepDataValue = r.uint32() !== 0;
        break;
      case 32:
        ownerValue = readUint64(r);
        break;
      case 40:
        keepOwnerValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    data: dataValue,
    keepData: keepDataValue,
    owner: ownerValue,
    keepOwner: keepOwnerValue,
  };
}

/** Deletes a value, if it exists. */
export interface IClearValue {
  /** Absolute path. */
  readonly path: string;
}
/** Codec of ClearValue. */
export const ClearValue: Codec<IClearValue> = codec("ClearValue", writeClearValue, readClearValue);

export function writeClearValue(m: Encodable<IClearValue>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
}

export function readClearValue(r: Reader): IClearValue {
  let pathValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue };
}

/** Fails if a value has changed. */
export interface IExpectValue {
  /** Absolute path. */
  readonly path: string;
  /** Expected log index of the value's last write, or 0 if the value must not exist. */
  readonly mzxid: number;
}
/** Codec of ExpectValue. */
export const ExpectValue: Codec<IExpectValue> = codec(
  "ExpectValue",
  writeExpectValue,
  readExpectValue,
);

export function writeExpectValue(m: Encodable<IExpectValue>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.mzxid !== undefined && m.mzxid !== 0) {
    w.uint64(16, m.mzxid);
  }
}

export function readExpectValue(r: Reader): IExpectValue {
  let pathValue = "";
  let mzxidValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        mzxidValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, mzxid: mzxidValue };
}

/** A range of a node's children, by name. */
export interface ISpan {
  /** Path of the parent. */
  readonly parent: string;
  /** First name of the range. If empty, the range starts at the first child. */
  readonly from: string;
  /** End of the range, exclusive. If empty, the range extends to the last child. */
  readonly to: string;
  /** Includes the descendants of the children. */
  readonly deep: boolean;
}
/** Codec of Span. */
export const Span: Codec<ISpan> = codec("Span", writeSpan, readSpan);

export function writeSpan(m: Encodable<ISpan>, w: Writer): void {
  if (m.parent !== undefined && m.parent !== "") {
    w.string(10, m.parent);
  }
  if (m.from !== undefined && m.from !== "") {
    w.string(18, m.from);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(26, m.to);
  }
  if (m.deep !== undefined && m.deep !== false) {
    w.bool(32, m.deep);
  }
}

export function readSpan(r: Reader): ISpan {
  let parentValue = "";
  let fromValue = "";
  let toValue = "";
  let deepValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        parentValue = readString(r);
        break;
      case 18:
        fromValue = readString(r);
        break;
      case 26:
        toValue = readString(r);
        break;
      case 32:
        deepValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { parent: parentValue, from: fromValue, to: toValue, deep: deepValue };
}

/** The keys of an etcd door in the range `[from, to)`. */
export interface IKeyRange {
  /** Root of the door. */
  readonly root: string;
  /** First key. */
  readonly from: Uint8Array;
  /** End of the range, exclusive. If empty, the range is unbounded. */
  readonly to: Uint8Array;
}
/** Codec of KeyRange. */
export const KeyRange: Codec<IKeyRange> = codec("KeyRange", writeKeyRange, readKeyRange);

export function writeKeyRange(m: Encodable<IKeyRange>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.from !== undefined && m.from.length > 0) {
    w.bytes(18, m.from);
  }
  if (m.to !== undefined && m.to.length > 0) {
    w.bytes(26, m.to);
  }
}

export function readKeyRange(r: Reader): IKeyRange {
  let rootValue = "";
  let fromValue: Uint8Array = EMPTY;
  let toValue: Uint8Array = EMPTY;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 18:
        fromValue = r.bytes();
        break;
      case 26:
        toValue = r.bytes();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { root: rootValue, from: fromValue, to: toValue };
}

/** A list of spans. */
export interface ISpans {
  /** The spans, in order. */
  readonly spans: readonly ISpan[];
}
/** Codec of Spans. */
export const Spans: Codec<ISpans> = codec("Spans", writeSpans, readSpans);

export function writeSpans(m: Encodable<ISpans>, w: Writer): void {
  if (m.spans !== undefined)
    for (const item of m.spans) {
      const start = w.begin(10);
      writeSpan(item, w);
      w.end(start);
    }
}

export function readSpans(r: Reader): ISpans {
  const spansValue: ISpan[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        spansValue.push(readNested(r, readSpan));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { spans: spansValue };
}

/** Fails if any value in the given spans has changed. */
export interface IExpectSpans {
  /** The spans, in order. */
  readonly spans: readonly ISpan[];
  /** Expected number of values. */
  readonly count: number;
  /** Expected highest log index among the last writes of the values. */
  readonly newest: number;
}
/** Codec of ExpectSpans. */
export const ExpectSpans: Codec<IExpectSpans> = codec(
  "ExpectSpans",
  writeExpectSpans,
  readExpectSpans,
);

export function writeExpectSpans(m: Encodable<IExpectSpans>, w: Writer): void {
  if (m.spans !== undefined)
    for (const item of m.spans) {
      const start = w.begin(10);
      writeSpan(item, w);
      w.end(start);
    }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(16, m.count);
  }
  if (m.newest !== undefined && m.newest !== 0) {
    w.uint64(24, m.newest);
  }
}

export function readExpectSpans(r: Reader): IExpectSpans {
  const spansValue: ISpan[] = [];
  let countValue = 0;
  let newestValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        spansValue.push(readNested(r, readSpan));
        break;
      case 16:
        countValue = readUint64(r);
        break;
      case 24:
        newestValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { spans: spansValue, count: countValue, newest: newestValue };
}

/** Opens a session. */
export interface IOpenSession {
  /** Session ID, chosen by the client. */
  readonly session: number;
  /** Secret that proves ownership of the session. */
  readonly secret: Uint8Array;
  /** The granted session timeout. */
  readonly timeoutMs: number;
  /** Root of the store whose client has the session, or empty. */
  readonly store: string;
  /** Whether the session comes with its store from another home. */
  readonly isArriving: boolean;
  /** The checkpoint of an arriving lease. See `LeaseCheckpoint.silent_ms`. */
  readonly silentMs: number;
  /** Whether the lease is also recorded as a node of its store. */
  readonly isRecorded: boolean;
  /** ID of the store whose door sends this, or empty. It is refused once that store is removed. */
  readonly storeId: string;
}
/** Codec of OpenSession. */
export const OpenSession: Codec<IOpenSession> = codec(
  "OpenSession",
  writeOpenSession,
  readOpenSession,
);

export function writeOpenSession(m: Encodable<IOpenSession>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.secret !== undefined && m.secret.length > 0) {
    w.bytes(18, m.secret);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(24, m.timeoutMs);
  }
  if (m.store !== undefined && m.store !== "") {
    w.string(34, m.store);
  }
  if (m.isArriving !== undefined && m.isArriving !== false) {
    w.bool(40, m.isArriving);
  }
  if (m.silentMs !== undefined && m.silentMs !== 0) {
    w.uint32(48, m.silentMs);
  }
  if (m.isRecorded !== undefined && m.isRecorded !== false) {
    w.bool(56, m.isRecorded);
  }
  if (m.storeId !== undefined && m.storeId !== "") {
    w.string(66, m.storeId);
  }
}

export function readOpenSession(r: Reader): IOpenSession {
  let sessionValue = 0;
  let secretValue: Uint8Array = EMPTY;
  let timeoutMsValue = 0;
  let storeValue = "";
  let isArrivingValue = false;
  let silentMsValue = 0;
  let isRecordedValue = false;
  let storeIdValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 18:
        secretValue = r.bytes();
        break;
      case 24:
        timeoutMsValue = r.uint32();
        break;
      case 34:
        storeValue = readString(r);
        break;
      case 40:
        isArrivingValue = r.uint32() !== 0;
        break;
      case 48:
        silentMsValue = r.uint32();
        break;
      case 56:
        isRecordedValue = r.uint32() !== 0;
        break;
      case 66:
        storeIdValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    session: sessionValue,
    secret: secretValue,
    timeoutMs: timeoutMsValue,
    store: storeValue,
    isArriving: isArrivingValue,
    silentMs: silentMsValue,
    isRecorded: isRecordedValue,
    storeId: storeIdValue,
  };
}

/** Attaches a session to another stream. Has no effect if the session does not exist. */
export interface IAttachSession {
  /** ID of the session. */
  readonly session: number;
  /** The client's attachment number, or 0 if the client does not count attachments. */
  readonly attachment: number;
  /** Random number by which the stream's server recognizes its own command. */
  readonly ticket: number;
  /** A cluster at which the session now has a branch, or empty for none. */
  readonly branch: string;
}
/** Codec of AttachSession. */
export const AttachSession: Codec<IAttachSession> = codec(
  "AttachSession",
  writeAttachSession,
  readAttachSession,
);

export function writeAttachSession(m: Encodable<IAttachSession>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.attachment !== undefined && m.attachment !== 0) {
    w.uint64(16, m.attachment);
  }
  if (m.ticket !== undefined && m.ticket !== 0) {
    w.uint64(24, m.ticket);
  }
  if (m.branch !== undefined && m.branch !== "") {
    w.string(34, m.branch);
  }
}

export function readAttachSession(r: Reader): IAttachSession {
  let sessionValue = 0;
  let attachmentValue = 0;
  let ticketValue = 0;
  let branchValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 16:
        attachmentValue = readUint64(r);
        break;
      case 24:
        ticketValue = readUint64(r);
        break;
      case 34:
        branchValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    session: sessionValue,
    attachment: attachmentValue,
    ticket: ticketValue,
    branch: branchValue,
  };
}

/** Ends a session. */
export interface ICloseSession {
  /** ID of the session. */
  readonly session: number;
  /** For a door's client: deletes all ephemeral nodes in this command, regardless of their number. */
  readonly isWhole: boolean;
}
/** Codec of CloseSession. */
export const CloseSession: Codec<ICloseSession> = codec(
  "CloseSession",
  writeCloseSession,
  readCloseSession,
);

export function writeCloseSession(m: Encodable<ICloseSession>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.isWhole !== undefined && m.isWhole !== false) {
    w.bool(16, m.isWhole);
  }
}

export function readCloseSession(r: Reader): ICloseSession {
  let sessionValue = 0;
  let isWholeValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 16:
        isWholeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { session: sessionValue, isWhole: isWholeValue };
}

/** Expires sessions that have timed out. Only the leader of `term` may issue this command. */
export interface IExpireSessions {
  /** IDs of the sessions. */
  readonly sessions: readonly number[];
  /** Term of the proposing leader. The command has no effect in any other term. */
  readonly term: number;
  /** See `CloseSession.is_whole`. */
  readonly isWhole: boolean;
}
/** Codec of ExpireSessions. */
export const ExpireSessions: Codec<IExpireSessions> = codec(
  "ExpireSessions",
  writeExpireSessions,
  readExpireSessions,
);

export function writeExpireSessions(m: Encodable<IExpireSessions>, w: Writer): void {
  if (m.sessions !== undefined && m.sessions.length > 0) {
    w.packed(10, m.sessions);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(16, m.term);
  }
  if (m.isWhole !== undefined && m.isWhole !== false) {
    w.bool(24, m.isWhole);
  }
}

export function readExpireSessions(r: Reader): IExpireSessions {
  const sessionsValue: number[] = [];
  let termValue = 0;
  let isWholeValue = false;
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
        termValue = readUint64(r);
        break;
      case 24:
        isWholeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sessions: sessionsValue, term: termValue, isWhole: isWholeValue };
}

/** Records the time since each lease was last renewed, so that the next leader continues from there. */
export interface ICheckpointLeases {
  /** One checkpoint per lease. */
  readonly leases: readonly ILeaseCheckpoint[];
}
/** Codec of CheckpointLeases. */
export const CheckpointLeases: Codec<ICheckpointLeases> = codec(
  "CheckpointLeases",
  writeCheckpointLeases,
  readCheckpointLeases,
);

export function writeCheckpointLeases(m: Encodable<ICheckpointLeases>, w: Writer): void {
  if (m.leases !== undefined)
    for (const item of m.leases) {
      const start = w.begin(10);
      writeLeaseCheckpoint(item, w);
      w.end(start);
    }
}

export function readCheckpointLeases(r: Reader): ICheckpointLeases {
  const leasesValue: ILeaseCheckpoint[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        leasesValue.push(readNested(r, readLeaseCheckpoint));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { leases: leasesValue };
}

/** Rejects a session's write, unless the write has already been applied. */
export interface IRefuseGrowth {
  /** Describes the cause. */
  readonly message: string;
  /** Name of the error code. If empty, the code is QUOTA_EXCEEDED, for a full disk or full memory. */
  readonly code: string;
}
/** Codec of RefuseGrowth. */
export const RefuseGrowth: Codec<IRefuseGrowth> = codec(
  "RefuseGrowth",
  writeRefuseGrowth,
  readRefuseGrowth,
);

export function writeRefuseGrowth(m: Encodable<IRefuseGrowth>, w: Writer): void {
  if (m.message !== undefined && m.message !== "") {
    w.string(10, m.message);
  }
  if (m.code !== undefined && m.code !== "") {
    w.string(18, m.code);
  }
}

export function readRefuseGrowth(r: Reader): IRefuseGrowth {
  let messageValue = "";
  let codeValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        messageValue = readString(r);
        break;
      case 18:
        codeValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { message: messageValue, code: codeValue };
}

/** The time since one lease was last renewed. */
export interface ILeaseCheckpoint {
  /** ID of the lease's session. */
  readonly session: number;
  /** Time since the last renewal, or 0 if the lease has just been renewed. */
  readonly silentMs: number;
}
/** Codec of LeaseCheckpoint. */
export const LeaseCheckpoint: Codec<ILeaseCheckpoint> = codec(
  "LeaseCheckpoint",
  writeLeaseCheckpoint,
  readLeaseCheckpoint,
);

export function writeLeaseCheckpoint(m: Encodable<ILeaseCheckpoint>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.silentMs !== undefined && m.silentMs !== 0) {
    w.uint32(16, m.silentMs);
  }
}

export function readLeaseCheckpoint(r: Reader): ILeaseCheckpoint {
  let sessionValue = 0;
  let silentMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 16:
        silentMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { session: sessionValue, silentMs: silentMsValue };
}

/** Deletes expired nodes. Each is deleted only if it is still unchanged and childless. */
export interface IReap {
  /** Paths of the nodes. */
  readonly paths: readonly string[];
}
/** Codec of Reap. */
export const Reap: Codec<IReap> = codec("Reap", writeReap, readReap);

export function writeReap(m: Encodable<IReap>, w: Writer): void {
  if (m.paths !== undefined)
    for (const item of m.paths) {
      w.string(10, item);
    }
}

export function readReap(r: Reader): IReap {
  const pathsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { paths: pathsValue };
}

/** Bootstraps the cluster. This is the first command in its log. */
export interface IBootstrap {
  /** Name of the cluster. */
  readonly cluster: string;
  /** All regions that have a regional cluster, sorted. */
  readonly regions: readonly string[];
  /** The zone table, as JSON. */
  readonly zones: Uint8Array;
  /** Whether the cluster is a group other than the global tier. */
  readonly isGroup: boolean;
}
/** Codec of Bootstrap. */
export const Bootstrap: Codec<IBootstrap> = codec("Bootstrap", writeBootstrap, readBootstrap);

export function writeBootstrap(m: Encodable<IBootstrap>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.regions !== undefined)
    for (const item of m.regions) {
      w.string(18, item);
    }
  if (m.zones !== undefined && m.zones.length > 0) {
    w.bytes(26, m.zones);
  }
  if (m.isGroup !== undefined && m.isGroup !== false) {
    w.bool(32, m.isGroup);
  }
}

export function readBootstrap(r: Reader): IBootstrap {
  let clusterValue = "";
  const regionsValue: string[] = [];
  let zonesValue: Uint8Array = EMPTY;
  let isGroupValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 18:
        regionsValue.push(readString(r));
        break;
      case 26:
        zonesValue = r.bytes();
        break;
      case 32:
        isGroupValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue, regions: regionsValue, zones: zonesValue, isGroup: isGroupValue };
}

/** The time and region of a write in an eventual zone. */
export interface IStamp {
  /** Physical part of the hybrid logical clock, in milliseconds. */
  readonly ms: number;
  /** Logical part of the hybrid logical clock. */
  readonly counter: number;
  /** Region that wrote the value. */
  readonly region: string;
}
/** Codec of Stamp. */
export const Stamp: Codec<IStamp> = codec("Stamp", writeStamp, readStamp);

export function writeStamp(m: Encodable<IStamp>, w: Writer): void {
  if (m.ms !== undefined && m.ms !== 0) {
    w.uint64(8, m.ms);
  }
  if (m.counter !== undefined && m.counter !== 0) {
    w.uint32(16, m.counter);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(26, m.region);
  }
}

export function readStamp(r: Reader): IStamp {
  let msValue = 0;
  let counterValue = 0;
  let regionValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        msValue = readUint64(r);
        break;
      case 16:
        counterValue = r.uint32();
        break;
      case 26:
        regionValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { ms: msValue, counter: counterValue, region: regionValue };
}

/** A change to one node. */
export interface IChange {
  /** Kind of change. */
  readonly kind: number;
  /** Path of the affected node. */
  readonly path: string;
  /** Data after the change. */
  readonly data: Uint8Array;
  /** Stat after the change. */
  readonly stat: IStat | undefined;
  /** Stamp of the write. Set only in eventual zones. */
  readonly stamp: IStamp | undefined;
  /** Mode of a created node. */
  readonly mode: number;
  /** Time to live, for the TTL modes. */
  readonly ttlMs: number;
  /** The state that `data` is derived from, in eventual zones that merge concurrent writes. */
  readonly merged: IReplicatedValue | undefined;
  /** The node's access control list. Absent if the node is unrestricted. */
  readonly access: IAccessList | undefined;
  /** Whether the node's data is null. */
  readonly isNull: boolean;
  /**
   * Only for backups: the index of the producer's log at which an etcd key with another home was
   * created.
   */
  readonly createdRevision: number;
  /** Like `created_revision`, for the key's last write. */
  readonly modifiedRevision: number;
  /** The node's next sequence number, less the one that its Stat implies. */
  readonly sequenceOffset: number;
}
/** Codec of Change. */
export const Change: Codec<IChange> = codec("Change", writeChange, readChange);

export function writeChange(m: Encodable<IChange>, w: Writer): void {
  if (m.kind !== undefined && m.kind !== 0) {
    w.uint32(8, m.kind);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(18, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(26, m.data);
  }
  if (m.stat !== undefined) {
    const start = w.begin(34);
    writeStat(m.stat, w);
    w.end(start);
  }
  if (m.stamp !== undefined) {
    const start = w.begin(42);
    writeStamp(m.stamp, w);
    w.end(start);
  }
  if (m.mode !== undefined && m.mode !== 0) {
    w.uint32(48, m.mode);
  }
  if (m.ttlMs !== undefined && m.ttlMs !== 0) {
    w.uint64(56, m.ttlMs);
  }
  if (m.merged !== undefined) {
    const start = w.begin(66);
    writeReplicatedValue(m.merged, w);
    w.end(start);
  }
  if (m.access !== undefined) {
    const start = w.begin(162);
    writeAccessList(m.access, w);
    w.end(start);
  }
  if (m.isNull !== undefined && m.isNull !== false) {
    w.bool(168, m.isNull);
  }
  if (m.createdRevision !== undefined && m.createdRevision !== 0) {
    w.uint64(176, m.createdRevision);
  }
  if (m.modifiedRevision !== undefined && m.modifiedRevision !== 0) {
    w.uint64(184, m.modifiedRevision);
  }
  if (m.sequenceOffset !== undefined && m.sequenceOffset !== 0) {
    w.sint64(192, m.sequenceOffset);
  }
}

export function readChange(r: Reader): IChange {
  let kindValue = 0;
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let statValue: IStat | undefined;
  let stampValue: IStamp | undefined;
  let modeValue = 0;
  let ttlMsValue = 0;
  let mergedValue: IReplicatedValue | undefined;
  let accessValue: IAccessList | undefined;
  let isNullValue = false;
  let createdRevisionValue = 0;
  let modifiedRevisionValue = 0;
  let sequenceOffsetValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        kindValue = r.uint32();
        break;
      case 18:
        pathValue = readString(r);
        break;
      case 26:
        dataValue = r.bytes();
        break;
      case 34:
        statValue = readNested(r, readStat);
        break;
      case 42:
        stampValue = readNested(r, readStamp);
        break;
      case 48:
        modeValue = r.uint32();
        break;
      case 56:
        ttlMsValue = readUint64(r);
        break;
      case 66:
        mergedValue = readNested(r, readReplicatedValue);
        break;
      case 162:
        accessValue = readNested(r, readAccessList);
        break;
      case 168:
        isNullValue = r.uint32() !== 0;
        break;
      case 176:
        createdRevisionValue = readUint64(r);
        break;
      case 184:
        modifiedRevisionValue = readUint64(r);
        break;
      case 192:
        sequenceOffsetValue = readSint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    kind: kindValue,
    path: pathValue,
    data: dataValue,
    stat: statValue,
    stamp: stampValue,
    mode: modeValue,
    ttlMs: ttlMsValue,
    merged: mergedValue,
    access: accessValue,
    isNull: isNullValue,
    createdRevision: createdRevisionValue,
    modifiedRevision: modifiedRevisionValue,
    sequenceOffset: sequenceOffsetValue,
  };
}

/** The state of a node that several regions write concurrently. Any two states can be merged. */
export interface IReplicatedValue {
  /** All writes that the state includes, even those since overwritten or deleted. */
  readonly seen: readonly IVectorEntry[];
  /** The highest stamp among the included writes. */
  readonly latest: IStamp | undefined;
  /** Values that no included write has replaced. */
  readonly versions: readonly IVersion[];
  /** For counters: the amount that each region has added. */
  readonly tallies: readonly ITally[];
  /** Deletions that no included write has replaced, under policies that choose one value. They have no key and no data. */
  readonly deletions: readonly IVersion[];
  /** The regions that have written since the node was created. */
  readonly authors: readonly IAuthor[];
}
/** Codec of ReplicatedValue. */
export const ReplicatedValue: Codec<IReplicatedValue> = codec(
  "ReplicatedValue",
  writeReplicatedValue,
  readReplicatedValue,
);

export function writeReplicatedValue(m: Encodable<IReplicatedValue>, w: Writer): void {
  if (m.seen !== undefined)
    for (const item of m.seen) {
      const start = w.begin(10);
      writeVectorEntry(item, w);
      w.end(start);
    }
  if (m.latest !== undefined) {
    const start = w.begin(18);
    writeStamp(m.latest, w);
    w.end(start);
  }
  if (m.versions !== undefined)
    for (const item of m.versions) {
      const start = w.begin(26);
      writeVersion(item, w);
      w.end(start);
    }
  if (m.tallies !== undefined)
    for (const item of m.tallies) {
      const start = w.begin(34);
      writeTally(item, w);
      w.end(start);
    }
  if (m.deletions !== undefined)
    for (const item of m.deletions) {
      const start = w.begin(42);
      writeVersion(item, w);
      w.end(start);
    }
  if (m.authors !== undefined)
    for (const item of m.authors) {
      const start = w.begin(50);
      writeAuthor(item, w);
      w.end(start);
    }
}

export function readReplicatedValue(r: Reader): IReplicatedValue {
  const seenValue: IVectorEntry[] = [];
  let latestValue: IStamp | undefined;
  const versionsValue: IVersion[] = [];
  const talliesValue: ITally[] = [];
  const deletionsValue: IVersion[] = [];
  const authorsValue: IAuthor[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        seenValue.push(readNested(r, readVectorEntry));
        break;
      case 18:
        latestValue = readNested(r, readStamp);
        break;
      case 26:
        versionsValue.push(readNested(r, readVersion));
        break;
      case 34:
        talliesValue.push(readNested(r, readTally));
        break;
      case 42:
        deletionsValue.push(readNested(r, readVersion));
        break;
      case 50:
        authorsValue.push(readNested(r, readAuthor));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    seen: seenValue,
    latest: latestValue,
    versions: versionsValue,
    tallies: talliesValue,
    deletions: deletionsValue,
    authors: authorsValue,
  };
}

/** A summary of one region's writes to a node. */
export interface IAuthor {
  /** Name of the region. */
  readonly region: string;
  /** Sequence number of the region's last write. */
  readonly count: number;
  /** Number of writes by the region. The sum over all regions is the node's version. */
  readonly writes: number;
  /** The zxid of the node's creation, as known to the region at its last write. */
  readonly czxid: number;
  /** The node's creation time, as known to the region at its last write. */
  readonly ctimeMs: number;
}
/** Codec of Author. */
export const Author: Codec<IAuthor> = codec("Author", writeAuthor, readAuthor);

export function writeAuthor(m: Encodable<IAuthor>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(16, m.count);
  }
  if (m.writes !== undefined && m.writes !== 0) {
    w.uint64(24, m.writes);
  }
  if (m.czxid !== undefined && m.czxid !== 0) {
    w.uint64(32, m.czxid);
  }
  if (m.ctimeMs !== undefined && m.ctimeMs !== 0) {
    w.uint64(40, m.ctimeMs);
  }
}

export function readAuthor(r: Reader): IAuthor {
  let regionValue = "";
  let countValue = 0;
  let writesValue = 0;
  let czxidValue = 0;
  let ctimeMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 16:
        countValue = readUint64(r);
        break;
      case 24:
        writesValue = readUint64(r);
        break;
      case 32:
        czxidValue = readUint64(r);
        break;
      case 40:
        ctimeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    region: regionValue,
    count: countValue,
    writes: writesValue,
    czxid: czxidValue,
    ctimeMs: ctimeMsValue,
  };
}

/** One value that a region wrote. */
export interface IVersion {
  /** Time and region of the write. */
  readonly stamp: IStamp | undefined;
  /** Sequence number of the write in its region. */
  readonly count: number;
  /** The set element or map field, as JSON. Empty if the value is for the node itself. */
  readonly key: string;
  /** Value of a field, as JSON. */
  readonly text: string;
  /** Value of the node. */
  readonly data: Uint8Array;
}
/** Codec of Version. */
export const Version: Codec<IVersion> = codec("Version", writeVersion, readVersion);

export function writeVersion(m: Encodable<IVersion>, w: Writer): void {
  if (m.stamp !== undefined) {
    const start = w.begin(10);
    writeStamp(m.stamp, w);
    w.end(start);
  }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(16, m.count);
  }
  if (m.key !== undefined && m.key !== "") {
    w.string(26, m.key);
  }
  if (m.text !== undefined && m.text !== "") {
    w.string(34, m.text);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(42, m.data);
  }
}

export function readVersion(r: Reader): IVersion {
  let stampValue: IStamp | undefined;
  let countValue = 0;
  let keyValue = "";
  let textValue = "";
  let dataValue: Uint8Array = EMPTY;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        stampValue = readNested(r, readStamp);
        break;
      case 16:
        countValue = readUint64(r);
        break;
      case 26:
        keyValue = readString(r);
        break;
      case 34:
        textValue = readString(r);
        break;
      case 42:
        dataValue = r.bytes();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { stamp: stampValue, count: countValue, key: keyValue, text: textValue, data: dataValue };
}

/** The amount that one region has added to a counter. */
export interface ITally {
  /** Name of the region. */
  readonly region: string;
  /** Sequence number of the region's last write to the counter. */
  readonly count: number;
  /** Net amount that the region has added, if it is positive. */
  readonly plus: number;
  /** Net amount that the region has subtracted, if it has subtracted more than it has added. */
  readonly minus: number;
  /** The `count` observed by the last deletion. */
  readonly deletedCount: number;
  /** The `plus` observed by the last deletion. */
  readonly deletedPlus: number;
  /** The `minus` observed by the last deletion. */
  readonly deletedMinus: number;
  /** Number of the write that started the sum. Deletions that saw only earlier writes are ignored. */
  readonly since: number;
}
/** Codec of Tally. */
export const Tally: Codec<ITally> = codec("Tally", writeTally, readTally);

export function writeTally(m: Encodable<ITally>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(16, m.count);
  }
  if (m.plus !== undefined && m.plus !== 0) {
    w.uint64(24, m.plus);
  }
  if (m.minus !== undefined && m.minus !== 0) {
    w.uint64(32, m.minus);
  }
  if (m.deletedCount !== undefined && m.deletedCount !== 0) {
    w.uint64(40, m.deletedCount);
  }
  if (m.deletedPlus !== undefined && m.deletedPlus !== 0) {
    w.uint64(48, m.deletedPlus);
  }
  if (m.deletedMinus !== undefined && m.deletedMinus !== 0) {
    w.uint64(56, m.deletedMinus);
  }
  if (m.since !== undefined && m.since !== 0) {
    w.uint64(64, m.since);
  }
}

export function readTally(r: Reader): ITally {
  let regionValue = "";
  let countValue = 0;
  let plusValue = 0;
  let minusValue = 0;
  let deletedCountValue = 0;
  let deletedPlusValue = 0;
  let deletedMinusValue = 0;
  let sinceValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 16:
        countValue = readUint64(r);
        break;
      case 24:
        plusValue = readUint64(r);
        break;
      case 32:
        minusValue = readUint64(r);
        break;
      case 40:
        deletedCountValue = readUint64(r);
        break;
      case 48:
        deletedPlusValue = readUint64(r);
        break;
      case 56:
        deletedMinusValue = readUint64(r);
        break;
      case 64:
        sinceValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    region: regionValue,
    count: countValue,
    plus: plusValue,
    minus: minusValue,
    deletedCount: deletedCountValue,
    deletedPlus: deletedPlusValue,
    deletedMinus: deletedMinusValue,
    since: sinceValue,
  };
}

/** A value that lost to a concurrent write. */
export interface ILoss {
  /** ID of the value, which is the same in all regions. */
  readonly id: string;
  /** Path of the node that the value was written to. */
  readonly path: string;
  /** The value. */
  readonly data: Uint8Array;
  /** Time and region of the write. */
  readonly stamp: IStamp | undefined;
  /** Why the value lost. */
  readonly reason: string;
  /** Time and region of the winning write. */
  readonly lostTo: IStamp | undefined;
  /** Whether the losing write was a deletion. */
  readonly isDeletion: boolean;
  /** The ACL that guarded the value. Absent if there was none. */
  readonly access: IAccessList | undefined;
  /** Whether older values were dropped to make room. */
  readonly followsDropped: boolean;
}
/** Codec of Loss. */
export const Loss: Codec<ILoss> = codec("Loss", writeLoss, readLoss);

export function writeLoss(m: Encodable<ILoss>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(18, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(26, m.data);
  }
  if (m.stamp !== undefined) {
    const start = w.begin(34);
    writeStamp(m.stamp, w);
    w.end(start);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(42, m.reason);
  }
  if (m.lostTo !== undefined) {
    const start = w.begin(50);
    writeStamp(m.lostTo, w);
    w.end(start);
  }
  if (m.isDeletion !== undefined && m.isDeletion !== false) {
    w.bool(56, m.isDeletion);
  }
  if (m.access !== undefined) {
    const start = w.begin(66);
    writeAccessList(m.access, w);
    w.end(start);
  }
  if (m.followsDropped !== undefined && m.followsDropped !== false) {
    w.bool(72, m.followsDropped);
  }
}

export function readLoss(r: Reader): ILoss {
  let idValue = "";
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let stampValue: IStamp | undefined;
  let reasonValue = "";
  let lostToValue: IStamp | undefined;
  let isDeletionValue = false;
  let accessValue: IAccessList | undefined;
  let followsDroppedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 18:
        pathValue = readString(r);
        break;
      case 26:
        dataValue = r.bytes();
        break;
      case 34:
        stampValue = readNested(r, readStamp);
        break;
      case 42:
        reasonValue = readString(r);
        break;
      case 50:
        lostToValue = readNested(r, readStamp);
        break;
      case 56:
        isDeletionValue = r.uint32() !== 0;
        break;
      case 66:
        accessValue = readNested(r, readAccessList);
        break;
      case 72:
        followsDroppedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    id: idValue,
    path: pathValue,
    data: dataValue,
    stamp: stampValue,
    reason: reasonValue,
    lostTo: lostToValue,
    isDeletion: isDeletionValue,
    access: accessValue,
    followsDropped: followsDroppedValue,
  };
}

/** All changes at one log index of one cluster. */
export interface ITransaction {
  /**
   * Log index in the origin cluster. 0 marks the differences that a new copy of the origin has
   * brought, which stand for any number of its transactions.
   */
  readonly index: number;
  /** Cluster in which the transaction originated. */
  readonly origin: string;
  /** Incarnation of the origin cluster. */
  readonly incarnation: number;
  /** Time in Unix milliseconds, by the clock of the server that accepted the write. */
  readonly timeMs: number;
  /** The changes, in order. */
  readonly changes: readonly IChange[];
}
/** Codec of Transaction. */
export const Transaction: Codec<ITransaction> = codec(
  "Transaction",
  writeTransaction,
  readTransaction,
);

export function writeTransaction(m: Encodable<ITransaction>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.origin !== undefined && m.origin !== "") {
    w.string(18, m.origin);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(24, m.incarnation);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(32, m.timeMs);
  }
  if (m.changes !== undefined)
    for (const item of m.changes) {
      const start = w.begin(42);
      writeChange(item, w);
      w.end(start);
    }
}

export function readTransaction(r: Reader): ITransaction {
  let indexValue = 0;
  let originValue = "";
  let incarnationValue = 0;
  let timeMsValue = 0;
  const changesValue: IChange[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 18:
        originValue = readString(r);
        break;
      case 24:
        incarnationValue = readUint64(r);
        break;
      case 32:
        timeMsValue = readUint64(r);
        break;
      case 42:
        changesValue.push(readNested(r, readChange));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    index: indexValue,
    origin: originValue,
    incarnation: incarnationValue,
    timeMs: timeMsValue,
    changes: changesValue,
  };
}

/** Applies changes from another cluster, exactly once. */
export interface IApplyRemote {
  /** Cluster in which the changes originated. */
  readonly origin: string;
  /** Incarnation of the origin cluster. */
  readonly incarnation: number;
  /** The origin's index that must already have been applied. Otherwise the command has no effect. */
  readonly from: number;
  /** The origin's index up to which this command applies all changes. */
  readonly to: number;
  /** The transactions, in order. */
  readonly transactions: readonly ITransaction[];
  /** A part of a range, as it was at `to`. It is applied after the transactions. */
  readonly range: IRangePart | undefined;
}
/** Codec of ApplyRemote. */
export const ApplyRemote: Codec<IApplyRemote> = codec(
  "ApplyRemote",
  writeApplyRemote,
  readApplyRemote,
);

export function writeApplyRemote(m: Encodable<IApplyRemote>, w: Writer): void {
  if (m.origin !== undefined && m.origin !== "") {
    w.string(10, m.origin);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.from !== undefined && m.from !== 0) {
    w.uint64(24, m.from);
  }
  if (m.to !== undefined && m.to !== 0) {
    w.uint64(32, m.to);
  }
  if (m.transactions !== undefined)
    for (const item of m.transactions) {
      const start = w.begin(42);
      writeTransaction(item, w);
      w.end(start);
    }
  if (m.range !== undefined) {
    const start = w.begin(50);
    writeRangePart(m.range, w);
    w.end(start);
  }
}

export function readApplyRemote(r: Reader): IApplyRemote {
  let originValue = "";
  let incarnationValue = 0;
  let fromValue = 0;
  let toValue = 0;
  const transactionsValue: ITransaction[] = [];
  let rangeValue: IRangePart | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        originValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 24:
        fromValue = readUint64(r);
        break;
      case 32:
        toValue = readUint64(r);
        break;
      case 42:
        transactionsValue.push(readNested(r, readTransaction));
        break;
      case 50:
        rangeValue = readNested(r, readRangePart);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    origin: originValue,
    incarnation: incarnationValue,
    from: fromValue,
    to: toValue,
    transactions: transactionsValue,
    range: rangeValue,
  };
}

/** Applies part of a snapshot: the origin's nodes in a range of paths. */
export interface ISeedRemote {
  /** Cluster in which the nodes originated. */
  readonly origin: string;
  /** Incarnation of the origin cluster. */
  readonly incarnation: number;
  /** Index of the snapshot. */
  readonly index: number;
  /**
   * Start of the range, exclusive, in tree order: a node precedes its subtree, and siblings are
   * ordered by code unit. If empty, the range starts at the first path.
   */
  readonly afterPath: string;
  /** End of the range, inclusive. If empty, the range extends to the last path. */
  readonly toPath: string;
  /** The origin's nodes in the range. Any other nodes from that origin in the range are deleted. */
  readonly nodes: readonly IChange[];
  /** Whether this is the last part. If so, the origin's cursor moves to `index`. */
  readonly last: boolean;
  /** 1 + the zone table version under which the origin took the snapshot; 0 if unspecified. */
  readonly zonesSeen: number;
  /** Deletes data in eventual zones that the origin lacks, after the consumer was away too long. */
  readonly replaces: boolean;
  /** The name under which the producer keeps the snapshot for a consumer that resumes, if it does. */
  readonly copy: string;
  /**
   * In a region's log, the number of this part, from 1. Numbered parts take effect together with
   * the last. A part with number 0 takes effect at once.
   */
  readonly part: number;
  /** With `part`, how much may be held back for the mirrored zones, and for the eventual ones. */
  readonly heldBytesMax: number;
  /** Eventual ranges of which the origin has no copy yet. They replace nothing. */
  readonly uncopied: readonly string[];
  /**
   * With `part`: while the eventual zones are applied part by part, writes that depend on their
   * state are refused.
   */
  readonly guardsWrites: boolean;
  /** With `replaces`: the znodes that the consumer has created after this point are kept. */
  readonly lastSync: ILastSync | undefined;
  /**
   * With `part`: how much the part may delete, or 0 for no bound. A part that would delete more
   * deletes only that much, and must be sent again.
   */
  readonly deletedBytesMax: number;
}
/** Codec of SeedRemote. */
export const SeedRemote: Codec<ISeedRemote> = codec("SeedRemote", writeSeedRemote, readSeedRemote);

export function writeSeedRemote(m: Encodable<ISeedRemote>, w: Writer): void {
  if (m.origin !== undefined && m.origin !== "") {
    w.string(10, m.origin);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
  if (m.afterPath !== undefined && m.afterPath !== "") {
    w.string(34, m.afterPath);
  }
  if (m.toPath !== undefined && m.toPath !== "") {
    w.string(42, m.toPath);
  }
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      const start = w.begin(50);
      writeChange(item, w);
      w.end(start);
    }
  if (m.last !== undefined && m.last !== false) {
    w.bool(56, m.last);
  }
  if (m.zonesSeen !== undefined && m.zonesSeen !== 0) {
    w.uint32(640, m.zonesSeen);
  }
  if (m.replaces !== undefined && m.replaces !== false) {
    w.bool(64, m.replaces);
  }
  if (m.copy !== undefined && m.copy !== "") {
    w.string(74, m.copy);
  }
  if (m.part !== undefined && m.part !== 0) {
    w.uint64(80, m.part);
  }
  if (m.heldBytesMax !== undefined && m.heldBytesMax !== 0) {
    w.uint64(88, m.heldBytesMax);
  }
  if (m.uncopied !== undefined)
    for (const item of m.uncopied) {
      w.string(98, item);
    }
  if (m.guardsWrites !== undefined && m.guardsWrites !== false) {
    w.bool(104, m.guardsWrites);
  }
  if (m.lastSync !== undefined) {
    const start = w.begin(114);
    writeLastSync(m.lastSync, w);
    w.end(start);
  }
  if (m.deletedBytesMax !== undefined && m.deletedBytesMax !== 0) {
    w.uint64(120, m.deletedBytesMax);
  }
}

export function readSeedRemote(r: Reader): ISeedRemote {
  let originValue = "";
  let incarnationValue = 0;
  let indexValue = 0;
  let afterPathValue = "";
  let toPathValue = "";
  const nodesValue: IChange[] = [];
  let lastValue = false;
  let zonesSeenValue = 0;
  let replacesValue = false;
  let copyValue = "";
  let partValue = 0;
  let heldBytesMaxValue = 0;
  const uncopiedValue: string[] = [];
  let guardsWritesValue = false;
  let lastSyncValue: ILastSync | undefined;
  let deletedBytesMaxValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        originValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      case 34:
        afterPathValue = readString(r);
        break;
      case 42:
        toPathValue = readString(r);
        break;
      case 50:
        nodesValue.push(readNested(r, readChange));
        break;
      case 56:
        lastValue = r.uint32() !== 0;
        break;
      case 640:
        zonesSeenValue = r.uint32();
        break;
      case 64:
        replacesValue = r.uint32() !== 0;
        break;
      case 74:
        copyValue = readString(r);
        break;
      case 80:
        partValue = readUint64(r);
        break;
      case 88:
        heldBytesMaxValue = readUint64(r);
        break;
      case 98:
        uncopiedValue.push(readString(r));
        break;
      case 104:
        guardsWritesValue = r.uint32() !== 0;
        break;
      case 114:
        lastSyncValue = readNested(r, readLastSync);
        break;
      case 120:
        deletedBytesMaxValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    origin: originValue,
    incarnation: incarnationValue,
    index: indexValue,
    afterPath: afterPathValue,
    toPath: toPathValue,
    nodes: nodesValue,
    last: lastValue,
    zonesSeen: zonesSeenValue,
    replaces: replacesValue,
    copy: copyValue,
    part: partValue,
    heldBytesMax: heldBytesMaxValue,
    uncopied: uncopiedValue,
    guardsWrites: guardsWritesValue,
    lastSync: lastSyncValue,
    deletedBytesMax: deletedBytesMaxValue,
  };
}

/** The point up to which the other regions have the writes of a region that was away too long. */
export interface ILastSync {
  /** Index in the log of the region that was away. */
  readonly index: number;
  /** Wall-clock time, in milliseconds since the Unix epoch. */
  readonly timeMs: number;
}
/** Codec of LastSync. */
export const LastSync: Codec<ILastSync> = codec("LastSync", writeLastSync, readLastSync);

export function writeLastSync(m: Encodable<ILastSync>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(16, m.timeMs);
  }
}

export function readLastSync(r: Reader): ILastSync {
  let indexValue = 0;
  let timeMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 16:
        timeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { index: indexValue, timeMs: timeMsValue };
}

/** One record of a snapshot. */
export interface ISnapshotRecord {
  /** The header, which is the first record. */
  readonly header: ISnapshotHeader | undefined;
  /** A node. */
  readonly node: ISnapshotNode | undefined;
  /** A session. */
  readonly session: ISnapshotSession | undefined;
  /** The position up to which another cluster has been replicated. */
  readonly cursor: IPosition | undefined;
  /** A deleted value in an eventual zone. */
  readonly tombstone: IChange | undefined;
  /** Part of the recent history. */
  readonly transaction: ITransaction | undefined;
  /** A quota. */
  readonly quota: ISnapshotQuota | undefined;
  /** A value that lost a conflict. */
  readonly loss: ILoss | undefined;
  /** A provisional write. */
  readonly provisional: IProvisionalWrite | undefined;
  /** A snapshot of another cluster that has arrived in part. */
  readonly copy: ISnapshotCopy | undefined;
  /** A difference that such a snapshot holds back. */
  readonly difference: ISnapshotDifference | undefined;
  /** The result of a write with a request ID. */
  readonly request: ISnapshotRequest | undefined;
  /** Some of the next content of a store. */
  readonly incoming: IStoreContent | undefined;
  /** Some of the old revisions of a store. */
  readonly versions: ISnapshotVersions | undefined;
  /** A write that a region may have a provisional copy of. */
  readonly identity: ISnapshotIdentity | undefined;
  /** The next value of the snapshot's list. Only a snapshot in transit has such records. */
  readonly listed: ISnapshotValue | undefined;
  /**
   * Some values of the snapshot's list, in place of `listed`. The next records are no messages,
   * but the bytes of these values, one after the other.
   */
  readonly run: ISnapshotRun | undefined;
  /** The place of a node's data in the snapshot's list of values, from 1 on; 0 if the node has it. */
  readonly value: number;
}
/** Codec of SnapshotRecord. */
export const SnapshotRecord: Codec<ISnapshotRecord> = codec(
  "SnapshotRecord",
  writeSnapshotRecord,
  readSnapshotRecord,
);

export function writeSnapshotRecord(m: Encodable<ISnapshotRecord>, w: Writer): void {
  if (m.header !== undefined) {
    const start = w.begin(10);
    writeSnapshotHeader(m.header, w);
    w.end(start);
  }
  if (m.node !== undefined) {
    const start = w.begin(18);
    writeSnapshotNode(m.node, w);
    w.end(start);
  }
  if (m.session !== undefined) {
    const start = w.begin(26);
    writeSnapshotSession(m.session, w);
    w.end(start);
  }
  if (m.cursor !== undefined) {
    const start = w.begin(34);
    writePosition(m.cursor, w);
    w.end(start);
  }
  if (m.tombstone !== undefined) {
    const start = w.begin(42);
    writeChange(m.tombstone, w);
    w.end(start);
  }
  if (m.transaction !== undefined) {
    const start = w.begin(50);
    writeTransaction(m.transaction, w);
    w.end(start);
  }
  if (m.quota !== undefined) {
    const start = w.begin(58);
    writeSnapshotQuota(m.quota, w);
    w.end(start);
  }
  if (m.loss !== undefined) {
    const start = w.begin(66);
    writeLoss(m.loss, w);
    w.end(start);
  }
  if (m.provisional !== undefined) {
    const start = w.begin(322);
    writeProvisionalWrite(m.provisional, w);
    w.end(start);
  }
  if (m.copy !== undefined) {
    const start = w.begin(402);
    writeSnapshotCopy(m.copy, w);
    w.end(start);
  }
  if (m.difference !== undefined) {
    const start = w.begin(410);
    writeSnapshotDifference(m.difference, w);
    w.end(start);
  }
  if (m.request !== undefined) {
    const start = w.begin(418);
    writeSnapshotRequest(m.request, w);
    w.end(start);
  }
  if (m.incoming !== undefined) {
    const start = w.begin(426);
    writeStoreContent(m.incoming, w);
    w.end(start);
  }
  if (m.versions !== undefined) {
    const start = w.begin(434);
    writeSnapshotVersions(m.versions, w);
    w.end(start);
  }
  if (m.identity !== undefined) {
    const start = w.begin(442);
    writeSnapshotIdentity(m.identity, w);
    w.end(start);
  }
  if (m.listed !== undefined) {
    const start = w.begin(82);
    writeSnapshotValue(m.listed, w);
    w.end(start);
  }
  if (m.run !== undefined) {
    const start = w.begin(90);
    writeSnapshotRun(m.run, w);
    w.end(start);
  }
  if (m.value !== undefined && m.value !== 0) {
    w.uint32(72, m.value);
  }
}

export function readSnapshotRecord(r: Reader): ISnapshotRecord {
  let recordIs = 0;
  let record: unknown;
  let valueValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        record = readNested(r, readSnapshotHeader);
        recordIs = 1;
        break;
      case 18:
        record = readNested(r, readSnapshotNode);
        recordIs = 2;
        break;
      case 26:
        record = readNested(r, readSnapshotSession);
        recordIs = 3;
        break;
      case 34:
        record = readNested(r, readPosition);
        recordIs = 4;
        break;
      case 42:
        record = readNested(r, readChange);
        recordIs = 5;
        break;
      case 50:
        record = readNested(r, readTransaction);
        recordIs = 6;
        break;
      case 58:
        record = readNested(r, readSnapshotQuota);
        recordIs = 7;
        break;
      case 66:
        record = readNested(r, readLoss);
        recordIs = 8;
        break;
      case 322:
        record = readNested(r, readProvisionalWrite);
        recordIs = 40;
        break;
      case 402:
        record = readNested(r, readSnapshotCopy);
        recordIs = 50;
        break;
      case 410:
        record = readNested(r, readSnapshotDifference);
        recordIs = 51;
        break;
      case 418:
        record = readNested(r, readSnapshotRequest);
        recordIs = 52;
        break;
      case 426:
        record = readNested(r, readStoreContent);
        recordIs = 53;
        break;
      case 434:
        record = readNested(r, readSnapshotVersions);
        recordIs = 54;
        break;
      case 442:
        record = readNested(r, readSnapshotIdentity);
        recordIs = 55;
        break;
      case 82:
        record = readNested(r, readSnapshotValue);
        recordIs = 10;
        break;
      case 90:
        record = readNested(r, readSnapshotRun);
        recordIs = 11;
        break;
      case 72:
        valueValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (recordIs < 40)
    return {
      header: recordIs === 1 ? (record as ISnapshotHeader) : undefined,
      node: recordIs === 2 ? (record as ISnapshotNode) : undefined,
      session: recordIs === 3 ? (record as ISnapshotSession) : undefined,
      cursor: recordIs === 4 ? (record as IPosition) : undefined,
      tombstone: recordIs === 5 ? (record as IChange) : undefined,
      transaction: recordIs === 6 ? (record as ITransaction) : undefined,
      quota: recordIs === 7 ? (record as ISnapshotQuota) : undefined,
      loss: recordIs === 8 ? (record as ILoss) : undefined,
      listed: recordIs === 10 ? (record as ISnapshotValue) : undefined,
      run: recordIs === 11 ? (record as ISnapshotRun) : undefined,
      value: valueValue,
    } as Partial<ISnapshotRecord> as ISnapshotRecord;
  return {
    header: recordIs === 1 ? (record as ISnapshotHeader) : undefined,
    node: recordIs === 2 ? (record as ISnapshotNode) : undefined,
    session: recordIs === 3 ? (record as ISnapshotSession) : undefined,
    cursor: recordIs === 4 ? (record as IPosition) : undefined,
    tombstone: recordIs === 5 ? (record as IChange) : undefined,
    transaction: recordIs === 6 ? (record as ITransaction) : undefined,
    quota: recordIs === 7 ? (record as ISnapshotQuota) : undefined,
    loss: recordIs === 8 ? (record as ILoss) : undefined,
    provisional: recordIs === 40 ? (record as IProvisionalWrite) : undefined,
    copy: recordIs === 50 ? (record as ISnapshotCopy) : undefined,
    difference: recordIs === 51 ? (record as ISnapshotDifference) : undefined,
    request: recordIs === 52 ? (record as ISnapshotRequest) : undefined,
    incoming: recordIs === 53 ? (record as IStoreContent) : undefined,
    versions: recordIs === 54 ? (record as ISnapshotVersions) : undefined,
    identity: recordIs === 55 ? (record as ISnapshotIdentity) : undefined,
    listed: recordIs === 10 ? (record as ISnapshotValue) : undefined,
    run: recordIs === 11 ? (record as ISnapshotRun) : undefined,
    value: valueValue,
  };
}

/** A large value, or a part of one, on its way to another member. */
export interface ISnapshotValue {
  /** The bytes. */
  readonly data: Uint8Array;
  /** The low half of the hash of its node's path and data. */
  readonly low: number;
  /** The high half. */
  readonly high: number;
  /** Whether the next record has more bytes of this value. */
  readonly more: boolean;
}
/** Codec of SnapshotValue. */
export const SnapshotValue: Codec<ISnapshotValue> = codec(
  "SnapshotValue",
  writeSnapshotValue,
  readSnapshotValue,
);

export function writeSnapshotValue(m: Encodable<ISnapshotValue>, w: Writer): void {
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(10, m.data);
  }
  if (m.low !== undefined && m.low !== 0) {
    w.uint32(16, m.low);
  }
  if (m.high !== undefined && m.high !== 0) {
    w.uint32(24, m.high);
  }
  if (m.more !== undefined && m.more !== false) {
    w.bool(32, m.more);
  }
}

export function readSnapshotValue(r: Reader): ISnapshotValue {
  let dataValue: Uint8Array = EMPTY;
  let lowValue = 0;
  let highValue = 0;
  let moreValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        dataValue = r.bytes();
        break;
      case 16:
        lowValue = r.uint32();
        break;
      case 24:
        highValue = r.uint32();
        break;
      case 32:
        moreValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { data: dataValue, low: lowValue, high: highValue, more: moreValue };
}

/** Large values on their way to another member, in the order of the sender's files. */
export interface ISnapshotRun {
  /**
   * Five numbers for each value: its place in the snapshot's list from 0 on, its length, its
   * CRC-32, and the low and the high half of the hash of its node's path and data.
   */
  readonly heads: readonly number[];
}
/** Codec of SnapshotRun. */
export const SnapshotRun: Codec<ISnapshotRun> = codec(
  "SnapshotRun",
  writeSnapshotRun,
  readSnapshotRun,
);

export function writeSnapshotRun(m: Encodable<ISnapshotRun>, w: Writer): void {
  if (m.heads !== undefined && m.heads.length > 0) {
    w.packed(10, m.heads);
  }
}

export function readSnapshotRun(r: Reader): ISnapshotRun {
  const headsValue: number[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        headsValue.push(readUint64(r));
        break;
      case 10:
        readPackedUint64(r, headsValue);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { heads: headsValue };
}

/** The beginning of a store's history or, with `values`, its next page. */
export interface ISnapshotVersions {
  /** The root of the store. */
  readonly root: string;
  /** The index after which the history is complete. */
  readonly floor: number;
  /** What has dropped earlier revisions: "compaction", "bound", or empty. */
  readonly cut: string;
  /** The places of the page, and then of the values that it refers to; see `SnapshotRecord.value`. */
  readonly values: readonly number[];
  /** The local index of the page's last transaction. */
  readonly lastIndex: number;
  /** The highest index that one of its transactions has in its origin's log. */
  readonly originIndex: number;
  /** The size of the page and of the values that its transactions replaced. */
  readonly bytes: number;
}
/** Codec of SnapshotVersions. */
export const SnapshotVersions: Codec<ISnapshotVersions> = codec(
  "SnapshotVersions",
  writeSnapshotVersions,
  readSnapshotVersions,
);

export function writeSnapshotVersions(m: Encodable<ISnapshotVersions>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.floor !== undefined && m.floor !== 0) {
    w.uint64(16, m.floor);
  }
  if (m.cut !== undefined && m.cut !== "") {
    w.string(26, m.cut);
  }
  if (m.values !== undefined && m.values.length > 0) {
    w.packed(34, m.values);
  }
  if (m.lastIndex !== undefined && m.lastIndex !== 0) {
    w.uint64(40, m.lastIndex);
  }
  if (m.originIndex !== undefined && m.originIndex !== 0) {
    w.uint64(48, m.originIndex);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(56, m.bytes);
  }
}

export function readSnapshotVersions(r: Reader): ISnapshotVersions {
  let rootValue = "";
  let floorValue = 0;
  let cutValue = "";
  const valuesValue: number[] = [];
  let lastIndexValue = 0;
  let originIndexValue = 0;
  let bytesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 16:
        floorValue = readUint64(r);
        break;
      case 26:
        cutValue = readString(r);
        break;
      case 32:
        valuesValue.push(readUint64(r));
        break;
      case 34:
        readPackedUint64(r, valuesValue);
        break;
      case 40:
        lastIndexValue = readUint64(r);
        break;
      case 48:
        originIndexValue = readUint64(r);
        break;
      case 56:
        bytesValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    root: rootValue,
    floor: floorValue,
    cut: cutValue,
    values: valuesValue,
    lastIndex: lastIndexValue,
    originIndex: originIndexValue,
    bytes: bytesValue,
  };
}

/** The remembered result of a write with a request ID. */
export interface ISnapshotRequest {
  /** See `PlainCall.key`. */
  readonly key: string;
  /** See `PlainCall.fingerprint`. */
  readonly fingerprint: string;
  /** Log index of the write. */
  readonly index: number;
  /** Time of the write, in Unix milliseconds. */
  readonly timeMs: number;
  /** The first path that the write named. */
  readonly path: string;
  /** The response. */
  readonly response: IResponse | undefined;
}
/** Codec of SnapshotRequest. */
export const SnapshotRequest: Codec<ISnapshotRequest> = codec(
  "SnapshotRequest",
  writeSnapshotRequest,
  readSnapshotRequest,
);

export function writeSnapshotRequest(m: Encodable<ISnapshotRequest>, w: Writer): void {
  if (m.key !== undefined && m.key !== "") {
    w.string(10, m.key);
  }
  if (m.fingerprint !== undefined && m.fingerprint !== "") {
    w.string(18, m.fingerprint);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(32, m.timeMs);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(42, m.path);
  }
  if (m.response !== undefined) {
    const start = w.begin(50);
    writeResponse(m.response, w);
    w.end(start);
  }
}

export function readSnapshotRequest(r: Reader): ISnapshotRequest {
  let keyValue = "";
  let fingerprintValue = "";
  let indexValue = 0;
  let timeMsValue = 0;
  let pathValue = "";
  let responseValue: IResponse | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        keyValue = readString(r);
        break;
      case 18:
        fingerprintValue = readString(r);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      case 32:
        timeMsValue = readUint64(r);
        break;
      case 42:
        pathValue = readString(r);
        break;
      case 50:
        responseValue = readNested(r, readResponse);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    key: keyValue,
    fingerprint: fingerprintValue,
    index: indexValue,
    timeMs: timeMsValue,
    path: pathValue,
    response: responseValue,
  };
}

/** A cluster that a zone has recently left. */
export interface IFormerHome {
  /** Prefix of the zone. */
  readonly prefix: string;
  /** Name of the cluster. */
  readonly cluster: string;
  /** Whether the zone was taken over. */
  readonly isLost: boolean;
  /** Time from which no write of that cluster may be repeated, in Unix milliseconds. */
  readonly untilMs: number;
}
/** Codec of FormerHome. */
export const FormerHome: Codec<IFormerHome> = codec("FormerHome", writeFormerHome, readFormerHome);

export function writeFormerHome(m: Encodable<IFormerHome>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(18, m.cluster);
  }
  if (m.isLost !== undefined && m.isLost !== false) {
    w.bool(24, m.isLost);
  }
  if (m.untilMs !== undefined && m.untilMs !== 0) {
    w.uint64(32, m.untilMs);
  }
}

export function readFormerHome(r: Reader): IFormerHome {
  let prefixValue = "";
  let clusterValue = "";
  let isLostValue = false;
  let untilMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        clusterValue = readString(r);
        break;
      case 24:
        isLostValue = r.uint32() !== 0;
        break;
      case 32:
        untilMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue, cluster: clusterValue, isLost: isLostValue, untilMs: untilMsValue };
}

/** How far a snapshot of another cluster has arrived. */
export interface ISnapshotCopy {
  /** The origin's state that is being copied. */
  readonly position: IPosition | undefined;
  /** The name under which the producer keeps the snapshot. */
  readonly id: string;
  /** Parts that have arrived; 0 if the copy must start again. */
  readonly parts: number;
  /** Nodes that have arrived. */
  readonly nodes: number;
  /** See `SeedRemote.replaces`. */
  readonly replaces: boolean;
  /** The shares that are applied part by part: "mirrored", "merged", or both. */
  readonly torn: readonly string[];
  /** See `SeedRemote.guards_writes`. */
  readonly guardsWrites: boolean;
}
/** Codec of SnapshotCopy. */
export const SnapshotCopy: Codec<ISnapshotCopy> = codec(
  "SnapshotCopy",
  writeSnapshotCopy,
  readSnapshotCopy,
);

export function writeSnapshotCopy(m: Encodable<ISnapshotCopy>, w: Writer): void {
  if (m.position !== undefined) {
    const start = w.begin(10);
    writePosition(m.position, w);
    w.end(start);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.parts !== undefined && m.parts !== 0) {
    w.uint64(24, m.parts);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(32, m.nodes);
  }
  if (m.replaces !== undefined && m.replaces !== false) {
    w.bool(40, m.replaces);
  }
  if (m.torn !== undefined)
    for (const item of m.torn) {
      w.string(50, item);
    }
  if (m.guardsWrites !== undefined && m.guardsWrites !== false) {
    w.bool(56, m.guardsWrites);
  }
}

export function readSnapshotCopy(r: Reader): ISnapshotCopy {
  let positionValue: IPosition | undefined;
  let idValue = "";
  let partsValue = 0;
  let nodesValue = 0;
  let replacesValue = false;
  const tornValue: string[] = [];
  let guardsWritesValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        positionValue = readNested(r, readPosition);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 24:
        partsValue = readUint64(r);
        break;
      case 32:
        nodesValue = readUint64(r);
        break;
      case 40:
        replacesValue = r.uint32() !== 0;
        break;
      case 50:
        tornValue.push(readString(r));
        break;
      case 56:
        guardsWritesValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    position: positionValue,
    id: idValue,
    parts: partsValue,
    nodes: nodesValue,
    replaces: replacesValue,
    torn: tornValue,
    guardsWrites: guardsWritesValue,
  };
}

/** One difference between another cluster's snapshot and the tree. */
export interface ISnapshotDifference {
  /** The cluster that is being copied. */
  readonly origin: string;
  /** Whether the node is in an eventual zone. */
  readonly isMerged: boolean;
  /** The node's new state. Absent if the node is to be removed. */
  readonly change: IChange | undefined;
  /** Path of the node to remove. */
  readonly removed: string;
}
/** Codec of SnapshotDifference. */
export const SnapshotDifference: Codec<ISnapshotDifference> = codec(
  "SnapshotDifference",
  writeSnapshotDifference,
  readSnapshotDifference,
);

export function writeSnapshotDifference(m: Encodable<ISnapshotDifference>, w: Writer): void {
  if (m.origin !== undefined && m.origin !== "") {
    w.string(10, m.origin);
  }
  if (m.isMerged !== undefined && m.isMerged !== false) {
    w.bool(16, m.isMerged);
  }
  if (m.change !== undefined) {
    const start = w.begin(26);
    writeChange(m.change, w);
    w.end(start);
  }
  if (m.removed !== undefined && m.removed !== "") {
    w.string(34, m.removed);
  }
}

export function readSnapshotDifference(r: Reader): ISnapshotDifference {
  let originValue = "";
  let isMergedValue = false;
  let changeValue: IChange | undefined;
  let removedValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        originValue = readString(r);
        break;
      case 16:
        isMergedValue = r.uint32() !== 0;
        break;
      case 26:
        changeValue = readNested(r, readChange);
        break;
      case 34:
        removedValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    origin: originValue,
    isMerged: isMergedValue,
    change: changeValue,
    removed: removedValue,
  };
}

/** The state that is not tied to any node. */
export interface ISnapshotHeader {
  /** Last index applied. */
  readonly index: number;
  /** The cluster's bootstrap command. Absent before the cluster is bootstrapped. */
  readonly bootstrap: IBootstrap | undefined;
  /** Physical part of the hybrid logical clock, in milliseconds. */
  readonly clockMs: number;
  /** Logical part of the hybrid logical clock. */
  readonly clockCounter: number;
  /** Highest index from which a stream can no longer resume. */
  readonly historyFloor: number;
  /** The cluster's incarnation. */
  readonly incarnation: number;
  /** For each region, its latest write among the deletions that have been discarded. */
  readonly forgotten: readonly IVectorEntry[];
  /** For each other cluster, the index after which none of its changes was ignored. */
  readonly completeAfter: readonly IVectorEntry[];
  /** The roots that have, or once had, backends. */
  readonly authorities: readonly IRootAuthority[];
  /** The jumps in the revisions and zxids that doors report, in ascending order of index. */
  readonly jumps: readonly IJump[];
  /** The clusters that may remember request IDs of zones that have moved. */
  readonly formerHomes: readonly IFormerHome[];
  /** The ranges that the cluster has yet to copy. */
  readonly lacks: readonly ILack[];
  /** The last writes of the cluster's zones with local strict reads. */
  readonly lastWrites: readonly ILastWrite[];
  /** How the mirrored clusters number their changes. */
  readonly numberings: readonly INumbering[];
  /** The last reports of the cluster's continuous backups. */
  readonly backups: readonly IBackupRecord[];
  /** The roots of moved stores below which nodes are yet to be dropped. */
  readonly leftovers: readonly string[];
}
/** Codec of SnapshotHeader. */
export const SnapshotHeader: Codec<ISnapshotHeader> = codec(
  "SnapshotHeader",
  writeSnapshotHeader,
  readSnapshotHeader,
);

export function writeSnapshotHeader(m: Encodable<ISnapshotHeader>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.bootstrap !== undefined) {
    const start = w.begin(18);
    writeBootstrap(m.bootstrap, w);
    w.end(start);
  }
  if (m.clockMs !== undefined && m.clockMs !== 0) {
    w.uint64(24, m.clockMs);
  }
  if (m.clockCounter !== undefined && m.clockCounter !== 0) {
    w.uint32(32, m.clockCounter);
  }
  if (m.historyFloor !== undefined && m.historyFloor !== 0) {
    w.uint64(40, m.historyFloor);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(48, m.incarnation);
  }
  if (m.forgotten !== undefined)
    for (const item of m.forgotten) {
      const start = w.begin(58);
      writeVectorEntry(item, w);
      w.end(start);
    }
  if (m.completeAfter !== undefined)
    for (const item of m.completeAfter) {
      const start = w.begin(66);
      writeVectorEntry(item, w);
      w.end(start);
    }
  if (m.authorities !== undefined)
    for (const item of m.authorities) {
      const start = w.begin(74);
      writeRootAuthority(item, w);
      w.end(start);
    }
  if (m.jumps !== undefined)
    for (const item of m.jumps) {
      const start = w.begin(82);
      writeJump(item, w);
      w.end(start);
    }
  if (m.formerHomes !== undefined)
    for (const item of m.formerHomes) {
      const start = w.begin(90);
      writeFormerHome(item, w);
      w.end(start);
    }
  if (m.lacks !== undefined)
    for (const item of m.lacks) {
      const start = w.begin(98);
      writeLack(item, w);
      w.end(start);
    }
  if (m.lastWrites !== undefined)
    for (const item of m.lastWrites) {
      const start = w.begin(162);
      writeLastWrite(item, w);
      w.end(start);
    }
  if (m.numberings !== undefined)
    for (const item of m.numberings) {
      const start = w.begin(106);
      writeNumbering(item, w);
      w.end(start);
    }
  if (m.backups !== undefined)
    for (const item of m.backups) {
      const start = w.begin(170);
      writeBackupRecord(item, w);
      w.end(start);
    }
  if (m.leftovers !== undefined)
    for (const item of m.leftovers) {
      w.string(178, item);
    }
}

export function readSnapshotHeader(r: Reader): ISnapshotHeader {
  let indexValue = 0;
  let bootstrapValue: IBootstrap | undefined;
  let clockMsValue = 0;
  let clockCounterValue = 0;
  let historyFloorValue = 0;
  let incarnationValue = 0;
  const forgottenValue: IVectorEntry[] = [];
  const completeAfterValue: IVectorEntry[] = [];
  const authoritiesValue: IRootAuthority[] = [];
  const jumpsValue: IJump[] = [];
  const formerHomesValue: IFormerHome[] = [];
  const lacksValue: ILack[] = [];
  const lastWritesValue: ILastWrite[] = [];
  const numberingsValue: INumbering[] = [];
  const backupsValue: IBackupRecord[] = [];
  const leftoversValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 18:
        bootstrapValue = readNested(r, readBootstrap);
        break;
      case 24:
        clockMsValue = readUint64(r);
        break;
      case 32:
        clockCounterValue = r.uint32();
        break;
      case 40:
        historyFloorValue = readUint64(r);
        break;
      case 48:
        incarnationValue = readUint64(r);
        break;
      case 58:
        forgottenValue.push(readNested(r, readVectorEntry));
        break;
      case 66:
        completeAfterValue.push(readNested(r, readVectorEntry));
        break;
      case 74:
        authoritiesValue.push(readNested(r, readRootAuthority));
        break;
      case 82:
        jumpsValue.push(readNested(r, readJump));
        break;
      case 90:
        formerHomesValue.push(readNested(r, readFormerHome));
        break;
      case 98:
        lacksValue.push(readNested(r, readLack));
        break;
      case 162:
        lastWritesValue.push(readNested(r, readLastWrite));
        break;
      case 106:
        numberingsValue.push(readNested(r, readNumbering));
        break;
      case 170:
        backupsValue.push(readNested(r, readBackupRecord));
        break;
      case 178:
        leftoversValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    index: indexValue,
    bootstrap: bootstrapValue,
    clockMs: clockMsValue,
    clockCounter: clockCounterValue,
    historyFloor: historyFloorValue,
    incarnation: incarnationValue,
    forgotten: forgottenValue,
    completeAfter: completeAfterValue,
    authorities: authoritiesValue,
    jumps: jumpsValue,
    formerHomes: formerHomesValue,
    lacks: lacksValue,
    lastWrites: lastWritesValue,
    numberings: numberingsValue,
    backups: backupsValue,
    leftovers: leftoversValue,
  };
}

/** A node and all its state. */
export interface ISnapshotNode {
  /** The node, encoded as the change that creates it. */
  readonly change: IChange | undefined;
  /** Sequence number of the next sequential child. */
  readonly nextSequence: number;
  /** Cluster that owns the node. */
  readonly origin: string;
  /** For a key written by another cluster, the local index at which its creation was applied. */
  readonly createdRevision: number;
  /** Like `created_revision`, for the last write. If 0, the Stat's zxids are local indexes. */
  readonly modifiedRevision: number;
}
/** Codec of SnapshotNode. */
export const SnapshotNode: Codec<ISnapshotNode> = codec(
  "SnapshotNode",
  writeSnapshotNode,
  readSnapshotNode,
);

export function writeSnapshotNode(m: Encodable<ISnapshotNode>, w: Writer): void {
  if (m.change !== undefined) {
    const start = w.begin(10);
    writeChange(m.change, w);
    w.end(start);
  }
  if (m.nextSequence !== undefined && m.nextSequence !== 0) {
    w.uint64(16, m.nextSequence);
  }
  if (m.origin !== undefined && m.origin !== "") {
    w.string(26, m.origin);
  }
  if (m.createdRevision !== undefined && m.createdRevision !== 0) {
    w.uint64(32, m.createdRevision);
  }
  if (m.modifiedRevision !== undefined && m.modifiedRevision !== 0) {
    w.uint64(40, m.modifiedRevision);
  }
}

export function readSnapshotNode(r: Reader): ISnapshotNode {
  let changeValue: IChange | undefined;
  let nextSequenceValue = 0;
  let originValue = "";
  let createdRevisionValue = 0;
  let modifiedRevisionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        changeValue = readNested(r, readChange);
        break;
      case 16:
        nextSequenceValue = readUint64(r);
        break;
      case 26:
        originValue = readString(r);
        break;
      case 32:
        createdRevisionValue = readUint64(r);
        break;
      case 40:
        modifiedRevisionValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    change: changeValue,
    nextSequence: nextSequenceValue,
    origin: originValue,
    createdRevision: createdRevisionValue,
    modifiedRevision: modifiedRevisionValue,
  };
}

/** A quota, and the progress of counting the nodes that predate it. */
export interface ISnapshotQuota {
  /** Root of the subtree that the quota covers. */
  readonly path: string;
  /** Maximum number of nodes; 0 means unlimited. */
  readonly nodesMax: number;
  /** Maximum size of data and paths, in bytes; 0 means unlimited. */
  readonly bytesMax: number;
  /** Whether existing nodes are still being counted. */
  readonly counting: boolean;
  /** While counting: the last path counted, in tree order. Empty if none has been counted. */
  readonly countedTo: string;
}
/** Codec of SnapshotQuota. */
export const SnapshotQuota: Codec<ISnapshotQuota> = codec(
  "SnapshotQuota",
  writeSnapshotQuota,
  readSnapshotQuota,
);

export function writeSnapshotQuota(m: Encodable<ISnapshotQuota>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.nodesMax !== undefined && m.nodesMax !== 0) {
    w.uint64(16, m.nodesMax);
  }
  if (m.bytesMax !== undefined && m.bytesMax !== 0) {
    w.uint64(24, m.bytesMax);
  }
  if (m.counting !== undefined && m.counting !== false) {
    w.bool(32, m.counting);
  }
  if (m.countedTo !== undefined && m.countedTo !== "") {
    w.string(42, m.countedTo);
  }
}

export function readSnapshotQuota(r: Reader): ISnapshotQuota {
  let pathValue = "";
  let nodesMaxValue = 0;
  let bytesMaxValue = 0;
  let countingValue = false;
  let countedToValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        nodesMaxValue = readUint64(r);
        break;
      case 24:
        bytesMaxValue = readUint64(r);
        break;
      case 32:
        countingValue = r.uint32() !== 0;
        break;
      case 42:
        countedToValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    nodesMax: nodesMaxValue,
    bytesMax: bytesMaxValue,
    counting: countingValue,
    countedTo: countedToValue,
  };
}

/** A session, with the responses that its client may request again. */
export interface ISnapshotSession {
  /** ID of the session. */
  readonly session: number;
  /** Secret that proves ownership of the session. */
  readonly secret: Uint8Array;
  /** The granted session timeout. */
  readonly timeoutMs: number;
  /** Highest sequence number applied. */
  readonly appliedSequence: number;
  /** Responses that the client may request again. */
  readonly answers: readonly ISnapshotAnswer[];
  /** Whether the session has ended, with ephemeral nodes left. If so, no other state is kept. */
  readonly ended: boolean;
  /** Highest attachment number that the session has had. */
  readonly attachment: number;
  /** Clusters at which the session has branches. */
  readonly branches: readonly string[];
  /** See `LeaseCheckpoint.silent_ms`. */
  readonly silentMs: number;
  /** Whether the session is due to expire because a takeover has ended one of its nodes. */
  readonly isOusted: boolean;
  /** See `OpenSession.store`. */
  readonly store: string;
}
/** Codec of SnapshotSession. */
export const SnapshotSession: Codec<ISnapshotSession> = codec(
  "SnapshotSession",
  writeSnapshotSession,
  readSnapshotSession,
);

export function writeSnapshotSession(m: Encodable<ISnapshotSession>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.secret !== undefined && m.secret.length > 0) {
    w.bytes(18, m.secret);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(24, m.timeoutMs);
  }
  if (m.appliedSequence !== undefined && m.appliedSequence !== 0) {
    w.uint64(32, m.appliedSequence);
  }
  if (m.answers !== undefined)
    for (const item of m.answers) {
      const start = w.begin(42);
      writeSnapshotAnswer(item, w);
      w.end(start);
    }
  if (m.ended !== undefined && m.ended !== false) {
    w.bool(48, m.ended);
  }
  if (m.attachment !== undefined && m.attachment !== 0) {
    w.uint64(56, m.attachment);
  }
  if (m.branches !== undefined)
    for (const item of m.branches) {
      w.string(162, item);
    }
  if (m.silentMs !== undefined && m.silentMs !== 0) {
    w.uint32(168, m.silentMs);
  }
  if (m.isOusted !== undefined && m.isOusted !== false) {
    w.bool(176, m.isOusted);
  }
  if (m.store !== undefined && m.store !== "") {
    w.string(186, m.store);
  }
}

export function readSnapshotSession(r: Reader): ISnapshotSession {
  let sessionValue = 0;
  let secretValue: Uint8Array = EMPTY;
  let timeoutMsValue = 0;
  let appliedSequenceValue = 0;
  const answersValue: ISnapshotAnswer[] = [];
  let endedValue = false;
  let attachmentValue = 0;
  const branchesValue: string[] = [];
  let silentMsValue = 0;
  let isOustedValue = false;
  let storeValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 18:
        secretValue = r.bytes();
        break;
      case 24:
        timeoutMsValue = r.uint32();
        break;
      case 32:
        appliedSequenceValue = readUint64(r);
        break;
      case 42:
        answersValue.push(readNested(r, readSnapshotAnswer));
        break;
      case 48:
        endedValue = r.uint32() !== 0;
        break;
      case 56:
        attachmentValue = readUint64(r);
        break;
      case 162:
        branchesValue.push(readString(r));
        break;
      case 168:
        silentMsValue = r.uint32();
        break;
      case 176:
        isOustedValue = r.uint32() !== 0;
        break;
      case 186:
        storeValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    session: sessionValue,
    secret: secretValue,
    timeoutMs: timeoutMsValue,
    appliedSequence: appliedSequenceValue,
    answers: answersValue,
    ended: endedValue,
    attachment: attachmentValue,
    branches: branchesValue,
    silentMs: silentMsValue,
    isOusted: isOustedValue,
    store: storeValue,
  };
}

/** A stored response to a write. */
export interface ISnapshotAnswer {
  /** Sequence number of the write. */
  readonly sequence: number;
  /** Log index of the write. */
  readonly index: number;
  /** The response. */
  readonly response: IResponse | undefined;
}
/** Codec of SnapshotAnswer. */
export const SnapshotAnswer: Codec<ISnapshotAnswer> = codec(
  "SnapshotAnswer",
  writeSnapshotAnswer,
  readSnapshotAnswer,
);

export function writeSnapshotAnswer(m: Encodable<ISnapshotAnswer>, w: Writer): void {
  if (m.sequence !== undefined && m.sequence !== 0) {
    w.uint64(8, m.sequence);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(16, m.index);
  }
  if (m.response !== undefined) {
    const start = w.begin(26);
    writeResponse(m.response, w);
    w.end(start);
  }
}

export function readSnapshotAnswer(r: Reader): ISnapshotAnswer {
  let sequenceValue = 0;
  let indexValue = 0;
  let responseValue: IResponse | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sequenceValue = readUint64(r);
        break;
      case 16:
        indexValue = readUint64(r);
        break;
      case 26:
        responseValue = readNested(r, readResponse);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sequence: sequenceValue, index: indexValue, response: responseValue };
}

/** Consecutive znodes of a range: the paths of one zone at and below a prefix. */
export interface IRangePart {
  /** Root of the range. */
  readonly prefix: string;
  /** Epoch of the last zone table that changed the range, at the producer. */
  readonly epoch: number;
  /** Exclusive start, in tree order. Empty in the first part. */
  readonly afterPath: string;
  /** Inclusive end. Empty in the last part. */
  readonly toPath: string;
  /** The znodes and tombstones in between, after the znodes that lead to the start. */
  readonly nodes: readonly IChange[];
  /**
   * The first nodes are above the part's start, with no value and the path "/". These are the
   * lengths of their real paths.
   */
  readonly aboveLengths: readonly number[];
  /** In the consumer's log. See `SeedRemote.deleted_bytes_max`. */
  readonly deletedBytesMax: number;
}
/** Codec of RangePart. */
export const RangePart: Codec<IRangePart> = codec("RangePart", writeRangePart, readRangePart);

export function writeRangePart(m: Encodable<IRangePart>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(16, m.epoch);
  }
  if (m.afterPath !== undefined && m.afterPath !== "") {
    w.string(26, m.afterPath);
  }
  if (m.toPath !== undefined && m.toPath !== "") {
    w.string(34, m.toPath);
  }
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      const start = w.begin(42);
      writeChange(item, w);
      w.end(start);
    }
  if (m.aboveLengths !== undefined && m.aboveLengths.length > 0) {
    w.packed(50, m.aboveLengths);
  }
  if (m.deletedBytesMax !== undefined && m.deletedBytesMax !== 0) {
    w.uint64(56, m.deletedBytesMax);
  }
}

export function readRangePart(r: Reader): IRangePart {
  let prefixValue = "";
  let epochValue = 0;
  let afterPathValue = "";
  let toPathValue = "";
  const nodesValue: IChange[] = [];
  const aboveLengthsValue: number[] = [];
  let deletedBytesMaxValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 16:
        epochValue = readUint64(r);
        break;
      case 26:
        afterPathValue = readString(r);
        break;
      case 34:
        toPathValue = readString(r);
        break;
      case 42:
        nodesValue.push(readNested(r, readChange));
        break;
      case 48:
        aboveLengthsValue.push(readUint64(r));
        break;
      case 50:
        readPackedUint64(r, aboveLengthsValue);
        break;
      case 56:
        deletedBytesMaxValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    epoch: epochValue,
    afterPath: afterPathValue,
    toPath: toPathValue,
    nodes: nodesValue,
    aboveLengths: aboveLengthsValue,
    deletedBytesMax: deletedBytesMaxValue,
  };
}

/** A range that a cluster stores, and has yet to copy. */
export interface ILack {
  /** Root of the range. */
  readonly prefix: string;
  /** The cluster to copy it from. */
  readonly origin: string;
  /** The last path that has arrived. Empty if none has. */
  readonly afterPath: string;
  /** Number of znodes that have arrived. */
  readonly nodes: number;
  /** Whether the range is eventual and new to the cluster, and the origin has had it before. */
  readonly isFirst: boolean;
}
/** Codec of Lack. */
export const Lack: Codec<ILack> = codec("Lack", writeLack, readLack);

export function writeLack(m: Encodable<ILack>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.origin !== undefined && m.origin !== "") {
    w.string(18, m.origin);
  }
  if (m.afterPath !== undefined && m.afterPath !== "") {
    w.string(26, m.afterPath);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(32, m.nodes);
  }
  if (m.isFirst !== undefined && m.isFirst !== false) {
    w.bool(40, m.isFirst);
  }
}

export function readLack(r: Reader): ILack {
  let prefixValue = "";
  let originValue = "";
  let afterPathValue = "";
  let nodesValue = 0;
  let isFirstValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        originValue = readString(r);
        break;
      case 26:
        afterPathValue = readString(r);
        break;
      case 32:
        nodesValue = readUint64(r);
        break;
      case 40:
        isFirstValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    origin: originValue,
    afterPath: afterPathValue,
    nodes: nodesValue,
    isFirst: isFirstValue,
  };
}

/** The last entry that changed a zone. */
export interface ILastWrite {
  /** The zone's prefix. */
  readonly prefix: string;
  /** Incarnation of the cluster. */
  readonly incarnation: number;
  /** Index of the entry. */
  readonly index: number;
  /** If a door has asked for the record: the first epoch of the zone in which it is void. */
  readonly untilEpoch: number;
}
/** Codec of LastWrite. */
export const LastWrite: Codec<ILastWrite> = codec("LastWrite", writeLastWrite, readLastWrite);

export function writeLastWrite(m: Encodable<ILastWrite>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
  if (m.untilEpoch !== undefined && m.untilEpoch !== 0) {
    w.uint64(32, m.untilEpoch);
  }
}

export function readLastWrite(r: Reader): ILastWrite {
  let prefixValue = "";
  let incarnationValue = 0;
  let indexValue = 0;
  let untilEpochValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      case 32:
        untilEpochValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    incarnation: incarnationValue,
    index: indexValue,
    untilEpoch: untilEpochValue,
  };
}

/** Some of the next content of a store. As a command without a part, it advances the store. */
export interface IStoreContent {
  /** Root of the store. */
  readonly root: string;
  /** ID of the content, or of a store that is being created. */
  readonly id: string;
  /** Number of the part or, in a snapshot, of the last one. */
  readonly part: number;
  /** Nodes in tree order, with the zxids that clients are to see. */
  readonly nodes: readonly IChange[];
  /** The leases. */
  readonly leases: readonly IOpenSession[];
  /** In a snapshot, how far the content has come. */
  readonly phase: string;
  /** In a snapshot, the last path that was received or put in place. */
  readonly lastPath: string;
  /** In a snapshot, the highest zxid of the nodes. */
  readonly revision: number;
}
/** Codec of StoreContent. */
export const StoreContent: Codec<IStoreContent> = codec(
  "StoreContent",
  writeStoreContent,
  readStoreContent,
);

export function writeStoreContent(m: Encodable<IStoreContent>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.part !== undefined && m.part !== 0) {
    w.uint32(24, m.part);
  }
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      const start = w.begin(34);
      writeChange(item, w);
      w.end(start);
    }
  if (m.leases !== undefined)
    for (const item of m.leases) {
      const start = w.begin(42);
      writeOpenSession(item, w);
      w.end(start);
    }
  if (m.phase !== undefined && m.phase !== "") {
    w.string(50, m.phase);
  }
  if (m.lastPath !== undefined && m.lastPath !== "") {
    w.string(58, m.lastPath);
  }
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(64, m.revision);
  }
}

export function readStoreContent(r: Reader): IStoreContent {
  let rootValue = "";
  let idValue = "";
  let partValue = 0;
  const nodesValue: IChange[] = [];
  const leasesValue: IOpenSession[] = [];
  let phaseValue = "";
  let lastPathValue = "";
  let revisionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 24:
        partValue = r.uint32();
        break;
      case 34:
        nodesValue.push(readNested(r, readChange));
        break;
      case 42:
        leasesValue.push(readNested(r, readOpenSession));
        break;
      case 50:
        phaseValue = readString(r);
        break;
      case 58:
        lastPathValue = readString(r);
        break;
      case 64:
        revisionValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    root: rootValue,
    id: idValue,
    part: partValue,
    nodes: nodesValue,
    leases: leasesValue,
    phase: phaseValue,
    lastPath: lastPathValue,
    revision: revisionValue,
  };
}

/** The ID of a write that a home has applied, or that a region has claimed. */
export interface ISnapshotIdentity {
  /** The region whose client made the write, or `/claims`. */
  readonly list: string;
  /** The ID. If it is empty, `index` is that of the last write that the list has forgotten. */
  readonly id: string;
  /** Log index at which the ID was recorded. */
  readonly index: number;
}
/** Codec of SnapshotIdentity. */
export const SnapshotIdentity: Codec<ISnapshotIdentity> = codec(
  "SnapshotIdentity",
  writeSnapshotIdentity,
  readSnapshotIdentity,
);

export function writeSnapshotIdentity(m: Encodable<ISnapshotIdentity>, w: Writer): void {
  if (m.list !== undefined && m.list !== "") {
    w.string(10, m.list);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
}

export function readSnapshotIdentity(r: Reader): ISnapshotIdentity {
  let listValue = "";
  let idValue = "";
  let indexValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        listValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { list: listValue, id: idValue, index: indexValue };
}
