import type { Zone } from "@meridian/zones";
import { sizeOfValue } from "../history/archived-value.ts";
import { heapBytesOf } from "./access-list.ts";
import type { Znode } from "./znode.ts";

/** A znode with more weight is heavy. The shortest write that makes one has several KiB. */
export const lightBytesMax: number = 64 * 1024;

/** The heap of a register's stamp and vector. */
const stampBytes = 512;
/** The heap of a merged value is this multiple of its size in the history. */
const mergedFactor = 1.25;
const comma = 0x2c;

/**
 * The _weight_ of a znode: the size of its access control list and of its merged value. Each change
 * of the znode repeats both, however short its request is.
 */
export function weightOf({ acl, merged }: Pick<Znode, "acl" | "merged">): number {
  return heapBytesOf(acl) + (merged === undefined ? 0 : sizeOfValue(merged));
}

/** The heap that a znode or a tombstone of an eventual zone takes for later merges. */
export function heapOfRegister({
  stamp,
  merged,
}: Partial<Pick<Znode, "stamp" | "merged">>): number {
  if (merged !== undefined) return stampBytes + Math.ceil(mergedFactor * sizeOfValue(merged));
  return stamp === undefined ? 0 : stampBytes;
}

/** Estimates `heapOfRegister` from the data. A set or a map has a version for each element. */
export function heapOfRegisterWith(data: Uint8Array, conflict: Zone["conflict"]): number {
  if (conflict === "lww") return stampBytes;
  let versions = 1;
  if (conflict === "set" || conflict === "map")
    for (let at = data.indexOf(comma); at !== -1; at = data.indexOf(comma, at + 1)) versions += 1;
  return stampBytes + Math.ceil(mergedFactor * (256 + 128 * versions + data.byteLength));
}
