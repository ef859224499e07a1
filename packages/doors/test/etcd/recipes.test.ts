import { afterAll, beforeAll, expect, test } from "vitest";
import { RawClient } from "./support/client.ts";
import { type LiveDoors, openDoors } from "./support/live-door.ts";

let live: LiveDoors;
let client: RawClient;

const base64 = (text: string): string => Buffer.from(text).toString("base64");

beforeAll(async () => {
  live = await openDoors();
  client = new RawClient(live.doors[0]?.address ?? "");
});
afterAll(async () => {
  client.close();
  await live.close();
});

async function call(name: string, request: object): Promise<Record<string, unknown>> {
  const answer = await client.call(name, request);
  if (!answer.ok) throw new Error(`${answer.code} ${answer.text}`);
  return answer.message;
}

async function lease(): Promise<string> {
  return String((await call("Lease/LeaseGrant", { TTL: 60 }))["ID"]);
}

test("a lock is held by one client, and the next one gets it when it is given up", async () => {
  const [first, second] = [await lease(), await lease()];
  const name = base64("/locks/a");
  const { key } = await call("v3lockpb.Lock/Lock", { name, lease: first });
  let isHeld = false;
  const waiting = call("v3lockpb.Lock/Lock", { name, lease: second }).then((answer) => {
    isHeld = true;
    return answer;
  });
  const { kvs } = await call("KV/Range", { key: name, range_end: base64("/locks/b") });
  expect([isHeld, (kvs as unknown[]).length > 0]).toEqual([false, true]);
  await call("v3lockpb.Lock/Unlock", { key });
  expect((await waiting)["key"]).not.toBe(key);
  await call("Lease/LeaseRevoke", { ID: second });
  await call("v3lockpb.Lock/Lock", { name });
});

test("contenders whose keys share a create revision get the lock one by one", async () => {
  const leases = [await lease(), await lease(), await lease()];
  const keys = leases.map((id) => base64(`/tied/${BigInt(id).toString(16)}`));
  // A region that mirrors several writes in one entry gives them one revision too.
  await call("KV/Txn", {
    success: keys.map((key, at) => ({ request_put: { key, lease: leases[at] } })),
  });
  const holders: number[] = [];
  let holding = 0;
  const turns = leases.map(async (id) => {
    const { key } = await call("v3lockpb.Lock/Lock", { name: base64("/tied"), lease: id });
    holding += 1;
    await call("KV/Put", { key: base64("/tied-work") });
    holders.push(holding);
    holding -= 1;
    await call("v3lockpb.Lock/Unlock", { key });
  });
  await Promise.all(turns);
  expect(holders).toEqual([1, 1, 1]);
});

test("candidates lead in turn, and observers hear of each leader and value", async () => {
  const name = base64("/election");
  const observer = client.exchange("v3electionpb.Election/Observe");
  observer.send({ name });
  const unled = await client.call("v3electionpb.Election/Leader", { name });
  expect(unled).toEqual({ ok: false, code: 2, text: "election: no leader" });
  const one = { name, lease: await lease(), value: base64("one") };
  const two = { name, lease: await lease(), value: base64("two") };
  const { leader } = await call("v3electionpb.Election/Campaign", one);
  expect(await call("v3electionpb.Election/Leader", { name })).toHaveProperty("kv.version", "1");
  const waiting = call("v3electionpb.Election/Campaign", two);
  await call("v3electionpb.Election/Proclaim", { leader, value: base64("more") });
  await call("v3electionpb.Election/Resign", { leader });
  await waiting;
  const late = await client.call("v3electionpb.Election/Proclaim", { leader, value: "" });
  expect(late).toEqual({ ok: false, code: 2, text: "election: not leader" });
  await expect.poll(() => observer.messages.length).toBeGreaterThan(2);
  const values = observer.messages.map(({ kv }) => (kv as { value: string }).value);
  expect(values.at(-1)).toBe(base64("two"));
  expect(values).toContain(base64("more"));
  observer.close();
});

test("a proclamation attaches the key to the lease that it names", async () => {
  const name = base64("/attached");
  const [first, second] = [await lease(), await lease()];
  const { leader } = await call("v3electionpb.Election/Campaign", { name, lease: first });
  const proclaim = async (named: string) => {
    await call("v3electionpb.Election/Proclaim", {
      leader: { ...(leader as object), lease: named },
    });
    return await call("v3electionpb.Election/Leader", { name });
  };
  expect(await proclaim(second)).toHaveProperty("kv.lease", second);
  expect(await proclaim("0")).toHaveProperty("kv.lease", second);
  await expect(proclaim("7")).rejects.toThrow("lease not found");
});
