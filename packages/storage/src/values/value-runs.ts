import type { FiledValue, ValueFile } from "./filed-value.ts";
import type { ValueFileReader } from "./value-reader.ts";
import type { ValueRun } from "./values.ts";

/** The size of a run, unless one value is larger. */
const runBytes = 512 * 1024;

/** The values of one file, by their places in the list. */
interface Shelf {
  readonly places: number[];
  isSorted: boolean;
}

/**
 * The values of a list, in runs that follow the order of their files. The order stays as it was
 * first read even if values move, so every iteration yields the same runs.
 */
export class ValueRuns implements AsyncIterable<ValueRun> {
  readonly #values: readonly FiledValue[];
  readonly #reader: ValueFileReader;
  readonly #shelves = new Map<ValueFile, Shelf>();

  constructor(values: readonly FiledValue[], reader: ValueFileReader) {
    this.#values = values;
    this.#reader = reader;
    for (let place = 0; place < values.length; place += 1) {
      const { file } = this.#at(place);
      const shelf = this.#shelves.get(file);
      if (shelf === undefined) this.#shelves.set(file, { places: [place], isSorted: false });
      else shelf.places.push(place);
    }
  }

  /** The disk fetches the next run while the caller sends this one. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ValueRun> {
    if (this.#values.length === 0) return;
    const usual = Buffer.allocUnsafe(runBytes);
    const scratch = Buffer.allocUnsafe(runBytes);
    let last: readonly number[] | undefined;
    for (const places of this.#runs()) {
      const fetching = this.#reader.prefetchAll(places.map(this.#at), scratch);
      if (last !== undefined) yield this.#read(last, usual);
      await fetching;
      last = places;
    }
    if (last !== undefined) yield this.#read(last, usual);
  }

  readonly #at = (place: number): FiledValue => this.#values[place] as FiledValue;

  /** Sorts a file at a time, since all values at once would hold up the member. */
  *#runs(): Generator<readonly number[]> {
    for (const shelf of this.#shelves.values()) {
      if (!shelf.isSorted) shelf.places.sort((a, b) => this.#at(a).at - this.#at(b).at);
      shelf.isSorted = true;
      const run: number[] = [];
      let bytes = 0;
      for (const place of shelf.places) {
        const { byteLength } = this.#at(place);
        if (run.length > 0 && bytes + byteLength > runBytes) {
          yield run.splice(0);
          bytes = 0;
        }
        run.push(place);
        bytes += byteLength;
      }
      yield run;
    }
  }

  #read(places: readonly number[], usual: Buffer): ValueRun {
    const bytes = places.reduce((sum, place) => sum + this.#at(place).byteLength, 0);
    const data = bytes > usual.length ? Buffer.allocUnsafe(bytes) : usual.subarray(0, bytes);
    let end = 0;
    const heads = places.map((place) => {
      const value = this.#at(place);
      const { byteLength, checksum, low, high } = value;
      const into = data.subarray(end, (end += byteLength));
      const read = value.read(into);
      if (read !== into) into.set(read);
      return { place, byteLength, checksum, low, high };
    });
    return { heads, data };
  }
}
