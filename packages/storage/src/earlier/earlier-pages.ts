import { openPage, placeOfPage, type ReadPage } from "../pages/pages.ts";
import type { Cipher } from "../sealing/cipher.ts";

/**
 * The files in which releases up to format 5 kept old revisions across a restart: pages, and for
 * each snapshot a note that lists them. A later release wrote them until it was finalized.
 */
export class EarlierPages {
  readonly #files: PageFolder;
  readonly #cipher: Cipher | undefined;

  constructor(files: PageFolder, cipher: Cipher | undefined) {
    this.#files = files;
    this.#cipher = cipher;
  }

  /**
   * Opens the pages of the snapshot with this index and term. Returns undefined if it has none.
   * @throws {StorageError} if a file exists, but cannot be read.
   */
  async open(index: number, term: number): Promise<NotedPages | undefined> {
    const label = `${index}-${term}`;
    const place = Buffer.from(`page-note:${label}`);
    const notePage = openPage(await this.#bytesOf(`note-${label}`), 0, this.#cipher, place);
    if (notePage === undefined) return undefined;
    const note = JSON.parse(notePage.text) as PageNote;
    let last: { readonly name: string; readonly data: Buffer } | undefined;
    const read: NotedPages["read"] = async (number) => {
      const file = note.files.findLast(({ first }) => first <= number);
      if (file === undefined) return undefined;
      const { name, first, ends } = file;
      if (last?.name !== name) last = { name, data: await this.#bytesOf(name) };
      const data = last.data.subarray(ends[number - first - 1] ?? 0, ends[number - first] ?? 0);
      return openPage(data, number, this.#cipher, placeOfPage(number));
    };
    return { note: note.text, read };
  }

  /** Deletes the pages and notes of all snapshots. */
  async delete(): Promise<void> {
    for (const name of await this.#files.list())
      if (isEarlierPageFile(name)) await this.#files.remove(name);
  }

  /** Their writer deleted the oldest files at any time, so any file may be absent. */
  async #bytesOf(name: string): Promise<Buffer> {
    return (await this.#files.read(name)) ?? Buffer.of();
  }
}

/** Whether a name in the folder of pages belongs to `EarlierPages`. */
export function isEarlierPageFile(name: string): boolean {
  return /^(?:note-|pages-\d)/.test(name);
}

/** The part of `Files` that reads and deletes. */
interface PageFolder {
  list(): Promise<readonly string[]>;
  read(name: string): Promise<Buffer | undefined>;
  remove(name: string): Promise<void>;
}

/** The pages of one snapshot. */
interface NotedPages {
  /** What the tree has noted about them. */
  readonly note: string;
  /** Returns a page, or undefined if it is lost. Reading is fast in ascending order. */
  read(number: number): Promise<ReadPage | undefined>;
}

/** The location of the pages at the time of a snapshot, with their owner's note. */
interface PageNote {
  readonly text: string;
  /** The files, oldest first, each with the number of its first page and the end of each page. */
  readonly files: readonly { name: string; first: number; ends: number[] }[];
}
