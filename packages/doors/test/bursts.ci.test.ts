/** Door clients that send large bursts of requests get complete responses. */
import { once } from "node:events";
import http from "node:http";
import http2 from "node:http2";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Shape } from "../src/zookeeper/jute/shape.ts";
import { JuteWriter } from "../src/zookeeper/jute/writer.ts";
import { opcode, xid } from "../src/zookeeper/protocol/opcode.ts";
import {
  dataAndStat,
  pathWatch,
  replyHeader,
  setDataRequest,
} from "../src/zookeeper/protocol/record.ts";
import { RawClient as EtcdClient } from "./etcd/support/client.ts";
import { openDoors } from "./etcd/support/live-door.ts";
import { openZookeeperDoors } from "./support/live-zookeeper.ts";
import { RawClient as ZookeeperClient, request } from "./support/raw-zookeeper.ts";

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);
const valueOf = (at: number): Buffer => Buffer.alloc(1_000_000, at + 1);

async function etcd() {
  const live = await openDoors();
  const address = live.doors[0]?.address ?? "";
  const client = new EtcdClient(address);
  onTestFinished(() => live.close());
  onTestFinished(() => client.close());
  const call = async (name: string, asked: object): Promise<Record<string, unknown>> => {
    const answer = await client.call(name, asked);
    if (!answer.ok) throw new Error(`${answer.code} ${answer.text}`);
    return answer.message;
  };
  return { address, client, call };
}

test("an etcd client puts and gets more large values at once than a connection holds", async () => {
  const { call } = await etcd();
  const keys = upTo(16).map((at) => Buffer.from(`/${at}`));
  await Promise.all(keys.map((key, at) => call("KV/Put", { key, value: valueOf(at) })));
  const answers = await Promise.all(keys.map((key) => call("KV/Range", { key })));
  const values = answers.map(({ kvs }) => (kvs as { value: string }[])[0]?.value);
  expect(values.findIndex((value, at) => value !== valueOf(at).toString("base64"))).toBe(-1);
});

test("large puts that an etcd client cancels leave their turn to the next", async () => {
  const { address } = await etcd();
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  const head = {
    ":method": "POST",
    ":path": "/etcdserverpb.KV/Put",
    "content-type": "application/grpc",
  };
  const message = Buffer.alloc(1_000_005);
  message.writeUInt32BE(1_000_000, 1);
  const cancel = new AbortController();
  for (const _ of upTo(8)) {
    const stream = session.request(head, { signal: cancel.signal }).on("error", () => undefined);
    await new Promise((written) => stream.write(message.subarray(0, 40_000), written));
  }
  await new Promise((answered) => session.ping(answered));
  cancel.abort();
  // All zeros is not a valid request, but the door can report that only after reading it all.
  const [answer] = await once(session.request(head).end(message), "response");
  expect(answer).toMatchObject({ "grpc-message": expect.stringContaining("unmarshalling") });
});

test("hundreds of open watch streams leave an etcd client streams for other calls", async () => {
  const { client, call } = await etcd();
  const key = Buffer.from("/watched");
  const streams = upTo(300).map(() => client.exchange("Watch/Watch"));
  for (const stream of streams) stream.send({ create_request: { key } });
  const all = (count: number) => () =>
    expect(streams.filter(({ messages }) => messages.length !== count)).toHaveLength(0);
  await vi.waitFor(all(1), 60_000);
  await call("KV/Put", { key });
  await vi.waitFor(all(2), 60_000);
});

test("thousands of etcd watches on one stream are created in order", async () => {
  const stream = (await etcd()).client.exchange("Watch/Watch");
  const ids = upTo(3_000).map((at) => String(at + 1));
  for (const id of ids) stream.send({ create_request: { key: Buffer.from(id), watch_id: id } });
  await vi.waitFor(() => expect(stream.messages).toHaveLength(ids.length), 60_000);
  expect(stream.messages.map(({ watch_id: id }) => id)).toEqual(ids);
});

test("a ZooKeeper client gets a burst of small and large answers in order", async () => {
  const live = await openZookeeperDoors();
  const client = new ZookeeperClient(live.addresses);
  onTestFinished(() => live.close());
  onTestFinished(() => client.close());
  await client.greet();
  let sent = 0;
  const send = <T>(type: number, shape: Shape<T>, value: T): void => {
    const to = new JuteWriter();
    shape.write(to, value);
    client.send(request((sent += 1), type, to.packet().subarray(4)));
  };
  const path = "/";
  for (const version of upTo(6))
    send(opcode.setData, setDataRequest, { path, data: valueOf(version), version });
  for (const _ of upTo(5_000)) send(opcode.exists, pathWatch, { path, watch: false });
  for (const _ of upTo(3)) send(opcode.getData, pathWatch, { path, watch: false });
  const values: Uint8Array[] = [];
  for (const at of upTo(sent)) {
    const answer = (await client.packet())!;
    expect(replyHeader.read(answer)).toMatchObject({ xid: at + 1, error: 0 });
    if (at >= sent - 3) values.push(dataAndStat.read(answer).data!);
  }
  expect(values.map((value) => valueOf(5).equals(value))).toEqual([true, true, true]);
});

test("a ZooKeeper client hears of the node while its large packet arrives slowly", async () => {
  const live = await openZookeeperDoors();
  const client = new ZookeeperClient(live.addresses);
  onTestFinished(() => live.close());
  onTestFinished(() => client.close());
  client.timeoutMs = 3_000;
  await client.greet();
  const to = new JuteWriter();
  setDataRequest.write(to, { path: "/", data: valueOf(1), version: -1 });
  const packet = request(1, opcode.setData, to.packet().subarray(4));
  client.send(packet.subarray(0, 100_000));
  let sent = 100_000;
  const trickle = setInterval(() => client.send(packet.subarray(sent, (sent += 10))), 50);
  onTestFinished(() => clearInterval(trickle));
  expect(replyHeader.read((await client.packet())!)).toMatchObject({ xid: xid.ping, error: 0 });
  clearInterval(trickle);
  client.send(packet.subarray(sent));
  expect(replyHeader.read((await client.packet())!)).toMatchObject({ xid: 1, error: 0 });
});

test("the gateway takes and returns many large values at once", async () => {
  const { address } = await etcd();
  const post = async (method: string, asked: object): Promise<Record<string, unknown>> => {
    const body = JSON.stringify(asked);
    const answer = await fetch(`http://${address}/v3/kv/${method}`, { method: "POST", body });
    return (await answer.json()) as Record<string, unknown>;
  };
  // Vary the lengths to cover every kind of Base64 padding.
  const kvs = upTo(30).map((at) => {
    const value = valueOf(at).subarray(at).toString("base64");
    return { key: btoa(`/${10 + at}`), value };
  });
  const puts = await Promise.all(kvs.map((kv) => post("put", kv)));
  expect(puts.map(({ error }) => error)).toEqual(kvs.map(() => undefined));
  const all = await post("range", { key: btoa("/10"), range_end: btoa("/15") });
  const keys = await post("range", { key: btoa("/10"), range_end: btoa("/15"), keys_only: true });
  const whole = (keys["kvs"] as object[]).map((kv, at) => ({ ...kv, value: kvs[at]?.value }));
  expect(JSON.stringify(all) === JSON.stringify({ ...keys, kvs: whole })).toBe(true);
});

test("thousands of watches in one request to the gateway are created in order", async () => {
  const { address } = await etcd();
  const ids = upTo(3_000).map((at) => String(at + 1));
  const lines = ids.map((id) =>
    JSON.stringify({ create_request: { key: btoa(id), watch_id: id } }),
  );
  const asked = http.request(`http://${address}/v3/watch`, { method: "POST" });
  onTestFinished(() => void asked.destroy());
  asked.on("error", () => undefined).end(lines.join("\n"));
  const [answer] = (await once(asked, "response")) as [http.IncomingMessage];
  const created: string[] = [];
  for await (const line of createInterface(answer).on("error", () => undefined)) {
    const { result } = JSON.parse(line) as { result: { watch_id: string } };
    if (created.push(result.watch_id) === ids.length) break;
  }
  expect(created).toEqual(ids);
});

test("the gateway answers pipelined requests in order", async () => {
  const { address } = await etcd();
  const { hostname, port } = new URL(`http://${address}`);
  const socket = connect(Number(port), hostname);
  onTestFinished(() => void socket.destroy());
  const requests = upTo(100).map((at) => {
    const body = JSON.stringify({ key: btoa("/a"), value: btoa(`${at}`), prev_kv: true });
    return `POST /v3/kv/put HTTP/1.1\r\nhost: a\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  });
  let answers = "";
  socket.on("data", (bytes) => (answers += bytes.toString())).write(requests.join(""));
  const statuses = (): string[] => answers.match(/(?<=HTTP\/1.1 )\d+/g) ?? [];
  await vi.waitFor(() => expect(statuses()).toHaveLength(100), 60_000);
  expect(statuses()).toEqual(upTo(100).map(() => "200"));
  const before = answers.match(/(?<="value":")[^"]+/g)?.map(atob);
  expect(before).toEqual(upTo(99).map(String));
});
