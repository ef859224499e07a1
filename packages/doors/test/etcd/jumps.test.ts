/** Tests the etcd door across a jump in its revisions. */
import { expect, onTestFinished, test } from "vitest";
import { livePlatform } from "../support/live-platform.ts";
import { raiseRevisions } from "../support/raised-revisions.ts";
import { RawClient } from "./support/client.ts";
import { openDoors } from "./support/live-door.ts";

/** The source cluster's last revision, which falls in the gap that the jump leaves. */
const source = 5 * 2 ** 32;
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const [a, b] = [base64("a"), base64("b")];
const all = { key: a, range_end: base64("c") };

interface Said {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly Readonly<Record<string, string>>[];
  readonly events?: readonly { readonly kv: Readonly<Record<string, string>> }[];
  readonly responses?: readonly Readonly<Record<string, Said>>[];
  readonly succeeded?: boolean;
  readonly leader?: { readonly rev: string };
  readonly ID?: string;
}

async function door() {
  const live = await openDoors();
  const { address } = live.doors[0]!;
  const client = new RawClient(address);
  onTestFinished(async () => {
    client.close();
    await live.close();
  });
  const call = async (name: string, request: object): Promise<Said> => {
    const answer = await client.call(name, request);
    if (!answer.ok) throw new Error(answer.text);
    return answer.message as unknown as Said;
  };
  const put = async (key: string): Promise<number> => {
    return Number((await call("KV/Put", { key, value: key })).header.revision);
  };
  const read = async (request: object): Promise<readonly number[]> => {
    const { kvs = [] } = await call("KV/Range", { ...all, ...request });
    return kvs.map(({ mod_revision }) => Number(mod_revision));
  };
  const watch = (start_revision: number) => {
    const stream = client.exchange("Watch/Watch");
    stream.send({ create_request: { ...all, start_revision } });
    const revisions = (): readonly number[] => {
      const events = (stream.messages as unknown as Said[]).flatMap((it) => it.events ?? []);
      return events.map(({ kv }) => Number(kv["mod_revision"]));
    };
    return { stream, revisions };
  };
  const jump = () => raiseRevisions(live.members[0]!, source);
  return { address, call, put, read, watch, jump };
}

test("reads, filters and compares take revisions from both sides, and from the gap", async () => {
  const { address, call, put, read, jump } = await door();
  const old = await put(a);
  await jump();
  const fresh = await put(b);
  expect(fresh).toBeGreaterThan(source);
  expect(await read({})).toEqual([old, fresh]);
  for (const revision of [old, source, fresh - 1]) expect(await read({ revision })).toEqual([old]);
  expect(await read({ revision: fresh })).toEqual([old, fresh]);
  await expect(read({ revision: fresh + 1_000 })).rejects.toThrow("future revision");
  expect(await read({ min_mod_revision: source })).toEqual([fresh]);
  expect(await read({ max_create_revision: source })).toEqual([old]);
  const holds = async (key: string, result: string, mod_revision: number) => {
    const compare = [{ key, target: "MOD", result, mod_revision }];
    return (await call("KV/Txn", { compare })).succeeded === true;
  };
  expect([await holds(a, "EQUAL", old), await holds(b, "EQUAL", fresh)]).toEqual([true, true]);
  expect([await holds(a, "LESS", source), await holds(b, "GREATER", source)]).toEqual([true, true]);
  expect([await holds(a, "EQUAL", source), await holds(b, "LESS", source)]).toEqual([false, false]);
  const success = [{ request_range: { ...all, revision: source } }, { request_put: { key: a } }];
  const { header, responses = [] } = await call("KV/Txn", { success });
  expect(responses[0]?.["response_range"]?.kvs).toHaveLength(1);
  expect(responses[1]?.["response_put"]?.header.revision).toBe(header.revision);
  const body = JSON.stringify({ key: b, revision: `${fresh}` });
  const json = await fetch(`http://${address}/v3/kv/range`, { method: "POST", body });
  expect(await json.json()).toMatchObject({ kvs: [{ create_revision: `${fresh}` }] });
});

test("watches miss nothing, wherever and whenever they start", async () => {
  const { call, put, watch, jump } = await door();
  const first = await put(a);
  // A client may move from a member that has applied the jump to one that has not.
  const [open, early] = [watch(first + 1), watch(source + 1)];
  await expect.poll(() => early.stream.messages.length).toBe(1);
  const old = await put(a);
  await jump();
  const fresh = await put(b);
  const gone = Number((await call("KV/DeleteRange", { key: a })).header.revision);
  const expected = [
    [open, [old, fresh, gone]],
    [early, [fresh, gone]],
    [watch(first), [first, old, fresh, gone]],
    [watch(old + 1), [fresh, gone]],
    [watch(source), [fresh, gone]],
    [watch(fresh + 1), [gone]],
  ] as const;
  for (const [each, revisions] of expected) await expect.poll(each.revisions).toEqual(revisions);
  early.stream.send({ progress_request: {} });
  await expect
    .poll(() => early.stream.messages.at(-1))
    .toMatchObject({ watch_id: "-1", header: { revision: `${gone}` } });
});

test("the door reports a compaction in the client's numbers", async () => {
  const { call, put, read, watch, jump } = await door();
  const old = await put(a);
  await put(a);
  await jump();
  await call("KV/Compact", { revision: source });
  await expect(read({ revision: old })).rejects.toThrow("compacted");
  expect(await read({ revision: source })).toHaveLength(1);
  const fresh = await put(a);
  await call("KV/Compact", { revision: fresh });
  await expect(read({ revision: source })).rejects.toThrow("compacted");
  for (const { stream } of [watch(old), watch(source)]) {
    await expect.poll(() => stream.messages.at(-1)).toMatchObject({ compact_revision: `${fresh}` });
  }
  const hashed = { compact_revision: `${fresh}`, hash_revision: `${fresh}` };
  expect(await call("Maintenance/HashKV", {})).toMatchObject(hashed);
  // As in etcd, the answer for a revision stays the same when a compaction reaches it.
  const revision = await put(a);
  const before = await call("Maintenance/HashKV", { revision });
  await call("KV/Compact", { revision });
  expect(await call("Maintenance/HashKV", { revision })).toEqual(before);
});

test("a leader from before the jump keeps its turn, and its successor fences it", async () => {
  const { call, jump } = await door();
  const campaign = async () => {
    const { ID: lease } = await call("Lease/LeaseGrant", { TTL: 60 });
    return (await call("v3electionpb.Election/Campaign", { name: a, lease })).leader;
  };
  const leader = await campaign();
  await jump();
  let next: Said["leader"];
  const waiting = campaign().then((won) => (next = won));
  const queue = { key: base64("a/"), range_end: base64("a0") };
  await expect.poll(async () => (await call("KV/Range", queue)).kvs).toHaveLength(2);
  await call("v3electionpb.Election/Proclaim", { leader, value: b });
  expect(next).toBeUndefined();
  await call("v3electionpb.Election/Resign", { leader });
  await waiting;
  expect(Number(next?.rev)).toBeGreaterThan(source);
  await call("v3electionpb.Election/Proclaim", { leader: next, value: a });
});

test("the global tier raises the revisions of a strict root, up to a limit", async () => {
  const platform = await livePlatform();
  const client = new RawClient(await platform.etcdDoor("global", "/global/etcd"));
  onTestFinished(() => client.close());
  const leader = platform.group("global").leader!;
  await expect(raiseRevisions(leader, 2 ** 52 + 1)).rejects.toThrow("up to");
  await raiseRevisions(leader, source);
  const answer = await client.call("KV/Put", { key: a });
  const { header } = (answer.ok && answer.message) as unknown as Said;
  expect(Number(header.revision)).toBeGreaterThan(source);
});
