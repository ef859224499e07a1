import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";

import { etcd, plain, type Protocol, sdk, zookeeper } from "../groups/callers.ts";
import { ZoneLoad } from "../groups/zone-load.ts";
import { GenericClient } from "../regions/generic-client.ts";
import { until } from "../support/condition.ts";
import { printFigure, printTimes } from "../support/figures.ts";
import { type Layout, Sites, zone } from "./sites.ts";
import { Writers } from "./writers.ts";

/** The version of this znode counts the writes that were applied. */
const counter = "/counter";
const kinds = ["silent", "killed", "restarted"] as const;
const entrances = ["europe", "asia"];

/** Loses the leader's region `count` times, under callers of every protocol. */
export async function losses(layout: Layout, count: number): Promise<void> {
  await using sites = await Sites.start(layout);
  const observer = await sites.client("europe");
  await observer.create(zone + counter);
  // The plain callers of `ZoneLoad` resume their watches. These must not need that.
  const watches = entrances.flatMap((region) => {
    const client = new GenericClient(sites.address(region));
    return [{}, { consistency: "CONSISTENCY_STRICT" }].map((it) =>
      client.watch(zone + counter, it),
    );
  });
  await until("the watches have begun", 30_000, () => watches.every((it) => it.token) || undefined);
  using load = await ZoneLoad.prepare(sites, "europe", zone);
  const writers = new Writers();
  const protocols = [sdk, plain, zookeeper, etcd].map((protocol) => counting(protocol, writers));
  await Promise.all(entrances.map((region) => load.add(region, protocols, ["lock", "watch"])));
  const assertNoError = (when: string): void => {
    const ends = watches.flatMap(({ code }, at) => (code ? `watch ${at}: ${code}` : []));
    const errors = [...load.failures, ...writers.failures, ...ends];
    assert.deepEqual({ [when]: errors }, { [when]: [] });
  };

  const pauses = new Map<string, readonly number[]>();
  for (let loss = 0; loss < count; loss += 1) {
    const kind = kinds[loss % kinds.length];
    await sites.leadFromEast();
    await writers.untilAllWrite();
    assertNoError(`before loss ${loss}`);
    if (kind === "silent") await sites.change("east", "cut");
    else await sites.process("east").stop(kind === "killed" ? "SIGKILL" : "SIGTERM");
    if (kind === "restarted") sites.launch("east");
    for (const [name, ms] of await writers.untilAllWrite())
      pauses.set(`${kind}, ${name}`, [...(pauses.get(`${kind}, ${name}`) ?? []), ms]);
    // One loss lasts until a session that is not renewed has expired.
    if (loss === 0) await sleep(sites.sessionTimeoutMs);
    await load.untilAllWrite(`after loss ${loss}`);
    assertNoError(`loss ${loss}, ${kind}`);
    if (kind === "silent") await sites.change("east", "heal");
    if (kind === "killed") sites.launch("east");
  }
  for (const [name, timesMs] of pauses) printTimes(`longest write, ${name}`, timesMs);

  await writers.stop();
  await load.finish();
  const { version } = (await observer.get(zone + counter, { consistency: "strict" })).stat;
  assert.equal(version, writers.acknowledged);
  assertNoError("at the end");
  for (const { values } of watches) {
    // A watch at a mirror may begin before the counter's creation, which has no data.
    const heard = (): number => values.length - Number(values[0] === "");
    await until("a plain watch is current", 10_000, () => heard() >= version || undefined);
    assert.equal(heard(), version);
  }
  printFigure("counter", `${version} after ${count} losses`);
}

/** Makes the callers of a protocol also write to the counter. */
function counting(protocol: Protocol, writers: Writers): Protocol {
  return async (platform, region) => {
    const caller = await protocol(platform, region, zone);
    await until(`${caller.name} reads`, 30_000, () => caller.get(counter));
    writers.add(`${caller.name} at ${region}`, () => caller.set(counter, "x", -1));
    return caller;
  };
}
