import http2 from "node:http2";
import type { Duplex } from "node:stream";
import { type Clock, inStep } from "@meridian/serving";
import {
  admitBody,
  chargeWaitingInput,
  type Flow,
  framedParts,
  frameOf,
  isInputHeld,
  largeAnswerBytes,
  largeMessageBytes,
  narrowWindowBytes,
  renewWornOut,
  requestCost,
  streamsAtFirst,
  type StreamWindow,
} from "@meridian/transport";
import { encode, encodeInSteps, encodeParts } from "../protocol/encode.ts";
import type { Method } from "../protocol/protocol.ts";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import { Backlog, unsentBytesOf } from "./backlog.ts";
import {
  type Caller,
  Encoded,
  type Handlers,
  keepOnly,
  lengthOf,
  onSent,
  type StreamCall,
  type StreamListener,
  type UnaryHandler,
  uncounted,
} from "./call.ts";
import { CallEnd, deadlineExceeded, timeoutMsOf } from "./call-end.ts";
import type { Client } from "./client.ts";
import { ClientConnection, type GatedBounds } from "./client-connection.ts";
import { FrameReader } from "./frames.ts";
import { keyCostBytes, largeBytesOf, sizeOfAnswer } from "./large-values.ts";
import { callBytes, headBytesOf, type OpenCall } from "./open-calls.ts";
import { decodeRequest } from "./request-fields.ts";
import { StreamInput } from "./stream-input.ts";
import { inTurns } from "./turns.ts";
import { UnreadInput } from "./unread-input.ts";

/** Maximum request size, the same as etcd's. */
export const requestBytesMax: number = 2 * 1024 * 1024;

/** A stream is not read while this many bytes are queued for its client. */
const unsentBytesMax = 4 * 1024 * 1024;
/**
 * The cancelled calls that end a connection: at once, and per second. Go's client cancels a stream
 * whenever its last watch ends. Node's defaults are only 1,000 and 33.
 */
const resetsMax = { streamResetBurst: 10_000, streamResetRate: 1_000 };

/** The longest time for which a connection that has failed outlasts its client. */
const reviveMs = 2_000;

const headers = { ":status": 200, "content-type": "application/grpc" };
/** The date header is omitted, as gRPC servers omit it. */
const trailing = { waitForTrailers: true, sendDate: false };
const only = { endStream: true, sendDate: false };

/** Takes ownership of an HTTP/2 stream. */
type StreamTaker = (
  stream: http2.ServerHttp2Stream,
  head: http2.IncomingHttpHeaders,
  client: Client,
) => void;

/** A call in progress. */
interface Call {
  readonly stream: http2.ServerHttp2Stream;
  readonly head: http2.IncomingHttpHeaders;
  readonly method: Method;
  readonly unread: UnreadInput;
  readonly connection: ClientConnection;
  readonly charge: OpenCall;
  readonly caller: EtcdCaller;
}

/** Serves gRPC on HTTP/2 connections. */
export class GrpcServer {
  readonly #methods: ReadonlyMap<string, Method>;
  readonly #handlers: Handlers;
  readonly #others: StreamTaker;
  readonly #bounds: GatedBounds;
  readonly #server: http2.Http2Server;
  readonly #sessions = new Map<http2.Http2Session, ClientConnection>();
  readonly #sockets = new Set<Duplex>();
  readonly #senders = new Set<StreamWindow>();
  #stopReviving: (() => void) | undefined;

  /** `others` receives the streams that are not gRPC. */
  constructor(
    methods: ReadonlyMap<string, Method>,
    handlers: Handlers,
    bounds: GatedBounds,
    others: StreamTaker,
  ) {
    this.#others = others;
    this.#bounds = bounds;
    this.#methods = methods;
    this.#handlers = handlers;
    this.#server = http2.createServer({
      settings: { maxConcurrentStreams: streamsAtFirst, initialWindowSize: narrowWindowBytes },
      maxSessionMemory: 1_000,
      ...resetsMax,
    });
    this.#server.on("stream", (stream: http2.ServerHttp2Stream, head) =>
      this.#accept(stream, head),
    );
  }

  /** Serves a connection whose first bytes have not been consumed yet. */
  adopt(stream: Duplex, client: Client): void {
    // Node.js creates the session synchronously during `emit`.
    this.#server.once("session", (session) => {
      const { clock, gate } = this.#bounds;
      if (this.#sessions.size === 0)
        this.#stopReviving = inStep(clock, reviveMs, () => gate.revive());
      this.#sessions.set(
        session,
        new ClientConnection(session, client, this.#bounds, this.#senders),
      );
      this.#sockets.add(stream);
      session.on("error", () => session.destroy());
      session.on("close", () => {
        this.#sockets.delete(stream);
        this.#sessions.delete(session);
        if (this.#sessions.size === 0) this.#stopReviving?.();
      });
    });
    this.#server.emit("connection", stream);
  }

  /**
   * Closes all connections, so that open calls end as `Unavailable`. Destroying a session would
   * reset its streams first, which clients report as `Internal`.
   */
  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(stream: http2.ServerHttp2Stream, head: http2.IncomingHttpHeaders): void {
    stream.on("error", () => undefined);
    const { "content-type": type = "", ":path": path = "" } = head;
    const session = stream.session as http2.ServerHttp2Session;
    const connection = this.#sessions.get(session);
    if (connection === undefined) return;
    renewWornOut(session, stream);
    connection.gate.note(requestCost);
    const unary = this.#handlers.unary.get(path);
    const isGrpc = type.startsWith("application/grpc");
    if (!isGrpc || unary === undefined)
      chargeWaitingInput(stream, connection.window, connection.account);
    if (!isGrpc) {
      connection.streams.count(stream, true);
      return this.#others(stream, head, connection);
    }
    const method = this.#methods.get(path);
    const { meter } = this.#bounds;
    if (method && (meter.isRead || method.isResponseStream))
      meter.watch(stream, method, sentCodeOf);
    const charge = connection.calls.begin(method, headBytesOf(head));
    if (charge === undefined) return turnAway(stream, connection);
    const caller = this.#callerOf(stream, head, connection);
    stream.on("close", () => {
      charge.release();
      caller?.leave();
    });
    connection.streams.count(stream, unary === undefined || method?.rule.isLasting === true);
    if (caller === undefined) return;
    if (method === undefined) return fail(stream, this.#unknown(path));
    const unread = new UnreadInput(stream, connection.account, () => {
      stream.close(http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
    });
    this.#serve({ stream, head, method, unread, connection, charge, caller }, unary);
  }

  #serve(call: Call, unary: UnaryHandler | undefined): void {
    const { path } = call.method;
    if (unary !== undefined) return receive(call, unary);
    const handler = this.#handlers.streams.get(path);
    if (handler !== undefined) return handler(new GrpcStream(call) as never);
    refuse(call.stream, StatusCode.UNIMPLEMENTED, `${path} is not supported by this door`);
  }

  /** The caller of a stream; undefined if the stream was refused for its headers. */
  #callerOf(
    stream: http2.ServerHttp2Stream,
    head: http2.IncomingHttpHeaders,
    connection: ClientConnection,
  ): EtcdCaller | undefined {
    try {
      return new EtcdCaller(stream, head, connection, this.#bounds.clock);
    } catch (error) {
      fail(stream, error);
      return undefined;
    }
  }

  /** The error for an invalid method path, with etcd's error message. */
  #unknown(path: string): EtcdError {
    const [, service = "", name] = path.split("/");
    if (name === undefined) {
      return new EtcdError(StatusCode.RESOURCE_EXHAUSTED, `malformed method name: "${path}"`);
    }
    const isKnown = [...this.#methods.keys()].some((known) => known.startsWith(`/${service}/`));
    const what = isKnown ? `unknown method ${name} for service` : "unknown service";
    return new EtcdError(StatusCode.UNIMPLEMENTED, `${what} ${service}`);
  }
}

function sentCodeOf(stream: http2.ServerHttp2Stream): unknown {
  return (stream.sentTrailers ?? stream.sentHeaders)?.["grpc-status"];
}

/** Refuses a call. Its stream lasts until the client has read that, so it is charged too. */
function turnAway(stream: http2.ServerHttp2Stream, { calls, cut }: ClientConnection): void {
  const output = calls.holdingOf("output");
  if (!output.take(callBytes.requests)) return cut();
  stream.on("close", () => output.give(callBytes.requests));
  fail(stream, refusal("tooManyRequests"));
}

/** Reads the request of a unary call, and responds once the call is admitted. */
function receive(call: Call, handler: UnaryHandler): void {
  const { stream, unread, connection } = call;
  const reader = readerOf(call.head);
  let isReceived = false;
  let isLarge = false;
  stream.on("data", (chunk: Buffer) => {
    if (isReceived) return;
    try {
      const [message] = reader.add(chunk);
      unread.keep(message === undefined ? reader.unreadBytes : 0);
      if (!isLarge && reader.announcedBytes >= largeMessageBytes) {
        isLarge = true;
        admitBody(connection.flow, stream, reader.announcedBytes, stream);
        stream.once("close", () => reader.clear());
        if (isInputHeld(stream)) {
          connection.window.expect(stream, reader.announcedBytes);
          chargeWaitingInput(stream, connection.window, connection.account);
        }
      }
      if (isLarge) connection.window.arrived(chunk.byteLength);
      if (message === undefined) return;
      isReceived = true;
      call.charge.beginWork(message.byteLength);
      const work = reader.compressed?.has(message)
        ? () => answerCompressed(call, handler, () => reader.decompress(message))
        : () => answer(call, handler, message);
      connection.flow.run(requestCost + message.byteLength, work);
    } catch (error) {
      isReceived = true;
      fail(stream, error);
    }
  });
  stream.on("end", () => {
    const end = reader.unreadBytes > 0 ? "unexpected EOF" : "EOF";
    if (!isReceived) refuse(stream, StatusCode.UNKNOWN, end);
  });
}

/** Charges a request at its full size, for which it takes another turn. */
function answerCompressed(call: Call, handler: UnaryHandler, decompress: () => Buffer): void {
  const { stream, charge, connection } = call;
  try {
    if (stream.destroyed || stream.aborted) return charge.release();
    const message = decompress();
    charge.keep(message.byteLength);
    connection.flow.run(message.byteLength, () => answer(call, handler, message));
  } catch (error) {
    fail(stream, error);
    charge.release();
  }
}

function answer(call: Call, handler: UnaryHandler, message: Buffer): void {
  const { stream, method, charge, caller } = call;
  try {
    if (stream.destroyed || stream.aborted) return charge.release();
    if (caller.deadlineAtMs !== Infinity && caller.isGone()) throw deadlineExceeded();
    const value = handler(decodeRequest(method.request, message, charge) as never, caller);
    if (value instanceof Promise) return void replyLater(call, caller, value as Promise<object>);
    reply(call, caller, value as object);
  } catch (error) {
    fail(stream, error);
  }
  charge.release();
}

async function replyLater(call: Call, caller: Caller, value: Promise<object>): Promise<void> {
  try {
    reply(call, caller, await value);
  } catch (error) {
    fail(call.stream, caller.isGone() ? deadlineExceeded() : error);
  }
  call.charge.release();
}

/** A gRPC stream of requests and responses. */
class GrpcStream implements StreamCall<object, object> {
  readonly caller: Caller;
  readonly #stream: http2.ServerHttp2Stream;
  readonly #method: Method;
  readonly #reader: FrameReader;
  readonly #unread: UnreadInput;
  readonly #input: StreamInput;
  readonly #unsent: Backlog;
  readonly #charge: OpenCall;
  readonly #gate: GatedBounds["gate"];
  #listener: StreamListener<object> | undefined;
  #isOver = false;
  /** Whether the sender must pause for many small messages, until all of them have left. */
  #isCrowded = false;

  constructor(call: Call) {
    const { stream, head, method, unread, connection } = call;
    this.caller = call.caller;
    call.caller.endStream = (error) => this.end(error);
    this.#unsent = new Backlog(connection.flow, "output", () => this.caller.cut());
    const isFull = (): boolean => !this.#isOver && stream.writableLength > unsentBytesMax;
    this.#input = new StreamInput(this, method, { stream, isFull });
    this.#stream = stream;
    this.#reader = readerOf(head);
    this.#unread = unread;
    this.#charge = call.charge;
    this.#gate = connection.gate;
    this.#method = method;
    stream.respond(headers, trailing);
  }

  listen(listener: StreamListener<object>): void {
    this.#listener = listener;
    const stream = this.#stream;
    stream.on("data", (chunk: Buffer) => this.#take(chunk));
    // Queue the end of the stream behind the messages that are awaiting admission.
    stream.on("end", () => this.#input.add(0, () => listener.onEnd()));
    stream.on("drain", () => {
      this.#input.update();
      listener.onDrain?.();
    });
    stream.on("close", () => {
      this.#isOver = true;
      this.#unsent.release();
      this.#leave();
    });
  }

  send(message: object): boolean {
    if (this.#isOver || this.#stream.destroyed) return true;
    const { response } = this.#method;
    const isEncoded = message instanceof Encoded;
    if (!isEncoded && sizeOfAnswer(message) < largeMessageBytes) {
      const frame = frameOf(encode(response, message));
      return this.#write(frame, frame.byteLength);
    }
    const parts = isEncoded ? message.parts : encodeParts(response, message);
    const bytes = lengthOf(parts);
    const all = joinedIfSmall(framedParts(parts));
    for (const part of all.slice(0, -1)) this.#stream.write(part);
    // `ForwardedStream` counts the large messages that it passes on.
    const ownBytes = isEncoded ? Math.min(bytes, largeMessageBytes) : bytes - largeBytesOf(message);
    const { [onSent]: sent } = message as { readonly [onSent]?: () => void };
    return this.#write(all.at(-1) as Buffer, ownBytes, sent);
  }

  end(error?: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    finish(this.#stream, statusOf(error));
    // The stream stays open until its client reads the end, and closes its own side.
    queueMicrotask(() => this.#leave());
  }

  #leave(): void {
    const listener = this.#listener;
    this.#listener = undefined;
    listener?.onClose();
  }

  /** Writes the last part of a message, which counts until the socket has taken it. */
  #write(part: Buffer, ownBytes: number, sent?: () => void): boolean {
    const bytes = unsentBytesOf(ownBytes);
    this.#unsent.force(bytes);
    const hasRoom = this.#stream.write(part, () => this.#onWritten(bytes, sent));
    // Node.js counts only bytes, and a small message takes several times its size.
    this.#isCrowded ||= hasRoom && this.#unsent.bytes > largeAnswerBytes;
    return hasRoom && !this.#isCrowded;
  }

  #onWritten(bytes: number, sent: (() => void) | undefined): void {
    sent?.();
    this.#unsent.remove(bytes);
    if (!this.#isCrowded || this.#unsent.bytes > 0 || this.#isOver) return;
    this.#isCrowded = false;
    this.#listener?.onDrain?.();
  }

  #take(chunk: Buffer): void {
    if (this.#isOver) return;
    try {
      const messages = this.#reader.add(chunk);
      this.#unread.keep(this.#reader.unreadBytes);
      this.#gate.note(messages.length * requestCost);
      for (const message of messages)
        this.#input.add(message.byteLength, () => this.#deliver(message));
    } catch (error) {
      this.end(error as Error);
    }
  }

  #deliver(sent: Buffer): void {
    if (this.#isOver) return;
    try {
      const message = this.#reader.compressed?.has(sent) ? this.#reader.decompress(sent) : sent;
      if (!this.#method.isRequestStream) this.#charge.keep(message.byteLength);
      this.#listener?.onMessage(decodeRequest(this.#method.request, message));
    } catch (error) {
      this.end(error as Error);
    }
  }
}

function readerOf(head: http2.IncomingHttpHeaders): FrameReader {
  return new FrameReader(requestBytesMax, head["grpc-encoding"] as string | undefined);
}

function reply(call: Call, caller: Caller, value: object): void {
  const { stream, method, connection, charge } = call;
  if (stream.destroyed || stream.closed || stream.headersSent) return;
  if (value instanceof Encoded) return replyInParts(call, caller, value.parts);
  if (sizeOfAnswer(value) < largeMessageBytes) {
    const frame = frameOf(encode(method.response, value));
    charge.answer(method, uncounted(caller, frame.byteLength));
    stream.respond(headers, trailing);
    return finish(stream, okay, frame);
  }
  const largeBytes = largeBytesOf(value, keyCostBytes);
  if (largeBytes < largeMessageBytes)
    return replyInParts(call, caller, encodeParts(method.response, value));
  const send = (parts: readonly Buffer[]): void => {
    keepOnly(caller, parts);
    connection.flow.run(largeBytes, () => {
      if (stream.destroyed || stream.closed || stream.headersSent) return;
      stream.respond(headers, trailing);
      for (const part of framedParts(parts)) stream.write(part);
      finish(stream, okay);
    });
  };
  const encoded = inTurns(caller, encodeInSteps(method.response, value));
  if (encoded instanceof Promise) encoded.then(send).catch((error) => fail(stream, error));
  else send(encoded);
}

function replyInParts({ stream, method, charge }: Call, caller: Caller, parts: readonly Buffer[]) {
  charge.answer(method, uncounted(caller, lengthOf(parts)));
  const all = joinedIfSmall(framedParts(parts));
  stream.respond(headers, trailing);
  if (all.length > 1) for (const part of all) stream.write(part);
  finish(stream, okay, all.length > 1 ? undefined : all[0]);
}

function joinedIfSmall(parts: readonly Buffer[]): readonly Buffer[] {
  return lengthOf(parts) < largeMessageBytes ? [Buffer.concat(parts)] : parts;
}

const okay = { code: StatusCode.OK as number, message: "" };

function finish(
  stream: http2.ServerHttp2Stream,
  { code, message }: typeof okay,
  last?: Buffer,
): void {
  stream.on("wantTrailers", () => {
    stream.sendTrailers({
      "grpc-status": code,
      ...(message && { "grpc-message": encoded(message) }),
    });
  });
  if (last === undefined) stream.end();
  else stream.end(last);
}

function fail(stream: http2.ServerHttp2Stream, error: unknown): void {
  const { code, message } = statusOf(error);
  refuse(stream, code, message);
}

function refuse(stream: http2.ServerHttp2Stream, code: number, message: string): void {
  // Node.js throws on a response to a stream that its client has reset.
  if (stream.destroyed || stream.closed || stream.headersSent) return;
  const status = { "grpc-status": code, "grpc-message": encoded(message) };
  stream.respond({ ...headers, ...status }, only);
}

/** Converts an error to the status that the client receives. */
export function statusOf(error: unknown): typeof okay {
  if (error === undefined) return okay;
  if (error instanceof EtcdError) return { code: error.code, message: error.message };
  const message =
    error instanceof Error ? error.message : "internal error in the etcd door; see the node's log";
  return { code: StatusCode.INTERNAL, message };
}

/** Encodes text for the `grpc-message` header. */
function encoded(message: string): string {
  return encodeURIComponent(message).replaceAll(
    /%(?:2[0-4]|2[6-9A-F]|3[A-F]|40|5[B-F]|60|7[B-E])/g,
    (part) => decodeURIComponent(part),
  );
}

/** The caller of a gRPC request. Most calls never read any of these fields. */
class EtcdCaller extends CallEnd implements Caller {
  readonly way = "etcd-grpc";
  readonly flow: Flow;
  readonly address: string;
  readonly certified: string;
  readonly identities: readonly string[];
  readonly #stream: http2.ServerHttp2Stream;
  readonly #head: http2.IncomingHttpHeaders;
  /** Ends a call that has sent its headers. */
  endStream: ((error: Error) => void) | undefined;

  /** @throws {EtcdError} if the call's timeout is malformed. */
  constructor(
    stream: http2.ServerHttp2Stream,
    head: http2.IncomingHttpHeaders,
    connection: ClientConnection,
    clock: Clock,
  ) {
    super(clock, timeoutMsOf(head["grpc-timeout"], StatusCode.INTERNAL));
    this.flow = connection.flow;
    this.address = connection.address;
    this.certified = connection.certified;
    this.identities = connection.identities;
    this.#stream = stream;
    this.#head = head;
  }

  cut(): void {
    // Clients see INTERNAL, after which they resume a watch and assume nothing about a write.
    this.#stream.destroy(new Error("the client does not read its answers"));
  }

  get token(): string {
    return String(this.#head["token"] ?? this.#head.authorization ?? "");
  }

  get requiresLeader(): boolean {
    return this.#head["hasleader"] === "true";
  }

  get traceparent(): string {
    return String(this.#head["traceparent"] ?? "");
  }

  protected expire(error: EtcdError): void {
    if (this.#stream.headersSent) return this.endStream?.(error);
    fail(this.#stream, error);
    this.leave();
  }
}
