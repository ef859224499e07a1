/** A leader that is alive keeps the lead on lossy links and on starved machines. */
import { test } from "vitest";

import { lengthMs, limit, expectToPass } from "./scenario.ts";

test("3 % loss on all links causes no election", limit, async (context) => {
  await expectToPass(context, "lossyLinks", lengthMs(10_000));
});

test("nodes that are stopped for 85 of every 100 ms hold no election", limit, async (context) => {
  await expectToPass(context, "throttledNodes", lengthMs(10_000));
});

test("repeated stalls of 700 ms cost a few elections, and then none", limit, async (context) => {
  await expectToPass(context, "stalls", lengthMs(24_000));
});
