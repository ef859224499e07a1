/** Zones visit every kind of home while callers of every protocol write, hold locks and watch. */
import { expect, test } from "vitest";

import { missingPrograms } from "../../robustness/clients/programs.ts";
import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { etcd, plain, sdk, zookeeper } from "./callers.ts";
import { deadlineMs, GroupedPlatform, type Plan } from "./grouped-platform.ts";
import { ZoneLoad } from "./zone-load.ts";

const plan: Plan = {
  groups: { global: ["a"], first: ["b"], second: ["a"] },
  regions: ["a", "b"],
  zones: [
    { prefix: "/tied", consistency: "regional", home: "a", replicate: "none" },
    { prefix: "/free", consistency: "regional", home: "b", replicate: "none" },
  ],
  doors: { a: { zookeeper: "/tied", etcd: "/tied" }, b: { zookeeper: "/free" } },
};

test("a zone moves from a region through two groups to the global tier", async (context) => {
  const missing = missingPrograms();
  context.skip(missing !== undefined, `needs ${missing}`);
  await using scratch = new Scratch("group-moves");
  await using platform = await GroupedPlatform.start(scratch, plan);
  const { zones } = await platform.client("a");
  // An etcd store and the locks of other protocols make the first home keep its copy of /tied.
  using tied = await ZoneLoad.prepare(platform, "b", "/tied");
  await tied.add("a", [sdk, plain, zookeeper, etcd], ["lock", "watch"]);
  using free = await ZoneLoad.prepare(platform, "a", "/free");
  const joinFree = async (): Promise<void> => {
    await free.add("b", [sdk], ["lock", "watch"]);
    await free.add("b", [plain, zookeeper], ["watch"]);
  };
  const moveTo = async (home: string): Promise<void> => {
    for (const { zone } of [tied, free]) await zones.move(zone, home, { deadlineMs });
    await Promise.all([tied, free].map((load) => load.untilAllWrite(`at ${home}`)));
  };
  const untilDropped = async (): Promise<void> => {
    await until("the old homes drop their copies", 30_000, async () => {
      expect((await zones.show(free.zone))?.copiedBy ?? []).toEqual([]);
      return true;
    });
    await Promise.all([tied, free].map((load) => load.untilAllWrite("after that")));
  };

  await joinFree();
  await moveTo("first");
  // These sessions and watches begin in a group.
  await joinFree();
  await moveTo("second");
  await untilDropped();
  await tied.add("a", [plain, zookeeper], ["lock", "watch"]);
  await moveTo("global");
  await untilDropped();
  expect((await zones.show(tied.zone))?.copiedBy).toContain("a");
  await Promise.all([tied.finish(), free.finish()]);
  // The ZooKeeper door makes a client reconnect when the copy that serves its watch is dropped. On
  // a busy machine, the pause of a move can also outlast a request.
  const passing = /timed out|in time|UNAVAILABLE|ConnectionLoss/;
  expect([...tied.failures, ...free.failures].filter((text) => !passing.test(text))).toEqual([]);
});
