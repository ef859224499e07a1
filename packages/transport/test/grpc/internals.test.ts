import { once } from "node:events";
import { constants, type ServerHttp2Session } from "node:http2";
import { promisify } from "node:util";
import grpc from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import { definitionOf } from "../../src/grpc/definition.ts";
import {
  addSettings,
  clientInternals,
  Connections,
  keepListener,
  removeReader,
  resetCall,
  serverInternals,
  takeListeners,
  trafficOf,
  wrapConnect,
} from "../../src/grpc/internals.ts";

const path = "/test.Test/Talk";
const asIs = (bytes: Buffer): Buffer => bytes;

interface Patches {
  readonly credentials?: grpc.ChannelCredentials;
  readonly onSession?: (session: ServerHttp2Session) => void;
}

/** Opens a call between a plain grpc-js client and server, so that no fallback hides a change. */
async function openCall({
  credentials = grpc.credentials.createInsecure(),
  onSession,
}: Patches = {}) {
  const server = new grpc.Server();
  addSettings(server, { maxHeaderListSize: 12_345 });
  const accepted = new Promise<grpc.ServerDuplexStream<Buffer, Buffer>>((talk) => {
    server.addService(definitionOf({ talk: { path, requestStream: true, responseStream: true } }), {
      talk,
    });
  });
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind("127.0.0.1:0", grpc.ServerCredentials.createInsecure());
  const connections = new Connections(server, 1 << 20, (session) => onSession?.(session));
  const client = new grpc.Client(`127.0.0.1:${port}`, credentials, { "grpc.enable_http_proxy": 0 });
  onTestFinished(() => {
    client.close();
    server.forceShutdown();
  });
  const call = client.makeBidiStreamRequest(path, asIs, asIs);
  call.on("error", () => undefined);
  const status = new Promise<grpc.StatusObject>((resolve) => call.once("status", resolve));
  const served = await accepted;
  serverInternals(served).maybeSendMetadata();
  await once(call, "metadata");
  return { call, served, status, connections };
}

test("a server call exposes its compression, and sends a status", async () => {
  const { served, status } = await openCall();
  expect(serverInternals(served).incomingEncoding).toBe("identity");
  serverInternals(served).sendStatus({ code: 5, details: "gone", metadata: null });
  expect(await status).toMatchObject({ code: 5, details: "gone" });
});

test("a client call exposes its unread messages, and ends with a given status", async () => {
  const { call, status } = await openCall();
  expect(clientInternals(call)?.unpushedReadMessages).toEqual([]);
  clientInternals(call)?.cancelWithStatus(8, "too large");
  expect(await status).toMatchObject({ code: 8, details: "too large" });
});

test("added settings reach the client", async () => {
  const { call } = await openCall();
  expect(clientInternals(call)?.http2Stream.session?.remoteSettings.maxHeaderListSize).toBe(12_345);
});

test("grpc-js reads a stream through listeners that can be removed", async () => {
  const { call, served } = await openCall();
  for (const stream of [serverInternals(served).stream, clientInternals(call)?.http2Stream]) {
    if (stream === undefined) throw new Error("the call has no stream");
    expect(stream.listenerCount("data")).toBe(1);
    expect(stream.listenerCount("end")).toBeGreaterThan(0);
    const kept = keepListener(() => undefined);
    removeReader(stream.on("data", kept));
    expect(stream.listeners("data")).toEqual([kept]);
  }
});

test("grpc-js sees a new stream only when it is passed on", async () => {
  const readers: number[] = [];
  const onSession = (session: ServerHttp2Session): void => {
    const pass = takeListeners(session, "stream");
    session.on("stream", (...event) => {
      readers.push(event[0].listenerCount("data"));
      pass(event);
      readers.push(event[0].listenerCount("data"));
    });
  };
  await openCall({ onSession });
  expect(readers).toEqual([0, 1]);
});

test("a reset reaches the client with its code", async () => {
  const { served, status } = await openCall();
  resetCall(served, constants.NGHTTP2_ENHANCE_YOUR_CALM);
  expect((await status).code).toBe(grpc.status.RESOURCE_EXHAUSTED);
});

test("the connections of a server are found, measured and cut", async () => {
  const sessions: ServerHttp2Session[] = [];
  const { connections, status } = await openCall({ onSession: (each) => sessions.push(each) });
  expect(sessions.map((session) => trafficOf(session).taken > 0)).toEqual([true]);
  connections.cut();
  expect((await status).code).toBe(grpc.status.UNAVAILABLE);
});

test("a client connects through the wrapped step of its credentials", async () => {
  const credentials = grpc.credentials.createInsecure();
  let sockets = 0;
  wrapConnect(credentials, (connect) => (socket) => {
    sockets += 1;
    return connect(socket);
  });
  await openCall({ credentials });
  expect(sockets).toBe(1);
});
