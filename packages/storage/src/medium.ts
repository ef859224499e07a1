import type { PageSpace } from "./pages/pages.ts";
import type { Space } from "./storage.ts";

/**
 * The storage's disk interface: an ordered table of records with atomic synced batches, and a few
 * files. The LevelDB medium and the memory disk implement it, so the simulator runs the same code
 * as production. Every method rejects with a `StorageError`.
 */
export interface Medium {
  readonly files: Files;
  /** Space for optional pages, which the member can afford to lose; undefined if there is none. */
  readonly pages: PageSpace | undefined;
  /** The folder of pages, from which `EarlierPages` reads. */
  readonly pageFolder: Files;
  /**
   * Locks and opens the table.
   * @throws {StorageError} IN_USE; MISSING if there is no table and it may not be created; CORRUPT,
   * FULL, IO.
   */
  openTable(mayCreate: boolean): Promise<Table>;
  /** Creates an empty table beside the open one, to take its place. */
  nextTable(): Promise<NextTable>;
  /**
   * Claims the medium and records its owner. Call this before moving data.
   * @throws {StorageError} IN_USE.
   */
  claim(): Promise<void>;
  /**
   * Moves the table, or whatever remains of it, into the folder `place`. Resolves once the move is
   * durable.
   */
  moveTable(place: string): Promise<void>;
  /**
   * Whether this many bytes may be written. Returns synchronously if no I/O is needed. Writes that
   * free space may skip this check.
   */
  hasRoom(bytes: number): boolean | Promise<boolean>;
  /** Returns the remaining space, or undefined if it is not monitored. */
  space(): Space | undefined;
  /** Releases the lock. The table must be closed first. */
  release(): Promise<void>;
}

/** A table that is being filled. Until it is adopted, a crash leaves the former table in place. */
export interface NextTable {
  readonly table: Table;
  /** Deletes the former table, which must be closed. Resolves once the change is durable. */
  adopt(): Promise<void>;
  /** Closes and deletes this table. */
  abandon(): Promise<void>;
}

/** One operation in a batch. */
export type TableOperation =
  | { readonly type: "put"; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: "del"; readonly key: Buffer };

/** A key-value pair. */
export type TableRecord = readonly [key: Buffer, value: Buffer];

/**
 * A key-value table, ordered bytewise by key. It does no integrity checks, so each caller adds a
 * checksum to its values.
 */
export interface Table {
  get(key: Buffer): Buffer | undefined;
  /**
   * Applies the operations atomically and in order. Resolves once they and all earlier writes are
   * durable.
   */
  batch(operations: readonly TableOperation[]): Promise<void>;
  /** Deletes `[from, to)`. After a crash, any part of the range may reappear. */
  clear(from: Buffer, to: Buffer): Promise<void>;
  /** Yields the records in `[from, to)` in batches, in ascending order. */
  scan(from: Buffer, to: Buffer): AsyncIterable<readonly TableRecord[]>;
  /** Returns the last record in `[from, to)`. */
  last(from: Buffer, to: Buffer): Promise<TableRecord | undefined>;
  /**
   * Checks the files that hold the table, and yields the size of each.
   * @throws {StorageError} CORRUPT, MISSING, IO.
   */
  verify(): AsyncIterable<number>;
  close(): Promise<void>;
}

/** A folder of files, without subfolders. */
export interface Files {
  list(): Promise<readonly string[]>;
  read(name: string): Promise<Buffer | undefined>;
  /**
   * Synchronously reads up to `length` bytes at an offset; fewer at the end of the file. If `into`
   * is given, it has that length, and may become the result.
   */
  readPart(name: string, at: number, length: number, into?: Buffer): Buffer | undefined;
  /** Closes the files that `readPart` has left open, so that it notices a deleted one at once. */
  release?(): void;
  /** Whether `readPart` was slow of late. Each true answer stands for one read that avoids it. */
  shouldReadAside(): boolean;
  /**
   * Atomically replaces a file's contents. After a crash, the file has either the old or the new
   * contents. Resolves once the new contents are durable.
   */
  replace(name: string, data: Buffer): Promise<void>;
  /** Deletes a file if it exists. After a crash, it may reappear. */
  remove(name: string): Promise<void>;
  /**
   * Moves a file, if it exists, into the folder `place`, and resolves once the move is durable. As
   * with `moveTable`, an existing file in that folder is replaced.
   */
  move(name: string, place: string): Promise<void>;
  /** Gives a file, if it exists, another name, and resolves once that is durable. */
  rename(name: string, to: string): Promise<void>;
  /** Deletes everything that was moved to `place`. */
  discard(place: string): Promise<void>;
  /**
   * Creates a file, or empties an existing one. Other methods return undefined if the file is
   * missing.
   */
  create(name: string): Promise<OpenFile>;
  open(name: string): Promise<OpenFile | undefined>;
}

/** An open file, read and written at byte offsets. */
export interface OpenFile {
  size(): Promise<number>;
  /** Reads up to `length` bytes; fewer at the end of the file. They may be put into `into`. */
  read(at: number, length: number, into?: Buffer): Promise<Buffer>;
  /**
   * Writes bytes. They are immediately visible to all readers, including later processes, but are
   * not durable until `sync`.
   */
  write(at: number, data: Buffer): Promise<void>;
  /** Like `write`, for several consecutive buffers, without concatenating them. */
  writeAll(at: number, pieces: readonly Uint8Array[]): Promise<void>;
  /**
   * Overwrites a few bytes, with the same visibility as `write`. Usually completes synchronously.
   * If the disk is too slow for that, returns a promise so that other work is not blocked. May
   * throw the errors that other methods reject with.
   */
  put(at: number, data: Buffer): Promise<void> | undefined;
  /** Makes the file's contents and directory entry durable. */
  sync(): Promise<void>;
  close(): Promise<void>;
}
