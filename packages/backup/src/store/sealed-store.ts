import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import { fingerprintOf } from "./keys.ts";
import type { BackupStore } from "./store.ts";

/** Magic bytes that start an encrypted file, followed by the key fingerprint, nonce and tag. */
const magic = Buffer.from("MERIDIAN-SEALED1");
const fingerprintBytes = 8;
const nonceBytes = 12;
const tagBytes = 16;
const headerBytes = magic.length + fingerprintBytes + nonceBytes + tagBytes;
const algorithm = "aes-256-gcm";
/** The first bytes of the files of a backup that is not encrypted: JSON and gzip. */
const plainStarts: readonly number[] = [0x7b, 0x1f];

/** Thrown when a file cannot be read because the key is wrong or missing. */
export class SealedError extends Error {
  override readonly name = "SealedError";
}

/**
 * Wraps a store to encrypt each file with AES-256-GCM and a fresh nonce. The file name is
 * authenticated too, so files cannot be swapped. Without a key, unencrypted files pass through.
 */
export function sealedStore(store: BackupStore, key: Buffer | undefined): BackupStore {
  return {
    location: store.location,
    list: () => store.list(),
    delete: (...file) => store.delete(...file),
    write: (name, content, onAbandoned) =>
      store.write(name, key === undefined ? content : seal(key, name, content), onAbandoned),
    async read(name) {
      const content = await store.read(name);
      return content === undefined ? undefined : open(key, name, content);
    },
  };
}

function seal(key: Buffer, name: string, content: Buffer): Buffer {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv(algorithm, key, nonce).setAAD(Buffer.from(name));
  const sealed = Buffer.concat([cipher.update(content), cipher.final()]);
  return Buffer.concat([magic, fingerprintOf(key), nonce, cipher.getAuthTag(), sealed]);
}

/**
 * Decrypts a file. If authentication fails, returns the content unchanged so that its digest check
 * fails. A file that has lost its header reads as empty, for the same reason.
 */
function open(key: Buffer | undefined, name: string, content: Buffer): Buffer {
  const isSealed = content.subarray(0, magic.length).equals(magic);
  if (!isSealed) {
    if (key === undefined) return content;
    if (!plainStarts.includes(content[0] ?? 0)) return Buffer.alloc(0);
    throw new SealedError(`${name} is not encrypted, but a key was given`);
  }
  if (key === undefined)
    throw new SealedError(`${name} is encrypted: pass its key with --key FILE`);
  if (content.byteLength < headerBytes) return Buffer.alloc(0);
  let at = magic.length;
  const next = (length: number): Buffer => content.subarray(at, (at += length));
  if (!next(fingerprintBytes).equals(fingerprintOf(key))) {
    throw new SealedError(`${name} is encrypted with a different key`);
  }
  const decipher = createDecipheriv(algorithm, key, next(nonceBytes)).setAAD(Buffer.from(name));
  decipher.setAuthTag(next(tagBytes));
  try {
    return Buffer.concat([decipher.update(content.subarray(headerBytes)), decipher.final()]);
  } catch {
    return content;
  }
}
