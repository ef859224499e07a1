import { Directory } from "@meridian/client/rules";
import { expect, test } from "vitest";
import { unmatchedPermit, unmatchedPrefix } from "../src/index.ts";

const topology = {
  zones: [{ prefix: "/regions/{region}", consistency: "regional", home: "{region}" }],
};
const layout = { zones: new Directory(topology, "eu", () => 0).zones, regions: ["eu", "us"] };

test.for([
  ["/regions/{region}/web", "not as a template"],
  ["/a/*", "no wildcard"],
  ["/regions/mars", "there is no region mars"],
])("the stored path %s is marked", ([prefix = "", cause]) => {
  expect(unmatchedPrefix(prefix, false, layout)).toContain(cause);
  const rule = { prefix, verbs: ["read"] } as const;
  expect(unmatchedPermit({ role: "r", to: "anyone", rule }, layout)).toContain(cause);
});

test("a stored rule is marked for the identities that cannot use it", () => {
  const rule = {
    prefix: "/regions/{region}",
    template: true,
    verbs: ["read"],
    regions: ["eu"],
  } as const;
  const causeFor = (to: string) => unmatchedPermit({ role: "r", to, rule }, layout);
  expect(causeFor("meridian://shop/*/client/web")).toBeUndefined();
  expect(causeFor("meridian://shop/*/clinet/web")).toContain("the roles are");
  expect(causeFor("ip:10.0.0.0/8")).toContain("a network");
  expect(causeFor("user:ann")).toContain("names no region");
});
