/** Moves an etcd and a ZooKeeper between regions and groups, under their clients. */
import { join } from "node:path";
import { openChannel } from "@meridian/transport";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { root } from "../support/program.ts";
import { base64, Gateway } from "./gateway.ts";
import { etcdctl, LineProgram } from "./line-program.ts";
import { StorePlatform, threeHomes } from "./store-platform.ts";

let platform: StorePlatform;

beforeAll(async () => {
  platform = await StorePlatform.start(threeHomes);
}, 120_000);

afterAll(() => platform[Symbol.asyncDispose]());

const homes = ["america", "us", "eu", "global"];

const etcd3Watcher = join(root, "packages/doors/test/etcd/support/etcd3-watcher.mjs");

test("a ZooKeeper keeps its sessions, locks and zxids through moves", async () => {
  const doorAt = await platform.create("kafka", "zookeeper", "--home", "eu");
  const script = join(import.meta.dirname, "kazoo-holder.py");
  using holder = new LineProgram("/usr/bin/python3", [script, doorAt("us-1")]);
  await holder.printed("ready");
  const report = async (name: string) => {
    holder.tell(name);
    await holder.printed(`reported ${name}`);
    const [, text = ""] = new RegExp(`^${name} (.*) reported`, "m").exec(holder.output) ?? [];
    return JSON.parse(text) as { readonly old: number[]; readonly mzxid: number };
  };
  let last = await report("first");
  for (const home of homes) {
    await platform.must("store", "move", "kafka", "--to", home);
    const now = await report(home);
    expect(now).toMatchObject({ isLost: false, hasSessions: true, hasRival: false, old: last.old });
    expect(now.mzxid).toBeGreaterThan(last.mzxid);
    last = now;
  }
}, 240_000);

test("the package etcd3 goes on with a quiet watch after each move", async () => {
  const doorAt = await platform.create("quiet", "etcd", "--home", "eu");
  const doors = ["eu-1", "us-1"].map(doorAt);
  using watcher = new LineProgram(process.execPath, [etcd3Watcher, ...doors]);
  await watcher.printed("watching");
  for (const home of homes) {
    await new Gateway(doorAt("us-1")).put("/other", "");
    await platform.must("store", "move", "quiet", "--to", home);
    await new Gateway(doorAt("us-1")).put("/quiet", home);
    for (const door of doors) await watcher.printed(`${door} ${home}`);
  }
  expect(watcher.isRunning).toBe(true);
}, 240_000);

test("of two that create one store at once, the winner gets its own home and quota", async () => {
  const rivals = [
    { home: "eu", quotaBytes: 5_000_000 },
    { home: "us", quotaBytes: 6_000_000 },
  ];
  const channel = openChannel(platform.endpoints[0] ?? "");
  const results = await Promise.allSettled(
    rivals.map((desired) => {
      const store = { name: "twice", protocol: "etcd", ...desired };
      return channel.admin("createStore", { store }, { deadlineMs: 60_000 });
    }),
  );
  channel.close();
  const won = rivals.filter((_, at) => results[at]?.status === "fulfilled");
  const { stores } = JSON.parse(await platform.must("store", "ls", "-o", "json")) as {
    stores: { name: string }[];
  };
  expect(stores.filter(({ name }) => name === "twice")).toMatchObject(won);
}, 120_000);

test("a cutover into a store of the global tier raises that tier's revisions", async () => {
  const source = new Gateway((await platform.create("source", "etcd", "--home", "eu"))("eu-1"));
  const target = new Gateway((await platform.create("target", "etcd"))("us-1"));
  const channel = openChannel(platform.endpoints.at(-1) ?? "");
  await channel.raiseRevisions({ above: 2 ** 32 }).finally(() => channel.close());
  const last = await source.put("/own/key", "1");
  expect(last).toBeGreaterThan(2 ** 32);
  await platform.must(
    "migrate",
    "cutover",
    `etcd://${source.address}`,
    "--store",
    "target",
    "--yes",
  );
  expect(await target.put("/own/key", "2")).toBeGreaterThan(last);
}, 120_000);

test("an etcd keeps keys, leases and watches through moves, and its old home may die", async () => {
  const doorAt = await platform.create("payments", "etcd", "--home", "eu");
  const [eu, us] = ["eu-1", "us-1"].map((node) => new Gateway(doorAt(node))) as [Gateway, Gateway];
  const leases = [await eu.grant(600), await us.grant(600, 7), await eu.grant(600)];
  for (const [at, lease] of leases.slice(0, 2).entries())
    await us.put(`/still/${at}`, "", { lease });
  const early = await eu.put("/still/changed", "1");
  await eu.put("/still/changed", "2");
  await eu.must("auth/user/add", { name: "ann", password: "secret" });
  const still = await eu.list("/still/");
  using watchInEu = etcdctl(eu.address, "watch", "/count");
  using watchInUs = etcdctl(us.address, "watch", "/count");
  using holder = etcdctl(us.address, "lock", "--ttl=10", "/lock");
  await holder.printed("/lock/");
  using waiter = etcdctl(us.address, "lock", "--ttl=10", "/lock");
  await until("both watch", 30_000, async () => {
    await us.put("/count", "0");
    return [watchInEu, watchInUs].every(({ output }) => output.includes("/count")) || undefined;
  });

  const [revisions, state] = [[] as number[], { isDone: false }];
  const writing = (async () => {
    for (let count = 1; !state.isDone; count += 1) {
      const compare = [{ key: base64("/count"), target: "MOD", mod_revision: revisions.at(-1) }];
      const success = [{ request_put: { key: base64("/count"), value: base64(`${count}`) } }];
      const request = { compare: count === 1 ? [] : compare, success };
      const { header, succeeded } = await (count % 2 === 0 ? eu : us).must("kv/txn", request);
      expect(succeeded).toBe(true);
      revisions.push(Number(header.revision));
    }
  })();
  const moving = (async () => {
    for (const home of homes) {
      await platform.must("store", "move", "payments", "--to", home);
      for (const door of [eu, us]) expect(await door.list("/still/")).toEqual(still);
    }
  })().finally(() => (state.isDone = true));
  await Promise.all([writing, moving]);
  expect(revisions).toEqual([...new Set(revisions)].toSorted((a, b) => a - b));
  for (const watch of [watchInEu, watchInUs]) {
    await watch.printed(`\n${revisions.length}\n`);
    const counts = watch.output.match(/^[1-9]\d*$/gm)?.map(Number);
    expect(counts).toEqual(revisions.map((_, at) => at + 1));
  }

  const left = new Gateway((await platform.create("left", "etcd", "--home", "eu"))("us-1"));
  const [lease, last] = [await left.grant(600), await left.put("/kept/key", "1")];
  await until("us has the key", 30_000, () =>
    platform.must("get", "/stores/left/kept/key", "--region", "us", "--consistency", "eventual"),
  );
  await Promise.all([platform.stop("eu"), platform.stop("america")]);
  expect(await us.put("/after", "1")).toBeGreaterThan(revisions.at(-1) ?? Infinity);
  expect(await us.leases()).toEqual(expect.arrayContaining(leases));
  expect(await us.must("auth/user/list")).toMatchObject({ users: ["ann"] });
  const old = await us.call("kv/range", { key: base64("/still/changed"), revision: early });
  expect(old.message).toMatch(/compacted/);
  await us.must("lease/revoke", { ID: 7 });
  expect(await us.list("/still/")).toEqual([still[0], still[2]]);
  expect([holder.isRunning, waiter.output.includes("/lock/")]).toEqual([true, false]);
  holder[Symbol.dispose]();
  await waiter.printed("/lock/");

  await until("eu counts as lost", 60_000, () =>
    platform.must("store", "move", "left", "--lost", "--yes"),
  );
  expect(await left.list("/kept/")).toMatchObject([{ mod_revision: String(last) }]);
  expect(await left.put("/kept/key", "2")).toBeGreaterThan(last);
  expect(await left.leases()).not.toContain(lease);
}, 300_000);
