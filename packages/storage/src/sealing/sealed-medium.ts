import { identityKey } from "../keys.ts";
import type { Medium, Table, TableOperation, TableRecord } from "../medium.ts";
import { type Cipher, isSealed, keyIdOf, keyMissing } from "./cipher.ts";

/**
 * Wraps a medium so that its table encrypts values. Without a cipher, values are stored as
 * plaintext, and a table that was ever encrypted is refused, since it would look damaged and be
 * rebuilt without its data.
 */
export function sealedMedium(medium: Medium, cipher: Cipher | undefined): Medium {
  return {
    files: medium.files,
    pages: medium.pages,
    pageFolder: medium.pageFolder,
    async openTable(mayCreate) {
      const table = await medium.openTable(mayCreate);
      if (cipher !== undefined) return new SealedTable(table, cipher);
      const identity = readIdentity(table);
      if (identity === undefined || !isSealed(identity)) return table;
      await table.close();
      await medium.release();
      throw keyMissing(keyIdOf(identity));
    },
    async nextTable() {
      const next = await medium.nextTable();
      return cipher === undefined ? next : { ...next, table: new SealedTable(next.table, cipher) };
    },
    claim: () => medium.claim(),
    moveTable: (place) => medium.moveTable(place),
    hasRoom: (bytes) => medium.hasRoom(bytes),
    space: () => medium.space(),
    release: () => medium.release(),
  };
}

/**
 * Reads the identity record, which is rewritten each time the storage is opened. Recovery reads it
 * again, and reports any errors.
 */
function readIdentity(table: Table): Buffer | undefined {
  try {
    return table.get(identityKey);
  } catch {
    return undefined;
  }
}

/**
 * Encrypts each value and binds it to its table key. Values that were written unencrypted remain
 * readable.
 */
class SealedTable implements Table {
  readonly #table: Table;
  readonly #cipher: Cipher;

  constructor(table: Table, cipher: Cipher) {
    this.#table = table;
    this.#cipher = cipher;
  }

  get(key: Buffer): Buffer | undefined {
    const value = this.#table.get(key);
    return value && this.#cipher.open(key, value);
  }

  batch(operations: readonly TableOperation[]): Promise<void> {
    const sealed = operations.map((operation): TableOperation => {
      if (operation.type === "del") return operation;
      const { type, key, value } = operation;
      return { type, key, value: this.#cipher.seal(key, value) };
    });
    return this.#table.batch(sealed);
  }

  clear(from: Buffer, to: Buffer): Promise<void> {
    return this.#table.clear(from, to);
  }

  async *scan(from: Buffer, to: Buffer): AsyncGenerator<readonly TableRecord[]> {
    for await (const batch of this.#table.scan(from, to)) {
      yield batch.map(([key, value]): TableRecord => [key, this.#cipher.open(key, value)]);
    }
  }

  async last(from: Buffer, to: Buffer): Promise<TableRecord | undefined> {
    const record = await this.#table.last(from, to);
    return record && [record[0], this.#cipher.open(record[0], record[1])];
  }

  verify(): AsyncIterable<number> {
    return this.#table.verify();
  }

  close(): Promise<void> {
    return this.#table.close();
  }
}
