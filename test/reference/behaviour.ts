/** The table of behaviours, from the one that the recipes ask. */
import { type Behaviour, behaviourOf, type Use, uses, type ZoneKind } from "@meridian/zones";
import { conflictPolicies } from "@meridian/merge";

import { code, type Sections, table } from "./markdown.ts";

const names: Readonly<Record<Use, string>> = {
  "strict-read": "strict read",
  "weak-read": "regional or eventual read",
  watch: "watch, cache",
  write: "create, set, delete, multi",
  "owned-znode": "ephemeral or sequential znode",
  "counter-add": "add to a counter",
  "counter-set": "set a counter",
  set: "change a set",
  map: "change a map",
  lock: "lock",
  election: "election",
  semaphore: "semaphore",
  barrier: "barrier",
  "double-barrier": "double barrier",
  queue: "queue",
  "persistent-node": "persistent znode",
  membership: "membership",
  discovery: "registration of a service",
  "fenced-node": "fenced znode",
};

const kinds: readonly ZoneKind[] = ["strict", "provisional", "regional", "eventual"];

/** The two tables under the default policy, and the cells that another policy changes. */
export function behaviourSections(): Sections {
  return { healthy: tableOf(false), cutOff: tableOf(true), policies: exceptions() };
}

function cellOf(use: Use, kind: ZoneKind, conflict: string, isCutOff: boolean): string {
  const isProvisional = kind === "provisional";
  const zone = { consistency: isProvisional ? "strict" : kind, isProvisional, conflict } as const;
  return textOf(behaviourOf(use, zone, isCutOff));
}

function textOf(behaviour: Behaviour): string {
  if (behaviour.kind !== "refused") return behaviour.kind;
  return behaviour.code.endsWith("_UNAVAILABLE") ? "unavailable" : code(behaviour.code);
}

function tableOf(isCutOff: boolean): string {
  const rowOf = (use: Use) => kinds.map((kind) => cellOf(use, kind, "lww", isCutOff));
  return table(
    ["call", ...kinds],
    uses.map((use) => [names[use], ...rowOf(use)]),
  );
}

function exceptions(): string {
  const rows = kinds.flatMap((kind) => uses.flatMap((use) => exceptionsOf(use, kind)));
  return table(["zone", "call", "policy", "healthy", "cut off"], rows);
}

/** One row for each group of policies under which a call differs from the default in one way. */
function exceptionsOf(use: Use, kind: ZoneKind): readonly (readonly string[])[] {
  const cellsOf = (policy: string) => [false, true].map((it) => cellOf(use, kind, policy, it));
  const groups = new Map<string, string[]>();
  for (const policy of conflictPolicies) {
    const key = cellsOf(policy).join();
    if (key !== cellsOf("lww").join()) groups.set(key, [...(groups.get(key) ?? []), policy]);
  }
  return [...groups].map(([key, policies]) => {
    const others = conflictPolicies.filter((it) => !policies.includes(it));
    const named = policies.length > others.length ? `not ${list(others)}` : list(policies);
    return [kind, names[use], named, ...key.split(",")];
  });
}

function list(policies: readonly string[]): string {
  return policies.map(code).join(", ");
}
