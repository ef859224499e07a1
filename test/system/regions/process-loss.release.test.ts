/** With one process per node, any process is killed at any time while checked writes continue. */
import { setTimeout as sleep } from "node:timers/promises";

import type { NodeValue } from "@meridian/client";
import { expect, test } from "vitest";

import { AcknowledgedWrites } from "../support/acknowledged-writes.ts";
import { until } from "../support/condition.ts";
import { printFigure } from "../support/figures.ts";
import { platformOfFile } from "../support/file-platform.ts";
import { hasProcessTable, killNow, proportionalBytes } from "../support/process-table.ts";

const platform = platformOfFile({ profile: "full" });

/** Time under load before and after a kill. */
const aroundMs = 500;
const restartMsMax = 20_000;

// They take 2.7 GB if they start from cached code, and up to 3.1 GB if each parses the program.
test("thirty-eight processes take at most 3.5 GB of memory (PSS)", (context) => {
  context.skip(!hasProcessTable, "needs /proc");
  const bytes = proportionalBytes(platform().processes());
  printFigure("memory of the full profile (PSS)", `${(bytes / 1e9).toFixed(2)} GB`);
  expect(bytes).toBeLessThan(3.5e9);
});

test("the death of a process of the global tier loses nothing, and writes go on", async () => {
  const clients = [await platform().connect("eu-west"), await platform().connect("us-central")];
  const directory = "/global/process-loss";
  await using writes = await AcknowledgedWrites.start({ directory, clients, paceMs: 20 });
  await until("some are acknowledged", 30_000, () => (writes.count >= 5 ? true : undefined));
  const leader = await until("a leader", 30_000, () => platform().leaderOf("global"));
  await losesNode(leader.leader, leader.leaderRegion, writes);
  await losesNode("us-central-witness", "us-central", writes);
  await writes.stop();
  await holdsWord(writes, "apac");
});

test("the death of a process of a region loses nothing, and writes go on", async () => {
  const clients = [await platform().connect("us-west"), await platform().connect("us-west")];
  const directory = "/regions/us-west/process-loss";
  await using writes = await AcknowledgedWrites.start({ directory, clients, paceMs: 20 });
  await until("some are acknowledged", 30_000, () => (writes.count >= 5 ? true : undefined));
  const leader = await until("a leader", 30_000, () => platform().leaderOf("us-west"));
  const follower = ["us-west-1", "us-west-2"].find((name) => name !== leader.leader) ?? "";
  for (const victim of [leader.leader, follower, "us-west-observer"]) {
    await losesNode(victim, "us-west", writes);
  }
  await writes.stop();
  await holdsWord(writes, "us-west");
});

test("the reads of a region go on after the death of its edge", async () => {
  const client = await platform().connect("sa-east");
  await until("the node is there", 30_000, () => client.set("/regions/sa-east", "v"));
  await until("the edge serves it", 30_000, () => servedBy("edge"));
  killNow(platform().pidOf("sa-east-edge"));
  const killedMs = performance.now();
  let longestMs = 0;
  for (let lastMs = killedMs; lastMs - killedMs < 2_000; await sleep(5)) {
    const { text } = await until("a read is answered", 30_000, () => read());
    expect(text).toBe("v");
    longestMs = Math.max(longestMs, performance.now() - lastMs);
    lastMs = performance.now();
  }
  printFigure("longest pause of eventual reads", `${Math.round(longestMs)} ms`);
  await until("the edge serves again", restartMsMax, () => servedBy("edge"));

  async function servedBy(tier: string): Promise<true | undefined> {
    const { text, receipt } = await read();
    return text === "v" && receipt.servedBy.tier === tier ? true : undefined;
  }

  function read(): Promise<NodeValue> {
    return client.get("/regions/sa-east", { consistency: "eventual" });
  }
});

/** Kills a node's process under load, and waits until the node is back. */
async function losesNode(name: string, region: string, writes: AcknowledgedWrites): Promise<void> {
  const seen = platform().events.length;
  await sleep(aroundMs);
  const killedMs = performance.now();
  killNow(platform().pidOf(name));
  await writes.untilNext();
  await platform().events.next("process-started", restartMsMax, {
    from: seen,
    matches: (event) => event["process"] === name,
  });
  await until(`${name} is back`, restartMsMax, async () => {
    const nodes = await platform().statusWithin(region);
    const found = nodes.find(({ node }) => node === name);
    return found?.reachable === true && found.leader !== "" ? true : undefined;
  });
  await sleep(aroundMs);
  const pauseMs = writes.longestPauseMs(killedMs);
  printFigure(`longest pause after kill -9 of ${name}`, `${Math.round(pauseMs)} ms`);
}

async function holdsWord(writes: AcknowledgedWrites, region: string): Promise<void> {
  const { count, refusals, unknowns } = writes;
  printFigure("writes", `${count} acknowledged, ${refusals.length} refused, ${unknowns} unknown`);
  const reader = await platform().connect(region);
  expect(await writes.broken(reader)).toEqual({ missing: [], applied: [] });
}
