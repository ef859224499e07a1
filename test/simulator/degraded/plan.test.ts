import { randomOf } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { allCells, cellsOf } from "./cells.ts";
import { lapSeeds, planOf } from "./plan.ts";

test("one lap of seeds has a trial for every cell of the table", () => {
  const seeds = Array.from({ length: lapSeeds }, (_, place) => 4_711 + place);
  const planned = seeds
    .flatMap((seed) => planOf(seed, randomOf(seed)))
    .flatMap(({ workload, rules }) => workload.uses.flatMap((use) => cellsOf(use, rules)));
  expect(allCells.filter((cell) => !planned.includes(cell))).toEqual([]);
});
