import type { Document, Node } from "yaml";

import { depthMax } from "../text/json.ts";
import { yaml } from "./yaml.ts";

/** The library searches all earlier aliases for each one. */
const aliasesMax = 5_000;

/** What is wrong at an offset of the text. */
export interface Fault {
  readonly offset: number;
  readonly message: string;
}

/**
 * Checks the keys and aliases of a document in one pass. The library would compare each key with
 * all others, and would follow an alias without end.
 */
export function referenceFaults(document: Document): readonly Fault[] {
  const { isAlias, isCollection, isNode, isPair, isScalar } = yaml();
  const faults: Fault[] = [];
  const note = (node: Node, message: string): number => {
    faults.push({ offset: node.range?.[0] ?? 0, message });
    return 0;
  };
  /** The levels of each anchor's value. It is undefined until the value has ended. */
  const anchors = new Map<string, { levels?: number }>();
  let aliases = 0;

  const levelsOfAlias = (alias: Node, name: string, depth: number): number => {
    if ((aliases += 1) === aliasesMax + 1) note(alias, `more than ${aliasesMax} aliases`);
    const anchor = anchors.get(name);
    if (anchor === undefined)
      return note(alias, `*${name} is an undefined alias; put text that begins with * in quotes`);
    if (anchor.levels === undefined) return note(alias, `*${name} is inside its own value`);
    if (depth + anchor.levels <= depthMax) return anchor.levels;
    return note(alias, `nested more than ${depthMax} levels deep`);
  };

  const levelsOfItems = (items: readonly unknown[], depth: number): number => {
    const keys = new Set<unknown>();
    let most = 0;
    for (const item of items) {
      if (isPair(item) && isScalar(item.key)) {
        if (keys.has(item.key.value)) note(item.key, "duplicate key");
        keys.add(item.key.value);
      }
      for (const part of isPair(item) ? [item.key, item.value] : [item])
        most = Math.max(most, levelsOf(part, depth));
    }
    return most;
  };

  const levelsOf = (node: unknown, depth: number): number => {
    if (isAlias(node)) return levelsOfAlias(node, node.source, depth);
    if (!isNode(node)) return 0;
    const anchor: { levels?: number } = {};
    if (node.anchor !== undefined) anchors.set(node.anchor, anchor);
    anchor.levels = isCollection(node) ? 1 + levelsOfItems(node.items, depth + 1) : 0;
    return anchor.levels;
  };

  levelsOf(document.contents, 0);
  return faults;
}
