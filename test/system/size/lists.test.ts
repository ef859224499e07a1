/** Counts the full garbage collections that lists of a store cause. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { EtcdClient } from "../../benchmarks/size/etcd-client.ts";
import { fill } from "../../benchmarks/size/pods.ts";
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
