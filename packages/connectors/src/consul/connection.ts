import { Agent as HttpAgent, request as httpRequest } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { Socket } from "node:net";

import { proofMsMax, type ServerPlace } from "../source-place.ts";

/** Response timeout, not counting the wait time of a blocking query. */
export const answerMsMax = 10_000;
const answerBytesMax = 256 << 20;

/** A response from a Consul agent. */
export interface ConsulAnswer {
  readonly status: number;
  /** Consul's index for the requested data, or 0 if the response has none. */
  readonly index: number;
  readonly body: Buffer;
  /** Whether Consul reports that it omitted keys that the token may not read. */
  readonly isFiltered: boolean;
}

/** A request to a Consul agent. */
export interface ConsulRequest {
  readonly method?: "GET" | "PUT";
  readonly body?: string;
  /** Response timeout. */
  readonly withinMs?: number;
}

/** A client for the HTTP API of a Consul agent. */
export class ConsulConnection implements Disposable {
  readonly #place: ServerPlace;
  readonly #agent: HttpAgent;
  readonly #closing = new AbortController();

  private constructor(place: ServerPlace) {
    this.#place = place;
    const { tls } = place;
    const settings = { keepAlive: true, maxSockets: 32 };
    this.#agent = tls === undefined ? new HttpAgent(settings) : new HttpsAgent(settings);
  }

  /**
   * Connects, and verifies with a consistent read that the agent can reach a leader.
   * @throws {Error} if it cannot.
   */
  static async open(place: ServerPlace): Promise<ConsulConnection> {
    const connection = new ConsulConnection(place);
    try {
      // Unlike reading a single key, listing keys requires no permission.
      await connection.ask(`${keyUrl("meridian-backend/")}?keys&consistent`, {
        withinMs: proofMsMax,
      });
      return connection;
    } catch (error) {
      connection[Symbol.dispose]();
      throw error;
    }
  }

  /**
   * Sends a request to the agent.
   * @throws {Error} if the agent is unreachable or returns an error other than 404 or 409.
   */
  async ask(path: string, asked: ConsulRequest = {}): Promise<ConsulAnswer> {
    const answer = await this.#ask(path, asked);
    // Consul returns 409 for a transaction whose checks fail.
    if (answer.status < 300 || answer.status === 404 || answer.status === 409) return answer;
    // The body of a redirect is HTML.
    const words = answer.status < 400 ? "" : answer.body.toString().trim();
    const reason = words === "" ? `the Consul agent returned ${answer.status}` : words;
    const isAnonymous = answer.status === 403 && this.#place.auth === undefined;
    throw new Error(isAnonymous ? `${reason}: pass a token with --auth` : reason);
  }

  /** Whether Consul enforces ACLs. */
  async hasAcls(): Promise<boolean> {
    // Only an agent without ACLs responds with 401 here.
    return (await this.#ask("/v1/acl/token/self", {})).status !== 401;
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
    this.#agent.destroy();
  }

  #ask(path: string, asked: ConsulRequest): Promise<ConsulAnswer> {
    const { method = "GET", body, withinMs = answerMsMax } = asked;
    const { host, port, auth, tls } = this.#place;
    const headers = auth === undefined ? {} : { "x-consul-token": auth };
    const agent = this.#agent;
    const signal = this.#closing.signal;
    const options = { host, port, method, path, headers, agent, signal, ...tls };
    return new Promise((resolve, reject) => {
      const fail = (cause: Error): void => {
        const isOfTls = cause.message.includes("certificate");
        const reason = isOfTls
          ? `TLS handshake failed: ${cause.message}`
          : "no Consul agent is reachable at this address";
        reject(new Error(signal.aborted ? "the connection was closed" : reason, { cause }));
      };
      const call = tls === undefined ? httpRequest : httpsRequest;
      const request = call(options, (response) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        response.on("error", fail);
        response.on("data", (chunk: Buffer) => {
          bytes += chunk.byteLength;
          if (bytes > answerBytesMax) response.destroy(new Error("the response is too large"));
          else chunks.push(chunk);
        });
        response.on("end", () => {
          const { statusCode: status = 0 } = response;
          const index = Number(response.headers["x-consul-index"] ?? 0);
          const isFiltered = response.headers["x-consul-results-filtered-by-acls"] === "true";
          resolve({ status, index, isFiltered, body: Buffer.concat(chunks) });
        });
      });
      request.on("error", fail);
      request.setTimeout(withinMs, () => request.destroy(new Error("no response")));
      request.on("socket", (socket: Socket) => void socket.setNoDelay(true));
      request.end(body);
    });
  }
}

/** The URL path of a key. */
export function keyUrl(key: string): string {
  return `/v1/kv/${key.split("/").map(encodeURIComponent).join("/")}`;
}
