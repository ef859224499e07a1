/** The rows of `meridian bench compare` that `bench.test.ts` leaves out. No figures are checked. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { missingOfZookeeper, type Report } from "@meridian/bench";

import { meridianOk } from "./support/program.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";

const short = ["--seconds", "1", "--warm-up", "0"];
const ports = ["--base-port", String(await claimPorts("comparison"))];
/** A comparison starts two clusters in turn, with whatever CPU the other test files leave. */
const comparisonMsMax = 100_000;

test("a rate is reported fresh and after sustained load, and says which it is", async () => {
  await using scratch = new Scratch("bench-sustained");
  const base = ["--peers", "", "--rounds", "1", "--data", scratch.path];
  const only = ["--only", "write-1x1,sustained-write-1x1"];
  const args = ["bench", "compare", ...base, ...ports, ...only, ...short, "-ojson"];
  const environment = { MERIDIAN_BENCH_SUSTAINED_SECONDS: "1" };
  const text = await meridianOk(args, { environment, deadlineMs: comparisonMsMax });
  const { rows } = JSON.parse(text) as Report;
  expect(rows.map(({ state }) => state)).toEqual(["fresh", "sustained"]);
  for (const row of rows) expect(row.meridian).toBeGreaterThan(0);
  const result = join(scratch.path, "result.json");
  writeFileSync(result, text);
  const shown = await meridianOk(["bench", "compare", "--from", result]);
  expect(shown).toMatch(/^On fresh clusters:\nROW .*\nwrite-1x1 /);
  expect(shown).toMatch(/^After a minute of load:\nROW .*\nsustained-write-1x1 /m);
  expect(shown).toContain("MERIDIAN_BENCH_SUSTAINED_SECONDS=1");
});

test.for(["zookeeper", "etcd"])("--quick measures the %s door", async (door, context) => {
  const isMissing = door === "zookeeper" && missingOfZookeeper().length > 0;
  context.skip(isMissing, "needs ZooKeeper's Java client");
  await using scratch = new Scratch("bench-door");
  const base = [
    "--quick",
    "--peers",
    "",
    "--warm-up",
    "0",
    "--seconds",
    "2",
    "--data",
    scratch.path,
  ];
  const only = `door-${door}-write-1x16,door-${door}-lock`;
  const args = ["bench", "compare", ...base, ...ports, "--only", only, "-ojson"];
  const { rows } = JSON.parse(await meridianOk(args, { deadlineMs: comparisonMsMax })) as Report;
  expect(rows.map(({ name }) => name).join()).toBe(only);
  for (const { samples, processorUs } of rows) {
    expect(samples.meridian.map(({ details }) => details["failures"])).toEqual([0, 0, 0]);
    expect(processorUs?.meridian).toBeGreaterThan(0);
  }
});
