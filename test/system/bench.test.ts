/** Tests `meridian bench`: cluster load, and comparisons without peers. No figures are checked. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import type { LoadRunResult, Report } from "@meridian/bench";

import { Cluster } from "./support/cluster.ts";
import { until } from "./support/condition.ts";
import { hasProcessTable, processesNaming } from "./support/process-table.ts";
import { meridian, meridianOk } from "./support/program.ts";
import { RunningCommand } from "./support/running-command.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";

const short = ["--seconds", "1", "--warm-up", "0"];
const ports = ["--base-port", String(await claimPorts("comparison"))];

test("load runs as it is mixed, says what came of it, and leaves nothing behind", async () => {
  await using scratch = new Scratch("bench-run");
  await using cluster = await Cluster.start(scratch, 3);
  const mix = ["--mix", "read=50,strict-read=10,write=30,create=10", "--connections", "2"];
  const run = ["bench", "run", ...mix, ...short, "--keys", "50", "-o", "json"];
  const closed = await cluster.run([...run, "--outstanding", "20", "--seconds", "2"]);
  expect(closed).toMatchObject({ code: 0, stdout: expect.stringContaining("kinds") });
  expect(closed.stderr).toMatch(/^meridian: 1 s: \d+ op\/s, p50 .* so far, 0 errors$/m);
  const result = JSON.parse(closed.stdout) as LoadRunResult;
  expect(result.errors).toEqual({});
  const kinds = result.kinds.map(({ kind }) => kind);
  expect(kinds).toEqual(["read", "strict-read", "write", "create"]);
  for (const { operations } of result.kinds) expect(operations).toBeGreaterThan(0);
  const open = await cluster.run([...run, "--rate", "100", "--keep"]);
  const paced = JSON.parse(open.stdout) as LoadRunResult;
  expect(paced.operations).toBeGreaterThan(0);
  // The first run removed its folder; the second was asked to keep it.
  const client = await cluster.client();
  const { children } = await client.children("/regions/local/bench");
  expect(children.map(({ name }) => `/regions/local/bench/${name}`)).toEqual([paced.prefix]);
  const wrong = await cluster.run(["bench", "run", "--mix", "reads=1"]);
  expect(wrong).toMatchObject({ code: 2, stdout: "" });
  expect(wrong.stderr).toContain("read, strict-read, write, create");
});

/** A comparison starts two clusters in turn, with whatever CPU the other test files leave. */
const comparisonMsMax = 100_000;

test("a comparison without peers has figures of Meridian alone, and leaves nothing", async () => {
  await using scratch = new Scratch("bench-compare");
  const base = ["--peers", "", "--rounds", "1", "--data", scratch.path];
  const rows = ["--only", "lock,write-1000x1,latency,crash-region"];
  const args = ["bench", "compare", ...base, ...ports, ...rows, ...short, "-ojson"];
  // One crash is enough to show that the trial kills, detects the next write, and restarts.
  const environment = { MERIDIAN_BENCH_CRASHES: "1" };
  const text = await meridianOk(args, { environment, deadlineMs: comparisonMsMax });
  const report = JSON.parse(text) as Report;
  expect(report.versions).toMatchObject({ meridian: "0.7.0" });
  expect(report.versions["etcd"]).toContain("not selected");
  const names = report.rows.map(({ name }) => name);
  const loads = ["lock", "write-1000x1", "latency-p50", "latency-p99"];
  expect(names).toEqual([...loads, "crash-region"]);
  for (const row of report.rows) {
    expect(row.meridian).toBeGreaterThan(0);
    const isLoad = loads.includes(row.name);
    expect(row).toMatchObject({ zookeeper: null, etcd: null });
    expect(row.met).not.toBe(true);
    expect((row.processorUs?.meridian ?? 0) > 0).toBe(row.unit === "op/s");
    // At a fixed rate, a busy machine makes the loader skip operations, which count as failures.
    const ofLoad = row.unit === "op/s" ? { failures: 0 } : {};
    const details = isLoad ? ofLoad : { count: 1, max: row.meridian };
    expect(row.samples.meridian[0]?.details).toMatchObject(details);
  }
  expect(readdirSync(scratch.path)).toEqual([]);
  const [result, page] = [join(scratch.path, "result.json"), join(scratch.path, "page.md")];
  writeFileSync(result, text);
  writeFileSync(page, "<!-- bench compare: begin -->\n<!-- bench compare: end -->\n");
  const again = ["bench", "compare", "--from", result, "--embed", page, "-o", "markdown"];
  const markdown = await meridianOk(again);
  expect(markdown).toContain("| write latency at 1,000 op/s, p50 (ms)");
  expect(readFileSync(page, "utf8")).toContain(markdown);
});

test.for([
  { signal: "SIGINT", output: "text" },
  { signal: "SIGTERM", output: "json" },
] as const)("$signal prints the figures so far, and leaves nothing", async (how, context) => {
  context.skip(!hasProcessTable, "needs /proc to look for processes");
  await using scratch = new Scratch("bench-interrupted");
  const data = join(scratch.path, "data");
  const base = ["--peers", "", "--data", data, "--rounds", "1000", "-o", how.output];
  const args = ["bench", "compare", ...base, ...ports, ...short, "--only", "write-1x1,lock"];
  await using command = new RunningCommand(args, {});
  await until("a figure", 30_000, () => /write-1x1 \d/.test(command.stderr) || undefined);
  expect(processesNaming(data).length).toBeGreaterThan(0);
  command.signal(how.signal);
  expect(await command.ended).toBe(1);
  const message = `interrupted by ${how.signal}; the results are partial`;
  const error = JSON.stringify({ code: "INTERRUPTED", message, retryable: false });
  expect(command.stdout + command.stderr).toContain(how.output === "json" ? error : message);
  const result = join(scratch.path, "result.json");
  writeFileSync(result, command.stdout);
  const shown =
    how.output === "json"
      ? await meridianOk(["bench", "compare", "--from", result])
      : command.stdout;
  expect(shown).toMatch(/^write-1x1 +op\/s +[\d,.]+ \([\d,.]+ µs\)/m);
  expect(shown).not.toContain("lock");
  expect(readdirSync(data)).toEqual([]);
  expect(processesNaming(join(data, "meridian"))).toEqual([]);
});

test("--from reads a result without spreads and processor times", async () => {
  await using scratch = new Scratch("bench-from");
  const figures = { meridian: 30, zookeeper: 10, etcd: null, ratios: { zookeeper: 3, etcd: null } };
  const row = { name: "write", title: "writes", unit: "op/s", ...figures, goal: "3", met: true };
  const result = join(scratch.path, "result.json");
  writeFileSync(result, JSON.stringify({ rows: [row, { ...row, name: "read" }] }));
  const text = await meridianOk(["bench", "compare", "--from", result, "--only", "write"]);
  expect(text).not.toContain("read");
  expect(text).toMatch(/^write +op\/s +30 +10 +– +3 × +–$/m);
});

test("a page without markers is refused before anything is measured", async () => {
  await using scratch = new Scratch("bench-embed");
  const page = join(scratch.path, "page.md");
  writeFileSync(page, "# Figures\n");
  const refused = await meridian(["bench", "compare", ...ports, "--embed", page]);
  expect(refused).toMatchObject({ code: 2, stdout: "" });
  expect(refused.stderr).toMatch(/^meridian: \S+ has no table markers/);
});

test("rows and peers that do not exist are refused with the names of those that do", async () => {
  const row = await meridian(["bench", "compare", "--only", "writing"]);
  expect(row).toMatchObject({ code: 2, stdout: "" });
  expect(row.stderr).toContain("write-1000x1, write-1000x10");
  const peer = await meridian(["bench", "compare", "--peers", "consul", "-o", "json"]);
  expect(peer.code).toBe(2);
  expect(peer.stdout).toContain("zookeeper, etcd");
});
