import { isTenant, type Tree } from "@meridian/tree";
import type { Encodable, IBackendStatus } from "@meridian/wire";
import { refuseVerb } from "./visibility.ts";

type Report = Encodable<IBackendStatus>;

const hidden = "a znode that you may not read";

/** The status of backends, without the names in those whose roots a caller may not read in full. */
export function shownBackends<Backend extends Report>(
  tree: Tree,
  identities: readonly string[],
  backends: readonly Backend[],
): readonly Backend[] {
  return backends.map((backend) => {
    const { root = "/" } = backend;
    // A node that speaks plain text has no identity, and no rule binds it.
    const refusal =
      tree.stores.guard?.refuseBelow(identities, root) ??
      (isTenant(identities) ? refuseVerb(tree, identities, "read", root) : undefined);
    return refusal === undefined ? backend : backendWithoutNames(backend);
  });
}

/** A backend's status with its root in place of each znode. A text ends at the first name. */
export function backendWithoutNames<Backend extends Report>(backend: Backend): Backend {
  const { root = "/", reason = "", obstacle = "", kept = [] } = backend;
  const cut = (text: string): string => {
    const at = ` ${text}`.indexOf(root === "/" ? " /" : ` ${root}/`);
    return at === -1 ? text : text.slice(0, at) + hidden;
  };
  return {
    ...backend,
    reason: cut(reason),
    obstacle: cut(obstacle),
    kept: kept.map(() => ({ path: root, reason: `has ${hidden}` })),
    flagged: [],
  };
}
