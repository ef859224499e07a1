/**
 * The wall clocks of one server out of three, and of one client, jump back and forth by an hour
 * while leaders are killed. TTLs, locks and delay queues must be unaffected.
 */
import { type ChildProcess, fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { openChannel } from "@meridian/transport";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { printFigure, printTimes } from "../support/figures.ts";
import { LeaderKiller } from "../support/leader-killer.ts";
import { cleanEnvironment } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { JumpingClock } from "./jumping-clock.ts";
import { ShortLivedNodes } from "./short-lived-nodes.ts";
import type { Sight } from "./sight.ts";
import { TimeBook } from "./time-book.ts";

const runMs = 60_000;
const killEveryMs = 6_000;
/** Minimum number of times that the server with the bad clock must be observed as leader. */
const ledMin = 3;
/** A response that takes this long skews the client's estimate of server time by as much. */
const earlyMsMax = 2_000;
/** Far less than a jump, so a node or an item that a jump delays is still missing afterwards. */
const drainMs = 30_000;
const seed = 20_261_221;

test("clocks that jump end nothing early, double no lock and lose no item", async () => {
  await using scratch = new Scratch("clocks");
  using serverClock = new JumpingClock(scratch.path, "server", seed);
  using clientClock = new JumpingClock(scratch.path, "client", seed + 1);
  await using cluster = await Cluster.start(
    scratch,
    3,
    {},
    {
      environmentOf: (name) => (name === "local-1" ? serverClock.environment : {}),
    },
  );
  const client = await cluster.client();
  const book = new TimeBook();
  const nodes = new ShortLivedNodes(client, "/regions/local/tickets");
  const endpoints = cluster.nodes.map(({ address }) => address);
  const workers = [{}, {}, clientClock.environment].map((environment, index) => {
    return startWorker(endpoints, `worker-${index}`, environment, book);
  });
  try {
    serverClock.start();
    clientClock.start();
    const over = new AbortController();
    const looking = nodes.run(over.signal);
    await using killer = new LeaderKiller(cluster, killEveryMs);
    let led = await ledWhile(endpoints[0] ?? "", runMs);
    // Elections are a matter of chance, and a busy machine has time for only a few of them.
    await until("the bad clock has led, and three leaders were killed", runMs, async () => {
      if (led < ledMin) led += await ledWhile(endpoints[0] ?? "", 1_000);
      return (led >= ledMin && killer.kills > 2) || undefined;
    });
    await killer.stop();
    over.abort();
    await looking;
    for (const worker of workers) worker.send("no more offers");
    await until("all short-lived nodes go, and all items come", drainMs, async () => {
      await nodes.look();
      return nodes.left === 0 && book.missing.length === 0 ? true : undefined;
    }).catch(() => undefined);

    printFigure("jumps", `${serverClock.jumps} of a server, ${clientClock.jumps} of a client`);
    printFigure("leaders killed", `${killer.kills}, the bad clock led ${led} times`);
    printFigure("nodes with a time to live", `${nodes.count}, latest ${nodes.latestMs} ms`);
    printFigure("holds of the lock", `${book.holds}; failed: ${book.failures}`);
    printTimes("items after their time", book.lateMs);
    expect(nodes.early).toEqual([]);
    expect(nodes.left).toBe(0);
    expect(book.doubled).toEqual([]);
    expect(book.missing).toEqual([]);
    expect(book.repeated).toEqual([]);
    expect(Math.max(...book.earlyMs)).toBeLessThan(earlyMsMax);
  } finally {
    for (const worker of workers) worker.kill("SIGKILL");
  }
});

/** Starts a process that uses locks and delay queues, and records its observations in the book. */
function startWorker(
  endpoints: readonly string[],
  name: string,
  environment: Readonly<Record<string, string>>,
  book: TimeBook,
): ChildProcess {
  const script = fileURLToPath(new URL("time-worker.ts", import.meta.url));
  const worker = fork(script, [endpoints.join(","), "local", name], {
    execArgv: [],
    env: { ...cleanEnvironment(), ...environment },
  });
  worker.on("message", (sight: Sight) => book.add(sight));
  return worker;
}

/** Returns how many polls within `ms` found the server to be the leader. */
async function ledWhile(address: string, ms: number): Promise<number> {
  const channel = openChannel(address);
  const endMs = performance.now() + ms;
  let led = 0;
  while (performance.now() < endMs) {
    const status = await channel.status({ deadlineMs: 500 }).catch(() => undefined);
    if (status?.state === "leader") led += 1;
    await sleep(500);
  }
  channel.close();
  return led;
}
