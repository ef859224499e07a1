import type { StoredValue } from "../nodes/stored-value.ts";

/** A stored value that a page has a copy of. An archive may refer to the value instead. */
export interface PageCopy {
  /** The copy's offset in the page's bytes. */
  readonly at: number;
  readonly value: StoredValue;
}

/** A page as an archive returns it: numbers and data as bytes, everything else as text. */
export interface ArchivedPage {
  /** The page's bytes, owned by the reader. They are 8-byte aligned within their buffer. */
  readonly bytes: Uint8Array;
  readonly text: string;
}

/**
 * A store for history pages that do not fit in memory. It may lose pages: if it cannot return a
 * page for any reason, the history starts after that page. An archive may therefore accept a page
 * before storing it, and the caller never has to retry.
 */
export interface PageArchive {
  /** Number of the oldest available page. No later page is known to be lost. */
  readonly first: number;
  /**
   * Stores a page that consists of the concatenated `bytes` and a string. Returns its number, which
   * is one more than the previous page's. The caller may reuse the bytes after the call returns.
   * `copies` are in ascending order.
   */
  add(bytes: readonly Uint8Array[], text: string, copies?: readonly PageCopy[]): number;
  /** Reads a page. Returns undefined if it is lost, in which case `first` advances past it. */
  read(number: number): ArchivedPage | undefined;
  /** Discards all pages. Page numbers keep increasing. */
  clear(): void;
}
