import { createRequire } from "node:module";
import type * as Crc from "crc-32";

// The library declares types only for its main entry, which has the same functions.
const castagnoli = createRequire(import.meta.url)("crc-32/crc32c") as typeof Crc;

/**
 * Computes the CRC-32C (Castagnoli) checksum that LevelDB's files use. Node.js provides only
 * CRC-32.
 */
export function crc32c(data: Buffer): number {
  return castagnoli.buf(data) >>> 0;
}

/** Masks a checksum as LevelDB does, so that data with embedded checksums is protected too. */
export function maskedCrc(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282_ead8) >>> 0;
}
