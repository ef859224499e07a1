import { availableParallelism } from "node:os";
import { Fleet } from "./fleet.ts";
import { misfit, type Plant } from "./plant.ts";
import { seedMsMax } from "./run.ts";
import type { Outcome } from "./scenario.ts";

/** What a run of seeds has found. */
interface Found {
  /** The seed that caught the bug, or undefined if it escaped. */
  readonly seed: number | undefined;
  /** Number of seeds run. */
  readonly tried: number;
  /** The first line of the failure, or the reason why the bug could not be planted. */
  readonly noticed: string;
}

/** The result for one planted bug. */
export interface Hunted extends Found {
  readonly plant: Plant;
  /** The seed that was tried first, or undefined if none is kept for this bug. */
  readonly keptSeed: number | undefined;
  readonly elapsedMs: number;
}

/** How bugs are hunted. */
export interface HuntOptions {
  /** The seed to try first, by the name of a plant. */
  readonly keptSeeds: ReadonlyMap<string, number>;
  /** Bugs that are hunted at once. The default is one for each core. */
  readonly workers: number | undefined;
  readonly signal: AbortSignal;
  /** Called for each bug as its hunt finishes. */
  readonly onHunted?: (hunted: Hunted) => void;
}

/** Hunts bugs in parallel, and returns the results in the order in which they finish. */
export async function huntAll(
  plants: readonly Plant[],
  { keptSeeds, workers, signal, onHunted }: HuntOptions,
): Promise<readonly Hunted[]> {
  const rest = [...plants];
  const done: Hunted[] = [];
  const hunter = async (): Promise<void> => {
    for (let plant = rest.shift(); plant !== undefined; plant = rest.shift()) {
      if (signal.aborted) return;
      const startedMs = performance.now();
      const keptSeed = keptSeeds.get(plant.name);
      const found = await hunt(plant, keptSeed, signal);
      const hunted = { ...found, plant, keptSeed, elapsedMs: performance.now() - startedMs };
      done.push(hunted);
      onHunted?.(hunted);
    }
  };
  const count = Math.min(workers ?? availableParallelism(), plants.length);
  await Promise.all(Array.from({ length: count }, hunter));
  return done;
}

/** Tries the kept seed. If there is none, or if it passes, tries the seeds from 1 on. */
async function hunt(
  plant: Plant,
  keptSeed: number | undefined,
  signal: AbortSignal,
): Promise<Found> {
  const unfit = misfit(plant);
  if (unfit !== undefined) return { seed: undefined, tried: 0, noticed: unfit };
  if (keptSeed === undefined) return await trySeeds(plant, 1, plant.seedsMax, signal);
  const kept = await trySeeds(plant, keptSeed, keptSeed, signal);
  if (kept.seed !== undefined || signal.aborted) return kept;
  const found = await trySeeds(plant, 1, plant.seedsMax, signal);
  return { ...found, tried: kept.tried + found.tried };
}

/** Plants a bug and runs the seeds `from` to `to`, both included, until one fails. */
async function trySeeds(
  plant: Plant,
  from: number,
  to: number,
  signal: AbortSignal,
): Promise<Found> {
  let seed: number | undefined;
  let noticed = "";
  let tried = 0;
  const fleet = new Fleet({
    scenario: plant.scenario,
    from,
    to,
    workers: 1,
    seedMsMax,
    plant,
    onOutcome: ({ seed: of, failure }: Outcome) => {
      tried += 1;
      if (failure === undefined) return false;
      seed = of;
      noticed = failure.error.split("\n")[0] ?? "";
      return true;
    },
  });
  const stop = (): void => fleet.stop();
  signal.addEventListener("abort", stop);
  await fleet.run();
  signal.removeEventListener("abort", stop);
  // A patch with an undefined name fails without exercising the bug.
  if (noticed.startsWith("ReferenceError")) {
    return { seed: undefined, tried, noticed: `does not run: ${noticed}` };
  }
  return { seed, tried, noticed };
}
