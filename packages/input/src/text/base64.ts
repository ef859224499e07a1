/**
 * Decodes standard or URL-safe base64, with or without padding. Returns undefined for invalid
 * input, which `Buffer.from` would silently accept.
 */
export function decodeBase64(text: string): Uint8Array | undefined {
  const compact = text.replaceAll(/[\r\n]/g, "");
  const bytes = Buffer.from(compact, "base64");
  const alphabet = /[-_]/.test(compact) ? "base64url" : "base64";
  // Only a valid text is the encoding of its own bytes. `fromBase64` would skip spaces.
  return bytes.toBase64({ alphabet, omitPadding: !compact.endsWith("=") }) === compact
    ? bytes
    : undefined;
}
