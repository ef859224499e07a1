/** Examples of a store's states. The scenario `stores` searches for what they miss. */
import type { StoreContent } from "@meridian/admin";
import { storesPath, zonesPath } from "@meridian/tree";
import { CreateMode } from "@meridian/wire";
import { expect, test, vi } from "vitest";
import { a, b, c } from "../zones/staged.ts";
import { busyPort, storeStage } from "./store-stage.ts";

const root = "/stores/s";
const all = { key: Buffer.of(0), range_end: Buffer.of(0) };
const stat = { czxid: 5_000, mzxid: 6_000, pzxid: 5_000, version: 3 };

/** Keys of 20 KiB, so that a few need several parts and steps. The first has a lease. */
function contentOf(count: number): StoreContent {
  const keys = Array.from({ length: count }, (_, at) => {
    const leased = at === 0 && { mode: CreateMode.EPHEMERAL, lease: "-7" };
    return { path: `/k${at}`, data: Buffer.alloc(20_000, at), stat, ...leased };
  });
  const leases = [{ id: "-7", ttlSeconds: 20 }];
  return { protocol: "etcd", revision: 9_000, nodes: [{ path: "/", stat: {} }, ...keys], leases };
}

function textsOf({ kvs = [] }: { kvs?: readonly { value: Uint8Array }[] }): readonly object[] {
  return kvs.map((it) => ({ ...it, value: Buffer.from(it.value).toString("base64") }));
}

async function withStore() {
  const made = await storeStage();
  await made.create("s");
  await made.done(made.client.create(`${root}/old/key`, "old", { parents: true }));
  const read = (more = {}, home = a) => {
    const { kv, call } = made.etcd("s", home);
    return made.done((async () => await kv.range({ ...all, ...more }, call))());
  };
  const isSwitching = () => made.treeOf(a).stores.hasSwitching;
  const switching = () => made.stage.scene.until("the switch begins", isSwitching);
  return { ...made, read, switching };
}

test("a restore gives exactly its content, at home, at mirrors and after a move", async () => {
  const { restore, done, read, run, treeOf, client } = await withStore();
  const { header } = await read();
  await done(restore("s", contentOf(60)));
  const after = await read();
  expect(after.kvs).toHaveLength(60);
  expect(after.kvs?.[0]).toMatchObject({ create_revision: 5_000, mod_revision: 6_000, version: 4 });
  expect(after.header.revision).toBeGreaterThan(9_000);
  await expect(read({ revision: header.revision })).rejects.toThrow("compacted");
  await run(1_000);
  expect(treeOf(c).stores.sizeOf(root)).toEqual(treeOf(a).stores.sizeOf(root));
  await done(client.zones.move(root, b));
  expect(textsOf(await read({}, b))).toEqual(textsOf(after));
  await run(30_000);
  expect((await read({}, b)).kvs).toHaveLength(59);
});

test("a restore outlasts its caller and its home's restart, and no read sees a part", async () => {
  const { restore, switching, stage, read, run, list } = await withStore();
  const caller = new AbortController();
  const left = restore("s", contentOf(900), { signal: caller.signal }).catch(String);
  await switching();
  caller.abort();
  await expect(read({ serializable: true })).rejects.toThrow("being restored");
  for (const cluster of [a, "global", a, "global"]) await stage.toggle(cluster, 0);
  await run(15_000);
  await left;
  expect(await list()).toMatchObject([{ state: "serving", faults: [] }]);
  expect(await read({ count_only: true })).toMatchObject({ count: 900 });
});

test("a restore whose caller is silent is cancelled, and the store serves meanwhile", async () => {
  const { send, done, client, run, list, treeOf, read } = await withStore();
  const step = (more: object) => done(send("restoreStore", { name: "s", id: "r", ...more }));
  await step({ begin: { protocol: "etcd" } });
  await step({ part: { number: 1, ...contentOf(3) } });
  await done(client.create(`${root}/new`, "new"));
  await expect(done(client.zones.move(root, b))).rejects.toThrow("store s is restoring");
  await run(35_000);
  await expect(step({ commit: { parts: 1 } })).rejects.toThrow("not in effect");
  expect([await list(), treeOf(a).stores.incoming.size]).toMatchObject([[{ state: "serving" }], 0]);
  expect((await read()).kvs).toHaveLength(2);
});

test("content that a store cannot hold leaves neither a store nor a zone", async () => {
  const { restore, done, list, treeOf, create } = await storeStage();
  const { nodes, ...rest } = contentOf(1);
  const attempt = (node: object) =>
    done(
      restore(
        "s",
        { ...rest, nodes: [...nodes, { path: "/x", stat, ...node }] },
        { create: { home: a, quotaBytes: 30_000 } },
      ),
    );
  await expect(attempt({ path: "/no/parent" })).rejects.toThrow("parent is missing");
  await expect(attempt({ path: "/%!compacted" })).rejects.toThrow("own records");
  await expect(attempt({ lease: "9" })).rejects.toThrow("was not sent");
  await expect(attempt({ data: Buffer.alloc(20_000) })).rejects.toThrow("raise its quota");
  await expect(create("s", { port: busyPort })).rejects.toThrow(`port ${busyPort} is in use`);
  expect(await list()).toEqual([]);
  expect(treeOf("global").ownership(root).zone.prefix).not.toBe(root);
  expect(await attempt({})).toMatchObject({ port: 2_000, state: "serving", quotaBytes: 30_000 });
});

test("a home that was away finishes the deletion, and the name is taken until then", async () => {
  const { stage, remove, create, read, run } = await withStore();
  await stage.toggle(a, 0);
  await expect(remove("s", true)).rejects.toThrow("still deleting");
  await expect(create("s")).rejects.toThrow("still being deleted");
  await stage.toggle(a, 0);
  await run(20_000);
  await create("s");
  expect((await read()).kvs ?? []).toEqual([]);
});

test("no port is chosen that another store has had", async () => {
  const { create, remove, set, read } = await withStore();
  await remove("s", false);
  expect((await create("t")).port).toBe(2_001);
  expect([(await create("s")).port, (await read()).count]).toEqual([2_000, 1]);
  await set("t", { port: 2_002 });
  await remove("s", false);
  await remove("s", true);
  expect((await create("s")).port).toBe(2_003);
  expect((await create("u", { port: 2_000 })).port).toBe(2_000);
});

test("settings change together, or not at all", async () => {
  const { create, set, list } = await storeStage();
  await create("s", { home: "global" });
  const values = { quotaBytes: 9_000, strictReads: "local", progressMs: 5_000 };
  expect(await set("s", values)).toMatchObject(values);
  await expect(set("s", { quotaBytes: 1, port: busyPort })).rejects.toThrow("keeps its settings");
  await expect(set("s", { quotaBytes: 1, sasl: true })).rejects.toThrow("only a ZooKeeper store");
  await expect(set("s", { allow: [""] })).rejects.toThrow("allow");
  await expect(set("s", { home: a })).rejects.toThrow("cannot be set");
  expect(await list()).toMatchObject([{ ...values, port: 2_000, faults: [] }]);
});

test("caps are set, lifted and checked, and return with a removed store", async () => {
  const { create, set, remove } = await storeStage();
  const caps = { percentMax: 25, connectionsMax: 100, watchesMax: 0 };
  expect(await create("s", { ...caps, watchesMax: 5 })).toMatchObject({ watchesMax: 5 });
  expect(await set("s", { watchesMax: 0 })).toMatchObject(caps);
  await expect(set("s", { percentMax: 101 })).rejects.toThrow("1 to 100 percent");
  await expect(create("t", { watchesMax: 2e9 })).rejects.toThrow("1 to 1000000000");
  await remove("s", false);
  expect(await create("s")).toMatchObject(caps);
});

test("generic commands leave a store whole, and an empty name selects none", async () => {
  const { client, done, create, remove } = await storeStage();
  const { text } = await done(client.get(zonesPath));
  await create("s", { root: "/z/s" });
  const { zones } = client;
  await expect(done(zones.put("/z/s/inner", {}))).rejects.toThrow("store s is one zone");
  await expect(done(zones.put("/z/s", { home: b }))).rejects.toThrow("meridian store move");
  await expect(done(client.set(storesPath, "[]"))).rejects.toThrow("use `meridian store`");
  await expect(remove("", true)).rejects.toMatchObject({ code: "BAD_ARGUMENTS" });
  for (const home of [b, a]) await done(zones.move("/z/s", home));
  await expect(done(client.set(zonesPath, text))).rejects.toThrow("record of its last move");
  await remove("s", false);
  await done(client.set(zonesPath, text));
});

test("many operators create and delete stores at once", async () => {
  const { send, done, list, treeOf } = await storeStage();
  const names = Array.from({ length: 8 }, (_, at) => `s${at}`);
  const zones = treeOf("global").zonesInForce.length;
  const each = (call: (name: string) => Promise<unknown>) => done(Promise.all(names.map(call)));
  await each((name) => send("createStore", { store: { name, protocol: "etcd", home: a } }));
  expect(new Set((await list()).map(({ port }) => port)).size).toBe(names.length);
  await each((name) => send("removeStore", { name, deleteData: true }));
  expect([await list(), treeOf("global").zonesInForce.length]).toEqual([[], zones]);
});

test("ZooKeeper's sequence numbers are not given twice after restores", async () => {
  const { create, restore, client, done } = await storeStage();
  await create("s", { protocol: "zookeeper" });
  const nodes = [
    { path: "/", stat: {} },
    { path: "/queue", stat, nextSequence: 4 },
  ];
  const numbers: number[] = [];
  for (const deletesParent of [false, true, true, false]) {
    await done(restore("s", { protocol: "zookeeper", revision: 0, nodes, leases: [] }));
    expect((await done(client.children(root))).names).toEqual(["queue"]);
    const { path } = await done(
      client.create(`${root}/queue/`, "", { mode: "persistent-sequential" }),
    );
    expect(Number(path.slice(-10))).toBeGreaterThan(numbers.at(-1) ?? 3);
    numbers.push(Number(path.slice(-10)));
    if (deletesParent) await done(client.delete(`${root}/queue`, { recursive: true }));
  }
});

test("a removed store returns as private as it was", async () => {
  const { create, remove } = await storeStage();
  await create("s", { allow: ["web"], progressMs: 5_000 });
  await remove("s", false);
  expect(await create("s", { progressMs: 900 })).toMatchObject({ allow: ["web"], progressMs: 900 });
});

test.for(["key", "%!members"])("a private store does not adopt a planted %s", async (name) => {
  const { create, client, done } = await storeStage();
  await done(client.zones.put("/stores", { consistency: "strict" }));
  await done(client.create(`${root}/${name}`, "planted", { parents: true }));
  const desired = { home: "", allow: ["web"] };
  await expect(create("s", desired)).rejects.toThrow("serve it with --root /stores/s");
  expect(await create("s", { ...desired, root })).toMatchObject({ hadData: name === "key" });
});

test("a lost home's late writes reach no store that follows a deleted one", async () => {
  const { stage, link, at, client, done, run, remove, create, read } = await withStore();
  stage.cut(a, true);
  await done(client.create(`${root}/late`, "late"));
  await run(10_000);
  await done(at(b).zones.moveLost(root, b));
  await remove("s", true);
  link(a, b, { cut: false });
  await run(10_000);
  stage.cut(a, false);
  await run(10_000);
  await create("s", { home: b });
  expect((await read({}, b)).kvs ?? []).toEqual([]);
});

test("a region that has missed a store's deletion mirrors the next one", async () => {
  const { stage, link, at, done, run, remove, create, treeOf } = await withStore();
  stage.cut(c, true);
  await remove("s", true);
  await create("s", { home: b });
  await done(at(b).create(`${root}/new`, "new"));
  link(b, c, { cut: false });
  await run(10_000);
  stage.cut(c, false);
  await run(10_000);
  expect([...treeOf(c).childNames(root)]).toEqual(["%!compacted", "new"]);
});

test("leases stop at the quota", async () => {
  const { create, etcd, done } = await storeStage();
  await create("s", { quotaBytes: 500 });
  const { leases, call } = etcd("s");
  const grantMany = async () => {
    for (let count = 0; count < 20; count += 1) await leases.grant({ TTL: 60 }, call);
  };
  await expect(done(grantMany())).rejects.toThrow("space exceeded");
});

test("a home that refuses a store's new record is reported as a fault", async () => {
  const { create, set, treeOf } = await storeStage();
  await create("s");
  vi.spyOn(treeOf(a).stores, "at").mockReturnValue(undefined);
  const { faults } = await set("s", { quotaBytes: 50_000 });
  expect(faults).toContain(`${a}: the store at ${root} has changed meanwhile`);
});

test("a restore is done only once no region serves strict reads of the old content", async () => {
  const { stage, client, at, done, run, create, restore } = await storeStage();
  await create("s", { home: "global", strictReads: "local" });
  await done(client.create(`${root}/old`));
  const isSeen = () =>
    at(c)
      .exists(`${root}/old`, { consistency: "strict", deadlineMs: 200 })
      .then(({ exists }) => exists, String);
  await run(3_000);
  expect(await done(isSeen())).toBe(true);
  stage.cut(c, true);
  await done(restore("s", contentOf(1)));
  expect(await done(isSeen())).not.toBe(true);
});
