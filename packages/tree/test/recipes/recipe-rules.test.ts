import { expect, test } from "vitest";
import type { NodeOperation } from "../../src/index.ts";
import { churn } from "../support/churn.ts";
import { Cluster, codeOf, create, set } from "../support/cluster.ts";
import { seeded } from "../support/random.ts";

const path = "/global/slot";

test.for(["check", "set", "delete"] as const)("a %s can name one creation of a path", (kind) => {
  const cluster = new Cluster("global");
  cluster.create(path);
  const former = cluster.stat(path);
  cluster.delete(path);
  cluster.create(path);
  const present = cluster.stat(path);
  const at = (created: typeof former): NodeOperation[] => [{ ...set(path, ""), kind, created }];
  expect(codeOf(cluster.multi(at(former)))).toBe("NO_NODE");
  // The former node may have had the same index in the log of another home.
  expect(codeOf(cluster.multi(at({ ...present, ctimeMs: 1 })))).toBe("NO_NODE");
  expect(codeOf(cluster.multi(at(present)))).toBe("");
});

test("an entry of the previous release ignores a creation, as its members do", () => {
  const cluster = new Cluster("global");
  cluster.create(path);
  const check = { kind: "check", path, version: -1, created: { czxid: 1, ctimeMs: 1 } } as const;
  expect(codeOf(cluster.multi([check], { lacksRecipeRules: true }))).toBe("");
});

test("a full quota refuses everything but the one small claim of each item", () => {
  const cluster = new Cluster("global");
  const item = "/global/q/items/item-0000000000";
  cluster.open(7);
  cluster.create(item, "", { parents: true });
  cluster.create("/meridian/quotas", '[{"path":"/global/q","nodesMax":3}]');
  const own = { session: 7, mode: "ephemeral" } as const;
  const claim = create(`${item}/claim`, "mark", own);
  const refused = [
    cluster.create(`${item}/other`, "", own),
    cluster.create(claim.path, "x".repeat(33), own),
    cluster.create(claim.path),
    cluster.create("/global/q/items/item-1/claim", "", { ...own, parents: true }),
    cluster.apply(claim, { session: 7, lacksRecipeRules: true }),
    cluster.apply(
      { kind: "multi", operations: [claim, create("/global/q/a")], isWhole: true },
      own,
    ),
  ];
  expect(new Set(refused.map(codeOf))).toEqual(new Set(["QUOTA_EXCEEDED"]));
  const taking = cluster.apply({ kind: "multi", operations: [claim], isWhole: true }, own);
  expect(codeOf(taking)).toBe("");
  expect(codeOf(cluster.set(claim.path, "a longer mark"))).toBe("");
});

test.for([1, 2, 3])("the list of leaves follows every change (seed %d)", (seed) => {
  const [cluster, random] = [new Cluster("global"), seeded(seed)];
  let busyCount = 0;
  for (let round = 0; round < 150; round += 1) {
    churn(cluster, "/global", random, 5);
    const names = cluster.tree.children("/global")?.names ?? [];
    // A multi that fails undoes its parts.
    cluster.multi([create(`/global/${names[0]}/undone`), set("/global/none", "")]);
    const leaves = names.filter((name) => cluster.stat(`/global/${name}`).numChildren === 0);
    expect(cluster.tree.children("/global", { onlyLeaves: true })?.names).toEqual(leaves);
    busyCount += names.length - leaves.length;
  }
  expect(busyCount).toBeGreaterThan(0);
});
