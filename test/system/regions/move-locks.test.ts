/**
 * A zone moves back and forth under load, with idle lock holders and waiters on every protocol,
 * while the command that requests the move is killed at random. Set
 * `MERIDIAN_MOVES=100 MERIDIAN_LOCKS=100` for a long run.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { randomOf } from "../support/damage.ts";
import { printFigure } from "../support/figures.ts";
import { pythonWith, succeeds } from "../support/installed.ts";
import { RunningCommand } from "../support/running-command.ts";
import { Scratch } from "../support/scratch.ts";
import { SmallRegions } from "./small-regions.ts";
import { SteadyWrites } from "../support/steady-writes.ts";

const moves = Number(process.env["MERIDIAN_MOVES"] ?? 8);
/** Each lock has a holder and a waiter. etcdctl uses 10% of the locks, and kazoo 30%. */
const locks = Number(process.env["MERIDIAN_LOCKS"] ?? 10);
const names = ["a", "b", "c"];
const zone = "/doors";

/** Locks with holders and waiters. `end` hands each lock over and returns any violations. */
interface Holders {
  end(): Promise<readonly string[]>;
}

test(`${moves} moves keep ${locks} locks and their waiters`, async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined || !succeeds("etcdctl", "version")) {
    return context.skip("needs kazoo and etcdctl: apt-get install python3-kazoo etcd-client");
  }
  await using scratch = new Scratch("move-locks");
  await using platform = await SmallRegions.start(scratch, names);
  const children: ChildProcess[] = [];
  context.onTestFinished(() => {
    for (const child of children) child.kill("SIGKILL");
  });
  const clients = await Promise.all(names.map((name) => platform.client(name)));
  const [operator] = clients as [Meridian];
  await operator.create(`${zone}/load`, "", { parents: true });
  const holders = [
    await ofSdk(platform, 0.6 * locks),
    await ofKazoo(python, platform.address("a", "zookeeper"), 0.3 * locks, children),
    await ofEtcdctl(platform.address("a", "etcd"), 0.1 * locks, operator, children),
  ];
  await using writes = new SteadyWrites({ directory: `${zone}/load`, clients, perSecond: 50 });
  const [random, fromMs] = [randomOf(31), performance.now()];
  let killed = 0;
  for (let move = 1; move <= moves; move += 1) {
    const { home } = (await operator.zones.show(zone)) ?? {};
    // The last move avoids the region with the doors, so the locks are handed over elsewhere.
    const others = names.filter((name) => name !== home && (move !== moves || name !== "a"));
    const to = others[Math.floor(random() * others.length)] ?? "a";
    await using command = new RunningCommand(
      ["zone", "move", zone, "--to", to],
      platform.environment,
    );
    if (random() < 0.6) {
      await until(
        "the move has begun",
        30_000,
        () => /are paused/u.exec(command.stderr) ?? undefined,
      );
      await sleep(random() * 20);
      command.signal("SIGKILL");
    }
    const code = await command.ended;
    expect([code ?? 0, command.stderr]).toEqual([0, expect.stringContaining("are paused")]);
    killed += Number(code === null);
    await until(`move ${move} has ended`, 10_000, async () => {
      const now = await operator.zones.show(zone);
      return (now?.home === to && now.moving === undefined) || undefined;
    });
    // Some pauses outlast the session copies left at earlier homes.
    await sleep(random() < 0.15 ? 9_000 + random() * 6_000 : random() * 1_500);
  }
  const pauseMs = Math.round(writes.longestPauseMs(fromMs, performance.now()));
  printFigure(`${moves} moves, ${killed} commands killed`, `no write for ${pauseMs} ms at most`);
  await writes.stop();
  expect(await writes.judge(operator)).toEqual({
    lost: [],
    undead: [],
    doubled: [],
    overtaken: [],
  });
  expect((await Promise.all(holders.map((each) => each.end()))).flat()).toEqual([]);
}, 1_800_000);

test("the SDK moves a zone, and the admin API does", async () => {
  await using scratch = new Scratch("move-callers");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const operator = await platform.client("a");
  const client = await platform.client("b");
  await client.create(`${zone}/load`, "", { parents: true });
  const held = await client.lock(`${zone}/lock`).acquire();
  await using writes = new SteadyWrites({
    directory: `${zone}/load`,
    clients: [client],
    perSecond: 200,
  });
  const steps: string[] = [];
  const moved = await operator.zones.move(zone, "b", { onStep: (step) => steps.push(step) });
  expect([moved.to, steps]).toEqual(["b", ["sealed", "drained", "switched", "started"]]);

  const channel = openChannel(platform.address("b"));
  const move = (request: object) =>
    channel.admin("moveZone", { prefix: zone, ...request }, { deadlineMs: 30_000 });
  try {
    expect(await move({ to: "a", dryRun: true })).toMatchObject({
      from: "b",
      ephemerals: 1,
      step: "",
    });
    expect(await move({ to: "a" })).toMatchObject({ from: "b", to: "a", step: "started" });
    await expect(move({ to: "a" })).rejects.toThrow("is already a");
    expect(await move({ to: "b", detach: true })).toMatchObject({ step: "sealed" });
  } finally {
    channel.close();
  }
  await until("the move ends without its caller", 10_000, async () => {
    return (await client.zones.show(zone))?.home === "b" || undefined;
  });
  await writes.stop();
  expect(await writes.judge(client)).toEqual({ lost: [], undead: [], doubled: [], overtaken: [] });
  expect(held.isHeld).toBe(true);
});

async function ofSdk(platform: SmallRegions, count: number): Promise<Holders> {
  const ends: (() => Promise<readonly string[]>)[] = [];
  for (let at = 0; at < count; at += 1) {
    const path = `${zone}/sdk/${at}`;
    const holder = await platform.client(names[at % 3] ?? "");
    const waiter = await platform.client(names[(at + 1) % 3] ?? "");
    const held = await holder.lock(path).acquire();
    let isReleased = false;
    const waited = waiter
      .lock(path)
      .acquire({ deadlineMs: 3_600_000 })
      .then(
        ({ fencingToken }) => {
          return isReleased && fencingToken > held.fencingToken ? [] : [`${path} has two holders`];
        },
        (error: unknown) => [`the waiter of ${path}: ${String(error)}`],
      );
    ends.push(async () => {
      const lost = held.lost.aborted ? [`${path}: ${String(held.lost.reason)}`] : [];
      isReleased = true;
      await held.release();
      return [...lost, ...(await waited)];
    });
    // Real holders start at arbitrary times.
    await sleep(100);
  }
  return { end: async () => (await Promise.all(ends.map((end) => end()))).flat() };
}

async function ofKazoo(
  python: string,
  door: string,
  count: number,
  children: ChildProcess[],
): Promise<Holders> {
  const script = join(import.meta.dirname, "../doors/kazoo-locks.py");
  const child = spawn(python, [script, door, String(count)], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  children.push(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe("held");
  return {
    async end() {
      child.stdin.write("\n");
      return JSON.parse((await lines.next()).value as string) as string[];
    },
  };
}

async function ofEtcdctl(
  door: string,
  count: number,
  operator: Meridian,
  children: ChildProcess[],
): Promise<Holders> {
  const contend = async (name: string, contenders: number) => {
    const child = spawn("etcdctl", ["--endpoints", door, "lock", `/etcd/${name}`]);
    children.push(child);
    const told = { child, output: "" };
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => (told.output += chunk.toString()));
    await until(
      "etcdctl contends",
      20_000,
      async () => (await keysOf(name)) === contenders || undefined,
    );
    return told;
  };
  const keysOf = async (name: string): Promise<number> => {
    return (await operator.children(`${zone}/etcd/${name}`, { consistency: "strict" })).names
      .length;
  };
  const pairs = [];
  for (let at = 0; at < count; at += 1) {
    pairs.push({
      name: `${at}`,
      holder: await contend(`${at}`, 1),
      waiter: await contend(`${at}`, 2),
    });
  }
  const ends = pairs.map(({ name, holder, waiter }) => async (): Promise<readonly string[]> => {
    const isKept = (await keysOf(name)) === 2 && holder.child.exitCode === null;
    if (!isKept || waiter.output !== "")
      return [`etcd's lock ${name}: ${holder.output}${waiter.output}`];
    holder.child.kill("SIGINT");
    await until(
      "etcdctl's waiter has the lock",
      20_000,
      () => waiter.output.startsWith("/etcd/") || undefined,
    );
    return [];
  });
  return { end: async () => (await Promise.all(ends.map((end) => end()))).flat() };
}
