import type { Http2Session } from "node:http2";
import type { Keepalive } from "./client-options.ts";
import { clientInternals } from "./internals.ts";
import { SignsOfLife } from "./signs-of-life.ts";

/** Interval at which a new call is polled to see whether it has a connection. */
const lookMs = 250;
/** Maximum number of checks. A call that has no connection by then ends on its own. */
const looksMax = 40;

/** Monitors the connection that carries a client's calls, as soon as that connection exists. */
export class ClientLife {
  readonly #keepalive: Keepalive;
  readonly #windowBytes: number;
  #call: object | undefined;
  #timer: NodeJS.Timeout | undefined;
  #looks = 0;
  #watched: Http2Session | undefined;

  constructor(keepalive: Keepalive, windowBytes: number) {
    this.#keepalive = keepalive;
    this.#windowBytes = windowBytes;
  }

  /** Records a new call, whose connection may need to be monitored. */
  begun(call: object): void {
    // A connection that is closing still carries its old streams, beside its successor.
    if (this.#watched?.closed === false && !this.#watched.destroyed) return;
    this.#call = call;
    if (this.#timer !== undefined) return;
    this.#looks = 0;
    this.#timer = setInterval(() => this.#look(), Math.min(lookMs, this.#keepalive.keepaliveMs));
    this.#timer.unref();
  }

  #look(): void {
    this.#looks += 1;
    const session = clientInternals(this.#call ?? {})?.http2Stream.session;
    if (session !== undefined && !session.destroyed && session !== this.#watched) {
      this.#watched = session;
      new SignsOfLife(session, this.#keepalive, this.#windowBytes).begin();
    } else if (this.#looks < looksMax) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#call = undefined;
  }
}
