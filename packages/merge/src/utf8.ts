/** Maximum number of code units per `String.fromCharCode` call. */
const runMax = 4_096;

/** Decodes UTF-8, or returns "" if it is invalid. Uses only ECMAScript built-ins. */
export function utf8Text(bytes: Uint8Array): string {
  // Fast path for ASCII, the common case.
  if (bytes.every((byte) => byte < 0x80)) return latin1Text(bytes);
  let encoded = "";
  for (const byte of bytes) encoded += `%${byte.toString(16).padStart(2, "0")}`;
  try {
    return decodeURIComponent(encoded);
  } catch {
    return "";
  }
}

/** Encodes a string as UTF-8. The string must have no unpaired surrogates. */
export function utf8Bytes(text: string): Uint8Array {
  const encoded = /^[\0-\x7f]*$/.test(text) ? text : binaryOf(text);
  const bytes = new Uint8Array(encoded.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = encoded.charCodeAt(at);
  return bytes;
}

/** Encodes text as UTF-8, in a string with one code unit per byte. */
function binaryOf(text: string): string {
  return encodeURIComponent(text).replaceAll(/%(..)/g, (_escape, hex: string) => {
    return String.fromCharCode(Number.parseInt(hex, 16));
  });
}

/** Decodes bytes to a string with one code unit per byte. */
export function latin1Text(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += runMax) {
    text += String.fromCharCode(...bytes.subarray(at, at + runMax));
  }
  return text;
}

/** Whether two arrays have the same bytes. */
export function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.byteLength === b.byteLength && a.every((byte, place) => byte === b[place]);
}
