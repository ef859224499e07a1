/** A member that has lost its disk gets a snapshot with large values, while clients write. */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";

import { EtcdClient } from "../../benchmarks/size/etcd-client.ts";
import { fill, podOf, putOf } from "../../benchmarks/size/pods.ts";
import { StorePlatform, threeNodes } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { program } from "../support/program.ts";

const count = 3_000;

test("each release rebuilds a member of the other, and today's its own", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const released = join(earlierRelease(), "packages/cli/bin/meridian.js");
  const plan = { ...threeNodes, limits: { snapshotEntries: 20, keptEntries: 5 } };
  await using platform = await StorePlatform.start(plan, released);
  const doorAt = await platform.create("busy", "etcd");
  const clientAt = (name: string) => new EtcdClient(doorAt(`${name}-global-1`));
  const serves = (name: string) =>
    until(`${name} serves`, 60_000, async () => {
      using client = clientAt(name);
      return await client.ping();
    });
  using writer = clientAt("eu");
  // The first value takes several records of a transfer.
  const olds = [putOf("/large", 1_200_000), podOf("/", 7)];
  const revision = await writer.put(olds);
  await writer.put([putOf("/large", 1)]);
  await fill(writer, { prefix: "/", count });
  for (let at = 0; at < 1_500; at += 1) await writer.put([putOf("/small", 1)]);

  const rebuild = async (release: string): Promise<void> => {
    const logOf = (name: string) =>
      readFileSync(join(platform.scratch.path, `${name}.log`), "utf8");
    const sent = () => (logOf("eu") + logOf("us")).split(/installed\W+true/).length;
    const before = sent();
    await platform.stop("ap");
    rmSync(join(platform.scratch.path, "ap-global-1"), { recursive: true });
    platform.program = release;
    platform.run("ap");
    const rebuilt = new AbortController();
    const write = async (): Promise<void> => {
      for (; !rebuilt.signal.aborted; await sleep(20)) await writer.put([putOf("/busy", 5_000)]);
    };
    await Promise.all([write(), serves("ap").finally(() => rebuilt.abort())]);
    using client = clientAt("ap");
    for (const { key, value } of olds) {
      const { kvs } = await client.call("KV/Range", { key, revision });
      expect(kvs.map((it) => value.equals(it.value))).toEqual([true]);
    }
    const hashes = [writer, client].map((it) => it.call("Maintenance/HashKV", { revision }));
    expect(new Set((await Promise.all(hashes)).map((it) => it["hash"])).size).toBe(1);
    expect([await client.list("/pods/"), sent() > before]).toEqual([count, true]);
  };

  await rebuild(program);
  platform.program = program;
  for (const name of ["us", "eu"]) {
    await platform.stop(name, "SIGTERM");
    platform.run(name);
    await serves(name);
  }
  await rebuild(released);
  await rebuild(program);
  expect(platform.dead).toEqual([]);
});
