import type { ConflictPolicy } from "./conflict-policy.ts";
import { partsOf, wholeNumber } from "./typed-data.ts";
import { jsonObject } from "./canonical-json.ts";
import { isSameBytes, utf8Bytes } from "./utf8.ts";

/** The inputs of a three-way merge: a late write, its base value and the current value. */
export interface Divergence {
  /** The value that the late write was based on. Empty if there was none. */
  readonly base: Uint8Array;
  readonly own: Uint8Array;
  readonly ownMs: number;
  /** The current value. */
  readonly other: Uint8Array;
  readonly otherMs: number;
}

/** The result of merging a late write with the current value. */
export interface LateMerge {
  /** The merged value. */
  readonly data: Uint8Array;
  /** The part of the late write that lost to a newer current value. */
  readonly lost?: Uint8Array;
  /** The part of the current value that the late write overwrote. */
  readonly replaced?: Uint8Array;
}

/**
 * Merges a late write into a node that one cluster owns. Under `lww` the newer write wins;
 * counters, sets and maps apply the write's delta. Returns undefined to keep the current value.
 */
export function mergeLate(conflict: ConflictPolicy, late: Divergence): LateMerge | undefined {
  const { base, own, ownMs, other, otherMs } = late;
  switch (conflict) {
    case "counter": {
      const [from, to, now] = [base, own, other].map(wholeNumber);
      if (from === undefined || to === undefined || now === undefined) return undefined;
      return { data: utf8Bytes(String(now + to - from)) };
    }
    case "set":
    case "map":
      return mergeParts(conflict, late);
    case "lww":
      // The base is still current, as when an earlier write from the same region was merged.
      if (isSameBytes(base, other)) return { data: own };
      return ownMs > otherMs ? { data: own, replaced: other } : undefined;
    case "fww":
    case "siblings":
    case "region-priority":
    case "application":
      return undefined;
  }
}

type Parts = ReadonlyMap<string, string>;

/**
 * Applies the additions, updates and removals of a late write. If both sides changed a field, the
 * newer value wins, and an update wins over a removal.
 */
function mergeParts(conflict: "set" | "map", late: Divergence): LateMerge | undefined {
  const [from, to, now] = [late.base, late.own, late.other].map((data) => partsOf(conflict, data));
  if (!(from instanceof Map) || !(to instanceof Map) || !(now instanceof Map)) return undefined;
  const sides = [from, to, now] as readonly Parts[] as readonly [Parts, Parts, Parts];
  const { parts, lost, replaced } = joined(sides, late.ownMs > late.otherMs);
  if (conflict === "set") return { data: utf8Bytes(`[${[...parts.keys()].sort().join(",")}]`) };
  return {
    data: bytesOf(parts),
    ...(lost.size > 0 && { lost: bytesOf(lost) }),
    ...(replaced.size > 0 && { replaced: bytesOf(replaced) }),
  };
}

/** Merges the parts of both sides, and collects the losing values of each. */
function joined([from, to, now]: readonly [Parts, Parts, Parts], isLater: boolean) {
  const parts = new Map(now);
  const lost = new Map<string, string>();
  const replaced = new Map<string, string>();
  for (const key of new Set([...from.keys(), ...to.keys()])) {
    const before = from.get(key);
    const own = to.get(key);
    const other = now.get(key);
    if (own === before || own === other) continue;
    const isContested = other !== before && other !== undefined;
    if (own === undefined) {
      if (!isContested) parts.delete(key);
    } else if (isContested && !isLater) lost.set(key, own);
    else {
      parts.set(key, own);
      if (isContested) replaced.set(key, other);
    }
  }
  return { parts, lost, replaced };
}

function bytesOf(fields: Parts): Uint8Array {
  return utf8Bytes(jsonObject([...fields].map(([key, text]) => [JSON.parse(key) as string, text])));
}
