import { joinPath } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";
import type { Znode } from "../nodes/znode.ts";
import { hasValue } from "../values/value.ts";
import type { Depth } from "./key-order.ts";
import { isDeepest, type Key, slashlessName } from "./key-path.ts";
import type { KeyRange } from "./key-range.ts";

/** A key segment and its node. */
type Child = readonly [part: string, node: Znode];

const slashCode = 0x2f;

/**
 * Visits the keys of a range in byte order until `visit` returns false. This differs from tree
 * order: the tree puts `a` and all its descendants before `a-b`, but the key `a-b` sorts between
 * `a` and `a/b`. The tree must not change during the walk.
 */
export function visitKeys(
  nodes: NodeStore,
  root: string,
  range: KeyRange,
  visit: (key: Key, node: Znode) => boolean,
): void {
  const top = nodes.get(root);
  if (top === undefined) return;
  // Keys with a leading slash have an empty first segment, and are stored directly below the root.
  new KeyWalk(nodes, range, visit).walk(nodes.get(joinPath(root, slashlessName)), "", [["", top]]);
}

class KeyWalk {
  readonly #nodes: NodeStore;
  readonly #range: KeyRange;
  readonly #visit: (key: Key, node: Znode) => boolean;

  constructor(nodes: NodeStore, range: KeyRange, visit: (key: Key, node: Znode) => boolean) {
    this.#nodes = nodes;
    this.#range = range;
    this.#visit = visit;
  }

  /**
   * Visits the keys that start with `prefix`, which are stored in `directory`. `waiting` is a stack
   * of children whose descendants sort after some of their later siblings. Returns false to stop
   * the walk.
   */
  walk(directory: Znode | undefined, prefix: Key, waiting: Child[]): boolean {
    if (directory !== undefined && !this.#walkChildren(directory, prefix, waiting)) return false;
    return waiting.toReversed().every((child) => this.#below(child, prefix));
  }

  #walkChildren(directory: Znode, prefix: Key, waiting: Child[]): boolean {
    const { from } = this.#range;
    const depth = { isTop: prefix === "/", isRest: isDeepest(prefix) };
    const rest = from.startsWith(prefix) ? from.slice(prefix.length) : "";
    const [first = ""] = depth.isRest ? [rest] : rest.split("/", 1);
    const isKey = (part: string): boolean => part !== "" || prefix !== "";
    if (!depth.isRest) {
      for (const child of this.#before(directory, depth, first)) {
        if (isKey(child[0])) waiting.push(child);
      }
    }
    return this.#nodes.keyOrder.visit(directory, depth, first, (part, node) => {
      if (!isKey(part)) return true;
      for (let top = waiting.at(-1); top && `${top[0]}/` < part; top = waiting.at(-1)) {
        waiting.pop();
        if (!this.#below(top, prefix)) return false;
      }
      const key = prefix + part;
      if (this.#isPast(key)) return false;
      if (hasValue(node) && key >= from && !this.#visit(key, node)) return false;
      if (node.numChildren > 0 && !depth.isRest) waiting.push([part, node]);
      return true;
    });
  }

  #below([part, node]: Child, prefix: Key): boolean {
    const { from } = this.#range;
    const next = `${prefix}${part}/`;
    if (this.#isPast(next)) return false;
    return (next < from && !from.startsWith(next)) || this.walk(node, next, []);
  }

  #isPast(key: Key): boolean {
    const { to } = this.#range;
    return to !== undefined && key >= to;
  }

  /** Children that sort before `first` but whose descendants sort after it. */
  #before(directory: Znode, depth: Depth, first: string): readonly Child[] {
    const found: Child[] = [];
    for (let length = 0; length < first.length; length += 1) {
      // A key sorts between a name and its descendants only if its next byte is below "/".
      if (first.charCodeAt(length) >= slashCode) continue;
      const part = first.slice(0, length);
      let next: Child | undefined;
      this.#nodes.keyOrder.visit(directory, depth, part, (...child) => !(next = child));
      if (next?.[0].startsWith(part) !== true) break;
      // No child lies between `part` and this child, so skip the prefix that it shares with
      // `first`.
      const [name] = next;
      while (length < first.length && name[length] === first[length]) length += 1;
      if (length === name.length && first.charCodeAt(length) < slashCode) found.push(next);
    }
    return found;
  }
}
