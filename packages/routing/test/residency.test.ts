import { expect, test } from "vitest";
import {
  checkCaller,
  originsOf,
  ownerOf,
  quorumOf,
  readSteps,
  ReportedZones,
  streamedBy,
} from "../src/index.ts";

const table = new ReportedZones([
  { prefix: "/eu", consistency: "regional", home: "eu-west", residency: ["eu-west", "eu-north"] },
  { prefix: "/shared/eu", consistency: "eventual", residency: ["eu-west", "eu-north"] },
  {
    prefix: "/users/{region}",
    consistency: "regional",
    home: "{region}",
    residency: ["{region}"],
    outside: "refused",
  },
]);
const regions = ["apac", "eu-north", "eu-west"];
const [apac, north] = [
  { region: "apac", regions },
  { region: "eu-north", regions },
];

/** Lists the clusters and edges that a read tries, in order. */
function asked(path: string, vantage: typeof apac, consistency: "regional" | "eventual") {
  return readSteps(table.policyOf(path), consistency, vantage).map(({ destination }) => {
    return destination.kind === "cluster" ? destination.cluster : destination.kind;
  });
}

test("a caller elsewhere asks only regions that may hold the data", () => {
  expect(asked("/eu/a", apac, "eventual")).toEqual(["eu-west", "eu-north"]);
  expect(asked("/eu/a", north, "eventual")).toEqual(["edges", "eu-north", "eu-west"]);
  expect(asked("/shared/eu/a", apac, "regional")).toEqual(["eu-west", "eu-north"]);
  expect(streamedBy(table.policyOf("/eu/a"), apac)).toBe("eu-west");
});

test("writes of eventual zones go to a region that may hold them", () => {
  const policy = table.policyOf("/shared/eu/a");
  expect([ownerOf(policy, north), ownerOf(policy, apac)]).toEqual(["eu-north", "eu-north"]);
  expect(originsOf(policy, apac)).toEqual(["eu-north", "eu-west"]);
  expect(quorumOf(policy, apac)).toEqual({ regions: ["eu-north", "eu-west"], majority: 2 });
});

test("a closed zone refuses callers of other regions, and no others", () => {
  const policy = table.policyOf("/users/apac/1");
  expect(() => checkCaller(policy, "apac")).not.toThrow();
  expect(() => checkCaller(policy, "eu-west")).toThrow(/served only in apac, not to callers in/);
  expect(() => checkCaller(table.policyOf("/eu/a"), "apac")).not.toThrow();
});
