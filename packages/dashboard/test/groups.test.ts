import type { FleetStatus } from "@meridian/admin";
import { expect, test } from "vitest";

import { viewOf } from "../src/server/view.ts";
import { fleetOf } from "./fleet.ts";

/** A fleet in which the cluster `jobs` is a group with one zone, and a voter at each of `sites`. */
function withGroup(sites: readonly string[], heldBy: string = ""): FleetStatus {
  const fleet = fleetOf({ names: ["us-east", "jobs"] });
  const members = fleet.clusters["jobs"]?.members.map((member, at) => {
    return { ...member, role: "global-voter", region: sites[at], group: sites[at] };
  });
  const zone = { prefix: "/jobs", consistency: "strict", home: "jobs", replicate: ["none"] };
  return {
    ...fleet,
    nodes: fleet.nodes.map((node) => ({ ...node, status: { ...node.status, heldBy } })),
    clusters: { ...fleet.clusters, jobs: { ...fleet.clusters["jobs"], members } },
    zones: [{ ...zone, residency: [] }],
  } as unknown as FleetStatus;
}

test("a region that follows a group is no copy of its unmirrored zones", () => {
  const { losses, copies, level } = viewOf(withGroup(["a", "a", "a"]), 0);
  expect(level).toBe("good");
  expect(copies.rows.map(({ region }) => region)).toEqual(["us-east"]);
  expect(losses.at(-1)).toMatchObject({ entries: undefined, whole: ["/jobs"] });
  expect(viewOf(withGroup(["a", "b", "c"]), 0).losses.at(-1)).toMatchObject({ entries: 0 });
});

test("a hold narrows a group's margin", () => {
  const fleet = withGroup(["a", "b", "c"], "a");
  expect(viewOf(fleet, 0).clusters.find(({ name }) => name === "jobs")?.survives).toBe(
    "no failure",
  );
});

test("data at risk counts no copy that fails with the group, or that lacks the zone", () => {
  const entriesAt = (site: string, replicate: readonly string[]) => {
    const fleet = withGroup([site, site, site]);
    const zones = fleet.zones?.map((zone) => ({ ...zone, replicate }));
    return viewOf({ ...fleet, zones }, 0).losses.at(-1)?.entries;
  };
  expect(entriesAt("a", ["all"])).toBeTypeOf("number");
  expect(entriesAt("us-east", ["all"])).toBeUndefined();
  expect(entriesAt("a", ["b"])).toBeUndefined();
});
