/**
 * Lets the tasks of one client own a path one after another. The servers cannot tell their znodes
 * apart, since these belong to one session.
 */
export class PathTurns {
  /** By path, the end of the last turn that was asked for. */
  readonly #last = new Map<string, Promise<unknown>>();

  /** Joins the line for a path. The caller must `end` its turn, even if that has not begun. */
  take(path: string): { readonly begun: Promise<unknown>; readonly end: () => void } {
    const begun = this.#last.get(path) ?? Promise.resolve();
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const last = Promise.all([begun, ended]).then(() => {
      if (this.#last.get(path) === last) this.#last.delete(path);
    });
    this.#last.set(path, last);
    return { begun, end };
  }
}
