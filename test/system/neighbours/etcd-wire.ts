/** etcd's two protocols, for an offender that must control what it sends and reads. */
import http2 from "node:http2";
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Scene } from "./offence.ts";

type Field = readonly [number: number, value: number | string | Buffer];

/** A protobuf message. */
export function message(...fields: readonly Field[]): Buffer {
  return Buffer.concat(
    fields.flatMap(([number, value]) => {
      if (typeof value === "number") return Buffer.of(number * 8, ...varint(value));
      return [Buffer.of(number * 8 + 2, ...varint(Buffer.byteLength(value))), Buffer.from(value)];
    }),
  );
}

/** A message with its gRPC prefix. */
export function frame(...fields: readonly Field[]): Buffer {
  const [head, bytes] = [Buffer.alloc(5), message(...fields)];
  head.writeUInt32BE(bytes.byteLength, 1);
  return Buffer.concat([head, bytes]);
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];
}

/** The results of `count` calls. */
export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** A gRPC connection that reports every refusal. */
export class Line {
  isRefused = false;
  readonly #session: http2.ClientHttp2Session;
  readonly #refused: Scene["refused"];

  /** With a `windowBytes` of 0, the server can send no message. */
  constructor({ address, refused }: Scene, windowBytes = 65_535) {
    const settings = { initialWindowSize: windowBytes };
    this.#session = http2.connect(`http://${address}`, { maxSessionMemory: 2_000, settings });
    this.#session.on("error", () => undefined).on("close", () => this.#refused("closed"));
    this.#refused = (text) => ((this.isRefused = true), refused(text));
  }

  /** Opens a call, such as `KV/Range`. Undefined once the server has closed the connection. */
  open(name: string, metadata: object = {}): http2.ClientHttp2Stream | undefined {
    if (this.#session.destroyed || this.#session.closed) return undefined;
    const path = name.includes(".") ? `/${name}` : `/etcdserverpb.${name}`;
    const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
    const read = ({ "grpc-message": text }: http2.IncomingHttpHeaders): void => {
      if (text !== undefined) this.#refused(decodeURIComponent(String(text)));
    };
    const stream = this.#session.request({ ...head, ...metadata });
    stream.on("error", () => this.#refused("reset"));
    return stream
      .on("response", read)
      .on("trailers", read)
      .on("data", (chunk: Buffer) => {
        if (chunk.includes("too many requests")) this.#refused("too many requests");
      });
  }

  /** Resolves when a call has ended, however it has. */
  async call(name: string, request: Buffer): Promise<void> {
    const stream = this.open(name)?.end(request);
    if (stream !== undefined) await new Promise((resolve) => stream.once("close", resolve));
  }

  /** Takes up to `count` steps, and stops soon after the first refusal. */
  async untilRefused(count: number, step: (index: number) => unknown): Promise<void> {
    for (let index = 0; index < count && !this.isRefused; index += 1) {
      await step(index);
      await sleep(50);
    }
    for (let waits = 0; waits < 400 && !this.isRefused; waits += 1) await sleep(50);
  }
}

/** A request to the JSON gateway. */
export function post(path: string, body: string): string {
  return `POST /v3/${path} HTTP/1.1\r\nhost: door\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
}

/** An HTTP/1.1 connection that sends `text`, and reports every refusal. */
export function dial({ address, refused }: Scene, text: string): Socket {
  const [host = "", port] = address.split(":");
  const socket = connect({ host, port: Number(port) }).on("error", () => undefined);
  socket.on("close", () => refused("closed")).write(text);
  return socket.on("data", (chunk: Buffer) => {
    if (chunk.includes("too many requests")) refused("too many requests");
  });
}
