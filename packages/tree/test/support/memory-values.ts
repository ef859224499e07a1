import type { Hash } from "../../src/nodes/hash.ts";
import type { StoredValue, ValueStore } from "../../src/nodes/stored-value.ts";

/** Counts what a tree asks of its store. */
export class MemoryValues implements ValueStore {
  putBytes = 0;
  readBytes = 0;
  readonly holds = new Set<readonly StoredValue[]>();

  put(data: Uint8Array, hash: Hash): StoredValue {
    const { byteLength } = data;
    this.putBytes += byteLength;
    const read = () => ((this.readBytes += byteLength), data);
    return { ...hash, byteLength, read };
  }

  hold(values: readonly StoredValue[]): () => void {
    this.holds.add(values);
    return () => this.holds.delete(values);
  }
}
