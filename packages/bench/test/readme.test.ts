/** Checks that the benchmark table has the form that `bench compare --embed` writes. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

import { beginMarker, endMarker, headOf } from "../src/report/markdown.ts";
import { serviceNames, systemNames } from "../src/system.ts";

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const page = read("docs/benchmarks/README.md");
const table = page.slice(page.indexOf(beginMarker), page.indexOf(endMarker));

function cellsOf(line: string): readonly string[] {
  return line
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim());
}

test("the page has a place for the table, and a table in it", () => {
  const lines = table.split("\n").filter((line) => line.startsWith("|"));
  const head = headOf(table.includes("| floor ") ? systemNames : serviceNames);
  expect(cellsOf(lines[0] ?? "")).toEqual(head);
  // Each state of the clusters has a table, which starts with a head and a rule.
  const tables = table.split("\n\n").filter((paragraph) => paragraph.startsWith("|"));
  const figures = tables.flatMap((each) => each.split("\n").slice(2)).map(cellsOf);
  expect(figures.length).toBeGreaterThan(0);
  // The set of rows depends on when the table was generated, so only their format is checked.
  for (const cells of figures) {
    expect(cells[0]).toMatch(/^\S.* \(\S+\)$/);
    for (const cell of cells.slice(1, -2)) expect(cell).toMatch(/^(–|[\d,.]+( \([\d,.]+ µs\))?)$/);
    for (const cell of cells.slice(-2)) expect(cell).toMatch(/^(–|[\d.]+ ×( \([\d.]+–[\d.]+\))?)$/);
  }
  for (const line of lines) expect(cellsOf(line)).toHaveLength(head.length);
});

test("the table says where and when it was taken, with which versions", () => {
  const text = table.replaceAll("\n", " ");
  expect(text).toMatch(/(One round|Medians of up to \d+ rounds) of \d+ s, \d{4}-\d\d-\d\d, on /);
  expect(text).toMatch(/Node \S+, Meridian \S+, ZooKeeper .*, etcd /);
});
