import { Scene } from "@meridian/replica/harness";
import { expect, test, vi } from "vitest";
import { bytesOf, keyOf } from "../../src/etcd/protocol/key-bytes.ts";
import type { KeyValue } from "../../src/etcd/protocol/messages.ts";
import { PastKeys } from "../../src/etcd/store/past-keys.ts";
import { servicesAt } from "./support/services.ts";

const none = Buffer.alloc(0);
const rangeOf = (from: string, to: string) => ({ key: bytesOf(from), range_end: bytesOf(to) });
const textsOf = (kvs: readonly KeyValue[] = []) =>
  kvs.map(({ key, value }) => `${keyOf(key)}=${keyOf(value)}`);

async function cluster(seed: number, voters = 1) {
  const plan = { cluster: "us-west", voters };
  const scene = new Scene(seed, [plan]);
  const group = await scene.group(plan);
  const services = servicesAt(group, await group.led());
  const { kv, call } = services;
  const settled = <T>(work: T | Promise<T>): Promise<T> =>
    scene.clock.settled(Promise.resolve(work));
  const putAll = async (keys: readonly string[], value: string, lease?: unknown) => {
    for (let at = 0; at < keys.length; at += 128) {
      const success = keys.slice(at, at + 128).map((key) => {
        return { request_put: { key: bytesOf(key), value: bytesOf(value), lease: lease as never } };
      });
      await settled(kv.txn({ compare: [], success, failure: [] }, call));
    }
    return services.store.revision;
  };
  return { scene, group, ...services, settled, putAll };
}

const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => prefix + String(at).padStart(6, "0"));

test.each([1, 2, 3])("pages of any revision are exact while keys change, seed %i", async (seed) => {
  const { scene, kv, call, store, settled, putAll } = await cluster(seed);
  const pick = (count: number): number => Math.floor(scene.random() * count);
  const keys = ["/k/", "/k/a/", "/k/\xff", "/k-", "k/"].flatMap((prefix) => numbered(prefix, 60));
  const state = new Map<string, string>();
  const states: [revision: number, state: Map<string, string>][] = [];
  const remove = async (): Promise<void> => {
    const [one, other] = [keys[pick(keys.length)]!, keys[pick(keys.length)]!];
    const gone = [...state].filter(([key]) => key >= one && key < other).toSorted(byKey);
    const answer = await settled(kv.deleteRange({ ...rangeOf(one, other), prev_kv: true }, call));
    expect(textsOf(answer.prev_kvs)).toEqual(gone.map((entry) => entry.join("=")));
    expect(answer.deleted).toBe(gone.length);
    for (const [key] of gone) state.delete(key);
  };
  const write = async (): Promise<void> => {
    const some = keys.filter(() => pick(4) === 0).slice(0, 128);
    await putAll(some, String(states.length));
    for (const key of some) state.set(key, String(states.length));
  };
  const change = async (): Promise<void> => {
    await (pick(4) === 0 ? remove() : write());
    states.push([store.revision, new Map(state)]);
  };
  for (let step = 0; step < 25; step += 1) await change();
  for (let read = 0; read < 12; read += 1) {
    const [revision, then] = states[pick(states.length)]!;
    const [first, to] = [
      ["/k/", "/k0"],
      ["\0", "\xff"],
      ["/k/000030", "/k/b"],
    ][read % 3] as [string, string];
    const wanted = [...then].filter(([key]) => key >= first && key < to).toSorted(byKey);
    const limit = [1 + pick(90), 70][read % 2] ?? 1;
    for (let at = 0, from = first; at === 0 || at < wanted.length; at += limit) {
      const page = await settled(kv.range({ ...rangeOf(from, to), revision, limit }, call));
      expect(textsOf(page.kvs)).toEqual(wanted.slice(at, at + limit).map((one) => one.join("=")));
      expect([page.count, page.more]).toEqual([wanted.length - at, at + limit < wanted.length]);
      from = `${keyOf(page.kvs.at(-1)?.key ?? none)}\0`;
      if (pick(3) === 0) await change();
    }
    const key = keys[pick(keys.length)] ?? "";
    const one = await settled(kv.range({ ...rangeOf(key, ""), revision }, call));
    expect(textsOf(one.kvs)).toEqual(then.has(key) ? [`${key}=${then.get(key)}`] : []);
  }
});

function byKey([a]: readonly [string, string], [b]: readonly [string, string]): number {
  return a < b ? -1 : 1;
}

test("a range that is read in steps shows one revision, despite writes", async () => {
  const { kv, call, store, settled, putAll } = await cluster(4);
  const keys = numbered("/k/", 12_000);
  const revision = await putAll(keys, "old");
  const steps = new PastKeys(store, revision, { from: "/k/", to: "/k0" }).read("/k/", 5_000);
  let step = steps.next();
  let rounds = 0;
  for (; step.done !== true; step = steps.next()) {
    rounds += 1;
    const at = (rounds * 2_300) % 11_000;
    await putAll([keys[at] ?? "", `${keys[at]}x`], "new");
    await settled(kv.deleteRange(rangeOf(keys[at + 1] ?? "", keys[at + 500] ?? ""), call));
  }
  expect(rounds).toBeGreaterThan(3);
  const { entries, count } = step.value;
  expect(count).toBe(12_000);
  expect(entries.map(({ key, value }) => key + keyOf(value.data))).toEqual(
    keys.slice(0, 5_000).map((key) => `${key}old`),
  );
});

test("a further page of a range visits about as many keys as it returns", async () => {
  const { kv, call, store, settled, putAll } = await cluster(5);
  const revision = await putAll(numbered("/k/", 5_000), "v");
  await settled(kv.range({ ...rangeOf("/k/", "/k0"), limit: 100 }, call));
  await putAll(["/k/004000"], "later");
  const reader = Object.getPrototypeOf(store.tree.values) as typeof store.tree.values;
  const visitKeys = Reflect.get(reader, "visitKeys");
  let visited = 0;
  const spy = vi.spyOn(reader, "visitKeys").mockImplementation(function (
    this: typeof reader,
    root,
    range,
    visit,
  ) {
    visitKeys.call(this, root, range, (...found) => (visited += 1) > 0 && visit(...found));
  });
  const next = { ...rangeOf("/k/000099\0", "/k0"), limit: 100, revision };
  const { count } = await settled(kv.range(next, call)).finally(() => spy.mockRestore());
  expect([count, visited]).toEqual([4_900, 101]);
});

test("a range is deleted, and a lease ends, at one revision", async () => {
  const { scene, kv, leases, call, store, settled, putAll } = await cluster(6);
  const countAt = async (prefix: string, revision: number) =>
    (
      await settled(
        kv.range({ ...rangeOf(prefix, `${prefix}\xff`), revision, count_only: true }, call),
      )
    ).count;
  await putAll(numbered("/a/", 6_000), "v");
  const { header, deleted } = await settled(kv.deleteRange(rangeOf("/a/", "/a/\xff"), call));
  expect([deleted, await countAt("/a/", header.revision - 1), await countAt("/a/", 0)]).toEqual([
    6_000, 6_000, 0,
  ]);

  const { ID } = await settled(leases.grant({ TTL: 60 }, call));
  const filled = await putAll(numbered("/b/", 2_500), "v", ID);
  await scene.run(70_000);
  const counts = new Set<number>();
  for (let at = filled; at <= store.revision; at += 1) counts.add(await countAt("/b/", at));
  expect([...counts]).toEqual([2_500, 0]);
});

test("a follower that is behind deletes the keys that it has not seen yet", async () => {
  const { group, settled, kv, call } = await cluster(7, 3);
  const [follower] = group.followers;
  const behind = servicesAt(group, follower!);
  const put = kv.put({ key: bytesOf("/k\x01"), value: none }, call);
  const deletion = behind.kv.deleteRange(rangeOf("/k", "/l"), call);
  const [written, { header, deleted }] = await settled(Promise.all([put, deletion]));
  expect(header.revision).toBeGreaterThan(written.header.revision);
  expect(deleted).toBe(1);
});

test("compactions take no revision, and a read before them is refused", async () => {
  const { kv, call, settled, putAll } = await cluster(8);
  const revisions = [
    await putAll(["/k"], "1"),
    await putAll(["/k"], "2"),
    await putAll(["/k"], "3"),
  ];
  for (const revision of revisions.slice(1)) {
    const { header } = await settled(kv.compact({ revision }, call));
    expect(header.revision).toBe(revisions[2]);
    expect(
      textsOf((await settled(kv.range({ ...rangeOf("/k", ""), revision }, call))).kvs),
    ).toHaveLength(1);
    const earlier = kv.range({ ...rangeOf("/k", ""), revision: revision - 1 }, call);
    await expect(settled(earlier)).rejects.toThrow("has been compacted");
  }
});

test("contenders for a lock enter its queue with one log entry each", async () => {
  const { scene, kv, call, store, settled } = await cluster(9);
  await scene.run(1_000);
  const before = store.revision;
  const entering = numbered("/lock/", 50).map((name) => {
    const key = bytesOf(name);
    const compare = [{ key, range_end: none, result: 0, target: 1, create_revision: 0 }];
    const success = [
      { request_put: { key, value: none } },
      { request_range: rangeOf("/lock/", "/lock0") },
    ];
    return kv.txn({ compare, success, failure: [] }, call);
  });
  const answers = await settled(Promise.all(entering));
  expect(answers.map(({ responses }) => responses[1]?.response_range?.count)).toEqual(
    answers.map(({ header }) => header.revision - before),
  );
  expect(store.revision - before).toBe(50);
});

test("an answer of more than 2 GiB is refused", async () => {
  const { kv, call, settled, putAll } = await cluster(10);
  for (const key of numbered("/k/", 20)) await putAll([key], "v".repeat(1_000_000));
  const success = Array.from({ length: 128 }, () => ({ request_range: rangeOf("/k/", "/k0") }));
  await expect(settled(kv.txn({ compare: [], success, failure: [] }, call))).rejects.toThrow(
    "read in pages",
  );
});
