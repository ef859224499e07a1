/** A region of the global tier fails and recovers while strict writes continue. */
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { AcknowledgedWrites } from "../../support/acknowledged-writes.ts";
import { until } from "../../support/condition.ts";
import { printFigure, timed } from "../../support/figures.ts";
import type { ClusterStatus } from "../../support/platform.ts";
import { platform } from "./platform.ts";

/** The deadline of strict writes: so long that a slow takeover does not reach it. */
const deadlineMs = 120_000;
/** Time under load before and after the event being tested. */
const aroundMs = 1_000;

test("when the primary region dies the secondary takes over, and nothing is lost", async () => {
  const clients = [await platform().connect("eu-west"), await platform().connect("apac")];
  // Another region may have won the first election if it started first.
  await platform().ok("global", "transfer", "--region", "us-east");
  expect(await leadingRegion()).toBe("us-east");
  await using writes = await startWrites("/global/primary-loss", clients);
  await platform().ok("chaos", "kill", "us-east");
  const killedMs = performance.now();
  const survivor = await platform().connect("eu-west");
  const first = await timed(() => survivor.create("/global/after", "", { deadlineMs }));
  printFigure("strict write after the primary died", ms(first.elapsedMs));
  const leader = await until("the status names the new leader", 30_000, () => otherLeader());
  expect(leader.leaderRegion).toBe("eu-central");
  await writes.untilNext();
  await sleep(aroundMs);
  await writes.stop();
  printFigure("longest pause", ms(writes.longestPauseMs(killedMs - aroundMs)));
  await holdsWord(writes);
});

test("the old primary comes back as a follower, and leads again after a transfer", async () => {
  const clients = [await platform().connect("eu-west"), await platform().connect("us-west")];
  await using writes = await startWrites("/global/transfer", clients);
  await platform().ok("chaos", "restart", "us-east");
  const { nodes } = await platform().untilWhole(60_000);
  const returned = nodes.filter(({ region }) => region === "us-east");
  expect(returned.map(({ state }) => state)).toEqual(returned.map(() => "follower"));
  const movedMs = performance.now();
  const { value } = await timed(() =>
    platform().json<{ region: string; pauseMs: number }>(
      "global",
      "transfer",
      "--region",
      "us-east",
    ),
  );
  await writes.untilNext();
  await sleep(aroundMs);
  await writes.stop();
  const pauseMs = writes.longestPauseMs(movedMs);
  printFigure("transfer", `${ms(value.pauseMs)}, ${ms(pauseMs)} without an answer`);
  expect(value.region).toBe("us-east");
  expect(await leadingRegion()).toBe("us-east");
  await holdsWord(writes);
});

test("the death of the secondary makes no write fail", async () => {
  const clients = [await platform().connect("eu-west"), await platform().connect("apac")];
  await using writes = await startWrites("/global/secondary-loss", clients);
  const killedMs = performance.now();
  await platform().ok("chaos", "kill", "eu-central");
  const before = writes.count;
  await until("writes go on", 15_000, () => (writes.count > before + 10 ? true : undefined));
  await sleep(aroundMs);
  await platform().ok("chaos", "restart", "eu-central");
  await platform().untilWhole(60_000);
  await writes.stop();
  printFigure("longest pause", ms(writes.longestPauseMs(killedMs)));
  printFigure("slowest strict write", ms(writes.slowestMs(killedMs)));
  expect(writes.refusals).toEqual([]);
  await holdsWord(writes);
});

async function startWrites(
  directory: string,
  clients: Awaited<ReturnType<ReturnType<typeof platform>["connect"]>>[],
): Promise<AcknowledgedWrites> {
  const writes = await AcknowledgedWrites.start({ directory, clients, paceMs: 20, deadlineMs });
  await until("some are acknowledged", 30_000, () => (writes.count >= 10 ? true : undefined));
  return writes;
}

/** Checks with strict reads in apac that all acknowledged writes exist, and no rejected ones. */
async function holdsWord(writes: AcknowledgedWrites): Promise<void> {
  const { count, refusals, unknowns } = writes;
  printFigure("writes", `${count} acknowledged, ${refusals.length} refused, ${unknowns} unknown`);
  const reader = await platform().connect("apac");
  expect(await writes.broken(reader)).toEqual({ missing: [], applied: [] });
}

async function leadingRegion(): Promise<string> {
  const leader = await until("a global leader", 30_000, () => platform().leaderOf("global"));
  return leader.leaderRegion;
}

async function otherLeader(): Promise<ClusterStatus | undefined> {
  const leader = await platform().leaderOf("global");
  return leader?.leaderRegion === "us-east" ? undefined : leader;
}

function ms(value: number): string {
  return `${Math.round(value)} ms`;
}
