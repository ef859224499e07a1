import { randomBytes } from "node:crypto";

import { hasCode, MeridianError } from "@meridian/wire";

import type { Receipt, Stat } from "../../operations/receipt.ts";
import type { Written } from "../../operations/result.ts";
import { textOf, withText } from "../../operations/text.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { CreateOptions, ReadOptions, VersionOptions } from "../../options.ts";
import type { WatchOptions } from "../../watch/watch.ts";
import type { RecipeClient } from "../recipe-context.ts";
import { keyBytes, nameOf, parseSealingKeys, seal, unseal } from "./sealing-key.ts";

/** Keys of a sealed zone. */
export interface SealedZoneOptions {
  /** Contents of a key file from `meridian certs key`. New zones use the first key. */
  readonly keys: string;
}

/** A decrypted znode from a sealed zone. */
export interface SealedValue {
  readonly data: Uint8Array;
  readonly text: string;
  readonly stat: Stat;
  readonly receipt: Receipt;
}

/** A change to a sealed znode, decrypted. Deletions have no data. */
export interface SealedEvent {
  readonly kind: "created" | "changed" | "deleted" | "children";
  readonly path: string;
  readonly data: Uint8Array | undefined;
  readonly text: string | undefined;
  /** Resume token of the watch. */
  readonly token: string;
}

/** The contents of the key node: the zone's key, sealed once with each user key. */
interface KeyRecord {
  readonly format: 1;
  readonly keys: Readonly<Record<string, string>>;
}

/** Name of the node that stores the zone's key. */
const keyName = "%sealed";

/** Maximum number of attempts to write the key node when other clients change it concurrently. */
const triesMax = 20;

/**
 * Encrypts znode data before it leaves this process. Servers, other regions and backups never see
 * the plaintext. Each zone has its own key, which is stored in the zone, sealed with the users'
 * keys. Adding a user key does not rewrite the data, and once all user keys are destroyed, no copy
 * can be read.
 *
 * Paths, sizes and times are not encrypted.
 */
export class SealedZone {
  readonly path: string;
  readonly #client: RecipeClient;
  readonly #key: Buffer;

  private constructor(client: RecipeClient, path: string, key: Buffer) {
    this.#client = client;
    this.path = path;
    this.#key = key;
  }

  /**
   * Opens a sealed zone, creating it if necessary. The first of `keys` is granted access to the
   * zone if it does not have access yet.
   * @throws {MeridianError} PERMISSION_DENIED when none of the keys can open the zone.
   */
  static async open(
    client: RecipeClient,
    path: string,
    options: SealedZoneOptions,
  ): Promise<SealedZone> {
    checkOptions(options, optionNames.sealedZone);
    const keys = parseSealingKeys(options.keys);
    const [first = new Uint8Array(0)] = keys;
    for (let tries = 0; tries < triesMax; tries += 1) {
      const found = await read(client, path);
      const key = found === undefined ? randomBytes(keyBytes) : opened(path, found.record, keys);
      if (found?.record.keys[nameOf(first)] !== undefined) return new SealedZone(client, path, key);
      const own = { [nameOf(first)]: seal(first, path, key).toString("base64") };
      const record: KeyRecord = { format: 1, keys: { ...found?.record.keys, ...own } };
      if (await write(client, path, record, found?.version))
        return new SealedZone(client, path, key);
    }
    throw busy(path);
  }

  /** Restricts access to the zone to these keys. The data is not rewritten. */
  async keepKeys(options: SealedZoneOptions): Promise<void> {
    checkOptions(options, optionNames.sealedZone);
    const names = parseSealingKeys(options.keys).map((key) => [nameOf(key), key] as const);
    const sealed = names.map(([name, key]) => {
      return [name, seal(key, this.path, this.#key).toString("base64")] as const;
    });
    const record: KeyRecord = { format: 1, keys: Object.fromEntries(sealed) };
    for (let tries = 0; tries < triesMax; tries += 1) {
      const found = await read(this.#client, this.path);
      if (await write(this.#client, this.path, record, found?.version)) return;
    }
    throw busy(this.path);
  }

  /** Creates a znode with encrypted data. Rejects with the same errors as `Meridian.create`. */
  create(path: string, data: string | Uint8Array = "", options?: CreateOptions): Promise<Written> {
    return this.#client.create(path, this.seal(path, data), options);
  }

  /**
   * Encrypts data and replaces a znode's data with it. Rejects with the same errors as
   * `Meridian.set`.
   */
  set(path: string, data: string | Uint8Array, options?: VersionOptions): Promise<Written> {
    return this.#client.set(path, this.seal(path, data), options);
  }

  /**
   * Reads and decrypts a znode.
   * @throws {MeridianError} CORRUPT for data that was not sealed for this znode.
   */
  async get(path: string, options?: ReadOptions): Promise<SealedValue> {
    const { data: sealed, stat, receipt } = await this.#client.get(path, options);
    return withText(path, { data: this.unseal(path, sealed), stat, receipt });
  }

  /** Watches a znode and decrypts the data in its events. */
  async *watch(path: string, options?: WatchOptions): AsyncGenerator<SealedEvent, undefined> {
    await using watch = this.#client.watch(path, options);
    for await (const { kind, path: changed, data: sealed, token } of watch) {
      if (changed === `${this.path}/${keyName}`) continue;
      const data = sealed && this.unseal(changed, sealed);
      const text = data && textOf(changed, data);
      yield { kind, path: changed, data, text, token };
    }
    return undefined;
  }

  /** Encrypts data for storage at a path, for use in a `multi`. */
  seal(path: string, data: string | Uint8Array): Uint8Array {
    this.#require(path);
    return seal(this.#key, path, typeof data === "string" ? Buffer.from(data) : data);
  }

  /**
   * Decrypts data that `seal` encrypted.
   * @throws {MeridianError} CORRUPT if it was not sealed for this path.
   */
  unseal(path: string, sealed: Uint8Array): Uint8Array {
    this.#require(path);
    const data = unseal(this.#key, path, sealed);
    if (data !== undefined) return new Uint8Array(data);
    const message = `the data of ${path} was sealed for another path or has been modified`;
    throw new MeridianError("CORRUPT", message);
  }

  #require(path: string): void {
    if (path.startsWith(`${this.path}/`)) return;
    throw new MeridianError("BAD_PATH", `${path} is not below ${this.path}`);
  }
}

function busy(path: string): MeridianError {
  return new MeridianError(
    "BAD_VERSION",
    `too many concurrent updates to the keys of ${path}; try again`,
  );
}

interface FoundRecord {
  readonly record: KeyRecord;
  readonly version: number;
}

async function read(client: RecipeClient, path: string): Promise<FoundRecord | undefined> {
  try {
    const { text, stat } = await client.get(`${path}/${keyName}`, { consistency: "strict" });
    const record = JSON.parse(text) as KeyRecord;
    if (record.format === 1) return { record, version: stat.version };
    const message = `${path} is sealed in a newer format: upgrade this client`;
    throw new MeridianError("UNSUPPORTED", message);
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return undefined;
    throw error;
  }
}

/** Writes the key record. Returns false if another client wrote first. */
async function write(
  client: RecipeClient,
  path: string,
  record: KeyRecord,
  version: number | undefined,
): Promise<boolean> {
  const node = `${path}/${keyName}`;
  const data = JSON.stringify(record);
  try {
    if (version === undefined) await client.create(node, data, { parents: true, atHomeOnly: true });
    else await client.set(node, data, { version, atHomeOnly: true });
    return true;
  } catch (error) {
    if (hasCode(error, "NODE_EXISTS", "BAD_VERSION")) return false;
    throw error;
  }
}

function opened(path: string, { keys: sealed }: KeyRecord, keys: readonly Uint8Array[]): Buffer {
  for (const key of keys) {
    const own = sealed[nameOf(key)];
    const found = own === undefined ? undefined : unseal(key, path, Buffer.from(own, "base64"));
    if (found !== undefined) return found;
  }
  const names = Object.keys(sealed).join(", ");
  const given = keys.map(nameOf).join(", ");
  const message = `${path} is sealed with the keys ${names}, but the keys provided are ${given}`;
  throw new MeridianError("PERMISSION_DENIED", message);
}
