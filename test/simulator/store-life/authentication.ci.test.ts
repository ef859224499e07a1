/** etcd's authentication closes a root in every cluster that holds any of it. */
import { EtcdService, nodeOf } from "@meridian/doors/simulation";
import { expect, test } from "vitest";
import { EtcdClient } from "../doors/etcd-client.ts";
import { a, b } from "../zones/staged.ts";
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
