import { execFileSync, spawnSync } from "node:child_process";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { connect as connectTcp, type Socket } from "node:net";
import { connect } from "@meridian/client";
import { expect, onTestFinished, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const openFiles = 256;
/** Number of connections to each further port. Together they exceed `openFiles`. */
const crowd = 150;
/** More data than fits in a memtable, so that the storage has to open files during the test. */
const [writes, writeBytes] = [150, 50_000];

const canLimit = spawnSync("prlimit", ["--version"]).status === 0;

test("a server with crowded ports raises an alarm, and goes on storing", async (context) => {
  context.skip(!canLimit, "needs prlimit, of util-linux");
  await using scratch = new Scratch("open-files");
  const base = await claimPorts("servers");
  const [etcd, zookeeper, metrics] = [0, 1, 2].map((at) => ({ listen: `127.0.0.1:${base + at}` }));
  await using cluster = await Cluster.start(scratch, 1, { doors: { etcd, zookeeper }, metrics });
  const server = cluster.nodes[0]!;
  const client = await cluster.client();
  await client.create("/regions/local/a", "");
  execFileSync("prlimit", ["--pid", String(server.pid), `--nofile=${openFiles}:${openFiles}`]);
  // The etcd door keeps HTTP/2 connections for good. They take all room, and more keep coming.
  const crowded: (Socket | ClientHttp2Session)[] = [];
  const leak = (): void => {
    crowded.push(connectHttp2(`http://127.0.0.1:${base}`).on("error", () => undefined));
  };
  for (let count = 0; count < openFiles; count += 1) leak();
  const leaking = setInterval(leak, 250);
  const release = (): void => {
    clearInterval(leaking);
    for (const each of crowded) each.destroy();
  };
  onTestFinished(release);

  const alarms = async () => (await server.status()).alarms.map(({ kind }) => kind).join();
  await until("the alarms", 10_000, async () => {
    const raised = await alarms();
    // The second alarm names the door that has the connections.
    if (raised !== "connections-full,store-limited") throw new Error(`raised: ${raised}`);
    return true;
  });
  const others = [base + 1, base + 2, Number(server.address.split(":")[1])];
  const silent = others.flatMap((port) => Array.from({ length: crowd }, () => leaked(port)));
  crowded.push(...silent);
  // The other ports get their share of the room from the etcd door.
  await until("silent callers are turned away", 30_000, () => {
    return silent.filter(({ closed }) => !closed).length < openFiles / 3 || undefined;
  });
  const text = "local-1 has no headroom for connections";
  expect(server.output).toContain(text);
  const page = await (await fetch(`http://127.0.0.1:${base + 2}/metrics`)).text();
  expect(page).toMatch(/^meridian_alarm\{.*kind="connections-full".*\} 1$/m);
  expect(page).toMatch(/^meridian_port_connections_refused_total\S* [1-9]/m);
  for (let write = 0; write < writes; write += 1) {
    await client.set("/regions/local/a", String(write).padEnd(writeBytes));
  }
  const { stdout, stderr } = await cluster.run(["status"]);
  expect(stdout + stderr).toContain(text);
  expect((await cluster.run(["events"])).stdout).toContain(text);

  release();
  await until("the alarm ends", 60_000, async () => (await alarms()) === "" || undefined);
  await using late = await connect({ endpoints: [server.address], region: "local" });
  const { data } = await late.get("/regions/local/a", { consistency: "strict" });
  expect(Buffer.from(data).toString().trim()).toBe(String(writes - 1));
});

function leaked(port: number): Socket {
  return connectTcp(port, "127.0.0.1")
    .on("error", () => undefined)
    .resume();
}
