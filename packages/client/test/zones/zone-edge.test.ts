import { readSteps, ReportedZones, watchSteps } from "@meridian/routing";
import { edgeAfter } from "@meridian/zones";
import { expect, test } from "vitest";

test("a new zone keeps from edges what the zone above it does, unless its maker says else", () => {
  const above = { edge: "none" } as const;
  expect(edgeAfter(undefined, above, {})).toEqual(above);
  expect(edgeAfter(undefined, above, { edge: "mirror" })).toEqual({});
  expect(edgeAfter({}, above, {})).toEqual({});
  expect(edgeAfter(above, undefined, { edge: "on-demand" })).toEqual({ edge: "on-demand" });
});

test("a client near an edge asks it for no zone that it does not copy", () => {
  const zone = { consistency: "regional", home: "us-west" };
  const table = new ReportedZones([
    { ...zone, prefix: "/vault", edge: "none" },
    { ...zone, prefix: "/open", edge: "on-demand" },
  ]);
  const vantage = { region: "us-west", regions: ["us-west", "apac"] };
  const first = (path: string, steps: typeof readSteps | typeof watchSteps): string => {
    return steps(table.policyOf(path), "eventual", vantage)[0]?.destination.kind ?? "";
  };
  expect([first("/vault/a", readSteps), first("/vault/a", watchSteps)]).toEqual([
    "cluster",
    "cluster",
  ]);
  expect([first("/open/a", readSteps), first("/open/a", watchSteps)]).toEqual(["edges", "edges"]);
});
