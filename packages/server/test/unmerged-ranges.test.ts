import { blankRecord, type SnapshotRecord } from "@meridian/tree";
import { parseZones, type Placements, tableText, type ZoneTable } from "@meridian/zones";
import { expect, test } from "vitest";

import { UnmergedRanges } from "../src/data/unmerged-ranges.ts";

const regional = { prefix: "/z", consistency: "regional", home: "eu" };
const eventual = { prefix: "/z", consistency: "eventual" };

function tableOf(
  epoch: number,
  zones: readonly { prefix: string }[],
  ranges: Placements["ranges"] = [],
) {
  const entries = [{ prefix: "/", consistency: "strict" }, ...zones];
  const table = parseZones(tableText(entries, { epoch, ranges, closed: [] }));
  if (typeof table === "string") throw new Error(table);
  return table;
}

function rangesUnder(tier: ZoneTable): UnmergedRanges {
  return new UnmergedRanges("eu", [tableOf(5, [regional]), tier], ["eu", "us"]);
}

function rootsOf(tier: ZoneTable, ...paths: readonly string[]): readonly string[] {
  return [...rangesUnder(tier).rootsIn(paths.map((path) => blankRecord(path)))];
}

test("a home's data is unmerged under an earlier table in which its zone is eventual", () => {
  const earlier = tableOf(3, [eventual], [{ prefix: "/z", epoch: 3, acquired: 3, roots: [] }]);
  expect(rootsOf(earlier, "/other", "/z", "/z/new")).toEqual(["/z"]);
  expect(rootsOf(earlier, "/other", "/z")).toEqual([]);
});

test("data that the tier's table removes by itself is no obstacle", () => {
  const later = tableOf(7, [eventual], [{ prefix: "/z", epoch: 7, acquired: 7, roots: [] }]);
  expect(rootsOf(later, "/z/new")).toEqual([]);
  const elsewhere = { ...eventual, residency: ["us"] };
  expect(rootsOf(tableOf(3, [elsewhere]), "/z/new")).toEqual([]);
});

test("an emptied range keeps the zones inside it, and their ancestors", () => {
  const inner = { ...regional, prefix: "/z/a/inner" };
  const paths = ["/other", "/z", "/z/a", "/z/a/inner", "/z/a/inner/key", "/z/new"];
  const records: readonly SnapshotRecord[] = paths.map((path) => blankRecord(path));
  const kept = rangesUnder(tableOf(3, [eventual, inner])).without(new Set(["/z"]), records);
  expect([...kept]).toEqual(records.slice(0, -1));
});
