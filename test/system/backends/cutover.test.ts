/** Tests `meridian migrate cutover`: lock holders, fencing numbers, and backends as sources. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { pythonWith, succeeds } from "../support/installed.ts";
import { meridian } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { base64, callEtcd, startEtcd } from "./real-etcd.ts";

const hasEtcd = succeeds("etcd", "--version");
const atOnce = ["--yes", "--quiet", "0s"];

/** Starts a single-node region with a door. */
async function startRegion(scratch: Scratch, system: "etcd" | "zookeeper", backend?: string) {
  const door = `127.0.0.1:${await claimPorts("servers")}`;
  const settings = {
    doors: { [system]: { listen: door } },
    ...(backend && { backend: { address: backend } }),
  };
  const cluster = await Cluster.start(scratch, 1, settings);
  const run = (...args: readonly string[]) => cluster.run(args);
  const json = async (...args: readonly string[]): Promise<unknown> => {
    return JSON.parse((await run(...args, "-o", "json")).stdout);
  };
  return { door, cluster, run, json, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
}

/** Puts a key through etcd or a door, and returns its revision. */
async function put(address: string, key: string, lease = 0, text = "1"): Promise<number> {
  const answer = await callEtcd(address, "kv/put", {
    key: base64(key),
    value: base64(text),
    lease,
  });
  return Number((answer as { header: { revision: string } }).header.revision);
}

/** Starts an etcd with two keys and a lock, at a revision ahead of a new region's index. */
async function usedEtcd(scratch: Scratch) {
  const address = await startEtcd(scratch);
  for (let count = 0; count < 200; count += 1) await put(address, `/app/${count % 2}`);
  await callEtcd(address, "lease/grant", { TTL: 600, ID: 7 });
  return { address, source: `etcd://${address}`, token: await put(address, "/app/lock", 7) };
}

test("a lease stops a cutover until it is abandoned, and is fenced then", async (context) => {
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("cutover");
  const { source, token } = await usedEtcd(scratch);
  await using region = await startRegion(scratch, "etcd");
  const refused = await region.run("migrate", "cutover", source, ...atOnce);
  expect(refused.code).toBe(5);
  expect(refused.stderr).toMatch(
    /the cutover was not performed: .*\/app\/lock; .*--abandon-sessions/,
  );
  const over = await region.json("migrate", "cutover", source, ...atOnce, "--abandon-sessions");
  expect(over).toMatchObject({ nodes: 2, abandoned: 1, doors: [region.door] });
  const omissions = [
    { kind: "ephemeral", paths: ["/regions/local/etcd/app/lock"] },
    { kind: "users" },
  ];
  expect(over).toMatchObject({ omissions });
  expect(await put(region.door, "/app/lock")).toBeGreaterThan(token);
});

/** A way to a server that can stop passing data, as a hanging server does. */
async function relayTo(address: string) {
  const [host = "", port] = address.split(":");
  const sockets: Socket[] = [];
  let isHanging = false;
  const server = createServer((near) => {
    const far = connect(Number(port), host);
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.push(from.on("error", () => to.destroy()));
      from.on("data", (bytes) => isHanging || to.write(bytes));
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    source: `etcd://127.0.0.1:${(server.address() as AddressInfo).port}`,
    hang: () => void (isHanging = true),
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

test("a cutover ends at its timeout, and says which side has the data", async (context) => {
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("cutover-timeout");
  const address = await startEtcd(scratch);
  await put(address, "/app/beat");
  await using region = await startRegion(scratch, "etcd");
  using relay = await relayTo(address);
  const args = ["migrate", "cutover", relay.source, "--yes", "--quiet", "1h", "--timeout", "4s"];
  const stays = `; this command has not cut over, so clients stay with ${relay.source}`;

  await using busy = new RunningCommand(args, region.cluster.environment);
  await until("the error", 60_000, async () => {
    await put(address, "/app/beat", 0, String(Date.now()));
    return busy.stderr.includes("[DEADLINE]") || undefined;
  });
  expect(await busy.ended).toBe(3);
  expect(busy.stderr).toContain(`/app/beat: stop its writers${stays}`);

  await using following = new RunningCommand(args, region.cluster.environment);
  await until("the omissions", 60_000, () => following.stderr.includes("not moved") || undefined);
  relay.hang();
  expect(await following.ended).toBe(3);
  expect(following.stderr).toContain(`no response for 4.0s${stays}`);
  const error = { code: "DEADLINE", state: "not-cut-over" };
  expect(await region.json(...args)).toMatchObject({ error });
  expect((await region.run("migrate", "status")).stdout).not.toContain("cut over");
});

test("plan, import and cutover say first what does not fit, or is extra", async (context) => {
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("cutover-misfits");
  const address = await startEtcd(scratch);
  for (let at = 0; at < 20; at += 1) await put(address, `/app/${at}`);
  await using region = await startRegion(scratch, "etcd");
  const [source, to] = [`etcd://${address}`, "/regions/local/etcd"];
  const planUnder = async (bytes: string) => {
    expect((await region.run("quota", "set", to, "--bytes", bytes)).code).toBe(0);
    return await region.json("migrate", "plan", source);
  };
  // The values alone have 20 bytes, but a quota counts paths too.
  const full = { path: to, reason: expect.stringContaining("its quota has space for") };
  expect(await planUnder("600")).toMatchObject({ misfits: [full] });
  expect(await planUnder("1200")).toMatchObject({ misfits: [] });

  await put(region.door, "/stray");
  const cutover = await region.run("migrate", "cutover", source, ...atOnce);
  const stray = expect.stringContaining(`only the target has, and keeps, 1 znode: ${to}/stray`);
  expect([cutover.code, cutover.stderr]).toEqual([0, stray]);

  await put(address, `/${"k".repeat(70_000)}`);
  const { code, stderr } = await region.run("import", source, "/regions/local/other");
  expect([code, stderr]).toEqual([8, expect.stringMatching(/over the limits at 1 znode: .*k…/)]);
});

test("a cutover to a store whose nodes are silent does not blame its name", async () => {
  await using scratch = new Scratch("cutover-silent");
  await using cluster = await Cluster.start(scratch, 3);
  const args = ["migrate", "cutover", "etcd://127.0.0.1:1", "--store", "s", "--yes", "-o", "json"];
  const errorOf = async () => JSON.parse((await cluster.run(args)).stdout) as unknown;
  expect(await errorOf()).toMatchObject({ error: { message: expect.stringContaining("door;") } });
  await cluster.nodes[2]?.stop();
  const message = expect.stringContaining("no response from local-3");
  expect(await errorOf()).toMatchObject({ error: { message, state: "not-cut-over" } });
});

test("without the role admin a cutover is refused before its first write", async (context) => {
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("cutover-client");
  const { source } = await usedEtcd(scratch);
  const dir = join(scratch.path, "certs");
  const node = ["local-1", "--role", "node", "--region", "local", "--host", "127.0.0.1"];
  for (const args of [["init"], ["issue", ...node], ["issue", "app"]]) {
    await meridian(["certs", ...args, "--dir", dir]);
  }
  const filesOf = (name: string) => {
    const [certificate, key] = [join(dir, `${name}.pem`), join(dir, `${name}.key`)];
    return { authority: join(dir, "ca.pem"), certificate, key };
  };
  const files = filesOf("app");
  const tls = {
    authority: readFileSync(files.authority),
    certificate: readFileSync(files.certificate),
    key: readFileSync(files.key),
  };
  await using cluster = await Cluster.start(scratch, 1, { tls: filesOf("local-1") }, { tls });
  const environment = { MERIDIAN_CONTEXTS: join(dir, "contexts.json") };
  const shown = Object.entries(files).flatMap(([name, file]) => [`--${name}`, file]);
  const place = ["--endpoints", cluster.nodes[0]?.address ?? "", "--region", "local"];
  await meridian(["context", "add", "app", ...place, ...shown], { environment });
  const args = ["migrate", "cutover", source, ...atOnce, "--abandon-sessions"];
  const refusal = expect.stringMatching(/admin, or add --accept-lower-revisions/);
  expect(await meridian(args, { environment })).toMatchObject({ code: 6, stderr: refusal });
  expect(await meridian(["get", "/regions/local/etcd"], { environment })).toMatchObject({
    code: 4,
  });
  const over = await meridian([...args, "--accept-lower-revisions"], { environment });
  expect(over).toMatchObject({ code: 0, stdout: expect.stringContaining("has all 2 znodes") });
  expect(over.stderr).toContain("users and roles are not moved");
});

test("a cutover waits for a session, and kazoo goes on above its zxid", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper");
  await using scratch = new Scratch("cutover-zookeeper");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  await using region = await startRegion(scratch, "zookeeper");
  const script = join(import.meta.dirname, "scripts/zookeeper-mover.py");
  const mover = spawn(python, [script, server.address, region.door]);
  context.onTestFinished(() => void mover.kill());
  const lines = createInterface({ input: mover.stdout })[Symbol.asyncIterator]();
  await lines.next();
  const args = ["migrate", "cutover", `zookeeper://${server.address}/app`, ...atOnce];
  await using cutover = new RunningCommand(args, region.cluster.environment);
  await until("the wait", 30_000, () => cutover.stderr.includes("still in use") || undefined);
  mover.stdin.write("\n");
  await lines.next();
  expect(await cutover.ended).toBe(0);
  mover.stdin.write("\n");
  const told: unknown = JSON.parse(String((await lines.next()).value));
  expect(told).toEqual({ isBack: true, isOldKept: true, isAbove: true });
});

test("a source that is a backend is never copied, and is handed over", async (context) => {
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server");
  await using scratch = new Scratch("cutover-backend");
  const { address, source } = await usedEtcd(scratch);
  await using region = await startRegion(scratch, "etcd", source);
  const { run, json, door } = region;
  const [to, args] = ["/regions/local/etcd", ["migrate", "follow", source, "-o", "json"]];
  await using follower = new RunningCommand(args, region.cluster.environment);
  const [copied = ""] = await follower.untilLines(1);
  expect(JSON.parse(copied)).toMatchObject({ event: "copied", to, nodes: 2, authority: source });
  expect((await run("import", source)).stdout).toMatch(/^nothing to copy/);
  expect(await run("import", `${source}/app/`)).toMatchObject({ code: 2 });
  const planned = { nodes: 2, ofSessions: 1, misfits: [], memory: { neededBytes: 0 } };
  expect(await json("migrate", "plan", source)).toMatchObject(planned);
  expect(await json("migrate", "verify", source)).toMatchObject({ nodes: 2, differences: [] });
  const moves = (state: string) => ({ moves: [{ to, from: source, state }] });
  expect(await json("migrate", "status")).toMatchObject(moves("followed"));

  const refused = await run("migrate", "cutover", source, ...atOnce);
  expect(refused).toMatchObject({ code: 5, stderr: expect.stringContaining("/app/lock") });
  expect(refused.stderr.match(/\[[A-Z_]+\]/gu)).toEqual(["[CONFLICT]"]);
  await callEtcd(address, "lease/revoke", { ID: 7 });
  const last = await put(address, "/app/0");
  const over = await json("migrate", "cutover", source, ...atOnce);
  expect(over).toMatchObject({ from: source, to, nodes: 2, doors: [door] });
  expect(await put(door, "/app/lock")).toBeGreaterThan(last);
  expect(await json("migrate", "status")).toMatchObject(moves("cut over"));
  expect(await run("get", `${to}/%migration`)).toMatchObject({ code: 4 });
  follower.signal("SIGINT");
  expect(await follower.ended).toBe(0);
});

test("a ZooKeeper backend is verified and handed over", async (context) => {
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper");
  await using scratch = new Scratch("cutover-zookeeper-backend");
  await using server = await ZookeeperServer.start(scratch, { isDurable: false });
  const source = `zookeeper://${server.address}/app`;
  await using region = await startRegion(scratch, "zookeeper", source);
  const { run, json } = region;
  const to = "/regions/local/app";
  expect(await run("create", `${to}/a/b`, "1", "--parents")).toMatchObject({ code: 0 });
  expect(await json("migrate", "verify", source)).toMatchObject({ to, nodes: 3, differences: [] });
  const over = await json("migrate", "cutover", source, ...atOnce);
  expect(over).toMatchObject({ to, nodes: 3, doors: [`${region.door}/app`] });
});
