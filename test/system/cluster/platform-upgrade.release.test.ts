/** Upgrades a platform with a global tier to this release, one node at a time, under load. */
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { endpointsOf } from "../../compatibility/nodes.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { printFigure } from "../support/figures.ts";
import { MixedLoad } from "../support/mixed-load.ts";
import { meridian } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { startSmallestPlatform } from "../support/smallest-platform.ts";

/** Ends an operation that hangs. It is no limit for the pause that a restart causes. */
const deadlineMs = 60_000;

test("an upgrade of all tiers loses no write and no session", async (context) => {
  context.skip(!hasEarlierRelease(), "needs commit 8d1e7d4 in the repository's history");
  await using scratch = new Scratch("platform-upgrade");
  const earlier = join(earlierRelease(), "packages/cli/bin/meridian.js");
  const port = await claimPorts("servers");
  const upgraded = new Set<string>();
  const programOf = (name: string): string | undefined =>
    upgraded.has(name) ? undefined : earlier;
  await using nodes = startSmallestPlatform(scratch, port, programOf);
  const region = "us-west";
  const endpoints = endpointsOf(region, port);
  const root = "/global/load";
  const first = await until("the platform takes strict writes", 60_000, async () => {
    const client = await connect({ endpoints, region });
    if (!(await client.exists(root)).exists) await client.create(root, "", { parents: true });
    return client;
  });
  await first.close();
  const load = await MixedLoad.start({
    root,
    connect: (onSession) =>
      connect({ endpoints, region, onSession, deadlineMs, strictDeadlineMs: deadlineMs }),
    clients: 2,
    paceMs: 120,
  });
  const goOn = async (): Promise<void> => {
    const enough = load.count + 400;
    await until("the load goes on", 30_000, () => load.count > enough || undefined);
  };
  for (const node of nodes) {
    await goOn();
    await node.stop();
    upgraded.add(node.name);
    node.start();
    await until(`${node.name} follows a leader`, 60_000, async () => {
      const { leader, appliedIndex, lastIndex } = await node.status();
      return (leader !== "" && Number(lastIndex) - Number(appliedIndex) < 200) || undefined;
    });
  }
  await until("the upgrade is finalized", 30_000, async () => {
    const { stdout } = await meridian(["fleet", "finalize", "--endpoints", endpoints.join()]);
    return stdout.includes("already finalized") || undefined;
  });
  await until("all nodes have one identity", 30_000, async () => {
    const all = await Promise.all(nodes.map((node) => node.status()));
    const known = new Set(
      all.flatMap(({ role, platform }) => (role === "witness" ? [] : [platform])),
    );
    return (known.size === 1 && !known.has("")) || undefined;
  });
  await goOn();
  const trouble = await load.stop();
  printFigure("slowest operation", `${Math.round(load.slowestMs)} ms`);
  expect(trouble).toEqual({ failures: [], lostSessions: [], lost: [] });
});
