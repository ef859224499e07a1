import { readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { ifThere, syncDirectory } from "./files.ts";
import { toStorageError } from "./level-error.ts";
import { LevelTable } from "./table.ts";
import type { NextTable } from "../medium.ts";

/** Folder for LevelDB's files. */
export const tableFolder = "log";
/** The name that a replaced table has while it is being deleted. */
const formerFolder = "log.former";

/**
 * The folders of a member's table. LevelDB cannot be renamed while it is open, so a table that
 * replaces `log` is in `log.1`, its own successor in `log.2`, and so on. The folder with the lowest
 * number counts: one rename of the former table thus makes its successor the current one. Closing
 * renames the current table to `log`, and so does the opening after a crash.
 */
export class TableFolders {
  readonly #directory: string;
  #current = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * Finishes or undoes a replacement that an earlier process left. Returns false, and changes
   * nothing, if that process still has a table open.
   */
  async settle(): Promise<boolean> {
    const names = await namesIn(this.#directory);
    const later = names.flatMap((name) => /^log\.(\d+)$/.exec(name)?.slice(1) ?? []).map(Number);
    if (later.length === 0 && !names.includes(formerFolder)) return true;
    // Asking whether a table is open creates its folder, so `log` may exist without data.
    const hasFirst = (await namesIn(this.#pathOf(0))).some((name) => !/^LO(CK|G)/.test(name));
    const numbers = [...(hasFirst ? [0] : []), ...later].toSorted((a, b) => a - b);
    for (const number of numbers) if (await LevelTable.isOpen(this.#pathOf(number))) return false;
    const [current = 0, ...unfinished] = numbers;
    for (const number of unfinished) await remove(this.#pathOf(number));
    await remove(join(this.#directory, formerFolder));
    this.#current = current;
    await this.close();
    return true;
  }

  /** Creates the successor of the current table. */
  async next(): Promise<NextTable> {
    const path = this.#pathOf(this.#current + 1);
    const table = await attempt(async () => {
      await remove(path);
      return await LevelTable.open(path, true, true);
    });
    return {
      table,
      adopt: () => attempt(() => this.#adopt()),
      abandon: () => attempt(() => table.close().then(() => remove(path))),
    };
  }

  /** Gives the current table, which must be closed, its usual name. */
  async close(): Promise<void> {
    if (this.#current === 0) return;
    await remove(this.#pathOf(0));
    await rename(this.#pathOf(this.#current), this.#pathOf(0));
    this.#current = 0;
    await syncDirectory(this.#directory);
  }

  async #adopt(): Promise<void> {
    const former = join(this.#directory, formerFolder);
    await syncDirectory(this.#directory);
    await ifThere(rename(this.#pathOf(this.#current), former));
    this.#current += 1;
    await syncDirectory(this.#directory);
    await remove(former);
  }

  #pathOf(number: number): string {
    return join(this.#directory, number === 0 ? tableFolder : `${tableFolder}.${number}`);
  }
}

async function namesIn(directory: string): Promise<readonly string[]> {
  return (await ifThere(readdir(directory))) ?? [];
}

function remove(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true });
}

async function attempt<T>(task: () => Promise<T>): Promise<T> {
  try {
    return await task();
  } catch (error) {
    throw toStorageError(error, "replacing the table");
  }
}
