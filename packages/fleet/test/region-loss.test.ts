import { expect, test } from "vitest";

import { brokenGoals } from "../src/plan/goals.ts";
import type { PlacedPlatform, PlacedZone } from "../src/plan/platform-model.ts";
import { loseRegion } from "../src/plan/region-loss.ts";
import { writeLatency } from "../src/plan/write-latency.ts";
import { printedZones } from "./printed-zones.ts";

const regions = ["a", "b", "c"];
const regional = regions.map((region) => ({ node: region, region, role: "regional-voter" }));
const voter = (region: string, group: string) => {
  const role = group === "witness" ? "witness" : "global-voter";
  return { node: `${region}-${group}`, region, role, group };
};
const global = [voter("a", "primary"), voter("b", "secondary"), voter("c", "witness")];

function zone(prefix: string, consistency: string, more: Partial<PlacedZone> = {}): PlacedZone {
  return { prefix, consistency, home: "", acks: 0, ...more };
}

const zones = [
  zone("/", "strict"),
  zone("/regions/{region}", "regional", { home: "{region}" }),
  zone("/orders", "regional", { home: "a", acks: 1 }),
  zone("/private", "regional", { home: "a", residency: ["a"] }),
  zone("/shared", "eventual"),
];

/** The copies in b are 20 ms old, and those in c are 50 ms old. */
const platform: PlacedPlatform = {
  nodes: [...global, ...regional],
  zones,
  copyAgeMs: (_, region) => (region === "b" ? 20 : 50),
};

function outcome(changed: Partial<PlacedPlatform>, region: string): Record<string, unknown> {
  const told = printedZones({ ...platform, ...changed }, region);
  return Object.fromEntries(
    told.map(({ prefix, downtimeMs, lossMs }) => [prefix, [downtimeMs, lossMs]]),
  );
}

test("a lost region takes its own writes with it, as far as no other region has them", () => {
  expect(outcome({}, "a")).toEqual({
    "/": [2_800, 0],
    "/regions/a": [null, 20],
    "/orders": [null, 0],
    "/private": [null, null],
    "/shared": [0, 20],
  });
  expect(outcome({}, "c")).toMatchObject({ "/": [0, 0], "/orders": [0, 0], "/shared": [0, 20] });
});

test("a region with voters of the global tier alone has no zone of its own", () => {
  const nodes = [...global, ...regional.slice(1)];
  expect(Object.keys(outcome({ nodes }, "a"))).not.toContain("/regions/a");
  expect(Object.keys(outcome({ nodes }, "b"))).toContain("/regions/b");
});

test("the secondary leads without the primary, and the witnesses never do", () => {
  expect(loseRegion(platform, "a")).toMatchObject({ leader: "b", critical: ["b", "c"] });
  expect(loseRegion({ ...platform, leader: "b" }, "c").leader).toBe("b");
  expect(loseRegion({ ...platform, leader: "b" }, "b").leader).toBe("a");
});

test("a second loss stops strict writes, and takes the last ones with it", () => {
  const isDown = (region: string) => region === "b";
  const nodes = platform.nodes.map((node) => ({ ...node, isDown: isDown(node.region) }));
  const { leader, critical } = loseRegion({ ...platform, nodes }, "a");
  const told = printedZones({ ...platform, nodes }, "a");
  expect([leader, critical]).toEqual([undefined, []]);
  expect(told[0]).toMatchObject({ downtimeMs: null, loss: "last", lossMs: 50, remedy: "" });
  const without = printedZones({ ...platform, nodes }, "c")[0];
  expect(without?.remedy).toBe("meridian global force-promote --accept-loss --region a");
});

test("a held leadership does not move, and nothing is lost", () => {
  const held = printedZones({ ...platform, heldBy: "primary" }, "a");
  const remedy = "meridian global release";
  expect(held[0]).toMatchObject({ downtimeMs: null, loss: "none", remedy });
});

test("with primary and secondary in one region, its loss stops strict writes", () => {
  const nodes = [voter("a", "primary"), voter("a", "secondary"), voter("c", "witness")];
  const told = printedZones({ ...platform, nodes: [...nodes, ...regional] }, "a");
  expect(told[0]).toMatchObject({ downtimeMs: null, loss: "last", lossMs: 20 });
});

test("goals are broken by what is longer, and by what is not known", () => {
  const lost = loseRegion({ ...platform, zones: zones.slice(0, 2) }, "a");
  expect(brokenGoals(lost, {})).toEqual([]);
  expect(brokenGoals(lost, { maxLoss: 20 })).toEqual([]);
  expect(brokenGoals(lost, { maxLoss: 0, maxDowntime: 10_000 })).toEqual([
    "without a, /regions/a cannot accept writes until repaired",
    "without a, /regions/a may lose the last 20ms",
  ]);
  const unknown = { ...platform, copyAgeMs: () => undefined };
  expect(brokenGoals(loseRegion(unknown, "a"), { maxLoss: 60_000 })).toContain(
    "without a, /shared may lose the most recent writes",
  );
});

/** The platform while the named nodes, or all nodes of the named regions, are down. */
function without(...names: readonly string[]): PlacedPlatform {
  const nodes = platform.nodes.map((node) => {
    return { ...node, isDown: names.includes(node.region) || names.includes(node.node) };
  });
  return { ...platform, nodes };
}

function repairs(of: PlacedPlatform, region: string): Record<string, string> {
  const stopped = printedZones(of, region).filter(({ downtimeMs }) => downtimeMs === null);
  return Object.fromEntries(
    stopped.map(({ prefix, remedy, advice }) => [prefix, remedy || advice]),
  );
}

test("a region that is down already has the repairs that were foretold for it", () => {
  expect(repairs(without("a"), "a")).toEqual(repairs(platform, "a"));
  expect(repairs(without("a"), "a")).toEqual({
    "/regions/a": "meridian zone move /regions/a --lost --yes",
    "/orders": "meridian zone move /orders --lost --yes",
    "/private": "no other region has a mirror: bring a back, or restore a backup",
  });
  expect(outcome(without("a"), "a")).toMatchObject({ "/shared": [0, 20] });
});

test("the loss of another region comes on top of the one that is down", () => {
  expect(repairs(without("a"), "c")).toMatchObject({
    "/": "meridian global force-promote --accept-loss --region b",
    "/regions/a": "meridian zone move /regions/a --lost --yes",
    "/regions/c": "meridian zone move /regions/c --lost --yes",
  });
  // Region c may be the one that acknowledged the last orders.
  expect(outcome(without("a"), "c")).toMatchObject({ "/orders": [null, 20] });
  expect(loseRegion(without("a"), "c").nodes).toEqual({ all: 6, before: 4, after: 2 });
});

test("a home with a minority of its voters does not serve", () => {
  const more = [2, 3].map((at) => ({ ...regional[1]!, node: `b${at}`, isDown: true }));
  const nodes = [...platform.nodes, ...more];
  expect(repairs({ ...platform, nodes }, "c")).toHaveProperty(["/regions/b"]);
});

test("a zone stops when too few regions are left to acknowledge its writes", () => {
  const asking = (acks: PlacedZone["acks"]) => [zone("/orders", "regional", { home: "a", acks })];
  expect(repairs({ ...platform, zones: asking(1) }, "c")).toEqual({});
  for (const acks of [2, "all"] as const) {
    expect(repairs({ ...platform, zones: asking(acks) }, "c")["/orders"]).toMatch(
      /lower its --acks/,
    );
  }
});

test.for([1, "all"] as const)("only the regions in replicate count for acks of %s", (acks) => {
  const zones = [zone("/orders", "regional", { home: "a", acks, replicate: ["a", "c"] })];
  expect(repairs({ ...platform, zones }, "c")["/orders"]).toMatch(/lower its --acks/);
  expect(repairs({ ...platform, zones }, "b")).toEqual({});
  expect(printedZones({ ...platform, zones }, "a")[0]?.advice).toMatch(/after the move/);
});

test("a takeover that leaves too few regions for a zone's acks is not the whole repair", () => {
  const adviceFor = (acks: PlacedZone["acks"]) => {
    const asking = [zone("/orders", "regional", { home: "a", acks })];
    return printedZones({ ...platform, zones: asking }, "a")[0]?.advice;
  };
  expect(adviceFor(1)).toBe("");
  for (const acks of [2, "all"] as const)
    expect(adviceFor(acks)).toMatch(/after the move, .* --acks/);
  const orders = printedZones(without("c"), "a").find(({ prefix }) => prefix === "/orders");
  expect(orders?.advice).toContain("the move is refused without c");
});

test("a region that is cut off from a zone's home does not count for its acks", () => {
  const cut = { ...platform, isCut: (...ends: string[]) => !ends.includes("c") };
  expect(repairs(cut, "c")["/orders"]).toMatch(/lower its --acks/);
  expect(repairs(cut, "b")).not.toHaveProperty(["/orders"]);
});

test("a region's zone that has moved is judged by its new home", () => {
  const moved = [...zones.slice(0, 2), zone("/regions/a", "regional", { home: "b" })];
  expect(repairs({ ...without("a"), zones: moved }, "a")).toEqual({});
  expect(repairs({ ...platform, zones: moved }, "b")).toHaveProperty(["/regions/a"]);
});

test("without a global tier, zones move only while the home of the zone table serves", () => {
  const owned = {
    ...platform,
    nodes: regional,
    zones: [zone("/", "regional", { home: "a" }), zones[1]!],
  };
  expect(repairs(owned, "b")).toEqual({
    "/regions/b": "meridian zone move /regions/b --lost --yes",
  });
  expect(repairs(owned, "a")["/regions/a"]).toMatch(/^no zone can move without the zone table/);
});

test("a zone that is not known to accept writes now meets no goal", () => {
  const unsure = { ...platform, zones: zones.slice(0, 1), verdictOn: () => "unknown" as const };
  expect(brokenGoals(loseRegion(unsure, "c"), { maxDowntime: 10_000 })).toEqual([
    "without c, / is not known to accept writes",
  ]);
});

test("strict writes cost what the present leader and the voters in service make them cost", () => {
  const real = { a: "eu-west", b: "us-east", c: "us-west" } as Record<string, string>;
  const costs = (leader: string | undefined, ...down: readonly string[]) => {
    const nodes = without(...down).nodes.map((it) => ({ ...it, region: real[it.region]! }));
    return writeLatency(nodes, "real", undefined, { ...platform, nodes, leader });
  };
  const { now, presentMs } = costs("eu-west");
  expect(presentMs).toEqual(now.writeMs);
  expect(costs("eu-west", "b").presentMs?.["eu-west"]).toBeGreaterThan(now.writeMs["eu-west"]!);
  expect(costs("eu-west", "b", "c").presentMs).toBeUndefined();
  expect(costs(undefined).presentMs).toBeUndefined();
});

test.each([
  ["jobs", "c", null],
  ["c", "c", null],
  ["global", "a", 2_800],
  ["jobs", "a", 0],
  ["c", "a", 0],
])("an etcd store that stayed in %s stops without %s for %s ms", (cluster, lost, downtimeMs) => {
  const nodes = [...platform.nodes, { ...voter("c", "primary"), memberOf: "jobs" }];
  const moved = zone("/etcd", "regional", { home: "b", stores: { "/etcd": cluster } });
  const [told] = printedZones({ ...platform, nodes, zones: [moved] }, lost);
  expect(told?.downtimeMs).toBe(downtimeMs);
  expect(told?.advice.includes(`/etcd stays in ${cluster}`)).toBe(downtimeMs !== 0);
});
