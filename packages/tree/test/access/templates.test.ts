/** Templates in rules and quotas follow the regions. */
import { expect, test } from "vitest";
import { accessPath, quotasPath, regionsPath, Tree } from "../../src/index.ts";
import { Cluster, recordsOf, restored } from "../support/cluster.ts";

const rule = { prefix: "/app/{region}", verbs: ["read"] };
const admin = { prefix: "/meridian", verbs: ["admin"] };

function ruled(given: object): Cluster {
  const cluster = new Cluster("global", { regions: ["eu", "us"] });
  const bindings = [{ role: "all", to: ["anyone"] }];
  const table = { version: 1, roles: { all: [admin, given] }, bindings };
  cluster.create(accessPath, JSON.stringify(table));
  return cluster;
}

function readable({ rules }: Tree): readonly string[] {
  return ["eu", "us", "ap", "{region}"].filter((it) => rules?.permits([], "read", `/app/${it}`));
}

function grow(cluster: Cluster, region: string): void {
  cluster.apply({ kind: "grow", regions: [region], zones: new Uint8Array(), version: 0 });
}

function remove(cluster: Cluster, region: string): void {
  const entry = { region, state: "removed", sinceMs: 1, members: [], isLost: false };
  cluster.create(regionsPath, JSON.stringify([entry]));
}

test("a rule covers a region that is added, and not one that is removed", () => {
  const cluster = ruled({ ...rule, template: true });
  expect(readable(cluster.tree)).toEqual(["eu", "us"]);
  grow(cluster, "ap");
  remove(cluster, "us");
  expect(readable(cluster.tree)).toEqual(["eu", "ap"]);
  expect(readable(restored(recordsOf(cluster.tree)))).toEqual(["eu", "ap"]);
});

test("an edge fills a template with the regions of its configuration and of the list", () => {
  const cluster = ruled({ ...rule, template: true });
  remove(cluster, "us");
  const edge = Tree.mirrorOf("global", 1, "eu", ["eu", "us"]);
  const filter = { ownOnly: false, prefixes: [], edge: {} };
  for (const { nodes } of cluster.tree.seed(filter, 1)) edge.mirrorSeed(nodes);
  expect(readable(edge)).toEqual(["eu"]);
});

test("a rule that is not marked as a template keeps its literal meaning", () => {
  expect(readable(ruled(rule).tree)).toEqual(["{region}"]);
});

test("a quota covers a region that is added, and not one that is removed", () => {
  const cluster = new Cluster("global", { regions: ["eu", "us"] });
  const quota = { path: "/app/{region}", nodesMax: 2, template: true };
  cluster.create(quotasPath, JSON.stringify([quota, { path: "/app/eu", nodesMax: 5 }]));
  grow(cluster, "ap");
  remove(cluster, "us");
  expect(cluster.tree.quotas().map(({ path, nodesMax }) => [path, nodesMax])).toEqual([
    ["/app/ap", 2],
    ["/app/eu", 5],
  ]);
  expect(restored(recordsOf(cluster.tree)).quotas()).toEqual(cluster.tree.quotas());
});

test("a template is refused until the upgrade is finalized", () => {
  const { tree } = new Cluster("global", { regions: ["eu"] });
  const data = Buffer.from(JSON.stringify([{ path: "/{region}", nodesMax: 2, template: true }]));
  const shape = { mode: "persistent", ttlMs: 0, parents: false } as const;
  const write = { kind: "create", path: quotasPath, data, ...shape } as const;
  const refusal = (isFinal: boolean) =>
    tree.refuseRecordWrite(write, {}, { regions: () => ["eu"], readsTemplates: () => isFinal });
  expect(refusal(false)).toMatchObject({ code: "UNSUPPORTED" });
  expect(refusal(true)).toBeUndefined();
});
