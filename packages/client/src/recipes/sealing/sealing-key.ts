import { createCipheriv, createDecipheriv, createHmac, randomBytes } from "node:crypto";

const algorithm = "aes-256-gcm";
const nonceBytes = 12;
const tagBytes = 16;
/** Key length in bytes. */
export const keyBytes = 32;

/** Encrypts data. `context` is authenticated but not included in the result. */
export function seal(key: Uint8Array, context: string, data: Uint8Array): Buffer {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv(algorithm, key, nonce).setAAD(Buffer.from(context));
  const sealed = Buffer.concat([cipher.update(data), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), sealed]);
}

/**
 * Decrypts data. Returns undefined if the data was not sealed with this key and context, or has
 * been modified.
 */
export function unseal(key: Uint8Array, context: string, sealed: Uint8Array): Buffer | undefined {
  if (sealed.byteLength < nonceBytes + tagBytes) return undefined;
  const decipher = createDecipheriv(algorithm, key, sealed.subarray(0, nonceBytes));
  decipher.setAAD(Buffer.from(context));
  decipher.setAuthTag(sealed.subarray(nonceBytes, nonceBytes + tagBytes));
  try {
    const data = decipher.update(sealed.subarray(nonceBytes + tagBytes));
    return Buffer.concat([data, decipher.final()]);
  } catch {
    return undefined;
  }
}

/** A fingerprint that identifies a key without revealing it. */
export function nameOf(key: Uint8Array): string {
  return createHmac("sha256", key).update("meridian sealing key").digest("hex").slice(0, 16);
}

/**
 * Parses a key file from `meridian certs key`, with one key per line.
 * @throws {Error} if a line is not a valid key.
 */
export function parseSealingKeys(text: string): readonly Uint8Array[] {
  return text
    .trim()
    .split(/\s*\n\s*/)
    .map((line) => {
      if (/^[0-9a-f]{64}$/i.test(line)) return Buffer.from(line, "hex");
      throw new Error(
        "a key must have 64 hexadecimal digits; create one with `meridian certs key FILE`",
      );
    });
}
