import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { invariant } from "@meridian/consensus";
import { upgradedSlot } from "../earlier/first-format.ts";
import type { Files, OpenFile } from "../medium.ts";
import { StorageError } from "../storage-error.ts";
import type { DurableState } from "../state.ts";
import { readUint53, writeUint32, writeUint53 } from "../uint53.ts";

/** The newest batch that is known to be durable. */
export interface Mark {
  readonly sequence: number;
  readonly lastIndex: number;
  readonly lastChain: number;
  /** Revision of the member file; 0 in the first format. */
  readonly memberRevision: number;
}

/**
 * A file that records how far the table has been written. LevelDB silently drops corrupt journal
 * records. If those were the last records, the table looks as if they had never been written. The
 * watermark distinguishes the two cases.
 *
 * The file is written after a batch is durable and before the write resolves, so it never claims
 * more than the table must hold. A write goes only to the page cache, which takes microseconds and
 * survives a process crash. The file is synced every 256 writes and on close. After a process
 * crash, it therefore covers every acknowledged write. After a power failure, it may miss the
 * writes since the kernel last flushed the page.
 *
 * Writes alternate between two slots, so that one survives if the other is torn or corrupt. A power
 * failure can still tear both if both were written since the last sync. Two more slots, the
 * anchors, therefore alternate once per sync, so that one of them is always durable.
 */
export class Watermark {
  readonly #file: OpenFile;
  /** Called when a background sync fails. */
  onFailure: ((error: unknown) => void) | undefined;
  #turn = 0;
  #syncs = 0;
  #sync: Promise<void> | undefined;

  private constructor(file: OpenFile) {
    this.#file = file;
  }

  /** Recreates the file for `state`, and resolves once it is durable. */
  static async begin(files: Files, state: DurableState): Promise<Watermark> {
    const content = Buffer.alloc((slots + anchors) * slotDistanceBytes);
    for (let at = 0; at < content.length; at += slotDistanceBytes)
      encodeSlot(state).copy(content, at);
    await files.replace(watermarkFile, content);
    const file = await files.open(watermarkFile);
    invariant(file !== undefined, "a file that was just written exists");
    return new Watermark(file);
  }

  /**
   * Records that the batch with `state` is durable. This usually completes synchronously, since the
   * write goes only to the page cache. Returns a promise if a slow disk delays even that write.
   */
  advance(state: DurableState): Promise<void> | undefined {
    this.#turn += 1;
    const written = this.#put(this.#turn % slots, state);
    if (this.#turn % writesPerSync !== 0 || this.#sync !== undefined) return written;
    return this.#anchor(written, state);
  }

  async #anchor(written: Promise<void> | undefined, state: DurableState): Promise<void> {
    await written;
    this.#syncs += 1;
    await this.#put(slots + (this.#syncs % anchors), state);
    this.#sync = this.#file
      .sync()
      .catch((error: unknown) => this.onFailure?.(error))
      .finally(() => (this.#sync = undefined));
  }

  async close(): Promise<void> {
    await this.#sync;
    try {
      await this.#file.sync();
    } finally {
      await this.#file.close();
    }
  }

  #put(slot: number, state: DurableState): Promise<void> | undefined {
    return this.#file.put(slot * slotDistanceBytes, encodeSlot(state));
  }
}

/** Name of the watermark file. */
export const watermarkFile = "watermark";

/**
 * Reads the newest slot; undefined if there is no file. @throws {StorageError} CORRUPT if no slot
 * is intact.
 */
export async function readWatermark(files: Files): Promise<Mark | undefined> {
  const marks = await readSlots(files);
  return marks && newestOf(marks);
}

/**
 * Like `readWatermark`, for an open storage with no write in flight. Only damage explains a bad
 * slot there, and the next power failure can tear the others.
 * @throws {StorageError} CORRUPT unless all slots are intact.
 */
export async function verifyWatermark(files: Files): Promise<Mark | undefined> {
  const marks = await readSlots(files);
  if (marks === undefined) return undefined;
  const slot = marks.indexOf(undefined);
  if (slot === -1) return newestOf(marks);
  throw new StorageError("CORRUPT", `slot ${slot} of ${watermarkFile} does not match its checksum`);
}

async function readSlots(files: Files): Promise<readonly (Mark | undefined)[] | undefined> {
  const data = await files.read(watermarkFile);
  if (data === undefined) return undefined;
  return Array.from({ length: slots + anchors }, (_, slot) => {
    return decodeSlot(data.subarray(slot * slotDistanceBytes));
  });
}

function newestOf(marks: readonly (Mark | undefined)[]): Mark {
  let newest: Mark | undefined;
  for (const mark of marks) {
    if (mark !== undefined && mark.sequence > (newest?.sequence ?? 0)) newest = mark;
  }
  if (newest !== undefined) return newest;
  throw new StorageError("CORRUPT", `${watermarkFile} has no slot with a valid checksum`);
}

const slots = 2;
const anchors = 2;
const slotBytes = 32;
/** Distance between slots: at least one disk sector, so that a torn write damages only one. */
const slotDistanceBytes = 4096;
const writesPerSync = 256;

function encodeSlot(state: DurableState): Buffer {
  // Every byte is overwritten below.
  const slot = Buffer.allocUnsafe(slotBytes);
  writeUint53(slot, state.sequence, 4);
  writeUint53(slot, state.log.lastIndex, 12);
  writeUint32(slot, state.log.lastChain, 20);
  writeUint53(slot, state.memberRevision, 24);
  writeUint32(slot, crc32(slot.subarray(4)), 0);
  return slot;
}

function decodeSlot(data: Buffer): Mark | undefined {
  const slot = isIntact(data.subarray(0, slotBytes)) ? data : upgradedSlot(data);
  if (slot === undefined) return undefined;
  return {
    sequence: readUint53(slot, 4),
    lastIndex: readUint53(slot, 12),
    lastChain: slot.readUInt32BE(20),
    memberRevision: readUint53(slot, 24),
  };
}

function isIntact(slot: Buffer): boolean {
  return slot.length === slotBytes && crc32(slot.subarray(4)) === slot.readUInt32BE(0);
}
