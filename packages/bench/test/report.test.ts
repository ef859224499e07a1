import { expect, test } from "vitest";

import type { Comparison, MeasuredRow } from "../src/comparison/comparison.ts";
import { median } from "../src/median.ts";
import { caveatsOf } from "../src/report/caveats.ts";
import { cellsOf, figure, times } from "../src/report/figure.ts";
import {
  beginMarker,
  embed,
  endMarker,
  markdownOf,
  summaryBeginMarker,
  summaryEndMarker,
} from "../src/report/markdown.ts";
import { reportOf } from "../src/report/report.ts";
import type { Row } from "../src/row.ts";
import { byMargins } from "../src/rows/goal.ts";
import { systemNames } from "../src/system.ts";
import { overridesIn } from "../src/trials/sizes.ts";

const row: Row = {
  name: "write",
  title: "writes",
  unit: "op/s",
  better: "higher",
  systems: systemNames,
  measure: () => Promise.reject(new Error("nothing is measured here")),
  ...byMargins({ zookeeper: 3 }),
};

function samples(...values: readonly number[]) {
  return values.map((value, index) => ({ round: index + 1, value, details: {} }));
}

function comparison(measured: Partial<MeasuredRow>): Comparison {
  const none = { meridian: [], zookeeper: [], etcd: [], floor: [] };
  return {
    machine: {
      processor: "a processor",
      cores: 2,
      memoryBytes: 8 * 2 ** 30,
      freeMemoryBytes: 2 ** 30,
      system: "Linux 6.1",
    },
    date: "2026-01-02T03:04:05.678Z",
    rounds: 3,
    seconds: 5,
    versions: { node: "20.19.0", meridian: "0.1.0", etcd: "not measured: not selected" },
    notes: {},
    rows: [{ row, samples: none, reasons: {}, hasFailed: false, ...measured }],
  };
}

test("figures are medians, so that one bad round changes nothing", () => {
  expect(median([5, 1, 100])).toBe(5);
  expect(median([1, 2, 4, 8])).toBe(3);
  expect(median([])).toBeNull();
  const measured = {
    meridian: samples(9_000, 40_000, 44_000),
    zookeeper: samples(10_000, 9, 11_000),
  };
  const [line] = reportOf(comparison({ samples: { ...measured, etcd: [], floor: [] } })).rows;
  expect(line).toMatchObject({ meridian: 40_000, zookeeper: 10_000, etcd: null, met: true });
  expect(line?.ratios).toEqual({ zookeeper: 4, etcd: null });
});

test("a ratio is the median of the rounds' ratios, and shows their range", () => {
  // The medians, 20 and 5, would meet the goal of 3; two of the three pairs do not.
  const measured = {
    meridian: samples(10, 20, 40),
    zookeeper: samples(5, 2, 20),
    etcd: [],
    floor: [],
  };
  const [line] = reportOf(comparison({ samples: measured })).rows;
  expect(line).toMatchObject({ meridian: 20, zookeeper: 5, met: false, ratios: { zookeeper: 2 } });
  expect(line?.spreads).toEqual({ zookeeper: { min: 2, max: 10, pairs: 3 }, etcd: null });
  expect(line && cellsOf(line)[3]).toBe("2 × (2–10)");
});

test("a turn without its counterpart is in no pair", () => {
  const measured = {
    meridian: samples(10, 20),
    zookeeper: samples(1, 5).slice(1),
    etcd: [],
    floor: [],
  };
  const [line] = reportOf(comparison({ samples: measured })).rows;
  expect(line?.spreads?.zookeeper).toEqual({ min: 4, max: 4, pairs: 1 });
  expect(line && cellsOf(line)[3]).toBe("4 ×");
});

test("a rate shows the median processor time of an operation", () => {
  const meridian = [90, 400, 80].map((processorUs, index) => {
    return { round: index + 1, value: 1_200, processorUs, details: {} };
  });
  const [line] = reportOf(
    comparison({ samples: { meridian, zookeeper: [], etcd: [], floor: [] } }),
  ).rows;
  expect(line?.processorUs).toEqual({ meridian: 90, zookeeper: null, etcd: null, floor: null });
  expect(line && cellsOf(line).slice(0, 2)).toEqual(["1,200 (90 µs)", "–"]);
});

/** Row titles of the summary table when Meridian scores 10 and the peers have these figures. */
function summarized(peers: Readonly<Record<string, readonly [number, number]>>): string[] {
  const rows = Object.entries(peers).map(([name, [zookeeper, etcd]]) => ({
    row: { ...row, name, title: name },
    samples: {
      meridian: samples(10),
      zookeeper: samples(zookeeper),
      etcd: samples(etcd),
      floor: [],
    },
    reasons: {},
    hasFailed: false,
  }));
  const report = reportOf({ ...comparison({}), rows });
  const page = embed(`${summaryBeginMarker}\n${summaryEndMarker}\n`, report) ?? "";
  return [...page.matchAll(/^\| (\S+) \(op\/s\)/gm)].map(([, title = ""]) => title);
}

test("the short table shows the worst loss to each peer, while there is one", () => {
  expect(summarized({ lock: [5, 5], won: [9, 10] })).toEqual(["lock"]);
  const losses = { lock: [5, 5], close: [11, 11], far: [20, 5], other: [5, 30] } as const;
  expect(summarized(losses)).toEqual(["lock", "far", "other"]);
});

test("both tables say which rates are fresh, and which follow a minute of load", () => {
  const rates: readonly Row[] = [
    { ...row, name: "write-1x1", state: "fresh" },
    { ...row, name: "sustained-write-1x1", state: "sustained" },
  ];
  const rows = rates.flatMap((each, index) => {
    const measured = { meridian: samples(index + 1), zookeeper: [], etcd: [], floor: [] };
    return comparison({ row: each, samples: measured }).rows;
  });
  const report = reportOf({ ...comparison({}), rows });
  expect(report.rows.map(({ state }) => state)).toEqual(["fresh", "sustained"]);
  const summary = embed(`${summaryBeginMarker}\n${summaryEndMarker}\n`, report) ?? "";
  for (const text of [markdownOf(report), summary]) {
    expect(text.match(/^\w.*:$|writes \(op\/s\) \| \d/gm)).toEqual([
      "On fresh clusters:",
      "writes (op/s) | 1",
      "After a minute of load:",
      "writes (op/s) | 2",
    ]);
  }
  expect(markdownOf({ ...report, rows: report.rows.slice(1) })).not.toContain("fresh");
});

test("a peer without a figure leaves its cells empty, and the reason in the report", () => {
  const reasons = { etcd: "it has no such thing" };
  const only = { meridian: samples(1), zookeeper: [], etcd: [], floor: [] };
  const report = reportOf(comparison({ samples: only, reasons }));
  expect(report.rows[0]).toMatchObject({ zookeeper: null, etcd: null, met: null, reasons });
  expect(JSON.parse(JSON.stringify(report))).toEqual(report);
  expect(markdownOf(report)).toMatch(/\| writes \(op\/s\) +\| 1 +\| – +\| – +\| – +\| – +\|/);
});

test("the floor has a column only in a report that measured it", () => {
  const measured = { meridian: samples(1), zookeeper: [], etcd: [], floor: samples(7) };
  const text = markdownOf(reportOf(comparison({ samples: measured })));
  expect(text).toMatch(/\| etcd \| floor \|[^]*\| 1 +\| – +\| – +\| 7 +\|/);
  expect(markdownOf(reportOf(comparison({})))).not.toContain("floor");
});

test("both tables name failed rounds and an interruption", () => {
  const measured = {
    samples: { meridian: samples(1), zookeeper: samples(2), etcd: [], floor: [] },
  };
  const reasons = { zookeeper: "server zk-1 has exited\nits log" };
  const report = { ...reportOf(comparison({ ...measured, reasons })), interrupted: true };
  const summary = embed(`${summaryBeginMarker}\n${summaryEndMarker}\n`, report);
  for (const text of [markdownOf(report), summary]) {
    expect(text).toContain("- The run was interrupted.\n");
    expect(text).toContain("- write, ZooKeeper: server zk-1 has exited (rounds measured: 1)\n");
  }
});

test("a table names failed operations and changed sizes", () => {
  const etcd = [1, 2].map((round) => ({ round, value: 1, details: { failures: round } }));
  const measured = comparison({
    samples: { meridian: samples(1), zookeeper: [], etcd, floor: [] },
  });
  const overrides = overridesIn({ MERIDIAN_BENCH_ZNODES: "1000", MERIDIAN_BENCH_CRASHES: "" });
  expect(caveatsOf(reportOf({ ...measured, overrides }))).toEqual([
    "Trials did not use their usual sizes: MERIDIAN_BENCH_ZNODES=1000",
    "write, etcd: operations that failed or could not be sent in time: 3",
  ]);
});

test("an embedded table has the line endings of its page", () => {
  const page = embed(`a\r\n${beginMarker}\r\n${endMarker}\r\n`, reportOf(comparison({})));
  expect(page).not.toMatch(/[^\r]\n/);
});

test("a table says where and when its figures were taken", () => {
  const text = markdownOf(reportOf(comparison({})));
  expect(text).toContain("2026-01-02");
  expect(text).toContain("2 × a processor");
  expect(text).toContain("Meridian 0.1.0");
  expect(text.replaceAll("\n", " ")).toContain("etcd not measured: not selected");
  for (const line of text.split("\n\n").at(-1)?.split("\n") ?? []) {
    expect(line.length).toBeLessThanOrEqual(120);
  }
});

test("a table takes the place of the one between the markers, and of nothing else", () => {
  const report = reportOf(comparison({}));
  const page = `before\n\n${beginMarker}\nold\n${endMarker}\n\nafter\n`;
  const once = embed(page, report);
  expect(once).toMatch(/^before\n\n<!--.*-->\n\n\| /);
  expect(once).toMatch(/\n\n<!-- [^\n]* -->\n\nafter\n$/);
  expect(once).not.toContain("old");
  expect(embed(once ?? "", report)).toBe(once);
  expect(embed("no markers", report)).toBeUndefined();
  expect(embed(`${endMarker}${beginMarker}`, report)).toBeUndefined();
});

test("figures have three digits that count", () => {
  expect(figure(53_412.7)).toBe("53,400");
  expect(figure(0.012_345)).toBe("0.0123");
  expect(figure(0)).toBe("0");
  expect(figure(null)).toBe("–");
  expect(times(12.34)).toBe("12 ×");
  expect(times(0.987)).toBe("0.99 ×");
});
