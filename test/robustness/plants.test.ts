import { expect, test } from "vitest";

import { misfit } from "../simulator/plant.ts";
import { plants } from "./plants.ts";

test.for(plants)("the bug $name still fits the source", (plant) => {
  expect(misfit(plant)).toBeUndefined();
});
