/** The tests that repeat one scenario over several rows. */
import { test } from "vitest";

import { buildPrograms, missingPrograms } from "../../robustness/clients/programs.ts";
import { expectToPass, isFull, lengthMs, limit } from "./scenario.ts";
import type { Ailment, Layout } from "./sites.ts";

/** Declares a test for each layout. The leader's region is silent, killed and restarted in turn. */
export function testLosses(layouts: readonly Layout[]): void {
  test.for(layouts)(
    "losing the leader's region costs no call, session, lock or watch: %o",
    limit,
    async (layout, context) => {
      const missing = missingPrograms();
      context.skip(missing !== undefined, `needs more programs: ${missing}`);
      // The scenario reaches no registry, so Go must find its modules in the cache.
      await buildPrograms();
      await expectToPass(context, "losses", layout, isFull ? 50 : 3);
    },
  );
}

/** Declares a test for each ailment of the leader's links. Failback is eager to return the lead. */
export function testSickSites(ailments: readonly Ailment[]): void {
  test.for(ailments)(
    "the lead leaves a sick site until that is well, and status says why: %o",
    limit,
    async (ailment, context) => {
      const failback = { dwellMs: 1_000 };
      await expectToPass(context, "sickSite", { failback }, ailment, lengthMs(15_000));
    },
  );
}
