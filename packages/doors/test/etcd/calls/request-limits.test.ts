import { once } from "node:events";
import http2 from "node:http2";
import { frameOf } from "@meridian/transport";
import protobuf from "protobufjs";
import { expect, onTestFinished, test, vi } from "vitest";
import { JsonValues } from "../../../src/etcd/server/json-values.ts";
import { openDoors } from "../support/live-door.ts";

const tooDeep = "meridian: the request is nested too deeply; transactions may nest 128 levels";

async function openDoor(): Promise<string> {
  const live = await openDoors();
  onTestFinished(() => live.close());
  return `http://${live.doors[0]?.address ?? ""}`;
}

async function post(url: string, body: string): Promise<string> {
  const response = await fetch(url, { method: "POST", body });
  const text = await response.text();
  return response.ok ? "ok" : `${response.status} ${(JSON.parse(text) as Error).message}`;
}

/** Sends a put inside `depth` transactions over gRPC. */
async function nestedCall(url: string, depth: number): Promise<string> {
  const field = (number: number, body: Uint8Array): Uint8Array =>
    new protobuf.Writer()
      .uint32(8 * number + 2)
      .bytes(body)
      .finish();
  let txn = field(2, field(2, field(1, Buffer.from("a"))));
  for (let level = 1; level < depth; level += 1) txn = field(2, field(4, txn));
  const session = http2.connect(url);
  const head = { ":method": "POST", "content-type": "application/grpc" };
  const stream = session.request({ ...head, ":path": "/etcdserverpb.KV/Txn" });
  let last: http2.IncomingHttpHeaders = {};
  stream.on("response", (it) => (last = it)).on("trailers", (it: typeof last) => (last = it));
  await once(stream.end(frameOf(txn)).resume(), "close");
  session.destroy();
  return decodeURIComponent(`${String(last["grpc-status"])} ${String(last["grpc-message"] ?? "")}`);
}

test("transactions nest as deeply as in etcd, and deeper ones are the caller's fault", async () => {
  const url = await openDoor();
  const tooMany = "etcdserver: too many operations in txn request";
  const depths = [128, 129, 3_000];
  const overGrpc = await Promise.all(depths.map((depth) => nestedCall(url, depth)));
  expect(overGrpc).toEqual(["0 ", `3 ${tooMany}`, `3 ${tooDeep}`]);
  const bodies = depths.map((depth) => {
    const put = '{"success":[{"request_put":{"key":"YQ=="}}]}';
    return '{"success":[{"request_txn":'.repeat(depth - 1) + put + "}]}".repeat(depth - 1);
  });
  const overJson = await Promise.all(bodies.map((body) => post(`${url}/v3/kv/txn`, body)));
  expect(overJson).toEqual(["ok", `400 ${tooMany}`, `400 ${tooDeep}`]);
});

const digits = "9".repeat(2_000_000);
const cut = `${"9".repeat(40)}...`;

test.each([
  ["a long number", `"limit":${digits}`, `400 json: cannot unmarshal number ${cut} into`],
  ["a long fraction", `"limit":${digits}.5`, "400 invalid character 'I' looking"],
  ["a long name of an enum", `"sort_order":"${digits}"`, `400 unknown value "${cut.slice(1)}`],
  ["deep lists", `"sort_order":${"[".repeat(100_000)}`, `400 ${tooDeep}`],
  ["a field that every object has", '"constructor":1,"__proto__":{}', "ok"],
])("%s gets a short answer from the gateway", async (_, member, answer) => {
  const told = await post(`${await openDoor()}/v3/kv/range`, `{"key":"YQ==",${member}}`);
  expect(told.slice(0, 200)).toContain(answer);
  expect(told.length).toBeLessThan(200);
});

test("a stream's requests are found wherever its chunks end, without parsing them", () => {
  const texts = [String.raw`{"a":"}\"\\"}`, '\n{"b":[{},"]"]}', "{}", " null", '"x"', "\n5"];
  const whole = texts.join("").replace("null", "null ");
  using parse = vi.spyOn(JSON, "parse");
  for (let size = 1; size <= whole.length; size += 1) {
    const values = new JsonValues();
    const chunks = whole.match(new RegExp(`.{1,${size}}`, "gs")) ?? [];
    const found = [...chunks.flatMap((chunk) => values.add(chunk)), ...values.end()];
    expect(found.map((it) => it.trim())).toEqual(texts.map((it) => it.trim()));
  }
  expect(parse.mock.calls.length).toBe(0);
});

test("a stream's request is refused as soon as it is too large", () => {
  const values = new JsonValues();
  values.add(`{"key":"${"a".repeat(4_000_000)}`);
  expect(() => values.add("a".repeat(200_000))).toThrow("request is too large");
});
