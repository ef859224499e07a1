/**
 * Runs Kubernetes and Patroni on doors with a strict root while platform regions fail. The programs
 * in a lost region keep running without their door, and must step down on their own. One site uses
 * a regional node's door, and the other a global voter's.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { afterEach, expect, test } from "vitest";

import { callEtcd } from "../../system/backends/real-etcd.ts";
import { until } from "../../system/support/condition.ts";
import { printFigure, printTimes, timed } from "../../system/support/figures.ts";
import { releasePorts, Scratch } from "../../system/support/scratch.ts";
import { ControlPlane, missingKubernetes } from "../kubernetes/control-plane.ts";
import { type Contender, Contest } from "./contest.ts";
import { KubernetesSite } from "./kubernetes.ts";
import { installPatroni, missingPatroni, PatroniSite } from "./patroni.ts";
import { Regions } from "./regions.ts";

/** The primary region of the global tier, and the one farthest from the others. */
const [primary, other] = ["us-east", "us-west"] as const;
/** Longer than both programs' leases, so any pending change of leader has happened by then. */
const leaseMs = 25_000;

afterEach(releasePorts);

test("a write waits for the primary region and for a second one", async () => {
  await using scratch = new Scratch("regions");
  await using regions = await Regions.start(scratch);
  const oneWayMs = (from: string, to: string): number => {
    const lines = regions.network.inspect();
    return lines.find((line) => line.from === from && line.to === to)?.delayMs ?? 0;
  };
  const quorumMs = 2 * Math.min(oneWayMs(primary, other), oneWayMs(primary, "eu-central"));
  for (const region of [primary, other, "eu-central"] as const) {
    const door = regions.doorOf(region, "regional-voter");
    // Outside the primary region, the caller's own region is the second one (decision 0028).
    const leastMs = region === primary ? quorumMs : 2 * oneWayMs(region, primary);
    const writesMs = await timesOf(door, "kv/put");
    printTimes(`writes in ${region} (distance: ${Math.round(leastMs)} ms)`, writesMs);
    printTimes(`reads in ${region}`, await timesOf(door, "kv/range"));
    expect(Math.min(...writesMs)).toBeGreaterThan(0.9 * leastMs);
  }
});

test("Kubernetes outlasts the loss of a region", async (context) => {
  context.skip(missingKubernetes !== undefined, `needs ${missingKubernetes}`);
  await using scratch = new Scratch("kubernetes");
  await using regions = await Regions.start(scratch);
  await using plane = new ControlPlane(scratch);
  const first = await KubernetesSite.start(plane, other, regions.doorOf(other, "regional-voter"));
  await untilWorking(first);
  const second = await KubernetesSite.start(
    plane,
    primary,
    regions.doorOf(primary, "global-voter"),
  );
  await expectToOutlast(regions, first, second);
});

test("Patroni outlasts the loss of a region", async (context) => {
  const missing = missingPatroni();
  context.skip(missing !== undefined, `needs ${missing}`);
  await using scratch = new Scratch("patroni");
  const patroni = await installPatroni(scratch);
  await using regions = await Regions.start(scratch);
  await using first = await PatroniSite.start(
    scratch,
    other,
    regions.doorOf(other, "regional-voter"),
    patroni,
  );
  await untilWorking(first);
  await using second = await PatroniSite.start(
    scratch,
    primary,
    regions.doorOf(primary, "global-voter"),
    patroni,
  );
  await expectToOutlast(regions, first, second);
});

/** `first` is the leader and runs outside the primary region. `second` runs inside it. */
async function expectToOutlast(
  regions: Regions,
  first: Contender,
  second: Contender,
): Promise<void> {
  await using contest = new Contest([first, second]);
  const faults = {
    "us-east is killed": () => regions.kill(primary),
    "us-west is cut off": () => Promise.resolve(regions.network.partition(other)),
  };

  /** Injects a fault while `leader` leads, and expects `next` to lead afterwards. */
  async function through(fault: keyof typeof faults, leader: Contender, next: Contender) {
    await regions.untilWhole();
    await (leader === first ? second : first).standBy();
    const beforeMs = performance.now();
    await untilWorking(leader);
    await until("a write", 30_000, () => contest.hasWritten(leader.region, beforeMs) || undefined);
    const beganMs = performance.now();
    await faults[fault]();
    const madeMs = performance.now();
    await untilWorking(next);
    await until("a write", 30_000, () => contest.hasWritten(next.region, madeMs) || undefined);
    const tookMs = performance.now() - beganMs;
    const what = `${fault} while ${leader.region} leads`;
    printFigure(what, `goes on after ${(tookMs / 1000).toFixed(1)} s`);
    await sleep(Math.max(leaseMs - tookMs, 2_000));
    const acknowledged = [...contest.acknowledged];
    const stored = new Set(await next.read());
    expect(
      acknowledged.filter((number) => !stored.has(number)),
      `lost by ${what}`,
    ).toEqual([]);
    expect(await next.leads(), `after ${what}`).toBe(true);
    expect(contest.leadersSince(beforeMs), `after ${what}`).toEqual([
      ...new Set([leader.region, next.region]),
    ]);
  }

  const startedMs = performance.now();
  await through("us-east is killed", first, first);
  regions.restart(primary);
  await through("us-west is cut off", first, second);
  regions.network.heal();
  await through("us-east is killed", second, first);
  expect(contest.leadersSince(startedMs)).toEqual([other, primary, other]);
  printFigure("acknowledged writes", `${contest.acknowledged.length}, none lost`);
}

async function untilWorking(contender: Contender): Promise<void> {
  await until(`${contender.region} works as the leader`, 60_000, async () => {
    await contender.work();
    return true;
  });
}

async function timesOf(door: string, method: string): Promise<readonly number[]> {
  const timesMs: number[] = [];
  while (timesMs.length < 20) {
    timesMs.push((await timed(() => callEtcd(door, method, { key: "YQ==" }))).elapsedMs);
  }
  return timesMs;
}
