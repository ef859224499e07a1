import type { OpenedPage } from "./opened-page.ts";

/** Readers that resume after a failure start from about the same point, at different speeds. */
const pagesMax = 8;

/** The pages of a history that were decoded last, from memory or from the archive. */
export class PageCache {
  /** The least recently read comes first. */
  readonly #pages = new Map<object, OpenedPage>();
  /** The key of the last page, if that is heavy. */
  #heavy: object | undefined;

  /** Returns the page with a key. `open` makes it, or returns undefined if it is lost. */
  get<Made extends OpenedPage | undefined>(key: object, open: () => Made): OpenedPage | Made {
    const known = this.#pages.get(key);
    this.#pages.delete(key);
    this.shed();
    const opened = known ?? open();
    if (opened !== undefined) this.#pages.set(key, opened);
    if (opened?.page.isHeavy === true) this.#heavy = key;
    for (const oldest of this.#pages.keys()) if (this.#pages.size > pagesMax) this.delete(oldest);
    return opened;
  }

  /**
   * Drops a heavy page. The changes of one large delete may take all the heap that is set aside
   * for a command, so they must not outlast the next command or the next page.
   */
  shed(): void {
    if (this.#heavy !== undefined) this.delete(this.#heavy);
    this.#heavy = undefined;
  }

  delete(key: object): void {
    this.#pages.delete(key);
  }

  clear(): void {
    this.#pages.clear();
  }
}
