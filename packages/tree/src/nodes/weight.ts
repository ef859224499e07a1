import { sizeOfValue } from "../history/archived-value.ts";
import { heapBytesOf } from "./access-list.ts";
import type { Znode } from "./znode.ts";

/** A znode with more weight is heavy. The shortest write that makes one has several KiB. */
export const lightBytesMax: number = 64 * 1024;

/**
 * The _weight_ of a znode: the size of its access control list and of its merged value. Each change
 * of the znode repeats both, however short its request is.
 */
export function weightOf({ acl, merged }: Pick<Znode, "acl" | "merged">): number {
  return heapBytesOf(acl) + (merged === undefined ? 0 : sizeOfValue(merged));
}
