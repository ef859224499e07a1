import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { get } from "node:https";
import { connect as connectPlain } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { afterEach, expect, test } from "vitest";
import { openDoors } from "./etcd/support/live-door.ts";
import { openZookeeperDoors } from "./support/live-zookeeper.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const file = (name: string): Buffer =>
  readFileSync(join(import.meta.dirname, "../../transport/test/certificates", name));
const [authority, certificate, key] = ["authority.pem", "node.pem", "node.key"].map(file);
const own = { ca: authority, cert: certificate, key };

/** Creates a door's certificates, and records its reasons for rejecting clients. */
function security() {
  const reasons: string[] = [];
  const current = { authority, certificate, key } as Record<
    "authority" | "certificate" | "key",
    Buffer
  >;
  const tls = { current, onRenewal: () => () => undefined };
  return { tls, reasons, onRefusal: ({ reason }: { reason: string }) => reasons.push(reason) };
}

test("a door for ZooKeeper's clients serves those with a certificate", async () => {
  const { reasons, ...secure } = security();
  const live = await openZookeeperDoors(1, secure);
  closing.push(() => live.close());
  const port = Number(live.addresses.split(":")[1]);
  const known = connect({ port, host: "127.0.0.1", ...own });
  known.write("ruok");
  expect(await text(known)).toBe("imok");
  const unknown = connect({ port, host: "127.0.0.1", ca: authority }).resume();
  const plain = connectPlain(port, "127.0.0.1", () => plain.write("ruok")).resume();
  for (const socket of [unknown, plain]) socket.on("error", () => undefined);
  await Promise.all([once(unknown, "close"), once(plain, "close")]);
  expect(reasons.toSorted()).toEqual([
    expect.stringContaining("presented no certificate"),
    expect.stringContaining("used plain text, but this port requires TLS"),
  ]);
});

test("a door for etcd's clients serves those with a certificate and tells others why", async () => {
  const { reasons, ...secure } = security();
  const live = await openDoors(1, undefined, secure);
  closing.push(() => live.close());
  const url = `https://${live.doors[0]?.address ?? ""}`;
  const answer = await new Promise<string>((resolve, reject) => {
    get(`${url}/version`, own, (response) => resolve(text(response))).once("error", reject);
  });
  expect(JSON.parse(answer)).toHaveProperty("etcdserver");
  const known = connectHttp2(url, own);
  closing.push(() => known.destroy());
  const range = known.request({ ":method": "POST", ":path": "/v3/kv/range" });
  range.end(JSON.stringify({ key: Buffer.from("a").toString("base64") }));
  expect(JSON.parse(await text(range))).toHaveProperty("header.revision");
  const session = connectHttp2(url, { ca: authority });
  closing.push(() => session.destroy());
  const grpc = { ":method": "POST", "content-type": "application/grpc" };
  const stream = session.request({ ...grpc, ":path": "/etcdserverpb.KV/Range" });
  stream.resume();
  const [trailers] = (await once(stream, "trailers")) as [Record<string, string>];
  expect(trailers["grpc-status"]).toBe("16");
  expect(reasons).toEqual([expect.stringContaining("presented no certificate")]);
});

test.each([
  ["http", /requires TLS; enable TLS in the client/],
  ["https", /requires one; .* configure the client to use it/],
])("an etcd client over %s without a certificate gets a usable remedy", async (scheme, remedy) => {
  const live = await openDoors(1, undefined, security());
  closing.push(() => live.close());
  const session = connectHttp2(`${scheme}://${live.doors[0]?.address ?? ""}`, { ca: authority });
  closing.push(() => session.destroy());
  const grpc = { ":method": "POST", "content-type": "application/grpc" };
  const stream = session.request({ ...grpc, ":path": "/etcdserverpb.KV/Range" }).resume();
  const [trailers] = (await once(stream, "trailers")) as [Record<string, string>];
  const message = decodeURIComponent(trailers["grpc-message"] ?? "");
  expect(message).toMatch(remedy);
  expect(message).not.toContain("meridian context");
});
