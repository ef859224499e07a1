/** Tests starting, idling, stopping and restarting on the same data. */
import { createServer, type Server } from "node:net";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { printFigure, timed } from "../support/figures.ts";
import { Platform } from "../support/platform.ts";
import {
  hasProcessTable,
  killNow,
  processorMs,
  proportionalBytes,
  type RunningProcess,
} from "../support/process-table.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

/** For all processes together, with each page that they share counted once. */
const memoryBytesMax = 1.22e9;
/**
 * A process without cached code parses the whole program, and the allocator keeps the parser's
 * memory. This is V8's `peak_malloced_memory` in such a process.
 */
const parserBytes = 20e6;
/** These bounds find a process that spins. The count "at rest" guards what idling takes. */
const restShareMax = 1.5;
const processRestShareMax = 0.5;
/** The length of a window in which an idle platform is measured, and the maximum windows. */
const restWindowMs = 3_000;
const restWindowsMax = 5;
/** Time allowed for the remaining processes to exit after one is stopped or killed. */
const goneMsMax = 10_000;

/** One node in each kind of zone. */
const written = {
  "/global/kept": "strict",
  "/regions/eu-west/kept": "regional",
  "/shared/kept": "eventual",
};

let scratch: Scratch;
/** Platforms started in sequence on the same data. Each runs until a test stops it. */
let second: Platform | undefined;
let third: Platform | undefined;

beforeAll(() => {
  scratch = new Scratch("lifecycle");
});

afterAll(async () => {
  await third?.[Symbol.asyncDispose]();
  await second?.[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

// The user's cache of compiled code is empty or not, depending on which release ran last. So both
// starts share a cache of their own, which the first one fills as it exits.
test.for([
  { code: "no cached code", extraBytes: parserBytes },
  { code: "cached code", extraBytes: 0 },
])(
  "npm start with $code serves, rests cheaply and leaves nothing after SIGINT",
  async ({ extraBytes }, context) => {
    context.skip(!hasProcessTable, "needs /proc");
    const cache = join(scratch.path, "cache");
    rmSync(join(scratch.path, "platform"), { recursive: true, force: true });
    await using platform = await Platform.start(scratch, { byNpm: true, cache });
    printFigure("npm start until it serves", seconds(platform.readyMs));
    const client = await platform.connect("eu-west");
    for (const [path, data] of Object.entries(written)) await client.create(path, data);
    const shares = await restingShares(platform);
    const share = sum(shares);
    const processes = platform.processes();
    const bytes = proportionalBytes(processes);
    printFigure("at rest", `${(share * 100).toFixed(1)} %`);
    printFigure("memory", `${(bytes / 1e9).toFixed(2)} GB`);
    const { elapsedMs } = await timed(() => platform.stop("SIGINT"));
    printFigure("SIGINT until the end", seconds(elapsedMs));
    await holdsNothing(platform);
    expect(bytes).toBeLessThan(memoryBytesMax + processes.length * extraBytes);
    expect(share).toBeLessThan(restShareMax);
    expect(Math.max(...shares)).toBeLessThan(processRestShareMax);
  },
);

test("a second start has the same data, and works around a port that is taken", async () => {
  const basePort = await claimPorts("platform");
  await using listener = await Listener.on(basePort);
  second = await Platform.start(scratch, { basePort });
  const [taken] = second.events.of("port-taken");
  const holder = hasProcessTable ? { pid: process.pid } : undefined;
  expect(taken).toMatchObject({ port: listener.port, ...(holder && { holder }) });
  await holdsData(second);
});

test("a directory serves one platform at a time", async () => {
  const platform = running(second);
  const again = await platform.run("dev", "--headless", "--data", platform.data);
  expect(again).toMatchObject({ code: 1 });
  expect(again.stderr).toContain("[IN_USE]");
  await holdsData(platform);
});

test("nothing is left behind, and nothing lost, when the supervisor is killed", async (context) => {
  context.skip(!hasProcessTable, "needs /proc");
  const platform = running(second);
  const client = await platform.connect("eu-west");
  await client.set("/global/kept", "strict");
  killNow(platform.pid);
  await platform.exited;
  await holdsNothing(platform);
  third = await Platform.start(scratch);
  await holdsData(third);
});

test("SIGTERM ends a platform with nothing to complain of, and leaves nothing", async () => {
  const platform = running(third ?? second);
  const { value, elapsedMs } = await timed(() => platform.stop("SIGTERM"));
  printFigure("SIGTERM until the end", seconds(elapsedMs));
  expect(value).toEqual({ code: 0, signal: null });
  await holdsNothing(platform);
});

/** Returns a platform that an earlier test started. */
function running(platform: Platform | undefined): Platform {
  if (platform === undefined) throw new Error("it did not start");
  return platform;
}

/**
 * Returns the fraction of a core that each process uses while idle. If the processes were still
 * warming up, measures another window.
 */
async function restingShares(platform: Platform): Promise<readonly number[]> {
  await platform.untilWhole(60_000);
  let least: readonly number[] = [];
  for (let window = 0; window < restWindowsMax; window += 1) {
    const shares = await sharesWithin(platform.processes(), restWindowMs);
    if (window === 0 || sum(shares) < sum(least)) least = shares;
    if (sum(least) < restShareMax && Math.max(...least) < processRestShareMax) break;
  }
  return least;
}

async function sharesWithin(processes: readonly RunningProcess[], ms: number): Promise<number[]> {
  const before = { atMs: performance.now(), usedMs: processes.map((one) => processorMs([one])) };
  await sleep(ms);
  const elapsedMs = performance.now() - before.atMs;
  return processes.map((one, place) => {
    return (processorMs([one]) - (before.usedMs[place] ?? 0)) / elapsedMs;
  });
}

function sum(shares: readonly number[]): number {
  return shares.reduce((total, share) => total + share, 0);
}

/** Checks that none of the platform's processes is left. */
async function holdsNothing(platform: Platform): Promise<void> {
  const { elapsedMs } = await timed(() =>
    until("all processes are gone", goneMsMax, () => {
      const left = platform.processes().map(({ pid, command }) => `${pid} ${command.join(" ")}`);
      if (left.length > 0) throw new Error(`left behind:\n${left.join("\n")}`);
      return true;
    }),
  );
  printFigure("processes left for", seconds(elapsedMs));
  expect(platform.processes()).toEqual([]);
}

/** Checks that the first test's data can be read at the consistency of its zone. */
async function holdsData(platform: Platform): Promise<void> {
  const client = await platform.connect("eu-west");
  for (const [path, data] of Object.entries(written)) {
    expect((await client.get(path)).text).toBe(data);
  }
}

/** Simulates another program that occupies a port. */
class Listener implements AsyncDisposable {
  readonly port: number;
  readonly #server: Server;

  private constructor(server: Server, port: number) {
    this.#server = server;
    this.port = port;
  }

  static async on(port: number): Promise<Listener> {
    const server = createServer();
    server.listen({ host: "127.0.0.1", port });
    await once(server, "listening");
    return new Listener(server, port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
