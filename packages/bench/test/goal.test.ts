import { expect, test } from "vitest";

import type { Outcome, Row } from "../src/row.ts";
import { rows } from "../src/rows.ts";
import { byBound, byMargins, ratio } from "../src/rows/goal.ts";

function outcome(
  meridian: number | null,
  zookeeper: number | null,
  etcd: number | null,
  details: readonly Record<string, unknown>[] = [],
): Outcome {
  const own = details.map((each, index) => ({ round: index + 1, value: 1, details: each }));
  const samples = { meridian: own, zookeeper: [], etcd: [], floor: [] };
  return {
    meridian,
    zookeeper: null,
    etcd: null,
    floor: null,
    ratios: { zookeeper, etcd },
    samples,
  };
}

function judgeOf(name: string): Row["judge"] {
  const row = rows.find((each) => each.name === name);
  if (row === undefined) throw new Error(`no row ${name}`);
  return row.judge;
}

test("a ratio above 1 is better, whichever way a row counts", () => {
  expect(ratio("higher", 30, 10)).toBe(3);
  expect(ratio("lower", 10, 30)).toBe(3);
  expect(ratio("higher", 30, null)).toBeUndefined();
  expect(ratio("lower", 0, 30)).toBeUndefined();
});

test("a goal of margins is met exactly at them", () => {
  const { goal, judge } = byMargins({ zookeeper: 4, etcd: 2.5 });
  expect(goal).toBe("≥ 4 × ZooKeeper, ≥ 2.5 × etcd");
  expect(judge(outcome(1, 4, 2.5))).toBe(true);
  expect(judge(outcome(1, 3.9, 3))).toBe(false);
  expect(judge(outcome(1, 5, 2.4))).toBe(false);
  expect(byMargins({ zookeeper: 1 }).judge(outcome(1, 1, null))).toBe(true);
});

test("a goal is undecided without a peer, unless it is missed against the other", () => {
  const { judge } = byMargins({ zookeeper: 4, etcd: 2.5 });
  expect(judge(outcome(1, null, 3))).toBeNull();
  expect(judge(outcome(null, null, null))).toBeNull();
  expect(judge(outcome(1, 2, null))).toBe(false);
});

test("a bound judges Meridian alone", () => {
  expect(byBound("lower", 10)(outcome(10, null, null))).toBe(true);
  expect(byBound("lower", 10)(outcome(10.1, 1, 1))).toBe(false);
  expect(byBound("higher", 10)(outcome(9, null, null))).toBe(false);
  expect(byBound("higher", 10)(outcome(null, 1, 1))).toBeNull();
});

test("a p99 above 10 ms misses its goal, however slow the peers are", () => {
  expect(judgeOf("latency-p99")(outcome(9, 2, 2))).toBe(true);
  expect(judgeOf("latency-p99")(outcome(11, 2, 2))).toBe(false);
});

test("one election beside busy neighbours misses the goal", () => {
  const judge = judgeOf("busy-latency-p99");
  expect(judge(outcome(9, 2, 2, [{ elections: 0 }, { elections: 0 }]))).toBe(true);
  expect(judge(outcome(9, 2, 2, [{ elections: 0 }, { elections: 1 }]))).toBe(false);
});

/** An outcome in which Meridian is ahead of both peers, at these CPU times per round. */
function costing(own: readonly number[], floor: readonly number[], details = {}): Outcome {
  const rounds = (costs: readonly number[]) =>
    costs.map((processorUs, index) => ({ round: index + 1, value: 1, processorUs, details }));
  const samples = { meridian: rounds(own), zookeeper: [], etcd: [], floor: rounds(floor) };
  return { ...outcome(1, 1.2, 1.2), samples };
}

test("a lone write is judged against the floor of the same round", () => {
  const judge = judgeOf("write-1x1");
  expect(judge(costing([150, 300, 900], [100, 200, 100]))).toBe(true);
  expect(judge(costing([151], [100]))).toBe(false);
  expect(judge(costing([100], []))).toBeNull();
});

test("a write after a quiet time is judged against its cost before", () => {
  const judge = judgeOf("quiet-write-1x1");
  expect(judge(costing([120], [], { warmProcessorUs: 100 }))).toBe(true);
  expect(judge(costing([121], [], { warmProcessorUs: 100 }))).toBe(false);
  expect(judge(costing([], []))).toBeNull();
});

test("rows have unique names, and their cells fit a table of the docs", () => {
  expect(new Set(rows.map(({ name }) => name)).size).toBe(rows.length);
  const cells = rows.flatMap(({ title, unit, goal }) => [`${title} (${unit})`, goal]);
  expect(cells.filter((cell) => cell.length > 60)).toEqual([]);
});
