/** Values by the root of a subtree. Finding a path's root takes the same time for any number. */
export class RootMap<Value> {
  /** Number of roots. */
  size = 0;
  readonly #values = new Map<string, Value>();
  /** The distinct lengths of the roots, longest first. */
  #lengths: readonly number[] = [];

  get(root: string): Value | undefined {
    return this.#values.get(root);
  }

  set(root: string, value: Value): void {
    this.size = this.#values.set(root, value).size;
    if (this.#lengths.includes(root.length)) return;
    this.#lengths = [...this.#lengths, root.length].sort((a, b) => b - a);
  }

  entries(): IterableIterator<[string, Value]> {
    return this.#values.entries();
  }

  /** The innermost root at or above a path that `accepts` returns true for. */
  find(path: string, accepts?: (value: Value, root: string) => boolean): string | undefined {
    for (let at = 0; at < this.#lengths.length; at += 1) {
      const length = this.#lengths[at] as number;
      if (length > 1 && length !== path.length && path[length] !== "/") continue;
      const root = path.slice(0, length);
      const value = this.#values.get(root);
      if (value !== undefined && accepts?.(value, root) !== false) return root;
    }
    return undefined;
  }
}
