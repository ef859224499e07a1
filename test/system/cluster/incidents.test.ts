/** Runs the quorum, disk and memory sections of "When things go wrong" as an operator would. */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";

import { connect } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { expect, test } from "vitest";

import { AcknowledgedWrites } from "../support/acknowledged-writes.ts";
import { Cluster, type Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { printFigure } from "../support/figures.ts";
import { typeBlock } from "./incident-page.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { ZookeeperFrames, zookeeperRequest } from "../support/zookeeper-frames.ts";

/** Runs the page's commands, with node.yaml standing for the configuration of `node`. */
function runner(cluster: Cluster, node?: Server) {
  return (args: readonly string[]) => {
    return cluster.run(args.map((word) => (word === "node.yaml" ? (node?.config ?? "") : word)));
  };
}

/** Mounts a 160 MB disk for the data of local-1. Returns undefined if that is not permitted. */
function smallDisk({ path: place }: Scratch) {
  const path = join(place, "local-1");
  mkdirSync(path);
  const { status } = spawnSync("mount", ["-t", "tmpfs", "-o", "size=160m", "tmpfs", path]);
  if (status !== 0) return undefined;
  return { path, [Symbol.dispose]: () => void spawnSync("umount", ["-l", path]) };
}

test("a majority that is down is named, and one that is gone is replaced by force", async () => {
  await using scratch = new Scratch("no-majority");
  await using cluster = await Cluster.start(scratch, 3, { dataLoss: "rejoin" });
  const [survivor, second, third] = cluster.nodes as [Server, Server, Server];
  const run = runner(cluster, survivor);
  const down = "A majority of the voters is down";
  await Promise.all([second, third].map((node) => node.stop("SIGKILL")));
  expect(await typeBlock(down, 0, run)).toMatchObject({ code: 8 });
  for (const node of [second, third]) node.start();
  await typeBlock(down, 1, run);

  const client = await cluster.client();
  const { revision } = await until("the revisions leap", 30_000, async () => {
    const { leader } = await survivor.status();
    using leading = channelTo(cluster.nodes.find(({ name }) => name === leader) ?? survivor);
    return await leading.raiseRevisions({ above: 2 ** 40 });
  });
  const before = await client.create("/job-", "kept", { sequential: true });
  const { platform } = await survivor.status();
  await until("the survivor has it", 10_000, async () => {
    return (await survivor.status()).appliedIndex >= before.stat.mzxid || undefined;
  });
  await survivor.stop();
  const isLed = await until("the others have a leader", 30_000, async () => {
    const { stderr } = await run(["member", "recover", "--config", "node.yaml", "--dry-run"]);
    return stderr.includes("a forced recovery is not needed") || undefined;
  });
  expect(isLed).toBe(true);
  const lost = await client.create("/job-", "lost", { sequential: true });
  await Promise.all([second, third].map((node) => node.stop("SIGKILL")));
  const gone = "A majority of the voters is gone for good";
  await typeBlock(gone, 0, run);
  survivor.start();
  await using fresh = await connect({ endpoints: [survivor.address], connectDeadlineMs: 30_000 });
  const after = await fresh.create("/job-", "", { sequential: true, deadlineMs: 30_000 });
  expect([after.path > lost.path, after.stat.mzxid > lost.stat.mzxid]).toEqual([true, true]);
  expect(await fresh.get(before.path)).toMatchObject({ text: "kept" });
  expect(await survivor.status()).toMatchObject({ platform, incarnation: 2 });
  using recovered = channelTo(survivor);
  expect((await recovered.raiseRevisions({ above: 0 })).revision).toBeGreaterThan(revision);

  // One machine returns with its old data, and one with none.
  rmSync(third.data, { recursive: true });
  for (const node of [second, third]) node.start();
  await until("the old member rests", 30_000, async () => {
    return (await second.status()).state === "removed" || undefined;
  });
  using channel = channelTo(second);
  await expect(channel.execute({ get: { path: lost.path } })).rejects.toThrow("has not joined");
  await typeBlock(gone, 1, run);
});

test("a leader whose disk fills up hands over, and catches up later", async (context) => {
  const section = "The disk of a member is full or hangs";
  await using scratch = new Scratch("leader-disk");
  using disk = smallDisk(scratch);
  if (disk === undefined) return context.skip("needs the permission to mount a tmpfs");
  const listen = `127.0.0.1:${await claimPorts("servers")}`;
  const settings = (name: string) => (name === "local-1" ? { metrics: { listen } } : {});
  await using cluster = await Cluster.start(scratch, 3, settings);
  await until("local-1 leads", 30_000, async () => {
    const leader = (await cluster.nodes[0]!.status()).leader;
    if (leader === "local-1") return true;
    using channel = channelTo(cluster.nodes.find(({ name }) => name === leader)!);
    await channel.transferLeadership({ node: "local-1" });
    return undefined;
  });
  const client = await cluster.client();
  const options = { directory: "/writes", clients: [client], paceMs: 20 };
  await using writes = await AcknowledgedWrites.start(options);
  const { bavail, bsize } = statfsSync(disk.path);
  const filler = join(disk.path, "other.log");
  writeFileSync(filler, Buffer.alloc(bavail * bsize - 5e6));
  const [filledMs, count] = [performance.now(), writes.count];
  await until("writes go on", 30_000, () => writes.count > count + 20 || undefined);
  const pauseMs = performance.now() - filledMs;
  printFigure("writes go on", `after ${(pauseMs / 1000).toFixed(1)} s`);

  expect(await typeBlock(section, 0, runner(cluster))).toMatchObject({ code: 0 });
  expect(await cluster.run(["status"])).toMatchObject({ code: 8 });
  const ready = await fetch(`http://${listen}/readyz`);
  expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining("its disk")]);
  const metrics = await (await fetch(`http://${listen}/metrics`)).text();
  expect(metrics).toContain('meridian_alarm{kind="disk-stalled"} 1');
  expect(metrics).toMatch(/^meridian_disk_sync_duration_seconds_count [1-9]/m);
  rmSync(filler);
  await typeBlock(section, 1, runner(cluster));
  await writes.stop();
  expect(await writes.broken(client)).toEqual({ missing: [], applied: [] });
});

test("a disk full of data refuses growth, and deleting frees it", async (context) => {
  const section = "The data fills the disks";
  await using scratch = new Scratch("data-disk");
  using disk = smallDisk(scratch);
  if (disk === undefined) return context.skip("needs the permission to mount a tmpfs");
  await using cluster = await Cluster.start(scratch, 1);
  const client = await cluster.client();
  const fill = async (): Promise<number> => {
    let count = 0;
    const writers = Array.from({ length: 16 }, async () => {
      const options = { sequential: true, parents: true, deadlineMs: 30_000 };
      for (; ; count += 1) await client.create("/old/n-", randomBytes(500_000), options);
    });
    const codes = await Promise.all(writers.map((each) => each.catch(({ code }) => code)));
    expect(new Set(codes)).toEqual(new Set(["QUOTA_EXCEEDED"]));
    return count;
  };
  const first = await fill();
  // Compaction frees the space that the log used in addition to the snapshot.
  await until("it stays full", 30_000, async () => (await fill()) === 0 || undefined);
  expect(await typeBlock(section, 0, runner(cluster))).toMatchObject({ code: 3 });
  await typeBlock(section, 1, runner(cluster));
  await until("as much fits again", 30_000, async () => {
    await client.delete("/old", { recursive: true }).catch(() => undefined);
    return (await fill()) > first / 2 || undefined;
  });
});

test("a tree that fills the heap is refused, and the node starts again", async () => {
  const section = "The tree fills the memory";
  await using scratch = new Scratch("heap");
  const port = await claimPorts("servers");
  const [zookeeper, etcd] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  const doors = { zookeeper: { listen: zookeeper }, etcd: { listen: etcd } };
  const environmentOf = () => ({ NODE_OPTIONS: "--max-old-space-size=64" });
  await using cluster = await Cluster.start(scratch, 1, { doors }, { environmentOf });
  const client = await cluster.client();
  await client.create("/old");
  let next = 0;
  const writers = Array.from({ length: 8 }, async () => {
    for (;;) {
      const paths = Array.from({ length: 500 }, () => `/old/${next++}`);
      await client.multi(
        paths.map((path) => ({ kind: "create", path, data: "x" })),
        { deadlineMs: 30_000 },
      );
    }
  });
  const codes = await Promise.all(writers.map((each) => each.catch(({ code }) => code)));
  expect(new Set(codes)).toEqual(new Set(["QUOTA_EXCEEDED"]));
  const put = await fetch(`http://${etcd}/v3/kv/put`, { method: "POST", body: '{"key":"YQ=="}' });
  expect(await put.text()).toContain("database space exceeded");
  using old = await ZookeeperFrames.open(zookeeper);
  const systemError = -1;
  expect(await old.ask(zookeeperRequest.create, "/a", "", 1, 31, "world", "anyone", 0)).toBe(
    systemError,
  );
  const [node] = cluster.nodes as [Server];
  await node.stop("SIGKILL");
  node.start();
  expect(await typeBlock(section, 0, runner(cluster))).toMatchObject({ code: 3 });
  await typeBlock(section, 1, runner(cluster));
  expect(node.output).not.toContain("FATAL");
});

test("a machine that is put back to a snapshot ends with cause and remedy", async () => {
  await using scratch = new Scratch("old-copy");
  await using cluster = await Cluster.start(scratch, 3);
  const { leader } = await cluster.nodes[0]!.status();
  const node = cluster.nodes.find(({ name }) => name !== leader)!;
  await node.stop();
  cpSync(node.data, `${node.data}.copy`, { recursive: true });
  node.start();
  const { stat } = await (await cluster.client()).create("/later");
  await until("the leader counts on it", 30_000, async () => {
    const { members } = await cluster.nodes.find(({ name }) => name === leader)!.status();
    return members.every(({ matchIndex }) => matchIndex >= stat.mzxid) || undefined;
  });
  await node.stop("SIGKILL");
  rmSync(node.data, { recursive: true });
  cpSync(`${node.data}.copy`, node.data, { recursive: true });
  const section = "A machine was put back to a snapshot";
  for (const _ of ["found", "remembered"]) {
    expect(await typeBlock(section, 0, runner(cluster, node))).toMatchObject({ code: 1 });
  }
});

test("data of a later release is left as it is", async () => {
  await using scratch = new Scratch("later-format");
  await using cluster = await Cluster.start(scratch, 1);
  const [node] = cluster.nodes as [Server];
  await node.stop();
  const file = join(node.data, "member.json");
  const own = readFileSync(file, "utf8");
  const line = own.split("\n")[0]!.replace('"format":2', '"format":3');
  writeFileSync(file, `${line}\ncrc32 ${crc32(line).toString(16).padStart(8, "0")}\n`);
  const section = "The data was written by a later release";
  expect(await typeBlock(section, 0, runner(cluster, node))).toMatchObject({ code: 1 });
  writeFileSync(file, own);
  node.start();
  await cluster.untilWritable();
});

function channelTo({ address }: Server) {
  const channel = openChannel(address);
  return Object.assign(channel, { [Symbol.dispose]: () => channel.close() });
}
