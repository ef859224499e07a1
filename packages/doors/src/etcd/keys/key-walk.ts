import type { Listed, Value, ValueReader } from "@meridian/tree";
import {
  isDeepest,
  type Key,
  namesBefore,
  oddMark,
  partOfName,
  slashlessName,
} from "./key-path.ts";

/** The keys in `[from, to)`, in byte order. */
export interface KeyRange {
  readonly from: Key;
  /** Exclusive end, or undefined for no upper bound. */
  readonly to: Key | undefined;
}

/** The tree methods that a key walk uses. */
export type KeySource = Pick<ValueReader, "list">;

/** A key segment and its node. */
interface Child {
  readonly part: string;
  readonly path: string;
  readonly value: Value | undefined;
  readonly hasChildren: boolean;
}

/** Children listed per page. */
const pageSize = 64;
const plainStart = /^[\x20-\x7e]*/;
const afterOdd = "&";

/**
 * Visits the keys of a range in byte order until `visit` returns false. This differs from tree
 * order: the tree puts `a` and all its descendants before `a-b`, but the key `a-b` sorts between
 * `a` and `a/b`.
 */
export function visitKeys(
  source: KeySource,
  root: string,
  range: KeyRange,
  visit: (key: Key, value: Value) => boolean,
): void {
  new KeyWalk(source, root, range, visit).run();
}

class KeyWalk {
  readonly #source: KeySource;
  readonly #root: string;
  readonly #range: KeyRange;
  readonly #visit: (key: Key, value: Value) => boolean;

  constructor(
    source: KeySource,
    root: string,
    range: KeyRange,
    visit: (key: Key, value: Value) => boolean,
  ) {
    this.#source = source;
    this.#root = root === "/" ? "" : root;
    this.#range = range;
    this.#visit = visit;
  }

  run(): void {
    this.#walk(`${this.#root}/${slashlessName}`, "");
  }

  /** Visits the keys with `prefix`, stored under `path`. Returns false to stop the walk. */
  #walk(path: string, prefix: Key): boolean {
    const { from } = this.#range;
    const rest = from.startsWith(prefix) ? from.slice(prefix.length) : "";
    const isRest = isDeepest(prefix);
    const [first = ""] = isRest ? [rest] : rest.split("/", 1);
    const odd = this.#odd(path, prefix, isRest);
    // A stack of subtrees whose keys sort after some of their later siblings.
    const waiting = isRest ? [] : this.#before(path, prefix, first, odd);
    const later = odd.filter(({ part }) => part >= first);
    for (const child of this.#children(path, prefix, first, later)) {
      for (let top = waiting.at(-1); top && `${top.part}/` < child.part; top = waiting.at(-1)) {
        waiting.pop();
        if (!this.#below(top, prefix)) return false;
      }
      const key = prefix + child.part;
      if (this.#isPast(key)) return false;
      if (child.value !== undefined && key >= from && !this.#visit(key, child.value)) return false;
      if (child.hasChildren && !isRest) waiting.push(child);
    }
    for (const child of waiting.toReversed()) if (!this.#below(child, prefix)) return false;
    return true;
  }

  #below({ part, path }: Child, prefix: Key): boolean {
    const next = `${prefix}${part}/`;
    if (this.#isPast(next)) return false;
    const isBefore = next < this.#range.from && !this.#range.from.startsWith(next);
    return isBefore || this.#walk(path, next);
  }

  #isPast(key: Key): boolean {
    const { to } = this.#range;
    return to !== undefined && key >= to;
  }

  /** Children that sort before `first` but whose descendants sort after it. */
  #before(path: string, prefix: Key, first: string, odd: readonly Child[]): Child[] {
    const found = odd.filter(({ part, hasChildren }) => {
      return hasChildren && first.startsWith(part) && first.charCodeAt(part.length) < 0x2f;
    });
    for (const name of namesBefore(first, prefix === "/")) {
      const [listed] = this.#source.list(path === "" ? "/" : path, name, 1);
      if (listed?.name.startsWith(name) !== true) break;
      const part = listed.name === name ? partOfName(name, prefix === "/") : undefined;
      if (part === undefined || !listed.hasChildren) continue;
      found.push({ ...listed, part, path: `${path}/${name}` });
    }
    return found.toSorted(byPart);
  }

  /** A virtual child that holds all keys with a leading slash. */
  #slash(): Child {
    return { part: "", path: this.#root, value: undefined, hasChildren: true };
  }

  /** Children from the segment `first` onward, in byte order. */
  *#children(
    path: string,
    prefix: Key,
    first: string,
    odd: readonly Child[],
  ): Generator<Child, undefined> {
    let next = 0;
    for (const child of this.#plain(path, prefix, first)) {
      for (; (odd[next]?.part ?? child.part) < child.part; next += 1) yield odd[next] as Child;
      yield child;
    }
    yield* odd.slice(next);
    return undefined;
  }

  /** Children with escaped names. */
  #odd(path: string, prefix: Key, isRest: boolean): Child[] {
    const found: Child[] = prefix === "" ? [this.#slash()] : [];
    for (const listed of this.#names(path, oddMark)) {
      if (listed.name >= afterOdd) break;
      const part = partOfName(listed.name, prefix === "/", isRest);
      if (part === undefined || (prefix === "" && part === "")) continue;
      found.push({ ...listed, part, path: `${path}/${listed.name}` });
    }
    return found.toSorted(byPart);
  }

  /** Children with unescaped names. */
  *#plain(path: string, prefix: Key, first: string): Generator<Child, undefined> {
    // UTF-16 and UTF-8 order agree, except for characters above the surrogates.
    let group: { readonly start: string; readonly children: Child[] } | undefined;
    for (const listed of this.#names(path, plainStart.exec(first)?.[0] ?? "")) {
      const { name } = listed;
      if (name.startsWith(oddMark)) continue;
      const part = partOfName(name, prefix === "/");
      if (part === undefined || part < first) continue;
      const { value, hasChildren } = listed;
      const child = { part, path: hasChildren ? `${path}/${name}` : "", value, hasChildren };
      if (group !== undefined && !name.startsWith(group.start)) {
        yield* group.children.toSorted(byPart);
        group = undefined;
      }
      if (group !== undefined) {
        group.children.push(child);
        continue;
      }
      const high = part.length === name.length ? -1 : name.search(/[\ud800-\uffff]/);
      if (high === -1) yield child;
      else group = { start: name.slice(0, high), children: [child] };
    }
    if (group !== undefined) yield* group.children.toSorted(byPart);
    return undefined;
  }

  *#names(path: string, from: string): Generator<Listed, undefined> {
    let next = from;
    for (;;) {
      const page = this.#source.list(path === "" ? "/" : path, next, pageSize);
      yield* page;
      const last = page.at(-1);
      if (last === undefined || page.length < pageSize) return undefined;
      next = `${last.name}\0`;
    }
  }
}

function byPart(a: Child, b: Child): number {
  return a.part < b.part ? -1 : 1;
}
