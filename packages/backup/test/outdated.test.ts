import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { subtreeOf } from "../src/index.ts";
import { splitLacks } from "../src/lacks.ts";

test("a zone that the cluster has ceased to store is restored only as of an earlier time", () => {
  const table = [
    { prefix: "/", consistency: "strict" },
    { prefix: "/prices", consistency: "regional", home: "a" },
  ];
  const values = { [zonesPath]: JSON.stringify(table), "/prices/tea": "old" };
  const nodes = new Map(
    Object.entries(values).map(([path, text]) => [path, { path, data: btoa(text) }]),
  );
  const lack = { path: "/prices", cause: "tier", home: "a", residency: [], sinceMs: 50 };
  expect(subtreeOf(nodes, [lack], "/prices", 50)).toEqual({
    chosen: [nodes.get("/prices/tea")],
    lacks: [],
  });
  expect(subtreeOf(nodes, [lack], "/prices", 51)).toEqual({ chosen: [], lacks: [lack] });
});

test("a zone that is split off from an outdated one is outdated too", () => {
  const tableOf = (...prefixes: readonly string[]) => {
    const zones = prefixes.map((prefix) => ({ prefix, consistency: "regional", home: "a" }));
    return { path: zonesPath, data: btoa(JSON.stringify(zones)) };
  };
  const lack = { path: "/z", cause: "residency", home: "a", residency: ["a"], sinceMs: 50 };
  const before = ["/", "/z", "/z/kept"];
  const after = tableOf(...before, "/z/new", "/z/kept/new", "/other");
  expect(splitLacks({ lacks: [lack] }, tableOf(...before), after)).toEqual([
    { ...lack, path: "/z/new" },
  ]);
});
