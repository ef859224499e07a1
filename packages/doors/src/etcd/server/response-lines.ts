import type { Writable } from "node:stream";
import {
  type AnswerMemory,
  largeAnswerBytes,
  largeMessageBytes,
  requestCost,
} from "@meridian/transport";
import { Backlog, unsentBytesOf } from "./backlog.ts";
import { type Caller, uncounted } from "./call.ts";

/** A line that waits. `bytes` is the size of the message from which it is made. */
interface Waiting {
  readonly bytes: number;
  readonly text: () => string;
}

const base64Growth = 4 / 3;

/**
 * Writes the lines of a gateway's stream in order, each as one chunk, which some clients rely on.
 *
 * The watchers of a key share its value, but each needs its own text of it. So a line is made only
 * in its store's turn, once the client has read the earlier ones and there is memory for it.
 */
export class ResponseLines {
  /** Called when the client is ready for more lines. */
  onDrain: () => void = () => undefined;
  readonly #response: Writable;
  readonly #caller: Caller;
  readonly #unsent: Backlog;
  readonly #waiting: Waiting[] = [];
  /** The memory of the large line that the client is reading. */
  #memory: AnswerMemory | undefined;
  #lastText: string | undefined;
  #isFull = false;
  /** Whether the caller waits for `onDrain`. */
  #isOwed = false;
  #hasTurn = false;
  #isClosed = false;

  constructor(response: Writable, caller: Caller) {
    this.#response = response;
    this.#caller = caller;
    this.#unsent = new Backlog(caller.flow, "output", () => caller.cut());
    response.on("drain", () => {
      this.#isFull = false;
      this.#goOn();
    });
    response.once("close", () => {
      this.#isClosed = true;
      this.#waiting.length = 0;
      this.#unsent.release();
      this.#memory?.release();
    });
  }

  /** Whether the stream takes no further line. */
  get isEnded(): boolean {
    return this.#lastText !== undefined || this.#isGone || this.#response.writableEnded;
  }

  get #isGone(): boolean {
    return this.#isClosed || this.#response.destroyed;
  }

  /** Adds a line. On false, the caller should wait for `onDrain`. */
  add(line: Waiting): boolean {
    this.#unsent.force(chargeOf(line.bytes));
    // The caller first learns that it must wait, and may end the stream for lack of memory.
    if (this.#waiting.push(line) === 1) queueMicrotask(() => this.#goOn());
    this.#isOwed ||= this.#isFull || this.#unsent.bytes >= largeMessageBytes;
    return !this.#isOwed;
  }

  /** Ends the response with a text, after the lines that wait. */
  end(text: string): void {
    this.#lastText = text;
    if (this.#waiting.length === 0) this.#response.end(text);
  }

  #goOn(): void {
    if (this.#isFull || this.#hasTurn || this.#isGone) return;
    this.#memory?.hold(0);
    const [next] = this.#waiting;
    if (next !== undefined) {
      this.#hasTurn = true;
      this.#awaitMemory(next);
    } else if (this.#isOwed) {
      this.#isOwed = false;
      this.onDrain();
    }
  }

  #awaitMemory(line: Waiting): void {
    const caller = this.#caller;
    const { bytes } = line;
    const onTurn = (isGranted: boolean): void => {
      if (this.#isGone) return;
      if (isGranted) caller.flow.run(requestCost + bytes, () => this.#writeSome());
      else caller.flow.run(0, () => this.#awaitMemory(line));
    };
    // A replay has its memory already. Replays that waited for more would block each other.
    if (bytes < largeMessageBytes || uncounted(caller, bytes) < bytes) return onTurn(true);
    this.#memory ??= caller.flow.answer(() => caller.cut());
    if (this.#memory.ask(Math.ceil(bytes * base64Growth), onTurn)) onTurn(true);
  }

  /** Writes the first line, and the next ones while they are small together. */
  #writeSome(): void {
    this.#hasTurn = false;
    if (this.#isGone) return;
    let bytes = 0;
    const end = this.#waiting.findIndex((it) => (bytes += chargeOf(it.bytes)) > largeMessageBytes);
    for (const line of this.#waiting.splice(0, end < 0 ? Infinity : Math.max(1, end))) {
      this.#unsent.remove(chargeOf(line.bytes));
      this.#write(line);
    }
    this.#memory?.hold(this.#memory.bytes());
    if (this.#lastText !== undefined) this.end(this.#lastText);
    if (!this.#isFull) queueMicrotask(() => this.#goOn());
  }

  #write({ text }: Waiting): void {
    // A string would stay in the heap until the client has read it.
    const chunk = Buffer.from(text());
    // Node.js queues a chunk's length and its end as writes of their own.
    const bytes = 256 + chargeOf(chunk.length);
    this.#unsent.force(bytes);
    this.#isFull = !this.#response.write(chunk, () => this.#unsent.remove(bytes));
  }
}

/** The part of a line that counts as output. A large one counts as an answer too. */
function chargeOf(bytes: number): number {
  return unsentBytesOf(bytes < largeAnswerBytes ? bytes : largeMessageBytes);
}
