import { utf8Text } from "@meridian/merge";
import { isWithin, parentOf } from "@meridian/zones";
import type { Change } from "../change.ts";

/**
 * Name of the node that marks its parent as the root of a key-value store. The mark is replicated,
 * so every member keeps the versions there, even while it replays its log.
 */
export const storeMark = "%!members";

/** Name of the node below a store's root that holds the log index of its last compaction. */
export const compactionMark = "%!compacted";

/** Name of the node below a root that has the store's users and roles. No key maps to it. */
export const accountsName = "%!accounts";

/** The compaction of a store that a change records, if it records one. */
export function compactionIn({
  path,
  data,
}: Change): { readonly root: string; readonly index: number } | undefined {
  if (!path.endsWith(`/${compactionMark}`)) return undefined;
  return { root: parentOf(path), index: Number(utf8Text(data)) || 0 };
}

const markEnd = `/${storeMark}`;
/** Maximum number of roots. Each write checks all of them. */
const markedMax = 64;

/** The subtrees for which the history also retains the values that changes replace. */
export class VersionedRoots {
  /** Whether this server honours the store marks below a path. */
  heeds: (root: string) => boolean = () => true;
  /** Maps each root to whether a reader on this server has requested it. */
  readonly #roots = new Map<string, boolean>();

  get isEmpty(): boolean {
    return this.#roots.size === 0;
  }

  get roots(): readonly string[] {
    return [...this.#roots.keys()];
  }

  /** Whether versions are kept anywhere. */
  get isInUse(): boolean {
    return [...this.#roots].some(([root, isAsked]) => isAsked || this.heeds(root));
  }

  /** Starts keeping versions at and below a path. */
  add(root: string): void {
    this.#roots.set(root, true);
  }

  /** Checks whether a new node is a store mark. Call this for each node added to the tree. */
  notice(path: string): void {
    if (!path.endsWith(markEnd) || this.#roots.size >= markedMax) return;
    const root = parentOf(path);
    if (!this.#roots.has(root)) this.#roots.set(root, false);
  }

  /** Whether a path is in a key-value store, regardless of which cluster owns the store. */
  isInStore(path: string): boolean {
    if (this.#roots.size === 0) return false;
    for (const root of this.#roots.keys()) if (isWithin(path, root)) return true;
    return false;
  }

  covers(path: string): boolean {
    if (this.#roots.size === 0) return false;
    for (const [root, isAsked] of this.#roots) {
      if (isWithin(path, root) && (isAsked || this.heeds(root))) return true;
    }
    return false;
  }
}
