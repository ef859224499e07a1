import { expect, test } from "vitest";

import { Tally } from "../src/load/tally.ts";
import { groupVoters, roundTripMs, sites, writeDistanceMs } from "../src/regions/geography.ts";
import { cellOf, failureOf } from "../src/regions/measurement.ts";
import {
  embedRegions,
  regionCaveatsOf,
  regionCellsOf,
  regionMarkdownOf,
  type RegionReport,
} from "../src/regions/report.ts";
import { regionRows } from "../src/regions/rows.ts";

const row = { title: "write", from: "asia", unit: "ms", distanceMs: 220 } as const;
const refused = { failure: "refused" };
const report: RegionReport = {
  machine: {
    processor: "Z80",
    cores: 2,
    memoryBytes: 2 ** 30,
    freeMemoryBytes: 0,
    system: "Linux",
  },
  date: "2026-01-02T03:04:05Z",
  rounds: 1,
  seconds: 3,
  versions: { etcd: "3.7.4" },
  columns: ["etcd-door", "etcd", "sdk"],
  rows: [
    { ...row, name: "first", cells: { "etcd-door": { value: 1234.5, samples: 9 }, etcd: refused } },
    { ...row, name: "second", distanceMs: null, cells: { etcd: refused } },
  ],
};

test("every two sites are apart, and no detour is shorter than their link", () => {
  for (const from of sites) {
    for (const to of sites.filter((site) => site !== from)) {
      const detoursMs = sites.map((via) => roundTripMs(from, via) + roundTripMs(via, to));
      expect(roundTripMs(from, to)).toBeGreaterThan(0);
      expect(roundTripMs(from, to)).toBe(Math.min(...detoursMs));
    }
  }
});

test("the distance of a write is the way to the leader and on to its nearest voter", () => {
  expect(Object.fromEntries(regionRows.map((it) => [it.name, it.distanceMs]))).toMatchObject({
    "write-east": 20,
    "write-europe": 90,
    "write-asia": 220,
    "lock-asia": 440,
    "watch-asia": 120,
    "local-write-east": 220,
  });
  expect(writeDistanceMs("asia", groupVoters)).toBe(160);
});

test("no row follows the loss of a region on the same cluster", () => {
  expect(regionRows.findLast(({ layout }) => layout === "global")?.kind).toBe("region-loss");
});

test("a load in which nothing completed has no figure", () => {
  const tally = new Tally();
  tally.begin();
  expect(cellOf(tally.result(), "p50")).toHaveProperty("failure");
  tally.took(2);
  const result = { ...tally.result(), seconds: 4 };
  expect(cellOf(result, "p50")).toEqual({ value: expect.closeTo(2), samples: 1 });
  expect(cellOf(result, "rate")).toEqual({ value: 0.25, samples: 1 });
});

test("a failure is shown with its cause, and differs from what was not measured", () => {
  expect(failureOf(new Error("exited\nno  leader"))).toEqual({ failure: "exited: no leader" });
  expect(report.rows.map((each) => regionCellsOf(each, report.columns))).toEqual([
    ["1,230", "failed", "–", "220"],
    ["–", "failed", "–", "–"],
  ]);
  expect(regionCaveatsOf(report)).toEqual(["etcd failed in first, second: refused"]);
  expect(regionMarkdownOf(report)).toContain("\n\netcd failed in first, second: refused\n\n");
});

test("the rows of the distant client replace only their own table", () => {
  const [usual, far] = ["regions", "far"].map(
    (name) => `<!-- bench ${name}: begin -->old ${name}<!-- bench ${name}: end -->`,
  );
  const rows = [{ ...row, name: "far-write-asia", cells: {} }];
  const page = embedRegions(`${usual}${far}`, { ...report, rows });
  expect(page).toMatch(/old regions.*far: begin.*write \(ms\)/s);
  expect(embedRegions(`${usual}${far}`, report)).toContain(far);
});
