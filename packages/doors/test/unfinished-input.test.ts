/** At every door, requests that clients start but never finish use a bounded amount of memory. */
import http2 from "node:http2";
import { connect } from "node:net";
import { afterEach, expect, test } from "vitest";
import { JuteWriter } from "../src/zookeeper/jute/writer.ts";
import { connectRequest } from "../src/zookeeper/protocol/record.ts";
import { openDoors } from "./etcd/support/live-door.ts";
import { openZookeeperDoors } from "./support/live-zookeeper.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const mebibyte = 1 << 20;
/** Enough requests to exceed a caller's share of the 64 MiB that a node has for uploads. */
const manyRequests = 64;

test.each(["/etcdserverpb.KV/Put", "/etcdserverpb.Watch/Watch"])(
  "etcd clients cannot begin any number of requests: %s",
  async (path) => {
    const live = await openDoors();
    closing.push(() => live.close());
    const ends = Array.from({ length: manyRequests }, () => {
      const session = http2.connect(`http://${live.doors[0]?.address}`);
      session.on("error", () => undefined);
      closing.push(() => session.close());
      const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
      const stream = session.request({ ...head, te: "trailers" });
      stream.on("error", () => undefined);
      closing.push(() => stream.close());
      const begun = Buffer.alloc(mebibyte);
      begun.writeUInt32BE(mebibyte, 1);
      stream.write(begun);
      return new Promise((resolve) => stream.once("close", () => resolve(stream.rstCode)));
    });
    expect(await Promise.race(ends)).toBe(http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
  },
);

test("a client of etcd's gateway cannot begin any number of requests", async () => {
  const live = await openDoors();
  closing.push(() => live.close());
  const ends = begin(live.doors[0]?.address, () => {
    const length = `content-length: ${2 * mebibyte}`;
    return Buffer.from(`POST /v3/kv/put HTTP/1.1\r\nhost: door\r\n${length}\r\n\r\n`);
  });
  expect(await Promise.race(ends)).toBe("closed");
});

test("ZooKeeper clients cannot begin any number of packets", async () => {
  const live = await openZookeeperDoors();
  closing.push(() => live.close());
  const ends = begin(live.addresses, () => {
    const to = new JuteWriter();
    const common = { protocolVersion: 0, lastZxidSeen: 0, timeoutMs: 20_000, sessionId: 0 };
    connectRequest.write(to, { ...common, password: Buffer.alloc(16) });
    const length = Buffer.alloc(4);
    length.writeInt32BE(mebibyte + 1);
    return Buffer.concat([to.packet(), length]);
  });
  expect(await Promise.race(ends)).toBe("closed");
});

/** Opens many connections, and sends a request's header and first megabyte on each. */
function begin(address = "", headOf: () => Buffer): readonly Promise<string>[] {
  const [host = "", port = ""] = address.split(":");
  return Array.from({ length: manyRequests }, () => {
    const socket = connect(Number(port), host);
    closing.push(() => socket.destroy());
    socket.on("error", () => undefined);
    socket.resume();
    socket.write(Buffer.concat([headOf(), Buffer.alloc(mebibyte)]));
    return new Promise((resolve) => socket.once("close", () => resolve("closed")));
  });
}
