/** Checks that `frames.test.ts` or `counts.ci.test.ts` detects each planted regression. */
import { expect, test } from "vitest";
import { environmentOf, misfit } from "../simulator/plant.ts";
import { measure } from "./counts/child.ts";
import { overBudget } from "./counts/comparison.ts";
import { exactCounters } from "./counts/counter.ts";
import { regressions } from "./counts/regressions.ts";

/** The counts of all workloads with no regression planted. */
const honest = measure([]);

for (const { what, change, workload, grows } of regressions) {
  test.concurrent(`the guard sees ${what}`, async () => {
    expect(misfit(change)).toBeUndefined();
    const [is] = await measure([workload], environmentOf(change));
    const was = (await honest).find(({ name }) => name === workload);
    if (is === undefined || was === undefined) throw new Error(`nothing is called ${workload}`);
    const inexact = exactCounters.filter((counter) => is.counts[counter] > was.counts[counter]);
    const seen = [...inexact, ...overBudget(was, is)];
    expect(seen).toEqual(expect.arrayContaining([...grows]));
  });
}
