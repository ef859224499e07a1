import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

import { GrowthHistory, type GrowthSample } from "../src/growth/growth-history.ts";

const hourMs = 3_600_000;
const size: Omit<GrowthSample, "atMs"> = {
  znodes: 1,
  dataBytes: 2,
  memoryBytes: 3,
  diskFreeBytes: 4,
  operations: 5,
  cpuMs: 6,
  uptimeMs: 7,
};

test("a sample an hour stays for a week, and one a day for longer", () => {
  let nowMs = 0;
  const history = new GrowthHistory({ file: undefined, wallMs: () => nowMs, onFailure: () => {} });
  for (; nowMs < 30 * 24 * hourMs; nowMs += hourMs / 2) history.look(() => size);
  expect(history.samples).toHaveLength(7 * 24 + 23);
});

test("samples outlive the process", async () => {
  const folder = mkdtempSync(join(tmpdir(), "meridian-growth-"));
  const file = join(folder, "data", "growth.jsonl");
  const failures: Error[] = [];
  const open = (wallMs: () => number) => {
    return new GrowthHistory({ file, wallMs, onFailure: (error) => failures.push(error) });
  };
  const first = open(() => hourMs);
  first.look(() => size);
  await first.settled();
  const second = open(() => 2 * hourMs);
  second.look(() => size);
  await second.settled();
  expect(open(() => 0).samples.map(({ atMs }) => atMs)).toEqual([hourMs, 2 * hourMs]);
  expect(failures).toEqual([]);
  rmSync(folder, { recursive: true });
});

test("a clock that is set back does not end the samples", () => {
  let nowMs = 100 * hourMs;
  const history = new GrowthHistory({ file: undefined, wallMs: () => nowMs, onFailure: () => {} });
  history.look(() => size);
  nowMs = 50 * hourMs;
  history.look(() => size);
  expect(history.samples.map(({ atMs }) => atMs)).toEqual([nowMs]);
});

test("a damaged line costs only its own sample", () => {
  const folder = mkdtempSync(join(tmpdir(), "meridian-growth-"));
  const file = join(folder, "growth.jsonl");
  const [first, last] = [1, 2].map((atMs) => JSON.stringify({ ...size, atMs }));
  writeFileSync(file, [first, '{"atMs":', "null", last].join("\n"));
  const { samples } = new GrowthHistory({ file, wallMs: () => 0, onFailure: () => {} });
  rmSync(folder, { recursive: true });
  expect(samples.map(({ atMs }) => atMs)).toEqual([1, 2]);
});
