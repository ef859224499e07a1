/** The links of the leader's site are poor, and failback is eager to return the lead to it. */
import { test } from "vitest";

import { lengthMs, limit, expectToPass } from "./scenario.ts";

test.for([{ lossPercent: 30 }, { addedMs: 700 }])(
  "the lead leaves a sick site until that is well, and status says why: %o",
  limit,
  async (ailment, context) => {
    const failback = { dwellMs: 1_000 };
    await expectToPass(context, "sickSite", { failback }, ailment, lengthMs(15_000));
  },
);
