import type { ZoneRules } from "@meridian/zones";
import { type Chance, oneOf } from "../platform/shape.ts";
import { allRules, cellsOf } from "./cells.ts";
import { conflictWorkloads } from "./conflict-work.ts";
import { counterWorkload } from "./counter-work.ts";
import { entityWorkloads } from "./entity-work.ts";
import { holderWorkloads } from "./holder-work.ts";
import { partsWorkloads } from "./parts-work.ts";
import { presenceWorkloads } from "./presence-work.ts";
import { queueWorkloads } from "./queue-work.ts";
import { readWorkloads } from "./read-work.ts";
import type { Workload } from "./work.ts";
import { writeWorkloads } from "./write-work.ts";

/** Everything that applications do. */
export const workloads: readonly Workload[] = [
  ...writeWorkloads,
  ...readWorkloads,
  counterWorkload,
  ...partsWorkloads,
  ...conflictWorkloads,
  ...holderWorkloads,
  ...queueWorkloads,
  ...presenceWorkloads,
  ...entityWorkloads,
];

/** A workload, and zones for which the table says the same about it. */
interface Pairing {
  readonly workload: Workload;
  readonly alike: readonly ZoneRules[];
}

const pairings: readonly Pairing[] = workloads.flatMap((workload) => {
  const classes = new Map<string, ZoneRules[]>();
  for (const rules of allRules.filter((each) => workload.suits?.(each) ?? true)) {
    const cells = workload.uses.flatMap((use) => cellsOf(use, rules));
    const key = [rules.consistency, rules.isProvisional, ...cells].join();
    classes.set(key, [...(classes.get(key) ?? []), rules]);
  }
  return [...classes.values()].map((alike) => ({ workload, alike }));
});

/** Any this many consecutive seeds try every workload in every kind of zone. */
export const lapSeeds = 25;

/** The workloads of a seed, each with its zone. */
export function planOf(
  seed: number,
  chance: Chance,
): readonly { readonly workload: Workload; readonly rules: ZoneRules }[] {
  return pairings
    .filter((_, place) => place % lapSeeds === seed % lapSeeds)
    .map(({ workload, alike }) => ({ workload, rules: oneOf(chance, alike) }));
}
