import { invariant, type Random } from "@meridian/consensus";
import type { Crash, CrashOutcome, DiskPart } from "./damage.ts";
import { partOfFile, partOfRecord } from "./damage.ts";
import type { MemoryFile } from "./file.ts";
import { type DiskOperation, MemoryFiles, MemoryTable, type Use } from "./medium.ts";
import { MemoryRecords } from "./records.ts";
import { MemoryPages } from "./pages.ts";
import type { Medium } from "../medium.ts";
import { pageBytesDefault } from "../options.ts";
import type { Space } from "../storage.ts";
import { StorageError } from "../storage-error.ts";

/**
 * Schedules a disk operation by calling `complete` exactly once, immediately or later. Passing an
 * error fails the operation; as on a real disk, its data may or may not survive a crash.
 */
export type DiskSchedule = (
  operation: DiskOperation,
  complete: (error?: StorageError) => void,
) => void;

/** Data on the disk that can be damaged. */
interface Place {
  readonly part: DiskPart;
  readonly name: string;
  readonly length: number;
  flip(bit: number): void;
  truncate(length: number): void;
  revert(): boolean;
}

/**
 * An in-memory disk. Only one storage can have it open at a time, and the disk outlives that
 * storage. Reads see unsynced writes, which may be lost in a crash. As in a journal, only a prefix
 * of the table's unsynced batches survives.
 */
export class MemoryDisk {
  /** If true, only writes that free space are allowed. */
  full = false;
  /** The free space that the disk reports. By default, it is not monitored. */
  space: Space | undefined;
  /**
   * Returns the error to inject, if any, when a file or the "table" is read. Use IO for a bad
   * sector. By default, reads succeed.
   */
  readFault: ((name: string) => StorageError | undefined) | undefined;
  readonly #schedule: DiskSchedule;
  readonly #files = new Map<string, MemoryFile>();
  #table = new MemoryRecords();
  /**
   * Identifies the storage that has the disk open. A crashed storage holds a stale token, so its
   * operations have no effect.
   */
  #session: object | undefined;

  /** By default, every write becomes durable immediately. */
  constructor(schedule: DiskSchedule = (_, complete) => complete()) {
    this.#schedule = schedule;
  }

  /**
   * Simulates a crash of the process that has the disk open. Its pending operations never complete,
   * and the disk can be opened again.
   */
  crash(crash: Crash): CrashOutcome {
    this.#session = undefined;
    const { lost: batchesLost, torn } = this.#table.crash(crash);
    const filesLost: string[] = [];
    const filesTorn: string[] = [];
    for (const [name, file] of this.#files) {
      const fate = file.crash(crash);
      if (fate !== "kept") filesLost.push(name);
      if (fate === "torn") filesTorn.push(name);
      if (file.isGone()) this.#files.delete(name);
    }
    return { batchesLost, torn, filesLost, filesTorn };
  }

  /**
   * Flips one random bit on the disk, or only in `parts`, as a bad disk would. Returns a
   * description of the location.
   */
  flipBit(random: Random, parts?: readonly DiskPart[]): string {
    const place = this.#draw(random, parts);
    if (place === undefined) return "nothing is there";
    const bit = Math.floor(random() * place.length * 8);
    place.flip(bit);
    return `bit ${bit} of ${JSON.stringify(place.name)}`;
  }

  /** Truncates a random record or file. Returns a description of the location. */
  truncate(random: Random, parts?: readonly DiskPart[]): string {
    const place = this.#draw(random, parts);
    if (place === undefined) return "nothing is there";
    const length = Math.floor(random() * place.length);
    place.truncate(length);
    return `${JSON.stringify(place.name)} cut to ${length} of ${place.length} bytes`;
  }

  /**
   * Restores an older version of a record or file, as after a write that was reported durable but
   * never happened. Returns a description of the location, or undefined if no older version is
   * available.
   */
  revert(random: Random, parts?: readonly DiskPart[]): string | undefined {
    const places = this.#places(parts);
    for (let left = places.length; left > 0; left--) {
      const [place] = places.splice(Math.floor(random() * left), 1);
      if (place?.revert() === true) return `an older ${JSON.stringify(place.name)}`;
    }
    return undefined;
  }

  /**
   * Removes up to 16 of the table's newest durable batches, as if the disk had never written them.
   * The disk must not be open. Returns the number removed.
   */
  loseBatches(count: number): number {
    invariant(this.#session === undefined, "batches are removed only while the disk is closed");
    return this.#table.lose(count);
  }

  /** Removes one of the files stored next to the table. Open handles keep working. */
  lose(file: string): void {
    invariant(this.#files.delete(file), `${file} is on the disk`);
  }

  /** Names of the records and files that contain these bytes. */
  find(bytes: Buffer): readonly string[] {
    const records = [...this.#table.values()].filter(([, value]) => value.includes(bytes));
    const files = [...this.#files].filter(([, file]) => {
      return file.isThere() && file.content().includes(bytes);
    });
    return [...records, ...files].map(([name]) => name);
  }

  /** The size of the files whose names have a prefix. */
  bytesOf(prefix: string): number {
    const files = [...this.#files].filter(([name, it]) => name.startsWith(prefix) && it.isThere());
    return files.reduce((sum, [, file]) => sum + file.content().length, 0);
  }

  /** Names of the files stored next to the table. */
  files(): readonly string[] {
    return [...this.#files].filter(([, file]) => file.isThere()).map(([name]) => name);
  }

  /**
   * Takes a snapshot of the disk, and returns a function that restores it. Call that function once,
   * while the disk is closed.
   */
  copy(): () => void {
    const table = this.#table;
    const putTableBack = table.copy();
    const files = [...this.#files].map(([name, file]) => [name, file.copy()] as const);
    return () => {
      this.wipe();
      this.#table = table;
      putTableBack();
      for (const [name, file] of files) if (file !== undefined) this.#files.set(name, file);
    };
  }

  /** Removes everything, as if the disk had been replaced. The disk must not be open. */
  wipe(): void {
    invariant(this.#session === undefined, "a disk is wiped only while it is closed");
    this.#files.clear();
    this.#table.wipe();
  }

  /** The medium that a storage is opened on; see `openMemoryStorage`. */
  medium(pageBytesMax: number = pageBytesDefault): Medium {
    const session = {};
    const use: Use = {
      alive: () => this.#session === session,
      run: (operation, effect) => this.#run(session, operation, effect),
      read: (name) => {
        const fault = this.readFault?.(name);
        if (fault !== undefined) throw fault;
      },
    };
    const files = new MemoryFiles(this.#files, use);
    return {
      files,
      pageFolder: files,
      pages: new MemoryPages(pageBytesMax, (access) => {
        return (this.full && access === "write") || this.readFault?.("pages") !== undefined;
      }),
      claim: async () => this.#claim(session),
      moveTable: () => use.run({ kind: "move", name: "table", bytes: 0 }, () => this.#table.wipe()),
      openTable: async (mayCreate) => {
        this.#claim(session);
        if (!mayCreate && this.#table.isEmpty()) {
          this.#session = undefined;
          throw new StorageError("MISSING", "there is no data on the disk");
        }
        return new MemoryTable(this.#table, use);
      },
      nextTable: async () => {
        const records = new MemoryRecords();
        return {
          table: new MemoryTable(records, use),
          adopt: () =>
            use.run({ kind: "move", name: "table", bytes: 0 }, () => (this.#table = records)),
          abandon: async () => undefined,
        };
      },
      hasRoom: () => !this.full,
      space: () => this.space,
      release: async () => {
        if (this.#session === session) this.#session = undefined;
      },
    };
  }

  #claim(session: object): void {
    if (this.#session !== undefined && this.#session !== session) {
      throw new StorageError("IN_USE", "the disk is in use by another storage");
    }
    this.#session = session;
  }

  #draw(random: Random, parts: readonly DiskPart[] | undefined): Place | undefined {
    const places = this.#places(parts);
    return places[Math.floor(random() * places.length)];
  }

  /** All records and files that are not empty. */
  #places(parts: readonly DiskPart[] | undefined): Place[] {
    const table = this.#table;
    const places = [...table.values()].map(([name, { length }]): Place => {
      return {
        part: partOfRecord(name),
        name,
        length,
        flip: (bit) => table.flipBit(name, bit),
        truncate: (kept) => table.truncate(name, kept),
        revert: () => table.revert(name),
      };
    });
    for (const [name, file] of this.#files) {
      if (!file.isThere()) continue;
      places.push({
        part: partOfFile(name),
        name,
        length: file.content().length,
        flip: (bit) => file.flipBit(bit),
        truncate: (kept) => file.truncate(kept),
        revert: () => file.revert(),
      });
    }
    return places.filter(({ part, length }) => length > 0 && (parts?.includes(part) ?? true));
  }

  #run(session: object, operation: DiskOperation, effect: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      let completed = false;
      this.#schedule(operation, (error) => {
        invariant(!completed, "an operation is completed once");
        completed = true;
        if (this.#session !== session) return;
        if (error !== undefined) {
          reject(error);
          return;
        }
        effect();
        resolve();
      });
    });
  }
}
