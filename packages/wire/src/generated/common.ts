/* oxlint-disable */
// Generated from protos/meridian/v1/common.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readMapEntry, readNested, readString } from "../codec.ts";
import type { Codec, Encodable } from "../codec.ts";
import { readUint64 } from "../integers.ts";

/** The consistency that a request asks for, or that a response provides. */
export const Consistency = {
  /**
   * In a request: strict or, in an eventual zone, eventual. The SDK always names a level, and its
   * default in a regional zone is regional. Never used in a response.
   */
  UNSPECIFIED: 0,
  /** Linearizable at the cluster that owns the path. */
  STRICT: 1,
  /** The state of the caller's regional replica, which may lack acknowledged writes. */
  REGIONAL: 2,
  /** The state of the nearest replica, with its staleness reported. */
  EVENTUAL: 3,
  /**
   * The newest state among a majority of regions, for Get, Exists and Children as unary calls. A
   * session stream serves it as strict, and refuses it in an eventual zone.
   */
  QUORUM: 4,
} as const;
/** A value of Consistency. Decoded fields may contain other values from newer senders. */
export type Consistency = (typeof Consistency)[keyof typeof Consistency];

/** Where a zone stores a counter, a set or a map. */
export const ValueLayout = {
  /** The write does not depend on the layout. */
  UNSPECIFIED: 0,
  /** In one znode: in strict and regional zones, and under the policies counter, set and map. */
  WHOLE: 1,
  /** In the children of one znode: in the other eventual zones. */
  SPREAD: 2,
} as const;
/** A value of ValueLayout. Decoded fields may contain other values from newer senders. */
export type ValueLayout = (typeof ValueLayout)[keyof typeof ValueLayout];

/** A tier of the platform. */
export const Tier = {
  /** Unknown. */
  UNSPECIFIED: 0,
  /** The global tier. */
  GLOBAL: 1,
  /** A regional cluster. */
  REGIONAL: 2,
  /** An edge observer. */
  EDGE: 3,
} as const;
/** A value of Tier. Decoded fields may contain other values from newer senders. */
export type Tier = (typeof Tier)[keyof typeof Tier];

/** The stable error codes of the platform. Each comment gives the cause, then the remedy. */
export const ErrorCode = {
  /** No error. */
  UNSPECIFIED: 0,
  /** The znode or its parent does not exist. Create it first, or pass `parents: true` to `create`. */
  NO_NODE: 1,
  /** The znode already exists. Use `set`, or choose another name. */
  NODE_EXISTS: 2,
  /**
   * The znode's version differs from the expected one, or a fencing guard has seen a higher fencing
   * token. Read the znode again, then decide whether to retry.
   */
  BAD_VERSION: 3,
  /** The znode has children. Delete them first, or delete recursively. */
  NOT_EMPTY: 4,
  /** The parent is ephemeral, and cannot have children. Choose another parent. */
  NO_CHILDREN_FOR_EPHEMERALS: 5,
  /** The path is invalid. The message names the rule that it breaks. */
  BAD_PATH: 6,
  /**
   * An argument is missing, unknown or out of range. Or the platform's state blocks an operator's
   * request, as when a region does not confirm a zone change. The message names the cause.
   */
  BAD_ARGUMENTS: 7,
  /** The data, path, message or transaction exceeds its size limit. Make it smaller, or split it. */
  TOO_LARGE: 8,
  /**
   * The subtree's quota is used up, or the cluster's disk or memory is full. Delete data, or raise
   * the limit.
   */
  QUOTA_EXCEEDED: 9,
  /**
   * The session has ended, and its ephemeral znodes are deleted. Release what it held, or call
   * `renew()`.
   */
  SESSION_EXPIRED: 10,
  /**
   * The node is not the leader, and cannot forward the request. `hint` names the leader, if known.
   * The SDK tries another node.
   */
  NOT_LEADER: 11,
  /** The global tier is unreachable. Retry later, or read with a weaker consistency. */
  GLOBAL_UNAVAILABLE: 12,
  /** The region that the operation needs is unreachable. Retry later. */
  REGION_UNAVAILABLE: 13,
  /** No reachable replica is fresh enough. Retry later, or accept older data. */
  STALE: 14,
  /** The causal token refers to an abandoned or unknown history. Call `forget()`, then read again. */
  CAUSALITY_LOST: 15,
  /** The position belongs to an abandoned history. Read the data again, then start a new watch. */
  FORKED: 16,
  /** The position is older than the retained history. Read the data again, then start a new watch. */
  COMPACTED: 17,
  /** Another cluster owns the path; `hint` names it. The SDK follows automatically. */
  MOVED: 18,
  /**
   * The zone's residency rule keeps the data out of the caller's region. Call from a permitted
   * region.
   */
  RESIDENCY_DENIED: 19,
  /** The caller's role, an access rule or an ACL forbids the operation. Ask an admin for access. */
  PERMISSION_DENIED: 20,
  /**
   * The caller presented no valid certificate or bearer token, or a revoked one. Supply or renew
   * it.
   */
  UNAUTHENTICATED: 21,
  /**
   * The zone or the server does not support the operation. Use another zone or a weaker
   * consistency, or finalize the upgrade.
   */
  UNSUPPORTED: 22,
  /**
   * The node is busy, or the caller exceeded its limits. Retry after the given delay. A watch that
   * is read too slowly also ends with this code; `hint` then holds the resume token.
   */
  OVERLOADED: 23,
  /**
   * The deadline passed, and the operation had no effect. Try again, with a longer deadline if
   * needed. A gRPC deadline that passes without this code leaves the effect open.
   */
  DEADLINE: 24,
  /**
   * The write may or may not have been applied. Read the znode before deciding whether to repeat
   * it.
   */
  UNKNOWN: 25,
  /** Stored data is damaged. A member repairs itself from its peers where it can; check its disk. */
  CORRUPT: 26,
  /**
   * The membership change is not allowed. `hint` gives the reason in one word, and the message
   * explains it.
   */
  CHANGE_REFUSED: 27,
  /**
   * The membership change must wait, because another is in progress or a learner is behind. `hint`
   * says which. Retry later.
   */
  CHANGE_EARLY: 28,
  /**
   * Another stream has taken over the session, as when two processes use a copy of it. Handle it
   * like `SESSION_EXPIRED`.
   */
  SESSION_MOVED: 29,
} as const;
/** A value of ErrorCode. Decoded fields may contain other values from newer senders. */
export type ErrorCode = (typeof ErrorCode)[keyof typeof ErrorCode];

/** A position in the history of one cluster. Within one incarnation, indexes only increase. */
export interface IPosition {
  /** Name of the cluster: "global", or the name of a region. */
  readonly cluster: string;
  /**
   * Incarnation of the cluster, which increases with each forced promotion. Positions in different
   * incarnations are not comparable.
   */
  readonly incarnation: number;
  /** Raft log index in that cluster. */
  readonly index: number;
}
/** Codec of Position. */
export const Position: Codec<IPosition> = codec("Position", writePosition, readPosition);

export function writePosition(m: Encodable<IPosition>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
}

export function readPosition(r: Reader): IPosition {
  let clusterValue = "";
  let incarnationValue = 0;
  let indexValue = 0;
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
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue, incarnation: incarnationValue, index: indexValue };
}

/** A failed operation. */
export interface IError {
  /** The stable code. */
  readonly code: number;
  /** A human-readable cause and remedy. It may change between releases. */
  readonly message: string;
  /** Minimum delay before a retry; 0 if there is none. */
  readonly retryAfterMs: number;
  /**
   * MOVED: the cluster that owns the path. NOT_LEADER: the leader, if known. CHANGE_REFUSED and
   * CHANGE_EARLY: the reason.
   */
  readonly hint: string;
}
/** Codec of Error. */
export const Error: Codec<IError> = codec("Error", writeError, readError);

export function writeError(m: Encodable<IError>, w: Writer): void {
  if (m.code !== undefined && m.code !== 0) {
    w.uint32(8, m.code);
  }
  if (m.message !== undefined && m.message !== "") {
    w.string(18, m.message);
  }
  if (m.retryAfterMs !== undefined && m.retryAfterMs !== 0) {
    w.uint32(24, m.retryAfterMs);
  }
  if (m.hint !== undefined && m.hint !== "") {
    w.string(34, m.hint);
  }
}

export function readError(r: Reader): IError {
  let codeValue = 0;
  let messageValue = "";
  let retryAfterMsValue = 0;
  let hintValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        codeValue = r.uint32();
        break;
      case 18:
        messageValue = readString(r);
        break;
      case 24:
        retryAfterMsValue = r.uint32();
        break;
      case 34:
        hintValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    code: codeValue,
    message: messageValue,
    retryAfterMs: retryAfterMsValue,
    hint: hintValue,
  };
}

/** The metadata of a znode, like ZooKeeper's Stat. */
export interface IStat {
  /** Log index of the znode's creation, in the owning cluster. */
  readonly czxid: number;
  /** Log index of the last change to the znode's data. */
  readonly mzxid: number;
  /** Log index of the last change to the znode's set of children. */
  readonly pzxid: number;
  /** Creation time in Unix milliseconds, by the clock of the server that accepted the write. */
  readonly ctimeMs: number;
  /** Time of the last change to the data, measured like `ctime_ms`. */
  readonly mtimeMs: number;
  /** Number of changes to the data since the znode was created. */
  readonly version: number;
  /** Number of changes to the set of children. */
  readonly cversion: number;
  /** Number of changes to the access control list. */
  readonly aversion: number;
  /** Session that owns the znode if it is ephemeral; otherwise 0. */
  readonly ephemeralOwner: number;
  /** Size of the data in bytes. */
  readonly dataLength: number;
  /** Number of children. */
  readonly numChildren: number;
  /** Region that wrote the current value. Set only in eventual zones. */
  readonly origin: string;
  /** Version vector of the current value. Set only in eventual zones. */
  readonly vector: readonly IVectorEntry[];
  /**
   * Fencing token of an ephemeral znode that moved here with its zone from another home. If 0, the
   * token is derived from `czxid`.
   */
  readonly fencingToken: number;
  /** Set only in a store that has moved, for a znode that a former home wrote. */
  readonly former: IFormerZxids | undefined;
}
/** Codec of Stat. */
export const Stat: Codec<IStat> = codec("Stat", writeStat, readStat);

export function writeStat(m: Encodable<IStat>, w: Writer): void {
  if (m.czxid !== undefined && m.czxid !== 0) {
    w.uint64(8, m.czxid);
  }
  if (m.mzxid !== undefined && m.mzxid !== 0) {
    w.uint64(16, m.mzxid);
  }
  if (m.pzxid !== undefined && m.pzxid !== 0) {
    w.uint64(24, m.pzxid);
  }
  if (m.ctimeMs !== undefined && m.ctimeMs !== 0) {
    w.uint64(32, m.ctimeMs);
  }
  if (m.mtimeMs !== undefined && m.mtimeMs !== 0) {
    w.uint64(40, m.mtimeMs);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.uint32(48, m.version);
  }
  if (m.cversion !== undefined && m.cversion !== 0) {
    w.uint32(56, m.cversion);
  }
  if (m.aversion !== undefined && m.aversion !== 0) {
    w.uint32(64, m.aversion);
  }
  if (m.ephemeralOwner !== undefined && m.ephemeralOwner !== 0) {
    w.uint64(72, m.ephemeralOwner);
  }
  if (m.dataLength !== undefined && m.dataLength !== 0) {
    w.uint32(80, m.dataLength);
  }
  if (m.numChildren !== undefined && m.numChildren !== 0) {
    w.uint32(88, m.numChildren);
  }
  if (m.origin !== undefined && m.origin !== "") {
    w.string(98, m.origin);
  }
  if (m.vector !== undefined)
    for (const item of m.vector) {
      const start = w.begin(106);
      writeVectorEntry(item, w);
      w.end(start);
    }
  if (m.fencingToken !== undefined && m.fencingToken !== 0) {
    w.uint64(112, m.fencingToken);
  }
  if (m.former !== undefined) {
    const start = w.begin(122);
    writeFormerZxids(m.former, w);
    w.end(start);
  }
}

export function readStat(r: Reader): IStat {
  let czxidValue = 0;
  let mzxidValue = 0;
  let pzxidValue = 0;
  let ctimeMsValue = 0;
  let mtimeMsValue = 0;
  let versionValue = 0;
  let cversionValue = 0;
  let aversionValue = 0;
  let ephemeralOwnerValue = 0;
  let dataLengthValue = 0;
  let numChildrenValue = 0;
  let originValue = "";
  const vectorValue: IVectorEntry[] = [];
  let fencingTokenValue = 0;
  let formerValue: IFormerZxids | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        czxidValue = readUint64(r);
        break;
      case 16:
        mzxidValue = readUint64(r);
        break;
      case 24:
        pzxidValue = readUint64(r);
        break;
      case 32:
        ctimeMsValue = readUint64(r);
        break;
      case 40:
        mtimeMsValue = readUint64(r);
        break;
      case 48:
        versionValue = r.uint32();
        break;
      case 56:
        cversionValue = r.uint32();
        break;
      case 64:
        aversionValue = r.uint32();
        break;
      case 72:
        ephemeralOwnerValue = readUint64(r);
        break;
      case 80:
        dataLengthValue = r.uint32();
        break;
      case 88:
        numChildrenValue = r.uint32();
        break;
      case 98:
        originValue = readString(r);
        break;
      case 106:
        vectorValue.push(readNested(r, readVectorEntry));
        break;
      case 112:
        fencingTokenValue = readUint64(r);
        break;
      case 122:
        formerValue = readNested(r, readFormerZxids);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    czxid: czxidValue,
    mzxid: mzxidValue,
    pzxid: pzxidValue,
    ctimeMs: ctimeMsValue,
    mtimeMs: mtimeMsValue,
    version: versionValue,
    cversion: cversionValue,
    aversion: aversionValue,
    ephemeralOwner: ephemeralOwnerValue,
    dataLength: dataLengthValue,
    numChildren: numChildrenValue,
    origin: originValue,
    vector: vectorValue,
    fencingToken: fencingTokenValue,
    former: formerValue,
  };
}

/**
 * The numbers that a store's doors report for zxids of its former homes. Each is 0 once the present
 * home has replaced that zxid.
 */
export interface IFormerZxids {
  /** Stands for `Stat.czxid`. */
  readonly czxid: number;
  /** Stands for `Stat.mzxid`. */
  readonly mzxid: number;
  /** Stands for `Stat.pzxid`. */
  readonly pzxid: number;
}
/** Codec of FormerZxids. */
export const FormerZxids: Codec<IFormerZxids> = codec(
  "FormerZxids",
  writeFormerZxids,
  readFormerZxids,
);

export function writeFormerZxids(m: Encodable<IFormerZxids>, w: Writer): void {
  if (m.czxid !== undefined && m.czxid !== 0) {
    w.uint64(8, m.czxid);
  }
  if (m.mzxid !== undefined && m.mzxid !== 0) {
    w.uint64(16, m.mzxid);
  }
  if (m.pzxid !== undefined && m.pzxid !== 0) {
    w.uint64(24, m.pzxid);
  }
}

export function readFormerZxids(r: Reader): IFormerZxids {
  let czxidValue = 0;
  let mzxidValue = 0;
  let pzxidValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        czxidValue = readUint64(r);
        break;
      case 16:
        mzxidValue = readUint64(r);
        break;
      case 24:
        pzxidValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { czxid: czxidValue, mzxid: mzxidValue, pzxid: pzxidValue };
}

/**
 * A change in the offset between a cluster's log indexes and the revisions and zxids that its doors
 * report.
 */
export interface IJump {
  /** First index that the offset applies to. */
  readonly index: number;
  /** Offset added to each index until the next jump. */
  readonly offset: number;
}
/** Codec of Jump. */
export const Jump: Codec<IJump> = codec("Jump", writeJump, readJump);

export function writeJump(m: Encodable<IJump>, w: Writer): void {
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(8, m.index);
  }
  if (m.offset !== undefined && m.offset !== 0) {
    w.uint64(16, m.offset);
  }
}

export function readJump(r: Reader): IJump {
  let indexValue = 0;
  let offsetValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        indexValue = readUint64(r);
        break;
      case 16:
        offsetValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { index: indexValue, offset: offsetValue };
}

/** What a door needs to report a cluster's revisions, zxids and lease ids from a mirror. */
export interface INumbering {
  /** The mirrored cluster. */
  readonly origin: string;
  /** Its incarnation. */
  readonly incarnation: number;
  /** Its jumps, in ascending order of index. */
  readonly jumps: readonly IJump[];
  /** Whether it has had an etcd lease whose id differs from that of its session. */
  readonly hasHashedLeases: boolean;
}
/** Codec of Numbering. */
export const Numbering: Codec<INumbering> = codec("Numbering", writeNumbering, readNumbering);

export function writeNumbering(m: Encodable<INumbering>, w: Writer): void {
  if (m.origin !== undefined && m.origin !== "") {
    w.string(10, m.origin);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.jumps !== undefined)
    for (const item of m.jumps) {
      const start = w.begin(26);
      writeJump(item, w);
      w.end(start);
    }
  if (m.hasHashedLeases !== undefined && m.hasHashedLeases !== false) {
    w.bool(32, m.hasHashedLeases);
  }
}

export function readNumbering(r: Reader): INumbering {
  let originValue = "";
  let incarnationValue = 0;
  const jumpsValue: IJump[] = [];
  let hasHashedLeasesValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        originValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 26:
        jumpsValue.push(readNested(r, readJump));
        break;
      case 32:
        hasHashedLeasesValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    origin: originValue,
    incarnation: incarnationValue,
    jumps: jumpsValue,
    hasHashedLeases: hasHashedLeasesValue,
  };
}

/** One component of a version vector. */
export interface IVectorEntry {
  /** Name of the region. */
  readonly region: string;
  /** Sequence number of the region's last write that the vector includes. */
  readonly counter: number;
}
/** Codec of VectorEntry. */
export const VectorEntry: Codec<IVectorEntry> = codec(
  "VectorEntry",
  writeVectorEntry,
  readVectorEntry,
);

export function writeVectorEntry(m: Encodable<IVectorEntry>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.counter !== undefined && m.counter !== 0) {
    w.uint64(16, m.counter);
  }
}

export function readVectorEntry(r: Reader): IVectorEntry {
  let regionValue = "";
  let counterValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 16:
        counterValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, counter: counterValue };
}

/** The access control list of a znode. */
export interface IAccessList {
  /** The grants. Any operation that no entry permits is denied. */
  readonly entries: readonly IAccessEntry[];
}
/** Codec of AccessList. */
export const AccessList: Codec<IAccessList> = codec("AccessList", writeAccessList, readAccessList);

export function writeAccessList(m: Encodable<IAccessList>, w: Writer): void {
  if (m.entries !== undefined)
    for (const item of m.entries) {
      const start = w.begin(10);
      writeAccessEntry(item, w);
      w.end(start);
    }
}

export function readAccessList(r: Reader): IAccessList {
  const entriesValue: IAccessEntry[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        entriesValue.push(readNested(r, readAccessEntry));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { entries: entriesValue };
}

/** The permissions granted to an identity or a set of identities. */
export interface IAccessEntry {
  /** Bit mask: 1 read, 2 write, 4 create children, 8 delete children, 16 change the list. */
  readonly permissions: number;
  /** Authentication scheme: world, ip, digest or x509. */
  readonly scheme: string;
  /**
   * The identity. For the world scheme, "anyone". For ip, an address or a network such as
   * 10.0.0.0/8.
   */
  readonly id: string;
}
/** Codec of AccessEntry. */
export const AccessEntry: Codec<IAccessEntry> = codec(
  "AccessEntry",
  writeAccessEntry,
  readAccessEntry,
);

export function writeAccessEntry(m: Encodable<IAccessEntry>, w: Writer): void {
  if (m.permissions !== undefined && m.permissions !== 0) {
    w.uint32(8, m.permissions);
  }
  if (m.scheme !== undefined && m.scheme !== "") {
    w.string(18, m.scheme);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(26, m.id);
  }
}

export function readAccessEntry(r: Reader): IAccessEntry {
  let permissionsValue = 0;
  let schemeValue = "";
  let idValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        permissionsValue = r.uint32();
        break;
      case 18:
        schemeValue = readString(r);
        break;
      case 26:
        idValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { permissions: permissionsValue, scheme: schemeValue, id: idValue };
}

/** A znode with its data. */
export interface INode {
  /** Absolute path. */
  readonly path: string;
  /** The znode's data. */
  readonly data: Uint8Array;
  /** The znode's metadata. */
  readonly stat: IStat | undefined;
  /**
   * All concurrent values, starting with the one in `data`. Set only by Get, in eventual zones that
   * keep concurrent writes. Empty if there is only one value.
   */
  readonly siblings: readonly ISibling[];
  /** Whether the data is null, which ZooKeeper clients distinguish from empty data. Set only by Get. */
  readonly isNull: boolean;
  /**
   * In a list of children: why the requested data or Stat is missing, as the error of reading this
   * child. MOVED occurs only on a session stream: the child begins another zone, its fields are
   * placeholders, and the client must read it by its own path.
   */
  readonly withheld: number;
}
/** Codec of Node. */
export const Node: Codec<INode> = codec("Node", writeNode, readNode);

export function writeNode(m: Encodable<INode>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(18, m.data);
  }
  if (m.stat !== undefined) {
    const start = w.begin(26);
    writeStat(m.stat, w);
    w.end(start);
  }
  if (m.siblings !== undefined)
    for (const item of m.siblings) {
      const start = w.begin(34);
      writeSibling(item, w);
      w.end(start);
    }
  if (m.isNull !== undefined && m.isNull !== false) {
    w.bool(40, m.isNull);
  }
  if (m.withheld !== undefined && m.withheld !== 0) {
    w.uint32(48, m.withheld);
  }
}

export function readNode(r: Reader): INode {
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let statValue: IStat | undefined;
  const siblingsValue: ISibling[] = [];
  let isNullValue = false;
  let withheldValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        dataValue = r.bytes();
        break;
      case 26:
        statValue = readNested(r, readStat);
        break;
      case 34:
        siblingsValue.push(readNested(r, readSibling));
        break;
      case 40:
        isNullValue = r.uint32() !== 0;
        break;
      case 48:
        withheldValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    data: dataValue,
    stat: statValue,
    siblings: siblingsValue,
    isNull: isNullValue,
    withheld: withheldValue,
  };
}

/** One of several values that regions wrote to a znode concurrently. */
export interface ISibling {
  /** The value. */
  readonly data: Uint8Array;
  /** Region that wrote the value. */
  readonly region: string;
  /** Time of the write, in Unix milliseconds. */
  readonly timeMs: number;
}
/** Codec of Sibling. */
export const Sibling: Codec<ISibling> = codec("Sibling", writeSibling, readSibling);

export function writeSibling(m: Encodable<ISibling>, w: Writer): void {
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(10, m.data);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(24, m.timeMs);
  }
}

export function readSibling(r: Reader): ISibling {
  let dataValue: Uint8Array = EMPTY;
  let regionValue = "";
  let timeMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        dataValue = r.bytes();
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 24:
        timeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { data: dataValue, region: regionValue, timeMs: timeMsValue };
}

/** A znode or zone prefix that is incompatible with a zone change. */
export interface IZoneMisfit {
  /** Path of the znode, or the prefix. */
  readonly path: string;
  /** Why it is incompatible. */
  readonly reason: string;
}
/** Codec of ZoneMisfit. */
export const ZoneMisfit: Codec<IZoneMisfit> = codec("ZoneMisfit", writeZoneMisfit, readZoneMisfit);

export function writeZoneMisfit(m: Encodable<IZoneMisfit>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(18, m.reason);
  }
}

export function readZoneMisfit(r: Reader): IZoneMisfit {
  let pathValue = "";
  let reasonValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        reasonValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, reason: reasonValue };
}

/** A move of a regional zone to another home region. */
export interface IZoneMove {
  /** Prefix of the zone. */
  readonly prefix: string;
  /** Previous home. */
  readonly from: string;
  /** New home. */
  readonly to: string;
  /** Number of znodes in the zone. */
  readonly nodes: number;
  /** Total size of the znodes' data. */
  readonly bytes: number;
  /** Number of ephemeral znodes in the zone. */
  readonly ephemerals: number;
  /**
   * Last completed step: sealed, drained, switched, started or "taken back". It is copying while a
   * new home receives the zone's data, and empty in a dry run.
   */
  readonly step: string;
  /** ID of the move, as in `Zone.moving.id`. */
  readonly id: string;
  /** Longest time that writes had to wait; 0 if the answering node did not pause them itself. */
  readonly pauseMs: number;
  /** If the previous home was lost: the last position of its history that the new home has. */
  readonly kept: IPosition | undefined;
  /** Age of the new home's mirror at `kept`, in milliseconds. */
  readonly keptAgeMs: number;
  /** The etcd stores in the zone that the new home does not serve: their clusters, by root. */
  readonly stores: Readonly<Record<string, string>>;
  /** Whether the new home was amid a resync of the lost home, and so may have half of a multi. */
  readonly isTorn: boolean;
}
/** Codec of ZoneMove. */
export const ZoneMove: Codec<IZoneMove> = codec("ZoneMove", writeZoneMove, readZoneMove);

export function writeZoneMove(m: Encodable<IZoneMove>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.from !== undefined && m.from !== "") {
    w.string(18, m.from);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(26, m.to);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(32, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(40, m.bytes);
  }
  if (m.ephemerals !== undefined && m.ephemerals !== 0) {
    w.uint64(48, m.ephemerals);
  }
  if (m.step !== undefined && m.step !== "") {
    w.string(58, m.step);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(66, m.id);
  }
  if (m.pauseMs !== undefined && m.pauseMs !== 0) {
    w.uint64(72, m.pauseMs);
  }
  if (m.kept !== undefined) {
    const start = w.begin(82);
    writePosition(m.kept, w);
    w.end(start);
  }
  if (m.keptAgeMs !== undefined && m.keptAgeMs !== 0) {
    w.uint64(88, m.keptAgeMs);
  }
  if (m.stores !== undefined)
    for (const [key, value] of Object.entries(m.stores)) {
      const start = w.begin(98);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
  if (m.isTorn !== undefined && m.isTorn !== false) {
    w.bool(104, m.isTorn);
  }
}

export function readZoneMove(r: Reader): IZoneMove {
  let prefixValue = "";
  let fromValue = "";
  let toValue = "";
  let nodesValue = 0;
  let bytesValue = 0;
  let ephemeralsValue = 0;
  let stepValue = "";
  let idValue = "";
  let pauseMsValue = 0;
  let keptValue: IPosition | undefined;
  let keptAgeMsValue = 0;
  const storesValue: Record<string, string> = Object.create(null);
  let isTornValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        fromValue = readString(r);
        break;
      case 26:
        toValue = readString(r);
        break;
      case 32:
        nodesValue = readUint64(r);
        break;
      case 40:
        bytesValue = readUint64(r);
        break;
      case 48:
        ephemeralsValue = readUint64(r);
        break;
      case 58:
        stepValue = readString(r);
        break;
      case 66:
        idValue = readString(r);
        break;
      case 72:
        pauseMsValue = readUint64(r);
        break;
      case 82:
        keptValue = readNested(r, readPosition);
        break;
      case 88:
        keptAgeMsValue = readUint64(r);
        break;
      case 98:
        readNested(r, (r) => readMapEntry(r, storesValue));
        break;
      case 104:
        isTornValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    from: fromValue,
    to: toValue,
    nodes: nodesValue,
    bytes: bytesValue,
    ephemerals: ephemeralsValue,
    step: stepValue,
    id: idValue,
    pauseMs: pauseMsValue,
    kept: keptValue,
    keptAgeMs: keptAgeMsValue,
    stores: storesValue,
    isTorn: isTornValue,
  };
}

/** Result or preview of adding or removing a region. */
export interface IRegionChange {
  /** Name of the region. */
  readonly region: string;
  /** Dry run only: what prevents the removal, each with its remedy. */
  readonly obstacles: readonly string[];
  /**
   * Unreachable regions. If there are any, writes that exist only in the removed region may be
   * lost.
   */
  readonly silent: readonly string[];
  /** Regions of the platform after the change. */
  readonly regions: readonly string[];
  /**
   * Regions that are amid a resync of the region. If a forced removal ends that resync, they keep
   * what has arrived of its eventual data, which may be half of a multi.
   */
  readonly torn: readonly string[];
}
/** Codec of RegionChange. */
export const RegionChange: Codec<IRegionChange> = codec(
  "RegionChange",
  writeRegionChange,
  readRegionChange,
);

export function writeRegionChange(m: Encodable<IRegionChange>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.obstacles !== undefined)
    for (const item of m.obstacles) {
      w.string(18, item);
    }
  if (m.silent !== undefined)
    for (const item of m.silent) {
      w.string(26, item);
    }
  if (m.regions !== undefined)
    for (const item of m.regions) {
      w.string(34, item);
    }
  if (m.torn !== undefined)
    for (const item of m.torn) {
      w.string(42, item);
    }
}

export function readRegionChange(r: Reader): IRegionChange {
  let regionValue = "";
  const obstaclesValue: string[] = [];
  const silentValue: string[] = [];
  const regionsValue: string[] = [];
  const tornValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        obstaclesValue.push(readString(r));
        break;
      case 26:
        silentValue.push(readString(r));
        break;
      case 34:
        regionsValue.push(readString(r));
        break;
      case 42:
        tornValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    region: regionValue,
    obstacles: obstaclesValue,
    silent: silentValue,
    regions: regionsValue,
    torn: tornValue,
  };
}

/** A member of a regional cluster. */
export interface IRegionMember {
  /** Name of the member. */
  readonly node: string;
  /** The member's default host:port. */
  readonly address: string;
  /** host:port for callers in specific regions, by region. */
  readonly addressFrom: Readonly<Record<string, string>>;
  /** Whether the member is an observer, which does not vote. */
  readonly isObserver: boolean;
}
/** Codec of RegionMember. */
export const RegionMember: Codec<IRegionMember> = codec(
  "RegionMember",
  writeRegionMember,
  readRegionMember,
);

export function writeRegionMember(m: Encodable<IRegionMember>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(18, m.address);
  }
  if (m.addressFrom !== undefined)
    for (const [key, value] of Object.entries(m.addressFrom)) {
      const start = w.begin(26);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
  if (m.isObserver !== undefined && m.isObserver !== false) {
    w.bool(32, m.isObserver);
  }
}

export function readRegionMember(r: Reader): IRegionMember {
  let nodeValue = "";
  let addressValue = "";
  const addressFromValue: Record<string, string> = Object.create(null);
  let isObserverValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        addressValue = readString(r);
        break;
      case 26:
        readNested(r, (r) => readMapEntry(r, addressFromValue));
        break;
      case 32:
        isObserverValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    address: addressValue,
    addressFrom: addressFromValue,
    isObserver: isObserverValue,
  };
}

/** A voter or witness of a group. */
export interface IGroupVoter {
  /** Name of the member. */
  readonly node: string;
  /** Region of the member. */
  readonly region: string;
  /** Site of the member, such as primary. */
  readonly group: string;
  /** Whether the member is a witness, which stores the log but serves no clients. */
  readonly isWitness: boolean;
  /** The member's default host:port. */
  readonly address: string;
  /** host:port for callers in specific regions, by region. */
  readonly addressFrom: Readonly<Record<string, string>>;
}
/** Codec of GroupVoter. */
export const GroupVoter: Codec<IGroupVoter> = codec("GroupVoter", writeGroupVoter, readGroupVoter);

export function writeGroupVoter(m: Encodable<IGroupVoter>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.group !== undefined && m.group !== "") {
    w.string(26, m.group);
  }
  if (m.isWitness !== undefined && m.isWitness !== false) {
    w.bool(32, m.isWitness);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(42, m.address);
  }
  if (m.addressFrom !== undefined)
    for (const [key, value] of Object.entries(m.addressFrom)) {
      const start = w.begin(50);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
}

export function readGroupVoter(r: Reader): IGroupVoter {
  let nodeValue = "";
  let regionValue = "";
  let groupValue = "";
  let isWitnessValue = false;
  let addressValue = "";
  const addressFromValue: Record<string, string> = Object.create(null);
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 26:
        groupValue = readString(r);
        break;
      case 32:
        isWitnessValue = r.uint32() !== 0;
        break;
      case 42:
        addressValue = readString(r);
        break;
      case 50:
        readNested(r, (r) => readMapEntry(r, addressFromValue));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    region: regionValue,
    group: groupValue,
    isWitness: isWitnessValue,
    address: addressValue,
    addressFrom: addressFromValue,
  };
}

/** How far the writes of zones with local strict reads have come. */
export interface ISettleMark {
  /**
   * A region that has committed the owner's log up to the index, or the prefix of a zone whose
   * writes are settled up to it.
   */
  readonly name: string;
  /** The group whose log is meant. */
  readonly owner: string;
  /** Incarnation of that group. */
  readonly incarnation: number;
  /** Index in its log. */
  readonly index: number;
}
/** Codec of SettleMark. */
export const SettleMark: Codec<ISettleMark> = codec("SettleMark", writeSettleMark, readSettleMark);

export function writeSettleMark(m: Encodable<ISettleMark>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.owner !== undefined && m.owner !== "") {
    w.string(18, m.owner);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(24, m.incarnation);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(32, m.index);
  }
}

export function readSettleMark(r: Reader): ISettleMark {
  let nameValue = "";
  let ownerValue = "";
  let incarnationValue = 0;
  let indexValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        ownerValue = readString(r);
        break;
      case 24:
        incarnationValue = readUint64(r);
        break;
      case 32:
        indexValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, owner: ownerValue, incarnation: incarnationValue, index: indexValue };
}

/**
 * Lets a node outside a group learn what became of a write whose member is lost. The write takes
 * effect in `term` or never.
 */
export interface IWriteTicket {
  /** Identifies the write in the log. A random number above 2^52, which the sending node draws. */
  readonly number: number;
  /** Incarnation of the group. */
  readonly incarnation: number;
  /** The term for which the write is sent. */
  readonly term: number;
  /** An index that was applied before the write was sent. */
  readonly index: number;
  /** Whether the write is known to be applied, so that the call only fetches its response. */
  readonly isApplied: boolean;
}
/** Codec of WriteTicket. */
export const WriteTicket: Codec<IWriteTicket> = codec(
  "WriteTicket",
  writeWriteTicket,
  readWriteTicket,
);

export function writeWriteTicket(m: Encodable<IWriteTicket>, w: Writer): void {
  if (m.number !== undefined && m.number !== 0) {
    w.uint64(8, m.number);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(24, m.term);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(32, m.index);
  }
  if (m.isApplied !== undefined && m.isApplied !== false) {
    w.bool(40, m.isApplied);
  }
}

export function readWriteTicket(r: Reader): IWriteTicket {
  let numberValue = 0;
  let incarnationValue = 0;
  let termValue = 0;
  let indexValue = 0;
  let isAppliedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        numberValue = readUint64(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 24:
        termValue = readUint64(r);
        break;
      case 32:
        indexValue = readUint64(r);
        break;
      case 40:
        isAppliedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    number: numberValue,
    incarnation: incarnationValue,
    term: termValue,
    index: indexValue,
    isApplied: isAppliedValue,
  };
}
