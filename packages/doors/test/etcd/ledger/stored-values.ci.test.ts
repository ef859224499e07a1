/** Requests that need many values from the disk, or a damaged one. */
import { pathOf } from "@meridian/tree";
import { expect, onTestFinished, test, vi } from "vitest";
import { RawClient } from "../support/client.ts";
import { openDoors } from "../support/live-door.ts";

const root = "/regions/us-west/etcd";
const patience = { timeout: 30_000 };
const all = { key: btoa("a"), range_end: btoa("z") };
const valueOf = (key: string) => btoa(key.repeat(600_000));

async function opened(keys: readonly string[]) {
  const live = await openDoors(1, root);
  const client = new RawClient(live.doors[0]!.address);
  onTestFinished(() => (client.close(), live.close()));
  for (const key of keys) await client.call("KV/Put", { key: btoa(key), value: valueOf(key) });
  const watch = client.exchange("Watch/Watch");
  watch.send({ create_request: { ...all, prev_kv: true } });
  await vi.waitFor(() => expect(watch.messages).toHaveLength(1), patience);
  const { stored } = live.members[0]!.tree.values.get(pathOf(root, "a"))!;
  return { client, watch, stored };
}

test("a delete and its watcher get previous values that take several steps to read", async () => {
  const keys = ["a", "b", "c", "d", "e", "f"];
  const { client, watch } = await opened(keys);
  const prev_kvs = keys.map((key) => ({ value: valueOf(key) }));
  const answer = await client.call("KV/DeleteRange", { ...all, prev_kv: true });
  expect(answer).toMatchObject({ message: { prev_kvs } });
  await vi.waitFor(() => expect(watch.messages).toHaveLength(2), patience);
  expect(watch.messages[1]).toMatchObject({ events: prev_kvs.map((prev_kv) => ({ prev_kv })) });
});

test("a damaged value fails its reads and its watcher, and can be replaced", async () => {
  const { client, watch, stored } = await opened(["a"]);
  vi.spyOn(stored!, "read").mockImplementation(() => {
    throw new Error("it is damaged");
  });
  expect(JSON.stringify(await client.call("KV/Range", all))).toContain("it is damaged");
  expect(await client.call("KV/Put", { key: all.key })).toMatchObject({ ok: true });
  await vi.waitFor(() => expect(watch.messages[1]).toHaveProperty("compact_revision"), patience);
  expect(await client.call("KV/Range", all)).toMatchObject({ ok: true });
});

test("a transaction may not compare more values than a member reads in a step", async () => {
  const { client } = await opened(["a"]);
  const one = { ...all, target: "VALUE", result: "NOT_EQUAL", value: btoa("x") };
  const compare = (length: number) =>
    client.call("KV/Txn", { compare: Array.from({ length }, () => one) });
  expect(await compare(50)).toMatchObject({ message: { succeeded: true } });
  expect(JSON.stringify(await compare(60))).toContain("too many operations");
});
