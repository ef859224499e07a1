/** Stores fill, pile up history and lose their home, and each place shows the same health. */
import { type Channel, openChannel } from "@meridian/transport";
import type {
  IPlatformStatusResponse,
  IStore,
  IStoreHealth,
  IStoresResponse,
} from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";

import { until } from "../../support/condition.ts";
import { base64, Gateway } from "../gateway.ts";
import { StorePlatform, threeHomes, threeNodes } from "../store-platform.ts";
import { openSession } from "../zookeeper-client.ts";

const plan = {
  global: threeHomes["global"],
  regions: { eu: { voters: 1 }, us: { voters: 1 } },
  processes: { us: ["us-1", "us-global-1", "ap-global-1", "sa-witness-1"], eu: ["eu-1"] },
  hasMetrics: true,
};
const mebi = 2 ** 20;

test("status, the store commands, the admin API and the metrics agree", async () => {
  await using platform = await StorePlatform.start(plan);
  const channel = openChannel(platform.endpoints[0] ?? "");
  onTestFinished(() => channel.close());
  const listed = async () => ((await channel.admin("stores", {})) as IStoresResponse).stores;
  const healthOf = async (name: string) => (await listed()).find((it) => it.name === name)?.health;
  const reaches = (name: string, verdict: string) =>
    until(`${name} is ${verdict}`, 60_000, async () => {
      const health = await healthOf(name);
      return health?.verdict === verdict ? health : undefined;
    });

  const admin = (method: "createStore" | "setStore", request: object) =>
    channel.admin(method, request, { deadlineMs: 60_000 }) as Promise<IStore>;
  // All clients use the doors in us, which pass their requests on to the home.
  const doorOf = async (store: object): Promise<string> =>
    `${platform.hostOf("us-1")}:${(await admin("createStore", { store })).port}`;
  const old = new Gateway(
    await doorOf({ name: "old", protocol: "etcd", home: "eu", autoCompaction: {} }),
  );
  const zoo = await doorOf({ name: "zoo", protocol: "zookeeper", home: "eu", quotaBytes: 102_400 });
  await doorOf({ name: "well", protocol: "etcd", home: "us" });
  using session = await openSession(zoo);
  const create = (path: string, kibi: number) =>
    session.ask("create", path, Buffer.alloc(kibi * 1_024), [[31, "world", "anyone"]], 0);

  await create("/a", 85);
  expect((await reaches("zoo", "warning")).alarms).toMatchObject([{ kind: "nearly-full" }]);
  await create("/b", 30);
  await old.must("lease/grant", { TTL: 600 });
  let revision = 0;
  for (let at = 0; at < 40; at += 1) revision = await old.put("/k/a", Buffer.alloc(mebi, at));
  await old.list("/k/", { keys_only: true });

  const { data, traffic } = await reaches("old", "warning");
  expect(data).toMatchObject({ sessions: 1, bytes: expect.closeTo(mebi, -4) });
  expect(data?.historyBytes).toBeGreaterThan(32 * mebi);
  expect(traffic?.writesPerSecond).toBeGreaterThan(0);
  expect(traffic?.latencyP99Us).toBeGreaterThan(0);
  expect(Number((await old.must("maintenance/status"))["dbSize"])).toBeGreaterThan(33 * mebi);
  expect(await healthOf("zoo")).toMatchObject({
    data: { sessions: 1 },
    traffic: { connections: 1 },
  });

  await expectAgreement(platform, channel);

  await admin("setStore", { store: { name: "zoo", quotaBytes: mebi }, fields: ["quotaBytes"] });
  await old.must("kv/compaction", { revision });
  for (const name of ["zoo", "old"]) await reaches(name, "good");

  await platform.stop("eu");
  const lost = JSON.parse(
    (await platform.command("status", "-o", "json")).stdout,
  ) as IPlatformStatusResponse;
  expect(kindsOf(lost.stores)).toEqual(["old unknown", "well unknown", "zoo unknown"]);
  expect(lost.stores.map((it) => it.data !== undefined)).toEqual([false, true, false]);
  expect(await scrape(platform, "us-1")).not.toContain('store="zoo",kind="full"');
  await until("us has recorded the loss of eu", 60_000, async () => {
    const { stdout } = await platform.command("events", "--kind", "partition");
    return stdout.includes("eu is unreachable") || undefined;
  });
}, 600_000);

test("a refusal is blamed on the quota that made it, and the alarm ends with that", async () => {
  const processes = { all: Object.values(threeNodes.processes).flat() };
  await using platform = await StorePlatform.start({ ...threeNodes, processes });
  const etcd = new Gateway(
    (await platform.create("own", "etcd", "--quota", "1MiB"))("eu-global-1"),
  );
  using session = await openSession((await platform.create("zoo", "zookeeper"))("us-global-1"));
  const quota = (line: string) => platform.must("quota", ...line.split(" "));
  const create = (path: string, bytes: number) =>
    session.ask("create", path, Buffer.alloc(bytes), [[31, "world", "anyone"]], 0);
  const refuse = async (key: string): Promise<void> => {
    const put = { key: base64(key), value: base64(Buffer.alloc(100_000)) };
    expect((await etcd.call("kv/put", put)).message).toContain("database space exceeded");
  };
  const alarms = async (): Promise<readonly string[]> => {
    const { stdout } = await platform.command("status", "-o", "json");
    const { stores } = JSON.parse(stdout) as IPlatformStatusResponse;
    return stores.flatMap((it) => it.alarms.map(({ cause, remedy }) => `${cause}: ${remedy}`));
  };
  const probe = async () => (await fetch(`http://${etcd.address}/health`)).status;
  const above = (name: string) =>
    expect.stringMatching(`^store ${name} .* quota on /stores .*quota set /stores`);

  await quota("set /stores --bytes 50000");
  await refuse("a");
  // A neighbour's growth makes no room.
  await create("/small", 10);
  await create("/large", 100_000);
  expect([await alarms(), await probe()]).toEqual([[above("own"), above("zoo")], 503]);
  await quota("set /stores --bytes 60000");
  expect([await alarms(), await probe()]).toEqual([[], 200]);

  await refuse("a");
  await session.ask("delete", "/small", -1);
  expect(await alarms()).toEqual([]);

  await refuse("a");
  expect(await alarms()).toEqual([above("own")]);
  await quota("rm /stores");
  expect([await alarms(), await probe()]).toEqual([[], 200]);

  // The rest of the store can grow.
  await quota("set /stores/own/part --bytes 50000");
  await refuse("/part/a");
  expect([await alarms(), await probe()]).toEqual([[], 200]);
}, 300_000);

/** Checks that each place shows `old` uncompacted, `zoo` full and `well` healthy. */
async function expectAgreement(platform: StorePlatform, channel: Channel): Promise<void> {
  const expected = ["old uncompacted", "well good", "zoo full"];
  const status = await platform.command("status");
  expect(status).toMatchObject({ code: 8, stderr: expect.stringContaining("store zoo is full") });
  for (const table of [status.stdout, await platform.must("store", "ls")])
    for (const row of expected)
      expect(table).toMatch(new RegExp(`^${row.replace(" ", " .* ")}$`, "m"));
  const overview = (await channel.admin("platformStatus", {})) as IPlatformStatusResponse;
  expect(kindsOf(overview.stores)).toEqual(expected);
  expect(await platform.must("store", "show", "zoo")).toMatch(/^health +full$.*^connections +1$/ms);
  const pages = (await scrape(platform, "eu-1")) + (await scrape(platform, "us-1"));
  expect(pages.match(/^meridian_store_alarm.* 1$/gm)?.toSorted()).toEqual([
    'meridian_store_alarm{store="old",kind="uncompacted"} 1',
    'meridian_store_alarm{store="zoo",kind="full"} 1',
  ]);
  // A request is counted once, although it passes two nodes.
  expect(
    pages.match(/^meridian_store_(requests|space_refusals)_total.* [1-9]\d*$/gm)?.toSorted(),
  ).toEqual([
    'meridian_store_requests_total{store="old",kind="read"} 1',
    'meridian_store_requests_total{store="old",kind="write"} 40',
    'meridian_store_requests_total{store="zoo",kind="write"} 2',
    'meridian_store_space_refusals_total{store="zoo"} 1',
  ]);
}

function kindsOf(stores: readonly IStoreHealth[]): readonly string[] {
  return stores.map((it) => `${it.name} ${it.alarms.map(({ kind }) => kind).join() || it.verdict}`);
}

async function scrape(platform: StorePlatform, node: string): Promise<string> {
  const response = await fetch(`http://${platform.hostOf(node)}:${platform.sparePort}/metrics`);
  return await response.text();
}
