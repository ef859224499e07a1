import { Scene } from "@meridian/replica/harness";
import { expect, test, vi } from "vitest";
import { numberOf } from "../../src/etcd/protocol/integers.ts";
import type { WatchRequest, WatchResponse } from "../../src/etcd/protocol/messages.ts";
import type { StreamListener } from "../../src/etcd/server/call.ts";
import { WatchHub } from "../../src/etcd/watch/watch-hub.ts";
import { callerAt, callsOf } from "./support/door-node.ts";
import { servicesAt } from "./support/services.ts";

test("watches that a full stream leaves behind share their reads of the history", async () => {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const { store, kv, call } = servicesAt(group, await group.led());
  const hub = new WatchHub(store);
  const events = Array.from({ length: 1_000 }, (): string[] => []);
  let listener: StreamListener<WatchRequest> | undefined;
  let room = Infinity;
  const send = ({ watch_id: id, events: sent = [] }: WatchResponse): boolean => {
    events[numberOf(id)]?.push(...sent.map((event) => String(event.kv.key)));
    return (room -= 1) > 0;
  };
  const caller = callerAt("10.0.0.1:1");
  hub.accept({ caller, send, end() {}, listen: (it) => void (listener = it) }, callsOf(store));
  const keyOf = (id: number): string => (id < 700 ? "/a" : "/b");
  for (const id of events.keys()) {
    listener?.onMessage({
      create_request: { key: Buffer.from(keyOf(id)), range_end: Buffer.of() },
    });
  }
  const reads = vi.spyOn(
    Object.getPrototypeOf(store.tree.values) as typeof store.tree.values,
    "since",
  );
  room = 100;
  for (const key of ["/a", "/b", "/a"]) {
    void kv.put({ key: Buffer.from(key), value: Buffer.from("1") }, call);
    await scene.run(100);
    hub.onTurnEnd();
  }
  while (room <= 0) {
    room = 100;
    listener?.onDrain?.();
    await scene.run(10);
  }
  expect(events).toEqual(events.map((_, id) => (keyOf(id) === "/a" ? ["/a", "/a"] : ["/b"])));
  expect(reads.mock.calls.length).toBeGreaterThan(3);
  expect(reads.mock.calls.length).toBeLessThan(30);
});

test("missed large values come in fragments of one response, to one unread stream", async () => {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const { store, kv, call } = servicesAt(group, await group.led());
  const [key, value] = [Buffer.from("/large"), Buffer.alloc(2 ** 20)];
  for (let count = 0; count < 20; count += 1) {
    await scene.clock.settled(Promise.resolve(kv.put({ key, value }, call)));
  }
  const hub = new WatchHub(store);
  const open = (fragment = true) => {
    const counts: number[] = [];
    let gathered = 0;
    let listener: StreamListener<WatchRequest> | undefined;
    const send = ({ events, fragment: isPart }: WatchResponse): boolean => {
      gathered += events?.length ?? 0;
      if (events === undefined || isPart === true) return true;
      counts.push(gathered);
      gathered = 0;
      return false;
    };
    const caller = callerAt("10.0.0.1:1");
    hub.accept({ caller, send, end() {}, listen: (it) => void (listener = it) }, callsOf(store));
    const create_request = { key, range_end: Buffer.of(), start_revision: 1, fragment };
    listener?.onMessage({ create_request });
    return { counts, drain: () => listener?.onDrain?.() };
  };
  expect(open(false).counts).toEqual([1]);
  const [first, second] = [open(), open()];
  expect(first.counts[0]).toBeGreaterThanOrEqual(10);
  expect(first.counts[0]).toBeLessThanOrEqual(16);
  expect(second.counts).toEqual([1]);
  for (const stream of [first, first, second, second, second]) stream.drain();
  for (const { counts } of [first, second]) expect(counts.reduce((a, b) => a + b)).toBe(20);
  expect(second.counts[1]).toBeGreaterThanOrEqual(10);
});

test.each([
  ["few", 1],
  ["many", 120],
])("a write of %s keys reaches 3,000 watches in turns, and before progress", async (_, keys) => {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const { store, kv, call } = servicesAt(group, await group.led());
  const hub = new WatchHub(store);
  const turns: (() => void)[] = [];
  const own = callerAt("10.0.0.1:1");
  const run = (_cost: number, work: () => void): boolean => turns.push(work) < 0;
  const caller = { ...own, flow: { ...own.flow, run } };
  let listener: StreamListener<WatchRequest> | undefined;
  let [told, toldAtProgress] = [0, 0];
  const send = ({ events, watch_id: id }: WatchResponse): boolean => {
    told += events?.length ?? 0;
    if (numberOf(id) < 0) toldAtProgress = told;
    return true;
  };
  hub.accept({ caller, send, end() {}, listen: (it) => void (listener = it) }, callsOf(store));
  const create_request = { key: Buffer.from("/"), range_end: Buffer.from("0") };
  for (let count = 0; count < 3_000; count += 1) listener?.onMessage({ create_request });
  const success = Array.from({ length: keys }, (_key, at) => {
    return { request_put: { key: Buffer.from(`/${at}`), value: Buffer.of() } };
  });
  await scene.clock.settled(kv.txn({ compare: [], success, failure: [] }, call));
  hub.onTurnEnd();
  listener?.onMessage({ progress_request: {} });
  expect(told).toBeLessThanOrEqual(1_000);
  for (const turn of turns) {
    const before = told;
    turn();
    expect(told - before).toBeLessThanOrEqual(1_000 + keys);
  }
  expect([told, toldAtProgress]).toEqual([3_000 * keys, 3_000 * keys]);
});
