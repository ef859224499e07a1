/** A place in the line for a path. Disposing of it ends the turn, even if that has not begun. */
export interface Turn extends Disposable {
  /** Whether the turn has begun at once. */
  readonly isFirst: boolean;
  readonly begun: Promise<unknown>;
}

/** Lets the tasks of one client use a path one after another, in the order of their calls. */
export class PathTurns {
  /** By path, the end of the last turn that was asked for. */
  readonly #last = new Map<string, Promise<unknown>>();

  /** Joins the line for a path. */
  take(path: string): Turn {
    const before = this.#last.get(path);
    const begun = before ?? Promise.resolve();
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const last = Promise.all([begun, ended]).then(() => {
      if (this.#last.get(path) === last) this.#last.delete(path);
    });
    this.#last.set(path, last);
    return { isFirst: before === undefined, begun, [Symbol.dispose]: end };
  }
}
