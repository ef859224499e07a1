/** Hundreds of large reads at once, at every way in, on nodes with a heap of 256 MiB. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { connect as connectHttp2, constants, type IncomingHttpHeaders } from "node:http2";
import { join } from "node:path";
import { connect, type Meridian } from "@meridian/client";
import { etcdMethods } from "@meridian/doors";
import { frameOf } from "@meridian/transport";
import {
  ClientFrame,
  Consistency,
  CoordinationService,
  ErrorCode,
  type IPosition,
  ServerFrame,
  WatchKind,
} from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";

import { GrpcConnection } from "../scale/grpc-connection.ts";
import { base64, Gateway } from "./stores/gateway.ts";
import { StorePlatform, threeHomes } from "./stores/store-platform.ts";
import { until } from "./support/condition.ts";
import { cleanEnvironment, program } from "./support/program.ts";
import { ZookeeperFrames, zookeeperRequest } from "./support/zookeeper-frames.ts";

const [keys, events, readers] = [60_000, 2_000, 400];
const [from, to] = ["/pods/", "/pods0"];
const leaseSeconds = 10;
/** How a node ends a watch whose events it has no room for. Clients then resume the watch. */
const resets = new Set([constants.NGHTTP2_ENHANCE_YOUR_CALM, constants.NGHTTP2_INTERNAL_ERROR]);

/** Resolves to "answer", "refusal", or what went wrong. */
type Read = () => Promise<string>;
/** Connects a reader. */
type Way = () => Promise<Read>;

const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

test.each(["eu", "europe"])(
  "large reads of stores in %s get an answer or a refusal, and no lease is lost",
  async (home) => {
    const platform = await StorePlatform.start({
      global: threeHomes["global"],
      groups: { europe: { primary: { region: "eu", voters: 1 } } },
      regions: { eu: { voters: 1 } },
      processes: {
        "eu-1": ["eu-1"],
        "eu-europe-1": ["eu-europe-1"],
        global: ["us-global-1", "ap-global-1", "sa-witness-1"],
      },
    });
    onTestFinished(() => platform[Symbol.asyncDispose]());
    const [endpoint = "", member = ""] = platform.endpoints;
    const etcd = await filledStore(platform, "etcd", home);
    const zookeeper = await filledStore(platform, "zookeeper", home);
    const nodes = await Promise.all(["eu-1", "eu-europe-1"].map((it) => shrink(platform, it)));
    const gateway = new Gateway(etcd.door);
    const lease = await until("a lease", 60_000, () => gateway.grant(leaseSeconds));
    await gateway.put("/held", "", { lease });
    using _renewal = renew(etcd.door, lease);
    await using client = await connect({
      endpoints: [endpoint],
      onSession: (event) => console.log(new Date(), JSON.stringify(event)),
    });
    await client.create(`${zookeeper.root}/held`, "", { ephemeral: true });
    const { header } = await gateway.must("kv/range", { key: base64("/held") });
    await fill(client, `${etcd.root}/events`, events);
    const before = { cluster: home, incarnation: 1, index: Number(header?.revision) };

    const ways = Object.entries({
      ...etcdWays(etcd.door),
      ...meridianWays(endpoint, home === "eu" ? endpoint : member, `${zookeeper.root}/pods`),
      ...zookeeperWays(zookeeper.door),
    });
    const replays = Object.entries(replayWays(etcd.door, endpoint, `${etcd.root}/events`, before));
    const endSession = await keepSession(zookeeper.door);
    const wrong = [...(await flood(ways)), ...(await flood(replays))];
    expect(nodes.map((node) => node.exitCode ?? node.signalCode)).toEqual([null, null]);
    expect([...wrong, ...(await endSession())]).toEqual([]);
    for (const [way, open] of [...ways, ...replays])
      expect([way, await open().then((read) => read())]).toEqual([way, "answer"]);
    expect((await gateway.must("kv/range", { key: base64("/held") })).kvs).toHaveLength(1);
    await client.get(`${zookeeper.root}/held`);
  },
);

/** Returns the wrong outcomes. All readers connect first, since a busy node accepts them slowly. */
async function flood(ways: readonly [string, Way][]): Promise<readonly string[]> {
  const connected: [string, Read[]][] = [];
  for (const [way, open] of ways) connected.push([way, await Promise.all(times(readers, open))]);
  const sinceMs = Date.now();
  const floods = connected.map(async ([way, reads]) => {
    const outcomes = await Promise.all(reads.map((read) => read().catch(String)));
    const { length } = outcomes.filter((it) => it === "answer");
    console.log(`${way}: ${length} answered, all ended in ${Date.now() - sinceMs} ms`);
    return outcomes.flatMap((it) => (it === "answer" || it === "refusal" ? [] : `${way}: ${it}`));
  });
  return [...new Set((await Promise.all(floods)).flat())];
}

async function filledStore(platform: StorePlatform, protocol: string, home: string) {
  const door = (await platform.create(protocol, protocol, "--home", home))("eu-1");
  const shown = await platform.must("store", "show", protocol, "-o", "json");
  const { root } = JSON.parse(shown) as { root: string };
  await using client = await connect({ endpoints: platform.endpoints });
  await fill(client, `${root}/pods`, keys);
  return { door, root };
}

async function fill(client: Meridian, parent: string, count: number): Promise<void> {
  await client.create(parent);
  const data = "v".repeat(100);
  for (let first = 0; first < count; first += 2_000) {
    const paths = times(2_000, (at) => `${parent}/${first + at}`);
    await client.multi(paths.map((path) => ({ kind: "create", path, data })));
  }
}

/** Restarts a node with the heap that the image gives to a container of 512 MiB. */
async function shrink(platform: StorePlatform, node: string): Promise<ChildProcess> {
  await platform.stop(node);
  const config = join(platform.scratch.path, "config", `${node}.yaml`);
  const args = ["--max-old-space-size=256", program, "server", "--config", config];
  const log = openSync(join(platform.scratch.path, `${node}-shrunk.log`), "a");
  const child = spawn(process.execPath, args, {
    env: cleanEnvironment(),
    stdio: ["ignore", "ignore", log],
  });
  closeSync(log);
  onTestFinished(async () => {
    if (child.kill("SIGKILL")) await once(child, "close");
  });
  return child;
}

function etcdRequest(name: string, message: object): [path: string, bytes: Buffer] {
  const path = `/etcdserverpb.${name}`;
  return [path, Buffer.from(etcdMethods().get(path)!.request.encode(message).finish())];
}

function renew(door: string, ID: string): Disposable {
  const [path, bytes] = etcdRequest("Lease/LeaseKeepAlive", { ID });
  const connection = new GrpcConnection(door);
  const stream = connection.open(path, { onMessage() {}, onEnd: () => connection.close() });
  return setInterval(() => stream.send(bytes), 1_000);
}

/** Keeps a ZooKeeper session by small reads. The result ends it, and returns what went wrong. */
async function keepSession(door: string): Promise<() => Promise<readonly string[]>> {
  const frames = await ZookeeperFrames.open(door);
  const codes: Promise<number | string>[] = [];
  let worstMs = 0;
  const timer = setInterval(() => {
    const sinceMs = Date.now();
    const code = frames.ask(zookeeperRequest.exists, "/pods", false).catch(String);
    codes.push(code.finally(() => (worstMs = Math.max(worstMs, Date.now() - sinceMs))));
  }, 1_000);
  return async () => {
    using _ = frames;
    clearInterval(timer);
    const seen = new Set(await Promise.all(codes));
    console.log(`a small ZooKeeper read took at most ${worstMs} ms`);
    return [...seen].flatMap((code) => (code === 0 ? [] : `ZooKeeper session: ${code}`));
  };
}

function etcdWays(door: string): Record<string, Way> {
  const [path, range] = etcdRequest("KV/Range", {
    key: Buffer.from(from),
    range_end: Buffer.from(to),
  });
  const json = JSON.stringify({ key: base64(from), range_end: base64(to) });
  return {
    "etcd range": posting(door, path, frameOf(range), keys * 100),
    "etcd gateway": posting(door, "/v3/kv/range", json, keys * 200),
  };
}

function zookeeperWays(door: string): Record<string, Way> {
  const { getChildren, getData } = zookeeperRequest;
  const asking =
    (...request: Parameters<ZookeeperFrames["ask"]>): Way =>
    async () => {
      const frames = await ZookeeperFrames.open(door);
      return () =>
        frames
          .ask(...request)
          .then(
            (code) => (code === 0 ? "answer" : `code ${code}`),
            ({ message }: Error) =>
              message.includes("ended the connection") ? "refusal" : message,
          )
          .finally(() => frames[Symbol.dispose]());
    };
  const multiRead = 22;
  const partOf = (type: number) => [type, false, -1, "/pods", false];
  const parts = [getChildren, getData, getChildren].flatMap(partOf);
  return {
    "ZooKeeper children": asking(getChildren, "/pods", false),
    "ZooKeeper multi read": asking(multiRead, ...parts, -1, true, -1),
  };
}

function meridianWays(endpoint: string, owner: string, path: string): Record<string, Way> {
  const { children: unary, session } = CoordinationService;
  const children = { path, withData: true };
  return {
    "plain children": posting(
      endpoint,
      unary.path,
      frameOf(unary.request.encode({ children })),
      500_000,
    ),
    async "session children"() {
      const connection = new GrpcConnection(owner);
      let settle = (_outcome: string): void => undefined;
      const onMessage = (bytes: Buffer): void => {
        const { welcome, responses } = ServerFrame.decode(bytes);
        const { code, message = "answer" } = responses[0]?.error ?? {};
        if (welcome ?? responses[0]) settle(code === ErrorCode.OVERLOADED ? "refusal" : message);
      };
      const stream = connection.open(session.path, { onMessage, onEnd: () => settle("ended") });
      connection.leave();
      const ask = (frame: Parameters<typeof ClientFrame.encode>[0]): Promise<string> => {
        stream.send(ClientFrame.encode(frame));
        return new Promise((resolve) => (settle = resolve));
      };
      await ask({ hello: { region: "eu", knowsGroups: true } });
      return () => ask({ requests: [{ id: 1, children }] }).finally(() => stream.close());
    },
  };
}

function replayWays(
  door: string,
  endpoint: string,
  path: string,
  before: IPosition,
): Record<string, Way> {
  const range = { key: Buffer.from("/events/"), range_end: Buffer.from("/events0") };
  const create_request = { ...range, start_revision: before.index + 1 };
  const [method, request] = etcdRequest("Watch/Watch", { create_request });
  const { watch: plain } = CoordinationService;
  const watch = { path, kind: WatchKind.PERSISTENT_RECURSIVE, withData: true, from: [before] };
  const strict = plain.request.encode({ watch, options: { consistency: Consistency.STRICT } });
  return {
    "etcd replay": posting(door, method, frameOf(request), events * 100),
    "plain replay": posting(endpoint, plain.path, frameOf(strict), events * 100),
  };
}

/** Posts gRPC or, for text, JSON. An answer has at least `bytesMin`; a watch ends after that. */
function posting(address: string, path: string, body: Buffer | string, bytesMin: number): Way {
  const type = typeof body === "string" ? "application/json" : "application/grpc";
  const isWatch = path.endsWith("/Watch");
  const settings = { initialWindowSize: 4 << 20 };
  return async () => {
    const connection = connectHttp2(`http://${address}`, { settings });
    await once(connection, "remoteSettings");
    connection.on("error", () => undefined).setLocalWindowSize(settings.initialWindowSize);
    return async () => {
      let [bytes, last] = [0, {} as IncomingHttpHeaders];
      const note = (headers: IncomingHttpHeaders): void => void (last = headers);
      const stream = connection.request({
        ":method": "POST",
        ":path": path,
        "content-type": type,
        "grpc-timeout": "5M",
      });
      stream.on("response", note).on("trailers", note);
      stream.end(body).on("data", ({ length }: Buffer) => {
        if ((bytes += length) >= bytesMin && isWatch) stream.close(constants.NGHTTP2_CANCEL);
      });
      try {
        await once(stream, "close");
      } catch (error) {
        if (isWatch && resets.has(stream.rstCode)) return "refusal";
        throw error;
      } finally {
        connection.close();
      }
      const status = Number(last["grpc-status"] ?? last[":status"]);
      const isUnopened = isWatch && bytes === 0 && status === 14;
      if (isUnopened || status === 8 || status === 429) return "refusal";
      return (status === 0 || status === 200) && bytes >= bytesMin
        ? "answer"
        : `${status} ${String(last["grpc-message"]).slice(0, 220)}`;
    };
  };
}
