import { Scene } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { LeaderStreams } from "../../src/etcd/calls/leader-streams.ts";
import { Members } from "../../src/etcd/cluster/members.ts";
import { handlersOf } from "../../src/etcd/handlers.ts";
import type { PutRequest, TxnRequest, WatchResponse } from "../../src/etcd/protocol/messages.ts";
import type { Caller, StreamCall } from "../../src/etcd/server/call.ts";
import { Store } from "../../src/etcd/store/store.ts";
import { WatchHub } from "../../src/etcd/watch/watch-hub.ts";
import { callerAt, nodeOf } from "./support/door-node.ts";

const plan = { cluster: "us-west", voters: 1 };
const callers = {
  default: { operationsPerSecond: 100, bytesPerSecond: 10_000, watchesMax: 2, streamsMax: 2 },
};
const everything = { key: Buffer.alloc(1), range_end: Buffer.alloc(1) };

/** Sets up a door's handlers on a node with per-caller limits. */
async function started() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits: { callers } });
  const member = await group.led();
  const { clock } = group.life(member.place.node);
  const random = Math.random;
  const store = new Store({ ...nodeOf(member), root: "/regions/us-west/etcd", clock });
  const hub = new WatchHub(store);
  member.replica.listen({ onTurnEnd: () => hub.onTurnEnd() });
  const wallMs = (): number => clock.wallMs();
  const [members, leaderStreams] = [new Members(store), new LeaderStreams(store.node)];
  const [onCall, left] = [(): void => undefined, new AbortController().signal];
  const handlers = handlersOf({
    store,
    hub,
    members,
    leaderStreams,
    left,
    ended: left,
    random,
    wallMs,
    onCall,
  });
  /** Makes a call and returns the reason that it was rejected, or "" on success. */
  const call = async (caller: Caller, name: string, request: object): Promise<string> => {
    const handler = handlers.unary.get(`/etcdserverpb.${name}`);
    const answer = (async () => handler?.(request as never, caller))();
    return scene.clock.settled(
      answer.then(
        () => "",
        (error: Error) => error.message,
      ),
    );
  };
  const put = (caller: Caller, value: Buffer = Buffer.alloc(1)): Promise<string> => {
    return call(caller, "KV/Put", { key: Buffer.from("/a"), value } satisfies PutRequest);
  };
  const watch = (caller: Caller, watches: number) => {
    const told: WatchResponse[] = [];
    const seen = { told, error: "" };
    const stream: StreamCall<object, WatchResponse> = {
      caller,
      send: (response) => told.push(response) > 0,
      end: (error) => (seen.error = error?.message ?? ""),
      listen: (listener) => {
        for (let one = 0; one < watches; one += 1) {
          listener.onMessage({ create_request: everything });
        }
        caller.signal.addEventListener("abort", () => listener.onClose());
      },
    };
    handlers.streams.get("/etcdserverpb.Watch/Watch")?.(stream as never);
    return seen;
  };
  const observe = (caller: Caller): string => {
    let refusal = "";
    const end = (error: Error): string => (refusal = error.message);
    const stream = { caller, end, listen: () => undefined };
    handlers.streams.get("/v3electionpb.Election/Observe")?.(stream as never);
    return refusal;
  };
  return { scene, call, put, watch, observe };
}

const refused = "etcdserver: too many requests";

test("a flood of one caller is refused with etcd's words, and harms no other", async () => {
  const { call, put } = await started();
  const greedy = callerAt("10.0.0.1:1");
  const puts = Array.from({ length: 300 }, () => put(greedy));
  const flood = await Promise.all([...puts, put(callerAt("10.0.0.1:2"))]);
  expect(flood.filter((error) => error === "").length).toBeLessThanOrEqual(110);
  expect(new Set(flood)).toEqual(new Set(["", refused]));
  expect(flood.at(-1)).toBe(refused);
  expect(await put(callerAt("10.0.0.2:1"))).toBe("");
  const request_put = { key: Buffer.from("/b"), value: Buffer.alloc(12_000) };
  const txn: TxnRequest = { compare: [], success: [{ request_put }], failure: [] };
  const writer = callerAt("10.0.0.3:1");
  expect(await call(writer, "KV/Txn", txn)).toBe("");
  expect(await put(writer)).toBe(refused);
  const reader = callerAt("10.0.0.4:1");
  expect(await call(reader, "KV/Range", everything)).toBe("");
  expect(await call(reader, "KV/Range", everything)).toBe(refused);
});

test("ranges that have waited for the leader are read in their caller's turns", async () => {
  const { scene, call } = await started();
  const turns: (() => void)[] = [];
  const caller = callerAt("10.0.0.1:1");
  const flow = { ...caller.flow, run: (_: number, work: () => void) => turns.push(work) < 0 };
  const txn = { compare: [], success: [{ request_range: everything }], failure: [] };
  const answers = [everything, txn].map((request) => {
    return call({ ...caller, flow }, request === txn ? "KV/Txn" : "KV/Range", request);
  });
  await scene.until("both wait for a turn", () => turns.length === 2);
  for (const turn of turns) turn();
  expect(await Promise.all(answers)).toEqual(["", ""]);
});

test("an observer of an election counts as a watch", async () => {
  const { watch, observe } = await started();
  watch(callerAt("10.0.0.1:1"), 2);
  expect([observe(callerAt("10.0.0.1:2")), observe(callerAt("10.0.0.2:1"))]).toEqual([refused, ""]);
});

test("watches and streams of a caller are bounded, and their events wait", async () => {
  const { scene, put, watch } = await started();
  const greedy = callerAt("10.0.0.1:1");
  const first = watch(greedy, 3);
  expect(first.told.map(({ cancel_reason: reason = "" }) => reason)).toEqual(["", "", refused]);
  const second = callerAt("10.0.0.1:2");
  watch(second, 0);
  expect(watch(callerAt("10.0.0.1:3"), 0).error).toBe(refused);
  second.gone.abort();
  expect(watch(callerAt("10.0.0.1:4"), 0).error).toBe("");

  const slow = watch(callerAt("10.0.0.2:1"), 1);
  const versions = (): number[] => {
    return slow.told.flatMap(({ events = [] }) => events.map(({ kv }) => Number(kv.version)));
  };
  for (let writer = 3; writer < 6; writer += 1) {
    // oxlint-disable-next-line no-await-in-loop -- the writes must be sequential
    expect(await put(callerAt(`10.0.0.${writer}:1`), Buffer.alloc(15_000))).toBe("");
  }
  await scene.run(100);
  expect(versions()).toEqual([1]);
  await scene.run(10_000);
  expect(versions()).toEqual([1, 2, 3]);
});
