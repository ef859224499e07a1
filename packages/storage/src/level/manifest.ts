import { StorageError } from "../storage-error.ts";

/** The live tables listed in LevelDB's manifest, as a map from table number to size. */
type LiveTables = ReadonlyMap<number, number>;

/** The files that hold a database's data, according to its manifest. */
export interface LiveFiles {
  readonly tables: LiveTables;
  /** Number of the oldest journal whose records are not in a table yet. */
  readonly journal: number;
}

/**
 * Replays the edits of a manifest and returns the files that are live at its end. The directory
 * may contain other tables that were unfinished or not yet deleted when a process died; those are
 * ignored.
 * @throws {StorageError} CORRUPT.
 */
export function liveFiles(edits: readonly Buffer[]): LiveFiles {
  const live = { tables: new Map<number, number>(), journal: 0 };
  for (const edit of edits) {
    for (const reader = new VarintReader(edit); reader.hasMore();) applyField(reader, live);
  }
  return live;
}

/**
 * Reads varints and strings from LevelDB's files.
 * @throws {StorageError} CORRUPT on reading past the end of the data.
 */
export class VarintReader {
  readonly #data: Buffer;
  #at = 0;

  constructor(data: Buffer) {
    this.#data = data;
  }

  hasMore(): boolean {
    return this.#at < this.#data.length;
  }

  number(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.#data[this.#at];
      if (byte === undefined || scale > Number.MAX_SAFE_INTEGER) throw unreadable();
      this.#at += 1;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }

  bytes(length: number): Buffer {
    const end = this.#at + length;
    if (end > this.#data.length) throw unreadable();
    const bytes = this.#data.subarray(this.#at, end);
    this.#at = end;
    return bytes;
  }
}

const tags = {
  comparator: 1,
  logNumber: 2,
  nextFile: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
  previousLogNumber: 9,
} as const;

function applyField(
  reader: VarintReader,
  live: { readonly tables: Map<number, number>; journal: number },
): void {
  switch (reader.number()) {
    case tags.comparator:
      skipString(reader);
      return;
    case tags.logNumber:
      live.journal = reader.number();
      return;
    case tags.nextFile:
    case tags.lastSequence:
    case tags.previousLogNumber:
      reader.number();
      return;
    case tags.compactPointer:
      reader.number();
      skipString(reader);
      return;
    case tags.deletedFile:
      reader.number();
      live.tables.delete(reader.number());
      return;
    case tags.newFile:
      reader.number();
      live.tables.set(reader.number(), reader.number());
      skipString(reader);
      skipString(reader);
      return;
    default:
      throw unreadable();
  }
}

function skipString(reader: VarintReader): void {
  reader.bytes(reader.number());
}

function unreadable(): StorageError {
  return new StorageError("CORRUPT", "the LevelDB manifest or a table index cannot be read");
}
