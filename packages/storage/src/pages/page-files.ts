import { readSync, writeSync } from "node:fs";
import { type FileHandle, mkdir, open, readdir, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { FreeSpace } from "../space/free-space.ts";
import { toStorageError } from "../level/level-error.ts";
import type { Cipher } from "../sealing/cipher.ts";
import { reasonOf, StorageError } from "../storage.ts";
import { type PageNote, PageNotes } from "./page-notes.ts";
import { pageLength, type Pages, readPage, type ReadPage, writePage } from "./pages.ts";

/** Number of files that share the space. The oldest pages are deleted one file at a time. */
const filesMax = 16;
/**
 * Maximum total size of the pages queued for the disk. When the disk falls behind, the older ones
 * are dropped. The largest page is not counted, so that a page of any size can be stored.
 */
const waitingBytesMax = 8 * 1024 * 1024;
/** Like `waitingBytesMax`, for high-priority pages. From half of it on, the writer pauses. */
const dearBytesMax = 128 * 1024 * 1024;
/** Buffer sizes are multiples of this, so that a buffer can be reused for pages of similar size. */
const bufferBytes = 64 * 1024;
/**
 * Number of bytes after which pages are synced. Pages need not be durable, but if the kernel
 * flushed hundreds of megabytes of them at once, each fsync of the log would stall for half a
 * second.
 */
const unsyncedBytesMax = 1024 * 1024;
/** Maximum number of buffers kept for reuse. */
const spareMax = 8;
const filePrefix = "pages-";

/** Location and limits of the pages. */
export interface PageFilesOptions {
  /**
   * A folder used only for pages. `begin` deletes it, unless an earlier process preserved pages
   * there.
   */
  readonly directory: string;
  /** Maximum total size of all files. */
  readonly bytesMax: number;
  /** Minimum free space that pages must leave for more important data. */
  readonly freeBytesMin: number;
  /** Encrypts the pages. */
  readonly cipher?: Cipher | undefined;
  /** Called once, when the disk fails to store a page. */
  readonly onLost?: ((error: unknown) => void) | undefined;
}

/** A page that has not been written yet. */
interface Waiting {
  readonly number: number;
  readonly buffer: Buffer;
  readonly length: number;
}

/** A file of consecutive pages. */
interface PageFile {
  readonly path: string;
  readonly handle: FileHandle;
  /** Number of the file's first page. */
  readonly first: number;
  /** End offset of each page. */
  readonly ends: number[];
  /** End offset at the last sync. */
  synced: number;
}

/**
 * File-backed pages. Writes are asynchronous and batched. Reads are synchronous and usually served
 * from the page cache.
 */
export class PageFiles implements Pages {
  readonly #options: PageFilesOptions;
  readonly #free: FreeSpace;
  #first = 0;
  #next = 0;
  #waiting: Waiting[] = [];
  #waitingBytes = 0;
  /** Buffers for reuse. */
  readonly #spare: Buffer[] = [];
  #files: PageFile[] = [];
  /** Files to delete. */
  readonly #left: PageFile[] = [];
  /** A counter that makes file names unique. */
  #filesMade = 0;
  #work: Promise<void> | undefined;
  readonly #notes: PageNotes;
  /**
   * The state of the folder: `untouched` while it still holds only what an earlier process left,
   * and `kept` if it must outlive this process.
   */
  #folder: "untouched" | "own" | "kept" = "untouched";
  /** Whether pages were added or cleared, which makes the folder's earlier content useless. */
  #isUsed = false;
  /** Called when pages have left the queue. */
  #onReleased: (() => void) | undefined;
  #isClosed = false;
  #isLossTold = false;

  constructor(options: PageFilesOptions) {
    this.#options = options;
    this.#free = new FreeSpace(dirname(options.directory));
    this.#notes = new PageNotes(options.directory, options.cipher);
  }

  /**
   * Deletes what an earlier process left in the folder, unless that process preserved its pages.
   */
  begin(): void {
    void this.#free.begin();
    this.#goOn();
  }

  get first(): number {
    return this.#first;
  }

  get end(): number {
    return this.#next;
  }

  get isBehind(): boolean {
    return this.#waiting.length > 1 && this.#waitingBytes > dearBytesMax / 2;
  }

  add(bytes: readonly Uint8Array[], text: string, isDear: boolean = false): number {
    this.#isUsed = true;
    const number = this.#next;
    this.#next += 1;
    const length = pageLength(bytes, text);
    const largest = this.#waiting.reduce((most, page) => Math.max(most, page.length), length);
    const counted = this.#waitingBytes + length - largest;
    if (this.#isClosed || counted > (isDear ? dearBytesMax : waitingBytesMax)) {
      this.#lose(number, new Error("the disk cannot keep up with the writes"));
      return number;
    }
    const buffer = this.#bufferOf(length);
    writePage(buffer, number, bytes, text);
    const page = this.#sealed({ number, buffer, length });
    this.#waiting.push(page);
    this.#waitingBytes += page.length;
    this.#goOn();
    return number;
  }

  read(number: number): ReadPage | undefined {
    if (number < this.#first || number >= this.#next) return undefined;
    const data = this.#dataOf(number);
    const page = data && readPage(this.#opened(number, data), number);
    if (page === undefined) this.#lose(number, new Error("a page differs from what was written"));
    return page;
  }

  clear(): void {
    this.#isUsed = true;
    this.#first = this.#next;
    this.#left.push(...this.#files.splice(0));
    this.#goOn();
  }

  async keep(label: string, text: string, former: string): Promise<void> {
    const next = this.#next;
    this.#isUsed = true;
    this.#goOn();
    while (this.#folder === "untouched" || (this.#waiting[0]?.number ?? next) < next) {
      await new Promise<void>((resolve) => (this.#onReleased = resolve));
    }
    const files = this.#files.filter(({ first }) => first < next);
    // A file that fails here has already been deleted, or fails its checksums later.
    await Promise.allSettled(files.map(({ handle }) => handle.datasync()));
    if (this.#isClosed) return;
    const listed = files.map(({ path, first, ends }) => {
      return { name: basename(path), first, ends: ends.slice(0, next - first) };
    });
    try {
      await mkdir(this.#options.directory, { recursive: true });
      await this.#notes.write(label, { text, first: this.#first, next, files: listed });
      this.#folder = "kept";
      await this.#notes.dropOthers([label, former]);
    } catch (error) {
      this.#tellLoss(error);
    }
  }

  async reopen(label: string): Promise<string | undefined> {
    await this.#idle();
    if (this.#folder !== "untouched" || this.#isUsed) return undefined;
    const note = await this.#notes.read(label);
    try {
      if (note !== undefined) await this.#takeUp(label, note);
      return note?.text;
    } catch (error) {
      this.#tellLoss(error);
      this.clear();
      return undefined;
    }
  }

  async reseal(): Promise<void> {
    const { cipher } = this.#options;
    if (cipher === undefined) return;
    this.#isUsed = true;
    this.#goOn();
    while (this.#folder === "untouched") await this.#work;
    try {
      for (const file of this.#files.slice()) await this.#resealFile(file, cipher);
      await this.#notes.reseal();
    } catch (cause) {
      const error = toStorageError(cause, "encrypting the history");
      throw new StorageError(error.code, reasonOf(error), { cause, retryable: true });
    }
  }

  /**
   * Overwrites each page in place, which keeps its length. The write is synchronous, so that no
   * reader sees half of it. The file may be deleted to make room during any wait.
   */
  async #resealFile(file: PageFile, cipher: Cipher): Promise<void> {
    const { handle, first, ends } = file;
    for (const [at, to] of ends.slice().entries()) {
      if (!this.#files.includes(file)) return;
      const from = ends[at - 1] ?? 0;
      const { buffer } = await handle.read(Buffer.alloc(to - from), 0, to - from, from);
      if (!cipher.isOutdated(buffer) || !this.#files.includes(file)) continue;
      const page = this.#opened(first + at, buffer);
      // A page that cannot be decrypted is lost already, and is only erased.
      const sealed = page.length === 0 ? buffer.fill(0) : cipher.seal(placeOf(first + at), page);
      if (writeSync(handle.fd, sealed, 0, sealed.length, from) < sealed.length) {
        throw new Error("the disk wrote only part of a page");
      }
    }
    if (this.#files.includes(file)) await handle.datasync();
  }

  /** Deletes all files, unless the pages were preserved with `keep`. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#first = this.#next;
    await this.#idle();
    await Promise.allSettled(this.#files.splice(0).map(({ handle }) => handle.close()));
    if (this.#folder === "own") await this.#deleteFolder();
  }

  async #takeUp(label: string, { first, next, files }: PageNote): Promise<void> {
    const { directory } = this.#options;
    await this.#notes.dropOthers([label]);
    const names = (await readdir(directory)).filter((name) => name.startsWith(filePrefix));
    const unlisted = names.filter((name) => !files.some((file) => file.name === name));
    await Promise.all(unlisted.map((name) => rm(join(directory, name))));
    [this.#first, this.#next] = [first, next];
    for (const { name, first: from, ends } of files) {
      this.#filesMade = Math.max(this.#filesMade, Number(name.slice(filePrefix.length)));
      // The oldest files may have been deleted to make room for later pages.
      if (!names.includes(name)) {
        this.#first = Math.max(this.#first, from + ends.length);
        continue;
      }
      const [path, synced] = [join(directory, name), ends.at(-1) ?? 0];
      const handle = await open(path, "r+");
      this.#files.push({ path, handle, first: from, ends, synced });
      await handle.truncate(synced);
    }
    this.#folder = "kept";
  }

  async #idle(): Promise<void> {
    while (this.#work !== undefined) await this.#work;
  }

  async #deleteFolder(): Promise<void> {
    await rm(this.#options.directory, { recursive: true, force: true }).catch(() => undefined);
  }

  /** Drops a lost page and all earlier pages, which are useless without it. */
  #lose(number: number, error: unknown): void {
    if (number < this.#first) return;
    this.#first = number + 1;
    this.#tellLoss(error);
  }

  #tellLoss(error: unknown): void {
    if (this.#isLossTold || this.#isClosed) return;
    this.#isLossTold = true;
    this.#options.onLost?.(error);
  }

  #sealed(page: Waiting): Waiting {
    const { cipher } = this.#options;
    if (cipher === undefined) return page;
    const { number, buffer, length } = page;
    const sealed = cipher.seal(placeOf(number), buffer.subarray(0, length));
    this.#spareBuffer(buffer);
    return { number, buffer: sealed, length: sealed.length };
  }

  /**
   * Decrypts a page into the start of its own buffer. The result is empty if the page is damaged.
   */
  #opened(number: number, data: Buffer): Buffer {
    const { cipher } = this.#options;
    if (cipher === undefined) return data;
    try {
      const page = cipher.open(placeOf(number), data);
      const copy = Buffer.allocUnsafeSlow(page.length);
      page.copy(copy);
      return copy;
    } catch {
      return Buffer.of();
    }
  }

  #bufferOf(length: number): Buffer {
    const spare = this.#spare.pop();
    if (spare !== undefined && spare.length >= length) return spare;
    return Buffer.allocUnsafeSlow(Math.ceil(length / bufferBytes) * bufferBytes);
  }

  #dataOf(number: number): Buffer | undefined {
    const waiting = this.#waiting.find((page) => page.number === number);
    if (waiting !== undefined) {
      const copy = Buffer.allocUnsafeSlow(waiting.length);
      waiting.buffer.copy(copy, 0, 0, waiting.length);
      return copy;
    }
    const file = this.#files.findLast(({ first }) => first <= number);
    if (file === undefined) return undefined;
    const at = number - file.first;
    const [from, to] = [file.ends[at - 1] ?? 0, file.ends[at] ?? 0];
    const data = Buffer.allocUnsafeSlow(to - from);
    try {
      return readSync(file.handle.fd, data, 0, data.length, from) === data.length
        ? data
        : undefined;
    } catch {
      return undefined;
    }
  }

  #goOn(): void {
    this.#work ??= this.#run().finally(() => {
      this.#work = undefined;
      const isStale = this.#isUsed && this.#folder === "untouched";
      if (this.#waiting.length > 0 || this.#left.length > 0 || isStale) this.#goOn();
      this.#onReleased?.();
    });
  }

  async #run(): Promise<void> {
    if (this.#folder === "untouched") {
      if ((await this.#notes.labels()).length > 0 && !this.#isUsed) return;
      await this.#deleteFolder();
      this.#folder = "own";
    }
    while (this.#waiting.length > 0) {
      await this.#deleteLeft();
      // Pages that were dropped in the meantime leave a gap. The remaining ones are consecutive.
      const lost = this.#waiting.findIndex(({ number }) => number >= this.#first);
      this.#release(lost === -1 ? this.#waiting.length : lost);
      const pages = this.#nextPages();
      const last = pages.at(-1);
      if (last === undefined) break;
      await this.#write(pages).catch((error: unknown) => this.#lose(last.number, error));
      this.#release(pages.length);
    }
    await this.#deleteLeft();
  }

  /** Releases the buffers of the first `count` pages. */
  #release(count: number): void {
    for (const { buffer, length } of this.#waiting.splice(0, count)) {
      this.#waitingBytes -= length;
      this.#spareBuffer(buffer);
    }
    this.#onReleased?.();
  }

  #spareBuffer(buffer: Buffer): void {
    if (this.#spare.length < spareMax && buffer.length < waitingBytesMax) this.#spare.push(buffer);
  }

  /**
   * Returns as many queued pages as fit in one file. They are batched because each write costs a
   * turn of a busy event loop.
   */
  #nextPages(): readonly Waiting[] {
    const fileBytesMax = this.#options.bytesMax / filesMax;
    let bytes = 0;
    const end = this.#waiting.findIndex(({ length }, at) => {
      bytes += length;
      return at > 0 && bytes > fileBytesMax;
    });
    return end === -1 ? this.#waiting.slice() : this.#waiting.slice(0, end);
  }

  async #write(pages: readonly Waiting[]): Promise<void> {
    const { bytesMax } = this.#options;
    const bytes = pages.reduce((sum, { length }) => sum + length, 0);
    if (bytes > bytesMax) throw new Error(`a page of ${bytes} bytes exceeds the limit`);
    while (this.#bytes + bytes > bytesMax) await this.#deleteOldest();
    while (!this.#hasRoom(bytes)) {
      if (this.#files.length === 0) throw new Error("not enough disk space");
      await this.#deleteOldest();
    }
    const file = await this.#fileFor(pages[0]?.number ?? 0, bytes);
    let end = file.ends.at(-1) ?? 0;
    const parts = pages.map(({ buffer, length }) => buffer.subarray(0, length));
    const { bytesWritten } = await file.handle.writev(parts, end);
    if (bytesWritten < bytes) throw new Error("the disk wrote only part of the pages");
    for (const { length } of pages) file.ends.push((end += length));
    if (end - file.synced < unsyncedBytesMax) return;
    await file.handle.datasync();
    file.synced = end;
  }

  get #bytes(): number {
    return this.#files.reduce((sum, { ends }) => sum + (ends.at(-1) ?? 0), 0);
  }

  #hasRoom(bytes: number): boolean {
    const { freeBytesMin } = this.#options;
    return freeBytesMin === 0 || this.#free.bytes(0) - bytes >= freeBytesMin;
  }

  /** Returns the newest file, or creates one. The pages in a file have consecutive numbers. */
  async #fileFor(number: number, length: number): Promise<PageFile> {
    const { directory, bytesMax } = this.#options;
    const newest = this.#files.at(-1);
    if (newest !== undefined && newest.first + newest.ends.length === number) {
      if ((newest.ends.at(-1) ?? 0) + length <= bytesMax / filesMax) return newest;
    }
    await mkdir(directory, { recursive: true });
    this.#filesMade += 1;
    const path = join(directory, `${filePrefix}${this.#filesMade}`);
    const file = { path, handle: await open(path, "w+"), first: number, ends: [], synced: 0 };
    this.#files.push(file);
    return file;
  }

  async #deleteOldest(): Promise<void> {
    const oldest = this.#files.shift();
    if (oldest === undefined) return;
    this.#first = Math.max(this.#first, oldest.first + oldest.ends.length);
    this.#left.push(oldest);
    await this.#deleteLeft();
  }

  async #deleteLeft(): Promise<void> {
    for (let file = this.#left.shift(); file !== undefined; file = this.#left.shift()) {
      await file.handle.close().catch(() => undefined);
      await rm(file.path, { force: true }).catch(() => undefined);
    }
  }
}

/** Returns the location that an encrypted page is bound to. */
function placeOf(number: number): Buffer {
  return Buffer.from(`page:${number}`);
}
