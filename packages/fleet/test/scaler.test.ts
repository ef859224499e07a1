import type { IUsageResponse } from "@meridian/wire";
import { assert, integer, property } from "fast-check";
import { expect, test } from "vitest";

import { type RegionLoad, wantedObservers } from "../src/scale/policy.ts";
import { regionLoads } from "../src/scale/region-loads.ts";
import { Scaler } from "../src/scale/scaler.ts";

const policy = { reads: 1_000, delayMs: 100, max: 4 };

function load(readsPerSecond: number, extra = 0, delayMs = 1): RegionLoad {
  const names = Array.from({ length: extra }, (_, at) => `eu-extra-${at}`);
  return { region: "eu", readsPerSecond, delayMs, fixed: 3, extra: names };
}

test.each([
  ["what the fixed nodes can serve needs none", load(3_000), 0],
  ["each further thousand reads need one", load(4_001), 2],
  ["no more than the limit", load(100_000), 4],
  ["late timers need one more than there are", load(10, 1, 101), 2],
  ["one that is barely needed stays", load(2_900, 1), 1],
  ["one that is not needed goes", load(2_000, 1), 0],
])("%s", (_, region, wanted) => {
  expect(wantedObservers(region, policy)).toBe(wanted);
});

test("at a steady load the wanted number is reached, and stays", async () => {
  await assert(
    property(integer({ min: 0, max: 9_000 }), integer({ min: 0, max: 4 }), (reads, extra) => {
      const wanted = wantedObservers(load(reads, extra), policy);
      expect(wantedObservers(load(reads, wanted), policy)).toBe(wanted);
    }),
    { seed: 7 },
  );
});

test("observers come one at a time, and go after five quiet minutes", async () => {
  let nowMs = 0;
  const done: string[] = [];
  const actions = {
    add: (region: string) => Promise.resolve(done.push(`add ${region}`)).then(() => "eu-extra-x"),
    remove: (_: string, node: string) => Promise.resolve(void done.push(`remove ${node}`)),
  };
  const told: string[] = [];
  const onChange = (text: string): number => told.push(text);
  const scaler = new Scaler({ policy, actions, nowMs: () => nowMs, onChange });
  const lookFor = async (forMs: number, region: RegionLoad): Promise<void> => {
    for (const endMs = nowMs + forMs; nowMs < endMs; nowMs += 10_000) await scaler.look([region]);
  };
  await lookFor(50_000, load(5_000));
  expect(done).toEqual(["add eu"]);
  const load3 = "3 nodes serve 5,000 reads per second, with an event loop delay of up to 1 ms";
  expect(told).toEqual([`eu: eu-extra-x was added because ${load3}`]);
  await lookFor(60_000, load(5_000, 1));
  expect(done).toEqual(["add eu", "add eu"]);
  await lookFor(290_000, load(10, 2));
  await lookFor(10_000, load(5_000, 2));
  await lookFor(300_000, load(10, 2));
  expect(done).toHaveLength(2);
  await lookFor(20_000, load(10, 2));
  expect(done.slice(2)).toEqual(["remove eu-extra-1"]);
});

test("a failed start is reported, and tried again after a minute", async () => {
  let nowMs = 0;
  const told: string[] = [];
  const actions = {
    add: () => Promise.reject(new Error("no machine is free")),
    remove: () => Promise.resolve(),
  };
  const onChange = (text: string): number => told.push(text);
  const scaler = new Scaler({ policy, actions, nowMs: () => nowMs, onChange });
  for (; nowMs < 120_000; nowMs += 10_000) await scaler.look([load(5_000)]);
  expect(told).toEqual(Array(2).fill("cannot scale eu: no machine is free"));
});

test("the load of a region is that of its members, restarted ones included", () => {
  const usage = (uptimeMs: number, get: number, set = 0): IUsageResponse => {
    const operations = Object.entries({ get, set }).map(([operation, count]) => {
      return { operation, count };
    });
    return { uptimeMs, operations } as unknown as IUsageResponse;
  };
  const node = (name: string, role: string, loopDelayP99Us = 0) => {
    return { node: name, region: "eu", role, status: { loopDelayP99Us } };
  };
  const nodes = [
    node("eu-1", "regional-voter", 2_000),
    node("eu-extra-b", "regional-observer", 9_000),
    node("eu-extra-a", "regional-observer"),
    node("eu-edge-1", "edge", 50_000),
  ] as never;
  const before = new Map([
    ["eu-1", usage(10_000, 100)],
    ["eu-extra-b", usage(90_000, 5_000)],
  ]);
  const after = new Map([
    ["eu-1", usage(20_000, 1_100, 9_000)],
    ["eu-extra-b", usage(5_000, 100)],
    ["eu-extra-a", usage(1_000, 70)],
  ]);
  expect(regionLoads({ nodes }, before, after)).toEqual([
    {
      region: "eu",
      readsPerSecond: 120,
      delayMs: 9,
      fixed: 1,
      extra: ["eu-extra-a", "eu-extra-b"],
    },
  ]);
});
