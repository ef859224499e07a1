import { compactionAgeMark, joinPath, type ValueOperation } from "@meridian/tree";
import type { KeyPlace } from "../store/present-keys.ts";
import type { IndexAges } from "./index-ages.ts";

/**
 * A store's record of how old one of its writes is at least. It carries that age across restarts,
 * at which a member forgets its `IndexAges`, and it needs no wall clock.
 *
 * Suppose the retention is an hour, and the only member restarts every 40 minutes. Before the first
 * restart, it notes that write 70 is 36 minutes old. Then it replays that note, and 24 minutes
 * later knows that the write is an hour old.
 */
export interface AgeNote {
  readonly index: number;
  readonly ageMs: number;
}

/** The store's note, with the age that its write has now; undefined if it has none of this log. */
export function readAgeNote(
  { tree, root }: KeyPlace,
  ages: IndexAges,
  nowMs: number,
): AgeNote | undefined {
  const value = tree.values.get(joinPath(root, compactionAgeMark));
  // A note that a move or a mirror has brought has an index of another cluster's log.
  if (value === undefined || value.stat.former?.mzxid || value.stat.revisions) return undefined;
  const [index = NaN, notedMs = NaN] = Buffer.from(value.data).toString().split(" ").map(Number);
  if (!(index < value.stat.mzxid && notedMs >= 0)) return undefined;
  const ageMs = Math.max(ages.ageOf(index, nowMs), notedMs + ages.ageOf(value.stat.mzxid, nowMs));
  return { index, ageMs };
}

/** The operation that replaces a store's note. */
export function ageNoteWrite(root: string, { index, ageMs }: AgeNote): ValueOperation {
  const data = Buffer.from(`${index} ${Math.floor(ageMs)}`);
  return { kind: "put", path: joinPath(root, compactionAgeMark), data, owner: 0 };
}
