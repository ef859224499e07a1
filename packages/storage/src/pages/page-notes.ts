import { readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Cipher } from "../sealing/cipher.ts";
import { pageLength, readPage, writePage } from "./pages.ts";

/** A record of where the pages are stored at a point in time, with their owner's note. */
export interface PageNote {
  readonly text: string;
  /** Numbers of the pages: the half-open range [first, next). */
  readonly first: number;
  readonly next: number;
  /** The files, oldest first, each with the number of its first page and the end of each page. */
  readonly files: readonly { name: string; first: number; ends: number[] }[];
}

const prefix = "note-";

/** Manages the note files that let a later process find a folder's pages. */
export class PageNotes {
  readonly #directory: string;
  readonly #cipher: Cipher | undefined;

  constructor(directory: string, cipher: Cipher | undefined) {
    this.#directory = directory;
    this.#cipher = cipher;
  }

  /** Labels of all notes. */
  async labels(): Promise<readonly string[]> {
    const names = await readdir(this.#directory).catch(() => []);
    return names.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
  }

  /** Writes a note atomically. */
  async write(label: string, note: PageNote): Promise<void> {
    const text = JSON.stringify(note);
    const page = Buffer.alloc(pageLength([], text));
    writePage(page, 0, [], text);
    const unfinished = this.#pathOf(`${label}.new`);
    await writeFile(unfinished, this.#cipher?.seal(placeOf(label), page) ?? page, { flush: true });
    await rename(unfinished, this.#pathOf(label));
  }

  /** Reads a note; undefined if it is missing, damaged, or encrypted with another key. */
  async read(label: string): Promise<PageNote | undefined> {
    try {
      const data = await readFile(this.#pathOf(label));
      const page = readPage(this.#cipher?.open(placeOf(label), data) ?? data, 0);
      return page && (JSON.parse(page.text) as PageNote);
    } catch {
      return undefined;
    }
  }

  /** Writes every note again with the current key, and deletes those that cannot be read. */
  async reseal(): Promise<void> {
    for (const label of await this.labels()) {
      const note = await this.read(label);
      if (note === undefined) await rm(this.#pathOf(label), { force: true });
      else await this.write(label, note);
    }
  }

  /** Deletes all notes except those in `kept`. */
  async dropOthers(kept: readonly string[]): Promise<void> {
    const others = (await this.labels()).filter((label) => !kept.includes(label));
    await Promise.all(others.map((label) => rm(this.#pathOf(label), { force: true })));
  }

  #pathOf(label: string): string {
    return join(this.#directory, prefix + label);
  }
}

/** Returns the location that an encrypted note is bound to. */
function placeOf(label: string): Buffer {
  return Buffer.from(`page-note:${label}`);
}
