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

  // The series of etcd's alerts and dashboard name a member by its id.
  const { header } = await door("a").must("maintenance/status");
  const id = BigInt((header as unknown as { member_id: string }).member_id).toString(16);
  const rises = (series: string, region = "b", peer = id) =>
    until(`${region} counts ${series}`, 20_000, async () => {
      const text = await (await fetch(`http://${addressAt(`${region}-global-1`)}/metrics`)).text();
      return new RegExp(`^etcd_network_peer_${series}="${peer}"} [1-9]`, "m").exec(text)?.[0];
    });
  await rises("sent_bytes_total{To");
  await rises("received_bytes_total{From");
  await rises("round_trip_time_seconds_count{To", "c", "[0-9a-f]+");

  await platform.stop("a");
  await until("a write without region a", 20_000, () => door("b").put("/2", "after"));
  expect(await valuesAt("c")).toEqual(["before", "after"].map(base64));
  await rises("sent_failures_total{To");

  platform.run("a");
  expect(await valuesAt("a")).toEqual(["before", "after"].map(base64));
});
