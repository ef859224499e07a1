import { expect, test } from "vitest";
import { savedZones } from "../src/agent/saved-zones.ts";
import type { Manifest } from "../src/index.ts";

const path = "/stores/s";

/** The report of eu's backup, which covers eu up to a time. Store s was made anew at 5,000. */
function reported(coveredMs: number) {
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
  const holdings = { manifests: [manifest], path: "/", source: "eu", topology: {} };
  return savedZones(holdings, "eu").find(({ prefix }) => prefix === path);
}

test("a store is reported only with a moment at which it existed", () => {
  expect(reported(4_000)).toBeUndefined();
  expect(reported(6_000)).toEqual({ prefix: path, storeId: "new", untilMs: 5_999, lack: "" });
});
