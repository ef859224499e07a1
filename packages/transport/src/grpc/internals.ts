import type { Reader } from "../ports/read-gate.ts";
import type { EventEmitter } from "node:events";
import {
  type ClientHttp2Stream,
  constants,
  type Http2Server,
  type Http2Session,
  type Http2Stream,
  type ServerHttp2Session,
  type ServerHttp2Stream,
  type Settings,
} from "node:http2";
import type { Socket } from "node:net";
import type { ChannelCredentials, Server, StatusObject } from "@grpc/grpc-js";

/**
 * Types of the grpc-js internals that this package uses. The public interface of grpc-js cannot
 * widen the flow-control window of a server, limit its header lists, or reset a stream whose reader
 * has stopped reading. Nor can it carry a message without a dozen objects and several turns of the
 * event loop. The version is pinned, and a test covers each of these uses.
 */

interface ServerInternals {
  readonly commonServerOptions: { settings?: Settings };
  readonly http2Servers: ReadonlyMap<Http2Server, unknown>;
}

interface CallInternals {
  readonly call: ServerCallInternals;
}

/** The internal server call that underlies the stream object passed to a handler. */
export interface ServerCallInternals {
  readonly stream: ServerHttp2Stream;
  /** The compression that the client declared. */
  readonly incomingEncoding: string;
  /** Whether the call has ended, also by its deadline. */
  readonly cancelled: boolean;
  /** Returns the content of a message with its prefix, or rejects with a status. */
  decompressMessage(framed: Buffer, encoding: string): Buffer | Promise<Buffer>;
  /** Sends the initial metadata, unless it has already been sent. */
  maybeSendMetadata(): void;
  sendStatus(status: Partial<Omit<StatusObject, "metadata">> & { metadata?: object | null }): void;
}

/** A client call at the layer that holds its HTTP/2 stream. */
export interface ClientCallInternals {
  readonly http2Stream: ClientHttp2Stream;
  /** Messages that were read but not delivered. */
  readonly unpushedReadMessages: readonly unknown[];
  cancelWithStatus(code: number, details: string): void;
}

/** A layer of a client call. Each kind of layer stores the next one under a different name. */
interface ClientLayer extends Partial<ClientCallInternals> {
  readonly nextCall?: ClientLayer;
  readonly call?: ClientLayer;
  /** The next layer; null until the call exists. */
  readonly child?: ClientLayer | null;
  readonly underlyingCalls?: readonly { readonly call: ClientLayer }[];
}

/** Maximum search depth, which exceeds the actual number of layers. */
const layersMax = 10;

/** The internals of a server call. */
export function serverInternals(call: object): ServerCallInternals {
  return (call as CallInternals).call;
}

/** The internals of a client call, or undefined while it has no stream. */
export function clientInternals(call: object): ClientCallInternals | undefined {
  let layer: ClientLayer | null | undefined = call as ClientLayer;
  for (let depth = 0; layer !== undefined && layer !== null && depth < layersMax; depth += 1) {
    if (layer.http2Stream !== undefined) return layer as ClientCallInternals;
    layer = layer.nextCall ?? layer.underlyingCalls?.[0]?.call ?? layer.call ?? layer.child;
  }
  return undefined;
}

/** The handle inside a Node.js socket. */
interface SocketHandle {
  readonly bytesWritten: number;
  readonly writeQueueSize: number;
  /** The underlying handle of a TLS socket. */
  readonly _parent?: SocketHandle;
  readStop?(): void;
  readStart?(): void;
}

/**
 * Stops and starts reading an HTTP/2 connection. Node.js reads it from the socket's handle, so
 * `pause` would have no effect. A connection over a stream of JavaScript is always read.
 */
export function readerOf(session: Http2Session): Reader {
  // A session that is destroyed has no socket any more, but may still wait for its end.
  const own = (session.socket as { readonly _handle?: SocketHandle | null } | undefined)?._handle;
  const below = own?._parent ?? own;
  const handle = below && "fd" in below ? below : undefined;
  return {
    stop: () => handle?.readStop?.(),
    start() {
      // Node.js itself reads nothing while a write is pending, and starts again after it.
      if (handle?.writeQueueSize === 0) handle.readStart?.();
    },
  };
}

/**
 * A connection's byte counts: bytes read, bytes accepted by the operating system, and bytes still
 * queued.
 */
export function trafficOf(session: Http2Session): {
  readonly read: number;
  readonly taken: number;
  readonly waiting: number;
} {
  const { _handle: handle } = session.socket as { readonly _handle?: SocketHandle | null };
  const { bytesWritten = 0, writeQueueSize = 0 } = handle?._parent ?? handle ?? {};
  const taken = bytesWritten - writeQueueSize;
  return { read: session.socket.bytesRead, taken, waiting: writeQueueSize };
}

/** The underlying socket of a TLS socket, or the socket itself. */
export function socketBelow(socket: Socket): Socket {
  return (socket as { readonly _parent?: Socket })._parent ?? socket;
}

const kept = new WeakSet<(piece: Buffer) => void>();

/** Marks a data listener so that `removeReader` keeps it. */
export function keepListener(listener: (piece: Buffer) => void): (piece: Buffer) => void {
  kept.add(listener);
  return listener;
}

/** Removes the current reader of a stream's data, but keeps marked listeners. */
export function removeReader(stream: Http2Stream): void {
  for (const listener of stream.listeners("data") as ((piece: Buffer) => void)[]) {
    if (!kept.has(listener)) stream.off("data", listener);
  }
}

/** Adds settings that a server's HTTP/2 sessions announce. Call this before the server is bound. */
export function addSettings(server: Server, settings: Settings): void {
  const { commonServerOptions } = server as unknown as ServerInternals;
  commonServerOptions.settings = { ...commonServerOptions.settings, ...settings };
}

/** The underlying HTTP/2 servers of a bound server, one for each address. */
export function http2Servers(server: Server): Iterable<Http2Server> {
  return (server as unknown as ServerInternals).http2Servers.keys();
}

/** The connections of a bound server. */
export class Connections {
  readonly #sockets = new Set<Socket>();

  /**
   * Widens the connection-level flow-control window. Otherwise all streams of a connection share 64
   * KiB, which allows only 430 KiB per second at a round-trip time of 150 ms. `opened` receives
   * each new connection.
   */
  constructor(server: Server, windowBytes: number, opened: (session: ServerHttp2Session) => void) {
    for (const http2Server of http2Servers(server)) {
      http2Server.on("session", (session: ServerHttp2Session) => {
        session.setLocalWindowSize(windowBytes);
        opened(session);
      });
      http2Server.on("connection", (socket: Socket) => {
        this.#sockets.add(socket);
        socket.once("close", () => this.#sockets.delete(socket));
      });
    }
  }

  /**
   * Closes all connections immediately, even those without an HTTP/2 session yet. grpc-js's
   * `forceShutdown` does nothing while channelz is off, and a closing session keeps the socket of
   * an unresponsive client open.
   */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** Calls `listener` after each arrival of bytes. Node.js has no such event for a paused stream. */
export function onArrival(stream: Http2Stream, listener: () => void): void {
  const push = stream.push.bind(stream);
  stream.push = (piece: unknown) => {
    const wantsMore = push(piece);
    listener();
    return wantsMore;
  };
}

/** The number of parts in which a paused stream keeps its unread input. */
export function unreadPiecesOf(stream: Http2Stream): number {
  return (stream as unknown as { readonly readableBuffer: ArrayLike<unknown> }).readableBuffer
    .length;
}

/** Ends a call immediately with an HTTP/2 error code, and drops unsent data. */
export function resetCall(call: object, code: number): void {
  const { stream } = serverInternals(call);
  if (stream.destroyed) return;
  stream.close(code);
  // Otherwise the reset would wait behind the data for a reader that has stopped reading.
  stream.destroy();
}

/** Time in which a client can take the status of a dismissed call. */
const lingerMs = 1_000;

/** Ends a call with a status. Nothing more is read, and it is reset if the client keeps it open. */
export function dismissCall(
  call: object,
  status: Parameters<ServerCallInternals["sendStatus"]>[0],
): void {
  const internals = serverInternals(call);
  removeReader(internals.stream);
  internals.sendStatus(status);
  if (internals.stream.destroyed) return;
  const timer = setTimeout(() => resetCall(call, constants.NGHTTP2_CANCEL), lingerMs).unref();
  internals.stream.once("close", () => clearTimeout(timer));
}

type Connect = ReturnType<ChannelCredentials["_createSecureConnector"]>["connect"];

/** Wraps the step in which credentials turn a new TCP socket into a client's connection. */
export function wrapConnect(
  credentials: ChannelCredentials,
  wrap: (connect: Connect, abandoned: AbortSignal) => Connect,
): void {
  const newConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...connecting) => {
    const secure = newConnector(...connecting);
    const abandoned = new AbortController();
    return {
      connect: wrap((socket) => secure.connect(socket), abandoned.signal),
      waitForReady: () => secure.waitForReady(),
      getCallCredentials: () => secure.getCallCredentials(),
      destroy() {
        abandoned.abort();
        secure.destroy();
      },
    };
  };
}

/** Makes `credentials` ask `latest` for those of each new connection. */
export function connectWithLatest(
  credentials: ChannelCredentials,
  latest: () => ChannelCredentials,
): void {
  const newConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...connecting) => {
    const connect: Connect = async (socket) => {
      return await latest()
        ._createSecureConnector(...connecting)
        .connect(socket);
    };
    return Object.assign(newConnector(...connecting), { connect });
  };
}

/**
 * Removes the listeners that grpc-js or Node.js has for an event. The returned function passes an
 * event on to them, so that the caller decides whether and when they see it.
 */
export function takeListeners(emitter: EventEmitter, name: string): (event: unknown[]) => void {
  const listeners = emitter.rawListeners(name);
  emitter.removeAllListeners(name);
  return (event) => {
    for (const listener of listeners) listener.apply(emitter, event);
  };
}
