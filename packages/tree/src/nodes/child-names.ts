import { joinPath, nameOf } from "@meridian/zones";
import type { LeafIndex } from "../recipes/leaf-index.ts";
import type { Znode } from "./znode.ts";

/** Selects a page of children. */
export interface ChildrenPage {
  /** Lists only the names after this one, which need not exist. */
  readonly after?: string;
  readonly limit?: number;
  /** Whether to leave out the children that have children. */
  readonly onlyLeaves?: boolean;
}

/** A page of child names, and whether more follow. */
export interface NamesPage {
  readonly names: readonly string[];
  readonly more: boolean;
}

/** Returns one page of a node's child names. */
export function pageOfNames(node: Znode, page: ChildrenPage, leaves: LeafIndex): NamesPage {
  const { after = "", limit = Infinity } = page;
  const names: string[] = [];
  const from = after === "" ? undefined : joinPath(node.path, after);
  const children = page.onlyLeaves === true ? leaves.below(node) : node.children;
  const atEnd = children?.visit(from, (child) => {
    if (child.path === from) return true;
    if (names.length >= limit) return false;
    names.push(nameOf(child.path));
    return true;
  });
  return { names, more: atEnd === false };
}

/** Returns a node's child names as of the time of the call. The strings are created lazily. */
export function allNames(node: Znode | undefined): Iterable<string> {
  const groups = node?.children?.copy() ?? [];
  return {
    *[Symbol.iterator]() {
      for (const group of groups) for (const { path } of group) yield nameOf(path);
    },
  };
}
