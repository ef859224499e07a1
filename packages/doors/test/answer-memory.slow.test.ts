/** At every way in, a large answer waits for memory, and returns it once it has been read. */
import { once } from "node:events";
import http2 from "node:http2";
import { type AdmissionControl, crash, frameOf, openChannel, serve } from "@meridian/transport";
import {
  CoordinationService,
  type Encodable,
  type IRequest,
  type IServerFrame,
  WatchKind,
} from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import { loadMethods } from "../src/etcd/protocol/protocol.ts";
import { FrameReader } from "../src/etcd/server/frames.ts";
import { ZookeeperDoor } from "../src/zookeeper/door.ts";
import { RawClient } from "./etcd/support/client.ts";
import { openDoors } from "./etcd/support/live-door.ts";
import { ExecutingNode } from "./support/executing-node.ts";
import { livePlatform } from "./support/live-platform.ts";
import { PlainClient } from "./support/plain-client.ts";

const root = "/regions/us-west/etcd";
const path = `${root}/k`;
const count = 2_500;
const range = { key: btoa("/k/"), range_end: btoa("/k0") };
const soon = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000, interval: 10 });

/** Takes all memory as the same caller, so that none yields. Returns what gives it back. */
function fill(admission: AdmissionControl, store: string) {
  const flow = admission.flow({ address: "127.0.0.1:1", identities: [], store });
  const taken = [0, 1].map(() => flow.answer(() => undefined));
  for (const memory of taken) memory.hold(2 ** 30);
  return () => taken.forEach((memory) => memory.release());
}

/** A member with all of its ports, and `count` keys. */
async function started() {
  const live = await openDoors();
  onTestFinished(() => live.close());
  const [member, door] = [live.members[0]!, live.doors[0]!.address];
  const [coordination, { admission }] = [member.sessions.handlers(), member.sessions.pipeline];
  const node = new ExecutingNode(coordination);
  const server = await serve({ listen: "127.0.0.1:0", coordination, limits: { graceMs: 20 } });
  onTestFinished(() => server.close());
  const [etcd, channel] = [new RawClient(door), openChannel(server.address)];
  onTestFinished(() => (etcd.close(), channel.close()));
  await etcd.call("KV/Put", { key: btoa("/k") });
  const from = { cluster: "us-west", incarnation: 1, index: member.tree.appliedIndex };
  const operations = Array.from({ length: count }, (_, at) => {
    return { create: { path: `${path}/${at}`, data: Buffer.alloc(200) } };
  });
  await node.execute({ multi: { operations } });
  const waiting = () => admission.counts().queues.find(({ queue }) => queue === "answers")?.waiting;
  return {
    member,
    door,
    etcd,
    channel,
    port: server.address,
    watch: { path, kind: WatchKind.PERSISTENT_RECURSIVE, withData: true, from: [from] },
    replay: { create_request: { ...range, start_revision: from.index + 1 } },
    untilWaiting: () => soon(() => expect(waiting()).toBe(1)),
    heldBytes: () => admission.counts().answerBytes,
    fill: () => fill(admission, root),
    async zookeeper() {
      const [log, status] = [{ info() {}, error() {} }, () => crash("no test asks for the status")];
      const opened = await ZookeeperDoor.open({
        node,
        admission,
        host: "127.0.0.1",
        port: 0,
        root,
        status,
        log,
      });
      onTestFinished(() => opened.close());
      return await PlainClient.at(opened.address);
    },
  };
}
type Node = Awaited<ReturnType<typeof started>>;

/** Resolves once `items` has one for each key. */
const untilAll = (items: () => readonly unknown[]) =>
  soon(() => expect(items().length).toBe(count));

function inSession(
  { channel }: Node,
  request: Encodable<IRequest>,
  itemsOf: (frame: IServerFrame) => unknown[],
) {
  const frames: IServerFrame[] = [];
  const stream = channel.session({ onFrame: (frame) => frames.push(frame), onClose() {} });
  stream.send({ hello: { knowsGroups: true }, requests: [{ id: 1, ...request }] });
  return untilAll(() => frames.flatMap(itemsOf));
}

/** Sends a gRPC request on a connection of its own. */
function call(address: string, method: string, message: Uint8Array): http2.ClientHttp2Stream {
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  onTestFinished(() => session.destroy());
  const head = { ":method": "POST", ":path": method, "content-type": "application/grpc" };
  return session
    .request(head)
    .on("error", () => undefined)
    .end(frameOf(message));
}

const whole = { kvs: { length: count } };
const deletion = { ...range, prev_kv: true };
const ways: Record<string, (node: Node) => Promise<unknown>> = {
  "etcd's range": async ({ etcd }) =>
    expect(await etcd.call("KV/Range", range)).toMatchObject({ message: whole }),
  async "etcd's transaction in JSON"({ door }) {
    const body = JSON.stringify({ success: [{ request_range: range }] });
    const response = await fetch(`http://${door}/v3/kv/txn`, { method: "POST", body });
    expect(await response.json()).toMatchObject({ responses: [{ response_range: whole }] });
  },
  async "etcd's past value"({ etcd, member }) {
    const [key, value] = [btoa("/large"), btoa("v".repeat(100_000))];
    await etcd.call("KV/Put", { key, value });
    const revision = member.tree.appliedIndex;
    await etcd.call("KV/Put", { key });
    expect(await etcd.call("KV/Range", { key, revision })).toMatchObject({
      message: { kvs: [{ value }] },
    });
  },
  "etcd's deleted values": async ({ etcd }) =>
    expect(await etcd.call("KV/DeleteRange", deletion)).toMatchObject({
      message: { prev_kvs: whole.kvs },
    }),
  "etcd's hash": async ({ etcd }) =>
    expect((await etcd.call("Maintenance/HashKV", {})).ok).toBe(true),
  "etcd's replay"({ etcd, replay }) {
    const stream = etcd.exchange("Watch/Watch");
    stream.send(replay);
    return untilAll(() => stream.messages.flatMap(({ events = [] }) => events));
  },
  async "etcd's large live revision"({ etcd }) {
    const stream = etcd.exchange("Watch/Watch");
    stream.send({ create_request: deletion });
    await soon(() => expect(stream.messages).toHaveLength(1));
    await etcd.call("KV/DeleteRange", range);
    await etcd.call("KV/Put", { key: btoa("/k/later") });
    const sizes = () => stream.messages.map(({ events = [] }) => (events as unknown[]).length);
    await soon(() => expect(sizes()).toEqual([0, count, 1]));
  },
  async "a plain list"({ channel }) {
    const { response } = await channel.execute({ children: { path } });
    expect(response?.children?.children).toHaveLength(count);
  },
  "a plain replay"({ port, watch }) {
    const seen: unknown[] = [];
    const [{ path: method, request, response }, reader] = [
      CoordinationService.watch,
      new FrameReader(2 ** 30),
    ];
    call(port, method, request.encode({ watch })).on("data", (chunk: Buffer) => {
      for (const bytes of reader.add(chunk))
        seen.push(...(response.decode(bytes).events?.events ?? []));
    });
    return untilAll(() => seen);
  },
  "a session's list": (node) =>
    inSession(node, { children: { path } }, ({ responses }) =>
      responses.flatMap(({ children }) => children?.children),
    ),
  "a session's multi read": (node) =>
    inSession(node, { multiRead: { parts: [{ path, isChildren: true }] } }, ({ responses }) =>
      responses.flatMap(({ reads }) => reads?.parts[0]?.children?.names),
    ),
  "a session's replay": (node) =>
    inSession(node, { watch: node.watch }, (frame) => frame.events.flatMap(({ events }) => events)),
};

test.each(Object.keys(ways))("%s waits for memory while small reads pass", async (way) => {
  const node = await started();
  const free = node.fill();
  const read = ways[way]?.(node);
  await node.untilWaiting();
  expect((await node.etcd.call("KV/Range", { ...range, limit: 10 })).ok).toBe(true);
  free();
  await read;
  await soon(() => expect(node.heldBytes()).toBe(0));
});

test("an answer that outgrows a heap of 3 MiB is refused unwritten, and pages pass", async () => {
  const { member, door } = await started();
  const { admission } = member.sessions.pipeline;
  const [flowOf, heapBytesMax] = [admission.flow.bind(admission), 0.4 * (3 << 20)];
  vi.spyOn(admission, "flow").mockImplementation((owner) => {
    const flow = flowOf(owner);
    return { ...flow, answer: (cut) => ({ ...flow.answer(cut), heapBytesMax }) };
  });
  const etcd = new RawClient(door);
  onTestFinished(() => etcd.close());
  const refused = { text: expect.stringContaining("too large for this node's heap") as string };
  const nested = { success: [{ request_txn: { success: [{ request_delete_range: deletion }] } }] };
  expect(await etcd.call("KV/Range", range)).toMatchObject(refused);
  expect(await etcd.call("KV/DeleteRange", deletion)).toMatchObject(refused);
  expect(await etcd.call("KV/Txn", nested)).toMatchObject(refused);
  const success = [{ request_put: { key: btoa("written") } }, { request_range: range }];
  expect(await etcd.call("KV/Txn", { success })).toMatchObject({
    text: expect.stringContaining("the transaction was applied") as string,
  });
  expect(await etcd.call("KV/Range", { ...range, limit: 3 * 660 })).toMatchObject(refused);
  expect(await etcd.call("KV/Range", { ...range, limit: 3 * 650 })).toMatchObject({
    message: { count: String(count) },
  });
});

test("ZooKeeper's list waits for memory, and does not see the client's next write", async () => {
  const node = await started();
  const client = await node.zookeeper();
  const free = node.fill();
  const [names, code] = [client.children("/k"), client.create("/k/later")];
  await node.untilWaiting();
  await node.etcd.call("KV/Put", { key: btoa("/other") });
  free();
  expect(await names).toHaveLength(count);
  expect(await code).toBe(0);
  await soon(() => expect(node.heldBytes()).toBe(0));
});

test("a distant home's refusal reaches a ZooKeeper client, whose session stays", async () => {
  const platform = await livePlatform();
  const prefix = "/regions/eu/far";
  await platform.setZones({ prefix, consistency: "regional", home: "eu" });
  const door = await platform.door("global", prefix);
  const client = await PlainClient.at(door, 40_000);
  await Promise.all(Array.from({ length: count }, (_, at) => client.create(`/${at}`)));
  const free = fill(platform.group("eu").members[0]!.sessions.pipeline.admission, prefix);
  await expect(client.children("/")).rejects.toThrow(/connection/);
  free();
  expect(await client.connect(door)).toBe("open");
  expect(await client.children("/")).toContain("0");
}, 120_000);

test("unread answers count, and their clients are cut for one that waits", async () => {
  const node = await started();
  const leaveUnread = async (address: string, method: string, message: Uint8Array) => {
    const before = node.heldBytes();
    const stream = call(address, method, message);
    await once(stream, "response");
    await soon(() => expect(node.heldBytes()).toBeGreaterThan(before + 400_000));
    return stream;
  };
  const atDoor = (name: string, asked: object) => {
    const { path: method, request } = loadMethods().get(`/etcdserverpb.${name}`)!;
    return leaveUnread(node.door, method, request.encode(request.fromObject(asked)).finish());
  };
  const { children, watch } = CoordinationService;
  const streams = [
    await atDoor("KV/Range", range),
    await atDoor("Watch/Watch", node.replay),
    await leaveUnread(
      node.port,
      children.path,
      children.request.encode({ children: { path, withData: true } }),
    ),
    await leaveUnread(node.port, watch.path, watch.request.encode({ watch: node.watch })),
  ];
  const free = node.fill();
  expect(await node.etcd.call("KV/Range", range)).toMatchObject({
    text: "etcdserver: too many requests",
  });
  free();
  expect(node.heldBytes()).toBe(0);
  await soon(() => expect(streams.filter(({ closed }) => !closed)).toHaveLength(0));
}, 120_000);

test("etcd's locks and elections go on while a full tree has its reserve", async () => {
  const { member, etcd } = await started();
  vi.spyOn(member, "growthRefusal", "get").mockReturnValue("the memory is full");
  const hasReserve = vi.spyOn(member, "hasReserve", "get").mockReturnValue(true);
  const outcomes = async (lease: number) => [
    (await etcd.call("Lease/LeaseGrant", { ID: lease, TTL: 60 })).ok,
    (await etcd.call("v3lockpb.Lock/Lock", { name: btoa(`/lock${lease}`), lease: 1 })).ok,
    (await etcd.call("v3electionpb.Election/Campaign", { name: btoa(`/vote${lease}`), lease: 1 }))
      .ok,
    (await etcd.call("KV/Put", { key: btoa("/data") })).ok,
  ];
  expect(await outcomes(1)).toEqual([true, true, true, false]);
  hasReserve.mockReturnValue(false);
  expect(await outcomes(2)).toEqual([false, false, false, false]);
});
