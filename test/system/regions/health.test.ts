/** Injects one kind of fault after another. The tools name each, and say nothing else. */
import type { FleetHealth } from "@meridian/admin";
import type { View } from "@meridian/dashboard";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { Scratch } from "../support/scratch.ts";
import { nodeNames, startWatchedPlatform, type WatchedPlatform } from "./watched-platform.ts";

let scratch: Scratch;
let platform: WatchedPlatform;
let dashboard: RunningCommand;

beforeAll(async () => {
  scratch = new Scratch("health");
  platform = await startWatchedPlatform(scratch);
  await until("a healthy start", 60_000, async () => (await run("status")).code === 0 || undefined);
  const args = ["dashboard", "--no-open", "--listen", "127.0.0.1:0"];
  dashboard = new RunningCommand(args, platform.environment);
});

afterAll(async () => {
  await dashboard[Symbol.asyncDispose]();
  await platform[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

const stranded = /^the zone \/regions\/b is stranded in b; .* `meridian zone move \/regions\/b/;
const allWritable = { global: "good", a: "good", b: "good" };

test("a healthy platform has no problem, and all its nodes are ready", async () => {
  const { health } = await expectTools(0, [], allWritable);
  expect(health.zones?.map(({ prefix, verdict }) => `${prefix} ${verdict}`)).toEqual(
    expect.arrayContaining(["/ good", "/regions/a good", "/regions/b good"]),
  );
  expect((await run("status")).stdout).not.toContain("none");
  for (const name of nodeNames) await untilReadiness(name, 200, /^ok\n$/);
});

test("a one-way cut, a stale edge and a wrong clock are named, and cost no readiness", async () => {
  platform.links.dark = true;
  platform.setClock(3_600_000);
  const problems = [
    /^b is cut off from the global tier/,
    /^the mirrors of (global, a|a, global) in b are up to .* old$/,
    /^the clock of a3 is 60 min ahead of its cluster/,
    /^the edge e1 is stale/,
  ];
  await expectTools(8, problems, allWritable);
  await untilReadiness("b1", 200, /b is cut off/);
  await untilReadiness("e1", 200, /e1 is stale/);
  const metrics = await (await platform.page("b1", "/metrics")).text();
  expect(metrics).toContain('meridian_mirror_stale{origin="a"} 1');
  expect(metrics).toContain('meridian_problem{kind="cut-off"} 1');
  platform.links.dark = false;
  platform.setClock(0);
  await expectTools(0, [], allWritable);
});

test("killed nodes and a lost quorum are named; voters return ready", async () => {
  for (const name of ["a3", "e1"] as const) await platform.node(name).stop("SIGKILL");
  const killed = [/^a3 is not responding: connection refused$/, /^e1 is not responding/];
  await expectTools(8, killed, allWritable);
  await platform.node("a2").stop("SIGKILL");
  await untilReadiness("a1", 503, /a1 knows no leader of a/);
  const problems = [/^a has no leader/, /^the zone \/regions\/a is stranded/, /^a2 /, ...killed];
  await expectTools(8, problems, { ...allWritable, a: "bad" });
  for (const name of ["a2", "a3", "e1"] as const) platform.node(name).start();
  for (const name of ["a1", "a2", "a3"] as const) await untilReadiness(name, 200, /^ok/);
});

test("a full memory and a backend that is away are named", async () => {
  const backend = { address: `etcd://${platform.closedAddress}/app/`, root: "/regions/b/etcd" };
  await platform.restart("b1", { backend, limits: { reserveBytes: 0, treeBytes: 1 } });
  const problems = [/^b is rejecting writes/, /^b1 has no memory/, /^b cannot use etcd:/];
  await expectTools(3, problems, { ...allWritable, b: "bad" });
  await platform.restart("b1");
  await expectTools(0, [], allWritable);
});

test("a paused region is not known, a killed one is down, and the repair works", async () => {
  platform.node("b1").signal("SIGSTOP");
  const silent = [/^it is not known whether b can accept writes/, stranded, /^b1 is not resp/];
  await expectTools(8, silent, { ...allWritable, b: "unknown" });
  expect((await run("status")).stdout).toMatch(/^b +not known +- +- +0 of 1 +- +not known$/m);
  const backends = await run("backends", "check", "-o", "json");
  expect([backends.code, JSON.parse(backends.stdout)]).toEqual([
    8,
    { backends: [], unknown: ["b"] },
  ]);

  await platform.node("b1").stop("SIGKILL");
  const down = [/^b cannot accept writes/, stranded, /^b1 is not responding: connection refused/];
  const { health } = await expectTools(8, down, { ...allWritable, b: "bad" });
  const remedy = health.zones?.find(({ isStranded }) => isStranded)?.remedy ?? "";
  expect((await run("plan", "lose", "b")).stdout).toContain(remedy);
  expect(await run(...remedy.split(" ").slice(1))).toMatchObject({ code: 0 });
  await expectTools(8, [/^b cannot accept writes/, /^b1 /], { ...allWritable, b: "bad" });
});

function run(...args: readonly string[]) {
  return meridian(args, { environment: platform.environment });
}

/** Waits until `status`, `plan lose` and the dashboard each list these problems and no others. */
async function expectTools(code: number, patterns: readonly RegExp[], clusters: object) {
  const problems = patterns.map((pattern) => expect.stringMatching(pattern) as unknown);
  const expectExactly = (said: readonly string[]): void => {
    expect(said).toEqual(expect.arrayContaining(problems));
    expect(said).toHaveLength(problems.length);
  };
  const told = await until(`status says ${patterns.join(", ")}`, 40_000, async () => {
    const ended = await run("status", "-o", "json");
    const said = JSON.parse(ended.stdout) as { problems: string[]; health: FleetHealth };
    expect([ended.code, said.problems]).toEqual([code, problems]);
    expect(verdictsOf(said.health.clusters)).toEqual(clusters);
    return said;
  });
  await until("the dashboard agrees", 20_000, async () => {
    const { origin, searchParams } = new URL(
      /is at (http[^\s;]+)/.exec(dashboard.stderr)?.[1] ?? "",
    );
    const headers = { authorization: `Bearer ${searchParams.get("secret")}` };
    const response = await fetch(`${origin}/api/view`, { headers });
    const { view } = (await response.json()) as { view: View };
    expectExactly(view.problems);
    expect(verdictsOf(view.clusters)).toEqual(clusters);
    expect(view.level === "good").toBe(code === 0);
    return view;
  });
  await until("the plan agrees", 20_000, async () => {
    const { stdout } = await run("plan", "lose", "b", "-o", "json");
    const plan = JSON.parse(stdout) as { problems: string[]; unknown: string[] };
    // A plan shows zones in its table, not among its problems.
    const zones = told.health.findings.flatMap(({ kind, text }) => (kind === "zone" ? [text] : []));
    expectExactly([...plan.problems, ...plan.unknown, ...zones]);
    return plan;
  });
  return told;
}

function verdictsOf(clusters: FleetHealth["clusters"]): object {
  return Object.fromEntries(clusters.map(({ name, verdict }) => [name, verdict]));
}

function untilReadiness(name: (typeof nodeNames)[number], status: number, body: RegExp) {
  return until(`/readyz of ${name} answers ${status}`, 30_000, async () => {
    const response = await platform.page(name, "/readyz");
    expect([response.status, await response.text()]).toEqual([status, expect.stringMatching(body)]);
    return true;
  });
}
