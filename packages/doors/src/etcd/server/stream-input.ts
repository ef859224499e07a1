import type { Readable } from "node:stream";
import { holdInput, invariant, requestCost } from "@meridian/transport";
import type { Method } from "../protocol/protocol.ts";
import { refusal } from "../protocol/status.ts";
import { Backlog } from "./backlog.ts";
import type { StreamCall } from "./call.ts";

/** The memory of a message that waits for its turn, apart from its bytes. */
const waitingBytes = 512;

/** Where the messages of a stream come from. */
interface Source {
  readonly stream: Readable;
  /** Whether the client has too many unread responses, so that its input must pause. */
  isFull(): boolean;
}

/** Admits the messages of one stream in order. Its source is paused while any is waiting. */
export class StreamInput {
  readonly #call: Pick<StreamCall<never, unknown>, "caller" | "end">;
  readonly #source: Source | undefined;
  readonly #priority: "heartbeat" | "request";
  readonly #backlog: Backlog;
  #waiting = 0;
  #isRefused = false;

  /** A forwarded stream has no source: it shares its tunnel, which must not pause. */
  constructor(
    call: Pick<StreamCall<never, unknown>, "caller" | "end">,
    method: Method,
    source?: Source,
  ) {
    this.#call = call;
    this.#source = source;
    this.#priority = method.rule.isVital ? "heartbeat" : "request";
    this.#backlog = new Backlog(call.caller.flow, "requests", () => this.#refuse());
    // Node.js closes a client-cancelled stream only after it has been read to the end.
    source?.stream.once("aborted", () => holdInput(source.stream, false));
  }

  /** Delivers a message of the given size, or the end of the stream, once it is admitted. */
  add(bytes: number, deliver: () => void): void {
    if (this.#isRefused) return;
    if (!this.#backlog.add(waitingBytes + bytes)) return this.#refuse();
    this.#waiting += 1;
    const work = (): void => {
      invariant(this.#waiting > 0, "a message is admitted once");
      this.#waiting -= 1;
      this.#backlog.remove(waitingBytes + bytes);
      deliver();
      this.update();
    };
    if (!this.#call.caller.flow.run(requestCost + bytes, work, this.#priority)) this.update();
  }

  /** Call this when the client has read its responses. */
  update(): void {
    const source = this.#source;
    if (source !== undefined) holdInput(source.stream, this.#waiting > 0 || source.isFull());
  }

  #refuse(): void {
    this.#isRefused = true;
    this.#call.end(refusal("tooManyRequests"));
  }
}
