/** The servers keep a protected store from every operation that would destroy it. */
import type { StoreContent } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import { refuseProtectedTarget } from "@meridian/migrate/restore";
import { storesPath } from "@meridian/tree";
import { type IStore, MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { a } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const root = "/stores/s";
const key = `${root}/app/key`;
const refusal = /store s is protected from deletion.*--no-deletion-protection/;
const nodes = [{ path: "/", stat: {} }];
const blank: StoreContent = { protocol: "etcd", revision: 9, nodes, leases: [] };

async function withStore(settings: Partial<IStore> = { deletionProtection: true }) {
  const made = await storeStage();
  await made.create("s", settings);
  await made.done(made.client.create(key, "kept", { parents: true }));
  return { ...made, isKept: () => made.treeOf(a).stat(key) !== undefined };
}

test("a protected store outlasts each way to destroy it, until that is turned off", async () => {
  const { client, done, send, remove, restore, set, list, isKept } = await withStore();
  const { id } = (await list())[0]!;
  for (const deleteData of [false, true]) {
    await expect(remove("s", deleteData)).rejects.toThrow(refusal);
    const request = { name: "s", deleteData };
    await expect(done(send("planStoreRemoval", request))).rejects.toThrow(refusal);
  }
  await expect(done(restore("s", blank))).rejects.toThrow(refusal);
  await expect(done(client.delete(`${root}/app`, { recursive: true }))).rejects.toThrow(refusal);
  // A batch of a recursive delete by an SDK up to 0.4.0, with and without a version.
  for (const top of [{ path: root }, { path: root, version: 0 }]) {
    const batch = client.multi([
      { kind: "check", ...top },
      { kind: "delete", path: key },
    ]);
    await expect(done(batch)).rejects.toThrow(refusal);
  }
  await expect(done(client.zones.remove(root))).rejects.toThrow("needs this zone");
  const eventual = client.zones.put(root, { consistency: "eventual" });
  await expect(done(eventual)).rejects.toThrow("needs this zone");
  await expect(done(client.set("/meridian/stores", "[]"))).rejects.toThrow(
    "belongs to the servers",
  );
  expect([isKept(), await list()]).toMatchObject([true, [{ id, state: "serving" }]]);

  await set("s", { deletionProtection: false });
  await remove("s", true);
  expect([isKept(), await list()]).toEqual([false, []]);
});

test("a caller without the table of stores overwrites all but a protected store", async () => {
  const { client, done, create, treeOf } = await withStore();
  await create("open");
  const probed = "/stores/open/protection-probe";
  await done(client.create(probed));
  const tenant = {
    get: (path: string, options: object) =>
      path === storesPath
        ? Promise.reject(new MeridianError("PERMISSION_DENIED", path))
        : client.get(path, options),
    multi: client.multi.bind(client),
  } as unknown as Meridian;
  for (const reach of [{ znodes: [key] }, { subtrees: ["/stores"] }])
    await expect(done(refuseProtectedTarget(tenant, reach))).rejects.toThrow(refusal);
  const others = { znodes: ["/z/key", "/app/key"], subtrees: ["/stores/open"] };
  await done(refuseProtectedTarget(tenant, others));
  expect(treeOf(a).stat(probed)).toBeDefined();
});

test("a program deletes single keys of a protected store as before", async () => {
  const { client, done, isKept } = await withStore();
  await done(client.create(`${root}/other`));
  await done(client.delete(`${root}/other`));
  await done(
    client.multi([
      { kind: "check", path: key, version: 0 },
      { kind: "delete", path: key },
    ]),
  );
  expect(isKept()).toBe(false);
});

test("protection that is turned on during an upload stops the restore", async () => {
  const { send, done, set, list, isKept } = await withStore({});
  const step = (more: object) => done(send("restoreStore", { name: "s", id: "r", ...more }));
  await step({ begin: { protocol: "etcd" } });
  await step({ part: { number: 1, nodes } });
  await set("s", { deletionProtection: true });
  await expect(step({ commit: { parts: 1 } })).rejects.toThrow(refusal);
  await step({ cancel: {} });
  expect([isKept(), await list()]).toMatchObject([true, [{ state: "serving" }]]);
});

test("a protected store can be created with content", async () => {
  const { restore, done } = await storeStage();
  const store = await done(restore("s", blank, { create: { home: a, deletionProtection: true } }));
  expect(store).toMatchObject({ state: "serving", deletionProtection: true });
});

test("the plan of a removal describes the store, and changes nothing", async () => {
  const { send, done, list, remove, isKept } = await withStore({});
  const plan = (deleteData: boolean) => done(send("planStoreRemoval", { name: "s", deleteData }));
  expect((await plan(true)).facts?.bytes).toBeGreaterThan(0);
  expect([isKept(), await list()]).toMatchObject([true, [{ state: "serving" }]]);
  await remove("s", false);
  await expect(plan(false)).rejects.toThrow("there is no store s");
  expect(await plan(true)).toMatchObject({ state: "removed" });
  expect(isKept()).toBe(true);
});

test("a plain store is never private, and a private one never returns as plain", async () => {
  const { create, set, remove } = await withStore({ plainText: true });
  await expect(set("s", { allow: ["web"] })).rejects.toThrow("both --plain-text and --allow");
  await remove("s", false);
  expect(await create("s", { allow: ["web"] })).toMatchObject({ plainText: false });
  await remove("s", false);
  await expect(create("s", { plainText: true })).rejects.toThrow("both --plain-text and --allow");
});
