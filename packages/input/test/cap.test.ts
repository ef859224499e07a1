import { expect, test } from "vitest";
import { capOf } from "../src/index.ts";

test.each([
  ["25%", "percent", 25],
  [" 25 %", "percent", 25],
  ["100", "percent", 100],
  ["None", "percent", 0],
  ["none", "count", 0],
  ["10,000", "count", 10_000],
  ["1 000 000", "count", 1_000_000],
  ["1e3", "count", 1_000],
] as const)("the cap %j as a %s is %d", (text, unit, value) => {
  expect(capOf(text, unit)).toBe(value);
});

test("text that is no cap, or could mean two things, is refused", () => {
  const neither = ["", "%", "0", "-1", "0.25", "2,5", "1.000", "0,100", "10k", "1e10", "Infinity"];
  const shares = [...neither, "0%", "101", "1e3", "12.5%", "25%%"];
  expect(shares.filter((text) => capOf(text, "percent") !== undefined)).toEqual([]);
  const counts = [...neither, "25%", "10,00", "1,000 000"];
  expect(counts.filter((text) => capOf(text, "count") !== undefined)).toEqual([]);
});
