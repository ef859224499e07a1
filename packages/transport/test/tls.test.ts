import { once } from "node:events";
import { readFileSync } from "node:fs";
import http2 from "node:http2";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import nodeTls from "node:tls";
import { afterEach, expect, test, vi } from "vitest";
import { GrpcPeerConnector, PEER_CONNECTING } from "../src/grpc/peer-connector.ts";
import { PEER_LIMITS } from "../src/peers/peer-transport.ts";
import { openChannel, renewedCertificates, serve, type Tls } from "../src/index.ts";
import { codeOf, echo, rejection } from "./networks.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

/** Reads a certificate from a test CA whose key is no longer available. It is valid until 2125. */
const file = (name: string): Buffer =>
  readFileSync(join(import.meta.dirname, "certificates", name));
const tls: Tls = {
  authority: file("authority.pem"),
  certificate: file("node.pem"),
  key: file("node.key"),
};

test("with certificates, only callers that present one are served", async () => {
  const limits = { graceMs: 20 };
  const server = await serve({ listen: "127.0.0.1:0", coordination: echo, limits, tls });
  closing.push(() => server.close());
  const known = openChannel(`localhost:${server.port}`, { tls });
  const plain = openChannel(server.address);
  closing.push(
    () => known.close(),
    () => plain.close(),
  );
  const answer = await known.execute({ create: { path: "/a" } });
  expect(answer.servedBy?.node).toBe("n1");
  const refused = rejection(plain.execute({ get: { path: "/a" } }, { deadlineMs: 2000 }));
  expect(codeOf(await refused)).toBe("UNAUTHENTICATED");
});

test("connections share the parsed certificates until these are renewed", async () => {
  const server = await serve({ listen: "127.0.0.1:0", coordination: echo, tls });
  const handshakes = vi.spyOn(nodeTls, "connect");
  closing.push(
    () => server.close(),
    () => handshakes.mockRestore(),
  );
  let { authority } = tls;
  const renewed = renewedCertificates(() => ({ ...tls, authority }));
  const contextsAfterCall = async (): Promise<number> => {
    const channel = openChannel(`localhost:${server.port}`, { tls: renewed });
    closing.push(() => channel.close());
    await channel.execute({ create: { path: "/a" } });
    const options = handshakes.mock.calls.map(([first]) => first as nodeTls.ConnectionOptions);
    return new Set(options.map(({ secureContext }) => secureContext)).size;
  };
  expect([await contextsAfterCall(), await contextsAfterCall()]).toEqual([1, 1]);
  authority = Buffer.concat([authority, authority]);
  expect(await contextsAfterCall()).toBe(2);
});

test("a handshake that outlasts a call to a peer serves the next call", async () => {
  const server = await serve({ listen: "127.0.0.1:0", coordination: echo, tls });
  const held: Socket[] = [];
  const busy = createServer((socket) => held.push(socket.on("error", () => undefined)));
  await new Promise<void>((resolve) => busy.listen(0, "127.0.0.1", resolve));
  closing.push(
    () => server.close(),
    () => busy.close(),
  );
  const address = `localhost:${(busy.address() as AddressInfo).port}`;
  const peers = new GrpcPeerConnector(() => address, { ...PEER_LIMITS, ...PEER_CONNECTING }, tls);
  const call = (ms: number) => peers.call("a", "/grpc.health.v1.Health/Check", Buffer.alloc(0), ms);
  await expect(call(50)).rejects.toMatchObject({ code: "DEADLINE" });
  await expect.poll(() => held.length, { timeout: 10_000 }).toBe(1);
  held[0]?.pipe(connect(server.port, "127.0.0.1").on("error", () => undefined)).pipe(held[0]);
  await call(10_000);
  expect(held).toHaveLength(1);
});

test("a caller without a certificate stays refused when it resumes its TLS session", async () => {
  const server = await serve({ listen: "127.0.0.1:0", coordination: echo, tls });
  closing.push(() => server.close());
  let session: Buffer | undefined;
  for (const isResumed of [false, true]) {
    const options = { ca: tls.authority, ALPNProtocols: ["h2"], session };
    const socket = nodeTls.connect(server.port, "127.0.0.1", options);
    socket.on("session", (ticket) => (session = ticket));
    const client = http2.connect(`https://${server.address}`, { createConnection: () => socket });
    closing.push(() => client.destroy());
    const head = { ":method": "POST", ":path": "/meridian.v1.Coordination/Execute" };
    const call = client.request({ ...head, "content-type": "application/grpc" });
    const said = {};
    for (const part of ["response", "trailers"]) call.on(part, (it) => Object.assign(said, it));
    await once(call.end(Buffer.alloc(5)).resume(), "close");
    expect(socket.isSessionReused()).toBe(isResumed);
    expect({ isResumed, ...said }).toMatchObject({ isResumed, "grpc-status": "16" });
  }
});
