import { expect, test } from "vitest";
import {
  type EdgeConsumer,
  mayCopyToEdge,
  parseZones,
  Tree,
  type ZoneTable,
} from "../../src/index.ts";
import { text } from "../support/bytes.ts";
import { Cluster, Edge, type ZoneDraft, zones } from "../support/cluster.ts";

const vault: ZoneDraft = { prefix: "/shared/vault", consistency: "eventual" };
const hidden: ZoneDraft = { ...vault, edge: "none" };
const secret = "s3cret";

function tableOf(...drafts: readonly object[]): ZoneTable {
  const table = parseZones(JSON.stringify(drafts));
  if (typeof table === "string") throw new Error(table);
  return table;
}

test("a zone says what edges copy of it, and says nothing where that is everything", () => {
  const table = tableOf(...zones, { ...vault, edge: "mirror" }, { ...hidden, prefix: "/none" });
  expect(table.zones.map(({ edge }) => edge).filter(Boolean)).toEqual(["none"]);
  expect(table.zones.some((zone) => zone.prefix !== "/none" && "edge" in zone)).toBe(false);
  const about = (zone: object): unknown => parseZones(JSON.stringify([zone]));
  expect(about({ ...vault, edge: "never" })).toContain("mirror, on-demand or none");
  const tables = { prefix: "/meridian", consistency: "strict", edge: "none" };
  expect(about(tables)).toContain("every edge needs /meridian");
});

test("edges have a path whole only if they have every zone below it whole", () => {
  const table = tableOf(
    ...zones,
    hidden,
    { ...vault, prefix: "/shared/vault/open" },
    { prefix: "/users/{region}/keys", consistency: "eventual", edge: "on-demand" },
  );
  const copies = (...paths: readonly string[]) => paths.map((path) => table.copiesAtEdges(path));
  expect(copies("/shared/vault", "/shared/vault/a")).toEqual(["none", "none"]);
  expect(copies("/shared/vault/open", "/shared/vaults", "/global")).toEqual(
    Array(3).fill("mirror"),
  );
  expect(copies("/", "/shared", "/users", "/users/eu")).toEqual(Array(4).fill("none"));
  expect(copies("/users/eu/keys", "/users/eu/other")).toEqual(["on-demand", "mirror"]);
});

test("an edge gets none of a zone with none, and of one on demand the parts that it copies", () => {
  const table = tableOf(hidden, { ...vault, prefix: "/some", edge: "on-demand" });
  const passes = (path: string, edge: EdgeConsumer): boolean => {
    return mayCopyToEdge(table.ownership(path), path, edge);
  };
  expect([passes("/shared/vault/a", {}), passes("/else", {})]).toEqual([false, true]);
  expect([passes("/some/a", {}), passes("/some/a", { parts: [] })]).toEqual([true, false]);
  expect(passes("/some/a/b", { parts: ["/some/a"] })).toBe(true);
});

test("a snapshot for an edge is without the zones that edges do not copy", () => {
  const region = new Cluster("eu", { zones: [...zones, hidden] });
  region.create("/shared/vault/a", secret);
  region.create("/shared/vault/gone", secret);
  region.delete("/shared/vault/gone");
  region.create("/shared/b", "plain");
  const pathsFor = (edge: EdgeConsumer | undefined): readonly string[] => {
    const ranges = [...region.tree.seed({ ownOnly: false, prefixes: [], edge }, 1)];
    return ranges.flatMap(({ nodes }) => nodes.map(({ path }) => path));
  };
  const withheld = ["/shared/vault", "/shared/vault/a", "/shared/vault/gone"];
  expect(pathsFor(undefined)).toEqual(expect.arrayContaining([...withheld, "/shared/b"]));
  expect(pathsFor({})).toContain("/shared/b");
  expect(pathsFor({}).filter((path) => withheld.includes(path))).toEqual([]);
});

test("an edge drops a zone at once when its policy becomes none, and keeps nothing of it", () => {
  const template: ZoneDraft = { prefix: "/users/{region}", consistency: "eventual" };
  const global = new Cluster("global", { zones: [...zones, vault, template] });
  const region = new Cluster("eu", { zones: [...zones, vault, template] });
  region.seed(global);
  for (const path of ["/shared/vault/a", "/users/ap/a", "/shared/b"]) region.create(path, secret);
  const edge = new Edge(region);
  region.set("/shared/vault/a", `${secret} 2`);
  edge.follow();
  expect(text(edge.tree.get("/shared/vault/a")?.data)).toBe(`${secret} 2`);
  global.setZones([...zones, hidden, { ...template, edge: "none" }]);
  region.pull(global);
  edge.follow();
  expect(edge.tree.get("/shared/vault/a")).toBeUndefined();
  expect(edge.tree.get("/users/ap/a")).toBeUndefined();
  expect(text(edge.tree.get("/shared/b")?.data)).toBe(secret);
  expect(edge.tree.evictedIndex).toBeGreaterThan(0);
  expect(edge.tree.reaches(edge.tree.evictedIndex - 1)).toBe(false);
  expect([region.tree.evictedIndex, region.tree.residueIndex]).toEqual([0, 0]);
  expect(text(region.tree.get("/shared/vault/a")?.data)).toBe(`${secret} 2`);
  region.set("/shared/vault/a", `${secret} 3`);
  edge.follow();
  expect(edge.tree.get("/shared/vault/a")).toBeUndefined();
});

test("an edge that may copy more needs a new snapshot, and an older one also to copy less", () => {
  const global = new Cluster("global", { zones: [...zones, vault] });
  const needs = (index: number) =>
    [true, false].map((drops) => {
      return global.tree.lacksAtEdge(index, drops);
    });
  const before = global.index;
  global.setZones([...zones, hidden]);
  expect([needs(before), needs(global.index)]).toEqual([
    [false, true],
    [false, false],
  ]);
  const closed = global.index;
  global.setZones([...zones, vault]);
  expect([needs(closed), needs(global.index)]).toEqual([
    [true, true],
    [false, false],
  ]);
});

test("a copy outside of all regions, such as that of a backup, has everything", () => {
  const region = new Cluster("eu", { zones: [...zones, hidden] });
  region.create("/shared/vault/a", secret);
  const copy = Tree.mirrorOf("", 1);
  for (const { nodes } of region.tree.seed({ ownOnly: false, prefixes: [] }, 1)) {
    copy.mirrorSeed(nodes);
  }
  expect(text(copy.get("/shared/vault/a")?.data)).toBe(secret);
});
