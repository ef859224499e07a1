import { execFile } from "node:child_process";
import { statfsSync } from "node:fs";
import { promisify } from "node:util";

/** The file system counters that determine free space. */
export interface FileSystemCounters {
  /** Number of blocks that can still be written. */
  readonly bavail: number;
  /** Recommended transfer size. */
  readonly bsize: number;
  /** The block size in which `bavail` is counted. Node.js reports it from version 24 on. */
  readonly frsize?: number;
  /** Number of inodes. A file system without a bound, such as btrfs, reports 0. */
  readonly files?: number;
  /** Number of free inodes. */
  readonly ffree?: number;
}

/** A recommended transfer size of up to one memory page is assumed to equal the block size. */
const plainBytesMax = 4096;
/**
 * Smallest block size that file systems count in. This guess never overestimates the free space.
 */
const blockBytesMin = 512;
/** Inodes that stay free for the files of a start, a snapshot and a compaction. */
const spareInodes = 64;
/** What one free inode is worth. `mke2fs -T largefile4`, the sparsest profile, plans for this. */
const inodeBytes = 4 * 1024 * 1024;
/** Time to wait for the block size before guessing it. */
const askMsMax = 2_000;

/**
 * Measures the free space of a file system in bytes. The block size may differ from the recommended
 * transfer size: virtiofs, ZFS and FUSE recommend transfers of up to 1 MiB but count in 4 KiB or
 * less. Using the transfer size would make a full disk look empty.
 */
export class FreeSpace {
  readonly #directory: string;
  readonly #counters: (directory: string) => FileSystemCounters;
  readonly #ask: (directory: string) => Promise<number | undefined>;
  #blockBytes: number | undefined;

  /** `ask` obtains the block size from an external program. */
  constructor(
    directory: string,
    counters: (directory: string) => FileSystemCounters = statfsSync,
    ask: (directory: string) => Promise<number | undefined> = askStat,
  ) {
    this.#directory = directory;
    this.#counters = counters;
    this.#ask = ask;
  }

  /**
   * Determines the block size if Node.js does not report it. Until this completes, or if it fails,
   * the size is guessed.
   */
  async begin(): Promise<void> {
    const { bsize = 0, frsize } = this.#look() ?? {};
    if (bsize <= plainBytesMax || frsize !== undefined) return;
    const found = await this.#ask(this.#directory);
    if (found !== undefined && found >= blockBytesMin && found <= bsize) this.#blockBytes = found;
  }

  /**
   * Returns the number of free bytes, or `unknown` if there are no counters. The counters are in
   * memory, so the call does not wait for the disk. Blocks count only while inodes are left for the
   * files that would hold them.
   */
  bytes(unknown: number): number {
    const found = this.#look();
    if (found === undefined) return unknown;
    const { bavail, bsize, frsize, files = 0, ffree = 0 } = found;
    const plainBytes = bsize <= plainBytesMax ? bsize : blockBytesMin;
    const bytes = bavail * (frsize ?? this.#blockBytes ?? plainBytes);
    return files > 0 ? Math.min(bytes, Math.max(0, ffree - spareInodes) * inodeBytes) : bytes;
  }

  #look(): FileSystemCounters | undefined {
    try {
      return this.#counters(this.#directory);
    } catch {
      return undefined;
    }
  }
}

/** Asks `stat` for the block size. GNU and BusyBox support this; elsewhere, the size is guessed. */
async function askStat(directory: string): Promise<number | undefined> {
  try {
    const options = { timeout: askMsMax };
    const { stdout } = await promisify(execFile)("stat", ["-f", "-c", "%S", directory], options);
    const bytes = Number(stdout.trim());
    return Number.isSafeInteger(bytes) && bytes > 0 ? bytes : undefined;
  } catch {
    return undefined;
  }
}
