import type { Readable } from "node:stream";
import { invariant } from "@meridian/serving";
import { type Flow, holdInput, requestCost } from "@meridian/transport";
import type { Method } from "../protocol/protocol.ts";

/**
 * Admits the messages of one stream in order. The stream is paused while any message is waiting.
 */
export class StreamInput {
  readonly #flow: Flow;
  readonly #source: Readable;
  readonly #priority: "heartbeat" | "request";
  readonly #isFull: () => boolean;
  #waiting = 0;

  /**
   * While `isFull` returns true, the client has too many unread responses, so its input is paused.
   */
  constructor(flow: Flow, source: Readable, method: Method, isFull: () => boolean) {
    this.#flow = flow;
    this.#source = source;
    this.#priority = method.path.endsWith("/LeaseKeepAlive") ? "heartbeat" : "request";
    this.#isFull = isFull;
    // Node.js closes a client-cancelled stream only after it has been read to the end.
    source.once("aborted", () => holdInput(source, false));
  }

  /** Delivers a message of the given size, or the end of the stream, once it is admitted. */
  add(bytes: number, deliver: () => void): void {
    this.#waiting += 1;
    const work = (): void => {
      invariant(this.#waiting > 0, "a message is admitted once");
      this.#waiting -= 1;
      deliver();
      this.update();
    };
    if (!this.#flow.run(requestCost + bytes, work, this.#priority)) this.update();
  }

  /** Call this when the client has read its responses. */
  update(): void {
    holdInput(this.#source, this.#waiting > 0 || this.#isFull());
  }
}
