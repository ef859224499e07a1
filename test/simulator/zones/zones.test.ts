import { expect, test } from "vitest";
import { EventTrace } from "../trace.ts";
import { Run } from "./run.ts";

// This seed draws a small platform, which runs fastest.
test("the judge finds nothing while no zone changes", async () => {
  const run = new Run(8, new EventTrace(), { rounds: 1, hasFaults: false, isBackedUpEarly: false });
  const counts = await run.run(() => []);
  const kinds = ["call: set", "call: lock", "call: restore", "error: PERMISSION_DENIED", "events"];
  expect(kinds.filter((kind) => counts[kind] === undefined)).toEqual([]);
});
