/** etcd's authentication closes a root in every cluster that holds any of it. */
import { judgeAccess } from "@meridian/admin";
import { EtcdService, nodeOf } from "@meridian/doors/simulation";
import { EdgeObserver } from "@meridian/edge";
import { memberLimits } from "@meridian/replica";
import { NodeClock, plainCall } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { accessPath, quotasPath, verbs, zonesPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { EtcdClient } from "../doors/etcd-client.ts";
import { a, b, c } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const closes = "etcd's authentication closes";

/** Opens a door at a root, with a key and the user root. Returns a function that calls it. */
async function doorAt(
  made: Awaited<ReturnType<typeof storeStage>>,
  root: string,
  storeId?: string,
) {
  const { stage, done } = made;
  const member = stage.group(a).leader!;
  const node = { ...nodeOf(member), clock: member.clock, random: stage.scene.random };
  const parts = { ...node, root, storeId, progressMs: 600_000 };
  const client = new EtcdClient(new EtcdService(parts, parts).handlers, false);
  const call = (method: string, request: object = {}) => done(client.call(method, request));
  await call("KV/Put", { key: Buffer.from("/key"), value: Buffer.from("hunter2") });
  await call("Auth/UserAdd", { name: "root", password: "", options: { no_password: true } });
  await call("Auth/UserGrantRole", { user: "root", role: "root" });
  client.certified = "root";
  return call;
}

test("a store is closed in its mirrors, and after a move", async () => {
  const made = await storeStage();
  const { client, create, done, run, list, treeOf } = made;
  const { id, root } = await create("s");
  await done(client.zones.put(root, { replicate: "all" }));
  await (
    await doorAt(made, root, id)
  )("Auth/AuthEnable");
  await run(2_000);
  expect(treeOf(b).stores.guard?.closedRoots).toEqual([root]);
  await done(client.zones.move(root, b));
  await run(2_000);
  expect(await list()).toMatchObject([{ home: b, state: "serving" }]);
  expect(treeOf(b).stat(`${root}/key`)).toBeDefined();
  for (const consistency of ["eventual", "strict"] as const)
    await expect(done(client.get(`${root}/key`, { consistency }))).rejects.toThrow(closes);
});

test("no zone below a closed root goes where the root is unknown", async () => {
  const made = await storeStage();
  const { client, done } = made;
  const root = "/etcd";
  const inner = `${root}/locks`;
  await done(client.zones.put(root, { consistency: "regional", home: a, replicate: "all" }));
  const call = await doorAt(made, root);
  await done(client.zones.put(inner, { consistency: "strict" }));
  await made.run(2_000);
  await expect(call("Auth/AuthEnable")).rejects.toThrow(`${inner} would stay open`);
  await done(client.zones.remove(inner));
  await made.run(2_000);
  await call("Auth/AuthEnable");
  await expect(done(client.zones.put(inner, { consistency: "strict" }))).rejects.toThrow(closes);
  await done(client.zones.put(inner, { consistency: "regional", home: b, replicate: "all" }));
  await expect(done(client.zones.move(inner, "global"))).rejects.toThrow(closes);
  await expect(done(client.zones.put(root, { replicate: "none" }))).rejects.toThrow(closes);
  await expect(done(client.zones.put(root, { edge: "none" }))).rejects.toThrow(closes);
});

test("a refused change of zones shows no key of a closed root, and no value", async () => {
  const made = await storeStage();
  const { client, done } = made;
  await done(client.zones.put("/etcd", { consistency: "regional", home: a }));
  await (
    await doorAt(made, "/etcd")
  )("Auth/AuthEnable");
  for (const change of [{ home: b }, { degraded: "provisional", conflict: "counter" }] as const) {
    const { misfits } = await done(client.zones.plan("/etcd", change));
    expect(misfits.map(({ path }) => path)).toEqual(["/etcd"]);
    const refusal = await done(client.zones.put("/etcd", change).then(String, String));
    expect(JSON.stringify([misfits, refusal])).not.toMatch(/\/key|hunter2/);
  }
});

test("a root that one region closes keeps tenants from the global tier's tables", async () => {
  const made = await storeStage();
  const { client, done, stage, link } = made;
  const root = "/etcd";
  await done(client.zones.put(root, { consistency: "regional", home: a }));
  const door = await doorAt(made, root);
  const call = async (name: string, request: Parameters<typeof plainCall>[1]) => {
    const at = stage.group("global").leader;
    const identities = [`meridian://shop/any/${name}`];
    const { error, platform } = await plainCall(stage.scene, request, { at, identities });
    return (error ?? platform?.failure)?.message ?? "";
  };
  const json = (value: unknown) => Buffer.from(JSON.stringify(value));
  const table = json([
    ...(await done(client.zones.list())),
    { prefix: "/y", consistency: "strict" },
  ]);
  const quotas = { path: quotasPath, data: json([{ path: root, nodesMax: 100 }]) };
  const rulesFor = (...to: readonly string[]) => {
    const roles = { all: [{ prefix: "/", verbs }] };
    return { path: accessPath, data: json({ version: 1, roles, bindings: [{ role: "all", to }] }) };
  };
  expect(await call("client/batch", { create: quotas })).toBe("");

  await door("Auth/AuthEnable");
  const refused = "only admins may manage";
  for (const request of [
    { set: quotas },
    { multi: { operations: [{ delete: { path: quotasPath } }] } },
    { create: rulesFor("anyone") },
    { set: { path: zonesPath, data: table } },
    { fitZones: { table, everywhere: true } },
    { moveZone: { prefix: root, to: b, id: "1" } },
  ]) {
    expect(await call("client/batch", request)).toContain(refused);
  }
  const named = rulesFor("anyone", "meridian://shop/any/client/ops");
  expect(await call("admin/ann", { create: named })).toBe("");
  expect(await call("client/ops", { set: quotas })).toBe("");
  link("global", a, { cut: true });
  expect(await call("client/batch", { set: quotas })).toContain(refused);
});

test("a silent home may have closed a root, so tenants and parted zones wait for it", async () => {
  const made = await storeStage();
  const { at, client, done, stage, link } = made;
  await done(client.zones.put("/etcd", { consistency: "regional", home: a, replicate: "all" }));
  await done(client.zones.put("/etcd/b", { consistency: "regional", home: b, replicate: "all" }));
  await made.run(2_000);
  const door = await doorAt(made, "/etcd");
  for (const other of [b, c, "global"]) link(a, other, { cut: true });
  await expect(door("Auth/AuthEnable")).rejects.toThrow("authentication is on");
  const create = { path: quotasPath, data: Buffer.from("[]") };
  const tenant = { at: stage.group("global").leader, identities: ["meridian://shop/any/client/x"] };
  const { error } = await plainCall(stage.scene, { create }, tenant);
  expect(error?.message).toMatch(new RegExp(`^${a} does not respond.*only admins may manage`));
  const { zones } = at(b);
  await expect(done(zones.move("/etcd/b", "global"))).rejects.toThrow(`${a} does not respond`);
  await done(zones.put("/other", { consistency: "regional", home: b }));
});

test("`access test` knows that etcd's authentication closes a root", async () => {
  const made = await storeStage();
  const { client, done, stage } = made;
  await done(client.zones.put("/etcd", { consistency: "regional", home: a, replicate: "all" }));
  const door = await doorAt(made, "/etcd");
  const ann = "meridian://shop/any/admin/ann";
  const reader = {
    get: async (path: string) => {
      const home = made.treeOf(a).ownership(path).cluster!;
      const admin = { at: stage.group(home).leader, identities: [ann] };
      const { node, error } = await plainCall(stage.scene, { get: { path } }, admin);
      if (error !== undefined) throw MeridianError.fromWire(error);
      return { ...node!, stat: node!.stat!, text: Buffer.from(node!.data).toString() };
    },
  };
  const ask = (identity: string, path: string) =>
    judgeAccess(reader as never, { identities: [identity], verb: "read", path }, []);
  const web = "meridian://shop/any/client/web";
  expect(await ask(web, "/etcd/key")).toMatchObject({ permitted: true });
  await door("Auth/AuthEnable");
  expect((await ask(web, "/etcd/key")).denial).toContain(closes);
  expect(await ask(web, "/z")).toEqual({ permitted: true, isOpen: true });
  expect(await ask(ann, "/etcd/key")).toMatchObject({ permitted: true });
});

test("`auth enable` fails until a region that holds the root has confirmed", async () => {
  const made = await storeStage();
  const { client, create, done, link, run, treeOf } = made;
  const { id, root } = await create("s");
  await done(client.zones.put(root, { replicate: [b] }));
  const call = await doorAt(made, root, id);
  await run(2_000);
  const cut = (region: string, isCut: boolean) => {
    for (const other of [a, b, c, "global"].filter((it) => it !== region))
      link(region, other, { cut: isCut });
  };
  cut(b, true);
  const unconfirmed = `authentication is on, but not confirmed by ${b}-1, which`;
  await expect(call("Auth/AuthEnable")).rejects.toThrow(unconfirmed);
  expect(treeOf(a).stores.guard?.closedRoots).toEqual([root]);
  await expect(call("Auth/AuthEnable")).rejects.toThrow(unconfirmed);
  cut(b, false);
  cut(c, true);
  await run(10_000);
  await call("Auth/AuthEnable");
  expect(treeOf(b).stores.guard?.closedRoots).toEqual([root]);
});

test("`auth enable` waits for every member and edge that holds the root", async () => {
  const place = { node: "edge", region: b, cluster: b };
  const edges = [{ ...place, role: "edge", group: "", address: "edge", addressFrom: {} }] as const;
  const made = await storeStage(undefined, [], { regionalVoters: 3, edges });
  const { client, create, done, run, stage } = made;
  const { scene } = stage;
  const { topology, random } = scene;
  const edge = new EdgeObserver({
    ...place,
    upstreams: [b],
    follow: scene.follow("edge"),
    operate: scene.operate("edge"),
    version: "0.0.0",
    log: silentLog,
    limits: memberLimits,
    memoryBytes: () => 0,
    topology,
    random,
    clock: new NodeClock(scene.clock, 0),
    mirrorBytesMax: 100_000,
  });
  scene.network.serve("edge", edge.services());
  const { id, root } = await create("s");
  await done(client.zones.put(root, { replicate: "all" }));
  const call = await doorAt(made, root, id);
  await run(2_000);
  const followers = [a, b].map((region) => {
    const { names, leader } = stage.group(region);
    return names.find((it) => it !== leader!.place.node)!;
  });
  scene.isolate("edge", ...followers);
  const late = [...followers, "edge"].toSorted().join(", ");
  await expect(call("Auth/AuthEnable")).rejects.toThrow(`not confirmed by ${late}, which`);
  scene.heal();
  await run(20_000);
  await call("Auth/AuthEnable");
  expect(edge.tree.stores.guard?.closedRoots).toEqual([root]);
});

test.for([
  ["/etcd/key", "/etcd/%!accounts"],
  ["/etcd/%!accounts", "/etcd/key"],
])("a door shows no past of a closed root after %s and %s are deleted", async (paths) => {
  const made = await storeStage();
  const { client, done, run, stage } = made;
  await done(client.zones.put("/etcd", { consistency: "regional", home: a }));
  const call = await doorAt(made, "/etcd");
  await call("Auth/AuthEnable");
  const key = Buffer.from("/key");
  const { revision } = (await call("KV/Put", { key, value: Buffer.from("secret") })).header;
  const admin = { at: stage.group(a).leader, identities: ["meridian://shop/any/admin/ann"] };
  for (const path of paths) {
    const { error } = await plainCall(stage.scene, { delete: { path, version: -1 } }, admin);
    expect(error).toBeUndefined();
    await run(100);
  }
  await expect(call("KV/Range", { key, revision })).rejects.toThrow("compacted");
  const later = (await call("KV/Put", { key, value: Buffer.from("open") })).header.revision;
  await call("KV/Put", { key, value: Buffer.from("newest") });
  const { kvs } = await call("KV/Range", { key, revision: later });
  expect(kvs.map(({ value }) => String(value))).toEqual(["open"]);
});
