import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";

import { Gateway } from "../stores/gateway.ts";
import { until } from "../support/condition.ts";
import { printFigure, timed } from "../support/figures.ts";
import { meridian } from "../support/program.ts";
import { type Ailment, type Layout, Sites } from "./sites.ts";
import { Writers } from "./writers.ts";

/** The lead leaves a site with poor links, and stays away for `forMs`. Failback awaits a cure. */
export async function sickSite(layout: Layout, ailment: Ailment, forMs: number): Promise<void> {
  await using sites = await Sites.start(layout);
  const [writers, door] = [new Writers(), new Gateway(sites.address("europe", "etcd"))];
  writers.add("europe", () => door.put("/key", "value"));
  // The voters learn their usual times meanwhile.
  for (let round = 0; round < 5; round += 1) await writers.untilAllWrite();
  await sites.leadFromEast();

  await sites.shape(ailment, "east");
  const { value: away, elapsedMs } = await timed(() => {
    return until("the lead leaves east", 30_000, async () => {
      await sleep(200);
      const lead = await sites.lead();
      return lead.region === "east" ? undefined : lead;
    });
  });
  printFigure("the lead has left", `after ${Math.round(elapsedMs)} ms`);
  // While the sick site leads, a write can outlast etcd's timeout.
  await writers.untilAllWrite();
  printFigure("writes that failed until then", `${writers.failures.splice(0).length}`);
  const staysAway = async (): Promise<void> => {
    for (const endMs = performance.now() + forMs; performance.now() < endMs; await sleep(500))
      assert.notEqual((await sites.lead()).region, "east", "the lead has returned");
  };
  await Promise.all([staysAway(), untilAlarm(sites)]);
  printFigure("later elections", `${(await sites.lead()).term - away.term}`);

  await sites.shape({}, "east");
  if (layout.failback !== undefined) {
    await until("the lead returns to east", 60_000, async () => {
      return (await sites.lead()).region === "east" || undefined;
    });
  }
  await writers.stop();
  assert.deepEqual(writers.failures, []);
}

async function untilAlarm(sites: Sites): Promise<void> {
  await until("status shows the alarm", 30_000, async () => {
    const { stdout, stderr } = await meridian(["status", "--endpoints", sites.address("europe")]);
    assert.match(stdout + stderr, /east-global-1 avoids the lead/);
    return true;
  });
}
