import { backupRemedy } from "@meridian/control/health";
import { expect, test } from "vitest";
import { fleetHealth } from "../src/index.ts";
import { type Faults, polledFleet, type Said } from "./polled-fleet.ts";

/** The status of a cluster whose one zone is current, apart from `zone` and `report`. */
function backedUp(cluster: string, zone: object = {}, report: object = {}): Said {
  const place = { cluster, location: `/b/${cluster}` };
  const reports = [{ ...place, path: "/", ageMsMax: 130_000, ...report }];
  const zones = [{ ...place, prefix: `/${cluster}`, state: "current", untilMs: 5, ...zone }];
  return { backups: { reports, zones } };
}

function healthOf(changes: Record<string, Said>, faults: Faults = {}) {
  const said = { g: backedUp("global"), a: backedUp("a"), b: backedUp("b"), c: backedUp("c") };
  const health = fleetHealth(polledFleet({ ...faults, said: { ...said, ...changes } }));
  const texts = health.findings.flatMap(({ kind, text }) => (kind === "backup" ? text : []));
  return { ...health, texts };
}

test("a platform without backups, or with current ones, has no finding", () => {
  const bare = fleetHealth(polledFleet());
  expect([bare.backups, bare.findings]).toEqual([undefined, []]);
  expect(healthOf({})).toMatchObject({ verdict: "good", findings: [] });
});

test("a region to which no backup reports is a problem once another has one", () => {
  expect(healthOf({ c: {} })).toMatchObject({
    verdict: "bad",
    texts: ["no backup covers /c, /safe, /shared in c: run a backup agent that reads c"],
  });
});

test("the backups of a cluster that is silent are unknown", () => {
  const { backups, texts } = healthOf({}, { silent: ["c"] });
  const states = backups?.zones.flatMap(({ cluster, state }) => (cluster === "c" ? state : []));
  expect([new Set(states), texts]).toEqual([new Set(["unknown"]), []]);
});

test("an agent's fault is advice at first, and then the cause of an old backup", () => {
  const fault = "the disk is full";
  expect(healthOf({ a: backedUp("a", {}, { fault }) })).toMatchObject({
    verdict: "good",
    texts: ["the backup of a to /b/a fails: the disk is full"],
  });
  const old = { state: "old", store: "pay", ageMs: 420_000, cause: fault };
  expect(healthOf({ a: backedUp("a", old, { fault }) })).toMatchObject({
    verdict: "bad",
    texts: [
      "the backup of store pay in a is 7 min old: the disk is full; " +
        "check the agent that writes to /b/a",
    ],
  });
});

test("a silent agent whose zones another one covers is only advice", () => {
  const { verdict, texts } = healthOf({ a: backedUp("a", {}, { silentMs: 180_000 }) });
  expect(verdict).toBe("good");
  expect(texts).toEqual([expect.stringMatching(/not reported for 3 min.*backup forget/)]);
});

test("the leader speaks for its cluster, and not a member with an older report", () => {
  expect(healthOf({ a2: backedUp("a", { state: "old" }) }).texts).toEqual([]);
});

test("a zone that a sound agent lacks needs an agent at its home", () => {
  const remedy = backupRemedy({ cluster: "c", location: "/b/a", state: "uncovered" });
  expect(remedy).toMatch(/^run a backup agent that reads c, .*\/b\/a/);
});

test("a plain backup is listed as open only if nodes encrypt their data", () => {
  const openOf = (encrypted: boolean) => {
    const { findings, verdict } = healthOf({
      g: { ...backedUp("global", {}, { encryption: "on" }), encrypted },
      a: backedUp("a", {}, { encryption: "off" }),
      b: backedUp("b", {}, { encryption: "on" }),
    });
    expect(verdict).toBe("good");
    return findings.flatMap(({ kind, text }) => (kind === "open" ? text : []));
  };
  expect(openOf(false)).toEqual([]);
  expect(openOf(true)).toEqual([
    expect.stringContaining("the backup of a to /b/a is plain text"),
    expect.stringContaining("the backup of c to /b/c may be plain text"),
  ]);
});
