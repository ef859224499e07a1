import { constants, deflateRawSync, gzipSync, type ZlibOptions } from "node:zlib";
import type { Transaction } from "./format.ts";

const searching: ZlibOptions = { level: 6 };
/** Undoes the growth by base64, but finds no repetition. On random data it is six times as fast. */
const notSearching: ZlibOptions = { strategy: constants.Z_HUFFMAN_ONLY };
/** Size from which a text is sampled before it is compressed. */
const sampledBytesMin = 2 * 1024 * 1024;
const samples = 4;
/** Longer than deflate's window, so that a sample shows the repetition that deflate would find. */
const sampleBytes = 48 * 1024;
/** A search is worth its time if it shrinks a sample to this share of its size without one. */
const worthShare = 0.95;

/** Encodes transactions as gzipped JSON lines, in a buffer that it reuses. */
export class SegmentPacker {
  #text = Buffer.alloc(0);

  /** Returns one gzip member, which the caller owns. Results can be concatenated. */
  pack(transactions: readonly Transaction[]): Buffer {
    let end = 0;
    for (const transaction of transactions) {
      const line = JSON.stringify(transaction);
      this.#reserve(end, Buffer.byteLength(line) + 1);
      end += this.#text.write(line, end);
      end += this.#text.write("\n", end);
    }
    const text = this.#text.subarray(0, end);
    return gzipSync(text, isWorthSearching(text) ? searching : notSearching);
  }

  /** Frees the buffer. */
  release(): void {
    this.#text = Buffer.alloc(0);
  }

  #reserve(end: number, bytes: number): void {
    if (end + bytes <= this.#text.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.ceil(1.5 * (end + bytes)));
    this.#text.copy(larger, 0, 0, end);
    this.#text = larger;
  }
}

/** Encrypted and compressed values have no repetition, and the search for it is slowest in them. */
function isWorthSearching(text: Buffer): boolean {
  if (text.length < sampledBytesMin) return true;
  for (let number = 0; number < samples; number += 1) {
    const from = Math.floor(((number + 0.5) * text.length) / samples);
    const sample = text.subarray(from, from + sampleBytes);
    const searchedBytes = deflateRawSync(sample, searching).length;
    if (searchedBytes < worthShare * deflateRawSync(sample, notSearching).length) return true;
  }
  return false;
}
