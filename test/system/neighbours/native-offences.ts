import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from "node:http2";
import { connect as connectSocket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { frameOf, openChannel, type Resource } from "@meridian/transport";
import {
  AdminService,
  ChangesService,
  Consistency,
  CoordinationService,
  DetourService,
  type Encodable,
  HealthService,
  type Method,
  RecipesService,
} from "@meridian/wire";
import type { Offence, Offences, Scene } from "./offence.ts";

const { session, watch, get, set, multi } = CoordinationService;
const root = "/global/offender";
/** A node has room for 1,000 to 2,000 calls that last. */
const many = { count: 15_000 };
const options = { consistency: Consistency.STRICT };
const mebibyte = 1 << 20;
const overloaded = /share of this node|ENHANCE_YOUR_CALM/;

/** Calls of one method. */
interface Calls {
  readonly path: string;
  readonly bytes?: Buffer;
  /** Whether the client sends `bytes` without ending its side. */
  readonly staysOpen?: boolean;
  /** The bytes that the client reads of each answer. By default, all. */
  readonly windowBytes?: number;
  readonly headers?: object;
  readonly count?: number;
  readonly onOpen?: (stream: ClientHttp2Stream) => void;
}

function callsOf<In>(method: Method<In, unknown>, message: Encodable<In>): Calls {
  const { path, request, requestStream: staysOpen } = method;
  return { path, bytes: frameOf(request.encode(message)), staysOpen };
}

/** Opens calls, a hundred on each connection. A node has room for 500 short calls. */
async function open({ address, refused }: Scene, calls: Calls): Promise<void> {
  const { path, bytes, staysOpen, windowBytes = 65_535, count = 5_000 } = calls;
  const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const tell = ({ "grpc-message": text = "OK" }): void => refused(decodeURI(text));
  const lineOptions = { settings: { initialWindowSize: windowBytes }, maxSessionMemory: 1_000 };
  for (let left = count; left > 0; left -= 100) {
    const line: ClientHttp2Session = connect(`http://${address}`, lineOptions);
    line.on("error", () => undefined);
    for (let at = 0; at < Math.min(left, 100); at += 1) {
      const stream = line.request({ ...head, ...calls.headers });
      stream.on("response", tell).on("trailers", tell).resume();
      stream.on("error", ({ message }) => refused(message));
      if (bytes !== undefined) stream[staysOpen ? "write" : "end"](bytes);
      calls.onOpen?.(stream);
    }
    await sleep(20);
  }
}

function opening(resources: Resource[], calls: Calls, more: Partial<Offence> = {}): Offence {
  const misbehave = (scene: Scene): Promise<void> => open(scene, calls);
  return { protocol: "native", resources, refusal: overloaded, only: "leader", misbehave, ...more };
}

/** Like `opening`, at both nodes. */
function routed(resources: Resource[], misbehave: Offence["misbehave"]): Offence {
  return { protocol: "native", resources, refusal: overloaded, misbehave };
}

async function write({ address }: Scene, bytes: number): Promise<void> {
  await openChannel(address).execute({
    set: { path: root, data: Buffer.alloc(bytes), version: -1 },
  });
}

/** Has each of many sessions wait for one lock. */
async function contend(scene: Scene): Promise<void> {
  const { openSession, lock } = RecipesService;
  const line = connect(`http://${scene.address}`);
  const { path, bytes } = callsOf(openSession, { path: root, timeoutMs: 10_000 });
  const sessions = Array.from({ length: 100 }, async () => {
    const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
    const answer = Buffer.concat(await line.request(head).end(bytes).toArray());
    return openSession.response.decode(answer.subarray(5)).session;
  });
  for (const own of await Promise.all(sessions))
    await open(scene, { ...callsOf(lock, { path: `${root}/lock`, session: own }), count: 100 });
}

/** A gRPC message of a mebibyte without its end. */
const half = frameOf(Buffer.alloc(mebibyte)).subarray(0, -5);
const halves = { bytes: half, staysOpen: true, count: 300 };
const zeros = set.request.encode({ set: { path: root, data: Buffer.alloc(4_000_000) } });

/** Sends the same bytes on many connections. */
function sending(protocol: Offence["protocol"], ...parts: readonly Buffer[]): Offence {
  async function misbehave({ address, refused }: Scene): Promise<void> {
    const [host, port] = address.split(":");
    const sockets = Array.from({ length: 300 }, () => connectSocket(Number(port), host));
    await new Promise((onClose) => {
      for (const socket of sockets) {
        socket.on("error", () => undefined).once("close", onClose);
        for (const part of parts) socket.resume().write(part);
      }
    });
    refused("the connection was closed");
  }
  return { protocol, resources: ["uploads"], refusal: /closed/, only: "leader", misbehave };
}

/** Like `open`, but waits for the first refusal, since a node reads few large messages at once. */
function uploading(protocol: Offence["protocol"], path: string): Offence {
  const misbehave = (scene: Scene): Promise<void> =>
    new Promise((resolve) => {
      const refused = (text: string): void => (scene.refused(text), resolve());
      void open({ ...scene, refused }, { ...halves, path });
    });
  return { protocol, resources: ["uploads"], refusal: overloaded, only: "leader", misbehave };
}

export const nativeOffences: Offences = {
  "opens streams that send nothing": opening(["streams"], { ...many, path: session.path }),
  "opens calls that send nothing": opening(["requests"], { path: get.path }),
  "leaks health watches": opening(["streams"], { ...callsOf(HealthService.watch, {}), ...many }),
  "leaks Watch calls": routed(["streams", "watches"], (scene) =>
    open(scene, { ...callsOf(watch, { watch: { path: root }, options }), ...many }),
  ),
  "leaks Leader calls": routed(["waits", "watches"], (scene) =>
    open(scene, {
      ...callsOf(RecipesService.leader, { path: `${root}/election`, wait: true }),
      ...many,
    }),
  ),
  "leaks Lock calls": routed(["waits", "watches"], contend),
  "leaks change streams": opening(["streams"], {
    ...callsOf(ChangesService.follow, { open: { prefixes: [root] }, creditBytes: mebibyte }),
    ...many,
  }),
  "leaks detours": opening(
    ["streams"],
    {
      ...callsOf(DetourService.open, { opening: { cluster: "global", path: session.path } }),
      ...many,
    },
    { only: "forwarder" },
  ),
  "floods the native port with writes": routed(["requests"], (scene) =>
    open(scene, callsOf(set, { set: { path: root, version: -1 } })),
  ),
  "floods a node with status calls": opening(["requests"], callsOf(AdminService.status, {})),
  "sends requests that swell in the heap": opening(
    ["requests"],
    {
      ...callsOf(multi, { multi: { operations: Array.from({ length: 70_000 }, () => ({})) } }),
      count: 100,
    },
    { resources: [], refusal: /TOO_MANY_PARTS/ },
  ),
  "sends requests that swell in gzip": opening(["requests"], {
    path: set.path,
    bytes: frameOf(gzipSync(zeros)).fill(1, 0, 1),
    headers: { "grpc-encoding": "gzip" },
    staysOpen: true,
    count: 300,
  }),
  "reads no answer of the native port": routed(["output", "requests"], async (scene) => {
    await write(scene, 60_000);
    await open(scene, { ...callsOf(get, { get: { path: root }, options }), windowBytes: 0 });
  }),
  "reads no change stream": opening(["output", "streams"], {
    ...callsOf(ChangesService.follow, { open: {}, creditBytes: 64 * mebibyte }),
    windowBytes: 0,
  }),
  "resets its calls at once": {
    protocol: "native",
    resources: ["requests"],
    misbehave: (scene) =>
      open(scene, {
        ...callsOf(get, { get: { path: root }, options }),
        onOpen: (stream) => stream.once("ready", () => stream.close(constants.NGHTTP2_CANCEL)),
      }),
  },
  "half sends calls to the native port": uploading("native", set.path),
  "half sends frames to the native port": uploading("native", session.path),
  "half sends calls to an etcd door": uploading("etcd", "/etcdserverpb.KV/Put"),
  "half sends JSON to an etcd door": sending(
    "etcd",
    Buffer.from(`POST /v3/kv/put HTTP/1.1\r\nhost: a\r\ncontent-length: ${mebibyte + 1}\r\n\r\n`),
    half,
  ),
  "half sends packets to a ZooKeeper door": sending(
    "zookeeper",
    Buffer.from([0, 15, 0, 0]),
    half.subarray(0, 900_000),
  ),
};
