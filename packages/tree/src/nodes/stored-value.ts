import { tablesPath } from "@meridian/zones";
import { type Hash, hashBytes, hashText, newHash } from "./hash.ts";

/** Data outside of the tree's memory, with the hash that it was stored with. */
export interface StoredValue extends Readonly<Hash> {
  readonly byteLength: number;
  /**
   * Returns exactly the bytes that were stored, or throws. Use `readStored`. It may put them into
   * `into`, which has their length, and return that.
   */
  read(into?: Uint8Array): Uint8Array;
}

/** A change or a value. */
interface WithData {
  readonly data: Uint8Array;
  readonly stored?: StoredValue | undefined;
}

/** Keeps a tree's large values. It may delete those that a later snapshot does not refer to. */
export interface ValueStore {
  put(data: Uint8Array, hash: Hash): StoredValue;
  /** Keeps the values of an array, which may grow, readable until the result is called. */
  hold(values: readonly StoredValue[]): () => void;
}

/** Where a tree puts large data, and the size from which data is large. */
export interface ValuePlace {
  readonly valueStore: ValueStore | undefined;
  readonly storedBytesMin: number;
}

/** Smaller data takes less memory than its node, or little more. */
export const storedBytesDefault = 1_024;
/** The heap of a `StoredValue`, with its places in lists. */
export const heapBytesPerStored = 112;

/** Thrown by any read of data that the `ValueStore` cannot return. */
export class UnreadableValueError extends Error {
  override readonly name = "UnreadableValueError";
  /** Whether a committed command needs the value, so that no replay of the log gets past it. */
  isForCommand = false;

  constructor(cause: unknown) {
    super(`the node cannot read a value: ${(cause as Error).message}`, { cause });
  }
}

/** Reads a value. @throws {UnreadableValueError} */
export function readStored(value: StoredValue): Uint8Array {
  try {
    return value.read();
  } catch (cause) {
    throw new UnreadableValueError(cause);
  }
}

/**
 * Stores the data of a path with the beginning of its node's hash, so that no digest reads it.
 * Returns undefined for small data, and for the records of the platform and of doors.
 */
export function storeData(
  { valueStore: store, storedBytesMin }: ValuePlace,
  path: string,
  data: Uint8Array,
): StoredValue | undefined {
  if (store === undefined || data.byteLength < storedBytesMin) return undefined;
  if (path.startsWith(`${tablesPath}/`) || path.includes("/%!")) return undefined;
  const hash = newHash();
  hashText(hash, path);
  hashBytes(hash, data);
  return store.put(data, hash);
}

/** The size of the data of a change or a value, without reading it. */
export function dataLengthOf(it: WithData): number {
  return (it.stored ?? it.data).byteLength;
}

/** Like `dataLengthOf`, but 0 for data that takes no memory. */
export function heldBytesOf(it: WithData): number {
  return it.stored === undefined ? it.data.byteLength : 0;
}

const dataProperty: PropertyDescriptor = {
  enumerable: true,
  get(this: Unread) {
    return readStored(this.stored);
  },
  set() {
    // `withStored` copies the other fields.
  },
};

/** `data` is an own property and `stored` is not, so a spread makes a plain copy with the bytes. */
class Unread {
  readonly #stored: StoredValue;

  constructor(stored: StoredValue) {
    this.#stored = stored;
    Object.defineProperty(this, "data", dataProperty);
  }

  get stored(): StoredValue {
    return this.#stored;
  }
}

/** Copies a change or a value, with a `data` that reads `stored` each time. */
export function withStored<It extends WithData>(it: It, stored: StoredValue | undefined): It {
  return stored === undefined ? it : Object.assign(new Unread(stored), it);
}
