import { expect, test } from "vitest";
import { savedZones } from "../src/agent/saved-zones.ts";
import type { Manifest } from "../src/index.ts";

const path = "/stores/s";

/** The report of eu's backup, which covers eu up to a time. Store s was made anew at 5,000. */
function reported(coveredMs: number, incarnation = 1, other?: Partial<Manifest>) {
  const stores = [
    { path, name: "s", id: "old", untilMs: 2_000 },
    { path, name: "s", id: "new", fromMs: 5_000 },
  ];
  const zones = ["/", path].map((it) => ({ path: it, home: "eu" }));
  const tables = { firstTableMs: 0, lastTableMs: 5_000, zones, stores };
  const manifest: Manifest = {
    format: 1,
    id: "b",
    path: "/",
    region: "eu",
    isPart: true,
    isWhole: true,
    startedMs: 1_000,
    untilMs: 5_000,
    coveredMs: { eu: coveredMs },
    segments: [],
    layout: { ...tables, switches: [], resyncs: [], nonRegions: [] },
  };
  const manifests = other === undefined ? [manifest] : [manifest, { ...manifest, ...other }];
  const holdings = { manifests, path: "/", source: "eu", topology: {} };
  return savedZones(holdings, "eu", incarnation).find(({ prefix }) => prefix === path);
}

test("a store is reported only with a moment at which it existed", () => {
  expect(reported(4_000)).toBeUndefined();
  expect(reported(6_000)).toEqual({ prefix: path, storeId: "new", untilMs: 5_999, lack: "" });
});

const restored = { id: "c", startedMs: 7_000, coveredMs: { eu: 8_000 }, incarnations: { eu: 2 } };

test("a report has no moment of the history that its cluster has left", () => {
  expect(reported(6_000, 2)).toBeUndefined();
  expect(reported(6_000, 2, restored)).toMatchObject({ untilMs: 7_999, lack: "" });
});

test("the reports of both histories in a location name the fork", () => {
  for (const incarnation of [1, 2])
    expect(reported(9_000, incarnation, restored)?.lack).toContain("two histories");
});
