import type { Meridian } from "@meridian/client";
import { type Snapshot, type SourceEvent, startOf } from "@meridian/connectors";

import { parentOf } from "@meridian/tree";
import { isInternal, readRecord } from "./record.ts";
import { type Move, sourceEvents } from "./move.ts";
import { refusePartial } from "./partial-source.ts";
import { digestOf, TargetCopy } from "./target-copy.ts";

/** A path where the target differs from the source. */
interface Difference {
  readonly path: string;
  readonly what: "differs" | "missing" | "only here";
}

/** Outcome of a comparison. */
export interface Compared {
  /** Number of non-ephemeral nodes in the source. */
  readonly nodes: number;
  readonly differences: readonly Difference[];
}

/** How long the target may lag before a mismatch counts as a difference. */
const lagMsMax = 10_000;

/**
 * Compares a source with its target while both are being written. A node matches if the target
 * shows any value that the source has had since the comparison began. With `isBackend`, the region
 * maintains the target, so every target node must come from the source.
 */
export async function compare(
  meridian: Meridian,
  move: Move,
  signal: AbortSignal,
  isBackend: boolean,
): Promise<Compared> {
  const stored = await readRecord(meridian, move.to);
  await using target = await TargetCopy.watch(meridian, move.to);
  const start = startOf(move.source, move.to);
  const source = new Map<string, string>();
  /** Mismatched nodes, with every value seen at the source. An undefined value means absent. */
  const suspects = new Map<string, Set<string | undefined>>();
  const isSame = (path: string): boolean => {
    const digest = target.nodes.get(path)?.digest;
    const isEmpty = digest === undefined && target.nodes.has(path);
    const values = suspects.get(path) ?? new Set([source.get(path)]);
    return values.has(digest) || (isEmpty && values.has(emptyDigest));
  };
  const isCounted = (path: string): boolean => {
    const node = target.nodes.get(path);
    if (node === undefined || node.isEphemeral || isInternal(path)) return false;
    if (move.source.kind !== "zookeeper")
      return node.digest !== undefined && path.startsWith(start);
    return source.has(parentOf(path)) && (isBackend || node.czxid > (stored?.czxid ?? Infinity));
  };
  const takeSnapshot = (snapshot: Snapshot): void => {
    if (!isBackend) refusePartial(snapshot, move.to, "nothing was compared");
    takeAll(source, snapshot);
    for (const path of source.keys()) {
      if (!isSame(path)) suspects.set(path, new Set([source.get(path)]));
    }
    for (const path of target.nodes.keys()) {
      if (!source.has(path) && isCounted(path)) suspects.set(path, new Set([undefined]));
    }
  };
  let untilMs = 0;
  for await (const event of sourceEvents(move, signal)) {
    if (event.kind === "whole") {
      takeSnapshot(event);
      untilMs = Date.now() + lagMsMax;
    } else if (event.kind === "changes") {
      takeAll(source, event);
      for (const path of [...event.gone, ...event.nodes.map((node) => node.path)]) {
        suspects.get(path)?.add(source.get(path));
      }
    }
    for (const path of suspects.keys()) if (isSame(path)) suspects.delete(path);
    if (suspects.size === 0 || Date.now() > untilMs) break;
  }
  const differences = [...suspects.keys()].toSorted().map((path): Difference => {
    if (!source.has(path)) return { path, what: "only here" };
    return { path, what: target.nodes.has(path) ? "differs" : "missing" };
  });
  return { nodes: source.size, differences };
}

/** Counts a backend's non-ephemeral nodes, limited to those the caller may read in the region. */
export async function countNodes(
  meridian: Meridian,
  { source, to, answerMsMax }: Pick<Move, "source" | "to" | "answerMsMax">,
): Promise<number> {
  await using target = await TargetCopy.watch(meridian, to, false, answerMsMax);
  const start = startOf(source, to);
  return [...target.nodes].filter(([path, { digest, isEphemeral }]) => {
    if (isEphemeral || isInternal(path)) return false;
    return source.kind === "zookeeper" || (digest !== undefined && path.startsWith(start));
  }).length;
}

const emptyDigest = digestOf(new Uint8Array(0));

function takeAll(source: Map<string, string>, event: Exclude<SourceEvent, { kind: "current" }>) {
  if (event.kind === "changes") for (const path of event.gone) source.delete(path);
  for (const { path, data, ephemeral } of event.nodes) {
    if (ephemeral === true) source.delete(path);
    else source.set(path, digestOf(data));
  }
}
