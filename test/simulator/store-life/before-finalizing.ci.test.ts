/** What a store that is removed during an upgrade from format 5 leaves to the next one. */
import { BackupMoment, createBackup } from "@meridian/backup";
import { formerStoresPath } from "@meridian/tree";
import { expect, test, vi } from "vitest";
import { memoryStore } from "../zones/backups.ts";
import { a, b, c } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const key = "/stores/s/deep/key";
const remedy = "run `meridian store rm s --delete-data` again";

/** A platform whose upgrade from 0.4.0 is not finalized. */
async function upgrading() {
  const made = await storeStage();
  const lacking = new Set(["store-states"] as const);
  for (const cluster of ["global", a, b, c]) {
    const leader = await made.stage.group(cluster).led();
    vi.spyOn(leader, "lacking", "get").mockReturnValue(lacking);
  }
  return { ...made, finalize: () => lacking.clear() };
}

test.each(["before", "after"])(
  "an interrupted deletion keeps new stores out, until it is repeated %s finalizing",
  async (when) => {
    const { stage, client, done, run, create, remove, list, treeOf, finalize } = await upgrading();
    const { port } = await create("s");
    await done(client.create(key, "of the first team", { parents: true }));
    stage.cut(a, true);
    await expect(remove("s", true)).rejects.toThrow(a);
    stage.cut(a, false);
    await run(30_000);
    if (when === "after") finalize();
    const faults = [expect.stringContaining(remedy)];
    expect(await list()).toMatchObject([{ name: "s", state: "deleting", endpoints: [], faults }]);
    await expect(create("s")).rejects.toThrow(remedy);
    for (const root of ["/stores/s", "/stores/s/deep", "/stores"])
      await expect(create("t", { root })).rejects.toThrow(remedy);
    await expect(remove("s", false)).rejects.toThrow("add --delete-data");
    await remove("s", true);
    expect(await list()).toEqual([]);
    expect((await create("s")).port).not.toBe(port);
    expect(treeOf(a).stat(key)).toBeUndefined();
  },
);

test("a new store gets no port of a store that was removed before finalizing", async () => {
  const { create, remove, finalize } = await upgrading();
  const ports = [(await create("deleted")).port, (await create("kept")).port];
  await remove("deleted", true);
  await remove("kept", false);
  for (const name of ["before", "after"]) {
    if (name === "after") finalize();
    expect(ports).not.toContain((await create(name)).port);
  }
  expect((await create("named", { port: ports[0]! })).port).toBe(ports[0]);
});

test.each(["before", "after"])(
  "a store that kept its data gets its port back %s finalizing",
  async (when) => {
    const { client, done, create, remove, treeOf, finalize } = await upgrading();
    const { port } = await create("s");
    await done(client.create(key, "kept", { parents: true }));
    await remove("s", false);
    if (when === "after") finalize();
    expect((await create("s")).port).toBe(port);
    expect(treeOf(a).stat(key)).toBeDefined();
    await remove("s", true);
    expect((await create("s")).port).not.toBe(port);
  },
);

test("only servers write the former stores, and a backup knows their ports", async () => {
  const { client, done, run, create, remove } = await upgrading();
  const { port } = await create("s");
  await remove("s", true);
  await expect(done(client.set(formerStoresPath, "[]"))).rejects.toThrow("belongs to the servers");
  const { stat } = await done(client.create("/global/last-write"));
  await run(2_000);
  const location = memoryStore();
  const options = { path: "/", region: a, follow: false, nowMs: () => stat.ctimeMs + 2_000 };
  const manifest = await done(createBackup(client, location, options));
  const { table } = await BackupMoment.read(location, manifest, Infinity);
  expect(table).toMatchObject([{ name: "s", port, state: "deleted" }]);
});

test.each(["before", "after"])(
  "a private store's data stays private until it is deleted %s finalizing",
  async (when) => {
    const { client, done, run, create, remove, treeOf, finalize } = await upgrading();
    const verdicts = (team: string) => {
      const identities = [`meridian://shop/any/client/${team}`];
      const write = { kind: "set", path: key, data: Buffer.of(), version: -1 } as const;
      const read = treeOf(a).stores.guard?.refuse(identities, "read", key);
      return [read?.code, treeOf(a).refuseRecordWrite(write, { identities })?.code];
    };
    await create("s", { allow: ["web"] });
    await done(client.create(key, "kept", { parents: true }));
    await remove("s", false);
    if (when === "after") finalize();
    await create("other", { allow: ["batch"] });
    await run(1_000);
    expect(verdicts("batch")).toEqual(["PERMISSION_DENIED", "PERMISSION_DENIED"]);
    expect(verdicts("web")).toEqual([undefined, undefined]);
    await create("s", { root: "/stores/s", allow: ["web"] });
    const { mtimeMs } = treeOf(a).stat(key)!;
    await remove("s", true);
    await run(1_000);
    expect(verdicts("batch")).toEqual([undefined, undefined]);
    const batch = ["meridian://shop/any/client/batch"];
    expect(treeOf(a).stores.guard?.hidesPast(batch, [{ path: key } as never], mtimeMs)).toBe(true);
  },
);
