/** The servers decide who may use a new store, and keep content as closed as it was. */
import type { StoreContent } from "@meridian/admin";
import { savedSurroundings, withoutLockout } from "@meridian/backup";
import { refuseOpening } from "@meridian/migrate/restore";
import { sourceOf } from "@meridian/tree";
import { expect, test } from "vitest";
import { a, b } from "../zones/staged.ts";
import { snapshotAt } from "./door-snapshot.ts";
import { storeStage, withDoors } from "./store-stage.ts";

const withTls = () => storeStage((part) => withDoors(part, true));
const top = { path: "/", stat: {} };
const key = { path: "/key", stat: { czxid: 1, mzxid: 1 }, data: Buffer.from("hunter2") };
const plain: StoreContent = { protocol: "etcd", revision: 9, nodes: [top, key], leases: [] };
const users = { enabled: true, secret: "a2V5", users: {}, roles: {} };
const accounts = { ...key, path: "/%!accounts", data: Buffer.from(JSON.stringify(users)) };
const guarded: StoreContent = { ...plain, nodes: [top, accounts, key] };

test("with TLS, a new store must say who may connect, and a removed one keeps that", async () => {
  const { create, set, remove, restore, done, list } = await withTls();
  await expect(create("s")).rejects.toThrow("--allow NAME, --own-tls or --allow-all");
  await expect(done(restore("s", plain, { create: { home: a } }))).rejects.toThrow("--allow-all");
  expect(await list()).toEqual([]);
  expect(await create("s", { allowAll: true })).toMatchObject({ allowAll: true });
  await set("s", { allow: ["web"] });
  await remove("s", false);
  expect(await create("s")).toMatchObject({ allow: ["web"], allowAll: false });
  await remove("s", false);
  expect(await create("s", { allowAll: true })).toMatchObject({ allow: [] });

  await create("own", { ownTls: true });
  await expect(set("own", { ownTls: false })).rejects.toThrow("would admit every certificate");
  await expect(set("own", { allowAll: false })).rejects.toThrow("`allow_all` is off");
  expect(await set("own", { ownTls: false, allowAll: true })).toMatchObject({ allowAll: true });
});

test("a name that can match nothing is refused", async () => {
  const { create, set } = await withTls();
  await create("s", { allow: ["*.example.com", `meridian://shop/${a}/client/web`] });
  const unmatched = ["team-*", "user:ann", "meridian://shop/mars/client/web", " web"];
  for (const name of [...unmatched, "CN=web", "O=Shop,CN=web", "anyone"]) {
    const refusal = { code: "BAD_ARGUMENTS" };
    await expect(create("t", { allow: [name] })).rejects.toMatchObject(refusal);
    await expect(set("s", { allow: [name] })).rejects.toMatchObject(refusal);
  }
  await expect(create("t", { allowAll: true, root: "/teams/*" })).rejects.toThrow("no wildcard");
  await expect(create("t", { allowAll: true, allow: ["web"] })).rejects.toThrow("both");
});

test("private content makes a new store private, and is refused by an open one", async () => {
  const { create, set, restore, done, treeOf } = await withTls();
  await create("vault", { allow: ["web", "api"] });
  await create("open", { allowAll: true });
  const content = { ...plain, source: sourceOf(treeOf(a).stores.at("/stores/vault")!) };
  await set("vault", { allow: ["web", "job"] });
  const clone = await done(restore("clone", content, { create: { home: a } }));
  expect(clone.allow).toEqual(["web"]);
  await expect(done(restore("open", content))).rejects.toThrow("--accept-open");
  expect(treeOf(a).stat("/stores/open/key")).toBeUndefined();
  await done(restore("open", content, { acceptOpen: true }));
  expect(treeOf(a).stat("/stores/open/key")).toBeDefined();
});

test("private content is refused by a private store that admits other clients", async () => {
  const { create, set, restore, done, treeOf } = await withTls();
  await create("vault", { allow: ["web", "api"] });
  const content = { ...plain, source: sourceOf(treeOf(a).stores.at("/stores/vault")!) };
  await create("other", { allow: ["web", "batch"] });
  await expect(done(restore("other", content))).rejects.toThrow(/admits batch.*--accept-open/);
  await set("other", { allow: ["web"], ownTls: true });
  await expect(done(restore("other", content))).rejects.toThrow(/another CA.*--accept-open/);
  expect(treeOf(a).stat("/stores/other/key")).toBeUndefined();
  await done(restore("other", content, { acceptOpen: true }));
  await set("other", { allow: ["api", `meridian://shop/${a}/client/web`], ownTls: false });
  expect(await done(restore("other", content))).toMatchObject({ state: "serving" });
});

test("a clone of private content that would admit every client needs --allow-all", async () => {
  const { create, restore, done, treeOf } = await withTls();
  await create("vault", { allow: ["web"] });
  const content = { ...plain, source: sourceOf(treeOf(a).stores.at("/stores/vault")!) };
  const clone = (more: object) => done(restore("clone", content, { create: { home: a, ...more } }));
  for (const flags of [{ plainText: true }, { noClientCerts: true }])
    await expect(clone(flags)).rejects.toThrow(/the source is private.*add --allow-all/);
  expect(await clone({ noClientCerts: true, allowAll: true })).toMatchObject({ allow: [] });
});

test("content with authentication closes its store, and no other content opens it", async () => {
  const { client, create, restore, remove, done, treeOf } = await storeStage();
  await create("s");
  const read = () => done(client.get("/stores/s/key"));
  await done(restore("s", guarded));
  await expect(read()).rejects.toThrow("etcd's authentication closes");
  for (const content of [plain, { ...plain, nodes: [top] }])
    await expect(done(restore("s", content))).rejects.toThrow("etcdctl auth disable");
  await expect(read()).rejects.toThrow("etcd's authentication closes");
  await done(restore("s", plain, { acceptOpen: true }));
  expect((await read()).text).toBe("hunter2");

  await done(restore("s", guarded));
  const { stores } = treeOf(a);
  const closedUntilMs = stores.authentication.past.get("/stores/s") ?? 0;
  await remove("s", true);
  expect(stores.authentication.present.size).toBe(0);
  expect(stores.authentication.past.get("/stores/s")).toBeGreaterThan(closedUntilMs);
});

test("content from before its source's authentication needs a choice", async () => {
  const { client, create, restore, done, link, treeOf } = await storeStage();
  await create("s");
  await create("other");
  const source = sourceOf(treeOf(a).stores.at("/stores/s")!);
  const early = { ...plain, source };
  await done(restore("s", guarded));
  const clone = (name: string, content: StoreContent, more: object = {}) =>
    done(restore(name, content, { create: { home: b, ...more } }));
  const cause = "store s has etcd's authentication now, but this content has none";
  await expect(clone("bare", early)).rejects.toThrow(new RegExp(`${cause}.*--allow-all`));
  await expect(done(restore("other", early))).rejects.toThrow(/has none.*--accept-open/);
  await done(restore("other", early, { acceptOpen: true }));
  await clone("chosen", early, { allowAll: true });
  await clone("closed", { ...guarded, source });

  for (const path of ["/stores/s", "/stores/other"])
    await done(client.zones.put(path, { residency: [a] }));
  await expect(done(restore("other", early))).rejects.toThrow(cause);
  link(a, b, { cut: true });
  await expect(done(restore("other", early))).rejects.toThrow(/may have.*--accept-open/);
});

test("a restore returns no user, password or permission that has been withdrawn", async () => {
  const { create, restore, done } = await storeStage();
  const grant = { permType: 0, key: "YQ==", range_end: "" };
  const bob = { password: "hash", roles: ["reader"] };
  const contentWith = (changes: object): StoreContent => {
    const all = { ...users, users: { bob }, roles: { reader: [grant], other: [] }, ...changes };
    const data = Buffer.from(JSON.stringify(all));
    return { ...plain, nodes: [top, { ...accounts, data }, key] };
  };
  await create("s");
  await done(restore("s", contentWith({})));
  for (const [cause, changes] of [
    ["user ann", { users: { bob, ann: bob } }],
    ["another password for bob", { users: { bob: { ...bob, password: "old" } } }],
    ["role other for bob", { users: { bob: { ...bob, roles: ["other"] } } }],
    ["a permission of role reader", { roles: { reader: [{ ...grant, permType: 2 }] } }],
  ] as const) {
    const refusal = new RegExp(`${cause}.*--accept-open`);
    await expect(done(restore("s", contentWith(changes)))).rejects.toThrow(refusal);
  }
  await done(restore("s", contentWith({ users: {} })));
  const restored = await done(restore("s", contentWith({}), { acceptOpen: true }));
  expect(restored.state).toBe("serving");
});

test("a restore returns no entry of an ACL that has been withdrawn", async () => {
  const { create, restore, done } = await storeStage();
  const entry = (id: string, permissions = 31) => ({ scheme: "sasl", id, permissions });
  const contentWith = (...entries: readonly ReturnType<typeof entry>[]): StoreContent => {
    const nodes = [top, entries.length === 0 ? key : { ...key, access: { entries } }];
    return { ...plain, protocol: "zookeeper", nodes };
  };
  await create("s", { protocol: "zookeeper" });
  await done(restore("s", contentWith(entry("own"), entry("reader", 1))));
  for (const wider of [[], [entry("fired")], [entry("reader", 3)]]) {
    const refusal = /ACL of \/key.*--accept-open/;
    await expect(done(restore("s", contentWith(...wider)))).rejects.toThrow(refusal);
  }
  await done(restore("s", contentWith(entry("own", 1), entry("own", 2))));
  expect((await done(restore("s", contentWith(), { acceptOpen: true }))).state).toBe("serving");
});

test("without TLS a new store needs no choice, also beside nodes that host no stores", async () => {
  const { create } = await storeStage((part) => {
    if (part.member.place.cluster !== "global") return withDoors(part);
    const doors = () => ({ doors: [], closed: [], lacksTls: false, firstPort: 0, lastPort: 0 });
    const services = () => ({ ...part.services(), admin: { ...part.services().admin!, doors } });
    return { member: part.member, services, stop: () => part.stop() };
  });
  expect(await create("s")).toMatchObject({ name: "s", allow: [] });
});

test("beside protected data, a restore must say where its content comes from", async () => {
  const { client, create, done, send } = await withTls();
  await create("open", { allowAll: true });
  const begin = (more: object = {}) => {
    const check = { begin: { protocol: "etcd", revision: 9, ...more } };
    return done(send("restoreStore", { name: "open", id: "1", check }));
  };
  const unknown = "does not say where its content comes from";
  await begin();
  await done(client.zones.put("/z", { residency: [a] }));
  await expect(begin()).rejects.toThrow(unknown);
  await done(client.zones.put("/z", { residency: "all" }));
  await begin();
  await create("pay", { allow: ["web"] });
  await expect(begin()).rejects.toThrow(unknown);
  await begin({ source: {} });
});

test("an old snapshot of a door names no store, so it may be a private one's", async () => {
  const made = await withTls();
  const { create, done, restore } = made;
  const { id: storeId, root } = await create("pay", { allow: ["web"] });
  await create("open", { allowAll: true });
  const old = await snapshotAt(made, { root, storeId }, { isOld: true });
  await expect(done(restore("open", old))).rejects.toThrow("--accept-open");
  await done(restore("open", old, { acceptOpen: true }));
  await done(restore("clone", old, { create: { home: a, allow: ["web"] } }));
});

test("a door's snapshot keeps its passwords, and an old one would lock root out", async () => {
  const made = await storeStage();
  const calls = [
    ["Auth/UserAdd", { name: "root", password: "secret" }],
    ["Auth/UserGrantRole", { user: "root", role: "root" }],
    ["Auth/AuthEnable", {}],
  ] as const;
  const saved = async (name: string, isOld: boolean) => {
    const { id: storeId, root } = await made.create(name);
    return await snapshotAt(made, { root, storeId }, { calls, isOld });
  };
  const content = await saved("s", false);
  expect(withoutLockout(content)).toBeUndefined();
  await made.done(made.restore("s", content));
  const opened = withoutLockout(await saved("old", true));
  const data = opened?.nodes.find(({ path }) => path === accounts.path)?.data ?? [];
  expect(JSON.parse(Buffer.from(data).toString())).toMatchObject({ enabled: false });
});

test("the old backup of a subtree cannot tell whether its store had authentication", async () => {
  const { client, create, done, remove } = await storeStage();
  await create("s");
  const path = "/stores/s/key";
  const restoreOld = () => {
    const surroundings = savedSurroundings({ path }, path, { nodes: new Map(), atMs: 0 });
    const nodes = [{ path, data: "" }];
    const part = { path, nodes, surroundings, atMs: 1, stores: [], writesBelow: () => true };
    return done(refuseOpening(client, [part]));
  };
  await restoreOld();
  await remove("s", true);
  await expect(restoreOld()).rejects.toThrow(/store s, which is gone.*--accept-open/);
});
