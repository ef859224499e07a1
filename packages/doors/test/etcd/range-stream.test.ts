import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { streamRange } from "../../src/etcd/kv/range-stream.ts";
import type { KeyValue, RangeRequest } from "../../src/etcd/protocol/messages.ts";
import type { StreamListener } from "../../src/etcd/server/call.ts";
import { RawClient } from "./support/client.ts";
import { callerAt } from "./support/door-node.ts";
import { type LiveDoors, openDoors } from "./support/live-door.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const all = { key: base64("/k/"), range_end: base64("/k0") };
const keyAt = (number: number): string => base64(`/k/${String(number).padStart(4, "0")}`);

let live: LiveDoors;
let client: RawClient;

beforeAll(async () => {
  live = await openDoors();
  client = new RawClient(live.doors[0]?.address ?? "");
  for (let first = 2_400; first >= 0; first -= 100) {
    const success = Array.from({ length: 100 }, (_, at) => {
      return { request_put: { key: keyAt(first + at), value: base64("v".repeat(2_000)) } };
    });
    await client.call("KV/Txn", { success });
  }
});
afterAll(async () => {
  client.close();
  await live.close();
});

type Part = { readonly kvs?: readonly object[]; readonly header?: object };

async function streamed(request: object) {
  const stream = client.exchange("KV/RangeStream");
  stream.send(request);
  await vi.waitUntil(() => stream.ending !== undefined, 60_000);
  stream.close();
  const parts = stream.messages.map((message) => message["range_response"] as Part);
  const kvs = parts.flatMap((part) => part.kvs ?? []);
  const whole = { ...parts.at(-1), ...(kvs.length > 0 && { kvs }) };
  return { parts, whole, ending: stream.ending };
}

test.for([
  all,
  { ...all, limit: 1_000 },
  { ...all, limit: 1_001, keys_only: true },
  { ...all, limit: 2_500, sort_order: "ASCEND" },
  { ...all, limit: 1_500, sort_target: "CREATE" },
  { ...all, limit: -1, revision: 20 },
  { ...all, count_only: true },
  { key: keyAt(7) },
  { key: base64("absent") },
])("the parts of a stream add up to the range %j", async (request) => {
  const { parts, whole, ending } = await streamed(request);
  expect(ending).toBe("");
  expect({ ok: true, message: whole }).toEqual(await client.call("KV/Range", request));
  expect(parts.filter(({ header }) => header).length).toBe(1);
  expect(Math.max(...parts.map((part) => JSON.stringify(part).length))).toBeLessThan(2_000_000);
});

test.for([
  [{ ...all, sort_order: "DESCEND" }, "RangeStream does not support custom sort orders"],
  [{ ...all, min_mod_revision: 1 }, "RangeStream does not support revision filters"],
  [{ ...all, revision: 1_000_000 }, "etcdserver: mvcc: required revision is a future revision"],
  [{}, "etcdserver: key is not provided"],
] as const)("a stream refuses %j", async ([request, text]) => {
  expect(await streamed(request)).toMatchObject({ parts: [], ending: text });
});

test("a stream reads pages of one revision, and only as fast as its client", async () => {
  const asked: RangeRequest[] = [];
  const kvs = [{ key: Buffer.from("a"), value: Buffer.alloc(0) } as unknown as KeyValue];
  let listener: StreamListener<RangeRequest> | undefined;
  const call = { caller: callerAt("10.0.0.1:1"), send: () => false, end: () => undefined };
  streamRange({ ...call, listen: (it) => void (listener = it) }, (request) => {
    return { header: { revision: 6 + asked.push(request) }, kvs, more: true, count: 9 };
  });
  const steps = [
    () => listener?.onMessage({ key: Buffer.from("a"), range_end: Buffer.from("b") }),
    () => listener?.onDrain?.(),
    () => listener?.onDrain?.(),
    () => listener?.onClose(),
  ];
  const counts: number[] = [];
  for (const step of steps) {
    step();
    await new Promise(setImmediate);
    counts.push(asked.length);
  }
  expect(counts).toEqual([1, 2, 3, 3]);
  expect(asked.map(({ revision }) => revision)).toEqual([undefined, 7, 7]);
});
