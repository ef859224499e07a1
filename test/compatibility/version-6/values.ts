/** Values of a given size that compress well, and their short form in the record. */
import { createHash } from "node:crypto";

/** A value of at least this size is kept in a value file. */
export const largeBytes = 1_024;

/** A value that repeats its label, so that no two values are equal. */
export function valueOf(label: string, bytes: number): Buffer {
  return Buffer.alloc(bytes, `${label};`);
}

/** The label, the size and the digest of a value. */
export function summaryOf(value: Uint8Array): string {
  const [label] = Buffer.from(value).toString("utf8", 0, 100).split(";");
  const digest = createHash("sha1").update(value).digest("base64");
  return `${label}, ${value.byteLength} bytes, ${digest}`;
}
