import { isWithin } from "@meridian/zones";
import type { Operation } from "../command.ts";

/** The last time that the tree took a backend's latest state without the writes that led to it. */
export interface Gap {
  /** The writes were at or below this path. */
  readonly path: string;
  /** A watcher whose position is at or before this log index may have missed them. */
  readonly index: number;
  /** The cluster with the backend. Empty or absent unless this cluster only mirrors the path. */
  readonly origin?: string;
  /** Like `index`, in the log of `origin`. */
  readonly originIndex?: number;
}

/** Prefix of the authority records that hold a gap. The name of a root begins with a slash. */
const mark = "gap:";

/** The operation that records a gap. It replaces the earlier gap at that path. */
export function gapOf({
  path,
  index,
  origin,
  originIndex,
}: Gap): Extract<Operation, { kind: "govern" }> {
  const record = origin ? `${index} ${origin} ${originIndex}` : `${index}`;
  return { kind: "govern", root: mark + path, record, isNewEpoch: false };
}

/** The gap that an authority record holds, if it holds one. */
export function gapIn(root: string, record: string): Gap | undefined {
  if (!root.startsWith(mark)) return undefined;
  const [index, origin, originIndex] = record.split(" ");
  const gap = { path: root.slice(mark.length), index: Number(index) };
  return origin === undefined ? gap : { ...gap, origin, originIndex: Number(originIndex) };
}

/** Whether a gap concerns the watcher of a path or, with `isRecursive`, of its subtree. */
export function isInGap(
  { path }: Pick<Gap, "path">,
  watched: string,
  isRecursive: boolean,
): boolean {
  return isWithin(watched, path) || (isRecursive && isWithin(path, watched));
}

/** The index of a watcher's last gap, in this cluster's log or that of a mirrored one; or -1. */
export function lastGap(
  tree: { readonly authorities: { readonly gaps: readonly Gap[] }; readonly appliedIndex: number },
  watched: string,
  isRecursive: boolean,
  mirrored: string = "",
): number {
  let last = -1;
  for (const gap of tree.authorities.gaps) {
    // A cluster that was restored has a shorter log.
    const isPast = gap.index < tree.appliedIndex;
    if (!isPast || (gap.origin ?? "") !== mirrored || !isInGap(gap, watched, isRecursive)) continue;
    last = Math.max(last, mirrored === "" ? gap.index : (gap.originIndex ?? 0));
  }
  return last;
}
