import { crc32, inflateRawSync, type Zlib } from "node:zlib";
import { linesOf, segmentTextBytesMax, type Transaction } from "./format.ts";

/** The bytes that start every gzip member in a segment: a header without a name or timestamp. */
const magic = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0]);
const headerBytes = 10;
/** Size of the gzip trailer, which holds the checksum and length of the uncompressed data. */
const trailerBytes = 8;

/**
 * Recovers the transactions before the first corruption in a segment. Each flush appends a gzip
 * member with its own checksum, so earlier members can still be verified.
 */
export function intactStart(content: Buffer): readonly Transaction[] {
  const parts: (readonly Transaction[])[] = [];
  let rest = content;
  let bytesLeft = segmentTextBytesMax;
  for (;;) {
    const part = firstPart(rest, bytesLeft);
    const transactions = part && linesOf(part.text);
    if (part === undefined || transactions === undefined) return parts.flat();
    parts.push(transactions);
    rest = rest.subarray(part.bytes);
    bytesLeft -= part.text.length;
  }
}

function firstPart(
  content: Buffer,
  maxOutputLength: number,
): { readonly text: Buffer; readonly bytes: number } | undefined {
  if (!content.subarray(0, magic.length).equals(magic)) return undefined;
  try {
    // With `info`, zlib also reports how many input bytes it consumed.
    const { buffer, engine } = inflateRawSync(content.subarray(headerBytes), {
      info: true,
      maxOutputLength,
    }) as unknown as { readonly buffer: Buffer; readonly engine: Zlib };
    const end = headerBytes + engine.bytesWritten;
    const isIntact = crc32(buffer) === content.readUInt32LE(end);
    return isIntact ? { text: buffer, bytes: end + trailerBytes } : undefined;
  } catch {
    return undefined;
  }
}
