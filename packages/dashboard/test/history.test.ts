import { expect, test } from "vitest";
import { MetricHistory, historyMs, type NodeUsage } from "../src/server/history.ts";
import { fleetOf } from "./fleet.ts";

const fleet = fleetOf({ names: ["a"], leader: "a" });

/** The counters after `seconds` at ten requests and one error per second. */
function usage(seconds: number, { slow = 0, diskFreeBytes = 9 } = {}): NodeUsage {
  const errors = ["OVERLOADED", "NO_NODE"].map((code) => ({ code, count: seconds }));
  const latencies = [
    { boundUs: 1_000, count: 0 },
    { boundUs: 2_000, count: 9 * seconds },
    { boundUs: 0, count: slow },
  ];
  const vitals = { errors, latencies, diskFreeBytes };
  return { uptimeMs: seconds * 1_000, operations: [{ count: 10 * seconds }], vitals };
}

/** Builds a history from node counters, keyed by sample time in seconds. */
function recorded(
  samples: Record<number, Record<string, NodeUsage>>,
  status = fleet,
): MetricHistory {
  const history = new MetricHistory();
  for (const [second, usages] of Object.entries(samples)) {
    history.record(status, new Map(Object.entries(usages)), Number(second) * 1_000);
  }
  return history;
}

test("a region adds up the rates and histograms of its nodes, and shows its fullest disk", () => {
  const history = recorded({
    5: { "a-1": usage(5), "a-2": usage(5) },
    10: { "a-1": usage(10), "a-2": usage(10, { slow: 10, diskFreeBytes: 0 }) },
  });
  expect(history.chart({}, 0, 10_000).lines).toMatchObject([
    {
      name: "a",
      requests: [null, 20],
      errors: [null, 2],
      p50Ms: [null, 1.56],
      p99Ms: [null, 2],
      diskFreeBytes: [9, 0],
    },
  ]);
  expect(history.chart({ region: "a" }, 0, 10_000).lines).toMatchObject([
    { name: "a-1", requests: [null, 10], p50Ms: [null, 1.5] },
    { name: "a-2", requests: [null, 10] },
    { name: "a-3", requests: [null, null] },
  ]);
});

test("a silent node, a restart and a pause in polling are gaps, and an idle node is a zero", () => {
  const history = recorded({
    5: { "a-1": usage(5) },
    10: { "a-1": usage(10) },
    15: {},
    20: { "a-1": usage(20) },
    25: { "a-1": usage(2) },
    30: { "a-1": usage(7) },
    90: { "a-1": usage(67) },
    95: { "a-1": { ...usage(67), uptimeMs: 72_000 } },
  });
  const { atMs, lines } = history.chart({ node: "a-1" }, 0, 95_000);
  expect(atMs.map((ms) => ms / 1_000)).toEqual([5, 10, 15, 20, 25, 30, 35, 90, 95]);
  expect(lines).toMatchObject([
    {
      requests: [null, 10, null, null, null, 10, null, null, 0],
      p50Ms: [null, 1.5, null, null, null, 1.5, null, null, null],
      diskFreeBytes: [9, 9, null, 9, 9, 9, null, 9, 9],
    },
  ]);
  const down = recorded({ 5: {} }, fleetOf({ names: ["a"], down: "a" }));
  expect(down.chart({}, 0, 5_000).lines).toMatchObject([{ memoryBytes: [null] }]);
});

test("a node without vitals has a request rate, but no other rate and no disk", () => {
  const [first, second] = [5, 10].map((at) => ({ "a-1": { ...usage(at), vitals: undefined } }));
  const none = [null, null];
  expect(recorded({ 5: first!, 10: second! }).chart({}, 0, 10_000).lines).toMatchObject([
    { requests: [null, 10], errors: none, p99Ms: none, diskFreeBytes: none },
  ]);
});

test("the history keeps one hour, in order, even if the clock is set back", () => {
  const history = new MetricHistory();
  for (let atMs = 0; atMs <= 2 * historyMs; atMs += 1_000) {
    if (history.isDue(atMs)) history.record(fleet, new Map(), atMs);
  }
  expect(history.chart({}, 0, 2 * historyMs).atMs).toHaveLength(720);
  expect(history.isDue(historyMs + 7_000)).toBe(true);
  history.record(fleet, new Map(), historyMs + 7_000);
  expect(history.chart({}, 0, 2 * historyMs).atMs).toEqual([historyMs + 5_000, historyMs + 7_000]);
});
