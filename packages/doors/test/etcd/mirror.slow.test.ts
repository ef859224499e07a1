/** A door in a region that mirrors its strict root. Each answer is compared with the owner's. */
import { setTimeout as pause } from "node:timers/promises";
import { randomOf } from "@meridian/replica/harness";
import { expect, onTestFinished, test, vi } from "vitest";
import { EtcdService } from "../../src/etcd/service.ts";
import { eventually, livePlatform } from "../support/live-platform.ts";
import { raiseRevisions } from "../support/raised-revisions.ts";
import { type Exchange, RawClient } from "./support/client.ts";
import { openFarDoor } from "./support/far-door.ts";

const root = "/global/etcd";
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const all = { key: base64("/"), range_end: base64("0") };

async function started() {
  const platform = await livePlatform();
  const [global, us] = [platform.group("global"), platform.group("us")];
  const mirror = us.members[0]!;
  const owner = new RawClient(await platform.etcdDoor("global", root));
  // This key is older than the door.
  await owner.call("KV/Put", { key: base64("/first"), value: base64("v") });
  await eventually(() => mirror.tree.stat(`${root}/first`));
  const door = await openFarDoor(global.members, { root, mirror });
  const near = new RawClient(door.address);
  onTestFinished(async () => {
    for (const client of [near, owner]) client.close();
    await door.close();
  });
  const call = async (client: RawClient, name: string, request: object, token?: string) => {
    const answer = await client.call(name, request, token);
    if (!answer.ok) throw new Error(answer.text);
    return answer.message as { header: Record<string, string>; kvs?: object[]; ID?: string };
  };
  const put = async (client: RawClient, key: string, more: object = {}): Promise<number> => {
    const request = { key: base64(key), value: base64("v"), ...more };
    return Number((await call(client, "KV/Put", request)).header["revision"]);
  };
  /** Whether a serializable read is answered without a frame from the owner. */
  const isLocal = async (): Promise<boolean> => {
    const before = door.received.bytes;
    await call(near, "KV/Range", { ...all, serializable: true });
    return door.received.bytes === before;
  };
  const watch = async (client: RawClient, more: object = {}): Promise<Exchange> => {
    const stream = client.exchange("Watch/Watch");
    stream.send({ create_request: { ...all, prev_kv: true, ...more } });
    await eventually(() => stream.messages.length > 0);
    return stream;
  };
  const link = (fault: object): void => platform.scene.link(us.names, global.names, fault);
  const atOwner = (): number => door.hosts[0]!.watchCount;
  await eventually(() => global.leader?.tree.stat(`${root}/%!members/eu-1`));
  await eventually(isLocal);
  return { platform, global, door, near, owner, call, put, isLocal, watch, link, atOwner };
}

const eventsOf = ({ messages }: Exchange): unknown[] =>
  messages.flatMap(({ events = [] }) => events as unknown[]);

test("reads and events have the owner's revisions, through jumps and compactions", async () => {
  const { global, near, owner, call, put, isLocal, watch, link, atOwner } = await started();
  const [seen, expected] = [await watch(near), await watch(owner)];
  const random = randomOf(1);
  const key = (): string => `/k${Math.floor(random() * 6)}`;
  link({ delayMs: 5 });
  for (let round = 1; round <= 12; round += 1) {
    if (round % 4 === 0) await raiseRevisions(global.leader!, 2 ** (20 + round));
    const { ID } = await call(owner, "Lease/LeaseGrant", { TTL: 600 });
    await Promise.all([
      put(owner, key()),
      put(owner, key(), { lease: ID }),
      call(owner, "KV/DeleteRange", { key: base64(key()), range_end: base64("/k3") }),
    ]);
    if (round % 2 === 0) await call(owner, "Lease/LeaseRevoke", { ID });
    await eventually(() => eventsOf(seen).length >= eventsOf(expected).length);
    const revision = await put(near, key());
    if (round % 3 === 0) await call(near, "KV/Compact", { revision });
    const here = await call(near, "KV/Range", { ...all, serializable: true });
    const there = await call(owner, "KV/Range", all);
    expect(here).toEqual({ ...there, header: { ...there.header, member_id: expect.any(String) } });
    const txn = {
      compare: [{ key: base64("/first"), target: "VERSION", version: 1 }],
      success: [{ request_range: { ...all, serializable: true } }],
    };
    expect(await call(near, "KV/Txn", txn)).toMatchObject({
      responses: [{ response_range: { kvs: there.kvs } }],
    });
    expect(await isLocal()).toBe(true);
  }
  await eventually(() => eventsOf(seen).length >= eventsOf(expected).length);
  expect([eventsOf(seen), atOwner()]).toEqual([eventsOf(expected), 0]);
});

test("a watch from a revision replays at the mirror, or where the history is", async () => {
  const { near, owner, call, put, watch, link, atOwner } = await started();
  link({ delayMs: 20 });
  const revisions = await Promise.all(["/a", "/b", "/c", "/d"].map((key) => put(near, key)));
  const [, second, third] = revisions.toSorted((a, b) => a - b);
  const replayed = async (start_revision: number | undefined, count: number): Promise<void> => {
    const streams = [await watch(near, { start_revision }), await watch(owner, { start_revision })];
    await eventually(() => streams.every((stream) => eventsOf(stream).length >= count));
    expect(eventsOf(streams[0]!)).toEqual(eventsOf(streams[1]!));
  };
  await replayed(second, 3);
  expect(atOwner()).toBe(0);
  await replayed(1, 5);
  await call(near, "KV/Compact", { revision: third });
  const late = await watch(near, { start_revision: second });
  await eventually(() => late.messages.length > 1);
  expect(late.messages.slice(1)).toMatchObject([{ compact_revision: String(third) }]);
});

test("a stream that leaves the mirror keeps the order of its requests", async () => {
  const { near, watch } = await started();
  const stream = await watch(near, { watch_id: 5 });
  stream.send({ create_request: { ...all, watch_id: 5 } });
  stream.send({ cancel_request: { watch_id: 5 } });
  await eventually(() => stream.messages.length === 3);
  expect(stream.messages.slice(1)).toMatchObject([
    { cancel_reason: expect.stringContaining("duplicate") },
    { watch_id: "5", canceled: true },
  ]);
});

test("progress covers the client's own write, and no event follows below it", async () => {
  const { near, put, watch, link } = await started();
  const stream = await watch(near);
  link({ delayMs: 50 });
  const revision = await put(near, "/a");
  stream.send({ progress_request: {} });
  await eventually(() => stream.messages.length === 3);
  expect(stream.messages.slice(1)).toMatchObject([
    { events: [{ kv: { mod_revision: String(revision) } }] },
    { watch_id: "-1", header: { revision: String(revision) } },
  ]);
});

test("a mirror that is cut off hands its reads and watches to the owner", async () => {
  const { near, owner, call, put, isLocal, watch, link, atOwner } = await started();
  const [seen, expected] = [await watch(near), await watch(owner)];
  await put(near, "/a");
  link({ cut: true });
  await put(near, "/b");
  expect((await call(near, "KV/Range", { ...all, serializable: true })).kvs).toHaveLength(3);
  await eventually(() => eventsOf(seen).length >= 2);
  expect([eventsOf(seen), atOwner(), seen.ending]).toEqual([eventsOf(expected), 1, undefined]);
  link({ cut: false });
  await eventually(isLocal);
});

test("a region that reaches no member still answers serializable reads", async () => {
  const { door, near, call, link, watch } = await started();
  const stream = await watch(near);
  door.time.aheadMs = 60_000;
  link({ cut: true });
  await Promise.all(door.servers.map((server) => server.close()));
  const strict = new RawClient(door.address, { hasleader: "true" });
  onTestFinished(() => strict.close());
  const read = { ...all, serializable: true };
  await eventually(async () => !(await strict.call("KV/Range", read)).ok);
  expect((await call(near, "KV/Range", read)).kvs).toHaveLength(1);
  // The wait for a member begins when the mirror gives the stream up.
  await pause(1_000);
  expect(stream.ending).toBeUndefined();
});

test("a lease whose id no session can have keeps it", async () => {
  const { near, call, put, watch } = await started();
  const stream = await watch(near);
  const lease = "7587861234567890123";
  await call(near, "Lease/LeaseGrant", { ID: lease, TTL: 600 });
  await put(near, "/a", { lease });
  const { kvs } = await call(near, "KV/Range", { key: base64("/a"), serializable: true });
  await eventually(() => eventsOf(stream).length > 0);
  expect([kvs, eventsOf(stream)]).toMatchObject([[{ lease }], [{ kv: { lease } }]]);
});

test("a permission counts at the mirror as soon as it is granted or revoked", async () => {
  const { near, call, watch, link } = await started();
  for (const name of ["root", "ann"]) await call(near, "Auth/UserAdd", { name, password: "pw" });
  await call(near, "Auth/RoleAdd", { name: "reader" });
  await call(near, "Auth/RoleGrantPermission", { name: "reader", perm: all });
  await call(near, "Auth/UserGrantRole", { user: "root", role: "root" });
  const early = await watch(near);
  await call(near, "Auth/AuthEnable", {});
  const tokenOf = async (name: string): Promise<string> => {
    const answer = await call(near, "Auth/Authenticate", { name, password: "pw" });
    return String((answer as { token?: string }).token);
  };
  const [admin, ann] = [await tokenOf("root"), await tokenOf("ann")];
  const read = () => near.call("KV/Range", { ...all, serializable: true }, ann);
  link({ delayMs: 50 });
  await call(near, "Auth/UserGrantRole", { user: "ann", role: "reader" }, admin);
  expect(await read()).toMatchObject({ ok: true });
  await call(near, "Auth/UserRevokeRole", { name: "ann", role: "reader" }, admin);
  expect(await read()).toMatchObject({ text: "etcdserver: permission denied" });
  await eventually(() => early.ending !== undefined);
});

test("a thousand watchers add nothing to the link", async () => {
  const { door, near, owner, put } = await started();
  const before = door.received.bytes;
  const streams = Array.from({ length: 50 }, () => near.exchange("Watch/Watch"));
  for (let count = 0; count < 20; count += 1)
    for (const stream of streams) stream.send({ create_request: all });
  await eventually(() => streams.every(({ messages }) => messages.length === 20));
  await put(owner, "/a");
  await eventually(() => streams.every((stream) => eventsOf(stream).length === 20));
  expect(door.received.bytes).toBe(before);
});

test("keys in a zone that was created at another home are refused", async () => {
  const { platform, near, watch } = await started();
  await platform.setZones({ prefix: `${root}/own`, consistency: "regional", home: "us" });
  const key = base64("/own/k");
  const text = expect.stringContaining("does not store zone");
  const answers = [
    near.call("KV/Put", { key }),
    near.call("KV/Range", { ...all, serializable: true }),
  ];
  expect(await Promise.all(answers)).toMatchObject([{ text }, { text }]);
  expect((await watch(near)).messages).toMatchObject([{ cancel_reason: text }]);
});

test("with local strict reads, the owner waits for no revision of another zone", async () => {
  const { platform, near, put, isLocal } = await started();
  await platform.setZones({ prefix: root, consistency: "strict", strictReads: "local" });
  await put(near, "/a");
  const other = new RawClient(await platform.etcdDoor("global", "/global/other"));
  await put(other, "/b").finally(() => other.close());
  await eventually(() => platform.tree("us").stat("/global/other/b"));
  await eventually(isLocal);
  using reach = vi.spyOn(EtcdService.prototype, "reach");
  await put(near, "/a");
  expect(reach).not.toHaveBeenCalled();
});

test("linearizable reads are local although the zone has another beside the root", async () => {
  const { platform, door, near, owner, call, put } = await started();
  const flags = { prefix: "/global/flags", consistency: "strict" };
  await platform.setZones({ ...flags, prefix: "/global", strictReads: "local" }, flags);
  const above = new RawClient(await platform.etcdDoor("global", "/global"));
  onTestFinished(() => above.close());
  await eventually(() => platform.tree("global").ranges.lastWriteAt(root));
  const revision = await put(owner, "/a");
  // The revisions of a root with both zones count the writes of both.
  expect(await put(above, "/flags/b")).toBeGreaterThan(revision);
  await eventually(async () => {
    const before = door.received.bytes;
    const { header, kvs } = await call(near, "KV/Range", all);
    expect([header["revision"], kvs?.length]).toEqual([String(revision), 2]);
    return door.received.bytes === before;
  });
});
