import { crc32 } from "node:zlib";
import type { Cipher } from "../sealing/cipher.ts";
import type { StoredValue } from "../values/values.ts";

/** A page that has been read back. */
export interface ReadPage {
  /** The page's bytes, owned by the reader. They are 8-byte aligned within their buffer. */
  readonly bytes: Uint8Array;
  readonly text: string;
}

/** A stored value that a page has a copy of, within one part of its bytes. */
export interface PageCopy {
  /** The copy's offset in the page's bytes. */
  readonly at: number;
  readonly value: Omit<StoredValue, "prefetch">;
}

/**
 * Best-effort storage for numbered pages: data that no longer fits in memory, and that a member can
 * afford to lose. Only readers wait for the disk, and no page outlives the process. If a page
 * cannot be stored or read back, it and all earlier pages are dropped.
 */
export interface Pages {
  /** Number of the oldest available page. No later page is known to be lost. */
  readonly first: number;
  /** Number that the next page gets. */
  readonly end: number;
  /** Where the pages are. */
  readonly space: Pick<PageSpace, "isBehind">;
  /**
   * Adds a page and returns its number. The parts of `bytes` are concatenated. `copies` are in
   * ascending order, and need not be written again.
   */
  add(bytes: readonly Uint8Array[], text: string, copies?: readonly PageCopy[]): number;
  /** Returns a page, or undefined if it is lost, in which case `first` advances past its number. */
  read(number: number): ReadPage | undefined;
  /** Drops all pages and frees their space. Page numbers keep increasing. */
  clear(): void;
}

/** A medium's space for `Pages`. */
export interface PageSpace extends Pick<Pages, "first" | "end" | "read"> {
  readonly bytesMax: number;
  /** Whether so much waits for the disk that pages will soon be dropped. */
  readonly isBehind?: boolean;
  add(bytes: readonly Uint8Array[], text: string): number;
  /** Drops the pages before a number, and frees their space. */
  dropBefore(number: number): void;
  /** Drops a page that cannot be read, and all earlier pages, which are useless without it. */
  lose(number: number, error: unknown): void;
}

/** Size of a page header; a multiple of 8. */
const pageHeaderBytes = 16;

/** Size of a page with its header. */
export function pageLength(bytes: readonly Uint8Array[], text: string): number {
  const sum = bytes.reduce((total, { byteLength }) => total + byteLength, 0);
  return pageHeaderBytes + sum + Buffer.byteLength(text);
}

/**
 * Writes a page to the start of a buffer: `crc32 u32 · number u32 · bytes u32 · text u32`, the
 * bytes, the text. The checksum covers everything after it, including the number, so that no page
 * is mistaken for another.
 */
export function writePage(
  into: Buffer,
  number: number,
  bytes: readonly Uint8Array[],
  text: string,
): void {
  let at = pageHeaderBytes;
  for (const part of bytes) {
    into.set(part, at);
    at += part.byteLength;
  }
  const textBytes = into.write(text, at);
  into.writeUInt32LE(number >>> 0, 4);
  into.writeUInt32LE(at - pageHeaderBytes, 8);
  into.writeUInt32LE(textBytes, 12);
  into.writeUInt32LE(crc32(into.subarray(4, at + textBytes)), 0);
}

/** Reads a page written by `writePage`. Returns undefined if the data is not a valid page. */
export function readPage(data: Buffer, number: number): ReadPage | undefined {
  if (data.length < pageHeaderBytes) return undefined;
  const textFrom = pageHeaderBytes + data.readUInt32LE(8);
  const isWhole =
    data.readUInt32LE(4) === number >>> 0 &&
    textFrom + data.readUInt32LE(12) === data.length &&
    data.readUInt32LE(0) === crc32(data.subarray(4));
  if (!isWhole) return undefined;
  const bytes = data.subarray(pageHeaderBytes, textFrom);
  return { bytes, text: data.toString("utf8", textFrom) };
}

/** Like `readPage`, for a page that may be encrypted at `place`, or lie anywhere in its buffer. */
export function openPage(
  data: Buffer,
  number: number,
  cipher: Cipher | undefined,
  place: Buffer,
): ReadPage | undefined {
  try {
    const page = cipher?.open(place, data) ?? data;
    return readPage(
      page.byteOffset === 0 ? page : Buffer.from(new Uint8Array(page).buffer),
      number,
    );
  } catch {
    return undefined;
  }
}

/** Returns the location that an encrypted page is bound to. */
export function placeOfPage(number: number): Buffer {
  return Buffer.from(`page:${number}`);
}
