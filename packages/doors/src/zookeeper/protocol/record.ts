import {
  bool,
  buffer,
  bufferOrNone,
  int,
  long,
  record,
  type Shape,
  neededText,
  text,
  vector,
} from "../jute/shape.ts";

// Fields are listed in wire order: see zookeeper.jute in ZooKeeper 3.9.

interface RequestHeader {
  readonly xid: number;
  readonly type: number;
}

/** The header of every request. */
export const requestHeader: Shape<RequestHeader> = record({ xid: int, type: int });

interface ReplyHeader {
  readonly xid: number;
  readonly zxid: number;
  readonly error: number;
}

/** The header of every response. The result follows if `error` is 0. */
export const replyHeader: Shape<ReplyHeader> = record({ xid: int, zxid: long, error: int });

interface ConnectRequest {
  readonly protocolVersion: number;
  readonly lastZxidSeen: number;
  readonly timeoutMs: number;
  readonly sessionId: number;
  readonly password: Uint8Array;
}

/**
 * The first packet of a connection. Since 3.4, clients append a flag for accepting a read-only
 * server.
 */
export const connectRequest: Shape<ConnectRequest> = record({
  protocolVersion: int,
  lastZxidSeen: long,
  timeoutMs: int,
  sessionId: long,
  password: buffer,
});

/** The server's response to a connect request. */
export interface ConnectResponse {
  readonly protocolVersion: number;
  readonly timeoutMs: number;
  readonly sessionId: number;
  readonly password: Uint8Array;
}

/** The response to `connectRequest`. */
export const connectResponse: Shape<ConnectResponse> = record({
  protocolVersion: int,
  timeoutMs: int,
  sessionId: long,
  password: buffer,
});

interface ClientStat {
  readonly czxid: number;
  readonly mzxid: number;
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwner: number;
  readonly dataLength: number;
  readonly numChildren: number;
  readonly pzxid: number;
}

/** Metadata of a znode. */
export const stat: Shape<ClientStat> = record({
  czxid: long,
  mzxid: long,
  ctimeMs: long,
  mtimeMs: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: long,
  dataLength: int,
  numChildren: int,
  pzxid: long,
});

/** An ACL entry in the form that clients send and receive. */
export interface Access {
  readonly permissions: number;
  readonly scheme: string;
  readonly id: string;
}

/** A bit mask, which is signed on ZooKeeper's wire and unsigned in the tree. */
const mask: Shape<number> = {
  read: (from) => from.int() >>> 0,
  write: (to, value) => to.int(value | 0),
};

/** An ACL entry. The permission bits are 1 read, 2 write, 4 create, 8 delete and 16 admin. */
const access: Shape<Access> = record({ permissions: mask, scheme: text, id: text });

interface PathOnly {
  readonly path: string;
}

/** Arguments of `sync`, `getACL` and others; result of `create`. */
export const pathOnly: Shape<PathOnly> = record({ path: neededText });

interface PathWatch {
  readonly path: string;
  readonly watch: boolean;
}

/** Arguments of `getData`, `exists` and `getChildren`. */
export const pathWatch: Shape<PathWatch> = record({ path: neededText, watch: bool });

interface PathVersion {
  readonly path: string;
  readonly version: number;
}

/** Arguments of `delete` and `check`. */
export const pathVersion: Shape<PathVersion> = record({ path: neededText, version: int });

interface CreateRequest {
  readonly path: string;
  /**
   * The znode's data; undefined if the client sent null, in which case later reads return null too.
   */
  readonly data: Uint8Array | undefined;
  readonly acl: readonly Access[];
  readonly flags: number;
}

/** Arguments of `create`, `create2` and `createContainer`. `flags` is ZooKeeper's `CreateMode`. */
export const createRequest: Shape<CreateRequest> = record({
  path: neededText,
  data: bufferOrNone,
  acl: vector(access),
  flags: int,
});

/** The arguments of `createTTL`, which include those of every other create. */
export interface CreateTtlRequest extends CreateRequest {
  readonly ttlMs: number;
}

/** Arguments of `createTTL`. */
export const createTtlRequest: Shape<CreateTtlRequest> = record({
  path: neededText,
  data: bufferOrNone,
  acl: vector(access),
  flags: int,
  ttlMs: long,
});

interface SetDataRequest {
  readonly path: string;
  readonly data: Uint8Array | undefined;
  readonly version: number;
}

/** Arguments of `setData`. */
export const setDataRequest: Shape<SetDataRequest> = record({
  path: neededText,
  data: bufferOrNone,
  version: int,
});

interface SetAclRequest {
  readonly path: string;
  readonly acl: readonly Access[];
  readonly version: number;
}

/** Arguments of `setACL`. */
export const setAclRequest: Shape<SetAclRequest> = record({
  path: neededText,
  acl: vector(access),
  version: int,
});

interface AuthRequest {
  readonly type: number;
  readonly scheme: string;
  readonly auth: Uint8Array;
}

/** A client's authentication packet. */
export const authRequest: Shape<AuthRequest> = record({ type: int, scheme: text, auth: buffer });

interface SaslToken {
  readonly token: Uint8Array | undefined;
}

/** Argument and result of a SASL step. */
export const saslToken: Shape<SaslToken> = record({ token: bufferOrNone });

interface WatchesRequest {
  readonly path: string;
  readonly type: number;
}

/** Arguments of `checkWatches` and `removeWatches`. `type` is ZooKeeper's `WatcherType`. */
export const watchesRequest: Shape<WatchesRequest> = record({ path: neededText, type: int });

interface AddWatchRequest {
  readonly path: string;
  readonly mode: number;
}

/** Arguments of `addWatch`. `mode` is ZooKeeper's `AddWatchMode`. */
export const addWatchRequest: Shape<AddWatchRequest> = record({ path: neededText, mode: int });

/** The one-time watches that a client sets again, and the last zxid that it has seen. */
export interface SetWatchesRequest {
  readonly relativeZxid: number;
  readonly data: readonly string[];
  readonly exist: readonly string[];
  readonly child: readonly string[];
}

/** Arguments of `setWatches`: the one-shot watches of the client's previous connection. */
export const setWatchesRequest: Shape<SetWatchesRequest> = record({
  relativeZxid: long,
  data: vector(text),
  exist: vector(text),
  child: vector(text),
});

/** The persistent watches that a client sets again. */
export interface LastingWatches {
  readonly persistent: readonly string[];
  readonly recursive: readonly string[];
}

/** The additional arguments of `setWatches2`: the client's persistent watches. */
export const lastingWatches: Shape<LastingWatches> = record({
  persistent: vector(text),
  recursive: vector(text),
});

interface Created {
  readonly path: string;
  readonly stat: ClientStat;
}

/** Result of `create2`, `createContainer` and `createTTL`. */
export const created: Shape<Created> = record({ path: neededText, stat });

interface StatOnly {
  readonly stat: ClientStat;
}

/** Result of `exists`, `setData` and `setACL`. */
export const statOnly: Shape<StatOnly> = record({ stat });

interface DataAndStat {
  readonly data: Uint8Array | undefined;
  readonly stat: ClientStat;
}

/** Result of `getData`. */
export const dataAndStat: Shape<DataAndStat> = record({ data: bufferOrNone, stat });

interface AclAndStat {
  readonly acl: readonly Access[];
  readonly stat: ClientStat;
}

/** Result of `getACL`. */
export const aclAndStat: Shape<AclAndStat> = record({ acl: vector(access), stat });

interface Names {
  readonly names: readonly string[];
}

/** Result of `getChildren` and `getEphemerals`. */
export const names: Shape<Names> = record({ names: vector(text) });

interface Count {
  readonly count: number;
}

/** Result of `getAllChildrenNumber`. */
export const count: Shape<Count> = record({ count: int });

/** A client's identity under one authentication scheme. */
export interface Identity {
  readonly scheme: string;
  readonly id: string;
}

/** The wire format of an `Identity`. */
const identity: Shape<Identity> = record({ scheme: text, id: text });

interface Identities {
  readonly identities: readonly Identity[];
}

/** Result of `whoAmI`. */
export const identities: Shape<Identities> = record({ identities: vector(identity) });

interface ErrorOnly {
  readonly error: number;
}

/** Result of a multi operation that failed or was rolled back. */
export const errorOnly: Shape<ErrorOnly> = record({ error: int });

interface PartHeader {
  readonly type: number;
  readonly isLast: boolean;
  readonly error: number;
}

/** The header of each operation in a multi request or response. `isLast` marks the terminator. */
export const partHeader: Shape<PartHeader> = record({ type: int, isLast: bool, error: int });

interface WatchEvent {
  readonly type: number;
  readonly state: number;
  readonly path: string;
}

/** A watch event, which follows its own reply header. */
export const watchEvent: Shape<WatchEvent> = record({ type: int, state: int, path: neededText });

/** A record without fields. */
export const nothing: Shape<object> = record({});
