import { constants } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ifThere } from "../level/files.ts";
import type { Cipher } from "../sealing/cipher.ts";
import { SerialTasks } from "../turns.ts";
import {
  type EarlierPages,
  type EarlierSource,
  openPage,
  pageLength,
  placeOfPage,
  writePage,
} from "./pages.ts";

/** The location of the pages at the time of a snapshot, with their owner's note. */
interface PageNote {
  text: string;
  /** Numbers of the pages: the half-open range [first, next). */
  first: number;
  next: number;
  /** The files, oldest first, each with the number of its first page and the end of each page. */
  readonly files: { name: string; first: number; ends: number[] }[];
}

/** See `PageFilesOptions`. */
interface Options {
  readonly directory: string;
  readonly bytesMax: number;
  readonly cipher?: Cipher | undefined;
}

/** Number of files that share the space. The oldest pages are deleted one file at a time. */
export const filesMax = 16;

/** The pages and notes in which releases up to format 5 keep old revisions across a restart. */
export class EarlierFiles {
  readonly #options: Options;
  readonly #turns = new SerialTasks();

  constructor(options: Options) {
    this.#options = options;
  }

  /** See `PageSpace.earlier`. Old files are deleted at any time, so any page may be absent. */
  async read(label: string): Promise<EarlierPages | undefined> {
    const note = await this.#noteOf(label);
    if (note === undefined) return undefined;
    let last: { readonly name: string; readonly data: Buffer } | undefined;
    const read: EarlierPages["read"] = async (number) => {
      const file = note.files.findLast(({ first }) => first <= number);
      if (file === undefined) return undefined;
      const { name, first, ends } = file;
      if (last?.name !== name) last = { name, data: await this.#bytesOf(name) };
      const data = last.data.subarray(ends[number - first - 1] ?? 0, ends[number - first] ?? 0);
      return openPage(data, number, this.#options.cipher, placeOfPage(number));
    };
    return { note: note.text, read };
  }

  /** See `PageSpace.keepEarlier`. `check` is called before each write, and may throw. */
  keep(
    label: string,
    former: string | undefined,
    source: EarlierSource,
    check: (bytes: number) => void,
  ): Promise<void> {
    return this.#turns.take(async () => {
      await mkdir(this.#options.directory, { recursive: true });
      const note = (await this.#noteOf(former)) ?? { text: "", first: 0, next: 0, files: [] };
      const steps = source({ ...note });
      const path = this.#pathOf(`note-${label}`);
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) {
        const page = this.#encode(note.next, placeOfPage(note.next), ...step.value);
        check(page.length);
        await this.#append(note, page);
      }
      note.text = step.value;
      const encoded = this.#encode(0, placeOfNote(label), [], JSON.stringify(note));
      await writeFile(`${path}.new`, encoded, { flush: true });
      await rename(`${path}.new`, path);
    });
  }

  /** See `PageSpace.dropEarlier`. */
  drop(keptLabel: string | undefined): Promise<void> {
    return this.#turns.take(async () => {
      const names = await this.#names();
      const note = names.length === 0 ? undefined : await this.#noteOf(keptLabel);
      const kept = note ? [`note-${keptLabel}`, ...note.files.map(({ name }) => name)] : [];
      for (const name of names)
        if (!kept.includes(name)) await rm(this.#pathOf(name), { force: true });
    });
  }

  /** Resolves once nothing is being written or deleted. */
  idle(): Promise<void> {
    return this.#turns.take(() => Promise.resolve());
  }

  async #append(note: PageNote, page: Buffer): Promise<void> {
    const { files } = note;
    const { bytesMax } = this.#options;
    let file = files.at(-1);
    const isFull = (file?.ends.at(-1) ?? 0) + page.length > bytesMax / filesMax;
    if (file === undefined || isFull || file.first + file.ends.length !== note.next) {
      const names = [...(await this.#names()), ...files.map(({ name }) => name)];
      const last = Math.max(0, ...names.map((name) => Number(name.replace("pages-", "")) || 0));
      files.push((file = { name: `pages-${last + 1}`, first: note.next, ends: [] }));
    }
    const at = file.ends.at(-1) ?? 0;
    const handle = await open(this.#pathOf(file.name), constants.O_WRONLY | constants.O_CREAT);
    try {
      const { bytesWritten } = await handle.write(page, 0, page.length, at);
      if (bytesWritten < page.length) throw new Error("the disk wrote only part of a page");
      await handle.datasync();
    } finally {
      await handle.close();
    }
    file.ends.push(at + page.length);
    note.next += 1;
    while (files.reduce((sum, { ends }) => sum + (ends.at(-1) ?? 0), 0) > bytesMax) {
      await rm(this.#pathOf((files.shift() ?? file).name), { force: true });
      note.first = Math.max(note.first, files[0]?.first ?? note.next);
    }
  }

  #encode(number: number, place: Buffer, bytes: readonly Uint8Array[], text: string): Buffer {
    const page = Buffer.allocUnsafe(pageLength(bytes, text));
    writePage(page, number, bytes, text);
    return this.#options.cipher?.seal(place, page) ?? page;
  }

  async #noteOf(label: string | undefined): Promise<PageNote | undefined> {
    if (label === undefined) return undefined;
    const data = await this.#bytesOf(`note-${label}`);
    const page = openPage(data, 0, this.#options.cipher, placeOfNote(label));
    return page && (JSON.parse(page.text) as PageNote);
  }

  async #names(): Promise<string[]> {
    const names = (await ifThere(readdir(this.#options.directory))) ?? [];
    return names.filter((name) => /^(?:note-|pages-\d)/.test(name));
  }

  async #bytesOf(name: string): Promise<Buffer> {
    return (await ifThere(readFile(this.#pathOf(name)))) ?? Buffer.of();
  }

  #pathOf(name: string): string {
    return join(this.#options.directory, name);
  }
}

/** Returns the location that an encrypted note is bound to. */
function placeOfNote(label: string): Buffer {
  return Buffer.from(`page-note:${label}`);
}
