import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { toStorageError } from "./level-error.ts";
import { DirectoryFiles, moveInto, syncDirectory } from "./files.ts";
import { inspectLevel } from "./inspection.ts";
import { LevelTable } from "./table.ts";
import { tableFolder, TableFolders } from "./table-folders.ts";
import type { Medium, NextTable, Table } from "../medium.ts";
import { openStorage } from "../open-storage.ts";
import { pageBytesDefault, type StorageNotice, type StorageOptions } from "../options.ts";
import { OwnerNote } from "../member/owner-note.ts";
import { PageFiles } from "../pages/page-files.ts";
import { rebuildStorage } from "../recovery/rebuilding.ts";
import { type Refounding, refoundStorage } from "../member/refounding.ts";
import { Reserve } from "../space/reserve.ts";
import { retireStorage } from "../member/retirement.ts";
import { sealedMedium } from "../sealing/sealed-medium.ts";
import type { Space, Storage } from "../storage.ts";
import { StorageError } from "../storage-error.ts";

/** Options for a storage in its own directory. */
export interface LevelStorageOptions extends StorageOptions {
  /** The storage's directory. It is created if `create` is set. */
  readonly directory: string;
  /**
   * Bytes of disk space kept in reserve, so that the storage can open and compact on a full disk.
   * Writes are refused unless at least this much is free beyond the reserve. Defaults to 48 MiB,
   * since LevelDB writes up to about 40 MiB on opening and in one compaction. With 0 there is no
   * reserve, and free space is not monitored.
   */
  readonly reserveBytes?: number;
}

/**
 * Opens a member's storage in a directory, exclusively for this process.
 * @throws {StorageError} IN_USE, WRONG_IDENTITY, MISSING, CORRUPT, FULL, IO.
 */
export function openLevelStorage(options: LevelStorageOptions): Promise<Storage> {
  return onDirectory("opening", options, (medium) => openStorage(medium, options));
}

/**
 * Rebuilds a member whose data is damaged. The member keeps its term, vote, birth and
 * acquaintances, is otherwise empty, and is marked as `recovering`. The old data is moved to the
 * `damaged` folder.
 * @throws {StorageError} MISSING, CORRUPT if the member file itself is missing, damaged or stale;
 * IN_USE, WRONG_IDENTITY, FULL, IO.
 */
export function rebuildLevelStorage(options: LevelStorageOptions): Promise<Storage> {
  return onDirectory("rebuilding", options, (medium) => rebuildStorage(medium, options));
}

/**
 * Opens a member as its next incarnation, with the same log, term, vote and birth. The given
 * configuration takes effect at the log's last index.
 * @throws {StorageError} IN_USE, WRONG_IDENTITY, MISSING, CORRUPT, FULL, IO.
 */
export function refoundLevelStorage(options: LevelStorageOptions & Refounding): Promise<Storage> {
  return onDirectory("refounding", options, (medium) => refoundStorage(medium, options));
}

/**
 * Moves the data of the member `identity` into the folder `abandoned-<incarnation>`, so that a new
 * member can be created in its place.
 * @throws {StorageError} IN_USE, WRONG_IDENTITY, MISSING, CORRUPT, FULL, IO.
 */
export function retireLevelStorage(options: LevelStorageOptions): Promise<void> {
  return onDirectory("retiring", options, (medium) => retireStorage(medium, options));
}

async function onDirectory<T>(
  doing: string,
  options: LevelStorageOptions,
  task: (medium: Medium) => Promise<T>,
): Promise<T> {
  const directory = resolve(options.directory);
  try {
    if (options.create === true) await makeDirectory(directory);
    return await task(sealedMedium(new LevelMedium(directory, options), options.cipher));
  } catch (error) {
    throw toStorageError(error, `${doing} ${directory}`);
  }
}

/** A LevelDB database in `log/`, and the files beside it. */
class LevelMedium implements Medium {
  readonly files: DirectoryFiles;
  readonly pageFolder: DirectoryFiles;
  readonly #directory: string;
  readonly #owner: OwnerNote;
  readonly #folders: TableFolders;
  readonly pages: PageFiles | undefined;
  readonly #reserve: Reserve;
  readonly #onNotice: LevelStorageOptions["onNotice"];
  /** Whether this medium wrote the owner note. */
  #claimed = false;

  constructor(directory: string, options: LevelStorageOptions) {
    this.files = new DirectoryFiles(directory);
    this.pageFolder = new DirectoryFiles(join(directory, pagesFolder));
    this.#directory = directory;
    this.#owner = new OwnerNote(directory);
    this.#folders = new TableFolders(directory);
    this.#onNotice = options.onNotice;
    const bytes = options.reserveBytes ?? reserveBytesDefault;
    this.#reserve = new Reserve(directory, bytes, () => options.onNotice?.(reserveFreed));
    const { witness = false, pageBytesMax = pageBytesDefault, onNotice, cipher } = options;
    if (witness || pageBytesMax === 0) return;
    this.pages = new PageFiles({
      directory: join(directory, pagesFolder),
      bytesMax: pageBytesMax,
      freeBytesMin: bytes * spareReserves,
      cipher,
      onLost: (error) => onNotice?.({ kind: "pages-lost", reason: String(error) }),
    });
  }

  async openTable(mayCreate: boolean): Promise<Table> {
    if (!(await this.#folders.settle())) throw await this.#inUse(undefined);
    const location = join(this.#directory, tableFolder);
    const notices = await this.#inspect(location);
    // LevelDB compacts as soon as it is open, and never recovers if it runs out of space.
    if (!(await this.#isHeld())) await this.#reserve.makeRoom();
    const table = await this.#openLevel(location, mayCreate);
    try {
      for (const notice of notices) this.#onNotice?.(notice);
      await this.#reserve.renew();
      await this.#owner.write();
      await syncDirectory(this.#directory);
      this.pages?.begin();
      return table;
    } catch (error) {
      await table.close();
      throw error;
    }
  }

  nextTable(): Promise<NextTable> {
    return this.#folders.next();
  }

  async claim(): Promise<void> {
    if ((await this.#isHeld()) || !(await this.#folders.settle()))
      throw await this.#inUse(undefined);
    if (await LevelTable.isOpen(join(this.#directory, tableFolder)))
      throw await this.#inUse(undefined);
    this.#claimed = true;
    await this.#owner.write();
  }

  async moveTable(place: string): Promise<void> {
    await moveInto(this.#directory, tableFolder, place);
  }

  hasRoom(bytes: number): boolean | Promise<boolean> {
    return this.#reserve.hasRoom(bytes);
  }

  space(): Space | undefined {
    return this.#reserve.space;
  }

  async release(): Promise<void> {
    this.#claimed = false;
    this.files.release();
    await this.pages?.close();
    await this.#folders.close();
    await this.#owner.remove();
  }

  /**
   * Opens the LevelDB database. LevelDB writes a table on opening, which fails on a full disk; in
   * that case the reserve is released to make room.
   */
  async #openLevel(location: string, mayCreate: boolean): Promise<LevelTable> {
    try {
      return await LevelTable.open(location, mayCreate);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.code === "IN_USE") throw await this.#inUse(error);
      if (error.code !== "FULL" || !(await this.#reserve.free())) throw error;
      return await LevelTable.open(location, mayCreate);
    }
  }

  /**
   * Inspects the files before LevelDB takes the lock, so errors may be caused by another process
   * that is modifying them.
   */
  async #inspect(location: string): Promise<readonly StorageNotice[]> {
    if (!existsSync(join(location, "CURRENT"))) return [];
    try {
      return await inspectLevel(location);
    } catch (error) {
      throw (await this.#isHeld()) ? await this.#inUse(error) : error;
    }
  }

  /** Whether another process has the directory open, according to its owner note. */
  async #isHeld(): Promise<boolean> {
    return !this.#claimed && (await this.#owner.isAlive());
  }

  async #inUse(cause: unknown): Promise<StorageError> {
    const message = `${this.#directory} is in use by ${await this.#owner.describe()}`;
    return new StorageError("IN_USE", message, { cause });
  }
}

/** Folder for optional pages, which the member can afford to lose. */
const pagesFolder = "history";
/**
 * The free space that pages must leave, as a multiple of the reserve, so that they never cause
 * writes to be refused.
 */
const spareReserves = 4;
const reserveBytesDefault = 48 * 1024 * 1024;
const reserveFreed: StorageNotice = { kind: "reserve-freed" };

/** Creates a directory and syncs its entry in the parent directory. */
async function makeDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await syncDirectory(dirname(directory));
}
