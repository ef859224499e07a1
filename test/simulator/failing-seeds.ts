import { execFileSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { appendFileSync, readFileSync } from "node:fs";
import { Fleet, type FleetOptions } from "./fleet.ts";
import type { Failure } from "./scenario.ts";

/** The checked-in list: a heading, and then one seed a line. */
export const failingSeedsFile: string = `${import.meta.dirname}/failing-seeds.tsv`;

/** A seed that has failed. */
export interface KeptSeed {
  readonly scenario: string;
  readonly seed: number;
  /** The commit of the sources, followed by `+` if they had uncommitted changes. */
  readonly commit: string;
  readonly failure: string;
}

/** Where seeds are kept, and how they are run. */
export interface KeptOptions extends Pick<FleetOptions, "plant"> {
  readonly file: string;
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
}

/** Seeds that each worker runs before the next scenario is chosen. */
const batchSeeds = 10;
/** Real-time limit per seed. At the lowest priority, a busy machine can starve a seed for long. */
const seedMsMax = 1_800_000;
const failureCharactersMax = 240;

/**
 * Runs fresh seeds until the signal aborts, and appends each that fails to the file. The scenarios
 * share the time equally. @returns the number of seeds that failed.
 */
export async function keepFailing(
  scenarios: readonly string[],
  workers: number,
  options: KeptOptions,
): Promise<number> {
  const shares = scenarios.map((scenario) => ({ scenario, seeds: 0, spentMs: 0 }));
  let failed = 0;
  while (!options.signal.aborted) {
    const share = shares.reduce((least, it) => (it.spentMs < least.spentMs ? it : least));
    const { scenario } = share;
    const commit = presentCommit();
    const from = randomInt(1, 2 ** 31);
    const startedMs = performance.now();
    const batch = { scenario, from, to: from + batchSeeds * workers - 1, workers };
    await runBatch(batch, options, (seed, failure) => {
      share.seeds += 1;
      if (failure === undefined) return;
      failed += 1;
      const line = [scenario, seed, commit, failure].join("\t");
      appendFileSync(options.file, `${line}\n`);
      options.print(line);
    });
    share.spentMs += performance.now() - startedMs;
  }
  for (const { scenario, seeds } of shares) options.print(`${scenario}: ${seeds} seeds`);
  options.print(`${failed} failed, and are kept in ${options.file}`);
  return failed;
}

/** Runs the kept seeds on the present sources. @returns the number that still fail. */
export async function replayKept(options: KeptOptions): Promise<number> {
  const kept = keptSeeds(options.file);
  let failed = 0;
  for (const { scenario, seed, commit } of kept) {
    if (options.signal.aborted) break;
    await runBatch({ scenario, from: seed, to: seed, workers: 1 }, options, (_, failure) => {
      if (failure !== undefined) failed += 1;
      const verdict =
        failure === undefined ? `passes; it failed at ${commit}` : `FAILS: ${failure}`;
      options.print(`${scenario} ${seed} ${verdict}`);
    });
  }
  options.print(`${failed} of ${kept.length} kept seeds failed`);
  return failed;
}

/** Reads the kept seeds. @throws {Error} for a malformed line. */
export function keptSeeds(file: string): readonly KeptSeed[] {
  const lines = readFileSync(file, "utf8").split("\n").slice(1).filter(Boolean);
  return lines.map((line) => {
    const [scenario = "", seed = "", commit = "", failure] = line.split("\t");
    if (/^\d+$/.test(seed) && failure !== undefined) {
      return { scenario, seed: Number(seed), commit, failure };
    }
    throw new Error(`${file}: expected scenario, seed, commit and failure between tabs: ${line}`);
  });
}

async function runBatch(
  batch: Pick<FleetOptions, "scenario" | "from" | "to" | "workers">,
  { signal, plant }: KeptOptions,
  onSeed: (seed: number, failure: string | undefined) => void,
): Promise<void> {
  const fleet = new Fleet({
    ...batch,
    plant,
    seedMsMax,
    onOutcome: ({ seed, failure }) => {
      onSeed(seed, failure && summaryOf(failure));
      return false;
    },
  });
  const stop = (): void => fleet.stop();
  signal.addEventListener("abort", stop);
  await fleet.run();
  signal.removeEventListener("abort", stop);
}

/** The first line of a failure. For `Findings` it lists only kinds, so the next one follows. */
function summaryOf({ error, kinds }: Failure): string {
  const lines = error.split("\n", kinds === undefined ? 1 : 2);
  return lines.join(";").replaceAll(/\s+/g, " ").slice(0, failureCharactersMax);
}

function presentCommit(): string {
  const git = (...words: readonly string[]): string =>
    execFileSync("git", words, { cwd: import.meta.dirname, encoding: "utf8" }).trim();
  const changes = git("status", "--porcelain", "--", ":/*.ts");
  return git("rev-parse", "--short=8", "HEAD") + (changes === "" ? "" : "+");
}
