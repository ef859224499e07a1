/** The counts of the baseline as they are checked in, so that a gate need not count them again. */
import { readFileSync, writeFileSync } from "node:fs";
import { hasEarlierRelease } from "../../system/support/earlier-release.ts";
import { measureBaseline } from "../counts/child.ts";
import { type Summary, summaryOf } from "../counts/comparison.ts";
import { type Cost, count } from "../lone/cost.ts";
import { baseline, countBaseline } from "./baseline.ts";
import { countingHash, nodeHash } from "./conditions.ts";

/** The counts of each guard. */
interface Counts {
  readonly counts: readonly Summary[];
  readonly lone: Readonly<Record<string, Cost>>;
}

/** The contents of `record.json`. */
interface Recorded extends Counts {
  /** The hashes of the conditions under which the baseline was counted. */
  readonly node: string;
  readonly counting: string;
}

const file = `${import.meta.dirname}/record.json`;

/** Counts the baseline for each guard, without the record. */
export const counted: { readonly [Guard in keyof Counts]: () => Promise<Counts[Guard]> } = {
  counts: async () => (await measureBaseline([])).map(summaryOf),
  lone: async () => {
    const costs = Object.entries(await countBaseline("lone", count));
    return Object.fromEntries(
      costs.map(([name, { calls, functions, bytes }]) => [name, { calls, functions, bytes }]),
    );
  },
};

/** Returns the baseline's counts: from the record if it fits, and otherwise by counting. */
export async function baselineOf<Guard extends keyof Counts>(guard: Guard): Promise<Counts[Guard]> {
  return recordFits() ? readRecord()[guard] : await counted[guard]();
}

/** Whether `baselineOf` can answer. A shallow clone has only the record. */
export function hasBaseline(): boolean {
  return recordFits() || hasEarlierRelease(baseline);
}

/** Reads the record, whether it fits or not. */
export function readRecord(): Recorded {
  return JSON.parse(readFileSync(file, "utf8")) as Recorded;
}

/** Counts the baseline, and replaces the record. */
export async function writeRecord(): Promise<void> {
  const recorded: Recorded = {
    node: nodeHash(),
    counting: countingHash(baseline),
    counts: await counted.counts(),
    lone: await counted.lone(),
  };
  writeFileSync(file, `${JSON.stringify(recorded, undefined, 2)}\n`);
}

function recordFits(): boolean {
  const { node, counting } = readRecord();
  return node === nodeHash() && counting === countingHash(baseline);
}
