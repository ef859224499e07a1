/**
 * Counts the round trips that a value of 1 MB takes between a node and a distant client. Under a
 * window of 64 KiB they are at least 15. A busy machine can only add some, so the fewest count.
 */
import { eventDelaysMs, farDeployment, PacketNetwork, regionSites, Testbed } from "@meridian/bench";
import { expect, test } from "vitest";

import { whyNoWan } from "../../wan/wan.ts";
import { printFigure } from "../support/figures.ts";
import { program } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

// Every server and every loader listens for the exit of this process.
process.setMaxListeners(50);

const [roundTripMs, narrowTrips, count] = [100, 15, 4];
const ways = [
  { column: "sdk" },
  { column: "plain" },
  { column: "zookeeper-door" },
  { column: "etcd-door" },
  { column: "etcd-door", isJson: true },
] as const;

test("large values pass every way in at a distance", { timeout: 600_000 }, async (context) => {
  const { skip, signal } = context;
  const reason = whyNoWan();
  if (reason !== undefined) skip(reason);
  await using scratch = new Scratch("far-client");
  await using network = await PacketNetwork.start(regionSites);
  const options = { directory: scratch.path, program, signal };
  await using testbed = new Testbed(network, farDeployment, options);
  await testbed.start();
  for (const { column, ...way } of ways) {
    // The client fails if a request is refused, or if a value arrives with another size.
    const manner = { ...way, largeBytes: 1_000_000 };
    const each = async (operation: "large-write" | "large-read") => {
      const task = { ...manner, kind: "each", operation, count } as const;
      return (await testbed.run(column, "asia", task)).timesMs ?? [];
    };
    const trips = [
      await each("large-write"),
      await each("large-read"),
      await eventDelaysMs(testbed, column, "asia", count, manner),
    ].map((timesMs) => Math.ceil(Math.min(...timesMs) / roundTripMs));
    const name = "isJson" in way ? "JSON gateway" : column;
    printFigure(`${name}: write, read, watch`, trips.join(" "));
    expect.soft(Math.max(...trips), name).toBeLessThan(narrowTrips);
  }
});
