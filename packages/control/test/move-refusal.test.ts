import { zoneAt, type ZoneEntry } from "@meridian/zones";
import { expect, test } from "vitest";
import { movableZone } from "../src/platform/move-refusal.ts";

const regions = ["apac", "eu-west", "us-west"];
const users: ZoneEntry = {
  prefix: "/users/{region}",
  consistency: "regional",
  home: "{region}",
  residency: ["{region}", "eu-west"],
  acks: 1,
};
const table: readonly ZoneEntry[] = [
  { prefix: "/", consistency: "strict" },
  users,
  { prefix: "/users/us-west", consistency: "regional", home: "eu-west" },
];

function refusal(prefix: string, to: string, zones = table): string {
  try {
    return movableZone(zones, prefix, to, regions).home;
  } catch (error) {
    return String(error);
  }
}

test("a template stands for a zone of each region, with its policy filled in", () => {
  const residency = ["apac", "eu-west"];
  const apac = { ...users, prefix: "/users/apac", home: "apac", residency };
  expect(zoneAt(table, "/users/apac")).toEqual(apac);
  expect(zoneAt(table, "/users/us-west")).toBe(table[2]);
  expect(zoneAt(table, "/users/{region}")).toEqual(users);
  for (const path of ["/users", "/users/", "/users/apac/ada", "/users/apac/", "users/apac"]) {
    expect(zoneAt(table, path)).toBeUndefined();
  }
});

test("the home of one region in a template can move, within the residency", () => {
  expect(refusal("/users/apac", "eu-west")).toBe("apac");
  expect(refusal("/users/apac", "us-west")).toMatch(
    /RESIDENCY_DENIED.*stored only in apac, eu-west/,
  );
  expect(refusal("/users/apac", "apac")).toMatch(/home of \/users\/apac is already apac/);
});

test("a path that is neither a zone nor one of a template is refused with what can move", () => {
  expect(refusal("/users/mars", "apac")).toMatch(
    /one zone per region, but there is no region mars/,
  );
  expect(refusal("/users", "apac")).toMatch(/no zone \/users, only .*such as \/users\/apac/);
  expect(refusal("/users/{region}", "apac")).toMatch(/depends on the path.*\/users\/apac/);
  expect(refusal("/users/apac/ada", "us-west")).toMatch(
    /belongs to \/users\/\{region\}; move \/users\/apac, or first create/,
  );
  expect(refusal("/orders", "apac")).toMatch(/no zone \/orders: first create it/);
  const moving = { to: "us-west", id: "1" };
  const pinned = { prefix: "/p/{region}", consistency: "regional", home: "apac", moving } as const;
  expect(refusal("/p/apac", "us-west", [pinned])).toMatch(
    /is moving to us-west: wait for the move to finish/,
  );
});

test("a platform without regions says so, instead of listing them", () => {
  expect(() => movableZone(table, "/users/us-west", "mars", [])).toThrow(
    /there is no region mars; there are none$/,
  );
});
