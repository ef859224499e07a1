import {
  connect as connectHttp2,
  type ClientHttp2Session,
  type IncomingHttpHeaders,
} from "node:http2";
import { request } from "node:https";
import { connect, type TLSSocket } from "node:tls";
import type { Tls } from "@meridian/transport";

/** What one call has received so far. */
export interface Exchange {
  /** The bytes of its answers, one character each, and its error message. */
  text: string;
  isOver: boolean;
}

/** A team's program, which keeps everything that any port on loopback sends it. */
export class Tenant implements Disposable {
  readonly exchanges = new Map<string, Exchange>();
  readonly #tls: { readonly ca: Buffer; readonly cert: Buffer; readonly key: Buffer };
  readonly #sessions = new Map<number, ClientHttp2Session>();
  readonly #open: { destroy(): unknown }[] = [];

  constructor({ authority, certificate, key }: Tls) {
    this.#tls = { ca: authority, cert: certificate, key };
  }

  /** Sends one gRPC message. A stream stays open. */
  grpc(port: number, path: string, message: Uint8Array, isStream: boolean): Exchange {
    const exchange = this.#begin(`${port} ${path}`);
    const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
    const stream = this.#sessionAt(port).request({ ...head, te: "trailers" });
    const onStatus = ({ "grpc-status": code, "grpc-message": text }: IncomingHttpHeaders): void => {
      if (code === undefined) return;
      exchange.text += ` status ${String(code)} ${decodeURIComponent(String(text))}`;
      exchange.isOver = true;
    };
    this.#listen(stream.on("response", onStatus).on("trailers", onStatus), exchange);
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    stream.write(Buffer.concat([prefix, message]));
    if (!isStream) stream.end();
    return exchange;
  }

  /** Gets a page, or posts JSON. */
  http(port: number, path: string, body?: object): Exchange {
    const exchange = this.#begin(`${port} ${path}`);
    const options = { ...this.#tls, ALPNProtocols: ["http/1.1"], agent: false };
    const call = request({ ...options, host: "127.0.0.1", port, path, method: body && "POST" });
    call.on("response", (response) => this.#listen(response, exchange));
    call.on("error", () => (exchange.isOver = true)).end(JSON.stringify(body));
    this.#open.push(call);
    return exchange;
  }

  socket(port: number): TLSSocket {
    const socket = connect({ ...this.#tls, host: "127.0.0.1", port });
    this.#listen(socket, this.#begin(`${port} socket`));
    this.#open.push(socket);
    return socket;
  }

  /** The calls that have received a text, as it is or in a base64 string. */
  saw(wanted: string): readonly string[] {
    const decoded = (text: string): string =>
      text.replaceAll(/"([\w+/=]+)"/g, (_, it: string) => Buffer.from(it, "base64").toString());
    const all = [...this.exchanges];
    return all.filter(([, { text }]) => (text + decoded(text)).includes(wanted)).map(([it]) => it);
  }

  [Symbol.dispose](): void {
    for (const each of this.#open) each.destroy();
  }

  #sessionAt(port: number): ClientHttp2Session {
    const known = this.#sessions.get(port);
    if (known !== undefined && !known.closed && !known.destroyed) return known;
    // Each of its streams reports the error too.
    const session = connectHttp2(`https://127.0.0.1:${port}`, this.#tls).on("error", () => {});
    this.#sessions.set(port, session);
    this.#open.push(session);
    return session;
  }

  #begin(name: string): Exchange {
    const exchange = { text: "", isOver: false };
    this.exchanges.set(`${this.exchanges.size} ${name}`, exchange);
    return exchange;
  }

  #listen(source: NodeJS.EventEmitter, exchange: Exchange): void {
    source.on("data", (chunk: Buffer) => (exchange.text += chunk.toString("latin1")));
    source.on("error", ({ message }: Error) => (exchange.text += message));
    source.on("close", () => (exchange.isOver = true));
  }
}
