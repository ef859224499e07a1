import type { FleetStatus } from "@meridian/admin";
import { expect, test } from "vitest";

import { nodeConfig, parseFleet, warningsOf } from "../src/deployment/fleet.ts";
import { rendered, renderings } from "../src/deployment/rendering.ts";
import { canHandOver, upgradeOrder } from "../src/deployment/rolling-upgrade.ts";
import { weaknesses } from "../src/deployment/survival.ts";
import { fleetTemplate } from "../src/deployment/template.ts";
import { namesOf, withNames } from "../src/gameday/names.ts";
import { isLed } from "../src/gameday/platform-stage.ts";
import { parseScenario } from "../src/gameday/scenario.ts";
import type { PlacedPlatform } from "../src/plan/platform-model.ts";
import { loseRegion } from "../src/plan/region-loss.ts";
import { writeLatency } from "../src/plan/write-latency.ts";
import { scenarioText } from "../src/scenarios.ts";
import { printedZones } from "./printed-zones.ts";

const plain = fleetTemplate("shop", ["us-east", "us-west", "eu-west"]);
const text = `${plain}
groups:
  europe:
    primary: { region: eu-central, voters: 2 }
    secondary: { region: us-west, voters: 1 }
    witnesses: [us-east]
    failback: {}
  jobs:
    primary: { region: us-west, voters: 1 }
zones:
  - { prefix: /eu, consistency: strict, home: europe }
  - { prefix: /jobs, consistency: strict, home: jobs }
`;
const fleet = parseFleet("fleet.yaml", text);
const platform: PlacedPlatform = {
  nodes: fleet.nodes.map((node) => ({ ...node, node: node.name })),
  zones: nodeConfig(fleet, "us-east-1").zones!.map((zone) => ({ ...zone, acks: 0 })),
  copyAgeMs: () => 20,
};

test("a group is a cluster of its own, which every node knows", () => {
  const { cluster, global, memberOf } = nodeConfig(fleet, "us-east-europe-witness-1");
  expect([memberOf, cluster.length, global.length]).toEqual(["europe", 4, 9]);
  expect(nodeConfig(fleet, "us-east-global-1").cluster).toEqual(global);
  expect(nodeConfig(fleet, "eu-west-1").groups?.["europe"]).toEqual(cluster);
});

test("failback reaches only the members of its group", () => {
  const both = parseFleet("f", text.replace("\nglobal:", "$&\n  failback: { dwellMs: 5000 }"));
  const names = ["us-east-global-1", "us-west-europe-1", "us-west-jobs-1", "us-west-1"];
  const dwells = names.map((name) => nodeConfig(both, name).failback?.dwellMs);
  expect(dwells).toEqual([5_000, 60_000, undefined, undefined]);
});

test.for([
  ["    witnesses: [us-east]\n", "", "groups.europe: europe would not survive the loss of"],
  ["[us-east]", "[us-west]", "groups.europe: europe would not survive the loss of us-west"],
  ["  jobs:", "  global:", "groups.global: is reserved"],
  ["  jobs:", "  eu-west:", "groups.eu-west: eu-west names a region"],
  ["regions:\n", "$&  us-west-jobs: {}\n", "groups.jobs: the name of its set us-west-jobs is"],
  [/jobs|eu-central|europe/g, "$&-with-a-very-long-name", "more than 52 characters"],
  ["  jobs:", "$&\n    failback: {}", "groups.jobs.failback: requires a secondary"],
  ["failback: {}", "failback: { dwellMs: 1 }", "groups.europe.failback.dwellMs"],
  ["\ngroups:", "\nfailback: {}$&", "failback: unknown key"],
  [/\nglobal:(?:\n .*)+/, "", "groups.europe: a group requires a global tier"],
  ["home: jobs", "home: job", "zones[1].home: unknown group job"],
  ["home: europe", "$&, residency: [eu-central, us-west]", "must include us-east"],
] as const)("a wrong group is refused: %j, %j", ([from, to, message]) => {
  expect(() => parseFleet("fleet.yaml", text.replace(from, to))).toThrow(message);
});

test("the check warns of a single site, and of zones that drop the defaults", () => {
  expect(weaknesses(fleet)).toEqual(["group jobs has one site: losing us-west stops its zones"]);
  expect(warningsOf(fleet)).toEqual([expect.stringContaining("replaces the default zones")]);
  expect(warningsOf(parseFleet("f", `${text}  - { prefix: /, consistency: strict }`))).toEqual([]);
});

test.for(renderings)("%s runs the members of groups", (kind) => {
  const files = rendered(parseFleet("f", text.replace("/var/lib/", "/srv/")), kind, "meridian:1");
  expect(JSON.stringify(files)).toContain("eu-central-europe");
});

test("an upgrade takes one group at a time, and its leader last", () => {
  const order = upgradeOrder(fleet.nodes, new Set(["eu-central-europe-1"]));
  expect(order.slice(0, 5).map(({ name }) => name)).toEqual([
    "us-east-europe-witness-1",
    "eu-central-europe-2",
    "us-west-europe-1",
    "eu-central-europe-1",
    "us-west-jobs-1",
  ]);
  expect(order.slice(3, 5).map((node) => canHandOver(node, order))).toEqual([true, false]);
});

test("the loss of a region is judged by each zone's own group", () => {
  expect(loseRegion(platform, "eu-central")).toMatchObject({
    leader: "us-east",
    leaders: new Map([
      ["europe", "us-west"],
      ["jobs", "us-west"],
    ]),
    critical: ["us-east", "us-west"],
  });
  expect(printedZones(platform, "eu-central")).toMatchObject([
    { downtimeMs: 2_800, loss: "none" },
    { downtimeMs: 0 },
  ]);
  const held = { ...platform, groups: { europe: { heldBy: "primary" } } };
  expect(printedZones(held, "eu-central")[0]?.remedy).toMatch(/release --cluster europe$/);
});

test("a group with one site loses all that no region mirrors", () => {
  const lost = { downtimeMs: null, loss: "all" };
  expect(printedZones(platform, "us-west")).toMatchObject([{ downtimeMs: 0 }, lost]);
  const zones = platform.zones.map((zone) => ({ ...zone, replicate: ["eu-west"] }));
  expect(printedZones({ ...platform, zones }, "us-west")[1]?.lossMs).toBe(20);
});

test("each group has its own latency, and a proposal near its writers", () => {
  const running = { ...platform, groups: { europe: { leader: "us-west" } } };
  const costs = (group?: string) => writeLatency(fleet.nodes, "real", undefined, running, group);
  expect(costs("europe")).toMatchObject({
    now: { meanMs: 85.6 },
    best: { primary: "eu-central", secondary: "eu-west", meanMs: 23.8 },
    presentMs: { "eu-central": 157.6 },
  });
  expect(costs("jobs").now.meanMs).toBe(0);
  expect(costs().now.witnesses).toEqual(["eu-west", "eu-west", "eu-west"]);
  expect(() => costs("asia")).toThrow("the groups are global, europe, jobs");
});

test("a game day aims at a group that can fail over, and waits for its leader", () => {
  const nodes = platform.nodes.map((node) => {
    const cluster = node.memberOf ?? (node.group === undefined ? node.region : "global");
    return { ...node, cluster, status: { state: "leader" } };
  });
  const ledBy = (leader: string) => {
    const europe = { leader, leaderRegion: "eu-central" };
    const clusters = { europe, jobs: { leader: "" }, global: { leader: "us-east-global-1" } };
    return { nodes, clusters, zones: platform.zones.toReversed() } as unknown as FleetStatus;
  };
  const whole = ledBy("eu-central-europe-1");
  const scenario = parseScenario("it", scenarioText("group-home-lost"));
  const { paths, steps } = withNames(scenario, namesOf(whole));
  expect([paths[0], steps[0]?.kill]).toEqual(["/eu", "eu-central"]);
  expect(() => withNames(scenario, {})).toThrow("dev --profile groups");
  expect([isLed(whole), isLed(ledBy(""))]).toEqual([true, false]);
});
