import type { TableOperation } from "../medium.ts";
import type { Crash } from "./damage.ts";

/** The values that a batch replaced, by key. Undefined marks a key that did not exist. */
type Undo = ReadonlyMap<string, Buffer | undefined>;

/** Maximum number of durable batches that can be rolled back to simulate a loss. */
const undoMax = 16;

/**
 * The records on a memory disk: the visible state, the durable state, and the unsynced batches
 * between them.
 */
export class MemoryRecords {
  /** Keys are Latin-1 strings, which sort in byte order. */
  #visible = new Map<string, Buffer>();
  #durable = new Map<string, Buffer>();
  #unsynced: (readonly TableOperation[])[] = [];
  /** Undo data for the newest durable batches, newest last. */
  #undo: Undo[] = [];

  isEmpty(): boolean {
    return this.#visible.size === 0;
  }

  get(key: Buffer): Buffer | undefined {
    return this.#visible.get(key.toString("latin1"));
  }

  /** Keys in `[from, to)`, in ascending order. */
  keys(from: Buffer, to: Buffer): Buffer[] {
    const first = from.toString("latin1");
    const end = to.toString("latin1");
    const keys = [...this.#visible.keys()].filter((key) => key >= first && key < end);
    return keys.toSorted(byCodeUnit).map((key) => Buffer.from(key, "latin1"));
  }

  /** Applies operations, which are visible immediately. Values are retained by reference. */
  write(operations: readonly TableOperation[]): void {
    apply(this.#visible, operations);
    this.#unsynced.push(operations);
  }

  /** Makes all writes up to and including this batch durable. */
  sync(operations: readonly TableOperation[]): void {
    const count = this.#unsynced.indexOf(operations) + 1;
    for (const batch of this.#unsynced.splice(0, count)) this.#settle(batch);
  }

  /**
   * Keeps a prefix of the unsynced batches, as a journal does. The journal may end in the middle of
   * a batch, which is then lost entirely, as in LevelDB.
   */
  crash({ keepUnsynced, random }: Crash): { readonly lost: number; readonly torn: boolean } {
    let kept = 0;
    while (kept < this.#unsynced.length && random() < keepUnsynced) kept += 1;
    for (const batch of this.#unsynced.slice(0, kept)) this.#settle(batch);
    const lost = this.#unsynced.length - kept;
    this.#unsynced = [];
    this.#visible = new Map(this.#durable);
    return { lost, torn: lost > 0 && keepUnsynced > 0 && random() < 0.5 };
  }

  /** Returns a function that restores the records to their current durable state. */
  copy(): () => void {
    const durable = new Map(this.#durable);
    return () => {
      this.wipe();
      this.#durable = new Map(durable);
      this.#visible = new Map(durable);
    };
  }

  wipe(): void {
    this.#visible.clear();
    this.#durable.clear();
    this.#unsynced = [];
    this.#undo = [];
  }

  /** Names and values of the visible records. */
  values(): IterableIterator<[string, Buffer]> {
    return this.#visible.entries();
  }

  /**
   * Flips a bit. The value is replaced rather than mutated, so that earlier readers keep the intact
   * one.
   */
  flipBit(name: string, bit: number): void {
    const damaged = Buffer.from(this.#visible.get(name) ?? []);
    damaged[bit >>> 3] = (damaged[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
    this.#damage(name, damaged);
  }

  truncate(name: string, length: number): void {
    this.#damage(
      name,
      Buffer.from((this.#visible.get(name) ?? Buffer.alloc(0)).subarray(0, length)),
    );
  }

  /** Restores the previous value. Returns false if it is not available. */
  revert(name: string): boolean {
    const undo = this.#undo.findLast((batch) => batch.has(name));
    const older = undo?.get(name);
    if (older === undefined || !this.#visible.has(name)) return false;
    this.#damage(name, older);
    return true;
  }

  /**
   * Rolls back the newest durable batches, as far as undo data allows. Returns the number rolled
   * back.
   */
  lose(count: number): number {
    const lost = this.#undo.splice(Math.max(0, this.#undo.length - count));
    for (const undo of lost.toReversed()) {
      for (const [key, value] of undo) {
        if (value === undefined) this.#durable.delete(key);
        else this.#durable.set(key, value);
      }
    }
    this.#visible = new Map(this.#durable);
    return lost.length;
  }

  #damage(name: string, value: Buffer): void {
    this.#visible.set(name, value);
    if (this.#durable.has(name)) this.#durable.set(name, value);
  }

  #settle(batch: readonly TableOperation[]): void {
    const undo = new Map<string, Buffer | undefined>();
    for (const { key } of batch) {
      const name = key.toString("latin1");
      undo.set(name, this.#durable.get(name));
    }
    this.#undo.push(undo);
    if (this.#undo.length > undoMax) this.#undo.shift();
    apply(this.#durable, batch);
  }
}

function apply(records: Map<string, Buffer>, operations: readonly TableOperation[]): void {
  for (const operation of operations) {
    const key = operation.key.toString("latin1");
    if (operation.type === "put") records.set(key, operation.value);
    else records.delete(key);
  }
}

function byCodeUnit(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
