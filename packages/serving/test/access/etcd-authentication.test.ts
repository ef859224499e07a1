import { type Operation, verbs } from "@meridian/tree";
import { StoreReports, WatchKind } from "@meridian/wire";
import { expect, test } from "vitest";
import { shownReports } from "../../src/access/visibility.ts";
import { quotasResponse } from "../../src/status.ts";
import { certified, GuardedNode } from "./guarded-node.ts";

const bob = certified("eu", "client", "bob");
const admin = certified("eu", "admin", "root");
const anonymous = { ...bob, identity: undefined, identities: [], isEncrypted: false };
const zookeeperSuper = { ...bob, identities: ["ip:10.0.0.1", "super:zookeeper", "role:none"] };
const root = "/app/vault";
const accounts = `${root}/%!accounts`;
const key = `${root}/password`;
const denied = "PERMISSION_DENIED";
const closing = { enabled: true, closesRoot: true, secret: "SIGNING", users: { root: "HASH" } };
const from = ["eu", "global"].map((cluster) => ({ cluster, incarnation: 1, index: 1 }));
const recursive = { path: "/app", kind: WatchKind.PERSISTENT_RECURSIVE, withData: true };
const removal = (path: string) => ({ kind: "delete", path, version: -1 }) as const;
const creation = (path: string): Operation => {
  return {
    kind: "create",
    path,
    data: Buffer.alloc(1),
    mode: "persistent",
    ttlMs: 0,
    parents: true,
  };
};

/** Without `store`, the root is that of a door in a node's file. */
function nodeWith(store?: object, users: object = closing): GuardedNode {
  const node = new GuardedNode();
  if (store !== undefined) node.setStore({ state: "serving", ...store });
  node.put(key, "hunter2");
  node.put(accounts, JSON.stringify(users));
  return node;
}

const places = [
  ["a configured door", undefined],
  ["an open store", {}],
  ["a store that allows the caller", { allow: ["bob"] }],
] as const;

test.for(places)("the root of %s gives no key to a caller without a login", async ([, store]) => {
  const node = nodeWith(store);
  for (const caller of [bob, anonymous, zookeeperSuper]) {
    const named = [
      await node.call(caller, { get: { path: key } }),
      await node.call(caller, { children: { path: root, withData: true } }),
      await node.call(caller, { descendants: { path: "/app" } }),
      await node.stream(caller, { get: { path: key } }),
      node.watch(caller, { path: key, kind: WatchKind.PERSISTENT, withData: true }),
      node.follow(caller, 0, { prefixes: [root], takesInventory: true }),
    ];
    const above = [
      await node.call(caller, { multiRead: { parts: [{ path: key }] } }),
      node.watch(caller, { ...recursive, from }),
      ...[0, 1].flatMap((at) => [
        node.follow(caller, at),
        node.follow(caller, at, { skipsHidden: true }),
      ]),
    ];
    await node.settle();
    expect(named.map(({ code }) => code)).toEqual(named.map(() => denied));
    expect([...named, ...above].filter(({ text }) => /hunter2|HASH/.test(text))).toEqual([]);
  }
});

test.for(places)("the root of %s takes no write without a login", ([, store]) => {
  const { tree } = nodeWith(store);
  const multi = { kind: "multi", operations: [removal("/app/other"), removal(key)] } as const;
  for (const write of [creation(`${root}/new`), removal(key), multi]) {
    for (const caller of [bob, anonymous])
      expect(tree.refuseRecordWrite(write, caller)?.message).toContain("etcd's authentication");
    expect(tree.refuseRecordWrite(write, admin)).toBeUndefined();
  }
  expect(tree.refuseRecordWrite(creation("/app/other"), anonymous)).toBeUndefined();
});

test("enabling ends a watch, and disabling opens the root again", async () => {
  const node = nodeWith(undefined, { enabled: false });
  const watch = node.watch(anonymous, { path: key, kind: WatchKind.PERSISTENT });
  await node.settle();
  expect(watch.code).toBe("");
  node.put(accounts, JSON.stringify(closing));
  await node.settle();
  expect(watch.code).toBe(denied);
  node.put(accounts, JSON.stringify({ ...closing, enabled: false }));
  expect((await node.call(anonymous, { get: { path: key } })).text).toContain("hunter2");
});

test.for([closing, { ...closing, closesRoot: undefined }])(
  "only replicas and backups get the key that signs tokens: %j",
  async (users) => {
    const node = nodeWith(undefined, users);
    const copies = [
      node.follow(anonymous, 0, { unpacks: true }),
      node.follow(admin, 0, { takesInventory: true }),
    ];
    const others = [];
    for (const caller of [admin, bob, anonymous]) {
      others.push(
        await node.call(caller, { get: { path: accounts } }),
        await node.call(caller, { children: { path: root, withData: true } }),
        await node.call(caller, { multiRead: { parts: [{ path: accounts }] } }),
        node.watch(caller, { ...recursive, from }),
        node.watch(caller, { ...recursive, path: accounts, from }),
        node.follow(caller, 0),
        node.follow(caller, 1),
      );
    }
    await node.settle();
    expect(copies.map(({ text }) => text.includes("SIGNING"))).toEqual([true, true]);
    expect(others.filter(({ text }) => text.includes("SIGNING"))).toEqual([]);
    expect(others[0]?.text).toContain("HASH");
  },
);

test("authentication that has guarded only the doors leaves the root open", async () => {
  const node = nodeWith({}, { ...closing, closesRoot: undefined });
  expect((await node.call(bob, { get: { path: key } })).text).toContain("hunter2");
  expect([...node.tree.stores.authentication.present]).toEqual([[root, "doors"]]);
});

test.for([
  [{}, denied],
  [{ allow: ["ann"] }, ""],
] as const)(
  "a rule that names a caller, at a store with %j, gives it %j",
  async ([store, code]) => {
    const node = nodeWith(store);
    const roles = { all: [{ prefix: "/", verbs }] };
    const bindings = [{ role: "all", to: ["user:bob"] }];
    node.putTable("/meridian/access", JSON.stringify({ version: 1, roles, bindings }));
    expect((await node.call(bob, { get: { path: key } })).code).toBe(code);
    expect(node.tree.refuseRecordWrite(removal(key), bob)?.code ?? "").toBe(code);
  },
);

test("a closed store keeps its place in the reports", () => {
  const { tree } = nodeWith({});
  const stores = [{ id: tree.stores.at(root)?.id, root }];
  const reports = StoreReports.decode(StoreReports.encode({ stores }));
  for (const { identities = [] } of [bob, anonymous])
    expect(shownReports(tree, identities, reports).stores).toHaveLength(1);
});

test.for(places)("beside the root of %s, a tenant does not manage the platform", ([, store]) => {
  const { tree } = nodeWith(store);
  for (const table of ["quotas", "access"]) {
    const write = { ...creation(`/meridian/${table}`), data: Buffer.from("[]") };
    expect(tree.refuseRecordWrite(write, bob)?.message).toContain("only admins may manage");
    expect(tree.refuseRecordWrite(write, admin)).toBeUndefined();
  }
  expect(tree.stores.guard?.refuse(bob.identities ?? [], "admin", "/meridian")).toBeDefined();
});

test("a quota on a key tells its size only to a caller that may read it", () => {
  const node = nodeWith();
  node.putTable("/meridian/quotas", JSON.stringify([{ path: key, nodesMax: 9 }]));
  const [toAdmin, ...toOthers] = [admin, bob, anonymous].map((caller) => {
    return quotasResponse(node.tree, caller).quotas?.[0];
  });
  expect(toAdmin).toMatchObject({ lacksData: false, nodes: 1 });
  for (const quota of toOthers)
    expect(quota).toMatchObject({ lacksData: true, nodes: 0, bytes: 0 });
});

test("only an admin can write accounts, which would close another's subtree", () => {
  const { tree } = new GuardedNode();
  const write = creation("/app/%!accounts");
  const codes = [bob, anonymous, admin].map((it) => tree.refuseRecordWrite(write, it)?.code);
  expect(codes).toEqual([denied, denied, undefined]);
});

test("the history of a closed root stays closed once its content is gone", async () => {
  const node = nodeWith();
  for (const path of [key, accounts]) node.apply(removal(path));
  const all = [anonymous, admin].map((caller) => node.follow(caller, 1));
  await node.settle();
  expect(all.map(({ code, text }) => [code, text.includes("hunter2")])).toEqual([
    ["COMPACTED", false],
    ["", true],
  ]);
});

test("an edge that holds one key of a root gets the accounts that close it", async () => {
  const node = nodeWith();
  const open = { prefixes: [key], unpacks: true, edge: { paths: [key] } };
  const streams = [0, 1].map((at) => node.follow(certified("eu", "node", "edge"), at, open));
  await node.settle();
  expect(streams.map(({ text }) => text.includes("closesRoot"))).toEqual([true, true]);
});
