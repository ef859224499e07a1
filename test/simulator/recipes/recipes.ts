import type { ClientProcess } from "../platform/client-process.ts";
import type { Scenario } from "../scenario.ts";
import { Coordination, places } from "./coordination.ts";
import { Run } from "./run.ts";
import { type Surroundings, surely, type Workload } from "./workload.ts";

/** Clients use locks, shared locks, elections and barriers while they are paused and cut off. */
export const recipes: Scenario = {
  name: "recipes",
  description: "locks, semaphores, elections and barriers of clients that are stopped and cut off",
  run: async (seed, trace) => await new Run(seed, trace, workOf).run(),
  required: {
    clientStops: 0.7,
    clientCuts: 0.6,
    leaderCrashes: 0.3,
    regionLosses: 0.2,
    held: 0.95,
    lost: 0.3,
    missed: 0.9,
    holderStops: 0.7,
    staleTokens: 0.3,
    readLocks: 0.8,
    writeLocks: 0.8,
    fullSemaphores: 0.5,
    leaderships: 0.8,
    meetings: 0.5,
  },
};

function workOf({ counter }: Surroundings): Workload {
  const work = new Coordination(counter);
  return {
    tasks: [
      [0.9, (by) => work.lock(by)],
      [0.8, (by) => work.share(by)],
      [0.8, (by) => work.permit(by)],
      [0.6, (by) => work.lead(by)],
      [0.5, (by) => work.meet(by)],
    ],
    prepare: () => Promise.resolve(),
    calm: () => (work.isHarsh = false),
    probe,
    check: () => work.check(),
  };
}

/** Checks that a client can acquire every resource, one after another. */
async function probe(process: ClientProcess): Promise<void> {
  const { client } = process;
  for (const place of places) {
    await surely(process, async () => {
      await (await client.lock(`${place}/lock`).acquire()).release();
      await (await client.readWriteLock(`${place}/shared-lock`).write()).release();
      await (await client.semaphore(`${place}/semaphore`, 2).acquire()).release();
      await (await client.election(`${place}/election`).elect()).resign();
    });
  }
}
