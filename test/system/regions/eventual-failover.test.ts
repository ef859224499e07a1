/** Clients of a region that is killed or frozen go on writing to eventual zones in another one. */
import { connect, MeridianError } from "@meridian/client";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { printFigure } from "../support/figures.ts";
import { Scratch } from "../support/scratch.ts";
import { SmallRegions } from "./small-regions.ts";

const waitMs = 60_000;

test("eventual writes and recipes leave a lost region, and return to it", async () => {
  await using scratch = new Scratch("eventual-failover");
  await using platform = await SmallRegions.start(scratch, ["east", "west"]);
  const endpoints = [platform.address("west"), platform.address("east")];
  const [operator, west] = [await platform.client("east"), platform.server("west")];
  for (const conflict of ["counter", "set", "map"] as const) {
    await operator.zones.put(`/${conflict}`, { consistency: "eventual", conflict });
  }
  await until("west has the zones", waitMs, async () => {
    await using client = await connect({ region: "west", endpoints: endpoints.slice(0, 1) });
    return (await client.zones.list()).some(({ prefix }) => prefix === "/map") || undefined;
  });
  await using client = await connect({ region: "west", endpoints });
  const writeIn = (region: string): Promise<true> => {
    return until(`a write in ${region}`, waitMs, async () => {
      const { receipt } = await client.set("/shared/probe", "");
      return receipt.servedBy.region === region || undefined;
    });
  };
  const counters = ["/shared/n", "/counter/n"].map((path) => ({ path, sure: 0, doubtful: 0 }));
  const count = async (counter: (typeof counters)[number]): Promise<void> => {
    try {
      await client.counter(counter.path).increment();
      counter.sure += 1;
    } catch (error) {
      if (!(error instanceof MeridianError) || error.code !== "UNKNOWN") throw error;
      counter.doubtful += 1;
    }
  };
  for (const path of ["/shared/probe", "/shared/a"]) await client.create(path);

  for (const loss of ["frozen", "killed"]) {
    await Promise.all(counters.map(count));
    await until("east has all", waitMs, () => operator.get("/shared/a", { after: client.token }));
    if (loss === "frozen") west.signal("SIGSTOP");
    else await west.stop("SIGKILL");
    const lostAtMs = performance.now();
    const doubtful = client.set("/shared/a", "earlier").catch(() => undefined);
    const counting = Promise.all(counters.map(count));
    await doubtful;
    await writeIn("east");
    printFigure(`writes resume, ${loss}`, `${Math.round(performance.now() - lostAtMs)} ms`);
    await counting;
    await client.set("/shared/a", `later, ${loss}`);
    await Promise.all(counters.map(count));
    await client.replicatedSet("/set/s").add(loss);
    await client.replicatedMap("/map/m").set(loss, 1);
    await using fresh = await connect({ region: "west", endpoints });
    await fresh.siblings("/shared/probe").resolve(loss);

    if (loss === "frozen") west.signal("SIGCONT");
    else west.start();
    await writeIn("west");
    expect((await client.get("/shared/a", { consistency: "regional" })).text).toBe(
      `later, ${loss}`,
    );
  }

  const seen = { after: client.token, consistency: "regional" } as const;
  for (const { path, sure, doubtful } of counters) {
    const value = await operator.counter(path).get(seen);
    expect(sure).toBeGreaterThanOrEqual(4);
    expect(value).toBeGreaterThanOrEqual(sure);
    expect(value).toBeLessThanOrEqual(sure + doubtful);
  }
  expect(new Set(await client.replicatedSet("/set/s").values())).toEqual(
    new Set(["frozen", "killed"]),
  );
  expect((await client.replicatedMap("/map/m").entries()).size).toBe(2);
});
