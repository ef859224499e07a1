import { expect, test } from "vitest";

import { textOf } from "../src/plan/grow.ts";

test("with no limit in sight, the table shows the least free disk and the most memory", () => {
  const trends = (["disk", "memory"] as const).flatMap((measure) => {
    const flat = { measure, perDay: 0, limit: undefined, metMs: undefined };
    return [
      { ...flat, node: "low", now: 1e6 },
      { ...flat, node: "high", now: 9e6 },
    ];
  });
  expect(textOf(trends)).toMatch(/disk +low/);
  expect(textOf(trends)).toMatch(/memory +high/);
});
