import { expect, test } from "vitest";
import { ReportedZones } from "../src/index.ts";

const table = new ReportedZones([
  { prefix: "/global", consistency: "strict", replicate: ["all"] },
  { prefix: "/global/fast", consistency: "eventual" },
  { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
  { prefix: "/pinned", consistency: "regional", home: "eu-west", replicate: ["none"] },
  { prefix: "/later", consistency: "of-a-newer-version" },
]);

test.each([
  ["/global", "/global", "strict", ""],
  ["/global/a/b", "/global", "strict", ""],
  ["/global/fast", "/global/fast", "eventual", ""],
  ["/global/fast/x", "/global/fast", "eventual", ""],
  ["/global/faster", "/global", "strict", ""],
  ["/globally", "/", "strict", ""],
  ["/regions/apac", "/regions/apac", "regional", "apac"],
  ["/regions/apac/x/y", "/regions/apac", "regional", "apac"],
  ["/regions", "/", "strict", ""],
  ["/regions/", "/", "strict", ""],
  ["/pinned/x", "/pinned", "regional", "eu-west"],
  ["/", "/", "strict", ""],
])("%s lies in zone %s", (path, prefix, consistency, home) => {
  expect(table.policyOf(path)).toMatchObject({ prefix, consistency, home });
});

test("a promise that this version does not know is read as the strongest one", () => {
  expect(table.policyOf("/later/x").consistency).toBe("strict");
});

test("a named zone wins over a template of the same length, wherever it is in the table", () => {
  const template = { prefix: "/users/{region}", consistency: "regional", home: "{region}" };
  const moved = { prefix: "/users/apac", consistency: "regional", home: "eu-west" };
  for (const zones of [
    [template, moved],
    [moved, template],
  ]) {
    expect(new ReportedZones(zones).policyOf("/users/apac/ada").home).toBe("eu-west");
    expect(new ReportedZones(zones).policyOf("/users/us-west/bob").home).toBe("us-west");
  }
});

test("the regions with copies follow the zone", () => {
  expect(table.policyOf("/global").replicate).toBe("all");
  expect(table.policyOf("/pinned").replicate).toEqual([]);
});
