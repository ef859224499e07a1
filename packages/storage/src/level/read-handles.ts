import { closeSync, openSync } from "node:fs";

/** Enough for the value files of 2 GiB. */
const handlesMax = 64;
/** A file that someone else deletes or replaces is noticed this much later. */
const keptMs = 100;

/**
 * Keeps files open for a moment. A list or a transfer reads thousands of values from a few files,
 * and opening one costs as much as reading a value from it.
 */
export class ReadHandles {
  readonly #open = new Map<string, number>();
  #timer: NodeJS.Timeout | undefined;

  /** Returns a descriptor that is valid until the next call, or the end of the turn. */
  of(path: string): number {
    const known = this.#open.get(path);
    if (known !== undefined) return known;
    const [oldest] = this.#open.keys();
    if (oldest !== undefined && this.#open.size >= handlesMax) this.close(oldest);
    const handle = openSync(path, "r");
    this.#open.set(path, handle);
    this.#timer ??= setTimeout(() => this.closeAll(), keptMs).unref();
    return handle;
  }

  close(path: string): void {
    const handle = this.#open.get(path);
    if (handle !== undefined && this.#open.delete(path)) closeSync(handle);
  }

  closeAll(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const path of this.#open.keys()) this.close(path);
  }
}
