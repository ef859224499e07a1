/** The leader's region is silent, killed and restarted in turn. */
import { test } from "vitest";

import { buildPrograms, missingPrograms } from "../../robustness/clients/programs.ts";
import { isFull, limit, expectToPass } from "./scenario.ts";

test.for([{ hasWitness: false }, { hasWitness: true }])(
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
