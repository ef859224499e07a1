/** A node restarts with a long log of large values. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { EtcdClient } from "../../benchmarks/size/etcd-client.ts";
import { fill, podOf, putOf } from "../../benchmarks/size/pods.ts";
import { StorePlatform } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";

const plan = { regions: { eu: { voters: 1 } }, processes: { eu: ["eu-1"] }, hasMetrics: true };

test("once the node is ready, its door serves the revisions that it had before", async () => {
  await using platform = await StorePlatform.start(plan);
  using client = new EtcdClient((await platform.create("busy", "etcd"))("eu-1"));
  const pod = podOf("/", 0);
  const revision = await client.put([pod]);
  for (let round = 0; round < 3; round += 1) await fill(client, { prefix: "/", count: 8_000 });
  await platform.stop("eu", "SIGKILL");
  platform.run("eu");
  const probe = `http://${platform.hostOf("eu-1")}:${platform.sparePort}/readyz`;
  await until("it is ready", 30_000, async () => (await fetch(probe)).ok || undefined);
  const { kvs } = await client.call("KV/Range", { key: pod.key, revision });
  expect(kvs.map(({ value }) => pod.value.equals(value))).toEqual([true]);
});

test("a planned stop leaves a snapshot, and the replay after a kill loses no history", async () => {
  await using platform = await StorePlatform.start(plan);
  const address = (await platform.create("busy", "etcd"))("eu-1");
  const path = join(platform.scratch.path, "eu.log");
  /** Restarts the node, and returns what it has logged meanwhile. */
  const restart = async (signal: NodeJS.Signals): Promise<string> => {
    const { length } = readFileSync(path, "utf8");
    await platform.stop("eu", signal);
    platform.run("eu");
    await until("it serves", 30_000, async () => {
      using client = new EtcdClient(address);
      return await client.ping();
    });
    return readFileSync(path, "utf8").slice(length);
  };
  const write = async (count: number): Promise<void> => {
    using client = new EtcdClient(address);
    for (let at = 0; at < count; at += 1) await client.put([putOf(`/${at % 4}`, 500_000)]);
  };
  await write(30);
  expect(await restart("SIGTERM")).toMatch(/a snapshot before the stop.*snapshot taken/s);
  expect(await restart("SIGTERM")).not.toContain("snapshot");
  await write(100);
  expect(await restart("SIGKILL")).not.toContain("pages-lost");
});
