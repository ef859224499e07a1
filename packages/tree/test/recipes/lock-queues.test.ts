import { LockQueue, nameOf } from "@meridian/zones";
import { expect, test } from "vitest";
import type { Tree } from "../../src/index.ts";
import { Cluster, codeOf, create, madeBy, set } from "../support/cluster.ts";
import { pick, seeded } from "../support/random.ts";

const lock = "/global/lock";
const stems = ["a__lock__-", "read-__READ__b__lock__-", "write-__WRIT__c__lock__-"];
const foreignStems = ["d__lock__", "e__rlock__", "_c_f-lock-", "_c_g__READ__"];

function start(): Cluster {
  const cluster = new Cluster("global");
  cluster.open(1);
  cluster.create(lock);
  return cluster;
}

function enter(cluster: Cluster, stem: string, path = lock): string {
  const options = { mode: "ephemeral-sequential", session: 1, parents: true } as const;
  return nameOf(madeBy(cluster.create(`${path}/${stem}`, "", options)));
}

/** All that the rule tells a contender and a newcomer, given some of the children. */
function standing(tree: Tree, names: readonly string[], own: string): unknown {
  const queue = new LockQueue(names.map((name) => ({ name, stat: tree.stat(`${lock}/${name}`) })));
  return [undefined, ...queue.places(own)].flatMap((place) => {
    return [false, true].map((isReader) => {
      const found = [place, queue.holder, queue.blockerOf(place, isReader)];
      return [...found.map((it) => it?.name), queue.endingFor(place, isReader)].join();
    });
  });
}

test.each([1, 2, 3])("an excerpt decides as the whole queue does (seed %i)", (seed) => {
  const [cluster, mirror, random] = [start(), new Cluster("eu"), seeded(seed)];
  const any = (): string => `${lock}/${pick(random, [...cluster.tree.childNames(lock)])}`;
  for (let n = 0; n < 20; n += 1) enter(cluster, pick(random, stems));
  const steps: ((n: number) => unknown)[] = [
    () => enter(cluster, pick(random, stems)),
    () => enter(cluster, pick(random, [...stems, ...foreignStems])),
    (n) =>
      cluster.create(`${lock}/${(999 - n).toString(16)}`, "", { mode: "ephemeral", session: 1 }),
    () => cluster.create(`${lock}/run-`, "", { mode: "persistent-sequential" }),
    () => cluster.set(any(), "downgraded"),
    () => cluster.delete(any()),
    () => cluster.delete(any()),
    () =>
      cluster.multi([set(any(), ""), { kind: "delete", path: any(), version: -1 }, create(lock)]),
    (n) => {
      const put = { kind: "put", path: any(), data: undefined, owner: n % 2 } as const;
      expect(codeOf(cluster.apply({ kind: "values", operations: [put] }))).toBe("");
    },
  ];
  for (let n = 0; n < 300; n += 1) {
    pick(random, steps)(n);
    if (random() < 0.3) continue;
    mirror.pull(cluster);
    const { tree } = pick(random, [cluster, mirror]);
    const owned = [...tree.childNames(lock)].filter(
      (it) => tree.stat(`${lock}/${it}`)?.ephemeralOwner,
    );
    const own = nameOf(any());
    const excerpt = tree.queues.excerpt(lock, own) ?? [];
    expect(standing(tree, excerpt, own), `step ${n}`).toEqual(standing(tree, owned, own));
  }
});

test("a waiter gets the holder, its blocker, itself and the last, from a passing index", () => {
  const cluster = start();
  const { queues } = cluster.tree;
  const names = Array.from({ length: 600 }, (_, n) => enter(cluster, `${n % 7}__lock__-`));
  expect(queues.bytes).toBe(0);
  for (const [n, name] of names.entries()) {
    const expected = new Set([names[0], names[n - 1] ?? name, name, names.at(-1)]);
    expect(new Set(queues.excerpt(lock, name))).toEqual(expected);
  }
  expect(queues.excerpt(lock, "3__lock__"), "too many places").toBeUndefined();
  expect(queues.bytes).toBeGreaterThan(0);
  cluster.close(1);
  expect(queues.bytes).toBe(0);
});

test("a backend's sealed znode contends, because it may have an owner", () => {
  const cluster = start();
  const path = `${lock}/a__lock__0000000000`;
  const acl = [{ permissions: 0, scheme: "world", id: "anyone" }];
  cluster.apply({ ...create(path), acl });
  expect(cluster.tree.queues.contends(path)).toBe(true);
  const own = enter(cluster, "b__lock__");
  expect(standing(cluster.tree, [nameOf(path), own], own)).toContain(
    [own, nameOf(path), nameOf(path), ""].join(),
  );
});

test("indexes stay within their memory, and a queue beyond it has no excerpt", () => {
  const cluster = start();
  const { queues } = cluster.tree;
  const fill = (path: string): boolean => {
    for (let n = 0; n < 3_000; n += 1) enter(cluster, `${"x".repeat(900)}__lock__`, path);
    const excerpt = queues.excerpt(path, "");
    expect(queues.bytes).toBeLessThanOrEqual(32 * 1024 * 1024);
    return excerpt !== undefined;
  };
  expect([fill(lock), fill("/global/other"), fill(lock)]).toEqual([true, true, false]);
});
