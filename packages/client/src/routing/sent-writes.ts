/** Paths of unanswered writes that were sent to the owner of their zone. */
export class SentWrites {
  readonly #paths = new Map<number, string>();

  /** Records a sent write. `order` is its position among all writes of the client. */
  add(order: number, path: string): void {
    this.#paths.set(order, path);
  }

  /** Records that a write was answered. */
  delete(order: number): void {
    this.#paths.delete(order);
  }

  /** Whether a matching write is in flight. */
  some(fits: (path: string) => boolean): boolean {
    for (const path of this.#paths.values()) if (fits(path)) return true;
    return false;
  }
}
