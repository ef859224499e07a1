/** What clients remember of a store, at a door outside its home, while that home changes. */
import { afterAll, beforeAll, expect, test } from "vitest";

import { StorePlatform } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";
import { RememberingEtcd, RememberingZooKeeper } from "./remembering-clients.ts";

let platform: StorePlatform;
const site = (region: string) => ({ region, voters: 1 });

beforeAll(async () => {
  platform = await StorePlatform.start({
    global: { primary: site("eu"), secondary: site("us"), tertiary: site("ap") },
    groups: { europe: { primary: site("eu") } },
    regions: { eu: { voters: 1 }, us: { voters: 1 } },
    processes: {
      us: ["us-1"],
      eu: ["eu-1", "eu-europe-1"],
      survivor: ["us-global-1"],
      sites: ["eu-global-1", "ap-global-1"],
    },
  });
}, 120_000);

afterAll(() => platform[Symbol.asyncDispose]());

async function clientsOf(name: string, home: string) {
  const doorOf = async (protocol: string) =>
    (await platform.create(`${name}-${protocol}`, protocol, "--home", home))("us-1");
  const etcd = new RememberingEtcd(await doorOf("etcd"));
  return { etcd, zookeeper: new RememberingZooKeeper(await doorOf("zookeeper")) };
}

test("after a move to a cluster with a lower term, the mirror shows that cluster's", async () => {
  const flags = ["--home", "europe", "--strict-reads", "local"];
  const etcd = new RememberingEtcd((await platform.create("moved", "etcd", ...flags))("us-1"));
  const strict = new RememberingEtcd((await platform.create("strict", "etcd"))("us-1"));
  while ((await etcd.work()).term < (await strict.read()).term + 2) {
    await platform.stop("eu");
    platform.run("eu");
  }
  const before = await etcd.read();
  await platform.must("store", "move", "moved", "--to", "global");
  const after = await etcd.work();
  expect(after.term).toBeLessThan(before.term);
  expect(after.id).not.toBe(before.id);
  expect(after.revision).toBeGreaterThanOrEqual(before.revision);
  for (let round = 0; round < 20; round += 1) await etcd.work(1);
  await platform.must("store", "move", "moved", "--to", "europe");
  expect(await etcd.work()).toMatchObject({ id: before.id });
}, 240_000);

test("a takeover changes the cluster id, and raises revisions and zxids", async () => {
  const { etcd, zookeeper } = await clientsOf("taken", "eu");
  await Promise.all([etcd.work(), zookeeper.work()]);
  const [before, { zxid }] = [await etcd.read(), zookeeper];
  await platform.stop("eu");
  for (const store of ["taken-etcd", "taken-zookeeper"])
    await until("us takes over", 60_000, () =>
      platform.must("store", "move", store, "--lost", "--yes"),
    );
  const after = await etcd.work();
  expect(after.id).not.toBe(before.id);
  expect(after.revision).toBeGreaterThan(before.revision);
  expect((await zookeeper.work()).zxid).toBeGreaterThan(zxid);
  platform.run("eu");
  await until("eu is back", 60_000, () => platform.must("store", "show", "taken-etcd"));
}, 240_000);

test("a forced promotion of a site that lags raises the numbers, and keeps sessions", async () => {
  const { etcd, zookeeper } = await clientsOf("promoted", "global");
  await Promise.all([etcd.work(), zookeeper.work()]);
  // After a strict read, the surviving site has the stores and the session.
  const survivor = platform.endpoints.filter((it) => it.startsWith(platform.hostOf("us-global-1")));
  await platform.must("get", "/stores", "--consistency", "strict", "--endpoints", survivor.join());
  await platform.stop("survivor", "SIGTERM");
  await Promise.all([etcd.work(30), zookeeper.work(30)]);
  const [before, { zxid }] = [await etcd.read(), zookeeper];
  await platform.stop("sites");
  platform.run("survivor");
  const promote = ["global", "force-promote", "--region", "us", "--accept-loss"];
  await until("the site is promoted", 60_000, async () => {
    const { code, stdout, stderr } = await platform.command(...promote);
    if (code === 0 || stdout.includes("no leader has been elected yet")) return true;
    throw new Error(stderr);
  });
  const after = await etcd.work();
  expect(after.id).not.toBe(before.id);
  expect(after.term).toBeGreaterThan(before.term);
  expect(after.revision).toBeGreaterThan(before.revision);
  const resumed = await zookeeper.work();
  expect(resumed.isResumed).toBe(true);
  expect(resumed.zxid).toBeGreaterThan(zxid);
}, 240_000);
