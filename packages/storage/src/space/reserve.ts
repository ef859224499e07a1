import { randomBytes } from "node:crypto";
import { open, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Space } from "../storage.ts";
import { FreeSpace } from "./free-space.ts";
import { SpareRoom } from "./spare-room.ts";

/**
 * A file that reserves disk space. Writes are refused unless at least as much again is free, so
 * that LevelDB can still write tables when it opens and compacts. If other programs fill the disk,
 * the file is deleted. The storage can then still be opened, read and compacted, and can still
 * record votes.
 */
export class Reserve {
  readonly #path: string;
  readonly #free: FreeSpace;
  readonly #bytes: number;
  readonly #onFreed: () => void;
  readonly #spare = new SpareRoom();
  #isThere = false;

  constructor(directory: string, bytes: number, onFreed: () => void) {
    this.#free = new FreeSpace(directory);
    this.#path = join(directory, "reserve");
    this.#bytes = bytes;
    this.#onFreed = onFreed;
  }

  /** Frees the reserve if little other space is left. Called before LevelDB is opened. */
  async makeRoom(): Promise<void> {
    if (this.#bytes === 0) return;
    await this.#free.begin();
    if (this.#free.bytes(Infinity) < this.#bytes) await this.free();
  }

  /** Creates the file if there is space for it. */
  async renew(): Promise<void> {
    if (this.#bytes > 0) await this.#look();
  }

  /**
   * Whether this many bytes may be written. Other programs may fill the disk at any moment, and
   * LevelDB does not survive a write that runs out of space. The free space is therefore checked
   * each time, unless a recent check found more space than other programs could have used since
   * then.
   */
  hasRoom(bytes: number): boolean | Promise<boolean> {
    if (this.#bytes === 0) return true;
    if (!this.#isThere) return this.#lookAgain(bytes);
    const nowMs = performance.now();
    if (this.#spare.take(bytes, nowMs)) return true;
    const available = this.#free.bytes(0);
    this.#spare.found(available - this.#bytes - bytes, nowMs);
    // Other programs have filled the disk. Votes and compaction still need some space.
    if (available < this.#bytes / 2) return this.free().then(() => false);
    return available - bytes >= this.#bytes;
  }

  /** The bytes that may still be written; undefined if free space is not monitored. */
  get space(): Space | undefined {
    const available = this.#bytes === 0 ? Infinity : this.#free.bytes(Infinity);
    if (available === Infinity) return undefined;
    const roomBytes = Math.max(0, available - (this.#isThere ? 1 : 2) * this.#bytes);
    return { roomBytes, reserveBytes: this.#bytes / 2 };
  }

  /** Deletes the file. Returns true if there was one. */
  async free(): Promise<boolean> {
    this.#isThere = false;
    const wasThere = (await this.#size()) > 0;
    await rm(this.#path, { force: true });
    if (wasThere) this.#onFreed();
    return wasThere;
  }

  async #lookAgain(bytes: number): Promise<boolean> {
    await this.#look();
    return this.#isThere && (await this.hasRoom(bytes));
  }

  /** Creates the file if the same amount of space would remain free afterwards. */
  async #look(): Promise<void> {
    try {
      this.#isThere = (await this.#size()) >= this.#bytes;
      if (this.#isThere || this.#free.bytes(0) < 2 * this.#bytes) return;
      await this.#fill();
      this.#isThere = true;
    } catch {
      this.#isThere = false;
    }
  }

  async #size(): Promise<number> {
    return await stat(this.#path).then(
      ({ size }) => size,
      () => 0,
    );
  }

  /**
   * Fills the file with random bytes: a hole, or zeros on a compressing file system, would reserve
   * nothing.
   */
  async #fill(): Promise<void> {
    const file = await open(this.#path, "w");
    try {
      const block = randomBytes(Math.min(this.#bytes, 1024 * 1024));
      for (let at = 0; at < this.#bytes; at += block.length) {
        await file.write(block, 0, Math.min(block.length, this.#bytes - at), at);
      }
      await file.sync();
    } catch (error) {
      await rm(this.#path, { force: true });
      throw error;
    } finally {
      await file.close();
    }
  }
}
