import type { Value } from "@meridian/tree";

/** Opening a value's file takes as long as reading this much of it. */
const openBytes = 4 * 1024;
/** What one step reads from the disk, in about ten milliseconds. */
export const stepReadBytes: number = 2 * 1024 * 1024;

/** The cost of reading a value, in bytes; 0 for one in memory. */
export function readCostOf(value: Value | undefined): number {
  return value?.stored === undefined ? 0 : openBytes + value.stored.byteLength;
}

/** Calls `read` for each item, in steps. `valueOf` gives the value that it will read, if any. */
export function* readInSteps<Item>(
  items: readonly Item[],
  valueOf: (item: Item) => Value | undefined,
  read: (item: Item) => void,
): Generator<Promise<void> | undefined, void, void> {
  let cost = 0;
  for (const item of items) {
    const value = valueOf(item);
    const reading = (value?.stored as OnDisk | undefined)?.prefetch?.();
    if (reading !== undefined || cost >= stepReadBytes) {
      yield reading;
      cost = 0;
    }
    read(item);
    cost += readCostOf(value) || openBytes / 4;
  }
}

/** What a member's storage adds to a stored value. The tree itself never waits. */
interface OnDisk {
  prefetch?(): Promise<void> | undefined;
}
