/** What a store that was removed under format 5 leaves to the next one. */
import { BackupMoment, createBackup } from "@meridian/backup";
import { formerStoresPath, storesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { memoryStore } from "../zones/backups.ts";
import { a } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const root = "/stores/s";
const key = `${root}/deep/key`;
const port = 2_000;
const entry = { id: `s-${port}`, name: "s", protocol: "etcd", root, port };

/** A platform with a store's zone and data. `record` writes the tables as an old release did. */
async function withOldData() {
  const made = await storeStage();
  const { stage, client, done, run } = made;
  await done(client.zones.put(root, { consistency: "regional", home: a }));
  await done(client.create(key, "of the first team", { parents: true }));
  const record = async (former: readonly object[], table: readonly object[] = []) => {
    const creation = (path: string, list: readonly object[]) => {
      const data = Buffer.from(JSON.stringify(list));
      return { kind: "create", path, data, mode: "persistent", ttlMs: 0, parents: true } as const;
    };
    const operations = [creation(storesPath, table), creation(formerStoresPath, former)];
    const { replica, clock } = await stage.group("global").led();
    const issued = { session: 0, sequence: 0, acknowledged: 0, identities: ["super:node"] };
    const timeMs = Math.floor(clock.wallMs());
    replica.propose({ ...issued, timeMs, operation: { kind: "multi", operations } });
    await stage.scene.until("it is recorded", () => !!made.treeOf("global").stat(formerStoresPath));
  };
  const recordAndWait = (...tables: Parameters<typeof record>) =>
    record(...tables).then(() => run(5_000));
  return { ...made, record, recordAndWait };
}

test.each([undefined, 0, 250, 500, 750, 1_000])(
  "the servers finish an interrupted deletion, with the leader killed after %s ms",
  async (killMs) => {
    const { stage, run, create, list, treeOf, record } = await withOldData();
    await record([{ ...entry, state: "deleting" }]);
    if (killMs !== undefined) {
      await run(killMs);
      const tier = stage.group("global");
      tier.crash(tier.names[0]!);
      await tier.boot(tier.names[0]!);
    }
    await run(30_000);
    expect(await list()).toEqual([]);
    expect(treeOf(a).stat(key)).toBeUndefined();
    expect((await create("s")).port).not.toBe(port);
  },
);

test("an interrupted deletion that must wait keeps new stores out", async () => {
  const { client, done, run, create, treeOf, recordAndWait } = await withOldData();
  await done(client.zones.put(`${root}/inner`, { consistency: "regional", home: a }));
  await recordAndWait([{ ...entry, state: "deleting" }]);
  await expect(create("s")).rejects.toThrow("still being deleted");
  for (const nested of [root, `${root}/deep`, "/stores"])
    await expect(create("t", { root: nested })).rejects.toThrow("still being deleted");
  expect(treeOf(a).stat(key)).toBeDefined();
  await done(client.zones.remove(`${root}/inner`));
  await run(10_000);
  expect(treeOf(a).stat(key)).toBeUndefined();
});

test("an interrupted deletion spares the data of a store that has got its root since", async () => {
  const { list, treeOf, recordAndWait } = await withOldData();
  const heir = { name: "t", protocol: "etcd", root, port: port + 1 };
  await recordAndWait([{ ...entry, state: "deleting" }], [heir]);
  expect(await list()).toMatchObject([{ name: "t", state: "serving" }]);
  expect(treeOf(a).stat(key)).toBeDefined();
});

test.each(["removed", "deleted"])("a new store gets no port of a %s store", async (state) => {
  const { create, recordAndWait } = await withOldData();
  await recordAndWait([{ ...entry, state }]);
  expect((await create("other")).port).not.toBe(port);
  expect((await create("named", { port })).port).toBe(port);
});

test("a store that kept its data gets its port back", async () => {
  const { create, remove, treeOf, recordAndWait } = await withOldData();
  await recordAndWait([{ ...entry, state: "removed" }]);
  expect((await create("s")).port).toBe(port);
  expect(treeOf(a).stat(key)).toBeDefined();
  await remove("s", true);
  expect((await create("s")).port).not.toBe(port);
});

test("only servers write the former stores, and a backup knows their ports", async () => {
  const { client, done, run, recordAndWait } = await withOldData();
  await recordAndWait([{ ...entry, state: "deleted" }]);
  await expect(done(client.set(formerStoresPath, "[]"))).rejects.toThrow("belongs to the servers");
  const { stat } = await done(client.create("/global/last-write"));
  await run(2_000);
  const location = memoryStore();
  const options = { path: "/", region: a, follow: false, nowMs: () => stat.ctimeMs + 2_000 };
  const manifest = await done(createBackup(client, location, options));
  const { table } = await BackupMoment.read(location, manifest, Infinity);
  expect(table).toMatchObject([{ name: "s", port, state: "deleted" }]);
});

test("a private store's data stays private until it is deleted", async () => {
  const { run, create, remove, treeOf, recordAndWait } = await withOldData();
  const verdicts = (team: string) => {
    const identities = [`meridian://shop/any/client/${team}`];
    const write = { kind: "set", path: key, data: Buffer.of(), version: -1 } as const;
    const read = treeOf(a).stores.guard?.refuse(identities, "read", key);
    return [read?.code, treeOf(a).refuseRecordWrite(write, { identities })?.code];
  };
  await recordAndWait([{ ...entry, allow: ["web"], state: "removed" }]);
  await create("other", { allow: ["batch"] });
  await run(1_000);
  expect(verdicts("batch")).toEqual(["PERMISSION_DENIED", "PERMISSION_DENIED"]);
  expect(verdicts("web")).toEqual([undefined, undefined]);
  await create("s", { root, allow: ["web"] });
  const { mtimeMs } = treeOf(a).stat(key)!;
  await remove("s", true);
  await run(1_000);
  expect(verdicts("batch")).toEqual([undefined, undefined]);
  const batch = ["meridian://shop/any/client/batch"];
  expect(treeOf(a).stores.guard?.hidesPast(batch, [{ path: key } as never], mtimeMs)).toBe(true);
});
