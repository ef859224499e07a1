import { expect, onTestFinished, test, vi } from "vitest";
import { timeoutMsOf } from "../../../src/etcd/server/call-end.ts";
import { RawClient } from "../support/client.ts";
import { openDoors } from "../support/live-door.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const name = base64("job");
const queue = { key: base64("job/"), range_end: base64("job0"), count_only: true };

/** A door whose lock is held with lease 1. Lease 2 is free. */
async function heldLock() {
  const live = await openDoors();
  const { address } = live.doors[0]!;
  const clientWith = (timeout?: string) => {
    const client = new RawClient(address, timeout ? { "grpc-timeout": timeout } : {});
    onTestFinished(() => client.close());
    return client;
  };
  onTestFinished(() => live.close());
  const holder = clientWith();
  for (const ID of [1, 2]) await holder.call("Lease/LeaseGrant", { ID, TTL: 60 });
  await holder.call("v3lockpb.Lock/Lock", { name, lease: 1 });
  const post = (path: string, body: object, timeout: string) =>
    fetch(`http://${address}/v3/${path}`, {
      method: "POST",
      body: JSON.stringify(body),
      headers: { "grpc-timeout": timeout },
    });
  const onlyHolderStays = () =>
    vi.waitFor(async () => {
      expect(await holder.call("KV/Range", queue)).toMatchObject({ message: { count: "1" } });
    }, 10_000);
  return { clientWith, post, onlyHolderStays };
}

test("a waiting call ends at its deadline, and leaves the queue", async () => {
  const { clientWith, post, onlyHolderStays } = await heldLock();
  const answer = await clientWith("200m").call("v3lockpb.Lock/Lock", { name, lease: 2 });
  expect(answer).toEqual({ ok: false, code: 4, text: "context deadline exceeded" });
  await onlyHolderStays();
  expect((await post("lock/lock", { name, lease: 2 }, "200m")).status).toBe(504);
  await onlyHolderStays();
});

test("a stream ends at its deadline", async () => {
  const { clientWith, post } = await heldLock();
  const watch = { create_request: { key: name } };
  const stream = clientWith("200m").exchange("Watch/Watch");
  stream.send(watch);
  await vi.waitFor(() => expect(stream.ending).toBe("context deadline exceeded"), 10_000);
  expect(await (await post("watch", watch, "200m")).text()).toContain("context deadline exceeded");
});

test("a write whose deadline has passed, or is malformed, is not applied", async () => {
  const { clientWith, post, onlyHolderStays } = await heldLock();
  const put = { key: base64("job/late") };
  expect(await clientWith("0n").call("KV/Put", put)).toMatchObject({ code: 4 });
  expect(await clientWith("soon").call("KV/Put", put)).toMatchObject({ code: 13 });
  expect((await post("kv/put", put, "0n")).status).toBe(504);
  expect((await post("kv/put", put, "1 s")).status).toBe(400);
  await onlyHolderStays();
});

test("a deadline beyond the range of a timer ends no call", async () => {
  const { clientWith } = await heldLock();
  expect(await clientWith("99999999H").call("KV/Put", { key: name })).toMatchObject({ ok: true });
});

test("the gateway takes a timeout of more than eight digits, as etcd's does", async () => {
  const { post } = await heldLock();
  for (const timeout of ["600000000u", "9223372036854775807H"])
    expect((await post("kv/put", { key: name }, timeout)).status).toBe(200);
});

test.for([
  ["2H", 7_200_000],
  ["3M", 180_000],
  ["4S", 4_000],
  ["5m", 5],
  ["4999000u", 4_999],
  ["2000000n", 2],
] as const)("the timeout %s is %d ms", ([header, ms]) => {
  expect(timeoutMsOf(header, 13)).toBeCloseTo(ms);
});
