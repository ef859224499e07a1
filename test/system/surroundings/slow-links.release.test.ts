/** Limits every link to 2 Mbit/s: within a region, between regions, and to clients. */
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";

import type { Meridian, SessionEvent } from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { AcknowledgedWrites } from "../support/acknowledged-writes.ts";
import { until } from "../support/condition.ts";
import { printFigure, timed } from "../support/figures.ts";
import { Scratch } from "../support/scratch.ts";
import { elsewhere, type Place, SlowPlatform } from "./slow-platform.ts";

const linkBytesPerSecond = 2_000_000 / 8;
const megabyte = "1".repeat(1_000_000);
const deadlineMs = 120_000;
/** Fewer entries than are written while a snapshot is in transit. */
const keptEntries = 50;

const places: readonly Place[] = [
  { node: "us-east-global", region: "us-east", role: "global-voter", group: "primary" },
  { node: "eu-west-global", region: "eu-west", role: "global-voter", group: "secondary" },
  { node: "us-west-global", region: "us-west", role: "witness", group: "witness" },
  { node: "us-west-1", region: "us-west", role: "regional-voter" },
  { node: "us-west-2", region: "us-west", role: "regional-voter" },
  { node: "us-west-3", region: "us-west", role: "regional-voter" },
  { node: "eu-west-1", region: "eu-west", role: "regional-voter" },
];

let scratch: Scratch;
let platform: SlowPlatform;

beforeAll(async () => {
  scratch = new Scratch("slow-links");
  platform = await SlowPlatform.start(scratch, places, linkBytesPerSecond, {
    dataLoss: "rejoin",
    limits: { snapshotEntries: 50, keptEntries },
  });
  const client = await platform.connect("us-west", { connectDeadlineMs: deadlineMs });
  await until("both tiers take writes", 60_000, async () => {
    await client.set("/regions/us-west", "");
    await client.create("/begun", "").catch((error: unknown) => {
      if ((error as { code?: string }).code !== "NODE_EXISTS") throw error;
    });
    return true;
  });
});

afterAll(async () => {
  await platform?.[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

test("values of a megabyte are written and read, near and far", async () => {
  const before = await terms();
  const near = await platform.connect("us-west", { deadlineMs });
  const far = await platform.connect("eu-west", { deadlineMs });
  for (const path of ["/regions/us-west/large", "/large"]) {
    const { elapsedMs: writeMs } = await timed(() => near.create(path, megabyte));
    const { value, elapsedMs: readMs } = await timed(() =>
      far.get(path, { consistency: "strict" }),
    );
    expect(value.text === megabyte).toBe(true);
    printFigure(path, `written in ${seconds(writeMs)}, read far away in ${seconds(readMs)}`);
  }
  expect(await terms()).toEqual(before);
});

test("large values that are written at once arrive without a deadline of their own", async () => {
  const before = await terms();
  const client = await platform.connect("us-west");
  await using watch = watchPartitions(["eu-west-1", "us-west-1"]);
  const values = [1, 2, 3].map(() => randomBytes(megabyte.length));
  const { elapsedMs } = await timed(() =>
    Promise.all(values.map((value, index) => client.create(`/together-${index}`, value))),
  );
  printFigure("three values at once", `written in ${seconds(elapsedMs)}`);
  for (const [index, value] of values.entries()) {
    const { data } = await client.get(`/together-${index}`, { consistency: "strict", deadlineMs });
    expect(value.equals(data)).toBe(true);
  }
  expect(watch.seen).not.toContain("ISOLATED");
  expect(await terms()).toEqual(before);
});

test("sessions live while several clients write and read large values at once", async () => {
  const events: string[] = [];
  const onSession = ({ cluster, state }: SessionEvent): void =>
    void events.push(`${cluster} ${state}`);
  // Heartbeats queue behind the values of all three clients.
  const options = { deadlineMs, onSession, sessionTimeoutMs: 40_000 };
  const clients = await Promise.all(
    ["us-west", "us-west", "eu-west"].map((region) => platform.connect(region, options)),
  );
  await Promise.all(
    clients.map((client, own) => client.create(`/alive-${own}`, "", { ephemeral: true })),
  );
  events.length = 0;
  const write = (client: Meridian, own: number): Promise<unknown> =>
    client.create(`/many-${own}`, randomBytes(megabyte.length));
  const { elapsedMs: writeMs } = await timed(() => Promise.all(clients.map(write)));
  printFigure("a value of each of three clients", `written in ${seconds(writeMs)}`);
  const read = (client: Meridian, own: number): Promise<unknown> =>
    client.get(`/many-${(own + 1) % clients.length}`, { consistency: "strict" });
  const { elapsedMs: readMs } = await timed(() => Promise.all(clients.map(read)));
  printFigure("another one by each client", `read in ${seconds(readMs)}`);
  expect(events).toEqual([]);
});

test("a wiped member comes back while writes go on", async () => {
  const client = await platform.connect("us-west", { deadlineMs });
  for (const name of ["a", "b", "c"]) await client.create(`/regions/us-west/${name}`, megabyte);
  // Write enough that the log no longer contains the earlier entries.
  const sets = Array.from({ length: 16 * keptEntries }, () => client.set("/regions/us-west", ""));
  await Promise.all(sets);
  const before = await terms();
  const directory = "/regions/us-west/writes";
  await using writes = await AcknowledgedWrites.start({
    directory,
    clients: [client],
    paceMs: 100,
  });
  const leader = (await platform.statusOf("us-west-1")).leader;
  const victim = leader === "us-west-3" ? "us-west-2" : "us-west-3";
  const server = platform.servers.get(victim);
  if (server === undefined) throw new Error("it was started");
  await server.stop("SIGKILL");
  rmSync(server.data, { recursive: true });
  server.start();
  const startedMs = performance.now();
  await until("the wiped member has everything", 120_000, async () => {
    const [own, other] = [await platform.statusOf(victim), await platform.statusOf(leader)];
    const isBack = own.state === "follower" && own.znodes > 0;
    return isBack && own.appliedIndex + 50 >= other.appliedIndex ? true : undefined;
  });
  printFigure("a wiped member is back after", seconds(performance.now() - startedMs));
  // A member that returns is reached at the address that it advertises.
  const ways = [leader, elsewhere].map((from) => platform.links.carriedBytes(from, victim));
  expect(Math.max(...ways)).toBeGreaterThan(3 * megabyte.length);
  printFigure("longest pause of writes", seconds(writes.longestPauseMs(startedMs)));
  await writes.stop();
  printFigure("writes", `${writes.count}, refused ${writes.refusals.length}`);
  expect(await writes.broken(client)).toEqual({ missing: [], applied: [] });
  expect(await terms()).toEqual(before);
});

/** Returns the clusters' terms, which increase with every election. */
async function terms(): Promise<readonly string[]> {
  const looks = ["us-east-global", "us-west-1", "eu-west-1"].map((node) => platform.statusOf(node));
  return (await Promise.all(looks)).map(({ cluster, term, leader }) => {
    return `${cluster}: ${leader} in term ${term}`;
  });
}

/** Records what members report about their link to the global tier, until it is disposed of. */
function watchPartitions(nodes: readonly string[]) {
  const seen = new Set<string>();
  const end = new AbortController();
  const looks = nodes.map(async (node) => {
    while (!end.signal.aborted) {
      seen.add((await platform.statusOf(node)).partitionState);
      await pause(200);
    }
  });
  return {
    seen,
    async [Symbol.asyncDispose]() {
      end.abort();
      await Promise.all(looks);
    },
  };
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
