import { expect, test } from "vitest";
import { simulate } from "../command.ts";

// A run of 100 seeds fails if it misses a count that the scenario requires, such as a cell.
test("calls answer as the table says, in every cell", { timeout: 1_800_000 }, async () => {
  const options = ["--scenario", "degraded", "--seeds", "1..100"];
  const { status, ...printed } = await simulate(...options);
  const report = [`npm run simulate -- ${options.join(" ")}`, ...Object.values(printed)];
  expect(status === 0 ? "" : report.join("\n")).toBe("");
});
