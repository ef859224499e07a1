import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import { StorageError } from "../storage-error.ts";

/** A region's encryption key, and the ID by which encrypted data refers to it. */
export interface SealingKey {
  /** The key's ID: 8 bytes as hexadecimal digits. */
  readonly id: string;
  /** The key material: 32 bytes. */
  readonly secret: Buffer;
}

/**
 * A sealed (encrypted) value is `magic · key id · salt · crc32 of these · nonce · tag ·
 * ciphertext`. Plaintext values have small numbers where the magic has letters, so they are never
 * mistaken for sealed values.
 */
const magic = Buffer.from("MERSEALED1");
const idBytes = 8;
const saltBytes = 16;
const nonceBytes = 12;
const tagBytes = 16;
const namedBytes = magic.length + idBytes + saltBytes;
const prefixBytes = namedBytes + 4;
const headerBytes = prefixBytes + nonceBytes + tagBytes;
const algorithm = "aes-256-gcm";

/**
 * Random nonces under one key may repeat after 2^32 values. The salt is replaced long before that.
 */
const valuesPerSalt = 2 ** 28;

/** Whether a value is encrypted, with any key. */
export function isSealed(value: Buffer): boolean {
  return value.subarray(0, magic.length).equals(magic);
}

/** Returns the error for a value that none of the configured keys can decrypt. */
export function keyMissing(id: string): StorageError {
  return new StorageError(
    "SEALED",
    `the data is encrypted with key ${id}, which is not configured`,
  );
}

/**
 * Encrypts (seals) values with AES-256-GCM under the first of several keys, and decrypts (opens)
 * values under any of them. Each cipher derives its own key from a random salt, so that processes
 * can share a region's key.
 */
export class Cipher {
  readonly #keys: ReadonlyMap<string, Buffer>;
  readonly #first: SealingKey;
  /** Derived keys, indexed by the prefix of the values that they seal. */
  readonly #derived = new Map<string, { readonly id: string; readonly secret: Buffer }>();
  readonly #met = new Set<string>();
  #prefix: Buffer = Buffer.of();
  #secret: Buffer = Buffer.of();
  #left = 0;

  constructor(keys: readonly [SealingKey, ...SealingKey[]]) {
    this.#first = keys[0];
    this.#keys = new Map(keys.map(({ id, secret }) => [id, secret]));
  }

  /** The IDs of all keys. The first one encrypts. */
  get ids(): readonly string[] {
    return [...this.#keys.keys()];
  }

  /** The older keys that no value decrypted so far has needed. */
  get idle(): readonly string[] {
    return this.ids.filter((id) => id !== this.#first.id && !this.#met.has(id));
  }

  /** Encrypts a value and binds it to a location. It cannot be decrypted at any other location. */
  seal(place: Uint8Array, value: Uint8Array): Buffer {
    if (this.#left === 0) this.#renew();
    this.#left -= 1;
    const nonce = randomBytes(nonceBytes);
    const cipher = createCipheriv(algorithm, this.#secret, nonce).setAAD(place);
    const sealed = cipher.update(value);
    // GCM buffers no output for the final call.
    cipher.final();
    return Buffer.concat([this.#prefix, nonce, cipher.getAuthTag(), sealed]);
  }

  /**
   * Decrypts a sealed value. A plaintext value is returned unchanged.
   * @throws {StorageError} SEALED if its key is missing, CORRUPT if the value was modified.
   */
  open(place: Uint8Array, value: Buffer): Buffer {
    if (!isSealed(value)) return value;
    const secret = this.#secretOf(value);
    const nonce = value.subarray(prefixBytes, prefixBytes + nonceBytes);
    const tag = value.subarray(prefixBytes + nonceBytes, headerBytes);
    if (secret === undefined || tag.length < tagBytes) throw damaged();
    const decipher = createDecipheriv(algorithm, secret, nonce, { authTagLength: tagBytes });
    decipher.setAAD(place).setAuthTag(tag);
    const opened = decipher.update(value.subarray(headerBytes));
    try {
      decipher.final();
    } catch {
      throw damaged();
    }
    return opened;
  }

  /** Checks that the key for a value is configured, based on the value's prefix. */
  meet(value: Buffer): void {
    if (isSealed(value)) this.#secretOf(value);
  }

  #renew(): void {
    const { id, secret } = this.#first;
    const salt = randomBytes(saltBytes);
    const named = Buffer.concat([magic, Buffer.from(id, "hex"), salt]);
    this.#prefix = Buffer.concat([named, checksum(named)]);
    this.#secret = derive(secret, salt);
    this.#left = valuesPerSalt;
  }

  /** Returns the key that a value was encrypted with, or undefined if its prefix is damaged. */
  #secretOf(value: Buffer): Buffer | undefined {
    const prefix = value.toString("latin1", 0, prefixBytes);
    let found = this.#derived.get(prefix);
    if (found === undefined) {
      const named = value.subarray(0, namedBytes);
      if (!checksum(named).equals(value.subarray(namedBytes, prefixBytes))) return undefined;
      const id = named.toString("hex", magic.length, magic.length + idBytes);
      const secret = this.#keys.get(id);
      if (secret === undefined) throw keyMissing(id);
      found = { id, secret: derive(secret, named.subarray(magic.length + idBytes)) };
      this.#derived.set(prefix, found);
    }
    this.#met.add(found.id);
    return found.secret;
  }
}

/** The bytes that encryption adds to a value. */
export const sealedExtraBytes: number = headerBytes;

/** Length of the prefix that identifies a value's key. */
export const sealedPrefixBytes: number = prefixBytes;

/** Returns the ID of the key that a value was encrypted with. */
export function keyIdOf(value: Buffer): string {
  return value.toString("hex", magic.length, magic.length + idBytes);
}

function derive(secret: Buffer, salt: Buffer): Buffer {
  return Buffer.from(hkdfSync("sha256", secret, salt, "meridian data", secret.length));
}

function checksum(data: Buffer): Buffer {
  const sum = Buffer.alloc(4);
  sum.writeUInt32BE(crc32(data));
  return sum;
}

function damaged(): StorageError {
  return new StorageError("CORRUPT", "an encrypted record differs from what was written");
}
