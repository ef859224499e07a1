/** Thrown when the input is binary, or is text in an unsupported or ambiguous encoding. */
export class EncodingError extends Error {
  override readonly name = "EncodingError";
  /** Line of the first invalid byte. Lines and columns start at 1. */
  readonly line: number;
  readonly column: number;
  constructor(message: string, { line, column }: Place) {
    super(message);
    this.line = line;
    this.column = column;
  }
}

interface Place {
  readonly line: number;
  readonly column: number;
}

const beginning: Place = { line: 1, column: 1 };
const advice = "save it as UTF-8";

/**
 * Decodes UTF-8 or UTF-16 and strips any byte order mark. Invalid bytes are never replaced: a
 * legacy encoding such as windows-1252 is rejected at the first one.
 * @throws {EncodingError} with the position and advice.
 */
export function decodeText(bytes: Uint8Array): string {
  if (begins(bytes, [0xff, 0xfe, 0, 0]) || begins(bytes, [0, 0, 0xfe, 0xff])) {
    throw new EncodingError(`the text is UTF-32; ${advice}`, beginning);
  }
  const wide = wideEncodingOf(bytes);
  try {
    return new TextDecoder(wide ?? "utf-8", { fatal: true }).decode(bytes);
  } catch {
    if (wide === undefined) throw notUtf8(bytes);
    throw new EncodingError(`the text looks like truncated UTF-16; ${advice}`, beginning);
  }
}

/**
 * Decodes a byte stream, which may exceed the maximum string length, into lines without their
 * terminators. Supports the same encodings as `decodeText`.
 * @throws {EncodingError} with the position and advice.
 */
export async function* decodedLines(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let rest = Buffer.alloc(0);
  const wide: Uint8Array[] = [];
  let isWide: boolean | undefined;
  let count = 0;
  const lineOf = (bytes: Uint8Array): string => {
    count += 1;
    return withoutReturn(decodeLine(bytes, count));
  };
  for await (const piece of pieces) {
    if (isWide === true) wide.push(piece);
    else rest = Buffer.concat([rest, piece]);
    if (isWide === undefined && rest.length < sampleBytes) continue;
    isWide ??= isNotBytewise(rest);
    if (isWide) continue; // UTF-16 cannot be split on a single newline byte.
    const end = rest.lastIndexOf(10) + 1;
    if (end > 0) for (const line of splitBytes(rest.subarray(0, end - 1))) yield lineOf(line);
    rest = rest.subarray(end);
  }
  if (isWide ?? isNotBytewise(rest))
    yield* decodeText(Buffer.concat([rest, ...wide])).split(/\r?\n/);
  else for (const line of splitBytes(rest)) yield lineOf(line);
}

function isNotBytewise(bytes: Uint8Array): boolean {
  return wideEncodingOf(bytes) !== undefined || begins(bytes, [0, 0, 0xfe, 0xff]);
}

function* splitBytes(bytes: Uint8Array): Iterable<Uint8Array> {
  let from = 0;
  for (let end = bytes.indexOf(10); end !== -1; end = bytes.indexOf(10, from)) {
    yield bytes.subarray(from, end);
    from = end + 1;
  }
  yield bytes.subarray(from);
}

/** Decodes one line of UTF-8, stripping a byte order mark only from the first line. */
function decodeLine(bytes: Uint8Array, line: number): string {
  try {
    return (line === 1 ? firstLine : laterLine).decode(bytes);
  } catch {
    throw notUtf8(bytes, line);
  }
}

const firstLine = new TextDecoder("utf-8", { fatal: true });
const laterLine = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

function withoutReturn(line: string): string {
  return line.endsWith("\r") ? line.slice(0, -1) : line;
}

/** Number of bytes sampled to detect UTF-16 without a byte order mark. */
const sampleBytes = 512;

/**
 * Detects UTF-16 by a byte order mark, or by alternating zero bytes at the start, which UTF-8 text
 * never has.
 */
function wideEncodingOf(bytes: Uint8Array): "utf-16le" | "utf-16be" | undefined {
  if (begins(bytes, [0xff, 0xfe])) return "utf-16le";
  if (begins(bytes, [0xfe, 0xff])) return "utf-16be";
  const sample = bytes.subarray(0, sampleBytes);
  const zeros = [0, 0];
  for (const [index, byte] of sample.entries()) {
    if (byte === 0) zeros[index % 2] = (zeros[index % 2] ?? 0) + 1;
  }
  const [even = 0, odd = 0] = zeros;
  const many = sample.length / 4;
  if (even === 0 && odd > many) return "utf-16le";
  return odd === 0 && even > many ? "utf-16be" : undefined;
}

function begins(bytes: Uint8Array, mark: readonly number[]): boolean {
  return mark.every((byte, index) => bytes[index] === byte);
}

/** Builds an error that locates the first invalid UTF-8 sequence. */
function notUtf8(bytes: Uint8Array, firstLineNumber = 1): EncodingError {
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  let line = firstLineNumber;
  let column = 1;
  let letter = 0;
  try {
    for (let index = 0; index < bytes.length; index += 1) {
      const text = decoder.decode(bytes.subarray(index, index + 1), { stream: true });
      if (text === "") continue;
      letter = index + 1;
      column += 1;
      if (text === "\n") {
        line = line + 1;
        column = 1;
      }
    }
  } catch {
    // `letter` is now the offset of the invalid sequence.
  }
  const byte = (bytes[letter] ?? 0).toString(16).toUpperCase().padStart(2, "0");
  const message = `not UTF-8 (byte 0x${byte} at line ${line}); ${advice}`;
  return new EncodingError(message, { line, column });
}
