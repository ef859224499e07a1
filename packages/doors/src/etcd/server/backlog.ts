import { type Flow, type Holding, largeAnswerBytes } from "@meridian/transport";

/** The charge for a stream covers this much, so a stream that keeps up costs nothing more. */
const includedBytes = 4 * 1024;

/** The memory of an unsent message. Of a large one, the rest counts as an answer. */
export function unsentBytesOf(bytes: number): number {
  return 256 + Math.min(bytes, largeAnswerBytes);
}

/** Charges the messages that wait in one queue of a stream. Each must be removed in the end. */
export class Backlog {
  readonly #flow: Flow;
  readonly #resource: "requests" | "output";
  readonly #onRevoked: () => void;
  #holding: Holding | undefined;
  /** Negative while the queue is free. */
  #excessBytes = -includedBytes;

  /** `onRevoked` must end the stream. */
  constructor(flow: Flow, resource: "requests" | "output", onRevoked: () => void) {
    this.#flow = flow;
    this.#resource = resource;
    this.#onRevoked = onRevoked;
  }

  /** The memory of the waiting messages. */
  get bytes(): number {
    return this.#excessBytes + includedBytes;
  }

  /** Adds a message. On false, the node has refused it, and the stream must end. */
  add(bytes: number): boolean {
    const before = this.#excessBytes;
    const after = this.#excessBytes + bytes;
    if (after > 0 && !this.#own().take(Math.min(bytes, after), Number(before <= 0))) return false;
    this.#excessBytes = after;
    return true;
  }

  /** Adds a message that is already sent. The longest queue gives way, as in `Holding.set`. */
  force(bytes: number): void {
    this.#excessBytes += bytes;
    if (this.#excessBytes > 0) this.#own().set(this.#excessBytes);
  }

  remove(bytes: number): void {
    const before = this.#excessBytes;
    this.#excessBytes -= bytes;
    if (before > 0) this.#own().give(Math.min(bytes, before), Number(this.#excessBytes <= 0));
  }

  /** Returns everything for good, for a queue that is dropped. */
  release(): void {
    this.#own().release();
  }

  #own(): Holding {
    return (this.#holding ??= this.#flow.hold(this.#resource, this.#onRevoked));
  }
}
