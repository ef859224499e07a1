/** A zone moves its home repeatedly while clients in three regions write to it. */
import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import { expect, test } from "vitest";

import { until } from "../../support/condition.ts";
import { moveHome } from "../../support/repeated-calls.ts";
import { printFigure, printTimes } from "../../support/figures.ts";
import { SteadyWrites } from "../../support/steady-writes.ts";
import { platform } from "./platform.ts";

/** Writes per second. */
const rate = Number(process.env["MERIDIAN_MOVE_WRITES"] ?? 500);
const regions = ["us-west", "eu-west", "apac"] as const;
const prefix = "/moving";
const isLate = /^\[(OVERLOADED|REGION_UNAVAILABLE|DEADLINE|UNKNOWN)\]/;

test(`a home moves under ${rate} writes a second, and each is done once`, async () => {
  const clients = await Promise.all(regions.map((region) => platform().connect(region)));
  const operator = await platform().connect("us-central");
  const expired: string[] = [];
  for (const client of clients) {
    client.onSession(({ cluster, state }) => state === "expired" && expired.push(cluster));
  }
  await operator.zones.put(prefix, { consistency: "regional", home: "us-west" });
  await operator.create(`${prefix}/n`, "", { parents: true });
  const seen = await watched(operator);
  // Make sure that each client knows the zone and has a session with its home.
  for (const client of clients) await client.create(`${prefix}/known`, "", { sequential: true });
  const writes = new SteadyWrites({ directory: `${prefix}/n`, clients, perSecond: rate });
  const held = await operator.lock(`${prefix}/held`).acquire();
  const tokens: number[] = [];
  await sleep(2_000);
  for (const to of ["eu-west", "apac", "us-west"]) {
    tokens.push(await lockOnce(operator));
    const fromMs = performance.now();
    const { pauseMs = 0 } = await moveHome(operator, prefix, to);
    const movedMs = performance.now();
    await sleep(2_000);
    await until(`a write that began after the move to ${to} is acknowledged`, 20_000, () => {
      return writes.tookMs(movedMs, Infinity).length > 0 || undefined;
    });
    const toMs = performance.now();
    const longestMs = writes.longestPauseMs(fromMs, toMs);
    printFigure(`move to ${to}`, `no write for ${Math.round(longestMs)} ms, sealed ${pauseMs} ms`);
    printTimes("writes meanwhile", writes.tookMs(fromMs, toMs));
    expect([to, held.isHeld, held.lost.aborted]).toEqual([to, true, false]);
    const [holder] = await clients[0].lock(`${prefix}/held`).holders();
    expect(holder?.fencingToken).toBe(held.fencingToken);
  }
  tokens.push(await lockOnce(operator));
  await writes.stop();
  // On a machine too slow for this rate, some writes exceed their deadlines.
  const errors = Object.keys(writes.errors).filter((text) => !isLate.test(text));
  expect(errors).toEqual([]);
  expect(await writes.judge(operator)).toEqual({
    lost: [],
    undead: [],
    doubled: [],
    overtaken: [],
  });
  expect(tokens).toEqual(tokens.toSorted((a, b) => a - b));
  expect(expired).toEqual([]);
  const { names } = await operator.children(`${prefix}/n`, { consistency: "strict" });
  await until("the watch has seen each write", 20_000, () => {
    const missed = names.filter((name) => !seen.paths.has(`${prefix}/n/${name}`));
    if (missed.length === 0) return true;
    throw new Error(`${missed.length} missed, first ${missed[0]}`, { cause: seen.ended });
  });
});

/** What a watch has reported, and why it ended. */
interface Seen {
  readonly paths: Set<string>;
  ended: unknown;
}

/** Starts recording the distinct paths that a watch reports. */
async function watched(client: Meridian): Promise<Seen> {
  const seen: Seen = { paths: new Set(), ended: undefined };
  const watch = client.watch(`${prefix}/n`, { recursive: true });
  await watch.ready;
  const read = async (): Promise<void> => {
    for await (const { kind, path } of watch) {
      if (kind === "created" && seen.paths.has(path)) throw new Error(`${path} came twice`);
      if (kind === "created") seen.paths.add(path);
    }
  };
  void read().catch((error: unknown) => (seen.ended = error));
  return seen;
}

/** Acquires and releases a lock in the zone. */
async function lockOnce(client: Meridian): Promise<number> {
  const lock = await client.lock(`${prefix}/lock`).acquire();
  const { fencingToken } = lock;
  await lock.release();
  return fencingToken;
}
