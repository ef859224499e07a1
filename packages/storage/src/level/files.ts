import type { FileHandle } from "node:fs/promises";
import { mkdir, open, readdir, readFile, rename, rm, unlink } from "node:fs/promises";
import { existsSync, readSync, writeSync } from "node:fs";
import { join, sep } from "node:path";
import { Detour } from "./detour.ts";
import { toReadError, toStorageError } from "./level-error.ts";
import { ReadHandles } from "./read-handles.ts";
import type { Files, OpenFile } from "../medium.ts";

/**
 * The files in a directory. Both contents and directory entries are synced, since an unsynced entry
 * may be lost in a power failure.
 */
export class DirectoryFiles implements Files {
  readonly #directory: string;
  readonly #reads = new Detour();
  readonly #handles = new ReadHandles();

  constructor(directory: string) {
    this.#directory = directory;
  }

  async list(): Promise<readonly string[]> {
    const names = attempt(() => ifThere(readdir(this.#directory)), `reading ${this.#directory}`);
    return (await names) ?? [];
  }

  async read(name: string): Promise<Buffer | undefined> {
    return attempt(() => ifThere(readFile(this.#path(name))), `reading ${name}`, toReadError);
  }

  readPart(name: string, at: number, length: number, into?: Buffer): Buffer | undefined {
    try {
      const file = this.#handles.of(this.#path(name));
      const data = into ?? Buffer.allocUnsafe(length);
      const lateMs = performance.now() + cachedRead.ms + length * cachedRead.msPerByte;
      let done = 0;
      for (let more = -1; more !== 0 && done < length; done += more) {
        more = readSync(file, data, done, length - done, at + done);
      }
      this.#reads.note(performance.now() > lateMs);
      return done === length ? data : data.subarray(0, done);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw toReadError(error, `reading ${name}`);
    }
  }

  release(): void {
    this.#handles.closeAll();
  }

  shouldReadAside(): boolean {
    return this.#reads.take();
  }

  async replace(name: string, data: Buffer): Promise<void> {
    await attempt(async () => {
      const path = this.#path(name);
      const file = await open(`${path}.new`, "w");
      try {
        await file.writeFile(data);
        await file.sync();
      } finally {
        await file.close();
      }
      await rename(`${path}.new`, path);
      await syncDirectory(this.#directory);
    }, `writing ${name}`);
  }

  async remove(name: string): Promise<void> {
    await attempt(() => ifThere(unlink(this.#path(name))), `deleting ${name}`);
    this.#handles.close(this.#path(name));
  }

  async move(name: string, place: string): Promise<void> {
    await moveInto(this.#directory, name, place);
    this.#handles.close(this.#path(name));
  }

  async rename(name: string, to: string): Promise<void> {
    await attempt(async () => {
      await ifThere(rename(this.#path(name), this.#path(to)));
      await syncDirectory(this.#directory);
    }, `renaming ${name}`);
  }

  async discard(place: string): Promise<void> {
    const what = `deleting ${place}`;
    await attempt(() => rm(this.#path(place), { recursive: true, force: true }), what);
  }

  async create(name: string): Promise<OpenFile> {
    return attempt(async () => {
      const file = await open(this.#path(name), "w+");
      return new DirectoryFile(name, file, this.#directory);
    }, `creating ${name}`);
  }

  async open(name: string): Promise<OpenFile | undefined> {
    return attempt(async () => {
      const file = await ifThere(open(this.#path(name), "r+"));
      return file && new DirectoryFile(name, file, undefined);
    }, `opening ${name}`);
  }

  #path(name: string): string {
    return this.#directory + sep + name;
  }
}

/** Durably moves a file or folder, if it exists, into another folder in the same directory. */
export async function moveInto(directory: string, name: string, place: string): Promise<void> {
  await attempt(async () => {
    const from = join(directory, name);
    const folder = join(directory, place);
    if (!existsSync(from)) return;
    await mkdir(folder, { recursive: true });
    await rm(join(folder, name), { recursive: true, force: true });
    await rename(from, join(folder, name));
    await syncDirectory(folder);
    await syncDirectory(directory);
  }, `moving ${name} into ${place}`);
}

/** Syncs a directory, making its entries durable. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

class DirectoryFile implements OpenFile {
  readonly #name: string;
  readonly #file: FileHandle;
  /** Directory whose entry for this new file is not durable yet. */
  #unsynced: string | undefined;
  readonly #puts = new Detour();

  constructor(name: string, file: FileHandle, unsyncedDirectory: string | undefined) {
    this.#name = name;
    this.#file = file;
    this.#unsynced = unsyncedDirectory;
  }

  async size(): Promise<number> {
    return attempt(async () => (await this.#file.stat()).size, `reading ${this.#name}`);
  }

  async read(at: number, length: number, into?: Buffer): Promise<Buffer> {
    return attempt(
      async () => {
        const data = into ?? Buffer.allocUnsafe(length);
        const { bytesRead } = await this.#file.read(data, 0, length, at);
        return data.subarray(0, bytesRead);
      },
      `reading ${this.#name}`,
      toReadError,
    );
  }

  async write(at: number, data: Buffer): Promise<void> {
    await attempt(async () => {
      for (let done = 0; done < data.length;) {
        const { bytesWritten } = await this.#file.write(data, done, data.length - done, at + done);
        done += bytesWritten;
      }
    }, `writing ${this.#name}`);
  }

  async writeAll(at: number, pieces: readonly Uint8Array[]): Promise<void> {
    const { bytesWritten } = await attempt(
      () => this.#file.writev(pieces, at),
      `writing ${this.#name}`,
    );
    const bytes = pieces.reduce((sum, { byteLength }) => sum + byteLength, 0);
    if (bytesWritten === bytes) return;
    await this.write(at + bytesWritten, Buffer.concat(pieces).subarray(bytesWritten));
  }

  put(at: number, data: Buffer): Promise<void> | undefined {
    if (this.#puts.take()) return this.write(at, data);
    const begunMs = performance.now();
    try {
      for (let done = 0; done < data.length;) {
        done += writeSync(this.#file.fd, data, done, data.length - done, at + done);
      }
    } catch (error) {
      throw toStorageError(error, `writing ${this.#name}`);
    }
    this.#puts.note(performance.now() - begunMs > slowPutMs);
    return undefined;
  }

  async sync(): Promise<void> {
    await attempt(async () => {
      await this.#file.sync();
      if (this.#unsynced === undefined) return;
      await syncDirectory(this.#unsynced);
      this.#unsynced = undefined;
    }, `syncing ${this.#name}`);
  }

  async close(): Promise<void> {
    await attempt(() => this.#file.close(), `closing ${this.#name}`);
  }
}

/** Duration above which a small write counts as blocked. */
const slowPutMs = 5;
/** A read from the kernel's cache takes less than this. */
const cachedRead = { ms: 0.5, msPerByte: 2e-6 };

async function attempt<T>(
  task: () => Promise<T>,
  doing: string,
  named: typeof toStorageError = toStorageError,
): Promise<T> {
  try {
    return await task();
  } catch (error) {
    throw named(error, doing);
  }
}

/** Returns the result of a file operation, or undefined if the file does not exist. */
export async function ifThere<T>(result: Promise<T>): Promise<T | undefined> {
  try {
    return await result;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
