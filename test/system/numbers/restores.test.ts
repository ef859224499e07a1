/** What clients remember of a store, through restores, a recovery and the way back to etcd. */
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";

import { Gateway } from "../stores/gateway.ts";
import { restoreEtcd } from "../stores/restored-etcd.ts";
import { StorePlatform } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";
import { RememberingEtcd, RememberingZooKeeper } from "./remembering-clients.ts";

let platform: StorePlatform;
let etcd: RememberingEtcd;
let zookeeper: RememberingZooKeeper;
const at = (name: string): string => join(platform.scratch.path, name);

beforeAll(async () => {
  platform = await StorePlatform.start({
    regions: { eu: { voters: 1 } },
    processes: { eu: ["eu-1"] },
  });
  etcd = new RememberingEtcd((await platform.create("patroni", "etcd"))("eu-1"));
  zookeeper = new RememberingZooKeeper((await platform.create("kafka", "zookeeper"))("eu-1"));
  await Promise.all([etcd.work(), zookeeper.work()]);
}, 120_000);

afterAll(() => platform[Symbol.asyncDispose]());

async function restoreFrom(location: string, ...flags: readonly string[]): Promise<void> {
  await platform.stop("eu");
  rmSync(at("eu-1"), { recursive: true });
  platform.run("eu", "--restore", at(location), ...flags);
}

async function recover(): Promise<void> {
  await platform.stop("eu");
  await platform.must("member", "recover", "--config", at("config/eu-1.yaml"), "--accept-loss");
  platform.run("eu");
}

/** Begins another history, and expects that its numbers exceed those of the last one. */
async function expectHigherAfter(event: () => Promise<void>): Promise<void> {
  const [before, { zxid }] = [await etcd.read(), zookeeper];
  await event();
  const after = await etcd.work();
  expect(after.id).not.toBe(before.id);
  expect(after.term).toBeGreaterThan(before.term);
  expect(after.revision).toBeGreaterThan(before.revision);
  expect((await zookeeper.work()).zxid).toBeGreaterThan(zxid);
}

test("numbers grow in repeated restores, in a recovery, and from an older backup", async () => {
  await platform.must("backup", "create", "--to", at("backups"));
  const older = new Date().toISOString();
  await expectHigherAfter(() => restoreFrom("backups"));
  await expectHigherAfter(() => restoreFrom("backups", "--incarnation", "3"));
  await platform.must("backup", "create", "--to", at("backups"));
  await expectHigherAfter(recover);
  await expectHigherAfter(() => restoreFrom("backups", "--at", older, "--incarnation", "5"));
}, 240_000);

test("a restore that cannot know of an earlier one gets another cluster id", async () => {
  await platform.must("backup", "create", "--to", at("original"));
  cpSync(at("original"), at("duplicate"), { recursive: true });
  await restoreFrom("original");
  await Promise.all([etcd.work(10), zookeeper.work(10)]);
  const before = await etcd.read();
  await restoreFrom("duplicate");
  const after = await etcd.work();
  expect(after.revision).toBeLessThan(before.revision);
  expect(after.id).not.toBe(before.id);
  expect(await zookeeper.work()).toMatchObject({ isResumed: false });
}, 240_000);

test("a restart and a store's restore keep the cluster id, and a clone has its own", async () => {
  await platform.must("backup", "create", "--to", at("stores"));
  const { id } = await etcd.work(10);
  await zookeeper.work(10);
  const { zxid } = zookeeper;
  for (const store of ["patroni", "kafka"])
    await platform.must("store", "restore", store, "--from", at("stores"), "--yes");
  expect(await etcd.work()).toMatchObject({ id });
  expect((await zookeeper.work()).zxid).toBeGreaterThan(zxid);
  await platform.stop("eu");
  platform.run("eu");
  expect(await etcd.work()).toMatchObject({ id });
  const last = await etcd.read();
  const doorAt = await platform.create("clone", "etcd", "--from-store", "patroni");
  const clone = await new RememberingEtcd(doorAt("eu-1")).read();
  expect(clone.id).not.toBe(id);
  expect(clone.revision).toBeGreaterThanOrEqual(last.revision);
}, 240_000);

test("back in etcd, a renewal gives its full TTL to a lease that had a checkpoint", async () => {
  const door = new Gateway((await platform.create("leases", "etcd"))("eu-1"));
  const ID = await door.grant(60);
  await door.put("/leader", "a", { lease: ID });
  const left = async (server: Gateway) =>
    Number((await server.must("lease/timetolive", { ID })).TTL);
  // The first checkpoint comes after 40 % of the TTL.
  await until(
    "the lease has a checkpoint",
    60_000,
    async () => (await left(door)) < 33 || undefined,
  );
  using server = await restoreEtcd(platform, door.address);
  const restored = new Gateway(server.address);
  expect(await restored.must("lease/keepalive", { ID })).toMatchObject({ result: { TTL: "60" } });
  expect(await left(restored)).toBeGreaterThan(40);
  expect(await restored.list("/")).toMatchObject([{ lease: ID }]);
}, 240_000);
