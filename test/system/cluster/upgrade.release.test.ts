/** Upgrades the nodes of a region to this release, one at a time, under load. */
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { printFigure } from "../support/figures.ts";
import { typeBlock } from "./incident-page.ts";
import { MixedLoad } from "../support/mixed-load.ts";
import { Scratch } from "../support/scratch.ts";

const region = "local";
/** Ends an operation that hangs. It is no limit for the pause that a restart causes. */
const deadlineMs = 60_000;

test("an upgrade that is taken back and repeated loses nothing", async (context) => {
  context.skip(!hasEarlierRelease("da7fc5aa"), "needs commit da7fc5aa in the repository's history");
  await using scratch = new Scratch("upgrade");
  const earlier = join(earlierRelease("da7fc5aa"), "packages/cli/bin/meridian.js");
  const upgraded = new Set<string>();
  await using cluster = await Cluster.start(
    scratch,
    3,
    // Make each release read the other's snapshots.
    { limits: { snapshotEntries: 200, keptEntries: 20 } },
    { programOf: (name) => (upgraded.has(name) ? undefined : earlier) },
  );
  const endpoints = cluster.nodes.map(({ address }) => address);
  const load = await MixedLoad.start({
    root: `/regions/${region}`,
    connect: (onSession) =>
      connect({ endpoints, region, onSession, deadlineMs, strictDeadlineMs: deadlineMs }),
    clients: 5,
    paceMs: 120, // 500 operations per second, across 12 kinds.
  });
  const [startedMs, countBefore] = [performance.now(), load.count];
  const goOn = async (): Promise<void> => {
    const enough = load.count + 500;
    await until("the load goes on", 30_000, () => load.count > enough || undefined);
  };
  for (const node of [...cluster.nodes, ...cluster.nodes, ...cluster.nodes]) {
    await goOn();
    await node.stop();
    if (!upgraded.delete(node.name)) upgraded.add(node.name);
    node.start();
    await until(`${node.name} is back and level`, 60_000, async () => {
      const states = await Promise.all(cluster.nodes.map((each) => each.status()));
      const furthest = Math.max(...states.map(({ appliedIndex }) => Number(appliedIndex)));
      const own = states.find((state) => state.node === node.name);
      return (own?.leader !== "" && Number(own?.appliedIndex) > furthest - 500) || undefined;
    });
    if (upgraded.size !== 1) continue;
    await until("status tells of mixed versions", 30_000, async () => {
      return (await cluster.run(["status"])).stderr.includes("mixed versions") || undefined;
    });
    expect(await cluster.run(["fleet", "finalize"])).toMatchObject({ code: 5 });
  }
  await typeBlock("An upgrade is not finalized", 0, (args) => cluster.run(args));
  await goOn();
  const seconds = (performance.now() - startedMs) / 1000;
  const rate = Math.round((load.count - countBefore) / seconds);
  const trouble = await load.stop();
  printFigure(
    "three nodes forth, back and forth",
    `${seconds.toFixed(0)} s at ${rate} operations a second`,
  );
  printFigure("slowest operation", `${Math.round(load.slowestMs)} ms`);
  expect(trouble).toEqual({ failures: [], lostSessions: [], lost: [] });
});
