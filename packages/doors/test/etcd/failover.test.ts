import { Scene } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { keyOf } from "../../src/etcd/protocol/key-bytes.ts";
import type { WatchRequest, WatchResponse } from "../../src/etcd/protocol/messages.ts";
import type { StreamCall } from "../../src/etcd/server/call.ts";
import type { Store } from "../../src/etcd/store/store.ts";
import { WatchHub } from "../../src/etcd/watch/watch-hub.ts";
import { callerAt, callsOf } from "./support/door-node.ts";
import { callAs, servicesAt } from "./support/services.ts";

/** Collects keys and their revisions, as reported by a watch on all keys from revision `start`. */
function watched(store: Store, start: number): Map<string, number> {
  const told = new Map<string, number>();
  const call: StreamCall<WatchRequest, WatchResponse> = {
    caller: callerAt("10.0.0.1:1"),
    send: ({ events = [], compact_revision: compacted }) => {
      expect(compacted).toBeUndefined();
      for (const { kv } of events) {
        const key = keyOf(kv.key);
        expect(told.has(key), `${key} is reported once`).toBe(false);
        told.set(key, kv.mod_revision);
      }
      return true;
    },
    end: () => undefined,
    listen: (listener) => {
      const everything = { key: Buffer.alloc(1), range_end: Buffer.alloc(1) };
      listener.onMessage({ create_request: { ...everything, start_revision: start } });
    },
  };
  new WatchHub(store).accept(call, callsOf(store));
  return told;
}

test("leaders that crash take no acknowledged write along, and no event", async () => {
  const plan = { cluster: "us-west", voters: 3 };
  const scene = new Scene(7, [plan]);
  const group = await scene.group(plan);
  const start = (await group.led()).tree.appliedIndex + 1;
  const acknowledged = new Map<string, number>();
  for (let round = 0; round < 8; round += 1) {
    const leader = await group.led();
    for (const member of group.members) {
      const { kv, call } = servicesAt(group, member);
      for (let one = 0; one < 20; one += 1) {
        const key = Buffer.from(`/${round}/${member.place.node}/${one}`);
        void kv
          .put({ key, value: key }, call)
          .then(({ header }) => acknowledged.set(keyOf(key), header.revision))
          .catch(() => undefined);
      }
    }
    await scene.run(Math.floor(scene.random() * 12));
    group.crash(leader.place.node, scene.random());
    await scene.run(3_000);
    await group.boot(leader.place.node);
  }
  await scene.run(10_000);
  await group.led();
  await group.level();
  expect(acknowledged.size).toBeGreaterThan(100);
  for (const member of group.members) {
    const { store, kv, call } = servicesAt(group, member);
    const events = watched(store, start);
    const request = { key: Buffer.alloc(1), range_end: Buffer.alloc(1), serializable: true };
    const { kvs } = await kv.range(request, call);
    const held = new Map(kvs.map(({ key, mod_revision }) => [keyOf(key), mod_revision]));
    expect(held).toEqual(new Map([...held, ...acknowledged]));
    expect(events).toEqual(held);
  }
});

test("writes wait for a leader until their deadline, and only a bounded number", async () => {
  const plan = { cluster: "us-west", voters: 3 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const member = await group.led();
  const { store, kv } = servicesAt(group, member);
  store.node.onTurnEnd(() => store.conditions.onTurnEnd());
  const outcomes: string[] = [];
  const put = (): void => {
    kv.put({ key: Buffer.from("/key"), value: Buffer.of() }, callAs([])).then(
      () => outcomes.push("written"),
      (error: Error) => outcomes.push(error.message),
    );
  };
  const link = (cut: boolean): void => scene.link([member.place.node], group.names, { cut });
  link(true);
  await scene.run(10_000);
  for (let count = 0; count < 65; count += 1) put();
  await scene.run(6_000);
  expect(outcomes.splice(0)).toEqual(["etcdserver: no leader"]);
  await scene.run(2_000);
  expect(outcomes.splice(0)).toEqual(Array.from({ length: 64 }, () => "etcdserver: no leader"));
  put();
  await scene.run(1_000);
  link(false);
  await scene.run(6_000);
  expect(outcomes).toEqual(["written"]);
});
