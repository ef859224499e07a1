/** Cuts a region off from the global tier alone, so that its only way there is a detour. */
import { expect, onTestFinished, test } from "vitest";

import { callEtcd } from "../../backends/real-etcd.ts";
import { until } from "../../support/condition.ts";
import { ZookeeperFrames, zookeeperRequest } from "../../support/zookeeper-frames.ts";
import { GenericClient } from "../generic-client.ts";
import { platform } from "./platform.ts";

const own = "apac";
const path = "/global/partial-cut";
const once = { deadlineMs: 4_000 };

async function tierRegions(): Promise<readonly string[]> {
  const { nodes } = await platform().status();
  return [...new Set(nodes.filter((it) => it.cluster === "global").map((it) => it.region))];
}

async function cut(regions: readonly string[]): Promise<void> {
  onTestFinished(async () => {
    await platform().ok("chaos", "heal");
    await platform().untilWhole(60_000);
  });
  for (const region of regions) await platform().ok("chaos", "partition", own, "--from", region);
}

test("every way in writes through a third region, and watches go on", async () => {
  const [inside, outside] = [await platform().connect(own), await platform().connect("eu-west")];
  const { etcd = "", zookeeper = "" } = platform().strictDoors[own] ?? {};
  using plain = new GenericClient(platform().endpoints["regional"]?.[own]?.[0] ?? "");
  await outside.create(path, "");
  const seen = await inside.get(path, { consistency: "strict" });
  const watch = plain.watch(path, { consistency: "CONSISTENCY_REGIONAL", token: inside.token });
  await until("the watch is open", 30_000, () => watch.token !== "" || undefined);
  expect(seen.text).toBe("");

  await cut(await tierRegions());
  await outside.set(path, "outside");
  await until("the mirror has the write", 60_000, () => watch.values.length > 0 || undefined);
  await until("the SDK writes", 60_000, () => inside.set(path, "SDK", once));
  await until("a plain call writes", 60_000, () => plain.set(path, "plain", {}, 4_000));
  expect((await inside.get(path, { consistency: "strict" })).text).toBe("plain");
  const put = { key: btoa("/partial-cut"), value: btoa("etcd") };
  await until("the etcd door writes", 60_000, () => callEtcd(etcd, "kv/put", put));
  await until("the ZooKeeper door writes", 60_000, async () => {
    using client = await ZookeeperFrames.open(zookeeper);
    const code = await client.ask(zookeeperRequest.setData, "/partial-cut", "ZooKeeper", -1);
    return code === 0 || undefined;
  });
  await until("the watch has all", 30_000, () => watch.values.at(-1) === "ZooKeeper" || undefined);
  // An attempt that ran out of time may have been applied too.
  expect([...new Set(watch.values)]).toEqual(["outside", "SDK", "plain", "ZooKeeper"]);
  expect(watch.code).toBeUndefined();
  watch.cancel();
});

test("no detour leads through a region that a zone of the cluster is kept from", async () => {
  const [inside, outside] = [await platform().connect(own), await platform().connect("eu-west")];
  const regions = await tierRegions();
  const zone = "/partial-cut-restricted";
  await outside.zones.put(zone, { consistency: "strict", residency: [...regions, own] });
  onTestFinished(async () => {
    await outside.zones.remove(zone);
  });
  await until("the region knows the zone", 30_000, () =>
    inside.get(zone, { consistency: "strict" }),
  );

  await cut(regions);
  await until("the region is isolated", 60_000, async () => {
    const nodes = await platform().statusWithin(own);
    return nodes.some(({ partitionState }) => partitionState === "ISOLATED") || undefined;
  });
  using plain = new GenericClient(platform().endpoints["regional"]?.[own]?.[0] ?? "");
  await expect(
    inside.get(zone, { consistency: "strict", deadlineMs: 8_000 }),
  ).rejects.toMatchObject({
    code: "GLOBAL_UNAVAILABLE",
  });
  await expect(plain.set(zone, "no", {}, 8_000)).rejects.toThrow(/global/);
});
