import { once } from "node:events";
import http2, { type ClientHttp2Session, type ClientHttp2Stream } from "node:http2";
import { AdminService, CoordinationService, PeerService } from "@meridian/wire";
import { afterEach, expect, test } from "vitest";
import { admitAll, openChannel, serve, type FrameStream, type Server } from "../src/index.ts";
import { Recorder, codeOf, echo, rejection } from "./networks.ts";
import { seats } from "./ports/seats.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

async function start(
  limits: object,
  session = echo.session,
  admission = admitAll,
): Promise<Server> {
  const coordination = { ...echo, session, admission };
  const listen = "127.0.0.1:0";
  const server = await serve({ listen, coordination, limits: { graceMs: 20, ...limits } });
  closing.push(() => server.close());
  return server;
}

function connected(address: string): ClientHttp2Session {
  const session = http2.connect(`http://${address}`);
  session.on("error", () => undefined);
  closing.push(() => session.destroy());
  return session;
}

/** Resolves when the server has accepted the connection. */
async function greeted(session: ClientHttp2Session): Promise<void> {
  await new Promise((resolve) => session.once("remoteSettings", resolve));
}

async function closed(session: ClientHttp2Session): Promise<void> {
  if (session.closed || session.destroyed) return;
  await new Promise<void>((resolve) => session.once("close", () => resolve()));
}

function call(session: ClientHttp2Session, path: string, more = {}): ClientHttp2Stream {
  const headers = { "content-type": "application/grpc", te: "trailers", ...more };
  const stream = session.request({ ":method": "POST", ":path": path, ...headers });
  stream.on("error", () => undefined);
  const nothing = Buffer.from([0, 0, 0, 0, 0]);
  if (path === CoordinationService.session.path) stream.write(nothing);
  else stream.end(nothing);
  return stream;
}

/** Returns a call's result: the response's HTTP status, or the error code that ended the stream. */
function outcome(stream: ClientHttp2Stream): Promise<string> {
  return new Promise((resolve) => {
    stream.once("response", ({ ":status": status }) => resolve(`answered ${status}`));
    stream.once("close", () => resolve(`closed ${stream.rstCode}`));
  });
}

test("a connection above the limit is closed until another ends; the others work", async () => {
  const { address } = await start({}, echo.session, seats(2));
  const [first, second] = [connected(address), connected(address)];
  await Promise.all([greeted(first), greeted(second)]);
  const third = connected(address);
  call(third, CoordinationService.session.path);
  await closed(third);
  expect(await outcome(call(first, CoordinationService.get.path))).toBe("answered 200");
  second.close();
  await closed(second);
  // The server notices the closed connection only after a delay.
  for (let left = 100; ; left -= 1) {
    const next = connected(address);
    const told = await outcome(call(next, CoordinationService.get.path));
    if (told === "answered 200") break;
    expect(left).toBeGreaterThan(0);
    await closed(next);
  }
});

test("a peer is accepted where clients no longer are", async () => {
  const { address } = await start({}, echo.session, seats(1));
  await greeted(connected(address));
  const peer = connected(address);
  // No group exists here: the test only needs the request to arrive.
  expect(await outcome(call(peer, PeerService.connect.path))).toBe("answered 200");
  expect(await outcome(call(peer, PeerService.meet.path))).toBe("answered 200");
});

test("another node's channel and an operator's call pass where a client's does not", async () => {
  const { address } = await start({}, echo.session, seats(1));
  await greeted(connected(address));
  const channel = openChannel(address, { isNode: true });
  closing.push(() => channel.close());
  const refusal = await rejection(channel.execute({ get: { path: "/a" } }));
  expect(["REGION_UNAVAILABLE", "OVERLOADED", "UNKNOWN"]).not.toContain(codeOf(refusal));
  const other = connected(address);
  expect(await outcome(call(other, AdminService.status.path))).toBe("answered 200");
  call(other, CoordinationService.get.path);
  await closed(other);
});

test("idle connections above the limit are closed soon, and keep no peer out", async () => {
  const { address } = await start({}, echo.session, seats(1));
  await greeted(connected(address));
  const silent = Array.from({ length: 80 }, () => connected(address));
  await Promise.race(silent.map(closed));
  const peer = connected(address);
  expect(await outcome(call(peer, PeerService.meet.path))).toBe("answered 200");
  await Promise.all(silent.map(closed));
  expect(await outcome(call(peer, PeerService.meet.path))).toBe("answered 200");
});

test("a connection that uses too much memory gets no more streams, others do", async () => {
  const data = Buffer.alloc(1 << 20);
  const loud = (stream: FrameStream<object>): Recorder<unknown> => {
    for (let sent = 0; sent < 8; sent += 1) stream.send({ responses: [{ node: { data } }] });
    return new Recorder();
  };
  const { address } = await start({ connectionMemoryMiB: 1 }, loud);
  const greedy = connected(address);
  const deaf = call(greedy, CoordinationService.session.path).pause();
  expect(await outcome(deaf)).toBe("answered 200");
  const more = Array.from({ length: 20 }, () => call(greedy, CoordinationService.get.path));
  const outcomes = await Promise.all(more.map(outcome));
  expect(outcomes).toContain(`closed ${http2.constants.NGHTTP2_ENHANCE_YOUR_CALM}`);
  const channel = openChannel(address);
  closing.push(() => channel.close());
  const refusal = await rejection(channel.execute({ get: { path: "/a" } }));
  expect(codeOf(refusal)).not.toBe("REGION_UNAVAILABLE");
});

test("a client is asked for a new connection before its stream ids end", async () => {
  const session = connected((await start({})).address);
  await greeted(session);
  session.setNextStreamID(2 ** 31 - 101);
  const told = once(session, "goaway");
  const calls = [1, 2, 3].map(() => outcome(call(session, CoordinationService.execute.path)));
  expect((await told)[0]).toBe(http2.constants.NGHTTP2_NO_ERROR);
  expect(await Promise.all(calls)).toEqual(calls.map(() => "answered 200"));
});

test.each(["2160H", "43200M", "2592000S"])("a timeout of %s does not end a call", async (time) => {
  const session = connected((await start({})).address);
  const lasting = call(session, CoordinationService.session.path, { "grpc-timeout": time });
  const brief = call(session, CoordinationService.session.path, { "grpc-timeout": "100m" });
  const ended = (stream: ClientHttp2Stream, name: string) =>
    once(stream.resume(), "end").then(() => name);
  expect(await Promise.race([ended(lasting, "lasting"), ended(brief, "brief")])).toBe("brief");
});

test.each(["a", "é", "😀"])(
  "an error with a long path of %s fits into trailers",
  async (letter) => {
    const channel = openChannel((await start({})).address);
    closing.push(() => channel.close());
    const error = await rejection(
      channel.execute({ get: { path: `/${letter.repeat(7_000)}/end` } }),
    );
    expect(error).toMatchObject({ code: "NO_NODE", hint: "n2" });
    expect(String(error)).toMatch(/there is no \/.+….+\/end/u);
    expect(encodeURI(String(error)).length).toBeLessThan(3_000);
  },
);
