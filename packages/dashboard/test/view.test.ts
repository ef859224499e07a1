import type { FleetEvent } from "@meridian/admin";
import { expect, test } from "vitest";
import { aftermath } from "../src/page/aftermath.ts";
import { FleetPoller } from "../src/server/observer.ts";
import { viewOf } from "../src/server/view.ts";
import { worldMap } from "../src/server/world-map.ts";
import { fleetOf } from "./fleet.ts";

test("one sentence says how the platform is", () => {
  expect(viewOf(fleetOf(), 0)).toMatchObject({
    level: "good",
    sentence: "All 21 nodes are up, and every cluster accepts writes.",
  });
  const lost = viewOf(fleetOf({ down: "apac" }), 0);
  expect(lost).toMatchObject({ level: "bad" });
  expect(lost.sentence).toBe("Writes are unavailable in apac: no member runs. 1 zone is stranded.");
  expect(lost.regions.find(({ name }) => name === "apac")?.health[0]).toBe("bad");
  expect(viewOf(fleetOf({ ageMs: 60_000 }), 0).regions[0]?.health[3]).toBe("bad");
});

test("a cluster that refuses data is not said to take writes", () => {
  const fleet = fleetOf();
  const writeRefusal = "apac takes no more data";
  const nodes = fleet.nodes.map((node) => {
    return node.node === "apac-1" ? { ...node, status: { ...node.status!, writeRefusal } } : node;
  });
  expect(viewOf({ ...fleet, nodes }, 0)).toMatchObject({
    level: "bad",
    sentence: "apac takes no more data.",
  });
});

test.each([
  [{}, "healthy"],
  [{ ageMs: 600_000 }, "slow"],
  [{ full: "apac-2" }, "degraded"],
  [{ cut: "apac" }, "unavailable"],
  [{ down: "apac" }, "down"],
  [{ silent: "apac" }, "unknown"],
  [{ silent: "apac", silentMs: 60_000 }, "unknown"],
  [{ down: "sa-east" }, "healthy"],
  [{ silent: "sa-east", silentMs: 60_000 }, "healthy"],
])("the map shows a region with %j as %s", (options, condition) => {
  const { regions } = viewOf(fleetOf(options), 0);
  expect(regions.find(({ name }) => name === "apac")).toMatchObject({ condition });
});

test("copies tell their age, the way to their origin, and what a loss would cost", () => {
  const { copies, losses } = viewOf(fleetOf({ ageMs: 60_000 }), 0);
  const [first] = copies.rows;
  expect(copies.rows).toHaveLength(7);
  expect(first?.cells[copies.origins.indexOf("global")]).toEqual([60_000, 56, 0, 1]);
  expect(first?.cells[copies.origins.indexOf("us-east")]).toBeNull();
  expect(first?.cells[copies.origins.indexOf("eu-central")]?.[2]).toBeGreaterThan(20);
  const apac = losses.find(({ cluster }) => cluster === "apac");
  expect(apac).toMatchObject({ entries: 56, ageMs: 60_000, whole: [] });
});

test("a slow region is not known: it is neither leaderless nor safe", () => {
  const view = viewOf(fleetOf({ silent: "apac" }), 0);
  expect(view).toMatchObject({
    level: "unknown",
    sentence: "It is not known whether writes succeed in apac.",
    stranded: [],
  });
  const { health, isCounted } = view.regions.find(({ name }) => name === "apac")!;
  expect([new Set(health), isCounted]).toEqual([new Set(["unknown"]), false]);
  expect(view.clusters.find(({ name }) => name === "apac")?.survives).toBe("not known");
  expect(view.nodes.find(({ name }) => name === "apac-1")?.state).toBe("unknown");
  expect(view.losses.find(({ cluster }) => cluster === "apac")).toMatchObject({
    entries: undefined,
    ageMs: 300,
  });
  const { cells, judgements } = view.copies.rows.find(({ region }) => region === "apac")!;
  expect(cells.filter((cell) => cell !== null)).toEqual([]);
  expect(judgements[0]?.verdict).toBe("unknown");
});

test.each([{ down: "apac" }, { silent: "apac", silentMs: 60_000 }])(
  "the zones of a lost region are named with their repair: %j",
  (options) => {
    const { stranded, losses, level } = viewOf(fleetOf(options), 0);
    expect(level).toBe("bad");
    const remedy = "meridian zone move /regions/apac --lost --yes";
    expect(stranded).toMatchObject([{ prefix: "/regions/apac", owner: "apac", remedy }]);
    expect(losses.find(({ cluster }) => cluster === "apac")?.entries).toBeUndefined();
  },
);

test("a zone that no other region may hold is lost whole", () => {
  const fleet = fleetOf();
  const zones = fleet.zones?.map((it) => (it.home === "" ? it : { ...it, residency: [it.home] }));
  const { losses } = viewOf({ ...fleet, zones }, 0);
  expect(losses.find(({ cluster }) => cluster === "apac")?.whole).toEqual(["/regions/apac"]);
});

test("a view that the next poll cannot confirm is no longer good", async () => {
  const polls = [() => Promise.resolve(fleetOf()), () => Promise.reject(new Error("no node"))];
  const observer = new FleetPoller({ look: () => polls.shift()!(), nowMs: () => 0 });
  expect((await observer.look()).view?.level).toBe("good");
  expect(await observer.look()).toMatchObject({ error: "no node", view: { level: "unknown" } });
});

/** An election of the global tier that `winner` has won, between two times in seconds. */
function election(winner: string, from: number, to: number, kind = "failover"): FleetEvent {
  const region = winner.replace(/-\d$/, "");
  const text = `${winner} in ${region} became the leader of global`;
  const times = { fromMs: from * 1_000, toMs: to * 1_000 };
  return { id: `election/global/${from}/@0`, kind, region, text, ...times } as FleetEvent;
}

function summary(
  events: readonly FleetEvent[],
  more: Partial<Parameters<typeof aftermath>[0]> = {},
) {
  const view = viewOf(fleetOf({ leader: "eu-central" }), 100_000);
  const nodes = view.nodes.map((it) => (it.region === "apac" ? { ...it, role: "witness" } : it));
  const seen = { view: { ...view, nodes }, score: undefined, checked: undefined };
  return aftermath({ ...seen, events: events.toReversed(), ...more });
}

test("a failover tells what it cost clients, and only checks around it vouch for the data", () => {
  const events = [election("eu-central-1", 1, 2.9), election("us-west-1", 3, 50, "node")];
  const checks = (fromMs: number, toMs: number, violated = 0) => {
    const promises = [{ promise: "strict reads", checked: 1_200, violated }] as const;
    return { score: { score: 1, promises }, checked: { fromMs, toMs } };
  };
  const cost =
    "Writes to the global tier were paused for at least 1.9 s until eu-central took over.";
  expect(summary(events, checks(0, 5_000))).toBe(
    `${cost} The consistency checks lost none of their own writes there.`,
  );
  for (const unsure of [checks(0, 5_000, 1), checks(3_000, 5_000), checks(0, 2_000), {}]) {
    expect(summary(events, unsure)).toBe(cost);
  }
  expect(summary(events, { view: viewOf(fleetOf(), 5_000_000) })).toBeUndefined();
  expect(summary(events, { view: viewOf(fleetOf({ silent: "us-east" }), 0) })).toBeUndefined();
});

test.each([
  [
    "a leader that fails at once",
    [election("us-west-1", 10, 26), election("eu-central-1", 27, 31)],
  ],
  ["a witness", [election("apac-1", 10, 13), election("eu-central-1", 27, 31)]],
  ["a neighbour", [election("eu-central-2", 10, 14), election("eu-central-1", 15, 31, "election")]],
])("a pause lasts over all its elections, also if the first is won by %s", (_, events) => {
  expect(summary([election("us-east-1", 0, 1), ...events])).toBe(
    "Writes to the global tier were paused for about 21 s, over 2 elections, " +
      "until eu-central took over.",
  );
});

test("regions with known names have a place on the map", () => {
  const { places, land } = worldMap(["eu-west", "ap-southeast-1", "warehouse"]);
  expect(Object.keys(places)).toEqual(["eu-west", "ap-southeast-1"]);
  expect(land.length).toBeGreaterThan(10_000);
});

// Each letter is a voter's region, and each word is a voter group.
test.each([
  ["aaabc", 56],
  ["aab aac c", 56],
  ["aabbc", 0],
  ["aaaaa bbb c", 0],
  ["aaa bbb", 0],
])("writes are at risk only if one region is a quorum: %s", (layout, entries) => {
  const fleet = fleetOf();
  const global = fleet.clusters["global"]!;
  const members = layout.split(" ").flatMap((group) => {
    const voter = { ...global.members[0]!, role: "global-voter", group };
    return group.split("").map((region) => ({ ...voter, region }));
  });
  const clusters = { ...fleet.clusters, global: { ...global, members } };
  expect(viewOf({ ...fleet, clusters }, 0).losses[0]).toMatchObject({ entries });
});

test("the summary of a failover ends when another region leads without an election", () => {
  expect(summary([election("us-west-1", 1, 3)])).toBeUndefined();
});
