import { setTimeout as sleep } from "node:timers/promises";
import { dial, frame, Line, message, post, times } from "./etcd-wire.ts";
import type { Offence, Offences, Scene } from "./offence.ts";

const tooMany = /too many requests/;
/** A client that reads nothing, or whose requests are pipelined, cannot be told more. */
const cutOff = /too many requests|closed|reset/;

const watchOf = (key: string): Buffer => frame([1, message([1, key])]);
const put = (key: string, bytes: number): Buffer => frame([1, key], [2, "x".repeat(bytes)]);
const jsonWatchOf = (key: string): string => `{"create_request":{"key":"${btoa(key)}"}}\n`;
const everything = [
  [1, "\0"],
  [2, "\0"],
] as const;

function row(
  resources: Offence["resources"],
  refusal: RegExp | undefined,
  misbehave: Offence["misbehave"],
): Offence {
  return { protocol: "etcd", resources, ...(refusal && { refusal }), misbehave };
}

/** Writes 10,000 keys. */
async function fill(scene: Scene): Promise<void> {
  const line = new Line(scene);
  for (let batch = 0; batch < 100; batch += 1) {
    const puts = times(100, (at) => [2, message([2, message([1, `/${batch}/${at}`])])] as const);
    await line.call("KV/Txn", frame(...puts));
  }
}

/** Writes the key `/k` again and again. */
async function rewrite(scene: Scene, count: number, bytes: number): Promise<void> {
  const line = new Line(scene);
  await sleep(1_000);
  for (let done = 0; done < count; done += 1) await line.call("KV/Put", put("/k", bytes));
}

async function leakWatches(scene: Scene, perStep: number, keyBytes: number): Promise<void> {
  const line = new Line(scene);
  const stream = line.open("Watch/Watch");
  await line.untilRefused(300, (step) => {
    const keys = times(perStep, (at) => `/${step}/${at}`.padEnd(keyBytes, "x"));
    return new Promise((resolve) => stream?.write(Buffer.concat(keys.map(watchOf)), resolve));
  });
}

export const etcdOffences: Offences = {
  // Forwarded requests may arrive faster than the member creates their watches.
  "leaks etcd watches": row(["watches", "requests"], tooMany, (scene) =>
    leakWatches(scene, 1_000, 10),
  ),
  "leaks etcd watches of long keys": row(["watches", "requests"], tooMany, (it) =>
    leakWatches(it, 10, 1e5),
  ),
  "leaks etcd streams": row(["streams"], tooMany, async (scene) => {
    const line = new Line(scene);
    const names = ["Watch/Watch", "KV/RangeStream", "v3electionpb.Election/Observe"];
    await line.untilRefused(100, () => times(300, (at) => line.open(names[at % 3] ?? "")));
  }),
  "opens etcd calls and sends no request": row(["requests"], cutOff, async (scene) => {
    const token = "x".repeat(8_000);
    for (const line of times(100, () => new Line(scene)))
      times(100, () => line.open("KV/Range", { token }));
    await sleep(4_000);
  }),
  "floods the etcd door with reads": row(["requests"], undefined, async (scene) => {
    const lines = times(200, () => new Line(scene));
    const read = frame([1, "/k"]);
    await Promise.all(lines.flatMap((line) => times(100, () => line.call("KV/Range", read))));
  }),
  "floods the etcd door with renewals": row(["requests"], undefined, async (scene) => {
    const line = new Line(scene);
    await line.call("Lease/LeaseGrant", frame([1, 60], [2, 7]));
    const renewals = Buffer.concat(times(20_000, () => frame([1, 7])));
    times(50, () => line.open("Lease/LeaseKeepAlive")?.write(renewals));
    await sleep(4_000);
  }),
  "queues for an etcd lock without end": row(["waits"], tooMany, async (scene) => {
    const line = new Line(scene);
    const lock = frame([1, "/lock"]);
    await line.untilRefused(300, () => times(100, () => line.call("v3lockpb.Lock/Lock", lock)));
  }),
  "reads no etcd answers": row(["output", "requests"], cutOff, async (scene) => {
    await rewrite(scene, 1, 15_000);
    for (const line of times(100, () => new Line(scene, 0)))
      void times(100, () => line.call("KV/Range", frame([1, "/k"])));
    await sleep(4_000);
  }),
  "reads no etcd events": row(["output"], cutOff, async (scene) => {
    for (const line of times(15, () => new Line(scene, 0)))
      times(100, () => line.open("Watch/Watch")?.write(watchOf("/k")));
    await rewrite(scene, 300, 500);
    await sleep(2_000);
  }),
  "reads no large etcd events": row(["answers", "output"], undefined, async (scene) => {
    for (const line of times(10, () => new Line(scene, 0)))
      times(100, () => line.open("Watch/Watch")?.write(watchOf("/k")));
    await sleep(2_000);
    await rewrite(scene, 10, 1_000_000);
  }),
  "writes to an etcd key with 20,000 watches": row(["time"], undefined, async (scene) => {
    const watches = Buffer.concat(times(200, () => watchOf("/k")));
    const line = new Line(scene);
    times(100, () => line.open("Watch/Watch")?.write(watches));
    await sleep(2_000);
    await rewrite(scene, 100, 10);
  }),
  "asks for many etcd snapshots": row(["streams"], tooMany, async (scene) => {
    await fill(scene);
    const line = new Line(scene);
    void times(60, () => line.call("Maintenance/Snapshot", frame()));
    await sleep(5_000);
  }),
  "compares and counts all etcd keys": row(["time"], undefined, async (scene) => {
    await fill(scene);
    const line = new Line(scene);
    const compare = message([1, 1], [3, "\0"], [4, 0]);
    // Field 64 is the end of the range, here without a bound.
    const ranged = Buffer.concat([compare, Buffer.of(0x82, 0x04, 1, 0)]);
    const calls = [5, 128].flatMap((count) => {
      return times(50, () =>
        line.call("KV/Txn", frame(...times(count, () => [1, ranged] as const))),
      );
    });
    await Promise.all([
      ...calls,
      ...times(200, () => line.call("KV/Range", frame(...everything, [9, 1]))),
    ]);
  }),
  "sends etcd requests of a million fields": row(["requests"], undefined, async (scene) => {
    // Each operation is an empty nested transaction.
    const request = Buffer.concat([frame(), Buffer.alloc(2_000_000, Buffer.of(0x12, 2, 0x22, 0))]);
    request.writeUInt32BE(2_000_000, 1);
    const line = new Line(scene);
    times(10, () => dial(scene, post("kv/txn", `{"compare":[${"{},".repeat(1_300_000)}{}]}`)));
    await Promise.all(times(20, () => line.call("KV/Txn", request)));
  }),
  "leaks watches at etcd's gateway": row(["watches", "requests"], tooMany, async (scene) => {
    const watches = times(2_000, (at) => jsonWatchOf(`/${at}`)).join("");
    for (let count = 0; count < 150; count += 1) {
      dial(scene, post("watch", watches));
      await sleep(30);
    }
  }),
  "pipelines requests at etcd's gateway": row(["requests"], cutOff, async (scene) => {
    const pages = "GET /health HTTP/1.1\r\nhost: door\r\n\r\n".repeat(500);
    times(40, () => dial(scene, post("watch", jsonWatchOf("/k")) + pages));
    await sleep(3_000);
  }),
  "scrapes etcd's pages without pause": row(["time"], undefined, async (scene) => {
    const page = "GET /metrics HTTP/1.1\r\nhost: door\r\n\r\n";
    for (const socket of times(200, () => dial(scene, page)))
      socket.on("data", () => socket.write(page));
    await sleep(4_000);
  }),
  "writes to a key with leaked watches at etcd's gateway": row(
    ["time"],
    undefined,
    async (scene) => {
      times(600, () => dial(scene, post("watch", jsonWatchOf("/k").repeat(10))).pause());
      await sleep(3_000);
      void rewrite(scene, 100, 30_000);
      await sleep(5_000);
    },
  ),
  "reads no large revisions at etcd's gateway": row(["answers"], undefined, async (scene) => {
    const watch = JSON.stringify({ create_request: { key: btoa("/"), range_end: btoa("0") } });
    times(600, () => dial(scene, post("watch", watch)).pause());
    await sleep(3_000);
    const putOf = (at: number) => message([2, message([1, `/${at}`], [2, "x".repeat(10_000)])]);
    const [line, puts] = [new Line(scene), times(100, (at) => [2, putOf(at)] as const)];
    for (let count = 0; count < 10; count += 1) await line.call("KV/Txn", frame(...puts));
  }),
  "reads no events at etcd's gateway": row(["answers", "output"], undefined, async (scene) => {
    times(600, () => dial(scene, post("watch", jsonWatchOf("/k"))).pause());
    // All watches must exist when the first event comes.
    await sleep(2_000);
    await rewrite(scene, 10, 1_000_000);
    await sleep(2_000);
  }),
};
