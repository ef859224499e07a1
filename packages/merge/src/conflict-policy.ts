import { jsonObject } from "./canonical-json.ts";
import { addToTally, type Dot, replaceParts, replaceValue } from "./edit.ts";
import { isEmpty, latestByKey, type ReplicatedValue, type Version } from "./replicated-value.ts";
import { compareStamps } from "./stamp.ts";
import { excerpt, partsOf, wholeNumber } from "./typed-data.ts";
import { utf8Bytes } from "./utf8.ts";

/** How concurrent writes from different regions are resolved. */
export type ConflictPolicy = (typeof conflictPolicies)[number];

/** All policies, starting with the default. */
export const conflictPolicies = [
  "lww",
  "fww",
  "siblings",
  "region-priority",
  "application",
  "counter",
  "set",
  "map",
] as const;

/** A conflict policy and its region priorities. */
export interface ConflictRule {
  readonly conflict: ConflictPolicy;
  /**
   * For `region-priority`, regions in descending priority. Unlisted regions come last, ordered by
   * name.
   */
  readonly priority?: readonly string[];
}

/** Whether a string names a policy. */
export function isConflictPolicy(text: unknown): text is ConflictPolicy {
  return (conflictPolicies as readonly unknown[]).includes(text);
}

/** Whether a policy keeps all concurrent values of a node. */
export function keepsSiblings(conflict: ConflictPolicy | undefined): boolean {
  return conflict === "siblings" || conflict === "application";
}

/** Returns the reason `data` is invalid under a policy, or undefined if it is valid. */
export function unfitData(conflict: ConflictPolicy, data: Uint8Array): string | undefined {
  if (conflict === "counter") {
    return wholeNumber(data) === undefined
      ? `a counter must hold an integer, found ${excerpt(data)}`
      : undefined;
  }
  if (conflict !== "set" && conflict !== "map") return undefined;
  const parts = partsOf(conflict, data);
  return typeof parts === "string" ? parts : undefined;
}

/**
 * Returns the reason a write of valid data must be rejected, or undefined if it is allowed. A
 * region's contribution to a counter must remain a safe integer.
 */
export function unfitWrite(
  conflict: ConflictPolicy,
  before: ReplicatedValue | undefined,
  region: string,
  data: Uint8Array,
): string | undefined {
  if (conflict !== "counter" || before === undefined) return undefined;
  const amount = (wholeNumber(data) ?? 0n) - total(before);
  const { sum = 0 } = before.tallies.find((tally) => tally.region === region) ?? {};
  const isExact = [amount, BigInt(sum) + amount].every((part) =>
    Number.isSafeInteger(Number(part)),
  );
  return isExact ? undefined : "counter overflow: one region can add at most 2^53 - 1";
}

/**
 * Returns the state after a region writes `data`, which must be valid under the policy. Counters,
 * sets and maps record only the difference from the previous value, so that concurrent updates from
 * other regions are preserved.
 */
export function writeValue(
  rule: ConflictRule,
  before: ReplicatedValue | undefined,
  dot: Dot,
  data: Uint8Array,
): ReplicatedValue {
  const { conflict } = rule;
  if (conflict === "counter") {
    const now = before === undefined ? 0n : total(before);
    return addToTally(before, dot, Number((wholeNumber(data) ?? now) - now));
  }
  if (conflict !== "set" && conflict !== "map") return replaceValue(before, dot, data);
  const parts = partsOf(conflict, data);
  return replaceParts(before, dot, typeof parts === "string" ? new Map() : parts);
}

/** Converts a value written under last-writer-wins to replicated state. */
export function adoptValue(
  rule: ConflictRule,
  dot: Dot,
  seen: ReadonlyMap<string, number>,
  data: Uint8Array,
): ReplicatedValue {
  const isParted = rule.conflict === "set" || rule.conflict === "map";
  const isFit = isParted && unfitData(rule.conflict, data) === undefined;
  const written = isFit
    ? writeValue(rule, undefined, dot, data)
    : replaceValue(undefined, dot, data);
  return { ...written, seen: new Map([...seen, ...written.seen]) };
}

/** The value that readers of the node see. */
export function shownValue(rule: ConflictRule, state: ReplicatedValue): Uint8Array {
  switch (rule.conflict) {
    case "counter":
      return utf8Bytes(String(total(state)));
    case "set":
      return utf8Bytes(`[${keysOf(state).join(",")}]`);
    case "map":
      return utf8Bytes(jsonObject(fieldsOf(state)));
    case "lww":
    case "fww":
    case "siblings":
    case "region-priority":
    case "application":
      return concurrentValues(rule, state)[0]?.data ?? new Uint8Array(0);
  }
}

/** The node's concurrent values, with the winner first. */
export function concurrentValues(rule: ConflictRule, state: ReplicatedValue): readonly Version[] {
  const values = state.versions.filter(({ key }) => key === "");
  return values.length < 2 ? values : values.toSorted(orderOf(rule));
}

/** The conflict policies under which every value of a zone must be of the type that they name. */
export const typedPolicies: ReadonlySet<string> = new Set(["counter", "set", "map"]);

/** Whether a policy picks one of the concurrent values instead of merging them. */
export function choosesValue({ conflict }: ConflictRule): boolean {
  return !typedPolicies.has(conflict);
}

/** Whether the node appears deleted to readers, because no value survived or a delete won. */
export function isDeleted(rule: ConflictRule, state: ReplicatedValue): boolean {
  if (state.deletions === undefined || !choosesValue(rule)) return isEmpty(state);
  const [won] = contenders(rule, state);
  return won === undefined || state.deletions.includes(won);
}

/** The node's concurrent values and deletes, with the winner first. */
function contenders(rule: ConflictRule, state: ReplicatedValue): readonly Version[] {
  return [...concurrentValues(rule, state), ...(state.deletions ?? [])].sort(orderOf(rule));
}

/**
 * Values and deletes that lost to concurrent ones, each paired with the winner. A sibling never
 * loses to another sibling, nor a delete to another delete.
 */
export function lostValues(
  rule: ConflictRule,
  state: ReplicatedValue,
): readonly (readonly [lost: Version, won: Version])[] {
  const { conflict } = rule;
  if (choosesValue(rule)) {
    const [won, ...others] = contenders(rule, state);
    if (won === undefined) return [];
    const isDelete = (version: Version): boolean => state.deletions?.includes(version) === true;
    const isKept = keepsSiblings(conflict) || isDelete(won);
    const lost = others.filter((version) => !isKept || isDelete(version) !== isDelete(won));
    return lost.map((version) => [version, won]);
  }
  if (conflict !== "map") return [];
  const won = latestByKey(state.versions);
  return state.versions.flatMap((version) => {
    const winner = won.get(version.key);
    const isLost = version.key !== "" && winner !== undefined && winner !== version;
    return isLost && winner.text !== version.text ? [[version, winner] as const] : [];
  });
}

function orderOf({ conflict, priority = [] }: ConflictRule): (a: Version, b: Version) => number {
  if (conflict === "fww") return compareStamps;
  if (conflict !== "region-priority") return (a, b) => compareStamps(b, a);
  const rank = ({ region }: Version): number => {
    const place = priority.indexOf(region);
    return place === -1 ? priority.length : place;
  };
  return (a, b) => rank(a) - rank(b) || (a.region < b.region ? -1 : 1);
}

function keysOf({ versions }: ReplicatedValue): readonly string[] {
  return [...new Set(versions.map(({ key }) => key))].filter((key) => key !== "");
}

function fieldsOf(state: ReplicatedValue): readonly (readonly [string, string])[] {
  const fields: (readonly [string, string])[] = [];
  for (const { key, text } of latestByKey(state.versions).values()) {
    if (key !== "") fields.push([JSON.parse(key) as string, text]);
  }
  return fields;
}

/** The counter's value: all tallies, plus the node's value before it became a counter. */
function total({ versions, tallies }: ReplicatedValue): bigint {
  const latest = latestByKey(versions).get("");
  let sum = latest === undefined ? 0n : (wholeNumber(latest.data) ?? 0n);
  for (const tally of tallies) sum += BigInt(tally.sum) - BigInt(tally.deletedSum);
  return sum;
}
