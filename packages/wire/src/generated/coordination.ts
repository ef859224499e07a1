/* oxlint-disable */
// Generated from protos/meridian/v1/coordination.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader, Writer } from "protobufjs/minimal.js";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readUint64, writeSint32, writeUint32, writeUint64 } from "../integers.ts";
import {
  readAccessList,
  readError,
  readJump,
  readNode,
  readPosition,
  readRegionChange,
  readRegionMember,
  readStat,
  readZoneMisfit,
  readZoneMove,
  type IAccessList,
  type IError,
  type IJump,
  type INode,
  type IPosition,
  type IRegionChange,
  type IRegionMember,
  type IStat,
  type IZoneMisfit,
  type IZoneMove,
  writeAccessList,
  writeError,
  writeJump,
  writeNode,
  writePosition,
  writeRegionChange,
  writeRegionMember,
  writeStat,
  writeZoneMisfit,
  writeZoneMove,
} from "./common.ts";

/** How a node is created. */
export const CreateMode = {
  /** Same as persistent. */
  UNSPECIFIED: 0,
  /** The node exists until it is deleted. */
  PERSISTENT: 1,
  /** The node is deleted when its session ends. */
  EPHEMERAL: 2,
  /** Persistent, with ten digits from the parent's sequence counter appended to the name. */
  PERSISTENT_SEQUENTIAL: 3,
  /** Ephemeral, with ten digits from the parent's sequence counter appended to the name. */
  EPHEMERAL_SEQUENTIAL: 4,
  /** The leader deletes the node some time after its last child is deleted. */
  CONTAINER: 5,
  /** The leader deletes the node once it has been unchanged and childless for its time to live. */
  TTL: 6,
  /** Like TTL, with ten digits from the parent's sequence counter appended to the name. */
  TTL_SEQUENTIAL: 7,
  /** Persistent, and visible to key-value clients as a key even if it has no data. */
  VALUE: 8,
} as const;
/** A value of CreateMode. Decoded fields may contain other values from newer senders. */
export type CreateMode = (typeof CreateMode)[keyof typeof CreateMode];

/** What a watch reports. */
export const WatchKind = {
  /** Same as persistent-recursive. */
  UNSPECIFIED: 0,
  /** Fires once, when the node's data changes or the node is deleted. */
  DATA: 1,
  /** Fires once, when a child is created or deleted, or the node is deleted. */
  CHILD: 2,
  /** Fires once, when the node is created, changed or deleted. */
  EXISTS: 3,
  /** Reports changes to the node and its set of children until the watch is cancelled. */
  PERSISTENT: 4,
  /** Reports changes to the node and all its descendants until the watch is cancelled. */
  PERSISTENT_RECURSIVE: 5,
} as const;
/** A value of WatchKind. Decoded fields may contain other values from newer senders. */
export type WatchKind = (typeof WatchKind)[keyof typeof WatchKind];

/** How a watch handles nodes that an access control list or a residency rule hides from the caller. */
export const HiddenNodes = {
  /** The watch skips hidden nodes below its path, and ends with an error if its own node is hidden. */
  UNSPECIFIED: 0,
  /** The watch also continues if an access control list hides its own node, as in ZooKeeper. */
  SKIP: 1,
  /** The watch ends with an error instead of skipping an event. */
  REFUSE: 2,
} as const;
/** A value of HiddenNodes. Decoded fields may contain other values from newer senders. */
export type HiddenNodes = (typeof HiddenNodes)[keyof typeof HiddenNodes];

/** The outcome of one operation of a multi. */
export const MultiOutcome = {
  /** Unspecified. */
  UNSPECIFIED: 0,
  /** The operation was applied, along with all others. */
  DONE: 1,
  /** The operation was rolled back because a later one failed. */
  UNDONE: 2,
  /** The operation failed, so the multi had no effect. */
  FAILED: 3,
  /** The operation was not attempted because an earlier one failed. */
  UNTRIED: 4,
} as const;
/** A value of MultiOutcome. Decoded fields may contain other values from newer senders. */
export type MultiOutcome = (typeof MultiOutcome)[keyof typeof MultiOutcome];

/** Kind of event. */
export const EventKind = {
  /** Never sent. */
  UNSPECIFIED: 0,
  /** The node was created. */
  CREATED: 1,
  /** The node's data changed. */
  CHANGED: 2,
  /** The node was deleted. */
  DELETED: 3,
  /** The node's set of children changed. */
  CHILDREN: 4,
} as const;
/** A value of EventKind. Decoded fields may contain other values from newer senders. */
export type EventKind = (typeof EventKind)[keyof typeof EventKind];

/**
 * A frame from a client, with any number of requests. Responses are matched by ID, and may arrive
 * in any order.
 */
export interface IClientFrame {
  /** Opens or resumes the session. Set only in the first frame. */
  readonly hello: IHello | undefined;
  /** Operations, in the order in which the session issued them. */
  readonly requests: readonly IRequest[];
  /**
   * Sequence number up to which the client has received all write responses. The server may discard
   * those responses.
   */
  readonly acknowledged: number;
  /** Ends the session through the log. The server deletes its ephemeral nodes and closes the stream. */
  readonly goodbye: boolean;
  /**
   * Updates the visitor after it has authenticated with more identities than the hello lists.
   * Ignored unless the sender is a Meridian server.
   */
  readonly visitor: IVisitor | undefined;
}
/** Codec of ClientFrame. */
export const ClientFrame: Codec<IClientFrame> = codec(
  "ClientFrame",
  writeClientFrame,
  readClientFrame,
);

export function writeClientFrame(m: Encodable<IClientFrame>, w: Writer): void {
  if (m.hello !== undefined) {
    w.uint32(10).fork();
    writeHello(m.hello, w);
    w.ldelim();
  }
  if (m.requests !== undefined)
    for (const item of m.requests) {
      w.uint32(18).fork();
      writeRequest(item, w);
      w.ldelim();
    }
  if (m.acknowledged !== undefined && m.acknowledged !== 0) {
    writeUint64(w.uint32(24), m.acknowledged);
  }
  if (m.goodbye !== undefined && m.goodbye !== false) {
    w.uint32(32).bool(m.goodbye);
  }
  if (m.visitor !== undefined) {
    w.uint32(42).fork();
    writeVisitor(m.visitor, w);
    w.ldelim();
  }
}

export function readClientFrame(r: Reader): IClientFrame {
  let helloValue: IHello | undefined;
  const requestsValue: IRequest[] = [];
  let acknowledgedValue = 0;
  let goodbyeValue = false;
  let visitorValue: IVisitor | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        helloValue = readNested(r, readHello);
        break;
      case 18:
        requestsValue.push(readNested(r, readRequest));
        break;
      case 24:
        acknowledgedValue = readUint64(r);
        break;
      case 32:
        goodbyeValue = r.uint32() !== 0;
        break;
      case 42:
        visitorValue = readNested(r, readVisitor);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    hello: helloValue,
    requests: requestsValue,
    acknowledged: acknowledgedValue,
    goodbye: goodbyeValue,
    visitor: visitorValue,
  };
}

/** Opens or resumes a session. */
export interface IHello {
  /**
   * Session ID from 1 to 2^52, chosen at random by the client. With 0, the stream has no session
   * and serves only reads and watches.
   */
  readonly sessionId: number;
  /** 16 random bytes that prove ownership of the session when it moves to another stream. */
  readonly secret: Uint8Array;
  /** Requested session timeout. The welcome reports the granted one. */
  readonly timeoutMs: number;
  /**
   * Creates the session if it does not exist. If false, a missing session fails with
   * SESSION_EXPIRED.
   */
  readonly create: boolean;
  /** The caller's region. */
  readonly region: string;
  /**
   * Number of streams that the client has opened for this session, starting at 1. If two nodes have
   * streams for one session, the higher number holds the session, and the other stream ends with
   * SESSION_MOVED. With 0, the client does not count its streams: the later hello wins, and the
   * earlier stream ends with NOT_LEADER.
   */
  readonly attachment: number;
  /**
   * The client of another system on whose behalf a node opens this stream. Access checks use that
   * client's identities instead of the node's. Ignored unless the sender is a Meridian server.
   */
  readonly visitor: IVisitor | undefined;
  /**
   * Delays the welcome until the log has recorded this stream, so that every write from an earlier
   * stream has either been applied or will never be.
   */
  readonly awaitsAttachment: boolean;
}
/** Codec of Hello. */
export const Hello: Codec<IHello> = codec("Hello", writeHello, readHello);

export function writeHello(m: Encodable<IHello>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    writeUint64(w.uint32(8), m.sessionId);
  }
  if (m.secret !== undefined && m.secret.length > 0) {
    w.uint32(18).bytes(m.secret);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    writeUint32(w.uint32(24), m.timeoutMs);
  }
  if (m.create !== undefined && m.create !== false) {
    w.uint32(32).bool(m.create);
  }
  if (m.region !== undefined && m.region !== "") {
    w.uint32(42).string(m.region);
  }
  if (m.attachment !== undefined && m.attachment !== 0) {
    writeUint64(w.uint32(48), m.attachment);
  }
  if (m.visitor !== undefined) {
    w.uint32(58).fork();
    writeVisitor(m.visitor, w);
    w.ldelim();
  }
  if (m.awaitsAttachment !== undefined && m.awaitsAttachment !== false) {
    w.uint32(64).bool(m.awaitsAttachment);
  }
}

export function readHello(r: Reader): IHello {
  let sessionIdValue = 0;
  let secretValue: Uint8Array = EMPTY;
  let timeoutMsValue = 0;
  let createValue = false;
  let regionValue = "";
  let attachmentValue = 0;
  let visitorValue: IVisitor | undefined;
  let awaitsAttachmentValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionIdValue = readUint64(r);
        break;
      case 18:
        secretValue = r.bytes();
        break;
      case 24:
        timeoutMsValue = r.uint32();
        break;
      case 32:
        createValue = r.uint32() !== 0;
        break;
      case 42:
        regionValue = readString(r);
        break;
      case 48:
        attachmentValue = readUint64(r);
        break;
      case 58:
        visitorValue = readNested(r, readVisitor);
        break;
      case 64:
        awaitsAttachmentValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sessionId: sessionIdValue,
    secret: secretValue,
    timeoutMs: timeoutMsValue,
    create: createValue,
    region: regionValue,
    attachment: attachmentValue,
    visitor: visitorValue,
    awaitsAttachment: awaitsAttachmentValue,
  };
}

/** A client that reaches the platform through another node. */
export interface IVisitor {
  /** The client's authenticated identities, each as `scheme:id`. */
  readonly identities: readonly string[];
}
/** Codec of Visitor. */
export const Visitor: Codec<IVisitor> = codec("Visitor", writeVisitor, readVisitor);

export function writeVisitor(m: Encodable<IVisitor>, w: Writer): void {
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.uint32(10).string(item);
    }
}

export function readVisitor(r: Reader): IVisitor {
  const identitiesValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        identitiesValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { identities: identitiesValue };
}

/** One operation. */
export interface IRequest {
  /** Request ID, echoed in the response. It must be unique among the stream's pending requests. */
  readonly id: number;
  /** Sequence number of a write within its session, consecutive from 1. 0 for reads. */
  readonly sequence: number;
  /** Time until the caller's deadline, in milliseconds. 0 selects the server's default. */
  readonly deadlineMs: number;
  /** Reads only: the requested consistency. */
  readonly consistency: number;
  /** Reads only: fails with STALE if the data is staler than this. 0 means no limit. */
  readonly maxStalenessMs: number;
  /** Reads only: the response must reflect at least these positions, one per cluster. */
  readonly after: readonly IPosition[];
  /**
   * Lets a regional cluster accept a write to another cluster's path, if that cluster is
   * unreachable and the zone allows it. Otherwise such a write fails with MOVED.
   */
  readonly provisional: boolean;
  /**
   * Marks an internal request of the platform, which is exempt from access rules. Trusted only on
   * connections without certificates; on others, nodes authenticate with their certificates.
   */
  readonly ownWork: boolean;
  /**
   * W3C trace context of the caller's span, in the format of the `traceparent` header. Empty if the
   * caller is not recording a trace.
   */
  readonly traceparent: string;
  /** The caller's region, for methods without a session. */
  readonly region: string;
  /**
   * Reads on a stream only: a watch, without `from`, that starts at the state that the response
   * reflects. It does not start if the read fails. Its events carry the ID of this request.
   */
  readonly thenWatch: IWatch | undefined;
  /** Creates a node. */
  readonly create: ICreate | undefined;
  /** Replaces the data of a node. */
  readonly set: ISetData | undefined;
  /** Deletes a node. */
  readonly delete: IDelete | undefined;
  /** Applies several writes atomically. */
  readonly multi: IMulti | undefined;
  /** Reads a node. */
  readonly get: IGet | undefined;
  /** Checks whether a node exists. */
  readonly exists: IExists | undefined;
  /** Lists the children of a node. */
  readonly children: IChildren | undefined;
  /** Catches up with the leader. */
  readonly sync: ISync | undefined;
  /** Starts a watch. Its events carry the ID of this request. */
  readonly watch: IWatch | undefined;
  /** Cancels a watch. */
  readonly unwatch: IUnwatch | undefined;
  /** Keeps the session alive. The server responds immediately. */
  readonly ping: IPing | undefined;
  /** Lists the values that lost a conflict, as known to the serving region. */
  readonly losses: IListLosses | undefined;
  /** Lists provisional writes of the serving region. */
  readonly receipts: IListReceipts | undefined;
  /** Replaces an access control list. */
  readonly setAccess: ISetAccess | undefined;
  /** Reads an access control list. */
  readonly getAccess: IGetAccess | undefined;
  /** Lists the session's own ephemeral nodes. */
  readonly ephemerals: IEphemerals | undefined;
  /** Counts the descendants of a node. */
  readonly descendants: IDescendants | undefined;
  /** Computes a digest of the serving cluster's copy of a zone. */
  readonly zoneDigest: IDigestZone | undefined;
  /**
   * Checks whether the data is compatible with a proposed zone table. Requires permission to
   * write the zone table.
   */
  readonly fitZones: IFitZones | undefined;
  /**
   * Keeps another cluster's sessions alive here, when a zone with their ephemeral nodes moves to
   * this cluster. Allowed only without a session.
   */
  readonly keepSessions: IKeepSessions | undefined;
  /** Executes several reads against the same state. Allowed only on a stream. */
  readonly multiRead: IMultiRead | undefined;
  /** Records that the stream's session has a branch at another cluster. */
  readonly addBranch: IAddBranch | undefined;
  /** Moves a zone to another home. Served by the cluster that owns the zone table. */
  readonly moveZone: IMoveZone | undefined;
  /** Adds or removes a region. Served by the cluster that owns the zone table. */
  readonly changeRegion: IChangeRegion | undefined;
  /**
   * Returns the number of reads per second that the node serves. A node that should not receive
   * more reads refuses the request.
   */
  readonly readRate: IReadRate | undefined;
}
/** Codec of Request. */
export const Request: Codec<IRequest> = codec("Request", writeRequest, readRequest);

export function writeRequest(m: Encodable<IRequest>, w: Writer): void {
  if (m.id !== undefined && m.id !== 0) {
    writeUint64(w.uint32(8), m.id);
  }
  if (m.sequence !== undefined && m.sequence !== 0) {
    writeUint64(w.uint32(16), m.sequence);
  }
  if (m.deadlineMs !== undefined && m.deadlineMs !== 0) {
    writeUint32(w.uint32(24), m.deadlineMs);
  }
  if (m.consistency !== undefined && m.consistency !== 0) {
    writeUint32(w.uint32(32), m.consistency);
  }
  if (m.maxStalenessMs !== undefined && m.maxStalenessMs !== 0) {
    writeUint32(w.uint32(40), m.maxStalenessMs);
  }
  if (m.after !== undefined)
    for (const item of m.after) {
      w.uint32(50).fork();
      writePosition(item, w);
      w.ldelim();
    }
  if (m.provisional !== undefined && m.provisional !== false) {
    w.uint32(56).bool(m.provisional);
  }
  if (m.ownWork !== undefined && m.ownWork !== false) {
    w.uint32(64).bool(m.ownWork);
  }
  if (m.traceparent !== undefined && m.traceparent !== "") {
    w.uint32(74).string(m.traceparent);
  }
  if (m.region !== undefined && m.region !== "") {
    w.uint32(482).string(m.region);
  }
  if (m.thenWatch !== undefined) {
    w.uint32(722).fork();
    writeWatch(m.thenWatch, w);
    w.ldelim();
  }
  if (m.create !== undefined) {
    w.uint32(82).fork();
    writeCreate(m.create, w);
    w.ldelim();
  }
  if (m.set !== undefined) {
    w.uint32(90).fork();
    writeSetData(m.set, w);
    w.ldelim();
  }
  if (m.delete !== undefined) {
    w.uint32(98).fork();
    writeDelete(m.delete, w);
    w.ldelim();
  }
  if (m.multi !== undefined) {
    w.uint32(106).fork();
    writeMulti(m.multi, w);
    w.ldelim();
  }
  if (m.get !== undefined) {
    w.uint32(114).fork();
    writeGet(m.get, w);
    w.ldelim();
  }
  if (m.exists !== undefined) {
    w.uint32(122).fork();
    writeExists(m.exists, w);
    w.ldelim();
  }
  if (m.children !== undefined) {
    w.uint32(130).fork();
    writeChildren(m.children, w);
    w.ldelim();
  }
  if (m.sync !== undefined) {
    w.uint32(138).fork();
    writeSync(m.sync, w);
    w.ldelim();
  }
  if (m.watch !== undefined) {
    w.uint32(146).fork();
    writeWatch(m.watch, w);
    w.ldelim();
  }
  if (m.unwatch !== undefined) {
    w.uint32(154).fork();
    writeUnwatch(m.unwatch, w);
    w.ldelim();
  }
  if (m.ping !== undefined) {
    w.uint32(162).fork();
    writePing(m.ping, w);
    w.ldelim();
  }
  if (m.losses !== undefined) {
    w.uint32(322).fork();
    writeListLosses(m.losses, w);
    w.ldelim();
  }
  if (m.receipts !== undefined) {
    w.uint32(330).fork();
    writeListReceipts(m.receipts, w);
    w.ldelim();
  }
  if (m.setAccess !== undefined) {
    w.uint32(402).fork();
    writeSetAccess(m.setAccess, w);
    w.ldelim();
  }
  if (m.getAccess !== undefined) {
    w.uint32(410).fork();
    writeGetAccess(m.getAccess, w);
    w.ldelim();
  }
  if (m.ephemerals !== undefined) {
    w.uint32(418).fork();
    writeEphemerals(m.ephemerals, w);
    w.ldelim();
  }
  if (m.descendants !== undefined) {
    w.uint32(426).fork();
    writeDescendants(m.descendants, w);
    w.ldelim();
  }
  if (m.zoneDigest !== undefined) {
    w.uint32(642).fork();
    writeDigestZone(m.zoneDigest, w);
    w.ldelim();
  }
  if (m.fitZones !== undefined) {
    w.uint32(658).fork();
    writeFitZones(m.fitZones, w);
    w.ldelim();
  }
  if (m.keepSessions !== undefined) {
    w.uint32(666).fork();
    writeKeepSessions(m.keepSessions, w);
    w.ldelim();
  }
  if (m.multiRead !== undefined) {
    w.uint32(730).fork();
    writeMultiRead(m.multiRead, w);
    w.ldelim();
  }
  if (m.addBranch !== undefined) {
    w.uint32(738).fork();
    writeAddBranch(m.addBranch, w);
    w.ldelim();
  }
  if (m.moveZone !== undefined) {
    w.uint32(746).fork();
    writeMoveZone(m.moveZone, w);
    w.ldelim();
  }
  if (m.changeRegion !== undefined) {
    w.uint32(754).fork();
    writeChangeRegion(m.changeRegion, w);
    w.ldelim();
  }
  if (m.readRate !== undefined) {
    w.uint32(762).fork();
    writeReadRate(m.readRate, w);
    w.ldelim();
  }
}

export function readRequest(r: Reader): IRequest {
  let operationIs = 0;
  let operation: unknown;
  let idValue = 0;
  let sequenceValue = 0;
  let deadlineMsValue = 0;
  let consistencyValue = 0;
  let maxStalenessMsValue = 0;
  const afterValue: IPosition[] = [];
  let provisionalValue = false;
  let ownWorkValue = false;
  let traceparentValue = "";
  let regionValue = "";
  let thenWatchValue: IWatch | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        idValue = readUint64(r);
        break;
      case 16:
        sequenceValue = readUint64(r);
        break;
      case 24:
        deadlineMsValue = r.uint32();
        break;
      case 32:
        consistencyValue = r.uint32();
        break;
      case 40:
        maxStalenessMsValue = r.uint32();
        break;
      case 50:
        afterValue.push(readNested(r, readPosition));
        break;
      case 56:
        provisionalValue = r.uint32() !== 0;
        break;
      case 64:
        ownWorkValue = r.uint32() !== 0;
        break;
      case 74:
        traceparentValue = readString(r);
        break;
      case 482:
        regionValue = readString(r);
        break;
      case 722:
        thenWatchValue = readNested(r, readWatch);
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
        operation = readNested(r, readGet);
        operationIs = 14;
        break;
      case 122:
        operation = readNested(r, readExists);
        operationIs = 15;
        break;
      case 130:
        operation = readNested(r, readChildren);
        operationIs = 16;
        break;
      case 138:
        operation = readNested(r, readSync);
        operationIs = 17;
        break;
      case 146:
        operation = readNested(r, readWatch);
        operationIs = 18;
        break;
      case 154:
        operation = readNested(r, readUnwatch);
        operationIs = 19;
        break;
      case 162:
        operation = readNested(r, readPing);
        operationIs = 20;
        break;
      case 322:
        operation = readNested(r, readListLosses);
        operationIs = 40;
        break;
      case 330:
        operation = readNested(r, readListReceipts);
        operationIs = 41;
        break;
      case 402:
        operation = readNested(r, readSetAccess);
        operationIs = 50;
        break;
      case 410:
        operation = readNested(r, readGetAccess);
        operationIs = 51;
        break;
      case 418:
        operation = readNested(r, readEphemerals);
        operationIs = 52;
        break;
      case 426:
        operation = readNested(r, readDescendants);
        operationIs = 53;
        break;
      case 642:
        operation = readNested(r, readDigestZone);
        operationIs = 80;
        break;
      case 658:
        operation = readNested(r, readFitZones);
        operationIs = 82;
        break;
      case 666:
        operation = readNested(r, readKeepSessions);
        operationIs = 83;
        break;
      case 730:
        operation = readNested(r, readMultiRead);
        operationIs = 91;
        break;
      case 738:
        operation = readNested(r, readAddBranch);
        operationIs = 92;
        break;
      case 746:
        operation = readNested(r, readMoveZone);
        operationIs = 93;
        break;
      case 754:
        operation = readNested(r, readChangeRegion);
        operationIs = 94;
        break;
      case 762:
        operation = readNested(r, readReadRate);
        operationIs = 95;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (operationIs < 40)
    return {
      id: idValue,
      sequence: sequenceValue,
      deadlineMs: deadlineMsValue,
      consistency: consistencyValue,
      maxStalenessMs: maxStalenessMsValue,
      after: afterValue,
      provisional: provisionalValue,
      ownWork: ownWorkValue,
      traceparent: traceparentValue,
      region: regionValue,
      thenWatch: thenWatchValue,
      create: operationIs === 10 ? (operation as ICreate) : undefined,
      set: operationIs === 11 ? (operation as ISetData) : undefined,
      delete: operationIs === 12 ? (operation as IDelete) : undefined,
      multi: operationIs === 13 ? (operation as IMulti) : undefined,
      get: operationIs === 14 ? (operation as IGet) : undefined,
      exists: operationIs === 15 ? (operation as IExists) : undefined,
      children: operationIs === 16 ? (operation as IChildren) : undefined,
      sync: operationIs === 17 ? (operation as ISync) : undefined,
      watch: operationIs === 18 ? (operation as IWatch) : undefined,
      unwatch: operationIs === 19 ? (operation as IUnwatch) : undefined,
      ping: operationIs === 20 ? (operation as IPing) : undefined,
    } as Partial<IRequest> as IRequest;
  return {
    id: idValue,
    sequence: sequenceValue,
    deadlineMs: deadlineMsValue,
    consistency: consistencyValue,
    maxStalenessMs: maxStalenessMsValue,
    after: afterValue,
    provisional: provisionalValue,
    ownWork: ownWorkValue,
    traceparent: traceparentValue,
    region: regionValue,
    thenWatch: thenWatchValue,
    create: operationIs === 10 ? (operation as ICreate) : undefined,
    set: operationIs === 11 ? (operation as ISetData) : undefined,
    delete: operationIs === 12 ? (operation as IDelete) : undefined,
    multi: operationIs === 13 ? (operation as IMulti) : undefined,
    get: operationIs === 14 ? (operation as IGet) : undefined,
    exists: operationIs === 15 ? (operation as IExists) : undefined,
    children: operationIs === 16 ? (operation as IChildren) : undefined,
    sync: operationIs === 17 ? (operation as ISync) : undefined,
    watch: operationIs === 18 ? (operation as IWatch) : undefined,
    unwatch: operationIs === 19 ? (operation as IUnwatch) : undefined,
    ping: operationIs === 20 ? (operation as IPing) : undefined,
    losses: operationIs === 40 ? (operation as IListLosses) : undefined,
    receipts: operationIs === 41 ? (operation as IListReceipts) : undefined,
    setAccess: operationIs === 50 ? (operation as ISetAccess) : undefined,
    getAccess: operationIs === 51 ? (operation as IGetAccess) : undefined,
    ephemerals: operationIs === 52 ? (operation as IEphemerals) : undefined,
    descendants: operationIs === 53 ? (operation as IDescendants) : undefined,
    zoneDigest: operationIs === 80 ? (operation as IDigestZone) : undefined,
    fitZones: operationIs === 82 ? (operation as IFitZones) : undefined,
    keepSessions: operationIs === 83 ? (operation as IKeepSessions) : undefined,
    multiRead: operationIs === 91 ? (operation as IMultiRead) : undefined,
    addBranch: operationIs === 92 ? (operation as IAddBranch) : undefined,
    moveZone: operationIs === 93 ? (operation as IMoveZone) : undefined,
    changeRegion: operationIs === 94 ? (operation as IChangeRegion) : undefined,
    readRate: operationIs === 95 ? (operation as IReadRate) : undefined,
  };
}

/** Executes several reads against the same state. The results may total at most 3 MiB. */
export interface IMultiRead {
  /** The reads, in order. */
  readonly parts: readonly IReadPart[];
}
/** Codec of MultiRead. */
export const MultiRead: Codec<IMultiRead> = codec("MultiRead", writeMultiRead, readMultiRead);

export function writeMultiRead(m: Encodable<IMultiRead>, w: Writer): void {
  if (m.parts !== undefined)
    for (const item of m.parts) {
      w.uint32(10).fork();
      writeReadPart(item, w);
      w.ldelim();
    }
}

export function readMultiRead(r: Reader): IMultiRead {
  const partsValue: IReadPart[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        partsValue.push(readNested(r, readReadPart));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { parts: partsValue };
}

/** One read of a `MultiRead`. */
export interface IReadPart {
  /** Absolute path. */
  readonly path: string;
  /** Reads the names of the node's children instead of its data. */
  readonly isChildren: boolean;
}
/** Codec of ReadPart. */
export const ReadPart: Codec<IReadPart> = codec("ReadPart", writeReadPart, readReadPart);

export function writeReadPart(m: Encodable<IReadPart>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.isChildren !== undefined && m.isChildren !== false) {
    w.uint32(16).bool(m.isChildren);
  }
}

export function readReadPart(r: Reader): IReadPart {
  let pathValue = "";
  let isChildrenValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        isChildrenValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, isChildren: isChildrenValue };
}

/**
 * Records that a session has a branch: a session with the same ID at another cluster, which owns
 * ephemeral nodes there.
 */
export interface IAddBranch {
  /** Cluster that holds the branch. */
  readonly cluster: string;
}
/** Codec of AddBranch. */
export const AddBranch: Codec<IAddBranch> = codec("AddBranch", writeAddBranch, readAddBranch);

export function writeAddBranch(m: Encodable<IAddBranch>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.uint32(10).string(m.cluster);
  }
}

export function readAddBranch(r: Reader): IAddBranch {
  let clusterValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue };
}

/** The clusters at which a session has branches. */
export interface IBranches {
  /** Clusters that were recorded with `AddBranch`, or that own ephemeral nodes of the session. */
  readonly clusters: readonly string[];
  /** Clusters to which ephemeral nodes of the session are moving. */
  readonly coming: readonly string[];
}
/** Codec of Branches. */
export const Branches: Codec<IBranches> = codec("Branches", writeBranches, readBranches);

export function writeBranches(m: Encodable<IBranches>, w: Writer): void {
  if (m.clusters !== undefined)
    for (const item of m.clusters) {
      w.uint32(10).string(item);
    }
  if (m.coming !== undefined)
    for (const item of m.coming) {
      w.uint32(18).string(item);
    }
}

export function readBranches(r: Reader): IBranches {
  const clustersValue: string[] = [];
  const comingValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clustersValue.push(readString(r));
        break;
      case 18:
        comingValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { clusters: clustersValue, coming: comingValue };
}

/** Opens another cluster's sessions in this cluster, or renews them for their full timeout. */
export interface IKeepSessions {
  /** The sessions to keep alive; at most 500. */
  readonly sessions: readonly IKeptSession[];
  /** Opens the sessions that do not exist yet. */
  readonly open: boolean;
  /** Sessions to end because their clients have closed them. */
  readonly closed: readonly IKeptSession[];
}
/** Codec of KeepSessions. */
export const KeepSessions: Codec<IKeepSessions> = codec(
  "KeepSessions",
  writeKeepSessions,
  readKeepSessions,
);

export function writeKeepSessions(m: Encodable<IKeepSessions>, w: Writer): void {
  if (m.sessions !== undefined)
    for (const item of m.sessions) {
      w.uint32(10).fork();
      writeKeptSession(item, w);
      w.ldelim();
    }
  if (m.open !== undefined && m.open !== false) {
    w.uint32(16).bool(m.open);
  }
  if (m.closed !== undefined)
    for (const item of m.closed) {
      w.uint32(26).fork();
      writeKeptSession(item, w);
      w.ldelim();
    }
}

export function readKeepSessions(r: Reader): IKeepSessions {
  const sessionsValue: IKeptSession[] = [];
  let openValue = false;
  const closedValue: IKeptSession[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        sessionsValue.push(readNested(r, readKeptSession));
        break;
      case 16:
        openValue = r.uint32() !== 0;
        break;
      case 26:
        closedValue.push(readNested(r, readKeptSession));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sessions: sessionsValue, open: openValue, closed: closedValue };
}

/** A session, as recorded by its own cluster. */
export interface IKeptSession {
  /** ID of the session. */
  readonly sessionId: number;
  /** Secret that proves a client's ownership of the session. */
  readonly secret: Uint8Array;
  /** Session timeout granted to the client. */
  readonly timeoutMs: number;
}
/** Codec of KeptSession. */
export const KeptSession: Codec<IKeptSession> = codec(
  "KeptSession",
  writeKeptSession,
  readKeptSession,
);

export function writeKeptSession(m: Encodable<IKeptSession>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    writeUint64(w.uint32(8), m.sessionId);
  }
  if (m.secret !== undefined && m.secret.length > 0) {
    w.uint32(18).bytes(m.secret);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    writeUint32(w.uint32(24), m.timeoutMs);
  }
}

export function readKeptSession(r: Reader): IKeptSession {
  let sessionIdValue = 0;
  let secretValue: Uint8Array = EMPTY;
  let timeoutMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionIdValue = readUint64(r);
        break;
      case 18:
        secretValue = r.bytes();
        break;
      case 24:
        timeoutMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sessionId: sessionIdValue, secret: secretValue, timeoutMs: timeoutMsValue };
}

/** Checks whether the data is compatible with a proposed zone table. */
export interface IFitZones {
  /** The proposed table, in the format of /meridian/zones. */
  readonly table: Uint8Array;
  /**
   * Checks whether any region or its data would cause a write of the table to be refused. Send this
   * to the cluster that owns the table.
   */
  readonly everywhere: boolean;
}
/** Codec of FitZones. */
export const FitZones: Codec<IFitZones> = codec("FitZones", writeFitZones, readFitZones);

export function writeFitZones(m: Encodable<IFitZones>, w: Writer): void {
  if (m.table !== undefined && m.table.length > 0) {
    w.uint32(10).bytes(m.table);
  }
  if (m.everywhere !== undefined && m.everywhere !== false) {
    w.uint32(16).bool(m.everywhere);
  }
}

export function readFitZones(r: Reader): IFitZones {
  let tableValue: Uint8Array = EMPTY;
  let everywhereValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        tableValue = r.bytes();
        break;
      case 16:
        everywhereValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { table: tableValue, everywhere: everywhereValue };
}

/** Computes a digest of the serving cluster's copy of the zone that contains a path. */
export interface IDigestZone {
  /** A path in the zone. */
  readonly path: string;
}
/** Codec of DigestZone. */
export const DigestZone: Codec<IDigestZone> = codec("DigestZone", writeDigestZone, readDigestZone);

export function writeDigestZone(m: Encodable<IDigestZone>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
}

export function readDigestZone(r: Reader): IDigestZone {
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

/** Lists provisional writes and their outcomes, newest first. */
export interface IListReceipts {
  /** Returns only the write with this ID. If empty, returns all writes. */
  readonly id: string;
  /** Maximum number of results. 0 selects the server's maximum. */
  readonly limit: number;
  /** Returns only writes older than the one with this ID, for paging. */
  readonly after: string;
}
/** Codec of ListReceipts. */
export const ListReceipts: Codec<IListReceipts> = codec(
  "ListReceipts",
  writeListReceipts,
  readListReceipts,
);

export function writeListReceipts(m: Encodable<IListReceipts>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.uint32(10).string(m.id);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    writeUint32(w.uint32(16), m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.uint32(26).string(m.after);
  }
}

export function readListReceipts(r: Reader): IListReceipts {
  let idValue = "";
  let limitValue = 0;
  let afterValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 16:
        limitValue = r.uint32();
        break;
      case 26:
        afterValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { id: idValue, limit: limitValue, after: afterValue };
}

/** Lists the values that lost to concurrent writes, newest first. */
export interface IListLosses {
  /** Returns only values written at or below this path. If empty, returns values for all paths. */
  readonly path: string;
  /** Returns only the value with this ID. If empty, returns all values. */
  readonly id: string;
  /** Maximum number of results. 0 selects the server's maximum. */
  readonly limit: number;
  /** Returns only values older than the one with this ID, for paging. */
  readonly after: string;
}
/** Codec of ListLosses. */
export const ListLosses: Codec<IListLosses> = codec("ListLosses", writeListLosses, readListLosses);

export function writeListLosses(m: Encodable<IListLosses>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.id !== undefined && m.id !== "") {
    w.uint32(18).string(m.id);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    writeUint32(w.uint32(24), m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.uint32(34).string(m.after);
  }
}

export function readListLosses(r: Reader): IListLosses {
  let pathValue = "";
  let idValue = "";
  let limitValue = 0;
  let afterValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 24:
        limitValue = r.uint32();
        break;
      case 34:
        afterValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, id: idValue, limit: limitValue, after: afterValue };
}

/** Creates a node. */
export interface ICreate {
  /** Absolute path. For sequential modes, the prefix of the path. */
  readonly path: string;
  /** Initial data. */
  readonly data: Uint8Array;
  /** Kind of node to create. */
  readonly mode: number;
  /** Time to live, for the TTL modes. */
  readonly ttlMs: number;
  /** Creates missing ancestors as empty persistent nodes, in the same transaction. */
  readonly parents: boolean;
  /**
   * The node's access control list. If absent, the node is unrestricted. Ancestors created by
   * `parents` are always unrestricted.
   */
  readonly access: IAccessList | undefined;
  /** If `data` is empty, stores null data, which ZooKeeper clients distinguish from empty data. */
  readonly isNull: boolean;
  /**
   * Sequence number of the node's first sequential child; less than 2^30. Not allowed for
   * containers or in eventual zones.
   */
  readonly sequenceStart: number;
}
/** Codec of Create. */
export const Create: Codec<ICreate> = codec("Create", writeCreate, readCreate);

export function writeCreate(m: Encodable<ICreate>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.uint32(18).bytes(m.data);
  }
  if (m.mode !== undefined && m.mode !== 0) {
    writeUint32(w.uint32(24), m.mode);
  }
  if (m.ttlMs !== undefined && m.ttlMs !== 0) {
    writeUint64(w.uint32(32), m.ttlMs);
  }
  if (m.parents !== undefined && m.parents !== false) {
    w.uint32(40).bool(m.parents);
  }
  if (m.access !== undefined) {
    w.uint32(50).fork();
    writeAccessList(m.access, w);
    w.ldelim();
  }
  if (m.isNull !== undefined && m.isNull !== false) {
    w.uint32(56).bool(m.isNull);
  }
  if (m.sequenceStart !== undefined && m.sequenceStart !== 0) {
    writeUint32(w.uint32(64), m.sequenceStart);
  }
}

export function readCreate(r: Reader): ICreate {
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let modeValue = 0;
  let ttlMsValue = 0;
  let parentsValue = false;
  let accessValue: IAccessList | undefined;
  let isNullValue = false;
  let sequenceStartValue = 0;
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
        modeValue = r.uint32();
        break;
      case 32:
        ttlMsValue = readUint64(r);
        break;
      case 40:
        parentsValue = r.uint32() !== 0;
        break;
      case 50:
        accessValue = readNested(r, readAccessList);
        break;
      case 56:
        isNullValue = r.uint32() !== 0;
        break;
      case 64:
        sequenceStartValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    data: dataValue,
    mode: modeValue,
    ttlMs: ttlMsValue,
    parents: parentsValue,
    access: accessValue,
    isNull: isNullValue,
    sequenceStart: sequenceStartValue,
  };
}

/** Replaces the access control list of a node. */
export interface ISetAccess {
  /** Absolute path. */
  readonly path: string;
  /** The new access control list. If absent, the node becomes unrestricted. */
  readonly access: IAccessList | undefined;
  /** Expected `aversion`, or -1 to match any. */
  readonly version: number;
}
/** Codec of SetAccess. */
export const SetAccess: Codec<ISetAccess> = codec("SetAccess", writeSetAccess, readSetAccess);

export function writeSetAccess(m: Encodable<ISetAccess>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.access !== undefined) {
    w.uint32(18).fork();
    writeAccessList(m.access, w);
    w.ldelim();
  }
  if (m.version !== undefined && m.version !== 0) {
    writeSint32(w.uint32(24), m.version);
  }
}

export function readSetAccess(r: Reader): ISetAccess {
  let pathValue = "";
  let accessValue: IAccessList | undefined;
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        accessValue = readNested(r, readAccessList);
        break;
      case 24:
        versionValue = r.sint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, access: accessValue, version: versionValue };
}

/** Reads the access control list of a node. */
export interface IGetAccess {
  /** Absolute path. */
  readonly path: string;
}
/** Codec of GetAccess. */
export const GetAccess: Codec<IGetAccess> = codec("GetAccess", writeGetAccess, readGetAccess);

export function writeGetAccess(m: Encodable<IGetAccess>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
}

export function readGetAccess(r: Reader): IGetAccess {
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

/** Lists the ephemeral nodes of the stream's session. */
export interface IEphemerals {
  /** Lists only paths that start with this prefix. */
  readonly prefix: string;
}
/** Codec of Ephemerals. */
export const Ephemerals: Codec<IEphemerals> = codec("Ephemerals", writeEphemerals, readEphemerals);

export function writeEphemerals(m: Encodable<IEphemerals>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.uint32(10).string(m.prefix);
  }
}

export function readEphemerals(r: Reader): IEphemerals {
  let prefixValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue };
}

/** Counts the descendants of a node. */
export interface IDescendants {
  /** Absolute path. */
  readonly path: string;
}
/** Codec of Descendants. */
export const Descendants: Codec<IDescendants> = codec(
  "Descendants",
  writeDescendants,
  readDescendants,
);

export function writeDescendants(m: Encodable<IDescendants>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
}

export function readDescendants(r: Reader): IDescendants {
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

/** Replaces the data of a node. */
export interface ISetData {
  /** Absolute path. */
  readonly path: string;
  /** New data. */
  readonly data: Uint8Array;
  /**
   * Expected version, or -1 to match any. The default of 0 matches only a node that is unchanged
   * since its creation.
   */
  readonly version: number;
  /** If `data` is empty, stores null data. */
  readonly isNull: boolean;
}
/** Codec of SetData. */
export const SetData: Codec<ISetData> = codec("SetData", writeSetData, readSetData);

export function writeSetData(m: Encodable<ISetData>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.uint32(18).bytes(m.data);
  }
  if (m.version !== undefined && m.version !== 0) {
    writeSint32(w.uint32(24), m.version);
  }
  if (m.isNull !== undefined && m.isNull !== false) {
    w.uint32(32).bool(m.isNull);
  }
}

export function readSetData(r: Reader): ISetData {
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let versionValue = 0;
  let isNullValue = false;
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
        versionValue = r.sint32();
        break;
      case 32:
        isNullValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, data: dataValue, version: versionValue, isNull: isNullValue };
}

/** Deletes a node that has no children. */
export interface IDelete {
  /** Absolute path. */
  readonly path: string;
  /**
   * Expected version, or -1 to match any. The default of 0 matches only a node that is unchanged
   * since its creation.
   */
  readonly version: number;
}
/** Codec of Delete. */
export const Delete: Codec<IDelete> = codec("Delete", writeDelete, readDelete);

export function writeDelete(m: Encodable<IDelete>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.version !== undefined && m.version !== 0) {
    writeSint32(w.uint32(16), m.version);
  }
}

export function readDelete(r: Reader): IDelete {
  let pathValue = "";
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        versionValue = r.sint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, version: versionValue };
}

/** Checks a version as part of a multi. */
export interface ICheck {
  /** Absolute path. */
  readonly path: string;
  /** Expected version, or -1 to check only that the node exists. */
  readonly version: number;
}
/** Codec of Check. */
export const Check: Codec<ICheck> = codec("Check", writeCheck, readCheck);

export function writeCheck(m: Encodable<ICheck>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.version !== undefined && m.version !== 0) {
    writeSint32(w.uint32(16), m.version);
  }
}

export function readCheck(r: Reader): ICheck {
  let pathValue = "";
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        versionValue = r.sint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, version: versionValue };
}

/** Applies several writes atomically, within one cluster. */
export interface IMulti {
  /** The operations, in order. */
  readonly operations: readonly IMultiOperation[];
}
/** Codec of Multi. */
export const Multi: Codec<IMulti> = codec("Multi", writeMulti, readMulti);

export function writeMulti(m: Encodable<IMulti>, w: Writer): void {
  if (m.operations !== undefined)
    for (const item of m.operations) {
      w.uint32(10).fork();
      writeMultiOperation(item, w);
      w.ldelim();
    }
}

export function readMulti(r: Reader): IMulti {
  const operationsValue: IMultiOperation[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        operationsValue.push(readNested(r, readMultiOperation));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { operations: operationsValue };
}

/** One operation of a multi. */
export interface IMultiOperation {
  /** Checks a version. */
  readonly check: ICheck | undefined;
  /** Creates a node. */
  readonly create: ICreate | undefined;
  /** Replaces the data of a node. */
  readonly set: ISetData | undefined;
  /** Deletes a node. */
  readonly delete: IDelete | undefined;
  /**
   * When settling a provisional write: the time of the client's write, in Unix milliseconds. 0
   * means now.
   */
  readonly writtenMs: number;
  /**
   * When settling a provisional write to a counter or a set: `set` applies the difference between
   * this base and its own data.
   */
  readonly base: IBase | undefined;
}
/** Codec of MultiOperation. */
export const MultiOperation: Codec<IMultiOperation> = codec(
  "MultiOperation",
  writeMultiOperation,
  readMultiOperation,
);

export function writeMultiOperation(m: Encodable<IMultiOperation>, w: Writer): void {
  if (m.check !== undefined) {
    w.uint32(10).fork();
    writeCheck(m.check, w);
    w.ldelim();
  }
  if (m.create !== undefined) {
    w.uint32(18).fork();
    writeCreate(m.create, w);
    w.ldelim();
  }
  if (m.set !== undefined) {
    w.uint32(26).fork();
    writeSetData(m.set, w);
    w.ldelim();
  }
  if (m.delete !== undefined) {
    w.uint32(34).fork();
    writeDelete(m.delete, w);
    w.ldelim();
  }
  if (m.writtenMs !== undefined && m.writtenMs !== 0) {
    writeUint64(w.uint32(40), m.writtenMs);
  }
  if (m.base !== undefined) {
    w.uint32(50).fork();
    writeBase(m.base, w);
    w.ldelim();
  }
}

export function readMultiOperation(r: Reader): IMultiOperation {
  let operationIs = 0;
  let operation: unknown;
  let writtenMsValue = 0;
  let baseValue: IBase | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        operation = readNested(r, readCheck);
        operationIs = 1;
        break;
      case 18:
        operation = readNested(r, readCreate);
        operationIs = 2;
        break;
      case 26:
        operation = readNested(r, readSetData);
        operationIs = 3;
        break;
      case 34:
        operation = readNested(r, readDelete);
        operationIs = 4;
        break;
      case 40:
        writtenMsValue = readUint64(r);
        break;
      case 50:
        baseValue = readNested(r, readBase);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    check: operationIs === 1 ? (operation as ICheck) : undefined,
    create: operationIs === 2 ? (operation as ICreate) : undefined,
    set: operationIs === 3 ? (operation as ISetData) : undefined,
    delete: operationIs === 4 ? (operation as IDelete) : undefined,
    writtenMs: writtenMsValue,
    base: baseValue,
  };
}

/** The data on which a write was based. */
export interface IBase {
  /** The base data. */
  readonly data: Uint8Array;
}
/** Codec of Base. */
export const Base: Codec<IBase> = codec("Base", writeBase, readBase);

export function writeBase(m: Encodable<IBase>, w: Writer): void {
  if (m.data !== undefined && m.data.length > 0) {
    w.uint32(10).bytes(m.data);
  }
}

export function readBase(r: Reader): IBase {
  let dataValue: Uint8Array = EMPTY;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        dataValue = r.bytes();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { data: dataValue };
}

/** Reads a node. */
export interface IGet {
  /** Absolute path. */
  readonly path: string;
  /**
   * Eventual zones only: also returns the replicated state, which can be merged with that of other
   * regions.
   */
  readonly withState: boolean;
}
/** Codec of Get. */
export const Get: Codec<IGet> = codec("Get", writeGet, readGet);

export function writeGet(m: Encodable<IGet>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.withState !== undefined && m.withState !== false) {
    w.uint32(480).bool(m.withState);
  }
}

export function readGet(r: Reader): IGet {
  let pathValue = "";
  let withStateValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 480:
        withStateValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, withState: withStateValue };
}

/** Checks whether a node exists. */
export interface IExists {
  /** Absolute path. */
  readonly path: string;
}
/** Codec of Exists. */
export const Exists: Codec<IExists> = codec("Exists", writeExists, readExists);

export function writeExists(m: Encodable<IExists>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
}

export function readExists(r: Reader): IExists {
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

/** Lists the children of a node, ordered by name. */
export interface IChildren {
  /** Absolute path. */
  readonly path: string;
  /** Includes the Stat of each child. */
  readonly withStats: boolean;
  /** Includes the Stat and data of each child. */
  readonly withData: boolean;
  /** Maximum number of children. 0 selects the server's maximum. */
  readonly limit: number;
  /** Returns only names after this one, for paging. */
  readonly after: string;
  /**
   * On a stream only: returns all names from a single state in `names`, ignoring the other options.
   * A response with `more` set is immediately followed by another with the same ID. If the names
   * exceed 64 MiB, the last response is a TOO_LARGE error.
   */
  readonly isWhole: boolean;
}
/** Codec of Children. */
export const Children: Codec<IChildren> = codec("Children", writeChildren, readChildren);

export function writeChildren(m: Encodable<IChildren>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.withStats !== undefined && m.withStats !== false) {
    w.uint32(16).bool(m.withStats);
  }
  if (m.withData !== undefined && m.withData !== false) {
    w.uint32(24).bool(m.withData);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    writeUint32(w.uint32(32), m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.uint32(42).string(m.after);
  }
  if (m.isWhole !== undefined && m.isWhole !== false) {
    w.uint32(48).bool(m.isWhole);
  }
}

export function readChildren(r: Reader): IChildren {
  let pathValue = "";
  let withStatsValue = false;
  let withDataValue = false;
  let limitValue = 0;
  let afterValue = "";
  let isWholeValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        withStatsValue = r.uint32() !== 0;
        break;
      case 24:
        withDataValue = r.uint32() !== 0;
        break;
      case 32:
        limitValue = r.uint32();
        break;
      case 42:
        afterValue = readString(r);
        break;
      case 48:
        isWholeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    withStats: withStatsValue,
    withData: withDataValue,
    limit: limitValue,
    after: afterValue,
    isWhole: isWholeValue,
  };
}

/** Catches up with the leader of the serving cluster. */
export interface ISync {
  /** A path in the zone to sync. */
  readonly path: string;
}
/** Codec of Sync. */
export const Sync: Codec<ISync> = codec("Sync", writeSync, readSync);

export function writeSync(m: Encodable<ISync>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
}

export function readSync(r: Reader): ISync {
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

/** Starts a watch. */
export interface IWatch {
  /** Absolute path. */
  readonly path: string;
  /** Kind of watch. */
  readonly kind: number;
  /** Positions to resume after, one per cluster. If empty, the watch starts now. */
  readonly from: readonly IPosition[];
  /** Includes the new data in events. */
  readonly withData: boolean;
  /** How the watch handles nodes that are hidden from the caller. */
  readonly hidden: number;
  /**
   * Declares that the caller never resumes the watch. The watch receives no progress notifications,
   * and ends with MOVED on a server that would miss some of its events.
   */
  readonly isUnresumable: boolean;
}
/** Codec of Watch. */
export const Watch: Codec<IWatch> = codec("Watch", writeWatch, readWatch);

export function writeWatch(m: Encodable<IWatch>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.uint32(10).string(m.path);
  }
  if (m.kind !== undefined && m.kind !== 0) {
    writeUint32(w.uint32(16), m.kind);
  }
  if (m.from !== undefined)
    for (const item of m.from) {
      w.uint32(26).fork();
      writePosition(item, w);
      w.ldelim();
    }
  if (m.withData !== undefined && m.withData !== false) {
    w.uint32(32).bool(m.withData);
  }
  if (m.hidden !== undefined && m.hidden !== 0) {
    writeUint32(w.uint32(40), m.hidden);
  }
  if (m.isUnresumable !== undefined && m.isUnresumable !== false) {
    w.uint32(48).bool(m.isUnresumable);
  }
}

export function readWatch(r: Reader): IWatch {
  let pathValue = "";
  let kindValue = 0;
  const fromValue: IPosition[] = [];
  let withDataValue = false;
  let hiddenValue = 0;
  let isUnresumableValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        kindValue = r.uint32();
        break;
      case 26:
        fromValue.push(readNested(r, readPosition));
        break;
      case 32:
        withDataValue = r.uint32() !== 0;
        break;
      case 40:
        hiddenValue = r.uint32();
        break;
      case 48:
        isUnresumableValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    kind: kindValue,
    from: fromValue,
    withData: withDataValue,
    hidden: hiddenValue,
    isUnresumable: isUnresumableValue,
  };
}

/** Cancels a watch. */
export interface IUnwatch {
  /** ID of the request that started the watch. */
  readonly watch: number;
}
/** Codec of Unwatch. */
export const Unwatch: Codec<IUnwatch> = codec("Unwatch", writeUnwatch, readUnwatch);

export function writeUnwatch(m: Encodable<IUnwatch>, w: Writer): void {
  if (m.watch !== undefined && m.watch !== 0) {
    writeUint64(w.uint32(8), m.watch);
  }
}

export function readUnwatch(r: Reader): IUnwatch {
  let watchValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        watchValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { watch: watchValue };
}

/** Keeps a session alive. */
export interface IPing {
  /** Includes `branches` in the response. */
  readonly withBranches: boolean;
}
/** Codec of Ping. */
export const Ping: Codec<IPing> = codec("Ping", writePing, readPing);

export function writePing(m: Encodable<IPing>, w: Writer): void {
  if (m.withBranches !== undefined && m.withBranches !== false) {
    w.uint32(8).bool(m.withBranches);
  }
}

export function readPing(r: Reader): IPing {
  let withBranchesValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        withBranchesValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { withBranches: withBranchesValue };
}

/** A frame from a server. */
export interface IServerFrame {
  /** The response to `hello`. Sent once, in the first frame. */
  readonly welcome: IWelcome | undefined;
  /** Responses, matched to requests by ID. */
  readonly responses: readonly IResponse[];
  /** Watch events, in the order in which the serving replica applied them. */
  readonly events: readonly IWatchEvents[];
  /** Set when the server ends the stream. Gives the reason, and where to reconnect. */
  readonly farewell: IError | undefined;
  /** New version of the zone table, as in the topology, or 0 if the table has not changed. */
  readonly zonesVersion: number;
  /** Set if the server has renewed the session without a heartbeat. */
  readonly renewal: IRenewal | undefined;
  /**
   * A member of the same cluster that this node asks the client to move to, because this node is
   * busy. The client may ignore the request.
   */
  readonly moveTo: string;
  /**
   * With `awaits_attachment`: replaces the jumps from the welcome. Sent before any response that
   * depends on the new jumps. If empty, the jumps are unchanged.
   */
  readonly jumps: readonly IJump[];
}
/** Codec of ServerFrame. */
export const ServerFrame: Codec<IServerFrame> = codec(
  "ServerFrame",
  writeServerFrame,
  readServerFrame,
);

export function writeServerFrame(m: Encodable<IServerFrame>, w: Writer): void {
  if (m.welcome !== undefined) {
    w.uint32(10).fork();
    writeWelcome(m.welcome, w);
    w.ldelim();
  }
  if (m.responses !== undefined)
    for (const item of m.responses) {
      w.uint32(18).fork();
      writeResponse(item, w);
      w.ldelim();
    }
  if (m.events !== undefined)
    for (const item of m.events) {
      w.uint32(26).fork();
      writeWatchEvents(item, w);
      w.ldelim();
    }
  if (m.farewell !== undefined) {
    w.uint32(34).fork();
    writeError(m.farewell, w);
    w.ldelim();
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    writeUint32(w.uint32(40), m.zonesVersion);
  }
  if (m.renewal !== undefined) {
    w.uint32(50).fork();
    writeRenewal(m.renewal, w);
    w.ldelim();
  }
  if (m.moveTo !== undefined && m.moveTo !== "") {
    w.uint32(58).string(m.moveTo);
  }
  if (m.jumps !== undefined)
    for (const item of m.jumps) {
      w.uint32(66).fork();
      writeJump(item, w);
      w.ldelim();
    }
}

export function readServerFrame(r: Reader): IServerFrame {
  let welcomeValue: IWelcome | undefined;
  const responsesValue: IResponse[] = [];
  const eventsValue: IWatchEvents[] = [];
  let farewellValue: IError | undefined;
  let zonesVersionValue = 0;
  let renewalValue: IRenewal | undefined;
  let moveToValue = "";
  const jumpsValue: IJump[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        welcomeValue = readNested(r, readWelcome);
        break;
      case 18:
        responsesValue.push(readNested(r, readResponse));
        break;
      case 26:
        eventsValue.push(readNested(r, readWatchEvents));
        break;
      case 34:
        farewellValue = readNested(r, readError);
        break;
      case 40:
        zonesVersionValue = r.uint32();
        break;
      case 50:
        renewalValue = readNested(r, readRenewal);
        break;
      case 58:
        moveToValue = readString(r);
        break;
      case 66:
        jumpsValue.push(readNested(r, readJump));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    welcome: welcomeValue,
    responses: responsesValue,
    events: eventsValue,
    farewell: farewellValue,
    zonesVersion: zonesVersionValue,
    renewal: renewalValue,
    moveTo: moveToValue,
    jumps: jumpsValue,
  };
}

/**
 * A session renewal, sent while a client's heartbeats are queued behind its other input. The client
 * may measure its session timeout from the time at which it sent `request`, plus `after_ms`, or
 * from the previous renewal, plus the difference between the two `at_ms` values.
 */
export interface IRenewal {
  /**
   * ID of the latest request that the server has read on this stream, or 0 if it has read only the
   * hello.
   */
  readonly request: number;
  /** Time from reading `request` to the renewal, by the server's monotonic clock. */
  readonly afterMs: number;
  /** Time from opening the stream to the renewal, by the server's monotonic clock. */
  readonly atMs: number;
}
/** Codec of Renewal. */
export const Renewal: Codec<IRenewal> = codec("Renewal", writeRenewal, readRenewal);

export function writeRenewal(m: Encodable<IRenewal>, w: Writer): void {
  if (m.request !== undefined && m.request !== 0) {
    writeUint64(w.uint32(8), m.request);
  }
  if (m.afterMs !== undefined && m.afterMs !== 0) {
    writeUint64(w.uint32(16), m.afterMs);
  }
  if (m.atMs !== undefined && m.atMs !== 0) {
    writeUint64(w.uint32(24), m.atMs);
  }
}

export function readRenewal(r: Reader): IRenewal {
  let requestValue = 0;
  let afterMsValue = 0;
  let atMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        requestValue = readUint64(r);
        break;
      case 16:
        afterMsValue = readUint64(r);
        break;
      case 24:
        atMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { request: requestValue, afterMs: afterMsValue, atMs: atMsValue };
}

/** Describes the session and the node that serves a stream. */
export interface IWelcome {
  /** ID of the granted session. */
  readonly sessionId: number;
  /** The granted session timeout. */
  readonly timeoutMs: number;
  /** Cluster whose positions the responses carry. */
  readonly cluster: string;
  /** Incarnation of the cluster. */
  readonly incarnation: number;
  /** Region of the serving node. */
  readonly region: string;
  /** Name of the serving node. */
  readonly node: string;
  /** Tier of the serving node. */
  readonly tier: number;
  /** Leader of the cluster, if known. Empty at an edge. */
  readonly leader: string;
  /** Highest sequence number applied for the session. */
  readonly appliedSequence: number;
  /** Version of the zone table, as in the topology. */
  readonly zonesVersion: number;
  /** Whether the node supports `then_watch`, `is_whole`, `multi_read` and `add_branch`. */
  readonly hasWholeReads: boolean;
  /** With `awaits_attachment`: the node's applied index. */
  readonly index: number;
  /** With `awaits_attachment`: the clusters at which the session has branches. */
  readonly branches: IBranches | undefined;
  /**
   * With `awaits_attachment`: the jumps in the zxids that doors report for this cluster, in
   * ascending order of index.
   */
  readonly jumps: readonly IJump[];
}
/** Codec of Welcome. */
export const Welcome: Codec<IWelcome> = codec("Welcome", writeWelcome, readWelcome);

export function writeWelcome(m: Encodable<IWelcome>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    writeUint64(w.uint32(8), m.sessionId);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    writeUint32(w.uint32(16), m.timeoutMs);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.uint32(26).string(m.cluster);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    writeUint64(w.uint32(32), m.incarnation);
  }
  if (m.region !== undefined && m.region !== "") {
    w.uint32(42).string(m.region);
  }
  if (m.node !== undefined && m.node !== "") {
    w.uint32(50).string(m.node);
  }
  if (m.tier !== undefined && m.tier !== 0) {
    writeUint32(w.uint32(56), m.tier);
  }
  if (m.leader !== undefined && m.leader !== "") {
    w.uint32(66).string(m.leader);
  }
  if (m.appliedSequence !== undefined && m.appliedSequence !== 0) {
    writeUint64(w.uint32(72), m.appliedSequence);
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    writeUint32(w.uint32(360), m.zonesVersion);
  }
  if (m.hasWholeReads !== undefined && m.hasWholeReads !== false) {
    w.uint32(720).bool(m.hasWholeReads);
  }
  if (m.index !== undefined && m.index !== 0) {
    writeUint64(w.uint32(728), m.index);
  }
  if (m.branches !== undefined) {
    w.uint32(738).fork();
    writeBranches(m.branches, w);
    w.ldelim();
  }
  if (m.jumps !== undefined)
    for (const item of m.jumps) {
      w.uint32(746).fork();
      writeJump(item, w);
      w.ldelim();
    }
}

export function readWelcome(r: Reader): IWelcome {
  let sessionIdValue = 0;
  let timeoutMsValue = 0;
  let clusterValue = "";
  let incarnationValue = 0;
  let regionValue = "";
  let nodeValue = "";
  let tierValue = 0;
  let leaderValue = "";
  let appliedSequenceValue = 0;
  let zonesVersionValue = 0;
  let hasWholeReadsValue = false;
  let indexValue = 0;
  let branchesValue: IBranches | undefined;
  const jumpsValue: IJump[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionIdValue = readUint64(r);
        break;
      case 16:
        timeoutMsValue = r.uint32();
        break;
      case 26:
        clusterValue = readString(r);
        break;
      case 32:
        incarnationValue = readUint64(r);
        break;
      case 42:
        regionValue = readString(r);
        break;
      case 50:
        nodeValue = readString(r);
        break;
      case 56:
        tierValue = r.uint32();
        break;
      case 66:
        leaderValue = readString(r);
        break;
      case 72:
        appliedSequenceValue = readUint64(r);
        break;
      case 360:
        zonesVersionValue = r.uint32();
        break;
      case 720:
        hasWholeReadsValue = r.uint32() !== 0;
        break;
      case 728:
        indexValue = readUint64(r);
        break;
      case 738:
        branchesValue = readNested(r, readBranches);
        break;
      case 746:
        jumpsValue.push(readNested(r, readJump));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sessionId: sessionIdValue,
    timeoutMs: timeoutMsValue,
    cluster: clusterValue,
    incarnation: incarnationValue,
    region: regionValue,
    node: nodeValue,
    tier: tierValue,
    leader: leaderValue,
    appliedSequence: appliedSequenceValue,
    zonesVersion: zonesVersionValue,
    hasWholeReads: hasWholeReadsValue,
    index: indexValue,
    branches: branchesValue,
    jumps: jumpsValue,
  };
}

/** The response to one request. */
export interface IResponse {
  /** ID of the request. */
  readonly id: number;
  /** Set if the operation was refused or failed. */
  readonly error: IError | undefined;
  /** Log index that this response reflects, in the cluster named in the welcome. */
  readonly index: number;
  /** Positions in other clusters that this response reflects, for mirrored and eventual data. */
  readonly positions: readonly IPosition[];
  /** The consistency that the response provides. */
  readonly consistency: number;
  /** Upper bound on the staleness of the data, or 0 if it was read at the owning cluster. */
  readonly stalenessMs: number;
  /** Whether the write is provisional, or the response reflects a provisional write. */
  readonly provisional: boolean;
  /** ID of a provisional write, used to query its outcome. */
  readonly receiptId: string;
  /** Number of other regions that have persisted the write, in zones that require acknowledgements. */
  readonly acks: number;
  /**
   * For Get with `with_state`: an encoded ReplicatedValue, even if the node was deleted. Empty if
   * the path was never written.
   */
  readonly state: Uint8Array;
  /** Offset added to this cluster's indexes to form fencing tokens, in zones whose home has moved. */
  readonly fence: number;
  /**
   * Result of Create (the created path), Set (the path) or Get (the path and data), always with
   * the Stat.
   */
  readonly node: INode | undefined;
  /** Result of Exists. Its Stat is absent if the node does not exist. */
  readonly exists: IExistsResult | undefined;
  /** Result of Children. */
  readonly children: IChildrenResult | undefined;
  /** Result of Multi. */
  readonly multi: IMultiResult | undefined;
  /** Result of ListLosses. */
  readonly losses: ILossList | undefined;
  /** Result of ListReceipts. */
  readonly receipts: IReceiptList | undefined;
  /** Result of GetAccess or SetAccess. */
  readonly access: IAccessResult | undefined;
  /** Result of Ephemerals. */
  readonly paths: IPathsResult | undefined;
  /** Result of Descendants. */
  readonly count: ICountResult | undefined;
  /** Result of DigestZone. */
  readonly zoneDigest: IZoneDigest | undefined;
  /** Result of FitZones. */
  readonly zoneFit: IZoneFit | undefined;
  /** Result of MultiRead. */
  readonly reads: IReadResults | undefined;
  /** Result of Ping. */
  readonly branches: IBranches | undefined;
  /** Result of MoveZone or ChangeRegion. */
  readonly platform: IPlatformResult | undefined;
}
/** Codec of Response. */
export const Response: Codec<IResponse> = codec("Response", writeResponse, readResponse);

export function writeResponse(m: Encodable<IResponse>, w: Writer): void {
  if (m.id !== undefined && m.id !== 0) {
    writeUint64(w.uint32(8), m.id);
  }
  if (m.error !== undefined) {
    w.uint32(18).fork();
    writeError(m.error, w);
    w.ldelim();
  }
  if (m.index !== undefined && m.index !== 0) {
    writeUint64(w.uint32(24), m.index);
  }
  if (m.positions !== undefined)
    for (const item of m.positions) {
      w.uint32(34).fork();
      writePosition(item, w);
      w.ldelim();
    }
  if (m.consistency !== undefined && m.consistency !== 0) {
    writeUint32(w.uint32(40), m.consistency);
  }
  if (m.stalenessMs !== undefined && m.stalenessMs !== 0) {
    writeUint32(w.uint32(48), m.stalenessMs);
  }
  if (m.provisional !== undefined && m.provisional !== false) {
    w.uint32(56).bool(m.provisional);
  }
  if (m.receiptId !== undefined && m.receiptId !== "") {
    w.uint32(66).string(m.receiptId);
  }
  if (m.acks !== undefined && m.acks !== 0) {
    writeUint32(w.uint32(480), m.acks);
  }
  if (m.state !== undefined && m.state.length > 0) {
    w.uint32(490).bytes(m.state);
  }
  if (m.fence !== undefined && m.fence !== 0) {
    writeUint64(w.uint32(640), m.fence);
  }
  if (m.node !== undefined) {
    w.uint32(82).fork();
    writeNode(m.node, w);
    w.ldelim();
  }
  if (m.exists !== undefined) {
    w.uint32(90).fork();
    writeExistsResult(m.exists, w);
    w.ldelim();
  }
  if (m.children !== undefined) {
    w.uint32(98).fork();
    writeChildrenResult(m.children, w);
    w.ldelim();
  }
  if (m.multi !== undefined) {
    w.uint32(106).fork();
    writeMultiResult(m.multi, w);
    w.ldelim();
  }
  if (m.losses !== undefined) {
    w.uint32(322).fork();
    writeLossList(m.losses, w);
    w.ldelim();
  }
  if (m.receipts !== undefined) {
    w.uint32(330).fork();
    writeReceiptList(m.receipts, w);
    w.ldelim();
  }
  if (m.access !== undefined) {
    w.uint32(402).fork();
    writeAccessResult(m.access, w);
    w.ldelim();
  }
  if (m.paths !== undefined) {
    w.uint32(418).fork();
    writePathsResult(m.paths, w);
    w.ldelim();
  }
  if (m.count !== undefined) {
    w.uint32(426).fork();
    writeCountResult(m.count, w);
    w.ldelim();
  }
  if (m.zoneDigest !== undefined) {
    w.uint32(650).fork();
    writeZoneDigest(m.zoneDigest, w);
    w.ldelim();
  }
  if (m.zoneFit !== undefined) {
    w.uint32(658).fork();
    writeZoneFit(m.zoneFit, w);
    w.ldelim();
  }
  if (m.reads !== undefined) {
    w.uint32(722).fork();
    writeReadResults(m.reads, w);
    w.ldelim();
  }
  if (m.branches !== undefined) {
    w.uint32(730).fork();
    writeBranches(m.branches, w);
    w.ldelim();
  }
  if (m.platform !== undefined) {
    w.uint32(746).fork();
    writePlatformResult(m.platform, w);
    w.ldelim();
  }
}

export function readResponse(r: Reader): IResponse {
  let resultIs = 0;
  let result: unknown;
  let idValue = 0;
  let errorValue: IError | undefined;
  let indexValue = 0;
  const positionsValue: IPosition[] = [];
  let consistencyValue = 0;
  let stalenessMsValue = 0;
  let provisionalValue = false;
  let receiptIdValue = "";
  let acksValue = 0;
  let stateValue: Uint8Array = EMPTY;
  let fenceValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        idValue = readUint64(r);
        break;
      case 18:
        errorValue = readNested(r, readError);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      case 34:
        positionsValue.push(readNested(r, readPosition));
        break;
      case 40:
        consistencyValue = r.uint32();
        break;
      case 48:
        stalenessMsValue = r.uint32();
        break;
      case 56:
        provisionalValue = r.uint32() !== 0;
        break;
      case 66:
        receiptIdValue = readString(r);
        break;
      case 480:
        acksValue = r.uint32();
        break;
      case 490:
        stateValue = r.bytes();
        break;
      case 640:
        fenceValue = readUint64(r);
        break;
      case 82:
        result = readNested(r, readNode);
        resultIs = 10;
        break;
      case 90:
        result = readNested(r, readExistsResult);
        resultIs = 11;
        break;
      case 98:
        result = readNested(r, readChildrenResult);
        resultIs = 12;
        break;
      case 106:
        result = readNested(r, readMultiResult);
        resultIs = 13;
        break;
      case 322:
        result = readNested(r, readLossList);
        resultIs = 40;
        break;
      case 330:
        result = readNested(r, readReceiptList);
        resultIs = 41;
        break;
      case 402:
        result = readNested(r, readAccessResult);
        resultIs = 50;
        break;
      case 418:
        result = readNested(r, readPathsResult);
        resultIs = 52;
        break;
      case 426:
        result = readNested(r, readCountResult);
        resultIs = 53;
        break;
      case 650:
        result = readNested(r, readZoneDigest);
        resultIs = 81;
        break;
      case 658:
        result = readNested(r, readZoneFit);
        resultIs = 82;
        break;
      case 722:
        result = readNested(r, readReadResults);
        resultIs = 90;
        break;
      case 730:
        result = readNested(r, readBranches);
        resultIs = 91;
        break;
      case 746:
        result = readNested(r, readPlatformResult);
        resultIs = 93;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (resultIs < 40)
    return {
      id: idValue,
      error: errorValue,
      index: indexValue,
      positions: positionsValue,
      consistency: consistencyValue,
      stalenessMs: stalenessMsValue,
      provisional: provisionalValue,
      receiptId: receiptIdValue,
      acks: acksValue,
      state: stateValue,
      fence: fenceValue,
      node: resultIs === 10 ? (result as INode) : undefined,
      exists: resultIs === 11 ? (result as IExistsResult) : undefined,
      children: resultIs === 12 ? (result as IChildrenResult) : undefined,
      multi: resultIs === 13 ? (result as IMultiResult) : undefined,
    } as Partial<IResponse> as IResponse;
  return {
    id: idValue,
    error: errorValue,
    index: indexValue,
    positions: positionsValue,
    consistency: consistencyValue,
    stalenessMs: stalenessMsValue,
    provisional: provisionalValue,
    receiptId: receiptIdValue,
    acks: acksValue,
    state: stateValue,
    fence: fenceValue,
    node: resultIs === 10 ? (result as INode) : undefined,
    exists: resultIs === 11 ? (result as IExistsResult) : undefined,
    children: resultIs === 12 ? (result as IChildrenResult) : undefined,
    multi: resultIs === 13 ? (result as IMultiResult) : undefined,
    losses: resultIs === 40 ? (result as ILossList) : undefined,
    receipts: resultIs === 41 ? (result as IReceiptList) : undefined,
    access: resultIs === 50 ? (result as IAccessResult) : undefined,
    paths: resultIs === 52 ? (result as IPathsResult) : undefined,
    count: resultIs === 53 ? (result as ICountResult) : undefined,
    zoneDigest: resultIs === 81 ? (result as IZoneDigest) : undefined,
    zoneFit: resultIs === 82 ? (result as IZoneFit) : undefined,
    reads: resultIs === 90 ? (result as IReadResults) : undefined,
    branches: resultIs === 91 ? (result as IBranches) : undefined,
    platform: resultIs === 93 ? (result as IPlatformResult) : undefined,
  };
}

/** The results of a `MultiRead`. */
export interface IReadResults {
  /** One result per read. */
  readonly parts: readonly IReadResult[];
}
/** Codec of ReadResults. */
export const ReadResults: Codec<IReadResults> = codec(
  "ReadResults",
  writeReadResults,
  readReadResults,
);

export function writeReadResults(m: Encodable<IReadResults>, w: Writer): void {
  if (m.parts !== undefined)
    for (const item of m.parts) {
      w.uint32(10).fork();
      writeReadResult(item, w);
      w.ldelim();
    }
}

export function readReadResults(r: Reader): IReadResults {
  const partsValue: IReadResult[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        partsValue.push(readNested(r, readReadResult));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { parts: partsValue };
}

/** The result of one read of a `MultiRead`. */
export interface IReadResult {
  /** Set if this read failed. */
  readonly error: IError | undefined;
  /** The node's data and Stat. */
  readonly node: INode | undefined;
  /** The node's children, in `names`. */
  readonly children: IChildrenResult | undefined;
}
/** Codec of ReadResult. */
export const ReadResult: Codec<IReadResult> = codec("ReadResult", writeReadResult, readReadResult);

export function writeReadResult(m: Encodable<IReadResult>, w: Writer): void {
  if (m.error !== undefined) {
    w.uint32(10).fork();
    writeError(m.error, w);
    w.ldelim();
  }
  if (m.node !== undefined) {
    w.uint32(18).fork();
    writeNode(m.node, w);
    w.ldelim();
  }
  if (m.children !== undefined) {
    w.uint32(26).fork();
    writeChildrenResult(m.children, w);
    w.ldelim();
  }
}

export function readReadResult(r: Reader): IReadResult {
  let errorValue: IError | undefined;
  let nodeValue: INode | undefined;
  let childrenValue: IChildrenResult | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        errorValue = readNested(r, readError);
        break;
      case 18:
        nodeValue = readNested(r, readNode);
        break;
      case 26:
        childrenValue = readNested(r, readChildrenResult);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { error: errorValue, node: nodeValue, children: childrenValue };
}

/** Provisional writes, newest first. */
export interface IReceiptList {
  /** The provisional writes. */
  readonly receipts: readonly IWriteReceipt[];
  /** Whether older writes follow the last one listed. */
  readonly more: boolean;
}
/** Codec of ReceiptList. */
export const ReceiptList: Codec<IReceiptList> = codec(
  "ReceiptList",
  writeReceiptList,
  readReceiptList,
);

export function writeReceiptList(m: Encodable<IReceiptList>, w: Writer): void {
  if (m.receipts !== undefined)
    for (const item of m.receipts) {
      w.uint32(10).fork();
      writeWriteReceipt(item, w);
      w.ldelim();
    }
  if (m.more !== undefined && m.more !== false) {
    w.uint32(16).bool(m.more);
  }
}

export function readReceiptList(r: Reader): IReceiptList {
  const receiptsValue: IWriteReceipt[] = [];
  let moreValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        receiptsValue.push(readNested(r, readWriteReceipt));
        break;
      case 16:
        moreValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { receipts: receiptsValue, more: moreValue };
}

/** A write that a region accepted while it was partitioned from the cluster that owns the path. */
export interface IWriteReceipt {
  /** ID of the write. */
  readonly id: string;
  /** Path of the target node. */
  readonly path: string;
  /** Kind of write: create, set or delete. */
  readonly kind: string;
  /** State of the write: PENDING, COMMITTED, MERGED, SUPERSEDED or REJECTED. */
  readonly state: string;
  /** Why the write did not take effect as requested. */
  readonly detail: string;
  /** Time at which the write was accepted, in Unix milliseconds. */
  readonly timeMs: number;
}
/** Codec of WriteReceipt. */
export const WriteReceipt: Codec<IWriteReceipt> = codec(
  "WriteReceipt",
  writeWriteReceipt,
  readWriteReceipt,
);

export function writeWriteReceipt(m: Encodable<IWriteReceipt>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.uint32(10).string(m.id);
  }
  if (m.path !== undefined && m.path !== "") {
    w.uint32(18).string(m.path);
  }
  if (m.kind !== undefined && m.kind !== "") {
    w.uint32(26).string(m.kind);
  }
  if (m.state !== undefined && m.state !== "") {
    w.uint32(34).string(m.state);
  }
  if (m.detail !== undefined && m.detail !== "") {
    w.uint32(42).string(m.detail);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    writeUint64(w.uint32(48), m.timeMs);
  }
}

export function readWriteReceipt(r: Reader): IWriteReceipt {
  let idValue = "";
  let pathValue = "";
  let kindValue = "";
  let stateValue = "";
  let detailValue = "";
  let timeMsValue = 0;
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
        kindValue = readString(r);
        break;
      case 34:
        stateValue = readString(r);
        break;
      case 42:
        detailValue = readString(r);
        break;
      case 48:
        timeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    id: idValue,
    path: pathValue,
    kind: kindValue,
    state: stateValue,
    detail: detailValue,
    timeMs: timeMsValue,
  };
}

/** Values that lost a conflict, newest first. */
export interface ILossList {
  /** The losing values. */
  readonly losses: readonly ILostValue[];
  /** Whether older values follow the last one listed. */
  readonly more: boolean;
}
/** Codec of LossList. */
export const LossList: Codec<ILossList> = codec("LossList", writeLossList, readLossList);

export function writeLossList(m: Encodable<ILossList>, w: Writer): void {
  if (m.losses !== undefined)
    for (const item of m.losses) {
      w.uint32(10).fork();
      writeLostValue(item, w);
      w.ldelim();
    }
  if (m.more !== undefined && m.more !== false) {
    w.uint32(16).bool(m.more);
  }
}

export function readLossList(r: Reader): ILossList {
  const lossesValue: ILostValue[] = [];
  let moreValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        lossesValue.push(readNested(r, readLostValue));
        break;
      case 16:
        moreValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { losses: lossesValue, more: moreValue };
}

/** A value that lost to a concurrent write. */
export interface ILostValue {
  /** ID of the value, which is the same in all regions. */
  readonly id: string;
  /** Path of the node that the value was written to. */
  readonly path: string;
  /** The value. */
  readonly data: Uint8Array;
  /** Region that wrote the value. */
  readonly region: string;
  /** Time of the write, in Unix milliseconds. */
  readonly timeMs: number;
  /** Why the value lost. */
  readonly reason: string;
  /** Region of the winning write. */
  readonly lostTo: string;
  /** Time of the winning write, in Unix milliseconds. */
  readonly lostToTimeMs: number;
  /** Whether the losing write was a deletion. */
  readonly isDeletion: boolean;
}
/** Codec of LostValue. */
export const LostValue: Codec<ILostValue> = codec("LostValue", writeLostValue, readLostValue);

export function writeLostValue(m: Encodable<ILostValue>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.uint32(10).string(m.id);
  }
  if (m.path !== undefined && m.path !== "") {
    w.uint32(18).string(m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.uint32(26).bytes(m.data);
  }
  if (m.region !== undefined && m.region !== "") {
    w.uint32(34).string(m.region);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    writeUint64(w.uint32(40), m.timeMs);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.uint32(50).string(m.reason);
  }
  if (m.lostTo !== undefined && m.lostTo !== "") {
    w.uint32(58).string(m.lostTo);
  }
  if (m.lostToTimeMs !== undefined && m.lostToTimeMs !== 0) {
    writeUint64(w.uint32(64), m.lostToTimeMs);
  }
  if (m.isDeletion !== undefined && m.isDeletion !== false) {
    w.uint32(72).bool(m.isDeletion);
  }
}

export function readLostValue(r: Reader): ILostValue {
  let idValue = "";
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let regionValue = "";
  let timeMsValue = 0;
  let reasonValue = "";
  let lostToValue = "";
  let lostToTimeMsValue = 0;
  let isDeletionValue = false;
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
        regionValue = readString(r);
        break;
      case 40:
        timeMsValue = readUint64(r);
        break;
      case 50:
        reasonValue = readString(r);
        break;
      case 58:
        lostToValue = readString(r);
        break;
      case 64:
        lostToTimeMsValue = readUint64(r);
        break;
      case 72:
        isDeletionValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    id: idValue,
    path: pathValue,
    data: dataValue,
    region: regionValue,
    timeMs: timeMsValue,
    reason: reasonValue,
    lostTo: lostToValue,
    lostToTimeMs: lostToTimeMsValue,
    isDeletion: isDeletionValue,
  };
}

/** The current access control list of a node. */
export interface IAccessResult {
  /** The access control list. Absent if the node is unrestricted. */
  readonly access: IAccessList | undefined;
  /** Stat of the node. */
  readonly stat: IStat | undefined;
}
/** Codec of AccessResult. */
export const AccessResult: Codec<IAccessResult> = codec(
  "AccessResult",
  writeAccessResult,
  readAccessResult,
);

export function writeAccessResult(m: Encodable<IAccessResult>, w: Writer): void {
  if (m.access !== undefined) {
    w.uint32(10).fork();
    writeAccessList(m.access, w);
    w.ldelim();
  }
  if (m.stat !== undefined) {
    w.uint32(18).fork();
    writeStat(m.stat, w);
    w.ldelim();
  }
}

export function readAccessResult(r: Reader): IAccessResult {
  let accessValue: IAccessList | undefined;
  let statValue: IStat | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        accessValue = readNested(r, readAccessList);
        break;
      case 18:
        statValue = readNested(r, readStat);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { access: accessValue, stat: statValue };
}

/** A summary of a cluster's copy of a zone. */
export interface IZoneDigest {
  /** Digest of the zone's contents. Clusters with identical copies have the same digest. */
  readonly digest: string;
  /** Number of nodes. */
  readonly nodes: number;
  /** Total size of the nodes' data. */
  readonly bytes: number;
  /** Number of ephemeral nodes. */
  readonly ephemerals: number;
  /** Version of the zone table in effect at the cluster. */
  readonly zonesVersion: number;
  /** Number of ephemeral nodes whose sessions are unknown to the cluster. */
  readonly strangers: number;
  /** The cluster's backend that orders the writes in the zone, or empty if there is none. */
  readonly backend: string;
  /** Whether the copy mixes two states of the zone, because a large snapshot has arrived in part. */
  readonly isTorn: boolean;
}
/** Codec of ZoneDigest. */
export const ZoneDigest: Codec<IZoneDigest> = codec("ZoneDigest", writeZoneDigest, readZoneDigest);

export function writeZoneDigest(m: Encodable<IZoneDigest>, w: Writer): void {
  if (m.digest !== undefined && m.digest !== "") {
    w.uint32(10).string(m.digest);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    writeUint64(w.uint32(16), m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    writeUint64(w.uint32(24), m.bytes);
  }
  if (m.ephemerals !== undefined && m.ephemerals !== 0) {
    writeUint64(w.uint32(32), m.ephemerals);
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    writeUint32(w.uint32(40), m.zonesVersion);
  }
  if (m.strangers !== undefined && m.strangers !== 0) {
    writeUint64(w.uint32(48), m.strangers);
  }
  if (m.backend !== undefined && m.backend !== "") {
    w.uint32(58).string(m.backend);
  }
  if (m.isTorn !== undefined && m.isTorn !== false) {
    w.uint32(64).bool(m.isTorn);
  }
}

export function readZoneDigest(r: Reader): IZoneDigest {
  let digestValue = "";
  let nodesValue = 0;
  let bytesValue = 0;
  let ephemeralsValue = 0;
  let zonesVersionValue = 0;
  let strangersValue = 0;
  let backendValue = "";
  let isTornValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        digestValue = readString(r);
        break;
      case 16:
        nodesValue = readUint64(r);
        break;
      case 24:
        bytesValue = readUint64(r);
        break;
      case 32:
        ephemeralsValue = readUint64(r);
        break;
      case 40:
        zonesVersionValue = r.uint32();
        break;
      case 48:
        strangersValue = readUint64(r);
        break;
      case 58:
        backendValue = readString(r);
        break;
      case 64:
        isTornValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    digest: digestValue,
    nodes: nodesValue,
    bytes: bytesValue,
    ephemerals: ephemeralsValue,
    zonesVersion: zonesVersionValue,
    strangers: strangersValue,
    backend: backendValue,
    isTorn: isTornValue,
  };
}

/** The nodes that are incompatible with a zone table. */
export interface IZoneFit {
  /** Up to ten incompatible nodes. Empty if all data is compatible. */
  readonly misfits: readonly IZoneMisfit[];
}
/** Codec of ZoneFit. */
export const ZoneFit: Codec<IZoneFit> = codec("ZoneFit", writeZoneFit, readZoneFit);

export function writeZoneFit(m: Encodable<IZoneFit>, w: Writer): void {
  if (m.misfits !== undefined)
    for (const item of m.misfits) {
      w.uint32(10).fork();
      writeZoneMisfit(item, w);
      w.ldelim();
    }
}

export function readZoneFit(r: Reader): IZoneFit {
  const misfitsValue: IZoneMisfit[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        misfitsValue.push(readNested(r, readZoneMisfit));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { misfits: misfitsValue };
}

/** A list of node paths. */
export interface IPathsResult {
  /** The paths, in ascending UTF-16 code unit order. */
  readonly paths: readonly string[];
}
/** Codec of PathsResult. */
export const PathsResult: Codec<IPathsResult> = codec(
  "PathsResult",
  writePathsResult,
  readPathsResult,
);

export function writePathsResult(m: Encodable<IPathsResult>, w: Writer): void {
  if (m.paths !== undefined)
    for (const item of m.paths) {
      w.uint32(10).string(item);
    }
}

export function readPathsResult(r: Reader): IPathsResult {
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

/** A count of nodes. */
export interface ICountResult {
  /** The number of nodes. */
  readonly count: number;
}
/** Codec of CountResult. */
export const CountResult: Codec<ICountResult> = codec(
  "CountResult",
  writeCountResult,
  readCountResult,
);

export function writeCountResult(m: Encodable<ICountResult>, w: Writer): void {
  if (m.count !== undefined && m.count !== 0) {
    writeUint64(w.uint32(8), m.count);
  }
}

export function readCountResult(r: Reader): ICountResult {
  let countValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        countValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { count: countValue };
}

/** Result of Exists. */
export interface IExistsResult {
  /** The node's Stat. Absent if the node does not exist. */
  readonly stat: IStat | undefined;
}
/** Codec of ExistsResult. */
export const ExistsResult: Codec<IExistsResult> = codec(
  "ExistsResult",
  writeExistsResult,
  readExistsResult,
);

export function writeExistsResult(m: Encodable<IExistsResult>, w: Writer): void {
  if (m.stat !== undefined) {
    w.uint32(10).fork();
    writeStat(m.stat, w);
    w.ldelim();
  }
}

export function readExistsResult(r: Reader): IExistsResult {
  let statValue: IStat | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        statValue = readNested(r, readStat);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { stat: statValue };
}

/** Result of Children. */
export interface IChildrenResult {
  /**
   * The children in ascending UTF-16 code unit order, each with the requested fields. `path` holds
   * the child's name.
   */
  readonly children: readonly INode[];
  /** Stat of the parent. */
  readonly stat: IStat | undefined;
  /** Whether more names follow the last one listed. */
  readonly more: boolean;
  /**
   * With `is_whole`: only the names, in the same order as `children`. The Stat is sent with the
   * last batch of names.
   */
  readonly names: readonly string[];
}
/** Codec of ChildrenResult. */
export const ChildrenResult: Codec<IChildrenResult> = codec(
  "ChildrenResult",
  writeChildrenResult,
  readChildrenResult,
);

export function writeChildrenResult(m: Encodable<IChildrenResult>, w: Writer): void {
  if (m.children !== undefined)
    for (const item of m.children) {
      w.uint32(10).fork();
      writeNode(item, w);
      w.ldelim();
    }
  if (m.stat !== undefined) {
    w.uint32(18).fork();
    writeStat(m.stat, w);
    w.ldelim();
  }
  if (m.more !== undefined && m.more !== false) {
    w.uint32(24).bool(m.more);
  }
  if (m.names !== undefined)
    for (const item of m.names) {
      w.uint32(34).string(item);
    }
}

export function readChildrenResult(r: Reader): IChildrenResult {
  const childrenValue: INode[] = [];
  let statValue: IStat | undefined;
  let moreValue = false;
  const namesValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        childrenValue.push(readNested(r, readNode));
        break;
      case 18:
        statValue = readNested(r, readStat);
        break;
      case 24:
        moreValue = r.uint32() !== 0;
        break;
      case 34:
        namesValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { children: childrenValue, stat: statValue, more: moreValue, names: namesValue };
}

/**
 * The result of a multi, by operation. On failure, the response's error names the operation that
 * failed.
 */
export interface IMultiResult {
  /** One result per operation. */
  readonly parts: readonly IMultiPart[];
}
/** Codec of MultiResult. */
export const MultiResult: Codec<IMultiResult> = codec(
  "MultiResult",
  writeMultiResult,
  readMultiResult,
);

export function writeMultiResult(m: Encodable<IMultiResult>, w: Writer): void {
  if (m.parts !== undefined)
    for (const item of m.parts) {
      w.uint32(10).fork();
      writeMultiPart(item, w);
      w.ldelim();
    }
}

export function readMultiResult(r: Reader): IMultiResult {
  const partsValue: IMultiPart[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        partsValue.push(readNested(r, readMultiPart));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { parts: partsValue };
}

/** The result of one operation of a multi. */
export interface IMultiPart {
  /** For Create and Set: the node's path and Stat. */
  readonly node: INode | undefined;
  /** Why the operation failed. Set only on the failed operation. */
  readonly code: number;
  /** The outcome of the operation. */
  readonly outcome: number;
}
/** Codec of MultiPart. */
export const MultiPart: Codec<IMultiPart> = codec("MultiPart", writeMultiPart, readMultiPart);

export function writeMultiPart(m: Encodable<IMultiPart>, w: Writer): void {
  if (m.node !== undefined) {
    w.uint32(10).fork();
    writeNode(m.node, w);
    w.ldelim();
  }
  if (m.code !== undefined && m.code !== 0) {
    writeUint32(w.uint32(16), m.code);
  }
  if (m.outcome !== undefined && m.outcome !== 0) {
    writeUint32(w.uint32(24), m.outcome);
  }
}

export function readMultiPart(r: Reader): IMultiPart {
  let nodeValue: INode | undefined;
  let codeValue = 0;
  let outcomeValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readNested(r, readNode);
        break;
      case 16:
        codeValue = r.uint32();
        break;
      case 24:
        outcomeValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { node: nodeValue, code: codeValue, outcome: outcomeValue };
}

/** Events of one watch, from one transaction. */
export interface IWatchEvents {
  /** ID of the request that started the watch. */
  readonly watch: number;
  /** The events, in order. Empty in a progress notification. */
  readonly events: readonly IWatchEvent[];
  /**
   * Positions to resume from. All events up to them have been delivered. In a message with events,
   * a position may be lower than one sent earlier, because a resumed watch may need the intervening
   * changes from another region again.
   */
  readonly positions: readonly IPosition[];
  /**
   * Why the watch has ended, such as COMPACTED, FORKED or OVERLOADED. One-shot watches end without
   * an error.
   */
  readonly error: IError | undefined;
  /**
   * Number of responses in the same frame that are ordered after these events. With 0, all
   * responses precede the events.
   */
  readonly laterResponses: number;
}
/** Codec of WatchEvents. */
export const WatchEvents: Codec<IWatchEvents> = codec(
  "WatchEvents",
  writeWatchEvents,
  readWatchEvents,
);

export function writeWatchEvents(m: Encodable<IWatchEvents>, w: Writer): void {
  if (m.watch !== undefined && m.watch !== 0) {
    writeUint64(w.uint32(8), m.watch);
  }
  if (m.events !== undefined)
    for (const item of m.events) {
      w.uint32(18).fork();
      writeWatchEvent(item, w);
      w.ldelim();
    }
  if (m.positions !== undefined)
    for (const item of m.positions) {
      w.uint32(26).fork();
      writePosition(item, w);
      w.ldelim();
    }
  if (m.error !== undefined) {
    w.uint32(34).fork();
    writeError(m.error, w);
    w.ldelim();
  }
  if (m.laterResponses !== undefined && m.laterResponses !== 0) {
    writeUint32(w.uint32(40), m.laterResponses);
  }
}

export function readWatchEvents(r: Reader): IWatchEvents {
  let watchValue = 0;
  const eventsValue: IWatchEvent[] = [];
  const positionsValue: IPosition[] = [];
  let errorValue: IError | undefined;
  let laterResponsesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        watchValue = readUint64(r);
        break;
      case 18:
        eventsValue.push(readNested(r, readWatchEvent));
        break;
      case 26:
        positionsValue.push(readNested(r, readPosition));
        break;
      case 34:
        errorValue = readNested(r, readError);
        break;
      case 40:
        laterResponsesValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    watch: watchValue,
    events: eventsValue,
    positions: positionsValue,
    error: errorValue,
    laterResponses: laterResponsesValue,
  };
}

/** A watch event. */
export interface IWatchEvent {
  /** Kind of event. */
  readonly kind: number;
  /** Path of the affected node. */
  readonly path: string;
  /** The node's data, if it was requested and the node was created or changed. */
  readonly data: Uint8Array;
  /** The node's Stat, if the node was created or changed. */
  readonly stat: IStat | undefined;
  /** Position of the change in its cluster's history. */
  readonly position: IPosition | undefined;
  /** Zero-based index of the change within its transaction. */
  readonly place: number;
}
/** Codec of WatchEvent. */
export const WatchEvent: Codec<IWatchEvent> = codec("WatchEvent", writeWatchEvent, readWatchEvent);

export function writeWatchEvent(m: Encodable<IWatchEvent>, w: Writer): void {
  if (m.kind !== undefined && m.kind !== 0) {
    writeUint32(w.uint32(8), m.kind);
  }
  if (m.path !== undefined && m.path !== "") {
    w.uint32(18).string(m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.uint32(26).bytes(m.data);
  }
  if (m.stat !== undefined) {
    w.uint32(34).fork();
    writeStat(m.stat, w);
    w.ldelim();
  }
  if (m.position !== undefined) {
    w.uint32(42).fork();
    writePosition(m.position, w);
    w.ldelim();
  }
  if (m.place !== undefined && m.place !== 0) {
    writeUint32(w.uint32(160), m.place);
  }
}

export function readWatchEvent(r: Reader): IWatchEvent {
  let kindValue = 0;
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let statValue: IStat | undefined;
  let positionValue: IPosition | undefined;
  let placeValue = 0;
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
        positionValue = readNested(r, readPosition);
        break;
      case 160:
        placeValue = r.uint32();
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
    position: positionValue,
    place: placeValue,
  };
}

/** Options that every unary method accepts. */
export interface ICallOptions {
  /** The requested consistency. */
  readonly consistency: number;
  /** Fails with STALE if the data is staler than this. 0 means no limit. */
  readonly maxStalenessMs: number;
  /** The response must reflect at least these positions. */
  readonly after: readonly IPosition[];
}
/** Codec of CallOptions. */
export const CallOptions: Codec<ICallOptions> = codec(
  "CallOptions",
  writeCallOptions,
  readCallOptions,
);

export function writeCallOptions(m: Encodable<ICallOptions>, w: Writer): void {
  if (m.consistency !== undefined && m.consistency !== 0) {
    writeUint32(w.uint32(8), m.consistency);
  }
  if (m.maxStalenessMs !== undefined && m.maxStalenessMs !== 0) {
    writeUint32(w.uint32(16), m.maxStalenessMs);
  }
  if (m.after !== undefined)
    for (const item of m.after) {
      w.uint32(26).fork();
      writePosition(item, w);
      w.ldelim();
    }
}

export function readCallOptions(r: Reader): ICallOptions {
  let consistencyValue = 0;
  let maxStalenessMsValue = 0;
  const afterValue: IPosition[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        consistencyValue = r.uint32();
        break;
      case 16:
        maxStalenessMsValue = r.uint32();
        break;
      case 26:
        afterValue.push(readNested(r, readPosition));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { consistency: consistencyValue, maxStalenessMs: maxStalenessMsValue, after: afterValue };
}

/** One operation without a session. */
export interface IExecuteRequest {
  /** The operation; `id` and `sequence` are ignored. */
  readonly request: IRequest | undefined;
}
/** Codec of ExecuteRequest. */
export const ExecuteRequest: Codec<IExecuteRequest> = codec(
  "ExecuteRequest",
  writeExecuteRequest,
  readExecuteRequest,
);

export function writeExecuteRequest(m: Encodable<IExecuteRequest>, w: Writer): void {
  if (m.request !== undefined) {
    w.uint32(10).fork();
    writeRequest(m.request, w);
    w.ldelim();
  }
}

export function readExecuteRequest(r: Reader): IExecuteRequest {
  let requestValue: IRequest | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        requestValue = readNested(r, readRequest);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { request: requestValue };
}

/** The response of a unary method. Failures are returned as gRPC errors with details. */
export interface IExecuteResponse {
  /** The response to the operation. */
  readonly response: IResponse | undefined;
  /** The node that served the request. */
  readonly servedBy: IWelcome | undefined;
}
/** Codec of ExecuteResponse. */
export const ExecuteResponse: Codec<IExecuteResponse> = codec(
  "ExecuteResponse",
  writeExecuteResponse,
  readExecuteResponse,
);

export function writeExecuteResponse(m: Encodable<IExecuteResponse>, w: Writer): void {
  if (m.response !== undefined) {
    w.uint32(10).fork();
    writeResponse(m.response, w);
    w.ldelim();
  }
  if (m.servedBy !== undefined) {
    w.uint32(18).fork();
    writeWelcome(m.servedBy, w);
    w.ldelim();
  }
}

export function readExecuteResponse(r: Reader): IExecuteResponse {
  let responseValue: IResponse | undefined;
  let servedByValue: IWelcome | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        responseValue = readNested(r, readResponse);
        break;
      case 18:
        servedByValue = readNested(r, readWelcome);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { response: responseValue, servedBy: servedByValue };
}

/** Creates a node. */
export interface ICreateRequest {
  /** The node to create. */
  readonly create: ICreate | undefined;
}
/** Codec of CreateRequest. */
export const CreateRequest: Codec<ICreateRequest> = codec(
  "CreateRequest",
  writeCreateRequest,
  readCreateRequest,
);

export function writeCreateRequest(m: Encodable<ICreateRequest>, w: Writer): void {
  if (m.create !== undefined) {
    w.uint32(10).fork();
    writeCreate(m.create, w);
    w.ldelim();
  }
}

export function readCreateRequest(r: Reader): ICreateRequest {
  let createValue: ICreate | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        createValue = readNested(r, readCreate);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { create: createValue };
}

/** Reads a node. */
export interface IGetRequest {
  /** The node to read. */
  readonly get: IGet | undefined;
  /** Read options. */
  readonly options: ICallOptions | undefined;
}
/** Codec of GetRequest. */
export const GetRequest: Codec<IGetRequest> = codec("GetRequest", writeGetRequest, readGetRequest);

export function writeGetRequest(m: Encodable<IGetRequest>, w: Writer): void {
  if (m.get !== undefined) {
    w.uint32(10).fork();
    writeGet(m.get, w);
    w.ldelim();
  }
  if (m.options !== undefined) {
    w.uint32(18).fork();
    writeCallOptions(m.options, w);
    w.ldelim();
  }
}

export function readGetRequest(r: Reader): IGetRequest {
  let getValue: IGet | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        getValue = readNested(r, readGet);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { get: getValue, options: optionsValue };
}

/** Checks whether a node exists. */
export interface IExistsRequest {
  /** The node to check. */
  readonly exists: IExists | undefined;
  /** Read options. */
  readonly options: ICallOptions | undefined;
}
/** Codec of ExistsRequest. */
export const ExistsRequest: Codec<IExistsRequest> = codec(
  "ExistsRequest",
  writeExistsRequest,
  readExistsRequest,
);

export function writeExistsRequest(m: Encodable<IExistsRequest>, w: Writer): void {
  if (m.exists !== undefined) {
    w.uint32(10).fork();
    writeExists(m.exists, w);
    w.ldelim();
  }
  if (m.options !== undefined) {
    w.uint32(18).fork();
    writeCallOptions(m.options, w);
    w.ldelim();
  }
}

export function readExistsRequest(r: Reader): IExistsRequest {
  let existsValue: IExists | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        existsValue = readNested(r, readExists);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { exists: existsValue, options: optionsValue };
}

/** Lists the children of a node. */
export interface IChildrenRequest {
  /** The node whose children to list. */
  readonly children: IChildren | undefined;
  /** Read options. */
  readonly options: ICallOptions | undefined;
}
/** Codec of ChildrenRequest. */
export const ChildrenRequest: Codec<IChildrenRequest> = codec(
  "ChildrenRequest",
  writeChildrenRequest,
  readChildrenRequest,
);

export function writeChildrenRequest(m: Encodable<IChildrenRequest>, w: Writer): void {
  if (m.children !== undefined) {
    w.uint32(10).fork();
    writeChildren(m.children, w);
    w.ldelim();
  }
  if (m.options !== undefined) {
    w.uint32(18).fork();
    writeCallOptions(m.options, w);
    w.ldelim();
  }
}

export function readChildrenRequest(r: Reader): IChildrenRequest {
  let childrenValue: IChildren | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        childrenValue = readNested(r, readChildren);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { children: childrenValue, options: optionsValue };
}

/** Replaces the data of a node. */
export interface ISetRequest {
  /** The node and its new data. */
  readonly set: ISetData | undefined;
}
/** Codec of SetRequest. */
export const SetRequest: Codec<ISetRequest> = codec("SetRequest", writeSetRequest, readSetRequest);

export function writeSetRequest(m: Encodable<ISetRequest>, w: Writer): void {
  if (m.set !== undefined) {
    w.uint32(10).fork();
    writeSetData(m.set, w);
    w.ldelim();
  }
}

export function readSetRequest(r: Reader): ISetRequest {
  let setValue: ISetData | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        setValue = readNested(r, readSetData);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { set: setValue };
}

/** Deletes a node. */
export interface IDeleteRequest {
  /** The node to delete. */
  readonly delete: IDelete | undefined;
}
/** Codec of DeleteRequest. */
export const DeleteRequest: Codec<IDeleteRequest> = codec(
  "DeleteRequest",
  writeDeleteRequest,
  readDeleteRequest,
);

export function writeDeleteRequest(m: Encodable<IDeleteRequest>, w: Writer): void {
  if (m.delete !== undefined) {
    w.uint32(10).fork();
    writeDelete(m.delete, w);
    w.ldelim();
  }
}

export function readDeleteRequest(r: Reader): IDeleteRequest {
  let deleteValue: IDelete | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        deleteValue = readNested(r, readDelete);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { delete: deleteValue };
}

/** Applies several writes atomically. */
export interface IMultiRequest {
  /** The writes to apply. */
  readonly multi: IMulti | undefined;
}
/** Codec of MultiRequest. */
export const MultiRequest: Codec<IMultiRequest> = codec(
  "MultiRequest",
  writeMultiRequest,
  readMultiRequest,
);

export function writeMultiRequest(m: Encodable<IMultiRequest>, w: Writer): void {
  if (m.multi !== undefined) {
    w.uint32(10).fork();
    writeMulti(m.multi, w);
    w.ldelim();
  }
}

export function readMultiRequest(r: Reader): IMultiRequest {
  let multiValue: IMulti | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        multiValue = readNested(r, readMulti);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { multi: multiValue };
}

/** Catches up with the leader. */
export interface ISyncRequest {
  /** The path to sync. */
  readonly sync: ISync | undefined;
}
/** Codec of SyncRequest. */
export const SyncRequest: Codec<ISyncRequest> = codec(
  "SyncRequest",
  writeSyncRequest,
  readSyncRequest,
);

export function writeSyncRequest(m: Encodable<ISyncRequest>, w: Writer): void {
  if (m.sync !== undefined) {
    w.uint32(10).fork();
    writeSync(m.sync, w);
    w.ldelim();
  }
}

export function readSyncRequest(r: Reader): ISyncRequest {
  let syncValue: ISync | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        syncValue = readNested(r, readSync);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sync: syncValue };
}

/** Starts a watch. */
export interface IWatchRequest {
  /** The watch to start. */
  readonly watch: IWatch | undefined;
}
/** Codec of WatchRequest. */
export const WatchRequest: Codec<IWatchRequest> = codec(
  "WatchRequest",
  writeWatchRequest,
  readWatchRequest,
);

export function writeWatchRequest(m: Encodable<IWatchRequest>, w: Writer): void {
  if (m.watch !== undefined) {
    w.uint32(10).fork();
    writeWatch(m.watch, w);
    w.ldelim();
  }
}

export function readWatchRequest(r: Reader): IWatchRequest {
  let watchValue: IWatch | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        watchValue = readNested(r, readWatch);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { watch: watchValue };
}

/** A batch of watch events. */
export interface IWatchResponse {
  /** The events. */
  readonly events: IWatchEvents | undefined;
}
/** Codec of WatchResponse. */
export const WatchResponse: Codec<IWatchResponse> = codec(
  "WatchResponse",
  writeWatchResponse,
  readWatchResponse,
);

export function writeWatchResponse(m: Encodable<IWatchResponse>, w: Writer): void {
  if (m.events !== undefined) {
    w.uint32(10).fork();
    writeWatchEvents(m.events, w);
    w.ldelim();
  }
}

export function readWatchResponse(r: Reader): IWatchResponse {
  let eventsValue: IWatchEvents | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        eventsValue = readNested(r, readWatchEvents);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { events: eventsValue };
}

/**
 * Starts a zone move, or waits for its next step. The servers complete a move whether or not a
 * caller is waiting.
 */
export interface IMoveZone {
  /** Prefix of the zone. */
  readonly prefix: string;
  /**
   * New home region. Naming the current home cancels a move in progress. With `lost`, defaults to
   * the region with the best copy.
   */
  readonly to: string;
  /** Declares the current home lost. */
  readonly lost: boolean;
  /** Reports what would happen, and changes nothing. */
  readonly dryRun: boolean;
  /** Random ID of the move, which makes the request safe to retry. */
  readonly id: string;
  /**
   * The last step known to the caller. The server waits a limited time for a later step before it
   * responds. If empty, the request starts the move.
   */
  readonly step: string;
}
/** Codec of MoveZone. */
export const MoveZone: Codec<IMoveZone> = codec("MoveZone", writeMoveZone, readMoveZone);

export function writeMoveZone(m: Encodable<IMoveZone>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.uint32(10).string(m.prefix);
  }
  if (m.to !== undefined && m.to !== "") {
    w.uint32(18).string(m.to);
  }
  if (m.lost !== undefined && m.lost !== false) {
    w.uint32(24).bool(m.lost);
  }
  if (m.dryRun !== undefined && m.dryRun !== false) {
    w.uint32(32).bool(m.dryRun);
  }
  if (m.id !== undefined && m.id !== "") {
    w.uint32(42).string(m.id);
  }
  if (m.step !== undefined && m.step !== "") {
    w.uint32(50).string(m.step);
  }
}

export function readMoveZone(r: Reader): IMoveZone {
  let prefixValue = "";
  let toValue = "";
  let lostValue = false;
  let dryRunValue = false;
  let idValue = "";
  let stepValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        toValue = readString(r);
        break;
      case 24:
        lostValue = r.uint32() !== 0;
        break;
      case 32:
        dryRunValue = r.uint32() !== 0;
        break;
      case 42:
        idValue = readString(r);
        break;
      case 50:
        stepValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    to: toValue,
    lost: lostValue,
    dryRun: dryRunValue,
    id: idValue,
    step: stepValue,
  };
}

/** Adds a region to the platform, or removes one permanently. */
export interface IChangeRegion {
  /** Name of the region. */
  readonly region: string;
  /** Members of the region to add. If empty, the region is removed. */
  readonly members: readonly IRegionMember[];
  /** Reports what would happen, and changes nothing. */
  readonly dryRun: boolean;
  /** Removes the region even if it or another region is unreachable. */
  readonly force: boolean;
}
/** Codec of ChangeRegion. */
export const ChangeRegion: Codec<IChangeRegion> = codec(
  "ChangeRegion",
  writeChangeRegion,
  readChangeRegion,
);

export function writeChangeRegion(m: Encodable<IChangeRegion>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.uint32(10).string(m.region);
  }
  if (m.members !== undefined)
    for (const item of m.members) {
      w.uint32(18).fork();
      writeRegionMember(item, w);
      w.ldelim();
    }
  if (m.dryRun !== undefined && m.dryRun !== false) {
    w.uint32(24).bool(m.dryRun);
  }
  if (m.force !== undefined && m.force !== false) {
    w.uint32(32).bool(m.force);
  }
}

export function readChangeRegion(r: Reader): IChangeRegion {
  let regionValue = "";
  const membersValue: IRegionMember[] = [];
  let dryRunValue = false;
  let forceValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        membersValue.push(readNested(r, readRegionMember));
        break;
      case 24:
        dryRunValue = r.uint32() !== 0;
        break;
      case 32:
        forceValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, members: membersValue, dryRun: dryRunValue, force: forceValue };
}

/** The result of a zone move or a region change. */
export interface IPlatformResult {
  /**
   * Why the operation failed. Unlike `Response.error`, it is final: another node would fail in the
   * same way.
   */
  readonly failure: IError | undefined;
  /** Result of MoveZone. */
  readonly move: IZoneMove | undefined;
  /** Result of ChangeRegion. */
  readonly region: IRegionChange | undefined;
}
/** Codec of PlatformResult. */
export const PlatformResult: Codec<IPlatformResult> = codec(
  "PlatformResult",
  writePlatformResult,
  readPlatformResult,
);

export function writePlatformResult(m: Encodable<IPlatformResult>, w: Writer): void {
  if (m.failure !== undefined) {
    w.uint32(10).fork();
    writeError(m.failure, w);
    w.ldelim();
  }
  if (m.move !== undefined) {
    w.uint32(18).fork();
    writeZoneMove(m.move, w);
    w.ldelim();
  }
  if (m.region !== undefined) {
    w.uint32(26).fork();
    writeRegionChange(m.region, w);
    w.ldelim();
  }
}

export function readPlatformResult(r: Reader): IPlatformResult {
  let failureValue: IError | undefined;
  let moveValue: IZoneMove | undefined;
  let regionValue: IRegionChange | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        failureValue = readNested(r, readError);
        break;
      case 18:
        moveValue = readNested(r, readZoneMove);
        break;
      case 26:
        regionValue = readNested(r, readRegionChange);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { failure: failureValue, move: moveValue, region: regionValue };
}

/** Requests the number of reads per second that a node serves. */
export type IReadRate = Readonly<Record<never, never>>;
/** Codec of ReadRate. */
export const ReadRate: Codec<IReadRate> = codec("ReadRate", writeReadRate, readReadRate);

export function writeReadRate(_m: Encodable<IReadRate>, _w: Writer): void {}

export function readReadRate(r: Reader): IReadRate {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** The client API. The session stream is the fast path; the unary methods are for simple tools. */
export const CoordinationService: {
  /**
   * Opens a session stream, whose frames carry batches of operations in both directions. The first
   * frame carries `hello`.
   */
  readonly session: Method<IClientFrame, IServerFrame>;
  /** Executes one operation without a session. The server attempts a write at most once. */
  readonly execute: Method<IExecuteRequest, IExecuteResponse>;
  /** Creates a node. */
  readonly create: Method<ICreateRequest, IExecuteResponse>;
  /** Reads a node. */
  readonly get: Method<IGetRequest, IExecuteResponse>;
  /** Checks whether a node exists. */
  readonly exists: Method<IExistsRequest, IExecuteResponse>;
  /** Lists the children of a node. */
  readonly children: Method<IChildrenRequest, IExecuteResponse>;
  /** Replaces the data of a node. */
  readonly set: Method<ISetRequest, IExecuteResponse>;
  /** Deletes a node that has no children. */
  readonly delete: Method<IDeleteRequest, IExecuteResponse>;
  /** Applies several writes atomically. */
  readonly multi: Method<IMultiRequest, IExecuteResponse>;
  /** Waits until the serving replica has caught up with the leader's commit index. */
  readonly sync: Method<ISyncRequest, IExecuteResponse>;
  /** Streams the changes below a path as they happen. */
  readonly watch: Method<IWatchRequest, IWatchResponse>;
} = {
  session: {
    path: "/meridian.v1.Coordination/Session",
    request: ClientFrame,
    response: ServerFrame,
    requestStream: true,
    responseStream: true,
  },
  execute: {
    path: "/meridian.v1.Coordination/Execute",
    request: ExecuteRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  create: {
    path: "/meridian.v1.Coordination/Create",
    request: CreateRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  get: {
    path: "/meridian.v1.Coordination/Get",
    request: GetRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  exists: {
    path: "/meridian.v1.Coordination/Exists",
    request: ExistsRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  children: {
    path: "/meridian.v1.Coordination/Children",
    request: ChildrenRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  set: {
    path: "/meridian.v1.Coordination/Set",
    request: SetRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  delete: {
    path: "/meridian.v1.Coordination/Delete",
    request: DeleteRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  multi: {
    path: "/meridian.v1.Coordination/Multi",
    request: MultiRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  sync: {
    path: "/meridian.v1.Coordination/Sync",
    request: SyncRequest,
    response: ExecuteResponse,
    requestStream: false,
    responseStream: false,
  },
  watch: {
    path: "/meridian.v1.Coordination/Watch",
    request: WatchRequest,
    response: WatchResponse,
    requestStream: false,
    responseStream: true,
  },
};
