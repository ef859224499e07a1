import http from "node:http";
import http2 from "node:http2";
import type { Duplex } from "node:stream";
import {
  type AdmissionControl,
  admitBody,
  type Flow,
  InputAccount,
  largeMessageBytes,
} from "@meridian/transport";
import { type Int64, numberOf } from "../protocol/integers.ts";
import type { Method } from "../protocol/protocol.ts";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import {
  admitted,
  type Caller,
  Encoded,
  type Handlers,
  memoryOf,
  type StreamCall,
  type StreamListener,
} from "./call.ts";
import type { Client } from "./client.ts";
import type { PortBounds } from "./client-connection.ts";
import { requestBytesMax, statusOf } from "./grpc.ts";
import { allFromJson, fromJson, toJson, toJsonPieces } from "./json.ts";
import { keyCostBytes, keyHeapBytes, largeBytesOf } from "./large-values.ts";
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
/** Maximum pipelined requests per connection. Node.js itself imposes no limit. */
const pipelinedMax = 64;
/** Number of characters generated per step of a large response. */
const stepLength = 64 * 1024;

/**
 * One HTTP request. HTTP/1.1 clients open a connection for each parallel request, so each request
 * has its own flow.
 */
interface Exchange {
  readonly request: http.IncomingMessage;
  readonly response: http.ServerResponse;
  readonly method: Method;
  readonly caller: Caller;
  readonly unread: UnreadInput;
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
  readonly #bounds: PortBounds;
  /** Number of pipelined requests waiting on each connection. */
  readonly #pipelined = new WeakMap<object, number>();
  /** The clients, by connection or by HTTP/2 stream. */
  readonly #clients = new WeakMap<object, Client>();
  /** The HTTP/2 server, used only for streams passed to `adoptStream`. */
  readonly #streams: http2.Http2Server;

  constructor(
    methods: ReadonlyMap<string, Method>,
    handlers: Handlers,
    bounds: PortBounds,
    pages: Pages,
  ) {
    this.#bounds = bounds;
    const byPath = [...methods.values()].map((method) => [method.httpPath, method] as const);
    this.#methods = new Map(byPath);
    this.#handlers = handlers;
    this.#pages = pages;
    this.#server = http.createServer({ requestTimeout: 0 }, (request, response) => {
      this.#accept(request, response, request.socket);
    });
    this.#streams = http2.createServer((request, response) => {
      // Node.js gives both objects the same methods as their HTTP/1.1 counterparts.
      const [asked, answer] = [request, response] as unknown[];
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
  }

  #accept(request: http.IncomingMessage, response: http.ServerResponse, carrier: object): void {
    const client = this.#clients.get(carrier);
    if (client === undefined) return void response.destroy();
    const { url = "" } = request;
    const [path = ""] = url.split("?", 1);
    const page = this.#pages[path];
    if (page !== undefined) {
      const query = new URLSearchParams(url.slice(path.length));
      return void this.#show(page, query, { request, response }).catch((error) =>
        fail(response, error),
      );
    }
    const method = this.#methods.get(path.replace(prefix, "/v3/"));
    if (method === undefined) return send(response, 404, text, "404 page not found\n");
    if (request.method !== "POST") return send(response, 405, text, "Method Not Allowed\n");
    const stream = this.#handlers.streams.get(method.path);
    const caller = new HttpCaller(request, response, client, this.#bounds.admission);
    const unread = new UnreadInput(request, new InputAccount(caller.flow));
    const exchange = { request, response, method, caller, unread };
    if (stream !== undefined) return stream(new HttpStream(exchange) as never);
    this.#answer(exchange).catch((error) => fail(response, error));
  }

  async #show(
    page: Page,
    query: URLSearchParams,
    exchange: Pick<Exchange, "request" | "response">,
  ): Promise<void> {
    const { response } = exchange;
    if (response.socket === null) await this.#behindOthers(exchange);
    const { status, type, text: body } = await page(query);
    send(response, status, type, body);
  }

  async #answer(exchange: Exchange): Promise<void> {
    const { response, method, caller } = exchange;
    const handler = this.#handlers.unary.get(method.path);
    if (handler === undefined) {
      throw new EtcdError(StatusCode.UNIMPLEMENTED, `${method.path} is not supported by this door`);
    }
    if (response.socket === null) await this.#behindOthers(exchange);
    const body = await bodyOf(exchange);
    const given = await admitted(caller, body.byteLength, () => {
      const message = fromJson(method.request, body.toString() || "{}");
      return handler(message as never, caller) as object;
    });
    const answer = decoded(method, given);
    const isSmall = largeBytesOf(answer, keyCostBytes) < largeMessageBytes;
    if (isSmall) return send(response, 200, json, toJson(method.response, answer));
    if (given instanceof Encoded) {
      const memory = memoryOf(caller);
      memory.hold(memory.bytes() + largeBytesOf(answer, keyHeapBytes));
    }
    download(exchange, toJsonPieces(method.response, answer));
  }

  /**
   * Resolves once all earlier requests on the connection are answered, as in etcd. Never settles if
   * the connection closes first.
   * @throws {EtcdError} if too many requests are waiting.
   */
  async #behindOthers({
    request,
    response,
  }: Pick<Exchange, "request" | "response">): Promise<void> {
    const { socket } = request;
    const waiting = (): number => this.#pipelined.get(socket) ?? 0;
    if (waiting() >= pipelinedMax) throw refusal("tooManyRequests");
    this.#pipelined.set(socket, waiting() + 1);
    await new Promise((resolve) => response.once("socket", resolve));
    this.#pipelined.set(socket, waiting() - 1);
  }
}

/** Reads the body of a request. Never settles if the client disconnects before it is complete. */
function bodyOf({ request, response, unread, caller }: Exchange): Promise<Buffer> {
  const bytesMax = 2 * requestBytesMax;
  const chunks: Buffer[] = [];
  let bytes = 0;
  return new Promise((resolve, reject) => {
    request.on("data", (chunk: Buffer) => {
      const wasSmall = bytes < largeMessageBytes;
      bytes += chunk.byteLength;
      if (bytes > bytesMax) chunks.length = 0;
      else chunks.push(chunk);
      unread.keep(bytes > bytesMax ? 0 : bytes);
      if (bytes > bytesMax) return reject(refusal("requestTooLarge"));
      if (!wasSmall || bytes < largeMessageBytes) return;
      const announced = Number(request.headers["content-length"] ?? requestBytesMax);
      admitBody(caller.flow, request, Math.min(announced, bytesMax), response);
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
    if (response.destroyed) return;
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
  #unread = "";
  #isClosed = false;
  #delivered = 0;

  constructor({ request, response, method, caller, unread }: Exchange) {
    this.#counted = unread;
    this.#input = new StreamInput(caller.flow, request, method, () => false);
    this.#request = request;
    this.#response = response;
    this.#method = method;
    this.caller = caller;
  }

  listen(listener: StreamListener<object>): void {
    const request = this.#request;
    request.setEncoding("utf8");
    request.on("data", (chunk: string) => {
      this.#unread += chunk;
      this.#take(listener, false);
      this.#counted.keep(this.#unread.length);
    });
    request.on("end", () => {
      this.#take(listener, true);
      // Queue the end of the stream behind the requests that are awaiting admission.
      this.#input.add(0, () => listener.onEnd());
    });
    this.#response.on("drain", () => listener.onDrain?.());
    this.#response.on("close", () => {
      this.#isClosed = true;
      listener.onClose();
    });
  }

  send(given: object): boolean {
    // A write after the response has ended would cause an uncaught error.
    if (this.#response.writableEnded) return true;
    this.#begin();
    const { response } = this.#method;
    const message = decoded(this.#method, given);
    const isLarge = largeBytesOf(message) > 0;
    const result = isLarge
      ? [...toJsonPieces(response, message)].join("")
      : toJson(response, message);
    const hasRoom = this.#response.write(`{"result":${result}}\n`);
    // Patroni overlooks the compaction of its only watch, and would wait for ever.
    const { compact_revision: compacted } = message as { readonly compact_revision?: Int64 };
    if (this.#delivered === 1 && numberOf(compacted) > 0) this.end();
    return hasRoom;
  }

  end(error?: Error): void {
    if (this.#response.writableEnded) return;
    if (error !== undefined && !this.#response.headersSent) return fail(this.#response, error);
    this.#begin();
    if (error === undefined) return void this.#response.end();
    const { code, message } = statusOf(error);
    const status = httpStatus.get(code) ?? 500;
    const told = { grpc_code: code, http_code: status, message, http_status: nameOf(status) };
    this.#response.end(`${JSON.stringify({ error: told })}\n`);
  }

  #begin(): void {
    if (!this.#response.headersSent) this.#response.writeHead(200, { "content-type": json });
  }

  /** Processes the complete requests. */
  #take(listener: StreamListener<object>, isAll: boolean): void {
    const requests =
      this.#whole(this.#unread.length, isAll) ??
      this.#whole(this.#unread.lastIndexOf("\n") + 1, false) ??
      [];
    for (const request of requests) this.#input.add(0, () => this.#deliver(listener, request));
  }

  /**
   * Consumes the requests in the first `length` characters. Returns undefined if the last request
   * is incomplete.
   */
  #whole(length: number, isAll: boolean): readonly (() => object)[] | undefined {
    const head = this.#unread.slice(0, length);
    try {
      const requests = head.trim() === "" ? [] : allFromJson(this.#method.request, head);
      this.#unread = this.#unread.slice(length);
      return requests;
    } catch (error) {
      if (!isAll && length <= requestBytesMax * 2) return undefined;
      this.#fail(error);
      return [];
    }
  }

  #deliver(listener: StreamListener<object>, request: () => object): void {
    if (this.#isClosed || this.#response.writableEnded) return;
    this.#delivered += 1;
    try {
      listener.onMessage(request());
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
class HttpCaller implements Caller {
  readonly way = "etcd-json";
  readonly flow: Flow;
  readonly address: string;
  readonly token: string;
  readonly traceparent: string;
  readonly certified: string;
  readonly identities: readonly string[];
  readonly requiresLeader: boolean;
  readonly #response: http.ServerResponse;
  #gone: AbortController | undefined;
  #isGone = false;

  constructor(
    { headers }: http.IncomingMessage,
    response: http.ServerResponse,
    client: Client,
    admission: AdmissionControl,
  ) {
    this.#response = response;
    this.flow = admission.flow(this);
    this.address = client.address;
    this.certified = client.certified;
    this.identities = client.identities;
    this.token = String(headers.authorization ?? headers["grpc-metadata-token"] ?? "");
    this.traceparent = String(headers["traceparent"] ?? "");
    this.requiresLeader = headers["grpc-metadata-hasleader"] === "true";
    response.once("close", () => {
      this.#isGone = true;
      this.#gone?.abort();
    });
  }

  cut(): void {
    this.#response.destroy();
  }

  get signal(): AbortSignal {
    this.#gone ??= new AbortController();
    if (this.#isGone) this.#gone.abort();
    return this.#gone.signal;
  }
}

function decoded({ response }: Method, answer: object): object {
  return answer instanceof Encoded ? response.decode(Buffer.concat(answer.parts)) : answer;
}

function fail(response: http.ServerResponse, error: unknown): void {
  const { code, message } = statusOf(error);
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
