/** Recipes beside quotas, operators and the end of their client, at one real node. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect as dial } from "node:net";

import type { Meridian } from "@meridian/client";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { root, untilEnd } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

let scratch: Scratch;
let cluster: Cluster;
let client: Meridian;
let count = 0;
const fresh = (): string => `/regions/local/edge-${(count += 1)}`;
const strict = { consistency: "strict" } as const;

beforeAll(async () => {
  scratch = new Scratch("recipe-edges");
  cluster = await Cluster.start(scratch, 1);
  client = await cluster.client();
});

afterAll(async () => {
  for (const part of [cluster, scratch]) await part[Symbol.asyncDispose]();
});

test("a permit that an operator has deleted neither guards nor releases its slot", async () => {
  const pool = client.semaphore(fresh(), 1);
  const former = await pool.acquire();
  await client.delete(former.path);
  await using present = await pool.acquire();
  await expect(client.multi([former.check])).rejects.toMatchObject({ code: "NO_NODE" });
  await former.release();
  await client.multi([present.check]);
});

test("an item whose claim is deleted is lost, and cannot be acknowledged", async () => {
  const queue = client.queue(fresh());
  await queue.offer("job");
  const former = await queue.take();
  await client.delete(`${former.path}/claim`);
  const present = await queue.take();
  await expect(former.ack()).rejects.toMatchObject({ code: "SESSION_EXPIRED" });
  expect([former.lost.aborted, former.isHeld]).toEqual([true, false]);
  await Promise.all([present.ack(), present.ack()]);
  expect([await queue.size(), present.lost.aborted]).toEqual([0, false]);
});

test("a counter that was deleted does not go on from its former value", async () => {
  const path = fresh();
  await using other = client.sibling();
  await client.counter(path).add(100);
  await client.delete(path);
  await other.counter(path).add(1);
  expect(await client.counter(path).add(1)).toBe(2);
});

test("consumers wait, read the clock and take at a quota that is full", async () => {
  const path = fresh();
  await using producer = client.sibling();
  await producer.delayQueue(path).offer("job", { dueAtMs: Date.now() + 3_000 });
  expect((await cluster.run(["quota", "set", path, "--nodes", "1"])).code).toBe(0);
  await (await client.delayQueue(path).take({ deadlineMs: 20_000 })).ack();
  expect(await client.delayQueue(path).tryTake()).toBeUndefined();
});

test("a member outlasts a refused update, and returns when its quota has room", async () => {
  const path = fresh();
  await using own = await client.membership(path).join({ name: "a", data: "small" });
  const texts = async () => (await client.membership(path).members(strict)).map((it) => it.text);
  await cluster.run(["quota", "set", path, "--bytes", "500"]);
  await expect(own.setData("x".repeat(500))).rejects.toMatchObject({ code: "QUOTA_EXCEEDED" });
  await expect(own.setData("x".repeat(2 << 20))).rejects.toMatchObject({ code: "TOO_LARGE" });
  expect([own.isPresent, await texts()]).toEqual([true, ["small"]]);
  await own.setData("next");
  await cluster.run(["quota", "set", path, "--nodes", "1"]);
  await client.delete(own.path);
  await cluster.run(["quota", "rm", path]);
  await expect.poll(texts, { timeout: 10_000 }).toEqual(["next"]);
});

test("an instance has neither refused nor reused metadata", async () => {
  const [discovery, metadata] = [client.discovery(fresh()), { build: "1" }];
  await using own = await discovery.register({ service: "web", address: "a", port: 1, metadata });
  metadata.build = "2";
  const large = own.update({ metadata: { build: "x".repeat(2 << 20) } });
  await expect(large).rejects.toMatchObject({ code: "TOO_LARGE" });
  await own.report("down");
  const stored: unknown = JSON.parse((await client.get(own.path, strict)).text);
  expect(stored).toMatchObject({ health: "down", metadata: { build: "1" } });
});

test("an instance reports a failure at a full quota", async () => {
  const discovery = client.discovery(fresh());
  await using own = await discovery.register({ service: "web", address: "a", port: 1 });
  await cluster.run(["quota", "set", discovery.path, "--bytes", "1"]);
  await own.report("degraded");
  expect((await client.get(own.path, strict)).text).toContain("degraded");
});

test("what was released without permission is deleted once that returns", async () => {
  const path = fresh();
  const member = await client.membership(`${path}/team`).join({ name: "a" });
  const lock = await client.lock(`${path}/lock`).acquire();
  await cluster.run(["access", "grant", "anyone", "/meridian", "--verbs", "all"]);
  try {
    if (!lock.lost.aborted) await once(lock.lost, "abort");
    await lock.release();
    expect(lock.releaseError).toMatchObject({ code: "PERMISSION_DENIED" });
  } finally {
    await cluster.run(["delete", "/meridian/access"]);
  }
  await (await client.lock(`${path}/lock`).acquire({ deadlineMs: 20_000 })).release();
  await member.setData("back");
  await member.leave();
});

test("a visit does not wait for the arrivals of a barrier that was made again", async () => {
  const barrier = client.doubleBarrier(fresh(), 2);
  const visits = await Promise.all([barrier.enter(), barrier.enter()]);
  await client.delete(barrier.path, { recursive: true });
  const later = barrier.enter();
  await expect.poll(async () => (await client.exists(barrier.path)).exists).toBe(true);
  await Promise.all(visits.map((visit) => visit.leave({ deadlineMs: 5_000 })));
  await Promise.all((await Promise.all([later, barrier.enter()])).map((it) => it.leave()));
});

test("a closed producer leaves no record", async () => {
  const [path, producer] = [fresh(), client.sibling()];
  await producer.queue(path).offer("job");
  expect((await client.children(`${path}/writers`, strict)).names).toHaveLength(1);
  await producer.close();
  expect((await client.children(`${path}/writers`, strict)).names).toEqual([]);
});

test("a double barrier's waiter arrives again when the barrier is deleted", async () => {
  const barrier = client.doubleBarrier(fresh(), 2);
  const first = barrier.enter({ deadlineMs: 20_000 });
  await expect.poll(async () => (await client.exists(barrier.path)).exists).toBe(true);
  await client.delete(barrier.path, { recursive: true });
  const visits = await Promise.all([first, barrier.enter({ deadlineMs: 20_000 })]);
  for (const { path } of visits) expect((await client.exists(path, strict)).exists).toBe(true);
  await Promise.all(visits.map((visit) => visit.leave()));
});

test("a map that was written by hand, or holds a single field, is edited whole", async () => {
  const map = client.replicatedMap(fresh());
  await client.create(map.path, '{ "\\u0061": 1, "b": 2 }');
  expect(await map.get("a")).toBe(1);
  await map.set("a", 3);
  await map.delete("b");
  await map.set("a", 4);
  expect((await client.get(map.path)).text).toBe('{"a":4}');
});

test("a write keeps the bytes and the value that it was given", async () => {
  const [path, bytes, value] = [fresh(), Buffer.from("one"), { size: 1 }];
  const writes = [client.create(path, bytes), client.replicatedMap(`${path}-map`).set("a", value)];
  bytes.fill("x");
  value.size = 2;
  await Promise.all(writes);
  expect((await client.get(path)).text).toBe("one");
  expect(await client.replicatedMap(`${path}-map`).get("a")).toEqual({ size: 1 });
});

test("a process ends after close(), although one endpoint drops every packet", async () => {
  const port = await claimPorts("servers");
  // A listener that never accepts drops further packets once its backlog is full.
  const deaf = `const at = { port: ${port}, host: "127.0.0.1", backlog: 1 };
    require("net").createServer().listen(at, () => {
      require("fs").writeSync(1, "listening");
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    })`;
  const listener = spawn(process.execPath, ["-e", deaf]);
  onTestFinished(() => void listener.kill("SIGKILL"));
  await once(listener.stdout, "data");
  const fillers = Array.from({ length: 4 }, () => dial(port, "127.0.0.1").on("error", () => {}));
  onTestFinished(() => fillers.forEach((socket) => socket.destroy()));
  const program = `import { connect } from "@meridian/client";
    const endpoints = ["127.0.0.1:${port}", "${cluster.nodes[0]?.address}"];
    await (await connect({ endpoints, region: "local" })).close();`;
  const args = ["--input-type=module", "-e", program];
  const child = spawn(process.execPath, args, { cwd: root, timeout: 30_000 });
  expect(await untilEnd(child)).toMatchObject({ code: 0, stderr: "" });
  expect(fillers.some(({ connecting }) => connecting)).toBe(true);
});
