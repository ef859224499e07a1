import type { Done, Update } from "@meridian/client";
import { conflictPolicies } from "@meridian/merge";
import {
  type Behaviour,
  behaviourOf,
  kindOf,
  type Use,
  uses,
  type ZoneRules,
} from "@meridian/zones";
import type { Ended } from "../platform/client-process.ts";

/** Every combination of a kind of zone and a conflict policy that it can have. */
export const allRules: readonly ZoneRules[] = [
  { consistency: "strict", isProvisional: false, conflict: "lww" },
  { consistency: "regional", isProvisional: false, conflict: "lww" },
  ...conflictPolicies.flatMap((conflict): ZoneRules[] => [
    { consistency: "strict", isProvisional: true, conflict },
    { consistency: "eventual", isProvisional: false, conflict },
  ]),
];

/** The name of a cell. Policies under which a use behaves differently have cells of their own. */
export function cellOf(use: Use, rules: ZoneRules, isCutOff: boolean): string {
  const behaviour = behaviourOf(use, rules, isCutOff);
  const result = behaviour.kind === "refused" ? behaviour.code : behaviour.kind;
  return `cell: ${use}, ${kindOf(rules)}, ${isCutOff ? "cut off" : "healthy"}: ${result}`;
}

/** The cells of one use in one zone. */
export function cellsOf(use: Use, rules: ZoneRules): readonly string[] {
  return [false, true].map((isCutOff) => cellOf(use, rules, isCutOff));
}

/** The names of all cells of the table. */
export const allCells: readonly string[] = [
  ...new Set(uses.flatMap((use) => allRules.flatMap((rules) => cellsOf(use, rules)))),
];

/** The longest time that counts as "at once". The manual promises 2 s, plus a round trip. */
export const atOnceMs = 2_500;

/** How a call has ended. */
export interface Answered {
  readonly ended: Ended<unknown>;
  readonly tookMs: number;
}

/** What a result says about itself, in its receipt or as an update. Undefined if it has neither. */
export function isProvisional(result: unknown): boolean | undefined {
  const { receipt, kind } = (result ?? {}) as Partial<Done & Update>;
  return kind === undefined ? receipt?.provisional : kind === "provisional";
}

/** Says how an answer differs from its cell, or returns undefined if it agrees. */
export function differenceOf(behaviour: Behaviour, answered: Answered): string | undefined {
  const { ended, tookMs } = answered;
  if (behaviour.kind === "waits") return ended.kind === "ok" ? "succeeds" : undefined;
  if (ended.kind === "unknown") return "ends as UNKNOWN";
  if (behaviour.kind === "refused") {
    if (ended.kind === "ok") return "succeeds";
    if (ended.code !== behaviour.code) return `fails with ${ended.code}`;
    return tookMs > atOnceMs ? "is refused late" : undefined;
  }
  if (ended.kind === "failed") return `fails with ${ended.code}`;
  return misstatementOf(behaviour, ended.value);
}

/** Says how the result of a successful call describes itself wrongly, if it does. */
function misstatementOf(behaviour: Behaviour, result: unknown): string | undefined {
  const { kind = behaviour.kind } = (result ?? {}) as Partial<Update>;
  if (kind !== behaviour.kind) return `is called ${kind}`;
  const isCalledSo = isProvisional(result);
  // A stale read may show its region's provisional writes, or not.
  if (isCalledSo === undefined || behaviour.kind === "stale") return undefined;
  if (isCalledSo === (behaviour.kind === "provisional")) return undefined;
  return isCalledSo ? "is provisional" : "is not called provisional";
}
