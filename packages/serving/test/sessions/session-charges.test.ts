import { type ServingNode, SessionService } from "@meridian/serving";
import { Tree } from "@meridian/tree";
import {
  ClientFrame,
  Consistency,
  type Encodable,
  type IHello,
  type IRequest,
  ServerFrame,
  WatchKind,
} from "@meridian/wire";
import { expect, test } from "vitest";
import { NodeClock, VirtualClock } from "../harness/index.ts";

const poolBytes = 1024 * 1024;
const share = expect.stringContaining("used up its share") as string;
const consistency = Consistency.EVENTUAL;
const times = <T>(length: number, item: T): T[] => Array.from({ length }, () => item);
const watch = { watch: { path: "/", kind: WatchKind.PERSISTENT_RECURSIVE } };
const after = [{ cluster: "eu", incarnation: 1, index: 2 ** 40 }];
const waiting = { exists: { path: "/" }, consistency, after, deadlineMs: 2 ** 31 };
const ofDoor = (doorRoot: string) => ({ doorRoot, visitor: { identities: ["ip:10.0.0.9"] } });

/** A node with small pools, which cannot tell that a position will never be reached. */
function scene() {
  const [time, tree] = [new VirtualClock(), new Tree()];
  const place = { node: "eu-1", region: "eu", tier: "regional", cluster: "eu" };
  const state = { takesPart: true, serving: true, vouches: true, incarnation: 1 };
  const member = { ...state, place, tree, ageMs: () => 1e9 } as unknown as ServingNode;
  const admission = { heldBytes: poolBytes, bufferBytes: poolBytes };
  const limits = { streamsMax: Infinity, timeoutMinMs: 1, timeoutMaxMs: 1, admission };
  const node = new SessionService(member, new NodeClock(time, 1_000), () => 0.5, limits);
  const apply = (operation: Parameters<Tree["apply"]>[2]["operation"]): void => {
    const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
    node.onApplied(tree.apply(tree.appliedIndex + 1, 1, command));
  };
  const zones = Buffer.from(JSON.stringify([{ prefix: "/", consistency: "regional", home: "eu" }]));
  apply({ kind: "bootstrap", cluster: "eu", zones, regions: ["eu"] });
  const open = async (address: string, hello: Encodable<IHello> = {}) => {
    const seen = { errors: new Set<string>(), answers: 0, isClosed: false };
    const sendEncoded = (bytes: Uint8Array): void => {
      const { responses, farewell } = ServerFrame.decode(bytes);
      for (const { error } of [...responses, { error: farewell }])
        if (error) seen.errors.add(error.message);
      seen.answers += responses.filter(({ error }) => error === undefined).length;
    };
    const stream = {
      bufferedBytes: 0,
      send: (frame: object) => sendEncoded(ServerFrame.encode(frame)),
      sendEncoded,
      close(error?: Error) {
        seen.isClosed = true;
        if (error) seen.errors.add(error.message);
      },
    };
    const caller = { address, signal: new AbortController().signal, deadlineMs: undefined };
    const handler = node.accept(stream, caller);
    const send = async (frame: object): Promise<void> => {
      const bytes = ClientFrame.encode(frame);
      handler.onFrame(ClientFrame.decode(bytes), bytes.byteLength);
      await time.run(10);
    };
    await send({ hello: { knowsGroups: true, ...hello } });
    let id = 0;
    const ask = async (requests: readonly Encodable<IRequest>[]): Promise<void> => {
      for (let at = 0; at < requests.length; at += 50)
        await send({ requests: requests.slice(at, at + 50).map((it) => ({ ...it, id: ++id })) });
    };
    return { seen, stream, ask, close: () => handler.onClose(undefined) };
  };
  const held = () => node.pipeline.admission.ledger.uses().filter(({ size }) => size > 0);
  return { node, time, apply, open, held };
}

test("a forwarded session is charged to its door's store and its client", async () => {
  const { open, held } = scene();
  const client = await open("10.0.0.1:1", ofDoor("/stores/a"));
  await client.ask([watch]);
  const payer = { store: "/stores/a", caller: "ip:10.0.0.9", count: 1 };
  expect(held()).toMatchObject(["sessions", "watches"].map((resource) => ({ ...payer, resource })));
  client.close();
  expect(held()).toEqual([]);
});

test("leaked watches are refused, and yield to another store", async () => {
  const { open } = scene();
  const leaker = await open("10.0.0.1:1", ofDoor("/stores/a"));
  await leaker.ask(times(5_000, watch));
  expect(leaker.seen).toMatchObject({ errors: new Set([share]), isClosed: false });
  const other = await open("10.0.0.1:1", ofDoor("/stores/b"));
  await other.ask(times(500, watch));
  expect(other.seen).toEqual({ errors: new Set(), answers: 500, isClosed: false });
  expect(leaker.seen.isClosed).toBe(true);
});

test("leaked streams are refused, and another caller gets in", async () => {
  const { open } = scene();
  for (let count = 0; count < 200; count += 1) await open("a:1");
  expect((await open("a:1")).seen).toMatchObject({ errors: new Set([share]), isClosed: true });
  expect((await open("b:1")).seen.isClosed).toBe(false);
});

test("waiting reads are refused, unlike pings and cancels, and end with the stream", async () => {
  const { node, time, open, held } = scene();
  const client = await open("a:1");
  await client.ask([watch, ...times(2_000, waiting)]);
  expect(client.seen).toEqual({ errors: new Set([share]), answers: 1, isClosed: false });
  await client.ask([{ ping: {} }, { unwatch: { watch: 1 } }]);
  expect([client.seen.answers, node.watches.size]).toEqual([3, 0]);
  let isDropped = false;
  node.reads.positions.reach(
    "/",
    after,
    Infinity,
    () => (isDropped = true),
    () => client.seen.answers > 0,
  );
  client.close();
  await time.run(200);
  expect([held(), isDropped]).toEqual([[], true]);
});

test("a door loses its stream instead of one request, which it would repeat too late", async () => {
  const client = await scene().open("10.0.0.1:1", ofDoor("/stores/a"));
  await client.ask(times(2_000, waiting));
  expect(client.seen).toEqual({ errors: new Set([share]), answers: 0, isClosed: true });
});

test("the events of one turn end a stream before they outgrow the node", async () => {
  const { apply, open, held } = scene();
  const client = await open("a:1");
  await client.ask(times(1_000, watch));
  for (let count = 0; count < 10; count += 1)
    apply({ kind: "set", path: "/", data: Buffer.alloc(0), version: -1 });
  expect(client.seen).toMatchObject({ errors: new Set([share]), isClosed: true });
  expect(held()).toEqual([]);
});

test("what a slow client has not read is charged until it has", async () => {
  const { time, open, held } = scene();
  const client = await open("a:1");
  client.stream.bufferedBytes = 100_000;
  await client.ask([{ ping: {} }]);
  await time.run(1_500);
  expect(held()).toMatchObject([{ resource: "sessions" }, { resource: "output", size: 100_000 }]);
  client.stream.bufferedBytes = 0;
  await time.run(200);
  expect(held()).toMatchObject([{ resource: "sessions" }]);
});
