/** Creates, saves and removes stores on three running nodes. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { base64, Gateway } from "./gateway.ts";
import { LineProgram } from "./line-program.ts";
import { restoreEtcd } from "./restored-etcd.ts";
import { StorePlatform } from "./store-platform.ts";

const MiB = 2 ** 20;
let platform: StorePlatform;

beforeAll(async () => {
  platform = await StorePlatform.start({
    regions: { eu: { voters: 3 } },
    processes: { first: ["eu-1"], others: ["eu-2", "eu-3"] },
  });
}, 120_000);

afterAll(() => platform[Symbol.asyncDispose]());

async function etcdStore(name: string, ...flags: readonly string[]): Promise<Gateway> {
  return new Gateway((await platform.create(name, "etcd", ...flags))("eu-1"));
}

test("a store serves at the printed line, and keeps its data unless that is deleted", async () => {
  const create = () => platform.must("store", "create", "shop", "--protocol", "etcd");
  const [command = "", ...args] = (await create()).trim().split(" ");
  expect(await new LineProgram(command, [...args, "put", "/a/b", "c"]).ended).toBe(0);
  const door = new Gateway(args[1]?.split(",")[2] ?? "");
  expect(await platform.must("store", "ls")).toMatch(
    /^shop +etcd +\d+ +eu +none +3 +serving +\d+ +0 B +good$/m,
  );
  expect(await platform.must("store", "show", "shop")).toMatch(/^root +\/stores\/shop$/m);
  await door.put("/a/b", "c");
  const show = () => platform.must("store", "show", "shop");
  await expect.poll(show, { timeout: 30_000 }).toMatch(/^history +17 B$/m);
  expect((await platform.command("zone", "rm", "/stores/shop")).stderr).toMatch(/store shop needs/);
  await platform.must("store", "rm", "shop");
  await expect(door.list("/a/")).rejects.toThrow("fetch failed");
  await create();
  expect(await door.list("/a/")).toHaveLength(1);
  await platform.must("store", "rm", "shop", "--delete-data", "--yes");
  expect(await (await etcdStore("shop")).list("/a/")).toEqual([]);
  await expect(door.list("/a/")).rejects.toThrow("fetch failed");
}, 120_000);

test("a store of the fleet file is created", async () => {
  const declared = { protocol: "zookeeper", port: platform.storePort + 195, quota: "1MiB" };
  await platform.render({ stores: { declared } });
  for (const name of ["first", "others"]) {
    await platform.stop(name, "SIGTERM");
    platform.run(name);
  }
  const shown = await until("it exists", 30_000, () => platform.must("store", "show", "declared"));
  expect(shown).toMatch(/^bytes +\d+ of 1048576$/m);
}, 120_000);

test("a taken name, port or root is refused, and leaves nothing behind", async () => {
  const taken = String(platform.storePort + 190);
  await etcdStore("first", "--port", taken);
  const stranger = createServer().listen(platform.storePort + 191, platform.hostOf("eu-2"));
  await once(stranger, "listening");
  const refusal = async (name: string, ...flags: readonly string[]) => {
    const args = ["store", "create", name, "--protocol", "etcd", ...flags];
    const { code, stderr } = await platform.command(...args);
    return `${code} ${stderr.replaceAll(/\s+/g, " ")}`;
  };
  expect(await refusal("first")).toMatch(/^5 .*store first already exists/);
  expect(await refusal("next", "--port", taken)).toMatch(/^2 .*is taken by store first/);
  expect(await refusal("next", "--port", "80")).toMatch(/^2 .*no node allows port 80/);
  expect(await refusal("next", "--root", "/stores/first/a")).toMatch(/^2 .*root of store first/);
  expect(await refusal("next", "--root", "/regions")).toMatch(/^2 .*contains the zone/);
  expect(await refusal("next", "--allow", "web")).toMatch(/^2 .*this node has no `tls`/);
  for (const flags of [["--allow", "web"], ["--own-tls"]]) {
    const dry = await refusal("next", ...flags, "--from-store", "first", "--dry-run");
    expect(dry).toMatch(/^2 .*would not be created.*this node has no `(tls|doors.certificates)`/);
  }
  const inUse = await refusal("next", "--port", String(platform.storePort + 191));
  stranger.close();
  expect(inUse).toMatch(/^2 .*eu-2: port \d+ is in use/);
  expect(await platform.must("store", "ls")).not.toContain("next");
}, 120_000);

test("a store neither sees nor uses another's leases, and has the same ids free", async () => {
  const [a, b] = [await etcdStore("a"), await etcdStore("b")];
  const ID = await a.grant(600);
  await a.put("/own/key", "", { lease: await a.grant(600, 7) });
  expect([await b.leases(), (await b.must("lease/timetolive", { ID })).TTL]).toEqual([[], "-1"]);
  expect((await b.call("kv/put", { key: base64("/x"), lease: ID })).message).toMatch(/not found/);
  expect((await b.call("lease/revoke", { ID })).message).toMatch(/not found/);
  await b.must("lease/revoke", { ID: await b.grant(600, 7) });
  expect(await a.list("/own/")).toMatchObject([{ lease: "7" }]);
  for (const id of [ID, 7])
    expect((await a.call("lease/grant", { ID: id, TTL: 9 })).message).toMatch(/already exists/);
}, 120_000);

test("a store in the place of a deleted one has neither its history nor its leases", async () => {
  const old = await etcdStore("again");
  await old.grant(600);
  const revision = await old.put("/secret/key", "1");
  await platform.must("store", "rm", "again", "--delete-data", "--yes");
  const next = await etcdStore("again");
  expect(await next.leases()).toEqual([]);
  await expect(next.list("/secret/", { revision })).rejects.toThrow("compacted");
  const own = await next.put("/own/key", "1");
  await next.put("/own/key", "2");
  expect(await next.list("/own/", { revision: own })).toMatchObject([{ value: base64("1") }]);
}, 120_000);

test("a full store has its alarm at every door, and can be compacted", async () => {
  const doorAt = await platform.create("full", "etcd");
  const [one, other] = ["eu-1", "eu-2"].map((it) => new Gateway(doorAt(it))) as [Gateway, Gateway];
  const revision = await one.put("/own/key", randomBytes(5_000));
  await platform.must("quota", "set", "/stores/full", "--bytes", "4KiB");
  await until("the quota holds", 10_000, async () =>
    expect(one.put("/own/more", ""))
      .rejects.toThrow("space exceeded")
      .then(() => true),
  );
  await other.list("/own/");
  expect(await other.must("maintenance/alarm")).toMatchObject({ alarms: [{ alarm: "NOSPACE" }] });
  await other.must("kv/compaction", { revision });
  await other.must("kv/deleterange", { key: base64("/own/key") });
  expect(await other.must("maintenance/alarm")).not.toHaveProperty("alarms");
}, 120_000);

test("etcd restores keys, revisions, leases, users and roles from a snapshot", async () => {
  const store = await etcdStore("leaving");
  const lease = await store.grant(600, -5);
  for (let batch = 0; batch < 30; batch += 1) {
    const success = Array.from({ length: 100 }, (_, at) => {
      return {
        request_put: {
          key: base64(`/k/${(batch * 100 + at) % 2_900}`),
          value: base64(randomBytes(at * 3)),
        },
      };
    });
    await store.must("kv/txn", { success });
  }
  await store.put("/k/large", randomBytes(MiB), { lease });
  await store.must("auth/user/add", { name: "ann", password: "secret" });
  await store.must("auth/role/add", { name: "app" });
  const perm = { permType: "READWRITE", key: base64("/k/"), range_end: base64("/k0") };
  await store.must("auth/role/grant", { name: "app", perm });
  await store.must("auth/user/grant", { user: "ann", role: "app" });
  const revision = await store.put("/k/last", "1");

  using restored = await restoreEtcd(platform, store.address);
  const etcd = new Gateway(restored.address);
  const keys = await etcd.list("/k/");
  expect(keys).toEqual(await store.list("/k/"));
  expect(await etcd.leases()).toEqual(["-5"]);
  expect(await etcd.must("auth/user/get", { name: "ann" })).toMatchObject({ roles: ["app"] });
  expect(await etcd.must("auth/role/get", { role: "app" })).toMatchObject({ perm: [perm] });
  expect(await etcd.put("/k/next", "1")).toBeGreaterThan(revision);
  await etcd.must("lease/revoke", { ID: lease });
  await etcd.must("kv/deleterange", { key: base64("/k/1"), range_end: base64("/k/9") });
  await etcd.must("kv/compaction", { revision: await etcd.put("/k/next", "2"), physical: true });
  expect(await etcd.list("/k/")).toHaveLength(
    2 + keys.filter(({ key }) => /^\/k\/[09]/.test(atob(key))).length,
  );
}, 180_000);
