import { withExcerpt } from "@meridian/merge";
import { type Tree, UnreadableValueError } from "@meridian/tree";
import type { IRequest } from "@meridian/wire";

/**
 * Turns the write of a `Part` into that of the whole value, which every rule then judges as usual.
 * If this node has another version, or the value has no excerpts, the request stays as it is. Its
 * version matches no znode, so the log refuses it, or has the result of an earlier attempt.
 */
export function wholeWrite(tree: Tree, request: IRequest): IRequest {
  const { set, part } = request;
  if (set === undefined || part === undefined) return request;
  const data = dataAt(tree, set.path, part.version);
  const whole = data && withExcerpt(data, part.name, set.data);
  return whole ? { ...request, set: { ...set, data: whole, version: part.version } } : request;
}

/** A damaged value counts as changed. The client reads it again, and so learns of the damage. */
function dataAt(tree: Tree, path: string, version: number): Uint8Array | undefined {
  const pending = tree.provisionalNode(path)?.node;
  if ((pending?.stat ?? tree.stat(path))?.version !== version) return undefined;
  try {
    return (pending ?? tree.read(path))?.data;
  } catch (error) {
    if (error instanceof UnreadableValueError) return undefined;
    throw error;
  }
}
