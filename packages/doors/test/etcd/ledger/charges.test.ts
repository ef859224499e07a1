import http2 from "node:http2";
import { connect } from "node:net";
import type { Resource } from "@meridian/transport";
import { expect, onTestFinished, test, vi } from "vitest";
import { RawClient } from "../support/client.ts";
import { openFarDoor } from "../support/far-door.ts";
import { openDoors } from "../support/live-door.ts";

const root = "/regions/us-west/etcd";
const refused = "etcdserver: too many requests";
const patience = { timeout: 30_000 };
const watchOf = (key: string) => ({ create_request: { key: btoa(key) } });

const kinds = ["its own", "a forwarding"];

/** A door whose node has 256 KiB of one pool. */
async function opened(kind: string, pool?: "memory" | "requests" | "output") {
  const live = await openDoors(1, root);
  onTestFinished(() => live.close());
  const far = kind === "its own" ? undefined : await openFarDoor(live.members, { root });
  onTestFinished(() => far?.close());
  const { address } = far ?? live.doors[0]!;
  const { ledger } = live.members[0]!.sessions.pipeline.admission;
  if (pool !== undefined) ledger.provide(pool, () => 256 * 1024);
  const client = new RawClient(address);
  onTestFinished(() => client.close());
  const use = (name: Resource) => ledger.uses().find(({ resource }) => resource === name);
  const emptied = () =>
    vi.waitFor(() => expect(ledger.uses().filter(({ size }) => size > 0)).toEqual([]), patience);
  return { address, client, ledger, use, emptied };
}

test.each(kinds)("a leak keeps its old watches, and can write, at %s door", async (kind) => {
  const { client, emptied } = await opened(kind, "memory");
  const stream = client.exchange("Watch/Watch");
  for (let count = 1; stream.messages.at(-1)?.["cancel_reason"] !== refused; count += 1) {
    stream.send(watchOf(`/${count}`.padEnd(5_000, "x")));
    await vi.waitFor(() => expect(stream.messages).toHaveLength(count), patience);
    expect(count).toBeLessThan(50);
  }
  const key = btoa("/1".padEnd(5_000, "x"));
  expect(await client.call("KV/Put", { key })).toMatchObject({ ok: true });
  await vi.waitFor(() => expect(stream.messages.at(-1)).toHaveProperty("events"), patience);
  client.close();
  await emptied();
});

test.each(kinds)("many watchers of a large value all get it, at %s door", async (kind) => {
  const { address, client, ledger, emptied } = await opened(kind);
  // That is less than a copy for each watcher.
  for (const pool of ["answers", "output"] as const) ledger.provide(pool, () => 2 * 1024 * 1024);
  const left = new AbortController();
  const request = { method: "POST", body: JSON.stringify(watchOf("/k")), signal: left.signal };
  const streams = Array.from({ length: 12 }, () => client.exchange("Watch/Watch"));
  for (const stream of streams) stream.send(watchOf("/k"));
  const bodies = await Promise.all(streams.map(() => fetch(`http://${address}/v3/watch`, request)));
  await vi.waitFor(() => expect(streams.flatMap((it) => it.messages)).toHaveLength(12), patience);
  const value = btoa("x".repeat(300_000));
  await client.call("KV/Put", { key: btoa("/k"), value });
  const found = bodies.map(async ({ body }) => {
    let text = "";
    for await (const chunk of body ?? [])
      if ((text += Buffer.from(chunk as Uint8Array).toString()).includes(value)) return true;
    return false;
  });
  expect(new Set(await Promise.all(found))).toEqual(new Set([true]));
  await vi.waitFor(() => expect(streams.flatMap((it) => it.messages)).toHaveLength(24), patience);
  left.abort();
  client.close();
  await emptied();
});

test.each(kinds)("watches yield to another store, at %s door", async (kind) => {
  const { client, ledger, use } = await opened(kind, "memory");
  const stream = client.exchange("Watch/Watch");
  for (let count = 0; count < 7; count += 1) stream.send(watchOf("/".padEnd(5_000, "x")));
  await vi.waitFor(() => expect(stream.messages).toHaveLength(7), patience);
  const other = ledger.hold(() => ({ store: "/other", caller: "host" }), "watches");
  const usedBytes = ledger.sizeOf("memory");
  ledger.provide("memory", () => usedBytes);
  expect(other.take(1_000)).toBe(true);
  await vi.waitFor(() => expect(stream.ending).toBe(refused), patience);
  other.release();
  await vi.waitFor(() => expect(use("watches")?.size).toBe(0), patience);
});

test.each(kinds)("a lock with too many waiters can be unlocked, at %s door", async (kind) => {
  const { client, use, emptied } = await opened(kind, "memory");
  const lock = () => client.call("v3lockpb.Lock/Lock", { name: btoa("/lock") });
  const first = await lock();
  const second = lock();
  const queue = { key: btoa("/lock/"), range_end: btoa("/lock0"), count_only: true };
  await vi.waitFor(async () => {
    expect(await client.call("KV/Range", queue)).toMatchObject({ message: { count: "2" } });
  }, patience);
  const waits = Array.from({ length: 40 }, () => lock().catch(() => undefined));
  expect(await Promise.race(waits)).toMatchObject({ text: refused });
  expect(use("waits")?.refused).toBeGreaterThan(0);
  const key = first.ok && first.message["key"];
  expect(await client.call("v3lockpb.Lock/Unlock", { key })).toMatchObject({ ok: true });
  expect(await second).toMatchObject({ ok: true });
  client.close();
  await emptied();
});

test.each(kinds)("stalled calls let a lease be revoked, at %s door", async (kind) => {
  const { client, emptied } = await opened(kind, "requests");
  await client.call("Lease/LeaseGrant", { ID: 7, TTL: 60 });
  const calls = Array.from({ length: 60 }, () => client.exchange("KV/Range"));
  await vi.waitFor(() => expect(calls.at(-1)?.ending).toBe(refused), patience);
  expect(await client.call("Lease/LeaseRevoke", { ID: 7 })).toMatchObject({ ok: true });
  client.close();
  await emptied();
});

test.each(kinds)("a call may be reset before its request, at %s door", async (kind) => {
  const { address, client, use, emptied } = await opened(kind);
  const session = http2.connect(`http://${address}`);
  const head = { ":method": "POST", "content-type": "application/grpc" };
  session.request({ ...head, ":path": "/etcdserverpb.KV/Range" }).on("error", () => undefined);
  await vi.waitFor(() => expect(use("requests")?.count).toBe(1), patience);
  session.destroy();
  client.close();
  await emptied();
});

test.each(kinds)("pipelined requests count until they close, at %s door", async (kind) => {
  const { address, use, emptied, client } = await opened(kind);
  const body = JSON.stringify(watchOf("/k"));
  const head = `POST /v3/watch HTTP/1.1\r\nhost: door\r\ncontent-length: ${body.length}\r\n\r\n`;
  const socket = connect({ host: "127.0.0.1", port: Number(address.split(":")[1]) });
  socket.write((head + body).repeat(2) + "GET /health HTTP/1.1\r\nhost: door\r\n\r\n".repeat(99));
  await vi.waitFor(() => expect(use("requests")?.count).toBe(99), patience);
  socket.destroy();
  client.close();
  await emptied();
});

test("a transaction may not compare or pair so many keys that the node stalls", async () => {
  const live = await openDoors(1, root);
  const client = new RawClient(live.doors[0]!.address);
  onTestFinished(() => (client.close(), live.close()));
  const each = <T>(count: number, make: (at: number) => T) =>
    Array.from({ length: count }, (_, at) => make(at));
  const nested = (name: string, kind: string) =>
    each(32, (outer) => {
      const success = each(60, (at) => ({ [kind]: { key: btoa(`/${name}/${outer}/${at}`) } }));
      return { request_txn: { success } };
    });
  const puts = nested("a", "request_put");
  expect(await client.call("KV/Txn", { success: puts })).toMatchObject({ ok: true });
  const compare = (count: number) => each(count, () => ({ key: btoa("/"), range_end: btoa("0") }));
  expect(await client.call("KV/Txn", { compare: compare(20) })).toMatchObject({ ok: true });
  const tooMany = { text: "etcdserver: too many operations in txn request" };
  expect(await client.call("KV/Txn", { compare: compare(128) })).toMatchObject(tooMany);
  const empty = { compare: each(200_000, () => ({})) };
  const tooLarge = { text: "etcdserver: request is too large" };
  expect(await client.call("KV/Txn", empty)).toMatchObject(tooLarge);
  const success = [...puts, ...nested("b", "request_delete_range")];
  expect(await client.call("KV/Txn", { success })).toMatchObject(tooMany);
});

test.each(kinds)("an ended stream that stays open holds no watch, at %s door", async (kind) => {
  const { address, use } = await opened(kind);
  const session = http2.connect(`http://${address}`);
  onTestFinished(() => session.destroy());
  const head = { ":method": "POST", "content-type": "application/grpc" };
  const stream = session.request({ ...head, ":path": "/etcdserverpb.Watch/Watch" }).resume();
  stream.write(Buffer.of(0, 0, 0, 0, 5, 10, 3, 10, 1, 97));
  await vi.waitFor(() => expect(use("watches")?.size).toBeGreaterThan(0), patience);
  // A message beyond the limit on size ends the stream.
  stream.write(Buffer.of(0, 127, 0, 0, 0));
  await vi.waitFor(() => expect(use("watches")).toBeUndefined(), patience);
});

test("a range or a lease with more keys than the heap can delete is refused", async () => {
  const budget = { heapBytes: Infinity, totalBytes: Infinity, commandBytes: 500 * 1024 };
  const live = await openDoors(1, root, undefined, {}, budget);
  const client = new RawClient(live.doors[0]!.address);
  onTestFinished(() => (client.close(), live.close()));
  const put = (part: number, lease: number) => {
    const keys = Array.from({ length: 100 }, (_, at) => btoa(`/${part}/${at}`));
    return client.call("KV/Txn", { success: keys.map((key) => ({ request_put: { key, lease } })) });
  };
  const remove = (key: string, end: string) =>
    client.call("KV/DeleteRange", { key: btoa(key), range_end: btoa(end) });
  await client.call("Lease/LeaseGrant", { ID: 7, TTL: 600 });
  const texts = [];
  for (const lease of [7, 7]) texts.push(JSON.stringify(await put(0, lease)));
  texts.push(JSON.stringify(await put(1, 7)));
  expect(texts.map((text) => text.includes("own 100 keys"))).toEqual([false, false, true]);
  for (const part of [1, 2, 3]) await put(part, 0);
  expect(JSON.stringify(await remove("/", "0"))).toContain("delete the range in parts");
  expect(await remove("/3/", "/30")).toMatchObject({ message: { deleted: "100" } });
});

test("transactions that compare many keys enter the log one at a time", async () => {
  const live = await openDoors(1, root);
  const client = new RawClient(live.doors[0]!.address);
  onTestFinished(() => (client.close(), live.close()));
  for (let part = 0; part < 10; part += 1) {
    const keys = Array.from({ length: 100 }, (_, at) => btoa(`/${part}/${at}`));
    await client.call("KV/Txn", { success: keys.map((key) => ({ request_put: { key } })) });
  }
  const [{ writes }, open] = [live.members[0]!.sessions.pipeline, { now: 0, most: 0 }];
  const propose = writes.propose.bind(writes);
  vi.spyOn(writes, "propose").mockImplementation((write, untilMs, done) => {
    open.most = Math.max(open.most, (open.now += 1));
    propose(write, untilMs, (outcome) => ((open.now -= 1), done(outcome)));
  });
  const compare = [{ key: btoa("/"), range_end: btoa("0"), target: "MOD", result: "GREATER" }];
  const txn = { compare, success: [{ request_put: { key: btoa("guarded") } }] };
  const answers = await Promise.all(Array.from({ length: 20 }, () => client.call("KV/Txn", txn)));
  expect([answers.every(({ ok }) => ok), open.most]).toEqual([true, 1]);
});

test("a connection that ends after an error of HTTP/2 is released", async () => {
  const { address, client, use, emptied } = await opened("its own");
  client.close();
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
  let received = "";
  socket.setEncoding("hex").on("data", (text: string) => (received += text));
  socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  socket.write("000000040000000000", "hex");
  await vi.waitFor(() => expect(use("sessions")?.size).toBeGreaterThan(0), patience);
  // Headers that cannot be decompressed get a GOAWAY.
  socket.write("000001010400000001ff", "hex");
  await vi.waitFor(() => expect(received).toContain("070000000000"), patience);
  socket.destroy();
  await emptied();
});
