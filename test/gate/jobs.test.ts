import { expect, test } from "vitest";
import { jobsOf } from "./jobs.mjs";

const unknown = new Map();

test("files that share a worker form few jobs of equal size, and any other file its own", () => {
  const shared = Array.from({ length: 62 }, (_, index) => `packages/p${index}/test/a.test.ts`);
  const jobs = jobsOf([...shared, "packages/p0/test/b.slow.test.ts"], unknown);
  expect(jobs.map(({ files }) => files.length)).toEqual([1, 31, 31]);
});

test("without recorded costs, a file's declared demands hold, also for its release rows", () => {
  const files = ["new", "doors/robustness.release", "regions/shared.release"];
  const paths = files.map((name) => `test/system/${name}.test.ts`);
  expect(jobsOf(paths, unknown)).toMatchObject([
    { files: [paths[1]], processes: 18, isAlone: false },
    { files: [paths[0]], processes: 4, isAlone: false },
    { files: [paths[2]], isAlone: true },
  ]);
});

test("recorded costs replace the guesses, and the longest job comes first", () => {
  const costs = new Map([
    ["test/system/short.test.ts", { seconds: 2, processes: 1 }],
    ["test/system/long.test.ts", { seconds: 90, processes: 9 }],
  ]);
  expect(jobsOf([...costs.keys()], costs)).toMatchObject([...costs.values()].toReversed());
});
