import { joinPath } from "@meridian/zones";
import { type Key, oddMark, pathOf, slashlessName } from "./key-path.ts";
import type { Span } from "./name-span.ts";

/** The keys in `[from, to)`, in byte order. */
export interface KeyRange {
  readonly from: Key;
  /** Exclusive end, or undefined for no upper bound. */
  readonly to: Key | undefined;
}

/** Whether a key is in a range. */
export function hasKey({ from, to }: KeyRange, key: Key): boolean {
  return key >= from && (to === undefined || key < to);
}

/** Whether a range can contain only one key. */
export function isOneKey({ from, to }: KeyRange): boolean {
  return to?.length === from.length + 1 && to === `${from}\0`;
}

/** The longest prefix that all keys of a range share. */
export function prefixOf({ from, to }: KeyRange): Key {
  if (to === undefined) return "";
  let length = 0;
  while (length < from.length && from[length] === to[length]) length += 1;
  // The keys from "/a/x" to "/a0" all begin with "/a/", because "0" follows the slash.
  const isNext = to.length === length + 1 && to.charCodeAt(length) === from.charCodeAt(length) + 1;
  return from.slice(0, isNext ? length + 1 : length);
}

/**
 * Maximum number of prefix segments used to narrow a search. Deeper segments may not have their own
 * nodes.
 */
const segmentsMax = 16;

/** A path whose subtree contains all keys of a range. */
export function directoryOf(root: string, range: KeyRange): string {
  if (isOneKey(range)) return pathOf(root, range.from);
  return partsOf(root, range).directory;
}

/**
 * Returns spans that cover all current and future keys in a range. They may cover other keys too.
 */
export function coverOf(root: string, range: KeyRange): readonly Span[] {
  const { directory: parent, rest } = partsOf(root, range);
  // These characters are the same in a segment and in its name, escaped or not.
  const [start = ""] = /^[\x20-\x24\x26-\x2e\x30-\x7e]*/.exec(rest) ?? [];
  if (start === "") return [{ parent, from: "", to: "", deep: true }];
  const end = start.slice(0, -1) + String.fromCharCode(start.charCodeAt(start.length - 1) + 1);
  return ["", oddMark].map((mark) => ({ parent, from: mark + start, to: mark + end, deep: true }));
}

/**
 * Splits a range's prefix into the path of its complete segments and the start of the next segment.
 */
function partsOf(root: string, range: KeyRange): { directory: string; rest: string } {
  const prefix = prefixOf(range);
  const segments = prefix.split("/", segmentsMax);
  const rest = segments.pop() ?? "";
  const above = segments.join("/");
  if (above !== "") return { directory: pathOf(root, above), rest };
  const isSlashless = prefix !== "" && segments.length === 0;
  return { directory: isSlashless ? joinPath(root, slashlessName) : root, rest };
}
