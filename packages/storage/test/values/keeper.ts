import { crc32 } from "node:zlib";
import type { Storage, StorageOptions, StoredValue } from "../../src/index.ts";
import { type MemoryDisk, openMemoryStorage } from "../../src/index.ts";
import { append, codec, identity, mark, records, recordTexts } from "../samples.ts";

const hash = { low: -7, high: 7 };
export const dataOf = (name: string, bytes = 2_000) => Buffer.alloc(bytes, `<${name}>`);

/** A state that consists of named values. A snapshot has the names in the order of its list. */
export class Keeper {
  readonly storage: Storage;
  state = new Map<string, StoredValue>();

  constructor(storage: Storage) {
    this.storage = storage;
  }

  static async open(disk: MemoryDisk, options: Partial<StorageOptions> = {}): Promise<Keeper> {
    const storage = await openMemoryStorage({ identity, codec, create: true, disk, ...options });
    return await new Keeper(storage).restore();
  }

  async restore(): Promise<this> {
    const { storage } = this;
    const names = storage.log.snapshot() ? await recordTexts(storage) : [];
    this.state = new Map(names.map((name, at) => [name, storage.values.listed[at]!]));
    return this;
  }

  put(name: string, bytes?: number): StoredValue {
    const value = this.storage.values.put(dataOf(name, bytes), hash);
    this.state.set(name, value);
    return value;
  }

  async save(options: { erases?: boolean; rewrites?: boolean } = {}): Promise<void> {
    const [{ storage }, index] = [this, this.storage.log.lastIndex() + 1];
    await storage.write(append(index, index + 1));
    const [values, names] = [storage.values.list(options), records([...this.state.keys()])];
    for (const value of this.state.values()) values.placeOf(value);
    if (options.rewrites) await storage.rewrite({ mark: mark(index), records: names, values });
    else await storage.saveSnapshot(mark(index), names, values);
  }

  /** Takes another member's snapshot. */
  async install(names: string[], bytes?: number): Promise<void> {
    const [{ storage }, reset] = [this, mark(this.storage.log.lastIndex() + 5)];
    const values = storage.values.list();
    async function* arriving() {
      yield* records(names);
      for (const [place, name] of [...names.entries()].reverse()) {
        const data = dataOf(name, bytes);
        const head = { ...hash, place, byteLength: data.length, checksum: crc32(data) };
        values.putRun({ heads: [head], data });
        await values.drain();
      }
    }
    await storage.stageSnapshot(reset, arriving(), values);
    await storage.write({ hardState: undefined, entries: [], reset });
    // The former state serves until it is replaced.
    this.read();
    await this.restore();
    storage.values.releaseFormer();
  }

  /** The names, with a mark on each whose value is wrong. */
  read(): string[] {
    return [...this.state].map(([name, it]) => {
      const isRight = dataOf(name, it.byteLength).equals(it.read()) && it.low === hash.low;
      return isRight ? name : `wrong ${name}`;
    });
  }
}
