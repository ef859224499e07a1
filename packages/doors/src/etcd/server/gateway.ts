import http from "node:http";
import http2 from "node:http2";
import type { Duplex } from "node:stream";
import {
  admitBody,
  type Flow,
  InputAccount,
  largeMessageBytes,
  type ReadGate,
  requestCost,
  type StreamWindow,
} from "@meridian/transport";
import { type Int64, numberOf } from "../protocol/integers.ts";
import type { Method } from "../protocol/protocol.ts";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import {
  admitted,
  type Caller,
  Encoded,
  type Handlers,
  lengthOf,
  memoryOf,
  type StreamCall,
  type StreamListener,
  uncounted,
} from "./call.ts";
import { CallEnd, deadlineExceeded, timeoutMsOf } from "./call-end.ts";
import type { Client } from "./client.ts";
import { ClientConnection, type GatedBounds } from "./client-connection.ts";
import { requestBytesMax, statusOf } from "./grpc.ts";
import { fromJson, toJson, toJsonPieces } from "./json.ts";
import { jsonBytesMax, JsonValues } from "./json-values.ts";
import { keyCostBytes, keyHeapBytes, largeBytesOf, sizeOfAnswer } from "./large-values.ts";
import { headBytesOf, type OpenCall, OpenCalls } from "./open-calls.ts";
import { ResponseLines } from "./response-lines.ts";
import { StreamInput } from "./stream-input.ts";
import { UnreadInput } from "./unread-input.ts";

/** The HTTP response for a page. */
export interface PageAnswer {
  readonly status: number;
  /** The value of the `content-type` header. */
  readonly type: string;
  readonly text: string;
}

/** Handles a GET request, given its query parameters. */
export type Page = (query: URLSearchParams) => PageAnswer | Promise<PageAnswer>;

/** HTTP pages, indexed by path. */
export type Pages = Readonly<Record<string, Page>>;

/**
 * Matches the gateway's path prefix. Some etcd versions serve the lease methods under the KV path.
 */
const prefix = /^\/v3(?:beta|alpha)?\/(?:kv\/(?=lease\/))?/;
const json = "application/json";
const text = "text/plain; charset=utf-8";
/** The memory that a request takes here beyond that of a gRPC call. */
const exchangeBytes = 4 * 1024;
/** Number of characters generated per step of a large response. */
const stepLength = 64 * 1024;
/** A larger response has events, and so ends no watch. */
const noticeBytesMax = 1024;

/**
 * One HTTP request. HTTP/1.1 clients open a connection for each parallel request, so each request
 * has its own flow.
 */
interface Exchange {
  readonly request: http.IncomingMessage;
  readonly response: http.ServerResponse;
  readonly method: Method;
  readonly caller: HttpCaller;
  readonly unread: UnreadInput;
  readonly charge: OpenCall;
  /** Undefined for HTTP/1.1. */
  readonly window: StreamWindow | undefined;
}

/** The HTTP status for a gRPC code, as etcd's gateway maps it; 500 for other codes. */
const httpStatus = new Map<number, number>([
  [StatusCode.CANCELLED, 408],
  [StatusCode.INVALID_ARGUMENT, 400],
  [StatusCode.DEADLINE_EXCEEDED, 504],
  [StatusCode.NOT_FOUND, 404],
  [StatusCode.PERMISSION_DENIED, 403],
  [StatusCode.RESOURCE_EXHAUSTED, 429],
  [StatusCode.FAILED_PRECONDITION, 412],
  [StatusCode.OUT_OF_RANGE, 400],
  [StatusCode.UNIMPLEMENTED, 501],
  [StatusCode.UNAVAILABLE, 503],
  [StatusCode.UNAUTHENTICATED, 401],
]);

/** etcd's JSON gateway, which serves the gRPC methods over HTTP, along with a few status pages. */
export class Gateway {
  readonly #methods: ReadonlyMap<string, Method>;
  readonly #handlers: Handlers;
  readonly #pages: Pages;
  readonly #server: http.Server;
  readonly #bounds: GatedBounds;
  /** The responses on each connection that wait behind an earlier one. */
  readonly #pipelined = new WeakMap<object, Set<http.ServerResponse>>();
  /** The clients, by connection or by HTTP/2 stream. */
  readonly #clients = new WeakMap<object, Client>();
  /** The HTTP/2 server, used only for streams passed to `adoptStream`. */
  readonly #streams: http2.Http2Server;

  constructor(
    methods: ReadonlyMap<string, Method>,
    handlers: Handlers,
    bounds: GatedBounds,
    pages: Pages,
  ) {
    this.#bounds = bounds;
    const byPath = [...methods.values()].map((method) => [method.httpPath, method] as const);
    this.#methods = new Map(byPath);
    this.#handlers = handlers;
    this.#pages = pages;
    // A pool loses the request that crosses the close of an idle connection. The ledger bounds idle
    // connections, and TCP's keepalive ends those of vanished clients.
    const timeouts = { requestTimeout: 0, keepAliveTimeout: 0 };
    this.#server = http.createServer(timeouts, (request, response) => {
      this.#accept(request, response, request.socket);
    });
    this.#streams = http2.createServer((request, response) => {
      // Node.js gives both objects the same methods as their HTTP/1.1 counterparts.
      const asked: unknown = request;
      const answer: unknown = response;
      this.#accept(asked as http.IncomingMessage, answer as http.ServerResponse, request.stream);
    });
  }

  /** Serves one HTTP/2 stream. Over TLS, curl and browsers use HTTP/2 by default. */
  adoptStream(
    stream: http2.ServerHttp2Stream,
    head: http2.IncomingHttpHeaders,
    client: Client,
  ): void {
    this.#clients.set(stream, client);
    this.#streams.emit("stream", stream, head, 0, []);
  }

  /** Serves a connection whose first bytes have not been consumed yet. */
  adopt(stream: Duplex, client: Client): void {
    this.#clients.set(stream, client);
    this.#server.emit("connection", stream);
    const { gate } = this.#bounds;
    const reader = { stop: () => stream.pause(), start: () => stream.resume() };
    gate.add(reader);
    stream.once("close", () => gate.delete(reader));
  }

  #count(request: http.IncomingMessage, response: http.ServerResponse, method?: Method): void {
    const { meter } = this.#bounds;
    if (method && request.method === "POST" && (meter.isRead || method.isResponseStream))
      meter.watch(response, method, sentCodeOf);
  }

  #accept(request: http.IncomingMessage, response: http.ServerResponse, carrier: object): void {
    const client = this.#clients.get(carrier);
    if (client === undefined) return void response.destroy();
    this.#bounds.gate.note(requestCost);
    const { url = "", headers } = request;
    const [path = ""] = url.split("?", 1);
    const method = this.#methods.get(path.replace(prefix, "/v3/"));
    this.#count(request, response, method);
    let caller: HttpCaller;
    try {
      caller = new HttpCaller(request, response, client, this.#bounds);
    } catch (error) {
      return fail(response, error);
    }
    // The answer to a pipelined request waits for the earlier ones, so only a close frees it.
    const isPipelined = response.socket === null;
    const cut = (): void => void (isPipelined ? request.socket : response).destroy();
    const bytes = exchangeBytes + url.length + 2 * headBytesOf(headers);
    const charge = new OpenCalls(caller.flow, cut).begin(method, bytes);
    if (charge === undefined)
      return isPipelined ? cut() : fail(response, refusal("tooManyRequests"));
    response.once("close", () => charge.release());
    const window = client instanceof ClientConnection ? client.window : undefined;
    const serve = (): void =>
      this.#serve(path, method, { request, response, caller, charge, window });
    if (isPipelined) this.#behindOthers(request.socket, response, serve);
    else serve();
  }

  #serve(path: string, method: Method | undefined, given: Omit<Exchange, "method" | "unread">) {
    const { request, response, caller } = given;
    if (caller.isGone()) return fail(response, deadlineExceeded());
    const page = Object.hasOwn(this.#pages, path) ? this.#pages[path] : undefined;
    if (page !== undefined) return void show(page, path, given).catch((it) => fail(response, it));
    if (method === undefined) return send(response, 404, text, "404 page not found\n");
    if (request.method !== "POST") return send(response, 405, text, "Method Not Allowed\n");
    const stream = this.#handlers.streams.get(method.path);
    const unread = new UnreadInput(request, new InputAccount(caller.flow));
    const exchange = { ...given, method, unread };
    if (stream !== undefined) return stream(new HttpStream(exchange, this.#bounds.gate) as never);
    this.#answer(exchange).catch((error) => fail(response, error));
  }

  async #answer(exchange: Exchange): Promise<void> {
    const { response, method, caller, charge } = exchange;
    const handler = this.#handlers.unary.get(method.path);
    if (handler === undefined) {
      throw new EtcdError(StatusCode.UNIMPLEMENTED, `${method.path} is not supported by this door`);
    }
    const body = await bodyOf(exchange);
    const given = await charged(exchange, body.byteLength, () => {
      const message = fromJson(method.request, body.toString() || "{}", charge);
      return handler(message as never, caller) as object;
    });
    const answer = decoded(method, given);
    if (largeBytesOf(answer, keyCostBytes) < largeMessageBytes) {
      const small = toJson(method.response, answer);
      charge.answer(method, uncounted(caller, small.length));
      return send(response, 200, json, small);
    }
    if (given instanceof Encoded) {
      const memory = memoryOf(caller);
      memory.hold(memory.bytes() + largeBytesOf(answer, keyHeapBytes));
    }
    charge.answer(method, uncounted(caller, 2 * stepLength));
    download(exchange, toJsonPieces(method.response, answer));
  }

  /** Serves a request once all earlier ones on its connection are answered, as in etcd. */
  #behindOthers(socket: Duplex, response: http.ServerResponse, serve: () => void): void {
    const waiting = this.#pipelined.get(socket) ?? new Set();
    // Node.js tells only the response that has the socket of its end.
    if (!this.#pipelined.has(socket))
      socket.once("close", () => waiting.forEach((each) => each.emit("close")));
    this.#pipelined.set(socket, waiting.add(response));
    response.once("socket", () => waiting.delete(response) && queueMicrotask(serve));
  }
}

/** Runs a request's work in its store's turn, unless its client has left by then. */
async function charged<T>(
  { response, caller, charge }: Pick<Exchange, "response" | "caller" | "charge">,
  bytes: number,
  work: () => T,
): Promise<Awaited<T>> {
  charge.beginWork(bytes);
  try {
    return await admitted(caller, bytes, () => {
      if (response.destroyed || caller.isGone()) throw refusal("timeout");
      return work();
    });
  } catch (error) {
    throw caller.isGone() ? deadlineExceeded() : error;
  } finally {
    charge.release();
  }
}

async function show(page: Page, path: string, given: Omit<Exchange, "method" | "unread">) {
  const query = new URLSearchParams(given.request.url?.slice(path.length));
  const { status, type, text: body } = await charged(given, 0, () => page(query));
  given.charge.answer(undefined, body.length);
  send(given.response, status, type, body);
}

/** Reads the body of a request. Never settles if the client disconnects before it is complete. */
function bodyOf({ request, response, unread, caller, window }: Exchange): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  return new Promise((resolve, reject) => {
    request.on("data", (chunk: Buffer) => {
      const wasSmall = bytes < largeMessageBytes;
      bytes += chunk.byteLength;
      if (bytes > jsonBytesMax) chunks.length = 0;
      else chunks.push(chunk);
      unread.keep(bytes > jsonBytesMax ? 0 : bytes);
      if (bytes > jsonBytesMax) return reject(refusal("requestTooLarge"));
      if (!wasSmall) window?.arrived(chunk.byteLength);
      if (!wasSmall || bytes < largeMessageBytes) return;
      const announced = Number(request.headers["content-length"] ?? requestBytesMax);
      admitBody(caller.flow, request, Math.min(announced, jsonBytesMax), response);
    });
    request.on("end", () => {
      unread.keep(0);
      resolve(Buffer.concat(chunks.splice(0)));
    });
  });
}

/** Writes a large response piece by piece as the client reads it, and then ends the response. */
function download({ response, caller }: Exchange, pieces: Iterator<string, undefined>): void {
  const step = (): void => {
    if (response.destroyed || response.writableEnded) return;
    if (!response.headersSent) response.writeHead(200, { "content-type": json });
    let part = "";
    while (part.length < stepLength) {
      const { value } = pieces.next();
      if (value === undefined) return void response.end(part);
      part += value;
    }
    if (response.write(part)) next();
    else response.once("drain", next);
  };
  const next = (): void => void caller.flow.run(stepLength, step);
  next();
}

/** A stream over HTTP/1.1, in which each response is a line of JSON. */
class HttpStream implements StreamCall<object, object> {
  readonly caller: Caller;
  readonly #request: http.IncomingMessage;
  readonly #response: http.ServerResponse;
  readonly #method: Method;
  readonly #counted: UnreadInput;
  readonly #input: StreamInput;
  readonly #lines: ResponseLines;
  readonly #charge: OpenCall;
  readonly #gate: ReadGate;
  readonly #values = new JsonValues();
  #delivered = 0;

  constructor({ request, response, method, caller, unread, charge }: Exchange, gate: ReadGate) {
    this.#gate = gate;
    this.#charge = charge;
    this.#counted = unread;
    this.caller = caller;
    caller.endStream = (error) => this.end(error);
    this.#input = new StreamInput(this, method, { stream: request, isFull: () => false });
    this.#lines = new ResponseLines(response, caller);
    this.#request = request;
    this.#response = response;
    this.#method = method;
  }

  listen(listener: StreamListener<object>): void {
    const request = this.#request;
    request.setEncoding("utf8");
    request.on("data", (chunk: string) => {
      if (this.#lines.isEnded) return;
      try {
        this.#take(listener, this.#values.add(chunk));
      } catch (error) {
        this.#values.end();
        this.#fail(error);
      }
      this.#counted.keep(this.#values.length);
    });
    request.on("end", () => {
      this.#take(listener, this.#values.end());
      // Queue the end of the stream behind the requests that are awaiting admission.
      this.#input.add(0, () => listener.onEnd());
    });
    this.#lines.onDrain = () => listener.onDrain?.();
    this.#response.on("close", () => listener.onClose());
  }

  send(given: object): boolean {
    // A write after the response has ended would cause an uncaught error.
    if (this.#lines.isEnded) return true;
    this.#begin();
    const method = this.#method;
    const bytes = given instanceof Encoded ? lengthOf(given.parts) : sizeOfAnswer(given);
    const hasRoom = this.#lines.add({ bytes, text: () => lineOf(method, decoded(method, given)) });
    if (this.#delivered !== 1 || bytes > noticeBytesMax) return hasRoom;
    const message = decoded(method, given);
    // Patroni overlooks the compaction of its only watch, and would wait for ever.
    const { compact_revision: compacted } = message as { readonly compact_revision?: Int64 };
    if (numberOf(compacted) > 0) this.end();
    return hasRoom;
  }

  end(error?: Error): void {
    if (this.#lines.isEnded) return;
    if (error !== undefined && !this.#response.headersSent) return fail(this.#response, error);
    this.#begin();
    if (error === undefined) return this.#lines.end("");
    const { code, message } = statusOf(error);
    errorCodes.set(this.#response, code);
    const status = httpStatus.get(code) ?? 500;
    const told = { grpc_code: code, http_code: status, message, http_status: nameOf(status) };
    this.#lines.end(`${JSON.stringify({ error: told })}\n`);
  }

  #begin(): void {
    if (!this.#response.headersSent) this.#response.writeHead(200, { "content-type": json });
  }

  /** Queues requests, each of which is parsed in its own turn. */
  #take(listener: StreamListener<object>, requests: readonly string[]): void {
    this.#gate.note(requests.length * requestCost);
    for (const request of requests)
      this.#input.add(request.length, () => this.#deliver(listener, request));
  }

  #deliver(listener: StreamListener<object>, request: string): void {
    if (this.#lines.isEnded) return;
    this.#delivered += 1;
    try {
      if (!this.#method.isRequestStream) this.#charge.keep(request.length);
      listener.onMessage(fromJson(this.#method.request, request));
    } catch (error) {
      this.#fail(error);
    }
  }

  /** On streams, etcd does not report whether the client or the server is at fault. */
  #fail(error: unknown): void {
    this.end(new EtcdError(StatusCode.UNKNOWN, (error as Error).message, { cause: error }));
  }
}

/** The caller of a gateway request. It is a class for the same reason as `UnreadInput`. */
class HttpCaller extends CallEnd implements Caller {
  readonly way = "etcd-json";
  readonly flow: Flow;
  readonly address: string;
  readonly token: string;
  readonly traceparent: string;
  readonly certified: string;
  readonly identities: readonly string[];
  readonly requiresLeader: boolean;
  readonly #response: http.ServerResponse;
  /** Ends a call whose responses are a stream. */
  endStream: ((error: Error) => void) | undefined;

  /** @throws {EtcdError} if the request's timeout is malformed. */
  constructor(
    { headers }: http.IncomingMessage,
    response: http.ServerResponse,
    client: Client,
    { admission, clock }: GatedBounds,
  ) {
    super(clock, timeoutMsOf(headers["grpc-timeout"], StatusCode.INVALID_ARGUMENT, 19));
    this.#response = response;
    this.flow = admission.flow(this);
    this.address = client.address;
    this.certified = client.certified;
    this.identities = client.identities;
    this.token = String(headers.authorization ?? headers["grpc-metadata-token"] ?? "");
    this.traceparent = String(headers["traceparent"] ?? "");
    this.requiresLeader = headers["grpc-metadata-hasleader"] === "true";
    response.once("close", () => this.leave());
  }

  cut(): void {
    this.#response.destroy();
  }

  protected expire(error: EtcdError): void {
    if (this.#response.headersSent) return this.endStream?.(error);
    fail(this.#response, error);
    this.leave();
  }
}

function lineOf({ response }: Method, message: object): string {
  const isLarge = largeBytesOf(message) > 0;
  const result = isLarge
    ? [...toJsonPieces(response, message)].join("")
    : toJson(response, message);
  return `{"result":${result}}\n`;
}

function decoded({ response }: Method, answer: object): object {
  return answer instanceof Encoded ? response.decode(Buffer.concat(answer.parts)) : answer;
}

/** The gRPC codes of the responses that carry an error. */
const errorCodes = new WeakMap<http.ServerResponse, number>();

function sentCodeOf(response: http.ServerResponse): number | undefined {
  // Node.js ends a stream of HTTP/2 itself when the client cancels it.
  const isWhole =
    response.writableEnded &&
    !(response instanceof http2.Http2ServerResponse && response.stream.aborted);
  return errorCodes.get(response) ?? (isWhole ? StatusCode.OK : undefined);
}

function fail(response: http.ServerResponse, error: unknown): void {
  const { code, message } = statusOf(error);
  errorCodes.set(response, code);
  const body = JSON.stringify({ error: message, message, code });
  send(response, httpStatus.get(code) ?? 500, json, body);
}

function nameOf(status: number): string {
  return http.STATUS_CODES[status] ?? "";
}

function send(response: http.ServerResponse, status: number, type: string, body: string): void {
  if (response.headersSent || response.destroyed) return;
  const length = Buffer.byteLength(body);
  response.writeHead(status, { "content-type": type, "content-length": length }).end(body);
}
