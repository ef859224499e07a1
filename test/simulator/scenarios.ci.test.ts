/** The first seeds of further scenarios. `seeds.slow.test.ts` runs more, of all scenarios. */
import { expect, test } from "vitest";
import { applications } from "./applications/applications.ts";
import { backends } from "./backends/backends.ts";
import { settings } from "./core/settings.ts";
import { hierarchy } from "./hierarchy/hierarchy.ts";
import { localReads } from "./local-reads/local-reads.ts";
import { recipes } from "./recipes/recipes.ts";
import { residency } from "./residency/residency.ts";
import { outcomeOf, type Scenario } from "./scenario.ts";
import { EventTrace } from "./trace.ts";

const seedsOf: readonly (readonly [Scenario, number])[] = [
  [hierarchy, 1],
  [settings, 2],
  [recipes, 1],
  [applications, 2],
  [residency, 1],
  [localReads, 2],
  [backends, 4],
];

for (const [scenario, count] of seedsOf) {
  test(`nothing false is said and everything recovers: ${scenario.name}`, async () => {
    for (let seed = 1; seed <= count; seed += 1) {
      const { failure } = await outcomeOf(scenario, seed, () => new EventTrace());
      expect(failure, `${scenario.name}, seed ${seed}`).toBeUndefined();
    }
  });
}
