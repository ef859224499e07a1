import { type Encodable, hasCode, type IChildren, type INode } from "@meridian/wire";
import type { Answer } from "./recipe-call.ts";

/** The children of a node. Each has its name in `path`. */
interface Listing {
  readonly children: readonly INode[];
  /** The answer with the first page. Undefined if the node does not exist. */
  readonly first: Answer | undefined;
}

/** Reads all children of a node, page by page. A node that does not exist has none. */
export async function listChildren(
  read: (operation: { readonly children: Encodable<IChildren> }) => Promise<Answer>,
  asked: Encodable<IChildren>,
): Promise<Listing> {
  let children: readonly INode[] = [];
  let first: Answer | undefined;
  try {
    for (let isMore = true; isMore;) {
      // oxlint-disable-next-line no-await-in-loop -- each page begins after the last
      const page = await read({ children: { ...asked, after: children.at(-1)?.path ?? "" } });
      first ??= page;
      children = children.concat(page.response.children?.children ?? []);
      isMore = page.response.children?.more === true;
    }
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return { children: [], first: undefined };
    throw error;
  }
  return { children, first };
}
