import { once, setMaxListeners } from "node:events";
import http2 from "node:http2";
import { ClientFrame, CoordinationService, PeerService } from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";
import { FAR_WINDOW_BYTES, WINDOW_BYTES } from "../../src/grpc/client-options.ts";
import { streamsAtFirst } from "../../src/grpc/open-streams.ts";
import {
  type AdmissionControl,
  admitAll,
  type CoordinationHandlers,
  framedParts,
  openChannel,
  serve,
} from "../../src/index.ts";
import { ledgered } from "./ledgered.ts";
import { echo, Recorder } from "../networks.ts";

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);
const valueOf = (at: number): Buffer => Buffer.alloc(1_000_000, at);

/** A server whose node defers all work by one turn, and reads one large message at a time. */
async function contended(
  handlers: Partial<CoordinationHandlers>,
  limits: object = {},
  base = admitAll,
) {
  const asked = { runs: 0, reservations: 0 };
  let turn = Promise.resolve();
  const admission: AdmissionControl = {
    flow: (owner) => ({
      ...base.flow(owner),
      run(_cost, work) {
        asked.runs += 1;
        setImmediate(work);
        return false;
      },
      reserve(_bytes, onGranted) {
        asked.reservations += 1;
        const before = turn;
        let release = (): void => undefined;
        const released = new Promise<void>((resolve) => (release = resolve));
        turn = before.then(onGranted).then(() => released);
        return { isGranted: false, moved: () => undefined, arrived: () => undefined, release };
      },
      close: () => undefined,
    }),
  };
  const coordination = { ...echo, ...handlers, admission };
  const server = await serve({
    listen: "127.0.0.1:0",
    coordination,
    peers: new Map(),
    limits: { graceMs: 20, ...limits },
  });
  const channel = openChannel(server.address);
  onTestFinished(() => server.close());
  onTestFinished(() => channel.close());
  return { asked, channel, address: server.address };
}

test("a burst of calls is admitted in order", async () => {
  const started: string[] = [];
  const { asked, channel } = await contended({
    execute: ({ exists }) => {
      started.push(exists?.path ?? "");
      return { response: {}, servedBy: {} };
    },
  });
  const paths = upTo(600).map((at) => `/${at}`);
  await Promise.all(paths.map((path) => channel.execute({ exists: { path } })));
  expect(started).toEqual(paths);
  // One turn opens a call, and another handles it.
  expect(asked.runs).toBe(2 * 600);
});

test("a client writes and reads more large values at once than its connection holds", async () => {
  const values = new Map<string, Uint8Array>();
  const { channel } = await contended({
    execute: ({ set, get }) => {
      if (set !== undefined) values.set(set.path, set.data);
      return { response: { node: get && { data: values.get(get.path) } }, servedBy: {} };
    },
  });
  const all = upTo(30);
  await Promise.all(
    all.map((at) => channel.execute({ set: { path: `/${at}`, data: valueOf(at) } })),
  );
  const answers = await Promise.all(all.map((at) => channel.execute({ get: { path: `/${at}` } })));
  const read = answers.map(({ response }) => response?.node?.data ?? new Uint8Array(0));
  expect(read.findIndex((data, at) => !valueOf(at).equals(data))).toBe(-1);
});

test("unread large answers leave their connection room for new calls", async () => {
  let answered = 0;
  const node = { data: valueOf(1) };
  const { address } = await contended({
    execute: () => ((answered += 1), { response: { node }, servedBy: {} }),
  });
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  const { path, request } = CoordinationService.get;
  const message = Buffer.concat(framedParts([request.encode({ get: { path: "/a" } })]));
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const ask = () => session.request(head).end(message);
  const unread = upTo(90).map(ask);
  await expect.poll(() => answered, { timeout: 60_000 }).toBe(90);
  for (const _ of upTo(5)) await new Promise((pong) => session.ping(pong));
  const all = [...unread, ask()].map((stream) => once(stream.resume(), "trailers"));
  expect((await Promise.all(all)).filter(([{ "grpc-status": code }]) => code !== "0")).toEqual([]);
});

test("large calls need a reservation also when their client has earned a wide window", async () => {
  const { asked, channel } = await contended({});
  for (const at of upTo(3)) await channel.execute({ set: { path: "/a", data: valueOf(at) } });
  expect(asked.reservations).toBe(3);
});

test("a large call needs a reservation also when its prefix arrives in pieces", async () => {
  const { asked, address } = await contended({});
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  const { path, request } = CoordinationService.set;
  const message = Buffer.concat(framedParts([request.encode({ set: { data: valueOf(1) } })]));
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const stream = session.request(head).resume();
  await new Promise((written) => stream.write(message.subarray(0, 3), written));
  const [answer] = await once(stream.end(message.subarray(3)), "response");
  expect(answer["grpc-message"]).toBeUndefined();
  expect(asked.reservations).toBe(1);
});

test("a client with a wide window may start large calls on all its streams", async () => {
  const { asked, channel } = await contended({});
  const set = { path: "/a", data: valueOf(1) };
  await channel.execute({ set });
  await Promise.all(
    upTo(streamsAtFirst).map(() => channel.execute({ set }, { deadlineMs: 120_000 })),
  );
  expect(asked.reservations).toBe(1 + streamsAtFirst);
});

test("a client with a wide window may send large frames in many held sessions", async () => {
  const begun = new Set<object>();
  const held: (() => void)[] = [];
  const { channel } = await contended({
    session: (stream) => ({
      onPart() {
        if (begun.has(stream)) return;
        begun.add(stream);
        stream.hold?.(true);
        if (held.push(() => stream.hold?.(false)) === 30) setImmediate(() => held.shift()?.());
      },
      onFrame() {
        stream.send({});
        held.shift()?.();
      },
      onClose: () => undefined,
    }),
  });
  const set = { path: "/a", data: valueOf(1) };
  await channel.execute({ set });
  const send = () =>
    new Promise((onFrame, onClose) => {
      channel.session({ onFrame, onClose }).send({ requests: [{ set }] });
    });
  await Promise.all(upTo(30).map(send));
  expect(begun.size).toBe(30);
});

test("bytes that arrive for a held call count against its connection", async () => {
  const base = ledgered({ uploads: 1_700_000 });
  let onStart: (value: unknown) => void = () => undefined;
  const { channel } = await contended({ execute: () => new Promise(onStart) }, {}, base);
  await new Promise((resolve) => {
    onStart = resolve;
    channel.execute({ set: { path: "/a", data: valueOf(1) } }).catch(resolve);
  });
  const held = channel.execute({ set: { path: "/a", data: Buffer.alloc(2_000_000) } });
  await expect(held).rejects.toThrow("share of this node for uploads");
});

test("only a node may have more than one wide window in flight", async () => {
  const { address } = await contended({});
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  const windowBytes = () => session.state.remoteWindowSize;
  await expect.poll(windowBytes, { timeout: 30_000 }).toBe(WINDOW_BYTES);
  const { path } = PeerService.forward;
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  session.request(head).on("error", () => undefined);
  await expect.poll(windowBytes, { timeout: 30_000 }).toBe(FAR_WINDOW_BYTES);
});

test("large calls that a client cancels leave their turn to the next", async () => {
  const { channel } = await contended({});
  const set = { path: "/a", data: valueOf(1) };
  await channel.execute({ exists: { path: "/a" } });
  const cancel = new AbortController();
  setMaxListeners(20, cancel.signal);
  const cancelled = upTo(20).map(() => channel.execute({ set }, { signal: cancel.signal }));
  await Promise.race(cancelled);
  cancel.abort();
  await Promise.allSettled(cancelled);
  expect((await channel.execute({ set })).response?.index).toBe(9);
});

test.each(["execute", "forward"] as const)(
  "500 calls of %s that wait for another node are open at once",
  async (method) => {
    const waiting: (() => void)[] = [];
    const execute = async () => {
      await new Promise<void>((answer) => waiting.push(answer));
      return { response: {}, servedBy: {} };
    };
    const forwarded = { execute, watch: () => new Recorder() };
    const { channel } = await contended(
      method === "execute" ? { execute, forwardedCount: () => waiting.length } : { forwarded },
    );
    for (const _ of upTo(900)) channel[method]({ exists: { path: "/a" } }).catch(() => undefined);
    const openAfterAnswer = () => (waiting.shift()?.(), waiting.length);
    await expect.poll(openAfterAnswer, { timeout: 10_000 }).toBeGreaterThanOrEqual(500);
  },
);

test("hundreds of sessions share a connection, and leave it streams for calls", async () => {
  const { channel } = await contended({});
  const all = upTo(600).map(async () => {
    const recorder = new Recorder();
    channel.session(recorder).send({ requests: [{ id: 1, ping: {} }] });
    await recorder.received(1);
  });
  await Promise.all(all);
  expect((await channel.execute({ exists: { path: "/a" } })).response?.index).toBe(9);
});

test("hundreds of watches without a session share a connection", async () => {
  const { address } = await contended({});
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  const { path, request } = CoordinationService.watch;
  const message = Buffer.concat(framedParts([request.encode({ watch: { path: "/a" } })]));
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const streams = upTo(900).map(() => session.request(head).on("error", () => undefined));
  await Promise.all(streams.map((stream) => once(stream.end(message), "data")));
  expect(session.remoteSettings.maxConcurrentStreams).toBeGreaterThan(900);
});

test.each(["watch", "session"] as const)(
  "each %s beyond a caller's share is refused, and the calls behind it go on",
  async (method) => {
    const base = ledgered({ memory: 1_280_000 });
    const { address } = await contended({}, { streamsPerConnectionMax: 10 }, base);
    const session = http2.connect(`http://${address}`).on("error", () => undefined);
    await once(session, "remoteSettings");
    const open = (path: string) => {
      const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
      return session.request(head).on("error", () => undefined);
    };
    const framed = (message: Buffer) => Buffer.concat(framedParts([message]));
    const { watch, get } = CoordinationService;
    const refusals: unknown[] = [];
    for (const _ of upTo(150)) {
      const stream = open(CoordinationService[method].path).resume();
      stream.on("trailers", (trailers) => refusals.push(trailers["grpc-status"]));
      if (method === "watch") stream.end(framed(watch.request.encode({ watch: { path: "/a" } })));
    }
    const behind = open(get.path).end(framed(get.request.encode({ get: { path: "/a" } })));
    const [answer] = await once(behind.resume(), "response");
    expect(answer).toMatchObject({ "grpc-message": encodeURI("there is no /a") });
    const admitted = base.ledger.uses().find((it) => it.resource === "streams")?.count ?? 0;
    expect(admitted).toBeGreaterThan(90);
    const refused = upTo(150 - admitted).map(() => "8");
    await expect.poll(() => refusals, { timeout: 30_000 }).toEqual(refused);
    expect(refused.length).toBeGreaterThan(40);
  },
);

test("a stream that the node holds takes a narrow window from its client", async () => {
  const { address } = await contended({
    session: (stream) => {
      stream.send({});
      return { onFrame: () => stream.hold?.(true), onClose: () => undefined };
    },
  });
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  const stream = session.request({
    ":method": "POST",
    ":path": CoordinationService.session.path,
    "content-type": "application/grpc",
  });
  stream.on("error", () => undefined).resume();
  const framed = (frame: object): Buffer => Buffer.concat(framedParts([ClientFrame.encode(frame)]));
  stream.write(framed({ acknowledged: 1 }));
  await once(stream, "response");
  stream.write(framed({ requests: [{ set: { data: valueOf(1) } }] }));
  for (const _ of upTo(20)) await new Promise((answered) => session.ping(answered));
  expect(session.socket.bytesWritten).toBeLessThan(200_000);
});
