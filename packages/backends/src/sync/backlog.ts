/** Paths whose latest change has not reached a backend, in the order of those changes. */
export class PathBacklog {
  /** For each path, a counter that increases with each change. */
  readonly #marks = new Map<string, number>();
  #count = 0;

  get size(): number {
    return this.#marks.size;
  }

  has(path: string): boolean {
    return this.#marks.has(path);
  }

  paths(): IterableIterator<string> {
    return this.#marks.keys();
  }

  /** With `keepsPlace`, a path that is already queued keeps its position. */
  add(path: string, keepsPlace = false): void {
    this.#count += 1;
    if (!keepsPlace) this.#marks.delete(path);
    this.#marks.set(path, this.#count);
  }

  delete(path: string): void {
    this.#marks.delete(path);
  }

  /**
   * Returns a function that removes `paths` from the backlog, except those that have changed again
   * in the meantime.
   */
  remover(paths: readonly string[]): () => void {
    const count = this.#count;
    return () => {
      for (const path of paths) if ((this.#marks.get(path) ?? 0) <= count) this.#marks.delete(path);
    };
  }
}
