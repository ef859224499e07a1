/** A lock and a counter, shared by plain gRPC and the SDK, while leaders are killed. */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import { connect, type Meridian, MeridianError } from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { leaderOf } from "../support/leader-killer.ts";
import { Scratch } from "../support/scratch.ts";
import { RecipeClient } from "./recipe-client.ts";

let scratch: Scratch;
let cluster: Cluster;
let plain: RecipeClient;
let sdk: Meridian;

beforeAll(async () => {
  scratch = new Scratch("plain-leaders");
  cluster = await Cluster.start(scratch, 3);
  const endpoints = cluster.nodes.map(({ address }) => address);
  plain = new RecipeClient(...endpoints);
  sdk = await connect({ region: "local", endpoints, sessionTimeoutMs: 120_000 });
});

afterAll(async () => {
  plain[Symbol.dispose]();
  await sdk.close();
  for (const part of [cluster, scratch]) await part[Symbol.asyncDispose]();
});

/** Runs workers through two kills. Each makes progress before, between and after them. */
async function throughKills(workers: readonly (() => Promise<void>)[]): Promise<void> {
  let isOver = false;
  const rounds = workers.map(() => 0);
  const running = Promise.all(
    workers.map(async (work, at) => {
      for (; !isOver; rounds[at]! += 1) await work();
    }),
  );
  try {
    for (const isKilling of [true, true, false]) {
      rounds.fill(0);
      const isBusy = () => rounds.every((count) => count >= 5) || isOver || undefined;
      await Promise.race([running, until("every worker has made progress", 90_000, isBusy)]);
      if (!isKilling) break;
      const leader = await until("one member leads", 30_000, () => leaderOf(cluster));
      await leader.stop("SIGKILL");
      leader.start();
    }
  } finally {
    isOver = true;
  }
  await running;
}

test("plain callers and the SDK never hold a lock together, and tokens only grow", async () => {
  const path = "/regions/local/lock";
  const tokens: number[] = [];
  let [holders, holdersMax] = [0, 0];
  const hold = async (token: number): Promise<void> => {
    tokens.push(token);
    holdersMax = Math.max(holdersMax, (holders += 1));
    await sleep(5);
    holders -= 1;
  };
  const plainly = (session: string, deadlineMs: number) => async (): Promise<void> => {
    const request = { path, session };
    // The first attempt often runs out of time, and races with its retry at another node.
    const first = plain.once("Lock", request, deadlineMs);
    const { fencingToken } = await first.catch(() => plain.call("Lock", request));
    await hold(fencingToken);
    await plain.call("Unlock", { ...request, fencingToken });
    await plain.call("KeepAlive", { session });
  };
  const bySdk = async (): Promise<void> => {
    const lock = await sdk.lock(path).acquire().catch(passing);
    if (lock === undefined) return;
    await hold(lock.fencingToken);
    await lock.release().catch(passing);
  };
  const workers = [10, 30, 30_000].map(async (ms) => plainly(await plain.open(path), ms));
  await throughKills([...(await Promise.all(workers)), bySdk]);
  expect(holdersMax).toBe(1);
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => a - b));
});

test("a counter is exact although each addition is sent to two nodes", async () => {
  const path = "/regions/local/counter";
  const values: number[] = [];
  const addTwice = async (): Promise<void> => {
    const request = { path, amount: 1, options: { requestId: randomUUID() } };
    const [one, two] = await Promise.all([1, 2].map(() => plain.call("Add", request)));
    expect(two?.value).toBe(one?.value);
    values.push(one?.value ?? 0);
    await sleep(20);
  };
  const bySdk = async (): Promise<void> => {
    values.push(await sdk.counter(path).increment({ deadlineMs: 120_000 }));
  };
  await throughKills([addTwice, addTwice, addTwice, bySdk]);
  expect(values.toSorted((a, b) => a - b)).toEqual(values.map((_, at) => at + 1));
  expect((await plain.call("GetCounter", { path })).value).toBe(values.length);
});

/** Lets a failure of the SDK pass that the loss of a leader may cause. */
function passing(error: unknown): undefined {
  const isPassing = error instanceof MeridianError && (error.retryable || error.code === "UNKNOWN");
  if (isPassing || (error instanceof MeridianError && error.code === "DEADLINE")) return undefined;
  throw error;
}
