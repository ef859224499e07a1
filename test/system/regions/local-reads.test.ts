/** Tests `strictReads: local` through every way in. The owner is in `near`, readers in `far`. */
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { callEtcd } from "../backends/real-etcd.ts";
import { Server } from "../support/cluster.ts";
import { settlesWithin, until } from "../support/condition.ts";
import { counted } from "../support/figures.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { ZookeeperFrames, zookeeperRequest } from "../support/zookeeper-frames.ts";
import { GenericClient } from "./generic-client.ts";
import { SmallRegions } from "./small-regions.ts";

interface EtcdAnswer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly { readonly value: string }[];
  readonly responses?: readonly { readonly response_range: EtcdAnswer }[];
}

const [zone, flag] = ["/doors", "/doors/flag"];
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const key = base64("/flag");
const ping = Buffer.from("00000008fffffffe0000000b", "hex");
const forwarded = /^meridian_strict_reads_total.*"forwarded"/;
const operations = /^meridian_operations_total.*"(get|exists|children|sync|multi)"/;
const undo: (() => unknown)[] = [];
let platform: SmallRegions;
let writer: Meridian;
/** The etcd door of each cluster. */
let addresses: Record<"global" | "near" | "far", string>;
let ownerMetrics: string;
/** A strict read of the flag through each way into `far`. */
let ways: Record<string, () => Promise<string>>;
let stopPings: () => void;
let writes = 0;
let highest = 0;

beforeAll(async () => {
  const scratch = new Scratch("local-reads");
  undo.push(() => scratch[Symbol.asyncDispose]());
  const port = await claimPorts("servers");
  const [edgeAddress, ownerDoor] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  ownerMetrics = `127.0.0.1:${port + 2}`;
  const edge = { node: "edge", region: "far", role: "edge" };
  const common = {
    zones: [
      { prefix: "/", consistency: "strict" },
      { prefix: zone, consistency: "strict", strictReads: "local" },
    ],
    limits: { reserveBytes: 0, snapshotEntries: 20, keptEntries: 1 },
    edges: [{ ...edge, address: edgeAddress }],
  };
  const listeners = {
    doors: { etcd: { listen: ownerDoor, root: zone } },
    metrics: { listen: ownerMetrics },
  };
  platform = await SmallRegions.start(scratch, ["near", "far"], {
    global: { ...common, ...listeners },
    near: common,
    far: common,
  });
  undo.push(() => platform[Symbol.asyncDispose]());
  const { global, regions } = JSON.parse(
    readFileSync(platform.server("far").config, "utf8"),
  ) as Record<string, Record<string, object>>;
  const config = JSON.stringify({
    ...edge,
    ...common,
    listen: edgeAddress,
    global,
    regions: { far: regions?.["far"], ...regions },
  });
  platform.servers.set("edge", new Server(scratch, { name: "edge", address: edgeAddress }, config));
  platform.server("edge").start();
  addresses = {
    global: ownerDoor,
    near: platform.address("near", "etcd"),
    far: platform.address("far", "etcd"),
  };
  writer = await platform.client("near");
  await writer.create(flag, "0", { parents: true });
  await writer.create("/other", "");
  const sdk = await platform.client("far");
  const zooKeeper = await ZookeeperFrames.open(platform.address("far", "zookeeper"));
  undo.push(() => zooKeeper[Symbol.dispose]());
  const pings = setInterval(() => zooKeeper.sendPart(ping), 2_000);
  stopPings = () => clearInterval(pings);
  undo.push(stopPings);
  await until("the edge answers", 30_000, () => platform.server("edge").status());
  ways = {
    sdk: async () => (await sdk.get(flag)).text,
    plain: () => readPlain(platform.address("far")),
    edge: () => readPlain(edgeAddress),
    range: async () => valueOf(await etcd("far", "kv/range", { key })),
    async txn() {
      const { responses } = await etcd("far", "kv/txn", { success: [{ request_range: { key } }] });
      return valueOf(responses?.[0]?.response_range);
    },
    zooKeeper: () => syncAndRead(zooKeeper),
  };
}, 120_000);

afterAll(async () => {
  for (const step of undo.toReversed()) await step();
});

test("every way reads the last write, and leaves the owner alone", async () => {
  await untilLocal();
  for (const [name, read] of Object.entries(ways)) {
    for (let round = 0; round < 3; round += 1)
      expect(await write(), `by ${name}`).toBe(await read());
  }
});

test("without its owner a region answers no strict read, and later serves again", async () => {
  let reads: Promise<string>[] = [];
  await whileHung("global", async () => {
    using client = new GenericClient(platform.address("far"));
    const lapsed = () =>
      client.get(flag, {}, 500).then(
        () => undefined,
        () => counted(platform.address("far", "metrics"), forwarded),
      );
    const before = await counted(platform.address("far", "metrics"), forwarded);
    await until(
      "the lease lapses",
      10_000,
      async () => ((await lapsed()) ?? 0) > before || undefined,
    );
    const answered: string[] = [];
    reads = Object.entries(ways).map(([name, read]) =>
      read().then((text) => (answered.push(name), text)),
    );
    await settlesWithin(Promise.allSettled(reads), 500);
    expect(answered).toEqual([]);
  });
  expect(await Promise.all(reads)).toEqual(reads.map(() => String(writes)));
  await untilLocal(["sdk", "plain", "edge", "range", "txn"]);
});

test("writes go on without a region, which then shows nothing older", async () => {
  let reads: Promise<string>[] = [];
  await whileHung("far", async () => {
    await write();
    reads = Object.values(ways).map((read) => read());
  });
  expect(await Promise.all(reads)).toEqual(reads.map(() => String(writes)));
});

test("heartbeats and new leases do not suffer from answers that wait", async () => {
  using client = await ZookeeperFrames.open(platform.address("near", "zookeeper"));
  const lease = async (name: string, body: object) =>
    (await callEtcd(addresses.global, `lease/${name}`, body)) as { ID: string; TTL?: string };
  await whileHung("far", async () => {
    const written = client.ask(zookeeperRequest.setData, "/flag", String((writes += 1)), -1);
    client.sendPart(ping);
    await settlesWithin(written, 100);
    const granted = lease("grant", { TTL: 2 });
    expect([await written, client.pongs]).toEqual([0, 1]);
    const { ID } = await granted;
    await sleep(700);
    expect((await lease("timetolive", { ID })).TTL).not.toBe("-1");
  });
});

test("an idle store is listed in pages, and watched from the list's revision", async () => {
  for (const name of ["a", "b"])
    await etcd("far", "kv/put", { key: base64(`/list/${name}`), value: base64(name) });
  await untilLocal(["range"]);
  await tour();
  const list = { key: base64("/list/"), range_end: base64("/list0") };
  const first = await etcd("far", "kv/range", { ...list, limit: 1 });
  const revision = Number(first.header.revision);
  const second = await etcd("far", "kv/range", { ...list, key: base64("/list/a\0"), revision });
  expect([valueOf(first), valueOf(second)]).toEqual(["a", "b"]);
  const watch = watchAtFar({ ...list, start_revision: revision + 1 });
  await until("the watch is open", 10_000, () => watch.messages[0]);
  const { header } = await etcd("near", "kv/put", { key: base64("/list/c") });
  await until("the event arrives", 10_000, () => watch.messages[1]);
  expect(watch.messages).toMatchObject([
    { created: true },
    { events: [{ kv: { mod_revision: header.revision } }] },
  ]);
});

test("revisions never fall through a compaction, a leap, and the option's changes", async () => {
  await etcd("far", "kv/compaction", { revision: highest });
  await tour();
  // A cutover raises the revisions, and then writes its record below the root.
  const channel = openChannel(platform.address("global"));
  await channel
    .raiseRevisions({ above: 1e6 }, { deadlineMs: 30_000 })
    .finally(() => channel.close());
  await tour();
  await write();
  await tour();
  expect(highest).toBeGreaterThan(1e6);
  for (const strictReads of ["owner", "local"] as const) {
    const watch = watchAtFar({ key });
    await until("the watch is open", 10_000, () => watch.messages[0]);
    const change = writer.zones.put(zone, { strictReads });
    do {
      watch.send({ progress_request: {} });
      await tour();
    } while (!(await settlesWithin(change, 0)));
    await change;
    await until("the watch tells its progress", 10_000, () => watch.messages[1]);
    const told = watch.messages.map(({ header }) => Number(header.revision));
    await tour();
    expect(Math.max(...told)).toBeLessThanOrEqual(highest);
    for (const name of strictReads === "owner" ? ["range", "txn"] : []) {
      const before = await counted(ownerMetrics, operations);
      await ways[name]?.();
      expect(await counted(ownerMetrics, operations), `by ${name}`).toBeGreaterThan(before);
    }
  }
  await untilLocal(["range"]);
  await tour();
});

test("revisions never fall through restarts from snapshots", async () => {
  const [owner, far] = [platform.server("global"), platform.server("far")];
  const ends = [owner, far].map((server) => [server, server.output.length] as const);
  await until("both take a snapshot", 30_000, async () => {
    for (let count = 0; count < 10; count += 1) await writer.set("/other", "");
    return ends.every(([{ output }, end]) => output.includes("snapshot taken", end)) || undefined;
  });
  stopPings();
  await Promise.all([owner.stop("SIGKILL"), far.stop("SIGKILL")]);
  far.start();
  await until(
    "the region leads itself",
    30_000,
    async () => (await far.status()).leader || undefined,
  );
  // The mirror is whole, but cannot know the zone's last write.
  const before = highest;
  const early = until("the door answers", 30_000, () =>
    callEtcd(addresses.far, "kv/range", { key, serializable: true }),
  );
  await settlesWithin(early, 500);
  owner.start();
  await until("the owner takes a write", 30_000, () => writer.set("/other", ""));
  expect(await early).toMatchObject({ header: { revision: String(before) } });
  await tour();
  await untilLocal(["range"]);
  await tour();
});

async function write(): Promise<string> {
  await writer.set(flag, String((writes += 1)));
  return String(writes);
}

/** Waits until the region serves ten reads in a row through each way, and the owner none. */
async function untilLocal(names: readonly string[] = Object.keys(ways)): Promise<void> {
  const counts = () =>
    Promise.all([
      counted(platform.address("far", "metrics"), /^meridian_strict_reads_total.*"local"/),
      counted(ownerMetrics, operations),
    ]);
  for (const name of names) {
    const failures: unknown[] = [];
    await until(`the region serves ${name}`, 3_000, async () => {
      const [local, atOwner] = await counts();
      try {
        for (let count = 0; count < 10; count += 1)
          expect(await ways[name]?.()).toBe(String(writes));
      } catch (error) {
        return failures.push(error);
      }
      expect(await counts()).toEqual([local + (name === "zooKeeper" ? 20 : 10), atOwner]);
      return true;
    });
    expect(failures).toEqual([]);
  }
}

/** Reads at every door and back, with writes to another zone in between. */
async function tour(): Promise<void> {
  for (const door of ["global", "far", "near", "global"] as const) {
    await writer.set("/other", "");
    expect(valueOf(await etcd(door, "kv/range", { key }))).toBe(String(writes));
    await etcd(door, "kv/range", { key, serializable: true });
  }
}

/** Calls an etcd door, and expects no lower revision than any door has answered before. */
async function etcd(door: keyof typeof addresses, name: string, body: object): Promise<EtcdAnswer> {
  const floor = highest;
  const message = (await callEtcd(addresses[door], name, body)) as EtcdAnswer;
  expect(Number(message.header.revision), `${name} at ${door}`).toBeGreaterThanOrEqual(floor);
  highest = Math.max(highest, Number(message.header.revision));
  return message;
}

function watchAtFar(create_request: object) {
  const messages: EtcdAnswer[] = [];
  const stream = request(`http://${addresses.far}/v3/watch`, { method: "POST" }, (input) => {
    createInterface({ input })
      .on("line", (line) => messages.push((JSON.parse(line) as { result: EtcdAnswer }).result))
      .on("error", () => expect(stream.destroyed).toBe(true));
  });
  onTestFinished(() => void stream.destroy());
  const send = (message: object): void => void stream.write(`${JSON.stringify(message)}\n`);
  send({ create_request });
  return { messages, send };
}

function valueOf(answer: EtcdAnswer | undefined): string {
  return Buffer.from(answer?.kvs?.[0]?.value ?? "", "base64").toString();
}

async function readPlain(address: string): Promise<string> {
  using client = new GenericClient(address);
  const { response } = await client.get(flag);
  expect(response.consistency).toMatch(/STRICT$/);
  return String(response.node?.data);
}

/** Pipelines `sync` and `getData` twice, and returns the distinct values. */
async function syncAndRead(client: ZookeeperFrames): Promise<string> {
  const read = async (): Promise<string> => {
    const { sync, getData } = zookeeperRequest;
    const [code, reply] = await Promise.all([
      client.ask(sync, "/flag"),
      client.exchange(getData, "/flag", false),
    ]);
    expect(code).toBe(0);
    const dataAt = 20;
    return reply.toString("utf8", dataAt, dataAt + reply.readInt32BE(dataAt - 4));
  };
  return [...new Set(await Promise.all([read(), read()]))].join();
}

async function whileHung(cluster: string, work: () => Promise<void>): Promise<void> {
  platform.server(cluster).signal("SIGSTOP");
  await work().finally(() => platform.server(cluster).signal("SIGCONT"));
}
