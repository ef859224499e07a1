import { setTimeout as sleep } from "node:timers/promises";
import type { Meridian } from "@meridian/client";
import { measuredRoundTripTimes, roundTripMs } from "@meridian/fleet/wan";
import { GroupedPlatform, zoneOf } from "../system/groups/grouped-platform.ts";
import { until } from "../system/support/condition.ts";
import { printFigure, printTimes, timed } from "../system/support/figures.ts";
import { processorMs } from "../system/support/process-table.ts";
import { Scratch } from "../system/support/scratch.ts";

const sites = ["eu-central", "eu-west", "us-east"] as const;
const value = "x".repeat(100);
/** Every group gets the same bursts, so its batches do not depend on the number of groups. */
const burst = { writes: 50, periodMs: 50 };

/** Prints a group's write latency and failover time, and the cost of a write with more groups. */
export async function measureGroups(seconds: number): Promise<void> {
  await measureHome();
  const [one, four] = [await measureCost(1, seconds), await measureCost(4, seconds)];
  printFigure("a write with four groups against one (target: 1.2)", (four / one).toFixed(2));
}

async function measureHome(): Promise<void> {
  const [home, second, third] = sites;
  await using scratch = new Scratch("scale-home");
  await using platform = await GroupedPlatform.start(scratch, {
    groups: { global: [third], europe: sites },
    regions: [second],
    zones: [zoneOf("europe")],
    failback: { dwellMs: 1_000 },
    hasLatency: true,
  });
  await platform.untilLedFromHome("europe");
  const near = await platform.client("europe-primary");
  const timesMs: number[] = [];
  while (timesMs.length < 200)
    timesMs.push((await timed(() => near.set("/europe", value))).elapsedMs);
  await near.close();
  const tripMs = roundTripMs(measuredRoundTripTimes, home, second);
  printTimes(`a write in its home (target: the round trip of ${tripMs} ms + 5)`, timesMs.slice(50));

  const far = await platform.client(second);
  const timeLoss = async (how: string, lose: () => unknown): Promise<void> => {
    await platform.untilLedFromHome("europe");
    await far.set("/europe", value);
    const { elapsedMs } = await timed(async () => {
      await lose();
      await until("a write", 30_000, () => far.set("/europe", value));
    });
    printFigure(
      `writes are back after the home is ${how} (target: 10 s)`,
      `${(elapsedMs / 1_000).toFixed(1)} s`,
    );
  };
  await timeLoss("cut off", () => platform.network.partition(home));
  platform.network.heal();
  await timeLoss("killed", () => platform.kill(home));
}

/** Returns the processor time that all servers together spend on a write, in microseconds. */
async function measureCost(count: number, seconds: number): Promise<number> {
  const names = Array.from({ length: count }, (_, at) => `group-${at + 1}`);
  await using scratch = new Scratch("scale-groups");
  await using platform = await GroupedPlatform.start(scratch, {
    groups: { global: [sites[0]], ...Object.fromEntries(names.map((name) => [name, sites])) },
    regions: [sites[0]],
    zones: names.map(zoneOf),
    failback: { dwellMs: 1_000 },
    processPer: "node",
  });
  for (const name of names) await platform.untilLedFromHome(name);
  const client = await platform.client(sites[0]);
  const bursts = Math.ceil((seconds * 1_000) / burst.periodMs);
  const load = () => Promise.all(names.map((name) => write(client, `/${name}`, bursts)));
  const usedMs = () =>
    [...platform.processes.values()].map(({ pid }) => processorMs([{ pid, command: [] }]));
  // The first run lets the compiler finish.
  await load();
  const beforeMs = usedMs();
  const { elapsedMs } = await timed(load);
  const spentMs = usedMs().map((ms, at) => ms - (beforeMs[at] ?? 0));
  const totalMs = spentMs.reduce((sum, ms) => sum + ms, 0);
  const writes = count * bursts * burst.writes;
  const costUs = (1_000 * totalMs) / writes;
  const rate = Math.round((1_000 * writes) / elapsedMs);
  printFigure(`${names.join(", ")} at ${rate} writes a second`, `${costUs.toFixed(0)} µs a write`);
  for (const [at, node] of [...platform.processes.keys()].entries()) {
    const ms = spentMs[at] ?? 0;
    printFigure(`  ${node}`, `${((100 * ms) / totalMs).toFixed(1)} % (${ms} ms)`);
  }
  return costUs;
}

async function write(client: Meridian, path: string, bursts: number): Promise<void> {
  for (let sent = 0; sent < bursts; sent += 1) {
    const writes = Array.from({ length: burst.writes }, () => client.set(path, value));
    await Promise.all([sleep(burst.periodMs), ...writes]);
  }
}
