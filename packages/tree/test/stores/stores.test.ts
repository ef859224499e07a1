import { expect, test } from "vitest";
import { faultOfStore, storeMark, type StoreDraft, storesPath } from "../../src/index.ts";
import { bytes } from "../support/bytes.ts";
import { Cluster, create } from "../support/cluster.ts";

const first: StoreDraft = { name: "a", protocol: "etcd", root: "/global/a", port: 2379 };
const next: StoreDraft = { name: "b", protocol: "zookeeper", root: "/global/ab", port: 2181 };

function put(cluster: Cluster, path: string, data: string) {
  const operation = { kind: "put", path, data: bytes(data), owner: 0 } as const;
  return cluster.apply({ kind: "values", operations: [operation] });
}

test.for([
  [{ name: "a" }, "already exists"],
  [{ name: "B" }, "lowercase"],
  [{ port: 2379 }, "taken by store a"],
  [{ root: "/global/a/b" }, "overlaps /global/a"],
  [{ root: "/global" }, "overlaps /global/a"],
  [{ root: "/meridian/b" }, "must not overlap /meridian"],
  [{ root: "/regions/{region}" }, "template"],
  [{ quota: 1 }, "has no key"],
] as const)("a store with %j is refused", ([change, cause]) => {
  expect(faultOfStore({ ...next, ...change }, [first])).toContain(cause);
});

test("the tree takes only a valid table of stores", () => {
  const cluster = new Cluster("global");
  put(cluster, storesPath, "[]");
  const set = (table: readonly StoreDraft[]) =>
    cluster.apply({
      kind: "set",
      path: storesPath,
      data: bytes(JSON.stringify(table)),
      version: -1,
    });
  set([first, next]);
  const { result } = set([first, first]);
  expect(result).toMatchObject({ kind: "failed", code: "BAD_ARGUMENTS" });
  expect(cluster.tree.stores.records).toEqual(
    [first, next].map((it) => ({ ...it, id: `${it.name}-${it.port}`, state: "serving" })),
  );
});

test("a store's size follows its own writes, whenever it was first measured", () => {
  const [early, late] = [new Cluster("global"), new Cluster("global")];
  early.tree.stores.sizeOf(first.root);
  for (const cluster of [early, late]) {
    for (const data of ["long value", "short"]) put(cluster, "/global/a/k", data);
    put(cluster, "/global/a/gone", "x");
    put(cluster, "/global/ab/k", "a neighbour's");
    cluster.apply({ kind: "delete", path: "/global/a/gone", version: -1 });
    const size = {
      nodes: 2,
      accessBytes: 0,
      storedNodes: 0,
      storedBytes: 0,
      bytes: "/global/a/global/a/kshort".length,
    };
    expect(cluster.tree.stores.sizeOf(first.root)).toEqual(size);
  }
});

test("access control lists and sessions count for their store, and the rest for none", () => {
  const cluster = new Cluster("global");
  const { stores } = cluster.tree;
  put(cluster, storesPath, JSON.stringify([first, next]));
  put(cluster, "/global/ab/k", "");
  const shares = () => [next.root, ""].map((root) => stores.shareOf(root).all.toFixed(1));
  const setAccess = (id: string) => {
    const acl = [{ permissions: 31, scheme: "world", id }];
    cluster.apply({ kind: "set-acl", path: "/global/ab/k", acl, version: -1 });
  };
  expect(stores.sharingAt("/global/other")).toBe("");
  put(cluster, "/global/other", "x".repeat(100_000));
  expect(shares()).toEqual(["0.0", "1.0"]);
  setAccess("x".repeat(50_000));
  expect(shares()).toEqual(["0.5", "0.5"]);
  setAccess("anyone");
  expect(shares()).toEqual(["0.0", "1.0"]);
  for (let session = 1; session <= 100; session += 1) {
    const secret = new Uint8Array(16);
    cluster.apply({ kind: "open-session", session, secret, timeoutMs: 9_000, store: next.root });
  }
  expect(stores.shareOf(next.root).sessions).toBeCloseTo(0.5, 1);
  expect(stores.shareOf("").sessions).toBeCloseTo(0);
});

test("a busy store loses its own history, and not its neighbour's", () => {
  const cluster = new Cluster("global", { historyBytesMax: 1_000_000 });
  for (const { root } of [first, next]) put(cluster, `${root}/${storeMark}/n1`, "url");
  const { index } = put(cluster, "/global/a/k", "old");
  put(cluster, "/global/a/k", "new");
  for (let count = 0; count < 500; count += 1) put(cluster, "/global/ab/k", "x".repeat(30_000));
  const { values } = cluster.tree;
  expect(values.floorAt(next.root)).toBeGreaterThan(index + 1);
  expect(values.since(index, first.root)?.entries.map((it) => it.index)).toEqual([index + 1]);
});

test("the ranges of a copy stay small if the znodes have large ACLs", () => {
  const cluster = new Cluster("global");
  const acl = [{ scheme: "digest", id: "x".repeat(30_000), permissions: 31 }];
  for (let count = 0; count < 50; count += 1) cluster.apply({ ...create(`/global/${count}`), acl });
  const ranges = [...cluster.tree.seed({ ownOnly: true, prefixes: [] }, 65_536)];
  const counts = ranges.map(({ nodes }) => nodes.filter((node) => node.acl).length);
  expect([counts.reduce((sum, count) => sum + count), Math.max(...counts)]).toEqual([50, 2]);
});
