/** Three groups on three continents, under load through every protocol, while regions fail. */
import { expect, test } from "vitest";

import { missingPrograms } from "../../robustness/clients/programs.ts";
import { until } from "../support/condition.ts";
import { printFigure, timed } from "../support/figures.ts";
import { Scratch } from "../support/scratch.ts";
import { etcd, plain, sdk, zookeeper } from "./callers.ts";
import { GroupedPlatform, type Plan, zoneOf } from "./grouped-platform.ts";
import { ZoneLoad } from "./zone-load.ts";

/** The home is the site nearest to the callers abroad, so their connections go there. */
const [home, abroad] = ["eu-west", "us-east"];

/** The other groups have one voter, so a busy machine causes no election and no failure there. */
const plan: Plan = {
  groups: {
    global: ["us-central"],
    europe: [home, "eu-central", abroad],
    america: [abroad],
    asia: ["apac"],
  },
  regions: [home, abroad],
  zones: ["europe", "america", "asia"].map(zoneOf),
  doors: {
    [abroad]: { zookeeper: "/europe", etcd: "/europe" },
    "america-primary": { zookeeper: "/america" },
    "asia-primary": { etcd: "/asia" },
  },
  failback: { dwellMs: 1_000 },
  hasLatency: true,
};

test("a group outlasts its home, and all groups outlast the global tier", async (context) => {
  const missing = missingPrograms();
  context.skip(missing !== undefined, `needs ${missing}`);
  await using scratch = new Scratch("home-loss");
  await using platform = await GroupedPlatform.start(scratch, plan);
  await platform.untilLedFromHome("europe");
  using europe = await ZoneLoad.prepare(platform, abroad, "/europe");
  using america = await ZoneLoad.prepare(platform, abroad, "/america");
  using asia = await ZoneLoad.prepare(platform, "asia-primary", "/asia");
  await Promise.all([
    europe.add(abroad, [sdk, plain, zookeeper, etcd], ["lock", "watch"]),
    // This caller would read stale values from a deposed leader.
    europe.add(home, [sdk]),
    america.add("america-primary", [sdk, zookeeper], ["lock", "watch"]),
    asia.add("asia-primary", [plain, etcd], ["lock", "watch"]),
  ]);
  const loads = [europe, america, asia];
  const untilAllWrite = async (when: string, lostNode?: string): Promise<void> => {
    const waits = loads.map((load) => load.untilAllWrite(when, lostNode));
    const { elapsedMs } = await timed(() => Promise.all(waits));
    printFigure(`three writes of every caller ${when}`, `${Math.round(elapsedMs)} ms`);
  };
  await untilAllWrite("before the faults");

  const faults = {
    killed: [() => platform.kill(home), () => platform.launch(home)],
    frozen: [() => platform.signal(home, "SIGSTOP"), () => platform.signal(home, "SIGCONT")],
    "cut off": [() => platform.network.partition(home), () => platform.network.heal()],
  } as const;
  for (const [fault, [begin, end]] of Object.entries(faults)) {
    await begin();
    await untilAllWrite(`while the home is ${fault}`, home);
    end();
    await platform.untilLedFromHome("europe");
    await untilAllWrite(`after the home was ${fault}`);
  }

  await platform.kill("us-central");
  await until("the global tier is missed", 30_000, async () => {
    return (await platform.status(abroad)).partitionState !== "CONNECTED" || undefined;
  });
  await europe.add(abroad, [sdk, plain, zookeeper, etcd], ["lock"]);
  await untilAllWrite("without the global tier");
  await Promise.all(loads.map((load) => load.finish()));
  expect([...america.failures, ...asia.failures]).toEqual([]);
});
