import type { LostHome } from "@meridian/client";
import { expect, test } from "vitest";

import { lossOf } from "../src/fleet/zone-move.ts";

test.for([
  [12_340, "12.3 s old"],
  [2 ** 32 - 1, "of unknown age"],
  [2 ** 40, "of unknown age"],
] as const)("a takeover calls a mirror with the age %d %s", ([ageMs, words]) => {
  const plan = { prefix: "/z", from: "eu", to: "us", ephemerals: 0, kept: { index: 7, ageMs } };
  expect(lossOf(plan as LostHome)).toContain(`position 7 of eu, which is ${words}:`);
});
