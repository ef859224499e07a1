import { FiledValue, type ValueFile } from "../values/filed-value.ts";
import type { ValueFiles } from "../values/value-files.ts";
import { fileBytesMax } from "../values/value-writer.ts";
import { StorageError } from "../storage-error.ts";
import { pageLength, type PageCopy, type Pages, type PageSpace, type ReadPage } from "./pages.ts";

/** What memory has of a page. */
interface Known {
  /** Its size, with the values that it refers to. */
  readonly bytes: number;
  readonly references: number;
  /** The files that its references name by their place in this list. */
  readonly files: readonly ValueFile[];
}

/** A file that stays on the disk for the pages that refer to it. */
interface Held {
  lastPage: number;
  readonly release: () => void;
}

/** `offset in the page · file · offset in the file · length · checksum`, each an i32. */
const referenceLength = 5;

/**
 * Pages that do not write a value a second time. A page is stored without its copies of values, and
 * with their locations behind its bytes. Their files are held, so it reads back whole even after
 * the values were replaced or moved. Memory has nothing for each value.
 */
export class ReferringPages implements Pages {
  readonly space: PageSpace;
  readonly #values: ValueFiles;
  readonly #known: Known[] = [];
  readonly #held = new Map<ValueFile, Held>();
  #bytes = 0;

  constructor(space: PageSpace, values: ValueFiles) {
    this.space = space;
    this.#values = values;
    values.onDeleted = (file) => this.#dropBefore((this.#held.get(file)?.lastPage ?? -1) + 1);
  }

  get first(): number {
    return this.space.first;
  }

  get end(): number {
    return this.space.end;
  }

  add(bytes: readonly Uint8Array[], text: string, copies: readonly PageCopy[] = []): number {
    const number = this.end;
    const cut = copies.filter(({ value }) => this.#hold(value as FiledValue, number));
    const files = [...new Set(cut.map(({ value }) => (value as FiledValue).file))];
    const known = { bytes: pageLength(bytes, text), references: cut.length, files };
    this.space.add(
      cut.length === 0 ? bytes : [...without(bytes, cut), referencesTo(cut, files)],
      text,
    );
    this.#known.push(known);
    this.#bytes += known.bytes;
    this.#dropBefore(this.first);
    return number;
  }

  read(number: number): ReadPage | undefined {
    const known = this.#known[number - this.end + this.#known.length];
    const page = known && this.space.read(number);
    const whole = page && known.references > 0 ? this.#filled(number, page, known) : page;
    this.#dropBefore(this.first);
    return whole;
  }

  clear(): void {
    this.#dropBefore(this.end);
  }

  /**
   * Holds a value's file for a page. Returns false if the page must keep its copy: the value is not
   * in a file, or the held files would take much more space than the pages may.
   */
  #hold(value: FiledValue, page: number): boolean {
    const { file } = value;
    if (value.unwritten !== undefined || file.isDeleted) return false;
    let held = this.#held.get(file);
    if (held === undefined) {
      const bytes = [...this.#held.keys()].reduce((sum, it) => sum + it.bytes, 0);
      if (bytes > this.space.bytesMax + fileBytesMax) return false;
      held = { lastPage: page, release: this.#values.hold([new FiledValue(file, 0, 0, 0, 0)]) };
      this.#held.set(file, held);
    }
    held.lastPage = page;
    return true;
  }

  /** Puts the values back. A page is lost with any of them, which may be dead and so is no loss. */
  #filled(number: number, { bytes, text }: ReadPage, known: Known): ReadPage | undefined {
    const end = bytes.length - 4 * referenceLength * known.references;
    const fields = new Int32Array(new Uint8Array(bytes.subarray(end)).buffer);
    const whole = Buffer.allocUnsafeSlow(known.bytes - pageLength([], text));
    let from = 0;
    let filled = 0;
    try {
      for (let at = 0; at < fields.length; at += referenceLength) {
        const [place = 0, file = 0, offset = 0, length = 0, checksum = 0] = fields.subarray(at);
        const value = new FiledValue(known.files[file] as ValueFile, length, checksum, 0, 0);
        value.at = offset;
        whole.set(bytes.subarray(from, (from += place - filled)), filled);
        const into = whole.subarray(place, place + length);
        const data = value.file.reader.readChecked(value, into);
        if (data !== into) into.set(data);
        filled = place + length;
      }
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.space.lose(number, error);
      return undefined;
    }
    whole.set(bytes.subarray(from, end), filled);
    return { bytes: whole, text };
  }

  /** Drops the pages before a number and beyond the bound, and frees the files that they held. */
  #dropBefore(number: number): void {
    let first = this.end - this.#known.length;
    for (; first < number || this.#bytes > this.space.bytesMax; first += 1)
      this.#bytes -= this.#known.shift()?.bytes ?? 0;
    this.space.dropBefore(first);
    for (const [file, { lastPage, release }] of this.#held)
      if (lastPage < first && this.#held.delete(file)) release();
  }
}

/** The parts of a page's bytes that lie between its copies. */
function without(bytes: readonly Uint8Array[], copies: readonly PageCopy[]): Uint8Array[] {
  const parts: Uint8Array[] = [];
  let start = 0;
  let next = 0;
  for (const part of bytes) {
    let from = 0;
    for (let copy = copies[next]; copy && copy.at < start + part.length; copy = copies[++next]) {
      parts.push(part.subarray(from, copy.at - start));
      from = copy.at - start + copy.value.byteLength;
    }
    parts.push(part.subarray(from));
    start += part.length;
  }
  return parts;
}

function referencesTo(copies: readonly PageCopy[], files: readonly ValueFile[]): Uint8Array {
  const fields = copies.flatMap(({ at: place, value }) => {
    const { file, at, byteLength, checksum } = value as FiledValue;
    return [place, files.indexOf(file), at, byteLength, checksum];
  });
  return new Uint8Array(Int32Array.from(fields).buffer);
}
