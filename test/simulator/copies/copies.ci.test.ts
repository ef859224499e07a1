import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { copies } from "./copies.ts";

test.each([
  ["is held back", 3, false],
  ["is too large to hold back", 1, true],
])("a copy that %s ends over flapping links, and shows no half multi", async (_, seed, isTorn) => {
  const { failure, counts } = await outcomeOf(copies, seed, () => new EventTrace());
  expect(failure).toBeUndefined();
  expect((counts["staleReads"] ?? 0) > 0).toBe(isTorn);
  const kinds = ["readsAmidCopy", "resets", "watched", "streamed"];
  expect(kinds.filter((kind) => counts[kind] === undefined)).toEqual([]);
});
