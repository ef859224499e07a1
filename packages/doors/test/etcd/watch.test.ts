import { afterAll, beforeAll, expect, test } from "vitest";
import { type Exchange, RawClient } from "./support/client.ts";
import { type LiveDoors, openDoors } from "./support/live-door.ts";

let live: LiveDoors;
let client: RawClient;

beforeAll(async () => {
  live = await openDoors();
  client = new RawClient(live.doors[0]?.address ?? "");
});
afterAll(async () => {
  client.close();
  await live.close();
});

const base64 = (text: string): string => Buffer.from(text).toString("base64");

async function put(key: string, value = "1"): Promise<number> {
  const answer = await client.call("KV/Put", { key: base64(key), value: base64(value) });
  if (!answer.ok) throw new Error(answer.text);
  return Number((answer.message["header"] as { revision: string }).revision);
}

function watch(request: object): Exchange {
  const exchange = client.exchange("Watch/Watch");
  exchange.send({ create_request: request });
  return exchange;
}

/** Events as `PUT key` or `DELETE key`. */
function eventsOf({ messages }: Exchange): string[] {
  const events = messages.flatMap(({ events: some = [] }) => some as Record<string, unknown>[]);
  return events.map(({ type = "PUT", kv }) => {
    return `${String(type)} ${Buffer.from((kv as { key: string }).key, "base64").toString()}`;
  });
}

test("watch ids that a double cannot hold stay exact", async () => {
  const ids = ["9007199254740992", "9007199254740993", "-9223372036854775807"];
  const exchange = client.exchange("Watch/Watch");
  for (const watch_id of ids) exchange.send({ create_request: { key: base64("/ids"), watch_id } });
  exchange.send({ cancel_request: { watch_id: ids[1] } });
  await expect.poll(() => exchange.messages.length).toBe(4);
  await put("/ids");
  const answered = () => exchange.messages.map(({ watch_id }) => watch_id);
  await expect.poll(answered).toEqual([...ids, ids[1], ids[0], ids[2]]);
});

test("a watch takes its own id, filters, and ends when it is cancelled", async () => {
  const exchange = watch({ key: base64("/f"), watch_id: 7, filters: ["NOPUT"] });
  await expect.poll(() => exchange.messages.length).toBe(1);
  exchange.send({ create_request: { key: base64("/f"), watch_id: 7 } });
  await expect.poll(() => exchange.messages[1]?.["cancel_reason"]).toContain("duplicate watch ID");
  await put("/f");
  await client.call("KV/DeleteRange", { key: base64("/f") });
  await expect.poll(() => eventsOf(exchange)).toEqual(["DELETE /f"]);
  exchange.send({ cancel_request: { watch_id: 7 } });
  await expect
    .poll(() => exchange.messages.at(-1))
    .toMatchObject({ watch_id: "7", canceled: true });
  exchange.close();
});

test("a client learns up to where its events are complete", async () => {
  const exchange = watch({ key: base64("/p") });
  await expect.poll(() => exchange.messages.length).toBe(1);
  const revision = await put("/p");
  exchange.send({ progress_request: {} });
  await expect.poll(() => exchange.messages.at(-1)?.["watch_id"]).toBe("-1");
  const header = exchange.messages.at(-1)?.["header"] as { revision: string };
  expect(Number(header.revision)).toBeGreaterThanOrEqual(revision);
  expect(eventsOf(exchange)).toEqual(["PUT /p"]);
  exchange.close();
});

test("a watch that starts in the future holds progress back until it is cancelled", async () => {
  const exchange = watch({ key: base64("/now") });
  const later = { key: base64("/later"), start_revision: 1_000_000, watch_id: 5 };
  exchange.send({ create_request: later });
  exchange.send({ progress_request: {} });
  exchange.send({ cancel_request: { watch_id: 5 } });
  const answered = () => exchange.messages.map(({ watch_id = "0" }) => watch_id);
  await expect.poll(answered).toEqual(["0", "5", "5", "-1"]);
  exchange.close();
});

test("long lists in a transaction's answer arrive whole", async () => {
  for (let first = 0; first < 2_500; first += 125) {
    const keys = Array.from({ length: 125 }, (_, at) => base64(`/long/${first + at}`));
    await client.call("KV/Txn", { success: keys.map((key) => ({ request_put: { key } })) });
  }
  const range = { key: base64("/long/"), range_end: base64("/long0") };
  const inner = { success: [{ request_delete_range: { ...range, prev_kv: true } }] };
  const read = await client.call("KV/Range", range);
  const kvs = read.ok ? read.message["kvs"] : [];
  expect(kvs).toHaveLength(2_500);
  expect(
    await client.call("KV/Txn", { success: [{ request_range: range }, { request_txn: inner }] }),
  ).toMatchObject({
    message: {
      succeeded: true,
      responses: [
        { response_range: { kvs, count: "2500" } },
        {
          response_txn: {
            responses: [{ response_delete_range: { prev_kvs: kvs, deleted: "2500" } }],
          },
        },
      ],
    },
  });
});

test("large events come in fragments where the client wants them", async () => {
  const value = base64("x".repeat(800_000));
  const puts = ["/large/0", "/large/1"].map((key) => ({
    request_put: { key: base64(key), value },
  }));
  const start = await put("/small");
  expect(await client.call("KV/Txn", { success: puts })).toMatchObject({ ok: true });
  const range = { key: base64("/large/"), range_end: base64("/large0"), start_revision: start };
  const exchange = watch({ ...range, fragment: true });
  await expect
    .poll(() => eventsOf(exchange), { timeout: 30_000 })
    .toEqual(["PUT /large/0", "PUT /large/1"]);
  expect(exchange.messages.filter(({ fragment }) => fragment === true)).toHaveLength(1);
  exchange.close();
});

test("old revisions and events name a lease of 64 bits after it has ended", async () => {
  const [ID, key] = ["1778540289606526143", base64("/leased")];
  await client.call("Lease/LeaseGrant", { ID, TTL: 600 });
  const written = await client.call("KV/Put", { key, lease: ID });
  const { revision } = (written.ok ? written.message["header"] : {}) as { revision: string };
  await client.call("Lease/LeaseRevoke", { ID });
  const read = await client.call("KV/Range", { key, revision });
  expect(read).toMatchObject({ message: { kvs: [{ lease: ID }] } });
  const exchange = watch({ key, start_revision: revision, prev_kv: true });
  await expect.poll(() => eventsOf(exchange)).toEqual(["PUT /leased", "DELETE /leased"]);
  const events = exchange.messages.flatMap(({ events: some = [] }) => some as object[]);
  expect(events).toMatchObject([{ kv: { lease: ID } }, { prev_kv: { lease: ID } }]);
  exchange.close();
});

test("the first request to cancel a compacted watch is answered", async () => {
  const [old, revision] = [await put("/gone"), await put("/gone")];
  await client.call("KV/Compact", { revision });
  const exchange = watch({ key: base64("/gone"), start_revision: old, watch_id: 5 });
  await expect.poll(() => exchange.messages[1]).toHaveProperty("compact_revision");
  for (const watch_id of [5, 5, 6]) exchange.send({ cancel_request: { watch_id } });
  exchange.send({ create_request: { key: base64("/gone") } });
  await expect.poll(() => exchange.messages.at(-1)?.["created"]).toBe(true);
  expect(exchange.messages.slice(2, -1)).toEqual([
    { header: expect.anything(), watch_id: "5", canceled: true },
  ]);
  exchange.close();
});
