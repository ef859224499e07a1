import { readFileSync } from "node:fs";
import { isMarked, replaceMarked } from "@meridian/bench";
import { expect, test } from "vitest";
import { summaryMarkers, summaryOf } from "./summary.ts";

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const benchmarks = "docs/benchmarks/";

test("the README's figures are those of the benchmarks' tables", () => {
  const readme = read("README.md");
  const summary = summaryOf((page) => read(benchmarks + page));
  expect(isMarked(readme, summaryMarkers)).toBe(true);
  expect(replaceMarked(readme, summaryMarkers, summary)).toBe(readme);
});

test("a figure that a table lacks is an error", () => {
  const without = (page: string) => read(benchmarks + page).replaceAll("median pause", "pause");
  expect(() => summaryOf(without)).toThrow("no figure of etcd door");
});
