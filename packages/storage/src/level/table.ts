import { type FileHandle, open, readdir } from "node:fs/promises";
import { fstatSync } from "node:fs";
import { dirname } from "node:path";
import { Level } from "level";
import { claimDirectory, isClaimed } from "./claims.ts";
import { inspectOpenLevel } from "./inspection.ts";
import { toReadError, toStorageError } from "./level-error.ts";
import type { Table, TableOperation, TableRecord } from "../medium.ts";
import { StorageError } from "../storage-error.ts";

/**
 * A table backed by LevelDB. LevelDB's defaults are not safe for a log: it creates a missing
 * database, does not sync, and does not verify what it reads. This class creates nothing
 * implicitly, and callers add checksums.
 */
export class LevelTable implements Table {
  readonly #level: Level<Buffer, Buffer>;
  readonly #folder: FileHandle;
  /** A value of the newest batch, which is in a journal unless a deletion has flushed it. */
  #newest: Buffer | undefined;
  /** Number of deletions that have begun, and that have ended. */
  readonly #clears = { begun: 0, ended: 0 };
  /** Modification time of the folder at its last sync. */
  #syncedMs: number | undefined;

  readonly #giveBack: () => void;

  private constructor(level: Level<Buffer, Buffer>, folder: FileHandle, giveBack: () => void) {
    this.#level = level;
    this.#folder = folder;
    this.#giveBack = giveBack;
  }

  /**
   * Opens a table. `isNext` marks one that is opened beside the table that it will replace.
   * @throws {StorageError} IN_USE, MISSING, CORRUPT, FULL, IO.
   */
  static async open(
    directory: string,
    mayCreate: boolean,
    isNext: boolean = false,
  ): Promise<LevelTable> {
    const createIfMissing = await isNew(directory, mayCreate);
    const giveBack = await claimDirectory(dirname(directory), isNext);
    const level = new Level<Buffer, Buffer>(directory, {
      keyEncoding: "buffer",
      valueEncoding: "buffer",
      createIfMissing,
      // Entries are short-lived and often already compact, so compressing them costs more than it
      // saves.
      compression: false,
      writeBufferSize: writeBufferBytes,
    });
    try {
      await level.open();
      return new LevelTable(level, await open(directory, "r"), giveBack);
    } catch (error) {
      await level.close();
      giveBack();
      throw toStorageError(error, `opening ${directory}`);
    }
  }

  /**
   * Whether a database is open, in this process or another. It checks by making an open request
   * that LevelDB rejects right after taking the lock, before reading anything.
   */
  static async isOpen(directory: string): Promise<boolean> {
    if (await isClaimed(dirname(directory))) return true;
    const level = new Level(directory, { createIfMissing: false, errorIfExists: true });
    const refused = await level.open().catch((error: unknown) => error);
    await level.close();
    return toStorageError(refused, `locking ${directory}`).code === "IN_USE";
  }

  get(key: Buffer): Buffer | undefined {
    try {
      return this.#level.getSync(key);
    } catch (error) {
      throw toReadError(error, "reading");
    }
  }

  /**
   * Writes a batch durably. LevelDB may start a new journal file at any time, and syncs its
   * contents but never its directory entry, so this method syncs the directory.
   */
  async batch(operations: readonly TableOperation[]): Promise<void> {
    try {
      await this.#level.batch([...operations], synced);
      const last = operations.at(-1);
      this.#newest = last?.type === "put" ? last.value : undefined;
      const changedMs = this.#changedMs();
      if (changedMs !== undefined) await this.#syncNames(changedMs);
    } catch (error) {
      throw toStorageError(error, "writing");
    }
  }

  /**
   * Returns the folder's modification time, or undefined if all directory entries are synced. The
   * time is cached in memory, so reading it does not block. It is coarse, so two changes in quick
   * succession may have the same timestamp.
   */
  #changedMs(): number | undefined {
    const { mtimeMs } = fstatSync(this.#folder.fd);
    const isNew = mtimeMs !== this.#syncedMs || Date.now() - mtimeMs <= coarseMs;
    return isNew ? mtimeMs : undefined;
  }

  async #syncNames(changedMs: number): Promise<void> {
    await this.#folder.sync();
    this.#syncedMs = changedMs;
  }

  async clear(from: Buffer, to: Buffer): Promise<void> {
    this.#clears.begun += 1;
    try {
      // Flush the write buffer by compacting an empty range. Otherwise a record and its tombstone
      // could share a file and land on the lowest level, which no compaction rewrites.
      await this.#implementation().compactRange(nowhere, nowhere);
      await this.#level.clear({ gte: from, lt: to });
      // LevelDB never compacts the deleted range at the start of the log by itself. Without this
      // call, deleted records would stay on the disk.
      await this.#implementation().compactRange(from, to);
    } catch (error) {
      throw toStorageError(error, "deleting");
    } finally {
      this.#clears.ended += 1;
      this.#newest = undefined;
    }
  }

  verify(): AsyncIterable<number> {
    return inspectOpenLevel(this.#level.location, () => {
      const { begun, ended } = this.#clears;
      const value = begun === ended ? this.#newest : undefined;
      return () => (this.#clears.begun === begun ? value : undefined);
    });
  }

  /**
   * Scans a range. An iterator pins the files that existed when it was opened, so concurrent
   * compaction frees nothing. A long scan therefore periodically opens a new iterator. No writes
   * happen during a scan.
   */
  async *scan(from: Buffer, to: Buffer): AsyncGenerator<readonly TableRecord[]> {
    let range: { gte: Buffer } | { gt: Buffer } = { gte: from };
    for (;;) {
      const batch = await this.#read({ ...range, lt: to });
      const last = batch.at(-1);
      if (last === undefined) return;
      yield batch;
      range = { gt: last[0] };
    }
  }

  async last(from: Buffer, to: Buffer): Promise<TableRecord | undefined> {
    const [last] = await this.#read({ gte: from, lt: to, reverse: true, limit: 1 });
    return last;
  }

  #implementation(): Implementation {
    return this.#level as unknown as Implementation;
  }

  async #read(range: Range): Promise<readonly TableRecord[]> {
    const iterator = this.#level.iterator({ ...range, highWaterMarkBytes: scanBytes });
    try {
      return await iterator.nextv(scanRecords);
    } catch (error) {
      throw toReadError(error, "reading");
    } finally {
      await iterator.close();
    }
  }

  async close(): Promise<void> {
    await this.#folder.close();
    await this.#level.close();
    this.#giveBack();
  }
}

interface Range {
  readonly gte?: Buffer;
  readonly gt?: Buffer;
  readonly lt: Buffer;
  readonly reverse?: boolean;
  readonly limit?: number;
}

/** A public method of LevelDB that is missing from the `level` package's type declarations. */
interface Implementation {
  /** Compacts a key range. Not available in browsers. */
  compactRange(from: Buffer, to: Buffer): Promise<void>;
}

/** A key that sorts before every other key. */
const nowhere = Buffer.alloc(1);
const synced = { sync: true };

/**
 * Size of LevelDB's write buffer. Two may be in memory. Opening writes them as tables, which the
 * reserve accounts for.
 */
const writeBufferBytes = 4 * 1024 * 1024;
/** A duration longer than the resolution of file system timestamps. */
const coarseMs = 100;
const scanBytes = 4 * 1024 * 1024;
const scanRecords = 1024;

/**
 * Whether the database must be created. Without this check, a database that lost its root file
 * would silently be recreated empty.
 */
async function isNew(directory: string, mayCreate: boolean): Promise<boolean> {
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException): string[] => {
    if (error.code === "ENOENT") return [];
    throw toStorageError(error, `reading ${directory}`);
  });
  if (names.includes("CURRENT")) return false;
  const data = names.filter((name) => /^MANIFEST-|\.(ldb|sst|log)$/.test(name));
  if (data.length > 0) {
    const what = `${directory} contains data, but its CURRENT file is missing`;
    throw new StorageError("MISSING", `${what} (${data.join(", ")})`);
  }
  if (!mayCreate) throw new StorageError("MISSING", `there is no data in ${directory}`);
  return true;
}
