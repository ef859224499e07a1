import type { Http2Session, Http2Stream } from "node:http2";
import type { InputAccount, InputBudget } from "@meridian/transport";
import { ConnectionPace, type NodePace } from "./connection-pace.ts";

/**
 * Streams that a new connection may open. Further calls wait in the client, as HTTP/2 prescribes.
 * Each stream may hold 64 KiB that the door has not read yet.
 */
export const streamsMin = 128;
/** Streams of a connection with many lasting calls. */
const streamsMax = 100_000;

/** One HTTP/2 connection of an etcd client. */
export class ClientConnection {
  /** Counts its unfinished requests. */
  readonly account: InputAccount;
  readonly pace: ConnectionPace;
  /** Open calls that the door answers without waiting for another client. */
  briefCalls = 0;
  readonly #session: Http2Session;
  #lastingCalls = 0;
  #streams = streamsMin;

  constructor(session: Http2Session, input: InputBudget, node: NodePace) {
    this.#session = session;
    this.account = input.account();
    this.pace = new ConnectionPace(node, input.uploads);
    session.once("close", () => this.pace.close());
  }

  /**
   * Counts a call until its stream closes. Lasting calls, such as watches and waits for a lock, get
   * further streams: otherwise they could leave none for the call that releases the lock.
   */
  count(stream: Http2Stream, isLasting: boolean): void {
    if (!isLasting) {
      this.briefCalls += 1;
      stream.on("close", () => (this.briefCalls -= 1));
      return;
    }
    this.#lastingCalls += 1;
    stream.on("close", () => (this.#lastingCalls -= 1));
    if (2 * this.#lastingCalls <= this.#streams || this.#streams === streamsMax) return;
    this.#streams = Math.min(streamsMax, 2 * this.#streams);
    this.#session.settings({ maxConcurrentStreams: this.#streams });
  }
}
