import { once } from "node:events";
import http2 from "node:http2";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { frameOf, type Resource, WINDOW_BYTES } from "@meridian/transport";
import { expect, onTestFinished, test, vi } from "vitest";
import { openDoors } from "../support/live-door.ts";

const patience = { timeout: 30_000 };
const mebibyte = 2 ** 20;
const grpc = { ":method": "POST", "content-type": "application/grpc" };
const puts = [
  {
    way: "gRPC",
    head: { ...grpc, ":path": "/etcdserverpb.KV/Put" },
    // The key "k", and the length of the value.
    body: frameOf(Buffer.concat([Buffer.of(10, 1, 107, 18, 128, 128, 64), Buffer.alloc(mebibyte)])),
  },
  {
    way: "JSON",
    head: { ":method": "POST", ":path": "/v3/kv/put" },
    body: Buffer.from(JSON.stringify({ key: btoa("k"), value: "A".repeat(mebibyte) })),
  },
] as const;

async function opened() {
  const live = await openDoors(1, undefined, undefined, { admission: { uploadMs: 600_000 } });
  onTestFinished(() => live.close());
  const { address } = live.doors[0]!;
  const { admission } = live.members[0]!.sessions.pipeline;
  const session = http2.connect(`http://${address}`).on("error", () => undefined);
  onTestFinished(() => session.destroy());
  await once(session, "remoteSettings");
  const send = ({ head, body }: { head: http2.OutgoingHttpHeaders; body: Buffer }) => {
    return session
      .request(head)
      .on("error", () => undefined)
      .resume()
      .end(body);
  };
  const held = (name: Resource): number =>
    admission.ledger.uses().find(({ resource }) => resource === name)?.size ?? 0;
  return { address, admission, session, send, held };
}

test.each(puts)("a large put in $way widens both windows", async (put) => {
  const { session, send } = await opened();
  await once(send(put), "close");
  expect(session.remoteSettings.initialWindowSize).toBe(WINDOW_BYTES);
  expect(session.state.remoteWindowSize).toBeGreaterThan(mebibyte);
});

test.each(puts)("a put in $way that waits in a wide window is charged", async (put) => {
  const { admission, send, held } = await opened();
  await once(send(put), "close");
  const other = admission.flow({ address: "other:1", identities: [] });
  other.reserve(2 * mebibyte, () => undefined);
  const waiting = send(put);
  await vi.waitFor(() => expect(held("uploads")).toBeGreaterThan(0.9 * mebibyte), patience);
  other.close();
  await once(waiting, "close");
  expect([waiting.rstCode, held("uploads")]).toEqual([0, 0]);
});

test("a body that no handler reads is refused beyond the store's share", async () => {
  const { admission, session, send, held } = await opened();
  await once(send(puts[0]), "close");
  admission.ledger.provide("uploads", () => mebibyte / 2);
  // The page cannot be sent, so its stream stays open.
  session.settings({ initialWindowSize: 0 });
  const stream = send({ head: { ":method": "POST", ":path": "/version" }, body: puts[0].body });
  await vi.waitFor(() => {
    expect(stream.rstCode).toBe(http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
  }, patience);
  expect(held("uploads")).toBe(0);
});

test("a connection is renewed before its stream ids run out", async () => {
  const { session, send } = await opened();
  session.setNextStreamID(2 ** 31 - 101);
  const [[code], [trailers]] = await Promise.all([
    once(session, "goaway"),
    once(send(puts[0]), "trailers"),
  ]);
  expect([code, trailers["grpc-status"]]).toEqual([0, "0"]);
});

test("an idle connection to the gateway stays open and charged", async () => {
  const { address, held } = await opened();
  const before = held("connections");
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
  socket.write("GET /version HTTP/1.1\r\nhost: door\r\n\r\n");
  await once(socket, "data");
  // By default, Node.js closes it within six seconds.
  await sleep(6_500);
  expect([socket.readableEnded, held("connections")]).toEqual([false, before + 1]);
  socket.destroy();
  await vi.waitFor(() => expect(held("connections")).toBe(before), patience);
});
