/** Counts the full garbage collections that lists and snapshots of a store cause. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { EtcdClient } from "../../benchmarks/size/etcd-client.ts";
import { fill, putOf } from "../../benchmarks/size/pods.ts";
import { StorePlatform } from "../stores/store-platform.ts";

const plan = { regions: { eu: { voters: 1 } }, processes: { eu: ["eu-1"] } };

test("lists of 430 MiB cause at most three", async () => {
  await using platform = await StorePlatform.start({ ...plan, nodeFlags: ["--trace-gc"] });
  using client = new EtcdClient((await platform.create("app", "etcd"))("eu-1"));
  const log = join(platform.scratch.path, "eu.log");
  const countOf = (kind: string) => readFileSync(log, "utf8").split(kind).length - 1;
  await fill(client, { prefix: "/", count: 2_000 });
  const before = { full: countOf("Mark-Compact"), young: countOf("Scavenge") };
  for (let round = 0; round < 30; round += 1) expect(await client.list("/")).toBe(2_000);
  expect(countOf("Scavenge")).toBeGreaterThan(before.young);
  expect(countOf("Mark-Compact") - before.full).toBeLessThanOrEqual(3);
});

test("so do snapshots of 600 MiB, and each has its checksum", async () => {
  await using platform = await StorePlatform.start({ ...plan, nodeFlags: ["--trace-gc"] });
  using client = new EtcdClient((await platform.create("app", "etcd"))("eu-1"));
  const log = join(platform.scratch.path, "eu.log");
  const count = () => readFileSync(log, "utf8").split("Mark-Compact").length;
  for (let at = 0; at < 200; at += 1)
    await client.put([putOf(`/${at}`, 50_000), putOf(`/${at}b`, 50_000)]);
  const before = count();
  for (let round = 0; round < 30; round += 1) {
    const blobs: Buffer[] = [];
    const stream = client.open("Maintenance/Snapshot", {}, (it) =>
      blobs.push(it["blob"] as Buffer),
    );
    await once(stream.end(), "close");
    const [sum, file] = [blobs.pop(), Buffer.concat(blobs)];
    expect(file.length).toBeGreaterThan(15_000_000);
    expect(createHash("sha256").update(file).digest()).toEqual(sum);
  }
  expect(count() - before).toBeLessThanOrEqual(3);
});
