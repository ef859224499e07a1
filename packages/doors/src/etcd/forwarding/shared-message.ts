import type { Holding } from "@meridian/transport";
import type { Caller } from "../server/call.ts";

/**
 * A large message that a door passes on to many watchers. They share its memory, so it is charged
 * once, until the last of them has read it.
 */
export class SharedMessage {
  readonly #bytes: number;
  readonly #readers = new Set<Caller>();
  #holding: Holding | undefined;

  constructor(bytes: number) {
    this.#bytes = bytes;
  }

  /** Adds a client that has yet to read it. All are cut if the ledger takes it back. */
  keepFor(reader: Caller): void {
    this.#readers.add(reader);
    if (this.#holding !== undefined) return;
    this.#holding = reader.flow.hold("output", () => {
      this.#holding = undefined;
      for (const each of this.#readers) if (this.#readers.delete(each)) each.cut();
    });
    this.#holding.set(this.#bytes);
  }

  /** Removes a client that has read it, or has left. */
  releaseFor(reader: Caller): void {
    if (!this.#readers.delete(reader) || this.#readers.size > 0) return;
    this.#holding?.release();
    this.#holding = undefined;
  }
}
