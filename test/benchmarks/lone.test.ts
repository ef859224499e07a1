import { expect, test } from "vitest";
import { count, grown, node, readBaseline } from "./lone/cost.ts";

test("no operation that comes alone takes more than it did", async (context) => {
  const baseline = readBaseline();
  context.skip(baseline.node !== node, `the counts include the functions of Node ${baseline.node}`);
  const counted = await count();
  expect(Object.keys(counted)).toEqual(Object.keys(baseline.costs));
  const lines = grown(baseline.costs, counted);
  const update = "npm run benchmark:lone -- --update";
  expect(lines.length, `\n${lines.join("\n")}\n\nIf that is meant: ${update}\n`).toBe(0);
});
