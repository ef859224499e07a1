import { once } from "node:events";
import http2 from "node:http2";
import { expect, test } from "vitest";
import { RawClient } from "./support/client.ts";
import { openDoors } from "./support/live-door.ts";

/** Sends raw bytes to a path, and returns the response's status code and message. */
async function answerTo(address: string, path: string, bytes: string, encoding?: string) {
  const session = http2.connect(`http://${address}`);
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const stream = session.request({ ...head, ...(encoding && { "grpc-encoding": encoding }) });
  stream.end(Buffer.from(bytes, "hex"));
  const [answer] = (await once(stream, "response")) as [http2.IncomingHttpHeaders];
  session.destroy();
  return `${String(answer["grpc-status"])} ${decodeURIComponent(String(answer["grpc-message"]))}`;
}

const put = "/etcdserverpb.KV/Put";

// The expected codes and messages come from etcd 3.4.
test("what is no request is refused as by etcd, and others go on", async () => {
  const live = await openDoors();
  const [{ address } = { address: "" }] = live.doors;
  const cases = [
    [put, "0000000004ffffffff", "13 grpc: error unmarshalling request: unexpected EOF"],
    [put, "", "2 EOF"],
    [put, "00000000640a01", "2 unexpected EOF"],
    [put, "01000000020a00", "13 grpc: compressed flag set with identity or empty encoding"],
    [put, "0000300000", "8 grpc: received message larger than max (3145728 vs. 2097152)"],
    ["/etcdserverpb.KV/Nope", "", "12 unknown method Nope for service etcdserverpb.KV"],
    ["/x.Y/Z", "", "12 unknown service x.Y"],
    ["/x", "", '8 malformed method name: "/x"'],
  ] as const;
  const told = await Promise.all(cases.map(([path, bytes]) => answerTo(address, path, bytes)));
  expect(told).toEqual(cases.map(([, , answer]) => answer));
  expect(await answerTo(address, put, "01000000020a00", "snappy")).toBe(
    '12 grpc: Decompressor is not installed for grpc-encoding "snappy"',
  );
  const other = new RawClient(address);
  const request = { key: Buffer.from("a"), value: Buffer.from("1") };
  expect(await other.call("KV/Put", request)).toMatchObject({ ok: true });
  other.close();
  await live.close();
});

test("a connection outlasts 5,000 cancelled streams", async (context) => {
  const rounds = 50;
  const live = await openDoors();
  const session = http2.connect(`http://${live.doors[0]?.address ?? ""}`);
  context.onTestFinished(() => live.close());
  const head = { ":method": "POST", "content-type": "application/grpc" };
  const cancel = async (): Promise<void> => {
    const stream = session.request({ ...head, ":path": "/etcdserverpb.Watch/Watch" });
    await once(stream, "response");
    stream.close(http2.constants.NGHTTP2_CANCEL);
  };
  for (let round = 0; round < rounds; round += 1)
    await Promise.all(Array.from({ length: 100 }, cancel));
  expect([session.closed, session.destroyed]).toEqual([false, false]);
  session.destroy();
});
