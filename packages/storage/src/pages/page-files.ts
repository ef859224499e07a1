import { readSync } from "node:fs";
import { type FileHandle, mkdir, open, readdir, rm, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isEarlierPageFile } from "../earlier/earlier-pages.ts";
import { FreeSpace } from "../space/free-space.ts";
import type { Cipher } from "../sealing/cipher.ts";
import {
  openPage,
  pageLength,
  type PageSpace,
  placeOfPage,
  type ReadPage,
  writePage,
} from "./pages.ts";

/**
 * Maximum total size of the pages queued for the disk. When the disk falls behind, the older ones
 * are dropped. The largest page is not counted, so that a page of any size can be stored.
 */
const waitingBytesMax = 8 * 1024 * 1024;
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
/** Number of files that share the space. The oldest pages are deleted one file at a time. */
const filesMax = 16;
const filePrefix = "pages-recent-";

/** Location and limits of the pages. */
export interface PageFilesOptions {
  /** A folder used only for pages. */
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
export class PageFiles implements PageSpace {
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
  #isTidy = true;
  #isClosed = false;
  #isLossTold = false;

  constructor(options: PageFilesOptions) {
    this.#options = options;
    this.#free = new FreeSpace(dirname(options.directory));
  }

  /** Deletes what an earlier process has left in the folder, except for `EarlierPages`. */
  begin(): void {
    void this.#free.begin();
    this.#isTidy = false;
    this.#goOn();
  }

  get first(): number {
    return this.#first;
  }

  get end(): number {
    return this.#next;
  }

  get bytesMax(): number {
    return this.#options.bytesMax;
  }

  get isBehind(): boolean {
    return 4 * this.#waitingBytes > waitingBytesMax;
  }

  add(bytes: readonly Uint8Array[], text: string): number {
    const number = this.#next;
    this.#next += 1;
    const length = pageLength(bytes, text);
    const largest = this.#waiting.reduce((most, page) => Math.max(most, page.length), length);
    const counted = this.#waitingBytes + length - largest;
    if (this.#isClosed || counted > waitingBytesMax) {
      this.lose(number, new Error("the disk cannot keep up with the writes"));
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
    const page = data && openPage(data, number, this.#options.cipher, placeOfPage(number));
    if (page === undefined) this.lose(number, new Error("a page differs from what was written"));
    return page;
  }

  dropBefore(number: number): void {
    this.#first = Math.max(this.#first, number);
    // The newest file also takes the pages that wait.
    const kept = this.#files.findIndex((_, at, all) => {
      return (all[at + 1]?.first ?? this.#next) > this.#first;
    });
    this.#left.push(...this.#files.splice(0, kept === -1 ? Infinity : kept));
    if (this.#left.length > 0) this.#goOn();
  }

  lose(number: number, error: unknown): void {
    if (number < this.#first) return;
    this.#first = number + 1;
    this.#tellLoss(error);
  }

  /** Deletes this process's files. */
  async close(): Promise<void> {
    this.#isClosed = true;
    // A write that is under way may still open a file.
    do {
      this.dropBefore(this.#next);
      while (this.#work !== undefined) await this.#work;
    } while (this.#files.length > 0);
    // This fails while the folder has the pages of an earlier release.
    await rmdir(this.#options.directory).catch(() => undefined);
  }

  async #tidy(): Promise<void> {
    const { directory } = this.#options;
    const names = await readdir(directory).catch(() => []);
    for (const name of names.filter((it) => !isEarlierPageFile(it)))
      await rm(join(directory, name), { force: true }).catch(() => undefined);
    this.#isTidy = true;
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
    const sealed = cipher.seal(placeOfPage(number), buffer.subarray(0, length));
    this.#spareBuffer(buffer);
    return { number, buffer: sealed, length: sealed.length };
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
    const from = file.ends[at - 1] ?? 0;
    const to = file.ends[at] ?? 0;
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
      if (this.#waiting.length > 0 || this.#left.length > 0 || !this.#isTidy) this.#goOn();
    });
  }

  async #run(): Promise<void> {
    if (!this.#isTidy) await this.#tidy();
    while (this.#waiting.length > 0) {
      await this.#deleteLeft();
      // Pages that were dropped in the meantime leave a gap. The remaining ones are consecutive.
      const lost = this.#waiting.findIndex(({ number }) => number >= this.#first);
      this.#release(lost === -1 ? this.#waiting.length : lost);
      const pages = this.#nextPages();
      const last = pages.at(-1);
      if (last === undefined) break;
      await this.#write(pages).catch((error: unknown) => this.lose(last.number, error));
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
