import type { FrameHandler } from "@meridian/transport";
import type { IServerFrame } from "@meridian/wire";
import { expect, test } from "vitest";
import { ChannelPool, type PooledChannel } from "../../src/connection/channel.ts";
import { NodeStream } from "../../src/connection/node-stream.ts";
import { Transfers } from "../../src/connection/transfers.ts";
import { draftRequest } from "../../src/operations/request.ts";
import { VirtualRuntime } from "../fakes/virtual-runtime.ts";

const place = { node: "n", region: "r", cluster: "r", role: "regional-voter", address: "n" };
const secret = new Uint8Array(0);
const hello = { sessionId: 7, secret, timeoutMs: 0, create: false, region: "r", attachment: 0 };

type Events = ConstructorParameters<typeof NodeStream>[0]["events"];

/** Opens a stream and records the sizes of the frames that it sends. */
function scene(
  events: Partial<Events>,
  pingIntervalMs = 1_000,
  runtime = new VirtualRuntime(),
  connection = { address: "n", heardAtMs: 0, transfers: new Transfers() },
) {
  const sent: number[] = [];
  let handler: FrameHandler<IServerFrame> | undefined;
  const channel = {
    session: (given: FrameHandler<IServerFrame>) => {
      handler = given;
      const send = ({ requests }: { requests: unknown[] }) => sent.push(requests.length);
      return { send, bufferedBytes: 0, close: () => undefined };
    },
  } as unknown as PooledChannel["channel"];
  const stream = new NodeStream({
    runtime,
    view: new ChannelPool(
      () => channel,
      runtime,
      () => [],
    ).view,
    pooled: Object.assign(connection, { channel, beatAtMs: 0 }),
    place,
    hello,
    attachTimeoutMs: Math.max(1_000, pingIntervalMs),
    pingIntervalMs,
    events: {
      onWelcome: () => undefined,
      onResponse: () => undefined,
      onWatchEvents: () => undefined,
      onDown: () => undefined,
      onZones: () => undefined,
      waitedMs: () => -1,
      restMs: () => 0,
      acknowledged: () => 0,
      ...events,
    },
  });
  stream.open();
  const receive = (frame: object): void => {
    handler?.onFrame({ responses: [], events: [], ...frame } as unknown as IServerFrame);
  };
  const receivePart = (): void => handler?.onPart?.();
  return { runtime, stream, sent, receive, receivePart };
}

const welcome = { node: "n", cluster: "r", incarnation: 1, region: "r", tier: 2, leader: "m" };

/**
 * Lists the callbacks that fire when the owner closes the stream on the first welcome or response.
 */
function toldWhenClosedAt(closesAt: "welcome" | "response"): readonly string[] {
  const told: string[] = [];
  const { receive } = scene({
    onWelcome: (from) => {
      told.push("welcome");
      if (closesAt === "welcome") from.close();
    },
    onResponse: (from, { id }) => {
      told.push(`response ${id}`);
      if (closesAt === "response") from.close();
    },
    onWatchEvents: (_, { watch }) => told.push(`events ${watch}`),
    onDown: () => told.push("down"),
  });
  const responses = [1, 2].map((id) => ({ id, index: 1, positions: [] }));
  const events = [{ watch: 1, events: [], positions: [], laterResponses: 0 }];
  receive({ welcome, responses, events });
  return told;
}

test("the rest of a frame is ignored once its stream was left", () => {
  expect(toldWhenClosedAt("welcome")).toEqual(["welcome"]);
  expect(toldWhenClosedAt("response")).toEqual(["welcome", "response 1"]);
});

test("a node that says it has heard is waited for; a silent one is given up", async () => {
  let isDown = false;
  const { runtime, receive } = scene({ onDown: () => (isDown = true) }, 400);
  for (let told = 0; told < 5; told += 1) {
    await runtime.run(800);
    receive({});
  }
  expect(isDown).toBe(false);
  await runtime.run(1_500);
  expect(isDown).toBe(true);
});

test.each([0, 2_000])("a client's own stall is not the node's silence (rest %i)", async (ms) => {
  let isDown = false;
  const { runtime } = scene({ onDown: () => (isDown = true), restMs: () => ms });
  runtime.stall(5_000);
  await runtime.run(100);
  expect(isDown).toBe(false);
  await runtime.run(1_000);
  expect(isDown).toBe(true);
});

test("many reads leave in parts, and many writes together", async () => {
  const { runtime, stream, sent, receive } = scene({});
  await runtime.run(1);
  receive({ welcome });
  const send = (request: object): void => stream.send(Object.assign(draftRequest(), request));
  sent.length = 0;
  for (let read = 0; read < 600; read += 1) send({ get: { path: "/a" } });
  expect(sent).toEqual([256, 256]);
  await runtime.run(1);
  for (let write = 0; write < 600; write += 1) send({ set: { path: "/a", data: Buffer.of() } });
  await runtime.run(1);
  expect(sent).toEqual([256, 256, 88, 600]);
});

test("a client that hears much and sends nothing still gives signs of life", async () => {
  const { runtime, sent, receive } = scene({});
  await runtime.run(1);
  receive({ welcome });
  sent.length = 0;
  for (let at = 0; at < 40; at += 1) {
    await runtime.run(250);
    receive({});
  }
  expect(sent.length).toBeGreaterThan(4);
});

test("parts of a large answer are signs of life, and a missing one is none", async () => {
  let isDown = false;
  const { runtime, receive, receivePart } = scene({ onDown: () => (isDown = true) });
  await runtime.run(1);
  receive({ welcome });
  for (let part = 0; part < 20; part += 1) {
    await runtime.run(500);
    receivePart();
  }
  expect(isDown).toBe(false);
  await runtime.run(3_500);
  expect(isDown).toBe(true);
});

/** Two streams on one connection: the first sends a megabyte, and the second waits behind it. */
async function behindUpload() {
  const runtime = new VirtualRuntime();
  const connection = { address: "n", heardAtMs: 0, transfers: new Transfers() };
  const down: string[] = [];
  const [first, second] = ["first", "second"].map((name) => {
    return scene({ onDown: () => down.push(name) }, 1_000, runtime, connection);
  });
  if (first === undefined || second === undefined) throw new Error("there are two");
  await runtime.run(1);
  for (const { receive } of [first, second]) receive({ welcome });
  const set = { path: "/a", data: Buffer.alloc(1_000_000) };
  first.stream.send(Object.assign(draftRequest(), { id: first.stream.nextId(), set }));
  await runtime.run(1);
  /** Advances time while the node reports progress on the upload. */
  const upload = async (forMs: number): Promise<void> => {
    for (let passedMs = 0; passedMs < forMs; passedMs += 500) {
      await runtime.run(500);
      first.receive({});
    }
  };
  return { runtime, first, second, down, upload };
}

test("a stream that waits behind the upload of another one is not given up", async () => {
  const { runtime, down, upload } = await behindUpload();
  await upload(20_000);
  expect(down).toEqual([]);
  await runtime.run(3_500);
  expect(down.toSorted()).toEqual(["first", "second"]);
});

test("a node that answers later requests of others ignores a silent stream", async () => {
  const { first, second, down, upload } = await behindUpload();
  await upload(2_000);
  second.receive({});
  await upload(2_000);
  const ping = first.stream.nextId() - 1;
  first.receive({ responses: [{ id: ping, index: 0, positions: [] }] });
  await upload(1_500);
  expect(down).toEqual(["second"]);
});

test("a renewal counts from the request that the node names, not from the future", async () => {
  const { runtime, stream, receive } = scene({}, 60_000);
  const ping = async (): Promise<number> => {
    stream.ping();
    const sentAtMs = runtime.nowMs();
    await runtime.run(500);
    return sentAtMs;
  };
  const first = await ping();
  await ping();
  receive({ welcome, renewal: { request: 1, afterMs: 800, atMs: 800 } });
  expect(stream.renewedAtMs).toBe(first + 720);
  receive({ renewal: { request: 2, afterMs: 0, atMs: 800 } });
  expect(stream.renewedAtMs).toBe(first + 720);
  receive({ renewal: { request: 2, afterMs: 60_000, atMs: 60_800 } });
  expect(stream.renewedAtMs).toBe(runtime.nowMs());
});

test("renewals go on counting when the node reads a request that has waited for long", async () => {
  const { runtime, stream, receive } = scene({}, 60_000);
  const sentAtMs = runtime.nowMs();
  stream.ping();
  await runtime.run(0);
  stream.ping();
  receive({ welcome });
  await runtime.run(3_000);
  receive({ renewal: { request: 1, afterMs: 3_000, atMs: 3_000 } });
  await runtime.run(2_000);
  receive({ renewal: { request: 2, afterMs: 1_000, atMs: 5_000 } });
  expect(stream.renewedAtMs).toBe(sentAtMs + 4_500);
});
