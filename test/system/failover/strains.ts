/** Conditions under which the leader stays alive, so that any election is needless. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";

import { Gateway } from "../stores/gateway.ts";
import { printFigure } from "../support/figures.ts";
import { regions, Sites, zone } from "./sites.ts";
import { Writers } from "./writers.ts";

/** All links lose 3 % of their packets. */
export async function lossyLinks(forMs: number): Promise<void> {
  const elections = await electionsDuring(async (sites) => {
    await sites.shape({ lossPercent: 3 });
    await sleep(forMs);
  });
  assert.equal(elections, 0);
}

/** Clients at the leader and at a follower keep thousands of writes in flight. */
export async function flood(forMs: number): Promise<void> {
  const elections = await electionsDuring(async (sites) => {
    const [writers, value] = [new Writers(), "x".repeat(1_024)];
    for (const region of ["east", "europe"]) {
      const [client, path] = [await sites.client(region), `${zone}/${region}`];
      await client.create(path);
      for (let at = 0; at < 2_000; at += 1)
        writers.add(`${region} ${at}`, () => client.set(path, value), 0);
    }
    await sleep(forMs);
    await writers.stop();
    printFigure("flood", `${writers.acknowledged} writes, ${writers.failures.length} failed`);
    const refusals = new Set(writers.failures.map((it) => it.replaceAll(/\d+/g, "N")));
    printFigure("refusals", [...refusals].join("; "));
    assert.notEqual(writers.acknowledged, 0);
  });
  assert.equal(elections, 0);
}

/** Each node is stopped for 85 of every 100 ms, as under a CPU quota, at different times. */
export async function throttledNodes(forMs: number): Promise<void> {
  const elections = await electionsDuring(async (sites) => {
    const endMs = performance.now() + forMs;
    const throttles = regions.map(async (region, at) => {
      for (await sleep(25 * at); performance.now() < endMs; await sleep(15))
        await stall(sites, region, 85);
    });
    await Promise.all(throttles);
  });
  assert.equal(elections, 0);
}

/** The leader stalls for 700 ms every 3 s. Each voter may have to learn that from an election. */
export async function stalls(forMs: number): Promise<void> {
  const costs: number[] = [];
  await electionsDuring(async (sites) => {
    while (costs.length < forMs / 3_000) {
      const { region, term } = await sites.lead();
      await stall(sites, region, 700);
      await sleep(2_300);
      costs.push((await sites.lead()).term - term);
    }
  });
  const last = costs.findLastIndex((cost) => cost > 0) + 1;
  printFigure("the last stall with an election", `${last} of ${costs.length}`);
  // An election takes a second term if the leader returns in the middle of it.
  const elections = costs.filter((cost) => cost > 0).length;
  assert.ok(elections <= 3 && last <= costs.length / 2, `terms by stall: ${costs.join()}`);
}

/** Counts the terms that begin during a strain. A light load runs meanwhile, and must not fail. */
async function electionsDuring(strain: (sites: Sites) => Promise<void>): Promise<number> {
  await using sites = await Sites.start();
  const [writers, door] = [new Writers(), new Gateway(sites.address("europe", "etcd"))];
  writers.add("europe", () => door.put("/key", "value"));
  await writers.untilAllWrite();
  const before = await sites.lead();
  await strain(sites);
  for (const region of regions) sites.process(region);
  for (const [name, longestMs] of await writers.untilAllWrite())
    printFigure(`longest write at ${name}`, `${Math.round(longestMs)} ms`);
  await writers.stop();
  const elections = (await sites.lead()).term - before.term;
  printFigure("new terms", `${elections}, during ${writers.acknowledged} writes`);
  assert.deepEqual(writers.failures, []);
  return elections;
}

async function stall(sites: Sites, region: string, forMs: number): Promise<void> {
  process.kill(sites.process(region).pid, "SIGSTOP");
  await sleep(forMs);
  process.kill(sites.process(region).pid, "SIGCONT");
}
