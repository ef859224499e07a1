import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { subtreeOf } from "../src/index.ts";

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
