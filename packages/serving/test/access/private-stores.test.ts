import { type Operation, verbs } from "@meridian/tree";
import { StoreReports, WatchKind } from "@meridian/wire";
import { expect, test } from "vitest";
import { shownReports } from "../../src/access/visibility.ts";
import { certified, GuardedNode } from "./guarded-node.ts";

const [ann, bob] = [certified("eu", "client", "ann"), certified("eu", "client", "bob")];
const admin = certified("eu", "admin", "root");
const [root, accounts, denied] = ["/app/vault", "/app/vault/%!accounts", "PERMISSION_DENIED"];
const uri = (name: string): string => `meridian://shop/any/client/${name}`;
const set = (path: string): Operation => ({
  kind: "set",
  path,
  data: Buffer.alloc(1),
  version: -1,
});

function nodeWith(store: object = { allow: ["ann"], state: "serving" }): GuardedNode {
  const node = new GuardedNode();
  node.setStore(store);
  node.put(accounts, "SECRET");
  return node;
}

function grant(node: GuardedNode, to: string, prefix: string): void {
  const groups = { some: ["user:bob"], all: ["user:*"] };
  const table = {
    version: 1,
    groups,
    roles: { r: [{ prefix, verbs }] },
    bindings: [{ role: "r", to: [to] }],
  };
  node.putTable("/meridian/access", JSON.stringify(table));
}

function apply({ tree }: GuardedNode, identities: readonly string[], operation: Operation): string {
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, identities, operation };
  const { result } = tree.apply(tree.appliedIndex + 1, 1, command);
  return result.kind === "failed" ? result.code : "";
}

test.for([
  [{ allow: ["ann"] }, [uri("ann")], ""],
  [{ allow: [uri("ann")] }, [uri("ann")], ""],
  [{ allow: ["Doe, Ann"] }, ["x509:CN=Doe\\, Ann,O=Shop", uri("mapped")], ""],
  [{ allow: ["ann"] }, ["x509:O=x\\,CN=ann", uri("bob")], denied],
  [{ allow: ["ann"] }, ["user:ann"], denied],
  [{ allow: ["ann"] }, ["user:eve", "role:admin"], ""],
  [{ allow: ["ann"] }, [uri("bob"), "super:zookeeper"], denied],
  [{ allow: ["ann"], state: "removed" }, [uri("bob")], denied],
  [{ allow: ["ann"], ownTls: true }, [uri("ann")], denied],
  [{ ownTls: true }, [uri("store-vault")], ""],
  [{ ownTls: true }, ["ip:10.0.0.1", "x509:CN=web"], ""],
  [{ ownTls: true }, ["ip:10.0.0.1", "x509:CN=web", "role:none"], denied],
  [{}, [uri("bob")], ""],
] as const)("a store with %j answers %j with %j", async ([store, identities, code]) => {
  const node = nodeWith({ state: "serving", ...store });
  expect((await node.call({ ...bob, identities }, { get: { path: root } })).code).toBe(code);
  expect(apply(node, identities, set(root))).toBe(code);
});

test.for([
  ["anyone", "/", denied],
  ["anyone", root, denied],
  ["meridian://shop/*/client/*", "/", denied],
  ["group:all", "/", denied],
  ["group:some", "/", ""],
  ["meridian://shop/*/client/bob", "/", ""],
  ["user:bob", root, ""],
] as const)("a rule for %s at %s leaves a stranger with %j", async ([to, prefix, code]) => {
  const node = nodeWith();
  grant(node, to, prefix);
  const backup = node.follow(bob, 0, { prefixes: [root], takesInventory: true });
  await node.settle();
  expect([backup.code, backup.text.includes("SECRET")]).toEqual([code, code === ""]);
  expect(apply(node, bob.identities!, set(root))).toBe(code);
});

test("under a table of an earlier release, a write is refused before the log, and applies", () => {
  const node = nodeWith({ allow: ["ann"] });
  expect(node.tree.refuseRecordWrite(set(root), bob)?.code).toBe(denied);
  expect(apply(node, bob.identities!, set(root))).toBe("");
});

test.for([{}, { allow: ["ann"] }])("a client of a store with %j reads no secret", async (store) => {
  const node = nodeWith(store);
  const read = { children: { path: root, withData: true } };
  expect((await node.call(admin, read)).text).toContain("SECRET");
  grant(node, "user:ann", root);
  const stream = node.follow(ann, 1, { prefixes: [root] });
  const backup = node.follow(ann, 0, { prefixes: [root], takesInventory: true });
  await node.settle();
  expect([stream.code, backup.code]).toEqual(["", denied]);
  expect(stream.text + (await node.call(ann, read)).text).not.toContain("SECRET");
  expect((await node.call(ann, { get: { path: accounts } })).code).toBe(denied);
});

test.for([
  ["etcd", "%!compacted", "BAD_ARGUMENTS"],
  ["etcd", "%!members/eu-1", "BAD_ARGUMENTS"],
  ["etcd", "%!%00", undefined],
  ["etcd", "key/%!compacted", undefined],
  ["zookeeper", "%!switching", "BAD_ARGUMENTS"],
  ["zookeeper", "%!compacted", undefined],
] as const)("in a store of %s, a caller's write to %s gets %s", ([protocol, name, code]) => {
  const [{ tree }, path] = [nodeWith({ protocol }), `${root}/${name}`];
  for (const write of [set(path), { kind: "delete", path, version: -1 } as const]) {
    for (const caller of [{}, admin])
      expect(tree.refuseRecordWrite(write, caller)?.code).toBe(code);
    expect(tree.refuseRecordWrite(write, certified("eu", "node", "eu-1"))).toBeUndefined();
  }
});

test("the history of a deleted private store is not shown to tenants", async () => {
  const node = nodeWith();
  node.apply({ kind: "delete", path: accounts, version: -1 });
  node.setStore({ state: "deleted", privateUntilMs: 1 });
  const from = ["eu", "global"].map((cluster) => ({ cluster, incarnation: 1, index: 1 }));
  const watch = { path: "/app", kind: WatchKind.PERSISTENT_RECURSIVE, withData: true, from };
  const all = [bob, admin].flatMap((caller) => [node.follow(caller, 1), node.watch(caller, watch)]);
  await node.settle();
  expect(all.map(({ code }) => code)).toEqual(["COMPACTED", "COMPACTED", "", ""]);
  expect(all.map(({ text }) => text.includes("SECRET"))).toEqual([false, false, true, true]);
});

test("only admins and nodes learn which paths are popular", async () => {
  const node = nodeWith();
  node.report(`${root}/POPULAR`);
  const open = { prefixes: ["/far"], chooses: true, unpacks: true };
  const all = [bob, admin].map((caller) => node.follow(caller, 0, open));
  await node.settle();
  expect(all.map(({ text }) => text.includes("POPULAR"))).toEqual([false, true]);
});

test("a tenant gets the reports on its own store only, without the backup's location", () => {
  const { tree } = nodeWith();
  const own = { id: tree.stores.at(root)?.id, root, data: { backup: { location: "s3://all" } } };
  const stores = [own, { id: "new", root: "/not/known/here" }];
  const reports = StoreReports.decode(StoreReports.encode({ stores }));
  const locations = [admin, ann, bob].map(({ identities = [] }) =>
    shownReports(tree, identities, reports).stores.map(({ data }) => data?.backup?.location),
  );
  expect(locations).toEqual([["s3://all"], [""], []]);
});
