/** Upgrades a region that runs the last release and mirrors an etcd, one node at a time. */
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { Scratch } from "../support/scratch.ts";
import { sdkClient } from "./key-clients.ts";
import { etcd, level, RealSystem, root } from "./real-systems.ts";

test("its configuration and its data go on", async (context) => {
  context.skip(!etcd.isThere, `needs etcd: ${etcd.remedy}`);
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const earlier = join(earlierRelease(), "packages/cli/bin/meridian.js");
  await using scratch = new Scratch("backend-upgrade");
  await using system = await RealSystem.start(etcd);
  const upgraded = new Set<string>();
  const programOf = (name: string) => (upgraded.has(name) ? undefined : earlier);
  const backend = { address: system.address, root };
  await using cluster = await Cluster.start(scratch, 3, { backend }, { programOf });
  const meridian = await cluster.client();
  const [sdk, native] = [sdkClient(meridian, root), system.client()];
  await native.own("/app/theirs", "native");
  await until("a write", 30_000, () => sdk.write("/app/a", "0"));
  await sdk.own("/app/ours", "sdk");
  const large = "x".repeat(1_048_576);
  await meridian.create(`${root}/app/large`, large);

  for (const [place, node] of cluster.nodes.entries()) {
    await node.stop();
    await native.write("/app/native", `${place}`);
    upgraded.add(node.name);
    node.start();
    await until("it is back", 30_000, async () => (await node.status()).leader || undefined);
    await until("a write", 30_000, () => sdk.write("/app/a", `${place + 1}`));
    await until("it is in etcd", 10_000, async () => {
      return (await native.read("/app/a"))?.text === `${place + 1}` || undefined;
    });
  }
  expect(await level(cluster)).toMatchObject([{ authority: system.address, holders: 1, kept: [] }]);
  for (const client of [sdk, native]) {
    expect(await client.read("/app/native")).toMatchObject({ text: "2" });
    expect(await client.read("/app/ours")).toMatchObject({ text: "sdk", isOwned: true });
    expect(await client.read("/app/theirs")).toMatchObject({ text: "native", isOwned: true });
    expect((await client.read("/app/large"))?.text).toHaveLength(large.length);
  }
  const wide = Array.from({ length: 128 }, (_, at) => {
    return { kind: "create", path: `${root}/app/${at}`, data: "1" } as const;
  });

  await until("it is finalized", 30_000, async () => {
    return (await cluster.run(["fleet", "finalize"])).code === 0 || undefined;
  });
  await expect(meridian.multi(wide)).rejects.toMatchObject({ code: "TOO_LARGE" });
  await native.remove("/app/theirs", (await native.read("/app/theirs"))?.version ?? 0);
  expect(await sdk.read("/app/theirs")).toBeUndefined();
  expect((await cluster.run(["backends", "switch", "meridian"])).code).toBe(0);
});
