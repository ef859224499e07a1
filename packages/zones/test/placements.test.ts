import { expect, test } from "vitest";
import {
  adopting,
  closing,
  isConcerned,
  nextPlacements,
  parseZones,
  planChange,
  tableText,
  type ZoneEntry,
  zonesPath,
  ZoneTable,
} from "../src/index.ts";

const root: ZoneEntry = { prefix: "/", consistency: "strict" };
const homed = (prefix: string, home: string): ZoneEntry => ({
  prefix,
  consistency: "regional",
  home,
});
const tableOf = (...entries: ZoneEntry[]) =>
  parseZones(JSON.stringify([root, ...entries])) as ZoneTable;
const plan = (old: ZoneTable, now: ZoneTable) => planChange(old, now, ["a", "b"]);

function step(old: ZoneTable, ...entries: ZoneEntry[]): ZoneTable {
  const now = tableOf(...entries);
  return parseZones(
    tableText(now.zones, nextPlacements([old, now], plan(old, now), new Map())),
  ) as ZoneTable;
}

test("a removed zone keeps its offset, and the zone above it gets none", () => {
  const table = step(
    tableOf(homed("/x", "a"), { ...homed("/x/y", "a"), fence: 7 }),
    homed("/x", "a"),
  );
  expect(["/x/y/lock", "/x/lock"].map((path) => table.fenceAt(path))).toEqual([7, 0]);
  expect(table.fenceIn("/x")).toBe(7);
});

test("an entry can raise its offset, and cannot lower it", () => {
  const raised = step(step(tableOf(), homed("/x", "a")), { ...homed("/x", "a"), fence: 9 });
  expect([raised, step(raised, homed("/x", "a"))].map((it) => it.fenceAt("/x"))).toEqual([9, 9]);
});

test("the placements of removed zones are bounded, and no offset falls", () => {
  const ranges = Array.from({ length: 1_001 }, (_, at) => ({
    prefix: `/t/${at}`,
    epoch: at + 1,
    fence: 2_000 - at,
  }));
  const table = step(new ZoneTable(tableOf().zones, { epoch: 1_001, ranges, closed: [] }));
  expect(table.placements.ranges).toHaveLength(501);
  expect(ranges.filter(({ prefix, fence }) => table.fenceAt(prefix) < fence)).toEqual([]);
});

test("removing an inner zone concerns a change that has found the outer one empty", () => {
  const old = tableOf(homed("/x", "a"), homed("/x/y", "a"), homed("/z", "a"));
  const removal = plan(old, tableOf(homed("/x", "a"), homed("/z", "a")));
  expect(["/x", "/z"].map((prefix) => isConcerned(old, { prefix, epoch: 1 }, removal))).toEqual([
    true,
    false,
  ]);
});

test("the table itself is never closed", () => {
  const old = tableOf();
  const now = new ZoneTable(old.zones.map((zone) => ({ ...zone, conflict: "set" })));
  const closed = new ZoneTable(old.zones, closing(old, plan(old, now)));
  expect(["/n", zonesPath].map((path) => closed.isClosed(path))).toEqual([true, false]);
});

test("a new global tier adopts a region's offsets, and none of its handovers", () => {
  const brought = { prefix: "/x", epoch: 4, acquired: 4, fence: 5, roots: [] };
  const { epoch, ranges } = adopting(
    { epoch: 2, ranges: [], closed: [] },
    { epoch: 4, ranges: [brought], closed: [] },
  );
  expect([epoch, ranges[0]?.fence, ranges[0]?.roots]).toEqual([5, 5, undefined]);
});

test.each([null, 3, { epoch: 0, ranges: [], closed: [] }, { epoch: 1, ranges: [{}], closed: [] }])(
  "%j are no placements",
  (placements) => {
    expect(parseZones(JSON.stringify([{ ...root, placements }]))).toMatch(/only the servers write/);
  },
);
