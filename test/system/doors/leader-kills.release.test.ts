/**
 * Runs ZooKeeper and etcd clients against the doors of a cluster whose leader is killed every ten
 * seconds. Set `MERIDIAN_DOOR_SECONDS=300` for the full run.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { pythonWith, succeeds } from "../support/installed.ts";
import { printFigure } from "../support/figures.ts";
import { LeaderKiller } from "../support/leader-killer.ts";
import { root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const run = promisify(execFile);
const seconds = Number(process.env["MERIDIAN_DOOR_SECONDS"] ?? 25);
const killEveryMs = 10_000;
const timeout = 900_000;

interface Door {
  readonly cluster: Cluster;
  readonly addresses: string;
}

/** Starts three servers, each with a door. */
async function openDoors(scratch: Scratch, door: "zookeeper" | "etcd"): Promise<Door> {
  const base = await claimPorts("servers");
  const addressOf = (name: string): string => `127.0.0.1:${base + Number(name.slice(-1))}`;
  const cluster = await Cluster.start(scratch, 3, (name: string) => {
    return { doors: { [door]: { listen: addressOf(name) } } };
  });
  return { cluster, addresses: cluster.nodes.map(({ name }) => addressOf(name)).join(",") };
}

/** Runs a program against the doors while leaders are killed, and returns its report. */
async function toldUnderKills(
  door: "zookeeper" | "etcd",
  command: (scratch: Scratch) => Promise<readonly [program: string, ...args: readonly string[]]>,
): Promise<Readonly<Record<string, unknown>>> {
  await using scratch = new Scratch(`${door}-kills`);
  const [program, ...args] = await command(scratch);
  const { cluster, addresses } = await openDoors(scratch, door);
  await using _cluster = cluster;
  await using killer = new LeaderKiller(cluster, killEveryMs);
  const { stdout } = await run(program, [...args, addresses, String(seconds)]);
  await killer.stop();
  printFigure(`${door} for ${seconds} s, ${killer.kills} leaders killed`, stdout.trim());
  return JSON.parse(stdout) as Readonly<Record<string, unknown>>;
}

test("kazoo loses no write, event or session with leaders", { timeout }, async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  const load = join(import.meta.dirname, "kazoo-load.py");
  const told = await toldUnderKills("zookeeper", () => Promise.resolve([python, load]));
  expect(told).toMatchObject({ missing: 0, silence: null, lostSessions: 0 });
  expect(told["acknowledged"]).toBeGreaterThan(seconds);
});

test("clientv3 loses no write, event or session with leaders", { timeout }, async (context) => {
  if (!succeeds("go", "version")) return context.skip("needs Go: apt-get install golang-go");
  const sources = join(root, "packages/doors/test/etcd/clients/go");
  const told = await toldUnderKills("etcd", async (scratch) => {
    const program = join(scratch.path, "load");
    await run("go", ["build", "-o", program, "./load"], { cwd: sources });
    return [program];
  });
  expect(told).toMatchObject({ missing: 0, unseen: 0, faults: null, lostSessions: 0 });
  expect(told["acknowledged"]).toBeGreaterThan(seconds);
});
