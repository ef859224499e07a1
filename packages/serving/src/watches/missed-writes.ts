import { parentOf, type Transaction, type Tree } from "@meridian/tree";
import type { RegisteredWatch } from "./registered-watch.ts";
import { isRecursive } from "./watch-events.ts";

/**
 * Returns a test for the watches that may miss an event because a transaction skips writes.
 * `tree` has applied the transaction.
 */
export function missedBy(
  { changes, index, origin }: Transaction,
  tree: Tree,
): (watch: RegisteredWatch) => boolean {
  const skipped = new Set(changes.flatMap(({ path, skipsWrites }) => (skipsWrites ? path : [])));
  const created = new Set(changes.flatMap(({ path, kind }) => (kind === "created" ? path : [])));
  const above = new Set<string>();
  for (let path of skipped) for (; !above.has(path); path = parentOf(path)) above.add(path);
  const wasAbsent = (path: string): boolean => created.has(path) || tree.stat(path) === undefined;
  return ({ path: watched, kind, seen }) => {
    // The watcher has seen the state of this copy, or its watch ends for a copy that is newer.
    if (index === 0 && seen?.awaited.has(origin) === true) return false;
    // A node that did not exist may have come and gone below its nearest ancestor.
    let path = watched;
    while (path !== "/" && !skipped.has(path) && wasAbsent(path)) path = parentOf(path);
    return skipped.has(path) || (isRecursive(kind) && above.has(watched));
  };
}
