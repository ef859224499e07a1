/** Patroni with PostgreSQL moves from a real etcd to Meridian, one member at a time. */
import { expect, test } from "vitest";

import { missingPatroni } from "../../programs/region-loss/patroni.ts";
import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { Front } from "./front.ts";
import { PatroniClient } from "./patroni-client.ts";
import { PatroniMember } from "./patroni-member.ts";
import { base64, callEtcd, startEtcdCluster } from "./real-etcd.ts";

/** Enough Patroni cycles to outlast a lease: `ttl` is 20 s and `loop_wait` is 2 s. */
const cyclesPerLease = 12;

test("Patroni moves from etcd without a failover or a failed write", async (context) => {
  const missing = missingPatroni();
  context.skip(missing !== undefined, `needs ${missing}`);
  context.skip(!succeeds("etcd", "--version"), "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("patroni-move");
  const [etcd] = await startEtcdCluster(scratch, 1);
  const native = etcd?.address ?? "";
  const port = await claimPorts("servers");
  await using leader = new PatroniMember(scratch, "a", port);
  await using first = new PatroniMember(scratch, "b", port + 2);
  await using second = new PatroniMember(scratch, "c", port + 4);
  const replicas = [first, second];
  await leader.runAt([native], "leader");
  await Promise.all(replicas.map((replica) => replica.runAt([native], "secondary")));
  await leader.sql("create table numbers (number int primary key)");
  const startedAt = await leader.sql("select pg_postmaster_start_time()");
  await using client = new PatroniClient(leader, replicas);

  await using front = await Front.start(scratch, "etcd", native, "/service/");
  const [door = ""] = front.doors;
  const lock = await leaderKeyAt(door);
  expect(lock).toMatchObject({ value: base64("a") });

  // A reload does not change the hosts. In pause mode, PostgreSQL survives a Patroni restart.
  await leader.control("pause", "--wait");
  for (const replica of replicas) await replica.runAt(front.doors, "secondary");
  // Re-enable failover while the replicas see the native leader only through the doors.
  await first.control("resume", "--wait");
  const stderr = expect.stringMatching(/owns \S+\/demo\/(leader|members\/a)/);
  expect(await front.takeOver()).toMatchObject({ code: 5, stderr });

  await first.control("pause", "--wait");
  await leader.runAt(front.doors, "leader");
  await leader.control("resume", "--wait");
  expect(await front.takeOver()).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^meridian: etcd.s users and roles.*\n$/),
  });
  expect(etcd?.process.kill("SIGKILL")).toBe(true);
  const writesBefore = client.acknowledged;
  await leader.untilCycles(cyclesPerLease, "leader");
  await client[Symbol.asyncDispose]();

  expect(client.faults).toEqual([]);
  expect(client.acknowledged).toBeGreaterThan(writesBefore);
  // If the key had expired or been deleted, it would have a new creation revision.
  expect(await leaderKeyAt(door)).toEqual(lock);
  expect(await leader.sql("select pg_postmaster_start_time()")).toBe(startedAt);
  // Each promotion starts a new timeline, however briefly the member stays primary.
  expect(JSON.parse(await leader.control("list", "-f", "json"))).toMatchObject([
    { Member: "a", Role: "Leader", TL: 1 },
    { Member: "b", Role: expect.stringMatching(/Replica|Sync Standby/), TL: 1 },
    { Member: "c", Role: expect.stringMatching(/Replica|Sync Standby/), TL: 1 },
  ]);
  for (const member of [leader, ...replicas]) {
    await until(`${member.name} has every write`, 20_000, async () => {
      const rows = Number(await member.sql("select count(*) from numbers"));
      return rows === client.acknowledged || undefined;
    });
    expect(member.log.filter((line) => /promot|demot/.test(line))).toEqual([]);
  }
  // Patroni stops promptly only while its doors still respond.
  for (const member of [...replicas, leader]) await member[Symbol.asyncDispose]();
});

/** The holder of Patroni's leader lock, and the revision that created it. */
async function leaderKeyAt(address: string): Promise<object> {
  const answer = await callEtcd(address, "kv/range", { key: base64("/service/demo/leader") });
  const [key] = (answer as { kvs?: readonly Record<string, string>[] }).kvs ?? [];
  return { value: key?.["value"], created: key?.["create_revision"] };
}
