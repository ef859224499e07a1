/** Twenty minutes of a program that never compacts, beside a store without the setting and etcd. */
import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, statSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";

import { etcdReleases, startEtcd } from "../../backends/real-etcd.ts";
import { Cluster } from "../../support/cluster.ts";
import { meridianOk } from "../../support/program.ts";
import { claimPorts, Scratch } from "../../support/scratch.ts";
import { base64, Gateway } from "../gateway.ts";
import { type Message, openCall } from "../grpc-client.ts";

const minuteMs = 60_000;
const minutes = 20;
const valueBytes = 8 * 1024;
const writesPerSecond = 50;
const megabytes = (bytes: number): number => Math.round(bytes / 1e6);

/** One node with default limits, and two stores that keep what `retention` says. */
async function startNode(scratch: Scratch, retention: string) {
  const port = await claimPorts("servers");
  const cluster = await Cluster.start(scratch, 1, { doors: { ports: `${port}-${port + 1}` } });
  const { address = "", data = "" } = cluster.nodes[0] ?? {};
  for (const [at, name] of ["busy", "quiet"].entries()) {
    const line = `store create ${name} --protocol etcd --port ${port + at}`;
    const environment = { MERIDIAN_ENDPOINTS: address };
    await meridianOk([...line.split(" "), "--auto-compaction-retention", retention], {
      environment,
    });
  }
  const [door, quiet] = [new Gateway(`127.0.0.1:${port}`), new Gateway(`127.0.0.1:${port + 1}`)];
  await fillWatchHistory(door);
  return { door, quiet, data, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
}

/**
 * Makes a store like one that has run for long. The node's history for native watches keeps the
 * last 512 MiB of values, compacted or not. Only beyond those does a compaction show on the disk.
 */
async function fillWatchHistory(door: Gateway): Promise<void> {
  const value = randomBytes(512 * 1024);
  for (let count = 0; count < 1_100; count += 1) await door.put("/filler", value);
}

/** The space that a directory's files take. The node may create or delete them meanwhile. */
function bytesIn(directory: string): number {
  if (!existsSync(directory)) return 0;
  return readdirSync(directory, { withFileTypes: true }).reduce((sum, entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return sum + bytesIn(path);
    return sum + 512 * (statSync(path, { throwIfNoEntry: false })?.blocks ?? 0);
  }, 0);
}

/** What reads, a watch and a compaction get at the first of two revisions, and at the second. */
async function answersAt({ address }: Gateway, [old, last]: readonly number[]) {
  const session = connect(`http://${address}`);
  onTestFinished(() => session.destroy());
  const ask = (method: string, request: object): Promise<Message[]> => {
    const call = openCall(session, method);
    call.send(request);
    return call.end();
  };
  const watch = async (from: number | undefined): Promise<Message[]> => {
    using call = openCall(session, "Watch");
    call.send({ create_request: { key: "a", start_revision: `#${from}` } });
    // An event has a `mod_revision`, and a cancellation a `compact_revision`.
    return [...(await call.upTo("_revision"))];
  };
  const range = { key: "a", revision: `#${old}` };
  const answers = {
    oldRead: await ask("Range", range),
    oldTxn: await ask("Txn", { success: [{ request_range: range }] }),
    oldCompaction: await ask("Compact", { revision: `#${old}` }),
    oldWatch: await watch(old),
    lastRead: await ask("Range", { key: "a", revision: `#${last}` }),
    lastWatch: await watch(last),
  };
  // Revisions have gaps at a door, so they are compared by name.
  const names = new Map([
    [`${old}`, "old"],
    [`${last}`, "last"],
  ]);
  const named = (key: string, value: unknown): unknown => {
    if (key === "header") return undefined;
    return key.endsWith("revision")
      ? (names.get(String(value).replace("#", "")) ?? "later")
      : value;
  };
  return JSON.parse(JSON.stringify(answers, named)) as typeof answers;
}

/** Overwrites keys at both doors for all the minutes. Returns each disk's mean size in each. */
async function writeAt(nodes: readonly { readonly door: Gateway; readonly data: string }[]) {
  const means = nodes.map(() => Array.from({ length: minutes }, () => 0));
  /** The first write of each second at the first door, with the time at which it was sent. */
  const written: { readonly atMs: number; readonly revision: number }[] = [];
  const youngReads: (string | undefined)[] = [];
  const putAll = ({ door }: { readonly door: Gateway }) =>
    Promise.all(
      Array.from({ length: writesPerSecond }, (_, key) =>
        door.put(`/k/${key}`, randomBytes(valueBytes)),
      ),
    );
  // A slow machine takes longer for the same writes.
  for (let second = 0; second < 60 * minutes; second += 1) {
    const atMs = performance.now();
    const [revisions = []] = await Promise.all(nodes.map(putAll));
    written.push({ atMs, revision: Math.min(...revisions) });
    const young = written.find((it) => performance.now() - it.atMs < minuteMs - 1_000);
    const read = await nodes[0]?.door.call("kv/range", {
      key: base64("a"),
      revision: young?.revision,
    });
    if (young && performance.now() - young.atMs < minuteMs) youngReads.push(read?.message);
    for (const [at, { data }] of nodes.entries())
      means[at]![Math.floor(second / 60)]! += bytesIn(data) / 60;
    await pause(Math.max(0, atMs + 1_000 - performance.now()));
  }
  return { means, youngReads };
}

/** How much a disk has grown from the minutes 7 to 13 to the next seven, per byte written. */
function growthOf(means: readonly number[] = []): number {
  // Snapshots free space in steps, so single minutes say little.
  const meanFrom = (first: number) =>
    means.slice(first, first + 7).reduce((sum, it) => sum + it) / 7;
  return (meanFrom(13) - meanFrom(6)) / (7 * 60 * writesPerSecond * valueBytes);
}

test(
  "with a minute's retention, the disk stays level, and old revisions fail as at etcd",
  { timeout: 3 * minutes * minuteMs },
  async (context) => {
    const { program = "" } = etcdReleases.findLast(({ isThere }) => isThere) ?? {};
    context.skip(program === "", "needs etcd-server");
    await using scratch = new Scratch("auto-compaction");
    await using otherScratch = new Scratch("no-compaction");
    await using node = await startNode(scratch, "1m");
    await using control = await startNode(otherScratch, "0");
    const settings = { "auto-compaction-retention": "1m" };
    const etcd = new Gateway(await startEtcd(scratch, { program, settings }));
    const twoPuts = async (at: Gateway) => [await at.put("a", "1"), await at.put("a", "2")];
    const first = {
      busy: await twoPuts(node.door),
      quiet: await twoPuts(node.quiet),
      etcd: await twoPuts(etcd),
    };

    const { means, youngReads } = await writeAt([node, control]);
    const [own, other] = means.map((series) => series.map(megabytes).join(" "));
    const report = `MB by minute: ${own}; without compaction: ${other}`;
    await context.annotate(report);
    expect(growthOf(means[0])).toBeLessThan(0.2);
    expect(growthOf(means[1])).toBeGreaterThan(0.7);
    expect(youngReads.length).toBeGreaterThan(30 * minutes);
    expect(youngReads.filter(Boolean), "errors of reads within the retention").toEqual([]);

    const atEtcd = await answersAt(etcd, first.etcd);
    expect(atEtcd.oldRead).toEqual([{ error: expect.stringContaining("has been compacted") }]);
    expect(await answersAt(node.quiet, first.quiet)).toEqual(atEtcd);
    const { oldRead, oldTxn, oldCompaction, oldWatch } = await answersAt(node.door, first.busy);
    expect(atEtcd).toMatchObject({ oldRead, oldTxn, oldCompaction });
    // The busy store has been compacted further than etcd, which got only two writes.
    expect(JSON.stringify(oldWatch).replace("later", "last")).toBe(JSON.stringify(atEtcd.oldWatch));
  },
);
