import { once } from "node:events";
import http2 from "node:http2";
import { gzipSync } from "node:zlib";
import { frameOf } from "@meridian/transport";
import { expect, onTestFinished, test, vi } from "vitest";
import { loadMethods, type Method } from "../../../src/etcd/protocol/protocol.ts";
import { FrameReader } from "../../../src/etcd/server/frames.ts";
import { RawClient } from "../support/client.ts";
import { openDoors } from "../support/live-door.ts";

const methodOf = (name: string) => loadMethods().get(`/etcdserverpb.${name}`) as Method;
const [put, watch] = [methodOf("KV/Put"), methodOf("Watch/Watch")];
const bytesOf = ({ request }: Method, message: object) =>
  request.encode(request.fromObject(message)).finish();
const flagged = (bytes: Uint8Array): Buffer => frameOf(bytes).fill(1, 0, 1);
const key = Buffer.from("a");

async function opened() {
  const live = await openDoors();
  const address = live.doors[0]?.address ?? "";
  const [session, client] = [http2.connect(`http://${address}`), new RawClient(address)];
  onTestFinished(async () => {
    session.destroy();
    client.close();
    await live.close();
  });
  const head = { ":method": "POST", "content-type": "application/grpc", "grpc-encoding": "gzip" };
  const open = ({ path }: Method) => session.request({ ...head, ":path": path });
  const statusOf = async (method: Method, frame: Buffer): Promise<string> => {
    const stream = open(method).end(frame).resume();
    const status: http2.IncomingHttpHeaders = {};
    for (const event of ["response", "trailers"])
      stream.on(event, (headers) => Object.assign(status, headers));
    await once(stream, "close");
    const text = decodeURIComponent(String(status["grpc-message"] ?? ""));
    return `${String(status["grpc-status"])} ${text}`;
  };
  return { open, statusOf, client };
}

test.each([5, 1_000_000])("a put of %i bytes may be compressed with gzip", async (size) => {
  const { statusOf, client } = await opened();
  const value = Buffer.alloc(size, "v");
  expect(await statusOf(put, flagged(gzipSync(bytesOf(put, { key, value }))))).toBe("0 ");
  const message = { kvs: [{ value: value.toString("base64") }] };
  expect(await client.call("KV/Range", { key })).toMatchObject({ message });
});

test("a stream takes compressed and plain messages in their order", async () => {
  const stream = (await opened()).open(watch);
  const [reader, ids] = [new FrameReader(2 ** 20), [] as string[]];
  stream.on("data", (chunk: Buffer) => {
    for (const message of reader.add(chunk)) {
      const answer = watch.response.toObject(watch.response.decode(message), { longs: String });
      ids.push(String(answer["watch_id"]));
    }
  });
  const frames = [7, 8, 9].map((id) => {
    const bytes = bytesOf(watch, { create_request: { key, watch_id: id } });
    return id === 8 ? frameOf(bytes) : flagged(gzipSync(bytes));
  });
  stream.write(Buffer.concat(frames));
  await vi.waitFor(() => expect(ids).toEqual(["7", "8", "9"]), 10_000);
});

test.each([put, watch])("$path refuses what swells too much, or is no gzip", async (method) => {
  const { statusOf, client } = await opened();
  expect(await statusOf(method, flagged(gzipSync(Buffer.alloc(2 ** 21 + 1))))).toBe(
    "8 grpc: received message after decompression larger than max 2097152",
  );
  expect(await statusOf(method, flagged(Buffer.from("no gzip at all")))).toMatch(
    /^13 grpc: failed to decompress the message/,
  );
  expect(await client.call("KV/Range", { key })).toMatchObject({ ok: true });
});
