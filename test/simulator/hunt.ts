import { availableParallelism } from "node:os";
import { Fleet } from "./fleet.ts";
import { misfit, type Plant } from "./plant.ts";
import { seedMsMax } from "./run.ts";
import type { Outcome } from "./scenario.ts";

/** The result for one planted bug. */
export interface Hunted {
  readonly plant: Plant;
  /** The seed that caught the bug, or undefined if it escaped. */
  readonly seed: number | undefined;
  /** Number of seeds run. */
  readonly tried: number;
  /** The first line of the failure, or the reason why the bug could not be planted. */
  readonly noticed: string;
  readonly elapsedMs: number;
}

/** Hunts bugs in parallel, one per core, and reports each as it finishes. */
export async function huntAll(
  plants: readonly Plant[],
  workers: number | undefined,
  signal: AbortSignal,
  onHunted: (hunted: Hunted) => void,
): Promise<readonly Hunted[]> {
  const rest = [...plants];
  const done: Hunted[] = [];
  const hunter = async (): Promise<void> => {
    for (let plant = rest.shift(); plant !== undefined; plant = rest.shift()) {
      if (signal.aborted) return;
      const hunted = await hunt(plant, signal);
      done.push(hunted);
      onHunted(hunted);
    }
  };
  const count = Math.min(workers ?? availableParallelism(), plants.length);
  await Promise.all(Array.from({ length: count }, hunter));
  return done;
}

/** Plants a bug and runs seeds in order from 1 until one fails. */
async function hunt(plant: Plant, signal: AbortSignal): Promise<Hunted> {
  const startedMs = performance.now();
  const unfit = misfit(plant);
  if (unfit !== undefined) {
    return { plant, seed: undefined, tried: 0, noticed: unfit, elapsedMs: 0 };
  }
  let seed: number | undefined;
  let noticed = "";
  let tried = 0;
  const fleet = new Fleet({
    scenario: plant.scenario,
    from: 1,
    to: plant.seedsMax,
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
  const elapsedMs = performance.now() - startedMs;
  // A patch with an undefined name fails without exercising the bug.
  if (noticed.startsWith("ReferenceError")) {
    return { plant, seed: undefined, tried, noticed: `does not run: ${noticed}`, elapsedMs };
  }
  return { plant, seed, tried, noticed, elapsedMs };
}
