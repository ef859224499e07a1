import type { StoredValue } from "./stored-value.ts";
import type { Znode } from "./znode.ts";

/** Stands for data that has changed in memory, so that it fails like a damaged value on disk. */
export function damagedData({ dataLength }: Znode): StoredValue {
  const read = (): never => {
    throw new Error("it has changed in the node's memory");
  };
  return { low: 0, high: 0, byteLength: dataLength, read };
}

/**
 * A checksum of a node's data, which is quick enough for every read. Each step is a bijection, so
 * any change within one word shows. It is 0 for stored data, which its storage checks.
 */
export function checksumOf(node: Znode): number {
  if (node.stored !== undefined) return 0;
  const { bytes, dataAt, dataLength } = node;
  const end = dataAt + dataLength;
  let sum = dataLength;
  let at = dataAt;
  for (; at + 4 <= end; at += 4) {
    const word =
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24);
    sum = Math.imul(((sum << 5) | (sum >>> 27)) ^ word, 0x9e3779b1);
  }
  for (; at < end; at += 1) sum = Math.imul(sum ^ (bytes[at] as number), 0x9e3779b1);
  return sum;
}
