import type { View } from "@meridian/dashboard";
import { expect, test } from "vitest";

import { fleetActions } from "../src/dashboard/actions.ts";

const nodes = [
  { region: "a", group: "a", role: "global-voter", state: "leader" },
  { region: "b", group: "b", role: "global-voter", state: "follower" },
  { region: "down", group: "down", role: "global-voter", state: "down" },
  { region: "witness", group: "witness", role: "witness", state: "follower" },
  { region: "regional", group: "", role: "regional-voter", state: "leader" },
  { region: "other", group: "b", role: "global-voter", state: "leader", cluster: "europe" },
].map((node) => ({ cluster: "global", ...node }));

test.each([
  ["a", "a", "", ["hold"]],
  ["b", "a", "", ["transfer", "hold"]],
  ["b", "a", "a", ["release"]],
  ["b", "", "down", ["release"]],
  ["b", "", undefined, ["release"]],
  ["down", "a", "", []],
  ["other", "a", "", []],
  ["witness", "a", "", []],
  ["regional", "a", "a", []],
])(
  "region %s, with leader %j and hold %j, is offered %j",
  (region, leaderRegion, heldBy, names) => {
    const view = { nodes, heldBy, clusters: [{ name: "global", leaderRegion }] } as unknown as View;
    const offered = fleetActions({}).filter(({ appliesTo }) => appliesTo?.(region, view) === true);
    expect(offered.map(({ name }) => name)).toEqual(names);
  },
);
