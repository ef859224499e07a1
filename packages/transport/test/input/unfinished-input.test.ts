import { once } from "node:events";
import http2 from "node:http2";
import { CoordinationService, type IServerFrame } from "@meridian/wire";
import { afterEach, expect, test } from "vitest";
import { frameOf, openChannel, type ServerLimits, serve } from "../../src/index.ts";
import { ledgered } from "./ledgered.ts";
import { Recorder, echo } from "../networks.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const mebibyte = 1 << 20;

async function start(limits: Partial<ServerLimits>, uploads = Infinity): Promise<string> {
  const all = { graceMs: 20, ...limits };
  const coordination = { ...echo, admission: ledgered({ uploads }) };
  const server = await serve({ listen: "127.0.0.1:0", coordination, limits: all });
  closing.push(() => server.close());
  return server.address;
}

/**
 * Connects, and returns a function that starts a 2 MiB message on a new stream. Its promise
 * resolves when that stream ends.
 */
function beginner(address: string): (path: string, bytes: number) => Promise<string> {
  const session = http2.connect(`http://${address}`);
  session.on("error", () => undefined);
  const streams: http2.ClientHttp2Stream[] = [];
  // Node 20 corrupts its own memory if a session is destroyed with much data left to write.
  closing.push(() => {
    for (const stream of streams) stream.close(http2.constants.NGHTTP2_CANCEL);
    return new Promise<void>((resolve) => session.close(() => resolve()));
  });
  return (path, bytes) => {
    const stream = session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
    });
    streams.push(stream);
    const begun = Buffer.alloc(5 + bytes);
    begun.writeUInt32BE(2 * mebibyte, 1);
    stream.write(begun);
    stream.resume();
    return new Promise((resolve) => {
      stream.once("error", (error) => resolve(error.message));
      stream.once("trailers", (trailers) => resolve(String(trailers["grpc-status"])));
      stream.once("close", () => resolve("closed"));
    });
  };
}

const overloaded = "8";

test.each([
  ["a stream of frames", CoordinationService.session.path],
  ["a single call", CoordinationService.execute.path],
])("incomplete messages of a connection are bounded: %s", async (_, path) => {
  const address = await start({}, 3 * mebibyte);
  const begin = beginner(address);
  const ends = [1, 1.1, 1.2].map((size) => begin(path, Math.floor(size * mebibyte)));
  expect(await Promise.race(ends)).toBe(overloaded);
});

test("a server cuts off the client with the most bytes, and serves the others", async () => {
  const address = await start({}, 3.5 * mebibyte);
  const [modest, greedy] = [beginner(address), beginner(address)];
  const { path } = CoordinationService.session;
  let isModestOver = false;
  void modest(path, mebibyte).then(() => {
    isModestOver = true;
  });
  const ends = [greedy(path, 1.2 * mebibyte), greedy(path, 1.2 * mebibyte)];
  expect(await Promise.race(ends)).toBe(overloaded);
  expect(isModestOver).toBe(false);
  const channel = openChannel(address);
  closing.push(() => channel.close());
  const client = new Recorder<IServerFrame>();
  const stream = channel.session(client);
  for (let id = 1; id <= 8; id += 1) {
    stream.send({ requests: [{ id, create: { path: "/a", data: Buffer.alloc(mebibyte) } }] });
  }
  await client.received(8);
});

test("a message whose next part does not come is refused", async () => {
  const begin = beginner(await start({ unfinishedMs: 100 }));
  const { path } = CoordinationService.session;
  const deadline = "4";
  expect(await begin(path, 1_000)).toBe(deadline);
});

test("a large call widens the window while another call is incomplete", async () => {
  const session = http2.connect(`http://${await start({})}`);
  closing.push(() => session.destroy());
  const { path, request } = CoordinationService.execute;
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const open = () =>
    session
      .request(head)
      .on("error", () => undefined)
      .resume();
  const create = { path: "/a", data: Buffer.alloc(mebibyte) };
  const body = frameOf(request.encode({ request: { create } }));
  open().write(body.subarray(0, 100));
  await once(open().end(body), "close");
  expect(session.remoteSettings.initialWindowSize).toBe(4 * mebibyte);
});
