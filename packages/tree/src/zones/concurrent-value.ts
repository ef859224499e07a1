import {
  adoptValue,
  concurrentValues,
  type ConflictRule,
  type Dot,
  isSameBytes,
  keepsSiblings,
  lostValues,
  type ReplicatedValue,
  utf8Bytes,
  type Version,
} from "@meridian/merge";
import type { Change, Stamp } from "../change.ts";
import { type Loss, lossId, type LossReason } from "./journal.ts";

const noVector: ReadonlyMap<string, number> = new Map();

/** The known state of a value or tombstone in an eventual zone, taken from a node or a change. */
export interface Register {
  readonly path: string;
  readonly data: Uint8Array;
  readonly stamp: Stamp;
  readonly vector: ReadonlyMap<string, number> | undefined;
  readonly merged: ReplicatedValue | undefined;
  readonly isDeleted: boolean;
}

/** Converts a change in an eventual zone to a register. Returns undefined if no client wrote it. */
export function registerOf({
  kind,
  path,
  data,
  stat,
  stamp,
  merged,
}: Change): Register | undefined {
  if (stamp === undefined) return undefined;
  return { path, data, stamp, vector: stat.vector, merged, isDeleted: kind === "deleted" };
}

/** The replicated value of a register, for policies that need more than the latest write. */
export function stateOf(register: Register, rule: ConflictRule): ReplicatedValue {
  const { merged, stamp, vector = noVector, data, isDeleted } = register;
  if (merged !== undefined) return merged;
  if (isDeleted) return { seen: vector, latest: stamp, versions: [], tallies: [] };
  const dot: Dot = { ...stamp, count: vector.get(stamp.region) ?? 0 };
  return adoptValue(rule, dot, vector, data);
}

/**
 * Returns the journal entry for a value or deletion that lost to another register. Returns
 * undefined if the winning client had seen it, or if both result in the same value.
 */
export function lossOf(lost: Register, won: Register): Loss | undefined {
  const { path, data, stamp, vector, isDeleted } = lost;
  const count = vector?.get(stamp.region) ?? 0;
  if ((won.vector?.get(stamp.region) ?? 0) >= count) return undefined;
  if (isDeleted === won.isDeleted && isSameBytes(won.data, data)) return undefined;
  const reason = won.isDeleted ? "deletion" : "later write";
  const id = lossId(path, stamp.region, count);
  return {
    id,
    path,
    data,
    stamp,
    reason,
    lostTo: won.stamp,
    ...(isDeleted && { isDeletion: true }),
  };
}

/** Returns the values and deletions in a replicated state that lost to concurrent ones. */
export function lossesIn(path: string, rule: ConflictRule, state: ReplicatedValue): Loss[] {
  const { conflict } = rule;
  const { versions, deletions = [] } = state;
  if (versions.length + deletions.length < 2) return [];
  const reason: LossReason =
    conflict === "fww"
      ? "earlier write"
      : conflict === "region-priority"
        ? "region priority"
        : "later write";
  return lostValues(rule, state).map(([lost, won]) => {
    const loss = lossFrom(path, lost, won, deletions.includes(won) ? "deletion" : reason);
    return deletions.includes(lost) ? { ...loss, isDeletion: true } : loss;
  });
}

/** Returns the concurrent values that a client's write replaces. */
export function lossesBy(
  path: string,
  rule: ConflictRule,
  before: ReplicatedValue,
  after: ReplicatedValue,
): Loss[] {
  if (!keepsSiblings(rule.conflict)) return [];
  const values = concurrentValues(rule, before);
  if (values.length < 2) return [];
  const [won] = after.versions;
  return values
    .filter(({ data }) => won === undefined || !isSameBytes(data, won.data))
    .map((lost) => lossFrom(path, lost, won ?? { ...lost, ...after.latest }, "resolved"));
}

function lossFrom(path: string, lost: Version, won: Version, reason: LossReason): Loss {
  const { region, count, ms, counter, key, text } = lost;
  return {
    id: lossId(`${path} ${key}`, region, count),
    path,
    data: key === "" ? lost.data : utf8Bytes(`{${key}:${text}}`),
    stamp: { ms, counter, region },
    reason,
    lostTo: { ms: won.ms, counter: won.counter, region: won.region },
  };
}
