import { Scene } from "@meridian/replica/harness";
import { expect, test, vi } from "vitest";
import { EtcdCalls } from "../../src/etcd/calls/calls.ts";
import type { KeyValue } from "../../src/etcd/protocol/messages.ts";
import { ElectionService } from "../../src/etcd/recipes/election.ts";
import type { StreamListener } from "../../src/etcd/server/call.ts";
import { callerAt } from "./support/door-node.ts";
import { servicesAt } from "./support/services.ts";

/** Starts a node with an observer of the election `/e`. */
async function observed() {
  const plan = { cluster: "us-west", voters: 1 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const { store, kv, guard, call } = servicesAt(group, await group.led());
  store.node.onTurnEnd(() => store.waits.onTurnEnd());
  await scene.run(1_000);
  const client = { heard: [] as string[], isReading: true, drain: (): void => undefined };
  new ElectionService(store, kv, new EtcdCalls(store, guard)).observe({
    caller: callerAt("10.0.0.1:1"),
    send(message) {
      client.heard.push(String((message as { kv: KeyValue }).kv.value));
      return client.isReading;
    },
    end: (error) => client.heard.push(String(error?.message)),
    listen(listener: StreamListener<{ name: Uint8Array }>) {
      client.drain = () => listener.onDrain?.();
      listener.onMessage({ name: Buffer.from("/e") });
    },
  });
  await scene.run(100);
  /** Sends writes at once: `a1` puts that value to the key `/e/a`, and `a` deletes the key. */
  const write = async (...steps: readonly string[]): Promise<void> => {
    const written = steps.map((step) => {
      const key = Buffer.from(`/e/${step[0]}`);
      if (step.length > 1) return kv.put({ key, value: Buffer.from(step) }, call);
      return kv.deleteRange({ key, range_end: Buffer.of() }, call);
    });
    await scene.clock.settled(Promise.all(written));
    await scene.run(100);
  };
  return { scene, store, client, write };
}

test("an observer hears of every leader and value, also of those of one turn", async () => {
  const { client, write } = await observed();
  await write("c1", "b1", "a1", "c2", "b2", "c3", "c", "b3", "a", "b", "d1", "d");
  await write("a2");
  expect(client.heard).toEqual(["c1", "c2", "c3", "b2", "b3", "d1", "a2"]);
});

test("an observer that stops reading is sent nothing, and misses nothing", async () => {
  const { scene, client, write } = await observed();
  client.isReading = false;
  for (const step of ["a1", "a2", "b1", "a", "b2"]) await write(step);
  expect(client.heard).toEqual(["a1"]);
  client.isReading = true;
  client.drain();
  await scene.run(100);
  expect(client.heard).toEqual(["a1", "a2", "b1", "b2"]);
});

test("without the history, an observer goes on only if the leader is unchanged", async () => {
  const { store, client, write } = await observed();
  await write("a1");
  using _lost = vi
    .spyOn(Object.getPrototypeOf(store.tree.values), "since")
    .mockReturnValue(undefined);
  await write("b1");
  expect(client.heard).toEqual(["a1"]);
  await write("a2", "a3");
  expect(client.heard.slice(1)).toEqual([expect.stringContaining("has been compacted")]);
});
