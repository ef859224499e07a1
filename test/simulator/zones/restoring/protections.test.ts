/** What protected a znode still does after a restore of a part of a backup. */
import { createBackup, readSurroundings, savedSurroundings, stateAt } from "@meridian/backup";
import { type AccessEntry, draftRequest, type Meridian } from "@meridian/client";
import { refuseOpening, restoreBackup } from "@meridian/migrate/restore";
import { accessPath, isWithin, tokensPath, verbs, zonesPath } from "@meridian/tree";
import { describe, expect, test } from "vitest";
import { memoryStore } from "../backups.ts";
import { createOldTable } from "../old-table.ts";
import { a, staged } from "../staged.ts";

const owner = { scheme: "digest", id: "ann:hash", permissions: 31 };
const anyone = (permissions: number) => ({ scheme: "world", id: "anyone", permissions });
const denied = { code: "PERMISSION_DENIED" };

/** A platform, and the steps of `backup create` and `backup restore`. */
async function platform() {
  const made = await staged();
  const { client, done, run, stage } = made;
  const begin = async (from: string, signal?: AbortSignal) => {
    const location = memoryStore();
    const manifest = await createBackup(client, location, {
      path: from,
      region: a,
      follow: signal !== undefined,
      ...(signal && { signal }),
      nowMs: () => stage.scene.clock.nowMs(),
      findSurroundings: from === "/" ? undefined : (it) => readSurroundings(client, from, it),
    });
    const state = await stateAt(location, manifest, Infinity);
    return async (path: string, to = made) => {
      const nodes = [...state.nodes.values()].filter((it) => isWithin(it.path, path));
      const surroundings = savedSurroundings(manifest, path, state);
      const part = { path, nodes, surroundings, atMs: state.atMs };
      await to.done(refuseOpening(to.client, [{ ...part, stores: [], writesBelow: () => true }]));
      const table = state.nodes.get(zonesPath);
      return await to.done(restoreBackup(to.client, { ...part, table }, () => {}, 1));
    };
  };
  const backUp = async (from: string) => {
    await run(1_000);
    return await done(begin(from));
  };
  const setList = async (path: string, entries: readonly AccessEntry[]) => {
    const request = draftRequest();
    request.setAccess = { path, access: { entries }, version: -1 };
    const submitted = new Promise((resolve) => client.session(a).submit(request, resolve));
    expect(await done(submitted)).toBeUndefined();
  };
  const exists = async (path: string) => (await done(client.exists(path))).exists;
  return { ...made, begin, backUp, setList, exists };
}

test.each(["/z/patients", "/z/patients/1"])("a backup of %s keeps its residency", async (from) => {
  const { client, done, backUp, exists } = await platform();
  const zone = { consistency: "regional", home: a, residency: [a] } as const;
  await done(client.zones.put("/z/patients", zone));
  await done(client.create("/z/patients/1", "ann"));
  const restore = await backUp(from);
  await done(client.delete("/z/patients/1"));
  await done(client.zones.remove("/z/patients"));
  expect((await restore(from)).refused).toMatchObject([
    { reason: expect.stringContaining(`residency to ${a}`) },
  ]);
  expect(await exists("/z/patients/1")).toBe(false);
  await done(client.zones.put("/z/patients", zone));
  expect(await restore(from)).toMatchObject({ created: 1, refused: [] });
});

test.each([
  [{ residency: [a], outside: "refused" }, { outside: "routed" }, "--outside refused"],
  [{ edge: "none" }, { edge: "mirror" }, "--edge none"],
] as const)("the backup of a subtree keeps %j", async (kept, weaker, remedy) => {
  const { client, done, backUp } = await platform();
  const path = "/z/patients";
  await done(client.zones.put(path, { consistency: "regional", home: a, ...kept }));
  await done(client.create(`${path}/1`, "ann"));
  const restore = await backUp(path);
  await done(client.delete(`${path}/1`));
  await done(client.zones.put(path, weaker));
  const refused = [{ reason: expect.stringContaining(remedy) }];
  expect(await restore(path)).toMatchObject({ created: 0, refused });
});

test("a continuous backup of a subtree learns of a later residency", async () => {
  const { client, done, run, begin, exists } = await platform();
  await done(client.create("/z/patients"));
  const stop = new AbortController();
  const backup = begin("/z/patients", stop.signal);
  await run(3_000);
  await done(client.zones.put("/z/patients", { consistency: "regional", home: a, residency: [a] }));
  await done(client.create("/z/patients/1", "ann"));
  await run(5_000);
  stop.abort();
  const restore = await done(backup);
  await done(client.delete("/z/patients/1"));
  await done(client.zones.remove("/z/patients"));
  await restore("/z/patients");
  expect(await exists("/z/patients/1")).toBe(false);
});

describe("ZooKeeper's ACLs", () => {
  test.each(["/", "/z/own/sub/c"])("a missing ancestor gets its ACL from %s", async (from) => {
    const { client, done, backUp, setList } = await platform();
    await done(client.create("/z/own/sub/c", "one", { parents: true }));
    const deleting = 8;
    await setList("/z/own", [owner, anyone(deleting)]);
    const restore = await backUp(from);
    for (const path of ["/z/own/sub/c", "/z/own/sub", "/z/own"]) await done(client.delete(path));
    expect((await restore("/z/own/sub/c")).refused).toEqual([]);
    expect((await done(client.get("/z/own/sub/c"))).text).toBe("one");
    await expect(done(client.get("/z/own"))).rejects.toMatchObject(denied);
  });

  test("a parent's data is hidden even if the restore is interrupted", async () => {
    const { client, done } = await platform();
    const nodes = [
      { path: "/z/own", data: btoa("secret"), access: [owner] },
      { path: "/z/own/c", data: "" },
    ];
    const dying = new Proxy(client, {
      get(target, name: keyof Meridian) {
        if (name === "session") throw new Error("interrupted");
        const member = target[name];
        return typeof member === "function" ? member.bind(target) : member;
      },
    });
    const restoring = restoreBackup(dying, { nodes, table: undefined }, () => {}, 1);
    await expect(done(restoring)).rejects.toThrow("interrupted");
    await expect(done(client.get("/z/own"))).rejects.toMatchObject(denied);
    const repeated = await done(restoreBackup(client, { nodes, table: undefined }, () => {}, 1));
    expect(repeated.refused).toEqual([]);
    await expect(done(client.delete("/z/own/c"))).rejects.toMatchObject(denied);
  });

  test("unchanged znodes that the caller may not read do not fail a restore", async () => {
    const { client, done, backUp } = await platform();
    const creating = 4;
    await done(client.create("/z/own", "one", { access: [owner, anyone(creating)] }));
    await done(client.create("/z/own/c", "two", { access: [owner] }));
    const restore = await backUp("/");
    expect(await restore("/z/own")).toMatchObject({ unchanged: 2, refused: [] });
  });

  test("a changed one is restored with the remedy of its refusal", async () => {
    const { client, done, backUp, setList } = await platform();
    const [writing, creating, managing] = [2, 4, 16];
    await done(client.create("/z/c", "good", { access: [anyone(writing | managing)] }));
    const restore = await backUp("/");
    await done(client.set("/z/c", "oops"));
    await setList("/z/c", [anyone(managing)]);
    const { refused } = await restore("/z/c");
    expect(refused[0]?.reason).toContain("add world:anyone:cw");
    await setList("/z/c", [anyone(managing | writing | creating)]);
    expect(await restore("/z/c")).toMatchObject({ changed: 1, refused: [] });
    await setList("/z/c", [anyone(31)]);
    expect((await done(client.get("/z/c"))).text).toBe("good");
  });
});

describe("access rules", () => {
  const rules = JSON.stringify({
    version: 1,
    roles: { all: [{ prefix: "/", verbs }] },
    bindings: [{ role: "all", to: ["anyone"] }],
  });

  test.each(["/", "/z/hr"])("a backup of %s stays off a platform without any", async (from) => {
    const old = await platform();
    await old.done(old.client.create("/z/hr", "salary"));
    await old.done(old.client.create(accessPath, rules));
    const restore = await old.backUp(from);
    const fresh = await platform();
    await expect(restore("/z/hr", fresh)).rejects.toThrow("this platform has none");
    await fresh.done(fresh.client.create(accessPath, rules));
    await fresh.run(1_000);
    expect((await restore("/z/hr", fresh)).created).toBe(1);
  });

  test("no data is written until they are in force, also in a second run", async () => {
    const { client, done, exists } = await platform();
    const nodes = [
      { path: "/salary", data: "" },
      { path: accessPath, data: btoa(rules) },
    ];
    const awaitRules = () => Promise.reject(new Error("unconfirmed"));
    const restore = () =>
      done(restoreBackup(client, { nodes, table: undefined, awaitRules }, () => {}, 1));
    await expect(restore()).rejects.toThrow("unconfirmed");
    await expect(restore()).rejects.toThrow("unconfirmed");
    expect([await exists(accessPath), await exists("/salary")]).toEqual([true, false]);
  });
});

test("a restore says that it keeps the bearer tokens", async () => {
  const { client, done } = await platform();
  const nodes = [{ path: tokensPath, data: btoa("{}") }];
  const { unrestored } = await done(
    restoreBackup(client, { nodes, table: undefined }, () => {}, 1),
  );
  expect(unrestored).toMatchObject([{ reason: "kept the present list of bearer tokens" }]);
});

describe("etcd's authentication", () => {
  const [root, key, accounts] = ["/global/etcd", "/global/etcd/secret", "/global/etcd/%!accounts"];

  /** Simulated callers are no admins, so this is the authentication that guards only doors. */
  async function withUsers(enabled: boolean) {
    const made = await platform();
    await made.done(made.client.create(key, "hunter2", { parents: true }));
    await createOldTable(made.stage, accounts, { enabled });
    return made;
  }

  test.each(["/", root, key])("a key in a backup of %s stays out of an open root", async (from) => {
    const { client, done, backUp, exists, stage } = await withUsers(true);
    const restore = await backUp(from);
    await done(client.delete(key));
    expect((await restore(key)).created).toBe(1);
    await done(client.delete(root, { recursive: true }));
    await expect(restore(key)).rejects.toThrow("was closed by etcd's authentication");
    await done(client.create(root));
    await createOldTable(stage, accounts, { enabled: false });
    await expect(restore(root)).rejects.toThrow("--accept-open");
    expect(await exists(key)).toBe(false);
  });

  test("no key is written if the users are refused", async () => {
    const { client, done, backUp, exists } = await withUsers(true);
    const restore = await backUp("/");
    await done(client.delete(root, { recursive: true }));
    expect((await restore(root)).refused).toMatchObject([{ path: accounts }]);
    expect(await exists(key)).toBe(false);
  });

  test("older users do not turn it off", async () => {
    const restore = await (await withUsers(false)).backUp("/");
    await expect(restore(accounts, await withUsers(true))).rejects.toThrow("etcdctl auth disable");
  });
});
