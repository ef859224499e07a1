import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

/** Thrown when the input is binary, or is text in an unsupported or ambiguous encoding. */
export class EncodingError extends Error {
  override readonly name = "EncodingError";
  /** Line of the first invalid byte. Lines and columns start at 1. */
  readonly line: number;
  readonly column: number;

  /** `before` is the text up to the fault. */
  constructor(fault: string, before: string) {
    const lines = before.split("\n");
    super(`${fault}; save it as UTF-8`);
    this.line = lines.length;
    this.column = Array.from(lines.at(-1) ?? "").length + 1;
  }
}

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, and strips the mark. Invalid bytes are never
 * replaced: a legacy encoding such as windows-1252 is refused at the first one.
 * @throws {EncodingError} with the position and advice.
 */
export function decodeText(bytes: Uint8Array): string {
  const encoding = getBOMEncoding(bytes) ?? "utf-8";
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    if (encoding === "utf-8") throw notUtf8(bytes);
    throw new EncodingError("the text looks like truncated UTF-16", "");
  }
  const zero = text.indexOf("\0");
  if (zero === -1) return text;
  const fault =
    "the text has zero bytes: it is binary, UTF-32, or UTF-16 without a byte order mark";
  throw new EncodingError(fault, text.slice(0, zero));
}

/** Builds an error that locates the first invalid UTF-8 sequence. */
function notUtf8(bytes: Uint8Array): EncodingError {
  // Decoding replaces invalid sequences, so a round trip first differs within the first of them.
  const replaced = Buffer.from(Buffer.from(bytes).toString());
  const valid = bytes.subarray(
    0,
    replaced.findIndex((byte, at) => byte !== bytes[at]),
  );
  const before = new TextDecoder("utf-8", { ignoreBOM: true }).decode(valid, { stream: true });
  const byte = bytes[Buffer.byteLength(before)]?.toString(16).toUpperCase();
  const line = before.split("\n").length;
  return new EncodingError(`not UTF-8 (byte 0x${byte} at line ${line})`, before);
}
