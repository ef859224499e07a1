/* oxlint-disable */
// Generated from protos/meridian/v1/recipes.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readSint64, readUint64 } from "../integers.ts";
import { readCallOptions, type ICallOptions, writeCallOptions } from "./coordination.ts";

/** Opens a session. */
export interface IOpenSessionRequest {
  /**
   * A path in the zone in which the session will own znodes, such as that of a lock. The znode need
   * not exist. The strict zones of one group count as one.
   */
  readonly path: string;
  /** Requested timeout. 0 selects 10 seconds. */
  readonly timeoutMs: number;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of OpenSessionRequest. */
export const OpenSessionRequest: Codec<IOpenSessionRequest> = codec(
  "OpenSessionRequest",
  writeOpenSessionRequest,
  readOpenSessionRequest,
);

export function writeOpenSessionRequest(m: Encodable<IOpenSessionRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(16, m.timeoutMs);
  }
  if (m.options !== undefined) {
    const start = w.begin(26);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readOpenSessionRequest(r: Reader): IOpenSessionRequest {
  let pathValue = "";
  let timeoutMsValue = 0;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        timeoutMsValue = r.uint32();
        break;
      case 26:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, timeoutMs: timeoutMsValue, options: optionsValue };
}

/** An open session. */
export interface IOpenSessionResponse {
  /** Names the session in other calls, and in `CallOptions.session`. It is opaque, and a secret. */
  readonly session: string;
  /** The granted timeout. */
  readonly timeoutMs: number;
  /** The causal token, for `CallOptions.token` of later calls. */
  readonly token: string;
}
/** Codec of OpenSessionResponse. */
export const OpenSessionResponse: Codec<IOpenSessionResponse> = codec(
  "OpenSessionResponse",
  writeOpenSessionResponse,
  readOpenSessionResponse,
);

export function writeOpenSessionResponse(m: Encodable<IOpenSessionResponse>, w: Writer): void {
  if (m.session !== undefined && m.session !== "") {
    w.string(10, m.session);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(16, m.timeoutMs);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(26, m.token);
  }
}

export function readOpenSessionResponse(r: Reader): IOpenSessionResponse {
  let sessionValue = "";
  let timeoutMsValue = 0;
  let tokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        sessionValue = readString(r);
        break;
      case 16:
        timeoutMsValue = r.uint32();
        break;
      case 26:
        tokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { session: sessionValue, timeoutMs: timeoutMsValue, token: tokenValue };
}

/** Renews a session. */
export interface IKeepAliveRequest {
  /** The session, from OpenSession. */
  readonly session: string;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of KeepAliveRequest. */
export const KeepAliveRequest: Codec<IKeepAliveRequest> = codec(
  "KeepAliveRequest",
  writeKeepAliveRequest,
  readKeepAliveRequest,
);

export function writeKeepAliveRequest(m: Encodable<IKeepAliveRequest>, w: Writer): void {
  if (m.session !== undefined && m.session !== "") {
    w.string(10, m.session);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readKeepAliveRequest(r: Reader): IKeepAliveRequest {
  let sessionValue = "";
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        sessionValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { session: sessionValue, options: optionsValue };
}

/** A renewed session. */
export interface IKeepAliveResponse {
  /** The session lasts at least this long from the moment at which the call was sent. */
  readonly timeoutMs: number;
  /** The causal token. */
  readonly token: string;
}
/** Codec of KeepAliveResponse. */
export const KeepAliveResponse: Codec<IKeepAliveResponse> = codec(
  "KeepAliveResponse",
  writeKeepAliveResponse,
  readKeepAliveResponse,
);

export function writeKeepAliveResponse(m: Encodable<IKeepAliveResponse>, w: Writer): void {
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(8, m.timeoutMs);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(18, m.token);
  }
}

export function readKeepAliveResponse(r: Reader): IKeepAliveResponse {
  let timeoutMsValue = 0;
  let tokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        timeoutMsValue = r.uint32();
        break;
      case 18:
        tokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { timeoutMs: timeoutMsValue, token: tokenValue };
}

/** Ends a session. */
export interface ICloseSessionRequest {
  /** The session, from OpenSession. */
  readonly session: string;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of CloseSessionRequest. */
export const CloseSessionRequest: Codec<ICloseSessionRequest> = codec(
  "CloseSessionRequest",
  writeCloseSessionRequest,
  readCloseSessionRequest,
);

export function writeCloseSessionRequest(m: Encodable<ICloseSessionRequest>, w: Writer): void {
  if (m.session !== undefined && m.session !== "") {
    w.string(10, m.session);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readCloseSessionRequest(r: Reader): ICloseSessionRequest {
  let sessionValue = "";
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        sessionValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { session: sessionValue, options: optionsValue };
}

/** The answer to a call that releases something. */
export interface IReleaseResponse {
  /** The causal token. */
  readonly token: string;
}
/** Codec of ReleaseResponse. */
export const ReleaseResponse: Codec<IReleaseResponse> = codec(
  "ReleaseResponse",
  writeReleaseResponse,
  readReleaseResponse,
);

export function writeReleaseResponse(m: Encodable<IReleaseResponse>, w: Writer): void {
  if (m.token !== undefined && m.token !== "") {
    w.string(10, m.token);
  }
}

export function readReleaseResponse(r: Reader): IReleaseResponse {
  let tokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        tokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { token: tokenValue };
}

/** Asks for a lock or a leadership. */
export interface ILockRequest {
  /** Path of the lock or election, in a strict or regional zone. Missing znodes are created. */
  readonly path: string;
  /** The session, opened for the zone of `path`. */
  readonly session: string;
  /**
   * Data that other clients see in the queue and in Leader, such as a name or an address. A
   * repeated call replaces it.
   */
  readonly data: Uint8Array;
  /** Does not wait: if another session is ahead, leaves the queue and answers with `held` false. */
  readonly tryOnly: boolean;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of LockRequest. */
export const LockRequest: Codec<ILockRequest> = codec(
  "LockRequest",
  writeLockRequest,
  readLockRequest,
);

export function writeLockRequest(m: Encodable<ILockRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.session !== undefined && m.session !== "") {
    w.string(18, m.session);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(26, m.data);
  }
  if (m.tryOnly !== undefined && m.tryOnly !== false) {
    w.bool(32, m.tryOnly);
  }
  if (m.options !== undefined) {
    const start = w.begin(42);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readLockRequest(r: Reader): ILockRequest {
  let pathValue = "";
  let sessionValue = "";
  let dataValue: Uint8Array = EMPTY;
  let tryOnlyValue = false;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        sessionValue = readString(r);
        break;
      case 26:
        dataValue = r.bytes();
        break;
      case 32:
        tryOnlyValue = r.uint32() !== 0;
        break;
      case 42:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    session: sessionValue,
    data: dataValue,
    tryOnly: tryOnlyValue,
    options: optionsValue,
  };
}

/** The outcome of Lock or Campaign. */
export interface ILockResponse {
  /** Whether the session holds the lock. False only with `try_only`. */
  readonly held: boolean;
  /**
   * Path of the holder's ephemeral znode. A Multi that checks it writes only while the lock is
   * held.
   */
  readonly node: string;
  /**
   * Greater than the fencing token of every earlier holder. Pass it to whatever the lock protects,
   * which must refuse a token lower than the highest that it has seen.
   */
  readonly fencingToken: number;
  /** The causal token. */
  readonly token: string;
}
/** Codec of LockResponse. */
export const LockResponse: Codec<ILockResponse> = codec(
  "LockResponse",
  writeLockResponse,
  readLockResponse,
);

export function writeLockResponse(m: Encodable<ILockResponse>, w: Writer): void {
  if (m.held !== undefined && m.held !== false) {
    w.bool(8, m.held);
  }
  if (m.node !== undefined && m.node !== "") {
    w.string(18, m.node);
  }
  if (m.fencingToken !== undefined && m.fencingToken !== 0) {
    w.uint64(24, m.fencingToken);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(34, m.token);
  }
}

export function readLockResponse(r: Reader): ILockResponse {
  let heldValue = false;
  let nodeValue = "";
  let fencingTokenValue = 0;
  let tokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        heldValue = r.uint32() !== 0;
        break;
      case 18:
        nodeValue = readString(r);
        break;
      case 24:
        fencingTokenValue = readUint64(r);
        break;
      case 34:
        tokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { held: heldValue, node: nodeValue, fencingToken: fencingTokenValue, token: tokenValue };
}

/** Releases a lock or a leadership. */
export interface IUnlockRequest {
  /** Path of the lock or election. */
  readonly path: string;
  /** The session that asked for it. */
  readonly session: string;
  /**
   * The fencing token that Lock returned, so that a delayed copy of this call cannot release a
   * later hold of the same session. With 0, the session leaves whatever place it has.
   */
  readonly fencingToken: number;
  /** Options of the call. */
  readonly options: ICallOptions | undefined;
}
/** Codec of UnlockRequest. */
export const UnlockRequest: Codec<IUnlockRequest> = codec(
  "UnlockRequest",
  writeUnlockRequest,
  readUnlockRequest,
);

export function writeUnlockRequest(m: Encodable<IUnlockRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.session !== undefined && m.session !== "") {
    w.string(18, m.session);
  }
  if (m.fencingToken !== undefined && m.fencingToken !== 0) {
    w.uint64(24, m.fencingToken);
  }
  if (m.options !== undefined) {
    const start = w.begin(34);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readUnlockRequest(r: Reader): IUnlockRequest {
  let pathValue = "";
  let sessionValue = "";
  let fencingTokenValue = 0;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        sessionValue = readString(r);
        break;
      case 24:
        fencingTokenValue = readUint64(r);
        break;
      case 34:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    session: sessionValue,
    fencingToken: fencingTokenValue,
    options: optionsValue,
  };
}

/** Asks for the leader of an election. */
export interface ILeaderRequest {
  /** Path of the election or lock. */
  readonly path: string;
  /** Waits until the leader's fencing token differs from `known_fencing_token`. */
  readonly wait: boolean;
  /** With `wait`: the fencing token in the last answer, or 0 to wait until there is a leader. */
  readonly knownFencingToken: number;
  /** Options of the call. The read is always strict. */
  readonly options: ICallOptions | undefined;
}
/** Codec of LeaderRequest. */
export const LeaderRequest: Codec<ILeaderRequest> = codec(
  "LeaderRequest",
  writeLeaderRequest,
  readLeaderRequest,
);

export function writeLeaderRequest(m: Encodable<ILeaderRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.wait !== undefined && m.wait !== false) {
    w.bool(16, m.wait);
  }
  if (m.knownFencingToken !== undefined && m.knownFencingToken !== 0) {
    w.uint64(24, m.knownFencingToken);
  }
  if (m.options !== undefined) {
    const start = w.begin(34);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readLeaderRequest(r: Reader): ILeaderRequest {
  let pathValue = "";
  let waitValue = false;
  let knownFencingTokenValue = 0;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        waitValue = r.uint32() !== 0;
        break;
      case 24:
        knownFencingTokenValue = readUint64(r);
        break;
      case 34:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    wait: waitValue,
    knownFencingToken: knownFencingTokenValue,
    options: optionsValue,
  };
}

/** The leader of an election. */
export interface ILeaderResponse {
  /** Path of the leader's znode. Empty if there is no leader. */
  readonly node: string;
  /** The data that the leader passed to Campaign. */
  readonly data: Uint8Array;
  /** The leader's fencing token, or 0 if there is no leader. */
  readonly fencingToken: number;
  /** The causal token. */
  readonly token: string;
}
/** Codec of LeaderResponse. */
export const LeaderResponse: Codec<ILeaderResponse> = codec(
  "LeaderResponse",
  writeLeaderResponse,
  readLeaderResponse,
);

export function writeLeaderResponse(m: Encodable<ILeaderResponse>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(18, m.data);
  }
  if (m.fencingToken !== undefined && m.fencingToken !== 0) {
    w.uint64(24, m.fencingToken);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(34, m.token);
  }
}

export function readLeaderResponse(r: Reader): ILeaderResponse {
  let nodeValue = "";
  let dataValue: Uint8Array = EMPTY;
  let fencingTokenValue = 0;
  let tokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        dataValue = r.bytes();
        break;
      case 24:
        fencingTokenValue = readUint64(r);
        break;
      case 34:
        tokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { node: nodeValue, data: dataValue, fencingToken: fencingTokenValue, token: tokenValue };
}

/** Adds to a counter. */
export interface IAddRequest {
  /** Path of the counter. Missing znodes are created. */
  readonly path: string;
  /** The amount, which may be negative. Amounts and values are at most 2^53 - 1 in magnitude. */
  readonly amount: number;
  /**
   * Options of the call. Set `request_id` to a new random string for each addition, and keep it
   * for the retries.
   */
  readonly options: ICallOptions | undefined;
}
/** Codec of AddRequest. */
export const AddRequest: Codec<IAddRequest> = codec("AddRequest", writeAddRequest, readAddRequest);

export function writeAddRequest(m: Encodable<IAddRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.amount !== undefined && m.amount !== 0) {
    w.sint64(16, m.amount);
  }
  if (m.options !== undefined) {
    const start = w.begin(26);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readAddRequest(r: Reader): IAddRequest {
  let pathValue = "";
  let amountValue = 0;
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        amountValue = readSint64(r);
        break;
      case 26:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, amount: amountValue, options: optionsValue };
}

/** Reads a counter. */
export interface IGetCounterRequest {
  /** Path of the counter. */
  readonly path: string;
  /** Read options. */
  readonly options: ICallOptions | undefined;
}
/** Codec of GetCounterRequest. */
export const GetCounterRequest: Codec<IGetCounterRequest> = codec(
  "GetCounterRequest",
  writeGetCounterRequest,
  readGetCounterRequest,
);

export function writeGetCounterRequest(m: Encodable<IGetCounterRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeCallOptions(m.options, w);
    w.end(start);
  }
}

export function readGetCounterRequest(r: Reader): IGetCounterRequest {
  let pathValue = "";
  let optionsValue: ICallOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readCallOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, options: optionsValue };
}

/** The value of a counter. */
export interface ICounterResponse {
  /** The value. In an eventual zone, it is the value known to the region that answered. */
  readonly value: number;
  /** The causal token. */
  readonly token: string;
}
/** Codec of CounterResponse. */
export const CounterResponse: Codec<ICounterResponse> = codec(
  "CounterResponse",
  writeCounterResponse,
  readCounterResponse,
);

export function writeCounterResponse(m: Encodable<ICounterResponse>, w: Writer): void {
  if (m.value !== undefined && m.value !== 0) {
    w.sint64(8, m.value);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(18, m.token);
  }
}

export function readCounterResponse(r: Reader): ICounterResponse {
  let valueValue = 0;
  let tokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        valueValue = readSint64(r);
        break;
      case 18:
        tokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { value: valueValue, token: tokenValue };
}

/**
 * Sessions, locks, elections and counters as plain calls, at any regional node or edge. They use
 * the znodes and fencing tokens of the SDK's recipes, so that both kinds of client queue together.
 *
 * A call that fails with gRPC's UNAVAILABLE, DEADLINE_EXCEEDED or UNKNOWN may be repeated unchanged
 * at any node. Add needs `options.request_id` for that. A call for a session that has ended fails
 * with SESSION_EXPIRED (gRPC's FAILED_PRECONDITION).
 */
export const RecipesService: {
  /**
   * Opens a session, which owns locks, leaderships and ephemeral znodes. It ends when it is closed,
   * when no KeepAlive has reached it for its timeout, or when its zone is taken over from a lost
   * region. If its zone moves, it follows only if it owns a znode there. Only the identity that
   * opened it can use it. Eventual zones have no such sessions.
   */
  readonly openSession: Method<IOpenSessionRequest, IOpenSessionResponse>;
  /**
   * Renews a session; call it every third of the timeout. After a success, the session lasts for
   * its timeout from the moment at which the call was sent. A holder that has no such success must
   * assume that it has lost its locks.
   */
  readonly keepAlive: Method<IKeepAliveRequest, IKeepAliveResponse>;
  /** Ends a session, and releases all that it owns. Also succeeds if the session has ended. */
  readonly closeSession: Method<ICloseSessionRequest, IReleaseResponse>;
  /**
   * Waits until the session holds a fair lock. The call does not renew the session.
   *
   * A session has one place in the queue of a lock: a repeated call goes on waiting there, or
   * returns the same fencing token. Threads that must exclude each other need a session each. A
   * call that is cancelled or runs out of time leaves the queue. After any failure the session may
   * still have its place, as when the answer was lost: call Lock again, or Unlock.
   */
  readonly lock: Method<ILockRequest, ILockResponse>;
  /**
   * Releases a lock, or leaves its queue. Also succeeds if the session has no place there. The
   * Lock calls that wait at that place fail with NO_NODE.
   */
  readonly unlock: Method<IUnlockRequest, IReleaseResponse>;
  /**
   * Waits until the session leads an election. An election is a lock whose holder Leader reports,
   * and the rules of Lock apply.
   */
  readonly campaign: Method<ILockRequest, ILockResponse>;
  /** Gives up a leadership or a candidacy, like Unlock. */
  readonly resign: Method<IUnlockRequest, IReleaseResponse>;
  /** Returns the leader of an election, or the holder of a lock. Needs no session. */
  readonly leader: Method<ILeaderRequest, ILeaderResponse>;
  /**
   * Adds to a counter, and returns the new value. A missing counter has the value 0. With
   * `options.request_id`, the amount is added once however often the call is repeated within 60
   * seconds. If the new value could not be returned, nothing is added.
   */
  readonly add: Method<IAddRequest, ICounterResponse>;
  /** Reads a counter, at the level that `options.consistency` names. */
  readonly getCounter: Method<IGetCounterRequest, ICounterResponse>;
} = {
  openSession: {
    path: "/meridian.v1.Recipes/OpenSession",
    request: OpenSessionRequest,
    response: OpenSessionResponse,
    requestStream: false,
    responseStream: false,
  },
  keepAlive: {
    path: "/meridian.v1.Recipes/KeepAlive",
    request: KeepAliveRequest,
    response: KeepAliveResponse,
    requestStream: false,
    responseStream: false,
  },
  closeSession: {
    path: "/meridian.v1.Recipes/CloseSession",
    request: CloseSessionRequest,
    response: ReleaseResponse,
    requestStream: false,
    responseStream: false,
  },
  lock: {
    path: "/meridian.v1.Recipes/Lock",
    request: LockRequest,
    response: LockResponse,
    requestStream: false,
    responseStream: false,
  },
  unlock: {
    path: "/meridian.v1.Recipes/Unlock",
    request: UnlockRequest,
    response: ReleaseResponse,
    requestStream: false,
    responseStream: false,
  },
  campaign: {
    path: "/meridian.v1.Recipes/Campaign",
    request: LockRequest,
    response: LockResponse,
    requestStream: false,
    responseStream: false,
  },
  resign: {
    path: "/meridian.v1.Recipes/Resign",
    request: UnlockRequest,
    response: ReleaseResponse,
    requestStream: false,
    responseStream: false,
  },
  leader: {
    path: "/meridian.v1.Recipes/Leader",
    request: LeaderRequest,
    response: LeaderResponse,
    requestStream: false,
    responseStream: false,
  },
  add: {
    path: "/meridian.v1.Recipes/Add",
    request: AddRequest,
    response: CounterResponse,
    requestStream: false,
    responseStream: false,
  },
  getCounter: {
    path: "/meridian.v1.Recipes/GetCounter",
    request: GetCounterRequest,
    response: CounterResponse,
    requestStream: false,
    responseStream: false,
  },
};
