import { expect, test } from "vitest";

import { fleetHealth } from "../src/health/fleet-health.ts";
import { type Faults, polledFleet } from "./polled-fleet.ts";

const healthOf = (faults: Faults) => fleetHealth(polledFleet({ ...faults, hasGroups: true }));
const said = (faults: Faults): string =>
  healthOf(faults)
    .findings.map(({ text }) => text)
    .join("\n");
const leaderless = { state: "candidate", leader: "", ageMs: 40_000 };

test("a group is no region, and having one site is no fault", () => {
  const { verdict, findings, zones = [], groupFailovers } = healthOf({});
  expect([verdict, findings]).toEqual(["good", []]);
  expect(zones.filter(({ owner }) => owner === "eu")).toMatchObject([{ consistency: "strict" }]);
  expect(groupFailovers).toEqual({
    eu: { verdict: "good", reason: "", stops: ["a", "jobs"] },
    jobs: { verdict: "bad", reason: "its only site is a" },
  });
  expect(fleetHealth(polledFleet())).not.toHaveProperty("groupFailovers");
});

test("each group has its own failover margin", () => {
  expect(healthOf({ killed: ["u2"], unheard: ["u2"] })).toMatchObject({
    failover: { verdict: "good" },
    groupFailovers: { eu: { verdict: "bad" } },
  });
});

test("the remedy for a stranded zone names its group", () => {
  const stale = ["*<eu"];
  expect(said({ killed: ["u1", "u3"], stale, said: { u: leaderless } })).toContain(
    "`meridian global force-promote --cluster eu --accept-loss --region b`",
  );
  const held = { ...leaderless, heldBy: "primary" };
  expect(said({ killed: ["u1"], stale, said: { u: held } })).toContain("release --cluster eu`");
  expect(said({ stale, said: { u: leaderless, g: { heldBy: "primary" } } })).not.toContain(
    "release",
  );
  expect(said({ killed: ["j"], stale: ["*<jobs"] })).toMatch(
    /^the zone \/jobs is stranded in jobs$/m,
  );
});

test("a group that is cut off is named, and does not prove that the global tier is lost", () => {
  expect(said({ stale: ["jobs<global"] })).toContain("jobs is cut off from the global tier");
  const silent = ["g", "a", "b", "c", "e", "u"];
  expect(said({ stale: ["jobs<global"], silent })).not.toContain("stranded");
});

test("a group cannot acknowledge a region's writes", () => {
  expect(said({ stale: ["*<c"] })).toContain("too few regions can acknowledge");
});

test.each<[string, Faults, string[]]>([
  ["one site", {}, ["a", "jobs"]],
  ["a site lost", { killed: ["u2"], unheard: ["u2"] }, ["a", "eu", "jobs"]],
  ["a hold", { said: { u: { heldBy: "primary" } } }, ["a", "eu", "jobs"]],
])("ready to lose a region names the clusters that would stop: %s", (_, faults, stops) => {
  expect(healthOf(faults).failover).toMatchObject({ verdict: "good", stops });
});
