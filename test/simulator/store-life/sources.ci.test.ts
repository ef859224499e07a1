/** Backups and running stores as the sources of a store's content. */
import {
  BackupMoment,
  type Content,
  contentOfBackup,
  contentOfStore,
  createBackup,
  presentStores,
} from "@meridian/backup";
import { StoreRestores } from "@meridian/migrate/restore";
import { expect, test } from "vitest";
import { memoryStore } from "../zones/backups.ts";
import { a, b, c } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const root = "/stores/s";
const blank = { path: "/", stat: {} };

/** A store whose home has a jump, and a continuous backup of a mirror. */
async function backedUp(protocol: "etcd" | "zookeeper" = "etcd", path = "/") {
  const made = await storeStage();
  const { done, run, client, restore } = made;
  const empty = { protocol, revision: 7_000, nodes: [blank], leases: [] };
  await done(restore("s", empty, { create: { home: a, quotaBytes: 9_000_000, port: 2_004 } }));
  const { stat } = await done(client.create(`${root}/old/key`, "old", { parents: true }));
  const offsetMs = stat.ctimeMs - made.stage.scene.clock.nowMs();
  const nowMs = () => Math.round(made.stage.scene.clock.nowMs() + offsetMs);
  const [location, stop] = [memoryStore(), new AbortController()];
  await run(1_000);
  const findStores = path === "/" ? undefined : () => presentStores(client);
  const options = { path, region: c, follow: true, signal: stop.signal, nowMs, findStores };
  const backup = createBackup(made.at(c), location, options);
  await run(1_000);
  const end = async () => {
    await run(3_000);
    stop.abort();
    return await done(backup);
  };
  const moment = async () => {
    await run(1_000);
    const taken = { atMs: nowMs(), live: await done(contentOfStore(client, "s")) };
    await run(1_000);
    return taken;
  };
  const restoreAll = async (atMs: number) => {
    const saved = await BackupMoment.read(location, await backup, atMs);
    const stores = new StoreRestores(saved, await done(presentStores(client)), "/");
    const retire = () => Promise.reject(new Error("this platform knows every port"));
    return await done(stores.run(client, { margins: 1, send: restore, retire }));
  };
  const saved = (at?: number | string) => contentOfBackup(location, "s", at);
  return { ...made, empty, location, end, moment, nowMs, saved, restoreAll };
}

function heldBy({ nodes, leases }: Content): object {
  return { leases, nodes: Object.fromEntries(nodes.map((node) => [node.path, node])) };
}

test.for(["/", root])("a backup of %s has each moment of a store that moves", async (path) => {
  const { client, done, moment, end, saved, etcd, restore } = await backedUp("etcd", path);
  const { kv, leases, call } = etcd("s");
  await done(leases.grant({ ID: -5, TTL: 900 }, call));
  await done(
    Promise.resolve(kv.put({ key: Buffer.from("/!\0"), value: Buffer.of(), lease: -5 }, call)),
  );
  const moments = [await moment()];
  for (const home of [b, "global", a]) {
    await done(client.zones.move(root, home));
    await done(client.create(`${root}/old/${home}`, home));
    moments.push(await moment());
  }
  const keys = async () => {
    const all = { key: Buffer.of(0), range_end: Buffer.of(0) };
    const { kvs } = await done(Promise.resolve(etcd("s").kv.range(all, call)));
    return kvs.map((it) => ({ ...it, value: Buffer.from(it.value) }));
  };
  const before = await keys();
  await done(client.delete(`${root}/old/key`));
  await done(etcd("s").leases.revoke({ ID: -5 }, call));
  await end();
  for (const { atMs, live } of moments) expect(heldBy(await saved(atMs))).toEqual(heldBy(live));
  await done(restore("s", await saved(moments.at(-1)!.atMs)));
  expect(before).toHaveLength(5);
  expect(await keys()).toEqual(before);
});

test("znodes keep their lists, versions and counters, and ephemerals are left out", async () => {
  const { client, done, moment, end, saved } = await backedUp("zookeeper");
  const access = [{ scheme: "ip", id: "10.0.0.1", permissions: 31 }];
  await done(client.create(`${root}/old/n-`, "", { sequential: true, access }));
  await done(client.create(`${root}/old/lock`, "", { ephemeral: true }));
  await done(client.delete(`${root}/old/key`));
  const { live } = await moment();
  await end();
  expect(heldBy(await saved())).toEqual(heldBy(live));
  expect((await saved()).nodes).toMatchObject([
    { path: "/" },
    { path: "/old", nextSequence: 3, stat: { cversion: 5 } },
    { path: "/old/n-0000000001", access: { entries: access } },
  ]);
});

test("a key whose lease has no record stays only if its session is open", async () => {
  const { client, done, etcd } = await backedUp();
  const { kv, call, grantUnbound } = etcd("s");
  for (const [lease, key] of [
    [8, "/open"],
    [9, "/old"],
  ] as const) {
    await done(grantUnbound(lease, 60));
    await done(
      Promise.resolve(kv.put({ key: Buffer.from(key), value: Buffer.of(1), lease }, call)),
    );
  }
  const findTimeouts = () => Promise.resolve(new Map([[8, 60_000]]));
  expect(await done(contentOfStore(client, "s", { findTimeouts }))).toMatchObject({
    nodes: [
      {},
      { path: "/old", data: { length: 0 }, lease: "" },
      {},
      { path: "/open", lease: "8" },
    ],
    leases: [{ id: "8", ttlSeconds: 60 }],
    warnings: [expect.stringContaining("1 left out")],
  });
});

test("no moment of a backup shows a part of a switch", async () => {
  const { done, restore, empty, end, saved, nowMs, moment } = await backedUp();
  const stat = { czxid: 5, mzxid: 5 };
  const keys = [1, 2, 3].map((at) => ({ path: `/k${at}`, data: Buffer.alloc(270_000), stat }));
  const fromMs = nowMs();
  await done(restore("s", { ...empty, nodes: [blank, ...keys] }));
  const { atMs, live } = await moment();
  await end();
  const seen = (at: number) =>
    saved(at).then(({ nodes }) => nodes.map((it) => it.path).join(), String);
  const first = await seen(fromMs);
  let [low, high] = [fromMs, atMs];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    [low, high] = (await seen(middle)) === first ? [middle, high] : [low, middle];
  }
  expect(await seen(high)).toContain("in the middle of a restore");
  expect((await saved(atMs)).nodes.map((it) => it.stat)).toEqual(live.nodes.map((it) => it.stat));
});

test("a backup is refused for a moment that its mirror lacks, and if it is damaged", async () => {
  const { client, done, link, moment, end, saved, location } = await backedUp();
  const early = await moment();
  await moment();
  link(a, c, { cut: true });
  await done(client.set(`${root}/old/key`, "unseen"));
  const late = await moment();
  await done(client.create("/global/later", "", { parents: true }));
  const { id, segments } = await end();
  expect(heldBy(await saved(early.atMs))).toEqual(heldBy(early.live));
  await expect(saved(late.atMs)).rejects.toThrow("does not cover that moment");
  await expect(saved(1)).rejects.toThrow(
    /no backup that begins before --at, which is 1970-01-01T00:00:00.001Z; the first begins at \d/,
  );
  await location.delete(`${id}/${segments[0]!.name}`);
  await expect(saved(early.atMs)).rejects.toThrow("is missing");
});

test("a backup that lacks the zone is refused, and so is a wider residency", async () => {
  const { client, done, moment, end, restore, saved } = await backedUp();
  await done(client.zones.put(root, { residency: [a] }));
  const { atMs, live } = await moment();
  await end();
  await expect(saved(atMs)).rejects.toThrow(`lacks ${root}`);
  await expect(done(restore("clone", live, { create: { home: a } }))).rejects.toThrow(
    "restricted to",
  );
});

test("a whole restore replaces or creates a store, and spares a later namesake", async () => {
  const { client, done, moment, end, restoreAll, remove, create, list } = await backedUp();
  const { atMs } = await moment();
  await end();
  expect((await restoreAll(atMs)).stores).toMatchObject([{ outcome: "unchanged" }]);
  await done(client.create(`${root}/later`, "later"));
  expect((await restoreAll(atMs)).stores).toMatchObject([
    { outcome: "restored", difference: { deleted: ["/later"] } },
  ]);
  await remove("s", true);
  await create("s");
  expect((await restoreAll(atMs)).refused[0]?.reason).toContain("meridian store restore s");
  expect((await done(client.exists(`${root}/old`))).exists).toBe(false);
  await remove("s", true);
  expect(await restoreAll(atMs)).toMatchObject({ refused: [], stores: [{ outcome: "created" }] });
  const [store] = await list();
  expect(store).toMatchObject({ port: 2_004, home: a, quotaBytes: 9_000_000 });
  expect(store?.facts?.revision).toBeGreaterThan(2 ** 30);
});

test("a mirror that gets a store's first write before its record has the empty store", async () => {
  const { client, create, done, end, link, location, nowMs, run } = await backedUp();
  link(c, "global", { cut: true });
  await create("new");
  const emptyMs = nowMs();
  await run(100);
  await done(client.create("/stores/new/key", "value"));
  await run(1_000);
  link(c, "global", { cut: false });
  await run(5_000);
  await end();
  const { nodes } = await contentOfBackup(location, "new", emptyMs);
  expect(nodes.map(({ path }) => path)).toEqual(["/"]);
});

test("a store that a restore creates again has the mirrors that it had", async () => {
  const { client, done, create, remove, moment, end, restoreAll } = await backedUp();
  await done(client.zones.put("/", { consistency: "strict" }));
  await create("usual", { home: "" });
  await create("named", { home: "global" });
  await done(client.zones.put("/stores/named", { replicate: [c], edge: "none" }));
  await done(client.zones.put(root, { acks: 1 }));
  const zones = async () => {
    const all = (await done(client.zones.list())).filter((it) => it.prefix.startsWith("/stores/"));
    return all.map(({ prefix, home, replicate, edge, acks }) => {
      return JSON.stringify({ prefix, home, replicate, edge, acks });
    });
  };
  const [before, { atMs }] = [await zones(), await moment()];
  await end();
  for (const name of ["s", "usual", "named"]) await remove(name, true);
  expect(await zones()).toEqual([]);
  expect((await restoreAll(atMs)).refused).toEqual([]);
  expect((await zones()).sort()).toEqual(before.sort());
});
