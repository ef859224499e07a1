import { globalPlan, Scene } from "@meridian/replica/harness";
import { accessPath } from "@meridian/tree";
import { expect, test } from "vitest";
import type { Compare, TxnRequest } from "../../src/etcd/protocol/messages.ts";
import { callAs, servicesAt } from "./support/services.ts";

const key = Buffer.from("/busy");
const range_end = Buffer.of();
const exists = { key, range_end, target: 0, result: 1, version: 0 };
const put = (name: string, more = {}) => {
  return { request_put: { key: Buffer.from(name), value: Buffer.from(name), ...more } };
};

/** Starts a cluster with the etcd services of each member. */
async function started(voters: number) {
  const plan = { cluster: "us-west", voters };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const { tree } = await group.led();
  await scene.run(1_000);
  const doors = group.members.map((member) => servicesAt(group, member));
  const [door] = doors;
  if (door === undefined) throw new Error("a cluster has members");
  const settled = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  return { scene, tree, doors, settled, ...door };
}

test("transactions on one key take one entry each", async () => {
  const { scene, tree, doors } = await started(3);
  const before = tree.appliedIndex;
  const outcomes: unknown[] = [];
  for (const { kv, call } of doors) {
    for (let count = 0; count < 100; count += 1) {
      void kv
        .txn({ compare: [exists], success: [put("/busy")], failure: [put("/busy")] }, call)
        .then(({ succeeded }) => succeeded, String)
        .then((outcome) => outcomes.push(outcome));
    }
  }
  await scene.until("all are answered", () => outcomes.length === 300, 60_000);
  expect(outcomes.filter((outcome) => outcome !== true)).toEqual([false]);
  expect(tree.appliedIndex - before).toBeLessThanOrEqual(300);
});

test.for<[string, Compare]>([
  ["version", exists],
  ["mod revision", { key, range_end, target: 2, result: 1, mod_revision: 1 }],
  ["value", { key, range_end, target: 3, result: 0, value: key }],
  ["lease", { key, range_end, target: 4, result: 0, lease: 0 }],
  ["range", { ...exists, range_end: Buffer.from("/c") }],
])("a compare of a busy key's %s commits with its first entry", async ([, compare]) => {
  const { tree, kv, call, settled } = await started(1);
  await settled(kv.put(put("/busy").request_put, call));
  const before = tree.appliedIndex;
  const overtaking = kv.put(put("/busy").request_put, call);
  const success = [put("/other"), { request_range: { key, range_end } }];
  const answer = await settled(kv.txn({ compare: [compare], success, failure: [] }, call));
  await overtaking;
  expect(answer.succeeded).toBe(true);
  expect(answer.responses[1]?.response_range?.kvs[0]?.version).toBe(2);
  expect(tree.appliedIndex - before).toBe(2);
});

test("a write that overtakes a transaction decides its branch and its answer", async () => {
  const { tree, kv, call, settled } = await started(1);
  const nested = { compare: [exists], success: [put("/inner")], failure: [put("/wrong")] };
  const request: TxnRequest = {
    compare: [{ ...exists, result: 0 }],
    success: [put("/wrong")],
    failure: [{ request_delete_range: { key, range_end, prev_kv: true } }, { request_txn: nested }],
  };
  const before = tree.appliedIndex;
  void kv.put(put("/busy").request_put, call);
  expect(await settled(kv.txn(request, call))).toMatchObject({
    succeeded: false,
    responses: [
      { response_delete_range: { deleted: 1, prev_kvs: [{ value: key }] } },
      { response_txn: { succeeded: true } },
    ],
  });
  expect(tree.appliedIndex - before).toBe(2);
  expect(tree.children("/regions/us-west/etcd")?.names).toEqual(["inner"]);
});

test("an error in a branch counts only if the log takes that branch", async () => {
  const { tree, kv, call, settled } = await started(1);
  const future = { request_range: { key, range_end, revision: 1e9 } };
  const request = { compare: [exists], success: [put("/wrong"), future], failure: [put("/a")] };
  expect((await settled(kv.txn(request, call))).succeeded).toBe(false);
  void kv.put(put("/busy").request_put, call);
  await expect(settled(kv.txn(request, call))).rejects.toThrow("future revision");
  expect(tree.stat("/regions/us-west/etcd/wrong")).toBeUndefined();
});

test("the first fault of a branch is the one reported", async () => {
  const { kv, call, settled } = await started(1);
  const future = { request_range: { key, range_end, revision: 1e9 } };
  const unleased = put("/a", { lease: 7, ignore_value: true, value: Buffer.of() });
  const run = (...success: TxnRequest["success"]) =>
    settled(kv.txn({ compare: [], success, failure: [] }, call));
  await expect(run(future, unleased)).rejects.toThrow("future revision");
  await expect(run(unleased, future)).rejects.toThrow("lease not found");
});

test("a nested transaction has the operations that those around it leave", async () => {
  const { kv, call, settled } = await started(1);
  const nest = (count: number, ...inner: number[]): TxnRequest => {
    const [next, ...rest] = inner;
    const failure = next === undefined ? [] : [{ request_txn: nest(next, ...rest) }];
    return { compare: Array.from({ length: count }, () => exists), success: [], failure };
  };
  await settled(kv.txn(nest(100, 20, 8), call));
  for (const request of [nest(100, 29), nest(100, 20, 9)]) {
    await expect(settled(kv.txn(request, call))).rejects.toThrow("too many operations");
  }
});

test("the tree judges a write for its caller, by the rules in force when it applies", async () => {
  const scene = new Scene(1, [globalPlan]);
  const group = await scene.group(globalPlan);
  const { store, kv } = servicesAt(group, await group.led(), "/global/etcd");
  const settled = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  await scene.run(1_000);
  const roles = { app: [{ prefix: store.pathOf("/app"), verbs: ["write", "create"] }] };
  const table = { version: 1, roles, bindings: [{ role: "app", to: ["etcd:ann"] }] };
  const data = Buffer.from(JSON.stringify(table));
  await settled(store.write([{ kind: "put", path: accessPath, data, owner: 0 }]));
  const putAs = (user: string, name: string) =>
    settled(kv.put(put(name).request_put, callAs([user])));
  await putAs("etcd:ann", "/app/a");
  await expect(putAs("etcd:ann", "/b")).rejects.toThrow("permission denied");
  await expect(putAs("etcd:bob", "/app/a")).rejects.toThrow("permission denied");
});
