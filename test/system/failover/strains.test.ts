/** A leader that is alive keeps the lead under a flood of writes. */
import { test } from "vitest";

import { lengthMs, limit, expectToPass } from "./scenario.ts";

test("a flood causes no election", limit, async (context) => {
  await expectToPass(context, "flood", lengthMs(5_000));
});
