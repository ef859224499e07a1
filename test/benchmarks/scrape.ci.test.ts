/** Counts the series and the calls of one scrape, on a real node with up to 100 stores. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openChannel } from "@meridian/transport";
import type { IStore } from "@meridian/wire";
import { expect, onTestFinished, test } from "vitest";

import { Gateway } from "../system/stores/gateway.ts";
import { Cluster, type Server } from "../system/support/cluster.ts";
import { until } from "../system/support/condition.ts";
import { claimPorts, Scratch } from "../system/support/scratch.ts";
import { loaders } from "./counts/child.ts";

const seriesPerStoreMax = 45;
const callsPerStoreMax = 1_000;
/** These come and go with what clients hold. A store has at most one of each for a resource. */
const ofLedger = /^meridian_store_(held|share|refused_total|limited)\{/;

test("a scrape grows linearly with the number of stores", async () => {
  await using scratch = new Scratch("scrape");
  const port = await claimPorts("platform");
  const [doors, metrics] = [
    { ports: `${port + 1}-${port + 100}` },
    { listen: `127.0.0.1:${port}` },
  ];
  const file = join(scratch.path, "calls");
  await using cluster = await Cluster.start(
    scratch,
    1,
    { doors, metrics },
    {
      launcher: ["sh", "-c", `exec "$0" ${loaders.join(" ")} "$@"`],
      programOf: () => `${import.meta.dirname}/scraped-server.ts`,
      environmentOf: () => ({ CALLS_FILE: file }),
    },
  );
  const { address } = cluster.nodes[0] as Server;
  await (await cluster.client()).close();
  const channel = openChannel(address);
  onTestFinished(() => channel.close());

  const takenCalls = () => Number(readFileSync(file, "utf8")) || undefined;
  let stores = 0;
  const measureWith = async (wanted: number) => {
    for (; stores < wanted; stores += 1) {
      const store = { name: `team-${stores}`, protocol: "etcd", quotaBytes: 2 ** 20 };
      const created = (await channel.admin(
        "createStore",
        { store },
        { deadlineMs: 60_000 },
      )) as IStore;
      await new Gateway(`127.0.0.1:${created.port}`).put("/key", "value");
    }
    // The node's timers only add calls, so the least of several counts is the scrape's own.
    let [series, calls] = [0, Infinity];
    for (let round = 0; round < 8; round += 1) {
      writeFileSync(file, "");
      const page = await (await fetch(`http://${metrics.listen}/metrics`)).text();
      calls = Math.min(calls, await until("the node has counted", 30_000, takenCalls));
      series = page
        .split("\n")
        .filter((line) => line.includes('store="team-') && !ofLedger.test(line)).length;
    }
    return { series, calls };
  };

  const [few, some, many] = [await measureWith(10), await measureWith(55), await measureWith(100)];
  expect([some.series / 55, many.series / 100]).toEqual([few.series / 10, few.series / 10]);
  expect(few.series).toBeGreaterThan(0);
  expect(many.series).toBeLessThan(100 * seriesPerStoreMax);
  expect(many.calls - few.calls).toBeLessThan(90 * callsPerStoreMax);
  expect(many.calls - some.calls).toBeLessThan(1.1 * (some.calls - few.calls));
}, 600_000);
