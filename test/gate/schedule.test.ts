import { resolve } from "node:path";
import { expect, test } from "vitest";
import { readCosts } from "./costs.mjs";
import { alone, jobsOf } from "./jobs.mjs";
import { nextJob } from "./schedule.mjs";
import { alwaysQuick, testFiles, tiers } from "./tiers.mjs";

const files: string[] = testFiles(resolve(import.meta.dirname, "../.."));
const job = (processes: number) => ({ workers: 1, processes });
const [busy, idle] = [0, 2].map((idleCores) => ({ cores: 2, idleCores }));

test.each([
  ["packages/a/test/new.test.ts", undefined, ["quick"]],
  ["packages/a/test/pure.test.ts", {}, ["quick"]],
  ["packages/a/test/etcdctl.test.ts", { processes: 1 }, ["daily"]],
  ["packages/a/test/sweep.test.ts", { cpuSeconds: 30 }, ["daily"]],
  ["packages/a/test/timers.test.ts", { seconds: 30 }, ["daily"]],
  ["packages/a/test/kafka.slow.test.ts", undefined, ["system"]],
  ["test/compatibility/new.test.ts", undefined, ["daily"]],
  ["test/system/tour.test.ts", {}, ["daily", "system"]],
  ["test/programs/new.test.ts", undefined, ["programs"]],
])("%s with the cost %j is in %j", (file, changes, expected) => {
  const cost = changes && { seconds: 1, cpuSeconds: 1, processes: 0, ...changes };
  const found = Object.entries<Function>(tiers).filter(([, has]) => has(file, cost));
  expect(found.map(([name]) => name)).toEqual(expected);
});

test("every test file is in exactly one job", () => {
  const jobs: { files: string[] }[] = jobsOf(files, readCosts(), 2);
  expect(jobs.flatMap((one) => one.files).toSorted()).toEqual(files);
});

test("the files that the gate names exist", () => {
  expect([...alone, ...alwaysQuick].filter((file) => !files.includes(file))).toEqual([]);
});

test("a job waits until its processes fit, and smaller ones pass it", () => {
  expect(nextJob([job(15), job(3)], [job(15)], idle)).toEqual(job(3));
  expect(nextJob([job(15)], [job(15)], idle)).toBeUndefined();
});

test.each([38, Infinity])("a job of %d processes runs alone", (processes) => {
  expect(nextJob([job(processes)], [job(0)], idle)).toBeUndefined();
  expect(nextJob([job(processes)], [], busy)).toEqual(job(processes));
  expect(nextJob([job(0)], [job(processes)], idle)).toBeUndefined();
});

test("more jobs than cores run only on an idle machine, and not without a bound", () => {
  const admits = (count: number, machine: unknown) =>
    nextJob([job(0)], Array(count).fill(job(0)), machine) !== undefined;
  expect([1, 2].map((count) => admits(count, busy))).toEqual([true, false]);
  expect([2, 5].map((count) => admits(count, idle))).toEqual([true, false]);
});
