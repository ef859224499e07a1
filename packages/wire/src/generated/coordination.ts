/* oxlint-disable */
// Generated from protos/meridian/v1/coordination.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readSint64, readUint64 } from "../integers.ts";
import {
  readAccessList,
  readError,
  readGroupVoter,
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
  type IGroupVoter,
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
  writeGroupVoter,
  writeJump,
  writeNode,
  writePosition,
  writeRegionChange,
  writeRegionMember,
  writeStat,
  writeZoneMisfit,
  writeZoneMove,
} from "./common.ts";

/** What a `SessionCall` does. */
export const SessionStep = {
  /** Confirms that the session is open. */
  UNSPECIFIED: 0,
  /** Opens the session. */
  OPEN: 1,
  /** Renews the session. */
  RENEW: 2,
  /** Ends the session. */
  CLOSE: 3,
} as const;
/** A value of SessionStep. Decoded fields may contain other values from newer senders. */
export type SessionStep = (typeof SessionStep)[keyof typeof SessionStep];

/** How a znode is created. */
export const CreateMode = {
  /** Same as persistent. */
  UNSPECIFIED: 0,
  /** The znode exists until it is deleted. */
  PERSISTENT: 1,
  /** The znode is deleted when its session ends. */
  EPHEMERAL: 2,
  /** Persistent, with ten digits from the parent's sequence counter appended to the name. */
  PERSISTENT_SEQUENTIAL: 3,
  /** Ephemeral, with ten digits from the parent's sequence counter appended to the name. */
  EPHEMERAL_SEQUENTIAL: 4,
  /** The leader deletes the znode some time after its last child is deleted. */
  CONTAINER: 5,
  /** The leader deletes the znode once it has been unchanged and childless for its time to live. */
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
  /** Fires once, when the znode's data changes or the znode is deleted. */
  DATA: 1,
  /** Fires once, when a child is created or deleted, or the znode is deleted. */
  CHILD: 2,
  /** Fires once, when the znode is created, changed or deleted. */
  EXISTS: 3,
  /** Reports changes to the znode and its set of children until the watch is cancelled. */
  PERSISTENT: 4,
  /** Reports changes to the znode and all its descendants until the watch is cancelled. */
  PERSISTENT_RECURSIVE: 5,
} as const;
/** A value of WatchKind. Decoded fields may contain other values from newer senders. */
export type WatchKind = (typeof WatchKind)[keyof typeof WatchKind];

/** How a watch handles znodes that an access control list or a residency rule hides from the caller. */
export const HiddenNodes = {
  /**
   * The watch skips hidden znodes below its path, and ends with an error if its own znode is
   * hidden.
   */
  UNSPECIFIED: 0,
  /** The watch also continues if an access control list hides its own znode, as in ZooKeeper. */
  SKIP: 1,
  /** The watch ends with an error instead of skipping an event or omitting a zone. */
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
  /** The znode was created. */
  CREATED: 1,
  /** The znode's data changed. */
  CHANGED: 2,
  /** The znode was deleted. */
  DELETED: 3,
  /** The znode's set of children changed. */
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
  /**
   * Ends the session through the log. The server deletes its ephemeral znodes and closes the
   * stream.
   */
  readonly goodbye: boolean;
  /**
   * Updates the visitor after it has authenticated with more identities than the hello lists.
   * Ignored unless the sender is a Meridian server.
   */
  readonly visitor: IVisitor | undefined;
  /**
   * Sequence number of an unanswered write whose caller has left, or 0. The server does not send it
   * to a leader again. It answers that write, and the later ones, as it would at their deadline.
   */
  readonly abandoned: number;
}
/** Codec of ClientFrame. */
export const ClientFrame: Codec<IClientFrame> = codec(
  "ClientFrame",
  writeClientFrame,
  readClientFrame,
);

export function writeClientFrame(m: Encodable<IClientFrame>, w: Writer): void {
  if (m.hello !== undefined) {
    const start = w.begin(10);
    writeHello(m.hello, w);
    w.end(start);
  }
  if (m.requests !== undefined)
    for (const item of m.requests) {
      const start = w.begin(18);
      writeRequest(item, w);
      w.end(start);
    }
  if (m.acknowledged !== undefined && m.acknowledged !== 0) {
    w.uint64(24, m.acknowledged);
  }
  if (m.goodbye !== undefined && m.goodbye !== false) {
    w.bool(32, m.goodbye);
  }
  if (m.visitor !== undefined) {
    const start = w.begin(42);
    writeVisitor(m.visitor, w);
    w.end(start);
  }
  if (m.abandoned !== undefined && m.abandoned !== 0) {
    w.uint64(48, m.abandoned);
  }
}

export function readClientFrame(r: Reader): IClientFrame {
  let helloValue: IHello | undefined;
  const requestsValue: IRequest[] = [];
  let acknowledgedValue = 0;
  let goodbyeValue = false;
  let visitorValue: IVisitor | undefined;
  let abandonedValue = 0;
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
      case 48:
        abandonedValue = readUint64(r);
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
    abandoned: abandonedValue,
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
  /**
   * With `awaits_attachment`, for a client that cannot count its streams: the node raises
   * `attachment` above that of every earlier stream, so this stream takes the session over.
   */
  readonly takesOver: boolean;
  /** Whether the client can follow MOVED to a group. A hello without it gets UNSUPPORTED. */
  readonly knowsGroups: boolean;
  /** Root of the door that sends the hello. A session can be resumed only at doors of its root. */
  readonly store: string;
  /**
   * The cluster that the client means, or empty. A member of another one refuses the hello: it may
   * have taken over an address that DNS still gives for the right node.
   */
  readonly cluster: string;
  /** ID of the store whose door sends this, or empty. It is refused once that store is removed. */
  readonly storeId: string;
  /**
   * Root of the door, also where `store` is empty. The node charges the stream to that store.
   * Ignored without `visitor`.
   */
  readonly doorRoot: string;
}
/** Codec of Hello. */
export const Hello: Codec<IHello> = codec("Hello", writeHello, readHello);

export function writeHello(m: Encodable<IHello>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    w.uint64(8, m.sessionId);
  }
  if (m.secret !== undefined && m.secret.length > 0) {
    w.bytes(18, m.secret);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(24, m.timeoutMs);
  }
  if (m.create !== undefined && m.create !== false) {
    w.bool(32, m.create);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(42, m.region);
  }
  if (m.attachment !== undefined && m.attachment !== 0) {
    w.uint64(48, m.attachment);
  }
  if (m.visitor !== undefined) {
    const start = w.begin(58);
    writeVisitor(m.visitor, w);
    w.end(start);
  }
  if (m.awaitsAttachment !== undefined && m.awaitsAttachment !== false) {
    w.bool(64, m.awaitsAttachment);
  }
  if (m.takesOver !== undefined && m.takesOver !== false) {
    w.bool(72, m.takesOver);
  }
  if (m.knowsGroups !== undefined && m.knowsGroups !== false) {
    w.bool(80, m.knowsGroups);
  }
  if (m.store !== undefined && m.store !== "") {
    w.string(90, m.store);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(98, m.cluster);
  }
  if (m.storeId !== undefined && m.storeId !== "") {
    w.string(106, m.storeId);
  }
  if (m.doorRoot !== undefined && m.doorRoot !== "") {
    w.string(114, m.doorRoot);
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
  let takesOverValue = false;
  let knowsGroupsValue = false;
  let storeValue = "";
  let clusterValue = "";
  let storeIdValue = "";
  let doorRootValue = "";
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
      case 72:
        takesOverValue = r.uint32() !== 0;
        break;
      case 80:
        knowsGroupsValue = r.uint32() !== 0;
        break;
      case 90:
        storeValue = readString(r);
        break;
      case 98:
        clusterValue = readString(r);
        break;
      case 106:
        storeIdValue = readString(r);
        break;
      case 114:
        doorRootValue = readString(r);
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
    takesOver: takesOverValue,
    knowsGroups: knowsGroupsValue,
    store: storeValue,
    cluster: clusterValue,
    storeId: storeIdValue,
    doorRoot: doorRootValue,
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
      w.string(10, item);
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
  /**
   * The response to a read must reflect at least these positions, one per cluster. A provisional
   * write that the data of a region without them would refuse fails with STALE instead.
   */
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
  /**
   * Whether a region may serve this strict read or sync, in a zone with local strict reads. It
   * responds with MOVED if it cannot. Unary calls are routed, and need not set this.
   */
  readonly acceptsMirror: boolean;
  /**
   * Writes on a stream only: ties a write to a provisional zone to the copy that its client may
   * offer to its region with `provisional`. At most one of the two takes effect.
   */
  readonly identity: IWriteIdentity | undefined;
  /**
   * Writes on a stream only: the layout that an update of a counter, a set or a map assumes. The
   * write fails with STALE if its zone has the other.
   */
  readonly layout: number;
  /** On a stream only: narrows a Get or a Set of a JSON object or array to one member. */
  readonly part: IPart | undefined;
  /** Creates a znode. */
  readonly create: ICreate | undefined;
  /** Replaces the data of a znode. */
  readonly set: ISetData | undefined;
  /** Deletes a znode. */
  readonly delete: IDelete | undefined;
  /** Applies several writes atomically. */
  readonly multi: IMulti | undefined;
  /** Reads a znode. */
  readonly get: IGet | undefined;
  /** Checks whether a znode exists. */
  readonly exists: IExists | undefined;
  /** Lists the children of a znode. */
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
  /** Lists the session's own ephemeral znodes. */
  readonly ephemerals: IEphemerals | undefined;
  /** Counts the descendants of a znode. */
  readonly descendants: IDescendants | undefined;
  /** Computes a digest of the serving cluster's replica of a zone. */
  readonly zoneDigest: IDigestZone | undefined;
  /**
   * Checks whether the data is compatible with a proposed zone table. Requires permission to
   * write the zone table.
   */
  readonly fitZones: IFitZones | undefined;
  /**
   * Keeps another cluster's sessions alive here, when a zone with their ephemeral znodes moves to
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
  /** The step of `Recipes.Add` that the counter's owner carries out. */
  readonly addition: IAddition | undefined;
  /** A step of the `Recipes` methods that the owner of `CallOptions.session` carries out. */
  readonly sessionCall: ISessionCall | undefined;
  /** Asks a zone's former home for the result of a write. Only for nodes of the platform. */
  readonly recall: IRecall | undefined;
  /** Asks a group which of its zones a region may serve strict reads of. For nodes only. */
  readonly leaseZones: ILeaseZones | undefined;
  /**
   * Asks a home to leave a write to the region that has its provisional copy. It fails with
   * NODE_EXISTS if the home has applied the write, and with NO_NODE if it cannot tell any more.
   * For nodes only.
   */
  readonly claimWrite: IWriteIdentity | undefined;
}
/** Codec of Request. */
export const Request: Codec<IRequest> = codec("Request", writeRequest, readRequest);

export function writeRequest(m: Encodable<IRequest>, w: Writer): void {
  if (m.id !== undefined && m.id !== 0) {
    w.uint64(8, m.id);
  }
  if (m.sequence !== undefined && m.sequence !== 0) {
    w.uint64(16, m.sequence);
  }
  if (m.deadlineMs !== undefined && m.deadlineMs !== 0) {
    w.uint32(24, m.deadlineMs);
  }
  if (m.consistency !== undefined && m.consistency !== 0) {
    w.uint32(32, m.consistency);
  }
  if (m.maxStalenessMs !== undefined && m.maxStalenessMs !== 0) {
    w.uint32(40, m.maxStalenessMs);
  }
  if (m.after !== undefined)
    for (const item of m.after) {
      const start = w.begin(50);
      writePosition(item, w);
      w.end(start);
    }
  if (m.provisional !== undefined && m.provisional !== false) {
    w.bool(56, m.provisional);
  }
  if (m.ownWork !== undefined && m.ownWork !== false) {
    w.bool(64, m.ownWork);
  }
  if (m.traceparent !== undefined && m.traceparent !== "") {
    w.string(74, m.traceparent);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(482, m.region);
  }
  if (m.thenWatch !== undefined) {
    const start = w.begin(722);
    writeWatch(m.thenWatch, w);
    w.end(start);
  }
  if (m.acceptsMirror !== undefined && m.acceptsMirror !== false) {
    w.bool(792, m.acceptsMirror);
  }
  if (m.identity !== undefined) {
    const start = w.begin(810);
    writeWriteIdentity(m.identity, w);
    w.end(start);
  }
  if (m.layout !== undefined && m.layout !== 0) {
    w.uint32(824, m.layout);
  }
  if (m.part !== undefined) {
    const start = w.begin(834);
    writePart(m.part, w);
    w.end(start);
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
  if (m.get !== undefined) {
    const start = w.begin(114);
    writeGet(m.get, w);
    w.end(start);
  }
  if (m.exists !== undefined) {
    const start = w.begin(122);
    writeExists(m.exists, w);
    w.end(start);
  }
  if (m.children !== undefined) {
    const start = w.begin(130);
    writeChildren(m.children, w);
    w.end(start);
  }
  if (m.sync !== undefined) {
    const start = w.begin(138);
    writeSync(m.sync, w);
    w.end(start);
  }
  if (m.watch !== undefined) {
    const start = w.begin(146);
    writeWatch(m.watch, w);
    w.end(start);
  }
  if (m.unwatch !== undefined) {
    const start = w.begin(154);
    writeUnwatch(m.unwatch, w);
    w.end(start);
  }
  if (m.ping !== undefined) {
    const start = w.begin(162);
    writePing(m.ping, w);
    w.end(start);
  }
  if (m.losses !== undefined) {
    const start = w.begin(322);
    writeListLosses(m.losses, w);
    w.end(start);
  }
  if (m.receipts !== undefined) {
    const start = w.begin(330);
    writeListReceipts(m.receipts, w);
    w.end(start);
  }
  if (m.setAccess !== undefined) {
    const start = w.begin(402);
    writeSetAccess(m.setAccess, w);
    w.end(start);
  }
  if (m.getAccess !== undefined) {
    const start = w.begin(410);
    writeGetAccess(m.getAccess, w);
    w.end(start);
  }
  if (m.ephemerals !== undefined) {
    const start = w.begin(418);
    writeEphemerals(m.ephemerals, w);
    w.end(start);
  }
  if (m.descendants !== undefined) {
    const start = w.begin(426);
    writeDescendants(m.descendants, w);
    w.end(start);
  }
  if (m.zoneDigest !== undefined) {
    const start = w.begin(642);
    writeDigestZone(m.zoneDigest, w);
    w.end(start);
  }
  if (m.fitZones !== undefined) {
    const start = w.begin(658);
    writeFitZones(m.fitZones, w);
    w.end(start);
  }
  if (m.keepSessions !== undefined) {
    const start = w.begin(666);
    writeKeepSessions(m.keepSessions, w);
    w.end(start);
  }
  if (m.multiRead !== undefined) {
    const start = w.begin(730);
    writeMultiRead(m.multiRead, w);
    w.end(start);
  }
  if (m.addBranch !== undefined) {
    const start = w.begin(738);
    writeAddBranch(m.addBranch, w);
    w.end(start);
  }
  if (m.moveZone !== undefined) {
    const start = w.begin(746);
    writeMoveZone(m.moveZone, w);
    w.end(start);
  }
  if (m.changeRegion !== undefined) {
    const start = w.begin(754);
    writeChangeRegion(m.changeRegion, w);
    w.end(start);
  }
  if (m.readRate !== undefined) {
    const start = w.begin(762);
    writeReadRate(m.readRate, w);
    w.end(start);
  }
  if (m.addition !== undefined) {
    const start = w.begin(770);
    writeAddition(m.addition, w);
    w.end(start);
  }
  if (m.sessionCall !== undefined) {
    const start = w.begin(778);
    writeSessionCall(m.sessionCall, w);
    w.end(start);
  }
  if (m.recall !== undefined) {
    const start = w.begin(786);
    writeRecall(m.recall, w);
    w.end(start);
  }
  if (m.leaseZones !== undefined) {
    const start = w.begin(802);
    writeLeaseZones(m.leaseZones, w);
    w.end(start);
  }
  if (m.claimWrite !== undefined) {
    const start = w.begin(818);
    writeWriteIdentity(m.claimWrite, w);
    w.end(start);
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
  let acceptsMirrorValue = false;
  let identityValue: IWriteIdentity | undefined;
  let layoutValue = 0;
  let partValue: IPart | undefined;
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
      case 792:
        acceptsMirrorValue = r.uint32() !== 0;
        break;
      case 810:
        identityValue = readNested(r, readWriteIdentity);
        break;
      case 824:
        layoutValue = r.uint32();
        break;
      case 834:
        partValue = readNested(r, readPart);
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
      case 770:
        operation = readNested(r, readAddition);
        operationIs = 96;
        break;
      case 778:
        operation = readNested(r, readSessionCall);
        operationIs = 97;
        break;
      case 786:
        operation = readNested(r, readRecall);
        operationIs = 98;
        break;
      case 802:
        operation = readNested(r, readLeaseZones);
        operationIs = 100;
        break;
      case 818:
        operation = readNested(r, readWriteIdentity);
        operationIs = 102;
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
      acceptsMirror: acceptsMirrorValue,
      identity: identityValue,
      layout: layoutValue,
      part: partValue,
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
    acceptsMirror: acceptsMirrorValue,
    identity: identityValue,
    layout: layoutValue,
    part: partValue,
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
    addition: operationIs === 96 ? (operation as IAddition) : undefined,
    sessionCall: operationIs === 97 ? (operation as ISessionCall) : undefined,
    recall: operationIs === 98 ? (operation as IRecall) : undefined,
    leaseZones: operationIs === 100 ? (operation as ILeaseZones) : undefined,
    claimWrite: operationIs === 102 ? (operation as IWriteIdentity) : undefined,
  };
}

/** What a write to a provisional zone has in common with its provisional copy. */
export interface IWriteIdentity {
  /** A random ID of at most 32 characters. */
  readonly id: string;
  /** The region that may take the copy. */
  readonly region: string;
  /** The home that the write is sent to, and a position that it had reached before. */
  readonly after: IPosition | undefined;
}
/** Codec of WriteIdentity. */
export const WriteIdentity: Codec<IWriteIdentity> = codec(
  "WriteIdentity",
  writeWriteIdentity,
  readWriteIdentity,
);

export function writeWriteIdentity(m: Encodable<IWriteIdentity>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.after !== undefined) {
    const start = w.begin(26);
    writePosition(m.after, w);
    w.end(start);
  }
}

export function readWriteIdentity(r: Reader): IWriteIdentity {
  let idValue = "";
  let regionValue = "";
  let afterValue: IPosition | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 26:
        afterValue = readNested(r, readPosition);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { id: idValue, region: regionValue, after: afterValue };
}

/**
 * Adds to a counter. The response's `node` has the new value as its data. In an eventual zone that
 * does not merge counters, that znode is the serving region's share, with the sum of all shares.
 */
export interface IAddition {
  /** Path of the counter. */
  readonly path: string;
  /** The amount. */
  readonly amount: number;
}
/** Codec of Addition. */
export const Addition: Codec<IAddition> = codec("Addition", writeAddition, readAddition);

export function writeAddition(m: Encodable<IAddition>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.amount !== undefined && m.amount !== 0) {
    w.sint64(16, m.amount);
  }
}

export function readAddition(r: Reader): IAddition {
  let pathValue = "";
  let amountValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        amountValue = readSint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, amount: amountValue };
}

/** Acts on the session in `CallOptions.session`. The response's count is the granted timeout. */
export interface ISessionCall {
  /** A path in the session's zone. */
  readonly path: string;
  /** What to do. */
  readonly step: number;
  /** The requested timeout of a new session. */
  readonly timeoutMs: number;
}
/** Codec of SessionCall. */
export const SessionCall: Codec<ISessionCall> = codec(
  "SessionCall",
  writeSessionCall,
  readSessionCall,
);

export function writeSessionCall(m: Encodable<ISessionCall>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.step !== undefined && m.step !== 0) {
    w.uint32(16, m.step);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(24, m.timeoutMs);
  }
}

export function readSessionCall(r: Reader): ISessionCall {
  let pathValue = "";
  let stepValue = 0;
  let timeoutMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        stepValue = r.uint32();
        break;
      case 24:
        timeoutMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, step: stepValue, timeoutMs: timeoutMsValue };
}

/**
 * Asks for the result of a write with a request ID. The response is that of the write, or has a
 * count of 0 if the ID is not known.
 */
export interface IRecall {
  /** Digest of the caller's identities and its request ID. */
  readonly key: string;
  /** Digest of the operation. */
  readonly fingerprint: string;
}
/** Codec of Recall. */
export const Recall: Codec<IRecall> = codec("Recall", writeRecall, readRecall);

export function writeRecall(m: Encodable<IRecall>, w: Writer): void {
  if (m.key !== undefined && m.key !== "") {
    w.string(10, m.key);
  }
  if (m.fingerprint !== undefined && m.fingerprint !== "") {
    w.string(18, m.fingerprint);
  }
}

export function readRecall(r: Reader): IRecall {
  let keyValue = "";
  let fingerprintValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        keyValue = readString(r);
        break;
      case 18:
        fingerprintValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { key: keyValue, fingerprint: fingerprintValue };
}

/** Executes several reads against the same state. The results may total at most 3 MiB. */
export interface IMultiRead {
  /** The reads, in order. */
  readonly parts: readonly IReadPart[];
  /** Lets the results come in several responses with the same id, and total 16 MiB. */
  readonly inParts: boolean;
}
/** Codec of MultiRead. */
export const MultiRead: Codec<IMultiRead> = codec("MultiRead", writeMultiRead, readMultiRead);

export function writeMultiRead(m: Encodable<IMultiRead>, w: Writer): void {
  if (m.parts !== undefined)
    for (const item of m.parts) {
      const start = w.begin(10);
      writeReadPart(item, w);
      w.end(start);
    }
  if (m.inParts !== undefined && m.inParts !== false) {
    w.bool(16, m.inParts);
  }
}

export function readMultiRead(r: Reader): IMultiRead {
  const partsValue: IReadPart[] = [];
  let inPartsValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        partsValue.push(readNested(r, readReadPart));
        break;
      case 16:
        inPartsValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { parts: partsValue, inParts: inPartsValue };
}

/** One read of a `MultiRead`. */
export interface IReadPart {
  /** Absolute path. */
  readonly path: string;
  /** Reads the names of the znode's children instead of its data. */
  readonly isChildren: boolean;
}
/** Codec of ReadPart. */
export const ReadPart: Codec<IReadPart> = codec("ReadPart", writeReadPart, readReadPart);

export function writeReadPart(m: Encodable<IReadPart>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.isChildren !== undefined && m.isChildren !== false) {
    w.bool(16, m.isChildren);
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
 * ephemeral znodes there.
 */
export interface IAddBranch {
  /** Cluster that holds the branch. */
  readonly cluster: string;
}
/** Codec of AddBranch. */
export const AddBranch: Codec<IAddBranch> = codec("AddBranch", writeAddBranch, readAddBranch);

export function writeAddBranch(m: Encodable<IAddBranch>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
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
  /** Clusters that were recorded with `AddBranch`, or that own ephemeral znodes of the session. */
  readonly clusters: readonly string[];
  /** Clusters to which ephemeral znodes of the session are moving. */
  readonly coming: readonly string[];
}
/** Codec of Branches. */
export const Branches: Codec<IBranches> = codec("Branches", writeBranches, readBranches);

export function writeBranches(m: Encodable<IBranches>, w: Writer): void {
  if (m.clusters !== undefined)
    for (const item of m.clusters) {
      w.string(10, item);
    }
  if (m.coming !== undefined)
    for (const item of m.coming) {
      w.string(18, item);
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
  /** Unused. */
  readonly deletedStore: string;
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
      const start = w.begin(10);
      writeKeptSession(item, w);
      w.end(start);
    }
  if (m.open !== undefined && m.open !== false) {
    w.bool(16, m.open);
  }
  if (m.closed !== undefined)
    for (const item of m.closed) {
      const start = w.begin(26);
      writeKeptSession(item, w);
      w.end(start);
    }
  if (m.deletedStore !== undefined && m.deletedStore !== "") {
    w.string(34, m.deletedStore);
  }
}

export function readKeepSessions(r: Reader): IKeepSessions {
  const sessionsValue: IKeptSession[] = [];
  let openValue = false;
  const closedValue: IKeptSession[] = [];
  let deletedStoreValue = "";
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
      case 34:
        deletedStoreValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sessions: sessionsValue,
    open: openValue,
    closed: closedValue,
    deletedStore: deletedStoreValue,
  };
}

/** A session, as recorded by its own cluster. */
export interface IKeptSession {
  /** ID of the session. */
  readonly sessionId: number;
  /** Secret that proves a client's ownership of the session. */
  readonly secret: Uint8Array;
  /** Session timeout granted to the client. */
  readonly timeoutMs: number;
  /** Root of the store with which the session moves, or empty if it gets a copy. */
  readonly store: string;
  /** The checkpoint of a lease that moves with its store. */
  readonly silentMs: number;
}
/** Codec of KeptSession. */
export const KeptSession: Codec<IKeptSession> = codec(
  "KeptSession",
  writeKeptSession,
  readKeptSession,
);

export function writeKeptSession(m: Encodable<IKeptSession>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    w.uint64(8, m.sessionId);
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
  if (m.silentMs !== undefined && m.silentMs !== 0) {
    w.uint32(40, m.silentMs);
  }
}

export function readKeptSession(r: Reader): IKeptSession {
  let sessionIdValue = 0;
  let secretValue: Uint8Array = EMPTY;
  let timeoutMsValue = 0;
  let storeValue = "";
  let silentMsValue = 0;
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
      case 34:
        storeValue = readString(r);
        break;
      case 40:
        silentMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sessionId: sessionIdValue,
    secret: secretValue,
    timeoutMs: timeoutMsValue,
    store: storeValue,
    silentMs: silentMsValue,
  };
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
    w.bytes(10, m.table);
  }
  if (m.everywhere !== undefined && m.everywhere !== false) {
    w.bool(16, m.everywhere);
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

/** Computes a digest of the serving cluster's replica of the zone that contains a path. */
export interface IDigestZone {
  /** A path in the zone. */
  readonly path: string;
}
/** Codec of DigestZone. */
export const DigestZone: Codec<IDigestZone> = codec("DigestZone", writeDigestZone, readDigestZone);

export function writeDigestZone(m: Encodable<IDigestZone>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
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
    w.string(10, m.id);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(16, m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.string(26, m.after);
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
    w.string(10, m.path);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(24, m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.string(34, m.after);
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

/** Creates a znode. */
export interface ICreate {
  /** Absolute path. For sequential modes, the prefix of the path. */
  readonly path: string;
  /** Initial data. */
  readonly data: Uint8Array;
  /** Kind of znode to create. */
  readonly mode: number;
  /** Time to live, for the TTL modes. */
  readonly ttlMs: number;
  /** Creates missing ancestors as empty persistent znodes, in the same transaction. */
  readonly parents: boolean;
  /**
   * The znode's access control list. If absent, the znode is unrestricted. Ancestors created by
   * `parents` are always unrestricted.
   */
  readonly access: IAccessList | undefined;
  /** If `data` is empty, stores null data, which ZooKeeper clients distinguish from empty data. */
  readonly isNull: boolean;
  /**
   * Sequence number of the znode's first sequential child; less than 2^30. Not allowed for
   * containers or in eventual zones.
   */
  readonly sequenceStart: number;
  /**
   * Version of the new znode, which takes the place of one elsewhere; less than 2^31. Not allowed
   * in eventual zones or in provisional writes.
   */
  readonly versionStart: number;
}
/** Codec of Create. */
export const Create: Codec<ICreate> = codec("Create", writeCreate, readCreate);

export function writeCreate(m: Encodable<ICreate>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(18, m.data);
  }
  if (m.mode !== undefined && m.mode !== 0) {
    w.uint32(24, m.mode);
  }
  if (m.ttlMs !== undefined && m.ttlMs !== 0) {
    w.uint64(32, m.ttlMs);
  }
  if (m.parents !== undefined && m.parents !== false) {
    w.bool(40, m.parents);
  }
  if (m.access !== undefined) {
    const start = w.begin(50);
    writeAccessList(m.access, w);
    w.end(start);
  }
  if (m.isNull !== undefined && m.isNull !== false) {
    w.bool(56, m.isNull);
  }
  if (m.sequenceStart !== undefined && m.sequenceStart !== 0) {
    w.uint32(64, m.sequenceStart);
  }
  if (m.versionStart !== undefined && m.versionStart !== 0) {
    w.uint32(72, m.versionStart);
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
  let versionStartValue = 0;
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
      case 72:
        versionStartValue = r.uint32();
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
    versionStart: versionStartValue,
  };
}

/** Replaces the access control list of a znode. */
export interface ISetAccess {
  /** Absolute path. */
  readonly path: string;
  /** The new access control list. If absent, the znode becomes unrestricted. */
  readonly access: IAccessList | undefined;
  /** Expected `aversion`, or -1 to match any. */
  readonly version: number;
}
/** Codec of SetAccess. */
export const SetAccess: Codec<ISetAccess> = codec("SetAccess", writeSetAccess, readSetAccess);

export function writeSetAccess(m: Encodable<ISetAccess>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.access !== undefined) {
    const start = w.begin(18);
    writeAccessList(m.access, w);
    w.end(start);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.sint32(24, m.version);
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

/** Reads the access control list of a znode. */
export interface IGetAccess {
  /** Absolute path. */
  readonly path: string;
}
/** Codec of GetAccess. */
export const GetAccess: Codec<IGetAccess> = codec("GetAccess", writeGetAccess, readGetAccess);

export function writeGetAccess(m: Encodable<IGetAccess>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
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

/** Lists the ephemeral znodes of the stream's session. */
export interface IEphemerals {
  /** Lists only paths that start with this prefix. */
  readonly prefix: string;
}
/** Codec of Ephemerals. */
export const Ephemerals: Codec<IEphemerals> = codec("Ephemerals", writeEphemerals, readEphemerals);

export function writeEphemerals(m: Encodable<IEphemerals>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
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

/** Counts the descendants of a znode. */
export interface IDescendants {
  /** Absolute path. */
  readonly path: string;
  /** Whether to count the znodes that a copy of their values would not replace. */
  readonly withBound: boolean;
}
/** Codec of Descendants. */
export const Descendants: Codec<IDescendants> = codec(
  "Descendants",
  writeDescendants,
  readDescendants,
);

export function writeDescendants(m: Encodable<IDescendants>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.withBound !== undefined && m.withBound !== false) {
    w.bool(16, m.withBound);
  }
}

export function readDescendants(r: Reader): IDescendants {
  let pathValue = "";
  let withBoundValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        withBoundValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, withBound: withBoundValue };
}

/** Replaces the data of a znode. */
export interface ISetData {
  /** Absolute path. */
  readonly path: string;
  /** New data. */
  readonly data: Uint8Array;
  /**
   * Expected version, or -1 to match any. The default of 0 matches only a znode that is unchanged
   * since its creation.
   */
  readonly version: number;
  /** If `data` is empty, stores null data. */
  readonly isNull: boolean;
  /** If set, only this znode may be changed, and no later one at its path. */
  readonly created: ICreation | undefined;
}
/** Codec of SetData. */
export const SetData: Codec<ISetData> = codec("SetData", writeSetData, readSetData);

export function writeSetData(m: Encodable<ISetData>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(18, m.data);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.sint32(24, m.version);
  }
  if (m.isNull !== undefined && m.isNull !== false) {
    w.bool(32, m.isNull);
  }
  if (m.created !== undefined) {
    const start = w.begin(42);
    writeCreation(m.created, w);
    w.end(start);
  }
}

export function readSetData(r: Reader): ISetData {
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let versionValue = 0;
  let isNullValue = false;
  let createdValue: ICreation | undefined;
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
      case 42:
        createdValue = readNested(r, readCreation);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    data: dataValue,
    version: versionValue,
    isNull: isNullValue,
    created: createdValue,
  };
}

/** Deletes a znode that has no children. */
export interface IDelete {
  /** Absolute path. */
  readonly path: string;
  /**
   * Expected version, or -1 to match any. The default of 0 matches only a znode that is unchanged
   * since its creation.
   */
  readonly version: number;
  /** If set, only this znode may be deleted, and no later one at its path. */
  readonly created: ICreation | undefined;
}
/** Codec of Delete. */
export const Delete: Codec<IDelete> = codec("Delete", writeDelete, readDelete);

export function writeDelete(m: Encodable<IDelete>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.sint32(16, m.version);
  }
  if (m.created !== undefined) {
    const start = w.begin(26);
    writeCreation(m.created, w);
    w.end(start);
  }
}

export function readDelete(r: Reader): IDelete {
  let pathValue = "";
  let versionValue = 0;
  let createdValue: ICreation | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        versionValue = r.sint32();
        break;
      case 26:
        createdValue = readNested(r, readCreation);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, version: versionValue, created: createdValue };
}

/**
 * Tells a znode from all others that have had its path. A write that names another one fails with
 * NO_NODE. Not for eventual zones, and refused in provisional writes.
 */
export interface ICreation {
  /** The znode's `Stat.czxid`. */
  readonly czxid: number;
  /** The znode's `Stat.ctime_ms`. An index may return after a move or a restore. */
  readonly ctimeMs: number;
}
/** Codec of Creation. */
export const Creation: Codec<ICreation> = codec("Creation", writeCreation, readCreation);

export function writeCreation(m: Encodable<ICreation>, w: Writer): void {
  if (m.czxid !== undefined && m.czxid !== 0) {
    w.uint64(8, m.czxid);
  }
  if (m.ctimeMs !== undefined && m.ctimeMs !== 0) {
    w.uint64(16, m.ctimeMs);
  }
}

export function readCreation(r: Reader): ICreation {
  let czxidValue = 0;
  let ctimeMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        czxidValue = readUint64(r);
        break;
      case 16:
        ctimeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { czxid: czxidValue, ctimeMs: ctimeMsValue };
}

/** Checks a version as part of a multi. */
export interface ICheck {
  /** Absolute path. */
  readonly path: string;
  /** Expected version, or -1 to check only that the znode exists. */
  readonly version: number;
  /** If set, only this znode passes, and no later one at its path. */
  readonly created: ICreation | undefined;
}
/** Codec of Check. */
export const Check: Codec<ICheck> = codec("Check", writeCheck, readCheck);

export function writeCheck(m: Encodable<ICheck>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.sint32(16, m.version);
  }
  if (m.created !== undefined) {
    const start = w.begin(26);
    writeCreation(m.created, w);
    w.end(start);
  }
}

export function readCheck(r: Reader): ICheck {
  let pathValue = "";
  let versionValue = 0;
  let createdValue: ICreation | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        versionValue = r.sint32();
        break;
      case 26:
        createdValue = readNested(r, readCreation);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, version: versionValue, created: createdValue };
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
      const start = w.begin(10);
      writeMultiOperation(item, w);
      w.end(start);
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
  /** Creates a znode. */
  readonly create: ICreate | undefined;
  /** Replaces the data of a znode. */
  readonly set: ISetData | undefined;
  /** Deletes a znode. */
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
    const start = w.begin(10);
    writeCheck(m.check, w);
    w.end(start);
  }
  if (m.create !== undefined) {
    const start = w.begin(18);
    writeCreate(m.create, w);
    w.end(start);
  }
  if (m.set !== undefined) {
    const start = w.begin(26);
    writeSetData(m.set, w);
    w.end(start);
  }
  if (m.delete !== undefined) {
    const start = w.begin(34);
    writeDelete(m.delete, w);
    w.end(start);
  }
  if (m.writtenMs !== undefined && m.writtenMs !== 0) {
    w.uint64(40, m.writtenMs);
  }
  if (m.base !== undefined) {
    const start = w.begin(50);
    writeBase(m.base, w);
    w.end(start);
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
    w.bytes(10, m.data);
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

/**
 * One field of a map, or one string of a set. Its excerpt is the map or set without the other
 * members, such as `{"a":1}`, or `{}` if there is no such field.
 *
 * A Get may return the excerpt in place of the data, which `Stat.data_length` then exceeds. A Set
 * has the new excerpt as its data, and -2 as its own version, so that it fails with BAD_VERSION
 * unless the node has put the excerpt into the whole.
 */
export interface IPart {
  /** The field's name, or the string. */
  readonly name: string;
  /** For a Set: the expected version. */
  readonly version: number;
}
/** Codec of Part. */
export const Part: Codec<IPart> = codec("Part", writePart, readPart);

export function writePart(m: Encodable<IPart>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.sint32(16, m.version);
  }
}

export function readPart(r: Reader): IPart {
  let nameValue = "";
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 16:
        versionValue = r.sint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, version: versionValue };
}

/** Reads a znode. */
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
    w.string(10, m.path);
  }
  if (m.withState !== undefined && m.withState !== false) {
    w.bool(480, m.withState);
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

/** Checks whether a znode exists. */
export interface IExists {
  /** Absolute path. */
  readonly path: string;
}
/** Codec of Exists. */
export const Exists: Codec<IExists> = codec("Exists", writeExists, readExists);

export function writeExists(m: Encodable<IExists>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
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

/** Lists the children of a znode, ordered by name. */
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
  /**
   * Between nodes only, in place of `path`: asks the home of a zone template which znodes exist at
   * this path, in which a last component `{region}` stands for any name. The answer has `names`.
   */
  readonly atTemplate: string;
  /**
   * Lists only the contenders for the lock or election at `path`, which the caller must be allowed
   * to read.
   */
  readonly queue: IQueueQuery | undefined;
  /** Lets the list leave out the children that have children, such as a queue's items in work. */
  readonly onlyLeaves: boolean;
}
/** Codec of Children. */
export const Children: Codec<IChildren> = codec("Children", writeChildren, readChildren);

export function writeChildren(m: Encodable<IChildren>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.withStats !== undefined && m.withStats !== false) {
    w.bool(16, m.withStats);
  }
  if (m.withData !== undefined && m.withData !== false) {
    w.bool(24, m.withData);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(32, m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.string(42, m.after);
  }
  if (m.isWhole !== undefined && m.isWhole !== false) {
    w.bool(48, m.isWhole);
  }
  if (m.atTemplate !== undefined && m.atTemplate !== "") {
    w.string(58, m.atTemplate);
  }
  if (m.queue !== undefined) {
    const start = w.begin(66);
    writeQueueQuery(m.queue, w);
    w.end(start);
  }
  if (m.onlyLeaves !== undefined && m.onlyLeaves !== false) {
    w.bool(72, m.onlyLeaves);
  }
}

export function readChildren(r: Reader): IChildren {
  let pathValue = "";
  let withStatsValue = false;
  let withDataValue = false;
  let limitValue = 0;
  let afterValue = "";
  let isWholeValue = false;
  let atTemplateValue = "";
  let queueValue: IQueueQuery | undefined;
  let onlyLeavesValue = false;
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
      case 58:
        atTemplateValue = readString(r);
        break;
      case 66:
        queueValue = readNested(r, readQueueQuery);
        break;
      case 72:
        onlyLeavesValue = r.uint32() !== 0;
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
    atTemplate: atTemplateValue,
    queue: queueValue,
    onlyLeaves: onlyLeavesValue,
  };
}

/**
 * Asks for a contender's place. Without `with_data` and `after`, the list may leave out contenders
 * that do not decide it. Such a list is one page. It has the caller's places and, of each kind of
 * contender, the first, the last, and the one ahead of each place.
 */
export interface IQueueQuery {
  /** How the names of the caller's places begin. Empty if it has none. */
  readonly namePrefix: string;
}
/** Codec of QueueQuery. */
export const QueueQuery: Codec<IQueueQuery> = codec("QueueQuery", writeQueueQuery, readQueueQuery);

export function writeQueueQuery(m: Encodable<IQueueQuery>, w: Writer): void {
  if (m.namePrefix !== undefined && m.namePrefix !== "") {
    w.string(10, m.namePrefix);
  }
}

export function readQueueQuery(r: Reader): IQueueQuery {
  let namePrefixValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        namePrefixValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { namePrefix: namePrefixValue };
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
    w.string(10, m.path);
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
  /** How the watch handles znodes that are hidden from the caller. */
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
    w.string(10, m.path);
  }
  if (m.kind !== undefined && m.kind !== 0) {
    w.uint32(16, m.kind);
  }
  if (m.from !== undefined)
    for (const item of m.from) {
      const start = w.begin(26);
      writePosition(item, w);
      w.end(start);
    }
  if (m.withData !== undefined && m.withData !== false) {
    w.bool(32, m.withData);
  }
  if (m.hidden !== undefined && m.hidden !== 0) {
    w.uint32(40, m.hidden);
  }
  if (m.isUnresumable !== undefined && m.isUnresumable !== false) {
    w.bool(48, m.isUnresumable);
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
    w.uint64(8, m.watch);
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
    w.bool(8, m.withBranches);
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
  /** With `farewell`: a log index by which the session had ended, or 0. */
  readonly endIndex: number;
  /**
   * The cluster's new leader. Sent before the stream's first response after a change. If empty, the
   * leader is unchanged or unknown.
   */
  readonly leader: string;
}
/** Codec of ServerFrame. */
export const ServerFrame: Codec<IServerFrame> = codec(
  "ServerFrame",
  writeServerFrame,
  readServerFrame,
);

export function writeServerFrame(m: Encodable<IServerFrame>, w: Writer): void {
  if (m.welcome !== undefined) {
    const start = w.begin(10);
    writeWelcome(m.welcome, w);
    w.end(start);
  }
  if (m.responses !== undefined)
    for (const item of m.responses) {
      const start = w.begin(18);
      writeResponse(item, w);
      w.end(start);
    }
  if (m.events !== undefined)
    for (const item of m.events) {
      const start = w.begin(26);
      writeWatchEvents(item, w);
      w.end(start);
    }
  if (m.farewell !== undefined) {
    const start = w.begin(34);
    writeError(m.farewell, w);
    w.end(start);
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    w.uint32(40, m.zonesVersion);
  }
  if (m.renewal !== undefined) {
    const start = w.begin(50);
    writeRenewal(m.renewal, w);
    w.end(start);
  }
  if (m.moveTo !== undefined && m.moveTo !== "") {
    w.string(58, m.moveTo);
  }
  if (m.jumps !== undefined)
    for (const item of m.jumps) {
      const start = w.begin(66);
      writeJump(item, w);
      w.end(start);
    }
  if (m.endIndex !== undefined && m.endIndex !== 0) {
    w.uint64(72, m.endIndex);
  }
  if (m.leader !== undefined && m.leader !== "") {
    w.string(82, m.leader);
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
  let endIndexValue = 0;
  let leaderValue = "";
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
      case 72:
        endIndexValue = readUint64(r);
        break;
      case 82:
        leaderValue = readString(r);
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
    endIndex: endIndexValue,
    leader: leaderValue,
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
    w.uint64(8, m.request);
  }
  if (m.afterMs !== undefined && m.afterMs !== 0) {
    w.uint64(16, m.afterMs);
  }
  if (m.atMs !== undefined && m.atMs !== 0) {
    w.uint64(24, m.atMs);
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
  /** With `awaits_attachment`: the number of this stream. 0 if the node ignores `takes_over`. */
  readonly attachment: number;
  /** See `Response.changed_index`. */
  readonly changedIndex: number;
  /**
   * The node's applied index, if the stream has a session and its cluster heeds `Request.identity`.
   * Otherwise 0.
   */
  readonly identitiesAfter: number;
}
/** Codec of Welcome. */
export const Welcome: Codec<IWelcome> = codec("Welcome", writeWelcome, readWelcome);

export function writeWelcome(m: Encodable<IWelcome>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    w.uint64(8, m.sessionId);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(16, m.timeoutMs);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(26, m.cluster);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(32, m.incarnation);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(42, m.region);
  }
  if (m.node !== undefined && m.node !== "") {
    w.string(50, m.node);
  }
  if (m.tier !== undefined && m.tier !== 0) {
    w.uint32(56, m.tier);
  }
  if (m.leader !== undefined && m.leader !== "") {
    w.string(66, m.leader);
  }
  if (m.appliedSequence !== undefined && m.appliedSequence !== 0) {
    w.uint64(72, m.appliedSequence);
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    w.uint32(360, m.zonesVersion);
  }
  if (m.hasWholeReads !== undefined && m.hasWholeReads !== false) {
    w.bool(720, m.hasWholeReads);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(728, m.index);
  }
  if (m.branches !== undefined) {
    const start = w.begin(738);
    writeBranches(m.branches, w);
    w.end(start);
  }
  if (m.jumps !== undefined)
    for (const item of m.jumps) {
      const start = w.begin(746);
      writeJump(item, w);
      w.end(start);
    }
  if (m.attachment !== undefined && m.attachment !== 0) {
    w.uint64(752, m.attachment);
  }
  if (m.changedIndex !== undefined && m.changedIndex !== 0) {
    w.uint64(760, m.changedIndex);
  }
  if (m.identitiesAfter !== undefined && m.identitiesAfter !== 0) {
    w.uint64(776, m.identitiesAfter);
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
  let attachmentValue = 0;
  let changedIndexValue = 0;
  let identitiesAfterValue = 0;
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
      case 752:
        attachmentValue = readUint64(r);
        break;
      case 760:
        changedIndexValue = readUint64(r);
        break;
      case 776:
        identitiesAfterValue = readUint64(r);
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
    attachment: attachmentValue,
    changedIndex: changedIndexValue,
    identitiesAfter: identitiesAfterValue,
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
  /** Whether the write is provisional, the response reflects such a write, or the list lacks one. */
  readonly provisional: boolean;
  /** ID of a provisional write, used to query its outcome. */
  readonly receiptId: string;
  /** Number of other regions that have persisted the write, in zones that require acknowledgements. */
  readonly acks: number;
  /**
   * For Get with `with_state`: an encoded ReplicatedValue, even if the znode was deleted. Empty if
   * the path was never written.
   */
  readonly state: Uint8Array;
  /** Offset added to this cluster's indexes to form fencing tokens, in zones whose home has moved. */
  readonly fence: number;
  /**
   * For a door in another cluster: the index of the last change, if that is below `index`. A mirror
   * that has this change is as new as the response.
   */
  readonly changedIndex: number;
  /**
   * For a door in another cluster: the records of migrations and former backends among the children
   * that the result counts.
   */
  readonly records: readonly string[];
  /** For Ping: see `Welcome.identities_after`. */
  readonly identitiesAfter: number;
  /**
   * Result of Create (the created path), Set (the path) or Get (the path and data), always with
   * the Stat.
   */
  readonly node: INode | undefined;
  /** Result of Exists. Its Stat is absent if the znode does not exist. */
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
  /** Result of `lease_zones`. */
  readonly zoneLeases: IZoneLeases | undefined;
}
/** Codec of Response. */
export const Response: Codec<IResponse> = codec("Response", writeResponse, readResponse);

export function writeResponse(m: Encodable<IResponse>, w: Writer): void {
  if (m.id !== undefined && m.id !== 0) {
    w.uint64(8, m.id);
  }
  if (m.error !== undefined) {
    const start = w.begin(18);
    writeError(m.error, w);
    w.end(start);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
  if (m.positions !== undefined)
    for (const item of m.positions) {
      const start = w.begin(34);
      writePosition(item, w);
      w.end(start);
    }
  if (m.consistency !== undefined && m.consistency !== 0) {
    w.uint32(40, m.consistency);
  }
  if (m.stalenessMs !== undefined && m.stalenessMs !== 0) {
    w.uint32(48, m.stalenessMs);
  }
  if (m.provisional !== undefined && m.provisional !== false) {
    w.bool(56, m.provisional);
  }
  if (m.receiptId !== undefined && m.receiptId !== "") {
    w.string(66, m.receiptId);
  }
  if (m.acks !== undefined && m.acks !== 0) {
    w.uint32(480, m.acks);
  }
  if (m.state !== undefined && m.state.length > 0) {
    w.bytes(490, m.state);
  }
  if (m.fence !== undefined && m.fence !== 0) {
    w.uint64(640, m.fence);
  }
  if (m.changedIndex !== undefined && m.changedIndex !== 0) {
    w.uint64(760, m.changedIndex);
  }
  if (m.records !== undefined)
    for (const item of m.records) {
      w.string(882, item);
    }
  if (m.identitiesAfter !== undefined && m.identitiesAfter !== 0) {
    w.uint64(776, m.identitiesAfter);
  }
  if (m.node !== undefined) {
    const start = w.begin(82);
    writeNode(m.node, w);
    w.end(start);
  }
  if (m.exists !== undefined) {
    const start = w.begin(90);
    writeExistsResult(m.exists, w);
    w.end(start);
  }
  if (m.children !== undefined) {
    const start = w.begin(98);
    writeChildrenResult(m.children, w);
    w.end(start);
  }
  if (m.multi !== undefined) {
    const start = w.begin(106);
    writeMultiResult(m.multi, w);
    w.end(start);
  }
  if (m.losses !== undefined) {
    const start = w.begin(322);
    writeLossList(m.losses, w);
    w.end(start);
  }
  if (m.receipts !== undefined) {
    const start = w.begin(330);
    writeReceiptList(m.receipts, w);
    w.end(start);
  }
  if (m.access !== undefined) {
    const start = w.begin(402);
    writeAccessResult(m.access, w);
    w.end(start);
  }
  if (m.paths !== undefined) {
    const start = w.begin(418);
    writePathsResult(m.paths, w);
    w.end(start);
  }
  if (m.count !== undefined) {
    const start = w.begin(426);
    writeCountResult(m.count, w);
    w.end(start);
  }
  if (m.zoneDigest !== undefined) {
    const start = w.begin(650);
    writeZoneDigest(m.zoneDigest, w);
    w.end(start);
  }
  if (m.zoneFit !== undefined) {
    const start = w.begin(658);
    writeZoneFit(m.zoneFit, w);
    w.end(start);
  }
  if (m.reads !== undefined) {
    const start = w.begin(722);
    writeReadResults(m.reads, w);
    w.end(start);
  }
  if (m.branches !== undefined) {
    const start = w.begin(730);
    writeBranches(m.branches, w);
    w.end(start);
  }
  if (m.platform !== undefined) {
    const start = w.begin(746);
    writePlatformResult(m.platform, w);
    w.end(start);
  }
  if (m.zoneLeases !== undefined) {
    const start = w.begin(770);
    writeZoneLeases(m.zoneLeases, w);
    w.end(start);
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
  let changedIndexValue = 0;
  const recordsValue: string[] = [];
  let identitiesAfterValue = 0;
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
      case 760:
        changedIndexValue = readUint64(r);
        break;
      case 882:
        recordsValue.push(readString(r));
        break;
      case 776:
        identitiesAfterValue = readUint64(r);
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
      case 770:
        result = readNested(r, readZoneLeases);
        resultIs = 96;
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
      changedIndex: changedIndexValue,
      records: recordsValue,
      identitiesAfter: identitiesAfterValue,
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
    changedIndex: changedIndexValue,
    records: recordsValue,
    identitiesAfter: identitiesAfterValue,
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
    zoneLeases: resultIs === 96 ? (result as IZoneLeases) : undefined,
  };
}

/** The results of a `MultiRead`. */
export interface IReadResults {
  /** One result per read. */
  readonly parts: readonly IReadResult[];
  /** Whether another response has further results. See `MultiRead.in_parts`. */
  readonly more: boolean;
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
      const start = w.begin(10);
      writeReadResult(item, w);
      w.end(start);
    }
  if (m.more !== undefined && m.more !== false) {
    w.bool(16, m.more);
  }
}

export function readReadResults(r: Reader): IReadResults {
  const partsValue: IReadResult[] = [];
  let moreValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        partsValue.push(readNested(r, readReadResult));
        break;
      case 16:
        moreValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { parts: partsValue, more: moreValue };
}

/** The result of one read of a `MultiRead`. */
export interface IReadResult {
  /** Set if this read failed. */
  readonly error: IError | undefined;
  /** The znode's data and Stat. */
  readonly node: INode | undefined;
  /** The znode's children, in `names`. */
  readonly children: IChildrenResult | undefined;
}
/** Codec of ReadResult. */
export const ReadResult: Codec<IReadResult> = codec("ReadResult", writeReadResult, readReadResult);

export function writeReadResult(m: Encodable<IReadResult>, w: Writer): void {
  if (m.error !== undefined) {
    const start = w.begin(10);
    writeError(m.error, w);
    w.end(start);
  }
  if (m.node !== undefined) {
    const start = w.begin(18);
    writeNode(m.node, w);
    w.end(start);
  }
  if (m.children !== undefined) {
    const start = w.begin(26);
    writeChildrenResult(m.children, w);
    w.end(start);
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
  /** Why writes may be missing: the oldest settled ones were "dropped" to free space. */
  readonly omitted: readonly string[];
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
      const start = w.begin(10);
      writeWriteReceipt(item, w);
      w.end(start);
    }
  if (m.more !== undefined && m.more !== false) {
    w.bool(16, m.more);
  }
  if (m.omitted !== undefined)
    for (const item of m.omitted) {
      w.string(26, item);
    }
}

export function readReceiptList(r: Reader): IReceiptList {
  const receiptsValue: IWriteReceipt[] = [];
  let moreValue = false;
  const omittedValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        receiptsValue.push(readNested(r, readWriteReceipt));
        break;
      case 16:
        moreValue = r.uint32() !== 0;
        break;
      case 26:
        omittedValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { receipts: receiptsValue, more: moreValue, omitted: omittedValue };
}

/** A write that a region accepted while it was partitioned from the cluster that owns the path. */
export interface IWriteReceipt {
  /** ID of the write. */
  readonly id: string;
  /** Path of the target znode. */
  readonly path: string;
  /** Kind of write: create, set or delete. */
  readonly kind: string;
  /** State of the write: PENDING, COMMITTED, MERGED, SUPERSEDED, REJECTED or UNKNOWN. */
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
    w.string(10, m.id);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(18, m.path);
  }
  if (m.kind !== undefined && m.kind !== "") {
    w.string(26, m.kind);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(34, m.state);
  }
  if (m.detail !== undefined && m.detail !== "") {
    w.string(42, m.detail);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(48, m.timeMs);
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
  /**
   * Why values may be missing: "residency" keeps some out of the caller's region, or the oldest
   * were "dropped" to free space. Empty if the list has all that the caller has the right to read.
   */
  readonly omitted: readonly string[];
}
/** Codec of LossList. */
export const LossList: Codec<ILossList> = codec("LossList", writeLossList, readLossList);

export function writeLossList(m: Encodable<ILossList>, w: Writer): void {
  if (m.losses !== undefined)
    for (const item of m.losses) {
      const start = w.begin(10);
      writeLostValue(item, w);
      w.end(start);
    }
  if (m.more !== undefined && m.more !== false) {
    w.bool(16, m.more);
  }
  if (m.omitted !== undefined)
    for (const item of m.omitted) {
      w.string(26, item);
    }
}

export function readLossList(r: Reader): ILossList {
  const lossesValue: ILostValue[] = [];
  let moreValue = false;
  const omittedValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        lossesValue.push(readNested(r, readLostValue));
        break;
      case 16:
        moreValue = r.uint32() !== 0;
        break;
      case 26:
        omittedValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { losses: lossesValue, more: moreValue, omitted: omittedValue };
}

/** A value that lost to a concurrent write. */
export interface ILostValue {
  /** ID of the value, which is the same in all regions. */
  readonly id: string;
  /** Path of the znode that the value was written to. */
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
    w.string(10, m.id);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(18, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(26, m.data);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(34, m.region);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(40, m.timeMs);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(50, m.reason);
  }
  if (m.lostTo !== undefined && m.lostTo !== "") {
    w.string(58, m.lostTo);
  }
  if (m.lostToTimeMs !== undefined && m.lostToTimeMs !== 0) {
    w.uint64(64, m.lostToTimeMs);
  }
  if (m.isDeletion !== undefined && m.isDeletion !== false) {
    w.bool(72, m.isDeletion);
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

/** The current access control list of a znode. */
export interface IAccessResult {
  /** The access control list. Absent if the znode is unrestricted. */
  readonly access: IAccessList | undefined;
  /** Stat of the znode. */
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
    const start = w.begin(10);
    writeAccessList(m.access, w);
    w.end(start);
  }
  if (m.stat !== undefined) {
    const start = w.begin(18);
    writeStat(m.stat, w);
    w.end(start);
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

/** A summary of a cluster's replica of a zone. */
export interface IZoneDigest {
  /** Digest of the zone's contents. Clusters with identical replicas have the same digest. */
  readonly digest: string;
  /** Number of znodes. */
  readonly nodes: number;
  /** Total size of the znodes' data. */
  readonly bytes: number;
  /** Number of ephemeral znodes. */
  readonly ephemerals: number;
  /** Version of the zone table in effect at the cluster. */
  readonly zonesVersion: number;
  /** Number of ephemeral znodes whose sessions are unknown to the cluster. */
  readonly strangers: number;
  /** The cluster's backend that orders the writes in the zone, or empty if there is none. */
  readonly backend: string;
  /** Whether the replica mixes two states of the zone, because a large snapshot has arrived in part. */
  readonly isTorn: boolean;
  /** Roots of the etcd stores in the zone. */
  readonly stores: readonly string[];
  /** Whether the cluster serves sessions or etcd stores from its replica of the zone. */
  readonly isInUse: boolean;
  /** Whether a session of plain calls owns znodes both in the zone and outside of it. */
  readonly splitsSession: boolean;
  /** Number of znodes received of a snapshot of the zone's home that has not ended. */
  readonly arrivingNodes: number;
  /** Summary of the sessions of the store at the path while it moves, and of its numbering. */
  readonly storeDigest: string;
  /** A revision of the zone's home that is at or after its last change of a sealed zone. */
  readonly storeRevision: number;
  /** Number of the cluster's sessions. Each of these answers visits them all. */
  readonly sessions: number;
  /**
   * The regions of whose eventual data the cluster has applied only a part of a resync, in any
   * zone.
   */
  readonly tornBy: readonly string[];
  /** Whether the cluster holds a root that etcd's authentication closes, in any zone. */
  readonly hasClosedRoot: boolean;
}
/** Codec of ZoneDigest. */
export const ZoneDigest: Codec<IZoneDigest> = codec("ZoneDigest", writeZoneDigest, readZoneDigest);

export function writeZoneDigest(m: Encodable<IZoneDigest>, w: Writer): void {
  if (m.digest !== undefined && m.digest !== "") {
    w.string(10, m.digest);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(16, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(24, m.bytes);
  }
  if (m.ephemerals !== undefined && m.ephemerals !== 0) {
    w.uint64(32, m.ephemerals);
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    w.uint32(40, m.zonesVersion);
  }
  if (m.strangers !== undefined && m.strangers !== 0) {
    w.uint64(48, m.strangers);
  }
  if (m.backend !== undefined && m.backend !== "") {
    w.string(58, m.backend);
  }
  if (m.isTorn !== undefined && m.isTorn !== false) {
    w.bool(64, m.isTorn);
  }
  if (m.stores !== undefined)
    for (const item of m.stores) {
      w.string(74, item);
    }
  if (m.isInUse !== undefined && m.isInUse !== false) {
    w.bool(80, m.isInUse);
  }
  if (m.splitsSession !== undefined && m.splitsSession !== false) {
    w.bool(88, m.splitsSession);
  }
  if (m.arrivingNodes !== undefined && m.arrivingNodes !== 0) {
    w.uint64(96, m.arrivingNodes);
  }
  if (m.storeDigest !== undefined && m.storeDigest !== "") {
    w.string(106, m.storeDigest);
  }
  if (m.storeRevision !== undefined && m.storeRevision !== 0) {
    w.uint64(112, m.storeRevision);
  }
  if (m.sessions !== undefined && m.sessions !== 0) {
    w.uint64(120, m.sessions);
  }
  if (m.tornBy !== undefined)
    for (const item of m.tornBy) {
      w.string(130, item);
    }
  if (m.hasClosedRoot !== undefined && m.hasClosedRoot !== false) {
    w.bool(136, m.hasClosedRoot);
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
  const storesValue: string[] = [];
  let isInUseValue = false;
  let splitsSessionValue = false;
  let arrivingNodesValue = 0;
  let storeDigestValue = "";
  let storeRevisionValue = 0;
  let sessionsValue = 0;
  const tornByValue: string[] = [];
  let hasClosedRootValue = false;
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
      case 74:
        storesValue.push(readString(r));
        break;
      case 80:
        isInUseValue = r.uint32() !== 0;
        break;
      case 88:
        splitsSessionValue = r.uint32() !== 0;
        break;
      case 96:
        arrivingNodesValue = readUint64(r);
        break;
      case 106:
        storeDigestValue = readString(r);
        break;
      case 112:
        storeRevisionValue = readUint64(r);
        break;
      case 120:
        sessionsValue = readUint64(r);
        break;
      case 130:
        tornByValue.push(readString(r));
        break;
      case 136:
        hasClosedRootValue = r.uint32() !== 0;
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
    stores: storesValue,
    isInUse: isInUseValue,
    splitsSession: splitsSessionValue,
    arrivingNodes: arrivingNodesValue,
    storeDigest: storeDigestValue,
    storeRevision: storeRevisionValue,
    sessions: sessionsValue,
    tornBy: tornByValue,
    hasClosedRoot: hasClosedRootValue,
  };
}

/** The znodes that are incompatible with a zone table. */
export interface IZoneFit {
  /** Up to ten incompatible znodes. Empty if all data is compatible. */
  readonly misfits: readonly IZoneMisfit[];
  /** The data in each range that the table concerns, once for each cluster that has measured it. */
  readonly sizes: readonly IRangeSize[];
  /** Whether the servers close and hand over the ranges that a written table changes. */
  readonly handsOver: boolean;
}
/** Codec of ZoneFit. */
export const ZoneFit: Codec<IZoneFit> = codec("ZoneFit", writeZoneFit, readZoneFit);

export function writeZoneFit(m: Encodable<IZoneFit>, w: Writer): void {
  if (m.misfits !== undefined)
    for (const item of m.misfits) {
      const start = w.begin(10);
      writeZoneMisfit(item, w);
      w.end(start);
    }
  if (m.sizes !== undefined)
    for (const item of m.sizes) {
      const start = w.begin(18);
      writeRangeSize(item, w);
      w.end(start);
    }
  if (m.handsOver !== undefined && m.handsOver !== false) {
    w.bool(24, m.handsOver);
  }
}

export function readZoneFit(r: Reader): IZoneFit {
  const misfitsValue: IZoneMisfit[] = [];
  const sizesValue: IRangeSize[] = [];
  let handsOverValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        misfitsValue.push(readNested(r, readZoneMisfit));
        break;
      case 18:
        sizesValue.push(readNested(r, readRangeSize));
        break;
      case 24:
        handsOverValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { misfits: misfitsValue, sizes: sizesValue, handsOver: handsOverValue };
}

/** The data in a subtree, without the zones below its root. */
export interface IRangeSize {
  /** Root of the subtree. */
  readonly path: string;
  /** Number of znodes. */
  readonly nodes: number;
  /** Sum of the sizes of their values. */
  readonly bytes: number;
  /** The znodes that are no data, but have been used. */
  readonly roots: readonly IUsedRoot[];
  /** If the range is empty: none of its znodes was created at a later index. */
  readonly usedIndex: number;
}
/** Codec of RangeSize. */
export const RangeSize: Codec<IRangeSize> = codec("RangeSize", writeRangeSize, readRangeSize);

export function writeRangeSize(m: Encodable<IRangeSize>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(16, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(24, m.bytes);
  }
  if (m.roots !== undefined)
    for (const item of m.roots) {
      const start = w.begin(34);
      writeUsedRoot(item, w);
      w.end(start);
    }
  if (m.usedIndex !== undefined && m.usedIndex !== 0) {
    w.uint64(40, m.usedIndex);
  }
}

export function readRangeSize(r: Reader): IRangeSize {
  let pathValue = "";
  let nodesValue = 0;
  let bytesValue = 0;
  const rootsValue: IUsedRoot[] = [];
  let usedIndexValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        nodesValue = readUint64(r);
        break;
      case 24:
        bytesValue = readUint64(r);
        break;
      case 34:
        rootsValue.push(readNested(r, readUsedRoot));
        break;
      case 40:
        usedIndexValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    nodes: nodesValue,
    bytes: bytesValue,
    roots: rootsValue,
    usedIndex: usedIndexValue,
  };
}

/** A list of znode paths. */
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
      w.string(10, item);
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

/** A count of znodes. */
export interface ICountResult {
  /** The number of znodes. */
  readonly count: number;
  /**
   * With `with_bound`: how many of the znode and its descendants have an access control list, a TTL
   * or a session.
   */
  readonly bound: number;
  /** Whether `bound` was counted. */
  readonly hasBound: boolean;
  /** How many of the counted znodes are records of migrations or former backends. */
  readonly records: number;
}
/** Codec of CountResult. */
export const CountResult: Codec<ICountResult> = codec(
  "CountResult",
  writeCountResult,
  readCountResult,
);

export function writeCountResult(m: Encodable<ICountResult>, w: Writer): void {
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(8, m.count);
  }
  if (m.bound !== undefined && m.bound !== 0) {
    w.uint64(16, m.bound);
  }
  if (m.hasBound !== undefined && m.hasBound !== false) {
    w.bool(24, m.hasBound);
  }
  if (m.records !== undefined && m.records !== 0) {
    w.uint64(32, m.records);
  }
}

export function readCountResult(r: Reader): ICountResult {
  let countValue = 0;
  let boundValue = 0;
  let hasBoundValue = false;
  let recordsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        countValue = readUint64(r);
        break;
      case 16:
        boundValue = readUint64(r);
        break;
      case 24:
        hasBoundValue = r.uint32() !== 0;
        break;
      case 32:
        recordsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { count: countValue, bound: boundValue, hasBound: hasBoundValue, records: recordsValue };
}

/** Result of Exists. */
export interface IExistsResult {
  /** The znode's Stat. Absent if the znode does not exist. */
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
    const start = w.begin(10);
    writeStat(m.stat, w);
    w.end(start);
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
      const start = w.begin(10);
      writeNode(item, w);
      w.end(start);
    }
  if (m.stat !== undefined) {
    const start = w.begin(18);
    writeStat(m.stat, w);
    w.end(start);
  }
  if (m.more !== undefined && m.more !== false) {
    w.bool(24, m.more);
  }
  if (m.names !== undefined)
    for (const item of m.names) {
      w.string(34, item);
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
      const start = w.begin(10);
      writeMultiPart(item, w);
      w.end(start);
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
  /** For Create and Set: the znode's path and Stat. */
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
    const start = w.begin(10);
    writeNode(m.node, w);
    w.end(start);
  }
  if (m.code !== undefined && m.code !== 0) {
    w.uint32(16, m.code);
  }
  if (m.outcome !== undefined && m.outcome !== 0) {
    w.uint32(24, m.outcome);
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
  /**
   * Zones below the path that a residency has kept from this watch since it was opened. Set in each
   * progress notification, and in the first message after the list has grown.
   */
  readonly omitted: readonly string[];
}
/** Codec of WatchEvents. */
export const WatchEvents: Codec<IWatchEvents> = codec(
  "WatchEvents",
  writeWatchEvents,
  readWatchEvents,
);

export function writeWatchEvents(m: Encodable<IWatchEvents>, w: Writer): void {
  if (m.watch !== undefined && m.watch !== 0) {
    w.uint64(8, m.watch);
  }
  if (m.events !== undefined)
    for (const item of m.events) {
      const start = w.begin(18);
      writeWatchEvent(item, w);
      w.end(start);
    }
  if (m.positions !== undefined)
    for (const item of m.positions) {
      const start = w.begin(26);
      writePosition(item, w);
      w.end(start);
    }
  if (m.error !== undefined) {
    const start = w.begin(34);
    writeError(m.error, w);
    w.end(start);
  }
  if (m.laterResponses !== undefined && m.laterResponses !== 0) {
    w.uint32(40, m.laterResponses);
  }
  if (m.omitted !== undefined)
    for (const item of m.omitted) {
      w.string(50, item);
    }
}

export function readWatchEvents(r: Reader): IWatchEvents {
  let watchValue = 0;
  const eventsValue: IWatchEvent[] = [];
  const positionsValue: IPosition[] = [];
  let errorValue: IError | undefined;
  let laterResponsesValue = 0;
  const omittedValue: string[] = [];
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
      case 50:
        omittedValue.push(readString(r));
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
    omitted: omittedValue,
  };
}

/** A watch event. */
export interface IWatchEvent {
  /** Kind of event. */
  readonly kind: number;
  /** Path of the affected znode. */
  readonly path: string;
  /** The znode's data, if it was requested and the znode was created or changed. */
  readonly data: Uint8Array;
  /** The znode's Stat, if the znode was created or changed. */
  readonly stat: IStat | undefined;
  /** Position of the change in its cluster's history. */
  readonly position: IPosition | undefined;
  /** Zero-based index of the change within its transaction. */
  readonly place: number;
  /**
   * The watcher may already have seen this change, or a later state of the znode. The event may
   * also be new, so apply it to a copy, but check before repeating a side effect.
   */
  readonly maybeSeen: boolean;
}
/** Codec of WatchEvent. */
export const WatchEvent: Codec<IWatchEvent> = codec("WatchEvent", writeWatchEvent, readWatchEvent);

export function writeWatchEvent(m: Encodable<IWatchEvent>, w: Writer): void {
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
  if (m.position !== undefined) {
    const start = w.begin(42);
    writePosition(m.position, w);
    w.end(start);
  }
  if (m.place !== undefined && m.place !== 0) {
    w.uint32(160, m.place);
  }
  if (m.maybeSeen !== undefined && m.maybeSeen !== false) {
    w.bool(168, m.maybeSeen);
  }
}

export function readWatchEvent(r: Reader): IWatchEvent {
  let kindValue = 0;
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let statValue: IStat | undefined;
  let positionValue: IPosition | undefined;
  let placeValue = 0;
  let maybeSeenValue = false;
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
      case 168:
        maybeSeenValue = r.uint32() !== 0;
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
    maybeSeen: maybeSeenValue,
  };
}

/** Options that every unary method accepts. */
export interface ICallOptions {
  /** The requested consistency. */
  readonly consistency: number;
  /** Fails with STALE if the data is staler than this. 0 means no limit. */
  readonly maxStalenessMs: number;
  /** The response must reflect at least these positions. `token` is the simpler way to say so. */
  readonly after: readonly IPosition[];
  /**
   * The `token` of an earlier response, from any node or from the SDK. A read reflects at least the
   * state that it covers, and the response's causal token covers it too. A write to an eventual
   * zone follows that state; without it, the write goes on, or fails with STALE if it depends on
   * it.
   */
  readonly token: string;
  /** The caller's region, for residency. A region in the caller's certificate takes precedence. */
  readonly region: string;
  /**
   * Writes only: a unique ID of at most 128 bytes that the caller chooses, such as a UUID. A write
   * that is sent again unchanged, to any node, is applied once and gets the first result.
   */
  readonly requestId: string;
  /**
   * Writes only: a session from `Recipes.OpenSession`, which owns the ephemeral znodes that the
   * write creates. The write fails if the session has ended.
   */
  readonly session: string;
}
/** Codec of CallOptions. */
export const CallOptions: Codec<ICallOptions> = codec(
  "CallOptions",
  writeCallOptions,
  readCallOptions,
);

export function writeCallOptions(m: Encodable<ICallOptions>, w: Writer): void {
  if (m.consistency !== undefined && m.consistency !== 0) {
    w.uint32(8, m.consistency);
  }
  if (m.maxStalenessMs !== undefined && m.maxStalenessMs !== 0) {
    w.uint32(16, m.maxStalenessMs);
  }
  if (m.after !== undefined)
    for (const item of m.after) {
      const start = w.begin(26);
      writePosition(item, w);
      w.end(start);
    }
  if (m.token !== undefined && m.token !== "") {
    w.string(34, m.token);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(42, m.region);
  }
  if (m.requestId !== undefined && m.requestId !== "") {
    w.string(50, m.requestId);
  }
  if (m.session !== undefined && m.session !== "") {
    w.string(58, m.session);
  }
}

export function readCallOptions(r: Reader): ICallOptions {
  let consistencyValue = 0;
  let maxStalenessMsValue = 0;
  const afterValue: IPosition[] = [];
  let tokenValue = "";
  let regionValue = "";
  let requestIdValue = "";
  let sessionValue = "";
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
      case 34:
        tokenValue = readString(r);
        break;
      case 42:
        regionValue = readString(r);
        break;
      case 50:
        requestIdValue = readString(r);
        break;
      case 58:
        sessionValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    consistency: consistencyValue,
    maxStalenessMs: maxStalenessMsValue,
    after: afterValue,
    token: tokenValue,
    region: regionValue,
    requestId: requestIdValue,
    session: sessionValue,
  };
}

/** One operation without a session. */
export interface IExecuteRequest {
  /** The operation; `id` and `sequence` are ignored. */
  readonly request: IRequest | undefined;
  /** Options of the call. Those that `request` sets too take precedence here. */
  readonly options: ICallOptions | undefined;
}
/** Codec of ExecuteRequest. */
export const ExecuteRequest: Codec<IExecuteRequest> = codec(
  "ExecuteRequest",
  writeExecuteRequest,
  readExecuteRequest,
);

export function writeExecuteRequest(m: Encodable<IExecuteRequest>, w: Writer): void {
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
}

export function readExecuteRequest(r: Reader): IExecuteRequest {
  let requestValue: IRequest | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        requestValue = readNested(r, readRequest);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { request: requestValue, options: optionsValue };
}

/** The response of a unary method. Failures are returned as gRPC errors with details. */
export interface IExecuteResponse {
  /** The response to the operation. */
  readonly response: IResponse | undefined;
  /** The node that served the request. */
  readonly servedBy: IWelcome | undefined;
  /**
   * A causal token that covers this response and the request's token. Pass it to later reads to
   * see this state or a later one, or to `Watch` to get every change after it.
   */
  readonly token: string;
}
/** Codec of ExecuteResponse. */
export const ExecuteResponse: Codec<IExecuteResponse> = codec(
  "ExecuteResponse",
  writeExecuteResponse,
  readExecuteResponse,
);

export function writeExecuteResponse(m: Encodable<IExecuteResponse>, w: Writer): void {
  if (m.response !== undefined) {
    const start = w.begin(10);
    writeResponse(m.response, w);
    w.end(start);
  }
  if (m.servedBy !== undefined) {
    const start = w.begin(18);
    writeWelcome(m.servedBy, w);
    w.end(start);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(26, m.token);
  }
}

export function readExecuteResponse(r: Reader): IExecuteResponse {
  let responseValue: IResponse | undefined;
  let servedByValue: IWelcome | undefined;
  let tokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        responseValue = readNested(r, readResponse);
        break;
      case 18:
        servedByValue = readNested(r, readWelcome);
        break;
      case 26:
        tokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { response: responseValue, servedBy: servedByValue, token: tokenValue };
}

/** Creates a znode. */
export interface ICreateRequest {
  /** The znode to create. */
  readonly create: ICreate | undefined;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of CreateRequest. */
export const CreateRequest: Codec<ICreateRequest> = codec(
  "CreateRequest",
  writeCreateRequest,
  readCreateRequest,
);

export function writeCreateRequest(m: Encodable<ICreateRequest>, w: Writer): void {
  if (m.create !== undefined) {
    const start = w.begin(10);
    writeCreate(m.create, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readCreateRequest(r: Reader): ICreateRequest {
  let createValue: ICreate | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        createValue = readNested(r, readCreate);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { create: createValue, options: optionsValue };
}

/** Reads a znode. */
export interface IGetRequest {
  /** The znode to read. */
  readonly get: IGet | undefined;
  /** Read options. */
  readonly options: ICallOptions | undefined;
}
/** Codec of GetRequest. */
export const GetRequest: Codec<IGetRequest> = codec("GetRequest", writeGetRequest, readGetRequest);

export function writeGetRequest(m: Encodable<IGetRequest>, w: Writer): void {
  if (m.get !== undefined) {
    const start = w.begin(10);
    writeGet(m.get, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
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

/** Checks whether a znode exists. */
export interface IExistsRequest {
  /** The znode to check. */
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
    const start = w.begin(10);
    writeExists(m.exists, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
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

/** Lists the children of a znode. */
export interface IChildrenRequest {
  /** The znode whose children to list. */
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
    const start = w.begin(10);
    writeChildren(m.children, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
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

/** Replaces the data of a znode. */
export interface ISetRequest {
  /** The znode and its new data. */
  readonly set: ISetData | undefined;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
  /** Matches any version of the znode, as a `version` of -1 does. */
  readonly anyVersion: boolean;
}
/** Codec of SetRequest. */
export const SetRequest: Codec<ISetRequest> = codec("SetRequest", writeSetRequest, readSetRequest);

export function writeSetRequest(m: Encodable<ISetRequest>, w: Writer): void {
  if (m.set !== undefined) {
    const start = w.begin(10);
    writeSetData(m.set, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
  if (m.anyVersion !== undefined && m.anyVersion !== false) {
    w.bool(24, m.anyVersion);
  }
}

export function readSetRequest(r: Reader): ISetRequest {
  let setValue: ISetData | undefined;
  let optionsValue: ICallOptions | undefined;
  let anyVersionValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        setValue = readNested(r, readSetData);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      case 24:
        anyVersionValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { set: setValue, options: optionsValue, anyVersion: anyVersionValue };
}

/** Deletes a znode. */
export interface IDeleteRequest {
  /** The znode to delete. */
  readonly delete: IDelete | undefined;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
  /** Matches any version of the znode, as a `version` of -1 does. */
  readonly anyVersion: boolean;
}
/** Codec of DeleteRequest. */
export const DeleteRequest: Codec<IDeleteRequest> = codec(
  "DeleteRequest",
  writeDeleteRequest,
  readDeleteRequest,
);

export function writeDeleteRequest(m: Encodable<IDeleteRequest>, w: Writer): void {
  if (m.delete !== undefined) {
    const start = w.begin(10);
    writeDelete(m.delete, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
  if (m.anyVersion !== undefined && m.anyVersion !== false) {
    w.bool(24, m.anyVersion);
  }
}

export function readDeleteRequest(r: Reader): IDeleteRequest {
  let deleteValue: IDelete | undefined;
  let optionsValue: ICallOptions | undefined;
  let anyVersionValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        deleteValue = readNested(r, readDelete);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      case 24:
        anyVersionValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { delete: deleteValue, options: optionsValue, anyVersion: anyVersionValue };
}

/** Applies several writes atomically. */
export interface IMultiRequest {
  /** The writes to apply. */
  readonly multi: IMulti | undefined;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of MultiRequest. */
export const MultiRequest: Codec<IMultiRequest> = codec(
  "MultiRequest",
  writeMultiRequest,
  readMultiRequest,
);

export function writeMultiRequest(m: Encodable<IMultiRequest>, w: Writer): void {
  if (m.multi !== undefined) {
    const start = w.begin(10);
    writeMulti(m.multi, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readMultiRequest(r: Reader): IMultiRequest {
  let multiValue: IMulti | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        multiValue = readNested(r, readMulti);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { multi: multiValue, options: optionsValue };
}

/** Catches up with the leader. */
export interface ISyncRequest {
  /** The path to sync. */
  readonly sync: ISync | undefined;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of SyncRequest. */
export const SyncRequest: Codec<ISyncRequest> = codec(
  "SyncRequest",
  writeSyncRequest,
  readSyncRequest,
);

export function writeSyncRequest(m: Encodable<ISyncRequest>, w: Writer): void {
  if (m.sync !== undefined) {
    const start = w.begin(10);
    writeSync(m.sync, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readSyncRequest(r: Reader): ISyncRequest {
  let syncValue: ISync | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        syncValue = readNested(r, readSync);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sync: syncValue, options: optionsValue };
}

/** Starts a watch. */
export interface IWatchRequest {
  /** The watch to start. */
  readonly watch: IWatch | undefined;
  /**
   * Options of the call. With `token`, the watch starts right after the state that this causal
   * token covers. With a strict `consistency`, the cluster that owns the path serves it.
   */
  readonly options: ICallOptions | undefined;
}
/** Codec of WatchRequest. */
export const WatchRequest: Codec<IWatchRequest> = codec(
  "WatchRequest",
  writeWatchRequest,
  readWatchRequest,
);

export function writeWatchRequest(m: Encodable<IWatchRequest>, w: Writer): void {
  if (m.watch !== undefined) {
    const start = w.begin(10);
    writeWatch(m.watch, w);
    w.end(start);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readWatchRequest(r: Reader): IWatchRequest {
  let watchValue: IWatch | undefined;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        watchValue = readNested(r, readWatch);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { watch: watchValue, options: optionsValue };
}

/** A batch of watch events. */
export interface IWatchResponse {
  /** The events. */
  readonly events: IWatchEvents | undefined;
  /** Resumes the watch after these events, at any node. Messages without events advance it too. */
  readonly token: string;
  /**
   * In a message without events: the watch has reported every change that is older than this many
   * milliseconds. The value grows while the serving node is cut off from the path's owner.
   */
  readonly stalenessMs: number;
}
/** Codec of WatchResponse. */
export const WatchResponse: Codec<IWatchResponse> = codec(
  "WatchResponse",
  writeWatchResponse,
  readWatchResponse,
);

export function writeWatchResponse(m: Encodable<IWatchResponse>, w: Writer): void {
  if (m.events !== undefined) {
    const start = w.begin(10);
    writeWatchEvents(m.events, w);
    w.end(start);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(18, m.token);
  }
  if (m.stalenessMs !== undefined && m.stalenessMs !== 0) {
    w.uint32(24, m.stalenessMs);
  }
}

export function readWatchResponse(r: Reader): IWatchResponse {
  let eventsValue: IWatchEvents | undefined;
  let tokenValue = "";
  let stalenessMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        eventsValue = readNested(r, readWatchEvents);
        break;
      case 18:
        tokenValue = readString(r);
        break;
      case 24:
        stalenessMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { events: eventsValue, token: tokenValue, stalenessMs: stalenessMsValue };
}

/**
 * Starts a zone move, or waits for its next step. The servers complete a move whether or not a
 * caller is waiting.
 */
export interface IMoveZone {
  /** Prefix of the zone. */
  readonly prefix: string;
  /**
   * New home. Naming the current home cancels a move in progress. With `lost`, defaults to the
   * region with the best mirror.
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
    w.string(10, m.prefix);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(18, m.to);
  }
  if (m.lost !== undefined && m.lost !== false) {
    w.bool(24, m.lost);
  }
  if (m.dryRun !== undefined && m.dryRun !== false) {
    w.bool(32, m.dryRun);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(42, m.id);
  }
  if (m.step !== undefined && m.step !== "") {
    w.string(50, m.step);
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
  /** Whether `region` names a group. It is added with `voters`, or removed if there are none. */
  readonly isGroup: boolean;
  /** Voters and witnesses of the group to add. */
  readonly voters: readonly IGroupVoter[];
}
/** Codec of ChangeRegion. */
export const ChangeRegion: Codec<IChangeRegion> = codec(
  "ChangeRegion",
  writeChangeRegion,
  readChangeRegion,
);

export function writeChangeRegion(m: Encodable<IChangeRegion>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.members !== undefined)
    for (const item of m.members) {
      const start = w.begin(18);
      writeRegionMember(item, w);
      w.end(start);
    }
  if (m.dryRun !== undefined && m.dryRun !== false) {
    w.bool(24, m.dryRun);
  }
  if (m.force !== undefined && m.force !== false) {
    w.bool(32, m.force);
  }
  if (m.isGroup !== undefined && m.isGroup !== false) {
    w.bool(40, m.isGroup);
  }
  if (m.voters !== undefined)
    for (const item of m.voters) {
      const start = w.begin(50);
      writeGroupVoter(item, w);
      w.end(start);
    }
}

export function readChangeRegion(r: Reader): IChangeRegion {
  let regionValue = "";
  const membersValue: IRegionMember[] = [];
  let dryRunValue = false;
  let forceValue = false;
  let isGroupValue = false;
  const votersValue: IGroupVoter[] = [];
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
      case 40:
        isGroupValue = r.uint32() !== 0;
        break;
      case 50:
        votersValue.push(readNested(r, readGroupVoter));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    region: regionValue,
    members: membersValue,
    dryRun: dryRunValue,
    force: forceValue,
    isGroup: isGroupValue,
    voters: votersValue,
  };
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
    const start = w.begin(10);
    writeError(m.failure, w);
    w.end(start);
  }
  if (m.move !== undefined) {
    const start = w.begin(18);
    writeZoneMove(m.move, w);
    w.end(start);
  }
  if (m.region !== undefined) {
    const start = w.begin(26);
    writeRegionChange(m.region, w);
    w.end(start);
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

/** A znode that a zone table requires, and that has neither a value nor a session. */
export interface IUsedRoot {
  /** Path of the znode. */
  readonly path: string;
  /** Its numbers. */
  readonly stat: IStat | undefined;
  /** Whether it has an access control list. */
  readonly isGuarded: boolean;
  /** The number of its next sequential child. */
  readonly nextSequence: number;
}
/** Codec of UsedRoot. */
export const UsedRoot: Codec<IUsedRoot> = codec("UsedRoot", writeUsedRoot, readUsedRoot);

export function writeUsedRoot(m: Encodable<IUsedRoot>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.stat !== undefined) {
    const start = w.begin(18);
    writeStat(m.stat, w);
    w.end(start);
  }
  if (m.isGuarded !== undefined && m.isGuarded !== false) {
    w.bool(24, m.isGuarded);
  }
  if (m.nextSequence !== undefined && m.nextSequence !== 0) {
    w.uint64(32, m.nextSequence);
  }
}

export function readUsedRoot(r: Reader): IUsedRoot {
  let pathValue = "";
  let statValue: IStat | undefined;
  let isGuardedValue = false;
  let nextSequenceValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        statValue = readNested(r, readStat);
        break;
      case 24:
        isGuardedValue = r.uint32() !== 0;
        break;
      case 32:
        nextSequenceValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    stat: statValue,
    isGuarded: isGuardedValue,
    nextSequence: nextSequenceValue,
  };
}

/** A member's request for leases on strict reads. */
export interface ILeaseZones {
  /** The member's region. */
  readonly region: string;
}
/** Codec of LeaseZones. */
export const LeaseZones: Codec<ILeaseZones> = codec("LeaseZones", writeLeaseZones, readLeaseZones);

export function writeLeaseZones(m: Encodable<ILeaseZones>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
}

export function readLeaseZones(r: Reader): ILeaseZones {
  let regionValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue };
}

/** The zones whose writes after the response's index wait for the region that asked. */
export interface IZoneLeases {
  /** One lease for each zone. */
  readonly leases: readonly IZoneLease[];
}
/** Codec of ZoneLeases. */
export const ZoneLeases: Codec<IZoneLeases> = codec("ZoneLeases", writeZoneLeases, readZoneLeases);

export function writeZoneLeases(m: Encodable<IZoneLeases>, w: Writer): void {
  if (m.leases !== undefined)
    for (const item of m.leases) {
      const start = w.begin(10);
      writeZoneLease(item, w);
      w.end(start);
    }
}

export function readZoneLeases(r: Reader): IZoneLeases {
  const leasesValue: IZoneLease[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        leasesValue.push(readNested(r, readZoneLease));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { leases: leasesValue };
}

/** A lease on the strict reads of one zone. */
export interface IZoneLease {
  /** The zone's prefix. */
  readonly prefix: string;
  /** The epoch of the last table that changed the zone. The holder's table must agree. */
  readonly epoch: number;
  /** Index of the zone's last write, or 0 if the owner does not keep it. */
  readonly lastWrite: number;
}
/** Codec of ZoneLease. */
export const ZoneLease: Codec<IZoneLease> = codec("ZoneLease", writeZoneLease, readZoneLease);

export function writeZoneLease(m: Encodable<IZoneLease>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(16, m.epoch);
  }
  if (m.lastWrite !== undefined && m.lastWrite !== 0) {
    w.uint64(24, m.lastWrite);
  }
}

export function readZoneLease(r: Reader): IZoneLease {
  let prefixValue = "";
  let epochValue = 0;
  let lastWriteValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 16:
        epochValue = readUint64(r);
        break;
      case 24:
        lastWriteValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue, epoch: epochValue, lastWrite: lastWriteValue };
}

/**
 * The client API. Any node serves the unary methods and `Watch` for any path and level, and
 * forwards what another cluster must do. The session stream is the SDK's fast path: it serves only
 * what the node's own cluster can do, and answers MOVED otherwise.
 */
export const CoordinationService: {
  /**
   * Opens a session stream, whose frames carry batches of operations in both directions. The first
   * frame carries `hello`.
   */
  readonly session: Method<IClientFrame, IServerFrame>;
  /** Executes one operation. Without a request ID, a write is attempted at most once. */
  readonly execute: Method<IExecuteRequest, IExecuteResponse>;
  /** Creates a znode. */
  readonly create: Method<ICreateRequest, IExecuteResponse>;
  /** Reads a znode. */
  readonly get: Method<IGetRequest, IExecuteResponse>;
  /** Checks whether a znode exists. */
  readonly exists: Method<IExistsRequest, IExecuteResponse>;
  /** Lists the children of a znode. */
  readonly children: Method<IChildrenRequest, IExecuteResponse>;
  /** Replaces the data of a znode. */
  readonly set: Method<ISetRequest, IExecuteResponse>;
  /** Deletes a znode that has no children. */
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
