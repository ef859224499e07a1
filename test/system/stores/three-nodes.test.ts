/** The trial of `npm test`: three real nodes with a store. It needs no program but Node. */
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { base64, Gateway } from "./gateway.ts";
import { StorePlatform } from "./store-platform.ts";

const site = (region: string) => ({ region, voters: 1 });

test("a store on three nodes outlasts its primary region, which then catches up", async () => {
  await using platform = await StorePlatform.start({
    global: { primary: site("a"), secondary: site("b"), tertiary: site("c") },
    regions: {},
    processes: { a: ["a-global-1"], b: ["b-global-1"], c: ["c-global-1"] },
  });
  const addressAt = await platform.create("team", "etcd");
  const door = (region: string) => new Gateway(addressAt(`${region}-global-1`));
  const valuesAt = async (region: string) => {
    const keys = await until(`a read in ${region}`, 20_000, () => door(region).list("/"));
    return keys.map(({ value }) => value);
  };
  await until("a first write", 20_000, () => door("a").put("/1", "before"));

  await platform.stop("a");
  await until("a write without region a", 20_000, () => door("b").put("/2", "after"));
  expect(await valuesAt("c")).toEqual(["before", "after"].map(base64));

  platform.run("a");
  expect(await valuesAt("a")).toEqual(["before", "after"].map(base64));
});
