/** What a restore into a running platform leaves alone, and what it brings back. */
import type { NodeRecord } from "@meridian/backup";
// A restore loads this package on first use, and virtual time would not wait for that.
import "@meridian/backup";
import { draftRequest, FencedNode, StaleTokenError } from "@meridian/client";
import { restoreBackup } from "@meridian/migrate/restore";
import { Change, CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { storeStage } from "../store-life/store-stage.ts";
import { b, staged } from "./staged.ts";

async function restoring() {
  const { client, done } = await staged();
  const restore = (...nodes: readonly NodeRecord[]) =>
    done(restoreBackup(client, { nodes, table: undefined }, () => {}, 1));
  return { client, done, restore };
}

test("a restore admits no former holder to a fenced node", async () => {
  const { client, done, restore } = await restoring();
  const fenced = new FencedNode(client, "/z");
  await done(fenced.write(9, "later"));
  expect((await restore({ path: "/z/token", data: btoa("5") })).kept).toEqual(["/z/token"]);
  await expect(done(fenced.write(5, "stale"))).rejects.toThrow(StaleTokenError);
});

test("a restore says that it keeps the list of regions", async () => {
  const { restore } = await restoring();
  const { unrestored } = await restore({ path: "/meridian/regions", data: btoa("[{}]") });
  expect(unrestored).toMatchObject([{ reason: "kept the present list of regions" }]);
});

test("a restore refuses a node that a session owns now", async () => {
  const { client, done, restore } = await restoring();
  await done(client.create("/z/primary", "live", { ephemeral: true }));
  const { refused } = await restore({ path: "/z/primary", data: btoa("old") });
  expect(refused.map(({ path }) => path)).toEqual(["/z/primary"]);
  expect((await done(client.get("/z/primary"))).text).toBe("live");
});

test("an empty etcd key comes back as a key, and a mere parent empties no later one", async () => {
  const { client, done, restore } = await restoring();
  const exact = (mode: number) =>
    Buffer.from(Change.encode({ mode, stat: { czxid: 1 } })).toString("base64");
  await done(client.create("/z/directory", "later"));
  await restore(
    { path: "/z/flag", data: "", exact: exact(CreateMode.VALUE) },
    { path: "/z/directory", data: "", container: true, exact: exact(CreateMode.CONTAINER) },
  );
  expect((await done(client.get("/z/flag"))).stat.version).toBe(1);
  expect((await done(client.get("/z/directory"))).text).toBe("later");
});

async function withSavedUser() {
  const { client, done, restore } = await restoring();
  const users = client.homes("/global/users");
  const bob = await done(users.create("bob"));
  await done(bob.create("city", "Portland"));
  const { path: data } = await done(users.show("bob"));
  const entry = `${users.path}/bob`;
  const saved: NodeRecord[] = [];
  for (const path of [entry, data, `${data}/city`, data.replace(/data$/, "open")])
    saved.push({ path, data: btoa((await done(client.get(path))).text) });
  const read = async (name: string) => (await done(bob.get(name, { consistency: "strict" }))).text;
  return { client, done, restore, users, bob, entry, saved, read };
}

test.each([
  ["the whole backup", 0],
  ["its old home alone", 1],
])("an entity that has moved gets its data where it is now, from %s", async (_, first) => {
  const { client, done, restore, users, bob, entry, saved, read } = await withSavedUser();
  expect((await restore(...saved.slice(first))).unrestored).toEqual([]);
  await done(users.move("bob", b));
  await done(bob.create("order", "paid"));
  await done(bob.set("city", "by mistake"));
  expect(await restore(...saved.slice(first))).toMatchObject({
    changed: 1,
    refused: [],
    unrestored: [{ path: entry }],
  });
  expect([await read("city"), await read("order")]).toEqual(["Portland", "paid"]);
  expect((await done(client.exists(saved[1]!.path))).exists).toBe(false);
});

test("a restore does not reopen an entity that is moving, and mends a lost entry", async () => {
  const { client, done, restore, entry, saved, read } = await withSavedUser();
  const next = { home: b, key: "0123456789ab" };
  await done(client.set(entry, JSON.stringify({ ...JSON.parse(atob(saved[0]!.data!)), next })));
  await done(client.delete(saved[3]!.path));
  expect(await restore(...saved)).toMatchObject({ created: 0, refused: [{ path: entry }] });
  await done(client.delete(entry));
  expect(await restore(...saved)).toMatchObject({ created: 2, refused: [] });
  expect(await read("city")).toBe("Portland");
});

test("a restore puts no protected value into a node that anyone may read", async () => {
  const { client, done, restore } = await restoring();
  await done(client.create("/z/key", "open"));
  const access = [{ scheme: "digest", id: "ann:hash", permissions: 31 }];
  const { refused } = await restore({ path: "/z/key", data: btoa("secret"), access });
  expect(refused.map(({ path }) => path)).toEqual(["/z/key"]);
  expect((await done(client.get("/z/key"))).text).toBe("open");
});

test("a restore puts no protected value into a parent that was opened to anyone", async () => {
  const { client, done, restore } = await restoring();
  const { receipt } = await done(client.create("/z/key", "open"));
  const request = draftRequest();
  const entries = [{ scheme: "world", id: "anyone", permissions: 31 }];
  request.setAccess = { path: "/z/key", access: { entries }, version: 0 };
  const session = client.session(receipt.position.cluster);
  expect(await done(new Promise((resolve) => session.submit(request, resolve)))).toBeUndefined();
  const access = [{ scheme: "digest", id: "ann:hash", permissions: 31 }];
  const parent = { path: "/z/key", data: btoa("secret"), access };
  const { refused } = await restore(parent, { path: "/z/key/child", data: "" });
  expect(refused.map(({ path }) => path)).toEqual(["/z/key"]);
  expect((await done(client.get("/z/key"))).text).toBe("open");
});

test("a restore keeps the stores, with their quotas and zones", async () => {
  const { client, done, create, set, list } = await storeStage();
  await create("s", { home: "global" });
  const table = {
    path: "/meridian/zones",
    data: btoa((await done(client.get("/meridian/zones"))).text),
  };
  await set("s", { quotaBytes: 9_000, strictReads: "local" });
  const quotas = { path: "/meridian/quotas", data: btoa('[{"path":"/z","nodesMax":7}]') };
  const nodes = [table, quotas, { path: "/meridian/stores", data: btoa("[]") }];
  expect((await done(restoreBackup(client, { nodes, table }, () => {}, 1))).refused).toEqual([]);
  expect(await list()).toMatchObject([{ name: "s", quotaBytes: 9_000, strictReads: "local" }]);
  expect((await done(client.get(quotas.path))).text).toContain('"nodesMax":7');
});

test("a restore leaves the compaction of an etcd door alone", async () => {
  const { client, done, restore } = await restoring();
  await restore({ path: "/z/%!compacted", data: btoa("9000") });
  expect((await done(client.exists("/z/%!compacted"))).exists).toBe(false);
});
