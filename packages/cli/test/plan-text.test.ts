import { fileURLToPath } from "node:url";

import { loseRegion, platformOfFile } from "@meridian/fleet/loss";
import { expect, test } from "vitest";

import { whyUnknown } from "../src/plan/grow.ts";
import { textOf } from "../src/plan/lose.ts";

test("at 80 columns, a plan keeps its repairs whole, and says what it does not know", () => {
  const file = new URL("../../../deploy/examples/patterns/by-geography.yaml", import.meta.url);
  const unknown = [`the state of us-west is not known: ${"no response ".repeat(5)}in time`];
  const found = { ...platformOfFile(fileURLToPath(file), "real"), unknown };
  const losses = [{ ...loseRegion(found.platform, "eu-west"), clients: undefined }];
  const text = textOf(losses, found, 80);
  expect(text.split("\n").filter((line) => line.length > 80)).toEqual([]);
  expect(text).toContain("Repairs:\n- meridian zone move /devices/eu-west --lost --yes\n");
  expect(text).toContain("Not known:\n- the state of us-west");
  expect(textOf(losses, found, undefined)).toMatch(
    /^eu-west +\/devices\/eu-west .* --lost --yes$/m,
  );
});

test("a forecast is not known beyond its horizon, without bounds, or for a silent node", () => {
  const trend = { measure: "tree", now: 1, perDay: 0, limit: 2, metMs: undefined } as const;
  const found = { spanMs: 1, horizonMs: 10, trends: [trend] };
  const known = { node: "a", found };
  expect(whyUnknown([known], 10)).toEqual([]);
  const others = [{ node: "c", found: undefined }];
  expect(whyUnknown([known, ...others], 11)).toEqual([
    "a: the history is shorter than a tenth of --within",
    "c: not responding",
  ]);
});
