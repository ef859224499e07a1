import type { Socket } from "node:net";
import { type AnswerMemory, type Flow, requestCost } from "@meridian/transport";

/**
 * The time and memory that other nodes' large answers take on their way to one client. HTTP/2
 * interleaves the answers for many clients, so they all become whole in one turn of the event loop.
 * Decoding them there would stop the node for seconds.
 */
export class ForwardedAnswers {
  readonly #flow: Flow;
  readonly #socket: Pick<Socket, "writableLength">;
  readonly #cut: () => void;
  readonly #memory: AnswerMemory;
  /** Frames that wait for their turn. The flow's work outlasts `release`, so it holds none. */
  #waiting: (() => void)[] = [];
  #waitingBytes = 0;

  /** `cut` ends the client's connection. */
  constructor(flow: Flow, socket: Pick<Socket, "writableLength">, cut: () => void) {
    this.#flow = flow;
    this.#socket = socket;
    this.#cut = cut;
    this.#memory = flow.answer(cut);
  }

  /** Delivers a frame in the client's turn. Returns false if there is no memory for the wait. */
  admit(byteLength: number, deliver: () => void): boolean {
    this.#waiting.push(deliver);
    this.#waitingBytes += byteLength;
    const cost = requestCost + byteLength;
    return this.#flow.run(cost, () => this.#deliver(byteLength)) || this.count();
  }

  /** Counts what waits here and in the socket. If that does not fit, it cuts and returns false. */
  count(): boolean {
    const fits = this.#bytes <= this.#memory.heapBytesMax && this.#memory.ask(this.#bytes);
    if (!fits) this.#cut();
    return fits;
  }

  /** Returns the memory of what the client has read. */
  onDrain(): void {
    this.#memory.hold(Math.min(this.#memory.bytes(), this.#bytes));
  }

  release(): void {
    this.#waiting = [];
    this.#memory.release();
  }

  get #bytes(): number {
    return this.#waitingBytes + this.#socket.writableLength;
  }

  #deliver(byteLength: number): void {
    this.#waitingBytes -= byteLength;
    this.#waiting.shift()?.();
    this.onDrain();
  }
}
