import assert from "node:assert/strict";
import { join } from "node:path";

import * as current from "@meridian/client";

import { printFigure } from "../support/figures.ts";
import { Sites, zone } from "./sites.ts";
import { Writers } from "./writers.ts";

/** Upgrades the release in the folder `built`, and loses the leader's region after each node. */
export async function upgrade(built: string, order: readonly string[]): Promise<void> {
  const released = (await import(join(built, "packages/client/dist/index.js"))) as typeof current;
  const program = join(built, "packages/cli/bin/meridian.js");
  // A lock must outlast each failover, also on a busy machine.
  await using sites = await Sites.start({ program, sessionTimeoutMs: 30_000 });
  const [writers, observer] = [new Writers(), await sites.client("europe")];
  await observer.create(`${zone}/counter`);
  const locks = [];
  for (const [name, sdk] of Object.entries({ released, current })) {
    const client = await sites.client("europe", sdk);
    locks.push(await client.lock(`${zone}/${name}`).acquire());
    writers.add(`${name} SDK`, () => client.set(`${zone}/counter`, name));
  }

  for (const region of order) {
    await sites.process(region).stop("SIGTERM");
    sites.launch(region);
    await sites.lead(region);
    await sites.leadFromEast();
    await writers.untilAllWrite();
    await sites.change("east", "cut");
    for (const [name, ms] of await writers.untilAllWrite())
      printFigure(`longest write after ${region}, ${name}`, `${Math.round(ms)} ms`);
    await sites.change("east", "heal");
    await sites.leadFromEast();
  }

  await writers.stop();
  assert.deepEqual(writers.failures, []);
  const { stat } = await observer.get(`${zone}/counter`, { consistency: "strict" });
  assert.equal(stat.version, writers.acknowledged);
  for (const { lost } of locks) lost.throwIfAborted();
}
