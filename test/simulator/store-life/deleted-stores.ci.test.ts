/** What a deleted store leaves to the next one, and how a backup brings one back. */
import { BackupMoment, createBackup, presentStores } from "@meridian/backup";
import { OperatorError } from "@meridian/input";
import { refuseOpenedKeys, StoreRestores } from "@meridian/migrate/restore";
import { expect, test } from "vitest";
import { memoryStore } from "../zones/backups.ts";
import { a, b } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

type Stage = Awaited<ReturnType<typeof storeStage>>;
const root = "/stores/s";

async function backupOf({ client, done, run }: Stage): Promise<BackupMoment> {
  const { stat } = await done(client.create("/global/last-write"));
  await run(2_000);
  const location = memoryStore();
  const options = { path: "/", region: a, follow: false, nowMs: () => stat.ctimeMs + 2_000 };
  const manifest = await done(createBackup(client, location, options));
  return await BackupMoment.read(location, manifest, Infinity);
}

/** With `isInterrupted`, the command dies as soon as the servers have a store's content. */
async function restoreAll(made: Stage, saved: BackupMoment, isInterrupted = false) {
  const { client, done, restore, send } = made;
  const restores = new StoreRestores(saved, await done(presentStores(client)), "/");
  const running = restores.run(client, {
    margins: 1,
    async send(name, content, creation) {
      await restore(name, content, creation);
      if (isInterrupted) throw new OperatorError("INTERRUPTED", "interrupted");
    },
    retire: (store) => send("restoreStore", { name: store.name, id: "1", retire: store }),
  });
  return await done(running);
}

test("after a restore, a new store gets no port of a deleted or removed store", async () => {
  const old = await storeStage();
  const ports = [];
  for (const name of ["deleted", "removed", "kept"]) ports.push((await old.create(name)).port);
  await old.remove("deleted", true);
  await old.remove("removed", false);
  const saved = await backupOf(old);

  const made = await storeStage();
  expect(await restoreAll(made, saved)).toMatchObject({
    refused: [{ path: "/stores/removed" }],
    stores: [{ outcome: "created" }],
  });
  expect(ports).not.toContain((await made.create("t")).port);
  const retire = (port: number) => {
    const request = { name: "x", id: "1", retire: { protocol: "etcd", root: "/x", port } };
    return made.done(made.send("restoreStore", request));
  };
  await expect(retire(70_000)).rejects.toThrow("the port must be");
  await retire(ports[2]!);
  expect((await made.list()).map(({ name }) => name)).toEqual(["kept", "t"]);
});

test("a store that a restore creates has its zone's policy, even if the command dies", async () => {
  const made = await storeStage();
  const { client, done, create, remove, treeOf } = made;
  await create("s");
  await done(client.create(`${root}/key`));
  const policy = { replicate: [b], edge: "none" } as const;
  await done(client.zones.put(root, policy));
  const saved = await backupOf(made);
  await remove("s", true);
  await expect(restoreAll(made, saved, true)).rejects.toThrow("interrupted");
  expect(treeOf("global").ownership(root).zone).toMatchObject(policy);
  const repeated = await restoreAll(made, saved);
  expect(repeated).toMatchObject({ refused: [], stores: [{ outcome: "unchanged" }] });
});

test("a store that was private at its deletion does not come back open", async () => {
  const made = await storeStage();
  const { port } = await made.create("s");
  const saved = await backupOf(made);
  await made.set("s", { allow: ["team-b"] });
  await made.remove("s", true);
  // The next store on its port does not erase that knowledge.
  await made.create("t", { port });
  await made.remove("t", true);
  const { refused, stores } = await restoreAll(made, saved);
  expect([refused, stores]).toEqual([
    [{ path: root, reason: expect.stringMatching(/--allow/) }],
    [],
  ]);
});

test("some keys of a private store are restored only where they stay private", async () => {
  const made = await storeStage();
  const { client, done, run, create, remove } = made;
  await create("s", { allow: ["team-b"] });
  const { stat } = await done(client.create(`${root}/key`));
  const { stores } = await backupOf(made);
  const verdicts = async () => {
    await run(1_000);
    // A backup of a subtree does not name its store.
    const checks = [stores, undefined].map((named) => {
      const part = { path: `${root}/key`, atMs: stat.ctimeMs, writesBelow: () => true };
      return refuseOpenedKeys(client, { ...part, stores: named });
    });
    const outcomes = await done(Promise.allSettled(checks));
    return outcomes.map(
      (it) => it.status === "fulfilled" || (/private store s/.test(it.reason) && "refused"),
    );
  };
  expect(await verdicts()).toEqual([true, true]);
  await remove("s", true);
  expect(await verdicts()).toEqual(["refused", "refused"]);
  for (const [allow, verdict] of [
    [[], "refused"],
    [["team-c"], "refused"],
    [["team-b"], true],
  ] as const) {
    await create("s", { allow: [...allow] });
    expect((await verdicts())[0]).toBe(verdict);
    await remove("s", true);
  }
});

test("a subtree is not restored with the keys of an unnamed private store", async () => {
  const made = await storeStage();
  const { client, done, run, create, remove } = made;
  await create("s", { allow: ["team-b"] });
  const { stat } = await done(client.create(`${root}/key`));
  const saved = await backupOf(made);
  const check = (stores: typeof saved.stores, hasKeys = true, atMs = stat.ctimeMs) => {
    const writesBelow = (path: string) => hasKeys && path === root;
    return done(refuseOpenedKeys(client, { path: "/stores", atMs, stores, writesBelow }));
  };
  await check(undefined);
  await remove("s", true);
  await run(1_000);
  for (const stores of [undefined, []])
    await expect(check(stores)).rejects.toThrow(`${root} was in the private store s`);
  await check(saved.stores);
  await check([], false);
  await check([], true, stat.ctimeMs + 3_600_000);

  await create("s", { allow: ["team-c"] });
  await run(1_000);
  const restores = new StoreRestores(saved, await done(presentStores(client)), "/stores");
  expect([restores.hasMet(root), restores.claims(`${root}/key`)]).toEqual([false, true]);
  expect([restores.hasMet(root), restores.hasMet("/stores/t")]).toEqual([true, false]);
  await expect(check(undefined)).rejects.toThrow("private store s");
});
