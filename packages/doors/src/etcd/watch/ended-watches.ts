import type { Holding } from "@meridian/transport";

/** Maximum number of ids. Most clients never cancel a watch that has ended. */
const endedMax = 10_000;
const idBytes = 64;

/** The watches that a stream has ended, and whose cancel requests it still answers. */
export class EndedWatches {
  /** Oldest first. */
  readonly #ids = new Set<bigint>();
  readonly #holding: Holding;

  /** `holding` is that of the stream's watches. */
  constructor(holding: Holding) {
    this.#holding = holding;
  }

  add(id: bigint): void {
    if (!this.#ids.has(id) && this.#holding.take(idBytes, 0)) this.#ids.add(id);
    const [oldest] = this.#ids.size > endedMax ? this.#ids : [];
    if (oldest !== undefined) this.delete(oldest);
  }

  /** Returns whether the id was known. */
  delete(id: bigint): boolean {
    const wasKnown = this.#ids.delete(id);
    if (wasKnown) this.#holding.give(idBytes, 0);
    return wasKnown;
  }

  clear(): void {
    this.#holding.give(idBytes * this.#ids.size, 0);
    this.#ids.clear();
  }
}
