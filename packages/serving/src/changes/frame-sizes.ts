import { accessBytesOf, type Transaction } from "@meridian/tree";

/** Approximate size of the changes in one frame. Reading and encoding them takes milliseconds. */
export const frameBytesMax: number = 64 * 1024;

const frameIndexes = 64;

/** Whether a multiple of `frameIndexes` lies between two indexes. */
export function isApart(before: number, index: number): boolean {
  return Math.floor(before / frameIndexes) !== Math.floor(index / frameIndexes);
}

/**
 * Approximate size of a transaction on the wire. The exact size would require encoding it twice.
 */
export function costOf(transaction: Transaction): number {
  let bytes = 32;
  for (const { path, data, acl } of transaction.changes)
    bytes += 128 + path.length + data.byteLength + (acl ? accessBytesOf(acl) : 0);
  return bytes;
}
