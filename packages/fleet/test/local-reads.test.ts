import { expect, test } from "vitest";
import { localReadCosts, writeLatency } from "../src/latency.ts";
import { roundTripMs } from "../src/wan/round-trip-times.ts";
import { roundTripTimesOf } from "../src/wan/table.ts";

const nodes = [
  { region: "us-east", role: "global-voter", group: "primary" },
  { region: "eu-central", role: "global-voter", group: "secondary" },
  { region: "us-west", role: "witness", group: "witness" },
  ...["us-west", "apac"].map((region) => ({ region, role: "regional-voter" })),
];
const { now } = writeLatency(nodes, "real");
const times = roundTripTimesOf("real", Object.keys(now.writeMs));

test.for([
  { readers: undefined, farthest: "apac", local: ["us-west", "apac"] },
  { readers: ["us-west"], farthest: "us-west", local: ["us-west"] },
])("writes pay the round trip to $farthest, and only readers gain", (it) => {
  const costs = Object.entries(localReadCosts(nodes, "real", now, it.readers)!);
  expect(costs.filter(([, { readMs }]) => readMs < 5).map(([region]) => region)).toEqual(it.local);
  // The readers wait for the leader's quorum, which the secondary's callers otherwise save.
  const savedMs: Record<string, number> = { "eu-central": now.writeMs["us-east"]! };
  for (const [region, { writeMs }] of costs)
    expect(writeMs - now.writeMs[region]! - (savedMs[region] ?? 0)).toBeCloseTo(
      roundTripMs(times, "us-east", it.farthest)!,
      0,
    );
});

test("a reader at the secondary has a write before the leader's quorum does", () => {
  const all = [...nodes, { region: "eu-central", role: "regional-voter" }];
  const writeMs = roundTripMs(times, "us-east", "eu-central");
  expect(localReadCosts(all, "real", now, ["eu-central"])).toMatchObject({
    "us-east": { writeMs },
    "eu-central": { writeMs },
  });
});

test("a region without a cluster cannot read", () => {
  expect(() => localReadCosts(nodes, "real", now, ["us-east"])).toThrow("no regional cluster");
  expect(localReadCosts(nodes.slice(0, 3), "real", now)).toBeUndefined();
});

test("a voter of another group at the witness's site saves no round trip", () => {
  const other = { region: "us-west", role: "global-voter", group: "primary", memberOf: "jobs" };
  expect(localReadCosts([...nodes, other], "real", now, ["us-west"])).toEqual(
    localReadCosts(nodes, "real", now, ["us-west"]),
  );
});
