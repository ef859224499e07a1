import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { GenericClient } from "./generic-client.ts";
import { SmallRegions } from "./small-regions.ts";

test("a watch from before a region's copy is served by the zone's owner", async () => {
  await using scratch = new Scratch("early-token");
  await using platform = await SmallRegions.start(scratch, ["a"]);
  using a = new GenericClient(platform.address("a"));
  const path = "/early";
  const { token } = await a.call("Create", { create: { path } });
  for (const text of ["1", "2"]) await a.set(path, text);
  const { address } = platform.join("b");
  await until("b is added", 30_000, async () => {
    return (await platform.run("region", "add", "b", "--address", address)).code === 0 || undefined;
  });
  using b = new GenericClient(address);
  await until("b has a copy", 30_000, async () => {
    const { servedBy } = await b.get(path, { consistency: "CONSISTENCY_REGIONAL" });
    return servedBy.cluster === "b" || undefined;
  });
  const watch = b.watch(path, { token });
  await until("events", 30_000, () => watch.code ?? watch.values[1]);
  expect([watch.code, watch.values]).toEqual([undefined, ["1", "2"]]);
  watch.cancel();

  await platform.server("global").stop();
  const alone = b.watch(path, { token });
  expect(await until("the watch ends", 30_000, () => alone.code)).toBe("COMPACTED");
});
