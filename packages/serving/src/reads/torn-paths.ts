import { validatePath } from "@meridian/tree";
import type { IRequest } from "@meridian/wire";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";

/**
 * Refuses to show paths that mix two states, because a large copy of another cluster is being
 * applied part by part. With `isDeep`, the paths below them count too.
 */
export function refuseTorn(
  { tree, place }: Pick<ServingNode, "tree" | "place">,
  paths: readonly string[],
  isDeep: boolean,
  test: "tornAt" | "mixedAt" = "tornAt",
): Refusal | undefined {
  for (const path of paths) {
    const origin = tree.copies[test](path, isDeep);
    if (origin === undefined) continue;
    const message =
      `${place.node} has only part of a resync of ${origin}: ` +
      `read ${path} in another region, or retry when the resync has ended`;
    return { code: "STALE", message, hint: origin };
  }
  return undefined;
}

/** Refuses a read of `path` that would mix two states, of a copy or of a store's content. */
export function refuseTornRead(
  member: ServingNode,
  { multiRead, descendants }: IRequest,
  path: string,
): Refusal | undefined {
  const parts = (multiRead?.parts ?? []).map((part) => part.path);
  const paths = [path, ...parts.filter((each) => validatePath(each) === undefined)];
  for (const each of paths) {
    const { name } = member.tree.stores.switchingAt(each, descendants !== undefined) ?? {};
    if (name) return { code: "STALE", message: `store ${name} is getting new content: try again` };
  }
  return refuseTorn(member, paths, descendants !== undefined);
}
