import { once } from "node:events";
import {
  createServer,
  type IncomingMessage,
  request,
  type Server,
  type ServerResponse,
} from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

import type { KeyPair } from "@meridian/security";

/** A refusal of S3. */
export interface Refusal {
  readonly status: number;
  readonly code: string;
}

/** Stands before an S3 server. It takes a whole request, and then passes it on. */
export class Relay implements Disposable {
  /** Decides on each request. Without a refusal, it goes to the server. */
  judge: (method: string, url: URL) => Refusal | undefined = () => undefined;
  /** Sends each request that was answered with 504, which a gateway may still deliver. */
  readonly held: (() => Promise<unknown>)[] = [];
  readonly #target: string;
  readonly #scheme: string;
  readonly #server: Server;

  constructor(target: string, tls?: KeyPair) {
    this.#target = target;
    this.#scheme = tls ? "https" : "http";
    this.#server = tls ? createTlsServer({ cert: tls.certificate, key: tls.key }) : createServer();
    this.#server.on("request", (asked, response) => {
      this.#handle(asked, response).catch(() => response.destroy());
    });
  }

  /** Starts to listen, and returns its URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `${this.#scheme}://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  async #handle(asked: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "", url = "", headers } = asked;
    const body = await buffer(asked);
    const pass = async (): Promise<IncomingMessage> => {
      const passed = request(this.#target + url, { method, headers }).end(body);
      return ((await once(passed, "response")) as [IncomingMessage])[0];
    };
    const refusal = this.judge(method, new URL(this.#target + url));
    if (refusal === undefined) {
      const answer = await pass();
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
      return;
    }
    if (refusal.status === 504) this.held.push(async () => await buffer(await pass()));
    response.writeHead(refusal.status).end(`<Error><Code>${refusal.code}</Code></Error>`);
  }
}
