import type { KeptNodes } from "../kept-nodes.ts";
import type { LinkContext } from "./link-context.ts";

/**
 * Judges a path outside a backend's scope. If the root's first backend has a value there, this one
 * cannot stand in for it: Consul, for one, has no key for an etcd key without a leading slash.
 */
export function doubtOutside(
  { root, regionLog }: LinkContext,
  kept: KeptNodes,
  path: string,
): void {
  const [first] = root.plan.backends;
  if (first?.holds(path) !== true) return;
  const isMissing = regionLog.tree.values.get(path) !== undefined;
  kept.doubt(
    path,
    isMissing ? `is in ${first.name}, but this backend has no key for it` : undefined,
  );
}
