/**
 * Decodes standard or URL-safe base64, with or without padding. Returns undefined for invalid
 * input, which `Buffer.from` would silently accept.
 */
export function decodeBase64(text: string): Uint8Array | undefined {
  const compact = text.replaceAll(/[\r\n]/g, "");
  if (!/^(?:[A-Za-z0-9+/]*|[A-Za-z0-9_-]*)={0,2}$/.test(compact)) return undefined;
  const bytes = Buffer.from(compact, "base64");
  const digits = compact.replace(/=+$/, "");
  const padding = compact.length - digits.length;
  if (padding > 0 && compact.length % 4 !== 0) return undefined;
  // Nonzero trailing bits mean that the input was truncated.
  const again = bytes.toString("base64").replace(/=+$/, "");
  return again === digits.replaceAll("-", "+").replaceAll("_", "/") ? bytes : undefined;
}
