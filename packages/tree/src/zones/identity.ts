import { utf8Text } from "@meridian/merge";

/**
 * The node that holds the platform's random identity. The cluster that keeps the tables creates it
 * once; mirrors and backups carry it like any other.
 */
export const identityPath = "/meridian/identity";

/** The identity of the platform that a tree belongs to; "" while the tree does not have it. */
export function platformOf(tree: {
  get(path: string): { readonly data: Uint8Array } | undefined;
}): string {
  const node = tree.get(identityPath);
  const text = node === undefined ? "" : utf8Text(node.data);
  // Earlier releases let clients write here, and the identity travels in headers.
  return /^[\w-]{1,64}$/u.test(text) ? text : "";
}
