import { parseZones, type ZoneTable } from "@meridian/zones";
import { expect, test } from "vitest";
import { Exclusions } from "../../src/zones/exclusions.ts";

const place = { cluster: "global", regions: ["eu", "apac"] };

function tableOf(zone: object, placements: object = {}): ZoneTable {
  const root = { prefix: "/", consistency: "strict" };
  const first = { ...root, placements: { epoch: 1, ranges: [], closed: [], ...placements } };
  const table = parseZones(JSON.stringify([first, { ...root, prefix: "/z", ...zone }]));
  if (typeof table === "string") throw new Error(table);
  return table;
}

test("only an excluded region that has missed a zone's last writes needs a snapshot", () => {
  const exclusions = new Exclusions();
  const closed = tableOf({}, { closed: [{ prefix: "/z", epoch: 1 }] });
  exclusions.note(10, [tableOf({}), closed], place);
  exclusions.note(20, [closed, tableOf({ residency: ["eu"] })], place);
  expect([9, 10].map((index) => exclusions.concerns("apac", index))).toEqual([true, false]);
  expect(exclusions.concerns("eu", 9)).toBe(false);
});

test("after a restart, any region that has missed the last table may have been excluded", () => {
  const exclusions = new Exclusions();
  exclusions.reset(20, tableOf({}), "global");
  expect(exclusions.concerns("apac", 19)).toBe(false);
  exclusions.reset(20, tableOf({ residency: ["eu"] }, { returns: { global: 1 } }), "global");
  expect([19, 20].map((index) => exclusions.concerns("apac", index))).toEqual([true, false]);
});
