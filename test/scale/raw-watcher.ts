import { Buffer } from "node:buffer";
import {
  ClientFrame,
  CoordinationService,
  type Encodable,
  errorCodeName,
  type IPosition,
  type IRequest,
  type IServerFrame,
  ServerFrame,
  WatchKind,
} from "@meridian/wire";
import { GrpcConnection, type GrpcStream } from "./grpc-connection.ts";

const retryMs = 200;

/**
 * A watcher with its own connection, which reads only on demand. It tracks the values it has seen,
 * and resumes from its position whenever its watch or stream ends.
 */
export class RawWatcher {
  /** The last value received, and the number of values. */
  last = 0;
  count = 0;
  /** Number of values that did not directly follow the previous one. */
  gaps = 0;
  /** The error codes that ended the watch. */
  readonly ends: string[] = [];
  /** Number of streams that ended. */
  lost = 0;
  readonly #address: string;
  readonly #path: string;
  #reached: readonly IPosition[] = [];
  #connection: GrpcConnection | undefined;
  #stream: GrpcStream | undefined;
  #isReading = true;
  #isClosed = false;

  constructor(address: string, path: string) {
    this.#address = address;
    this.#path = path;
    this.#connect();
  }

  /** Pauses or resumes reading from the network. */
  set isReading(isReading: boolean) {
    this.#isReading = isReading;
    if (isReading) this.#stream?.resume();
    else this.#stream?.pause();
  }

  /** Whether the watch is active, that is, the server has confirmed its position. */
  get isRunning(): boolean {
    return this.#reached.length > 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  #connect(): void {
    if (this.#isClosed) return;
    this.#connection?.close();
    const connection = new GrpcConnection(this.#address);
    this.#connection = connection;
    this.#stream = connection.open(CoordinationService.session.path, {
      onMessage: (bytes) => this.#onFrame(ServerFrame.decode(bytes)),
      onEnd: () => {
        this.lost += 1;
        setTimeout(() => this.#connect(), retryMs);
      },
    });
    const hello = { knowsGroups: true, sessionId: 0, secret: new Uint8Array(0), region: "local" };
    this.#stream.send(ClientFrame.encode({ hello }));
    this.#watch();
    if (!this.#isReading) this.#stream.pause();
  }

  #watch(): void {
    const from = this.#reached;
    const watch = { path: this.#path, kind: WatchKind.PERSISTENT, withData: true, from };
    const requests: Encodable<IRequest>[] = [{ id: 1, watch }];
    // A watch that starts now misses earlier changes, so read the node after setting it.
    if (from.length === 0) requests.push({ id: 2, get: { path: this.#path } });
    this.#stream?.send(ClientFrame.encode({ requests }));
  }

  #onFrame({ responses, events, farewell }: IServerFrame): void {
    for (const { error, node } of responses) {
      if (error !== undefined) this.#onEnd(error.code);
      if (node !== undefined) this.last = Math.max(this.last, valueOf(node.data));
    }
    for (const { events: list, positions, error } of events) {
      for (const { data } of list) {
        const value = valueOf(data);
        if (this.last > 0 && value !== this.last + 1) this.gaps += 1;
        this.last = value;
        this.count += 1;
      }
      if (positions.length > 0) this.#reached = positions;
      if (error !== undefined) this.#onEnd(error.code);
    }
    if (farewell !== undefined) this.ends.push(errorCodeName(farewell.code));
  }

  /** Resumes the watch, or restarts it from now if its position is no longer retained. */
  #onEnd(code: number): void {
    const name = errorCodeName(code);
    this.ends.push(name);
    if (name === "COMPACTED") {
      this.#reached = [];
      this.last = 0;
    }
    setTimeout(() => this.#watch(), retryMs);
  }
}

function valueOf(data: Uint8Array): number {
  return Number.parseInt(Buffer.from(data).toString(), 10);
}
