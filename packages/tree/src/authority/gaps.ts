import { isWithin } from "@meridian/zones";
import type { Operation } from "../command.ts";

/** The last time that the tree took a backend's latest state without the writes that led to it. */
export interface Gap {
  /** The writes were at or below this path. */
  readonly path: string;
  /** A watcher whose position is at or before this log index may have missed them. */
  readonly index: number;
}

/** Prefix of the authority records that hold a gap. The name of a root begins with a slash. */
const mark = "gap:";

/** The operation that records a gap. It replaces the earlier gap at that path. */
export function gapOf({ path, index }: Gap): Operation {
  return { kind: "govern", root: mark + path, record: `${index}`, isNewEpoch: false };
}

/** The gap that an authority record holds, if it holds one. */
export function gapIn(root: string, record: string): Gap | undefined {
  return root.startsWith(mark)
    ? { path: root.slice(mark.length), index: Number(record) }
    : undefined;
}

/** Whether a gap concerns the watcher of a path or, with `isRecursive`, of its subtree. */
export function isInGap(
  { path }: Pick<Gap, "path">,
  watched: string,
  isRecursive: boolean,
): boolean {
  return isWithin(watched, path) || (isRecursive && isWithin(path, watched));
}

/** The index of the last gap that concerns a watcher; -1 if there is none. */
export function lastGap(
  tree: { readonly authorities: { readonly gaps: readonly Gap[] }; readonly appliedIndex: number },
  watched: string,
  isRecursive: boolean,
): number {
  let last = -1;
  for (const gap of tree.authorities.gaps) {
    // A cluster that was restored has a shorter log.
    const isPast = gap.index < tree.appliedIndex;
    if (isPast && isInGap(gap, watched, isRecursive)) last = Math.max(last, gap.index);
  }
  return last;
}
