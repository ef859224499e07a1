import { expect, test } from "vitest";
import { nextIncarnation, quotasPath, zonesPath } from "../../src/index.ts";
import { bytes } from "../support/bytes.ts";
import { churn } from "../support/churn.ts";
import { Cluster, codeOf, create, Edge, recordsOf, restored, zones } from "../support/cluster.ts";
import { seeded } from "../support/random.ts";
import { visible } from "../support/visible.ts";

const regions = ["ap", "eu", "us"];

/** Builds a region and its mirrors from a random history, along with an edge that follows it. */
function history(seed: number) {
  const random = seeded(seed);
  const [global, eu, us] = [new Cluster("global"), new Cluster("eu"), new Cluster("us")];
  for (const region of [eu, us]) region.seed(global);
  eu.seed(us);
  us.seed(eu);
  global.create(quotasPath, JSON.stringify([{ path: "/global/a", nodesMax: 500 }]));
  const edge = new Edge(eu);
  for (let round = 0; round < 20; round += 1) {
    churn(global, "/global", random, 3);
    churn(us, "/regions/us", random, 3);
    churn(eu, "/regions/eu", random, 3);
    eu.create(`/shared/${round}`, String(round), { parents: true });
    us.delete(`/shared/${round - 2}`);
    us.pull(eu);
    us.pull(global);
    eu.pull(us);
    eu.pull(global);
  }
  edge.follow();
  return { global, eu, us, edge };
}

/** Rebuilds a cluster from the edge's copy, as a new incarnation. */
function again(cluster: string, { edge }: ReturnType<typeof history>, sequenceGap = 0) {
  const zones = edge.tree.get(zonesPath)?.data ?? bytes("");
  const quotas = edge.tree.get(quotasPath)?.data ?? bytes("");
  const founding = { kind: "bootstrap", cluster, regions, zones } as const;
  const header = {
    founding,
    quotas,
    sequenceGap,
    incarnation: 2,
    index: 5_000_000,
    clock: { ms: 9, counter: 0 },
  };
  return restored([...nextIncarnation(recordsOf(edge.tree), header)]);
}

/** Returns the nodes that belong to no session, as readers see them. */
function lasting(tree: Cluster["tree"], path: string) {
  const nodes = [...visible(tree, path)].filter(([, { stat }]) => stat.ephemeralOwner === 0);
  return new Map(
    nodes.map(([at, { data, stat }]) => [at, { data, stat: { ...stat, numChildren: 0 } }]),
  );
}

test("every cluster begins again with all data and every Stat", () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const before = history(seed);
    const { global, eu, us } = before;
    expect(lasting(again("global", before), "/global")).toEqual(lasting(global.tree, "/global"));
    expect(lasting(again("us", before), "/regions/us")).toEqual(lasting(us.tree, "/regions/us"));
    expect(lasting(again("eu", before), "/")).toEqual(lasting(eu.tree, "/"));
    expect(again("global", before).get("/regions/us/a")).toBeUndefined();
    expect(again("eu", before).sessionCount).toBe(0);
  }
});

test("no index and no sequential name is used twice", () => {
  const before = history(3);
  const { us } = before;
  us.create("/regions/us/jobs");
  for (let job = 0; job < 5; job += 1) {
    us.create("/regions/us/jobs/job-", "", { mode: "persistent-sequential" });
  }
  us.delete("/regions/us/jobs/job-0000000004");
  before.eu.pull(us);
  before.edge.follow();
  const tree = again("us", before);
  const mode = "persistent-sequential";
  const job = create("/regions/us/jobs/job-", "", { mode });
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation: job };
  const applied = tree.apply(tree.appliedIndex + 1, 1, command);
  expect(codeOf(applied)).toBe("");
  expect(applied.result).toMatchObject({ path: "/regions/us/jobs/job-0000000005" });
  expect(applied.index).toBe(5_000_001);
  expect(tree.incarnation).toBe(2);
});

test("quotas count what is there again", () => {
  const before = history(4);
  const [quota] = again("global", before).quotas();
  expect(quota).toMatchObject({ path: "/global/a", isCounting: false });
  expect(quota?.nodes).toBe(lasting(before.global.tree, "/global/a").size);
});

test("a region does not get what it may not hold", () => {
  const before = history(5);
  before.global.setZones([
    ...zones,
    { prefix: "/regions/eu/private", consistency: "regional", home: "eu", residency: ["eu"] },
  ]);
  before.eu.pull(before.global);
  before.eu.create("/regions/eu/private/a", "secret", { parents: true });
  before.edge.follow();
  expect(again("eu", before).get("/regions/eu/private/a")).toBeDefined();
  expect(again("us", before).get("/regions/eu/private/a")).toBeUndefined();
});

test("a home skips sequence numbers in a way that its copies take over", () => {
  const before = history(6);
  before.eu.create("/regions/eu/empty");
  before.eu.create("/regions/eu/box", "", { mode: "container" });
  before.edge.follow();
  const [eu, us] = [again("eu", before, 1_000), again("us", before, 1_000)];
  expect(eu.stat("/regions/eu/empty")?.cversion).toBe(2_000);
  expect(us.stat("/regions/eu/empty")?.cversion).toBe(0);
  expect(eu.dueReaps(0, 1_000)).not.toContain("/regions/eu/box");
  const job = create("/regions/eu/empty/", "", { mode: "persistent-sequential" });
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation: job };
  const { result } = eu.apply(eu.appliedIndex + 1, 1, command);
  expect(result).toMatchObject({ path: "/regions/eu/empty/0000001000" });
});

test("a member that is recovered by force applies no write with a request id again", () => {
  const world = new Cluster("global");
  const operation = create("/global/item-", "", { mode: "persistent-sequential" });
  const request = { key: "a", fingerprint: "same", zonesVersion: 0, isRecall: false };
  const { result } = world.apply(operation, { request });
  const table = world.tree.get(zonesPath)?.data ?? bytes("");
  const founding = { kind: "bootstrap", cluster: "global", regions, zones: table } as const;
  const next = {
    founding,
    quotas: bytes(""),
    incarnation: 2,
    index: 99,
    clock: { ms: 9, counter: 0 },
  };
  const tree = restored([...nextIncarnation(recordsOf(world.tree), next)]);
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 9, operation, request };
  expect(tree.apply(100, 2, command)).toMatchObject({ result, isRepeat: true });
});

test("a leased key ends, and the keys below it stay", () => {
  const before = history(1);
  const { eu, edge } = before;
  eu.apply({ kind: "open-session", session: 4_711, secret: bytes("s"), timeoutMs: 9_000 });
  const owners = { "/regions/eu/svc": 4_711, "/regions/eu/svc/config": 0 };
  for (const [path, owner] of Object.entries(owners))
    eu.apply({ kind: "values", operations: [{ kind: "put", path, data: bytes("x"), owner }] });
  edge.follow();
  const sizes = ({ values }: Cluster["tree"]) =>
    Object.keys(owners).map((path) => values.get(path)?.data.length);
  expect([sizes(edge.tree), sizes(again("eu", before, 10))]).toEqual([
    [1, 1],
    [undefined, 1],
  ]);
});
