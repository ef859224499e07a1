import http2 from "node:http2";
import { frameOf } from "@meridian/transport";
import { loadMethods, type Method } from "../../../src/etcd/protocol/protocol.ts";
import { FrameReader } from "../../../src/etcd/server/frames.ts";

const methods = loadMethods();
const json = { longs: String, enums: String, bytes: String, defaults: false };

/** A server's response: a message as plain values, or an error code and its text. */
export type Answer =
  | { readonly ok: true; readonly message: Record<string, unknown> }
  | { readonly ok: false; readonly code: number; readonly text: string };

/** A bidirectional message stream. */
export interface Exchange {
  /** The messages received so far. */
  readonly messages: readonly Record<string, unknown>[];
  /** The stream's final status message, or undefined while it is open. */
  readonly ending: string | undefined;
  send(message: object): void;
  close(): void;
}

/** A minimal etcd protocol client for any server, without the official client's conveniences. */
export class RawClient {
  readonly #session: http2.ClientHttp2Session;
  readonly #metadata: object;

  constructor(address: string, metadata: object = {}, tls?: http2.SecureClientSessionOptions) {
    this.#metadata = metadata;
    this.#session = http2.connect(`${tls ? "https" : "http"}://${address}`, {
      maxSessionMemory: 100,
      ...tls,
    });
    this.#session.on("error", () => undefined);
  }

  /** Makes a unary call. `name` has the form `KV/Range`. */
  async call(name: string, request: object, token = ""): Promise<Answer> {
    const { method, stream } = this.#open(name, token);
    stream.end(encode(method, request));
    let status: http2.IncomingHttpHeaders = {};
    stream.on("response", (head) => (status = { ...status, ...head }));
    stream.on("trailers", (trailers) => (status = { ...status, ...trailers }));
    const reader = new FrameReader(2 ** 30);
    const messages: Buffer[] = [];
    for await (const chunk of stream) messages.push(...reader.add(chunk as Buffer));
    const code = Number(status["grpc-status"] ?? 2);
    const text = decodeURIComponent(String(status["grpc-message"] ?? ""));
    if (code !== 0 || messages[0] === undefined) return { ok: false, code, text };
    return { ok: true, message: plain(method, messages[0]) };
  }

  /** Opens a stream. `name` has the form `Watch/Watch`. */
  exchange(name: string, token = ""): Exchange {
    const { method, stream } = this.#open(name, token);
    const messages: Record<string, unknown>[] = [];
    const reader = new FrameReader(2 ** 30);
    stream.on("error", () => undefined);
    stream.on("data", (chunk: Buffer) => {
      for (const message of reader.add(chunk)) messages.push(plain(method, message));
    });
    let ending: string | undefined;
    stream.on(
      "trailers",
      (trailers) => (ending = decodeURIComponent(String(trailers["grpc-message"] ?? ""))),
    );
    // A server may end a stream with its first headers.
    stream.on("response", (head) => {
      if (head["grpc-status"]) ending = decodeURIComponent(String(head["grpc-message"]));
    });
    stream.on("close", () => (ending ??= ""));
    return {
      messages,
      get ending() {
        return ending;
      },
      send: (message) => void stream.write(encode(method, message)),
      close: () => stream.close(),
    };
  }

  close(): void {
    // Node 20 corrupts its memory if a client's session is destroyed in its own callback.
    setImmediate(() => this.#session.destroy());
  }

  #open(name: string, token: string): { method: Method; stream: http2.ClientHttp2Stream } {
    const method = methods.get(name.includes(".") ? `/${name}` : `/etcdserverpb.${name}`);
    if (method === undefined) throw new Error(`there is no method ${name}`);
    const credentials = token === "" ? {} : { token };
    const head = {
      "content-type": "application/grpc",
      te: "trailers",
      ...this.#metadata,
      ...credentials,
    };
    const stream = this.#session.request({ ":method": "POST", ":path": method.path, ...head });
    return { method, stream };
  }
}

function encode({ request }: Method, message: object): Buffer {
  return frameOf(request.encode(request.fromObject(message)).finish());
}

function plain({ response }: Method, bytes: Buffer): Record<string, unknown> {
  return response.toObject(response.decode(bytes), json);
}
