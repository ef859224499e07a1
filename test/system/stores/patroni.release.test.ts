/** The steps of docs/front-doors/into-a-store.md, under Patroni with PostgreSQL. */
import { expect, test } from "vitest";

import { missingPatroni } from "../../programs/region-loss/patroni.ts";
import { PatroniClient } from "../backends/patroni-client.ts";
import { PatroniMember } from "../backends/patroni-member.ts";
import { startEtcdCluster } from "../backends/real-etcd.ts";
import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { claimPorts } from "../support/scratch.ts";
import { Gateway } from "./gateway.ts";
import { restoreEtcd } from "./restored-etcd.ts";
import { StorePlatform, threeHomes } from "./store-platform.ts";

/** Enough Patroni cycles to outlast a lease: `ttl` is 20 s and `loop_wait` is 2 s. */
const cyclesPerLease = 12;

test("Patroni goes from etcd into a store, outlives a region, and returns", async (context) => {
  const missing = missingPatroni();
  context.skip(missing !== undefined, `needs ${missing}`);
  context.skip(!succeeds("etcd", "--version"), "needs etcd: apt-get install etcd-server");
  await using platform = await StorePlatform.start(threeHomes);
  const [etcd] = await startEtcdCluster(platform.scratch, 1);
  const [native, port] = [etcd?.address ?? "", await claimPorts("servers")];
  await using leader = new PatroniMember(platform.scratch, "a", port);
  await using replica = new PatroniMember(platform.scratch, "b", port + 2);
  await leader.runAt([native], "leader");
  await replica.runAt([native], "secondary");
  await leader.sql("create table numbers (number int primary key)");
  const startedAt = await leader.sql("select pg_postmaster_start_time()");
  await using client = new PatroniClient(leader, [replica]);
  const runAt = async (...hosts: readonly string[]): Promise<void> => {
    await replica.runAt(hosts, "secondary");
    await leader.runAt(hosts, "leader");
    await leader.control("resume", "--wait");
  };

  const doorAt = await platform.create("patroni", "etcd", "--home", "eu");
  const backend = { address: `etcd://${native}`, root: "/stores/patroni" };
  await platform.render({ regions: { eu: { voters: 1, backend }, us: { voters: 1 } } });
  await platform.stop("eu", "SIGTERM");
  platform.run("eu");
  await until("the backend is connected", 60_000, async () => {
    return (await platform.must("backends", "check")).includes(" connected") || undefined;
  });
  const lockAt = async (address: string) => {
    const [key] = await new Gateway(address).list("/service/demo/leader/", {
      key: btoa("/service/demo/leader"),
    });
    return [key?.value, key?.create_revision];
  };
  const lock = await lockAt(doorAt("us-1"));
  expect(lock[0]).toBe(btoa("a"));
  await leader.control("pause", "--wait");
  await runAt(doorAt("eu-1"), doorAt("us-1"));
  await platform.must("backends", "switch", "meridian", "--region", "eu");
  etcd?.process.kill("SIGKILL");

  await platform.must("store", "move", "patroni", "--to", "america");
  await platform.stop("eu");
  const writesBefore = client.acknowledged;
  await leader.untilCycles(cyclesPerLease, "leader");
  expect(client.acknowledged).toBeGreaterThan(writesBefore);
  // If the key had expired or been deleted, it would have a new creation revision.
  expect(await lockAt(doorAt("us-1"))).toEqual(lock);

  await leader.control("pause", "--wait");
  using restored = await restoreEtcd(platform, doorAt("us-1"));
  expect(await lockAt(restored.address)).toEqual(lock);
  await runAt(restored.address);
  await leader.untilCycles(2, "leader");
  await client[Symbol.asyncDispose]();

  expect(client.faults).toEqual([]);
  expect(await leader.sql("select pg_postmaster_start_time()")).toBe(startedAt);
  await until("the replica has every write", 20_000, async () => {
    const rows = Number(await replica.sql("select count(*) from numbers"));
    return rows === client.acknowledged || undefined;
  });
  expect([...leader.log, ...replica.log].filter((line) => /promot|demot/.test(line))).toEqual([]);
  // Patroni stops promptly only while its etcd still responds.
  for (const member of [replica, leader]) await member[Symbol.asyncDispose]();
}, 900_000);
