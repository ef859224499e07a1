import type { IncomingMessage, ServerResponse } from "node:http";
import { type BulkWork, CallPace } from "@meridian/transport";
import { refusal } from "../protocol/status.ts";

/** Requests that may wait behind another on one connection. Node reads all that are sent. */
const pipelinedMax = 64;
/** Text that is written in one step of bulk work. */
const stepLength = 64 * 1024;

/** The requests of one host. */
interface Host {
  readonly pace: CallPace;
  open: number;
}

/**
 * Paces the requests of the JSON gateway. A client of HTTP/1.1 opens a connection for each parallel
 * request, so all connections of one host count as one client.
 */
export class GatewayClients {
  readonly #bulk: BulkWork;
  /** Hosts with open requests. */
  readonly #hosts = new Map<string, Host>();
  /** Number of requests that wait behind another, by connection. */
  readonly #pipelined = new WeakMap<object, number>();

  constructor(bulk: BulkWork) {
    this.#bulk = bulk;
  }

  /**
   * Resolves when the requests before this one on its connection are answered, as at etcd. Never
   * settles if the connection ends before.
   * @throws {EtcdError} when too many wait.
   */
  async behindOthers({ socket }: IncomingMessage, response: ServerResponse): Promise<void> {
    const waiting = (): number => this.#pipelined.get(socket) ?? 0;
    if (waiting() >= pipelinedMax) throw refusal("tooManyRequests");
    this.#pipelined.set(socket, waiting() + 1);
    await new Promise((resolve) => response.once("socket", resolve));
    this.#pipelined.set(socket, waiting() - 1);
  }

  /** Counts a request until its response closes. */
  begin(address: string, response: ServerResponse): PacedRequest {
    const host = this.#hosts.get(address) ?? { pace: new CallPace(this.#bulk), open: 0 };
    this.#hosts.set(address, host);
    host.open += 1;
    response.once("close", () => {
      host.open -= 1;
      if (host.open === 0) this.#hosts.delete(address);
    });
    return new PacedRequest(this.#bulk, host, response);
  }
}

/** The turns of one request. */
export class PacedRequest {
  readonly #bulk: BulkWork;
  readonly #host: Host;
  readonly #response: ServerResponse;

  constructor(bulk: BulkWork, host: Host, response: ServerResponse) {
    this.#bulk = bulk;
    this.#host = host;
    this.#response = response;
  }

  /** Resolves when a small request may start. */
  turn(): Promise<void> {
    return new Promise((resolve) => this.#host.pace.start(this.#host.open, resolve));
  }

  /** Resolves when a large request may be read. */
  upload(bytes: number): Promise<void> {
    const { pace } = this.#host;
    pace.load.noteBulk();
    return new Promise((resolve) => {
      const slot = this.#bulk.uploads.take({ begin: () => pace.later(resolve, bytes) });
      this.#response.once("close", () => slot.release());
    });
  }

  /** Writes the pieces of a large answer as the client takes them, and ends the response. */
  download(pieces: Iterator<string, undefined>): void {
    const response = this.#response;
    const step = (): void => {
      if (response.destroyed) return;
      let text = "";
      while (text.length < stepLength) {
        const { value } = pieces.next();
        if (value === undefined) return void response.end(text);
        text += value;
      }
      if (response.write(text)) next();
      else response.once("drain", next);
    };
    const next = (): void => this.#host.pace.later(step, stepLength);
    next();
  }
}
