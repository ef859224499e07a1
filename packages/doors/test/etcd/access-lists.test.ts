import { type Encodable, type IRequest, Request } from "@meridian/wire";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { RuleGuard } from "../../src/etcd/auth/rule-guard.ts";
import { RawClient } from "./support/client.ts";
import { type LiveDoors, openDoors } from "./support/live-door.ts";

const root = "/regions/us-west/etcd";
const ann = { permissions: 31, scheme: "digest", id: "ann:hash" };
const readers = { permissions: 1, scheme: "world", id: "anyone" };
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const secret = base64("SECRET");

let live: LiveDoors;
let client: RawClient;

beforeAll(async () => {
  live = await openDoors(1, root);
  client = new RawClient(live.doors[0]?.address ?? "");
});
afterAll(async () => {
  client.close();
  await live.close();
});

/** Writes as ann directly to the member, bypassing the door. Returns the write's revision. */
async function write(request: Encodable<IRequest>): Promise<number> {
  const { signal } = new AbortController();
  const caller = { address: "", identities: ["digest:ann:hash"], signal, deadlineMs: 5_000 };
  const asked = Request.decode(Request.encode(request));
  const executed = await live.members[0]?.services().coordination?.execute(asked, caller);
  expect(executed?.response.error).toBeUndefined();
  return executed?.response.index ?? 0;
}

function create(key: string, text: string, ...entries: (typeof ann)[]): Promise<number> {
  const access = entries.length === 0 ? undefined : { entries };
  return write({ create: { path: root + key, data: Buffer.from(text), parents: true, access } });
}

async function answer(method: string, request: object): Promise<string> {
  const answered = await client.call(method, request);
  return answered.ok ? JSON.stringify(answered.message) : answered.text;
}

test("a request that touches a key whose ACL hides it is refused", async () => {
  await create("/a/hidden", "SECRET", ann);
  await create("/a/open", "open");
  const key = base64("/a/hidden");
  const range = { key: base64("/a/"), range_end: base64("/a0") };
  const compare = { target: "VALUE", result: "EQUAL", value: secret };
  const requests: [string, object][] = [
    ["KV/Range", { key }],
    ["KV/Range", range],
    ["KV/Range", { ...range, keys_only: true }],
    ["KV/Put", { key, value: "", prev_kv: true }],
    ["KV/Put", { key, value: "" }],
    ["KV/DeleteRange", { ...range, prev_kv: true }],
    ["KV/Txn", { success: [{ request_range: { key } }] }],
    ["KV/Txn", { compare: [{ ...compare, key }] }],
    ["KV/Txn", { compare: [{ ...compare, ...range }] }],
  ];
  for (const asked of requests) expect(await answer(...asked)).toContain("permission denied");
  expect(await answer("KV/Range", { key: base64("/a/open") })).toContain(base64("open"));
  const exchange = client.exchange("Watch/Watch");
  exchange.send({ create_request: range });
  await expect.poll(() => exchange.messages[0]?.["cancel_reason"]).toContain("permission denied");
  exchange.close();
});

test("an ACL that permits only to read keeps a key and its children from writes", async () => {
  await create("/b", "shown", ann, readers);
  await create("/b/child", "x");
  expect(await answer("KV/Range", { key: base64("/b") })).toContain(base64("shown"));
  expect(await answer("KV/Put", { key: base64("/b") })).toContain("permission denied");
  expect(await answer("KV/Put", { key: base64("/b/new/key") })).toContain("permission denied");
  const key = base64("/b/child");
  expect(await answer("KV/DeleteRange", { key })).toContain("permission denied");
  expect(await answer("KV/Put", { key })).toContain("revision");
  // The end of the lease would delete the key.
  await answer("Lease/LeaseGrant", { ID: 7, TTL: 60 });
  expect(await answer("KV/Put", { key, lease: 7 })).toContain("permission denied");
});

test("a watch ends at the first event that an ACL hides, which no read shows", async () => {
  const range = { key: base64("/c/"), range_end: base64("/c0"), prev_kv: true };
  const [present, resumed] = [client.exchange("Watch/Watch"), client.exchange("Watch/Watch")];
  present.send({ create_request: range });
  await expect.poll(() => present.messages.length).toBe(1);
  const first = await create("/c/first", "open");
  const revision = await create("/c/gone", "SECRET", ann);
  await write({ delete: { path: `${root}/c/gone`, version: -1 } });
  const path = `${root}/c/opened`;
  await create("/c/opened", "SECRET", ann);
  await write({ set: { path, data: Buffer.from("later"), version: -1 } });
  await write({ setAccess: { path, version: -1 } });
  await create("/c/end", "end");
  resumed.send({ create_request: { ...range, start_revision: first } });
  for (const exchange of [present, resumed]) {
    await expect.poll(() => exchange.messages.at(-1)?.["cancel_reason"]).toContain("denied");
    const told = exchange.messages.flatMap(({ events = [] }) => events);
    expect(told).toMatchObject([{ kv: { key: base64("/c/first") } }]);
    expect(JSON.stringify(exchange.messages)).not.toContain(secret);
    expect(JSON.stringify(exchange.messages)).not.toContain(base64("/c/gone"));
    exchange.close();
  }
  const earlier = await answer("KV/Range", { key: base64("/c/gone"), revision });
  expect(earlier).toContain("permission denied");
});

test("the watch of one key ends when an ACL hides that key", async () => {
  const exchange = client.exchange("Watch/Watch");
  exchange.send({ create_request: { key: base64("/d") } });
  await expect.poll(() => exchange.messages.length).toBe(1);
  await create("/d", "SECRET", ann);
  await expect.poll(() => exchange.messages[1]?.["cancel_reason"]).toContain("permission denied");
  expect(JSON.stringify(exchange.messages)).not.toContain(secret);
  exchange.close();
});

test("a put says so if an ACL that its member had not seen hides prev_kv", async () => {
  await create("/e", "SECRET", ann, { ...readers, permissions: 2 });
  using _ = vi.spyOn(RuleGuard.prototype, "mayUse").mockReturnValue(true);
  const put = { key: base64("/e"), value: secret, prev_kv: true };
  expect(await answer("KV/Put", put)).toContain("was applied, but an ACL hides");
  expect(await answer("KV/Txn", { success: [{ request_put: put }] })).toContain("an ACL hides");
});
