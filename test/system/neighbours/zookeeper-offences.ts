import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { opcode } from "@meridian/doors/zookeeper-protocol";
import { type Channel, openChannel } from "@meridian/transport";
import { Consistency, type Encodable, type IRequest, WatchKind } from "@meridian/wire";
import { type Call, type Field, openSession, packetOf } from "../stores/zookeeper-client.ts";
import type { Offence, Offences, Scene } from "./offence.ts";

type Asked = readonly [Call, ...Field[]];

const anyone: Field = [[31, "world", "anyone"]];
/** A watch on a path of this length takes 16 KB, so that few requests fill a node. */
const long = "x".repeat(8_000);
const share = /used up its share/;
const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));
/** Resolves in time for a busy machine, while the offence goes on. */
const briefly = (work: readonly Promise<unknown>[]) =>
  Promise.race([Promise.all(work), sleep(8_000)]).then(() => undefined);

/** Sends requests without waiting, and resolves once they are answered or the socket closes. */
async function pipeline(
  { address, refused }: Scene,
  count: number,
  make: (at: number) => Asked,
  { isReading = true } = {},
): Promise<void> {
  const [host, port] = address.split(":");
  const socket = connect(Number(port), host).on("error", () => undefined);
  const closed = new Promise((resolve) => socket.once("close", resolve));
  void closed.then(() => refused("the connection was closed"));
  socket.write(packetOf(0, 0n, 4_000, 0n, Buffer.alloc(16), false));
  const answered = isReading ? answers(socket, count + 1, refused) : closed;
  for (let first = 0; first < count && !socket.destroyed; first += 100) {
    const packets = times(Math.min(100, count - first), (at) => {
      const [call, ...fields] = make(first + at);
      return packetOf(1, opcode[call], ...fields);
    });
    await new Promise((resolve) => socket.write(Buffer.concat(packets), resolve));
  }
  setInterval(() => socket.write(packetOf(-2, opcode.ping)), 1_000);
  await Promise.race([answered, closed]);
}

function answers(socket: Socket, count: number, refused: Scene["refused"]): Promise<void> {
  let [unread, left] = [Buffer.alloc(0), count];
  return new Promise((resolve) => {
    socket.on("data", (chunk: Buffer) => {
      unread = Buffer.concat([unread, chunk]);
      while (unread.length >= 4 && unread.length >= 4 + unread.readInt32BE()) {
        if (unread.readInt32BE(4) === 1) refused(`error ${unread.readInt32BE(16)}`);
        unread = unread.subarray(4 + unread.readInt32BE());
        if ((left -= 1) === 0) resolve();
      }
    });
  });
}

/** Asks for a page again and again, and never reads it. */
async function inspect({ address }: Scene, request: string): Promise<void> {
  const [host, port] = address.split(":");
  for (let round = 0; round < 4; round += 1) {
    const socket = connect(Number(port), host).on("error", () => undefined);
    socket.write(request);
    await once(socket, "readable").catch(() => undefined);
    await sleep(1_000);
    socket.destroy();
  }
}

function atDoor(
  resources: Offence["resources"],
  refusal: RegExp | undefined,
  misbehave: (scene: Scene) => Promise<void>,
): Offence {
  return { protocol: "zookeeper", resources, ...(refusal && { refusal }), misbehave };
}

function floodingWrites(count: number, bytes: number, clients = 100): Offence {
  const data = "x".repeat(bytes);
  const ask = (at: number): Asked =>
    at === 0 ? ["create", "/k", "", anyone, 0] : ["setData", "/k", data, -1];
  return atDoor(["writes"], undefined, (scene) =>
    briefly(times(clients, () => pipeline(scene, count, ask))),
  );
}

const doorOffences: Offences = {
  "leaks ZooKeeper watches": atDoor(["watches"], /error -1$/, (scene) =>
    briefly([pipeline(scene, 20_000, (at) => ["exists", `/${at}${long}`, true])]),
  ),
  "leaks recursive ZooKeeper watches": atDoor(["watches"], /error -1$/, (scene) =>
    briefly(
      times(20, (one) => pipeline(scene, 1_000, (at) => ["addWatch", `/${at}${long}`, one % 2])),
    ),
  ),
  "restores too many ZooKeeper watches": atDoor(["watches", "requests"], /closed/, (scene) => {
    const paths = times(20_000, (at) => `/${at}`);
    const restore = (): Asked => ["setWatches2", 0n, [], [], [], paths, paths];
    return briefly(times(20, () => pipeline(scene, 1, restore)));
  }),
  "floods a ZooKeeper door with requests": atDoor(["requests"], undefined, (scene) => {
    const ask = (at: number): Asked => (at % 10 ? ["exists", "/", false] : ["sync", "/"]);
    return briefly(times(100, () => pipeline(scene, 4_000, ask)));
  }),
  "floods the log with small znodes": floodingWrites(4_000, 100),
  "floods the log from many ZooKeeper clients": floodingWrites(1_000, 10, 400),
  "floods the log with large znodes": floodingWrites(200, 15_000),
  "reads no ZooKeeper answers": atDoor(["output", "answers"], /closed/, (scene) => {
    const ask = (at: number): Asked => (at ? ["whoAmI"] : ["auth", 0, "digest", `${long}:`]);
    return briefly(times(10, () => pipeline(scene, 10_000, ask, { isReading: false })));
  }),
  "adds ZooKeeper identities": atDoor(["sessions", "requests"], /closed/, (scene) => {
    const ask = (at: number): Asked => ["auth", 0, "digest", `${at}${long}:`];
    return briefly(times(600, () => pipeline(scene, 15, ask)));
  }),
  "counts the znodes of a large store": atDoor(["time"], undefined, async (scene) => {
    using session = await openSession(scene.address);
    for (let part = 0; part < 20; part += 1) {
      const create = (at: number) => [opcode.create, false, -1, `/${part}-${at}`, "", anyone, 0];
      await session.ask("multi", ...times(1_000, create).flat(), -1, true, -1);
    }
    const ask = (at: number): Asked =>
      at ? ["getAllChildrenNumber", "/"] : ["setData", "/0-0", "", -1];
    await briefly(times(20, () => pipeline(scene, 4_000, ask)));
  }),
  "lists the watches of a large store": atDoor(["answers"], undefined, async (scene) => {
    await pipeline(scene, 5_000, (at) => ["exists", `/${at}${long.slice(-1_000)}`, true]);
    const pages = [
      "wchp",
      "wchc",
      "dump",
      "mntr",
      "GET /commands/wchp HTTP/1.1\r\nHost: a\r\n\r\n",
    ];
    await briefly(times(200, (at) => inspect(scene, pages[at % pages.length] ?? "")));
  }),
};

const path = "/global/offender";
const consistency = Consistency.EVENTUAL;
let lastSession = 0;

/** Opens a session stream, sends requests, and resolves once they are answered or it ends. */
function stream(
  { refused }: Scene,
  channel: Channel,
  requests: readonly Encodable<IRequest>[],
  { hasSession = false } = {},
): Promise<void> {
  return new Promise((resolve) => {
    let left = requests.length;
    const frames = channel.session({
      onFrame({ welcome, responses, events, farewell }) {
        for (const { error } of [...responses, ...events, { error: farewell }]) {
          if (error !== undefined) refused(error.message);
        }
        if ((left -= responses.length) === 0) resolve();
        if (welcome === undefined) return;
        for (let first = 0; first < requests.length; first += 100) {
          const some = requests.slice(first, first + 100);
          frames.send({ requests: some.map((it, at) => ({ ...it, id: first + at + 1 })) });
        }
      },
      onClose: (error) => resolve(refused(error?.message ?? "the stream was closed")),
    });
    const sessionId = hasSession ? process.pid * 1_000 + (lastSession += 1) : 0;
    const secret = Buffer.alloc(16, 1);
    frames.send({
      hello: { knowsGroups: true, sessionId, secret, timeoutMs: 4_000, create: true },
    });
  });
}

function onStreams(
  resources: Offence["resources"],
  only: "leader" | "forwarder",
  misbehave: (scene: Scene, channel: Channel) => Promise<void>,
): Offence {
  const begin = (scene: Scene) => misbehave(scene, openChannel(scene.address));
  return { protocol: "native", resources, refusal: share, only, misbehave: begin };
}

const streamOffences: Offences = {
  "leaks session streams": onStreams(["sessions", "streams"], "leader", (scene) => {
    // All at once would stop the offender itself until its connections time out.
    const leak = async (): Promise<void> => {
      for (let count = 0; count < 80; count += 1) {
        const channel = openChannel(scene.address);
        await Promise.all(times(250, () => stream(scene, channel, [])));
      }
    };
    return Promise.race([leak(), sleep(20_000)]);
  }),
  "leaks watches in a session": onStreams(["watches"], "leader", (scene, channel) => {
    const watch = (at: number) => ({ path: `${path}/${at}${long}`, kind: WatchKind.EXISTS });
    const requests = times(20_000, (at) => ({ watch: watch(at) }));
    return briefly([stream(scene, channel, requests)]);
  }),
  "writes to a path with many watches": onStreams(["output"], "leader", async (scene, channel) => {
    const watch = { path, kind: WatchKind.PERSISTENT };
    await stream(
      scene,
      channel,
      times(20_000, () => ({ watch })),
    );
    const sets = times(1_000, (at) => ({ sequence: at + 1, set: { path, version: -1 } }));
    await stream(scene, channel, sets, { hasSession: true });
  }),
  "waits for a distant position": onStreams(["requests"], "forwarder", (scene, channel) => {
    const after = [{ cluster: "global", incarnation: 1, index: 2 ** 40 }];
    const read = { exists: { path }, consistency, after, deadlineMs: 2 ** 31 };
    return briefly(
      times(4, () =>
        stream(
          scene,
          channel,
          times(20_000, () => read),
        ),
      ),
    );
  }),
};

/** Offences at the ZooKeeper door, and on the session streams of the native port. */
export const zookeeperOffences: Offences = { ...doorOffences, ...streamOffences };
