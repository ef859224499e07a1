import type { Span } from "@meridian/tree";
import {
  isDeepest,
  type Key,
  nameOfPart,
  namesBefore,
  oddMark,
  partOfName,
  slashlessName,
} from "./key-path.ts";
import type { KeyRange, KeySource } from "./key-walk.ts";

const afterOdd = "&";

/** Spans of directories that hold the keys of a range. */
export interface KeySpans {
  readonly spans: readonly Span[];
  /** False if the spans may also cover keys outside the range. */
  readonly isExact: boolean;
}

/**
 * Converts a key range to directory spans, which the tree can read or delete in one command
 * regardless of intervening writes. Where the range covers only part of a directory, escaped names
 * are listed individually, so only those that exist now are covered.
 */
export function spansOf(source: KeySource, root: string, range: KeyRange): KeySpans {
  const { from, to } = range;
  const isExact = !hasHighBytes(from) && !hasHighBytes(to ?? "");
  const wide = isExact ? range : { from: stemOf(from), to: to && keyAfter(stemOf(to)) };
  const cover = new Cover(source, root === "/" ? "" : root, wide);
  cover.add(`${root === "/" ? "" : root}/${slashlessName}`, "");
  return { spans: cover.spans, isExact };
}

/** Whether a key may have characters above the surrogates, where UTF-16 and UTF-8 order differ. */
function hasHighBytes(key: Key): boolean {
  return /[\xee-\xff]/.test(key);
}

function stemOf(key: Key): Key {
  return /^[\0-\x7e]*/.exec(key)?.[0] ?? "";
}

/** The first key after all keys with the prefix `stem`, or undefined for an empty prefix. */
export function keyAfter(stem: Key): Key | undefined {
  if (stem === "") return undefined;
  const last = stem.length - 1;
  return stem.slice(0, last) + String.fromCharCode(stem.charCodeAt(last) + 1);
}

class Cover {
  readonly spans: Span[] = [];
  readonly #source: KeySource;
  readonly #root: string;
  readonly #range: KeyRange;

  constructor(source: KeySource, root: string, range: KeyRange) {
    this.#source = source;
    this.#root = root;
    this.#range = range;
  }

  /** Adds spans for the in-range keys that start with `prefix` and are stored under `path`. */
  add(path: string, prefix: Key): void {
    const parent = path === "" ? "/" : path;
    // The root also holds nodes that are not keys, and the keys without a leading slash.
    if (prefix !== "/" && this.#isWhole(prefix)) {
      this.spans.push({ parent, from: "", to: "", deep: true });
    } else {
      this.#addNames(parent, prefix);
      this.#addOdd(parent, prefix);
    }
    if (prefix === "" && this.#meets("/")) this.add(this.#root, "/");
  }

  /** Splits a directory into intervals that are wholly inside or wholly outside the range. */
  #addNames(parent: string, prefix: Key): void {
    const cuts = new Map<string, "name" | "bound">([[afterOdd, "bound"]]);
    if (prefix === "/") cuts.set(slashlessName, "bound").set(`${slashlessName}\0`, "bound");
    for (const part of this.#ends(prefix)) {
      cuts.set(`${boundOf(part)}/`, "bound");
      for (const name of namesBefore(part, prefix === "/")) cuts.set(name, "name");
      const name = nameOfPart(part, prefix === "/");
      if (!name.startsWith(oddMark)) cuts.set(name, "name");
      else if (part !== "") cuts.set(boundOf(part), "bound");
    }
    let from = "";
    for (const [name, kind] of [...cuts].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
      this.#addStretch(parent, prefix, from, name);
      if (kind === "name") this.#addChild(parent, prefix, name);
      from = kind === "name" ? `${name}\0` : name;
    }
    this.#addStretch(parent, prefix, from, "");
  }

  #addStretch(parent: string, prefix: Key, from: string, to: string): void {
    const isOdd = from >= oddMark && from < afterOdd;
    const isOther = prefix === "/" && from === slashlessName;
    // Names contain no slash, so use "0", the next character.
    const sample = from.endsWith("/") ? `${from.slice(0, -1)}0` : `${from}\0`;
    if (isOdd || isOther || (to !== "" && sample >= to)) return;
    const part = Buffer.from(sample, "utf8").toString("latin1");
    if (!this.#includes(prefix + part)) return;
    const end = to === afterOdd && from < oddMark ? oddMark : to;
    this.spans.push({ parent, from, to: end, deep: true });
  }

  #addOdd(parent: string, prefix: Key): void {
    for (let next = oddMark; ;) {
      const [listed] = this.#source.list(parent, next, 1);
      if (listed === undefined || listed.name >= afterOdd) return;
      this.#addChild(parent, prefix, listed.name);
      next = `${listed.name}\0`;
    }
  }

  /** Adds spans for a child and its descendants, as far as they are in the range. */
  #addChild(parent: string, prefix: Key, name: string): void {
    const isRest = isDeepest(prefix);
    const part = partOfName(name, prefix === "/", isRest);
    if (part === undefined) return;
    const to = `${name}\0`;
    if (this.#includes(prefix + part)) this.spans.push({ parent, from: name, to, deep: false });
    const below = `${prefix}${part}/`;
    if (!isRest && this.#meets(below)) this.add(`${parent === "/" ? "" : parent}/${name}`, below);
  }

  /** The segment after `prefix` in each range bound that starts with it. */
  #ends(prefix: Key): string[] {
    const ends = [this.#range.from, this.#range.to ?? ""];
    const within = ends.filter((end) => end.startsWith(prefix) && end !== prefix);
    return within.map((end) => end.slice(prefix.length).split("/", 1)[0] ?? "");
  }

  #includes(key: Key): boolean {
    const { from, to } = this.#range;
    return key >= from && (to === undefined || key < to);
  }

  /** Whether all keys that begin with a prefix lie in the range. */
  #isWhole(prefix: Key): boolean {
    const { from, to } = this.#range;
    return prefix >= from && (to === undefined || (to > prefix && !to.startsWith(prefix)));
  }

  /** Whether any key that begins with a prefix can lie in the range. */
  #meets(prefix: Key): boolean {
    const { from, to } = this.#range;
    return (prefix >= from || from.startsWith(prefix)) && (to === undefined || prefix < to);
  }
}

/** The first name at or after `part`, which need not be valid UTF-8. */
function boundOf(part: string): string {
  const bytes = Buffer.from(part, "latin1");
  const text = bytes.toString("utf8");
  const fault = text.indexOf("\ufffd");
  if (fault === -1) return text;
  const start = text.slice(0, fault);
  const rest = part.slice(Buffer.byteLength(start));
  let [low, high] = [0x80, 0x110000];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const point = middle >= 0xd800 && middle < 0xe000 ? 0xd7ff : middle;
    const encoded = Buffer.from(String.fromCodePoint(point), "utf8").toString("latin1");
    if (encoded < rest) low = middle + 1;
    else high = middle;
  }
  return start + (low === 0x110000 ? "\uffff\uffff" : String.fromCodePoint(low));
}
