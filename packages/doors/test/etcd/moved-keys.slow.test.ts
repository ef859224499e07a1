import { Consistency } from "@meridian/wire";
import { chosenSessionOf } from "@meridian/serving";
import { expect, onTestFinished, test, vi } from "vitest";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import { addWatchRequest } from "../../src/zookeeper/protocol/record.ts";
import { ExecutingNode } from "../support/executing-node.ts";
import { eventually, type LivePlatform, livePlatform, move } from "../support/live-platform.ts";
import { PlainClient } from "../support/plain-client.ts";
import { RawClient } from "./support/client.ts";

const root = "/regions/us/etcd";
const zone = { prefix: `${root}/z`, consistency: "regional", home: "us" };
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const key = base64("/z/k");

/** These changes are too large for one entry in a mirror's log, so the mirror copies the home. */
const tooLargeToMirror = Array.from({ length: 12_000 }, (_, at) => {
  return { create: { path: `/regions/eu/${String(at).padStart(130, "0")}` } };
});

type KeyValue = Readonly<Record<"create_revision" | "mod_revision" | "value", string>>;
interface Message {
  readonly header: { readonly revision: string };
  readonly kvs: readonly KeyValue[];
  readonly succeeded?: boolean;
  readonly deleted?: string;
}

/** Writes to a cluster until its log is `ahead` entries ahead of the other cluster's. */
async function outrun(platform: LivePlatform, cluster: string, ahead: number): Promise<void> {
  const own = new ExecutingNode(platform.group(cluster).leader!.sessions.handlers());
  // These writes must not be mirrored, or the other region's log would grow too.
  const remove = { delete: { path: `/regions/${cluster}/none`, version: -1 } };
  const last = platform.tree(cluster === "us" ? "eu" : "us").appliedIndex + ahead;
  const count = Math.max(0, last - platform.tree(cluster).appliedIndex);
  await Promise.allSettled(Array.from({ length: count }, () => own.execute(remove)));
}

async function started() {
  const platform = await livePlatform();
  await platform.setZones(zone);
  const client = new RawClient(await platform.etcdDoor("us", root));
  onTestFinished(() => client.close());
  const call = async (name: string, request: object): Promise<Message> => {
    const answer = await client.call(`KV/${name}`, request);
    if (!answer.ok) throw new Error(answer.text);
    return answer.message as unknown as Message;
  };
  const put = async (value: string): Promise<string> => {
    return (await call("Put", { key, value: base64(value) })).header.revision;
  };
  const get = async (revision = "0") => (await call("Range", { key, revision })).kvs[0]!;
  const swap = async (mod_revision: string): Promise<boolean> => {
    const compare = [{ key, target: "MOD", result: "EQUAL", mod_revision }];
    const success = [{ request_put: { key, value: base64("swapped") } }];
    return (await call("Txn", { compare, success })).succeeded === true;
  };
  return { platform, client, call, put, get, swap };
}

test.each(["us", "eu"])(
  "revisions grow through moves when %s has the longer log",
  async (ahead) => {
    const { platform, client, call, put, get, swap } = await started();
    await outrun(platform, ahead, 300);
    const created = await put("first");
    await call("Put", { key: base64("/z/untouched") });
    await move(platform, zone);
    expect((await call("DeleteRange", { key: base64("/z/untouched") })).deleted).toBe("1");
    const away = await put("away");
    expect(await get()).toMatchObject({ create_revision: created, mod_revision: away });
    const later = await put("later");
    expect(await get(away)).toMatchObject({ mod_revision: away, value: base64("away") });
    expect([await swap(created), await swap(away), await swap(later)]).toEqual([
      false,
      false,
      true,
    ]);
    const { mod_revision: swapped } = await get();

    await move(platform, { ...zone, home: "eu" });
    expect(await get()).toMatchObject({ create_revision: created, mod_revision: swapped });
    expect([await swap(later), await swap(swapped)]).toEqual([false, true]);
    const { mod_revision: back, create_revision: stillCreated } = await get();
    const watch = client.exchange("Watch/Watch");
    watch.send({ create_request: { key, start_revision: created } });
    const told = () => watch.messages.flatMap(({ events = [] }) => events as { kv: KeyValue }[]);
    await eventually(() => told().length === 5);
    const revisions = told().map(({ kv }) => kv.mod_revision);
    expect([stillCreated, ...revisions]).toEqual([created, created, away, later, swapped, back]);
  },
);

test("a queue whose contenders tie is not sorted, also after its zone is back", async () => {
  const { platform, client, call } = await started();
  const puts = [1, 2].map((lease) => ({ request_put: { key: base64(`/z/q/${lease}`), lease } }));
  for (const ID of [1, 2]) await client.call("Lease/LeaseGrant", { ID, TTL: 600 });
  await move(platform, zone);
  await move(platform, { ...zone, home: "eu" });
  await call("Txn", { success: puts });
  await call("Txn", {
    success: ["a", "b"].map((name) => ({ request_put: { key: base64(`/z/p/${name}`) } })),
  });
  const sorted = (name: string) => {
    const range = { key: base64(`/z/${name}/`), range_end: base64(`/z/${name}0`) };
    return call("Range", { ...range, sort_target: "CREATE", sort_order: "ASCEND" });
  };
  await expect(sorted("q")).rejects.toThrow("share a create revision");
  expect((await sorted("p")).kvs).toHaveLength(2);
});

test("watches of both doors end where a copy of the home skips writes", async () => {
  const { platform, client, put } = await started();
  await put("0");
  await move(platform, zone);
  await put("1");
  const watch = client.exchange("Watch/Watch");
  watch.send({ create_request: { key } });
  const watcher = await PlainClient.at(await platform.door("us", root));
  await watcher.code(opcode.addWatch, addWatchRequest, { path: "/z/k", mode: 0 });
  await eventually(() => watch.messages.length > 0);

  const [near, home] = [platform.group("us").names, platform.group("eu").names];
  platform.scene.link(near, home, { cut: true });
  const own = new ExecutingNode(platform.group("eu").leader!.sessions.handlers());
  const set = { set: { path: `${zone.prefix}/k`, data: Buffer.from("x"), version: -1 } };
  await Promise.all([own.execute(set), own.execute(set)]);
  await own.execute({ multi: { operations: tooLargeToMirror } });
  await Promise.all([own.execute(set), own.execute(set)]);
  platform.scene.link(near, home, { cut: false });

  await eventually(() => watch.messages.at(-1)?.compact_revision !== undefined);
  await eventually(() => !watcher.isConnected);
  expect(watch.messages.at(-1)?.canceled).toBe(true);
  // The two writes before the large transaction may arrive one by one.
  expect(watcher.events.length).toBeLessThanOrEqual(2);
});

test.each([
  ["/z/gone", false],
  ["/z/absent/gone", false],
  ["/z/absent/back", true],
])(
  "a watch of %s ends where a copy of the home hides a key that came and went",
  async (name, comesAgain) => {
    const { platform, client, put } = await started();
    await put("0");
    await move(platform, zone);
    await put("1");
    const watch = client.exchange("Watch/Watch");
    watch.send({ create_request: { key: base64(name) } });
    await eventually(() => watch.messages.length > 0);

    const [near, home] = [platform.group("us").names, platform.group("eu").names];
    platform.scene.link(near, home, { cut: true });
    const own = new ExecutingNode(platform.group("eu").leader!.sessions.handlers());
    await own.execute({ multi: { operations: tooLargeToMirror } });
    await own.execute({ create: { path: root + name, parents: true } });
    for (const path of new Set([root + name, `${root}/z/${name.split("/")[2]}`])) {
      await own.execute({ delete: { path, version: -1 } });
    }
    if (comesAgain) await own.execute({ create: { path: root + name, parents: true } });
    platform.scene.link(near, home, { cut: false });

    await eventually(() => watch.messages.at(-1)?.compact_revision !== undefined);
    expect(watch.messages.at(-1)?.canceled).toBe(true);
  },
);

test("a lease is renewed at the home of its keys, and never confirmed without it", async () => {
  const platform = await livePlatform();
  const { scene, group } = platform;
  await platform.setZones({ ...zone, home: "eu" });
  const client = new RawClient(await platform.etcdDoor("us", root));
  onTestFinished(() => client.close());
  const renew = () => client.call("Lease/LeaseKeepAlive", { ID: "1" });
  const session = chosenSessionOf(root, 1n);
  await eventually(async () => (await client.call("KV/Put", { key: base64("/z/other") })).ok);
  await client.call("Lease/LeaseGrant", { ID: "1", TTL: "600" });
  expect(await client.call("KV/Put", { key, lease: "1" })).toMatchObject({ ok: true });
  const silenceMs = (): number => group("eu").leader!.silenceMs(session);
  await eventually(() => silenceMs() > 1_000);
  const sinceMs = scene.clock.nowMs();
  await eventually(async () => (await renew()).ok);
  expect(silenceMs()).toBeLessThanOrEqual(scene.clock.nowMs() - sinceMs);
  scene.link(group("us").names, group("eu").names, { cut: true });
  expect(await renew()).toMatchObject({ ok: false });
});

test("an old home that has missed the end of a move serves no replaced value", async () => {
  const { platform, client, put, get } = await started();
  const { scene, group } = platform;
  const nodeOf = (cluster: string) => new ExecutingNode(group(cluster).leader!.sessions.handlers());
  const cut = (other: string, cut: boolean) =>
    scene.link(group("us").names, group(other).names, { cut });
  const path = `${zone.prefix}/k`;
  await put("old");
  const moved = move(platform, zone, () => cut("global", true));
  await eventually(() => platform.tree("eu").ownership(path).cluster === "eu");
  cut("eu", true);
  const set = { path, data: Buffer.from("new"), version: -1 };
  await eventually(() =>
    nodeOf("eu")
      .execute({ set })
      .catch(() => false),
  );
  const strict = { get: { path }, consistency: Consistency.STRICT };
  const native = nodeOf("us")
    .execute(strict)
    .then(() => "answered", String);
  expect(await client.call("KV/Range", { key })).toMatchObject({ ok: false });
  expect(await client.call("KV/Range", { key: base64("/other") })).toMatchObject({ ok: true });
  // The table arrives while this read waits, and before the new home's write.
  const waiting = get().then(({ value }) => value, String);
  cut("global", false);
  await moved;
  cut("eu", false);
  expect(await waiting).not.toBe(base64("old"));
  expect(await native).toMatch(/STALE|MOVED/);
});

test("a range over a zone that refuses the door's region is refused, not shortened", async () => {
  const { platform, client, call } = await started();
  const all = { key: base64("/"), range_end: base64("0") };
  const watch = client.exchange("Watch/Watch");
  watch.send({ create_request: all });
  await eventually(() => watch.messages.length > 0);
  const closed = { prefix: `${root}/p`, home: "eu", residency: ["eu"], outside: "refused" };
  await platform.setZones(zone, { ...zone, ...closed });
  const refused = await Promise.all([
    client.call("KV/Range", all),
    client.call("KV/Range", { ...all, count_only: true }),
    client.call("KV/Txn", { compare: [{ ...all, target: "VERSION", version: 0 }] }),
    client.call("KV/DeleteRange", all),
    client.call("Maintenance/Snapshot", {}),
  ]);
  const text = expect.stringContaining("is restricted to eu");
  expect(refused).toMatchObject(refused.map(() => ({ text })));
  await expect.poll(() => watch.messages.at(-1)?.["cancel_reason"]).toEqual(text);
  await call("Range", { ...all, key: base64("/q") });
});

test("two writes of a key at another home never share a revision", async () => {
  const { platform, client, put, get } = await started();
  const { scene, group } = platform;
  await move(platform, zone);
  await put("away");
  const watch = client.exchange("Watch/Watch");
  watch.send({ create_request: { key } });
  await eventually(() => watch.messages.length > 0);
  const home = new ExecutingNode(group("eu").leader!.sessions.handlers());
  const set = { path: `${zone.prefix}/k`, data: Buffer.from("x"), version: -1 };
  scene.link(group("us").names, group("eu").names, { cut: true });
  await Promise.all(Array.from({ length: 10 }, () => home.execute({ set })));
  scene.link(group("us").names, group("eu").names, { cut: false });
  const told = () => watch.messages.flatMap(({ events = [] }) => events as { kv: KeyValue }[]);
  await eventually(() => told().length === 10);
  expect.soft(new Set(told().map(({ kv }) => kv.mod_revision)).size).toBe(10);

  // A put is replaced before its answer comes and, as after a copy, the history lacks its entry.
  const { others, tree } = group("us").leader!;
  const execute = others.execute.bind(others);
  vi.spyOn(others, "execute").mockImplementation(async (...call) => {
    const answer = await execute(...call);
    if (call[1].multi === undefined) return answer;
    await home.execute({ set });
    await eventually(() => told().length === 12);
    vi.spyOn(tree, "changesSince").mockReturnValue({ outcome: "compacted" });
    return answer;
  });
  expect(await put("replaced").catch(String)).not.toBe((await get()).mod_revision);
});

test("a revocation is answered with a revision after its deletions, or fails", async () => {
  const { platform, client, call, put } = await started();
  await move(platform, zone);
  await put("away");
  for (const lease of [1, 2, 3]) await client.call("Lease/LeaseGrant", { ID: lease, TTL: 600 });
  for (const lease of [1, 2]) await call("Put", { key: base64(`/z/${lease}`), lease });
  const revoke = (ID: number) => client.call("Lease/LeaseRevoke", { ID });
  const { revision } = ((await revoke(1)) as unknown as { message: Message }).message.header;
  expect((await call("Range", { key: base64("/z/1"), revision })).kvs).toBeUndefined();
  platform.scene.link(platform.group("us").names, platform.group("eu").names, { cut: true });
  expect(await Promise.all([2, 3].map(revoke))).toMatchObject([
    { text: expect.stringContaining("eu has not confirmed the deletion") },
    { ok: true },
  ]);
});
