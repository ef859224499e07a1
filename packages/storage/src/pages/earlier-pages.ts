import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Cipher } from "../sealing/cipher.ts";
import { type EarlierPages, openPage, placeOfPage } from "./pages.ts";

/** Where releases up to format 5 stored their pages at the time of a snapshot, with their owner's note. */
interface PageNote {
  readonly text: string;
  /** The files, oldest first, each with the number of its first page and the end of each page. */
  readonly files: readonly { name: string; first: number; ends: number[] }[];
}

/** See `Pages.earlier`. Those releases deleted old files at any time, so any page may be absent. */
export async function readEarlierPages(
  directory: string,
  label: string,
  cipher: Cipher | undefined,
): Promise<EarlierPages | undefined> {
  const read = (name: string) => readFile(join(directory, name)).catch(() => Buffer.of());
  const note = openPage(await read(`note-${label}`), 0, cipher, Buffer.from(`page-note:${label}`));
  if (note === undefined) return undefined;
  const { text, files } = JSON.parse(note.text) as PageNote;
  let last: { readonly name: string; readonly data: Buffer } | undefined;
  return {
    note: text,
    async read(number) {
      const file = files.findLast(({ first }) => first <= number);
      if (file === undefined) return undefined;
      const { name, first, ends } = file;
      if (last?.name !== name) last = { name, data: await read(name) };
      const data = last.data.subarray(ends[number - first - 1] ?? 0, ends[number - first] ?? 0);
      return openPage(data, number, cipher, placeOfPage(number));
    },
  };
}
