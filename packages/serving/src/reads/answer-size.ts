import type { Tree } from "@meridian/tree";
import type { IChildren, IRequest } from "@meridian/wire";
import type { Refusal } from "../refusal.ts";
import { childrenMax, excerptFor } from "./read-children.ts";
import { inPartsBytesMax } from "./read-result.ts";

/** The heap that a name takes in an answer, apart from its text, and that a Stat takes. */
const nameBytes = 48;
const statBytes = 256;
/** Number of names from which the length of all is estimated. */
const sampledNames = 32;

/** The refusal of a read whose answer has found no memory. */
export const noAnswerMemory: Refusal = {
  code: "OVERLOADED",
  message: "large answers fill this node's memory: try again, or read in smaller pages",
  retryAfterMs: 1_000,
};

/** Estimates the memory for a list or a multi read without making it. A list's data is left out. */
export function expectedBytes(tree: Tree, { children, multiRead }: IRequest): number {
  if (children !== undefined) return listBytes(tree, children);
  let bytes = 0;
  for (const { path, isChildren } of multiRead?.parts ?? []) {
    const { numChildren = 0, dataLength = 0 } = tree.stat(path) ?? {};
    bytes += statBytes + (isChildren ? numChildren * nameBytes : dataLength);
  }
  // The read ends at its limit, where names take about twice their counted size.
  return Math.min(bytes, 2 * inPartsBytesMax);
}

function listBytes(tree: Tree, children: IChildren): number {
  const { path, limit, isWhole, withStats, withData } = children;
  const count = tree.stat(path)?.numChildren ?? 0;
  if (!isWhole) {
    const childBytes = nameBytes + (withStats || withData ? statBytes : 0);
    const excerpt = children.queue && excerptFor(tree, children);
    return Math.min(excerpt?.length ?? count, limit || childrenMax, childrenMax) * childBytes;
  }
  if (count <= sampledNames) return 0;
  const { names = [] } = tree.children(path, { after: "", limit: sampledNames }) ?? {};
  return count * (nameBytes + Math.ceil(names.join("").length / sampledNames));
}
