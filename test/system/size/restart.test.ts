/** A node restarts with a long log of large values. */
import { expect, test } from "vitest";

import { EtcdClient } from "../../benchmarks/size/etcd-client.ts";
import { fill, podOf } from "../../benchmarks/size/pods.ts";
import { StorePlatform } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";

const plan = { regions: { eu: { voters: 1 } }, processes: { eu: ["eu-1"] }, hasMetrics: true };

test("once the node is ready, its door serves the revisions that it had before", async () => {
  await using platform = await StorePlatform.start(plan);
  using client = new EtcdClient((await platform.create("busy", "etcd"))("eu-1"));
  const pod = podOf("/", 0);
  const revision = await client.put([pod]);
  for (let round = 0; round < 3; round += 1) await fill(client, { prefix: "/", count: 8_000 });
  await platform.stop("eu", "SIGTERM");
  platform.run("eu");
  const probe = `http://${platform.hostOf("eu-1")}:${platform.sparePort}/readyz`;
  await until("it is ready", 30_000, async () => (await fetch(probe)).ok || undefined);
  const { kvs } = await client.call("KV/Range", { key: pod.key, revision });
  expect(kvs.map(({ value }) => pod.value.equals(value))).toEqual([true]);
});
