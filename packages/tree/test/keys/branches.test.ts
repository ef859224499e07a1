import { expect, test } from "vitest";
import { order, storeMark, type ValueOperation, type ValueTest } from "../../src/index.ts";
import { bytes } from "../support/bytes.ts";
import { Cluster, codeOf, create } from "../support/cluster.ts";

const root = "/global/kv";
const { less, equal, greater } = order;
const exists: ValueTest = { target: "version", orders: greater, operand: 0n };

const put = (key: string, data = key): ValueOperation => {
  return { kind: "put", path: root + key, data: bytes(data), owner: 0 };
};
const clear = (key: string): ValueOperation => ({ kind: "clear", path: root + key });
const compare = (key: string, of = exists): ValueOperation => {
  return { kind: "compare", path: root + key, test: of };
};

function branch(success: ValueOperation[], failure: ValueOperation[]): ValueOperation[] {
  const counts = { successSteps: success.length, failureSteps: failure.length };
  return [{ kind: "branch", ...counts }, ...success, ...failure];
}

function write(cluster: Cluster, operations: ValueOperation[], identities: string[] = []) {
  return cluster.apply({ kind: "values", operations, isForCaller: true }, { identities });
}

test("nested branches are all decided before any step applies", () => {
  const cluster = new Cluster("global");
  write(cluster, [put("/a")]);
  const inner = [compare("/a"), ...branch([put("/yes")], [put("/no")])];
  const last = [compare("/yes"), compare("/a"), ...branch([put("/no")], [])];
  const outer = branch([clear("/a"), ...inner, put("/then"), ...last], [put("/no"), ...inner]);
  const { result } = write(cluster, [compare("/a"), ...outer, put("/always")]);
  expect(result).toEqual({ kind: "done", passed: [true, true, false] });
  expect(cluster.tree.children(root)?.names).toEqual(["always", "then", "yes"]);
});

test("a range passes if all its values do, and an empty one counts as a missing value", () => {
  const cluster = new Cluster("global");
  write(cluster, [put("/a", "1"), put("/b", "2")]);
  const passes = (from: string, to: string, of: ValueTest): unknown => {
    const step = { kind: "compare-keys", root, range: { from, to }, test: of } as const;
    const { result } = write(cluster, [step, ...branch([], [])]);
    return "passed" in result && result.passed?.[0];
  };
  const below = (data: string): ValueTest => ({
    target: "data",
    orders: less,
    operand: bytes(data),
  });
  expect([passes("/a", "/c", below("20")), passes("/a", "/c", below("2"))]).toEqual([true, false]);
  expect(passes("/x", "/y", below("2"))).toBe(false);
  expect(passes("/x", "/y", { target: "created", orders: equal, operand: 0n })).toBe(true);
});

test("an abort, or a comparison of another cluster's value, fails the whole write", () => {
  const cluster = new Cluster("global");
  const mirrored = { kind: "compare", path: "/regions/eu/a", test: exists } as const;
  expect(codeOf(write(cluster, branch([put("/a"), { kind: "abort" }], [])))).toBe("BAD_VERSION");
  expect(codeOf(write(cluster, [mirrored, ...branch([], [put("/a")])]))).toBe("BAD_VERSION");
  expect(cluster.tree.stat(root)).toBeUndefined();
});

test("what one branch deletes does not hide that the other grows the tree", () => {
  const cluster = new Cluster("global");
  const grows = (operations: ValueOperation[]) =>
    cluster.tree.isGrowth({ kind: "values", operations });
  expect(grows(branch([put("/a")], [clear("/a")]))).toBe(true);
  expect(grows(branch([clear("/a")], []))).toBe(false);
});

test("a store's compaction is no growth, so a full disk does not refuse it", () => {
  const cluster = new Cluster("global");
  cluster.create(`${root}/${storeMark}`, "", { parents: true });
  const grows = (...operations: ValueOperation[]) =>
    cluster.tree.isGrowth({ kind: "values", operations });
  expect(grows(put("/%!compacted", "7"), put("/%!compacted-at", "9 8 0"))).toBe(false);
  expect(grows(put("/%!compacted", "7".repeat(2_000)))).toBe(true);
  expect(grows(put("/below/%!compacted", "7"))).toBe(true);
});

test("access rules judge the steps that apply, and only a node may skip them", () => {
  const cluster = new Cluster("global");
  const roles = { app: [{ prefix: `${root}/app`, verbs: ["write", "create", "delete"] }] };
  const table = { version: 1, roles, bindings: [{ role: "app", to: ["etcd:ann"] }] };
  cluster.apply(create("/meridian/access", JSON.stringify(table)), { identities: ["super:node"] });
  const asAnn = (...steps: ValueOperation[]) => codeOf(write(cluster, steps, ["etcd:ann"]));
  const range = (from: string, to: string): ValueOperation => {
    return { kind: "clear-keys", root, range: { from, to } };
  };
  expect([asAnn(put("/app/a")), asAnn(range("/app/", "/app0"))]).toEqual(["", ""]);
  for (const step of [put("/b"), clear("/b"), range("/app/", "/b")]) {
    expect(asAnn(put("/app/a"), step)).toBe("PERMISSION_DENIED");
  }
  expect(cluster.tree.stat(`${root}/app/a`)).toBeUndefined();
  const earlier = { kind: "values", operations: [put("/app/a")] } as const;
  expect(codeOf(cluster.apply(earlier, { identities: ["etcd:ann"] }))).toBe("PERMISSION_DENIED");
});
