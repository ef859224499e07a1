import { joinPath } from "@meridian/zones";

/** The node with the addresses of a root's former backends, one on each line. */
export function formerBackendsPath(root: string): string {
  return joinPath(root, "%!backends");
}
