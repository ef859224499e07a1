/** The last release's SDK shares its recipes and their data with today's, on today's servers. */
import { join } from "node:path";

import type { connect, Meridian } from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { Scratch } from "../support/scratch.ts";
import { deadlineMs, GroupedPlatform } from "./grouped-platform.ts";

let scratch: Scratch;
let platform: GroupedPlatform;
let current: Meridian;

beforeAll(async () => {
  // A build blocks this process, so it must precede all connections.
  if (hasEarlierRelease()) earlierRelease();
  scratch = new Scratch("released-recipes");
  platform = await GroupedPlatform.start(scratch, {
    groups: { global: ["a"] },
    regions: ["a", "b"],
    zones: [
      { prefix: "/global", consistency: "strict" },
      { prefix: "/late", consistency: "strict", degraded: "provisional" },
      { prefix: "/regional", consistency: "regional", home: "b" },
      { prefix: "/shared", consistency: "eventual" },
    ],
  });
  current = await platform.client("a");
});

afterAll(async () => {
  for (const part of [platform, scratch]) await part[Symbol.asyncDispose]();
});

test("the last release's SDK shares its recipes with today's", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const entry = join(earlierRelease(), "packages/client/dist/index.js");
  const earlier = (await import(entry)) as { connect: typeof connect };
  await using old = await earlier.connect(platform.optionsAt("b"));
  const both = [old, current];
  for (const zone of ["/global", "/late", "/regional", "/shared"]) {
    const counters = both.map((client) => client.counter(`${zone}/recipes/count`));
    await Promise.all(counters.map((it) => it.increment().then(() => it.add(10))));
    for (const counter of counters)
      await until("both count 22", 30_000, async () => (await counter.get()) === 22 || undefined);
    if (zone === "/shared") continue;
    for (const [one, other] of [both, both.toReversed()] as [Meridian, Meridian][]) {
      await one.queue(`${zone}/recipes/jobs`).offer("job");
      const item = await other.queue(`${zone}/recipes/jobs`).take({ deadlineMs });
      expect([item.text, await one.queue(`${zone}/recipes/jobs`).tryTake()]).toEqual([
        "job",
        undefined,
      ]);
      await item.ack();
      await using _ = await one.lock(`${zone}/recipes/lock`).acquire({ deadlineMs });
      expect(await other.lock(`${zone}/recipes/lock`).tryAcquire()).toBeUndefined();
      await shareTheRest(one, other, `${zone}/recipes`);
    }
  }
});

/** `one` holds or writes, and `other` must be excluded, or read that. */
async function shareTheRest(one: Meridian, other: Meridian, root: string): Promise<void> {
  const briefly = { deadlineMs: 500 };
  await using _permit = await one.semaphore(`${root}/pool`, 1).acquire({ deadlineMs });
  expect(await other.semaphore(`${root}/pool`, 1).tryAcquire()).toBeUndefined();
  await using _writer = await one.readWriteLock(`${root}/shared`).write({ deadlineMs });
  expect(await other.readWriteLock(`${root}/shared`).tryRead()).toBeUndefined();
  await using _leader = await one.election(`${root}/vote`).elect({ deadlineMs });
  await using _member = await one.membership(`${root}/team`).join({ name: "a", deadlineMs });
  const late = { code: "DEADLINE" };
  await expect(other.election(`${root}/vote`).elect(briefly)).rejects.toMatchObject(late);
  const joining = other.membership(`${root}/team`).join({ name: "a", ...briefly });
  await expect(joining).rejects.toMatchObject(late);

  await one.delayQueue(`${root}/later`).offer("due", { delayMs: 100 });
  await (await other.delayQueue(`${root}/later`).take({ deadlineMs })).ack();
  const strict = { consistency: "strict" } as const;
  for (const name of [`${one.region}-1`, `${one.region}-2`]) {
    await one.replicatedMap(`${root}/map`).set(name, { name });
    await one.replicatedSet(`${root}/set`).add(name);
    expect(await other.replicatedMap(`${root}/map`).get(name, strict)).toEqual({ name });
    expect(await other.replicatedSet(`${root}/set`).has(name, strict)).toBe(true);
  }
  const fields = await other.replicatedMap(`${root}/map`).entries(strict);
  const elements = await one.replicatedSet(`${root}/set`).values(strict);
  expect(new Set(fields.keys())).toEqual(new Set(elements));
}
