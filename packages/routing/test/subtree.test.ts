import { expect, test } from "vitest";
import { foreignOwnerOf, regionsFor, ReportedZones, rootsWithin } from "../src/index.ts";

const table = new ReportedZones([
  { prefix: "/app", consistency: "regional", home: "us" },
  { prefix: "/app/users/{region}", consistency: "regional", home: "{region}" },
  { prefix: "/app/shared", consistency: "eventual", residency: ["eu", "apac"] },
  { prefix: "/apple", consistency: "strict" },
]);

test("a subtree has its own root, and one for each region of a template", () => {
  const roots = ["/app", "/app/users/us", "/app/users/eu", "/app/shared"];
  expect(rootsWithin(table, "/app", ["us", "eu"])).toEqual(roots);
  expect(roots.map((it) => foreignOwnerOf(table, it, "us") ?? "")).toEqual(["", "", "eu", ""]);
});

test("the regions for a zone are those of its residency, the caller's first", () => {
  const regions = ["us", "eu", "apac"];
  const policy = table.policyOf("/app/shared/a");
  expect(regionsFor(policy, { region: "apac", regions })).toEqual(["apac", "eu"]);
  expect(regionsFor(policy, { region: "us", regions })).toEqual(["eu", "apac"]);
});
