import type { Transaction } from "@meridian/tree";

const frameIndexes = 64;

/** Whether a multiple of `frameIndexes` lies between two indexes. */
export function isApart(before: number, index: number): boolean {
  return Math.floor(before / frameIndexes) !== Math.floor(index / frameIndexes);
}

/** Approximate size of a transaction on the wire; the exact one would cost a second encoding. */
export function costOf(transaction: Transaction): number {
  let bytes = 32;
  for (const { path, data } of transaction.changes) bytes += 128 + path.length + data.byteLength;
  return bytes;
}
