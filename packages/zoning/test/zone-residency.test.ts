import type { Sites } from "@meridian/routing";
import { residencyOf } from "@meridian/zones";
import { expect, test } from "vitest";
import { checkResidency } from "../src/zone-residency.ts";

const sites: Sites = {
  all: ["apac", "eu-central", "eu-west", "us-east"],
  global: ["eu-central", "us-east"],
  regional: ["apac", "eu-west"],
};

function refusal(consistency: string, ...residency: string[]): string {
  try {
    checkResidency({ prefix: "/a", consistency, residency }, sites);
    return "";
  } catch (error) {
    return String(error);
  }
}

test("a residency that the platform can keep is taken", () => {
  expect(refusal("regional", "eu-west", "eu-central")).toBe("");
  expect(refusal("regional", "{region}")).toBe("");
  expect(refusal("eventual", "eu-west", "eu-central")).toBe("");
  expect(refusal("strict", "eu-central", "us-east")).toBe("");
});

test("a residency that cannot be kept is refused with the cause and what is possible", () => {
  expect(refusal("regional", "eu-wets")).toContain("there is no region eu-wets; the");
  expect(refusal("strict", "eu-central", "eu-west")).toMatch(/its log in us-east: .*regional/);
  expect(refusal("eventual", "eu-central")).toContain("none of eu-central stores eventual zones");
});

test("a new zone keeps the restriction of the zone above it unless it is lifted", () => {
  const above = { residency: ["eu-west"], outside: "refused" } as const;
  expect(residencyOf(undefined, above, {})).toEqual(above);
  expect(residencyOf(undefined, above, { residency: "all" })).toEqual({});
  expect(residencyOf({}, above, {})).toEqual({});
  expect(residencyOf(above, undefined, { outside: "routed" })).toEqual({
    residency: ["eu-west"],
    outside: "routed",
  });
});
