import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  covers,
  parseZones,
  planChange,
  settingsOf,
  zoneOf,
  type ZoneTable,
} from "../src/index.ts";

const regions = ["a", "b"];

function tableOf(zones: readonly object[]): ZoneTable {
  const table = parseZones(
    JSON.stringify([{ prefix: "/meridian", consistency: "strict" }, ...zones]),
  );
  if (typeof table === "string") throw new Error(table);
  return table;
}

const plan = (old: object[], now: object[]) => planChange(tableOf(old), tableOf(now), regions);
const homed = (prefix: string, home: string) => ({ prefix, consistency: "regional", home });

const names = fc.array(fc.constantFrom("a", "b", "x", "{region}"), { minLength: 1, maxLength: 3 });
const zone = fc
  .tuple(
    names.filter((all) => all.indexOf("{region}") === all.lastIndexOf("{region}")),
    fc.constantFrom("a", "b", "{region}"),
  )
  .map(([all, home]) => homed(`/${all.join("/")}`, all.includes(home) ? home : "b"));
const zones = fc.uniqueArray(zone, { selector: ({ prefix }) => prefix, maxLength: 6 });
const below = (paths: string[]) =>
  paths.flatMap((it) => ["a", "b", "x", "y"].map((n) => `${it}/${n}`));
const paths = [below([""]), below(below([""])), below(below(below([""])))].flat();

test("the longest prefix wins, and then the one whose template comes last", async () => {
  const rank = ({ prefix }: { prefix: string }) => {
    const parts = prefix.split("/");
    return parts.length * 10 + (parts.includes("{region}") ? parts.indexOf("{region}") : 9);
  };
  const property = fc.property(zones, (all) => {
    const ranked = all.toSorted((one, other) => rank(other) - rank(one));
    return paths.every(
      (path) => zoneOf(all, path) === ranked.find((it) => covers(it.prefix, path)),
    );
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

test("every path that leaves a cluster is in a range that this cluster must check", async () => {
  const property = fc.property(zones, fc.nat(6), fc.nat(6), (all, from, to) => {
    const [old, now] = [tableOf(all.slice(from)), tableOf(all.slice(0, to))];
    const ranges = planChange(old, now, regions).filter((it) => it.condition === "unmoved");
    return paths.every((path) => {
      const [before, after] = [old.ownership(path), now.ownership(path)];
      const { cluster = "" } = before;
      if (cluster === after.cluster || !["global", ...regions].includes(cluster)) return true;
      return ranges.some((range) => {
        const isPair = range.before.zone === before.zone && range.after.zone === after.zone;
        return isPair && covers(range.path, path) && range.releasing.includes(cluster);
      });
    });
  });
  await fc.assert(property, { seed: 1, numRuns: 2_000 });
});

test("a change concerns its own range, and no zone beside or below it", () => {
  const others = [homed("/z/inner", "a"), homed("/other", "b")];
  const ranges = plan(
    [...others, homed("/z", "a")],
    [{ ...homed("/z", "a"), residency: ["a"] }, ...others],
  );
  expect(ranges).toMatchObject([
    { path: "/z", losing: ["b"], gaining: [], releasing: [], condition: undefined },
  ]);
});

test("a move carries its own zone only, and only once", () => {
  const inner = homed("/z/inner", "a");
  const sealed = { ...homed("/z", "a"), moving: { to: "b", id: "1" } };
  const moved = {
    ...homed("/z", "b"),
    moved: { from: "a", incarnation: 1, index: 9, since: 9, fence: 0 },
  };
  expect(plan([sealed, inner], [moved, inner])).toMatchObject([
    { condition: undefined, refusal: undefined },
  ]);
  expect(plan([moved, inner], [moved])).toMatchObject([{ path: "/z/inner", condition: "unmoved" }]);
  const refusal = "/z is moving to b: wait for the move to finish";
  expect(plan([sealed, inner], [sealed])).toMatchObject([{ refusal }]);
  expect(plan([sealed], [sealed, inner])).toMatchObject([{ refusal }]);
});

test.each([
  { consistency: "eventual", conflict: "region-priority", priority: ["b", "a"], acks: 1 },
  { consistency: "regional", home: "a", replicate: "none", residency: ["a"], outside: "refused" },
  { consistency: "strict", degraded: "provisional", conflict: "counter" },
] as const)("a new zone inherits %j", (policy) => {
  const above = { prefix: "/z", ...policy };
  expect(settingsOf("/z/part", undefined, above, { edge: "none" })).toMatchObject(policy);
});
