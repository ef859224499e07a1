import { accessPath, AccessRules, type Operation, pathOf, Tree, type Verb } from "@meridian/tree";
import { expect, test, vi } from "vitest";
import { type KeyUse, RuleGuard } from "../../src/etcd/auth/rule-guard.ts";
import type { AccountBook } from "../../src/etcd/auth/accounts.ts";
import { Guard } from "../../src/etcd/auth/guard.ts";
import type { Caller } from "../../src/etcd/server/call.ts";

/** Creates the guard for a door at `root`, with access rules for the user ann. */
function guardOf(root: string, prefix: string, ...verbs: Verb[]): RuleGuard {
  const roles = { ann: [{ prefix, verbs }] };
  const table = { version: 1, roles, bindings: [{ role: "ann", to: ["etcd:ann"] }] };
  const zones = Buffer.from(JSON.stringify([{ prefix: "/", consistency: "strict" }]));
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, identities: ["super:a"] };
  const tree = new Tree();
  const data = Buffer.from(JSON.stringify(table));
  const operations: Operation[] = [
    { kind: "bootstrap", cluster: "global", regions: [], zones },
    { kind: "create", path: accessPath, data, mode: "persistent", ttlMs: 0, parents: false },
  ];
  operations.forEach((operation, at) => tree.apply(at + 1, 1, { ...issued, operation }));
  return new RuleGuard({ root, tree, pathOf: (key) => pathOf(root, key) });
}

function may(guard: RuleGuard, use: KeyUse, key: string, end = "", user = "ann"): boolean {
  return guard.mayUse([`etcd:${user}`], use, {
    key: Buffer.from(key),
    range_end: Buffer.from(end),
  });
}

test("a key is used by the rules for its path", () => {
  const guard = guardOf("/global/etcd", "/global/etcd/app", "read", "write", "create");
  expect(may(guard, "read", "/app/a")).toBe(true);
  expect(may(guard, "write", "/app/a")).toBe(true);
  expect(may(guard, "erase", "/app/a")).toBe(false);
  expect(may(guard, "watch", "/app/a")).toBe(false);
  expect(may(guard, "read", "/apple")).toBe(false);
  expect(may(guard, "read", "/app/a", "", "")).toBe(false);
  expect(guard.mayManage(["etcd:ann"])).toBe(false);
});

test("a range needs a rule for the lowest directory that holds all its keys", () => {
  const guard = guardOf("/global/etcd", "/global/etcd/app", "read");
  expect(may(guard, "read", "/app/", "/app0")).toBe(true);
  expect(may(guard, "read", "/app/a", "/app/c")).toBe(true);
  expect(may(guard, "read", "/app", "/apq")).toBe(false);
  expect(may(guard, "read", "/app/a", "/b")).toBe(false);
  expect(may(guard, "read", "/app/", "\0")).toBe(false);
  expect(may(guard, "read", "\0", "\0")).toBe(false);
});

test("no write reaches the platform's own tables without the verb admin", () => {
  const guard = guardOf("/", "/", "read", "write", "create", "delete");
  expect(may(guard, "write", "/app")).toBe(true);
  expect(may(guard, "write", "/meridian/access")).toBe(false);
  expect(may(guard, "erase", "/m", "/n")).toBe(false);
  expect(may(guard, "read", "/m", "/n")).toBe(true);
});

test("a certificate signs its common name in, and its identity counts in access rules", () => {
  const identity = "meridian://shop/any/client/app";
  const roles = { app: [{ prefix: "/etcd", verbs: ["read" as const] }] };
  const bindings = [{ role: "app", to: [identity] }];
  const tree = { stores: {}, rules: new AccessRules({ version: 1, roles, bindings }) } as Tree;
  const ruled = new RuleGuard({ root: "/etcd", tree, pathOf: (key) => pathOf("/etcd", key) });
  const present = { enabled: true, users: { app: { roles: ["root"] } }, roles: {}, secret: "" };
  const guard = new Guard({ present } as unknown as AccountBook, ruled, () => 0);
  const check = (certified: string, identities: readonly string[]) => () => {
    const caller: Partial<Caller> = { token: "", certified, identities };
    guard.check("KV/Range", { key: Buffer.from("/a") }, guard.authenticate(caller as Caller));
  };
  expect(check("app", [identity])).not.toThrow();
  expect(check("app", [])).toThrow("permission denied");
  expect(check("other", [identity])).toThrow("permission denied");
  expect(check("", [identity])).toThrow("user name is empty");
});

/** A guard without etcd authentication, whose access rules let ann read `/app`. */
function readersGuard(): Guard {
  const book = { present: { enabled: false, users: {} } } as unknown as AccountBook;
  return new Guard(book, guardOf("/etcd", "/etcd/app", "read"), () => 0);
}
const ann = { identities: ["etcd:ann"] } as unknown as Caller;

test("access rules apply to the keys of a lease", () => {
  const guard = readersGuard();
  const [own, other] = [Buffer.from("/app/a"), Buffer.from("/b")];
  expect(guard.isEnforcing).toBe(true);
  expect(() => guard.checkKeys("read", [own], ann)).not.toThrow();
  expect(() => guard.checkKeys("read", [own, other], ann)).toThrow("permission denied");
  expect(() => guard.checkKeys("erase", [own], ann)).toThrow("permission denied");
});

test("observing an election needs the verb read", () => {
  const observe = (name: string) => () => {
    const guard = readersGuard();
    const request = { name: Buffer.from(name) };
    guard.check("v3electionpb.Election/Observe", request, guard.authenticate(ann));
  };
  expect(observe("/app")).not.toThrow();
  expect(observe("/other")).toThrow("permission denied");
});

/** A tree with keys below `/etcd`, which are created with the rights of a server. */
function etcdTree() {
  const tree = new Tree();
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, identities: ["super:a"] };
  const apply = (operation: Operation) =>
    tree.apply(tree.appliedIndex + 1, 1, { ...issued, operation });
  const zones = Buffer.from(JSON.stringify([{ prefix: "/", consistency: "strict" }]));
  apply({ kind: "bootstrap", cluster: "global", regions: [], zones });
  const acl = [{ scheme: "digest", id: "ann:x", permissions: 31 }];
  const plain = {
    kind: "create",
    data: zones,
    mode: "persistent",
    ttlMs: 0,
    parents: true,
  } as const;
  const guard = new RuleGuard({ root: "/etcd", tree, pathOf: (key) => pathOf("/etcd", key) });
  return { tree, apply, acl, plain, guard };
}

test("an ACL denies only the ranges that have its key", () => {
  const { apply, acl, plain, guard } = etcdTree();
  for (const path of ["/etcd/a/1", "/etcd/b/1"]) apply({ ...plain, path });
  for (const path of ["/etcd-2/a", "/etcd0", "/etc/a"]) apply({ ...plain, path, acl });
  const mayAll = () => [may(guard, "read", "/", "0"), may(guard, "erase", "/", "0")];
  expect(mayAll()).toEqual([true, true]);
  apply({ kind: "set-acl", path: "/etcd/b/1", acl, version: -1 });
  expect(may(guard, "read", "/a/", "/a0")).toBe(true);
  expect(may(guard, "read", "/b/2", "/b/3")).toBe(true);
  expect([...mayAll(), may(guard, "read", "/b/1")]).toEqual([false, false, false]);
  const removal = { kind: "delete", path: "/etcd/b/1", version: -1 } as const;
  apply({ kind: "multi", operations: [removal, removal] });
  expect(mayAll()).toEqual([false, false]);
  apply(removal);
  expect(guard.isEnforcing).toBe(false);
});

test("the check of a range visits a bounded number of keys, whatever their ACLs", () => {
  const { tree, apply, acl, plain, guard } = etcdTree();
  const createMany = (prefix: string, more: object = {}): void => {
    for (let at = 0; at < 10_001; at += 1) apply({ ...plain, path: prefix + at, ...more });
  };
  createMany("/etcd/pods/a", { acl: [{ scheme: "world", id: "anyone", permissions: 1 }] });
  apply({ ...plain, path: "/etcd/pods/z", acl });
  using visits = vi.spyOn(Object.getPrototypeOf(tree.values) as Tree["values"], "visitKeys");
  expect(may(guard, "read", "/pods/", "/pods/b")).toBe(true);
  expect(may(guard, "watch", "/pods/", "/pods0")).toBe(false);
  expect(visits).not.toHaveBeenCalled();
  createMany("/etcd/pods/y", { acl });
  expect(may(guard, "read", "/pods/a1", "/pods/a2")).toBe(true);
  expect(may(guard, "read", "/pods/z", "/pods0")).toBe(false);
  // Neither walk can finish, so the range is refused.
  expect(may(guard, "read", "/pods/", "/pods/b")).toBe(false);
});

test("etcd's authentication closes a root at every door but its own", () => {
  const zones = Buffer.from(JSON.stringify([{ prefix: "/", consistency: "strict" }]));
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, identities: ["super:a"] };
  const data = Buffer.from(JSON.stringify({ enabled: true, closesRoot: true }));
  const path = "/app/vault/%!accounts";
  const operations: Operation[] = [
    { kind: "bootstrap", cluster: "global", regions: [], zones },
    { kind: "create", path, data, mode: "persistent", ttlMs: 0, parents: true },
  ];
  const tree = new Tree();
  operations.forEach((operation, at) => tree.apply(at + 1, 1, { ...issued, operation }));
  const doorAt = (root: string) => new RuleGuard({ root, tree, pathOf: (it) => pathOf(root, it) });
  for (const use of ["read", "watch", "write", "erase"] as const) {
    expect(may(doorAt("/app/vault"), use, "/db")).toBe(true);
    expect(may(doorAt("/app"), use, "/other")).toBe(true);
    expect(may(doorAt("/app"), use, "/vault/db")).toBe(false);
    expect(may(doorAt("/app/vault/db"), use, "/password")).toBe(false);
  }
  expect(may(doorAt("/app"), "erase", "\0", "\0")).toBe(false);
  expect(doorAt("/app/vault/db").mayManage([])).toBe(false);
  expect(doorAt("/app/vault").mayManage([])).toBe(true);
});
