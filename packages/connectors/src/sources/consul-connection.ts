import { Agent as HttpAgent, request as httpRequest } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { Socket } from "node:net";

import type { SourcePlace } from "./source-place.ts";

const answerMsMax = 10_000;
const answerBytesMax = 256 << 20;

/** A response from a Consul agent. */
export interface ConsulAnswer {
  readonly status: number;
  /** Consul's index for the requested data, or 0 if the response has none. */
  readonly index: number;
  readonly body: Buffer;
}

/** A request to a Consul agent. */
export interface ConsulRequest {
  readonly method?: "GET" | "PUT";
  readonly body?: string;
  /** Wait time of a blocking query, added to the response timeout. */
  readonly waitMs?: number;
}

/** The connections to the HTTP API of a Consul agent. */
export class ConsulConnection implements Disposable {
  readonly #place: SourcePlace;
  readonly #agent: HttpAgent;
  readonly #closing = new AbortController();

  constructor(place: SourcePlace) {
    this.#place = place;
    const { tls } = place;
    const settings = { keepAlive: true, maxSockets: 32 };
    this.#agent = tls === undefined ? new HttpAgent(settings) : new HttpsAgent(settings);
  }

  /**
   * Sends a request to the agent.
   * @throws {Error} if the agent is unreachable or returns an error other than 404 or 409.
   */
  async ask(path: string, asked: ConsulRequest = {}): Promise<ConsulAnswer> {
    const answer = await this.#ask(path, asked);
    // Consul returns 409 for a transaction whose checks fail.
    if (answer.status < 400 || answer.status === 404 || answer.status === 409) return answer;
    const words = answer.body.toString().trim();
    throw new Error(words === "" ? `the Consul agent answers ${answer.status}` : words);
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
    this.#agent.destroy();
  }

  #ask(path: string, { method = "GET", body, waitMs = 0 }: ConsulRequest): Promise<ConsulAnswer> {
    const { host, port, auth, tls } = this.#place;
    const headers = auth === undefined ? {} : { "x-consul-token": auth };
    const [agent, signal] = [this.#agent, this.#closing.signal];
    const options = { host, port, method, path, headers, agent, signal, ...tls };
    return new Promise((resolve, reject) => {
      const fail = (cause: Error): void => {
        const reason = signal.aborted
          ? "the connection was closed"
          : "no Consul agent answers there";
        reject(new Error(reason, { cause }));
      };
      const call = tls === undefined ? httpRequest : httpsRequest;
      const request = call(options, (response) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        response.on("error", fail);
        response.on("data", (chunk: Buffer) => {
          bytes += chunk.byteLength;
          if (bytes > answerBytesMax) response.destroy(new Error("the answer is too long"));
          else chunks.push(chunk);
        });
        response.on("end", () => {
          const { statusCode: status = 0 } = response;
          const index = Number(response.headers["x-consul-index"] ?? 0);
          resolve({ status, index, body: Buffer.concat(chunks) });
        });
      });
      request.on("error", fail);
      request.setTimeout(answerMsMax + waitMs, () => request.destroy(new Error("no answer")));
      request.on("socket", (socket: Socket) => void socket.setNoDelay(true));
      request.end(body);
    });
  }
}
