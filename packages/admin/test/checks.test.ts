import { expect, onTestFinished, test } from "vitest";
import {
  type CheckedClient,
  ConsistencyChecker,
  type FleetStatus,
  type Violation,
} from "../src/index.ts";
import { FaultyPlatform, type Fault } from "./faulty-platform.ts";
import { polledFleet } from "./polled-fleet.ts";

/** Polling rounds that fit in a minute at a dashboard's refresh rate. */
const roundsMax = 30;

async function check(fault: Fault): Promise<{ checker: ConsistencyChecker; found: Violation[] }> {
  const platform = new FaultyPlatform(fault);
  const found: Violation[] = [];
  let nowMs = 0;
  const checker = new ConsistencyChecker({
    newName: () => "check",
    nowMs: () => (nowMs += 100),
    random: () => 0,
    onViolation: (violation) => found.push(violation),
  });
  checker.noteFleet({ ...polledFleet(), zones: [] });
  for (const region of ["owner", "mirror"] as const) checker.add(platform.client(region));
  for (let round = 0; round < roundsMax; round += 1) {
    await checker.round();
    nowMs += 2_000;
  }
  checker.stop();
  return { checker, found };
}

test("a platform that keeps its promises has the full score", async () => {
  const { checker, found } = await check("none");
  expect(found).toEqual([]);
  expect(checker.score.score).toBe(1);
  const unchecked = checker.score.promises.filter(({ checked }) => checked === 0);
  expect(unchecked.map(({ promise }) => promise)).toEqual(["replicas"]);
});

test.each([
  ["stale read", "strict reads"],
  ["lost propagation", "stated age"],
  ["diverged mirror", "mirrors"],
  ["other version", "mirrors"],
  ["lost event", "watches"],
] as const)("a planted %s is found within a minute, with evidence", async (fault, promise) => {
  const { checker, found } = await check(fault);
  const violation = found.find((each) => each.promise === promise);
  expect(violation?.region).toBe("mirror");
  expect(Object.keys(violation?.evidence ?? {}).length).toBeGreaterThan(1);
  expect(checker.score.score).toBeLessThan(1);
});

test("members that differ at the same index break a promise, others do not", () => {
  const found: Violation[] = [];
  const options = { newName: () => "check", nowMs: () => 0, random: () => 0 };
  const checker = new ConsistencyChecker({ ...options, onViolation: (each) => found.push(each) });
  const member = (node: string, appliedIndex: number, digest: string) => {
    return { node, cluster: "us", role: "", status: { incarnation: 1, appliedIndex, digest } };
  };
  const look = (...nodes: object[]) => checker.noteFleet({ nodes } as unknown as FleetStatus);
  look(member("a", 5, "x"), member("b", 5, "x"), member("c", 4, "y"), member("d", 5, ""));
  expect(found).toEqual([]);
  look(member("a", 5, "x"), member("b", 5, "z"));
  expect(found.map(({ promise }) => promise)).toEqual(["replicas"]);
});

/** Checks a platform with groups from one region. Each path is a register of its own. */
function grouped(...more: readonly object[]) {
  const polled = polledFleet({ hasGroups: true });
  const system = { prefix: "/meridian", consistency: "strict" };
  const fleet = { ...polled, zones: [...polled.zones!, system, ...more] } as FleetStatus;
  const registers = new Map<string, FaultyPlatform>();
  const found: Violation[] = [];
  const world = { nowMs: 0, zones: fleet.zones, fails: (_call: string): boolean => false };
  const at = (path: string) => {
    if (!registers.has(path)) registers.set(path, new FaultyPlatform("none"));
    return registers.get(path)!.client("owner");
  };
  const calls = (["get", "set", "create"] as const).map((name) => {
    const call = (path: string, argument: never) =>
      world.fails(`${name} ${path}`)
        ? Promise.reject(new Error("no leader"))
        : at(path)[name](path, argument);
    return [name, call] as const;
  });
  const checker = new ConsistencyChecker({
    newName: () => "x",
    nowMs: () => (world.nowMs += 1),
    random: () => 0,
    onViolation: (violation) => found.push(violation),
  });
  checker.add({
    ...new FaultyPlatform("none").client("owner"),
    ...Object.fromEntries(calls),
    children: () => Promise.resolve({ children: [] }),
    zones: { list: () => Promise.resolve(world.zones) },
  } as unknown as CheckedClient);
  checker.noteFleet(fleet);
  onTestFinished(() => checker.stop());
  const inState = (wanted: string) =>
    checker.coverage.clusters.flatMap(({ cluster, state }) => (state === wanted ? cluster : []));
  return { checker, registers, found, world, inState };
}

test("the score covers each cluster with a place for the checks, and names the rest", async () => {
  const { checker, registers, inState } = grouped(
    { prefix: "/meridian-checks/b", consistency: "regional", home: "b" },
    { prefix: "/flags", consistency: "strict", strictReads: "local" },
  );
  expect(inState("checked")).toEqual([]);
  await checker.round();
  expect(inState("checked")).toEqual(["global", "b", "eu", "jobs"]);
  expect([...registers.keys()].filter((path) => !path.startsWith("/meridian/"))).toEqual([
    "/meridian-checks/b/x",
  ]);
  expect(checker.coverage.gaps.map(({ what }) => what)).toEqual([
    "writes to a, c",
    "local strict reads of /flags",
  ]);
});

test("a group that stops accepting writes no longer counts as checked", async () => {
  const { checker, world, inState } = grouped();
  await checker.round();
  world.fails = (call) => call.startsWith("set /meridian/groups/jobs");
  world.nowMs += 11_000;
  await checker.round();
  expect([inState("checked"), inState("failing")]).toEqual([["global", "eu"], ["jobs"]]);
  expect(checker.coverage.gaps).toContainEqual({ what: "writes to jobs", reason: "no leader" });
});

test("a write that a failover loses is found before the next one hides it", async () => {
  const { checker, world, registers, found } = grouped();
  await checker.round();
  world.fails = () => true;
  await checker.round();
  registers.get("/meridian/groups/eu/checks/x")!.lose(1);
  let reads = 0;
  world.fails = (call) => call.startsWith("get /meridian/groups/eu") && (reads += 1) > 1;
  await checker.round();
  expect(found).toMatchObject([{ promise: "strict reads", evidence: { from: { cluster: "eu" } } }]);
});

test.each([true, false])(
  "a missing register is a violation if its zone stays: %s",
  async (stays) => {
    const { checker, world, registers, found } = grouped();
    await checker.round();
    registers.delete("/meridian/groups/eu/checks/x");
    world.fails = (call) => call.startsWith("set");
    if (!stays) world.zones = polledFleet().zones;
    await checker.round();
    expect(found.length > 0).toBe(stays);
  },
);
