import { expect, test } from "vitest";
import { inputOf } from "./mutation.ts";
import { targets } from "./targets.ts";

test.each(Object.entries(targets))("%s accepts or refuses its first inputs", async (_, load) => {
  const target = await load();
  const outcomes = new Set<boolean>();
  for (let number = 1; number <= 100; number += 1)
    outcomes.add(await target.parse(inputOf(target, 1, number)));
  expect(outcomes).toEqual(new Set([true, false]));
});
