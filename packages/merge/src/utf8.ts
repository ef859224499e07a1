// A byte order mark is data like any other, so that all members read the same text.
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

/** Decodes UTF-8, or returns "" if it is invalid. */
export function utf8Text(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    return "";
  }
}

/**
 * Encodes a string as UTF-8.
 * @throws {URIError} for an unpaired surrogate, which the encoder would replace.
 */
export function utf8Bytes(text: string): Uint8Array {
  if (!text.isWellFormed()) throw new URIError("the text has an unpaired surrogate");
  return encoder.encode(text);
}

/** Decodes bytes to a string with one code unit per byte. */
export function latin1Text(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1");
}

/** Whether two arrays have the same bytes. */
export function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}
