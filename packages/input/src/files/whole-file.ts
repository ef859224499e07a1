import { closeSync, openSync, readSync } from "node:fs";

import { InputError } from "../errors.ts";

/** Size limit for an input that is read whole. It is far above that of any znode or table. */
export const inputBytesMax: number = 64 * 1024 * 1024;
const chunkBytes = 64 * 1024;

/**
 * Reads a file that an operator has named. It may be a pipe or a device, whose size is unknown.
 * @throws {InputError} if it exceeds 64 MiB, and the errors of the file system.
 */
export function readWholeFile(file: string): Buffer {
  const descriptor = openSync(file, "r");
  try {
    const chunk = Buffer.allocUnsafe(chunkBytes);
    const parts: Buffer[] = [];
    for (let bytes = 0; bytes <= inputBytesMax;) {
      const count = readSync(descriptor, chunk);
      if (count === 0) return Buffer.concat(parts);
      parts.push(Buffer.from(chunk.subarray(0, count)));
      bytes += count;
    }
  } finally {
    closeSync(descriptor);
  }
  throw new InputError(`${file} exceeds the limit of ${inputBytesMax / 2 ** 20} MiB`);
}
