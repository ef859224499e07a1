import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { groups } from "./groups.ts";

// These seeds draw small platforms, which run fastest.
test.each([27, 84])("zones keep their promises at every kind of home: seed %i", async (seed) => {
  const { failure, counts } = await outcomeOf(groups, seed, () => new EventTrace());
  expect(failure).toBeUndefined();
  const kinds = ["moves to a group", "mirror changes", "locks", "events", "linearizable"];
  expect(kinds.filter((kind) => counts[kind] === undefined)).toEqual([]);
});
